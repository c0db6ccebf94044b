/* Defines the limits on the name of a version (a "target"): an upgrade's name, an image, or a word
 * for the operator's commands. Every name has to fit into one word of a line in the journal
 * (node/runtime/journal_note.h). */
#ifndef STAGGER_NODE_HOME_VERSION_NAME_H
#define STAGGER_NODE_HOME_VERSION_NAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RUNTIME_TARGET_MAX 200 /* with its terminator, and where blanks and '%' take three bytes */
#define VERSION_NAME_NONE "-"  /* stands for an empty name in the journal */

/* Returns how many bytes a character of a version's name takes in the agent's journal file: 3 for a
 * blank or a percent sign, which are percent-encoded, and otherwise 1. */
size_t version_name_char_size(char c);

/* Returns whether a text can be the name of a version: it is UTF-8 without control characters, fits
 * RUNTIME_TARGET_MAX when percent-encoded, and is not "-". An empty text is valid. */
bool runtime_target_is_valid(const char *target);

/* Returns whether both texts have a version number, and not the same one: "simd v1.2.4" differs
 * from "1.2.3", and "latest" from nothing. */
bool version_name_differs(const char *name, const char *reported);

/* Returns whether `name` is a release for a later app version than the node runs, on a chain that
 * numbers its releases by that version. Such a binary can contain the present release, and then
 * reports that one until the app version rises, as on Celestia. */
bool version_name_is_ahead(const char *name, const char *reported, uint64_t app_version);

#endif
