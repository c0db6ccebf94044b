#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* copy_file_range, SEEK_DATA */
#endif

#include "node/runtime/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <pthread.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/thread.h"
#include "node/base/rights.h"

#define SYNCS 8
#define SYNC_STACK ((size_t)64 << 10)
#define PIECE ((size_t)8 << 20)   /* after which progress is told */
#define BUFFER ((size_t)64 << 10) /* on the stack */
#define MODE_BITS 07777

/* --- what is written, until it is durable --- */

struct syncing {
    pthread_t thread;
    const struct copy *copy;
    uint32_t share; /* every SYNCS-th file is ours */
    int wrong;
};

static void *share_sync(void *context)
{
    struct syncing *s = context;
    for (uint32_t i = s->share; i < s->copy->count; i += SYNCS)
        if (fsync(s->copy->written[i]) != 0 && s->wrong == 0)
            s->wrong = errno;
    return NULL;
}

void copy_close(struct copy *copy)
{
    while (copy->count > 0)
        (void)close(copy->written[--copy->count]);
}

bool copy_sync(struct copy *copy, struct fault *fault)
{
    struct syncing all[SYNCS];
    bool started[SYNCS];
    int wrong = 0;
    for (uint32_t i = 0; i < SYNCS; i++) {
        all[i] = (struct syncing){.copy = copy, .share = i};
        started[i] = i > 0 && i < copy->count &&
                     thread_start(&all[i].thread, SYNC_STACK, share_sync, &all[i]);
    }
    for (uint32_t i = 0; i < SYNCS; i++) {
        if (started[i])
            pthread_join(all[i].thread, NULL);
        else
            (void)share_sync(&all[i]);
        wrong = wrong ? wrong : all[i].wrong;
    }
    copy_close(copy);
    return wrong == 0 || fault_set(fault, "cannot be made durable: %s", strerror(wrong));
}

/* The descriptor is ours from now on. */
static bool written(struct copy *copy, int fd, struct fault *fault)
{
    if (copy->clones) {
        (void)close(fd);
        return true;
    }
    copy->written[copy->count++] = fd;
    return copy->count < COPY_OPEN_MAX || copy_sync(copy, fault);
}

bool copy_folder(struct copy *copy, int folder, struct fault *fault)
{
    int fd = fcntl(folder, F_DUPFD_CLOEXEC, 0);
    return fd >= 0 ? written(copy, fd, fault)
                   : fault_set(fault, "cannot be made durable: %s", strerror(errno));
}

/* --- bytes --- */

static ssize_t piece_by_hand(int in, int out, off_t at, size_t size)
{
    char buffer[BUFFER];
    ssize_t got = pread(in, buffer, size < sizeof buffer ? size : sizeof buffer, at);
    for (ssize_t put = 0, one; put < got; put += one) {
        one = pwrite(out, buffer + put, (size_t)(got - put), at + put);
        if (one < 0)
            return -1;
    }
    return got;
}

static ssize_t piece_copy(int in, int out, off_t at, size_t size)
{
    off_t from = at, to = at;
    ssize_t got = copy_file_range(in, &from, out, &to, size < PIECE ? size : PIECE, 0);
    if (got < 0 && errno != ENOSPC && errno != EDQUOT && errno != EIO)
        return piece_by_hand(in, out, at, size); /* not between these two, or not here */
    return got;
}

static bool is_wanted(const struct copy *copy, ssize_t bytes)
{
    errno = ECANCELED;
    return !copy->more || copy->more(copy->owner, (uint64_t)bytes);
}

static bool range_copy(const struct copy *copy, int in, int out, off_t at, off_t end)
{
    while (at < end) {
        ssize_t got = piece_copy(in, out, at, (size_t)(end - at));
        if (got == 0)
            errno = ESTALE; /* it has become shorter */
        if (got <= 0 || !is_wanted(copy, got))
            return false;
        at += got;
    }
    return true;
}

/* Where there is data; holes stay holes. */
static bool bytes_copy(const struct copy *copy, int in, int out, off_t at, const struct stat *about)
{
    off_t size = about->st_size;
    if (copy->plain || about->st_blocks * 512 >= size)
        return range_copy(copy, in, out, at, size);
    for (off_t end; at < size; at = end) {
        off_t data = lseek(in, at, SEEK_DATA);
        if (data < 0 && errno == ENXIO)
            break;
        data = data < 0 ? at : data;
        end = lseek(in, data, SEEK_HOLE);
        end = end <= data ? size : end;
        if (!range_copy(copy, in, out, data, end))
            return false;
    }
    return ftruncate(out, size) == 0;
}

/* --- one file --- */

/* Its present bytes are compared up to `end`, and replaced where they are others. */
static bool bytes_update(const struct copy *copy, int in, int out, off_t end, bool *changed)
{
    char wanted[BUFFER], present[BUFFER];
    for (off_t at = 0; at < end;) {
        size_t size = (size_t)(end - at) < BUFFER ? (size_t)(end - at) : BUFFER;
        ssize_t got = pread(in, wanted, size, at);
        if (got == 0)
            errno = ESTALE;
        if (got <= 0 || !is_wanted(copy, got))
            return false;
        bool same = pread(out, present, (size_t)got, at) == got &&
                    memcmp(wanted, present, (size_t)got) == 0;
        if (!same && pwrite(out, wanted, (size_t)got, at) != got)
            return false;
        *changed |= !same;
        at += got;
    }
    return true;
}

bool copy_rights(int fd, const struct stat *about, bool *changed)
{
    struct stat present;
    if (fstat(fd, &present) != 0)
        return false;
    bool owner =
        geteuid() == 0 && (about->st_uid != present.st_uid || about->st_gid != present.st_gid);
    bool mode = owner || (about->st_mode & MODE_BITS) != (present.st_mode & MODE_BITS);
    *changed |= mode;
    return (!owner || fchown(fd, about->st_uid, about->st_gid) == 0) &&
           (!mode || fchmod(fd, about->st_mode & MODE_BITS) == 0);
}

static bool contents_copy(const struct copy *copy, int in, int out, bool *changed)
{
    struct stat about, present;
    if (fstat(in, &about) != 0 || fstat(out, &present) != 0)
        return false;
    bool hollow = about.st_blocks * 512 < about.st_size / 2; /* comparing would read the holes */
    off_t both = hollow ? 0 : present.st_size < about.st_size ? present.st_size : about.st_size;
    *changed |= hollow || present.st_size != about.st_size;
    return (present.st_size <= both || ftruncate(out, both) == 0) &&
           ((copy->clones && ioctl(out, FICLONE, in) == 0) ||
            (bytes_update(copy, in, out, both, changed) &&
             bytes_copy(copy, in, out, both, &about))) &&
           copy_rights(out, &about, changed);
}

/* An earlier copy that is a copy: what is in both folders is never written to. */
static int earlier_open(int in, int to, const char *name)
{
    struct stat source, about;
    int out = openat(to, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    if (out >= 0 && fstat(out, &about) == 0 && fstat(in, &source) == 0 && S_ISREG(about.st_mode) &&
        about.st_nlink == 1 && about.st_ino != source.st_ino)
        return out;
    disk_close(&out);
    return -1;
}

static int copy_make(struct copy *copy, int to, const char *name, bool *changed)
{
    int out =
        openat(to, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
    *changed = out >= 0;
    copy->made |= *changed;
    return out;
}

static int copy_open(struct copy *copy, int in, int to, const char *name, bool *changed)
{
    int out = copy_make(copy, to, name, changed);
    if (out >= 0 || errno != EEXIST)
        return out;
    out = earlier_open(in, to, name);
    return out >= 0 || unlinkat(to, name, 0) != 0 ? out : copy_make(copy, to, name, changed);
}

bool copy_file(struct copy *copy, int from, int to, const char *name, struct fault *fault)
{
    bool changed = false;
    int OPENED in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    if (in < 0 && errno == ENOENT)
        return true;
    int out = in < 0 || !rights_may_copy(from, in) ? -1 : copy_open(copy, in, to, name, &changed);
    bool good = out >= 0 && contents_copy(copy, in, out, &changed);
    if (good && changed)
        return written(copy, out, fault);
    disk_close(&out);
    return good || fault_set(fault, "cannot be copied: %s",
                             errno == ESTALE ? "it changes while it is copied; is a node running?"
                                             : strerror(errno));
}
