#include "node/backup/space_check.h"

#include <string.h>

#include "node/backup/backup.h"
#include "node/driver/driver.h"
#include "node/home/places.h"

#define AFTER_SUCCESS_MS 300000 /* until the next look */
#define AFTER_FAILURE_MS 15000  /* somebody may be making room */

/* Records why no backup could be made, if so, and schedules the next check. */
static void on_room_checked(void *owner, bool ok, const char *text)
{
    struct room *room = owner;
    room->again_ms = zclock_mono() + (ok ? AFTER_SUCCESS_MS : AFTER_FAILURE_MS);
    snprintf(room->text, sizeof room->text, "%s%.300s",
             ok ? "" : "there could be no backup: ", ok ? "" : text);
}

void room_look(struct room *room, zloop_t *loop, const struct settings *settings)
{
    const struct backup_run_config config = {
        .loop = loop, .settings = settings, .owner = room, .done = on_room_checked};
    struct fault fault;
    uint32_t count = 0;
    if (room->run || zclock_mono() < room->again_ms)
        return;
    bool is_home_unknown = !runtime_driver(settings)->keeps_tree && !place_home(settings);
    if (is_home_unknown || !backup_count(settings, &count, &fault) || count == 0)
        room->text[0] = '\0';
    else if (!backup_run(&room->run, &config, BACKUP_LOOK, NULL, &fault))
        on_room_checked(room, false, fault.text);
}

void room_end(struct room *room)
{
    backup_run_stop(&room->run);
    backup_run_await_stopped();
}
