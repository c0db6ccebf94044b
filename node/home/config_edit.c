#include "node/home/config_edit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/secret.h"
#include "proto/base/input.h"
#include "proto/base/node_config.h"

#define DRAFT ".stagger-draft" /* appended to the file's name */

bool config_file_read(const char *home, const char *name, struct config_file *file,
                      struct fault *fault)
{
    char path[PATH_MAX], error[INPUT_ERROR_MAX];
    file->text = NULL;
    snprintf(path, sizeof path, "%s/config/%s", home, name);
    if (!realpath(path, file->path))
        return fault_set(fault, "%.200s: %s", path, strerror(errno));
    return input_file(file->path, NODE_CONFIG_BYTES_MAX, true, &file->text, &file->size, error) ||
           fault_set(fault, "%.200s: %s", file->path, error);
}

static bool set_write_fault(const char *path, struct fault *fault)
{
    return fault_set(fault, "%.200s cannot be changed: %s", path, strerror(errno));
}

/* Gives a file the owner of `like`, and its group if this user is in that. `chown -R USER` leaves a
 * home in the group of root. */
static bool copy_owner(int fd, const struct stat *like)
{
    return fchown(fd, like->st_uid, like->st_gid) == 0 || fchown(fd, like->st_uid, (gid_t)-1) == 0;
}

/* Writes and syncs a temporary file with the owner and mode of `like`. */
static bool write_draft(const char *draft, const struct stat *like, const char *text, size_t size)
{
    (void)unlink(draft);
    int OPENED fd =
        open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    return fd >= 0 && secret_show(fd, text, size) && copy_owner(fd, like) &&
           fchmod(fd, like->st_mode & 07777U) == 0 && fsync(fd) == 0;
}

static bool sync_parent_folder(const char *path)
{
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s", path);
    *strrchr(folder, '/') = '\0';
    int OPENED fd = open(*folder ? folder : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0 && fsync(fd) == 0;
}

/* Puts this text at `path`, with the owner and mode of the file `like`. errno tells of a failure. */
static bool put_file(const char *path, const char *like, const char *text, size_t size)
{
    char draft[PATH_MAX + sizeof DRAFT];
    struct stat about;
    snprintf(draft, sizeof draft, "%s" DRAFT, path);
    bool good = disk_allows(like, W_OK) && stat(like, &about) == 0 &&
                write_draft(draft, &about, text, size) && rename(draft, path) == 0 &&
                sync_parent_folder(path);
    int why = errno;
    if (!good)
        (void)unlink(draft);
    errno = why;
    return good;
}

bool config_file_replace(const struct config_file *file, size_t from, size_t to, const char *text,
                         struct fault *fault)
{
    char *all = NULL;
    size_t size;
    FILE *out = open_memstream(&all, &size);
    if (!out)
        return set_write_fault(file->path, fault);
    (void)fwrite(file->text, 1, from, out);
    (void)fputs(text, out);
    (void)fwrite(file->text + to, 1, file->size - to, out);
    bool good = fclose(out) == 0 && put_file(file->path, file->path, all, size);
    int why = errno;
    free(all);
    errno = why;
    return good || set_write_fault(file->path, fault);
}

bool config_file_check_writable(const struct config_file *file, struct fault *fault)
{
    char folder[PATH_MAX];
    struct stat about;
    snprintf(folder, sizeof folder, "%s", file->path);
    strrchr(folder, '/')[1] = '\0';
    if (!disk_allows(file->path, W_OK) || !disk_allows(folder, W_OK | X_OK) ||
        stat(file->path, &about) != 0)
        return set_write_fault(file->path, fault);
    return geteuid() == 0 || geteuid() == about.st_uid ||
           fault_set(fault, "%.200s cannot be changed: it belongs to a different user", file->path);
}
