/* Finds where the parts of a backup belong that lie outside of the data (places.h). The node's
 * layout can have changed since the backup, and a part has to go where the node will look for it
 * after the restore. */
#include "node/backup/restore_plan.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/marked.h"
#include "node/backup/facts.h"
#include "node/backup/folder.h"
#include "node/backup/outside.h"
#include "node/backup/config_copy.h"
#include "node/backup/tree.h"

#define LINKED "data-" /* begins the name of a part to which a link in the data points */
#define LINKED_WAL LINKED "cs.wal"

static bool is_folder_in(const char *folder, const char *name)
{
    struct stat about;
    int OPENED opened = disk_folder(folder, NULL);
    return fstatat(opened, name, &about, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(about.st_mode);
}

/* Writes the path of the backup's copy of an outside part, and returns whether it exists. */
static bool find_part(const struct restore_plan *plan, const char *name, char path[PATH_MAX])
{
    return snprintf(path, PATH_MAX, "%s/" BACKUP_OUTSIDE "/%s", plan->source, name) < PATH_MAX &&
           access(path, F_OK) == 0;
}

/* --- parts behind a link --- */

/* Finds the folder to which the backup's link `name` will point once it is back in the data. */
static bool follow_saved_link(const struct restore_plan *plan, const char *name,
                              char target[PATH_MAX])
{
    char text[PATH_MAX], path[2 * PATH_MAX];
    int OPENED source = disk_folder(plan->source, NULL);
    if (!disk_link(source, name, text, sizeof text))
        return false;
    snprintf(path, sizeof path, "%s/%s", *text == '/' ? "" : plan->backup->data, text);
    return realpath(path, target) != NULL;
}

/* The link returns only where the node has one, or has lost it. In a different node's backup it
 * points to that node's database. */
bool plan_replaces_link_by_files(const struct restore_plan *plan, const char *name,
                                 char source[PATH_MAX])
{
    char part[NAME_MAX + sizeof LINKED], target[PATH_MAX];
    int OPENED data = disk_folder(plan->backup->data, NULL);
    snprintf(part, sizeof part, LINKED "%s", name);
    if (!find_part(plan, part, source) || disk_link(data, name, target, sizeof target))
        return false;
    return is_folder_in(plan->backup->data, name) || plan->is_foreign ||
           !follow_saved_link(plan, name, target);
}

/* Sets place->path to the target of the backup's link data/NAME, where a database on a separate
 * disk is restored. Fails if the saved link dangles, or the node has a link of that name: the
 * caller has found that one unusable. */
static bool find_linked_place(const struct restore_plan *plan, struct place_outside *place,
                              struct fault *fault)
{
    const char *name = place->name + strlen(LINKED);
    char text[PATH_MAX];
    int OPENED data = disk_folder(plan->backup->data, NULL);
    return (!disk_link(data, name, text, sizeof text) &&
            follow_saved_link(plan, name, place->path)) ||
           fault_set(fault,
                     "data/%s points to %.200s, which is not a folder outside of the data; "
                     "mount its disk, or create the folder",
                     name, text);
}

/* --- parts that a setting names --- */

/* Returns whether restoring the settings changes `key` in config.toml. */
static bool does_setting_change(const struct restore_plan *plan, const char *key)
{
    return *plan->settings &&
           config_is_value_different(plan->backup->tree.home, plan->settings, key);
}

/* Sets `place` to where db_dir or the WAL was when the backup was made, and creates that folder.
 * Fails for a different node's backup. */
static bool find_previous_place(const struct restore_plan *plan, struct place_outside *place,
                                struct fault *fault)
{
    char real[PATH_MAX];
    if (plan->is_foreign)
        return fault_set(fault, "the backup's %s is the other node's folder; leave out --settings",
                         place->name);
    if (!backup_facts_find_place(plan->source, place))
        return fault_set(fault, "the backup does not say where its %s was", place->name);
    if (!folder_make(place->path, fault) ||
        !(realpath(place->path, real) || disk_fault(place->path, fault)))
        return false;
    snprintf(place->path, sizeof place->path, "%s", real);
    return true;
}

/* Checks a part that is outside of data/ now and that the backup lacks. Fails if it is db_dir and
 * the backup predates that setting, since the node would find old data next to new databases;
 * --force or --settings passes. */
static bool check_db_dir_is_saved(const struct restore_plan *plan,
                                  const struct place_outside *place, struct fault *fault)
{
    bool has_moved = strcmp(place->name, "db_dir") == 0 && plan->is_marked &&
                     is_folder_in(plan->source, "blockstore.db");
    return !has_moved || plan->request->is_forced || does_setting_change(plan, place->name) ||
           fault_set(
               fault,
               "db_dir is %.150s now, and the backup has those databases in the data; "
               "pass --settings to restore that setting too, or --force to leave them as they are",
               place->path);
}

/* --- copies that stagger has not made --- */

/* Returns whether the backup's entry `name` is a link to something that is not in the backup. */
static bool has_only_link(const struct restore_plan *plan, const char *name)
{
    char path[PATH_MAX + NAME_MAX + 2], target[PATH_MAX], root[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", plan->source, name);
    return disk_link(AT_FDCWD, path, target, sizeof target) &&
           !(realpath(path, target) && realpath(plan->source, root) &&
             place_is_within(target, root));
}

/* Checks a part that the backup lacks. A plain copy of data/, such as cosmovisor's, has none of the
 * databases that lie elsewhere, so they would stay newer than the others. --force passes. */
static bool check_plain_copy_is_whole(const struct restore_plan *plan,
                                      const struct place_outside *place, bool is_outside,
                                      struct fault *fault)
{
    static const char advice[] =
        "name a different backup, or pass --force to restore only the rest";
    if (plan->is_marked || plan->request->is_forced || plan->request->is_rollback)
        return true;
    if (is_outside && strcmp(place->name, "db_dir") == 0)
        return fault_set(fault, "the backup lacks the databases in db_dir, %.150s; %s", place->path,
                         advice);
    if (fnmatch(LINKED "*.db", place->name, 0) != 0)
        return true;
    const char *name = place->name + strlen(LINKED);
    return !has_only_link(plan, name) ||
           fault_set(fault, "the backup has only a link to %s, and not that database; %s", name,
                     advice);
}

/* --- all parts --- */

/* Returns whether a saved part of the state is restored along with data/, and needs no steps of its
 * own: a link whose files replace it, or the usual wal_file behind the link data/cs.wal. */
static bool is_restored_with_data(const struct restore_plan *plan,
                                  const struct place_outside *place, bool is_outside)
{
    char source[PATH_MAX];
    if (strncmp(place->name, LINKED, strlen(LINKED)) == 0)
        return plan_replaces_link_by_files(plan, place->name + strlen(LINKED), source);
    return strcmp(place->name, "wal_file") == 0 && !is_outside &&
           find_part(plan, LINKED_WAL, source) && !does_setting_change(plan, place->name);
}

/* Sets `place` to the folder in which the node will look for a part of its state after the restore,
 * and creates it if needed. `is_outside` says that the part is outside of data/ now. */
static bool find_place(const struct restore_plan *plan, struct place_outside *place,
                       bool is_outside, struct fault *fault)
{
    const struct backup *backup = plan->backup;
    if (place->is_setting && does_setting_change(plan, place->name))
        return find_previous_place(plan, place, fault);
    if (is_outside)
        return true;
    if (strncmp(place->name, LINKED, strlen(LINKED)) == 0)
        return find_linked_place(plan, place, fault);
    if (!place_create(backup->tree.home, place->index, fault))
        return false;
    if (place_outside(backup->tree.home, backup->data, place->index, place))
        return true;
    if (!place->is_setting)
        return fault_set(fault,
                         "the backup has %s, and %.150s/%s is not a folder outside of the data; "
                         "is its disk mounted?",
                         place->name, backup->tree.home, place->name);
    return fault_set(
        fault,
        "the backup has %s outside of the data, and the node's settings no longer do; set it in "
        "config.toml, or pass --settings",
        place->name);
}

bool plan_find_places(struct restore_plan *plan, struct fault *fault)
{
    char source[PATH_MAX];
    for (unsigned i = 0; i < PLACES_OUTSIDE; i++) {
        struct place_outside *place = &plan->places[plan->place_count];
        bool is_outside = place_outside(plan->backup->tree.home, plan->backup->data, i, place);
        if (!find_part(plan, place->name, source)) {
            if ((is_outside && !check_db_dir_is_saved(plan, place, fault)) ||
                !check_plain_copy_is_whole(plan, place, is_outside, fault))
                return false;
        } else if (!is_restored_with_data(plan, place, is_outside)) {
            if (!find_place(plan, place, is_outside, fault))
                return false;
            plan_keep_entry(plan, place->path); /* it can lie within a different place */
            plan->place_count++;
        }
    }
    return true;
}

/* Returns whether a different part of the state restores the same folder as a whole, so that this
 * one needs no steps. */
static bool is_covered(const struct restore_plan *plan, const struct place_outside *place)
{
    for (const struct place_outside *other = plan->places; other < plan->places + plan->place_count;
         other++)
        if (!other->only[0] && (place->only[0] || other < place) &&
            strcmp(other->path, place->path) == 0)
            return true;
    return false;
}

bool plan_replace_places(struct restore_plan *plan, struct fault *fault)
{
    static const char *const without[] = {MARK_NAME, NULL};
    char source[PATH_MAX];
    for (const struct place_outside *place = plan->places; place < plan->places + plan->place_count;
         place++) {
        const struct plan_folder folder = {.live = place->path,
                                           .source = source,
                                           .without = without,
                                           .only = place->only[0] ? place->only : NULL,
                                           .has_contracts = place->has_contracts};
        if (!find_part(plan, place->name, source))
            return disk_fault(source, fault);
        if (!is_covered(plan, place) && !plan_replace_folder(plan, &folder, NULL, fault))
            return false;
    }
    return true;
}

/* --- the WAL --- */

/* Writes the innermost folder around `wal` that is replaced separately: a part of the state outside
 * of data/, or a disk mounted in data/. Writes "" if there is none. */
static void find_replaced_folder_around(const struct restore_plan *plan, const char *wal,
                                        char folder[PLACE_MAX])
{
    char mount[PATH_MAX];
    *folder = '\0';
    for (const struct place_outside *place = plan->places; place < plan->places + plan->place_count;
         place++) {
        bool holds = *place->wal[0] ? strcmp(wal, place->path) == 0
                                    : !place->only[0] && place_is_within(wal, place->path);
        if (holds && strlen(place->path) > strlen(folder))
            memcpy(folder, place->path, PLACE_MAX);
    }
    FILE *STREAMED mounts = place_open_mounts();
    while (place_next_mount(mounts, mount))
        if (place_is_within(wal, mount) && place_is_within(mount, plan->backup->data) &&
            strcmp(mount, plan->backup->data) != 0 && strlen(mount) > strlen(folder))
            snprintf(folder, PLACE_MAX, "%s", mount);
}

void plan_find_replaced_wal(const struct restore_plan *plan, char path[PLACE_MAX])
{
    const struct backup *backup = plan->backup;
    char wal[PATH_MAX], folder[PLACE_MAX], above[COSMOVISOR_PATH_MAX];
    if (!place_find_wal(backup->tree.home, wal))
        snprintf(wal, sizeof wal, "%s", backup->data);
    find_replaced_folder_around(plan, wal, folder);
    backup_find_above(backup, above);
    if (*folder)
        snprintf(path, PLACE_MAX, "%.4096s/" TREE_STORE "/%s-*%.2000s", folder, plan->replaced,
                 wal + strlen(folder));
    else if (place_is_within(wal, backup->data))
        snprintf(path, PLACE_MAX, "%s/%s%.2000s", above, plan->replaced,
                 wal + strlen(backup->data));
    else
        snprintf(path, PLACE_MAX, "%s", wal);
}
