/* Finishes a restore that an earlier release has begun. It had no record; the name of a folder told
 * how far it had got:
 *
 *     FOLDER/.stagger-backups/NAME.part   what is to be in FOLDER
 *                            /NAME.out    the same, while what FOLDER holds moves to NAME
 *                            /NAME.in     the same, while it moves to FOLDER
 *
 * NAME is data-replaced-STAMP for the data, and that with "-INDEX" for a part outside of them. All
 * were copied before the first one moved.
 */
#ifndef STAGGER_NODE_BACKUP_RESTORE_EARLIER_H
#define STAGGER_NODE_BACKUP_RESTORE_EARLIER_H

#include "node/backup/backup.h"
#include "node/backup/swap.h"

/* Returns whether an earlier release was interrupted while it moved entries for a restore, and
 * nothing has written to their folder since. */
bool restore_earlier_is_unfinished(const struct backup *backup);

/* Finishes a restore that an earlier release has begun: records its remaining moves in the empty
 * `swap`, and carries them out. Succeeds at once if there are none. */
MUST_CHECK bool restore_earlier_finish(const struct backup *backup, struct swap *swap,
                                       struct fault *fault);

#endif
