/* Parses and formats command lines and variables as systemd and shells write them.
 *
 * Words are a JSON list of texts, an environment is an object: both own what they hold.
 */
#ifndef STAGGER_NODE_SETUP_SHELL_WORDS_H
#define STAGGER_NODE_SETUP_SHELL_WORDS_H

#include "node/base/json_value.h"

/* Copies the next line of a text, with its backslash continuations, and advances `text`. Skips
 * comments (#, ;) and blank lines. `line` must be as large as the text. Returns false at the
 * end. */
bool words_read_line(const char **text, char *line);

/* Splits a text at blanks into a new list. Quotes group words, and backslash escapes are C's. */
json_t *words_split(const char *text);

/* Appends a copy of a string to a JSON list. */
void words_add(json_t *words, const char *word);

/* Appends the first `length` bytes of a string to a JSON list. */
void words_add_part(json_t *words, const char *word, size_t length);

/* Adds a formatted line, unless the list has it already. */
__attribute__((format(printf, 2, 3))) void words_add_once(json_t *words, const char *format, ...);

/* Returns the index of a word in a list, or the list's size. */
size_t words_find_word(const json_t *words, const char *word);

/* Returns the last of these lines that has the same key as `line` ("Key=..."), or NULL. */
const char *words_find_key(const json_t *lines, const char *line);

/* Returns the lines as one text, each with a newline. The caller frees it. */
char *words_join_lines(const json_t *lines);

/* Returns whether two texts are the same but for line breaks at their ends. */
bool words_have_same_lines(const char *one, const char *other);

/* Returns whether the text matches one of the glob patterns in this NULL-terminated list. */
bool words_match_pattern(const char *text, const char *const patterns[]);

/* Returns whether the text has no control or invisible characters other than tabs. Those could end
 * a line or hide a part of it, so such a text is never written to a file. */
bool words_can_show(const char *text);

/* Returns whether the text is not empty, has only letters, digits and the characters in `more`, and
 * does not start with '-' or '.'. */
bool words_is_name(const char *text, const char *more);

/* Returns a copy of the text for a systemd unit, with '%' doubled and a backslash before each
 * character in `marked`. The caller frees it. */
char *words_escape_for_unit(const char *text, const char *marked);

/* Returns a copy of a unit's line with "%%" as '%', which the caller frees. Returns NULL if it has
 * a specifier such as %h, or continues in the next line. */
char *words_unescape_from_unit(const char *line);

/* Joins the words into a line that settings_words() splits into the same words. Returns false if it
 * does not fit. */
bool words_join(const json_t *words, char *out, size_t room);

/* Returns the object's keys as a new sorted list. */
json_t *words_list_sorted_keys(const json_t *object);

/* Stores "NAME=value" in the environment. Returns false if the word is no assignment. */
bool words_assign(json_t *environment, const char *word);
/* Calls words_assign() for each word of the list. */
void words_assign_all(json_t *environment, const json_t *words);

/* Returns a new list with $NAME and ${NAME} expanded. With `split`, a word that is only $NAME is
 * split into words, as in systemd. */
json_t *words_expand(const json_t *words, const json_t *environment, bool split);

#endif
