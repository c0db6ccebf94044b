/* Measures and limits the memory of sandboxed processes (sandbox_memory.h). */
#include "node/base/sandbox_memory.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/identity.h"

#define PROCESS_BYTES ((uint64_t)2 << 20) /* counted for each process, which limits their number */

/* Returns the bytes in a line such as "RssAnon:   1234 kB"; 0 if there is none. */
static uint64_t read_bytes(const struct process_status *status, const char *label)
{
    uint64_t kilobytes;
    (void)identity_find_number(status, label, 0, &kilobytes);
    return kilobytes << 10;
}

uint64_t sandbox_memory_choose_limit(void)
{
    struct process_status status;
    (void)identity_read_status_file("/proc/meminfo", &status);
    uint64_t share = read_bytes(&status, "MemAvailable") / 4 * 3;
    return share > SANDBOX_MEMORY_LEAST ? share : SANDBOX_MEMORY_LEAST;
}

/* Returns the memory of a process that the kernel cannot simply drop, as it can the pages of
 * files. */
static uint64_t measure_process(pid_t pid)
{
    struct process_status status;
    (void)identity_read_status(pid, &status);
    return PROCESS_BYTES + read_bytes(&status, "RssAnon") + read_bytes(&status, "RssShmem") +
           read_bytes(&status, "VmPTE") + read_bytes(&status, "VmSwap");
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
