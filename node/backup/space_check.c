#include "node/backup/space_check.h"

#include <string.h>

#include "node/backup/backup.h"
#include "node/driver/driver.h"
#include "node/home/places.h"

#define AFTER_SUCCESS_MS 300000 /* until the next check */
#define AFTER_FAILURE_MS 15000  /* the operator might be making room */

/* Stores in check->text why a backup would fail, or "", and sets the time of the next check. */
static void on_room_checked(void *owner, bool ok, const char *text)
{
    struct space_check *check = owner;
    check->again_ms = zclock_mono() + (ok ? AFTER_SUCCESS_MS : AFTER_FAILURE_MS);
    snprintf(check->text, sizeof check->text, "%s%.300s",
             ok ? "" : "there could be no backup: ", ok ? "" : text);
}

void space_check_poll(struct space_check *check, zloop_t *loop, const struct settings *settings)
{
    const struct backup_run_config config = {
        .loop = loop, .settings = settings, .owner = check, .done = on_room_checked};
    struct fault fault;
    uint32_t count = 0;
    if (check->run || zclock_mono() < check->again_ms)
        return;
    bool is_home_unknown = !runtime_driver(settings)->keeps_tree && !place_home(settings);
    if (is_home_unknown || !backup_count(settings, &count, &fault) || count == 0)
        check->text[0] = '\0';
    else if (!backup_run(&check->run, &config, BACKUP_LOOK, NULL, &fault))
        on_room_checked(check, false, fault.text);
}

void space_check_cancel(struct space_check *check)
{
    backup_run_stop(&check->run);
    backup_run_await_stopped();
}
