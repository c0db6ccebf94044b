/* Reads and writes the file with the votes for a devnet's next block. */
#include "sim/devnet/round_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The line has a fixed length, so one write replaces all of it. */
#define NUMBERS_SIZE 33
#define BLOCK_SIZE (sizeof DEVNET_ROUND_NO_BLOCK - 1)
#define LINE_SIZE (NUMBERS_SIZE + BLOCK_SIZE + 1 + DEVNET_NODES_MAX + 1)

static int open_round_file(const struct devnet_dir *dir, int flags)
{
    char path[DEVNET_PATH_MAX];
    return open(devnet_chain_file(dir, DEVNET_ROUND_FILE, path), flags | O_CLOEXEC, 0600);
}

struct devnet_round devnet_round_make(int64_t height, int32_t round, enum devnet_step step)
{
    struct devnet_round made = {
        .height = height, .round = round, .step = step, .block = DEVNET_ROUND_NO_BLOCK};
    memset(made.votes, DEVNET_NO_VOTE, DEVNET_NODES_MAX);
    return made;
}

void devnet_round_write(const struct devnet_dir *dir, const struct devnet_round *round)
{
    char line[2 * LINE_SIZE];
    int file = open_round_file(dir, O_WRONLY | O_CREAT);
    if (file < 0)
        return;
    (void)snprintf(line, sizeof line, "%19" PRId64 " %10" PRId32 " %d %s %s\n", round->height,
                   round->round, (int)round->step, round->block, round->votes);
    ssize_t written = pwrite(file, line, LINE_SIZE, 0);
    (void)written;
    (void)close(file);
}

bool devnet_round_read(const struct devnet_dir *dir, struct devnet_round *round)
{
    char line[LINE_SIZE + 1] = "", *rest = line;
    int file = open_round_file(dir, O_RDONLY);
    if (file < 0)
        return false;
    ssize_t size = pread(file, line, LINE_SIZE, 0);
    (void)close(file);
    *round = (struct devnet_round){.height = strtoll(rest, &rest, 10)};
    round->round = (int32_t)strtol(rest, &rest, 10);
    round->step = (enum devnet_step)strtol(rest, &rest, 10);
    memcpy(round->block, line + NUMBERS_SIZE, BLOCK_SIZE);
    memcpy(round->votes, line + NUMBERS_SIZE + BLOCK_SIZE + 1, DEVNET_NODES_MAX);
    return size == (ssize_t)LINE_SIZE && rest == line + NUMBERS_SIZE - 1;
}
