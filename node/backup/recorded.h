/* Remembers where the agent's latest backups are, in backup-folders.json of its folder. A rollback
 * then finds its backup even if process.backup_dir has changed since. */
#ifndef STAGGER_NODE_BACKUP_RECORDED_H
#define STAGGER_NODE_BACKUP_RECORDED_H

#include "node/backup/backup.h"

/* Records that the backup `name` is made in backup->folder. If that cannot be written, the backup
 * is looked for where the settings say. */
void backup_record_folder(const struct backup *backup, const char *agent_dir, const char *name);

/* Does what backup_open() does, but takes the recorded folder if the backup `name` is there. */
MUST_CHECK bool backup_open_recorded(struct backup *backup, const struct settings *settings,
                                     const char *agent_dir, const char *name, struct fault *fault);

#endif
