/* Prints labeled lines for people, and says no cause and no command twice.
 *
 * The agent's sentences are complete by themselves, since an alert is read alone. Next to each
 * other they repeat themselves. So a printer remembers what it has said, and takes that out of what
 * follows:
 *
 *     its node is down: simd has exited; `journalctl -u simd` shows why     (a problem)
 *     start: simd has exited, try 2                                         (a step)
 *
 *     verdict    CRITICAL: this node is down
 *     why        simd has exited
 *     to type    journalctl -u simd
 *                that shows why
 *
 * It only arranges words. Advice is never separated from its condition, and keeps its order. */
#ifndef STAGGER_NODE_COMMAND_ONCE_H
#define STAGGER_NODE_COMMAND_ONCE_H

#include <stdbool.h>
#include <stdio.h>

#define ONCE_LINE_MAX 2048
#define ONCE_MEMORY_MAX 16384 /* what is said beyond that can be repeated */

struct once {
    FILE *out;
    const char *remedy;   /* the command that is about to get the line "to type"; NULL: none */
    bool tells_events;    /* each text keeps its first part, which says what has happened */
    bool has_kept_clause; /* the previous clause of this text was printed */
    char words[ONCE_MEMORY_MAX], commands[ONCE_MEMORY_MAX]; /* that were said; start empty */
};

/* Prints the whole text, apart from commands that were printed before. With a NULL label, the line
 * has no column for one. */
__attribute__((format(printf, 3, 4))) void once_print_fact(struct once *once, const char *label,
                                                           const char *format, ...);

/* Prints words that a person has chosen, such as a reason, as they are. They replace nothing that
 * follows. */
void once_print_quote(const struct once *once, const char *label, const char *text);

/* Prints what is new in the text, on one line. Returns whether anything is. */
bool once_print_news(struct once *once, const char *label, const char *text);

/* Prints what is new in the text, with one clause on each line, and the label before the first. */
void once_print_clauses(struct once *once, const char *label, const char *text);

/* Prints "name: cause" in the same way. If only the name is new, it points to the cause above. */
void once_print_named_cause(struct once *once, const char *label, const char *name,
                            const char *cause);

/* Prints what follows the headline of a problem: its cause under "why", its advice under "to do",
 * and once->remedy under "to type". */
void once_print_problem(struct once *once, const char *text);

/* Leaves this text out of what follows, since other words have said the same. */
void once_count_as_said(struct once *once, const char *text);

/* Returns whether these words have been printed. */
bool once_has_words(const struct once *once, const char *text, size_t length);

/* Returns whether the text's first part has been printed, which says what is wrong. */
bool once_has_cause(const struct once *once, const char *text);

/* Returns whether all of the text has been printed. */
bool once_has_clauses(const struct once *once, const char *text);

/* Returns whether this command has been printed. */
bool once_has_command(const struct once *once, const char *command);

#endif
