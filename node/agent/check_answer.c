#include "node/agent/check_answer.h"

#include <limits.h>
#include <unistd.h>

#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/base/stderr.h"
#include "node/notify/delivery.h"
#include "node/notify/queue.h"
#include "node/settings/snapshot.h"

json_t *agent_answer_check(const struct agent *agent)
{
    char folder[PATH_MAX], unit[STDERR_UNIT_MAX] = "";
    bool is_unnamed;
    if (stderr_is_journal())
        stderr_find_unit(unit);
    json_t *receivers = agent->messages
                            ? delivery_list_receivers(message_queue_get_receivers(agent->messages))
                            : json_object();
    return json_pack("{s:b, s:o*, s:o, s:o, s:o, s:o, s:b, s:b}", "ok", 1, "settings",
                     settings_make_snapshot(agent->settings), "file",
                     json_some(settings_file(agent->settings, &is_unnamed)), "folder",
                     json_some(getcwd(folder, sizeof folder)), "unit", json_some(unit), "receivers",
                     receivers, "key_watched", agent->guard.key.is_local, "plan_read",
                     agent->chain && chain_facts(agent->chain)->plan_at.known);
}
