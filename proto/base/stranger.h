/* Text that a stranger has chosen, made harmless where it enters: monikers, plans, proposals, the
 * errors of RPC nodes.
 *
 *     a text for people    stranger_disarm_text()    "`rm x`"     becomes  "'rm x'"
 *     a name for programs  stranger_escape_name()    "../$(x)"    becomes  "%2E./%24(x)"
 *
 * Outputs still quote for their own syntax: shell words, JSON, metric labels, each receiver's
 * markup.
 */
#ifndef STAGGER_PROTO_BASE_STRANGER_H
#define STAGGER_PROTO_BASE_STRANGER_H

#include <stddef.h>
#include <stdint.h>

/* Returns the size of the character at the start of `left` bytes; 0 if it is no UTF-8, steers a
 * terminal, turns the direction of writing, or hides. */
size_t stranger_measure_character(const char *text, size_t left);

/* Replaces each byte of such characters by '?'. A backquote becomes an apostrophe, because our
 * sentences have commands between backquotes. */
void stranger_disarm_text(char *text);

/* Writes as %XX what a careless script would take for a command, an option or a way out of a
 * folder: `$;&|<>\ anywhere, "-", "/" or "~" at the start of a word, and "." or ".." between
 * slashes. The text is in `size` bytes; one that no longer fits is marked as cut. */
void stranger_escape_name(char *text, size_t size);

/* The same for a URL, which keeps its "&" and its path. */
void stranger_escape_url(char *text, size_t size);

#endif
