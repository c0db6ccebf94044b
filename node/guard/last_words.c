/* Keeps the node's own words about its latest exit (last_words.h). */
#include "node/guard/last_words.h"

#define JOURNAL_OUTPUT "journalctl-exit.log"
#define OUTLIVED_MS 10000 /* a node that still answers this long after a line has outlived it */

/* Takes the words that a search has found. One that has found no error leaves those of the previous
 * exit: a node that restarts at once can have written them before that exit was seen. The words of
 * a driver give way only to a different cause. */
static void on_log_read(void *owner, const struct failure_line *found)
{
    struct agent *agent = owner;
    struct guard_last_words *last = &agent->guard.last_words;
    const struct node_words *words = &last->log.words;
    (void)found;
    bool is_error = words->rank >= WORDS_ERROR;
    if (last->is_from_driver ? is_error && words->cause != last->words.cause
                             : is_error || last->words.rank < WORDS_ERROR)
        last->words = *words;
    if (last->is_of_failure)
        last->of_failure = last->words;
    agent_changed(agent);
}

static void search_log(struct agent *agent)
{
    struct guard_last_words *last = &agent->guard.last_words;
    node_log_close(&last->log);
    last->log = (struct node_log){.loop = agent->loop,
                                  .settings = agent->settings,
                                  .dir = agent_dir(agent),
                                  .journal_output = JOURNAL_OUTPUT,
                                  .seeks_crash = true,
                                  .owner = agent,
                                  .done = on_log_read};
    node_log_read(&last->log, last->run_since);
}

static struct log_position find_log_end(const struct agent *agent)
{
    return node_log_find_end(
        &(struct node_log){.settings = agent->settings, .dir = agent_dir(agent)});
}

/* Lets the search after the next exit begin at `since`, unless it begins later already. */
static void skip_to(struct guard_last_words *last, struct log_position since)
{
    bool has_clock_gone_back = last->next_since.unix_ms > zclock_time();
    if (since.unix_ms >= last->next_since.unix_ms || has_clock_gone_back)
        last->next_since = since;
}

/* Returns whether a driver's words can be a line that the node has outlived. A driver reads far
 * back, and there a known cause outranks whatever has followed it. */
static bool might_be_outlived(const struct node_words *words)
{
    return words->rank >= WORDS_ERROR && words->cause != ERROR_UNKNOWN;
}

void last_words_note_exit(struct agent *agent, const char *sentence,
                          const struct runtime_exit *exit)
{
    struct guard_last_words *last = &agent->guard.last_words;
    text_fit(agent->guard.cause.last_exit, sizeof agent->guard.cause.last_exit, "%s", sentence);
    if (exit->has_words || !last->is_current || last->words.cause == ERROR_KILLED)
        last->words = exit->words;
    last->is_current = last->is_down = true;
    last->is_from_driver = exit->has_words;
    last->is_of_failure = false;
    last->polls_left = exit->has_words ? 0 : 2;
    last->run_since = last->next_since;
    last->next_since = find_log_end(agent);
    node_log_close(&last->log);
    if (!exit->has_words || might_be_outlived(&exit->words))
        search_log(agent);
}

void last_words_replace(struct agent *agent, const struct node_words *words,
                        struct log_position since)
{
    struct guard_last_words *last = &agent->guard.last_words;
    node_log_close(&last->log);
    if (last->words.cause != ERROR_KILLED)
        last->words = *words;
    if (last->is_of_failure)
        last->of_failure = last->words;
    last->run_since = since;
    skip_to(last, since);
}

void last_words_set_failure(struct agent *agent, const char *sentence,
                            const struct node_words *words)
{
    struct guard_last_words *last = &agent->guard.last_words;
    text_fit(agent->node.failure, sizeof agent->node.failure, "%s", sentence);
    last->of_failure = words ? *words : (struct node_words){.rank = WORDS_NONE};
    last->is_of_failure = false;
}

void last_words_blame_exit(struct agent *agent, const char *sentence)
{
    const struct node_words words = agent->guard.last_words.words;
    last_words_set_failure(agent, sentence, &words);
    agent->guard.last_words.is_of_failure = true;
}

void last_words_outdate(struct agent *agent, struct log_position since)
{
    agent->guard.last_words.is_current = false;
    skip_to(&agent->guard.last_words, since);
}

/* Passes over the lines that the node has outlived. At the level warn no line says that it works,
 * and a chain at rest has no block that would. */
static void skip_outlived_lines(struct agent *agent)
{
    struct guard_last_words *last = &agent->guard.last_words;
    int64_t age_ms = zclock_time() - last->answered_at.unix_ms;
    if (!agent->vitals.run.answers || vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE ||
        (age_ms >= 0 && age_ms < OUTLIVED_MS))
        return;
    if (age_ms > 0)
        skip_to(last, last->answered_at);
    last->answered_at = find_log_end(agent);
}

void last_words_poll(struct agent *agent)
{
    struct guard_last_words *last = &agent->guard.last_words;
    skip_outlived_lines(agent);
    if (last->polls_left > 0 && !node_log_is_reading(&last->log) && --last->polls_left == 0)
        search_log(agent);
}
