/* Adds up the room of past halts, backups and unused versions, and says how to free it
 * (held_room.h). */
#include "node/backup/held_room.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/backup/folder.h"
#include "node/backup/swap.h"
#include "node/backup/tree_compare.h"
#include "node/base/disk.h"
#include "node/base/marked.h"
#include "node/base/shell.h"
#include "node/home/root_command.h"
#include "proto/base/shown.h"

#define MB UINT64_C(1000000)

struct room {
    dev_t disk;
    uint64_t bytes;
    /* The oldest folder that holds a megabyte or more, and is of use to name. */
    char oldest[PATH_MAX];
    time_t oldest_s;
};

/* Adds a folder that is on the disk and is not `source` itself, without what it shares with
 * that. */
static void add_folder(struct room *room, const char *path, const char *source, bool can_be_named)
{
    struct stat about, original;
    if (lstat(path, &about) != 0 || !S_ISDIR(about.st_mode) || about.st_dev != room->disk ||
        stat(source, &original) != 0 ||
        (about.st_dev == original.st_dev && about.st_ino == original.st_ino))
        return;
    uint64_t bytes = tree_count_held_bytes(&(struct tree_part){.path = path}, source);
    room->bytes += bytes;
    if (can_be_named && bytes >= MB && (!*room->oldest || about.st_mtime < room->oldest_s)) {
        text_fit(room->oldest, sizeof room->oldest, "%s", path);
        room->oldest_s = about.st_mtime;
    }
}

/* The backups that cosmovisor or a person has named count too. */
static bool is_copy_of_data(const char *name)
{
    return backup_name_check(name, NULL) || backup_is_replaced_name(name);
}

static void add_backups(struct room *room, const struct backup *backup, const char *folder)
{
    char (*names)[BACKUP_NAME_MAX] = NULL, path[PATH_MAX];
    size_t count = 0;
    (void)!backup_names_find(backup, folder, is_copy_of_data, &names, &count, NULL);
    for (size_t i = 0; i < count; i++)
        add_folder(room, text_fit(path, sizeof path, "%s/%s", folder, names[i]), backup->data,
                   true);
    free(names);
}

/* Of the versions, only those count that have run, and so have the plan in their folder. Any other
 * can be prepared for the future, and the first one marks the tree. */
static void add_versions(struct room *room, const char *home)
{
    char current[PATH_MAX], upgrades[PATH_MAX], path[PATH_MAX], plan[PATH_MAX];
    struct stat about;
    text_fit(current, sizeof current, "%s/cosmovisor/current", home);
    text_fit(upgrades, sizeof upgrades, "%s/cosmovisor/upgrades", home);
    int OPENED folder = disk_folder(upgrades, NULL);
    DIR *LISTED list = disk_list(folder);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        text_fit(path, sizeof path, "%s/%s", upgrades, name);
        text_fit(plan, sizeof plan, "%s/upgrade-info.json", path);
        if (stat(plan, &about) == 0)
            add_folder(room, path, current, true);
    }
}

/* Returns whether the folder `name` is one in which an upgrade of this node has put data aside. */
static bool is_folder_of_upgrade(int above, const char *name, const char *data)
{
    struct mark mark;
    return marked_read(above, name, &mark) && strcmp(mark.label, "upgrade") == 0 &&
           marked_is_ours(above, name, &(struct mark_owner){.data = data});
}

/* The data of a halt are named whatever their size, since nothing else ever removes those of an
 * earlier chain. */
static struct advice advise_on_halts(const char *data, dev_t disk)
{
    struct room room = {.disk = disk};
    char above[PATH_MAX], path[PATH_MAX], names[FAULT_MAX / 2] = "";
    struct stat about;
    text_fit(above, sizeof above, "%.*s", (int)(strrchr(data, '/') - data), data);
    int OPENED folder = disk_folder(*above ? above : "/", NULL);
    DIR *LISTED list = disk_list(folder);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        text_fit(path, sizeof path, "%s/%s/halt", above, name);
        if (!is_folder_of_upgrade(folder, name, data) || lstat(path, &about) != 0 ||
            about.st_dev != disk)
            continue;
        add_folder(&room, path, data, false);
        size_t used = strlen(names);
        text_fit(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "", name);
        if (!*room.oldest || about.st_mtime < room.oldest_s) {
            text_fit(room.oldest, sizeof room.oldest, "%s", path);
            room.oldest_s = about.st_mtime;
        }
    }
    if (!*room.oldest)
        return ADVICE_NONE;
    return advice_mention(root_command_make(SHELL_LINE("rm", "-r"), room.oldest),
                          "the data of past halts hold %" PRIu64 " MB (%s), and can be the only "
                          "copy of earlier blocks; if no one needs the oldest, remove them",
                          room.bytes / MB, names);
}

static struct advice advise_on_backups(const struct backup *backup, dev_t disk, uint64_t *bytes)
{
    struct room room = {.disk = disk};
    char above[COSMOVISOR_PATH_MAX];
    struct stat about;
    add_backups(&room, backup, backup->folder);
    backup_find_above(backup, above);
    if (strcmp(above, backup->folder) != 0)
        add_backups(&room, backup, above);
    *bytes = room.bytes;
    if (!*room.oldest)
        return ADVICE_NONE;
    bool can_tidy =
        stat(backup->folder, &about) == 0 && about.st_dev == disk && backup_has_surplus(backup, 1);
    return advice_mention(
        can_tidy ? SHELL_LINE("stagger", "backup", "tidy", "--process-backups", "1")
                 : SHELL_LINE("rm", "-r", room.oldest),
        "the node's backups hold %" PRIu64 " MB there; if no rollback needs the %s",
        room.bytes / MB, can_tidy ? "older ones, remove them" : "oldest, remove it");
}

static struct advice advise_on_versions(const char *home, dev_t disk)
{
    struct room room = {.disk = disk};
    add_versions(&room, home);
    if (!*room.oldest)
        return ADVICE_NONE;
    return advice_mention(root_command_make(SHELL_LINE("rm", "-r"), room.oldest),
                          "the versions that no longer run hold %" PRIu64
                          " MB; remove an old one that no rollback needs",
                          room.bytes / MB);
}

struct room_advice held_room_advise(const struct backup *backup, dev_t disk)
{
    if (swap_has_record(backup->tree.home)) /* an unfinished restore can need any of them */
        return (struct room_advice){.steps = {ADVICE_NONE}};
    uint64_t bytes = 0;
    const struct advice of_backups =
        *backup->data ? advise_on_backups(backup, disk, &bytes) : ADVICE_NONE;
    return (struct room_advice){
        .backups_bytes = bytes,
        .steps = {strchr(backup->data, '/') ? advise_on_halts(backup->data, disk) : ADVICE_NONE,
                  of_backups, advise_on_versions(backup->tree.home, disk)}};
}
