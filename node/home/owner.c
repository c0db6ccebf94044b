#include "node/home/owner.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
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

/* A home that is root's with only its data in the node's hands is a way to protect the binaries,
 * and needs root to be upgraded. */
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

/* --- what root has left in the user's folders --- */

/* What the folders above an entry say about it. */
struct reclaim {
    struct rights_owner owner;
    struct stat above;
    int depth;
    bool takes_all; /* it is known to be the user's, as part of a version */
    bool is_hidden; /* a folder of root's above it is closed to others */
};

static bool is_roots_alone(const struct stat *folder)
{
    return folder->st_uid == 0 && (folder->st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static void give_entry(int entry, struct rights_owner owner)
{
    (void)!fchownat(entry, "", owner.uid, owner.gid, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW);
}

/* Gives a file or link of root's to the user, if only root can have put it there and it is no
 * secret. Returns false if it has to stay hidden, and only its folders hide it. */
static bool reclaim_file(int entry, const char *name, const struct stat *about,
                         const struct reclaim *place)
{
    bool is_readable = (about->st_mode & S_IROTH) != 0;
    bool is_program = (about->st_mode & S_IXUSR) || strstr(name, ".so");
    if (!place->takes_all && !is_program && (place->is_hidden || !is_readable))
        return !is_readable;
    if (about->st_uid == 0 && about->st_nlink == 1 && is_roots_alone(&place->above))
        give_entry(entry, place->owner);
    return true;
}

/* Gives the user what is root's at or below `entry`. Returns false if the folders above it must
 * stay closed. A folder comes after its contents, so that the user cannot put anything into it in
 * between. */
static bool reclaim_entry(int entry, const char *name, const struct reclaim *place)
{
    struct reclaim inner = *place;
    struct stat bin;
    const struct stat *about = &inner.above;
    if (fstat(entry, &inner.above) != 0 || about->st_dev != place->above.st_dev)
        return true;
    if (!S_ISDIR(about->st_mode))
        return reclaim_file(entry, name, about, place);
    inner.depth++;
    inner.takes_all |= is_roots_alone(about) &&
                       fstatat(entry, "bin", &bin, AT_SYMLINK_NOFOLLOW) == 0 &&
                       S_ISDIR(bin.st_mode);
    inner.is_hidden |= about->st_uid == 0 && (about->st_mode & S_IXOTH) == 0;
    bool can_open = true;
    DIR *LISTED list = place->depth < DEPTH_MAX ? disk_list(entry) : NULL;
    for (const char *listed; (listed = disk_next(list)) != NULL;) {
        int OPENED next = openat(entry, listed, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        can_open = reclaim_entry(next, listed, &inner) && can_open;
    }
    if (can_open && about->st_uid == 0)
        give_entry(entry, place->owner);
    return can_open || !place->is_hidden;
}

static void reclaim_folder(const char *folder, struct reclaim place)
{
    if (!rights_can_be_root() || place.owner.uid == 0)
        return;
    RIGHTS_OF(place.owner);
    int OPENED entry = open(folder, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    RIGHTS_AS(0);
    if (fstatat(entry, "..", &place.above, 0) == 0 && place.above.st_uid == place.owner.uid)
        (void)reclaim_entry(entry, "", &place);
}

void home_reclaim_folders(const char *folder, struct rights_owner owner)
{
    reclaim_folder(folder, (struct reclaim){.owner = owner, .takes_all = true});
}

void home_reclaim_versions(const char *tree, struct rights_owner owner)
{
    reclaim_folder(tree, (struct reclaim){.owner = owner});
}

void home_reclaim_lock(const char *home, struct rights_owner owner)
{
    static const char begin[] = "pid "; /* node/base/identity.h */
    char text[sizeof begin] = "";
    struct stat about;
    RIGHTS_OF(owner);
    int OPENED folder = open(home, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fstat(folder, &about) != 0 || about.st_uid != owner.uid)
        return;
    RIGHTS_AS(0);
    int OPENED lock = openat(folder, "stagger.pid", O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fstat(lock, &about) != 0 || !S_ISREG(about.st_mode) || about.st_uid != 0 ||
        about.st_nlink != 1 || read(lock, text, sizeof text - 1) < 0)
        return;
    if (about.st_size == 0 || strcmp(text, begin) == 0)
        give_entry(lock, owner);
}
