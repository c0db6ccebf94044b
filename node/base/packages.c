#include "node/base/packages.h"

#include <czmq.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/lock.h"

#define RECENT_MS 1500 /* callers ask each second, so they get a late answer within this time */

struct package_lock {
    const char *path; /* NULL: none is held */
    pid_t pid;
};

/* Finds a package manager's lock that is held, and its holder. */
static void find_held_lock(const void *question, void *answer)
{
    static const char *const usual[] = {"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock",
                                        "/var/lib/rpm/.rpm.lock", "/ostree/lock"};
    const char *given = getenv("STAGGER_PACKAGES_LOCK");
    struct package_lock *held = answer;
    struct stat about;
    (void)question;
    for (size_t i = 0; !held->path && i < (given ? 1 : sizeof usual / sizeof *usual); i++) {
        const char *path = given ? given : usual[i];
        if (stat(path, &about) == 0 && (held->pid = lock_find_holder(&about, true)) != 0)
            held->path = path;
    }
}

/* Returns false if it is not known yet whether a lock is held. */
static bool look_for_lock(struct package_lock *held)
{
    const struct aside_reply reply =
        aside_ask((struct aside_job){find_held_lock, "", 1, held, sizeof *held, false});
    return reply.is_fresh || (reply.is_known && zclock_mono() - reply.ended_ms < RECENT_MS);
}

const char *packages_locked(void)
{
    struct package_lock held;
    return look_for_lock(&held) ? held.path : PACKAGES_NOT_KNOWN;
}

bool packages_locked_by(pid_t group)
{
    struct package_lock held;
    return !look_for_lock(&held) || (held.path && held.pid > 0 && getpgid(held.pid) == group);
}
