/* Knows the old version of an upgrade with a halt, and lets a fixed build replace it
 * (old_version.h). */
#include "node/upgrade/old_version.h"

#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"

void old_version_get(const struct agent *agent, char before[RUNTIME_TARGET_MAX])
{
    const struct halt *halt = &agent->upgrade->halt;
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, plan);
    const json_t *mended = plan_notes_get(&agent->upgrade->notes, "previous");
    if (strcmp(in_text(mended, "plan"), plan) == 0)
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

bool old_version_can_be_replaced(const struct agent *agent, const char *version)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    return agent->instance.suspended && agent->runtime && m->state == LADDER_BUILDING &&
           m->ends > 0 && halt_get_attempt(halt).form != FORM_DATA &&
           strcasecmp(version, halt->kept.name) != 0 && is_old_version_at_fault(agent);
}

bool old_version_replace(struct agent *agent, const char *version, struct fault *fault)
{
    struct halt *halt = &agent->upgrade->halt;
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, plan);
    json_t *note = json_pack("{s:s, s:s}", "plan", plan, "version", version);
    if (!plan_notes_put(&agent->upgrade->notes, "previous", note, fault)) {
        plan_notes_put(&agent->upgrade->notes, "previous", NULL, NULL); /* it was refused */
        return false;
    }
    agent_say(agent, LEVEL_INFO, "upgrade %s: %.100s takes the place of the old version",
              name_shorten(halt->kept.name).text, version);
    if (halt->kept.placed == halt->core.memory.attempt + 1)
        halt->kept.placed = 0; /* a return installs the old version before it exports */
    halt->event(halt, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_RETRY});
    return true;
}

const char *old_version_advise(const struct agent *agent, char text[FAULT_MAX])
{
    char name[RUNTIME_TARGET_MAX], line[SHELL_TEXT_MAX];
    *text = '\0';
    if (!old_version_can_be_replaced(agent, ""))
        return text;
    snprintf(name, sizeof name, "before-%s", name_shorten(agent->upgrade->halt.kept.name).text);
    struct shell_line command = SHELL_LINE("stagger", "reboot", "--to", "VERSION");
    if (runtime_traits(agent->runtime)->takes_image)
        command = SHELL_LINE("stagger", "reboot", "--to", "IMAGE");
    else if (agent->upgrade->program.has_tree)
        command = SHELL_LINE("stagger", "reboot", "--to", name, "--file", "FILE");
    snprintf(text, FAULT_MAX,
             "; if the old version cannot export its state, bring a fixed build of it: `%s`",
             shell_write_line(&command, line));
    return text;
}
