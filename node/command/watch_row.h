/* Turns what an agent answers into its row of `stagger watch --agent` (JSON.md), and orders rows.
 *
 * An answer is a stranger's: a row has only known keys, texts of limited length, and no null. */
#ifndef STAGGER_NODE_COMMAND_WATCH_ROW_H
#define STAGGER_NODE_COMMAND_WATCH_ROW_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define WATCH_TIME_UNKNOWN INT64_MAX

/* The codes of a row's `differences` (watch_compare.h). */
#define WATCH_UPGRADE_LACKING "upgrade-lacking"
#define WATCH_HEIGHTS_DIFFER "heights-differ"
#define WATCH_BINARIES_DIFFER "binaries-differ"
#define WATCH_VERSIONS_DIFFER "versions-differ"

/* Returns a new row from an answer to /concerns. */
json_t *watch_row_read_concerns(const json_t *answer);

/* Returns whether a text is a call of stagger in which a shell would see nothing but words. */
bool watch_row_is_plain_call(const char *text);

/* Returns whether the row has an upgrade for which the node is not known to be ready. */
bool watch_row_is_unready(const json_t *row);
/* Returns when a row's upgrade is due, in Unix milliseconds: 0 if the node has halted for it,
 * WATCH_TIME_UNKNOWN if there is no time. */
int64_t watch_row_get_upgrade_due_ms(const json_t *upgrade);
bool watch_row_has_difference(const json_t *row, const char *code);

/* Returns a new array of the rows, and releases the given one. Upgrades that are not ready come
 * first, the soonest on top; then the worst problems; then the addresses decide. */
json_t *watch_row_sort(json_t *rows);

#endif
