/* Declares what the files of this folder share. Times that end in _ms are from zclock_mono(). */
#ifndef STAGGER_NODE_ROLLCALL_INTERNAL_H
#define STAGGER_NODE_ROLLCALL_INTERNAL_H

#include "node/base/wake.h"
#include "node/rollcall/rollcall.h"
#include "node/rollcall/tally.h"

/* --- what one node shows --- */

/* Among nodes with the same block, a later one in this list tells more. */
enum look_kind {
    LOOK_NONE,         /* it was not asked yet */
    LOOK_NO_ANSWER,    /* not even to `status` */
    LOOK_UNREADABLE,   /* its votes or its validators are refused, late, or not understood */
    LOOK_CATCHING_UP,  /* it takes no part in consensus yet */
    LOOK_NOT_EXECUTED, /* it cannot finish a block that is decided, as before an upgrade */
    LOOK_WAITING,      /* it has seen no vote for the next block yet */
    LOOK_IDLE,         /* it waits for a transaction */
    LOOK_RUNNING,      /* its latest block is new */
    LOOK_COUNTED,
};

struct look {
    enum look_kind kind;
    struct fault fault; /* of LOOK_NO_ANSWER and LOOK_UNREADABLE */
    /* These are of the latest answer to `status`. */
    char chain_id[CHAIN_ID_MAX];
    int64_t last_block;
    struct instant block_time;
    int64_t block_seen_ms; /* when the node first showed this block; 0: it never answered */
    int64_t block_born_ms; /* when the block was made, as far as that is known */
    /* These are of the latest answer to `consensus_state`. */
    int64_t height;
    int32_t round;
    enum consensus_step step;
    int64_t step_ms;    /* since when it shows this step */
    int64_t looked_ms;  /* when the look ended */
    struct tally tally; /* of LOOK_COUNTED */
};

/* --- probe.c: asks one node --- */

struct probe {
    struct rpc *rpc;
    uint32_t endpoint;
    void (*done)(void *owner, struct probe *probe); /* `look` is new */
    void *owner;
    struct look look;

    uint64_t ticket;  /* of the call in progress; 0: none */
    int64_t began_ms; /* of the latest look */
    int64_t halt_block;
    struct reply_status status;
    struct reply_consensus votes;
    struct reply_set set; /* of `set_height`; it is fetched once for each height */
    int64_t set_height;
};

/* Starts a look at the node; done() follows. Its votes are fetched only if its latest block is
 * late, or is `halt_block`. A status that is younger than `status_age_ms` is not asked for again. */
void probe_start_look(struct probe *probe, int64_t halt_block, int64_t status_age_ms);
/* Cancels a look in progress, and forgets all that the node has shown. */
void probe_reset(struct probe *probe);

/* --- judge.c: whether a look shows a halt --- */

#define JUDGE_LATE_MS 10000 /* no chain counts as halted before its latest block is this old */

enum judgement {
    JUDGED_RUNNING,
    JUDGED_UNSURE, /* it is a halt if the next looks show the same */
    JUDGED_HALTED,
};

/* Judges one look. `was_halted` means that an earlier one, of any node, showed a halt after the
 * same block. */
enum judgement judge_look(const struct look *look, const struct rollcall_hints *hints,
                          bool was_halted);

/* --- names.c: the monikers that were ever learnt --- */

struct names {
    json_t *monikers;  /* by consensus address in hex */
    char *folder;      /* NULL: they are not kept */
    int64_t learnt_ms; /* when the records were read that were learnt last */
};

/* Starts with the names that are kept in the folder, which can be NULL. */
void names_open(struct names *names, const char *folder);
void names_close(struct names *names);
/* Adds the monikers of the records, and keeps them in the folder. Returns whether any is new. */
bool names_learn(struct names *names, const struct chain_facts *facts);
/* Returns the validator's moniker, or "" if it is not known. */
const char *names_find(const struct names *names, const uint8_t address[ADDRESS_SIZE]);

/* --- report.c --- */

/* Returns a new JSON object with the roll call of this look at the node with this URL. */
json_t *rollcall_build_report(const struct look *look, const char *url, const struct names *names,
                              const uint8_t self[ADDRESS_SIZE]);

#endif
