/* Picks the line of a program's output that best explains its exit. That is its last one, unless
 * the program is written in Go:
 *
 *     panic: cannot open the state: no such file       <-- this one
 *
 *     goroutine 1 [running]:                           the stack, of hundreds of lines
 *     ...
 *     exit status 2
 *
 *     Error: unknown flag: --homme                     <-- or this one
 *     Usage:
 *       noded start [flags]                            everything that the command knows
 */
#ifndef STAGGER_NODE_REASON_H
#define STAGGER_NODE_REASON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Replaces `reason` with this line of output, unless the present one explains the exit better. Call
 * it for each non-empty line in order, starting with "". The stored text is safe to print
 * (proto/base/shown.h). */
void reason_follow(char *reason, size_t room, const char *line);

/* Does the same for a node's output, whose backquotes must not look like a command of ours. */
void reason_follow_node(char *reason, size_t room, const char *line);

/* Writes the line of a program's output `text` that best explains its exit to `reason`. Modifies
 * `text`. */
void reason_find(char *reason, size_t room, char *text);

/* Returns whether the line is the first of a crash of a Go program: a panic, a fatal error of its
 * runtime, or a signal in C code, as in "SIGSEGV: segmentation violation". */
bool reason_is_crash(const char *line);

/* Returns whether a Go program exits with this line: it begins a crash, or is a command's error. */
bool reason_is_last_word(const char *line);

/* --- failures that no restart fixes, in the order of how much they explain --- */

enum failure_kind {
    FAILURE_NONE,
    /* CometBFT has caught a panic: the node keeps answering, and takes no further block */
    FAILURE_CONSENSUS,
    FAILURE_NEEDS_UPGRADE, /* at the height or time of a plan */
    FAILURE_WRONG_HASH,    /* its state differs from the chain's */
    FAILURE_DISK_FULL,
};

#define FAILURE_TEXT_MAX 200

struct failure_line {
    enum failure_kind kind;
    char text[FAILURE_TEXT_MAX]; /* the part of the line that says so, harmless */
};

/* Checks one line of a node's output for a failure that no restart fixes, such as a wrong app hash
 * or a full disk, and stores it in `found` if its kind ranks higher than the one there. Call it for
 * each line in order, starting with all zeros. */
void failure_update_from_line(struct failure_line *found, const char *line);

/* Does the same for the lines that failure_update_from_line() ignores: those in which the node only
 * refuses to vote for a proposed block. A line that shows the round to be from before the node's
 * start clears `found`, since its own earlier binary can have proposed that block. */
void failure_update_from_rejection(struct failure_line *found, const char *line);

/* Writes the name of the KIRA upgrade on the same data for which the node has halted. Returns false
 * if this failure is a different one. */
bool failure_read_switch_name(const struct failure_line *failure, char *name, size_t room);

/* Writes the name and height of the upgrade that a node asks for in this line, as in
 * `UPGRADE "v2" NEEDED at height: 51`. Returns false, and writes nothing, for any other line. */
bool reason_read_needed_upgrade(const char *line, char *name, size_t room, uint64_t *height);

/* Returns whether the line says that double_sign_check_height has found a signature of the node's
 * key. Writes its height, or 0 if this line does not name it. */
bool reason_read_found_signature(const char *line, uint64_t *height);

/* --- a remote signer --- */

enum signer_news {
    SIGNER_NO_NEWS,
    SIGNER_IS_AWAY,
    SIGNER_IS_NOT_TO_BLAME, /* it has connected, or the node has panicked for a different reason */
};

/* Returns what a line of a node's output says about its remote signer. For SIGNER_IS_AWAY it writes
 * the part of the line that says so to `text`, which is safe to print. The words are the node's, so
 * they are the same with every signer. */
enum signer_news reason_read_signer_news(const char *line, char text[FAILURE_TEXT_MAX]);

#define SIGNER_CONNECTED "SignerListener: Connected"

/* Returns whether the line says that a remote signer has connected. */
bool reason_is_signer_connection(const char *line);

#endif
