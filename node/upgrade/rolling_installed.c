/* Remembers that a rolling plan's version was installed, so that the plan stays done when a patch
 * replaces that version. Only a return to the version from before the plan undoes it. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/upgrade/internal.h"

#define NOTE "installed"

/* Returns the note if it is about the present rolling plan, or else NULL. */
static const json_t *find_note(const struct upgrade *upgrade)
{
    const json_t *note = plan_notes_get(&upgrade->notes, NOTE);
    return in_fingerprint(note, "plan") == rolling_compute_fingerprint(&upgrade->rolling) ? note
                                                                                          : NULL;
}

/* Returns whether the driver knows the plan's version by the plan's name. */
static bool are_versions_named(const struct runtime *runtime)
{
    return *runtime_version(runtime) && !runtime_traits(runtime)->takes_image;
}

bool rolling_is_patched(const struct agent *agent)
{
    const json_t *note = agent->runtime ? find_note(agent->upgrade) : NULL;
    if (!note)
        return false;
    const char *version = runtime_version(agent->runtime);
    if (*version && strcmp(version, in_text(note, "previous")) == 0)
        return false;
    if (are_versions_named(agent->runtime))
        return strcmp(version, agent->upgrade->rolling.name) != 0;
    const struct request *request = next_binary_find_request(agent);
    return request && request->stage == REQUEST_REPLACED;
}

void rolling_follow_installation(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    if (!*upgrade->rolling.name || agent->node.step != STEP_NONE)
        return;
    const struct request *request = next_binary_find_request(agent);
    bool is_installed = are_versions_named(agent->runtime)
                            ? strcmp(runtime_version(agent->runtime), upgrade->rolling.name) == 0
                            : request && request_has_succeeded(request);
    if (is_installed && !find_note(upgrade))
        plan_notes_put(&upgrade->notes, NOTE,
                       json_pack("{s:o, s:o}", "plan",
                                 json_fingerprint(rolling_compute_fingerprint(&upgrade->rolling)),
                                 "previous", json_text(runtime_way_back(agent->runtime))),
                       NULL);
    else if (!is_installed && !rolling_is_patched(agent))
        plan_notes_put(&upgrade->notes, NOTE, NULL, NULL);
}
