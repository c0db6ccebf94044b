#include "node/backup/space_check.h"

#include <string.h>
#include <sys/statvfs.h>

#include "node/backup/backup.h"
#include "node/driver/driver.h"
#include "node/home/places.h"

#define AFTER_SUCCESS_MS 300000 /* until the next check */
#define AFTER_FAILURE_MS 15000  /* the operator might be making room */
#define MEASURE_MS 2000
#define LOST_PART 10 /* of the free space, after which the next check does not wait */

/* Stores in check->text why a backup would fail, or "", and sets the time of the next check. */
static void on_room_checked(void *owner, bool ok, const char *text)
{
    struct space_check *check = owner;
    check->again_ms = zclock_mono() + (ok ? AFTER_SUCCESS_MS : AFTER_FAILURE_MS);
    snprintf(check->text, sizeof check->text, "%s%.300s",
             ok ? "" : "there could be no backup: ", ok ? "" : text);
}

/* Returns the free space where the next backup would go, or 0 if that cannot be measured. */
static uint64_t measure_free_bytes(const struct settings *settings)
{
    struct backup backup;
    struct statvfs disk;
    bool is_known = backup_open(&backup, settings, NULL) &&
                    (statvfs(backup.folder, &disk) == 0 || statvfs(backup.data, &disk) == 0);
    return is_known ? (uint64_t)disk.f_bavail * disk.f_frsize : 0;
}

static bool has_space_shrunk(struct space_check *check, const struct settings *settings)
{
    if (*check->text || check->free_bytes == 0 || zclock_mono() - check->measured_ms < MEASURE_MS)
        return false;
    check->measured_ms = zclock_mono();
    return measure_free_bytes(settings) < check->free_bytes - check->free_bytes / LOST_PART;
}

void space_check_poll(struct space_check *check, zloop_t *loop, const struct settings *settings)
{
    const struct backup_run_config config = {
        .loop = loop, .settings = settings, .owner = check, .done = on_room_checked};
    struct fault fault;
    uint32_t count = 0;
    if (check->run || (zclock_mono() < check->again_ms && !has_space_shrunk(check, settings)))
        return;
    bool is_home_unknown = !runtime_driver(settings)->keeps_tree && !place_home(settings);
    if (is_home_unknown || !backup_count(settings, &count, &fault) || count == 0) {
        check->text[0] = '\0';
        return;
    }
    check->free_bytes = measure_free_bytes(settings);
    if (!backup_run(&check->run, &config, BACKUP_LOOK, NULL, &fault))
        on_room_checked(check, false, fault.text);
}

void space_check_cancel(struct space_check *check)
{
    backup_run_stop(&check->run);
    backup_run_await_stopped();
}
