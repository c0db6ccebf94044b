/* Limits how fast a node catches up (pace.h). */
#include "sim/devnet/node/pace.h"

#include <stdio.h>
#include <stdlib.h>

#include "sim/devnet/home.h"

static constexpr int64_t BLOCKS_PER_S_MAX = 1'000'000;

struct node_pace node_pace_read(const char *home)
{
    char path[DEVNET_PATH_MAX], line[64] = "", *rest = line;
    FILE *file = fopen(devnet_home_file(home, "pace", path), "re");
    if (file) {
        if (!fgets(line, sizeof line, file))
            *line = '\0';
        (void)fclose(file);
    }
    const int64_t height = strtoll(line, &rest, 10);
    const int64_t blocks = strtoll(rest, nullptr, 10);
    if (blocks <= 0 || blocks > BLOCKS_PER_S_MAX)
        return (struct node_pace){.last_block = INT64_MAX};
    return (struct node_pace){.blocks_per_s = blocks, .last_block = height};
}

void node_pace_allow(struct node_pace *pace, int64_t head, int64_t period_ms)
{
    if (pace->blocks_per_s > 0)
        pace->last_block = head + (pace->blocks_per_s * period_ms + 999) / 1000;
}
