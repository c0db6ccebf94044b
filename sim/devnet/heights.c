/* Reads and writes the file in which a devnet's nodes publish their heights. */
#include "sim/devnet/heights.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LINE_SIZE 32

static int open_heights_file(const struct devnet_dir *dir, int flags)
{
    char path[DEVNET_PATH_MAX];
    return open(devnet_dir_file(dir, "chain/heights", path), flags | O_CLOEXEC, 0600);
}

void devnet_height_publish(const struct devnet_dir *dir, uint32_t node, int64_t height)
{
    char line[2 * LINE_SIZE];
    int file = open_heights_file(dir, O_WRONLY | O_CREAT);
    if (file < 0)
        return;
    (void)snprintf(line, sizeof line, "%10ld %20" PRId64 "\n", (long)getpid(), height);
    ssize_t written = pwrite(file, line, LINE_SIZE, (off_t)node * LINE_SIZE);
    (void)written;
    (void)close(file);
}

int64_t devnet_height_read(const struct devnet_dir *dir, uint32_t node, pid_t process)
{
    char line[LINE_SIZE + 1] = "", *rest;
    int file = open_heights_file(dir, O_RDONLY);
    if (file < 0)
        return 0;
    ssize_t size = pread(file, line, LINE_SIZE, (off_t)node * LINE_SIZE);
    (void)close(file);
    if (size != LINE_SIZE)
        return 0;
    long writer = strtol(line, &rest, 10);
    return process == HEIGHTS_ANY_PROCESS || writer == (long)process ? strtoll(rest, NULL, 10) : 0;
}
