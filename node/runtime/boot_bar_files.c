/* Names and reads the files of the boot bar (boot_bar_files.h). */
#include "node/runtime/boot_bar_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/driver/driver.h"
#include "proto/base/shown.h"

const char *boot_bar_name_file(const char *dir, char path[PATH_MAX])
{
    char here[PATH_MAX] = "";
    bool is_relative = *dir != '/' && getcwd(here, sizeof here);
    return text_fit(path, PATH_MAX, "%s%s%s/" BOOT_BAR_FILE, here, is_relative ? "/" : "", dir);
}

const char *boot_bar_name_dropin(const char *unit, char path[PATH_MAX])
{
    return text_fit(path, PATH_MAX, "/etc/systemd/system/%s%s.d/stagger-boot.conf", unit,
                    strchr(unit, '.') ? "" : ".service");
}

bool boot_bar_is_file_of(const char *path, const char *dir)
{
    const char *slash = strrchr(path, '/');
    char folder[PATH_MAX];
    return slash && strcmp(slash + 1, BOOT_BAR_FILE) == 0 &&
           disk_same(text_fit(folder, sizeof folder, "%.*s", (int)(slash - path), path), dir);
}

bool boot_bar_has_file(const char *dir)
{
    char path[PATH_MAX];
    return access(boot_bar_name_file(dir, path), F_OK) == 0;
}

void boot_bar_load_policy(const char *dir, char policy[BOOT_BAR_POLICY_MAX])
{
    size_t size = 0;
    bool is_missing;
    if (!file_load(dir, BOOT_BAR_POLICY_FILE, policy, BOOT_BAR_POLICY_MAX - 1, &size, &is_missing,
                   NULL))
        size = 0;
    policy[size] = '\0';
}

/* Turns each "%%" of a unit's line into '%', and drops the line's end. */
static void unescape_line(char *line)
{
    char *to = line;
    for (const char *from = line; *from && *from != '\n'; from++) {
        from += from[0] == '%' && from[1] == '%';
        *to++ = *from;
    }
    *to = '\0';
}

bool boot_bar_has_dropin(const struct settings *settings)
{
    const char *unit = settings_text(settings, SETTING_SYSTEMD_UNIT);
    char path[PATH_MAX], line[PATH_MAX];
    FILE *file = unit ? fopen(boot_bar_name_dropin(unit, path), "re") : NULL;
    bool has = false;
    if (!file)
        return false;
    while (!has && fgets(line, sizeof line, file)) {
        unescape_line(line);
        has = strncmp(line, BOOT_BAR_CONDITION, strlen(BOOT_BAR_CONDITION)) == 0 &&
              boot_bar_is_file_of(line + strlen(BOOT_BAR_CONDITION),
                                  settings_text(settings, SETTING_AGENT_DIR));
    }
    (void)fclose(file);
    return has;
}

struct shell_line boot_bar_make_lift_command(const struct settings *settings)
{
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    const char *socket = settings_text(settings, SETTING_DOCKER_SOCKET);
    bool is_unit = runtime_driver(settings)->keeper == KEEPER_UNIT;
    const char *name =
        settings_text(settings, is_unit ? SETTING_SYSTEMD_UNIT : SETTING_DOCKER_CONTAINER);
    const char *engine = socket && strstr(socket, "podman") ? "podman" : "docker";
    char path[PATH_MAX], policy[BOOT_BAR_POLICY_MAX];
    struct shell_line line = {.count = 0};
    if (!name)
        return line;
    boot_bar_load_policy(dir, policy);
    if (is_unit)
        line = SHELL_LINE("rm", boot_bar_name_file(dir, path));
    else if (*policy)
        line = SHELL_LINE(engine, "update", "--restart", policy, name);
    if (line.count > 0)
        shell_add_and(&line);
    shell_add_word(&line, is_unit ? "systemctl" : engine);
    shell_add_word(&line, "start");
    shell_add_word(&line, name);
    return line;
}
