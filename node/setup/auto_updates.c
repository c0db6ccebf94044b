/* Detects automatic jobs that reboot the host or restart the node. */
#include "node/setup/auto_updates.h"

#include <string.h>
#include <strings.h>

#include "node/setup/unit.h"
#include "node/setup/shell_words.h"

#define DNF "/etc/dnf/automatic.conf"

/* Copies the value of the last uncommented assignment to `name`, up to ';'. Leaves `out` as it is
 * if there is none. */
static void find_last_assignment(const char *text, const char *name, char out[HOST_WORD_MAX])
{
    for (const char *line = text; line; line = strchr(line, '\n')) {
        line += strspn(line, " \t\r\n");
        const char *end = line + strcspn(line, "\n"), *at = strstr(line, name);
        const char *value = at ? at + strlen(name) : NULL;
        if (*line == '#' || strncmp(line, "//", 2) == 0 || !at || at >= end ||
            !strchr(" \t\"='}", *value))
            continue;
        value += strspn(value, " \t\"='}");
        snprintf(out, HOST_WORD_MAX, "%.*s", (int)strcspn(value, "\"'; \t\n"), value);
    }
}

static bool is_yes(const char *value)
{
    static const char *const words[] = {"true", "1", "yes", "on", "enable", "with"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcasecmp(value, words[i]) == 0)
            return true;
    return false;
}

/* Copies the last value of `name` in the files that match the pattern, if there is one. */
static void read_setting_from_files(const struct host *host, const char *pattern, const char *name,
                                    char value[HOST_WORD_MAX])
{
    json_t *files = host_read_matching_files(host, pattern), *text;
    const char *path;
    json_object_foreach(files, path, text)
        find_last_assignment(json_string_value(text), name, value);
    json_decref(files);
}

/* Returns whether unattended-upgrades is set to reboot the host automatically. */
static bool apt_reboots(const struct host *host)
{
    char value[HOST_WORD_MAX] = "";
    read_setting_from_files(host, "/etc/apt/apt.conf.d/*", "Automatic-Reboot", value);
    return is_yes(value);
}

/* Returns whether dnf-automatic is set to reboot the host after updates. */
static bool dnf_reboots(const struct host *host)
{
    char value[HOST_WORD_MAX] = "";
    read_setting_from_files(host, DNF, "reboot", value);
    return strncmp(value, "when-", 5) == 0;
}

/* Returns whether zincati is installed, and reboots the host without asking a fleet lock. */
static bool coreos_reboots(const struct host *host)
{
    char value[HOST_WORD_MAX] = "";
    read_setting_from_files(host, "/etc/zincati/config.d/*.toml", "strategy", value);
    return strcmp(value, "fleet_lock") != 0 &&
           host_has_path(host, "/usr/lib/systemd/system/zincati.service");
}

/* Returns whether podman-auto-update.timer is enabled. */
static bool podman_updates(const struct host *host)
{
    return host_has_path(host, "/etc/systemd/system/timers.target.wants/podman-auto-update.timer");
}

const struct auto_updater auto_updaters[] = {
    {"unattended-upgrades reboots this host", apt_reboots, false,
     "echo 'Unattended-Upgrade::Automatic-Reboot \"false\";' | sudo tee "
     "/etc/apt/apt.conf.d/zz-stagger",
     "; `sudo stagger setup --reboot-required /run/reboot-required` has the agent "
     "do it in its turn"},
    {"dnf-automatic reboots this host", dnf_reboots, false,
     "sudo sed -i 's/^reboot *=.*/reboot = never/' " DNF, ""},
    {"zincati reboots this host for updates", coreos_reboots, false,
     "sudo mkdir -p /etc/zincati/config.d && printf '%s\\n' '[updates]' 'strategy = "
     "\"fleet_lock\"' '[updates.fleet_lock]' 'base_url = \"http://127.0.0.1:26680/\"' | sudo tee "
     "/etc/zincati/config.d/95-stagger.toml && sudo systemctl restart zincati",
     "; `sudo stagger setup --web-listen 127.0.0.1:26680 --web-fleet-lock local` has the agent "
     "answer it in its turn"},
    {"podman-auto-update restarts containers for new images", podman_updates, true,
     "sudo systemctl disable --now podman-auto-update.timer", ""},
    {0}};

/* Returns whether a needrestart configuration has a rule for this service, such as
 * $nrconf{override_rc}{qr(^gaiad)} = 0; */
static bool has_needrestart_override(const char *text, const char *stem)
{
    char rule[HOST_WORD_MAX + 8];
    snprintf(rule, sizeof rule, "qr(^%s", stem);
    return strstr(text, rule) != NULL;
}

bool auto_updates_needrestart_applies(const struct host *host, const char *unit,
                                      char stem[HOST_WORD_MAX])
{
    static const char *const places[] = {"/etc/needrestart/needrestart.conf",
                                         "/etc/needrestart/conf.d/*.conf"};
    char mode[HOST_WORD_MAX] = "";
    bool spared = false;
    snprintf(stem, HOST_WORD_MAX, "%.*s", (int)strcspn(unit, "@."), unit);
    for (size_t p = 0; p < sizeof places / sizeof *places; p++) {
        json_t *files = host_read_matching_files(host, places[p]), *text;
        const char *path;
        json_object_foreach(files, path, text)
        {
            find_last_assignment(json_string_value(text), "$nrconf{restart", mode);
            spared = spared || has_needrestart_override(json_string_value(text), stem);
        }
        json_decref(files);
    }
    return *stem && !spared && strcmp(mode, "l") != 0 &&
           host_has_path(host, "/usr/sbin/needrestart");
}

bool auto_updates_find_runtime_limit(const struct host *host, const char *name,
                                     char after[HOST_WORD_MAX])
{
    struct unit unit;
    after[0] = '\0';
    if (!*name || !unit_read(host, name, &unit))
        return false;
    snprintf(after, HOST_WORD_MAX, "%s", unit_value(&unit, "RuntimeMaxSec"));
    unit_clear(&unit);
    return *after && strcmp(after, "infinity") != 0;
}
