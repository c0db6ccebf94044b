/* Asks the binary of a patch what it calls itself, to compare that with what nodes report. The
 * names of folders and tags often differ from both. */
#include <string.h>

#include "node/binary/ready.h"
#include "node/driver/binary_command.h"
#include "node/guard/guard.h"
#include "proto/base/text.h"

#define INSTALLED "the installed version"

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

/* The operator's command runs the installed version if it gets no name. */
static bool build_installed_command(void *owner, const char *version,
                                    struct runtime_beside *command, struct fault *fault)
{
    const struct agent *agent = owner;
    (void)version;
    return binary_command_run_program(command, agent->settings, "", fault);
}

static bool has_program(const struct agent *agent)
{
    enum setting program = runtime_traits(agent->runtime)->program;
    return program && settings_given(agent->settings, program);
}

static void forget_question(struct version_question *question)
{
    ready_destroy(&question->ready);
    question->version[0] = question->name[0] = '\0';
}

/* Begins the question. It has no answer if `config` has neither a tree nor a command. */
static void begin_question(struct agent *agent, struct version_question *question,
                           const char *version, struct ready_config config)
{
    struct fault ignored;
    forget_question(question);
    text_fit(question->version, sizeof question->version, "%s", version);
    config.loop = agent->loop;
    config.settings = agent->settings;
    config.owner = agent;
    config.changed = ignore_change;
    question->ready = config.tree || config.driver_command ? ready_create(&config, &ignored) : NULL;
}

/* Returns the answer, or NULL while it is awaited. A driver's command has no state until it
 * ends. */
static const char *poll_question(struct version_question *question)
{
    static const struct fetch_source nowhere = {.info = "", .checksum = "", .trouble = ""};
    if (!question->ready)
        return question->name;
    if (ready_get_state(question->ready) == READY_NOTHING)
        ready_poll_binary(question->ready, question->version, &nowhere, true);
    enum ready_state state = ready_get_state(question->ready);
    if (state == READY_NOTHING || state == READY_TESTING)
        return NULL;
    text_fit(question->name, sizeof question->name, "%s", ready_get_version(question->ready));
    ready_destroy(&question->ready);
    return question->name;
}

static struct ready_config choose_way_to_run(struct agent *agent, const char *version)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    struct cosmovisor *tree = &agent->guard.naming.tree;
    if (driver->takes_image || has_program(agent))
        return (struct ready_config){.driver_command = build_command};
    bool has_file = driver->uses_tree && cosmovisor_find(tree, agent->settings, NULL) &&
                    ready_is_binary_installed(tree, version);
    return (struct ready_config){.tree = has_file ? tree : NULL};
}

const char *guard_ask_version_name(struct agent *agent, const char *version)
{
    struct version_question *question = &agent->guard.naming.patch;
    if (!*version)
        return "";
    if (strcmp(question->version, version) != 0)
        begin_question(agent, question, version, choose_way_to_run(agent, version));
    return poll_question(question);
}

const char *guard_ask_installed_name(struct agent *agent)
{
    struct version_question *question = &agent->guard.naming.installed;
    if (!*question->version && has_program(agent))
        begin_question(agent, question, INSTALLED,
                       (struct ready_config){.driver_command = build_installed_command});
    return poll_question(question);
}

void guard_forget_installed_name(struct agent *agent)
{
    forget_question(&agent->guard.naming.installed);
}

void guard_forget_version_name(struct agent *agent)
{
    forget_question(&agent->guard.naming.patch);
    guard_forget_installed_name(agent);
}
