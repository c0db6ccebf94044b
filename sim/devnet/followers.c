/* Reads which validators the chain process signs for (followers.h). */
#include "sim/devnet/followers.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* Reads the next number, and moves the text behind it. */
static bool take_validator(const struct devnet_dir *dir, char **text, uint32_t *validator)
{
    const char *before = *text;
    const unsigned long number = strtoul(before, text, 10);
    if (*text == before || number >= dir->genesis.count)
        return false;
    *validator = (uint32_t)number;
    return true;
}

struct devnet_followers devnet_followers_read(const struct devnet_dir *dir)
{
    char path[DEVNET_PATH_MAX], text[DEVNET_NODES_MAX * sizeof "199"] = "", *rest = text;
    struct devnet_followers followers = {};
    const int file = open(devnet_dir_file(dir, "chain/followers", path), O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return followers;
    followers.is_given = read(file, text, sizeof text - 1) >= 0;
    (void)close(file);
    if (!take_validator(dir, &rest, &followers.leader))
        return followers;
    for (uint32_t node; take_validator(dir, &rest, &node);)
        followers.follows[node] = node != followers.leader;
    return followers;
}
