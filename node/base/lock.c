#include "node/base/lock.h"

#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/identity.h"

#define TRIES 5         /* of a file that its last holder removes while we open it */
#define TURN_TRIES 2000 /* a second or two, for a probe whose process gets no processor */
#define TURN_PAUSE_US 100

/* --- finding a lock's holder --- */

/* How far a lock's holder is trusted. A later value outranks an earlier one. */
enum holder_trust { NOT_SEEN, STRANGER, UNKNOWN, INSIDER, NOT_READ_YET };

struct holder {
    enum holder_trust standing;
    pid_t pid;
};

struct holder_query {
    struct stat about;
    uid_t friend;
    bool alone;
};

/* Returns whether the line `label` of a /proc/PID/status text has `number` among its first `count`
 * values. */
static bool status_line_has_number(const struct process_status *status, const char *label,
                                   uint64_t number, size_t count)
{
    uint64_t found;
    for (size_t i = 0; i < count && identity_find_number(status, label, i, &found); i++)
        if (found == number)
            return true;
    return false;
}

/* Returns whether the process with this /proc/PID/status is trusted to lock the file: its user is
 * root, ours, the owner or question->friend, or can write to it. The real user counts, since anyone
 * can run a setuid program. */
static bool could_holder_write(const struct process_status *status,
                               const struct holder_query *question)
{
    const struct stat *about = &question->about;
    const uid_t users[] = {0, geteuid(), about->st_uid, question->friend};
    for (size_t i = 0; i < sizeof users / sizeof *users; i++)
        if (status_line_has_number(status, "Uid", users[i], 1))
            return true;
    return (about->st_mode & S_IWOTH) ||
           ((about->st_mode & S_IWGRP) &&
            (status_line_has_number(status, "Gid", about->st_gid, 1) ||
             status_line_has_number(status, "Groups", about->st_gid, SIZE_MAX)));
}

/* Returns true if the process certainly does not have the locked file open. The kernel lists the
 * process that took the lock, but an untrusted user can let that one exit, and its pid can have
 * been reused. */
static bool is_known_not_to_hold(pid_t pid, const struct stat *about)
{
    char path[64];
    struct stat one;
    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (fstatat(dirfd(list), name, &one, 0) == 0
                ? one.st_dev == about->st_dev && one.st_ino == about->st_ino
                : errno != ENOENT)
            return false;
    return list != NULL;
}

/* Returns whether the process that holds a lock could change the locked file (INSIDER), could not
 * (STRANGER), or cannot be examined (UNKNOWN). */
static enum holder_trust classify_lock_holder(pid_t pid, const struct holder_query *question)
{
    struct process_status status;
    if (pid <= 0)
        return UNKNOWN;
    if (!identity_read_status(pid, &status))
        return kill(pid, 0) != 0 && errno == ESRCH ? STRANGER : UNKNOWN;
    return could_holder_write(&status, question) && !is_known_not_to_hold(pid, &question->about)
               ? INSIDER
               : STRANGER;
}

/* Returns whether a device from stat() matches the numbers in /proc/locks. On btrfs and overlays
 * the two differ, and both have the major number 0. */
static bool is_same_device(dev_t device, unsigned major_number, unsigned minor_number)
{
    return major(device) == major_number && (major_number == 0 || minor(device) == minor_number);
}

/* A line of /proc/locks, such as "1: POSIX  ADVISORY  WRITE 1234 08:01:131 0 EOF". */
struct listed_lock {
    char family[8], kind[8];
    int pid;
    unsigned major_number, minor_number;
    unsigned long long inode;
};

/* Skips the lines of processes that only wait for a lock. Returns false at the end, or if `locks`
 * is NULL. */
static bool read_next_lock(FILE *locks, struct listed_lock *lock)
{
    char line[200];
    while (locks && fgets(line, sizeof line, locks))
        if (sscanf(line, "%*d: %7s %*s %7s %d %x:%x:%llu", lock->family, lock->kind, &lock->pid,
                   &lock->major_number, &lock->minor_number, &lock->inode) == 6)
            return true;
    return false;
}

/* Searches /proc/locks for locks on a file, and returns their most trusted holder. */
static struct holder find_holder(const struct holder_query *question)
{
    FILE *STREAMED locks = fopen("/proc/locks", "re");
    struct holder found = {NOT_SEEN, 0};
    for (struct listed_lock lock; found.standing != INSIDER && read_next_lock(locks, &lock);) {
        if (lock.inode != question->about.st_ino ||
            !is_same_device(question->about.st_dev, lock.major_number, lock.minor_number))
            continue;
        bool is_exclusive = strcmp(lock.kind, "WRITE") == 0;
        if (question->alone && !is_exclusive)
            continue;
        /* Of the others, an exclusive one needs the right to write. */
        enum holder_trust standing = is_exclusive && strcmp(lock.family, "FLOCK") != 0
                                         ? INSIDER
                                         : classify_lock_holder(lock.pid, question);
        if (lock.pid < 0 && !is_exclusive)
            standing = STRANGER; /* no program that we wait for takes such a lock */
        if (standing > found.standing)
            found = (struct holder){standing, lock.pid};
    }
    return found;
}

static void answer_holder_query(const void *question, void *answer)
{
    *(struct holder *)answer = find_holder(question);
}

/* Runs find_holder() for an open file. `friend` is one more trusted user; with `alone`, only
 * exclusive locks count. A group-writable file with an access list counts as writable by anyone.
 * An earlier answer gives only its pid, since the lock can have changed hands. */
static struct holder find_holder_of(int fd, uid_t friend, bool alone)
{
    struct holder_query question;
    struct holder found = {NOT_SEEN, 0};
    struct stat about;
    if (fstat(fd, &about) != 0)
        return found;
    memset(&question, 0, sizeof question); /* the file's times would make it a new one */
    question.about.st_dev = about.st_dev;
    question.about.st_ino = about.st_ino;
    question.about.st_mode = about.st_mode;
    question.about.st_uid = about.st_uid;
    question.about.st_gid = about.st_gid;
    question.friend = friend;
    question.alone = alone;
    if ((about.st_mode & S_IWGRP) && fgetxattr(fd, "system.posix_acl_access", NULL, 0) > 0)
        question.about.st_mode |= S_IWOTH;
    const struct aside_job job = {answer_holder_query, &question, sizeof question, &found,
                                  sizeof found,        false};
    if (!aside_ask(job).is_fresh)
        found.standing = NOT_READ_YET;
    return found;
}

bool lock_is_on_descriptor(pid_t pid, int descriptor, const struct stat *file)
{
    char path[64], text[2048];
    struct stat about;
    snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)pid, descriptor);
    if (stat(path, &about) != 0 || about.st_dev != file->st_dev || about.st_ino != file->st_ino)
        return false;
    snprintf(path, sizeof path, "/proc/%d/fdinfo/%d", (int)pid, descriptor);
    return disk_text(path, text, sizeof text) && strstr(text, "lock:");
}

int lock_find_descriptor(pid_t pid, const struct stat *file)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        int descriptor = (int)strtol(name, NULL, 10);
        if (lock_is_on_descriptor(pid, descriptor, file))
            return descriptor;
    }
    return -1;
}

/* --- taking turns --- */

/* A probe holds the lock for a moment, and a second one would then take it for a running node. So
 * threads and processes take turns. A process shows its turn by a read lock on one byte of the root
 * folder, which anyone can open and no node needs. A thread never has this mutex while it reads
 * /proc/locks, or the loop would wait for that. */
static pthread_mutex_t probing = PTHREAD_MUTEX_INITIALIZER;

/* Returns whether a different process shows its turn for this byte, and is known to be no
 * stranger. */
static bool has_other_process_turn(int root, struct flock byte, const struct stat *file)
{
    struct holder_query question = {.friend = file->st_uid};
    byte.l_type = F_WRLCK;
    return fcntl(root, F_GETLK, &byte) == 0 && byte.l_type != F_UNLCK &&
           fstat(root, &question.about) == 0 &&
           classify_lock_holder(byte.l_pid, &question) == INSIDER;
}

/* Waits until no other process probes this file. Returns a descriptor whose closing ends the turn.
 * Processes that meet both step back, for different times. */
static int begin_turn(const struct stat *file)
{
    struct flock byte = {
        .l_whence = SEEK_SET, .l_start = (off_t)(file->st_ino % INT32_MAX), .l_len = 1};
    const int64_t until_ms = aside_is_in_loop() ? zclock_mono() + ASIDE_WAIT_MS : INT64_MAX;
    int root = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int i = 0; i < TURN_TRIES && zclock_mono() < until_ms; i++) {
        byte.l_type = F_RDLCK;
        if (fcntl(root, F_SETLK, &byte) != 0 || !has_other_process_turn(root, byte, file))
            break;
        byte.l_type = F_UNLCK;
        (void)fcntl(root, F_SETLK, &byte);
        (void)usleep(TURN_PAUSE_US * (unsigned)(1 + (getpid() + i) % 13));
    }
    return root;
}

/* --- asking about a lock --- */

/* Returns whether this process has a lock on the file that is no probe of one of its threads. */
static bool has_own_lock(const struct stat *about)
{
    pthread_mutex_lock(&probing);
    bool has_lock = lock_find_descriptor(getpid(), about) >= 0;
    pthread_mutex_unlock(&probing);
    return has_lock;
}

pid_t lock_find_holder(const struct stat *about, bool alone)
{
    int turn = begin_turn(about);
    const struct holder found =
        find_holder(&(struct holder_query){.about = *about, .alone = alone});
    disk_close(&turn);
    if (found.standing <= STRANGER || (found.pid == getpid() && !has_own_lock(about)))
        return 0;
    return found.pid;
}

void lock_read_summary(struct lock_summary *summary)
{
    FILE *STREAMED locks = fopen("/proc/locks", "re");
    *summary = (struct lock_summary){0};
    for (struct listed_lock lock; read_next_lock(locks, &lock);)
        summary->has_inode[lock.inode % LOCK_SUMMARY_SIZE] = true;
}

bool lock_summary_may_have(const struct lock_summary *summary, const struct stat *about)
{
    return summary->has_inode[about->st_ino % LOCK_SUMMARY_SIZE];
}

/* Tries flock() without waiting, and returns true if another holder prevents it. Otherwise the lock
 * is kept. */
static bool is_flock_refused(int fd, int kind)
{
    return flock(fd, kind | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

/* A stranger's lock can hide a shared one that /proc/locks does not show, but no exclusive one. */
bool lock_is_held(int fd)
{
    struct stat about = {0};
    struct flock writer = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    struct flock anybody = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (fcntl(fd, F_OFD_GETLK, &writer) == 0 && writer.l_type != F_UNLCK)
        return true;
    (void)fstat(fd, &about);
    pthread_mutex_lock(&probing);
    int turn = begin_turn(&about);
    bool is_locked = is_flock_refused(fd, LOCK_EX),
         is_alone = is_locked && is_flock_refused(fd, LOCK_SH);
    (void)flock(fd, LOCK_UN);
    disk_close(&turn);
    pthread_mutex_unlock(&probing);
    if (is_locked)
        return find_holder_of(fd, 0, is_alone).standing != STRANGER;
    return fcntl(fd, F_OFD_GETLK, &anybody) == 0 && anybody.l_type != F_UNLCK &&
           find_holder_of(fd, 0, false).standing != STRANGER;
}

/* --- locking a folder --- */

/* Opens or creates the folder's lock file. Returns -1 if that fails, or if an untrusted user could
 * open the existing one. */
static int open_lock_file(int folder)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
    struct stat about, above;
    int fd = openat(folder, LOCK_FILE_NAME, flags | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR);
    if (fd >= 0) {
        (void)file_give(fd, folder);
        return fd;
    }
    fd = openat(folder, LOCK_FILE_NAME, flags);
    if (fd >= 0 && fstat(fd, &about) == 0 && fstat(folder, &above) == 0 && S_ISREG(about.st_mode) &&
        !(about.st_mode & (S_IRWXG | S_IRWXO)) &&
        (!(above.st_mode & S_ISVTX) || about.st_uid == above.st_uid || about.st_uid == geteuid()))
        return fd;
    disk_close(&fd);
    return -1;
}

/* Returns whether our open lock file is still the one in the folder, and has not been removed or
 * replaced. */
static bool is_file_in_place(const struct folder_lock *lock)
{
    struct stat ours, there;
    return fstat(lock->file, &ours) == 0 &&
           fstatat(lock->folder, LOCK_FILE_NAME, &there, AT_SYMLINK_NOFOLLOW) == 0 &&
           ours.st_ino == there.st_ino;
}

/* Locks the folder's lock file without waiting. Returns false if a different process holds it.
 * Otherwise lock->file is locked, or is -1 if we cannot have a lock file. */
static bool take_lock_file(struct folder_lock *lock, int kind)
{
    for (int i = 0; i < TRIES; i++) {
        if (lock->file < 0)
            lock->file = open_lock_file(lock->folder);
        if (lock->file < 0 && errno != ENOENT)
            return true;
        if (lock->file >= 0 && is_flock_refused(lock->file, kind))
            return false;
        if (lock->file >= 0 && is_file_in_place(lock))
            return true;
        disk_close(&lock->file);
        lock->file = -1;
    }
    return true;
}

bool lock_take_folder(struct folder_lock *lock, const char *path, int kind, uid_t friend,
                      pid_t *holder)
{
    struct holder found;
    *holder = 0;
    if (lock->folder < 0)
        lock->folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock->folder < 0)
        return true;
    if (take_lock_file(lock, kind)) {
        if (!is_flock_refused(lock->folder, kind))
            return true;
        found = find_holder_of(lock->folder, friend, kind == LOCK_SH);
        if (!is_flock_refused(lock->folder, kind) || /* it has ended meanwhile */
            found.standing == STRANGER || (found.standing < INSIDER && lock->file >= 0))
            return true;
    } else {
        found = find_holder_of(lock->file, friend, false);
    }
    *holder = found.pid > 0 ? found.pid : 0;
    lock_release_folder(lock);
    return false;
}

/* The last holder removes the lock file. Only that one can make its lock exclusive. */
void lock_release_folder(struct folder_lock *lock)
{
    if (lock->file >= 0 && !is_flock_refused(lock->file, LOCK_EX) && is_file_in_place(lock))
        (void)unlinkat(lock->folder, LOCK_FILE_NAME, 0);
    disk_close(&lock->folder);
    disk_close(&lock->file);
    *lock = FOLDER_LOCK_NONE;
}
