/* Asks the binary of a patch what it calls itself, to compare that with what nodes report. The names
 * of folders and tags often differ from both. */
#include <string.h>

#include "node/binary/ready.h"
#include "node/driver/binary_command.h"
#include "node/guard/guard.h"
#include "proto/base/text.h"

static void ignore_change(void *owner, bool is_well, const char *text)
{
    (void)owner, (void)is_well, (void)text;
}

static bool build_command(void *owner, const char *version, struct runtime_beside *command,
                          struct fault *fault)
{
    const struct agent *agent = owner;
    if (!runtime_traits(agent->runtime)->takes_image)
        return binary_command_run_program(command, agent->settings, version, fault);
    const char *image = runtime_checked_version(agent->runtime, version);
    return *image && runtime_beside(agent->runtime, image, command, fault);
}

/* Begins the question, unless the agent has no way to run that version. */
static void begin_question(struct agent *agent, const char *version)
{
    struct guard_naming *naming = &agent->guard.naming;
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    struct fault ignored;
    guard_forget_version_name(agent);
    text_fit(naming->version, sizeof naming->version, "%s", version);
    bool has_command = driver->takes_image ||
                       (driver->program && settings_given(agent->settings, driver->program));
    bool has_file = driver->uses_tree && cosmovisor_find(&naming->tree, agent->settings, NULL) &&
                    ready_is_binary_installed(&naming->tree, version);
    const struct ready_config config = {.loop = agent->loop,
                                        .settings = agent->settings,
                                        .tree = has_command ? NULL : &naming->tree,
                                        .driver_command = has_command ? build_command : NULL,
                                        .owner = agent,
                                        .changed = ignore_change};
    naming->ready = has_command || has_file ? ready_create(&config, &ignored) : NULL;
}

const char *guard_ask_version_name(struct agent *agent, const char *version)
{
    static const struct fetch_source nowhere = {.info = "", .checksum = "", .trouble = ""};
    struct guard_naming *naming = &agent->guard.naming;
    if (strcmp(naming->version, version) != 0)
        begin_question(agent, version);
    if (!naming->ready)
        return naming->name;
    if (ready_get_state(naming->ready) == READY_NOTHING)
        ready_poll_binary(naming->ready, version, &nowhere, true);
    if (ready_get_state(naming->ready) == READY_TESTING)
        return NULL;
    text_fit(naming->name, sizeof naming->name, "%s", ready_get_version(naming->ready));
    ready_destroy(&naming->ready);
    return naming->name;
}

void guard_forget_version_name(struct agent *agent)
{
    struct guard_naming *naming = &agent->guard.naming;
    ready_destroy(&naming->ready);
    naming->version[0] = naming->name[0] = '\0';
}
