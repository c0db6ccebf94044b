/* Parses /proc/PID/stat. */
#include "proto/base/process.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LINE_MAX_READ 1024

bool process_stat(const char *path, struct process_stat *out)
{
    char line[LINE_MAX_READ];
    uint64_t system = 0;
    FILE *file = fopen(path, "re");
    size_t size = file ? fread(line, 1, sizeof line - 1, file) : 0;
    if (file)
        (void)fclose(file);
    line[size] = '\0';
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
