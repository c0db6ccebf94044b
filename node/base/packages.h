/* Detects whether a package manager is running on this host. A reboot between the installation of
 * a kernel and of its initrd can leave a host that does
 * not start again.
 *
 * dpkg (with apt and unattended-upgrades), rpm (with dnf) and rpm-ostree lock a file for as long.
 * /proc/locks shows the locks to every user, where the files themselves can be opened by root
 * alone. In the agent's loop, the answer can be late (aside.h). Until it is there, both functions
 * answer as if a lock were held, and the caller asks again each second. */
#ifndef STAGGER_NODE_PACKAGES_H
#define STAGGER_NODE_PACKAGES_H

#include <stdbool.h>
#include <sys/types.h>

#define PACKAGES_NOT_KNOWN "a file that is not known yet"

/* Returns the path of a package manager's lock file that is held now, or NULL. For tests,
 * $STAGGER_PACKAGES_LOCK replaces the usual paths. */
const char *packages_locked(void);

/* Returns whether a process of this process group holds a package manager's lock. */
bool packages_locked_by(pid_t group);

#endif
