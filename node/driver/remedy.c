#include "node/driver/remedy.h"

#include <stdlib.h>
#include <string.h>

#include "node/base/stderr.h"
#include "node/driver/daemon.h"
#include "node/home/places.h"
#include "node/runtime/boot_bar_files.h"
#include "node/runtime/runtime.h"
#include "node/settings/print.h"

struct shell_line remedy_make_setup_command(const char *config, const char *option)
{
    char installed[SETTINGS_PATH_MAX];
    (void)settings_installed(installed);
    return strcmp(config, installed) == 0
               ? SHELL_LINE("stagger", "setup", option)
               : SHELL_LINE("stagger", "setup", option, "--config", config);
}

const char *remedy_find_service(const struct settings *settings, char service[SETTINGS_SERVICE_MAX])
{
    bool is_unnamed;
    const char *config = settings_file(settings, &is_unnamed);
    return config && settings_service(config, service) ? config : NULL;
}

/* Splits `command` into words and appends them. Marks `words` as invalid if it is NULL, cannot be
 * split, or might have a secret, since advice goes out with alerts. */
static void add_command(struct shell_line *words, const char *command)
{
    char **list =
        command && settings_is_command_plain(command) ? settings_words(command, NULL) : NULL;
    words->is_spoiled |= !list;
    for (size_t i = 0; list && list[i]; i++)
        shell_add_word(words, list[i]);
    free(list);
}

/* Returns a driver's command for starting the node, stopping it or showing its log. It is empty if
 * its setting is missing. With podman's socket it uses `podman`, since the host might have no
 * `docker`. */
static struct shell_line make_driver_command(const struct settings *settings,
                                             const struct runtime_line *line)
{
    const char *socket = settings_text(settings, SETTING_DOCKER_SOCKET);
    const char *value = line->exists ? settings_text(settings, line->setting) : NULL;
    struct shell_line words = {.count = 0};
    for (size_t i = 0; line->words[i]; i++) {
        bool is_podman =
            i == 0 && strcmp(line->words[i], "docker") == 0 && socket && strstr(socket, "podman");
        shell_add_word(&words, is_podman ? "podman" : line->words[i]);
    }
    if (!line->words[0])
        add_command(&words, value);
    else if (value)
        shell_add_word(&words, value);
    return value && shell_has_command(&words) ? words : (struct shell_line){.count = 0};
}

struct shell_line remedy_make_log_command(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    const char *file = settings_text(settings, SETTING_PROCESS_LOG);
    char unit[STDERR_UNIT_MAX], path[PLACE_MAX];
    if (!driver->is_parent)
        return file ? SHELL_LINE("tail", "-n", "50", file)
                    : make_driver_command(settings, &driver->to_log);
    if (stderr_is_journal()) {
        stderr_find_unit(unit);
        return SHELL_LINE("journalctl", "-n", "50", "-u", unit);
    }
    snprintf(path, sizeof path, "%s/node.log", settings_text(settings, SETTING_AGENT_DIR));
    return SHELL_LINE("tail", path);
}

struct advice remedy_advise_log(const struct settings *settings)
{
    return advice_offer(remedy_make_log_command(settings), "see its log");
}

struct advice remedy_advise_start(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    if (driver->is_parent)
        return advice_offer(remedy_make_log_command(settings),
                            "the agent starts it again, and its log shows why");
    return advice_offer(make_driver_command(settings, &driver->to_start), "start it%s",
                        driver->to_start.effect ? driver->to_start.effect : "");
}

struct shell_line remedy_make_reboot_command(const struct settings *settings)
{
    struct shell_line words =
        SHELL_LINE("stagger", "pause", "--until-boot", "--reason", "upgrade", "--wait");
    shell_add_and(&words);
    add_command(&words, settings_text(settings, SETTING_AGENT_REBOOT_COMMAND));
    return words;
}

/* Returns how to start a node that its agent has barred. It is empty if no bar is in force. */
static struct advice advise_on_left_bar(const struct settings *settings)
{
    enum runtime_keeper keeper = runtime_driver(settings)->keeper;
    bool is_heeded =
        keeper == KEEPER_CONTAINER || (keeper == KEEPER_UNIT && boot_bar_has_dropin(settings));
    if (!is_heeded || !boot_bar_has_file(settings_text(settings, SETTING_AGENT_DIR)))
        return ADVICE_NONE;
    return advice_mention(boot_bar_make_lift_command(settings),
                          "the agent has left the node barred, even at a boot: if no other host "
                          "signs with its key and no upgrade is due, start it");
}

struct advice remedy_warn_node_outlives_agent(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    const struct advice bar = advise_on_left_bar(settings);
    if (advice_exists(&bar))
        return bar;
    int pid = driver->is_parent ? daemon_find(place_home(settings)) : 0;
    char number[16];
    snprintf(number, sizeof number, "%d", pid);
    const struct shell_line stop =
        pid > 0 ? SHELL_LINE("kill", number) : make_driver_command(settings, &driver->to_stop);
    if (!shell_has_command(&stop))
        return ADVICE_NONE;
    return advice_mention(stop, "the node %s: before its key is used on a different host, stop it",
                          pid > 0 ? "still runs, and might sign" : "does not stop with its agent");
}
