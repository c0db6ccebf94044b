/* The format of the journal, version 1, and the encoding of its values: one description serves writing and reading.
 *
 *     x = code_number(code, x);      writing: appends x and returns it; reading: returns the next value
 *
 * A number is a varint of seven bits a byte, lowest first, in its shortest form; a signed one is folded first (0, -1, 1, -2 ...:
 * 0, 1, 2, 3); a choice is a number below its count; a flag is one byte, 0 or 1; a text is its length and its bytes. Times are signed
 * milliseconds of Unix time. Enumerations are those of coord/coord.h and coord/view.h, in their order, from 0. Nothing depends on the
 * machine's byte order, sizes or padding. What does not fit sets `bad`, and from then on everything reads as zero.
 *
 * The file. These numbers are little-endian; a check is the first 8 bytes of a SHA-256.
 *
 *     0 to 4095      "stagger journal\n" (16 bytes), version (4), length of the owner (4), id of the file (8), owner (text); at 504
 *                    the check of bytes 0 to 503; zeros
 *     4096, 8192     seals: mark (8), check (8) of "seal", id (8), number of the seal 0 or 1 (4), mark (8); zeros. Every byte before
 *                    the higher mark was durable once
 *     from 12288     records, each directly after the previous one, or at the next multiple of 4096 with zeros between
 *
 * A record:
 *
 *     0              b7
 *     1              type, below
 *     2 to 3         run: how often the journal had been opened
 *     4 to 7         size of the content, at most 1,048,576
 *     8 to 15        check of the previous record; for the first one, the file's id
 *     16 to 23       check of: id (8), offset of this record (8), bytes 0 to 15, content
 *     from 24        content
 *
 * Reading ends at the first place without such a record. If a seal's mark is after that place, the journal is damaged. Otherwise the
 * rest is what a crash has left: of it, only the last memory and the last transaction of the latest run count.
 *
 *      1 open        time; flag: after a rotation; choice: what was found (none, kept, damaged)
 *      2 memory      written twice. 2 (its version); state; errand; step; flight: kind, flags refused and twice, timeout; pause;
 *                    membership; entered; signed expected_ms, later_ms; attempts; flags forced, held, failed, lost, frozen;
 *                    pardoned; frozen_since
 *      3 sent        written twice. Empty: no transaction is on its way. Otherwise kind; hash (32 bytes); signed: the latest block
 *                    when it was signed; timeout height; account number; sequence; fee; attempt; size; bytes
 *      4 core        the policy, then the core, each in the order of its struct in coord/coord.h, then what both have gained since:
 *                    see code_later(). Only a replay reads core and event, so an agent of a different release can continue
 *                    a journal whose decisions it cannot repeat
 *      5 event       kind; time; what struct coord_event holds for that kind; number of effects; their digest, with the memory after
 *                    the step
 *      6 note        time, 0 if it is only kept over a restart; choice: plain, runtime, reason, boot, plan (of an upgrade for which
 *                    no chain stops: how far it is, time, name); text
 *      7 config      charter in the order of coord/charter.h with its id; kind of chain; flag: empty blocks; capacity
 *      8 begin       the chain's first block; first block; number of validators, their addresses (20 bytes each); size of the set,
 *                    and for each its place among those addresses and its signed power
 *      9 enrol       number of further validators; addresses
 *     10 block       height; time; hash (32 bytes); number of missing signatures, whose; number of changed powers, whose and to what
 *                    (signed; 0: leaves); number of transactions, each: validator, kind, index, for a join CLASS and charter
 *     11 results     height; the transactions again, each with code and codespace (none, `staking`, `validator`, another)
 *     12 gap         the disk was full for so long that events and blocks are missing up to the next open
 *     13 upgrade     written twice. 3 (its version); the ladder's memory in the order of struct ladder_memory; name of the plan; id
 *                    of the chain that it begins; charter; flag: the operator lets it begin; the attempt whose program is in the
 *                    node's place, counted from 1 (0: none's; not in version 1); URL, checksum and, for sources, version of that
 *                    program (from version 3)
 *     14 voters      who has power after the halt: validator (20 bytes), account (20 bytes), signed power of each
 *     15 final       standing; a record of gossip with that standing (proto/GOSSIP.md, section 5). Those before the latest voters
 *                    no longer count
 *
 * An example of a memory: PAUSING, for a reboot, a pause with timeout 303 on its way, latest membership transaction in block 290, 31 s
 * of work expected, frozen since height 2^64 - 1:
 *
 *     01 03 01 00 02 00 00 af02 00 a202 00 b0e403 00 00 00 00 00 00 01 00 ffffffffffffffffff01
 *
 * Next to the journal, `messages` has what was told to the operator: a JSON object, written whole each time. Keys, kinds and receivers
 * that a release does not know are skipped. A damaged file is started again, and some messages can then be repeated.
 *
 *     version      1
 *     name, next   ids of messages are NAME-NUMBER; the next number
 *     told         messages that are not over: kind, id, about (tells two cases apart, such as the plan's name), once (its end is
 *                  not told), to (the receivers that it was sent to), code, subject, stage (without it, each "!" that ends about is one)
 *     queue        waiting messages, the oldest first: kind, id, began, level, over, time_ms (Unix time), who, chain_id, text, problem;
 *                  due: the receivers that still need it; begun: those of them that may have it
 */
#ifndef STAGGER_NODE_JOURNAL_CODE_H
#define STAGGER_NODE_JOURNAL_CODE_H

#include "coord/coord.h"
#include "coord/digest.h"
#include "coord/upgrade.h"

struct code {
    bool reading, bad;
    const uint8_t *from; /* reading: borrowed */
    uint8_t *into;       /* writing: owned, until code_end() */
    size_t size, at;     /* of `from`; next byte. Writing: room, bytes written */
};

struct code code_read(const uint8_t *bytes, size_t size);
/* Everything has been read, and it was well formed. */
bool code_finished(const struct code *code);
void code_end(struct code *code);
/* Whether both say the same; ends them. */
bool code_same(struct code *one, struct code *other);

uint64_t code_number(struct code *code, uint64_t value);
int64_t code_signed(struct code *code, int64_t value);
uint32_t code_small(struct code *code, uint32_t value);
uint32_t code_choice(struct code *code, uint32_t value, uint32_t count);
bool code_flag(struct code *code, bool value);
void code_bytes(struct code *code, void *bytes, size_t size);
void code_put(struct code *code, const void *bytes, size_t size); /* writing only */
/* A text of less than `room` bytes without its terminator; reading ends it with one. */
void code_text(struct code *code, char *text, size_t room);

void code_memory(struct code *code, struct coord_memory *memory);
void code_policy(struct code *code, struct coord_policy *policy);
void code_core(struct code *code, struct coord *core); /* without its policy */
/* What both have gained since the first version of the format; it is at the end of a record, where older ones lack it. */
void code_later(struct code *code, struct coord_policy *policy, struct coord *core);
void code_event(struct code *code, struct coord_event *event);
void code_config(struct code *code, struct view_config *config);
void code_write_txs(struct code *code, const struct view_tx *txs, uint32_t count, bool results);
void code_read_tx(struct code *code, struct view_tx *tx, bool results);

/* What one step did: the effects and the memory behind them, as one number. */
uint64_t code_digest(struct digest *digest, const struct coord_effects *effects,
                     const struct coord *core);

#endif
