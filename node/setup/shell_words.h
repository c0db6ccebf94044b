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

/* Returns the lines as a text (free). */
char *words_join_lines(const json_t *lines);

/* Returns whether two texts are the same but for line breaks at their ends. */
bool words_have_same_lines(const char *one, const char *other);

/* Returns whether one of these patterns of a shell, which end with NULL, matches the text. */
bool words_match_pattern(const char *text, const char *const patterns[]);

/* Returns whether a terminal shows the text as it is, tabs aside. Other texts could end a line or hide a part of it, and are never
 * written. */
bool words_can_show(const char *text);

/* Returns whether a text has nothing but letters, digits and `more`, and cannot be taken for an option or a folder. */
bool words_is_name(const char *text, const char *more);

/* Returns a copy for a unit (free), in which '%' is doubled and each of `marked` has a backslash. */
char *words_escape_for_unit(const char *text, const char *marked);

/* Returns a copy of a unit's line (free) with "%%" as '%'. NULL: it has a specifier, or continues in the next line. */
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
