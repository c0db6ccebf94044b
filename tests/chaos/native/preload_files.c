/* Makes files agree with the clock of a story (clock.h): their times, and the processor time that
 * /proc shows. As work takes no time there, it also kills the program under test in the middle of
 * its work on folders, when the harness asks for that. And it reports what is synced, so that a
 * power cut can lose the rest (host/page_cache.py). */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "tests/chaos/native/clock.h"
#include "tests/chaos/native/preload_moments.h"

#define PROGRAM_UNDER_TEST "/usr/local/bin/stagger"
#define DISKS "/srv/"             /* the node's home and all its other disks are below it */
#define SYNCS_SOCKET "/run/syncs" /* it exists only if a power cut loses writes */
#define BACKUP_PREFIX "data-backup-"
#define FIELDS_BEFORE_USER_TIME 11
#define NS_PER_BUSY_TICK (20 * NS_PER_MS)

/* --- times of files --- */

/* Returns the virtual time at which the kernel has written this real one. Different times stay
 * different. */
static struct timespec translate_time(struct timespec time)
{
    int64_t real_ns = time.tv_sec * NS_PER_S + time.tv_nsec;
    if (!story_clock || real_ns >= CLOCK_EPOCH_NS)
        return time;
    int64_t low = 0, high = story_clock->step_count;
    while (high - low > 1) {
        int64_t middle = (low + high) / 2;
        if (story_clock->steps[middle].real_ns <= real_ns)
            low = middle;
        else
            high = middle;
    }
    const struct clock_step *step = &story_clock->steps[low];
    int64_t after_ns = real_ns - step->real_ns;
    int64_t ns = CLOCK_EPOCH_NS + step->virtual_ns + (after_ns > 0 ? after_ns / 1000 : after_ns);
    return (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
}

int fstatat(int folder, const char *restrict path, struct stat *restrict about, int flags)
{
    FIND_REAL(fstatat);
    int result = real(folder, path, about, flags);
    if (result == 0) {
        about->st_mtim = translate_time(about->st_mtim);
        about->st_ctim = translate_time(about->st_ctim);
    }
    return result;
}

int stat(const char *restrict path, struct stat *restrict about)
{
    return fstatat(AT_FDCWD, path, about, 0);
}

int lstat(const char *restrict path, struct stat *restrict about)
{
    return fstatat(AT_FDCWD, path, about, AT_SYMLINK_NOFOLLOW);
}

int fstat(int file, struct stat *about)
{
    FIND_REAL(fstat);
    return file < 0 ? real(file, about) : fstatat(file, "", about, AT_EMPTY_PATH);
}

static void translate_stamp(struct statx_timestamp *stamp)
{
    struct timespec time = translate_time((struct timespec){stamp->tv_sec, stamp->tv_nsec});
    stamp->tv_sec = time.tv_sec;
    stamp->tv_nsec = (uint32_t)time.tv_nsec;
}

int statx(int folder, const char *restrict path, int flags, unsigned mask,
          struct statx *restrict about)
{
    FIND_REAL(statx);
    int result = real(folder, path, flags, mask, about);
    if (result == 0) {
        translate_stamp(&about->stx_mtime);
        translate_stamp(&about->stx_ctime);
        translate_stamp(&about->stx_btime);
    }
    return result;
}

/* --- processor time --- */

/* Returns a copy of /proc/PID/stat with the time that a busy process would have used, or -1 for any
 * other file. */
static int open_busy_stat(const char *path)
{
    char text[1024] = "", *rest;
    long process = story_clock && strncmp(path, "/proc/", 6) == 0 ? strtol(path + 6, &rest, 10) : 0;
    if (process <= 0 || process >= CLOCK_THREADS_MAX || strcmp(rest, "/stat") != 0 ||
        story_clock->busy[process].from_ns == 0)
        return -1;
    int file = (int)syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
    ssize_t size = read(file, text, sizeof text - 1);
    (void)close(file);
    const char *field = size > 0 ? strrchr(text, ')') : NULL;
    for (int i = 0; field && i <= FIELDS_BEFORE_USER_TIME; i++)
        field = strchr(field + 1, ' ');
    if (!field)
        return -1;
    const struct clock_busy *busy = &story_clock->busy[process];
    int64_t end_ns = busy->until_ns < story_clock->now_ns ? busy->until_ns : story_clock->now_ns;
    int copy = memfd_create("stat", MFD_CLOEXEC);
    (void)dprintf(copy, "%.*s %lld%s", (int)(field - text), text,
                  (long long)((end_ns - busy->from_ns) / NS_PER_BUSY_TICK), strchr(field + 1, ' '));
    (void)lseek(copy, 0, SEEK_SET);
    return copy;
}

FILE *fopen(const char *restrict path, const char *restrict mode)
{
    FIND_REAL(fopen);
    int copy = open_busy_stat(path);
    return copy >= 0 ? fdopen(copy, "r") : real(path, mode);
}

int open(const char *path, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    bool creates = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE;
    mode_t mode = creates ? va_arg(more, mode_t) : 0; /* NOLINT(clang-analyzer-security.VAList) */
    va_end(more);
    int copy = open_busy_stat(path);
    return copy >= 0 ? copy : openat(AT_FDCWD, path, flags, mode);
}

/* --- syncs --- */

/* Tells the harness what has been synced, and waits until it has taken note. Inode 0 means all
 * files of the device, and device 0 for all devices. */
static void report_sync(dev_t device, ino_t inode, off_t length)
{
    const struct sockaddr_un address = {AF_UNIX, SYNCS_SOCKET};
    char text[80];
    int error = errno;
    int size = snprintf(text, sizeof text, "%llu %llu %lld\n", (unsigned long long)device,
                        (unsigned long long)inode, (long long)length);
    /* A devnet's files are not the host's, and its vote would come after the harness has noted the
     * block. */
    bool is_wanted =
        access(SYNCS_SOCKET, W_OK) == 0 && strcmp(program_invocation_short_name, "devnet") != 0;
    int harness = is_wanted ? socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
    if (harness >= 0 && connect(harness, (const struct sockaddr *)&address, sizeof address) == 0 &&
        send(harness, text, (size_t)size, MSG_NOSIGNAL) == size) {
        while (read(harness, text, 1) < 0 && errno == EINTR) {
        }
    }
    if (harness >= 0)
        (void)close(harness);
    errno = error;
}

static bool link_starts_with(const char *link, const char *start)
{
    char target[PATH_MAX] = "";
    return readlink(link, target, sizeof target - 1) > 0 &&
           strncmp(target, start, strlen(start)) == 0;
}

/* Lets the program under test wait as for an overloaded disk. A devnet's files are not on it. */
static void delay_sync(void)
{
    const int64_t ms = story_clock ? story_clock->sync_ms : 0;
    if (ms > 0 && strcmp(program_invocation_short_name, "devnet") != 0 &&
        link_starts_with("/proc/self/exe", PROGRAM_UNDER_TEST))
        (void)nanosleep(&(struct timespec){ms / 1000, ms % 1000 * NS_PER_MS}, NULL);
}

int fsync(int file)
{
    FIND_REAL(fsync);
    struct stat about;
    delay_sync();
    if (story_clock && fstat(file, &about) == 0 && S_ISREG(about.st_mode))
        report_sync(about.st_dev, about.st_ino, about.st_size);
    return real(file);
}

int syncfs(int file)
{
    FIND_REAL(syncfs);
    struct stat about;
    delay_sync();
    if (story_clock && fstat(file, &about) == 0)
        report_sync(about.st_dev, 0, 0);
    return real(file);
}

/* In a story the real one is left out, since it would sync the disks of the real machine. */
void sync(void)
{
    FIND_REAL(sync);
    if (story_clock)
        report_sync(0, 0, 0);
    else
        real();
}

/* --- a kill before a change of a folder --- */

static bool has_entry(int folder, const char *path)
{
    struct stat about;
    return fstatat(folder, path, &about, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Returns whether the harness wants to hear of this process's changes. */
static bool is_watched(void)
{
    return story_clock && moments_are_recorded() &&
           link_starts_with("/proc/self/exe", PROGRAM_UNDER_TEST);
}

static void count_change(int folder, const char *path)
{
    char link[64];
    if (!story_clock || story_clock->changes_until_kill == 0)
        return;
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", folder);
    bool on_disks =
        *path == '/' ? strncmp(path, DISKS, strlen(DISKS)) == 0 : link_starts_with(link, DISKS);
    if (on_disks && link_starts_with("/proc/self/exe", PROGRAM_UNDER_TEST) &&
        --story_clock->changes_until_kill == 0)
        (void)raise(SIGKILL);
}

/* A backup gets its name when it is complete, so its time passes before that. */
static void delay_backup(const char *to)
{
    const char *name = strrchr(to, '/') ? strrchr(to, '/') + 1 : to;
    if (story_clock && story_clock->backup_s > 0 &&
        strncmp(name, BACKUP_PREFIX, strlen(BACKUP_PREFIX)) == 0 && !strchr(name, '.') &&
        link_starts_with("/proc/self/exe", PROGRAM_UNDER_TEST))
        (void)nanosleep(&(struct timespec){.tv_sec = story_clock->backup_s}, NULL);
}

int renameat2(int from_folder, const char *from, int to_folder, const char *to, unsigned flags)
{
    FIND_REAL(renameat2);
    delay_backup(to);
    count_change(to_folder, to);
    if (is_watched() && has_entry(from_folder, from))
        moments_announce_change("rename", to_folder, to);
    return real(from_folder, from, to_folder, to, flags);
}

int renameat(int from_folder, const char *from, int to_folder, const char *to)
{
    return renameat2(from_folder, from, to_folder, to, 0);
}

int rename(const char *from, const char *to)
{
    return renameat2(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int unlinkat(int folder, const char *path, int flags)
{
    FIND_REAL(unlinkat);
    count_change(folder, path);
    if (is_watched() && has_entry(folder, path))
        moments_announce_change("remove", folder, path);
    return real(folder, path, flags);
}

int unlink(const char *path)
{
    return unlinkat(AT_FDCWD, path, 0);
}

int rmdir(const char *path)
{
    return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

int mkdirat(int folder, const char *path, mode_t mode)
{
    FIND_REAL(mkdirat);
    count_change(folder, path);
    if (is_watched() && !has_entry(folder, path))
        moments_announce_change("mkdir", folder, path);
    return real(folder, path, mode);
}

int mkdir(const char *path, mode_t mode)
{
    return mkdirat(AT_FDCWD, path, mode);
}

int linkat(int from_folder, const char *from, int to_folder, const char *to, int flags)
{
    FIND_REAL(linkat);
    count_change(to_folder, to);
    if (is_watched())
        moments_announce_change("link", to_folder, to);
    return real(from_folder, from, to_folder, to, flags);
}

int symlinkat(const char *target, int folder, const char *path)
{
    FIND_REAL(symlinkat);
    count_change(folder, path);
    if (is_watched())
        moments_announce_change("symlink", folder, path);
    return real(target, folder, path);
}

int symlink(const char *target, const char *path)
{
    return symlinkat(target, AT_FDCWD, path);
}

/* The journal grows in place, and each of its records ends with this call. */
int fdatasync(int file)
{
    if (is_watched())
        moments_announce_change("sync", file, "");
    return fsync(file);
}
