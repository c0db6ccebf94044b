/* Room that is set aside on each disk of a node, so that a restore can create its record and its folders after a version has filled the disk.
 *
 *     HOME/.stagger-reserve                       and next to the data, if those are on a different disk
 *     DISK/.stagger-backups/.stagger-reserve      on each further disk with a part of the state
 */
#ifndef STAGGER_NODE_BACKUP_RESERVE_H
#define STAGGER_NODE_BACKUP_RESERVE_H

#include "node/backup/backup.h"

/* Sets the room aside, on the disks that can spare it. */
void backup_reserve_room(const struct backup *backup);

/* Returns whether that was done, and no restore has used the room since. */
bool backup_has_reserve(const struct backup *backup);

/* Frees the room. */
void backup_release_room(const struct backup *backup);

#endif
