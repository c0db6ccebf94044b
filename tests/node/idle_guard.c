/* Stands in for the guard, the upgrades and a restart without a turn, which do nothing in
 * test_agent_store.c. They have separate tests. */
#include "node/agent/restart.h"
#include "node/guard/guard.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/target.h"
#include "node/upgrade/upgrade.h"

enum coord_step_kind guard_begin_step(struct agent *a, enum coord_step_kind step)
{
    (void)a;
    return step;
}

void guard_end_step(struct agent *a, enum coord_step_kind step, bool ok)
{
    (void)a, (void)step, (void)ok;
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

void guard_mark_maintenance(struct agent *a)
{
    (void)a;
}

void guard_note_switch(struct agent *a)
{
    (void)a;
}

void guard_drop_trial(struct agent *a)
{
    (void)a;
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

bool restart_take_step_end(struct agent *a, bool ok, const char *text)
{
    (void)a, (void)ok, (void)text;
    return false;
}

void upgrade_on_step_ended(struct agent *a, enum coord_step_kind step, bool ok, bool late,
                           const char *text)
{
    (void)a, (void)step, (void)ok, (void)late, (void)text;
}

bool target_is_early(const struct agent *a, const char *target, char *text, size_t size)
{
    (void)a, (void)target, (void)text, (void)size;
    return false;
}
