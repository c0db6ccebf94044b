/* Puts the parts of a step into words (describe.h). */
#include "proto/base/shown.h"
#include "node/runtime/describe.h"

#include <stdarg.h>
#include <stdlib.h>

#include "node/base/json_value.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"
#include "node/runtime/internal.h"
#include "node/settings/print.h"

#define TEXT_MAX 4000

json_t *describe_action(json_t *list, const char *action, const char *format, ...)
{
    char text[TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    json_t *object = json_pack("{s:s, s:o}", "action", action, "text", json_text(text));
    json_array_append_new(list, object);
    return object;
}

/* Appends the command of this setting without its arguments, unless it is not set. */
static void describe_command(const struct runtime *runtime, const char *action,
                             enum setting setting, json_t *list)
{
    if (setting == SETTING_COUNT || !settings_given(runtime->config.settings, setting))
        return;
    const struct setting_row *row = setting_row(setting);
    char command[SETTINGS_COMMAND_SHOWN_MAX];
    settings_hide_arguments(settings_text(runtime->config.settings, setting), command);
    json_t *object = describe_action(list, action, "%s.%s: %s", row->section, row->key, command);
    json_set(object, "setting", json_sprintf("%s.%s", row->section, row->key));
    json_set(object, "command", json_text(command));
}

/* Returns the unit, the container or the home by which the driver knows its node. */
static const char *get_node_name(const struct runtime *runtime)
{
    const struct settings *settings = runtime->config.settings;
    return runtime->driver->is_parent
               ? place_home(settings)
               : settings_text(settings, runtime->driver->settings[0].setting);
}

static void describe_stop(const struct runtime *runtime, json_t *list)
{
    const struct runtime_driver *driver = runtime->driver;
    if (!driver->starts)
        describe_action(list, "you", "stop the node when the agent says so");
    else if (driver->runs_commands)
        describe_command(runtime, "stop", SETTING_COMMAND_STOP, list);
    else if (driver->is_parent)
        describe_action(list, "stop", "SIGTERM to the node of %s; SIGKILL after process.grace",
                        get_node_name(runtime));
    else
        describe_action(list, "stop", "%s stop %s", driver->to_stop.words[0],
                        get_node_name(runtime));
}

static void describe_start(const struct runtime *runtime, json_t *list)
{
    const struct runtime_driver *driver = runtime->driver;
    const char *arguments = settings_text(runtime->config.settings, SETTING_PROCESS_ARGS);
    char shown[SETTINGS_COMMAND_SHOWN_MAX];
    struct cosmovisor tree;
    if (!driver->starts)
        describe_action(list, "you", "start the node");
    else if (driver->runs_commands)
        describe_command(runtime, "start", SETTING_COMMAND_START, list);
    else if (!driver->is_parent)
        describe_action(list, "start", "%s start %s", driver->to_start.words[0],
                        get_node_name(runtime));
    else if (cosmovisor_find(&tree, runtime->config.settings, NULL))
        describe_action(list, "start", "%s/cosmovisor/current/bin/%s %s", tree.home, tree.name,
                        settings_hide_arguments(arguments ? arguments : "", shown));
}

static void describe_install(const struct runtime *runtime, const struct runtime_job *job,
                             json_t *list)
{
    const struct runtime_driver *driver = runtime->driver;
    const char *version = job->step == STEP_RESTORE ? job->previous : job->target;
    const char *script = getenv("COSMOVISOR_CUSTOM_PREUPGRADE");
    bool switches = driver->keeps_tree || (driver->uses_tree && (job->upgrade || job->is_switch));
    struct cosmovisor tree;
    if (driver->keeps_tree && job->is_switch && script && *script)
        describe_action(list, "install", "cosmovisor/%s", script);
    if (driver->keeps_tree && job->is_switch)
        describe_action(list, "install", "`pre-upgrade` of %s, if it has that command", version);
    if (switches && *version && cosmovisor_find(&tree, runtime->config.settings, NULL))
        describe_action(list, "install", "point %s/cosmovisor/current to %s", tree.home, version);
    if (driver->takes_image)
        describe_action(list, "install", "replace the container %s by one of %s%s",
                        get_node_name(runtime),
                        job->upgrade || job->is_switch ? "the image for " : "",
                        *version ? version : "its present image");
    else if (driver->runs_commands && job->step == STEP_RESTORE)
        describe_command(runtime, "install", SETTING_COMMAND_RESTORE, list);
    else if (driver->reinit)
        describe_command(runtime, "install", driver->reinit, list);
}

static void describe_change(const struct runtime *runtime, const struct described_step *step,
                            json_t *list)
{
    if (step->swaps_data) {
        describe_action(list, "swap", "rename the %s into place; the signing state stays",
                        step->job.step == STEP_RESTORE ? "previous data" : "snapshot");
        return;
    }
    if (*step->restores)
        describe_action(list, "restore", "put back %s; the signing state stays", step->restores);
    if (step->backs_up)
        describe_action(list, "backup", "copy %s/data", place_home(runtime->config.settings));
    describe_install(runtime, &step->job, list);
}

void describe_step(const struct runtime *runtime, const struct described_step *step, json_t *list)
{
    enum coord_step_kind kind = step->job.step;
    const struct hooks *hooks =
        kind == STEP_NONE ? &runtime_export_hooks : &runtime_step_hooks[kind];
    if (kind != STEP_RESTORE)
        describe_command(runtime, "hook", hooks->pre, list);
    if (kind == STEP_NONE)
        describe_action(
            list, "export",
            "keep the data of the halt; for a fork, export the state and build the new genesis");
    if (kind == STEP_STOP || kind == STEP_RESTORE)
        describe_stop(runtime, list);
    if (kind == STEP_REINIT || kind == STEP_RESTORE)
        describe_change(runtime, step, list);
    if (kind == STEP_RESTORE)
        describe_command(runtime, "hook", hooks->pre, list);
    if (kind == STEP_START || kind == STEP_RESTORE)
        describe_start(runtime, list);
    describe_command(runtime, "hook", hooks->post, list);
}

struct runtime_text runtime_describe_failure(const char *sentence, const struct node_words *words)
{
    struct runtime_text joined;
    bool quotes = *sentence && *words->quote;
    const char *joint = words->rank != WORDS_NONE ? "; its last line: " : ": ";
    text_fit(joined.text, sizeof joined.text, "%s%s%s", sentence, quotes ? joint : "",
             quotes ? words->quote : "");
    return joined;
}

struct runtime_text runtime_describe_exit(const char *sentence, const struct runtime_exit *exit,
                                          bool quotes_node)
{
    struct runtime_text joined;
    char pause[INPUT_DURATION_MAX] = "";
    if (exit->pause_ms > 0)
        input_duration_text(exit->pause_ms, pause);
    text_fit(joined.text, sizeof joined.text, "%s%s%s",
             quotes_node ? runtime_describe_failure(sentence, &exit->words).text : sentence,
             *pause ? "; it is started again in " : "", pause);
    return joined;
}
