/* Builds a command for a person to type, as a list of words. A word can be anyone's text: it is
 * quoted when the command is shown, so that a shell reads it as that one word. */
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

/* Returns a command made of the words in a NULL-terminated list. */
struct shell_line shell_make_line(const char *const *list);

/* Appends a word, or marks the command as invalid if the word is too long or cannot be typed. */
void shell_add_word(struct shell_line *words, const char *word);

/* Appends the shell's &&. The following words are a second command, which runs if the first has
 * succeeded. */
void shell_add_and(struct shell_line *words);

/* Returns the command's word at this index; "" beyond the last one. */
const char *shell_word_at(const struct shell_line *words, uint32_t index);

static inline bool shell_has_command(const struct shell_line *words)
{
    return words->count > 0 && !words->is_spoiled;
}

/* Writes the command to `line`, quoted for a shell, and returns `line`. It is "" if there is no
 * valid command. */
const char *shell_write_line(const struct shell_line *words, char line[SHELL_TEXT_MAX]);

/* Writes one word to `line`, quoted for a shell if necessary, and returns `line`. A word that
 * cannot be shown becomes "NAME". */
const char *shell_quote_word(const char *word, char line[SHELL_TEXT_MAX]);

#endif
