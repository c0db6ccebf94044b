/* `stagger setup`: finds the node on this host, and creates a configuration with which the agent
 * can start. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/json_value.h"
#include "node/base/shell.h"
#include "node/command/commands.h"
#include "node/command/setup.h"
#include "node/driver/container.h"
#include "node/home/node_user.h"
#include "node/settings/limits.h"
#include "node/setup/access.h"
#include "node/setup/instances.h"
#include "node/setup/auto_updates.h"
#include "node/setup/jobs.h"
#include "node/setup/program.h"
#include "node/setup/protect.h"
#include "node/upgrade/versions.h"
#include "proto/base/node_config.h"
#include "proto/base/shown.h"

#define FIRST_REGULAR_UID 1000

/* --- the configuration --- */

bool setup_read_config(struct setup *setup, struct fault *fault)
{
    setup->before = conf_read(&setup->host, setup->config, &setup->missing, fault);
    if (setup->before || setup->missing)
        return true;
    const struct fault why = *fault;
    return fault_set(fault, "%.300s. Correct it, or move the file away; nothing was written",
                     why.text);
}

/* Adds a note for each other node on this host that has no agent. */
static void note_nodes_without_agent(struct setup *setup)
{
    char config[HOST_PATH_MAX], home[SHELL_TEXT_MAX];
    for (uint32_t i = 0; i < setup->nodes.count; i++) {
        const struct host_node *node = &setup->nodes.list[i];
        if (node != setup->node && *node->home && !move_is_home_gone(&setup->host, node->home) &&
            !instances_find_config(&setup->host, setup->config, node, config))
            setup_add_line(setup->notes,
                           "%s in %s is a second node on this host, and has no agent yet: `stagger "
                           "setup --node-home %s`",
                           *node->name ? node->name : "a node", text_brief(node->home).text,
                           shell_quote_word(node->home, home));
    }
}

/* Adds a note with the command that exports a key, if the node's home has a keyring, which stagger
 * cannot read. The binary belongs to the node's user, so that user runs it. */
static void note_keyring_export(struct setup *setup)
{
    static const char *const kinds[] = {"file", "test", "os"};
    char path[HOST_PATH_MAX], home[SHELL_TEXT_MAX], user[SHELL_TEXT_MAX];
    const char *owner = setup->node ? setup->node->user : "";
    bool is_other = *owner && strcmp(owner, "root") != 0;
    for (size_t i = 0; setup->node && *setup->node->home && i < sizeof kinds / sizeof *kinds; i++) {
        snprintf(path, sizeof path, "%.4000s/keyring-%s", setup->node->home, kinds[i]);
        if (host_has_path(&setup->host, path))
            setup_add_line(
                setup->notes,
                "the node's keyring has keys: `%s%s%s%s keys export NAME --unarmored-hex --unsafe "
                "--keyring-backend %s --home %s` prints one for --import",
                is_other ? "sudo -u " : "", is_other ? shell_quote_word(owner, user) : "",
                is_other ? " " : "", *setup->node->name ? setup->node->name : "BINARY", kinds[i],
                shell_quote_word(setup->node->home, home));
    }
}

/* Adds a note if the new settings have no runtime.driver, so that the agent cannot stop and start
 * the node: either no way was found, or the operator did not want it. */
static void note_missing_driver(struct setup *setup)
{
    const struct answers found = {.node = setup->node, .given = setup->given};
    if (!setup->node || !settings_is_default(setup->given, SETTING_RUNTIME_DRIVER) ||
        runtime_driver(setup->after)->starts)
        return;
    if (setup->role.kind == FOUND_FOLLOWER)
        setup_add_line(setup->notes, "the agent only watches this node: --runtime sets what stops "
                                     "and starts it");
    else if (answers_choose_driver(&found)->starts)
        setup_add_line(
            setup->notes,
            "the agent takes this validator out of the set for your maintenance, but does "
            "not stop the node: `stagger setup --runtime %s` lets it do that too",
            answers_choose_driver(&found)->name);
    else if (!setup->same_node)
        setup_add_line(
            setup->notes,
            "nothing was found that can stop and start this node, so the agent only takes the "
            "validator out of the set for your maintenance; set what does with --runtime");
}

/* Adds a note for each automatic job of the host that restarts the node or reboots without
 * coordinating with the other validators. Each note has the command that prevents it. */
static void note_uncoordinated_restarts(struct setup *setup)
{
    char stem[HOST_WORD_MAX], word[SHELL_TEXT_MAX];
    const struct runtime_driver *driver = runtime_driver(setup->after);
    for (const struct auto_updater *one = auto_updaters; one->description; one++)
        if (one->is_enabled(&setup->host) &&
            (!one->affects_only_containers || driver->keeper == KEEPER_CONTAINER))
            setup_add_line(setup->notes,
                           "%s, even when it is not this validator's turn: `%s` prevents that%s",
                           one->description, one->disable_command, one->alternative);
    jobs_note_restarts(&setup->host, setup->node, setup->notes);
    if (driver->is_parent || !setup->node)
        return;
    shell_quote_word(setup->node->unit, word);
    if (auto_updates_find_runtime_limit(&setup->host, setup->node->unit, stem))
        setup_add_line(setup->notes,
                       "%s stops the node after %s (RuntimeMaxSec), even when it is not this "
                       "validator's turn: `sudo mkdir -p /etc/systemd/system/%s.d && printf "
                       "'[Service]\\nRuntimeMaxSec=infinity\\n' | sudo tee "
                       "/etc/systemd/system/%s.d/zz-stagger.conf && sudo systemctl daemon-reload` "
                       "prevents that",
                       setup->node->unit, stem, word, word);
    if (auto_updates_needrestart_applies(&setup->host, setup->node->unit, stem))
        setup_add_line(
            setup->notes,
            "needrestart restarts %s after updates, even when it is not this validator's "
            "turn: `echo '$nrconf{override_rc}{qr(^%s)} = 0;' | sudo tee "
            "/etc/needrestart/conf.d/stagger.conf` prevents that",
            setup->node->unit, stem);
}

/* Returns whether the agent's user can read what the node's unit logs. Only a user that is not a
 * system user has a journal of its own. */
static bool can_read_node_journal(const struct setup *setup)
{
    static const char *const groups[] = {"systemd-journal", "adm", "wheel"};
    const struct host_user *user = &setup->user;
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++)
        if (host_is_in_group(&setup->host, user->name, groups[i]))
            return true;
    return strcmp(user->name, "root") == 0 ||
           (setup->node && strcmp(user->name, setup->node->user) == 0 && !setup->user_is_missing &&
            user->uid >= FIRST_REGULAR_UID);
}

/* Adds a note on how to let an agent without a service read the node's journal, if it needs that. A
 * service gets a socket (journal_socket.h). The group can read the logs of all units. */
static void note_unreadable_journal(struct setup *setup)
{
    char user[SHELL_TEXT_MAX];
    if (!setup->service && runtime_driver(setup->after)->keeper == KEEPER_UNIT &&
        !settings_text(setup->after, SETTING_PROCESS_LOG) && !can_read_node_journal(setup))
        setup_add_line(setup->notes,
                       "the agent cannot read the node's journal, so `stagger status` cannot quote "
                       "why the node is stuck. To let it read the logs of all units, run `usermod "
                       "-aG systemd-journal %s` and restart the agent",
                       shell_quote_word(setup->user.name, user));
}

/* Checks that the agent could switch this node's version at a height. */
static bool check_node_can_switch(const struct setup *setup, struct fault *fault)
{
    bool uses_link = versions_get_kind(setup->after) == VERSIONS_IN_TREE;
    if (uses_link && !strstr(setup->node->program, "/cosmovisor/"))
        return fault_set(fault, "systemd.reinit is not set");
    return versions_check_settings(setup->after, fault);
}

/* Sets upgrade.at_height in the new settings of a node that can use it, unless cosmovisor runs that
 * node or an agent is configured for it already. Adds a note that says who installs upgrades. */
static bool propose_height_switch(struct setup *setup, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(setup->after);
    struct fault obstacle;
    if (!setup->node || setup->node->cosmovisor || !driver->starts || driver->keeps_tree ||
        settings_chain(setup->after)->plans_have_time ||
        !settings_is_default(setup->after, SETTING_UPGRADE_AT_HEIGHT))
        return true;
    if (!check_node_can_switch(setup, &obstacle)) {
        if (!setup->same_node)
            setup_add_line(setup->notes,
                           "at the height of an upgrade you install the new version yourself, "
                           "since %s; with that and upgrade.at_height = yes, the agent does",
                           obstacle.text);
        return true;
    }
    if (setup->same_node) { /* a person or a different tool does it on this host */
        setup_add_line(setup->notes, "the agent can install new versions at the height of an "
                                     "upgrade: `stagger setup --upgrade-at-height yes` lets it");
        return true;
    }
    setup_add_line(setup->notes, "the agent installs new versions at the height of an upgrade; if "
                                 "something else does that here: `stagger setup "
                                 "--upgrade-at-height no`");
    return settings_read_flag(setup->after, SETTING_UPGRADE_AT_HEIGHT, "yes", fault);
}

/* Sets process.user in the new settings if the node runs as root in a user's home. The agent cannot
 * see that for itself once the node and its unit are stopped. */
static bool keep_node_root(struct setup *setup, struct fault *fault)
{
    const struct host_node *node = setup->node;
    if (!node || !*node->home || !settings_is_default(setup->after, SETTING_PROCESS_USER) ||
        access_find_controller(&setup->host, node->home).uid == 0)
        return true;
    if (setup->host.root_fd < 0 && home_has_owners_node(node->home))
        return true;
    bool is_root = (*node->unit && node_is_root_in_unit(&setup->host, node->unit)) ||
                   (setup->host.root_fd < 0 && home_has_root_node(node->home));
    return !is_root || settings_read_flag(setup->after, SETTING_PROCESS_USER, "root", fault);
}

/* Builds the new settings and their text, lists how they differ from the old ones, and adds the
 * notes about them. */
static bool build_new_config(struct setup *setup, struct fault *fault)
{
    char key[65];
    key_choose_name(&setup->host, setup->keys, key);
    const struct answers answers = {.host = &setup->host,
                                    .node = setup->node,
                                    .network = &setup->network,
                                    .before = setup->before,
                                    .given = setup->given,
                                    .dir = setup->service ? setup->state : NULL,
                                    .keys_dir = setup->keys,
                                    .passphrase_file = setup->passphrase,
                                    .key = key,
                                    .expects_no_key = setup_expects_no_key(setup, key)};
    struct coord_policy unused;
    setup->after = answers_build_settings(&answers, fault);
    setup->text = setup->after && limits_policy(setup->after, &unused, fault) &&
                          propose_height_switch(setup, fault) && keep_node_root(setup, fault)
                      ? conf_format_settings(setup->after, setup->config, fault)
                      : NULL;
    if (!setup->text || !setup_check_binary(setup, fault))
        return false;
    conf_list_differences(setup->before_move ? setup->before_move : setup->before, setup->after,
                          setup->differences);
    note_missing_driver(setup);
    note_nodes_without_agent(setup);
    note_uncoordinated_restarts(setup);
    setup_note_sidecar(setup);
    setup->key_missing = setup_lacks_key(setup);
    setup_note_role(setup);
    if (setup->key_missing && !setup->import)
        note_keyring_export(setup);
    return true;
}

static bool listens_inside_container(const struct host_node *node)
{
    return node->keeper == KEEPER_CONTAINER && node->runs &&
           (strstr(node->listens, "//127.0.0.1:") || strstr(node->listens, "//localhost:"));
}

/* Fills `setup->network` from the node's RPC, or guesses the chain from its files, and sets
 * `setup->same_node`. Adds a note if the node has no RPC. A discovered RPC on a different chain
 * than the node's genesis is noted and ignored. Fails if --node is a different node's. */
static bool probe_node_rpc(struct setup *setup, struct fault *fault)
{
    const struct answers answers = {
        .node = setup->node, .before = setup->before, .given = setup->given};
    bool named;
    const char *url = answers_choose_rpc_url(&answers, &named);
    network_query_chain(url, named, &setup->network);
    if (!setup_check_address(setup, url, fault))
        return false;
    if (!setup->network.answers && setup->node)
        network_guess_chain_kind(&setup->host, setup->node, &setup->network);
    if (!*url && setup->node)
        setup_add_line(setup->notes, "the agent needs the node's RPC on this host: %s",
                       setup->node->keeper == KEEPER_CONTAINER
                           ? "publish the container's port 26657 (127.0.0.1:26657:26657)"
                           : "set laddr in [rpc] of its config.toml to tcp://127.0.0.1:26657");
    if (!setup->network.answers && setup->node && listens_inside_container(setup->node))
        setup_add_line(setup->notes,
                       "the node's RPC listens on its container's loopback, which a published port "
                       "does not reach: publish that port only as 127.0.0.1:26657:26657, set laddr "
                       "in [rpc] of its config.toml to tcp://0.0.0.0:26657, and restart the node");
    setup->same_node = answers_match_node(setup->before, setup->node);
    const char *id = setup->node ? setup->node->chain_id : "";
    if (!setup->network.answers || named || !*id || strcmp(id, setup->network.chain_id) == 0)
        return true;
    setup_add_line(
        setup->notes,
        "%s is on the chain %s, but the node's genesis.json says %s: it belongs to a different "
        "node",
        url, setup->network.chain_id, id);
    setup->network = (struct network){.answers = false};
    return true;
}

/* Makes `setup->config` an absolute path, by default that of the installed file. `whole` is its
 * storage. */
static bool resolve_config_path(struct setup *setup, char whole[HOST_PATH_MAX], struct fault *fault)
{
    char here[HOST_PATH_MAX];
    setup->config_is_named = setup->config != NULL;
    if (!setup->config) {
        (void)settings_installed(whole);
        setup->config = whole;
    }
    if (*setup->config == '/')
        return true;
    if (setup->root)
        return fault_set(fault, "--config: expected a whole path, as it is on the host in --root");
    if (!getcwd(here, sizeof here))
        return fault_set(fault, "--config: %s", strerror(errno));
    snprintf(whole, HOST_PATH_MAX, "%.2000s/%.2000s", here, setup->config);
    setup->config = whole;
    return true;
}

/* Warns if the node would stay down in a restarted container. */
static void note_unknown_start_command(struct setup *setup)
{
    const char *dir = settings_text(setup->after, SETTING_AGENT_DIR);
    char socket[HOST_PATH_MAX], agent_dir[HOST_PATH_MAX];
    struct fault why;
    host_resolve_path(&setup->host, settings_text(setup->after, SETTING_DOCKER_SOCKET), socket);
    host_resolve_path(&setup->host, dir ? dir : "", agent_dir);
    if (!container_check_start(setup->after, socket, dir ? agent_dir : NULL, &why))
        setup_add_line(setup->notes, "warning: the agent cannot restart the node: %s", why.text);
}

/* Prints the result, and carries out --start. Its steps follow the text, and are a part of the
 * JSON. */
static void finish_setup(struct setup *setup, struct fault *fault)
{
    if (!setup->json)
        setup_print_result(setup);
    if (setup->starts && setup_is_ready(setup)) {
        setup->status = setup_start(setup, fault);
    } else if (setup->starts) {
        setup->status = COMMAND_USAGE;
        (void)fflush(stdout);
        (void)fault_set(fault, "nothing was started, since the configuration is not complete yet");
    }
    if (setup->json)
        setup_print_result(setup);
}

/* Fails if the node's config.toml is too large to be read, since its address and its key's place
 * would be taken for the usual ones. */
static bool check_config_size(const struct setup *setup, struct fault *fault)
{
    char path[HOST_PATH_MAX], whole[HOST_PATH_MAX];
    struct stat about;
    if (!setup->node || !*setup->node->home)
        return true;
    text_fit(path, sizeof path, "%s/config/config.toml", setup->node->home);
    host_resolve_path(&setup->host, path, whole);
    return stat(whole, &about) != 0 || (size_t)about.st_size <= NODE_CONFIG_BYTES_MAX ||
           fault_set(fault, "%s is larger than the %d MB that stagger reads; shorten it",
                     text_brief(path).text, NODE_CONFIG_MB_MAX);
}

/* Finds the node, asks the questions, shows the configuration, writes and checks it unless this is
 * a dry run, and prints the result. */
static bool run_setup_steps(struct setup *setup, struct fault *fault)
{
    bool write = !setup->dry_run;
    if (!host_open(&setup->host, setup->root, fault))
        return fault_within(fault, "--root");
    if ((setup->starts && !setup_check_can_hand_over(setup, fault)) ||
        !setup_read_config(setup, fault))
        return false;
    host_find_nodes(&setup->host, settings_text(setup->given, SETTING_DOCKER_SOCKET),
                    &setup->nodes);
    setup_recall_units(setup);
    if (!setup_choose_node(setup, fault) || !setup_settle_unit(setup, fault) ||
        !check_config_size(setup, fault) || !probe_node_rpc(setup, fault))
        return false;
    setup_print_detected_node(setup);
    if (*setup->network.obstacle)
        return fault_set(fault, "%s", setup->network.obstacle);
    if (!setup_ask_settings(setup, fault))
        return false;
    setup_choose_paths(setup);
    setup_find_role(setup);
    if (!build_new_config(setup, fault) || !setup_choose_user(setup, fault))
        return false;
    if (!setup_check_obstacles(setup, fault)) {
        setup->status = setup->starts ? COMMAND_REFUSED : COMMAND_USAGE;
        return true;
    }
    if (!setup_ask_key(setup, fault))
        return false;
    if (setup->starts && (!setup_check_driver_can_change(setup, fault) ||
                          !setup_check_chain_can_spare(setup, fault))) {
        setup->status = COMMAND_REFUSED;
        return true;
    }
    note_unreadable_journal(setup);
    note_unknown_start_command(setup);
    setup_print_config(setup);
    if (setup->dry_run && !setup_rehearse_writing(setup, fault))
        return false;
    if (write && !setup_ask_to_write(setup, &write, fault))
        return false;
    if (write && !setup_write_files(setup, fault))
        return false;
    if (!setup_keep_compose_image(setup, write, fault))
        return false;
    if (write || setup->dry_run)
        setup_check_config(setup);
    if (!write)
        setup_preview_files(setup);
    else if (!setup->starts && setup->faults == 0)
        setup_load_witnesses(setup);
    finish_setup(setup, fault);
    return true;
}

/* Carries out --give-back, which writes no settings and asks nothing. */
static bool run_way_back(struct setup *setup, struct fault *fault)
{
    if (!host_open(&setup->host, setup->root, fault))
        return fault_within(fault, "--root");
    if (!setup_check_can_hand_over(setup, fault) || !setup_read_config(setup, fault))
        return false;
    host_find_nodes(&setup->host, settings_text(setup->given, SETTING_DOCKER_SOCKET),
                    &setup->nodes);
    setup_recall_units(setup);
    if (setup->node_home &&
        (!setup_select_named_home(setup, fault) || !setup_select_config(setup, fault)))
        return false;
    if (!setup->before ||
        (setup->node && !instances_config_matches_node(&setup->host, setup->before, setup->node)))
        return fault_set(fault, "--give-back: no agent has been set up for %.250s",
                         setup->node ? setup->node->home : setup->config);
    for (uint32_t i = 0; !setup->node && i < setup->nodes.count; i++)
        if (instances_config_matches_node(&setup->host, setup->before, &setup->nodes.list[i]))
            setup->node = &setup->nodes.list[i];
    setup_choose_paths(setup);
    setup->status = setup_give_back(setup, fault);
    if (setup->json)
        json_line(json_pack("{s:b,s:s,s:O,s:O}", "changed",
                            !setup->dry_run && json_array_size(setup->steps) > 0, "config",
                            setup->config, "steps", setup->steps, "notes", setup->notes),
                  stdout);
    return true;
}

/* Carries out --protect-config, which needs no node and asks nothing. */
static bool run_config_protection(struct setup *setup, struct fault *fault)
{
    if (geteuid() != 0)
        return fault_set(fault, "--protect-config: only root can do that; run this with sudo");
    if (setup->dry_run || setup->json)
        return fault_set(fault, "--protect-config goes with neither --dry-run nor --json");
    if (setup->starts || setup->gives_back)
        return fault_set(fault, "--protect-config goes with neither --start nor --give-back");
    if (!host_open(&setup->host, setup->root, fault))
        return fault_within(fault, "--root");
    bool good = protect_config(&setup->host, setup->config, setup->changes, fault);
    for (size_t i = 0; i < json_array_size(setup->changes); i++)
        print_line(stdout, "%s", in_list(setup->changes, i));
    if (good && json_array_size(setup->changes) == 0)
        print_line(stdout, "%s: only root can change it already", setup->config);
    return good;
}

static int run_setup(struct command_call *call)
{
    struct setup *setup = call->wishes;
    char config[HOST_PATH_MAX];
    setup->accepts_jobs = setup->yes;
    setup->yes |= setup->json;
    setup->given = call->settings;
    setup->config = call->config;
    setup->changes = json_array();
    setup->differences = json_array();
    setup->notes = json_array();
    setup->next = json_array();
    setup->steps = json_array();
    if (!resolve_config_path(setup, config, &call->fault))
        return COMMAND_USAGE;
    bool (*run)(struct setup *, struct fault *) =
        setup->gives_back ? run_way_back : run_setup_steps;
    if (!(setup->protects_config ? run_config_protection : run)(setup, &call->fault))
        return COMMAND_USAGE;
    if (setup->status != COMMAND_DONE)
        return (int)setup->status;
    *call->fault.text = '\0'; /* drops a stale error: no configuration yet, or a wrong answer */
    return setup->faults == 0 ? COMMAND_DONE : COMMAND_USAGE;
}

static void free_setup(void *wishes)
{
    struct setup *setup = wishes;
    host_nodes_clear(&setup->nodes);
    host_node_clear(&setup->named);
    settings_destroy(&setup->before);
    settings_destroy(&setup->before_move);
    settings_destroy(&setup->after);
    json_decref(setup->changes);
    json_decref(setup->differences);
    json_decref(setup->notes);
    json_decref(setup->next);
    json_decref(setup->steps);
    free(setup->text);
}

/* --- the command line --- */

static const struct command_option options[] = {
    {"yes", NULL,
     "use the default for every question; with --start, accept jobs that stop or start the old unit",
     .at = offsetof(struct setup, yes)},
    {"start", NULL,
     "also start the agent; if it is to run the node, take that from its old unit, and wait until "
     "it signs",
     .at = offsetof(struct setup, starts)},
    {"give-back", NULL,
     "stop the agent, and let the old unit run the node again, with its present version",
     .at = offsetof(struct setup, gives_back)},
    {"dry-run", NULL, "show what would be written or done, and change nothing",
     .at = offsetof(struct setup, dry_run)},
    {"json", NULL, "print JSON, and use the default for every question",
     .at = offsetof(struct setup, json)},
    {"tighten", NULL,
     "give a host that was set up earlier the confinement and file rights of a new installation",
     .at = offsetof(struct setup, tighten)},
    {"allow-all-units", NULL,
     "with polkit before 0.106, let the agent's user control all units, which amounts to root",
     .at = offsetof(struct setup, allows_all_units)},
    {"protect-config", NULL,
     "do nothing but make the configuration root's; anyone who could read it still can",
     .at = offsetof(struct setup, protects_config)},
    {"node-home", "DIR", "home of the node, if this host has several or the home has moved",
     offsetof(struct setup, node_home), .take = take_filled},
    {"import", "FILE",
     "mnemonic or private key of the validator's account, to be stored encrypted; delete FILE "
     "afterwards; - is standard input",
     offsetof(struct setup, import), .take = take_filled},
    {"user", "NAME",
     "the user that runs the agent; default stagger, or the node's user if the agent "
     "starts the node or an upgrade makes its data, or root if only root can use Docker's "
     "socket",
     offsetof(struct setup, user_name), .take = take_filled},
    {"root", "DIR", "set up this folder tree, such as an image, instead of this host",
     offsetof(struct setup, root), .take = take_filled},
    {0}};
static const struct command_input input = {
    .options = options,
    .settings = (const enum setting[]){0, UP_TO, SETTING_COUNT - 1, SETTING_COUNT},
    .wishes = sizeof(struct setup),
    .clear = free_setup,
    .writes_config = true,
    .rights = COMMAND_AS_ROOT};

const struct command command_setup = {
    SETUP,
    "Finds the node on this host (units, processes, containers, cosmovisor, "
    "the node's RPC), asks\n"
    "what it cannot find out, writes the agent's configuration, shows it and checks it. "
    "Every setting\n"
    "can be passed as an option, and is then not asked for. A second run changes nothing.\n"
    "No service is started or stopped without --start or --give-back.\n\n"
    "The file is --config, $STAGGER_CONFIG or /etc/stagger/agent.conf. "
    "Each further node on this host\n"
    "(--node-home) gets a file /etc/stagger/NAME.conf, and a service stagger@NAME that reads it.",
    run_setup, .input = &input};
