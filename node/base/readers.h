/* Checks who can read a file or folder, other than its owner and root.
 *
 *     0600, 0400     nobody
 *     0440 + ACL     what systemd does with LoadCredential=: root owns it, and the service's user is named in an access
 *                    control list. The group's bits of the mode are then no group's, but the most that the list may give
 *     0440           the group
 */
#ifndef STAGGER_NODE_READERS_H
#define STAGGER_NODE_READERS_H

#include <sys/stat.h>

#include "proto/base/fault.h"

enum readers_of { READERS_OF_FOLDER, READERS_OF_FILE, READERS_OF_PIPE /* or a file */ };

/* Checks that the open file `fd` is of the expected type, and that only its owner, root and our own
 * user have any right to it. Fills in `about`. */
MUST_CHECK bool readers_check(int fd, enum readers_of what, struct stat *about,
                              struct fault *fault);

#endif
