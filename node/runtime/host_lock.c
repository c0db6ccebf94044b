#include "node/runtime/host_lock.h"

#include <stdio.h>
#include <sys/file.h>

struct host_lock host_lock_prepare(const char *home, const char *agent_dir)
{
    struct stat about;
    bool is_known = agent_dir && stat(agent_dir, &about) == 0;
    return (struct host_lock){home, is_known ? about.st_uid : 0, FOLDER_LOCK_NONE, ""};
}

/* Locks the node's home as LOCK_SH or LOCK_EX, and succeeds at once if no home is known. If a
 * different process holds the lock, it releases ours, describes that process in host_lock->text,
 * and returns false. */
static bool lock_home(struct host_lock *host_lock, int kind)
{
    pid_t pid;
    if (!host_lock->home ||
        lock_take_folder(&host_lock->lock, host_lock->home, kind, host_lock->agent_user, &pid))
        return true;
    snprintf(host_lock->text, sizeof host_lock->text,
             "another stagger is working on this node, and has to finish first%s%.0d%s",
             pid ? " (pid " : "", (int)pid, pid ? ")" : "");
    return false;
}

bool host_lock_take(struct host_lock *host_lock)
{
    return lock_home(host_lock, LOCK_EX);
}

bool host_lock_share(struct host_lock *host_lock)
{
    return lock_home(host_lock, LOCK_SH);
}

void host_lock_release(struct host_lock *host_lock)
{
    lock_release_folder(&host_lock->lock);
}

bool host_lock_yield(struct host_lock *host_lock)
{
    host_lock_release(host_lock);
    return host_lock_is_free(host_lock);
}

bool host_lock_is_free(const struct host_lock *host_lock)
{
    struct host_lock probe = *host_lock;
    bool free = host_lock->lock.folder >= 0 || host_lock_take(&probe);
    if (host_lock->lock.folder < 0)
        host_lock_release(&probe);
    return free;
}
