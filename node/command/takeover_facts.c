/* Looks at the host before each step of a take-over or of its way back (takeover.h). */
#include <assert.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/lock.h"
#include "node/command/takeover.h"
#include "node/control/control.h"
#include "node/driver/daemon.h"
#include "node/home/databases.h"
#include "node/runtime/host_lock.h"
#include "node/setup/node_binary.h"
#include "node/setup/service.h"
#include "node/setup/systemctl.h"
#include "proto/base/shown.h"

/* --- processes --- */

const char *takeover_name_pid_file(const struct takeover *takeover, char path[HOST_PATH_MAX])
{
    return text_fit(path, HOST_PATH_MAX, "%s/stagger.pid", takeover->node.home);
}

/* The lock is looked up, and not tried: an agent would take a probe for its node. */
bool takeover_runs_agents_node(const struct takeover *takeover)
{
    char path[HOST_PATH_MAX];
    struct stat about;
    if (!*takeover->node.home || takeover->host->root_fd >= 0)
        return takeover->node.by_agent;
    RIGHTS_FOR(takeover_name_pid_file(takeover, path));
    return daemon_find(takeover->node.home) > 0 ||
           (lstat(path, &about) == 0 && lock_find_holder(&about, true) != 0);
}

void takeover_find_other_node(struct takeover *takeover)
{
    takeover->other_pid = 0;
    takeover->script.pid = 0;
    if (!*takeover->node.home || takeover_runs_agents_node(takeover))
        return;
    struct host_nodes *nodes = calloc(1, sizeof *nodes);
    assert(nodes);
    host_add_process_nodes(takeover->host, nodes);
    for (uint32_t i = 0; i < nodes->count; i++)
        if (!nodes->list[i].by_agent &&
            host_is_same_folder(takeover->host, nodes->list[i].home, takeover->node.home))
            takeover->other_pid = nodes->list[i].pid;
    if (takeover->other_pid != 0)
        takeover->script = node_unit_find_script(takeover->host, takeover->other_pid);
    host_nodes_clear(nodes);
    free(nodes);
}

/* --- the agent --- */

json_t *takeover_ask_agent(const struct takeover *takeover)
{
    char path[CONTROL_PATH_MAX];
    struct fault unused;
    json_t *status = NULL;
    if (takeover->host->root_fd >= 0 || !control_path(takeover->settings, path, &unused))
        return NULL;
    int OPENED agent = control_ask_agent(takeover->settings, path,
                                         json_pack("{s:s}", "command", "status"), &unused);
    bool is_heard =
        agent >= 0 && control_read(agent, CONTROL_ANSWER_MS, &status, &unused) == CONTROL_HEARD;
    return is_heard ? status : NULL;
}

static bool has_newer_file(const char *pattern, int64_t since_ns)
{
    glob_t found;
    bool has = false;
    size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    for (size_t i = 0; i < count; i++)
        has = has || disk_read_mtime_ns(found.gl_pathv[i]) > since_ns;
    globfree(&found);
    return has;
}

/* Returns whether the agent's settings or its service have changed since it started, which is when
 * it has created its socket. Without a socket it has not come that far. */
static bool is_agent_outdated(const struct takeover *takeover)
{
    char socket[CONTROL_PATH_MAX], folder[HOST_PATH_MAX], parts[HOST_PATH_MAX];
    char dropins[HOST_PATH_MAX];
    struct fault unused;
    if (takeover->has_restarted_agent)
        return false;
    int64_t since_ns =
        control_path(takeover->settings, socket, &unused) ? disk_read_mtime_ns(socket) : 0;
    host_split_path(takeover->config, folder);
    text_fit(parts, sizeof parts, "%s/conf.d/*.conf", folder);
    text_fit(dropins, sizeof dropins, SERVICE_DROPINS "/*", takeover->service);
    return disk_read_mtime_ns(takeover->config) > since_ns || has_newer_file(parts, since_ns) ||
           has_newer_file(dropins, since_ns);
}

/* --- services --- */

/* In a tree of files no service runs, but for the one that has the node's process. */
static bool look_at_service(struct takeover *takeover, const char *name, struct takeover_unit *unit,
                            struct fault *fault)
{
    const struct host *host = takeover->host;
    json_t *links = systemctl_list_boot_links(host, name);
    struct systemctl_state state;
    bool is_nodes = strcmp(name, takeover->node.unit) == 0;
    *unit = (struct takeover_unit){.bar = handover_read_bar(host, name),
                                   .is_enabled = json_array_size(links) > 0,
                                   .is_static = systemctl_is_static(host, name),
                                   .is_transient = is_nodes && takeover->has_transient_unit};
    json_decref(links);
    if (!host_has_systemd(host)) {
        unit->is_active = takeover->other_pid != 0 && is_nodes;
        return true;
    }
    if (!systemctl_read_state(name, &state, fault))
        return false;
    unit->is_active = state.is_active;
    /* systemd does not notice every new drop-in. After the first look, the changes are our own. */
    takeover->has_changed_files |=
        !takeover->has_looked &&
        (state.needs_reload || state.refuses_start != (unit->bar != TAKEOVER_UNBARRED) ||
         state.refuses_stop != (unit->bar == TAKEOVER_WHOLLY_BARRED));
    return true;
}

static bool look_at_services(struct takeover *takeover, enum takeover_goal goal,
                             struct fault *fault)
{
    struct takeover_facts *facts = &takeover->facts;
    struct takeover_unit agent;
    if (json_array_size(takeover->units) > TAKEOVER_UNITS_MAX)
        return fault_set(fault,
                         "more than %d units start this node: remove those that you do not use",
                         TAKEOVER_UNITS_MAX);
    facts->unit_count = (uint32_t)json_array_size(takeover->units);
    for (uint32_t i = 0; i < facts->unit_count; i++)
        if (!look_at_service(takeover, in_list(takeover->units, i), &facts->units[i], fault))
            return false;
    if (!look_at_service(takeover, takeover->agent_unit, &agent, fault))
        return false;
    json_t *stray = agent.is_active ? NULL : takeover_ask_agent(takeover);
    bool has_stray = stray != NULL;
    json_decref(stray);
    if (has_stray)
        return fault_set(fault, "an agent runs outside of %.100s: stop it, and repeat this",
                         takeover->agent_unit);
    facts->is_agent_active = agent.is_active;
    facts->is_agent_enabled = agent.is_enabled;
    facts->is_agent_outdated = agent.is_active && is_agent_outdated(takeover);
    takeover->has_changed_files |= !takeover->has_looked && goal == TAKEOVER_TO_AGENT &&
                                   (!agent.is_active || facts->is_agent_outdated);
    takeover->has_looked = true;
    facts->needs_reload = takeover->has_changed_files;
    return true;
}

/* --- what the way back needs --- */

/* Asks the start gate, as if the agent's node had been stopped. */
static void ask_start_gate(struct takeover *takeover)
{
    struct takeover_facts *facts = &takeover->facts;
    struct records records = {.work = RECORDS_NO_WORK};
    if (takeover->host->root_fd < 0)
        records = records_read(takeover->settings);
    json_t *status = facts->is_agent_active ? takeover_ask_agent(takeover) : NULL;
    takeover->work =
        in_bool(json_object_get(status, "upgrade"), "stands") ? RECORDS_HALT : records.work;
    takeover->is_restart_on_trial = takeover->work == RECORDS_TRIAL &&
                                    !records.start.is_change_unfinished &&
                                    json_is_null(json_object_get(status, "trial"));
    json_decref(status);
    records.start.signs_elsewhere |= takeover->signs_elsewhere;
    records.start.is_data_in_use = facts->runs_otherwise;
    if (*takeover->node.home && takeover->host->root_fd < 0 && !facts->runs_by_agent) {
        RIGHTS_FOR(takeover->node.home);
        const struct host_lock lock = host_lock_prepare(
            takeover->node.home, settings_text(takeover->settings, SETTING_AGENT_DIR));
        records.start.is_data_in_use |= databases_are_locked(takeover->node.home);
        records.start.is_held_by_other = !facts->is_agent_active && !host_lock_is_free(&lock);
    }
    takeover->answer = start_decide(&records.start);
    facts->can_start = start_is_allowed(takeover->answer);
    facts->has_work = takeover->work != RECORDS_NO_WORK;
}

static bool look_at_version(struct takeover *takeover, struct fault *fault)
{
    struct takeover_facts *facts = &takeover->facts;
    if (facts->unit_count == 0 || (facts->units[0].is_active && !facts->runs_by_agent))
        return true;
    enum node_binary_return found = node_binary_judge_return(
        takeover->host, &takeover->node, in_list(takeover->units, 0), takeover->binary, fault);
    facts->needs_link = found == NODE_BINARY_NEEDS_LINK;
    return found != NODE_BINARY_LOST;
}

bool takeover_look(struct takeover *takeover, enum takeover_goal goal, struct fault *fault)
{
    takeover_find_other_node(takeover);
    takeover->facts = (struct takeover_facts){.runs_by_agent = takeover_runs_agents_node(takeover),
                                              .runs_otherwise = takeover->other_pid != 0};
    if (!look_at_services(takeover, goal, fault))
        return false;
    if (goal == TAKEOVER_TO_AGENT)
        return true;
    ask_start_gate(takeover);
    return look_at_version(takeover, fault);
}
