#include "node/base/named.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "proto/base/input.h"

#define KEPT_MAX 4
#define COPY_BYTES_MAX ((size_t)16 << 20)
#define READ_FLAGS (O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)

struct kept_file {
    char *path;
    int fd;
    char copy[32]; /* "": there is none yet */
};

static struct kept_file kept_files[KEPT_MAX];
static size_t kept_count;

/* Returns the record of the file that named_keep_file() has opened at this path, or NULL. */
static struct kept_file *find_kept_file(const char *path)
{
    for (size_t i = 0; path && i < kept_count; i++)
        if (strcmp(kept_files[i].path, path) == 0)
            return &kept_files[i];
    return NULL;
}

void named_keep_file(const char *path)
{
    if (!path || !rights_can_be_root() || find_kept_file(path))
        return;
    RIGHTS_FOR(path);
    int fd = open(path, READ_FLAGS);
    assert(kept_count < KEPT_MAX);
    if (fd >= 0)
        kept_files[kept_count++] = (struct kept_file){.path = strdup(path), .fd = fd};
}

int named_open_file(const char *path)
{
    const struct kept_file *kept = find_kept_file(path);
    if (!kept)
        return input_open(path, READ_FLAGS);
    (void)lseek(kept->fd, 0, SEEK_SET);
    return fcntl(kept->fd, F_DUPFD_CLOEXEC, 0);
}

const char *named_find_readable(const char *path)
{
    struct kept_file *kept = find_kept_file(path);
    if (!kept || disk_allows(path, R_OK))
        return path;
    if (*kept->copy)
        return kept->copy;
    int copy = memfd_create("named", MFD_CLOEXEC);
    if (copy < 0 || sendfile(copy, kept->fd, &(off_t){0}, COPY_BYTES_MAX) < 0) {
        disk_close(&copy);
        return path;
    }
    snprintf(kept->copy, sizeof kept->copy, "/proc/self/fd/%d", copy);
    return kept->copy;
}
