#include "node/backup/copy.h"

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
#define LINKS_SYNCED_MAX 256 /* one by one; for more, one syncfs() is quicker */
#define SYNC_STACK ((size_t)64 << 10)
#define PIECE ((size_t)8 << 20)   /* progress is reported after each */
#define BUFFER ((size_t)64 << 10) /* on the stack */
#define MODE_BITS 07777

/* --- syncing written files in batches --- */

struct syncing {
    pthread_t thread;
    const struct copy *copy;
    uint32_t share; /* every SYNCS-th file is ours */
    int error;
};

/* Runs on a thread: syncs every SYNCS-th queued file, and records the first error. */
static void *sync_share_of_files(void *context)
{
    struct syncing *s = context;
    for (uint32_t i = s->share; i < s->copy->count; i += SYNCS)
        if (fsync(s->copy->written[i]) != 0 && s->error == 0)
            s->error = errno;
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
    int error = 0;
    for (uint32_t i = 0; i < SYNCS; i++) {
        all[i] = (struct syncing){.copy = copy, .share = i};
        started[i] = i > 0 && i < copy->count &&
                     thread_start(&all[i].thread, SYNC_STACK, sync_share_of_files, &all[i]);
    }
    for (uint32_t i = 0; i < SYNCS; i++) {
        if (started[i])
            pthread_join(all[i].thread, NULL);
        else
            (void)sync_share_of_files(&all[i]);
        error = error ? error : all[i].error;
    }
    copy_close(copy);
    return error == 0 || fault_set(fault, "cannot be made durable: %s", strerror(error));
}

bool copy_needs_syncfs(const struct copy *copy)
{
    return copy->clones || copy->links > LINKS_SYNCED_MAX;
}

/* Takes over `fd` and queues it for fsync(); syncs and closes the batch when it is full. It only
 * closes `fd` if one syncfs() is going to make all files durable. */
static bool queue_for_sync(struct copy *copy, int fd, struct fault *fault)
{
    if (copy_needs_syncfs(copy)) {
        (void)close(fd);
        return true;
    }
    copy->written[copy->count++] = fd;
    return copy->count < COPY_OPEN_MAX || copy_sync(copy, fault);
}

bool copy_folder(struct copy *copy, int folder, struct fault *fault)
{
    int fd = fcntl(folder, F_DUPFD_CLOEXEC, 0);
    return fd >= 0 ? queue_for_sync(copy, fd, fault)
                   : fault_set(fault, "cannot be made durable: %s", strerror(errno));
}

bool copy_note_link(struct copy *copy, int folder, const char *name, struct fault *fault)
{
    copy->links++;
    if (copy_needs_syncfs(copy))
        return true;
    int fd = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    return fd >= 0 ? queue_for_sync(copy, fd, fault)
                   : fault_set(fault, "cannot be made durable: %s", strerror(errno));
}

/* --- copying bytes --- */

/* Copies up to one buffer at offset `at` with pread() and pwrite(). Returns the number of bytes, or
 * -1. */
static ssize_t copy_piece_by_buffer(int in, int out, off_t at, size_t size)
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

/* Copies up to PIECE bytes at offset `at`, within the kernel if possible. Returns the number of
 * bytes, or -1. */
static ssize_t copy_piece(int in, int out, off_t at, size_t size)
{
    off_t from = at, to = at;
    ssize_t got = copy_file_range(in, &from, out, &to, size < PIECE ? size : PIECE, 0);
    if (got < 0 && errno != ENOSPC && errno != EDQUOT && errno != EIO)
        /* copy_file_range() does not work for these files */
        return copy_piece_by_buffer(in, out, at, size);
    return got;
}

/* Reports that more bytes are copied. Returns false, with errno ECANCELED, if the owner cancels the
 * copy. */
static bool report_progress(const struct copy *copy, ssize_t bytes)
{
    errno = ECANCELED;
    return !copy->more || copy->more(copy->owner, (uint64_t)bytes);
}

static bool copy_range(const struct copy *copy, int in, int out, off_t at, off_t end)
{
    while (at < end) {
        ssize_t got = copy_piece(in, out, at, (size_t)(end - at));
        if (got == 0)
            errno = ESTALE; /* it has become shorter */
        if (got <= 0 || !report_progress(copy, got))
            return false;
        at += got;
    }
    return true;
}

/* Copies the file from offset `at` to its end. Holes stay holes, unless copy->plain is set. */
static bool copy_sparse_bytes(const struct copy *copy, int in, int out, off_t at,
                              const struct stat *about)
{
    off_t size = about->st_size;
    if (copy->plain || about->st_blocks * 512 >= size)
        return copy_range(copy, in, out, at, size);
    for (off_t end; at < size; at = end) {
        off_t data = lseek(in, at, SEEK_DATA);
        if (data < 0 && errno == ENXIO)
            break;
        data = data < 0 ? at : data;
        end = lseek(in, data, SEEK_HOLE);
        end = end <= data ? size : end;
        if (!copy_range(copy, in, out, data, end))
            return false;
    }
    return ftruncate(out, size) == 0;
}

/* --- one file --- */

/* Compares both files up to offset `end`, and rewrites the blocks of `out` that differ. */
static bool update_changed_bytes(const struct copy *copy, int in, int out, off_t end, bool *changed)
{
    char wanted[BUFFER], present[BUFFER];
    for (off_t at = 0; at < end;) {
        size_t size = (size_t)(end - at) < BUFFER ? (size_t)(end - at) : BUFFER;
        ssize_t got = pread(in, wanted, size, at);
        if (got == 0)
            errno = ESTALE;
        if (got <= 0 || !report_progress(copy, got))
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

/* Gives `out` the bytes, mode and owner of `in`, by a reflink if possible. Sets *changed if it
 * finds a difference. */
static bool copy_contents(const struct copy *copy, int in, int out, bool *changed)
{
    struct stat about, present;
    if (fstat(in, &about) != 0 || fstat(out, &present) != 0)
        return false;
    bool is_sparse = about.st_blocks * 512 < about.st_size / 2; /* comparing would read the holes */
    off_t both = 0;
    if (!is_sparse)
        both = present.st_size < about.st_size ? present.st_size : about.st_size;
    *changed |= is_sparse || present.st_size != about.st_size;
    return (present.st_size <= both || ftruncate(out, both) == 0) &&
           ((copy->clones && ioctl(out, FICLONE, in) == 0) ||
            (update_changed_bytes(copy, in, out, both, changed) &&
             copy_sparse_bytes(copy, in, out, both, &about))) &&
           copy_rights(out, &about, changed);
}

/* Opens an existing copy of `in` for updating. Returns -1 unless it is a regular file without
 * further hard links: a file that both folders share is never written to. */
static int open_earlier_copy(int in, int to, const char *name)
{
    struct stat source, about;
    int out = openat(to, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    if (out >= 0 && fstat(out, &about) == 0 && fstat(in, &source) == 0 && S_ISREG(about.st_mode) &&
        about.st_nlink == 1 && about.st_ino != source.st_ino)
        return out;
    disk_close(&out);
    return -1;
}

/* Creates the file `name` in the folder `to`, and returns it open. Sets *changed and copy->made if
 * that succeeds. Returns -1 if it fails or the file exists. */
static int create_target(struct copy *copy, int to, const char *name, bool *changed)
{
    int out =
        openat(to, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
    *changed = out >= 0;
    copy->made |= *changed;
    return out;
}

/* Opens the destination of a copy: a new file, or an earlier copy that can be updated. Any other
 * file of that name is replaced. */
static int open_target(struct copy *copy, int in, int to, const char *name, bool *changed)
{
    int out = create_target(copy, to, name, changed);
    if (out >= 0 || errno != EEXIST)
        return out;
    out = open_earlier_copy(in, to, name);
    return out >= 0 || unlinkat(to, name, 0) != 0 ? out : create_target(copy, to, name, changed);
}

bool copy_file(struct copy *copy, int from, int to, const char *name, struct fault *fault)
{
    int OPENED in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    if (in < 0 && errno == ENOENT)
        return true;
    if (in < 0 || !rights_may_copy(from, in))
        return fault_set(fault, "cannot be copied: %s", strerror(errno));
    return copy_open_file(copy, in, to, name, fault);
}

bool copy_open_file(struct copy *copy, int in, int to, const char *name, struct fault *fault)
{
    bool changed = false;
    int out = open_target(copy, in, to, name, &changed);
    bool good = out >= 0 && copy_contents(copy, in, out, &changed);
    if (good && changed)
        return queue_for_sync(copy, out, fault);
    disk_close(&out);
    return good || fault_set(fault, "cannot be copied: %s",
                             errno == ESTALE ? "it changes while it is copied; is a node running?"
                                             : strerror(errno));
}
