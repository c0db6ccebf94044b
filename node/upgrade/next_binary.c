/* Has the binary of the next upgrade found, downloaded and tested (binary/ready.h), for all
 * kinds of upgrade. */
#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/binary/unchanged.h"
#include "node/driver/binary_command.h"
#include "node/home/places.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/prepared_image.h"
#include "node/state/pace.h"
#include "proto/base/encoding.h"

/* Logs a change in the readiness of the upgrade's binary. */
static void on_readiness_changed(void *owner, bool well, const char *text)
{
    struct agent *agent = owner;
    agent_say_of_upgrade(agent, well ? LEVEL_INFO : LEVEL_UNUSUAL, agent->upgrade->program.name,
                         "%s", text);
    if (agent->upgrade->at_height.is_supervised) /* the switch might wait for this */
        wake_set(agent->upgrade->at_height.soon, 0);
}

/* Asks the driver how to run the binary of version `name` next to the node. */
static bool on_command_needed(void *owner, const char *name, struct runtime_beside *beside,
                              struct fault *fault)
{
    const struct agent *agent = owner;
    if (agent->upgrade->program.is_run_by_command)
        return binary_command_run_program(beside, agent->settings, name, fault);
    return agent->runtime ? runtime_beside(agent->runtime, name, beside, fault)
                          : fault_set(fault, "the node has not been looked at yet");
}

/* Sets up the checks of the next version for a node that others keep running, and whose version
 * the agent switches at a height. */
static bool open_for_supervised_node(struct agent *agent, struct fault *fault)
{
    const struct settings *settings = agent->settings;
    struct next_binary *program = &agent->upgrade->program;
    program->kind = versions_get_kind(settings);
    program->has_tree =
        program->kind != VERSIONS_AS_IMAGES && cosmovisor_find(&program->tree, settings, NULL);
    program->is_run_by_command = program->kind == VERSIONS_BY_COMMAND &&
                                 settings_given(settings, runtime_driver(settings)->program);
    if (!program->has_tree)
        snprintf(program->tree.home, sizeof program->tree.home, "%s", place_home(settings));
    bool is_file = program->has_tree && !program->is_run_by_command;
    const struct ready_config config = {.loop = agent->loop,
                                        .settings = settings,
                                        .tree = program->has_tree ? &program->tree : NULL,
                                        .driver_command = is_file ? NULL : on_command_needed,
                                        .owner = agent,
                                        .changed = on_readiness_changed};
    if (program->kind == VERSIONS_AS_IMAGES)
        program->images = image_watch_create(&config, fault);
    else if (is_file || program->is_run_by_command)
        program->ready = ready_create(&config, fault);
    else
        return true;
    return program->images || program->ready;
}

bool next_binary_open(struct agent *agent, struct fault *fault)
{
    /* A driver without a tree provides its own binaries and says how to run them. A driver that
     * takes no part needs none. */
    const struct settings *settings = agent->settings;
    struct next_binary *program = &agent->upgrade->program;
    const struct runtime_driver *driver = runtime_driver(settings);
    bool timed = agent->upgrade->timed && upgrade_mode(agent) != UPGRADE_OFF;
    program->name = "";
    program->unchanged = unchanged_create_watch(agent->loop, settings);
    if (timed && !resource_settings_good(settings, fault))
        return false;
    if (!driver->is_parent && versions_are_switched(settings, NULL))
        return open_for_supervised_node(agent, fault);
    if (!driver->keeps_tree && (!timed || !driver->starts))
        return true;
    bool found = program->has_tree = cosmovisor_find(&program->tree, settings, fault);
    if (!found && driver->keeps_tree)
        return false;
    bool in_tree = found && driver->uses_tree;
    const struct ready_config config = {.loop = agent->loop,
                                        .settings = settings,
                                        .tree = found ? &program->tree : NULL,
                                        .asks = timed,
                                        .driver_command = in_tree ? NULL : on_command_needed,
                                        .download = agent->upgrade->timed,
                                        .owner = agent,
                                        .changed = on_readiness_changed};
    program->ready = ready_create(&config, fault);
    return program->ready && (!driver->takes_image || prepared_image_open(agent, config, fault));
}

void next_binary_read_plan(struct agent *agent, const struct query_plan *plan)
{
    struct next_binary *program = &agent->upgrade->program;
    struct fault fault = {""};
    uint64_t fingerprint = plan_compute_fingerprint(plan);
    if (program->ready && program->plan != 0 && program->plan != fingerprint)
        ready_poll_binary(program->ready, "", NULL, false);
    program->plan = fingerprint;
    bool named = resource_find_binary(plan, agent->settings, &program->source, &fault);
    binary_command_name_upgrade_image(agent->settings, plan->name, program->image,
                                      sizeof program->image);
    text_fit(program->trouble, sizeof program->trouble, "%s", named ? "" : fault.text);
    resource_list_ids(plan, agent->settings, RESOURCE_SERVICE, program->services);
    program->undecided =
        *resource_list_ids(plan, agent->settings, RESOURCE_UNKNOWN, fault.text) != '\0';
    program->unneeded = plan_leaves_node_unchanged(agent, plan);
}

/* Returns whether the operator or upgrade.mode has accepted the binary of upgrade `name`. A plan
 * with a height is never confirmed: its binary is accepted when it is due. */
static bool is_confirmed(const struct agent *agent, const char *name, const char *info)
{
    const struct upgrade *upgrade = agent->upgrade;
    bool halts = halt_is_active(&upgrade->halt) && strcmp(upgrade->halt.kept.name, name) == 0;
    return upgrade_mode(agent) == UPGRADE_AUTO ||
           (!info && (halts ? upgrade->halt.kept.go : upgrade->rolling.stage == ROLLING_GO));
}

/* Returns the rough time until the scheduled plan's height, or 0 if there is none ahead. */
static int64_t estimate_time_left_ms(const struct agent *agent)
{
    int64_t head = agent_is_ready(agent) ? (int64_t)view_head(agent_view(agent)).n : INT64_MAX;
    int64_t blocks = agent_facts(agent)->next.height - head;
    return blocks > 0 && blocks < INT32_MAX
               ? blocks * pace_expect_block_ms(pace_measure(agent), blocks)
               : 0;
}

/* Has the version of upgrade `name` compared with the running one. The image of a container that
 * starts its binary from a volume says nothing about that. */
static void compare_with_running(const struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    if (!program->unchanged)
        return;
    if (!*name || !agent->runtime || !program->images) {
        unchanged_poll_binary(program->unchanged, program->has_tree ? &program->tree : NULL, name);
        return;
    }
    struct cosmovisor tree;
    const struct volume_binary binary = runtime_find_volume_binary(agent->runtime);
    const struct upgrade_image *image = program->ready ? NULL : image_watch_get(program->images);
    bool is_here = image ? *image->id != '\0' : ready_get_state(program->ready) == READY_OK;
    if (is_here && !binary.is_lasting)
        unchanged_poll_image(program->unchanged, image ? image->id : program->image);
    else
        unchanged_poll_binary(program->unchanged,
                              cosmovisor_find_around(&tree, binary.path) ? &tree : NULL, name);
}

void upgrade_add_checksums(const struct agent *agent, const struct upgrade_report *report,
                           json_t *object)
{
    const struct next_binary *program = &agent->upgrade->program;
    bool is_ready = report->binary == READY_OK && report->subject != REPORT_MEMPOOL;
    const uint8_t *digest = is_ready ? ready_get_digest(program->ready) : NULL;
    char hex[HEX_TEXT(HASH_SIZE)] = "";
    if (!json_is_object(object))
        return;
    if (digest)
        hex_encode(digest, HASH_SIZE, hex);
    if (!json_object_get(object, "sha256")) /* that of KIRA's halt has it, in upper case */
        json_set(object, "sha256", json_some(hex));
    json_set(object, "image_id",
             json_some(is_ready ? unchanged_get_image_id(program->unchanged) : ""));
}

void next_binary_prepare(struct agent *agent, const char *name, const char *info)
{
    /* No binary is tested while a turn has the node down: a wrapper might start a node whatever its
     * arguments are, and would hold the data. */
    struct next_binary *program = &agent->upgrade->program;
    const struct coord_memory *m = &agent->core.memory;
    bool is_in_turn = m->state == COORD_OFFLINE && m->errand == ERRAND_REBOOT;
    compare_with_running(agent, name);
    if (program->ready ? is_in_turn : !program->images)
        return;
    program->name = name;
    if (!program->ready) {
        image_watch_poll(program->images, name, info, agent->follow.halted);
        return;
    }
    if (program->is_run_by_command)
        ready_retry_download_soon(program->ready);
    const struct fetch_source source =
        info ? (struct fetch_source){.info = info, .checksum = "", .trouble = ""}
             : resource_to_fetch_source(&program->source, program->trouble);
    ready_set_time_left(program->ready, estimate_time_left_ms(agent));
    ready_poll_binary(program->ready, name, &source, is_confirmed(agent, name, info));
}

bool upgrade_look_for_image(struct agent *agent)
{
    const struct next_binary *program = &agent->upgrade->program;
    return program->images && !program->ready && image_watch_look_again(program->images);
}

bool next_binary_is_in_place(const struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    return prepared_image_has_tag(agent, name) ||
           (program->has_tree && ready_is_binary_installed(&program->tree, name));
}

/* --- what a turn installs for a rolling upgrade --- */

bool next_binary_is_image_built_here(const struct agent *agent)
{
    return runtime_traits(agent->runtime)->takes_image &&
           (*agent->node.missed || agent->upgrade->program.source.form == RESOURCE_SOURCES);
}

bool next_binary_is_outdated(const struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    const struct fetch wanted = {.tree = &program->tree,
                                 .name = name,
                                 .source =
                                     resource_to_fetch_source(&program->source, program->trouble)};
    return program->has_tree && runtime_traits(agent->runtime)->uses_tree && !*program->trouble &&
           fetch_is_binary_outdated(&wanted);
}

bool next_binary_is_from_plan(const struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    const uint8_t *digest = ready_get_digest(program->ready);
    const char *kind_end = strchr(program->source.checksum, ':');
    char digits[HEX_TEXT(HASH_SIZE)];
    if (!digest)
        return false;
    hex_encode(digest, HASH_SIZE, digits);
    return strcasecmp(digits, kind_end ? kind_end + 1 : program->source.checksum) == 0 ||
           (!*program->trouble && fetch_is_from_plan(&program->tree, name));
}

const char *next_binary_get_target(const struct agent *agent)
{
    /* The operator's own commands get the plan's name. A node that does not change is only
     * restarted. */
    const struct next_binary *program = &agent->upgrade->program;
    if (program->unneeded)
        return "";
    if (next_binary_is_image_built_here(agent))
        return program->image;
    return runtime_traits(agent->runtime)->takes_image ? prepared_image_choose_target(agent)
                                                       : agent->upgrade->rolling.name;
}

const struct request *next_binary_find_request(const struct agent *agent)
{
    const char *target = agent->runtime ? next_binary_get_target(agent) : "";
    return *target ? requests_find_latest(&agent->owner.requests, target) : NULL;
}
