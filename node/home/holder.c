/* Reads from /proc what a process is called, and which unit runs it (holder.h). */
#include "node/home/holder.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-login.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "proto/base/process.h"
#include "proto/base/shown.h"

#define COMMAND_MAX 4096
#define PROC_PATH_MAX 40

/* Writes the command line of a process, with a blank after each word, or "" if it has exited. */
static void read_command_line(int pid, char line[COMMAND_MAX])
{
    char path[PROC_PATH_MAX];
    snprintf(path, sizeof path, "/proc/%d/cmdline", pid);
    int OPENED file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? 0 : read(file, line, COMMAND_MAX - 1);
    for (ssize_t i = 0; i < size; i++)
        if (line[i] == '\0')
            line[i] = ' ';
    line[size > 0 ? size : 0] = '\0';
}

struct holder holder_describe(int pid)
{
    struct holder holder = {.pid = pid};
    struct process_stat about;
    char path[PROC_PATH_MAX], line[COMMAND_MAX], *unit = NULL;
    if (pid == 0)
        return holder;
    read_command_line(pid, line);
    holder.is_node = launch_is_node(line);
    if (sd_pid_get_unit(pid, &unit) >= 0 && strstr(unit, ".service"))
        text_fit(holder.unit, sizeof holder.unit, "%s", unit);
    free(unit);
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    bool has_name = process_stat(path, &about) && text_is_word(about.name);
    text_fit(holder.text, sizeof holder.text, "%s (pid %d%s%s)",
             has_name ? about.name : "a process", pid, *holder.unit ? ", unit " : "", holder.unit);
    return holder;
}

int holder_find_by_command(const char *home)
{
    char line[COMMAND_MAX];
    DIR *LISTED processes = opendir("/proc");
    for (const char *name; (name = disk_next(processes)) != NULL;) {
        int pid = (int)strtol(name, NULL, 10);
        if (pid <= 0)
            continue;
        read_command_line(pid, line);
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
