/* Keeps why the node has last exited: the driver's sentence, and apart from it the node's own words.
 * A driver that sees the node's output brings them along. For the others they are read from the
 * node's log, in what it has written since its previous exit, and has not outlived. */
#ifndef STAGGER_NODE_GUARD_LAST_WORDS_H
#define STAGGER_NODE_GUARD_LAST_WORDS_H

#include "node/problem/problem.h"
#include "node/state/state.h"

/* Notes that the node has exited or is down, with what the driver knows about that. */
void last_words_note_exit(struct agent *agent, const char *sentence,
                          const struct runtime_exit *exit);

/* Takes these words, which the node has written after `since`, as those of its latest exit. */
void last_words_replace(struct agent *agent, const struct node_words *words,
                        struct log_position since);

/* Sets node.failure to this sentence, about the latest exit. Its words can still be to come. */
void last_words_blame_exit(struct agent *agent, const char *sentence);

/* Sets node.failure to this sentence, about these words of the node, which can be NULL. */
void last_words_set_failure(struct agent *agent, const char *sentence,
                            const struct node_words *words);

/* Notes that what the node has written before `since` explains nothing anymore. */
void last_words_outdate(struct agent *agent, struct log_position since);

/* Notes what the node has outlived, and reads the log once more after an exit, since the journal
 * can get a line late. Call it each second. */
void last_words_poll(struct agent *agent);

/* Returns the words of the latest exit. They are empty if the node has made progress since. */
static inline const struct node_words *last_words_get(const struct agent *agent)
{
    static const struct node_words none = {.rank = WORDS_NONE};
    const struct guard_last_words *last = &agent->guard.last_words;
    return last->is_current || (last->is_down && *agent->node.trouble) ? &last->words : &none;
}

/* Returns the line with which the node is down, if its driver has seen that, and otherwise "". */
static inline const char *last_words_quote_driver(const struct agent *agent)
{
    const struct guard_last_words *last = &agent->guard.last_words;
    return last->is_down && last->is_from_driver && *agent->node.trouble ? last->words.quote : "";
}

/* Adds a sentence about an exit to the problem's why, and the node's words as its quotation. */
static inline void last_words_explain(struct problem *problem, const char *sentence,
                                      const struct node_words *words)
{
    problem_explain(problem, "%s", sentence);
    problem_quote(problem, QUOTE_NODE, words->quote);
}

/* Does the same for node.failure. Without words of the node, that is quoted as the driver's, since
 * it can have the output of a hook or a command. */
static inline void last_words_explain_failure(const struct agent *agent, struct problem *problem)
{
    const struct node_words *words = &agent->guard.last_words.of_failure;
    if (*agent->node.failure && *words->quote)
        last_words_explain(problem, agent->node.failure, words);
    else
        problem_quote(problem, QUOTE_DRIVER, agent->node.failure);
}

/* These join a sentence and the node's words, for the log and other places that have one text. */

static inline struct runtime_text last_words_describe_exit(const struct agent *agent)
{
    return runtime_describe_failure(agent->guard.cause.last_exit, &agent->guard.last_words.words);
}

static inline struct runtime_text last_words_describe_failure(const struct agent *agent)
{
    return runtime_describe_failure(agent->node.failure, &agent->guard.last_words.of_failure);
}

#endif
