/* Tells the operator of `backup restore` what becomes of the node's WAL. A validator needs it to
 * vote in a halt. The restore does not keep it: if the others reset their signing states, a node
 * with their old votes reports the new ones as double signatures. Only people know of that. */
#ifndef STAGGER_NODE_COMMAND_RESTORE_WAL_H
#define STAGGER_NODE_COMMAND_RESTORE_WAL_H

#include "node/backup/restore.h"

/* Lets the restore warn before it replaces the WAL, if the chain has probably halted. */
void restore_watch_wal(const char *home, struct restore_request *request);

/* Prints the command that puts the WAL back from `replaced_folder`, if the validator might need it.
 * It goes to standard error, since scripts read the restore's result on standard output. */
void restore_advise_on_wal(const char *home, const char *replaced_folder);

#endif
