/* Finds what would make a set-up or a start do harm. One text is both the warning of `stagger
 * setup` and the refusal of --start, so the two cannot disagree. */
#include <stdlib.h>
#include <string.h>

#include "node/base/prompt.h"
#include "node/base/shell.h"
#include "node/base/stderr.h"
#include "node/command/setup.h"
#include "node/driver/bus_unit.h"
#include "node/home/places.h"
#include "node/setup/handover.h"
#include "node/setup/instances.h"
#include "node/setup/jobs.h"
#include "node/setup/node_binary.h"
#include "node/setup/node_unit.h"
#include "node/setup/shell_words.h"
#include "node/setup/systemctl.h"
#include "proto/base/shown.h"

#define NAMES_MAX 130 /* of services, in one sentence */

/* Returns a new list of the units from which the agent takes the node. */
static json_t *list_old_units(const struct setup *setup)
{
    json_t *units = handover_list_old_units(&setup->host, setup->after);
    if (runtime_driver(setup->after)->is_parent && setup->node && *setup->node->unit)
        words_add_once(units, "%s", setup->node->unit);
    return units;
}

/* --- the binary --- */

static bool is_enabled(const struct host *host, const char *unit)
{
    json_t *links = systemctl_list_boot_links(host, unit);
    bool has_link = json_array_size(links) > 0;
    json_decref(links);
    return has_link;
}

/* Returns whether the node is its old unit's again. The unit can have been stopped or disabled in
 * order to prepare the next take-over, or the agent's service enabled. */
static bool is_given_back(const struct setup *setup)
{
    const struct host_node *node = setup->node;
    char agent[HOST_WORD_MAX];
    if (!node || !*node->unit || handover_read_bar(&setup->host, node->unit) != TAKEOVER_UNBARRED)
        return false;
    bool is_unit_enabled = is_enabled(&setup->host, node->unit);
    if (is_enabled(&setup->host, text_fit(agent, sizeof agent, "%s.service", setup->service_name)))
        return node->runs && is_unit_enabled;
    return node->runs || is_unit_enabled;
}

/* An agent that was set up to run this node before can have installed newer versions since, unless
 * it has given the node back. */
bool setup_check_binary(struct setup *setup, struct fault *fault)
{
    const struct host_node *node = setup->node;
    bool was_agents = setup->same_node && runtime_driver(setup->before)->keeps_tree &&
                      !(setup->starts && is_given_back(setup));
    return !node || node->by_agent || was_agents || !runtime_driver(setup->after)->keeps_tree ||
           node_binary_check_takeover(&setup->host, node, setup->notes, fault);
}

/* --- a key that runs in a different node --- */

struct key_search {
    const struct setup *setup;
    const char *home;
    struct fault *found;
};

/* Returns whether a different node runs in `other` with the same key, and then describes that.
 * Sentries from one template can have the same key file, which the chain knows to be no
 * validator's. */
static bool does_key_run_in(const struct key_search *search, const char *other)
{
    const struct setup *setup = search->setup;
    if (!other || !*other || host_is_same_folder(&setup->host, search->home, other))
        return false;
    enum move_shared_key key = move_find_shared_key(&setup->host, search->home, other);
    if (key == MOVE_SHARES_NO_KEY ||
        (key == MOVE_SHARES_VALIDATOR_KEY && setup->role.kind == FOUND_FOLLOWER) ||
        !move_does_node_run_in(&setup->host, &setup->nodes, other))
        return false;
    (void)fault_set(search->found,
                    "the key of %.100s is in use by the node in %.100s: stop that node first, and "
                    "if it is moving here, copy its home again",
                    search->home, other);
    return true;
}

static bool does_key_run_for_agent(const struct settings *settings, const void *search)
{
    return does_key_run_in(search, settings_text(settings, SETTING_PROCESS_HOME));
}

static const char *get_own_home(const struct setup *setup)
{
    if (runtime_driver(setup->after)->is_parent)
        return place_home(setup->after);
    return setup->node ? setup->node->home : NULL;
}

/* Searches the nodes that were found, and those of all agents. */
static bool find_key_in_use(struct setup *setup)
{
    char config[HOST_PATH_MAX];
    const char *home = get_own_home(setup);
    if (!home || !*home)
        return false;
    const struct key_search search = {setup, home, &setup->obstacle};
    for (uint32_t i = 0; i < setup->nodes.count; i++)
        if (setup->nodes.list[i].runs && does_key_run_in(&search, setup->nodes.list[i].home))
            return true;
    return instances_search(&setup->host, setup->config, does_key_run_for_agent, &search, config);
}

/* --- a key that a boot would start in a different node --- */

struct copy_search {
    struct setup *setup;
    const char *home;
    bool is_new_agent;
    char config[HOST_PATH_MAX]; /* that is being tested */
    char other[HOST_PATH_MAX];  /* the home that was found */
};

static bool has_copy_of_key(struct copy_search *search, const char *other)
{
    const struct host *host = &search->setup->host;
    text_fit(search->other, sizeof search->other, "%s", other ? other : "");
    return *search->other && !host_is_same_folder(host, search->home, other) &&
           move_have_same_signer(host, search->home, other);
}

/* Returns whether a boot might start the node of this agent. Of a container or a command, that is
 * not known. */
static bool might_start_at_boot(const struct host *host, const char *config,
                                const struct settings *settings)
{
    char service[SETTINGS_SERVICE_MAX], unit[BUS_UNIT_NAME_MAX];
    const struct runtime_driver *driver = runtime_driver(settings);
    const char *named = settings_text(settings, SETTING_SYSTEMD_UNIT);
    if (!settings_service(config, service) ||
        is_enabled(host, text_fit(unit, sizeof unit, "%s.service", service)))
        return true;
    if (driver->keeper == KEEPER_UNIT && named && bus_unit_name(named, unit))
        return is_enabled(host, unit);
    return !driver->is_parent;
}

/* An agent that exists already is not held up by one that is switched off, so that the operator can
 * choose between two that an earlier release has set up. */
static bool has_other_agent_key(const struct settings *settings, const void *context)
{
    struct copy_search *search = *(struct copy_search *const *)context;
    const struct setup *setup = search->setup;
    return !host_is_same_folder(&setup->host, search->config, setup->config) &&
           has_copy_of_key(search, settings_text(settings, SETTING_PROCESS_HOME)) &&
           (search->is_new_agent || might_start_at_boot(&setup->host, search->config, settings));
}

/* Searches the agents next to this configuration, and the installed ones. */
static bool find_agent_with_key(struct copy_search *search)
{
    struct setup *setup = search->setup;
    char installed[HOST_PATH_MAX], advice[SETUP_ADVICE_MAX];
    (void)settings_installed(installed);
    if (!instances_search(&setup->host, setup->config, has_other_agent_key, &search,
                          search->config) &&
        !instances_search(&setup->host, installed, has_other_agent_key, &search, search->config))
        return false;
    if (search->is_new_agent)
        setup_add_line(
            setup->notes, "if that node is moving here, %s",
            setup_advise_move(setup, search->config, search->other, search->home, advice));
    (void)fault_set(&setup->obstacle,
                    "the agent of %.80s has the same validator key in %.100s, and a boot could "
                    "start both nodes: keep the key in only one of the homes",
                    search->config, search->other);
    return true;
}

static bool find_unit_with_key(struct copy_search *search)
{
    struct setup *setup = search->setup;
    const char *own = settings_text(setup->after, SETTING_SYSTEMD_UNIT);
    for (uint32_t i = 0; i < setup->nodes.count; i++) {
        const struct host_node *node = &setup->nodes.list[i];
        if (!*node->unit || (own && unit_matches_name(own, node->unit)) ||
            !is_enabled(&setup->host, node->unit) ||
            handover_read_bar(&setup->host, node->unit) != TAKEOVER_UNBARRED ||
            !has_copy_of_key(search, node->home))
            continue;
        (void)fault_set(&setup->obstacle,
                        "a boot would start %.60s with the same validator key in %.100s: run "
                        "`systemctl disable %.60s`, or keep the key in only one of the homes",
                        node->unit, node->home, node->unit);
        return true;
    }
    return false;
}

/* Looks for a stopped node with the validator's key. Sets *is_second_agent if this set-up would add
 * an agent to one that has the key. */
static bool find_copy_of_key(struct setup *setup, bool *is_second_agent)
{
    struct copy_search search = {
        .setup = setup, .home = get_own_home(setup), .is_new_agent = !setup->same_node};
    if (place_home(setup->after)) /* The options can describe a node that was not found. */
        search.home = place_home(setup->after);
    if (!search.home || !*search.home || setup->role.kind == FOUND_FOLLOWER)
        return false;
    bool has_agent = find_agent_with_key(&search);
    *is_second_agent = has_agent && search.is_new_agent;
    return has_agent || find_unit_with_key(&search);
}

/* --- what is not setup's own --- */

/* Looks for a drop-in of the operator's that has the name of an old unit's bar. */
static bool find_operators_dropin(struct setup *setup)
{
    char path[HOST_PATH_MAX], renamed[HOST_PATH_MAX], line[SHELL_TEXT_MAX];
    json_auto_t *units = list_old_units(setup);
    for (size_t i = 0; i < json_array_size(units); i++) {
        const char *unit = in_list(units, i);
        if (!handover_has_operators_lines(&setup->host, unit) ||
            handover_read_bar(&setup->host, unit) != TAKEOVER_UNBARRED)
            continue;
        handover_name_bar(unit, path);
        text_fit(renamed, sizeof renamed, "%.*s-own.conf", (int)(strrchr(path, '.') - path), path);
        const struct shell_line move = SHELL_LINE("mv", "-n", path, renamed);
        (void)fault_set(&setup->obstacle,
                        "a drop-in of yours has the name that the take-over needs: `%.270s` "
                        "renames it",
                        shell_write_line(&move, line));
        return true;
    }
    return false;
}

/* Looks for a further program of the script that the take-over would end. That can be a signer,
 * without which the validator stays down. */
static bool find_sidecar_of_script(struct setup *setup)
{
    const struct host_node *node = setup->node;
    if (!node || !node->pid || node->by_agent || node->keeper != KEEPER_PROCESS ||
        !runtime_driver(setup->after)->is_parent)
        return false;
    const struct node_script script = node_unit_find_script(&setup->host, node->pid);
    if (script.sidecar_pid != 0)
        (void)fault_set(
            &setup->obstacle,
            "the node's script %.80s (pid %ld) also runs %.60s (pid %ld), which might "
            "end with it: start that elsewhere, or end the script and the node yourself",
            script.name, script.pid, script.sidecar, script.sidecar_pid);
    return script.sidecar_pid != 0;
}

/* Checks that the service's files replace none of the operator's, and give the agent's user control
 * of all units only after a confirmation. */
static bool check_service_files(struct setup *setup, struct fault *fault)
{
    struct service_file files[SERVICE_FILES];
    const char *replaced = NULL;
    if (!setup->service)
        return true;
    struct service_plan plan = setup_plan_service(setup);
    json_auto_t *later_notes = json_array();
    plan.notes = later_notes;
    service_build_files(&plan, files);
    bool grants_all = service_newly_grants_all_units(&setup->host, &files[SERVICE_POLKIT_PKLA]);
    for (int i = 0; i < SERVICE_FILES; i++) {
        if (service_replaces_operators_file(&plan, &files[i]))
            replaced = files[i].path;
        free(files[i].text);
    }
    if (replaced)
        return fault_set(fault,
                         "%.200s is yours, and setup needs that name: rename it within its folder, "
                         "and repeat this; nothing was written",
                         replaced);
    if (grants_all && !setup->allows_all_units)
        setup_ask_all_units(setup);
    return !grants_all || setup->allows_all_units ||
           fault_set(fault,
                     "polkit on this host cannot tell units apart, so the user %.64s would get "
                     "control of all of them, which amounts to root: let the agent run the node "
                     "with `--runtime process`, or confirm with `--allow-all-units`; nothing was "
                     "written",
                     setup->user.name);
}

/* --- services that would stop --- */

/* Looks for running services that systemd would stop with the node's old units. The agent's own is
 * started afterwards. */
static void find_dependants(struct setup *setup)
{
    char names[HOST_PATH_MAX], agent[HOST_WORD_MAX];
    if (!host_has_systemd(&setup->host) || !runtime_driver(setup->after)->is_parent)
        return;
    json_t *units = list_old_units(setup);
    json_t *running = systemctl_list_dependants(units);
    text_fit(agent, sizeof agent, "%s.service", setup->service_name);
    (void)json_array_remove(running, words_find_word(running, agent));
    for (size_t i = 0; i < json_array_size(running); i++)
        setup_add_line(setup->notes, "%s runs, and would stop with the node's old unit",
                       in_list(running, i));
    if (json_array_size(running) > 0 && words_join(running, names, sizeof names) &&
        strlen(names) <= NAMES_MAX)
        (void)fault_set(&setup->obstacle,
                        "other services would stop with the node's old unit: run `systemctl stop "
                        "%.130s`, and start them again after the take-over; one with BindsTo= for "
                        "that unit has to lose that line",
                        names);
    else if (json_array_size(running) > 0)
        (void)fault_set(&setup->obstacle,
                        "%zu other services would stop with the node's old unit: stop them for the "
                        "time of the take-over",
                        json_array_size(running));
    json_decref(running);
    json_decref(units);
}

/* --- jobs that use the old unit --- */

/* Returns whether the operator accepts the jobs, by --yes or in a terminal. A dry run assumes a yes
 * from a person who could be asked. */
static bool ask_to_accept_jobs(const struct setup *setup, const json_t *jobs)
{
    if (setup->accepts_jobs)
        return true;
    if (!setup->starts || setup->json || !prompt_has_terminal())
        return false;
    if (setup->dry_run)
        return true;
    for (size_t i = 0; i < json_array_size(jobs); i++)
        printf("warning: %s\n", in_list(jobs, i));
    (void)fflush(stdout);
    return prompt_ask_to_continue();
}

/* Looks for jobs that stop or start a unit which the take-over is going to bar. A job that ignores
 * the refused stop would go on to move the data of a running node. */
static void find_jobs_of_old_units(struct setup *setup)
{
    json_auto_t *units = list_old_units(setup);
    json_auto_t *jobs = json_array();
    for (size_t i = 0; i < json_array_size(units); i++)
        if (handover_read_bar(&setup->host, in_list(units, i)) != TAKEOVER_WHOLLY_BARRED)
            jobs_note_users_of_unit(&setup->host, in_list(units, i), jobs);
    for (size_t i = 0; i < json_array_size(jobs); i++)
        setup_add_line(setup->notes, "warning: %s", in_list(jobs, i));
    if (json_array_size(jobs) > 0 && !ask_to_accept_jobs(setup, jobs))
        (void)fault_set(&setup->obstacle,
                        "a job stops or starts the node's old unit: let it use the agent's pause "
                        "and unpause instead, turn it off, or pass --yes");
}

/* --- all of them --- */

static bool check_unit_lasts(struct setup *setup, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(setup->after);
    const char *unit = settings_text(setup->after, SETTING_SYSTEMD_UNIT);
    if (driver->is_parent && setup->node && unit_is_transient(&setup->host, setup->node->unit))
        setup_add_line(setup->notes,
                       "%s is transient, and is gone after its stop, so the node has no unit to go "
                       "back to",
                       setup->node->unit);
    return driver->keeper != KEEPER_UNIT || !unit || !unit_is_transient(&setup->host, unit) ||
           fault_set(
               fault,
               "%.100s is transient, so the agent could stop the node and never start it "
               "again: give the node a unit file, or let the agent run it with `stagger setup "
               "--runtime process`",
               unit);
}

bool setup_check_obstacles(struct setup *setup, struct fault *fault)
{
    bool is_second_agent = false;
    if (!check_unit_lasts(setup, fault) || !check_service_files(setup, fault))
        return false;
    const size_t first_note = json_array_size(setup->notes);
    setup->is_start_harmful = find_key_in_use(setup) || find_copy_of_key(setup, &is_second_agent) ||
                              find_operators_dropin(setup) || find_sidecar_of_script(setup);
    if (!setup->is_start_harmful)
        find_dependants(setup);
    if (!*setup->obstacle.text)
        find_jobs_of_old_units(setup);
    if (!*setup->obstacle.text)
        return true;
    if (!setup->starts && !is_second_agent) {
        setup_add_line(setup->notes, "warning: do not start this agent yet, since %s",
                       setup->obstacle.text);
        return true;
    }
    (void)fflush(stdout);
    for (size_t i = first_note; i < json_array_size(setup->notes); i++)
        stderr_say(SETUP, "note: %s", in_list(setup->notes, i));
    return fault_set(fault, "nothing was changed, since %.350s", setup->obstacle.text);
}
