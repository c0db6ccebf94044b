/* Finds a snapshot's obstacles, and removes its folders in the end (snapshot.h). */
#include "node/agent/snapshot.h"

#include <inttypes.h>
#include <stdlib.h>

#include "node/agent/recorder.h"
#include "node/agent/stop_gate.h"
#include "node/backup/backup_run.h"
#include "node/backup/snapshot_store.h"
#include "node/backup/swap.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/guard/guard.h"
#include "node/guard/snapshot.h"
#include "proto/base/shown.h"

static constexpr uint64_t MB = 1'000'000;
static constexpr int64_t LOOK_MS = 5000;     /* for what a killed command has left */
static constexpr int64_t AGAIN_MS = 600'000; /* after a removal that has failed */

/* --- obstacles --- */

/* A version that only awaits its first signature is final. Its node can need new data, if the chain
 * has continued without it. */
static bool is_upgrade_open(const struct agent *agent)
{
    const bool is_final = life_awaits_upgrade(&agent->owner.life) &&
                          !life_owes_install(&agent->owner.life) && !agent_upgrade_has_node(agent);
    return agent->follow.halted || agent->node.halted ||
           (agent_node_is_upgrading(agent) && !is_final);
}

json_t *snapshot_find_halt(const struct agent *agent, const struct agent_request *request)
{
    (void)request;
    if (is_upgrade_open(agent))
        return json_refusal(COMMAND_REFUSED, "halted",
                            "no snapshot is loaded before the upgrade is final: `stagger upgrade "
                            "status` shows what it needs");
    if (!guard_weigh_snapshot_chain(agent).has[STOP_CHAIN_HALTED])
        return nullptr;
    return json_refusal(COMMAND_REFUSED, "chain-halted",
                        "the chain has halted, and might need the votes that only this node's data "
                        "hold: load a snapshot once it makes blocks again");
}

json_t *snapshot_find_unseen_chain(const struct agent *agent, const struct agent_request *request)
{
    (void)request;
    if (!guard_weigh_snapshot_chain(agent).has[STOP_CHAIN_UNSEEN])
        return nullptr;
    return json_refusal(
        COMMAND_REFUSED, SNAPSHOT_CHAIN_UNSEEN_CODE,
        "this node does not work, and no witness shows a new block. If the chain has "
        "halted, it might need the votes in the present data. Check that it "
        "continues; --force says that it does");
}

/* A rollback that has put everything back, and only fails to start the node, is no trial any more.
 * New data can be what that node needs. */
static bool is_other_change_open(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const struct runtime *runtime = agent->runtime;
    if (life->stage != LIFE_RETURNING)
        return life_is_changing(life) && !guard_is_plain_restart(agent);
    return *runtime_get_backup_name(runtime) || runtime_leads_back(runtime) ||
           agent->core.memory.attempts == 0;
}

json_t *snapshot_find_other_change(const struct agent *agent, const struct agent_request *request)
{
    (void)request;
    if (!agent->runtime)
        return nullptr;
    if (guard_wants_snapshot(agent))
        return json_refusal(COMMAND_REFUSED, "busy",
                            "a different snapshot waits for its turn: `stagger cancel` removes it");
    if (agent->owner.life.wants_return || guard_is_way_back_queued(agent))
        return json_refusal(COMMAND_REFUSED, "busy",
                            "a rollback waits for its turn: wait for it, or run `stagger cancel`");
    if (!is_other_change_open(agent))
        return nullptr;
    return json_refusal(
        COMMAND_REFUSED, "on-trial", "%s",
        agent->owner.life.stage == LIFE_RETURNING
            ? "a rollback is in progress: wait until it has ended"
            : "a different change is on trial: wait until it has passed, or undo it "
              "with `stagger rollback`");
}

/* Returns the node's sites, which the caller frees, or NULL with a fault. */
static struct snapshot_sites *find_sites(const struct agent *agent, struct fault *fault)
{
    struct backup backup;
    if (!place_home(agent->settings))
        (void)fault_set(fault, "process.home is not set; `stagger setup` finds it");
    else if (backup_is_out_of_reach(agent->settings))
        (void)fault_set(fault, "the agent cannot read or write in process.home; `stagger setup "
                               "--user NAME` runs it as the node's user");
    else if (backup_open_home(&backup, agent->settings, fault))
        return snapshot_find_sites(&backup, fault);
    return nullptr;
}

/* A patch would end the snapshot's trial, and no command could then bring the previous data back. */
static json_t *refuse_patch_on_snapshot(const struct agent *agent,
                                        const struct agent_request *request)
{
    if (!*request->target || agent->owner.life.subject != LIFE_OF_DATA || !guard_is_on_trial(agent))
        return nullptr;
    return json_refusal(COMMAND_REFUSED, "on-trial",
                        "a snapshot is on trial: wait, or bring the previous data back with "
                        "`stagger rollback`");
}

json_t *snapshot_refuse_request(const struct agent *agent, const struct agent_request *request)
{
    struct fault fault;
    if (!*request->snapshot)
        return refuse_patch_on_snapshot(agent, request);
    struct snapshot_sites *sites = find_sites(agent, &fault);
    if (!sites)
        return json_refusal(COMMAND_REFUSED, "snapshot", "the data cannot be replaced: %s",
                            fault.text);
    free(sites);
    const char *home = place_home(agent->settings);
    const enum snapshot_stage stage = snapshot_read_stage(home);
    if (stage == SNAPSHOT_LOADED)
        return json_refusal(
            COMMAND_REFUSED, "snapshot",
            "the data that an earlier snapshot has replaced are kept until the node "
            "works; if you do not need them, delete the file "
            "%.200s/.stagger-snapshot/loaded",
            home);
    if (!request->dry_run && stage != SNAPSHOT_READY)
        return json_refusal(COMMAND_REFUSED, "snapshot", "no whole snapshot is in %.200s", home);
    return nullptr;
}

void snapshot_list_losses(const struct agent *agent, json_t *losses)
{
    struct fault unused;
    struct snapshot_sites *sites = find_sites(agent, &unused);
    for (size_t i = 0; sites && i < sites->count; i++) {
        const struct place_outside *place = &sites->list[i].place;
        char text[FAULT_MAX];
        text_fit(text, sizeof text, "the snapshot replaces %s%s%s", place->path,
                 place->only[0] ? "/" : "", place->only[0] ? place->only[0] : "");
        json_array_append_new(losses, json_text(text));
    }
    free(sites);
    json_array_append_new(losses,
                          json_string("what it replaces is deleted once the node has passed "
                                      "its trial; the signing state stays"));
}

bool snapshot_holds_turn(struct agent *agent)
{
    const struct coord_memory *turn = &agent->core.memory;
    const bool is_before_stop = turn->state != COORD_OFFLINE || turn->step == STEP_STOP;
    struct stop_verdict *verdict = &agent->node.snapshot.verdict;
    *verdict = (struct stop_verdict){STOP_GO, STOP_OBSTACLE_COUNT};
    if (turn->errand != ERRAND_REBOOT || !is_before_stop || !guard_wants_snapshot(agent))
        return false;
    struct stop_facts facts = guard_weigh_snapshot_chain(agent);
    facts.has[STOP_CHAIN_HALTED] |= is_upgrade_open(agent);
    *verdict = stop_decide(stop_gate_classify_turn(agent), &facts);
    return verdict->answer != STOP_GO;
}

/* --- the end --- */

static const char *describe_room(const struct room_advice *room, char text[RUNTIME_TEXT_MAX])
{
    const struct advice *backups = &room->steps[ROOM_OF_BACKUPS];
    return text_fit(
        text, RUNTIME_TEXT_MAX,
        "the snapshot stays, and the replaced data are deleted, which has freed %" PRIu64 " MB; %s",
        room->freed_bytes / MB,
        advice_exists(backups) ? advice_describe(*backups).text : "older backups hold 0 MB");
}

static json_t *build_room_json(const struct room_advice *room)
{
    char text[RUNTIME_TEXT_MAX], line[SHELL_TEXT_MAX];
    const struct shell_line *command = &room->steps[ROOM_OF_BACKUPS].command;
    return json_pack("{s:o, s:o, s:o, s:o}", "text", json_text(describe_room(room, text)),
                     "freed_bytes", json_number(room->freed_bytes), "backups_bytes",
                     json_number(room->backups_bytes), "free_command",
                     json_some(shell_has_command(command) ? shell_write_line(command, line) : ""));
}

static void on_removed(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct node_snapshot *snapshot = &agent->node.snapshot;
    char sentence[RUNTIME_TEXT_MAX];
    disk_close(&snapshot->lock);
    text_fit(snapshot->failure.text, sizeof snapshot->failure.text, "%s", ok ? "" : text);
    snapshot->looked_ms = zclock_mono();
    if (!ok) {
        agent_say(agent, LEVEL_UNUSUAL, "a snapshot's folders cannot be removed: %s", text);
    } else if (snapshot->stage == SNAPSHOT_LOADED) {
        agent_say(agent, LEVEL_INFO, "%s", describe_room(&snapshot->room, sentence));
        recorder_take_freed_room(agent, build_room_json(&snapshot->room));
    }
    snapshot->stage = SNAPSHOT_NONE;
    agent_changed(agent);
}

static bool is_spent(const struct agent *agent, const char *home)
{
    const struct node_health health = guard_judge_health(agent);
    const struct snapshot_use use = {
        .stage = snapshot_read_stage(home),
        .life = agent->owner.life.stage,
        .is_requested = guard_wants_snapshot(agent) || agent->node.step == STEP_REINIT,
        .is_swapping = swap_is_pending(home),
        .does_node_work = health.state == HEALTH_WORKS && health.is_proven};
    return snapshot_is_spent(&use);
}

/* A command holds the lock until the agent has taken its request. */
void snapshot_poll(struct agent *agent)
{
    struct node_snapshot *snapshot = &agent->node.snapshot;
    const char *home = place_home(agent->settings);
    const int64_t pause_ms = *snapshot->failure.text ? AGAIN_MS : LOOK_MS;
    if (!home || !agent->runtime || snapshot->removal ||
        (snapshot->stage == SNAPSHOT_NONE && is_recent(snapshot->looked_ms, pause_ms)))
        return;
    snapshot->looked_ms = zclock_mono();
    snapshot->stage = snapshot_read_stage(home);
    if (snapshot->stage == SNAPSHOT_NONE || !is_spent(agent, home) ||
        (snapshot->lock = snapshot_lock(home)) < 0)
        return;
    const struct backup_run_config config = {.loop = agent->loop,
                                             .settings = agent->settings,
                                             .owner = agent,
                                             .done = on_removed,
                                             .room = &snapshot->room};
    struct fault fault;
    if (!backup_run(&snapshot->removal, &config, BACKUP_REMOVE_SNAPSHOT, nullptr, &fault))
        on_removed(agent, false, fault.text);
}

bool snapshot_is_unfinished(const struct agent *agent)
{
    const struct node_snapshot *snapshot = &agent->node.snapshot;
    return snapshot->stage != SNAPSHOT_NONE;
}

json_t *snapshot_answer_success(const struct agent *agent)
{
    const struct node_snapshot *snapshot = &agent->node.snapshot;
    if (*snapshot->failure.text)
        return json_refusal(COMMAND_FAILED, "snapshot",
                            "the snapshot works, but the replaced data cannot be deleted: %s",
                            snapshot->failure.text);
    json_t *answer = json_pack("{s:b, s:s}", "ok", 1, "code", "done");
    json_object_update_new(answer, build_room_json(&snapshot->room));
    return answer;
}
