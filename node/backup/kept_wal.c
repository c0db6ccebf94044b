/* Keeps the node's WAL through a rollback, and puts it back (kept_wal.h). */
#include "node/backup/kept_wal.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/backup/copy.h"
#include "node/backup/folder.h"
#include "node/base/disk.h"
#include "node/home/places.h"
#include "node/home/signing_state.h"
#include "proto/base/shown.h"

static const char part_name[] = ".stagger-wal.part";
static const char *const names[] = {[WAL_KEPT] = ".stagger-wal", [WAL_DUE] = ".stagger-wal.due"};

static int open_above(const struct backup *backup, struct fault *fault)
{
    char above[COSMOVISOR_PATH_MAX];
    backup_find_above(backup, above);
    return disk_folder(above, fault);
}

/* Opens the folder of the node's WAL, and writes the name of the file that the node appends to. */
static int open_live_wal(const char *home, char head[NAME_MAX + 1], struct fault *fault)
{
    char path[PLACE_MAX];
    place_find_wal_file(home, path);
    char *slash = strrchr(path, '/');
    text_fit(head, NAME_MAX + 1, "%s", slash + 1);
    *slash = '\0';
    return disk_folder(path, fault);
}

/* Replaces a file by a link or a copy. The old one is not written into, since it can be a hard link
 * to a backup's. */
static bool replace_file(struct copy *copy, int from, int to, const char *name, struct fault *fault)
{
    if (unlinkat(to, name, 0) != 0 && errno != ENOENT)
        return disk_fault(name, fault);
    return linkat(from, name, to, name, 0) == 0 ? copy_note_link(copy, to, name, fault)
                                                : copy_file(copy, from, to, name, fault);
}

static bool is_older_file(const char *name, const char *head)
{
    const size_t length = strlen(head);
    return strncmp(name, head, length) == 0 && fnmatch(".[0-9]*", name + length, 0) == 0;
}

/* Brings the files of a WAL into a different folder, durably. */
static bool transfer_wal(int from, int to, const char *head, struct fault *fault)
{
    struct copy copy = {};
    DIR *LISTED list = disk_list(from);
    bool is_good = list || disk_fault("the WAL", fault);
    for (const char *name; is_good && (name = disk_next(list)) != nullptr;)
        if (is_older_file(name, head))
            is_good = replace_file(&copy, from, to, name, fault);
    is_good = is_good && replace_file(&copy, from, to, head, fault);
    is_good = is_good && copy_folder(&copy, to, fault) && copy_sync(&copy, fault);
    copy_close(&copy);
    return is_good;
}

static struct signing_point parse_label(const char *label)
{
    struct signing_point point = {};
    char *rest = nullptr;
    point.height = strtoull(label, &rest, 10);
    point.round = (uint32_t)strtoul(rest, &rest, 10);
    point.step = (uint32_t)strtoul(rest, nullptr, 10);
    return point;
}

struct kept_wal kept_wal_read(const struct backup *backup)
{
    int OPENED above = open_above(backup, nullptr);
    struct mark mark;
    for (enum wal_stage stage = WAL_KEPT; above >= 0 && stage <= WAL_DUE; stage++)
        if (marked_read(above, names[stage], &mark))
            return (struct kept_wal){stage, parse_label(mark.label)};
    return (struct kept_wal){.stage = WAL_NONE};
}

static bool remove_part(int above)
{
    return marked_remove(above, part_name, nullptr, &marked_duplicate, nullptr);
}

void kept_wal_forget(const struct backup *backup)
{
    int OPENED above = open_above(backup, nullptr);
    for (enum wal_stage stage = WAL_KEPT; above >= 0 && stage <= WAL_DUE; stage++)
        if (faccessat(above, names[stage], F_OK, AT_EACCESS) == 0 && remove_part(above) &&
            marked_rename(above, names[stage], part_name))
            (void)remove_part(above);
}

static struct signing_point read_signing_point(const char *home, uint64_t node_height)
{
    char path[PLACE_MAX];
    struct signing_state state;
    if (place_signs_remotely(home))
        return (struct signing_point){.height = node_height > 0 ? node_height + 1 : 0};
    place_signed(home, path);
    const struct signing_point point =
        signing_state_read(path, &state) ? state.point : (struct signing_point){};
    signing_state_clear(&state);
    return point;
}

static bool rename_durably(int above, const char *name, const char *new_name, struct fault *fault)
{
    return (marked_rename(above, name, new_name) && fsync(above) == 0) || disk_fault(name, fault);
}

static void make_folder(const struct backup *backup, int above, struct signing_point point)
{
    char head[NAME_MAX + 1];
    char label[MARK_LABEL_MAX];
    int OPENED live = open_live_wal(backup->tree.home, head, nullptr);
    if (live < 0 || faccessat(live, head, F_OK, AT_EACCESS) != 0 || !remove_part(above))
        return;
    text_fit(label, sizeof label, "%" PRIu64 " %" PRIu32 " %" PRIu32, point.height, point.round,
             point.step);
    int OPENED part = marked_create(above, part_name, label, backup->data, nullptr);
    if (part < 0 || !transfer_wal(live, part, head, nullptr) ||
        !rename_durably(above, part_name, names[WAL_KEPT], nullptr))
        (void)remove_part(above);
}

void kept_wal_save(const struct backup *backup, uint64_t node_height)
{
    const struct signing_point point = read_signing_point(backup->tree.home, node_height);
    const struct kept_wal kept = kept_wal_read(backup);
    int OPENED above = open_above(backup, nullptr);
    /* A remote signer's node can be on older data already, so its height says less. */
    const bool has_signed_since = signing_is_lower(kept.signed_last, point);
    if (kept.stage == WAL_KEPT && !has_signed_since)
        return;
    if (kept.stage == WAL_DUE && !has_signed_since &&
        rename_durably(above, names[WAL_DUE], names[WAL_KEPT], nullptr))
        return;
    kept_wal_forget(backup);
    if (above >= 0 && point.height > 0 && !backup_is_full(backup->data))
        make_folder(backup, above, point);
}

bool kept_wal_make_due(const struct backup *backup, struct fault *fault)
{
    int OPENED above = open_above(backup, fault);
    return above >= 0 && rename_durably(above, names[WAL_KEPT], names[WAL_DUE], fault);
}

bool kept_wal_put_back(const struct backup *backup, struct fault *fault)
{
    char head[NAME_MAX + 1];
    int OPENED above = open_above(backup, fault);
    int OPENED live = open_live_wal(backup->tree.home, head, fault);
    if (above < 0 || live < 0)
        return false;
    int OPENED kept = disk_open_real_folder(above, names[WAL_DUE]);
    return kept >= 0 ? transfer_wal(kept, live, head, fault) : disk_fault(names[WAL_DUE], fault);
}
