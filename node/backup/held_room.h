/* Measures the room that the data of past halts, backups and unused versions hold on a disk.
 * A backup of hard links takes none at first, and grows to the size of the data as the node
 * rewrites its tables. */
#ifndef STAGGER_NODE_BACKUP_HELD_ROOM_H
#define STAGGER_NODE_BACKUP_HELD_ROOM_H

#include <sys/types.h>

#include "node/backup/backup.h"
#include "node/problem/advice.h"

#define ROOM_HOLDERS 3
#define ROOM_OF_BACKUPS 1 /* among the steps */

/* A step for each of the three, with the command that frees its room. It is empty if there is
 * nothing to free. */
struct room_advice {
    struct advice steps[ROOM_HOLDERS];
    uint64_t backups_bytes;
    uint64_t freed_bytes; /* by the removal of a snapshot's folders, if that has come before */
};

/* It reads whole folders, so it is not for a loop. */
struct room_advice held_room_advise(const struct backup *backup, dev_t disk);

#endif
