/* Records and recalls the folders of the agent's backups (recorded.h). */
#include "node/backup/recorded.h"

#include <string.h>

#include "node/base/json_value.h"
#include "proto/base/shown.h"

#define FILE_NAME "backup-folders.json"
#define KEPT 4 /* a rollback needs that of the trial, or that of the latest patch that has passed */

void backup_record_folder(const struct backup *backup, const char *agent_dir, const char *name)
{
    json_t *folders = json_load(agent_dir, FILE_NAME);
    if (!folders)
        folders = json_object();
    if (strcmp(in_text(folders, name), backup->folder) == 0) {
        json_decref(folders);
        return;
    }
    (void)json_object_set_new(folders, name, json_string(backup->folder));
    while (json_object_size(folders) > KEPT) /* the keys are in the order of their insertion */
        (void)json_object_del(folders, json_object_iter_key(json_object_iter(folders)));
    (void)!json_save(agent_dir, FILE_NAME, folders, NULL);
}

bool backup_open_recorded(struct backup *backup, const struct settings *settings,
                          const char *agent_dir, const char *name, struct fault *fault)
{
    char path[PATH_MAX];
    if (!backup_open_home(backup, settings, fault))
        return false;
    json_t *folders = json_load(agent_dir, FILE_NAME);
    text_fit(backup->folder, sizeof backup->folder, "%s", in_text(folders, name));
    json_decref(folders);
    return (*backup->folder && backup_find(backup, name, path, NULL)) ||
           backup_open(backup, settings, fault);
}
