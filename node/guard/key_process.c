/* Says whether a process of the node could sign now. It asks the driver itself, since the guard of
 * the key must not act on what was true a moment ago. */
#include "node/driver/daemon.h"
#include "node/guard/guard.h"
#include "node/home/databases.h"
#include "node/home/places.h"

static enum runtime_health read_health(const struct agent *agent)
{
    return agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
}

static bool has_process_ended(const struct agent *agent)
{
    const enum runtime_health health = read_health(agent);
    if (!runtime_driver(agent->settings)->is_parent)
        return health == RUNTIME_DOWN || (health != RUNTIME_UP && agent->guard.signing.was_stopped);
    return (agent->runtime ? runtime_pid(agent->runtime)
                           : daemon_find(place_home(agent->settings))) == 0;
}

bool guard_is_node_proven_down(const struct agent *agent)
{
    return has_process_ended(agent) && databases_recall_holder(place_home(agent->settings)) == 0;
}

bool guard_is_node_seen_running(const struct agent *agent)
{
    if (guard_is_node_proven_down(agent))
        return false;
    return runtime_driver(agent->settings)->is_parent || read_health(agent) == RUNTIME_UP ||
           agent->vitals.run.answers || databases_recall_holder(place_home(agent->settings)) != 0;
}
