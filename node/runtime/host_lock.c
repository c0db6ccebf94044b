#include "node/runtime/host_lock.h"

#include <stdio.h>
#include <sys/file.h>

struct hold hold_prepare(const char *home, const char *agent_dir)
{
    struct stat about;
    bool is_known = agent_dir && stat(agent_dir, &about) == 0;
    return (struct hold){home, is_known ? about.st_uid : 0, FOLDER_LOCK_NONE, ""};
}

/* Takes the home's lock as LOCK_SH or LOCK_EX, or else describes its holder in hold->text. If a lock cannot change its kind, it is lost,
 * and the other holder goes first. */
static bool lock_home(struct hold *hold, int kind)
{
    pid_t pid;
    if (!hold->home || lock_take_folder(&hold->lock, hold->home, kind, hold->agent_user, &pid))
        return true;
    snprintf(hold->text, sizeof hold->text,
             "another stagger is working on this node, and has to finish first%s%.0d%s",
             pid ? " (pid " : "", (int)pid, pid ? ")" : "");
    return false;
}

bool hold_take(struct hold *hold)
{
    return lock_home(hold, LOCK_EX);
}

bool hold_share(struct hold *hold)
{
    return lock_home(hold, LOCK_SH);
}

void hold_end(struct hold *hold)
{
    lock_release_folder(&hold->lock);
}

bool hold_pass(struct hold *hold)
{
    hold_end(hold);
    return hold_is_free(hold);
}

bool hold_is_free(const struct hold *hold)
{
    struct hold probe = *hold;
    bool free = hold->lock.folder >= 0 || hold_take(&probe);
    if (hold->lock.folder < 0)
        hold_end(&probe);
    return free;
}
