/* Decides what a thread may copy while it acts as a user but keeps root's right to read (rights.h).
 * The kernel refuses nothing then, and a link of that user's can lead to any file. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"

#define FOLDER_FLAGS (O_PATH | O_DIRECTORY | O_CLOEXEC)
#define DESCRIPTOR_PATH_MAX 40

static struct stat admitted_copy;

static bool is_same_file(const struct stat *one, const struct stat *other)
{
    return one->st_dev == other->st_dev && one->st_ino == other->st_ino;
}

/* Opens the folder in which the file with this path in /proc/self/fd really lies. Returns -1 if it
 * lies in none. */
static int open_real_folder(const char *descriptor, const struct stat *file)
{
    char path[PATH_MAX];
    struct stat named;
    if (!disk_link(AT_FDCWD, descriptor, path, sizeof path) || *path != '/')
        return -1;
    char *name = strrchr(path, '/');
    *name++ = '\0';
    int OPENED folder = open(*path ? path : "/", FOLDER_FLAGS);
    if (fstatat(folder, name, &named, AT_SYMLINK_NOFOLLOW) != 0 || !is_same_file(&named, file))
        return -1;
    return fcntl(folder, F_DUPFD_CLOEXEC, 0);
}

/* Returns whether the way from a folder upwards reaches one of the present user's, or "/". Each
 * step needs the right to search. */
static bool is_reachable(int folder)
{
    struct stat here, above;
    if (fstat(folder, &here) != 0)
        return false;
    if (here.st_uid == geteuid())
        return true;
    int OPENED parent = openat(folder, "..", FOLDER_FLAGS);
    return fstat(parent, &above) == 0 && (is_same_file(&here, &above) || is_reachable(parent));
}

/* Returns whether a folder is part of the admitted copy, and only root can have put anything into
 * it. */
static bool is_in_admitted_copy(int folder)
{
    struct stat here, above;
    if (fstat(folder, &here) != 0 || here.st_uid != 0 || (here.st_mode & (S_IWGRP | S_IWOTH)))
        return false;
    if (is_same_file(&here, &admitted_copy))
        return true;
    int OPENED parent = openat(folder, "..", FOLDER_FLAGS);
    return fstat(parent, &above) == 0 && !is_same_file(&here, &above) &&
           is_in_admitted_copy(parent);
}

bool rights_may_copy(int folder, int file)
{
    char descriptor[DESCRIPTOR_PATH_MAX];
    struct stat about;
    struct rights_owner user = rights_find_present();
    if (!user.is_shut_out)
        return true;
    if (fstat(file, &about) != 0)
        return false;
    if (about.st_uid == user.uid)
        return true;
    snprintf(descriptor, sizeof descriptor, "/proc/self/fd/%d", file);
    int OPENED found = folder < 0 ? open_real_folder(descriptor, &about) : -1;
    folder = folder < 0 ? found : folder;
    if (is_in_admitted_copy(folder))
        return true;
    user.is_shut_out = false;
    RIGHTS_OF(user);
    int OPENED again = open(descriptor, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (again >= 0 && is_reachable(folder))
        return true;
    errno = EACCES;
    return false;
}

struct rights_owner rights_admit_copy(const char *path)
{
    struct rights_owner reader = rights_find_present();
    RIGHTS_AS(0);
    if (reader.uid != 0 && rights_can_be_root() && lstat(path, &admitted_copy) == 0 &&
        S_ISDIR(admitted_copy.st_mode) && admitted_copy.st_uid == 0 &&
        rights_find_controller(path).uid == 0)
        reader.is_shut_out = true;
    else
        admitted_copy.st_ino = 0;
    return reader;
}
