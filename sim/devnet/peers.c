/* Reads whom a devnet's node can reach. */
#include "sim/devnet/peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/devnet/home.h"

#define LINE_MAX_SIZE 64

struct node_peers node_peers_read(const struct devnet_dir *dir, const char *home)
{
    struct node_peers peers = {.last_block = PEERS_ALL_BLOCKS};
    char path[DEVNET_PATH_MAX], line[LINE_MAX_SIZE];
    FILE *file = fopen(devnet_home_file(home, "peers", path), "re");
    if (!file)
        return peers;
    peers.is_given = true;
    if (fgets(line, sizeof line, file) && strncmp(line, "all", strlen("all")) != 0)
        peers.last_block = strtoll(line, NULL, 10);
    while (fgets(line, sizeof line, file)) {
        line[strcspn(line, "\r\n")] = '\0';
        for (uint32_t node = 0; node < devnet_count_nodes(dir); node++)
            peers.is_peer[node] |= strcmp(dir->node_ids[node], line) == 0;
    }
    (void)fclose(file);
    return peers;
}

bool node_peers_is_cut_off(const struct node_peers *peers)
{
    return peers->last_block != PEERS_ALL_BLOCKS;
}
