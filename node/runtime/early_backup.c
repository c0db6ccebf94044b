#include "node/runtime/early_backup.h"

#include <stdio.h>
#include <string.h>

#include "node/base/recent.h"

#define RENEW_MS 3600000

/* Reports why, if the early copy has failed. */
static void on_copied(void *owner, bool ok, const char *text)
{
    struct early_backup *early = owner;
    if (!ok)
        runtime_progress(early->runtime, -1, "no backup is begun before the node stops: %s", text);
}

void early_backup_start(struct early_backup *early, struct runtime *runtime, zloop_t *loop,
                        const struct settings *settings, const char *target, const char *last)
{
    struct fault fault;
    const struct backup_run_config config = {
        .loop = loop, .settings = settings, .owner = early, .done = on_copied};
    if (strcmp(early->target, target) == 0)
        return;
    early_backup_cancel(early);
    early->runtime = runtime;
    early->patch_ms = 0;
    snprintf(early->target, sizeof early->target, "%s", target);
    char name[BACKUP_NAME_MAX];
    backup_name(last, name);
    if (!backup_run(&early->run, &config, BACKUP_AHEAD, name, &fault))
        on_copied(early, false, fault.text);
}

/* A failure is not reported: the backup after the stop makes up for it, or says why it cannot. */
void early_backup_start_for_patch(struct early_backup *early, zloop_t *loop,
                                  const struct settings *settings, const char *last)
{
    const struct backup_run_config config = {
        .loop = loop, .settings = settings, .precedes_patch = true};
    if (*early->target || early->run || is_recent(early->patch_ms, RENEW_MS))
        return;
    early->patch_ms = zclock_mono();
    char name[BACKUP_NAME_MAX];
    backup_name(last, name);
    (void)!backup_run(&early->run, &config, BACKUP_AHEAD, name, NULL);
}

void early_backup_drop_for_patch(struct early_backup *early, zloop_t *loop,
                                 const struct settings *settings)
{
    const struct backup_run_config config = {.loop = loop, .settings = settings};
    if (early->patch_ms == 0)
        return;
    early_backup_cancel(early);
    early->patch_ms = 0;
    (void)!backup_run(&early->run, &config, BACKUP_DROP_AHEAD, NULL, NULL);
}

void early_backup_take_name(struct early_backup *early, const char *last,
                            char name[BACKUP_NAME_MAX])
{
    if (early->patch_ms == 0)
        early_backup_cancel(early);
    early->patch_ms = 0;
    early->target[0] = '\0';
    backup_name(last, name);
}

void early_backup_cancel(struct early_backup *early)
{
    backup_run_stop(&early->run);
}
