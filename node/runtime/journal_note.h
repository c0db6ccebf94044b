/* Encodes and decodes the line of blank-separated words that node/runtime/runtime.c saves in the
 * journal.
 *
 *     process v2%20beta v1 data-backup-2026-12-18T150402Z        "-" stands for an empty word
 */
#ifndef STAGGER_NODE_RUNTIME_JOURNAL_NOTE_H
#define STAGGER_NODE_RUNTIME_JOURNAL_NOTE_H

#include <stddef.h>

#include "node/home/version_name.h"

/* Percent-encodes a word's blanks and percent signs, for the line of state that the runtime saves
 * in the agent's journal file, and returns `out`. An empty word becomes "-". */
const char *journal_note_encode_word(const char *word, char out[RUNTIME_TARGET_MAX]);

/* Decodes the first word of the line into `out`; "" if it is empty or too long. Returns where the
 * next word begins. */
const char *journal_note_decode_word(const char *line, char *out, size_t room);

#endif
