/* Writes and removes the drop-in with the boot bar's condition (boot_condition.h). */
#include "node/setup/boot_condition.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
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

/* Returns a drop-in's text with `own` in place of the lines that `setup` has written. All other
 * lines are the operator's, and stay. `there` can be NULL. The caller frees the result. */
static char *replace_own_lines(const char *there, const char *own)
{
    const char *text = there ? there : "", *begin = strstr(text, HEAD BOOT_BAR_CONDITION);
    const char *end = begin ? strchrnul(begin + strlen(HEAD), '\n') : NULL;
    int length = (int)(begin ? (size_t)(begin - text) : strlen(text));
    bool lacks_break = *own && length > 0 && text[length - 1] != '\n';
    const char *rest = end && *end ? end + 1 : "";
    /* The lines that have followed ours need their section. */
    const char *section = *rest && !*own ? "[Unit]\n" : "";
    char *result = NULL;
    int size = asprintf(&result, "%.*s%s%s%s%s", length, text, lacks_break ? "\n" : "", own,
                        section, rest);
    assert(size >= 0);
    return result;
}

/* Writes the drop-in, or removes it if `text` is empty. Its folder stays if it has others. */
static bool put_dropin(const struct host *host, const char *path, const char *text,
                       struct fault *fault)
{
    const struct conf_owner of_file = {.mode = 0644}, of_folder = {.mode = 0755};
    char folder[HOST_PATH_MAX], seen[HOST_PATH_MAX];
    host_split_path(path, folder);
    if (*text)
        return install_folder(host, folder, &of_folder, fault) &&
               conf_replace_file(host, path, text, &of_file, NULL, fault);
    host_resolve_path(host, path, seen);
    if (unlink(seen) != 0)
        return disk_fault(path, fault);
    host_resolve_path(host, folder, seen);
    (void)rmdir(seen);
    return true;
}

/* Gives the drop-in these lines of our own, which can be none. Sets `has_changed` if it does. */
static bool update_dropin(const struct boot_condition_plan *plan, const char *path, const char *own,
                          bool *has_changed, struct fault *fault)
{
    char *there = host_read_text(plan->host, path), *text = replace_own_lines(there, own);
    const char *change = *text ? "written" : "removed";
    bool differs = strcmp(there ? there : "", text) != 0, good = true;
    if (differs && plan->is_dry) {
        words_add_once(plan->notes, "%s: would be %s", path, change);
    } else if (differs && plan->host->root_fd < 0 && geteuid() != 0) {
        words_add_once(plan->notes,
                       "only root can change %s, which keeps a boot from starting the node in a "
                       "maintenance: repeat this with sudo",
                       path);
    } else if (differs) {
        good = put_dropin(plan->host, path, text, fault);
        if (good)
            words_add_once(plan->changes, "%s: %s", path, change);
        *has_changed = true;
    }
    free(there);
    free(text);
    return good;
}

static bool add_condition(const struct boot_condition_plan *plan, const char *path,
                          bool *has_changed, struct fault *fault)
{
    char file[PATH_MAX], own[3 * PATH_MAX];
    if (!words_can_show(boot_bar_name_file(plan->agent_dir, file)))
        return fault_set(fault, "agent.dir has a character that cannot be written into a unit");
    char *escaped = words_escape_for_unit(file, "");
    text_fit(own, sizeof own, HEAD BOOT_BAR_CONDITION "%s\n", escaped);
    free(escaped);
    return update_dropin(plan, path, own, has_changed, fault);
}

/* The reload cannot be left to the operator: a patch reloads a unit that has changed, and fails
 * unless the agent has that right. */
bool boot_condition_install(const struct boot_condition_plan *plan, struct fault *fault)
{
    char path[PATH_MAX] = "", earlier[PATH_MAX];
    bool has_changed = false;
    struct fault why;
    if (plan->unit &&
        !add_condition(plan, boot_bar_name_dropin(plan->unit, path), &has_changed, fault))
        return false;
    bool is_bar_up = plan->host->root_fd < 0 && boot_bar_has_file(plan->agent_dir);
    bool has_unit_changed =
        plan->earlier_unit && strcmp(boot_bar_name_dropin(plan->earlier_unit, earlier), path) != 0;
    if (has_unit_changed && !is_bar_up && !update_dropin(plan, earlier, "", &has_changed, fault))
        return false;
    const struct shell_line reload = SHELL_LINE("systemctl", "daemon-reload");
    if (has_changed && plan->host->root_fd < 0 && host_has_systemd(plan->host) &&
        !systemctl_run_command(&reload, &why))
        words_add_once(plan->notes, "systemd has not read the unit's new condition: %s", why.text);
    return true;
}
