#include "node/base/shell.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/shown.h"

#define QUOTES_MAX 16 /* each takes four characters of the line */

/* Returns whether a person can copy the word from the screen. A terminal must show it as it is, and
 * it must have few quotation marks and no backquote, which would end the command in a sentence. */
static bool can_be_typed(const char *word)
{
    char shown[SHELL_BYTES];
    size_t quotes = 0;
    for (const char *at = word; (at = strchr(at, '\'')) != NULL; at++)
        quotes++;
    return quotes <= QUOTES_MAX && !strchr(word, '`') &&
           strcmp(text_shown(word, shown, sizeof shown), word) == 0;
}

void shell_add_word(struct shell_line *words, const char *word)
{
    size_t size = strlen(word) + 1;
    words->is_spoiled |= size > SHELL_BYTES - words->size || !can_be_typed(word);
    if (words->is_spoiled)
        return;
    memcpy(words->bytes + words->size, word, size);
    words->size += (uint32_t)size;
    words->count++;
}

struct shell_line shell_make_line(const char *const *list)
{
    struct shell_line words = {.count = 0};
    for (; *list; list++)
        shell_add_word(&words, *list);
    return words;
}

void shell_add_and(struct shell_line *words)
{
    words->joint = words->count;
    shell_add_word(words, "&&");
}

const char *shell_word_at(const struct shell_line *words, uint32_t index)
{
    const char *word = words->bytes;
    if (index >= words->count)
        return "";
    for (; index > 0; index--)
        word += strlen(word) + 1;
    return word;
}

/* Appends `length` bytes of a text to the line. Returns false if they do not fit. */
static bool append_text(char line[SHELL_TEXT_MAX], const char *text, size_t length)
{
    size_t used = strlen(line);
    return snprintf(line + used, SHELL_TEXT_MAX - used, "%.*s", (int)length, text) <
           (int)(SHELL_TEXT_MAX - used);
}

/* Appends a word in single quotes, escaped for a shell. Returns false if it does not fit. */
static bool append_quoted(char line[SHELL_TEXT_MAX], const char *word)
{
    bool fits = append_text(line, "'", 1);
    for (; fits && *word; word++)
        fits = *word == '\'' ? append_text(line, "'\\''", 4) : append_text(line, word, 1);
    return fits && append_text(line, "'", 1);
}

const char *shell_write_line(const struct shell_line *words, char line[SHELL_TEXT_MAX])
{
    bool fits = shell_has_command(words);
    *line = '\0';
    for (uint32_t i = 0; fits && i < words->count; i++) {
        const char *word = shell_word_at(words, i);
        bool is_plain = text_is_word(word) || (i > 0 && i == words->joint);
        fits = append_text(line, " ", i > 0) &&
               (is_plain ? append_text(line, word, strlen(word)) : append_quoted(line, word));
    }
    if (!fits)
        *line = '\0';
    return line;
}

const char *shell_quote_word(const char *word, char line[SHELL_TEXT_MAX])
{
    const struct shell_line one = SHELL_LINE(word);
    if (!*shell_write_line(&one, line))
        snprintf(line, SHELL_TEXT_MAX, "NAME");
    return line;
}
