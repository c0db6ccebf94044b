/* Strict reading of what people typed: numbers, durations, fractions, words, small files.
 *
 * Every reader takes the whole text or nothing: no leading blanks, no sign, no locale, no exponent,
 * no "nan". What does not fit is refused instead of being rounded or wrapped. Blanks before a unit or a sign
 * of percent, and around what is between two numbers, make no difference.
 *
 *     whole      67                     number     0.4   12
 *     duration   250ms 5 min 1h30m 2d   ratio      0.1   10%   2/3
 */
#ifndef STAGGER_PROTO_INPUT_H
#define STAGGER_PROTO_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define INPUT_ERROR_MAX 512
#define INPUT_QUOTE_MAX 48
#define INPUT_DURATION_MAX 32
#define INPUT_WORD_MAX 40 /* longer words are near to nothing */

/* Digits only. False when the text is anything else or above UINT64_MAX. */
bool input_whole(const char *text, uint64_t *value);

/* Two of them, such as "1/8", with this between them. */
bool input_pair(const char *text, const char *between, uint64_t number[2]);

/* Digits with at most one point between them, at most 15 of them. */
bool input_number(const char *text, double *value);

/* Numbers with their units, from the greatest down, that make whole milliseconds: "90s", "1h30m", "5 min". */
bool input_duration(const char *text, int64_t *ms);

/* The same with us and ns, as Go writes them. */
bool input_nanoseconds(const char *text, uint64_t *ns);

/* A number, a number with %, or whole/whole; not above 1. In lowest terms. */
bool input_ratio(const char *text, uint64_t *num, uint64_t *den);
bool input_fraction(const char *text, double *value);

/* Writes a duration with the largest unit that leaves it whole: 90000 is "90s". */
void input_duration_text(int64_t ms, char out[INPUT_DURATION_MAX]);

/* A copy that is safe in one line of an error message: shown.h. Returns out. */
const char *input_quote(const char *text, char out[INPUT_QUOTE_MAX]);

/* Takes away the quotation marks, "..." or '...', around a text. False, and the text stays, when it begins with one that
 * does not end the text. */
bool input_unquote(char *text);

/* The nearest of some words to the given one. Begin with {given, NULL, 0}, offer each word; `best`
 * stays NULL when none is near enough to be meant. */
struct input_nearest {
    const char *given, *best;
    uint32_t distance;
};
void input_nearest_offer(struct input_nearest *nearest, const char *word);

/* "; did you mean 'plain'?", or "". By value, for the arguments of a message: input_hint(&nearest).text */
struct input_hint {
    char text[80];
};
struct input_hint input_hint(const struct input_nearest *nearest);

/* Writes the message and returns false. */
__attribute__((format(printf, 2, 3))) bool input_fail(char error[INPUT_ERROR_MAX],
                                                      const char *format, ...);

/* read(2) that waits for a pipe, but not for ever: as long as it takes where a person at a terminal can end the command, else this
 * long without a byte. -1 with ETIMEDOUT then. */
#define INPUT_PATIENCE_MS 10000
ssize_t input_read(int fd, void *into, size_t size, int patience_ms);

/* Whether that ever happened: the command has not failed for what it was given. */
bool input_was_late(void);

/* Says why reading failed: "nothing came for 10s". */
const char *input_trouble(int wrong);

/* Sets the check that every file of input_open() has to pass; it returns false with errno. That is for a process that can read more
 * than the user for whom it works. Call it before there are other threads. */
void input_set_file_check(bool (*check)(int fd));

/* Opens a file for reading, with these further flags of open(2). Returns -1 with errno. */
int input_open(const char *path, int flags);

/* Reads a file of at most `max` bytes into memory that the caller frees; a zero byte is appended
 * that `size` does not count. plain_only refuses what is no regular file. On failure `error` holds
 * the reason without the name of the file: "it is a directory". */
bool input_file(const char *path, size_t max, bool plain_only, char **text, size_t *size,
                char error[INPUT_ERROR_MAX]);

/* The same for text that a person saved: what text_clean() makes of it. */
bool input_text(const char *path, size_t max, bool plain_only, char **text, size_t *size,
                char error[INPUT_ERROR_MAX]);

#endif
