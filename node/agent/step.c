/* Events into the core, effects out: the one place that calls coord_step(). */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "node/agent/boot_pause.h"
#include "node/agent/internal.h"
#include "node/agent/peers.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/guard/last_words.h"
#include "node/state/permit.h"
#include "node/status/planned.h"
#include "node/state/role.h"
#include "node/upgrade/upgrade.h"
#include "coord/say.h"

/* --- effects --- */

/* Logs a line about a trial in the words for a plain restart, which the core cannot tell from a
 * patch. Returns false for any other line. */
static bool say_of_plain_restart(struct agent *agent, const struct coord_say *what)
{
    if (what->line == SAY_EXITED)
        agent_say(agent, what->level,
                  "the node has exited after its restart (%" PRId64 " of %" PRId64 " times)",
                  what->number[1], what->number[2]);
    else if (what->line == SAY_STALLED || what->line == SAY_MUTE)
        agent_say(agent, what->level, "the node does not work after its restart%s%s",
                  *agent->node.failure ? ": " : "", last_words_describe_failure(agent).text);
    else if (what->line == SAY_RESTORING)
        agent_say(agent, what->level, "the restart has failed; starting the node again as it is");
    else
        return false;
    return true;
}

/* Does the same in the words for a snapshot. */
static bool say_of_snapshot(struct agent *agent, const struct coord_say *what)
{
    if (what->line == SAY_EXITED)
        agent_say(agent, what->level,
                  "the node has exited with the snapshot (%" PRId64 " of %" PRId64 " times)",
                  what->number[1], what->number[2]);
    else if (what->line == SAY_STALLED || what->line == SAY_MUTE || what->line == SAY_OVERDUE)
        agent_say(agent, what->level, "the snapshot has failed its trial%s%s",
                  *agent->node.failure ? ": " : "", last_words_describe_failure(agent).text);
    else if (what->line == SAY_RESTORING)
        agent_say(agent, what->level, "restoring the previous data");
    else
        return false;
    return true;
}

static void say(struct agent *agent, const struct coord_say *what)
{
    char text[300];
    enum verdict verdict = agent->guard.trial.verdict;
    if (what->reason == REASON_JAILED && settings_watches_only(agent->settings)) {
        agent_say(agent, what->level, "%s",
                  problem_describe(status_explain_reason(agent, what->reason)).text);
        return;
    }
    if (guard_is_plain_restart(agent) && say_of_plain_restart(agent, what))
        return;
    if (agent->owner.life.subject == LIFE_OF_DATA && say_of_snapshot(agent, what))
        return;
    bool gives_up = what->line == SAY_STALLED || what->line == SAY_MUTE;
    bool votes_nil = verdict == VERDICT_SIGNS_NOTHING && agent->guard.trial.has_voted_nil;
    bool has_defect =
        what->line == SAY_STALLED && !verdict_has_failed(verdict) && *agent->node.failure;
    if (gives_up && (has_defect || votes_nil || verdict == VERDICT_WRONG_HASH ||
                     verdict == VERDICT_CONSENSUS_FAILURE || verdict == VERDICT_SIGNS_TOO_LITTLE ||
                     verdict == VERDICT_OVER_BUDGET))
        agent_say(agent, what->level, "the new version has failed its trial: %s",
                  last_words_describe_failure(agent).text);
    else if (what->line == SAY_RESTORING && agent->runtime && runtime_has_backup(agent->runtime))
        agent_say(agent, what->level, "restoring the previous version and its data");
    else if (what->line == SAY_MAINTENANCE)
        agent_say(agent, what->level, "block %" PRId64 ": %s", what->number[0],
                  advise_stop_by_hand(agent).text);
    else if (what->line == SAY_SYNCING) /* the node might never have stopped, or still be down */
        agent_say(agent, what->level, "waiting until the node is in sync with the chain");
    else if (what->line == SAY_FORCED && agent->core.memory.errand == ERRAND_REBOOT)
        agent_say(agent, what->level, "block %" PRId64 ": restarting by force, without a permit",
                  what->number[0]);
    else if (what->line == SAY_REFUSED && agent_is_follower(agent))
        agent_say(agent, what->level, "not now: %s", role_describe_reason(agent, what->reason));
    else
        agent_say(agent, what->level, "%s", coord_sentence(what, text, sizeof text));
}

static void perform(struct agent *agent, const struct coord_effect *effect)
{
    switch (effect->kind) {
    case EFFECT_PERSIST: /* persist() */
        return;
    case EFFECT_SEND:
        agent->turn.unsent.kind = EFFECT_PERSIST;
        agent_send(agent, effect);
        return;
    case EFFECT_RUNTIME:
        owner_ask(&agent->owner, CAUSE_TURN, owner_goal_for_step(effect->step));
        return;
    case EFFECT_ASK_SELF:
        agent_ask_self(agent);
        return;
    case EFFECT_ASK_NODE:
        agent_ask_node(agent);
        return;
    case EFFECT_ANNOUNCE:
        agent_peers_announce(agent);
        return;
    case EFFECT_SAY:
        say(agent, &effect->say);
        return;
    }
    assert(!(bool)"an effect that coord.h does not name");
}

/* --- a journal that cannot be written --- */

/* False: nothing that follows may be carried out. */
static bool persist(struct agent *agent, const struct coord_effects *effects)
{
    if (effects->count == 0 || effects->list[0].kind != EFFECT_PERSIST)
        return true;
    journal_append_memory(agent->journal, coord_memory(&agent->core));
    return agent_sync(agent) || (agent->core.memory.step == STEP_RESTORE &&
                                 guard_free_reserve(agent) && agent_sync(agent));
}

/* The core asks again for everything but a transaction, whose fate it waits for. */
static void put_off(struct agent *agent, const struct coord_effect *effect)
{
    if (effect->kind == EFFECT_SEND)
        agent->turn.unsent = *effect;
    else if (effect->kind == EFFECT_SAY)
        say(agent, &effect->say);
}

/* Unless it has given that one up since. */
static void send_late(struct agent *agent)
{
    const struct coord_flight *flight = &coord_memory(&agent->core)->flight;
    const struct coord_effect late = agent->turn.unsent;
    if (late.kind == EFFECT_SEND && flight->kind == late.send.tx && !flight->refused)
        perform(agent, &late);
    agent->turn.unsent.kind = EFFECT_PERSIST;
}

/* --- when to step again --- */

/* A block may matter at once from the wish for a turn on until its pause is out of the way, and on the way back. */
static void set_pace(struct agent *agent)
{
    enum coord_state state = agent->core.memory.state;
    bool haste = state == COORD_OFFLINE ? agent->node.early_blocks > 0
                                        : state >= COORD_JOINING && state <= COORD_SETTLING;
    if (state == COORD_WAITING && agent->turn.policy.group_withholds)
        haste = false; /* that can last for hours */
    if (state == COORD_IDLE && agent->core.memory.errand != ERRAND_NONE &&
        agent->core.told == REASON_STAND_BACK)
        haste = true; /* its join might have only one block left before the draw */
    agent->turn.hasty = haste;
    agent_pace_feed(agent);
}

/* --- events --- */

/* The latest block for the core: what is decided is decided by what the chain shows now, not by what it showed. A block
 * with a transaction of ours waits for its result, which the block behind it binds: until then the core would take a
 * pause in the last block that may hold it for one that never happened. */
void agent_show_head(struct agent *agent)
{
    if (!agent->turn.started)
        return;
    struct height head = view_head(agent_view(agent));
    if (head.n <= agent->core.head.n || agent->follow.own_tx.n == head.n)
        return;
    agent_event(agent, &(struct coord_event){.kind = EVENT_BLOCK, .block = head});
}

/* Returns whether this step of the core has given up a turn, or has seen its rollback fail. The
 * core's `failed` cannot tell, as that stays from an earlier turn until the next installation. */
static bool has_turn_just_failed(const struct coord_event *event, const struct coord_memory *before,
                                 const struct coord_memory *after)
{
    if (event->kind == EVENT_START || event->kind == EVENT_OPERATOR)
        return false;
    bool has_step_failed = event->kind == EVENT_RUNTIME && !event->runtime.ok &&
                           event->runtime.step != STEP_NONE && event->runtime.step == before->step;
    bool gives_up = before->errand == ERRAND_REBOOT && after->errand != ERRAND_REBOOT;
    return (after->failed && !before->failed) ||
           (after->step == STEP_RESTORE && before->step != STEP_RESTORE) ||
           (has_step_failed && (gives_up || before->step == STEP_RESTORE));
}

/* Saves what a step of the core has done to the requests. That comes before the journal, because
 * after a kill a turn can be repeated, but its outcome could not be found again. */
static void follow_requests(struct agent *agent, const struct coord_event *event,
                            const struct coord_memory *before)
{
    const struct request *late = requests_find_outdated(&agent->owner.requests);
    requests_follow_turn(&agent->owner.requests, event, before, &agent->core.memory,
                         agent->runtime ? runtime_target(agent->runtime) : "");
    if (late && late->stage == REQUEST_OUTDATED) /* the journal of a new chain has no turn for it */
        agent_say_outdated(agent, late);
    if (has_turn_just_failed(event, before, &agent->core.memory))
        guard_set_failure_past(agent, false);
    agent_save_record(agent);
}

void agent_step(struct agent *agent, struct coord_event *event)
{
    struct coord_effects effects;
    if (!agent->turn.started && event->kind != EVENT_START)
        return;
    if (event->kind == EVENT_OPERATOR) /* judged by the chain of now, however long we would sleep */
        agent_show_head(agent);
    if (event->kind == EVENT_RUNTIME && event->runtime.ok && agent->upgrade)
        upgrade_note_turn_step(agent, event->runtime.step);
    assert(!agent->turn.stepping);
    agent->turn.stepping = true;
    event->now = agent_clock(agent);
    event->view = agent_view(agent);
    agent_mark_crash_point(agent);
    const struct coord_memory before = agent->core.memory;
    coord_step(&agent->core, event, &effects);
    follow_requests(agent, event, &before);
    const struct coord_memory *after = &agent->core.memory;
    if (after->state != before.state || after->errand != before.errand || after->step != before.step)
        guard_follow_maintenance(agent); /* before the journal says that a maintenance is over */
    planned_follow_turn(agent);
    if (!agent->follow.blind) /* a replay has the blocks */
        journal_append_event(agent->journal, &agent->core, event, &effects);
    bool durable = persist(agent, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        agent_mark_crash_point(agent);
        if (durable)
            perform(agent, &effects.list[i]);
        else if (effects.list[i].kind != EFFECT_SAY || event->kind != EVENT_STORE)
            put_off(agent, &effects.list[i]); /* agent_sync() has said why */
        agent_mark_crash_point(agent);
    }
    if (!agent->log.journal_unsynced)
        send_late(agent);
    agent->turn.stepping = false;
    if (!durable && !agent->core.store_broken)
        agent_event(agent, &(struct coord_event){.kind = EVENT_STORE, .store_works = false});
    agent_decide(agent);
    set_pace(agent);
    agent_wake_at(agent, agent->turn.wake, coord_deadline(&agent->core, agent_view(agent)).at);
    agent_changed(agent);
}

void agent_offer_permit_to_follower(struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    if (!agent_is_follower(agent) || !agent->turn.started || m->state != COORD_WAITING ||
        agent->instance.restarts)
        return;
    agent_show_head(agent);
    if (!agent->turn.policy.group_withholds &&
        coord_may_stop(&agent->core, agent_view(agent)) == REASON_NONE &&
        !permit_decide(agent, m->expected_ms).why.code)
        agent_event(agent, &(struct coord_event){.kind = EVENT_PERMIT});
}

void agent_time(void *owner)
{
    agent_event(owner, &(struct coord_event){.kind = EVENT_TIME});
}

/* The journal syncs by itself as well, and other parts of the agent do: the core hears of it here at the latest. */
void agent_sync_beat(struct agent *agent)
{
    if (!agent->journal || (!agent->log.journal_unsynced && !journal_trouble(agent->journal)))
        return;
    struct coord_event event = {.kind = EVENT_STORE, .store_works = agent_sync(agent)};
    if (event.store_works && agent->log.journal_unsynced && !agent->turn.started)
        agent_say(agent, LEVEL_UNUSUAL, "the journal can be written again");
    agent->log.journal_unsynced = !event.store_works;
    agent->guard.lacks_records &= !event.store_works;
    if (event.store_works || !agent->core.store_broken)
        agent_event(agent, &event);
}

/* --- the start --- */

/* The blocks show a join of ours that the journal does not know of: it has come back from a backup, or with its host. */
static bool journal_is_old(const struct agent *agent, uint32_t self)
{
    const struct journal_found *found = &agent->found;
    return found->kind == JOURNAL_KEPT && found->history && !found->sent &&
           view_validator(agent_view(agent), self)->join.n > found->head.n;
}

void agent_core_begin(struct agent *agent, uint32_t self)
{
    agent->turn.policy.is_follower = agent_is_follower(agent);
    agent->turn.policy.in_group |= agent->turn.kept.stops_node;
    coord_init(&agent->core, &agent->turn.policy, self);
    if (!agent->follow.blind)
        journal_append_core(agent->journal, &agent->core);
    agent->turn.started = true;
    struct coord_event event = {.kind = EVENT_START,
                                .start = {agent->found.kind, agent->found.memory}};
    if (journal_is_old(agent, self)) {
        event.start.memory.lost = true;
        agent_say(
            agent, LEVEL_UNUSUAL,
            "the journal is older than this validator's latest turn, as after a backup: a pause of "
            "that turn will be ended");
    }
    agent_event(agent, &event);
    agent_send_resume(agent);
    boot_pause_end_if_over(agent);
}
