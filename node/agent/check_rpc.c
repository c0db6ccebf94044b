/* Checks that the agent will still reach the node after its next start (check_finding.h). */
#include "node/agent/check_finding.h"
#include "node/base/node_options.h"
#include "node/driver/driver.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/rpc/url.h"

#define KEY "rpc.laddr"

static uint16_t find_agents_port(const struct settings *settings)
{
    const char *url = settings_text(settings, SETTING_CHAIN_NODE);
    return url ? rpc_url_read_port(url) : 0;
}

/* Returns the port in the node's config.toml, or 0 if there is none or the node does not use it: a
 * flag or variable overrules that file. `pid` is the node's process, or 0. */
static uint16_t find_configured_port(const char *home, int pid)
{
    char value[NODE_CONFIG_VALUE_MAX];
    if (node_options_find_override(home, KEY, value) ||
        (pid > 0 && node_options_find_in_process(pid, KEY, value)))
        return 0;
    return node_config_value(home, KEY, value) ? rpc_url_read_port(value) : 0;
}

void check_node_rpc_port(struct finding *finding, const struct settings *settings,
                         uint16_t present_port)
{
    const char *home = place_home(settings);
    if (!home || present_port == 0)
        return;
    int pid = databases_find_holder(home);
    uint16_t next_port = find_configured_port(home, pid), agents_port = find_agents_port(settings);
    if (next_port == 0 || next_port == present_port || next_port == agents_port)
        return;
    /* A process that cannot be seen might have a flag for its port. */
    bool are_flags_known = pid > 0 || runtime_driver(settings)->is_parent;
    finding_add_with_command(
        finding, are_flags_known ? RESULT_WARNING : RESULT_NOTE,
        "the node's RPC is on port %u, but laddr in its config.toml has %u now, where the "
        "agent would not find it after a restart: put %u back, or %s at that restart; then "
        "`stagger check`",
        present_port, next_port, present_port,
        agents_port == present_port ? "change chain.node and restart the agent"
                                    : "change what forwards chain.node to the node");
}

uint16_t check_find_other_rpc_port(const struct settings *settings)
{
    const char *home = place_home(settings);
    uint16_t port = home ? find_configured_port(home, databases_find_holder(home)) : 0;
    return port != find_agents_port(settings) ? port : 0;
}
