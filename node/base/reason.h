/* Finds what a line of a node's output (node_line.h) says about a failure that no restart fixes, an
 * upgrade, its key or its remote signer. It also picks the reason for any other program's exit. */
#ifndef STAGGER_NODE_REASON_H
#define STAGGER_NODE_REASON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/base/node_words.h"

/* Replaces `reason` with this line of a hook or another program, unless it holds a crash, or an
 * error whose usage text follows. Call it for each non-empty line in order, starting with "". The
 * stored text is safe to print (proto/base/shown.h). */
void reason_follow(char *reason, size_t room, const char *raw);

/* --- failures that no restart fixes (coord/failure.h) --- */

/* Checks one line of a node's output for a failure that no restart fixes, such as a wrong app hash
 * or a full disk, and stores it in `found` if its kind ranks higher than the one there. Call it for
 * each line in order, starting with all zeros. */
void failure_update_from_line(struct failure_line *found, const struct node_line *line);

/* Does the same for the lines that failure_update_from_line() ignores: those in which the node only
 * refuses to vote for a proposed block. A line that shows the round to be from before the node's
 * start clears `found`, since its own earlier binary can have proposed that block. */
void failure_update_from_rejection(struct failure_line *found, const struct node_line *line);

/* Returns whether a failure that was logged later takes the place of the known one: its kind ranks
 * higher, or both end a run, so that the known one is of an earlier run. */
bool failure_is_replaced_by(const struct failure_line *known, const struct failure_line *later);

/* Returns whether these words are a panic with the failure's own error. A node that replays the
 * block at its start does not catch it anymore. */
bool failure_is_repeated_in(const struct failure_line *failure, const struct node_words *words);

/* Writes the name of the KIRA upgrade on the same data for which the node has halted. Returns false
 * if this failure is a different one. */
bool failure_read_switch_name(const struct failure_line *failure, char *name, size_t room);

/* Writes the name and height of the upgrade that a node asks for in this line, as in
 * `UPGRADE "v2" NEEDED at height: 51`. Returns false, and writes nothing, for any other line. */
bool reason_read_needed_upgrade(const struct node_line *line, char *name, size_t room,
                                uint64_t *height);

/* --- a remote signer --- */

enum signer_news {
    SIGNER_NO_NEWS,
    SIGNER_IS_AWAY,
    SIGNER_IS_NOT_TO_BLAME, /* it has connected, or the node has panicked for a different reason */
};

/* Returns what a line of a node's output says about its remote signer. The words are the node's, so
 * they are the same with every signer. */
enum signer_news reason_read_signer_news(const struct node_line *line);

#define SIGNER_CONNECTED "SignerListener: Connected"

/* Returns whether the text of a line says that a remote signer has connected. */
bool reason_is_signer_connection(const char *text);

#endif
