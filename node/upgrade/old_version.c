/* Knows the old version of an upgrade with a halt, and lets a fixed build replace it
 * (old_version.h). */
#include "node/upgrade/old_version.h"

#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"

#define STILL_MS 40000 /* a version that works has a block by then */

/* Returns the note on the fixed build that the present upgrade has got, or NULL. */
static const json_t *find_fix_note(const struct agent *agent)
{
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(agent->upgrade->halt.core.memory.plan.id, HASH_SIZE, plan);
    const json_t *note = plan_notes_get(&agent->upgrade->notes, "previous");
    return strcmp(in_text(note, "plan"), plan) == 0 ? note : NULL;
}

void old_version_get(const struct agent *agent, char before[RUNTIME_TARGET_MAX])
{
    const struct halt *halt = &agent->upgrade->halt;
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, plan);
    const json_t *mended = find_fix_note(agent);
    if (mended)
        snprintf(before, RUNTIME_TARGET_MAX, "%s", in_text(mended, "version"));
    else if (!attempt_read_previous_version(halt->home, plan, before))
        snprintf(before, RUNTIME_TARGET_MAX, "%s", runtime_way_back(agent->runtime));
}

/* Returns whether the old version's export has failed, or cannot even be run. A build can fail for
 * many other reasons, for which a different version must not become the one of a return. */
static bool is_old_version_at_fault(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    char plan[HEX_TEXT(HASH_SIZE)], before[RUNTIME_TARGET_MAX];
    struct runtime_beside old;
    struct fault ignored;
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, plan);
    old_version_get(agent, before);
    return attempt_has_export_failed(halt->home, plan) ||
           !runtime_beside(agent->runtime, before, &old, &ignored);
}

/* Returns whether other agents have built a different genesis from this one's export. */
static bool is_genesis_in_dispute(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct roll_question same = {.ask = ROLL_GENESIS,
                                       .attempt = m->attempt,
                                       .hash = m->genesis,
                                       .except = halt->voters.self};
    return m->state == LADDER_AGREEING && roll_rival(&halt->voters.roll, same) > 0;
}

/* Returns whether the old version was launched in this return or in an earlier one, and makes no
 * blocks. While it does, a fix would restart a validator without a turn. */
static bool has_return_failed(const struct agent *agent)
{
    const struct ladder_memory *m = &agent->upgrade->halt.core.memory;
    bool is_started = m->state == LADDER_LAUNCHED || m->state == LADDER_ENROLLED;
    if (m->attempt == 0 || m->state == LADDER_PROVEN)
        return false;
    if (!is_started)
        return m->launched || m->attempt > 1;
    return m->ends > 0 || m->stalled || (m->attempt > 1 && m->seen.n == 0) ||
           instant_since(agent_clock(agent), m->since) >= STILL_MS;
}

bool old_version_can_be_replaced(const struct agent *agent, const char *version)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    if (!agent->instance.suspended || !agent->runtime || halt_get_attempt(halt).form == FORM_DATA ||
        strcasecmp(version, halt->kept.name) == 0)
        return false;
    return has_return_failed(agent) || is_genesis_in_dispute(halt) ||
           (m->state == LADDER_BUILDING && m->ends > 0 && is_old_version_at_fault(agent));
}

bool old_version_replace(struct agent *agent, const char *version, struct fault *fault)
{
    struct halt *halt = &agent->upgrade->halt;
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, plan);
    json_t *note = json_pack("{s:s, s:s}", "plan", plan, "version", version);
    if (halt_might_have_voted(halt))
        json_set(note, "voted_in", json_integer(halt->core.memory.attempt));
    if (!plan_notes_put(&agent->upgrade->notes, "previous", note, fault)) {
        plan_notes_put(&agent->upgrade->notes, "previous", NULL, NULL); /* it was refused */
        return false;
    }
    agent_say_of_upgrade(agent, LEVEL_INFO, halt->kept.name,
                         "%.100s takes the place of the old version", version);
    if (halt->kept.placed == halt->core.memory.attempt + 1)
        halt->kept.placed = 0; /* a return installs the old version before it exports */
    enum ladder_state state = halt->core.memory.state;
    if (state != LADDER_STOPPING && state != LADDER_FAILED) /* there the next attempt takes it */
        halt->event(halt, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_RETRY});
    return true;
}

bool old_version_has_come_late(const struct agent *agent)
{
    uint32_t attempt = agent->upgrade->halt.core.memory.attempt;
    return attempt > 0 && in_number(find_fix_note(agent), "voted_in") == attempt;
}

struct shell_line old_version_make_command(const struct agent *agent)
{
    char name[RUNTIME_TARGET_MAX];
    snprintf(name, sizeof name, "before-%s", name_shorten(agent->upgrade->halt.kept.name).text);
    if (runtime_traits(agent->runtime)->takes_image)
        return SHELL_LINE("stagger", "reboot", "--to", "IMAGE");
    if (agent->upgrade->program.has_tree)
        return SHELL_LINE("stagger", "reboot", "--to", name, "--file", "FILE");
    return SHELL_LINE("stagger", "reboot", "--to", "VERSION");
}
