/* Does the node get back the WAL that the agent's own rollback has replaced? A key signs no round
 * twice, so in a halt its node can only vote again if it replays its own votes from that WAL. It
 * does so only at a start with the chain's last block, and restored data are older than that.
 *
 *                rollback                 the node stands at the halt            its next start
 *     WAL_NONE ----------> WAL_KEPT -------- and is restarted --------> WAL_DUE ----------------> WAL_NONE
 *
 * The kept WAL is forgotten once the signing state differs from that at the rollback. A higher one
 * shows that the node votes. A lower one was reset, and a node with the old votes would report the
 * others' new ones as double signatures.
 *
 * node/backup/kept_wal.h has the files, and node/agent/halt_wal.h gathers the facts. */
#ifndef STAGGER_COORD_WAL_H
#define STAGGER_COORD_WAL_H

enum wal_stage { WAL_NONE, WAL_KEPT, WAL_DUE };

/* The first fact that holds decides. */
enum wal_fact {
    WAL_STATE_DIFFERS,
    WAL_CHAIN_HAS_PASSED, /* the height of its votes has a block */
    WAL_STATE_UNKNOWN,    /* nothing shows that the signing state is as it was */
    WAL_NODE_STARTS,
    WAL_NODE_IS_TAKEN, /* other work has it, or it could not be started again */
    WAL_NODE_STANDS,   /* it has the block before those votes, and has signed nothing for a while */
    WAL_FACT_COUNT,
};

struct wal_facts {
    bool has[WAL_FACT_COUNT];
};

enum wal_answer { WAL_WAIT, WAL_FORGET, WAL_RESTART, WAL_PUT_BACK };

struct wal_verdict {
    enum wal_answer answer;
    enum wal_fact reason; /* WAL_FACT_COUNT if no fact holds */
};

/* Returns what happens to a kept WAL, so the stage must not be WAL_NONE. */
struct wal_verdict wal_decide(enum wal_stage stage, const struct wal_facts *facts);

#endif
