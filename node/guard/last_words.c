/* Keeps the node's own words about its latest exit (last_words.h). */
#include "node/guard/last_words.h"

#define JOURNAL_OUTPUT "journalctl-exit.log"

/* Takes the words that a search has found. One that has found no error leaves those of the previous
 * exit: a node that restarts at once can have written them before that exit was seen. */
static void on_log_read(void *owner, const struct failure_line *found)
{
    struct agent *agent = owner;
    struct guard_last_words *last = &agent->guard.last_words;
    const struct node_words *words = &last->log.words;
    (void)found;
    if (words->rank >= WORDS_ERROR || last->words.rank < WORDS_ERROR)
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
    last->next_since = node_log_find_end(&last->log);
    node_log_read(&last->log, last->run_since);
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
    node_log_close(&last->log);
    if (!exit->has_words)
        search_log(agent);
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
    agent->guard.last_words.next_since = since;
}

void last_words_poll(struct agent *agent)
{
    struct guard_last_words *last = &agent->guard.last_words;
    if (last->polls_left == 0 || node_log_is_reading(&last->log) || --last->polls_left > 0)
        return;
    const struct log_position next_since = last->next_since;
    search_log(agent);
    last->next_since = next_since; /* the node's next run can have begun */
}
