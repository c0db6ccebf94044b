/* Decides whether a restore leaves the node's WAL in place. The signing state always stays, and a
 * node cannot sign again what that state covers. It gets past those rounds only by replaying them
 * from its WAL, unless enough others vote without it. */
#include <stdio.h>
#include <string.h>

#include "node/backup/facts.h"
#include "node/backup/outside.h"
#include "node/backup/restore_plan.h"
#include "node/home/wal.h"
#include "proto/base/shown.h"

/* Returns the last block in the backup's copy of the WAL, or 0. `folder` is that of the node's. */
static uint64_t find_last_saved_block(const struct backup *backup, const char *source,
                                      const char *folder, const char *head)
{
    const char *const copies[] = {"/" BACKUP_OUTSIDE "/wal_file", "/" BACKUP_OUTSIDE "/data-cs.wal",
                                  place_is_within(folder, backup->data)
                                      ? folder + strlen(backup->data)
                                      : "/cs.wal"};
    char path[2 * PATH_MAX];
    uint64_t last = 0;
    for (size_t i = 0; last == 0 && i < sizeof copies / sizeof *copies; i++)
        last = wal_find_last_block(text_fit(path, sizeof path, "%s%s", source, copies[i]), head);
    return last;
}

bool restore_keeps_wal(const struct backup *backup, const struct restore_request *request,
                       const char *source)
{
    const char *home = backup->tree.home;
    char path[PLACE_MAX], folder[PATH_MAX];
    if (request->is_forced || !place_find_wal(home, folder) || strcmp(folder, backup->data) == 0 ||
        backup_facts_are_of_other_genesis(backup, source))
        return false;
    place_find_wal_file(home, path);
    const char *head = strrchr(path, '/') + 1;
    uint64_t last = wal_find_last_block(folder, head);
    return last > 0 && last == find_last_saved_block(backup, source, folder, head) &&
           (place_signs_remotely(home) || place_signed_height(home) == last + 1);
}
