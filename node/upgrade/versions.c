/* Answers where the version of an upgrade at a height is, for each kind of host (versions.h). */
#include "node/upgrade/versions.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "coord/stop.h"
#include "node/base/disk.h"
#include "node/base/phrase.h"
#include "node/base/rights.h"
#include "node/driver/preupgrade.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/base/json_value.h"
#include "node/home/places.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"

#define FINGERPRINT_DIGITS 15 /* of an image's id */

/* --- from the settings alone --- */

enum versions_kind versions_get_kind(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    if (driver->takes_image)
        return VERSIONS_AS_IMAGES;
    bool has_reinit = driver->reinit && settings_given(settings, driver->reinit);
    return has_reinit || driver->runs_commands ? VERSIONS_BY_COMMAND : VERSIONS_IN_TREE;
}

bool versions_check_settings(const struct settings *settings, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    struct cosmovisor tree;
    if (driver->keeps_tree)
        return true;
    if (!driver->starts)
        return fault_set(fault, "runtime.driver is none");
    if (settings_chain(settings)->plans_have_time)
        return fault_set(fault, "the plans of this chain have no height");
    if (!place_home(settings))
        return fault_set(fault, "process.home is not set, where the node asks for an upgrade");
    if (driver->runs_commands && !settings_given(settings, driver->reinit))
        return fault_set(fault, "command.reinit is not set");
    if (driver->runs_commands && settings_bool(settings, SETTING_COMMAND_REBOOTS_HOST))
        return fault_set(fault, "command.reinit reboots the host");
    if (versions_get_kind(settings) == VERSIONS_IN_TREE && !cosmovisor_find(&tree, settings, NULL))
        return fault_set(fault, "systemd.reinit is not set, and process.home and process.name lead "
                                "to no folders of cosmovisor");
    return true;
}

bool versions_are_switched(const struct settings *settings, struct fault *fault)
{
    bool is_wanted = settings_is_default(settings, SETTING_UPGRADE_AT_HEIGHT)
                         ? runtime_driver(settings)->keeps_tree
                         : settings_bool(settings, SETTING_UPGRADE_AT_HEIGHT);
    return versions_check_settings(settings, fault) &&
           (is_wanted || fault_set(fault, "it does with upgrade.at_height = yes"));
}

/* --- what is installed --- */

static enum versions_kind get_kind(const struct agent *agent)
{
    return agent->upgrade->program.kind;
}

int64_t versions_read_asked_ns(const struct agent *agent)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/data/" UPGRADE_INFO_FILE, agent->upgrade->program.tree.home);
    RIGHTS_FOR(path);
    return disk_read_mtime_ns(path);
}

/* Returns whether the node has halted again for the upgrade that is over, as on restored data. */
static bool is_upgrade_repeated(struct agent *agent, bool says_needed)
{
    struct life *life = &agent->owner.life;
    int64_t past_ns = life->past_ns;
    const struct era_sight sight = {.is_past =
                                        agent->vitals.run.answers &&
                                        vitals_get_height(&agent->vitals) > life->upgrade.height,
                                    .says_needed = says_needed,
                                    .written_ns = versions_read_asked_ns(agent)};
    bool is_repeated = life->stage != LIFE_FINAL && era_is_upgrade_repeated(&life->past_ns, &sight);
    if (life->past_ns != past_ns)
        guard_save_trial(agent);
    return is_repeated;
}

struct height_plan versions_read_pending(struct agent *agent, bool is_needed)
{
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct life *life = &agent->owner.life;
    bool is_in_tree = get_kind(agent) == VERSIONS_IN_TREE;
    const struct height_plan plan =
        is_in_tree ? upgrade_info_read_pending(tree) : upgrade_info_read_plan(tree->home);
    bool is_earlier = plan.height < life->upgrade.height;
    if (is_earlier && life->stage != LIFE_FINAL && !life->is_upgraded &&
        !versions_is_current(agent, &life->upgrade))
        return life->upgrade;
    if (is_in_tree)
        return at_height_is_overruled(agent) && life_is_about(life, &plan)
                   ? (struct height_plan){.height = 0}
                   : plan;
    /* The file still names the last voted plan while a later, agreed one is being installed. */
    bool is_overtaken = is_earlier && life->stage == LIFE_FINAL && !is_needed;
    if (is_overtaken ||
        (versions_is_current(agent, &plan) && !is_upgrade_repeated(agent, is_needed)))
        return (struct height_plan){.height = 0};
    return plan;
}

bool versions_is_current(const struct agent *agent, const struct height_plan *plan)
{
    if (get_kind(agent) == VERSIONS_IN_TREE)
        return cosmovisor_is_current(&agent->upgrade->program.tree, plan->name);
    return life_is_about(&agent->owner.life, plan) && agent->owner.life.is_upgraded;
}

/* --- the next version --- */

/* Returns what is known of the image of upgrade `name`, or NULL if nothing is. */
static const struct upgrade_image *find_image(const struct agent *agent, const char *name)
{
    const struct upgrade_image *image = image_watch_get(agent->upgrade->program.images);
    return image->state != READY_NOTHING && strcmp(image->upgrade, name) == 0 ? image : NULL;
}

/* Returns the readiness of a version for a cosmovisor inside the container, which follows a plan by
 * itself. READY_NOTHING means that the image decides: there is none, or an entry point fills its
 * folders. */
static enum ready_state find_in_inner_tree(const struct agent *agent, const char *name)
{
    struct cosmovisor tree = {.home = ""};
    uint64_t agreed = agent->node.agreed.height;
    if (!agent->runtime || !runtime_driver(agent->settings)->takes_image || !*name ||
        (agreed > 0 && agreed == agent->upgrade->at_height.plan.height))
        return READY_NOTHING;
    const struct volume_binary binary = runtime_find_volume_binary(agent->runtime);
    if (!cosmovisor_find_around(&tree, binary.path))
        return READY_NOTHING;
    if (ready_is_binary_installed(&tree, name))
        return READY_OK;
    return binary.is_lasting || !agent->upgrade->at_height.manages ? READY_ABSENT : READY_NOTHING;
}

bool versions_is_present(const struct agent *agent, const char *name)
{
    enum ready_state inner = find_in_inner_tree(agent, name);
    if (inner != READY_NOTHING)
        return inner == READY_OK;
    const struct next_binary *program = &agent->upgrade->program;
    if (get_kind(agent) == VERSIONS_AS_IMAGES) {
        const struct upgrade_image *image = find_image(agent, name);
        return image && *image->id;
    }
    if (program->is_run_by_command)
        return ready_get_state(program->ready) == READY_OK;
    return program->ready && ready_is_binary_installed(&program->tree, name);
}

/* Returns whether nothing speaks against running reinit. A binary that cosmovisor's folders lack
 * does not: they can be left over, and the command may look elsewhere. */
static bool can_run_reinit(const struct agent *agent)
{
    const struct next_binary *program = &agent->upgrade->program;
    enum ready_state state = ready_get_state(program->ready);
    if (!program->is_run_by_command)
        return state != READY_FETCHING;
    if (state == READY_NOTHING) /* no binary is tried during a turn */
        return !agent_node_is_wanted(agent);
    return state == READY_OK || state == READY_UNTRIED;
}

/* Returns whether the tree's binary for upgrade `name` was downloaded for a plan that this one has
 * replaced. The files are read, since an agent that starts at the height has not tested it yet. */
static bool is_binary_outdated(const struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    if (!program->has_tree || program->is_run_by_command ||
        !fetch_is_from_plan(&program->tree, name))
        return false;
    const struct fetch wanted = {
        .tree = &program->tree,
        .name = name,
        .source = {.info = plan_read_info(agent, name), .checksum = "", .trouble = ""}};
    return fetch_is_binary_outdated(&wanted);
}

bool versions_can_install(const struct agent *agent, const char *name)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct life *life = &agent->owner.life;
    bool is_chosen =
        life_owes_install(life) && *life->version && strcmp(life->upgrade.name, name) == 0;
    if (at_height->is_supervised && !versions_check_host(agent, NULL))
        return false;
    if (!is_chosen && !versions_check_image_matters(agent, NULL))
        return false;
    if (get_kind(agent) == VERSIONS_AS_IMAGES) {
        const struct upgrade_image *image = find_image(agent, name);
        return image && image->is_container_fit && (*image->id || is_chosen);
    }
    if (get_kind(agent) == VERSIONS_BY_COMMAND)
        return is_chosen || (can_run_reinit(agent) && !is_binary_outdated(agent, name));
    if (is_chosen && strcmp(life->version, name) != 0)
        return versions_is_present(agent, life->version);
    return versions_is_present(agent, name) && !is_binary_outdated(agent, name);
}

const char *versions_get_target(const struct agent *agent, const char *name)
{
    const struct upgrade_image *image =
        get_kind(agent) == VERSIONS_AS_IMAGES ? find_image(agent, name) : NULL;
    return image ? image->name : name;
}

uint64_t versions_fingerprint(const struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    char path[COSMOVISOR_PATH_MAX];
    if (get_kind(agent) != VERSIONS_AS_IMAGES)
        return program->has_tree && cosmovisor_binary(&program->tree, name, path, NULL)
                   ? disk_fingerprint_file(path)
                   : 0;
    const struct upgrade_image *image = find_image(agent, name);
    const char *colon = image ? strchr(image->id, ':') : NULL;
    char digits[FINGERPRINT_DIGITS + 1];
    snprintf(digits, sizeof digits, "%.*s", FINGERPRINT_DIGITS, colon ? colon + 1 : "");
    return strtoull(digits, NULL, 16);
}

/* --- readiness --- */

/* Checks that the agent will be able to read the upgrade-info.json that the node writes. That file
 * is closed to other users, as is the signing state, which shows beforehand whose it will be. */
static bool check_home_is_readable(const struct cosmovisor *tree, struct fault *fault)
{
    char data[COSMOVISOR_PATH_MAX], state[PLACE_MAX];
    snprintf(data, sizeof data, "%s/data", tree->home);
    place_signed(tree->home, state);
    if ((!disk_allows(data, R_OK | X_OK) && errno == EACCES) ||
        (!disk_allows(state, R_OK) && errno == EACCES))
        return fault_set(fault,
                         "the agent's user cannot read the node's files in %.200s: run it as their "
                         "owner (sudo stagger setup --user NAME)",
                         data);
    return !upgrade_info_is_elsewhere(tree) ||
           fault_set(fault,
                     "%.200s has neither config/ nor data/application.db: set process.home to the "
                     "node's home as this host sees it",
                     tree->home);
}

bool versions_check_host(const struct agent *agent, struct fault *fault)
{
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    if (!agent->upgrade->at_height.is_supervised)
        return preupgrade_check(tree, fault);
    if (!check_home_is_readable(tree, fault))
        return false;
    if (!agent->runtime)
        return true;
    return runtime_can_switch(agent->runtime, fault) &&
           (!stop_heeds((struct stop_wish){.cause = STOP_FOR_SWITCH}, STOP_LOSES_DATA) ||
            runtime_check_keeps_data(agent->runtime, fault));
}

bool versions_check_image_matters(const struct agent *agent, struct fault *fault)
{
    uint64_t height = agent->node.agreed.height;
    if (height == 0 || height != agent->upgrade->at_height.plan.height || !agent->runtime ||
        !runtime_find_volume_binary(agent->runtime).is_lasting)
        return true;
    return fault_set(fault, "the container starts its binary from a volume, as cosmovisor does, so "
                            "the node stays halted at that height: replace the binary there, then "
                            "repeat the image in `stagger reboot --to` with --force");
}

bool versions_are_unseen(const struct agent *agent)
{
    return get_kind(agent) == VERSIONS_BY_COMMAND && !agent->upgrade->program.ready;
}

enum ready_state versions_get_readiness(const struct agent *agent, const char **text)
{
    const struct next_binary *program = &agent->upgrade->program;
    enum ready_state inner = find_in_inner_tree(agent, agent->upgrade->at_height.plan.name);
    if (inner != READY_NOTHING) {
        *text =
            inner == READY_OK
                ? "its binary is in the folder of the container's cosmovisor, which switches to it"
                : "the container's cosmovisor lacks its binary in "
                  "cosmovisor/upgrades on the volume";
        return inner;
    }
    if (get_kind(agent) == VERSIONS_AS_IMAGES) {
        const struct upgrade_image *image = image_watch_get(program->images);
        bool is_known = image->state != READY_NOTHING;
        *text = is_known ? image->text : "the Docker Engine is being asked for its image";
        return is_known ? image->state : READY_TESTING;
    }
    if (!versions_are_unseen(agent))
        *text = ready_get_text(program->ready);
    else if (runtime_driver(agent->settings)->runs_commands)
        *text = "command.reinit gets that name then; make sure that it finds this version, or set "
                "command.program so that the agent checks it";
    else
        *text = "systemd.reinit gets that name then; make sure that it finds this version, or set "
                "systemd.program so that the agent checks it";
    return ready_get_state(program->ready);
}

/* Returns whether the home has cosmovisor's folders, into which `upgrade prepare` puts a binary. */
static bool has_folders(const struct next_binary *program)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/cosmovisor", program->tree.home);
    return program->has_tree && disk_allows(path, F_OK);
}

/* Returns the history's latest entry of the upgrade whose name a message of the node quotes, or
 * NULL. */
static const json_t *find_quoted_upgrade(const json_t *history, const char *message)
{
    const char *name = message + strcspn(message, "\"");
    name += *name != '\0';
    size_t length = strcspn(name, "\\\"");
    for (size_t i = json_array_size(history); i-- > 0;) {
        const char *known = in_text(json_array_get(history, i), "name");
        if (strlen(known) == length && strncmp(known, name, length) == 0)
            return json_array_get(history, i);
    }
    return NULL;
}

/* Returns the command that undoes an upgrade's version which was made current before its height.
 * The version that was seen last is that one itself, once the node has been started with it. */
static struct shell_line advise_version_before_link(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const char *const known[] = {life->seen.name, life_keeps_previous(life) ? life->version : "",
                                 life->way_back.previous};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (*known[i] && !runtime_is_installed(agent->runtime, known[i]))
            return SHELL_LINE("stagger", "reboot", "--to", known[i]);
    return SHELL_LINE("stagger", "reboot", "--to", "VERSION");
}

struct shell_line versions_advise_build(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    const char *installed = agent->runtime ? runtime_installed(agent->runtime) : "";
    if (driver->takes_image)
        return SHELL_LINE("stagger", "reboot", "--to", "IMAGE");
    if (driver->uses_tree && *installed)
        return SHELL_LINE("stagger", "reboot", "--to", installed, "--file", "FILE");
    return driver->reinit && settings_given(agent->settings, driver->reinit)
               ? SHELL_LINE("stagger", "reboot", "--to", "VERSION")
               : (struct shell_line){};
}

struct shell_line versions_advise_earlier(const struct agent *agent, const char *failure)
{
    const char *message = phrase_find(failure, PHRASE_BINARY_TOO_EARLY);
    char path[COSMOVISOR_PATH_MAX];
    if (!agent->upgrade || !agent->runtime || !runtime_traits(agent->runtime)->starts)
        return (struct shell_line){.count = 0};
    if (agent->upgrade->at_height.early)
        return advise_version_before_link(agent);
    if (!message)
        return (struct shell_line){.count = 0};
    const struct next_binary *program = &agent->upgrade->program;
    json_t *history = history_read(agent_dir(agent), NULL);
    const char *version = in_text(find_quoted_upgrade(history, message), "from");
    if (*version && program->has_tree && !cosmovisor_binary(&program->tree, version, path, NULL))
        version = COSMOVISOR_GENESIS; /* of which the history has the number that it reports */
    if (runtime_is_installed(agent->runtime, version)) /* a patch has brought the upgrade early */
        version = agent->owner.life.way_back.previous;
    else if (!program->has_tree)
        version = "";
    if (*version && runtime_is_installed(agent->runtime, version)) /* it was replaced in place */
        version = "";
    /* Without such a version, the wrong release has the name of the right one. */
    const struct shell_line line =
        *version || !program->has_tree
            ? SHELL_LINE("stagger", "reboot", "--to", *version ? version : "VERSION", "--force")
            : versions_advise_build(agent);
    json_decref(history);
    return line;
}

/* Returns the error with which the node hangs or has exited, or "". */
static const char *find_nodes_error(const struct agent *agent)
{
    const struct failure_line *line = &vitals_get_failure(&agent->vitals)->line;
    return line->cause == ERROR_TOO_EARLY ? line->text : last_words_get(agent)->quote;
}

struct shell_line versions_advise(const struct agent *agent, const char *name)
{
    const struct shell_line earlier = versions_advise_earlier(
        agent, at_height_has_failed(&agent->upgrade->at_height) ? find_nodes_error(agent) : "");
    if (shell_has_command(&earlier))
        return earlier;
    if (find_in_inner_tree(agent, name) != READY_NOTHING)
        return SHELL_LINE("stagger", "upgrade", "prepare", "--name", name, "--file", "FILE");
    if (runtime_driver(agent->settings)->takes_image)
        return SHELL_LINE("stagger", "upgrade", "prepare", "--name", name, "--image", "IMAGE");
    if (ready_awaits_download(agent->upgrade->program.ready, name))
        return SHELL_LINE("stagger", "upgrade", "prepare");
    if (versions_get_kind(agent->settings) == VERSIONS_IN_TREE ||
        has_folders(&agent->upgrade->program))
        return SHELL_LINE("stagger", "upgrade", "prepare", "--name", name, "--file", "FILE");
    return agent->follow.halted && !agent->upgrade->timed
               ? SHELL_LINE("stagger", "reboot", "--to", "VERSION")
               : (struct shell_line){.count = 0};
}
