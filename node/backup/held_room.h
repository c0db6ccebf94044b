/* Measures the room that the data of past halts, backups and unused versions hold on a disk.
 * A backup of hard links takes none at first, and grows to the size of the data as the node
 * rewrites its tables. */
#ifndef STAGGER_NODE_BACKUP_HELD_ROOM_H
#define STAGGER_NODE_BACKUP_HELD_ROOM_H

#include <sys/types.h>

#include "node/backup/backup.h"

/* Writes a sentence for each of the three that holds room, with the command that frees it. Each
 * begins with ". ". It reads whole folders, so it is not for a loop. */
void held_room_describe(const struct backup *backup, dev_t disk, char *text, size_t size);

#endif
