#include "node/runtime/early_backup.h"

#include <stdio.h>
#include <string.h>

/* Forgets the backup's name and reports why, if the early copy has failed. */
static void on_copied(void *owner, bool ok, const char *text)
{
    struct ahead *ahead = owner;
    if (ok)
        return;
    ahead->name[0] = '\0';
    runtime_progress(ahead->runtime, -1, "no backup is begun before the node stops: %s", text);
}

void ahead_begin(struct ahead *ahead, struct runtime *runtime, zloop_t *loop,
                 const struct settings *settings, const char *target, const char *last)
{
    struct fault fault;
    const struct backup_run_config config = {
        .loop = loop, .settings = settings, .owner = ahead, .done = on_copied};
    if (strcmp(ahead->target, target) == 0)
        return;
    ahead_stop(ahead);
    ahead->runtime = runtime;
    snprintf(ahead->target, sizeof ahead->target, "%s", target);
    backup_name(last, ahead->name);
    if (!backup_run(&ahead->run, &config, BACKUP_AHEAD, ahead->name, &fault))
        on_copied(ahead, false, fault.text);
}

void ahead_take(struct ahead *ahead, const char *last, char name[BACKUP_NAME_MAX])
{
    ahead_stop(ahead);
    if (*ahead->name)
        memcpy(name, ahead->name, BACKUP_NAME_MAX);
    else
        backup_name(last, name);
    ahead->target[0] = ahead->name[0] = '\0';
}

/* An unfinished copy is useless, so its name is forgotten. */
void ahead_stop(struct ahead *ahead)
{
    if (ahead->run)
        ahead->name[0] = '\0';
    backup_run_stop(&ahead->run);
}
