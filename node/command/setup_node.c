/* Gathers the facts by which home_decide() chooses the node of `stagger setup` and its
 * configuration, and carries out the answer. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "node/base/shell.h"
#include "node/base/stderr.h"
#include "node/command/setup.h"
#include "node/setup/access.h"
#include "node/setup/instances.h"
#include "proto/base/shown.h"
#include "proto/base/url_secret.h"

static const char *get_home(const struct settings *settings)
{
    return settings_text(settings, SETTING_PROCESS_HOME);
}

/* Returns whether a configuration, which can be nullptr, says which node it is for. */
static bool names_node(const struct settings *settings)
{
    if (!settings)
        return false;
    const struct runtime_driver *driver = runtime_driver(settings);
    return get_home(settings) ||
           settings_given(settings,
                          driver->names_node ? driver->settings[0].setting : SETTING_CHAIN_NODE);
}

static bool has_url(const struct setup *setup)
{
    return !settings_is_default(setup->given, SETTING_CHAIN_NODE);
}

/* --- the node that the operator names --- */

static struct host_node *find_node_by_home(struct setup *setup, const char *home)
{
    for (uint32_t i = 0; i < setup->nodes.count; i++)
        if (host_is_same_folder(&setup->host, setup->nodes.list[i].home, home))
            return &setup->nodes.list[i];
    return nullptr;
}

bool setup_select_named_home(struct setup *setup, struct fault *fault)
{
    char home[HOST_PATH_MAX], path[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    const bool is_relative = *setup->node_home != '/' && setup->host.root_fd < 0;
    if (is_relative && getcwd(path, sizeof path)) /* The agent starts in a different folder. */
        text_fit(home, sizeof home, "%s/%s", path, setup->node_home);
    else
        text_fit(home, sizeof home, "%s", setup->node_home);
    for (size_t length = strlen(home); length > 1 && home[length - 1] == '/';)
        home[--length] = '\0';
    setup->node = find_node_by_home(setup, home);
    if (!setup->node && host_read_node_at_home(&setup->host, home, &setup->named))
        setup->node = &setup->named;
    if (setup->node)
        return true;
    host_resolve_path(&setup->host, home, path);
    if (geteuid() != 0 && access(path, R_OK | X_OK) != 0 && errno == EACCES)
        return fault_set(fault,
                         "--node-home: %.200s: this user cannot read it: `sudo stagger setup "
                         "--node-home %.200s`",
                         home, shell_quote_word(home, word));
    return fault_set(fault, "%.200s is not the home of a node: %s; --node-home DIR names one", home,
                     host_has_path(&setup->host, home) ? "it has no config/config.toml"
                                                       : "there is no such folder");
}

static bool is_named_by_option(const struct setup *setup, const struct host_node *node)
{
    const char *unit = settings_text(setup->given, SETTING_SYSTEMD_UNIT);
    const char *container = settings_text(setup->given, SETTING_DOCKER_CONTAINER);
    const char *home = get_home(setup->given);
    if (unit && *node->unit && unit_matches_name(unit, node->unit))
        return true;
    return (container && strcmp(container, node->container) == 0) ||
           (home && strcmp(home, node->home) == 0);
}

static bool has_given_url(const struct setup *setup, const struct host_node *node)
{
    return has_url(setup) && *node->rpc &&
           network_is_same_url(settings_text(setup->given, SETTING_CHAIN_NODE), node->rpc);
}

static bool lacks_agent(const struct setup *setup, const struct host_node *node)
{
    char config[HOST_PATH_MAX];
    return !instances_find_config(&setup->host, setup->config, node, config);
}

static bool is_configured_node(const struct setup *setup, const struct host_node *node)
{
    return instances_config_matches_node(&setup->host, setup->before, node);
}

/* Returns the node of the host that passes the test, or nullptr unless there is exactly one. */
static struct host_node *find_only_node(struct setup *setup,
                                        bool (*passes)(const struct setup *,
                                                       const struct host_node *))
{
    struct host_node *found = nullptr;
    for (uint32_t i = 0; i < setup->nodes.count; i++) {
        if (!passes(setup, &setup->nodes.list[i]))
            continue;
        if (found)
            return nullptr;
        found = &setup->nodes.list[i];
    }
    return found;
}

/* Sets `setup->node` if an option names a home, a unit or a container. A --process-home that
 * differs from the configured one counts as --node-home. */
static bool select_named_node(struct setup *setup, struct fault *fault)
{
    const char *old = setup->before ? get_home(setup->before) : nullptr;
    const char *given = get_home(setup->given);
    if (given && setup->node_home && old && !host_is_same_folder(&setup->host, given, old) &&
        !host_is_same_folder(&setup->host, given, setup->node_home))
        return fault_set(fault, "--node-home and --process-home name different homes");
    if (!setup->node_home && old && given && strcmp(old, given) != 0)
        setup->node_home = given;
    if (setup->node_home)
        return setup_select_named_home(setup, fault);
    setup->node = find_only_node(setup, is_named_by_option);
    return true;
}

/* Finds the node for a new agent: the one with the given RPC, the only one, the only one without an
 * agent, or the operator's pick. With --node URL, `setup->node` can stay nullptr. */
static bool search_node(struct setup *setup, struct fault *fault)
{
    setup->node =
        setup->nodes.count == 1 ? setup->nodes.list : find_only_node(setup, has_given_url);
    if (!setup->node)
        setup->node = find_only_node(setup, lacks_agent);
    if (!setup->node && setup->nodes.count > 1)
        return setup_ask_node(setup, fault);
    if (setup->node || has_url(setup))
        return true;
    return fault_set(fault, "%s name it with --node-home DIR, or its RPC with --node URL",
                     geteuid() == 0 /* Most homes are readable only by their owner. */
                         ? "no node was found;"
                         : "this user can see no node here: `sudo stagger setup`, or");
}

/* --- the configuration --- */

static bool has_moved_to_node(const struct settings *settings, const void *context)
{
    const struct setup *setup = context;
    const struct move_keys keys = move_find_keys(&setup->host, settings, setup->node->home, false);
    return keys.is_in_new_home && !keys.is_in_old_home;
}

static bool has_unit_of_node(const struct settings *settings, const void *node)
{
    return runtime_driver(settings)->names_node && answers_match_node(settings, node);
}

static bool switch_to_chosen_config(struct setup *setup, struct fault *fault)
{
    setup->config = setup->chosen;
    settings_destroy(&setup->before);
    return setup_read_config(setup, fault);
}

bool setup_select_config(struct setup *setup, struct fault *fault)
{
    const struct host *host = &setup->host;
    if (setup->config_is_named || !setup->node ||
        (setup->before && is_configured_node(setup, setup->node)))
        return true;
    const bool is_found =
        instances_find_config(host, setup->config, setup->node, setup->chosen) ||
        instances_search(host, setup->config, has_moved_to_node, setup, setup->chosen) ||
        instances_search(host, setup->config, has_unit_of_node, setup->node, setup->chosen);
    return !is_found || switch_to_chosen_config(setup, fault);
}

/* --- the facts --- */

/* Returns the node that the configured unit or container runs in a different home, or nullptr. */
static const struct host_node *find_unit_elsewhere(const struct setup *setup)
{
    for (uint32_t i = 0; i < setup->nodes.count; i++)
        if (has_unit_of_node(setup->before, &setup->nodes.list[i]) &&
            !is_configured_node(setup, &setup->nodes.list[i]))
            return &setup->nodes.list[i];
    return nullptr;
}

/* Returns whether the named node is not the configured one. A configuration without a home accepts
 * a node, unless it has a different one on this host or at its address. */
static bool is_other_node_named(struct setup *setup)
{
    if (!setup->node || is_configured_node(setup, setup->node))
        return false;
    if (get_home(setup->before) || find_only_node(setup, is_configured_node))
        return true;
    struct network present;
    network_query_chain(settings_text(setup->before, SETTING_CHAIN_NODE), true, &present);
    return move_is_stranger_to_home(&setup->host, setup->node->home, &present, true);
}

static bool is_home_missed(const struct setup *setup)
{
    const char *home = get_home(setup->before);
    const bool has_new_driver = !settings_is_default(setup->given, SETTING_RUNTIME_DRIVER);
    if (!home || !move_is_home_gone(&setup->host, home))
        return false;
    if (runtime_driver(setup->before)->is_parent)
        return !has_new_driver || runtime_driver(setup->given)->is_parent;
    return find_unit_elsewhere(setup) != nullptr;
}

static struct home_facts gather_facts(struct setup *setup)
{
    struct home_facts facts = {};
    if (!names_node(setup->before))
        return facts;
    const char *home = get_home(setup->before);
    facts.is[HOME_IS_CONFIGURED] = true;
    facts.is[HOME_IS_MISSED] = is_home_missed(setup);
    facts.is[HOME_FILE_IS_NAMED] = setup->config_is_named;
    facts.is[HOME_OTHER_IS_NAMED] = is_other_node_named(setup);
    if (!home || !facts.is[HOME_OTHER_IS_NAMED])
        return facts;
    const bool is_meant = setup->config_is_named || get_home(setup->given);
    const struct move_keys keys =
        move_find_keys(&setup->host, setup->before, setup->node->home, is_meant);
    facts.is[HOME_STILL_HAS_KEY] = keys.is_in_old_home;
    facts.is[HOME_STILL_RUNS] = move_does_node_run_in(&setup->host, &setup->nodes, home);
    facts.is[HOME_OTHER_BY_HOME] = setup->node_home != nullptr;
    facts.is[HOME_OTHER_HAS_KEY] = keys.is_in_new_home;
    facts.is[HOME_OTHER_HAS_UNIT] = has_unit_of_node(setup->before, setup->node);
    return facts;
}

/* --- the answer --- */

/* Gives a node that was read from its home alone the configured unit or container. Only root's
 * configuration proves a unit, since `setup` opens that unit's journal to the agent's user. */
static void recall_supervisor(struct setup *setup)
{
    struct host_node *node = &setup->named;
    const enum runtime_keeper keeper = runtime_driver(setup->before)->keeper;
    const char *unit = settings_text(setup->before, SETTING_SYSTEMD_UNIT);
    const char *container = settings_text(setup->before, SETTING_DOCKER_CONTAINER);
    const bool is_trusted = access_find_controller(&setup->host, setup->config).uid == 0;
    if (keeper == KEEPER_UNIT && unit && is_trusted)
        text_fit(node->unit, sizeof node->unit, "%s%s", unit,
                 strstr(unit, ".service") ? "" : ".service");
    if (keeper == KEEPER_CONTAINER && container)
        text_fit(node->container, sizeof node->container, "%s", container);
    if (*node->unit || *node->container)
        node->keeper = keeper;
}

/* Returns the node of this host whose node key answers at the configured address, or nullptr. */
static struct host_node *find_node_by_answer(struct setup *setup)
{
    struct network answer = {};
    if (setup->nodes.count > 0)
        network_query_chain(settings_text(setup->before, SETTING_CHAIN_NODE), true, &answer);
    for (uint32_t i = 0; *answer.node_id && i < setup->nodes.count; i++) {
        const char *home = setup->nodes.list[i].home;
        if (move_has_node_id(&setup->host, home) &&
            !move_is_stranger_to_home(&setup->host, home, &answer, true))
            return &setup->nodes.list[i];
    }
    return nullptr;
}

/* Sets `setup->node` to the configured node, whether or not the search has seen it. It is nullptr
 * if only the node's address is known. */
static void keep_node(struct setup *setup)
{
    const char *home = get_home(setup->before);
    const struct host_node *elsewhere = find_unit_elsewhere(setup);
    if (elsewhere)
        setup_add_line(setup->notes, "warning: %s has the home %s, but this agent has %s",
                       *elsewhere->container ? elsewhere->container : elsewhere->unit,
                       elsewhere->home, home);
    if (setup->node_home || (setup->node && !home))
        return;
    struct host_node *node = home ? find_node_by_home(setup, home) : nullptr;
    if (!node)
        node = find_only_node(setup, is_configured_node);
    if (node && home && *node->home) /* The search can have come by way of a link. */
        text_fit(node->home, sizeof node->home, "%s", home);
    if (!node && (home || runtime_driver(setup->before)->names_node)) {
        node = &setup->named;
        (void)host_read_node_at_home(&setup->host, home ? home : "", node);
    }
    setup->node = node ? node : find_node_by_answer(setup);
}

/* Adds a note with what would let the configured agent follow, if the other node might be its own.
 * `next` is the new agent's configuration. */
static void note_possible_move(struct setup *setup, const char *next)
{
    const char *home = get_home(setup->before);
    char advice[SETUP_ADVICE_MAX];
    if (!home || !*setup->node->home ||
        !(setup->facts.is[HOME_OTHER_HAS_KEY] || move_is_home_gone(&setup->host, home)))
        return;
    setup_add_line(setup->notes,
                   "this is a second agent. If the node of %s is moving here, remove %s, and %s",
                   setup->config, next,
                   setup_advise_move(setup, setup->config, home, setup->node->home, advice));
}

static bool add_agent(struct setup *setup, struct fault *fault)
{
    char next[HOST_PATH_MAX];
    instances_choose_config_path(&setup->host, setup->config, setup->node, next);
    note_possible_move(setup, next);
    memcpy(setup->chosen, next, sizeof next);
    setup->facts = (struct home_facts){};
    return switch_to_chosen_config(setup, fault);
}

/* Writes `stagger setup --node-home HOME` for the present configuration, and returns it. */
static const char *format_follow_command(const struct setup *setup, const char *home,
                                         char line[SHELL_TEXT_MAX])
{
    const struct shell_line command =
        setup->config_is_named || setup->config == setup->chosen
            ? SHELL_LINE("stagger", "setup", "--config", setup->config, "--node-home", home)
            : SHELL_LINE("stagger", "setup", "--node-home", home);
    return shell_write_line(&command, line);
}

static bool refuse_choice(struct setup *setup, enum home_answer answer, struct fault *fault)
{
    char text[SETUP_ADVICE_MAX];
    const char *home = get_home(setup->before);
    if (answer == HOME_REFUSE_MISSED)
        return fault_set(
            fault,
            "the node's home %.200s is gone: mount its disk, or name its new place with `%s`", home,
            format_follow_command(setup, "DIR", text));
    if (answer == HOME_REFUSE_RUNNING)
        return fault_set(fault, "a node still runs in %.200s: stop it, and repeat this", home);
    if (answer == HOME_REFUSE_UNNAMED)
        return fault_set(fault, "the node has moved from %.200s: `%s` follows it", home,
                         format_follow_command(setup, setup->node->home, text));
    if (home && *setup->node->home)
        stderr_say(SETUP, "note: if this agent's node is moving, %s",
                   setup_advise_move(setup, setup->config, home, setup->node->home, text));
    return fault_set(
        fault, "%.100s is for the node %s %.150s, and keeps it; %s", setup->config,
        home ? "in" : "at", home ? home : settings_text(setup->before, SETTING_CHAIN_NODE),
        answer == HOME_REFUSE_UNIT ? "a further agent needs a unit or container of its own"
                                   : "without --config, a different node gets an agent of its own");
}

bool setup_choose_node(struct setup *setup, struct fault *fault)
{
    if (!select_named_node(setup, fault) ||
        (!setup->node && !names_node(setup->before) && !search_node(setup, fault))) {
        setup_print_search_notes(setup);
        return false;
    }
    if (!setup_select_config(setup, fault))
        return false;
    setup->facts = gather_facts(setup);
    const enum home_answer answer = home_decide(&setup->facts);
    if (answer == HOME_FILL)
        return true;
    if (answer == HOME_ADD_AGENT)
        return add_agent(setup, fault);
    if (answer != HOME_KEEP && answer != HOME_FOLLOW)
        return refuse_choice(setup, answer, fault);
    if (answer == HOME_KEEP)
        keep_node(setup);
    recall_supervisor(setup);
    return setup_follow_home(setup, fault);
}

/* --- the address --- */

/* Returns whether the node in `setup->network` is not the configured one. The home's node key shows
 * that. A new address is also compared with the old one, and with what the agent remembers. */
static bool does_stranger_answer(const struct setup *setup)
{
    const char *old_url = settings_text(setup->before, SETTING_CHAIN_NODE);
    const char *home = setup->node ? setup->node->home : "";
    const bool is_new_url =
        has_url(setup) &&
        !network_is_same_url(old_url, settings_text(setup->given, SETTING_CHAIN_NODE));
    if (move_is_stranger_to_home(&setup->host, home, &setup->network, is_new_url))
        return true;
    if (!is_new_url || move_has_node_id(&setup->host, home))
        return false;
    struct network old;
    network_query_chain(old_url, true, &old);
    if (old.answers && !*old.obstacle)
        return strcmp(old.node_id, setup->network.node_id) != 0;
    return move_is_stranger_to_agent(&setup->host, setup->before, &setup->network);
}

bool setup_check_address(struct setup *setup, const char *url, struct fault *fault)
{
    if (!setup->facts.is[HOME_IS_CONFIGURED] || !setup->network.answers ||
        !does_stranger_answer(setup))
        return true;
    setup->facts.is[HOME_STRANGER_AT_URL] = has_url(setup);
    if (home_decide(&setup->facts) == HOME_REFUSE_STRANGER)
        return fault_set(fault,
                         "--node: a different node answers at %.150s, and %.100s keeps its own; "
                         "`stagger setup --node-home DIR` gives a different node an agent",
                         url_copy_shown(url).text, setup->config);
    setup_add_line(setup->notes, "warning: a different node answers at %s: give each its own port",
                   url);
    setup->network = (struct network){.why = "a different node has its address"};
    return true;
}
