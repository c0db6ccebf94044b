#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* pidfd_open */
#endif

#include "node/base/identity.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "proto/base/process.h"

#define PROC_PATH_MAX 64
#define COMMAND_BYTES 1024

void boot_id_read(char boot[BOOT_ID_MAX])
{
    const char *path = getenv("STAGGER_BOOT_ID_FILE");
    (void)disk_text(path && *path ? path : "/proc/sys/kernel/random/boot_id", boot, BOOT_ID_MAX);
    boot[strspn(boot, "0123456789abcdef-")] = '\0';
}

bool identity_of(pid_t pid, struct identity *identity)
{
    char path[64];
    struct process_stat about;
    snprintf(path, sizeof path, "/proc/%ld/stat", (long)pid);
    *identity = (struct identity){.pid = pid};
    if (pid <= 0 || !process_stat(path, &about) || about.start == 0)
        return false;
    identity->start = about.start;
    boot_id_read(identity->boot);
    return true;
}

/* The process's ticks count from the boot. In a container with clocks of its own, ours might not,
 * and then the folder in /proc serves, which is never older than its process. */
int64_t identity_find_start_ms(const struct identity *identity)
{
    char path[PROC_PATH_MAX], uptime[PROC_PATH_MAX] = "";
    struct timespec now, since_boot;
    struct stat about;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    (void)clock_gettime(CLOCK_BOOTTIME, &since_boot);
    (void)disk_text("/proc/uptime", uptime, sizeof uptime);
    if (llabs(strtoll(uptime, NULL, 10) - since_boot.tv_sec) <= 1)
        return (now.tv_sec - since_boot.tv_sec) * INT64_C(1000) +
               (now.tv_nsec - since_boot.tv_nsec) / 1000000 +
               (int64_t)identity->start * 1000 / sysconf(_SC_CLK_TCK);
    snprintf(path, sizeof path, "/proc/%ld", (long)identity->pid);
    const struct timespec start = stat(path, &about) == 0 ? about.st_ctim : now;
    return start.tv_sec * INT64_C(1000) + start.tv_nsec / 1000000;
}

bool identity_read_status_file(const char *path, struct process_status *status)
{
    status->text[0] = '\n';
    return disk_text(path, status->text + 1, sizeof status->text - 1);
}

bool identity_read_status(pid_t pid, struct process_status *status)
{
    char path[PROC_PATH_MAX];
    snprintf(path, sizeof path, "/proc/%ld/status", (long)pid);
    return identity_read_status_file(path, status);
}

bool identity_find_number(const struct process_status *status, const char *label, size_t index,
                          uint64_t *number)
{
    char start[32], *end;
    int length = snprintf(start, sizeof start, "\n%s:", label);
    const char *at = strstr(status->text, start);
    *number = 0;
    for (at = at ? at + length : ""; *(at += strspn(at, " \t")) >= '0' && *at <= '9'; at = end) {
        uint64_t found = strtoull(at, &end, 10);
        if (index-- == 0) {
            *number = found;
            return true;
        }
    }
    return false;
}

/* Such a program can make its owner the real user too, as sudo does. Where the program cannot be seen, the caller's group gives
 * away those of root's. */
bool identity_find_user(pid_t pid, uid_t *user)
{
    char path[PROC_PATH_MAX];
    struct process_status status;
    uint64_t real, effective, group;
    struct stat program;
    if (!identity_read_status(pid, &status) || !identity_find_number(&status, "Uid", 0, &real) ||
        !identity_find_number(&status, "Uid", 1, &effective) ||
        !identity_find_number(&status, "Gid", 0, &group) || real != effective)
        return false;
    *user = (uid_t)real;
    snprintf(path, sizeof path, "/proc/%ld/exe", (long)pid);
    if (stat(path, &program) == 0)
        return (program.st_mode & S_ISUID) == 0;
    return *user != 0 || group == 0;
}

bool identity_looks_like_node(pid_t pid)
{
    char path[PROC_PATH_MAX], line[COMMAND_BYTES];
    snprintf(path, sizeof path, "/proc/%ld/cmdline", (long)pid);
    int OPENED file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = read(file, line, sizeof line - 1);
    line[size > 0 ? size : 0] = '\0';
    for (ssize_t i = 0; i + 1 < size; i++)
        if (line[i] == '\0')
            line[i] = ' ';
    return launch_is_node(line);
}

static bool has_ended(int process)
{
    struct pollfd item = {process, POLLIN, 0};
    return poll(&item, 1, 0) > 0;
}

int identity_open(const struct identity *identity)
{
    struct identity present;
    int process = identity->pid > 0 ? pidfd_open(identity->pid, 0) : -1;
    if (process < 0)
        return -1;
    if (!identity_of(identity->pid, &present) || present.start != identity->start ||
        strcmp(present.boot, identity->boot) != 0 || has_ended(process)) {
        (void)close(process);
        return -1;
    }
    return process;
}

static int line_make(const struct identity *identity, int fd, char out[IDENTITY_TEXT_MAX])
{
    struct stat about;
    if (fstat(fd, &about) != 0)
        return -1;
    return snprintf(out, IDENTITY_TEXT_MAX, "pid %ld start %" PRIu64 " file %ju boot %s\n",
                    (long)identity->pid, identity->start, (uintmax_t)about.st_ino, identity->boot);
}

bool identity_write(const struct identity *identity, int fd)
{
    char text[IDENTITY_TEXT_MAX];
    struct stat about;
    int length = line_make(identity, fd, text);
    return length > 0 && fstat(fd, &about) == 0 &&
           (about.st_size <= length || ftruncate(fd, 0) == 0) && /* it may wait for the disk */
           pwrite(fd, text, (size_t)length, 0) == length;
}

/* What is not exactly as it would be written is no line of ours. */
bool identity_read(struct identity *identity, int fd)
{
    char text[IDENTITY_TEXT_MAX], again[IDENTITY_TEXT_MAX];
    long pid = 0;
    ssize_t got = pread(fd, text, sizeof text - 1, 0);
    *identity = (struct identity){0};
    text[got > 0 ? got : 0] = '\0';
    if (sscanf(text, "pid %9ld start %" SCNu64 " file %*u boot %39[0-9a-f-]", &pid,
               &identity->start, identity->boot) != 3)
        return false;
    identity->pid = (pid_t)pid;
    return line_make(identity, fd, again) > 0 && strcmp(text, again) == 0;
}
