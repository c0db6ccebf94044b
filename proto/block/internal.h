/* What headers, commits, votes and blocks have in common. Only for header*.c, commit.c and block.c. */
#ifndef STAGGER_PROTO_BLOCK_INTERNAL_H
#define STAGGER_PROTO_BLOCK_INTERNAL_H

#include "proto/block/header.h"
#include "proto/message/wire.h"

/* google.protobuf.Timestamp */
void header_wire_time(struct wire *wire, const struct time_stamp *time);

/* BlockID { hash = 1, PartSetHeader = 2 { total = 1, hash = 2 } }, and CanonicalBlockID, which has the same
 * fields. */
void header_wire_block_id(struct wire *wire, const struct block_id *id);

/* Field `number` of a header as it is hashed: a message (true) as it stands, a single value as field 1 of one. What is none is
 * empty. */
#define HEADER_FIELDS 14
bool header_wire_field(const struct header *header, uint32_t number, struct wire *wire);

/* CommitSig { block_id_flag = 1, validator_address = 2, timestamp = 3, signature = 4 } */
void header_wire_sig(struct wire *wire, const struct commit_sig *sig);

/* Hashes a commit as Sei does since 6.4: its height, round and block id are three leaves before the signatures. No such tree is
 * also one of commit_hash(), because each leaf of that has a timestamp, and the first leaf of this one has none. */
void commit_hash_with_position(const struct commit *commit, uint8_t hash[HASH_SIZE]);

/* The first member whose address is not its key's; NULL when there is none. */
const struct member *members_misaddressed(const struct member *members, uint32_t count);

#endif
