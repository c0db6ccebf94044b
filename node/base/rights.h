/* The one place where stagger ceases to be root. The node talks to strangers, so its user is not
 * trusted: whatever that user can replace is read, written and run with that user's rights. The
 * kernel then refuses what a link or a binary tries beyond them.
 *
 *     rights_drop(owner, fault)        the whole process, for good: a command that needs root no longer
 *     rights_lower(owner, fault)       this thread and those that it starts, until a scope says otherwise: an agent that is root
 *     { RIGHTS_FOR(path); ... }        to the end of the block, as the user who controls the path
 *     { RIGHTS_AS(uid); ... }          to the end of the block, as that user; RIGHTS_AS(0) is root again
 *     { RIGHTS_OF_AGENT(dir); ... }    to the end of the block, as the user of the agent that has this folder
 *
 * RIGHTS_FOR() makes a lowered thread root again for a path of root's. So it is for paths that the
 * operator has named, and never for one that a file of the node names.
 *
 * A child of spawn_run() keeps for good what its thread is at that moment. In a process that was
 * not started as root, or that has dropped its rights, all of this does nothing. A scope that
 * cannot be entered ends the process with a message, as nothing must continue with the wrong
 * rights; but see rights_set_optional().
 *
 * While a thread is lowered, its real user stays root, so that the other user cannot signal or
 * trace it. access(2) asks about the real user: use disk_allows().
 */
#ifndef STAGGER_NODE_BASE_RIGHTS_H
#define STAGGER_NODE_BASE_RIGHTS_H

#include <stdbool.h>
#include <sys/types.h>

#include "proto/base/fault.h"

struct rights_owner {
    uid_t uid; /* 0: root */
    gid_t gid; /* counts only for a user that the system does not list */
    /* The path lies below a folder that is closed to its owner, as a container's volume does. The
     * thread then keeps the right to search and read, and loses the right to write. What it reads
     * has to pass rights_may_copy(). */
    bool is_shut_out;
};

/* Returns the user who decides what a path holds: the owner of the first link on the way that is
 * not root's, or else of what the path leads to, or else of the deepest folder that exists. NULL
 * and "" are root's. */
struct rights_owner rights_find_controller(const char *path);

/* Returns the user as whom a file is written or replaced. It is like rights_find_controller(), but
 * the file's folder counts, and not its present owner. */
struct rights_owner rights_find_writer(const char *path);

/* Returns the first user other than root who owns the path, or a folder or link on the way to it.
 * That user can put a different file of root's in its place, so this is as whom a program is run.
 * Returns root if the path is root's alone. */
struct rights_owner rights_find_replacer(const char *path);

/* Returns the user as whom to access the agent's folder `dir`: its owner, or root if the folder is
 * missing, or if root has written its journal.lock under that name. */
struct rights_owner rights_find_agent(const char *dir);

/* Returns the user that this thread acts as. */
struct rights_owner rights_find_present(void);

/* Returns the user who has started the process. */
uid_t rights_find_caller(void);

/* Returns whether the open `file` can be copied to where this thread's user can read it. That is
 * always so unless the thread has CAP_DAC_READ_SEARCH (is_shut_out). Then it must be that user's
 * own, one that the user could read if only the folders above the user's were open, or part of the
 * copy of rights_admit_copy(). `folder` is the one that holds it, or -1. Sets errno if not. */
MUST_CHECK bool rights_may_copy(int folder, int file);

/* Returns the rights with which to read a folder that the operator has named as a copy of the
 * node's data: the present ones, and if the folder is root's, the right to read what root has put
 * into it. Only the latest such folder counts. */
struct rights_owner rights_admit_copy(const char *path);

/* Records the node's home and its owner, so that rights_find_runner() recognises programs in it. */
void rights_note_home(const char *home, struct rights_owner owner);

/* Returns the user as whom to run a command from the settings: `usual`, or the owner of the node's
 * home if `usual` is root and the program or script lies in that home. */
struct rights_owner rights_find_runner(char *const *argv, struct rights_owner usual);

/* Records a folder of root's or of a third user that the operator has specified for the node's
 * files, such as that of the backups. Its entries are then created and removed as root
 * (rights_find_namer()). Returns false if a link of a different user leads there. */
bool rights_admit_folder(const char *path);

/* Returns the user as whom entries of an open folder are created, renamed and removed: root in the
 * folder of rights_admit_folder(), and otherwise the present user. */
struct rights_owner rights_find_namer(int folder);

/* Returns whether the process was started as root and can still act as root. */
bool rights_can_be_root(void);

/* Returns whether the process was started as root and acts as another user now, for a while or for
 * good. */
bool rights_are_reduced(void);

/* Switches the whole process from root to that user for good, with the user's groups and HOME. No
 * other thread may be lowered. Does nothing if `owner` is root or we are not. If owner.is_shut_out,
 * it only calls rights_lower(). */
MUST_CHECK bool rights_drop(struct rights_owner owner, struct fault *fault);

/* Switches this thread's effective user to `owner` until further notice; the real user stays root.
 * Does nothing unless rights_can_be_root(). */
MUST_CHECK bool rights_lower(struct rights_owner owner, struct fault *fault);

/* Says whether a scope that root cannot enter is passed over, as in a container without CAP_SETUID.
 * That is for a process that only reads. Once one was passed over, no child process starts. Call it
 * before there are other threads. */
void rights_set_optional(bool is_optional);

/* Lets child processes start only as this user from now on, and with RIGHTS_NO_USER not at all. */
#define RIGHTS_NO_USER ((uid_t)-1)
void rights_limit_children(uid_t user);

/* Makes the thread's reduced rights permanent in a child process, and detaches it from root's
 * terminal. It is safe between fork and exec. Returns false with errno. */
MUST_CHECK bool rights_seal_child(void);

/* Returns a NULL-terminated list of HOME=, USER= and LOGNAME= for the user that this thread has
 * switched to from root. The list is empty if it has not switched. */
char *const *rights_list_variables(void);

/* Returns the user's name, or else the number, for a message. */
const char *rights_name_user(struct rights_owner owner);

struct rights_scope {
    bool has_changed;
    struct rights_owner before;
};

/* Switches this thread to that user, and returns what rights_leave_scope() needs to switch back.
 * Exits the process if that fails. */
struct rights_scope rights_enter_scope(struct rights_owner owner);

/* Switches this thread back to the user that it was before rights_enter_scope(). */
void rights_leave_scope(const struct rights_scope *scope);

#define RIGHTS_JOIN(word, line) word##line
#define RIGHTS_NAME_SCOPE(line) RIGHTS_JOIN(rights_scope_, line)
#define RIGHTS_OF(owner)                                                                           \
    const struct rights_scope RIGHTS_NAME_SCOPE(__LINE__)                                          \
        __attribute__((cleanup(rights_leave_scope), unused)) = rights_enter_scope(owner)
#define RIGHTS_FOR(path) RIGHTS_OF(rights_find_controller(path))
#define RIGHTS_AS(user) RIGHTS_OF(((struct rights_owner){.uid = (user), .gid = (user)}))
#define RIGHTS_OF_AGENT(dir) RIGHTS_OF(rights_find_agent(dir))

#endif
