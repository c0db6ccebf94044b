#include "node/base/packages.h"

#include <stdlib.h>
#include <unistd.h>

#include "node/base/lock.h"

/* Returns the path of a package manager's lock that is held, and sets *pid to its holder; NULL if
 * there is none. */
static const char *find_held_lock(pid_t *pid)
{
    static const char *const usual[] = {"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock",
                                        "/var/lib/rpm/.rpm.lock", "/ostree/lock"};
    const char *given = getenv("STAGGER_PACKAGES_LOCK");
    struct stat about;
    for (size_t i = 0; i < (given ? 1 : sizeof usual / sizeof *usual); i++) {
        const char *path = given ? given : usual[i];
        if (stat(path, &about) == 0 && (*pid = lock_find_holder(&about, true)) != 0)
            return path;
    }
    return NULL;
}

const char *packages_locked(void)
{
    pid_t pid;
    return find_held_lock(&pid);
}

bool packages_locked_by(pid_t group)
{
    pid_t pid;
    return find_held_lock(&pid) && pid > 0 && getpgid(pid) == group;
}
