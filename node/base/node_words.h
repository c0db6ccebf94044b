/* Picks the line of a node's output that best explains its exit, and finds the cause that it shows.
 *
 *     Error: unknown flag: --homme                     <-- this one
 *     Usage:
 *       noded start [flags]                            everything that the command knows
 *     Error: exit status 1                             a supervisor's
 *
 * A crash outranks all earlier lines. Apart from that, a line that proves a cause is never replaced
 * by one that does not. Then a command's error counts more than a logged one, and among equals the
 * latest. The cause is found in the whole line, and only the quotation is shortened. */
#ifndef STAGGER_NODE_BASE_NODE_WORDS_H
#define STAGGER_NODE_BASE_NODE_WORDS_H

#include "coord/failure.h"
#include "node/base/node_line.h"

enum words_rank { WORDS_NONE, WORDS_CHATTER, WORDS_ERROR, WORDS_LAST, WORDS_CRASH };

/* All zero: the node has said nothing. */
struct node_words {
    enum error_cause cause;
    enum words_rank rank;       /* as the explanation of an exit; WORDS_NONE: they are about none */
    bool has_stacks;            /* of goroutines, among the lines so far */
    char quote[NODE_QUOTE_MAX]; /* safe to print */
};

/* Returns the cause that the text of a line shows. */
enum error_cause node_words_find_cause(const char *text);

/* Returns the words of this text of a line. A long one keeps its beginning, and the part with the
 * cause, or else its end. */
struct node_words node_words_quote(const char *text);

/* Replaces the `struct node_words` at `words` with this line, unless they explain the exit better.
 * It is a node_line_taker: call it for each line in order. */
void node_words_follow(void *words, const struct node_line *line);

/* Returns whether the lines were the end of a crash, whose cause is further back. */
bool node_words_lack_crash(const struct node_words *words);

/* Returns the words that explain an exit, from all lines of a text. */
struct node_words node_words_find_in_text(const char *text);

/* Does the same for what an open file has after the offset `from`. */
struct node_words node_words_find_in_file(int file, int64_t from);

/* Returns whether this is the first line of a crash of a Go program: a panic, a fatal error of its
 * runtime, or a signal in C code, as in "SIGSEGV: segmentation violation". */
bool node_words_begin_crash(const char *text);

/* Returns whether a node exits with this line: it begins a crash, or is its command's error. */
bool node_words_are_last(const struct node_line *line);

#endif
