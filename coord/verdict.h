/* Is the version that a turn has installed good? It passes on evidence only, and fails before the
 * validator is jailed (invariants `never-jailed` and `good-stays`). The member (change.h) counts
 * its exits, and acts on the verdict.
 *
 * It passes when, for VERDICT_PERIOD_MS, the chain has made blocks, the node has stayed in sync,
 * and the validator has signed about as large a share as before. On an idle chain one signature is
 * enough. Out of the set, and if other nodes sign for the validator, being in sync is. It does not
 * pass while its log shows a failure, or while it is untried.
 *
 *     it fails when                                       unless
 *     its app hash differs from the chain's               the chain has halted
 *     its consensus fails, and it stays behind others     the chain has halted
 *     it is in sync and signs nothing for a minute        fewer than three blocks have come
 *     it signs far less than before                       that was one outage
 *     it makes no progress for `limit_ms`                 it is in sync with a chain that is idle or proven to have halted, or it
 *                                                         answers, was installed during a halt, and no one is seen ahead
 *     it misses a block and the budget is used up         there is no backup to return to (budget.h)
 *
 * Progress is a rising height of the node, or a signing state that keeps the chain's pace or gains
 * on it (signing_pace.h). Until the node opens its RPC or signs, work of its processes counts too,
 * as it might be migrating its data. So does waiting in sync for the next block, unless its log
 * shows a failure.
 *
 * The budget is half of the blocks that the chain still forgave when the turn began. Nothing resets
 * it: not a signature, not a restart of the node or the agent, not a further version. Blocks that
 * nobody has seen are estimated by the clock, and count as missed. While the signing state keeps
 * the chain's pace, that estimate fails no version.
 *
 * Example: the chain forgave 100 blocks, so the budget is 50. The restart costs 8. The new version
 * signs every third block, and has missed 42 more after 63 blocks: it fails then at the latest,
 * with 50 blocks left for the previous version to return.
 */
#ifndef STAGGER_COORD_VERDICT_H
#define STAGGER_COORD_VERDICT_H

#include "coord/change.h"

#define VERDICT_PERIOD_MS TRIAL_EXITS_MS
#define VERDICT_NO_BUDGET UINT64_MAX
#define VERDICT_ALL 1000 /* shares are in thousandths */

enum verdict {
    VERDICT_OPEN,
    VERDICT_PASSED,
    VERDICT_IN_DANGER, /* the budget is used up, and without a backup the operator decides */
    VERDICT_WRONG_HASH,
    VERDICT_SIGNS_NOTHING,
    VERDICT_SIGNS_TOO_LITTLE,
    VERDICT_NO_PROGRESS,
    VERDICT_OVER_BUDGET,
    VERDICT_CONSENSUS_FAILURE,
};

static inline bool verdict_has_failed(enum verdict verdict)
{
    return verdict >= VERDICT_WRONG_HASH;
}

/* What is fixed when the turn begins, and what it has cost since. The agent keeps this through its
 * own restarts. */
struct verdict_account {
    uint64_t budget;
    uint64_t missed;
    uint32_t share_before; /* of the blocks, that the validator signed */
    uint32_t steady_share; /* the same without its longest outage; it counts only if it is larger */
};

enum verdict_chain {
    VERDICT_CHAIN_UNKNOWN, /* no block comes, and the node might be the only one that sees none */
    VERDICT_CHAIN_MOVES,
    VERDICT_CHAIN_IDLES,  /* it makes no empty blocks, and there are no transactions */
    VERDICT_CHAIN_HALTED, /* other nodes confirm it */
};

/* What the agent sees at one moment. */
struct verdict_sight {
    struct instant now;
    int64_t limit_ms;
    enum verdict_chain chain;
    uint64_t unseen; /* blocks since the latest one that was counted, by the clock */
    /* the node */
    bool answers, is_in_sync;
    uint64_t height;
    bool works; /* its processes compute or write */
    bool has_wrong_hash, has_wrong_key;
    bool has_logged_failure; /* and has taken no block since */
    /* the validator */
    bool is_in_set, others_sign;
    bool has_backup;
    bool awaits_chain; /* the version was installed during a halt, and no one is seen beyond it */
    bool has_failed_alone;         /* its consensus has failed, and others have got beyond it */
    bool is_untried;               /* it has executed no block yet, and the chain will make one */
    bool is_signing_state_rising;  /* at the chain's pace: signing_pace_is_kept() */
    bool is_signing_state_gaining; /* it is behind, and comes closer */
};

/* What one run of the node has shown. It is zero when the node starts, and when the agent does,
 * apart from has_signed_last, which the agent keeps with the account. */
struct verdict_evidence {
    struct instant progress; /* the latest */
    bool has_opened;         /* its RPC has answered */
    uint64_t height;
    struct instant in_sync; /* when it last was; 0: never */
    struct instant period;  /* since when it has stayed in sync; 0: it has not */
    /* since when the following are counted; 0: it has not been in sync yet */
    struct instant counting;
    uint32_t signatures, misses;
    uint32_t run, longest_run; /* of missed blocks */
    struct instant mute;       /* since when it is in sync and signs nothing; 0: that is not so */
    uint64_t mute_height;      /* the node's height then */
    bool has_signed_last;      /* the latest block that was counted */
};

/* Returns the budget of a turn that begins when the chain forgives so many more blocks;
 * VERDICT_NO_BUDGET for any number. A previous version that does not work has none, as returning to
 * it would save nothing. */
uint64_t verdict_budget(uint64_t forgiven, bool previous_works);

/* Counts a block that should have had the validator's signature. */
void verdict_count_block(struct verdict_account *account, struct verdict_evidence *evidence,
                         bool is_signed);

/* Returns the verdict of the budget alone: VERDICT_OPEN, VERDICT_IN_DANGER or VERDICT_OVER_BUDGET.
 * It holds from the turn's first step on. */
enum verdict verdict_judge_budget(const struct verdict_account *account,
                                  const struct verdict_evidence *evidence,
                                  const struct verdict_sight *sight);

/* Judges the running version. To be called every second or so. */
enum verdict verdict_judge(const struct verdict_account *account, struct verdict_evidence *evidence,
                           const struct verdict_sight *sight);

#endif
