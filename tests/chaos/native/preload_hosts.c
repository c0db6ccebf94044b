/* Keeps the hosts of a story apart. They share their process ids, since the clock needs that, and differ in their root folders
 * (machine/roots.py). So on such a host, /proc lists only the processes that have the same root, and no devnet. */
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <linux/magic.h>

#include "tests/chaos/native/clock.h"

#define HOST_MARK "/run/chaos/host" /* exists in the root of each host among several */
#define DEVNET "/opt/chaos/devnet"
#define PROC_ROOT_INODE 1

static bool is_list_of_processes(int folder)
{
    struct statfs system;
    struct stat about;
    return fstatfs(folder, &system) == 0 && system.f_type == PROC_SUPER_MAGIC &&
           fstat(folder, &about) == 0 && about.st_ino == PROC_ROOT_INODE;
}

static bool is_hidden_process(int folder, const char *name)
{
    char path[NAME_MAX + sizeof "/root"], program[sizeof DEVNET + 1] = "";
    struct stat own, other;
    if (*name < '1' || *name > '9' || !is_list_of_processes(folder) || stat(HOST_MARK, &own) != 0)
        return false;
    (void)snprintf(path, sizeof path, "%s/root", name);
    if (fstatat(folder, path, &other, 0) != 0 || other.st_dev != own.st_dev)
        return true;
    (void)snprintf(path, sizeof path, "%s/exe", name);
    return readlinkat(folder, path, program, sizeof program - 1) > 0 &&
           strcmp(program, DEVNET) == 0;
}

struct dirent *readdir(DIR *folder)
{
    FIND_REAL(readdir);
    struct dirent *entry = real(folder);
    int error = errno;
    while (story_clock && entry && is_hidden_process(dirfd(folder), entry->d_name))
        entry = real(folder);
    errno = error;
    return entry;
}
