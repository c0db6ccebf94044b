/* What a gossip record says of its author's host before a halt, beyond the statement (GOSSIP.md,
 * section 5). Notes are only counted and shown: the ladder reads none.
 *
 * A note takes the place of a digest, because every release passes on a kind of digest that it does
 * not know. It has a plan of its own, since a host that cannot tell yet sends no statement. */
#ifndef STAGGER_PROTO_HOST_NOTE_H
#define STAGGER_PROTO_HOST_NOTE_H

#include "proto/gossip/record.h"

#define HOST_NOTE_PLAN_SIZE 4    /* the first bytes of the plan's id */
#define HOST_NOTE_RELEASE_MAX 27 /* characters, without the terminator */

enum host_mark {
    HOST_IS_TRYING = 1,     /* its binary is being downloaded, or gets its first try */
    HOST_NODE_IS_DOWN = 2,  /* its node does not work */
    HOST_HAS_SENTRIES = 4,  /* its node depends on peers of which its agent knows nothing */
    HOST_HAS_NOT_TRIED = 8, /* the new version has not passed a rehearsal there */
    HOST_GUARDS_FUNDS = 16, /* a return can lose funds, and its operator has not accepted that */
};

/* All zero: there is none. */
struct host_note {
    bool is_told;
    uint8_t marks;                           /* enum host_mark */
    char release[HOST_NOTE_RELEASE_MAX + 1]; /* that the genesis of a fork would name, or "" */
};

/* Sets the note's release. A name that is too long, or has unusual characters, is replaced by its
 * plain beginning and a hash, so that different names stay different. */
void host_note_set_release(struct host_note *note, const char *release);

/* Adds the note to a record that has its statement already. It adds nothing to one that has the
 * digest of a state, since statement_write() takes that for the last. */
void host_note_write(const struct host_note *note, const uint8_t plan[HOST_NOTE_PLAN_SIZE],
                     struct record *record);

/* Returns the record's note about this plan. */
struct host_note host_note_read(const struct record *record,
                                const uint8_t plan[HOST_NOTE_PLAN_SIZE]);

#endif
