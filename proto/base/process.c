/* Parses /proc/PID/stat. */
#include "proto/base/process.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LINE_MAX_READ 1024

bool process_stat(const char *path, struct process_stat *out)
{
    char line[LINE_MAX_READ];
    uint64_t system = 0;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = file >= 0 ? read(file, line, sizeof line - 1) : 0;
    if (file >= 0)
        (void)close(file);
    line[size > 0 ? size : 0] = '\0';
    *out = (struct process_stat){.state = '\0'};
    const char *name = strchr(line, '('), *end = strrchr(line, ')'); /* it can hold ')' */
    if (!name || !end)
        return false;
    (void)snprintf(out->name, sizeof out->name, "%.*s", (int)(end - name - 1), name + 1);
    (void)sscanf(end,
                 ") %c %ld %*d %ld %*d %*d %*u %*u %*u %*u %*u %" SCNu64 " %" SCNu64
                 " %*d %*d %*d %*d %*d %*d %" SCNu64,
                 &out->state, &out->parent, &out->session, &out->ticks, &system, &out->start);
    out->ticks += system;
    return true;
}
