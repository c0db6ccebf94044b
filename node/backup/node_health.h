/* Describes the node's height and health before it was stopped for a backup. */
#ifndef STAGGER_NODE_BACKUP_NODE_HEALTH_H
#define STAGGER_NODE_BACKUP_NODE_HEALTH_H

#include <stdint.h>

#include "node/home/version_name.h"

enum backup_health { BACKUP_UNKNOWN, BACKUP_SIGNING, BACKUP_IN_SYNC, BACKUP_STUCK };

struct backup_node {
    uint64_t height; /* 0: not known */
    enum backup_health health;
    char version[RUNTIME_TARGET_MAX]; /* as its driver has named it; "": not known */
};

#endif
