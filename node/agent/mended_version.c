/* Takes `stagger reboot --to` during a halt at which the old version fails (old_version.h). The
 * version that it names takes the old one's place, for the export and for a return. The command is
 * the same as for a patch before the halt, but only the ladder installs and starts the version. */
#include <string.h>

#include "node/agent/desk.h"
#include "node/base/json_value.h"
#include "node/upgrade/old_version.h"

static json_t *describe_effect(const struct agent_request *request)
{
    return json_pack("{s:b, s:o}", "ok", 1, "text",
                     json_sprintf("%s %s the place of the old version, for the export and for a "
                                  "return; `stagger upgrade status` shows how it goes",
                                  request->target, request->dry_run ? "would take" : "takes"));
}

static json_t *take_checked_version(struct agent *agent, const struct agent_request *request)
{
    struct fault fault;
    if (!agent_brings_mended_version(agent, request))
        return json_refusal(COMMAND_REFUSED, "too-late",
                            "the upgrade has got on in the meantime: see `stagger upgrade status`");
    if (!request->dry_run &&
        !old_version_replace(agent, runtime_checked_version(agent->runtime, request->target),
                             &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    return describe_effect(request);
}

static void on_version_checked(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct agent_desk *desk = agent->desk;
    struct control_client *client = desk->checking;
    desk->check_open = false;
    desk->checking = NULL;
    if (client)
        control_answer(client, ok ? take_checked_version(agent, &desk->reboot)
                                  : json_refusal(COMMAND_REFUSED, "target", "%s", text));
    agent_resume_check(agent);
}

json_t *agent_take_mended_version(struct agent *agent, struct control_client *client,
                                  const struct agent_request *request)
{
    json_t *busy;
    if (request->brings_file)
        return describe_effect(request); /* the command tries that file itself */
    if (!agent_open_check(agent, client, request, &busy))
        return busy;
    /* Like a version that returns, it needs no room for a backup. */
    runtime_check(agent->runtime, request->target, true, on_version_checked);
    return NULL;
}
