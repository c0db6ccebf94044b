/* Opens the host's files with the rights of the user who controls their path. */
#include "node/setup/access.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"

/* In a tree of files, host_resolve_path() has followed the links, so their owners are looked at one
 * by one. */
struct rights_owner access_find_controller(const struct host *host, const char *path)
{
    char part[HOST_PATH_MAX], folder[HOST_PATH_MAX], whole[2 * HOST_PATH_MAX];
    struct stat about;
    bool is_tree = host && (host->root_fd >= 0 || host->outside);
    for (size_t end = 1; is_tree && end <= strlen(path); end++) {
        if (path[end] != '/' && path[end] != '\0')
            continue;
        snprintf(part, sizeof part, "%.*s", (int)end, path);
        const char *name = host_split_path(part, folder);
        host_resolve_path(host, folder, whole);
        snprintf(whole + strlen(whole), HOST_PATH_MAX, "/%.4000s", name);
        if (lstat(whole, &about) == 0 && S_ISLNK(about.st_mode) && about.st_uid != 0)
            return (struct rights_owner){.uid = about.st_uid, .gid = about.st_uid};
    }
    host_resolve_path(host, path, whole);
    struct rights_owner user = rights_find_controller(whole);
    /* it would get root's right to read; try_anchor_at_folder() needs less */
    user.is_shut_out = false;
    return user;
}

/* Returns whether the path is a regular file in a folder that only root controls. Its owner can
 * change its contents, but not which file it is. */
static bool is_held_by_root(const struct host *host, const char *path)
{
    char folder[HOST_PATH_MAX], whole[2 * HOST_PATH_MAX];
    struct stat about;
    const char *name = host_split_path(path, folder);
    host_resolve_path(host, folder, whole);
    if (access_find_controller(host, folder).uid != 0 || stat(whole, &about) != 0 ||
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

/* Opens the folder that the path's first `length` bytes name, and rewrites the path to start at
 * that descriptor, /proc/self/fd/N, so that the user can get past closed parent folders. Does
 * nothing if the user can enter it anyway, or it is neither the user's nor `is_top`. */
static void try_anchor_at_folder(struct access_path *resolved, size_t length, bool is_top)
{
    char folder[HOST_PATH_MAX], rest[HOST_PATH_MAX];
    struct stat about;
    snprintf(folder, sizeof folder, "%.*s", (int)length, resolved->path);
    int fd = open(folder, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &about) != 0 || (!is_top && about.st_uid != resolved->user.uid) ||
        can_enter(resolved->user, folder)) {
        disk_close(&fd);
        return;
    }
    snprintf(rest, sizeof rest, "%s", resolved->path + length);
    snprintf(resolved->path, sizeof resolved->path, "/proc/self/fd/%d%.4000s", fd,
             *rest ? rest : "/.");
    resolved->start = fd;
}

struct access_path access_find_path(const struct host *host, const char *path)
{
    struct access_path resolved = {.start = -1};
    host_resolve_path(host, path, resolved.path);
    if (!rights_can_be_root())
        return resolved;
    RIGHTS_AS(0);
    if (host && host->reader.uid != 0)
        resolved.user = host->reader;
    else if (!is_held_by_root(host, path))
        resolved.user = access_find_controller(host, path);
    if (resolved.user.uid == 0)
        return resolved;
    const char *top = host && host->outside ? host->outside->root : "";
    top = host && *host->root ? host->root : top;
    for (size_t end = 1; resolved.start < 0 && end <= strlen(resolved.path); end++)
        if (resolved.path[end] == '/' || resolved.path[end] == '\0')
            try_anchor_at_folder(&resolved, end, false);
    if (resolved.start < 0 && *top && strncmp(resolved.path, top, strlen(top)) == 0)
        try_anchor_at_folder(&resolved, strlen(top), true);
    return resolved;
}

void access_close_path(const struct access_path *resolved)
{
    disk_close(&resolved->start);
}

int access_open_file(const struct host *host, const char *path)
{
    struct stat about;
    ACCESS_ENTER(resolved, host, path);
    int fd = open(resolved.path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &about) == 0 && S_ISREG(about.st_mode))
        return fd;
    disk_close(&fd);
    return -1;
}

int access_open_parent(const struct host *host, const char *path, struct rights_owner *writer,
                       struct fault *fault)
{
    char folder[HOST_PATH_MAX];
    struct stat about;
    host_split_path(path, folder);
    ACCESS_ENTER(resolved, host, folder);
    int fd = open(resolved.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        (void)disk_fault(folder, fault);
    bool is_own = fd >= 0 && fstat(fd, &about) == 0 && about.st_uid == resolved.user.uid;
    *writer = is_own ? (struct rights_owner){.uid = 0} : resolved.user;
    return fd;
}
