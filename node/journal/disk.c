/* The journal's file layer on a real file system. */
#include "node/journal/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/rights.h"

#define LOCK_NAME "journal.lock"

static int outcome(int result)
{
    return result < 0 ? -errno : result;
}

static int posix_open(const struct journal_disk *disk, const char *name, enum disk_use use)
{
    RIGHTS_OF(disk->user);
    static const int flags[] = {[DISK_READ] = O_RDONLY,
                                [DISK_CHANGE] = O_RDWR | O_NOFOLLOW,
                                [DISK_CREATE] = O_RDWR | O_NOFOLLOW | O_CREAT | O_TRUNC};
    return outcome(openat(disk->folder, name, flags[use] | O_CLOEXEC | O_NONBLOCK, 0600));
}

static int64_t posix_size(const struct journal_disk *disk, int file)
{
    (void)disk;
    struct stat about;
    if (fstat(file, &about) < 0)
        return -errno;
    return S_ISREG(about.st_mode) ? (int64_t)about.st_size
                                  : -(S_ISDIR(about.st_mode) ? EISDIR : EINVAL);
}

static int64_t posix_read(const struct journal_disk *disk, int file, void *bytes, size_t size,
                          uint64_t offset)
{
    (void)disk;
    ssize_t got;
    do
        got = pread(file, bytes, size, (off_t)offset);
    while (got < 0 && errno == EINTR);
    return got < 0 ? -errno : got;
}

static int64_t posix_write(const struct journal_disk *disk, int file, const void *bytes,
                           size_t size, uint64_t offset)
{
    (void)disk;
    ssize_t put;
    do
        put = pwrite(file, bytes, size, (off_t)offset);
    while (put < 0 && errno == EINTR);
    return put < 0 ? -errno : put;
}

static int posix_cut(const struct journal_disk *disk, int file, uint64_t size)
{
    (void)disk;
    return outcome(ftruncate(file, (off_t)size));
}

static int posix_sync(const struct journal_disk *disk, int file)
{
    (void)disk;
    return outcome(fdatasync(file));
}

static void posix_close(const struct journal_disk *disk, int file)
{
    (void)disk;
    close(file);
}

static int posix_rename(const struct journal_disk *disk, const char *from, const char *to)
{
    RIGHTS_OF(disk->user);
    return outcome(renameat(disk->folder, from, disk->folder, to));
}

static int posix_remove(const struct journal_disk *disk, const char *name)
{
    RIGHTS_OF(disk->user);
    return outcome(unlinkat(disk->folder, name, 0));
}

static int posix_link(const struct journal_disk *disk, const char *from, const char *to)
{
    RIGHTS_OF(disk->user);
    int removed = posix_remove(disk, to);
    if (removed < 0 && removed != -ENOENT)
        return removed;
    return outcome(linkat(disk->folder, from, disk->folder, to, 0));
}

static int posix_sync_names(const struct journal_disk *disk)
{
    return outcome(fsync(disk->folder));
}

/* The lock lies in a file of its own, since the journal's is replaced at a rotation. */
static int posix_lock(const struct journal_disk *disk, char holder[80])
{
    RIGHTS_OF(disk->user);
    int flags = O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW;
    int file = openat(disk->folder, LOCK_NAME, flags, 0600);
    holder[0] = '\0';
    if (file < 0)
        return -errno;
    if (flock(file, LOCK_EX | LOCK_NB) < 0) {
        int failed = -errno;
        ssize_t got = pread(file, holder, 79, 0);
        holder[got > 0 ? got : 0] = '\0';
        holder[strcspn(holder, "\n")] = '\0';
        close(file);
        return failed;
    }
    /* whose it is serves people only: a full disk is no reason to stop here */
    char text[80];
    int size = snprintf(text, sizeof text, "process %ld\n", (long)getpid());
    if (ftruncate(file, 0) < 0 || pwrite(file, text, (size_t)size, 0) < 0)
        return file;
    return file;
}

static uint64_t posix_stamp(const struct journal_disk *disk)
{
    (void)disk;
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * UINT64_C(1000000000) + (uint64_t)now.tv_nsec;
}

static struct journal_disk posix_disk(int folder)
{
    return (struct journal_disk){
        .folder = folder,
        .user = rights_find_present(),
        .open = posix_open,
        .size = posix_size,
        .read = posix_read,
        .write = posix_write,
        .cut = posix_cut,
        .sync = posix_sync,
        .close = posix_close,
        .rename = posix_rename,
        .link = posix_link,
        .remove = posix_remove,
        .sync_names = posix_sync_names,
        .lock = posix_lock,
        .stamp = posix_stamp,
    };
}

bool journal_disk_open(const char *dir, struct journal_disk *disk, struct fault *fault)
{
    RIGHTS_OF_AGENT(dir);
    if (mkdir(dir, 0700) < 0 && errno != EEXIST)
        return fault_set(fault, "%s: cannot be created (%s); create it for the user of the agent",
                         dir, strerror(errno));
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return fault_set(fault,
                         "%s: cannot be opened (%s); expected a folder that belongs to the agent",
                         dir, strerror(errno));
    *disk = posix_disk(fd);
    return true;
}

struct journal_disk journal_disk_here(void)
{
    return posix_disk(AT_FDCWD);
}

void journal_disk_close(struct journal_disk *disk)
{
    if (disk->folder >= 0)
        close(disk->folder);
    disk->folder = -1;
}
