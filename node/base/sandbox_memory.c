/* Measures and limits the memory of sandboxed processes (sandbox_memory.h). */
#include "node/base/sandbox_memory.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"

#define TEXT_MAX 8192
#define PROCESS_BYTES ((uint64_t)2 << 20) /* counted for each process, which limits their number */

/* Returns the bytes in a line such as "RssAnon:   1234 kB"; 0 if there is none. */
static uint64_t read_bytes(const char *text, const char *label)
{
    const char *line = strstr(text, label);
    return line ? strtoull(line + strlen(label), NULL, 10) << 10 : 0;
}

uint64_t sandbox_memory_choose_limit(void)
{
    char text[TEXT_MAX];
    (void)disk_text("/proc/meminfo", text, sizeof text);
    uint64_t share = read_bytes(text, "\nMemAvailable:") / 4 * 3;
    return share > SANDBOX_MEMORY_LEAST ? share : SANDBOX_MEMORY_LEAST;
}

/* Returns the memory of a process that the kernel cannot simply drop, as it can the pages of
 * files. */
static uint64_t measure_process(pid_t pid)
{
    char path[64], text[TEXT_MAX];
    snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    (void)disk_text(path, text, sizeof text);
    return PROCESS_BYTES + read_bytes(text, "\nRssAnon:") + read_bytes(text, "\nRssShmem:") +
           read_bytes(text, "\nVmPTE:") + read_bytes(text, "\nVmSwap:");
}

static void mark_as_first_victim(pid_t pid)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)pid);
    int OPENED fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0)
        (void)!write(fd, "1000", strlen("1000"));
}

static bool is_in_groups(pid_t pid, const pid_t *groups, size_t count)
{
    pid_t group = getpgid(pid);
    for (size_t i = 0; i < count; i++)
        if (groups[i] == group)
            return true;
    return false;
}

bool sandbox_memory_enforce(const pid_t *groups, size_t count, uint64_t limit)
{
    uint64_t used = 0;
    DIR *LISTED processes = opendir("/proc");
    for (const char *name; used <= limit && (name = disk_next(processes)) != NULL;) {
        pid_t pid = (pid_t)strtol(name, NULL, 10);
        if (pid > 0 && is_in_groups(pid, groups, count)) {
            mark_as_first_victim(pid);
            used += measure_process(pid);
        }
    }
    for (size_t i = 0; used > limit && i < count; i++)
        (void)kill(-groups[i], SIGKILL);
    return used <= limit;
}
