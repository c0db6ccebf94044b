/* Reads from /proc what a process is called, and which unit runs it (holder.h). */
#include "node/home/holder.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/base/node_options.h"
#include "proto/base/process.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"

#define COMMAND_MAX 4096
#define PROC_PATH_MAX 40
#define GENERATIONS_MAX 4 /* as in: init of a container, script, cosmovisor, node */

/* Reads a file of a process, with a blank for each NUL. The text is "" if it has exited. */
static void read_process_file(int pid, const char *name, char line[COMMAND_MAX])
{
    char path[PROC_PATH_MAX];
    snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    int OPENED file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? 0 : read(file, line, COMMAND_MAX - 1);
    for (ssize_t i = 0; i < size; i++)
        if (line[i] == '\0')
            line[i] = ' ';
    line[size > 0 ? size : 0] = '\0';
}

/* Writes the innermost service of the process's control group, if it has one. libsystemd would
 * need /sys/fs/cgroup for that, and would name the manager in place of a user's unit. */
static void find_unit(int pid, char unit[HOLDER_UNIT_MAX])
{
    char groups[COMMAND_MAX], *rest = NULL;
    read_process_file(pid, "cgroup", groups);
    for (char *part = strtok_r(groups, "/\n", &rest); part; part = strtok_r(NULL, "/\n", &rest)) {
        const char *ending = strrchr(part, '.');
        if (ending && strcmp(ending, ".service") == 0)
            (void)text_shown(part, unit, HOLDER_UNIT_MAX);
    }
    stranger_disarm_text(unit); /* a user can name control groups */
}

struct holder holder_describe(int pid)
{
    struct holder holder = {.pid = pid};
    struct process_stat about;
    char path[PROC_PATH_MAX], line[COMMAND_MAX];
    if (pid <= 0)
        return (struct holder){.pid = 0};
    read_process_file(pid, "cmdline", line);
    holder.is_node = launch_is_node(line);
    find_unit(pid, holder.unit);
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    bool has_name = process_stat(path, &about) && text_is_word(about.name);
    text_fit(holder.text, sizeof holder.text, "%s (pid %d%s%s)",
             has_name ? about.name : "a process", pid, *holder.unit ? ", unit " : "", holder.unit);
    return holder;
}

static int scan_commands(const char *home)
{
    char line[COMMAND_MAX];
    DIR *LISTED processes = opendir("/proc");
    for (const char *name; (name = disk_next(processes)) != NULL;) {
        int pid = (int)strtol(name, NULL, 10);
        if (pid <= 0)
            continue;
        read_process_file(pid, "cmdline", line);
        const char *option = strstr(line, " --home");
        const char *value = option ? option + strlen(" --home") : "";
        bool has_home = (*value == ' ' || *value == '=') &&
                        strncmp(value + 1, home, strlen(home)) == 0 &&
                        value[1 + strlen(home)] == ' ';
        if (has_home && launch_is_node(line))
            return pid;
    }
    return 0;
}

static void answer_command_scan(const void *home, void *pid)
{
    *(int *)pid = scan_commands(home);
}

int holder_find_by_command(const char *home)
{
    int pid = 0;
    const struct aside_reply reply = aside_ask(
        (struct aside_job){answer_command_scan, home, strlen(home) + 1, &pid, sizeof pid, false});
    return reply.is_fresh || (pid > 0 && getsid(pid) >= 0) ? pid : 0;
}

static bool descends_from(long pid, long ancestor)
{
    struct process_stat about;
    char path[PROC_PATH_MAX];
    for (int i = 1; i < GENERATIONS_MAX && pid != ancestor; i++) {
        snprintf(path, sizeof path, "/proc/%ld/stat", pid);
        if (!process_stat(path, &about))
            return false;
        pid = about.parent;
    }
    return pid == ancestor;
}

bool holder_find_moved_data(int pid, const char *home, char data[PATH_MAX])
{
    char usual[PATH_MAX];
    text_fit(usual, sizeof usual, "%s/data", home);
    DIR *LISTED processes = pid > 0 ? opendir("/proc") : NULL;
    for (const char *name; (name = disk_next(processes)) != NULL;) {
        int other = (int)strtol(name, NULL, 10);
        if (other > 0 && descends_from(other, pid) &&
            node_options_find_data(other, data, PATH_MAX) && !disk_same(data, usual))
            return true;
    }
    return false;
}
