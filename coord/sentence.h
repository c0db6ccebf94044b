/* Expands the template of a log message: `$` and a letter or digit are replaced by what fill()
 * returns for that key. */
#ifndef STAGGER_COORD_SENTENCE_H
#define STAGGER_COORD_SENTENCE_H

#include <stddef.h>

#define SENTENCE_NUMBER 24 /* bytes for a formatted number */

/* Returns the text for a key. It can format a number into `number` and return that. */
typedef const char *sentence_fill(const void *say, char key, char number[SENTENCE_NUMBER]);

/* Expands `line` into `text`, truncated to `size` bytes, which must not be 0. Returns text. */
const char *sentence_write(const char *line, sentence_fill *fill, const void *say, char *text,
                           size_t size);

#endif
