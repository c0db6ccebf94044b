/* Reads one whole line of a node's output, from a file, the journal or Docker. It can be plain,
 * coloured or JSON. These two give the same text, at the level of an error:
 *
 *     3:04PM ERR CONSENSUS FAILURE!!! err="nil map" module=consensus stack="goroutine 1 ..."
 *     {"level":"error","module":"consensus","err":"nil map","stack":"...","message":"CONSENSUS..."}
 *
 *     CONSENSUS FAILURE!!! err="nil map" module=consensus
 *
 * The text is never cut, but it lacks the time, the stack, and the `info` of an upgrade's plan,
 * which a stranger has written. It is not safe to print: node_words.h makes a quotation of it. */
#ifndef STAGGER_NODE_BASE_NODE_LINE_H
#define STAGGER_NODE_BASE_NODE_LINE_H

#include <stdbool.h>
#include <stdint.h>

enum line_level {
    LINE_UNLOGGED, /* no logger has written it, as with a panic or a command's error */
    LINE_INFO,     /* or less */
    LINE_WARNING,
    LINE_ERROR,
};

struct node_line {
    enum line_level level;
    char *text; /* the message, then the error, then the other fields */
};

typedef void node_line_taker(void *owner, const struct node_line *line);

/* Returns the line that the node has written as `raw`. Release it with node_line_release(). */
struct node_line node_line_read(const char *raw);
void node_line_release(struct node_line *line);

/* Passes a line to take(), unless it is empty. */
void node_line_pass(const char *raw, node_line_taker *take, void *owner);

/* Passes each line of a text to take(). */
void node_line_pass_text(const char *text, node_line_taker *take, void *owner);

/* Passes the whole lines of an open file that are after the offset `from`, and within its last
 * `tail_bytes`. A file that is shorter than `from` was cut or replaced, so all of it is new.
 * Returns whether there was anything to read. */
bool node_line_pass_file(int file, int64_t from, int64_t tail_bytes, node_line_taker *take,
                         void *owner);

#endif
