/* Gathers the facts about a snapshot (snapshot.h). */
#include "node/guard/snapshot.h"

#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/home/upgrade_info.h"
#include "node/state/need.h"
#include "proto/base/shown.h"

/* A node's last answer can be so many blocks older than its last vote. */
static constexpr uint64_t LAST_VOTES = 2;

bool guard_wants_snapshot(const struct agent *agent)
{
    return agent->node.snapshot.is_being_requested ||
           requests_has_waiting_load(&agent->owner.requests);
}

static uint64_t read_signed_height(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home ? place_signed_height(home) : 0;
}

/* --- before the stop --- */

static void weigh_latest_commit(const struct agent *agent, struct snapshot_chain *chain)
{
    const struct view *view = agent_view(agent);
    const struct height head = view_head(view);
    for (uint32_t validator = 0; validator < view_count(view); validator++) {
        if (!view_in_set(view, validator, head))
            continue;
        const int64_t power = view_validator(view, validator)->power;
        chain->total_power += power;
        if (validator != agent->core.self && view_signed(view, validator, head))
            chain->others_power += power;
    }
}

struct stop_facts guard_weigh_snapshot_chain(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const enum verdict_chain course = vitals_judge_chain(vitals);
    const bool is_present = agent_are_blocks_present(agent) && course != VERDICT_CHAIN_UNKNOWN;
    const bool is_dispensable = agent_is_follower(agent) ||
                                settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) ||
                                (is_present && !agent_in_set(agent));
    struct snapshot_chain chain = {
        .has_halted = vitals_does_halt_stand(vitals),
        .is_node_broken =
            !health_is_running(guard_judge_health(agent)) && !agent_is_need_unknown(agent),
        .might_vote = !is_dispensable,
        .is_live = is_present || course == VERDICT_CHAIN_MOVES,
        .head = vitals_find_head(vitals),
        .own_height = vitals_get_height(vitals),
        .signed_height = agent_is_follower(agent) ? 0 : read_signed_height(agent)};
    if (is_present)
        weigh_latest_commit(agent, &chain);
    return snapshot_weigh_chain(&chain);
}

/* --- the trial --- */

void guard_note_replaced_data(struct agent *agent)
{
    const uint64_t own = vitals_get_height(&agent->vitals), voted = read_signed_height(agent);
    uint64_t *height = &agent->guard.trial.record.replaced_height;
    *height = own > voted ? own : voted;
    if (*height == 0)
        *height = vitals_find_head(&agent->vitals);
}

bool guard_is_behind_replaced_data(const struct agent *agent, uint64_t height)
{
    return agent->owner.life.subject == LIFE_OF_DATA &&
           height <= agent->guard.trial.record.replaced_height;
}

/* A remote signer shows its votes only in blocks. */
bool guard_has_signed_on_snapshot(const struct agent *agent)
{
    const uint64_t replaced = agent->guard.trial.record.replaced_height;
    return read_signed_height(agent) > replaced ||
           agent->vitals.signatures.evidence.height > replaced + LAST_VOTES;
}

const char *guard_find_snapshot_defect(const struct agent *agent, char text[FAULT_MAX])
{
    const struct vitals *vitals = &agent->vitals;
    const enum backup_health before = agent->guard.trial.record.health;
    const bool needs_upgrade = vitals->run.failure.line.kind == FAILURE_NEEDS_UPGRADE;
    const struct height_plan plan = needs_upgrade
                                        ? upgrade_info_read_plan(place_home(agent->settings))
                                        : (struct height_plan){};
    struct snapshot_signs signs = {};
    signs.has[SNAPSHOT_OTHER_CHAIN] = *vitals->run.foreign_chain != '\0';
    signs.has[SNAPSHOT_BEFORE_UPGRADE] =
        plan.height > 0 && guard_is_behind_replaced_data(agent, plan.height);
    signs.has[SNAPSHOT_HAS_SIGNED] = guard_has_signed_on_snapshot(agent);
    signs.has[SNAPSHOT_NO_VOTES_BEFORE] =
        agent_is_follower(agent) || (before != BACKUP_SIGNING && before != BACKUP_IN_SYNC);
    signs.has[SNAPSHOT_CHAIN_HALTED] = vitals_does_halt_stand(vitals);
    const struct snapshot_verdict verdict = snapshot_judge_trial(&signs);
    if (!verdict.has_failed)
        return nullptr;
    if (verdict.reason == SNAPSHOT_OTHER_CHAIN)
        return text_fit(text, FAULT_MAX, "the snapshot is of the chain %s, and not of %s",
                        vitals->run.foreign_chain, agent->self.chain_id);
    if (verdict.reason == SNAPSHOT_BEFORE_UPGRADE)
        return text_fit(text, FAULT_MAX,
                        "the snapshot is from before the upgrade at height %" PRIu64, plan.height);
    return "the chain halted before the validator had signed with the snapshot, and might need the "
           "votes in its previous data";
}
