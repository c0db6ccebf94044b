/* Stands in for the guard, the upgrades and a restart without a turn, which do nothing in
 * test_agent_store.c. They have separate tests. */
#include "node/agent/restart.h"
#include "node/guard/guard.h"
#include "node/guard/stopped.h"
#include "node/status/planned.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/target.h"
#include "node/upgrade/steps.h"
#include "node/upgrade/upgrade.h"

struct life_sight guard_gather_life_sight(const struct agent *a)
{
    (void)a;
    return (struct life_sight){.installed = "", .previous = "", .target = "", .backup = ""};
}

void guard_recall_way_back(struct agent *a)
{
    (void)a;
}

bool guard_has_reached_upgrade(const struct agent *a)
{
    (void)a;
    return false;
}

void guard_end_step(struct agent *a, enum coord_step_kind step, bool ok)
{
    (void)a, (void)step, (void)ok;
}

bool guard_explain_exit(struct agent *a)
{
    (void)a;
    return true;
}

void guard_forget_failure_cause(struct agent *a)
{
    (void)a;
}

void guard_poll_signing_state(struct agent *a, bool at_once)
{
    (void)a, (void)at_once;
}

void guard_add_start_facts(void *a, struct start_facts *facts)
{
    (void)a, (void)facts;
}

enum start_answer guard_apply_start_answer(void *a, enum start_answer answer, struct fault *why)
{
    (void)a, (void)why;
    return answer;
}

void guard_note_start(void *a)
{
    (void)a;
}

bool guard_signs_elsewhere(const struct agent *a)
{
    (void)a;
    return false;
}

void planned_follow_turn(struct agent *a)
{
    (void)a;
}

bool guard_suspects_spare(const struct agent *a)
{
    (void)a;
    return false;
}

enum stopped_verdict stopped_get_verdict(const struct agent *a)
{
    (void)a;
    return STOPPED_NOT_EXPECTED;
}

struct holder stopped_get_holder(const struct agent *a)
{
    (void)a;
    return holder_describe(0);
}

const char *stopped_get_old_unit(const struct agent *a)
{
    (void)a;
    return "";
}

bool stopped_has_lost_data(const struct agent *a)
{
    (void)a;
    return false;
}

bool stopped_keeps_maintenance(const struct agent *a)
{
    (void)a;
    return false;
}

bool guard_bars_restart(const struct agent *a)
{
    (void)a;
    return false;
}

bool guard_note_upgrade(struct agent *a, enum life_event event, const struct life_upgrade *upgrade,
                        struct fault *fault)
{
    (void)a, (void)event, (void)upgrade, (void)fault;
    return true;
}

void guard_take_event(struct agent *a, const struct life_sight *sight, enum life_event event)
{
    (void)a, (void)sight, (void)event;
}

bool guard_has_version_failed(const struct agent *a, const char *version)
{
    (void)a, (void)version;
    return false;
}

bool guard_can_roll_back(const struct agent *a)
{
    (void)a;
    return false;
}

bool runtime_has_backup(const struct runtime *r)
{
    (void)r;
    return false;
}

void agreed_add_start_facts(struct agent *a, struct start_facts *facts)
{
    (void)a, (void)facts;
}

void agreed_take_start_answer(struct agent *a, enum start_answer answer, struct fault *why)
{
    (void)a, (void)answer, (void)why;
}

void agreed_note_launch(struct agent *)
{
}

void agreed_note_stop(struct agent *)
{
}

bool guard_is_new_version_silent(const struct agent *a)
{
    (void)a;
    return false;
}

void restart_note_start(struct agent *a)
{
    (void)a;
}

void restart_note_step_end(struct agent *a, bool ok, uint32_t failed_starts, const char *text)
{
    (void)a, (void)ok, (void)failed_starts, (void)text;
}

void restart_add_sight(struct agent *a, struct owner_sight *sight)
{
    (void)a, (void)sight;
}

void upgrade_add_sight(const struct agent *a, struct owner_sight *sight)
{
    (void)a, (void)sight;
}

bool upgrade_prepare_step(struct agent *a, struct node_step *step, struct fault *fault)
{
    (void)a, (void)step, (void)fault;
    return false;
}

void upgrade_begin_work(struct agent *a)
{
    (void)a;
}

void upgrade_interrupt_work(struct agent *a)
{
    (void)a;
}

bool upgrade_note_step(struct agent *a)
{
    (void)a;
    return true;
}

void upgrade_end_change(struct agent *a, const struct owner_change *change, bool ok, bool is_late,
                        const char *text)
{
    (void)a, (void)change, (void)ok, (void)is_late, (void)text;
}

void upgrade_note_turn_step(struct agent *a, enum coord_step_kind step)
{
    (void)a, (void)step;
}

void upgrade_note_exit(struct agent *a)
{
    (void)a;
}

bool target_is_early(const struct agent *a, const char *target, bool is_forced, char *text,
                     size_t size)
{
    (void)a, (void)target, (void)is_forced, (void)text, (void)size;
    return false;
}

const char *guard_ask_version_name(struct agent *a, const char *version)
{
    (void)a, (void)version;
    return "";
}

void guard_take_header(struct agent *a, struct height height, uint64_t app_version)
{
    (void)a, (void)height, (void)app_version;
}

void guard_forget_version_name(struct agent *a)
{
    (void)a;
}

bool guard_does_second_signer_run(const struct agent *a)
{
    (void)a;
    return false;
}
