/* The upgrade's stored state and its validation, the record that the agent publishes, and the
 * next deadline. */
#include <string.h>

#include "coord/upgrade_internal.h"

struct ladder_policy ladder_policy_default(void)
{
    return (struct ladder_policy){
        .trial = LADDER_TRIAL,
        .still_ms = 200,
        .agree_ms = 60000,
        .enrolment_ms = INT64_C(30) * 60 * 1000,
        .build_ms = INT64_C(12) * 3600 * 1000,
        .retry_ms = 10000,
    };
}

void ladder_init(struct ladder *ladder, const struct ladder_policy *policy)
{
    *ladder = (struct ladder){
        .policy = policy, .again = INSTANT_NEVER, .still = INSTANT_NEVER, .missed = INSTANT_NEVER};
}

const struct ladder_memory *ladder_memory(const struct ladder *ladder)
{
    return &ladder->memory;
}

bool ladder_memory_valid(const struct ladder_memory *m)
{
    if ((unsigned)m->state >= LADDER_STATE_COUNT || (unsigned)m->plan.kind >= LADDER_KIND_COUNT ||
        m->attempt >= ROLL_ATTEMPTS_MAX || m->left > ROLL_ATTEMPTS_MAX || m->agents < 0 ||
        m->agents > ROLL_POWER_MAX || m->plan.enrolment_ms < 0)
        return false;
    bool launched = is_started(m) || m->state == LADDER_PROVEN;
    bool begun = m->launched || m->state == LADDER_BUILDING || m->state == LADDER_AGREEING ||
                 m->state == LADDER_BARRED || m->state == LADDER_FAILED;
    return (!launched || m->launched) && (!begun || m->begun) &&
           (!m->begun || m->left >= m->attempt) &&
           (m->state != LADDER_FAILED || m->left > m->attempt) &&
           (m->state != LADDER_PROVEN || m->over);
}

/* Returns the phase that this agent's gossip record reports for its upgrade state. */
static enum roll_word phase_to_report(const struct ladder_memory *m)
{
    static const uint8_t words[LADDER_STATE_COUNT] = {
        [LADDER_NONE] = ROLL_SILENT,       [LADDER_PREPARING] = ROLL_PREPARING,
        [LADDER_READY] = ROLL_READY,       [LADDER_HALTED] = ROLL_HALTED,
        [LADDER_BUILDING] = ROLL_BUILDING, [LADDER_AGREEING] = ROLL_WAITING,
        [LADDER_BARRED] = ROLL_WAITING,    [LADDER_LAUNCHED] = ROLL_LAUNCHED,
        [LADDER_ENROLLED] = ROLL_ENROLLED, [LADDER_FAILED] = ROLL_GIVEN_UP,
        [LADDER_PROVEN] = ROLL_PROVEN,
    };
    if (m->state == LADDER_STOPPING && !m->stalled) {
        if (m->launched)
            return ROLL_LAUNCHED;
        return m->begun ? ROLL_BUILDING : ROLL_HALTED;
    }
    if (m->stalled && m->state != LADDER_FAILED)
        return m->state == LADDER_BARRED ? ROLL_BARRED : ROLL_STALLED;
    return (enum roll_word)words[m->state];
}

struct roll_record ladder_record(const struct ladder *ladder)
{
    const struct ladder_memory *m = &ladder->memory;
    struct roll_record record = {
        .word = phase_to_report(m), .attempt = m->attempt, .seen = m->seen};
    if (m->begun || m->state == LADDER_HALTED || m->state == LADDER_STOPPING) {
        record.last = m->last;
        memcpy(record.last_hash, m->last_hash, HASH_SIZE);
        memcpy(record.genesis, m->genesis, HASH_SIZE);
    }
    return record;
}

bool ladder_may_drop(const struct ladder *ladder)
{
    return ladder->memory.state == LADDER_PROVEN;
}

/* Lowers *best to `at` if that is earlier and still in the future. */
static void keep_earliest_deadline(struct instant *best, struct instant now, struct instant at)
{
    if (at.ms > now.ms && at.ms < best->ms)
        *best = at;
}

struct instant ladder_patience(const struct ladder *ladder)
{
    return !ladder->memory.stalled && rules_may_stall(ladder) && !ladder_awaits_consent(ladder)
               ? rules_patience(ladder)
               : INSTANT_NEVER;
}

struct instant ladder_held_patience(const struct ladder *ladder)
{
    return ladder_awaits_consent(ladder) ? rules_patience(ladder) : INSTANT_NEVER;
}

struct instant ladder_deadline(const struct ladder *ladder)
{
    const struct ladder_memory *m = &ladder->memory;
    const struct ladder_policy *policy = ladder->policy;
    struct instant best = ladder->again, now = ladder->now; /* stays due until LADDER_TIME */
    keep_earliest_deadline(&best, now, instant_after(ladder->still, policy->still_ms));
    keep_earliest_deadline(&best, now, instant_after(ladder->missed, policy->agree_ms));
    if (m->state == LADDER_HALTED || m->state == LADDER_AGREEING)
        keep_earliest_deadline(&best, now, instant_after(m->since, policy->agree_ms));
    keep_earliest_deadline(&best, now, ladder_patience(ladder));
    keep_earliest_deadline(&best, now, ladder_held_patience(ladder));
    return best;
}
