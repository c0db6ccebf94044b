/* Tells the temporary folders of genesis/scratch.h from a node's own. The throwaway nodes in them
 * look like any other, and those of a rehearsal even run below the real node's home. */
#ifndef STAGGER_NODE_BASE_SCRATCH_PATH_H
#define STAGGER_NODE_BASE_SCRATCH_PATH_H

#include <stdbool.h>
#include <string.h>

#define SCRATCH_PREFIX "/stagger-genesis-"

static inline bool scratch_holds_path(const char *path)
{
    return strstr(path, SCRATCH_PREFIX) != NULL;
}

#endif
