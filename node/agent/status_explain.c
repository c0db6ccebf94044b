/* What a draw says: who stands in line, whether we would get a permit now; and what the core said, epoch by epoch. */
#include <inttypes.h>

#include "node/agent/desk.h"
#include "node/agent/recorder.h"
#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/guard/last_words.h"
#include "node/feed/turns.h"
#include "node/group/group.h"
#include "node/state/permit.h"
#include "node/status/follower.h"

#define STILL_MS 10000 /* a wrong no costs nothing */

/* --- a draw and its line --- */

json_t *agent_validator_json(const struct agent *agent, uint32_t validator)
{
    const struct feed_validator seen = status_get_validator(agent, validator);
    const uint8_t *address = view_validator(agent_view(agent), validator)->address;
    return json_pack("{s:o, s:o, s:b}", "moniker",
                     json_text(seen.record ? seen.record->moniker : ""), "address",
                     json_hex(address, ADDRESS_SIZE), "me", validator == agent->core.self);
}

json_t *agent_draw_json(const struct agent *agent, const struct draw *d)
{
    if (!d)
        return NULL;
    return json_pack(
        "{s:o, s:o, s:o, s:b, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:i, s:i, s:i, s:o}", "epoch",
        json_number(d->epoch.n), "boundary", json_number(d->boundary.n), "time",
        agent_time_json(d->time), "complete", d->complete, "by_power", d->by_power, "members",
        json_integer(d->members), "live", json_integer(d->live), "foreign",
        json_integer(d->foreign), "reference", json_integer(d->reference), "floor",
        json_integer(d->floor), "reserve", json_integer(d->reserve), "budget",
        json_integer(d->budget), "candidates", d->candidates, "permit_count", d->permits, "overdue",
        d->overdue, "terms", turns_terms_json(view_charter(agent_view(agent)), d));
}

/* What it says of us. */
static json_t *mine_json(const struct agent *agent, const struct draw *d)
{
    uint32_t rank;
    if (!d)
        return NULL;
    enum view_reason reason = view_reason(agent_view(agent), d, agent->core.self, &rank);
    return json_pack("{s:s, s:s, s:b, s:o?}", "reason", view_reason_code(reason), "sentence",
                     view_reason_sentence(reason), "permit", reason == VIEW_PERMIT, "place",
                     rank == UINT32_MAX ? NULL : json_integer(rank + INT64_C(1)));
}

static json_t *line_json(const struct agent *agent, const struct draw *d)
{
    json_t *line = json_array();
    for (uint32_t r = 0; r < d->candidates; r++) {
        const struct view_validator *v = view_validator(agent_view(agent), d->order[r]);
        json_t *one = agent_validator_json(agent, d->order[r]);
        json_object_update_new(one, json_pack("{s:i, s:b, s:i, s:i, s:o}", "place", r + 1, "permit",
                                              r < d->permits, "class_minutes", v->join_class,
                                              "turns", v->turns, "joined", json_number(v->join.n)));
        json_array_append_new(line, one);
    }
    return line;
}

json_t *agent_turns(const struct agent *agent)
{
    const struct draw *d = agent_draw(agent);
    const char *waits = agent->log.waiting_for;
    if (!d)
        return json_refusal(COMMAND_NO_NETWORK, "no-draw", "%s",
                            *waits ? waits : "the agent has seen no draw yet");
    const struct validator_status stand = status_compute(agent);
    json_t *object = agent_draw_json(agent, d);
    json_object_update_new(object, mine_json(agent, d));
    json_object_update_new(object, status_build_json(agent, &stand));
    json_object_update_new(object, json_pack("{s:b, s:s, s:o}", "ok", 1, "chain_id",
                                             agent->self.chain_id, "order", line_json(agent, d)));
    if (agent->follow.boundaries)
        json_object_update_new(object, agent_open_draw_turns_json(agent));
    if (agent_is_follower(agent))
        json_set(object, "sentence", json_string("this node is not a validator, and in no queue"));
    return object;
}

/* --- ok to stop? Each of these says yes in a sentence, or adds to the reasons against it --- */

void agent_add_reason(json_t *reasons, const struct agent_reason why)
{
    if (why.code)
        json_array_append_new(reasons, agent_reason_json(&why));
}

void agent_add_core(const struct agent *agent, json_t *reasons, enum coord_reason reason)
{
    if (reason != REASON_NONE)
        agent_add_reason(
            reasons, reason_format(coord_reason_code(reason), true, "%s",
                                   problem_describe(status_explain_reason(agent, reason)).text));
}

/* What the draw has left beside the permits that it gave, for one of our weight. */
static bool has_room(const struct agent *agent, const struct draw *d)
{
    const struct view *view = agent_view(agent);
    int64_t spent = 0;
    for (uint32_t r = 0; r < d->permits; r++)
        spent += d->by_power ? view_validator(view, d->order[r])->power : 1;
    int64_t ours = d->by_power ? view_validator(view, agent->core.self)->power : 1;
    return d->permits < d->budget_count && spent + ours <= d->budget;
}

/* Not in line is no obstacle: the question is what a join would have got. */
static bool asks_for_nothing(enum view_reason reason)
{
    return reason == VIEW_NO_JOIN || reason == VIEW_PAUSED_SINCE || reason == VIEW_FOREIGN ||
           reason == VIEW_OLD_ROUND || reason == VIEW_USED_UP;
}

static void look_at_draw(const struct agent *agent, json_t *reasons)
{
    const struct draw *d = agent_draw(agent);
    uint32_t rank;
    if (!d) {
        agent_add_reason(reasons,
                         reason_format("no-draw", true, "the chain is too young for a first draw"));
        return;
    }
    enum view_reason reason = view_reason(agent_view(agent), d, agent->core.self, &rank);
    bool spent = view_validator(agent_view(agent), agent->core.self)->pause.n > d->boundary.n;
    if (reason == VIEW_PERMIT && !spent)
        agent_add_core(agent, reasons, coord_may_pause(&agent->core, agent_view(agent), d, rank));
    else if (reason == VIEW_BEYOND_BUDGET)
        agent_add_reason(reasons,
                         permit_name_shortage(agent, d, status_explain_no_permit(d, reason, rank)));
    else if (reason != VIEW_PERMIT && !asks_for_nothing(reason))
        agent_add_reason(reasons, status_explain_no_permit(d, reason, rank));
    else if (!d->complete)
        agent_add_core(agent, reasons, REASON_HISTORY);
    else if (!has_room(agent, d))
        agent_add_reason(reasons, permit_name_shortage(
                                      agent, d,
                                      reason_format("no-room", true,
                                                    "no further validator can go down now: the "
                                                    "budget is %" PRId64 " and %u hold a permit",
                                                    d->budget, d->permits)));
}

/* In the middle of a turn the answer is the turn's own. */
static const char *within_turn(const struct agent *agent, json_t *reasons)
{
    const struct coord_memory *m = &agent->core.memory;
    bool behind = agent->core.node.catching_up;
    if (m->state == COORD_OFFLINE)
        return "out of the set for this validator's turn: you can stop the node";
    if (!coord_between_turns(m->state))
        agent_add_reason(reasons, reason_format(coord_reason_code(REASON_BUSY), true, "%s",
                                                status_compute(agent).sentence));
    else if (!agent_in_set(agent) && !behind && m->flight.kind == TX_OTHER)
        return "not in the set: the network does not need this node now";
    else if (!agent_in_set(agent))
        agent_add_core(agent, reasons, behind ? REASON_CATCHING_UP : REASON_BUSY);
    return NULL;
}

/* Nobody leaves a chain that stands, and no block could take us back. An agent whose node is
 * stopped might have no other source of blocks, so silence shows nothing then. */
static void look_at_silence(const struct agent *agent, json_t *reasons)
{
    bool is_stopped = agent_is_away(agent) && agent->core.memory.step != STEP_STOP;
    int64_t silent_ms = is_stopped ? 0 : agent_silent_ms(agent, STILL_MS);
    if (agent->follow.halted)
        agent_add_reason(reasons,
                         reason_format("upgrade", true,
                                       "the chain has halted for an upgrade, and needs this node"));
    else if (silent_ms > 0)
        agent_add_reason(reasons, reason_format("still", true,
                                                "no block for %" PRId64
                                                "s; stopping a node now can keep the "
                                                "chain from continuing",
                                                silent_ms / 1000));
}

/* Who wants no turn has not looked who stands in line. */
static struct coord as_if_wanted(const struct agent *agent, int64_t expected_ms)
{
    struct coord core = agent->core;
    core.memory.expected_ms = expected_ms;
    if (agent->core.memory.errand == ERRAND_NONE)
        core.stood = height_at(1);
    return core;
}

static const char *judge_turn(const struct agent *agent, int64_t expected_ms, json_t *reasons)
{
    const struct coord core = as_if_wanted(agent, expected_ms);
    agent_add_core(agent, reasons, coord_may_join(&core, agent_view(agent)));
    look_at_draw(agent, reasons);
    return json_array_size(reasons) == 0
               ? "a permit would be available now; this requests it and then reboots the host: "
                 "`stagger pause --until-boot --reason TEXT --wait && reboot`"
               : NULL;
}

/* Decides `ok-to-stop` for a node that is not a validator. */
static const char *judge_follower_stop(const struct agent *agent,
                                       const struct validator_status *stand, json_t *reasons)
{
    if (agent_is_away(agent))
        return stand->sentence;
    if (agent_node_or_chain_is_upgrading(agent))
        agent_add_reason(reasons, reason_format("upgrade", true, "an upgrade needs this node"));
    else if (!coord_between_turns(agent->core.memory.state))
        agent_add_reason(
            reasons, reason_format(coord_reason_code(REASON_BUSY), true, "%s", stand->sentence));
    else
        agent_add_reason(reasons, follower_explain_wait(agent));
    return json_array_size(reasons) > 0
               ? NULL
               : "not a validator, so it can stop now; this stops the node and reboots the host: "
                 "`stagger pause --until-boot --reason TEXT --wait && reboot`";
}

static const char *judge_stop(const struct agent *agent, const struct validator_status *stand,
                              int64_t expected_ms, json_t *reasons)
{
    bool watches = settings_watches_only(agent->settings);
    if (agent_is_follower(agent) && agent->turn.started)
        return judge_follower_stop(agent, stand, reasons);
    if (!agent_is_ready(agent) &&
        !(agent->turn.started && agent->core.memory.state == COORD_OFFLINE)) {
        agent_add_reason(reasons,
                         stand->why.code ? stand->why : reason_format("agent", true, "starting"));
        return NULL;
    }
    const char *yes = watches ? NULL : within_turn(agent, reasons);
    if (yes || json_array_size(reasons) > 0)
        return yes;
    look_at_silence(agent, reasons);
    return watches ? agent_open_draw_judge_stop(agent, expected_ms, reasons)
                   : judge_turn(agent, expected_ms, reasons);
}

json_t *agent_ok_to_stop(const struct agent *agent, const struct agent_request *request)
{
    int64_t expected_ms = request->expected_ms == EXPECTED_UNSAID ? permit_get_requested_ms(agent)
                                                                  : request->expected_ms;
    const struct validator_status stand = status_compute(agent);
    json_t *reasons = json_array();
    const char *yes = judge_stop(agent, &stand, expected_ms, reasons);
    if (yes && !agent_is_away(agent) && agent->core.node.is_need_unknown)
        agent_add_core(agent, reasons, REASON_NEED_UNKNOWN);
    agent_add_reason(reasons, group_explain_no_stop(agent));
    if (json_array_size(reasons) > 0)
        yes = NULL;
    const json_t *first = json_object_get(json_array_get(reasons, 0), "sentence");
    json_t *object = status_build_json(agent, &stand);
    json_object_update_new(object, json_pack("{s:b, s:b, s:o, s:s, s:o?}", "ok", 1, "ok_to_stop",
                                             yes != NULL, "reasons", reasons, "text",
                                             yes ? yes : json_string_value(first), "draw",
                                             agent_draw_json(agent, agent_draw(agent))));
    json_object_update_new(object, agent_boundary_json(agent));
    return object;
}

/* --- explain --- */

static json_t *no_such_epoch(const struct agent *agent, uint64_t epoch, const struct draw *latest)
{
    if (latest && epoch > latest->epoch.n)
        return json_refusal(COMMAND_NO_NETWORK, "no-draw",
                            "epoch %" PRIu64 " has not begun; the present one is %" PRIu64, epoch,
                            latest->epoch.n);
    return json_refusal(
        COMMAND_NO_NETWORK, "no-draw",
        "the running agent does not remember epoch %" PRIu64
        ": `stagger replay %s --all` shows what it did, `stagger turns --epoch %" PRIu64
        "` the draw",
        epoch, agent_dir(agent), epoch);
}

json_t *agent_explain(const struct agent *agent, uint64_t epoch)
{
    const struct draw *latest = agent_draw(agent), *d = latest;
    const struct validator_status stand = status_compute(agent);
    uint64_t blocks = agent->charter.epoch_blocks > 0 ? agent->charter.epoch_blocks : 1;
    json_t *said = agent_said_since(agent, 0, LEVEL_DEBUG, epoch * blocks,
                                    epoch > 0 ? (epoch + 1) * blocks : UINT64_MAX);
    if (epoch > 0 && agent_is_ready(agent))
        d = view_draw(agent_view(agent), height_at(epoch * blocks));
    if (epoch > 0 && !d && json_array_size(said) == 0) {
        json_decref(said);
        return no_such_epoch(agent, epoch, latest);
    }
    bool present = epoch == 0 || (latest && latest->epoch.n == epoch);
    uint64_t shown = epoch > 0 || !d ? epoch : d->epoch.n;
    json_t *object =
        json_pack("{s:b, s:s, s:o, s:o?, s:o?, s:o?, s:o?}", "ok", 1, "state_sentence",
                  stand.sentence, "said", said, "epoch", shown > 0 ? json_number(shown) : NULL,
                  "draw", agent_draw_json(agent, d), "mine", mine_json(agent, d), "why",
                  present ? agent_reason_json(&stand.why) : NULL);
    if (epoch == 0)
        json_set(object, "events", recorder_list_unwritten_events(agent));
    json_set(object, "failure",
             agent->core.memory.failed && *agent->node.failure
                 ? json_text(last_words_describe_failure(agent).text)
                 : json_null());
    json_object_update_new(object, agent_boundary_json(agent));
    return object;
}
