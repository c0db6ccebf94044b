/* A command for a person to type, as a list of words. A word can be anyone's text: it is quoted when the command is shown, so that a shell
 * reads it as that one word. */
#ifndef STAGGER_NODE_SHELL_H
#define STAGGER_NODE_SHELL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SHELL_BYTES 400
#define SHELL_TEXT_MAX 600

/* All zero: there is no command. */
struct shell_line {
    char bytes[SHELL_BYTES]; /* each word ends with a NUL */
    uint32_t size, count;
    uint32_t joint;  /* the place of the shell's &&; 0: there is none */
    bool is_spoiled; /* a word is too long or cannot be typed, so nothing is shown */
};

#define SHELL_LINE(...) shell_make_line((const char *const[]){__VA_ARGS__, NULL})
struct shell_line shell_make_line(const char *const *list);
void shell_add_word(struct shell_line *words, const char *word);

/* The following words are a second command, which runs if the first has succeeded. */
void shell_add_joint(struct shell_line *words);

/* Returns "" beyond the last word. */
const char *shell_word_at(const struct shell_line *words, uint32_t index);

static inline bool shell_has_command(const struct shell_line *words)
{
    return words->count > 0 && !words->is_spoiled;
}

/* Both return `line`, which is "" if there is nothing to show. */
const char *shell_write_line(const struct shell_line *words, char line[SHELL_TEXT_MAX]);
const char *shell_quote_word(const char *word, char line[SHELL_TEXT_MAX]);

#endif
