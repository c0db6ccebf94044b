/* What leads a version off its usual way, in the search of its life (life_world.h): a maintenance,
 * a rollback that is overtaken, the ladder, and upgrades that the agent does not install. */
#include "tests/model/life_world.h"

bool is_detour(enum event event)
{
    return event == MAINTENANCE_ENDS || (event >= MAINTENANCE_BEGINS && event < TRIAL_FAILS);
}

bool is_detour_possible(const struct host *host, enum event event)
{
    const struct life *life = &host->record.life;
    if (host->record.doing.step != OWNER_NO_STEP || has_happened(host, HALT_COMES))
        return false;
    bool has_no_step = host->turn_step == STEP_NONE, is_idle = has_no_step && host->runs;
    bool is_at_work = host->is_in_maintenance && has_no_step;
    bool is_returning = life->stage == LIFE_RETURNING;
    bool retries_rollback = is_returning && host->turn_step == STEP_RESTORE;
    bool is_due = has_happened(host, HEIGHT_COMES) && !life->is_upgraded &&
                  !has_happened(host, UPGRADE_IS_SKIPPED);
    bool is_switched = is_idle && life_awaits_upgrade(life) && !life_owes_install(life);
    const bool possible[EVENT_COUNT] = {
        [MAINTENANCE_ENDS] = is_at_work,
        [MAINTENANCE_BEGINS] = true,
        [PERSON_RESTORES] = is_at_work && is_returning && host->previous,
        [PERSON_REPLACES_FAILED] = (is_at_work || retries_rollback) && is_returning &&
                                   life->has_started && host->driver->sees_versions,
        [PERSON_REPLACES_PATCH] =
            is_idle && host->installed == PATCH && life->stage == LIFE_ON_TRIAL,
        [FIX_REPLACES_ROLLBACK] = retries_rollback,
        [TURN_DROPS_ROLLBACK] = retries_rollback && host->runs,
        [TURN_IS_REQUESTED] = can_take_request(host) || is_switched,
        [SNAPSHOT_IS_REQUESTED] = (is_idle && life->stage == LIFE_PROVEN) ||
                                  (retries_rollback && host->installed == host->previous),
        [HALT_COMES] = true,
        [NODE_LOGS_UPGRADE] = is_due && life->stage != LIFE_FINAL,
        [NEXT_UPGRADE_IS_NEEDED] = is_switched,
        [UPGRADE_IS_SKIPPED] = is_due && life->stage == LIFE_FINAL && host->installed != UPGRADE,
        [SUPERVISOR_SWITCHES] = is_due && is_idle && life->stage == LIFE_ON_TRIAL,
        [NODE_IS_FOUND_PAST_HEIGHT] = is_due && is_idle && life->stage == LIFE_ON_TRIAL};
    return possible[event] && !has_happened(host, event);
}

/* Replaces whatever the turn was doing by this step, and drops its request. */
static void redirect_turn(struct host *host, enum coord_step_kind step)
{
    host->turn_step = step;
    host->is_reboot = false;
    host->record.life.wants_return = false;
}

static void install_by_hand(struct host *host, enum version version)
{
    host->installed = host->data = host->expected = version;
    host->given_up = NO_VERSION;
}

/* Lets the agent look at the node while no step is in progress. */
static void look_at_node(struct host *host)
{
    struct life_sight sight = look(host);
    sight.runs = host->runs;
    sight.has_passed = false;
    take_event(host, life_judge_rest(&host->record.life, &sight));
}

static void apply_upgrade_detour(struct host *host, enum event event)
{
    if (event == HALT_COMES) {
        redirect_turn(host, STEP_NONE);
        host->ladder_goal = WANT_STOP;
    } else if (event == NODE_LOGS_UPGRADE || event == NEXT_UPGRADE_IS_NEEDED) {
        host->upgrade_backups = 0;
        take_event(host, LIFE_UPGRADE_IS_NEEDED);
    } else if (event == UPGRADE_IS_SKIPPED) {
        host->record.owes_start |= !host->driver->keeps_node_up;
        take_event(host, LIFE_SWITCH_IS_DROPPED);
    } else {
        install_by_hand(host, UPGRADE);
        host->is_upgraded = true;
        take_event(host,
                   event == SUPERVISOR_SWITCHES ? LIFE_UPGRADE_IS_FOUND : LIFE_UPGRADE_IS_OVER);
    }
}

void apply_detour(struct host *host, enum event event)
{
    if (event == MAINTENANCE_BEGINS || event == MAINTENANCE_ENDS) {
        host->is_in_maintenance = event == MAINTENANCE_BEGINS;
        redirect_turn(host, host->is_in_maintenance ? STEP_STOP : STEP_START);
    } else if (event == PERSON_RESTORES) {
        install_by_hand(host, host->previous);
    } else if (event == PERSON_REPLACES_FAILED) {
        install_by_hand(host, OWN_VERSION);
    } else if (event == PERSON_REPLACES_PATCH) {
        look_at_node(host);
        install_by_hand(host, OWN_VERSION);
        look_at_node(host);
        require(host->record.life.stage == LIFE_PROVEN, "version-is-content");
    } else if (event == FIX_REPLACES_ROLLBACK || event == TURN_IS_REQUESTED) {
        request_turn(host, event == TURN_IS_REQUESTED ? NO_VERSION : FIX, false, false);
    } else if (event == SNAPSHOT_IS_REQUESTED) {
        request_turn(host, NO_VERSION, false, false);
        host->snapshot = SNAPSHOT_READY;
    } else if (event == TURN_DROPS_ROLLBACK) {
        redirect_turn(host, STEP_NONE);
        host->given_up = NO_VERSION;
        look_at_node(host);
    } else {
        apply_upgrade_detour(host, event);
    }
}
