/* Writes and removes the drop-in with the boot bar's condition (boot_condition.h). */
#include "node/setup/boot_condition.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/runtime/boot_bar_files.h"
#include "node/setup/install.h"
#include "node/setup/service.h"
#include "node/setup/shell_words.h"
#include "node/setup/systemctl.h"
#include "proto/base/shown.h"

#define HEAD                                                                                       \
    "# " SERVICE_MARK ": the agent creates this file while the node has to stay down.\n[Unit]\n"

bool boot_condition_is_line(const char *line)
{
    static const char *const patterns[] = {BOOT_BAR_CONDITION "*/" BOOT_BAR_FILE, NULL};
    return words_match_pattern(line, patterns);
}

/* Removes the drop-in if `setup` has written it. Returns whether it has removed one. */
static bool remove_dropin(const struct boot_condition_plan *plan, const char *path)
{
    char seen[HOST_PATH_MAX], folder[HOST_PATH_MAX];
    char *text = host_read_text(plan->host, path);
    bool is_ours = text && strstr(text, SERVICE_MARK);
    free(text);
    host_resolve_path(plan->host, path, seen);
    if (!is_ours || unlink(seen) != 0)
        return false;
    words_add_once(plan->changes, "%s: removed", path);
    host_split_path(path, folder);
    host_resolve_path(plan->host, folder, seen);
    (void)rmdir(seen); /* It stays if it has other drop-ins. */
    return true;
}

/* Writes the drop-in unless it is there, and then sets `has_changed`. */
static bool write_dropin(const struct boot_condition_plan *plan, const char *path,
                         bool *has_changed, struct fault *fault)
{
    const struct conf_owner of_file = {.mode = 0644}, of_folder = {.mode = 0755};
    char file[PATH_MAX], folder[HOST_PATH_MAX], backup[HOST_PATH_MAX], text[3 * PATH_MAX];
    if (!words_can_show(boot_bar_name_file(plan->agent_dir, file)))
        return fault_set(fault, "agent.dir has a character that cannot be written into a unit");
    char *escaped = words_escape_for_unit(file, "");
    text_fit(text, sizeof text, HEAD BOOT_BAR_CONDITION "%s\n", escaped);
    free(escaped);
    char *there = host_read_text(plan->host, path);
    bool is_current = there && words_have_same_lines(there, text);
    bool is_ours = there && strstr(there, SERVICE_MARK);
    free(there);
    if (is_current)
        return true;
    if (plan->host->root_fd < 0 && geteuid() != 0) {
        words_add_once(plan->notes,
                       "a boot would start the node in a maintenance, so `stagger pause` is "
                       "refused: run this with sudo, which writes %s",
                       path);
        return true;
    }
    host_split_path(path, folder);
    if (!install_folder(plan->host, folder, &of_folder, fault) ||
        !conf_replace_file(plan->host, path, text, &of_file, is_ours ? NULL : backup, fault))
        return false;
    words_add_once(plan->changes, "%s: written", path);
    *has_changed = true;
    return true;
}

/* The reload cannot be left to the operator: a patch reloads a unit that has changed, and fails
 * unless the agent has that right. */
bool boot_condition_install(const struct boot_condition_plan *plan, struct fault *fault)
{
    char path[PATH_MAX] = "", earlier[PATH_MAX];
    bool has_changed = false;
    struct fault why;
    if (plan->unit &&
        !write_dropin(plan, boot_bar_name_dropin(plan->unit, path), &has_changed, fault))
        return false;
    bool is_bar_up = plan->host->root_fd < 0 && boot_bar_has_file(plan->agent_dir);
    if (plan->earlier_unit && !is_bar_up &&
        strcmp(boot_bar_name_dropin(plan->earlier_unit, earlier), path) != 0)
        has_changed |= remove_dropin(plan, earlier);
    const struct shell_line reload = SHELL_LINE("systemctl", "daemon-reload");
    if (has_changed && plan->host->root_fd < 0 && host_has_systemd(plan->host) &&
        !systemctl_run_command(&reload, &why))
        words_add_once(plan->notes, "systemd has not read the unit's new condition: %s", why.text);
    return true;
}
