#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* O_PATH, AT_EMPTY_PATH */
#endif

#include "node/home/owner.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"

#define DEPTH_MAX 8

/* Returns the user who controls the subfolder `part` of the home. */
static struct rights_owner find_part_owner(const char *home, const char *part)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", home, part);
    return rights_find_controller(path);
}

static bool can_write_home(struct rights_owner user, const char *home)
{
    RIGHTS_OF(user);
    return disk_allows(home, W_OK | X_OK);
}

/* A home that is root's with only its data in the node's hands is a way to protect the binaries, and needs root to be upgraded. */
struct rights_owner home_find_owner(const char *home)
{
    static const char *const parts[] = {"data", "config"};
    struct rights_owner owner = rights_find_controller(home);
    if (!home || owner.uid != 0)
        return owner;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        owner = find_part_owner(home, parts[i]);
        if (owner.uid != 0 && can_write_home(owner, home))
            return owner;
    }
    return find_part_owner(home, "cosmovisor");
}

/* Changes the owner of root's folders at or below `entry`, and of root's files in folders that only
 * root can write to, to `owner`. A folder comes after its contents, so that the user cannot put
 * anything into it in between. */
static void reclaim_entry(int entry, const struct stat *above, struct rights_owner owner, int depth)
{
    struct stat about;
    if (fstat(entry, &about) != 0 || about.st_dev != above->st_dev)
        return;
    bool is_folder = S_ISDIR(about.st_mode);
    DIR *LISTED list = is_folder && depth < DEPTH_MAX ? disk_list(entry) : NULL;
    for (const char *name; (name = disk_next(list)) != NULL;) {
        int OPENED inner = openat(entry, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        reclaim_entry(inner, &about, owner, depth + 1);
    }
    bool is_in_roots_folder = above->st_uid == 0 && (above->st_mode & (S_IWGRP | S_IWOTH)) == 0;
    if (about.st_uid == 0 && (is_folder || (is_in_roots_folder && about.st_nlink == 1)))
        (void)!fchownat(entry, "", owner.uid, owner.gid, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW);
}

void home_reclaim_folders(const char *folder, struct rights_owner owner)
{
    struct stat above;
    if (!rights_can_be_root() || owner.uid == 0)
        return;
    RIGHTS_OF(owner);
    int OPENED entry = open(folder, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    RIGHTS_AS(0);
    if (fstatat(entry, "..", &above, 0) == 0 && above.st_uid == owner.uid)
        reclaim_entry(entry, &above, owner, 0);
}
