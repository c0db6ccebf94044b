/* Provides file locks with which an untrusted user (a "stranger") cannot keep us waiting.
 *
 * Whoever can read a file or a folder can lock it. So a lock counts only if its holder could have
 * changed what it guards: root, our own user, the owner, and those who can write to it. /proc/locks
 * tells who holds it, but not across containers or with a hidden /proc. A folder therefore has two
 * locks:
 *
 *     FOLDER/.stagger.lock    mode 0600, there only while it is held. Whoever holds it counts
 *     FOLDER itself           for those who cannot write to the folder. A stranger's is ignored
 *
 * Reading /proc/locks can take seconds on a busy host. The agent's loop does not wait for that
 * (aside.h): a lock whose holder is not known in time counts as held.
 */
#ifndef STAGGER_NODE_BASE_LOCK_H
#define STAGGER_NODE_BASE_LOCK_H

#include <stdbool.h>
#include <sys/stat.h>
#include <sys/types.h>

#define LOCK_FILE_NAME ".stagger.lock"
#define LOCK_SUMMARY_SIZE 4093 /* a prime, since inode numbers come in steps */

struct folder_lock {
    int folder, file; /* -1: not open */
};

#define FOLDER_LOCK_NONE ((struct folder_lock){-1, -1})

/* Locks the folder at `path`, or changes the lock's kind (LOCK_SH, LOCK_EX), without waiting. A
 * folder that cannot be read counts as unlocked. `friend` is one more user whose lock counts; 0 for
 * none. Returns false if a different process has the lock: ours is then released, and *holder is
 * that process, or 0. */
bool lock_take_folder(struct folder_lock *lock, const char *path, int kind, uid_t friend,
                      pid_t *holder);

/* Releases the lock, and removes the lock file if no other process shares it. */
void lock_release_folder(struct folder_lock *lock);

/* Returns whether a lock of any kind is held on this open file or folder. It ignores a holder that
 * is known to have no right to write to the file. */
bool lock_is_held(int fd);

/* Returns the pid of a process that holds a lock on this file; 0 if none is seen, -1 if it has no
 * pid. It ignores a holder that is known to have no right to write to the file.
 * With `alone`, only an exclusive lock counts. It waits for /proc/locks, so the agent's loop calls
 * it only through aside_ask(). */
pid_t lock_find_holder(const struct stat *about, bool alone);

/* Returns a descriptor by which the process has this file open with a lock, or -1. Only root can
 * see those of other users. /proc/locks cannot tell, as it names the parent of an inherited one. */
int lock_find_descriptor(pid_t pid, const struct stat *file);

/* Returns whether that descriptor still has the lock. That is quick, however busy the host is. */
bool lock_is_on_descriptor(pid_t pid, int descriptor, const struct stat *file);

/* Tells roughly which files had a lock at one moment, in the same room however many there were.
 * Each lock_find_holder() reads all locks of the host, so a search among many files asks this
 * first. That waits for /proc/locks too. */
struct lock_summary {
    bool has_inode[LOCK_SUMMARY_SIZE]; /* by the remainder of its number */
};

void lock_read_summary(struct lock_summary *summary);

/* Returns false if no lock on this file was seen. */
bool lock_summary_may_have(const struct lock_summary *summary, const struct stat *about);

#endif
