#include "node/agent/check_answer.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/base/stderr.h"
#include "node/guard/guard.h"
#include "node/notify/delivery.h"
#include "node/notify/queue.h"
#include "node/settings/snapshot.h"
#include "node/status/concern.h"

/* Returns whether the node is a validator's, and the chain had stopped when it was last seen. A
 * halt for an upgrade does not count. */
static bool is_signer_in_halt(const struct agent *agent)
{
    return !agent_is_follower(agent) && !agent->follow.halted &&
           vitals_does_halt_stand(&agent->vitals);
}

const char *const check_variables[] = {"COSMOVISOR_CUSTOM_PREUPGRADE",
                                       "COSMOVISOR_DISABLE_RECASE",
                                       "DAEMON_ALLOW_DOWNLOAD_BINARIES",
                                       "DAEMON_DATA_BACKUP_DIR",
                                       "DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM",
                                       "DAEMON_HOME",
                                       "DAEMON_NAME",
                                       "DAEMON_RESTART_DELAY",
                                       "DAEMON_SHUTDOWN_GRACE",
                                       "LD_LIBRARY_PATH",
                                       "PATH",
                                       "UNSAFE_SKIP_BACKUP",
                                       NULL};

static json_t *build_environment_json(void)
{
    json_t *object = json_object();
    for (const char *const *name = check_variables; *name; name++)
        json_set(object, *name, json_some(getenv(*name)));
    return object;
}

json_t *agent_answer_check(const struct agent *agent)
{
    char folder[PATH_MAX], unit[STDERR_UNIT_MAX] = "";
    bool is_unnamed;
    if (stderr_is_journal())
        stderr_find_unit(unit);
    json_t *receivers = agent->messages
                            ? delivery_list_receivers(message_queue_get_receivers(agent->messages))
                            : json_object();
    return json_pack("{s:b, s:o*, s:o, s:o, s:o, s:o, s:b, s:b, s:b, s:o, s:o}", "ok", 1,
                     "settings", settings_make_snapshot(agent->settings), "file",
                     json_some(settings_file(agent->settings, &is_unnamed)), "folder",
                     json_some(getcwd(folder, sizeof folder)), "unit", json_some(unit), "receivers",
                     receivers, "key_watched", agent->guard.key.is_local, "plan_read",
                     agent->chain && chain_facts(agent->chain)->plan_at.known, "signer_in_halt",
                     is_signer_in_halt(agent), "environment", build_environment_json(),
                     "node_height", json_number(agent->node.facts.shown));
}
