#include "node/base/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <inttypes.h>

#include "proto/base/fnv.h"
#include "proto/base/input.h"
#include "proto/base/stranger.h"

#define SMALL 4096
#define SETTLED_S 2 /* within which a file system can give two changes the same time */

void disk_close(const int *fd)
{
    int why = errno;
    if (*fd >= 0)
        (void)close(*fd);
    errno = why;
}

void disk_list_close(DIR *const *list)
{
    int why = errno;
    if (*list)
        (void)closedir(*list);
    errno = why;
}

void disk_stream_close(FILE *const *file)
{
    int why = errno;
    if (*file)
        (void)fclose(*file);
    errno = why;
}

DIR *disk_list(int folder)
{
    int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    if (!list)
        disk_close(&fd);
    return list;
}

const char *disk_next(DIR *list)
{
    struct dirent *entry;
    errno = 0;
    do
        entry = list ? readdir(list) : NULL;
    while (entry && (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
    return entry ? entry->d_name : NULL;
}

bool disk_fault(const char *what, struct fault *fault)
{
    const int why = errno;
    char place[251];
    snprintf(place, sizeof place, "%.250s", what);
    stranger_disarm_text(place);
    return fault_set(fault, "%s: %s", place, strerror(why));
}

int disk_open_real_folder(int above, const char *name)
{
    return openat(above, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

int disk_folder_at(int above, const char *path, struct fault *fault)
{
    int fd = openat(above, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int why = errno;
    if (fd < 0)
        (void)disk_fault(path, fault);
    errno = why;
    return fd;
}

bool disk_join_path(char out[PATH_MAX], const char *folder, const char *name, struct fault *fault)
{
    return snprintf(out, PATH_MAX, "%s%s%s", folder, *folder ? "/" : "", name) < PATH_MAX ||
           fault_set(fault, "%.200s: the path is too long", folder);
}

int disk_folder(const char *path, struct fault *fault)
{
    return disk_folder_at(AT_FDCWD, path, fault);
}

bool disk_allows(const char *path, int mode)
{
    uid_t real, effective, saved;
    (void)getresuid(&real, &effective, &saved);
    return faccessat(AT_FDCWD, path, mode, real == effective ? 0 : AT_EACCESS) == 0;
}

int64_t disk_read_mtime_ns(const char *path)
{
    struct stat about;
    if (stat(path, &about) != 0)
        return 0;
    return (int64_t)about.st_mtim.tv_sec * 1000000000 + about.st_mtim.tv_nsec;
}

bool disk_same(const char *one, const char *other)
{
    struct stat a, b;
    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

bool disk_link(int folder, const char *path, char *text, size_t room)
{
    ssize_t length = readlinkat(folder, path, text, room);
    text[length > 0 && (size_t)length < room ? length : 0] = '\0';
    return *text != '\0';
}

bool disk_text(const char *path, char *text, size_t room)
{
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t size = fd < 0 ? -1 : read(fd, text, room - 1);
    text[size > 0 ? size : 0] = '\0';
    return size > 0;
}

void disk_read_first_line(const char *path, char *line, size_t room)
{
    char error[INPUT_ERROR_MAX], *text;
    size_t size;
    line[0] = '\0';
    if (!input_text(path, SMALL, true, &text, &size, error))
        return;
    snprintf(line, room, "%.*s", (int)strcspn(text, "\r\n"), text);
    free(text);
}

#define SPARE_BYTES ((uint64_t)16 << 20)
#define SPARE_PART 100
#define MB 1000000

uint64_t disk_spare_bytes(const struct statvfs *disk)
{
    return SPARE_BYTES + (uint64_t)disk->f_blocks / SPARE_PART * disk->f_frsize;
}

bool disk_has_room(int fd, uint64_t bytes, struct fault *fault)
{
    struct statvfs disk;
    if (fstatvfs(fd, &disk) != 0 || disk.f_blocks == 0)
        return true;
    uint64_t spare = disk_spare_bytes(&disk);
    return (uint64_t)disk.f_bavail * disk.f_frsize >= bytes + spare ||
           fault_set(fault,
                     "no room: %" PRIu64 " MB of this disk stay free for the node; make room",
                     spare / MB + 1);
}

uint64_t disk_mount_id(int folder, const char *path)
{
    struct statx about;
    bool known = statx(folder, path, AT_EMPTY_PATH, STATX_MNT_ID, &about) == 0 &&
                 (about.stx_mask & STATX_MNT_ID) != 0;
    return known ? about.stx_mnt_id : 0;
}

int64_t disk_count_open_files(void)
{
    int64_t count = -1; /* the folder itself */
    DIR *LISTED folder = opendir("/proc/self/fd");
    while (disk_next(folder))
        count++;
    return count;
}

static uint64_t make_stamp(const struct stat *about)
{
    uint64_t stamp = fnv_add(FNV_BASIS, &about->st_dev, sizeof about->st_dev);
    stamp = fnv_add(stamp, &about->st_ino, sizeof about->st_ino);
    stamp = fnv_add(stamp, &about->st_size, sizeof about->st_size);
    return fnv_add(stamp, &about->st_ctim, sizeof about->st_ctim);
}

uint64_t disk_stamp_path(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? make_stamp(&about) : 0;
}

bool disk_is_unchanged(const char *path, uint64_t *stamp)
{
    const uint64_t before = *stamp;
    struct stat about;
    bool is_settled = stat(path, &about) == 0 && about.st_ctime + SETTLED_S < time(NULL);
    *stamp = is_settled ? make_stamp(&about) : 0;
    return *stamp != 0 && *stamp == before;
}

uint64_t disk_fingerprint_file(const char *path)
{
    struct stat about;
    if (stat(path, &about) != 0)
        return 0;
    uint64_t time = (uint64_t)about.st_mtim.tv_sec * 1000000000 + (uint64_t)about.st_mtim.tv_nsec;
    return (uint64_t)about.st_ino * 31 + time + (uint64_t)about.st_size;
}
