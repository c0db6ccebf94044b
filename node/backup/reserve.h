/* Reserves space on each disk of a node, so that a restore can create its record and its folders
 * after a version has filled the disk.
 *
 *     HOME/.stagger-reserve                       and next to the data, if those are on a different disk
 *     DISK/.stagger-backups/.stagger-reserve      on each further disk with a part of the state
 */
#ifndef STAGGER_NODE_BACKUP_RESERVE_H
#define STAGGER_NODE_BACKUP_RESERVE_H

#include "node/backup/backup.h"

/* Creates the files that reserve space for a later restore, on each of the node's disks that can
 * spare it. */
void backup_reserve_room(const struct backup *backup);

/* Returns whether space is reserved for a restore, and none has used it since. */
bool backup_has_reserve(const struct backup *backup);

/* Removes the reserve files, so that a restore can use their space. */
void backup_release_room(const struct backup *backup);

/* Removes the reserve of one folder of the node's state, which the present settings might no longer
 * name. */
void backup_release_room_in(const char *folder);

#endif
