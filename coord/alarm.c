/* Decides whether the last alarm rings, and whether a halt is proven; alarm.h has the rules. */
#include "coord/alarm.h"

#define LIMIT_MS 60000
#define LIMIT_BLOCKS 10
#define SILENT_MS 20000 /* fast chains omit healthy validators from single commits */
#define SILENT_BLOCKS 3
#define SPREAD_BLOCKS 1 /* by which nodes can differ on a chain that has halted */

/* --- the alarm --- */

/* Returns how long so many blocks take, but at least `least_ms`. On a chain that idles the usual
 * time between blocks says nothing. */
static int64_t compute_span_ms(const struct alarm_facts *facts, int64_t blocks, int64_t least_ms)
{
    int64_t ms = facts->idle_ms > 0 ? 0 : blocks * facts->pace_ms;
    return ms > least_ms ? ms : least_ms;
}

/* Returns whether the chain idles, and its next empty block is not overdue. A header has the time
 * of the votes for the block before it, so an empty block is one interval old when it is made. A
 * node without peers would not see that block. */
static bool is_within_idle_gap(const struct alarm_facts *facts)
{
    return facts->block_ms / (facts->is_dated_by_header ? 2 : 1) < facts->idle_ms &&
           facts->alone_ms < LIMIT_MS;
}

/* Returns whether the chain idles, and has made fewer than so many blocks without evidence. */
static bool awaits_idle_chain(const struct alarm_facts *facts, uint64_t blocks)
{
    return is_within_idle_gap(facts) && facts->blocks_since < blocks && !facts->has_unseen_blocks;
}

/* Returns the first excuse that applies, or ALARM_RINGS. */
static enum alarm_answer find_excuse(const struct alarm_facts *facts, int64_t limit_ms)
{
    bool has_blocks = facts->block_ms < limit_ms || is_within_idle_gap(facts);
    if (facts->turn_ms < facts->planned_ms)
        return ALARM_TURN;
    if (!facts->is_sentry && facts->is_out_of_set && has_blocks)
        return ALARM_OUT_OF_SET;
    if (!facts->is_upgrade_past && facts->is_migrating)
        return ALARM_MIGRATION;
    if (!facts->is_upgrade_past && facts->step_ms < ALARM_STEP_MS)
        return ALARM_UPGRADE_STEP;
    if (facts->is_halt_proven)
        return ALARM_HALT;
    if (facts->is_sentry && facts->state_sync_ms < ALARM_STATE_SYNC_MS)
        return ALARM_STATE_SYNC;
    return ALARM_RINGS;
}

enum alarm_answer alarm_decide(const struct alarm_facts *facts)
{
    int64_t limit_ms = compute_span_ms(facts, LIMIT_BLOCKS, LIMIT_MS);
    enum alarm_answer excuse = find_excuse(facts, limit_ms);
    if (excuse != ALARM_RINGS)
        return excuse;
    if (facts->evidence_ms < limit_ms)
        return ALARM_RECENT;
    if (awaits_idle_chain(facts, LIMIT_BLOCKS) && facts->unanswered_ms < LIMIT_MS)
        return ALARM_IDLE_CHAIN;
    if (facts->is_sentry && facts->rose_ms < limit_ms)
        return ALARM_CATCHING_UP;
    if (facts->excused_ms < limit_ms && !(facts->had_outage && facts->has_unseen_blocks))
        return ALARM_RETURNING;
    /* Old evidence is dated by this host's clock, which can be wrong. The next blocks show that. */
    bool has_old_evidence = facts->evidence_ms != ALARM_NEVER;
    int64_t first_ms =
        has_old_evidence ? compute_span_ms(facts, SILENT_BLOCKS, SILENT_MS) : limit_ms;
    return facts->watched_ms < first_ms ? ALARM_STARTING : ALARM_RINGS;
}

bool alarm_is_node_silent(const struct alarm_facts *facts)
{
    int64_t span_ms = compute_span_ms(facts, SILENT_BLOCKS, SILENT_MS);
    bool is_block_old = facts->block_ms != ALARM_NEVER && facts->block_ms >= span_ms;
    return facts->evidence_ms >= span_ms && (facts->watched_ms >= span_ms || is_block_old) &&
           !awaits_idle_chain(facts, SILENT_BLOCKS) && (facts->is_sentry || !facts->is_out_of_set);
}

const char *alarm_get_code(enum alarm_answer answer)
{
    static const char *const codes[ALARM_ANSWER_COUNT] = {
        [ALARM_STARTING] = "starting",
        [ALARM_RECENT] = "recent",
        [ALARM_IDLE_CHAIN] = "idle-chain",
        [ALARM_RETURNING] = "returning",
        [ALARM_RINGS] = "overdue",
        [ALARM_TURN] = "turn",
        [ALARM_OUT_OF_SET] = "out-of-set",
        [ALARM_HALT] = "halt",
        [ALARM_UPGRADE_STEP] = "upgrade-step",
        [ALARM_MIGRATION] = "migration",
        [ALARM_CATCHING_UP] = "catching-up",
        [ALARM_STATE_SYNC] = "state-sync",
    };
    return codes[answer];
}

/* --- the proof of a halt --- */

/* Returns whether enough nodes have stayed at a height that no node of the operator is beyond. */
static bool confirms_halt(const struct halt_facts *facts, const struct halt_witness *witness,
                          uint32_t least)
{
    uint64_t most = witness->height + SPREAD_BLOCKS;
    return witness->count >= least && witness->still_ms >= facts->still_ms &&
           facts->own_height <= most && facts->member_height <= most;
}

bool halt_is_proven(const struct halt_facts *facts)
{
    /* Peers' heights are unsigned, and those that stay ahead of the node might be out of date. */
    uint64_t known =
        facts->own_height > facts->member_height ? facts->own_height : facts->member_height;
    return confirms_halt(facts, &facts->others, 1) ||
           (confirms_halt(facts, &facts->peers, HALT_PEERS_MIN) &&
            facts->peers.height <= known + SPREAD_BLOCKS);
}
