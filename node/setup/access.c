/* Opens the host's files with the rights of the user who controls their path. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* O_PATH */
#endif

#include "node/setup/access.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"

/* In a tree of files, host_path() has followed the links, so their owners are looked at one by one. */
struct rights_owner way_find_controller(const struct host *host, const char *path)
{
    char part[HOST_PATH_MAX], folder[HOST_PATH_MAX], whole[2 * HOST_PATH_MAX];
    struct stat about;
    bool is_tree = host && (host->root_fd >= 0 || host->outside);
    for (size_t end = 1; is_tree && end <= strlen(path); end++) {
        if (path[end] != '/' && path[end] != '\0')
            continue;
        snprintf(part, sizeof part, "%.*s", (int)end, path);
        const char *name = host_split_path(part, folder);
        host_path(host, folder, whole);
        snprintf(whole + strlen(whole), HOST_PATH_MAX, "/%.4000s", name);
        if (lstat(whole, &about) == 0 && S_ISLNK(about.st_mode) && about.st_uid != 0)
            return (struct rights_owner){.uid = about.st_uid, .gid = about.st_uid};
    }
    host_path(host, path, whole);
    struct rights_owner user = rights_find_controller(whole);
    user.is_shut_out =
        false; /* it would get root's right to read; try_anchor_at_folder() needs less */
    return user;
}

/* Returns whether the path is a regular file in a folder that only root controls. Its owner can
 * change its contents, but not which file it is. */
static bool is_held_by_root(const struct host *host, const char *path)
{
    char folder[HOST_PATH_MAX], whole[2 * HOST_PATH_MAX];
    struct stat about;
    const char *name = host_split_path(path, folder);
    host_path(host, folder, whole);
    if (way_find_controller(host, folder).uid != 0 || stat(whole, &about) != 0 ||
        (about.st_mode & S_IWOTH))
        return false;
    snprintf(whole + strlen(whole), HOST_PATH_MAX, "/%.4000s", name);
    return lstat(whole, &about) == 0 && S_ISREG(about.st_mode);
}

static bool can_enter(struct rights_owner user, const char *folder)
{
    RIGHTS_OF(user);
    return disk_allows(folder, X_OK);
}

/* Makes the path start at a descriptor of its first `length` bytes, if that folder is the user's
 * own or `is_top`, and the user cannot reach it. */
static void try_anchor_at_folder(struct way *way, size_t length, bool is_top)
{
    char folder[HOST_PATH_MAX], rest[HOST_PATH_MAX];
    struct stat about;
    snprintf(folder, sizeof folder, "%.*s", (int)length, way->path);
    int fd = open(folder, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &about) != 0 || (!is_top && about.st_uid != way->user.uid) ||
        can_enter(way->user, folder)) {
        disk_close(&fd);
        return;
    }
    snprintf(rest, sizeof rest, "%s", way->path + length);
    snprintf(way->path, sizeof way->path, "/proc/self/fd/%d%.4000s", fd, *rest ? rest : "/.");
    way->start = fd;
}

struct way way_find(const struct host *host, const char *path)
{
    struct way way = {.start = -1};
    host_path(host, path, way.path);
    if (!rights_can_be_root())
        return way;
    RIGHTS_AS(0);
    if (host && host->reader.uid != 0)
        way.user = host->reader;
    else if (!is_held_by_root(host, path))
        way.user = way_find_controller(host, path);
    if (way.user.uid == 0)
        return way;
    const char *top = host && host->outside ? host->outside->root : "";
    top = host && *host->root ? host->root : top;
    for (size_t end = 1; way.start < 0 && end <= strlen(way.path); end++)
        if (way.path[end] == '/' || way.path[end] == '\0')
            try_anchor_at_folder(&way, end, false);
    if (way.start < 0 && *top && strncmp(way.path, top, strlen(top)) == 0)
        try_anchor_at_folder(&way, strlen(top), true);
    return way;
}

void way_close(const struct way *way)
{
    disk_close(&way->start);
}

int way_open_file(const struct host *host, const char *path)
{
    struct stat about;
    WAY_ENTER(way, host, path);
    int fd = open(way.path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &about) == 0 && S_ISREG(about.st_mode))
        return fd;
    disk_close(&fd);
    return -1;
}

int way_open_parent(const struct host *host, const char *path, struct rights_owner *writer,
                    struct fault *fault)
{
    char folder[HOST_PATH_MAX];
    struct stat about;
    host_split_path(path, folder);
    WAY_ENTER(way, host, folder);
    int fd = open(way.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        (void)disk_fault(folder, fault);
    bool is_own = fd >= 0 && fstat(fd, &about) == 0 && about.st_uid == way.user.uid;
    *writer = is_own ? (struct rights_owner){.uid = 0} : way.user;
    return fd;
}
