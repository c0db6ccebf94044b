/* The agent and the driver of a host in the search of a version's life (life_world.h). */
#include <string.h>

#include "coord/source.h"
#include "coord/verdict.h"
#include "tests/model/life_world.h"

#define PACE_MS 6000
#define LIMIT_MS INT64_C(300000) /* for a version that makes no progress */

static const char *const names[VERSION_COUNT] = {"", "v1", "v2", "v3", "v4", "v5"};

enum version find_version(const char *name)
{
    enum version version = NO_VERSION;
    while (strcmp(names[version], name) != 0)
        version++;
    return version;
}

/* --- the agent --- */

struct life_sight look(const struct host *host)
{
    const struct driver *driver = host->driver;
    const char *installed = names[driver->sees_versions ? host->installed : NO_VERSION];
    const char *previous = names[driver->sees_versions ? host->previous : NO_VERSION];
    return (struct life_sight){
        .installed = installed,
        .previous = previous,
        .target = names[host->target],
        .backup = host->backup ? "backup" : "",
        .leads_back = *previous && host->previous != host->installed,
        .runs_commands = driver->runs_commands,
        .has_restore_command = driver->runs_commands,
        .upgrade.plan = {"v4", HEIGHT + has_happened(host, NEXT_UPGRADE_IS_NEEDED)},
        .is_previous_installed = !*previous || host->previous == host->installed,
        .is_version_installed = strcmp(host->record.life.version, installed) == 0,
        .is_reboot = host->is_reboot,
        .loads_snapshot = host->is_reboot && host->snapshot == SNAPSHOT_READY,
        .has_turn_failed = host->has_turn_failed,
        .is_turn_offline = host->turn_step != STEP_NONE,
        .works = host->runs,
        .has_passed = !host->is_in_maintenance,
        .is_in_maintenance = host->is_in_maintenance,
        .content = host->runs ? host->installed : 0,
        .era = host->record.requests.era,
        .has_reached_upgrade =
            has_happened(host, HEIGHT_COMES) && !has_happened(host, RESTART_FOLLOWS_UPGRADE)};
}

void take_event(struct host *host, enum life_event event)
{
    const struct life_sight sight = look(host);
    note_row(host->record.life.stage, event);
    life_take_event(&host->record.life, &sight, event);
}

void take_rest(struct host *host)
{
    const struct life_sight sight = look(host);
    take_event(host, life_judge_rest(&host->record.life, &sight));
}

void bring_version(struct host *host, enum version named)
{
    struct life_sight sight = look(host);
    sight.upgrade.named = names[named];
    note_row(host->record.life.stage, LIFE_VERSION_IS_BROUGHT);
    life_take_event(&host->record.life, &sight, LIFE_VERSION_IS_BROUGHT);
}

/* Ends the request of a plan that no longer stands. A turn that has stopped the node only starts it
 * again. */
static void end_withdrawn_request(struct host *host)
{
    const struct request_plans plans = {.scheduled =
                                            has_happened(host, PLAN_IS_WITHDRAWN) ? 0 : PLAN};
    if (!host->has_begun_install && requests_end_withdrawn(&host->record.requests, &plans))
        host->target = NO_VERSION;
}

/* Gives the driver the version of a switch. A further try keeps what the first one has saved. */
static void aim_at_upgrade(struct host *host)
{
    const struct life *life = &host->record.life;
    host->target = *life->version ? find_version(life->version) : UPGRADE;
    require(!host->is_overruled || host->target == FIRST_VERSION, "can-overrule");
    if (!life_keeps_copies(life))
        host->previous = host->backup = NO_VERSION;
}

/* Records the step that begins, as the agent and its runtime do. */
static void begin_step(struct host *host)
{
    const struct owner_change *doing = &host->record.doing;
    const struct life *life = &host->record.life;
    bool was_on_trial = life->stage == LIFE_ON_TRIAL, installs = doing->step == OWNER_INSTALL;
    if (installs && doing->cause == CAUSE_HEIGHT)
        aim_at_upgrade(host);
    if (installs && doing->cause == CAUSE_LADDER)
        host->target = UPGRADE;
    require(!installs || host->target != PATCH || host->has_begun_install ||
                !has_happened(host, PLAN_IS_WITHDRAWN),
            "plan-owns-request");
    host->has_begun_install |= installs;
    take_event(host, doing->event);
    /* Data that have reached the height are needed by the upgrade. */
    if (owner_is_upgrade(doing))
        host->given_up = NO_VERSION;
    if (life->stage == LIFE_RETURNING && host->previous && host->installed != host->previous &&
        (was_on_trial || life_takes_way_back(doing->event)))
        host->given_up = host->installed;
}

static struct owner_sight show_to_owner(const struct host *host, bool is_retry_due)
{
    return (struct owner_sight){.runs = host->runs,
                                .is_back = host->runs,
                                .is_retry_due = is_retry_due && !host->driver->keeps_node_up,
                                .is_turn_running = true,
                                .is_in_maintenance = host->is_in_maintenance,
                                .ladder = host->ladder_goal == WANT_NOTHING ? OWNER_LADDER_AWAY
                                                                            : OWNER_LADDER_HOLDS,
                                .has_attempts_version = host->installed == UPGRADE,
                                .is_turn_away = host->turn_step != STEP_NONE,
                                .turn_step = host->turn_step,
                                .versions = look(host)};
}

void decide(struct host *host, bool is_retry_due)
{
    const struct life *life = &host->record.life;
    bool is_at_work = host->is_in_maintenance && host->turn_step == STEP_NONE;
    if ((life->stage == LIFE_PROVEN || is_at_work) && host->record.doing.step == OWNER_NO_STEP)
        take_rest(host);
    end_withdrawn_request(host);
    const struct owner_sight sight = show_to_owner(host, is_retry_due);
    enum owner_verb verb = owner_decide(&host->record, &sight).verb;
    require(verb != OWNER_KILL, "own-is-own");
    host->is_kept_up = verb == OWNER_KEEP_UP && host->driver->keeps_node_up;
    if (verb == OWNER_BEGIN)
        begin_step(host);
}

/* Returns what the upgrade at the height wants. A node that the agent has stopped for it shows
 * nothing, so the record has to. */
enum owner_goal find_upgrade_goal(const struct host *host)
{
    const struct life *life = &host->record.life;
    bool stands = has_happened(host, HEIGHT_COMES) && !life->is_upgraded &&
                  !has_happened(host, UPGRADE_IS_SKIPPED) &&
                  (host->runs || host->turn_step != STEP_NONE);
    if (stands || life_owes_install(life))
        return WANT_SWITCH;
    return life_awaits_upgrade(life) && !life->has_started && !host->driver->keeps_node_up
               ? WANT_START
               : WANT_NOTHING;
}

void ask_again(struct host *host)
{
    const struct life *life = &host->record.life;
    if (host->driver->keeps_node_up && life->stage == LIFE_FINAL && !life->is_upgraded &&
        host->installed == UPGRADE)
        take_event(host, LIFE_UPGRADE_IS_FOUND);
    if (host->turn_step != STEP_NONE)
        owner_ask(&host->record, CAUSE_TURN, owner_goal_for_step(host->turn_step));
    owner_ask(&host->record, CAUSE_LADDER, host->ladder_goal);
    owner_ask(&host->record, CAUSE_HEIGHT, find_upgrade_goal(host));
}

void check_that_key_is_watched(const struct host *host)
{
    struct owner_record record = host->record;
    struct owner_sight sight = show_to_owner(host, false);
    sight.signs_elsewhere = sight.is_second_signer = true;
    require(!host->runs || owner_decide(&record, &sight).verb == OWNER_KILL, "key-watched");
}

/* The node shows the block at which it hangs. The one in chain.others shows the present, or a block
 * from before that. */
void check_that_hang_is_not_excused(const struct host *host)
{
    const struct instant stuck = {LIMIT_MS}, hang = {2 * LIMIT_MS}, now = {4 * LIMIT_MS};
    const struct instant shown[] = {hang, has_happened(host, SOURCE_GETS_STUCK) ? stuck : now};
    const struct sources sources = {shown, 2, now, PACE_MS};
    const struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    struct verdict_evidence evidence = {.progress = hang, .has_opened = true};
    struct verdict_sight sight = {.now = now, .limit_ms = LIMIT_MS, .answers = true};
    if (source_is_witness(&sources, 1))
        sight.chain = shown[1].ms > hang.ms ? VERDICT_CHAIN_MOVES : VERDICT_CHAIN_HALTED;
    sight.is_in_sync = sight.chain != VERDICT_CHAIN_MOVES;
    require(verdict_has_failed(verdict_judge(&account, &evidence, &sight)), "fresh-evidence");
}

/* --- the driver --- */

void start_node(struct host *host)
{
    require(host->installed != host->given_up && host->data != host->given_up, "whole");
    require(!host->is_upgraded || host->installed == UPGRADE ||
                has_happened(host, EARLIER_VERSION_IS_FORCED),
            "same-era");
    require(!host->expected || host->installed == host->expected, "version-is-content");
    host->data = host->installed;
    host->runs = true;
}

static void install_version(struct host *host, enum version version, bool is_switch)
{
    const struct life *life = &host->record.life;
    if (life->stage == LIFE_RETURNING && host->backup)
        host->data = host->backup;
    if (version == NO_VERSION)
        return;
    if (!host->previous && !life_awaits_upgrade(life)) {
        host->previous = host->installed;
        host->backup = host->data;
        host->upgrade_backups += is_switch;
    }
    require(host->upgrade_backups <= 1, "nothing-lost");
    require(version != PATCH || !has_happened(host, FILE_IS_BROUGHT) || host->placer.is_placed,
            "version-is-content");
    host->installed = version;
    host->is_upgraded |= is_switch;
}

void run_step(struct host *host)
{
    const struct owner_change *doing = &host->record.doing;
    const struct life *life = &host->record.life;
    host->runs &= doing->step != OWNER_STOP;
    if (doing->step == OWNER_STOP && doing->cause != CAUSE_RESTART && !life_keeps_copies(life) &&
        !life->wants_return)
        host->previous = host->backup = NO_VERSION;
    if (life->subject == LIFE_OF_DATA && doing->step == OWNER_INSTALL)
        host->snapshot = SNAPSHOT_LOADED;
    if (life->subject == LIFE_OF_DATA && doing->step == OWNER_RESTORE)
        host->snapshot = SNAPSHOT_RETURNED;
    /* A snapshot that has failed its trial does not stay. */
    require(doing->step != OWNER_RESTORE || host->snapshot != SNAPSHOT_LOADED, "nothing-lost");
    if (doing->step == OWNER_INSTALL)
        install_version(host, host->target, owner_is_upgrade(doing));
    if (doing->step == OWNER_RESTORE && host->previous)
        install_version(host, host->previous, false);
    /* The operator's command undoes the latest installation, whatever the agent remembers. */
    else if (doing->step == OWNER_RESTORE && host->driver->runs_commands && host->is_upgraded)
        host->installed = FIRST_VERSION;
    if (doing->step == OWNER_RESTORE || doing->step == OWNER_START)
        start_node(host);
}

void end_step(struct host *host, bool ok)
{
    const struct owner_change done = host->record.doing;
    struct change change = {.step = host->turn_step};
    if (ok) {
        run_step(host);
        const struct life_sight sight = look(host);
        take_event(
            host, life_judge_success(&host->record.life, &sight, owner_get_driver_step(done.step)));
    }
    if (!owner_end_step(&host->record, ok) || !ok)
        return;
    if (done.cause == CAUSE_LADDER)
        host->ladder_goal = done.goal == WANT_STOP ? WANT_LAUNCH : WANT_NOTHING;
    if (done.cause != CAUSE_TURN)
        return;
    (void)change_ended(&change, true, CHANGE_NO_WAY_BACK);
    host->turn_step = host->is_in_maintenance ? STEP_NONE : change.step;
    host->is_reboot &= done.goal != WANT_INSTALL;
    if (done.event == LIFE_GIVE_UP_TOO_LATE && life_is_changing(&host->record.life))
        take_event(host, LIFE_OVERTAKEN);
}

void kill_agent(struct host *host)
{
    memset(host->record.wanted, 0, sizeof host->record.wanted);
    host->record.doing = (struct owner_change){.cause = CAUSE_NONE};
    host->record.failed_starts = 0;
    host->record.is_stopped = false;
}
