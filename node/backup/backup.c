#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* flock */
#endif

#include "node/backup/backup.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/home/databases.h"
#include "node/base/identity.h"
#include "node/backup/folder.h"
#include "node/driver/driver.h"
#include "node/backup/outside.h"
#include "node/backup/reserve.h"
#include "node/home/places.h"
#include "proto/base/shown.h"
#include "node/backup/tree.h"
#include "node/backup/restore.h"
#include "node/backup/swap.h"
#include "node/base/rights.h"

#define MB UINT64_C(1000000)
#define AHEAD_MAX (UINT64_C(64) << 20) /* more is not copied twice */

/* --- settings --- */

/* Where the file system cannot exchange two names, a restore that was killed can have left no data folder. */
static bool find_missing_data(struct backup *backup)
{
    char path[COSMOVISOR_PATH_MAX], above[PATH_MAX];
    if (!swap_is_pending(backup->tree.home) ||
        !place_data(backup->tree.home, path, sizeof path, NULL))
        return false;
    char *name = strrchr(path, '/');
    *name++ = '\0';
    return realpath(path, above) && snprintf(backup->data, sizeof backup->data, "%s/%s", above,
                                             name) < (int)sizeof backup->data;
}

static bool data_find(struct backup *backup, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/data", backup->tree.home);
    if (realpath(path, backup->data))
        return true;
    if (errno != ENOENT)
        return disk_fault(path, fault);
    if (!find_missing_data(backup))
        backup->data[0] = '\0';
    return true;
}

static bool folder_take(struct backup *backup, const char *given, struct fault *fault)
{
    struct stat about;
    if (rights_are_reduced() && !disk_allows(given, R_OK | X_OK) && errno == EACCES)
        return fault_set(
            fault,
            "process.backup_dir: %.200s is closed to the user %s, as whom root reads the node's data: name a folder that this user can read",
            given, rights_name_user(rights_find_present()));
    return (realpath(given, backup->folder) && stat(backup->folder, &about) == 0 &&
            S_ISDIR(about.st_mode) && !place_is_within(backup->folder, backup->data)) ||
           fault_set(fault,
                     "process.backup_dir (DAEMON_DATA_BACKUP_DIR): there is no directory "
                     "%.200s outside of the data; make it",
                     given);
}

const char *backup_named_folder(const struct settings *settings)
{
    const char *given = settings_text(settings, SETTING_PROCESS_BACKUP_DIR);
    const char *folder = given ? given : getenv("DAEMON_DATA_BACKUP_DIR");
    return folder && *folder ? folder : NULL;
}

static bool folder_find(struct backup *backup, const struct settings *settings, struct fault *fault)
{
    const char *folder = backup_named_folder(settings);
    return !folder || folder_take(backup, folder, fault);
}

/* Which need not have cosmovisor's tree. */
static bool home_take(struct backup *backup, const char *home, struct fault *fault)
{
    char real[COSMOVISOR_PATH_MAX];
    if (!realpath(home, real) || strlen(real) >= sizeof backup->tree.home)
        return fault_set(fault, "process.home: %.200s: %s", home, strerror(errno));
    memcpy(backup->tree.home, real, strlen(real) + 1);
    return true;
}

bool backup_open_home(struct backup *backup, const struct settings *settings, struct fault *fault)
{
    const char *home = place_home(settings);
    *backup = (struct backup){0};
    const struct runtime_driver *driver = runtime_driver(settings);
    backup->adopts_node = driver->is_parent;
    backup->plain = home && driver->starts && !driver->keeps_tree &&
                    (settings_given(settings, SETTING_PROCESS_HOME) ||
                     !cosmovisor_find(&backup->tree, settings, NULL));
    if (!(backup->plain ? home_take(backup, home, fault)
                        : cosmovisor_find(&backup->tree, settings, fault)) ||
        !data_find(backup, fault))
        return false;
    backup->apart = *backup->data && place_is_unmovable(backup->data);
    backup_find_above(backup, backup->folder);
    return true;
}

bool backup_open(struct backup *backup, const struct settings *settings, struct fault *fault)
{
    return backup_open_home(backup, settings, fault) && folder_find(backup, settings, fault);
}

bool backup_is_out_of_reach(const struct settings *settings)
{
    const char *home = place_home(settings);
    char data[PATH_MAX];
    if (!home || runtime_driver(settings)->keeps_tree)
        return false;
    snprintf(data, sizeof data, "%.4000s/data", home);
    if (!disk_allows(data, R_OK | X_OK))
        return errno == EACCES;
    return !backup_named_folder(settings) && !disk_allows(data, W_OK) && !disk_allows(home, W_OK);
}

/* Finds how many backups the settings ask for, whether or not they can be made. */
static bool count_wanted(const struct settings *settings, uint32_t *count, struct fault *fault)
{
    bool skip = false;
    *count = (uint32_t)settings_whole(settings, SETTING_PROCESS_BACKUPS);
    if (!settings_is_default(settings, SETTING_PROCESS_BACKUPS))
        return true;
    if (!cosmovisor_flag("UNSAFE_SKIP_BACKUP", &skip, fault))
        return false;
    *count = skip ? 0 : *count;
    return true;
}

bool backup_count(const struct settings *settings, uint32_t *count, struct fault *fault)
{
    bool is_valid = count_wanted(settings, count, fault);
    if (backup_is_out_of_reach(settings))
        *count = 0;
    return is_valid;
}

bool backup_check_reach(const struct settings *settings, struct fault *fault)
{
    const char *home = place_home(settings);
    char data[PATH_MAX];
    uint32_t count = 0;
    if (!runtime_driver(settings)->starts || runtime_driver(settings)->keeps_tree ||
        (count_wanted(settings, &count, NULL) && count == 0))
        return true;
    if (!home)
        return fault_set(fault, "process.home is not set; `stagger setup` finds it");
    if (backup_is_out_of_reach(settings))
        return fault_set(fault, "the agent cannot read or write in process.home; `stagger setup "
                                "--user NAME` runs it as the node's user");
    return disk_allows(text_fit(data, sizeof data, "%s/data", home), F_OK) ||
           fault_set(fault, "process.home has no folder data; set it to the node's home");
}

/* --- nobody may run --- */

/* The node has inherited it from an agent that can be gone, and no stranger can open the file. */
static bool is_node_lock_held(const char *path)
{
    int OPENED fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    return fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

bool backup_is_in_use(const struct backup *backup)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/stagger.pid", backup->tree.home);
    return databases_are_locked(backup->tree.home) &&
           !(backup->adopts_node && is_node_lock_held(path));
}

/* Asked again when all is copied: those whom others start do not heed our lock. */
bool backup_is_still_down(const struct backup *backup, struct fault *fault)
{
    return !databases_are_locked(backup->tree.home) ||
           fault_set(fault, "a node was started in the meantime; make sure that nothing starts it");
}

/* The number in the file may be somebody else's by now: it is told only when it is the node's. */
static void say_who_runs(int lock, struct fault *fault)
{
    struct identity identity;
    int OPENED process = identity_read(&identity, lock) ? identity_open(&identity) : -1;
    if (process < 0)
        (void)fault_set(fault, "the node is running, or another backup is being made or restored; "
                               "stop the node first, as with `stagger pause --stop --reason backup "
                               "--wait`, and make sure that nothing starts it again");
    else
        (void)fault_set(
            fault,
            "the node is running (pid %d); stop it with `stagger pause --stop --reason backup "
            "--wait`, or else stop the agent and then the node: `kill %d`",
            (int)identity.pid, (int)identity.pid);
}

/* Whoever holds it is the node, for every agent (node/driver/daemon.h): none is started, and one that waits for it ends us. */
static int take_lock(const struct backup *backup, bool needs_node_down, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/stagger.pid", backup->tree.home);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    bool taken = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0;
    if (taken && !(needs_node_down && databases_are_locked(backup->tree.home))) {
        if (geteuid() == 0 && stat(backup->tree.home, &about) == 0)
            (void)!fchown(fd, about.st_uid, about.st_gid);
        return fd;
    }
    if (fd < 0)
        (void)disk_fault(path, fault);
    else
        say_who_runs(fd, fault);
    disk_close(&fd);
    return -1;
}

int backup_lock(const struct backup *backup, struct fault *fault)
{
    return take_lock(backup, true, fault);
}

int backup_lock_home(const struct backup *backup, struct fault *fault)
{
    return take_lock(backup, false, fault);
}

/* --- making one --- */

static void part_remove(const struct backup *backup, int beside, const char *part)
{
    const struct mark_owner owner = backup_owner(backup, backup->folder);
    (void)!marked_remove(beside, part, NULL, &owner, NULL); /* the next one tries again */
}

/* Of the backups; within the data it is made when it is needed. */
static int backups_open(const struct backup *backup, int data, struct fault *fault)
{
    char above[COSMOVISOR_PATH_MAX];
    backup_find_above(backup, above);
    return backup->apart && strcmp(above, backup->folder) == 0 ? tree_open_store(data, fault)
                                                               : disk_folder(backup->folder, fault);
}

static struct tree_copy copy_of(const struct backup *backup, int from, int to)
{
    return (struct tree_copy){.from = from,
                              .to = to,
                              .without = backup_left_out,
                              .progress = backup->progress,
                              .owner = backup->owner,
                              .links = place_links,
                              .only_links = backup->only_links};
}

/* Copies all of `from` into the new folder PART, which says from the beginning whose it is, and returns that open and in use. What is there
 * already is somebody else's. */
static int copy_into(const struct backup *backup, int from, int beside, const char *part,
                     const char *version, struct fault *fault)
{
    if (!places_check(backup->tree.home, backup->data, fault))
        return -1;
    int OPENED made = marked_create(beside, part, version, backup->data, fault);
    int to = made < 0 ? -1 : backup_open_in_use(beside, part, fault);
    const struct tree_copy copy = copy_of(backup, from, to);
    if (to < 0 || (tree_copy(&copy, fault) &&
                   (backup->only_links || outside_copy_parts(backup, version, to, fault))))
        return to;
    part_remove(backup, beside, part);
    disk_close(&to);
    return -1;
}

static bool settle(int folder, const char *part, const char *name, struct fault *fault)
{
    return (marked_rename(folder, part, name) && fsync(folder) == 0) ||
           fault_set(fault, "%s: cannot be renamed: %s", name, strerror(errno));
}

static bool where(const struct backup *backup, struct fault *fault)
{
    char text[FAULT_MAX];
    snprintf(text, sizeof text, "%.120s to %.80s", backup->data, backup->folder);
    return fault_within(fault, text);
}

/* Writes the name of the latest early copy, which has the time at which it was begun, or "". */
static void find_early_copy(const struct backup *backup, char name[BACKUP_NAME_MAX])
{
    char(*names)[BACKUP_NAME_MAX];
    size_t count;
    (void)!backup_names_find(backup, backup->folder, backup_is_early_name, &names, &count, NULL);
    snprintf(name, BACKUP_NAME_MAX, "%s", count > 0 ? names[count - 1] : "");
    free(names);
}

/* Brings what was copied ahead up to date, and returns it as copy_into() does; -1 if there is nothing of that, or it cannot be used. */
static int finish(const struct backup *backup, int data, int beside, const char *part,
                  const char *version)
{
    char ahead[BACKUP_NAME_MAX];
    struct mark note;
    find_early_copy(backup, ahead);
    if (!*ahead || !marked_read(beside, ahead, &note) || strcmp(note.label, version) != 0 ||
        strcmp(note.data, backup->data) != 0)
        return -1;
    int to = backup_open_in_use(beside, ahead, NULL);
    struct tree_copy copy = copy_of(backup, data, to);
    copy.is_update = true;
    bool is_taken = to >= 0 && marked_rename(beside, ahead, part);
    if (is_taken && places_check(backup->tree.home, backup->data, NULL) && tree_copy(&copy, NULL) &&
        outside_copy_parts(backup, version, to, NULL))
        return to;
    if (is_taken)
        part_remove(backup, beside, part);
    disk_close(&to);
    return -1;
}

static bool version_of(const struct backup *backup, char version[RUNTIME_TARGET_MAX],
                       struct fault *fault)
{
    *version = '\0';
    return backup->plain || cosmovisor_current(&backup->tree, version, fault);
}

static bool make(const struct backup *backup, const char *name, struct fault *fault)
{
    char part[BACKUP_NAME_MAX + sizeof BACKUP_PART], version[RUNTIME_TARGET_MAX];
    int OPENED data = disk_folder(backup->data, fault);
    int OPENED beside = data < 0 ? -1 : backups_open(backup, data, fault);
    if (beside < 0)
        return false;
    if (faccessat(beside, name, F_OK, 0) == 0)
        return !backup_belongs_to_other_node(backup, beside, name) ||
               fault_set(fault, "%s exists and belongs to a different node", name);
    snprintf(part, sizeof part, "%s" BACKUP_PART, name);
    backup_remove_parts(backup, backup->folder, true);
    backup_reserve_room(backup);
    if (!version_of(backup, version, fault))
        return false;
    int OPENED to = finish(backup, data, beside, part, version);
    if (to < 0) {
        (void)!backup_remove_early_copies(backup, NULL); /* its room is needed */
        to = copy_into(backup, data, beside, part, version, fault);
    }
    if (to < 0)
        return false;
    if (outside_complete(backup, to, fault) && backup_is_still_down(backup, fault) &&
        settle(beside, part, name, fault))
        return true;
    part_remove(backup, beside, part);
    return false;
}

static bool is_little(void *owner, uint64_t done, uint64_t all)
{
    const struct backup *backup = owner;
    return all <= AHEAD_MAX && done <= AHEAD_MAX && /* links may be refused one by one */
           (!backup->progress || backup->progress(backup->owner, done, all));
}

/* It gets its name when it is whole. */
bool backup_ahead(const struct backup *backup, const char *name, struct fault *fault)
{
    char part[BACKUP_NAME_MAX + sizeof BACKUP_PART],
        ahead[BACKUP_NAME_MAX + sizeof BACKUP_AHEAD_PART], version[RUNTIME_TARGET_MAX];
    struct backup busy = *backup;
    int OPENED data = disk_folder(backup->data, fault);
    int OPENED beside = data < 0 ? -1 : backups_open(backup, data, fault);
    busy.progress = is_little;
    busy.owner = (void *)(uintptr_t)backup;
    snprintf(part, sizeof part, "%s" BACKUP_PART, name);
    snprintf(ahead, sizeof ahead, "%s" BACKUP_AHEAD_PART, name);
    if (beside < 0 || !backup_remove_early_copies(backup, fault) ||
        !version_of(backup, version, fault))
        return false;
    int OPENED to = copy_into(&busy, data, beside, part, version, fault);
    if (to < 0)
        return false;
    if (settle(beside, part, ahead, fault))
        return true;
    part_remove(backup, beside, part);
    return false;
}

static bool can_make_names(int folder)
{
    RIGHTS_OF(rights_find_namer(folder));
    return faccessat(folder, ".", W_OK | X_OK, AT_EACCESS) == 0;
}

/* Opens the folder of the backups, or the one in which it would be created: looking changes nothing. */
static int open_destination(const struct backup *backup, int data, struct fault *fault)
{
    if (backup->apart && access(backup->folder, F_OK) != 0 && errno == ENOENT)
        return disk_folder_at(data, ".", fault);
    return backups_open(backup, data, fault);
}

bool backup_look(const struct backup *backup, struct fault *fault)
{
    if (!*backup->data)
        return true;
    int OPENED data = disk_folder(backup->data, fault);
    int OPENED beside = data < 0 ? -1 : open_destination(backup, data, fault);
    const struct tree_copy copy = copy_of(backup, data, beside);
    if (beside >= 0 && !can_make_names(beside))
        return fault_set(fault, "%.250s cannot be written to: %s", backup->folder, strerror(errno));
    return beside >= 0 && places_check(backup->tree.home, backup->data, fault) &&
           ((tree_look(&copy, fault) && outside_check_parts(backup, beside, fault)) ||
            where(backup, fault));
}

bool backup_measure(const struct backup *backup, char *text, size_t size, struct fault *fault)
{
    struct statvfs disk;
    uint64_t bytes;
    int OPENED data = backup_look(backup, fault) ? disk_folder(backup->data, fault) : -1;
    int OPENED beside = data < 0 ? -1 : open_destination(backup, data, fault);
    const struct tree_copy copy = copy_of(backup, data, beside);
    if (beside < 0 || !tree_count(&copy, &bytes, fault))
        return false;
    if (fstatvfs(beside, &disk) != 0)
        return disk_fault(backup->folder, fault);
    snprintf(text, size,
             "a backup of data/ needs %" PRIu64 " MB, and %" PRIu64 " MB are free in %.200s",
             bytes / MB + 1, (uint64_t)disk.f_bavail * disk.f_frsize / MB, backup->folder);
    return true;
}

bool backup_make(const struct backup *backup, const char *name, struct fault *fault)
{
    if (!backup_name_check(name, fault))
        return false;
    if (!*backup->data)
        return fault_set(fault, "%.200s/data: there is no such folder", backup->tree.home);
    if (!restore_settle(backup, false, fault))
        return false;
    int OPENED lock = backup_lock(backup, fault);
    return lock >= 0 && (make(backup, name, fault) || where(backup, fault));
}

/* An earlier version had them beside a data/ that cannot be renamed. */
bool backup_find(const struct backup *backup, const char *name, char path[PATH_MAX],
                 struct fault *fault)
{
    struct backup earlier = *backup;
    struct stat about;
    earlier.apart = false;
    backup_find_above(&earlier, earlier.folder);
    snprintf(path, PATH_MAX, "%.4000s/%.63s", backup->folder, name);
    if (backup->apart && access(path, F_OK) != 0)
        snprintf(path, PATH_MAX, "%.4000s/%.63s", earlier.folder, name);
    if (stat(path, &about) != 0)
        return disk_fault(name, fault);
    return S_ISDIR(about.st_mode) || fault_set(fault, "%s: %s", name, strerror(ENOTDIR));
}

/* --- all of them --- */

static bool is_whole(const char *name)
{
    return backup_name_check(name, NULL);
}

bool backup_list(const struct backup *backup, char (**names)[BACKUP_NAME_MAX], size_t *count,
                 struct fault *fault)
{
    struct backup earlier = *backup;
    *names = NULL;
    *count = 0;
    if ((!backup->apart || access(backup->folder, F_OK) == 0) &&
        !backup_names_find(backup, backup->folder, is_whole, names, count, fault))
        return false;
    if (!backup->apart || *count > 0)
        return true;
    free(*names);
    earlier.apart = false;
    backup_find_above(&earlier, earlier.folder);
    return backup_names_find(backup, earlier.folder, is_whole, names, count, fault);
}
