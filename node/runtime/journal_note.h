/* Encodes and decodes the line of blank-separated words that node/runtime/runtime.c saves in the journal.
 *
 *     process v2%20beta v1 data-backup-2026-12-18T150402Z        "-" stands for an empty word
 */
#ifndef STAGGER_NODE_RUNTIME_JOURNAL_NOTE_H
#define STAGGER_NODE_RUNTIME_JOURNAL_NOTE_H

#include <stddef.h>

#include "node/home/version_name.h"

/* Encodes a word for the line, and returns `out`. */
const char *kept_write(const char *word, char out[RUNTIME_TARGET_MAX]);

/* Decodes the first word of the line into `out`; "" if it is empty or too long. Returns where the next word begins. */
const char *kept_word(const char *line, char *out, size_t room);

#endif
