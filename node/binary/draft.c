/* Creates and removes drafts in cosmovisor's folder. Each command has its own, so that none waits
 * for another's download. A command holds a lock on its draft: one without a lock has been
 * abandoned. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/marked.h"
#include "node/base/version_env.h"
#include "node/binary/internal.h"

#define DRAFTS_MAX 64

/* Opens and locks the folder `name` of the open tree. Returns -1 if a different process has it, or
 * has removed it in the meantime. */
static int claim_folder(int tree, const char *name)
{
    struct stat ours, there;
    int fd = disk_open_real_folder(tree, name);
    if (fd >= 0 && (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
        fstat(fd, &ours) == 0 && fstatat(tree, name, &there, AT_SYMLINK_NOFOLLOW) == 0 &&
        ours.st_ino == there.st_ino)
        return fd;
    disk_close(&fd);
    return -1;
}

void draft_remove_folder(int tree, const char *name)
{
    (void)!marked_remove(tree, name, NULL, &(struct mark_owner){.data = ""}, NULL);
}

void draft_remove_abandoned(int tree)
{
    static const char prefix[] = VERSION_ENV_DRAFT "-";
    DIR *LISTED list = disk_list(tree);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        int OPENED fd = strncmp(name, prefix, strlen(prefix)) == 0 ? claim_folder(tree, name) : -1;
        if (fd >= 0)
            draft_remove_folder(tree, name);
    }
}

/* The folder is closed to other users, who could lock it otherwise. */
bool draft_create(struct fetch_draft *draft, struct fault *fault)
{
    for (unsigned i = 1; i <= DRAFTS_MAX; i++) {
        snprintf(draft->name, sizeof draft->name, VERSION_ENV_DRAFT "-%u", i);
        snprintf(draft->path, sizeof draft->path, "%s/cosmovisor/%s", draft->fetch->tree->home,
                 draft->name);
        if (mkdirat(draft->tree, draft->name, S_IRWXU) == 0)
            draft->fd = claim_folder(draft->tree, draft->name);
        else if (errno != EEXIST)
            return disk_fault(draft->name, fault);
        if (draft->fd >= 0)
            return true;
    }
    return fault_set(fault, DRAFT_BUSY);
}
