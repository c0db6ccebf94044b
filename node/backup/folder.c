#include "node/backup/folder.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/backup/tree.h"
#include "node/backup/outside.h"
#include "node/home/places.h"
#include "node/backup/swap.h"
#include "proto/base/text.h"

#define NAMES_MAX 3600 /* seconds that a clock may have been set back between two names */

#define DAY_S 86400

const char *const backup_left_out[] = {PLACE_STATE, PLACE_HELD, MARK_NAME, BACKUP_OUTSIDE, NULL};

/* --- where backups are, and which node owns them --- */

void backup_find_above(const struct backup *backup, char above[COSMOVISOR_PATH_MAX])
{
    const char *slash = strrchr(backup->data, '/');
    if (backup->apart)
        snprintf(above, COSMOVISOR_PATH_MAX, "%.*s/" TREE_STORE,
                 COSMOVISOR_PATH_MAX - (int)sizeof TREE_STORE - 1, backup->data);
    else if (slash)
        snprintf(above, COSMOVISOR_PATH_MAX, "%.*s",
                 slash > backup->data ? (int)(slash - backup->data) : 1, backup->data);
    else
        snprintf(above, COSMOVISOR_PATH_MAX, "%s", backup->tree.home);
}

bool backup_visit_places(const struct backup *backup,
                         bool (*visit)(void *owner, const char *folder), void *owner)
{
    static const char *const in_home[] = {"config", "cosmovisor"};
    struct place_outside place;
    char path[PATH_MAX];
    bool good = true;
    FILE *STREAMED mounts = place_open_mounts();
    while (place_next_mount(mounts, path))
        if (place_is_within(path, backup->data) && strcmp(path, backup->data) != 0)
            good = visit(owner, path) && good;
    for (unsigned i = 0; i < PLACES_OUTSIDE; i++)
        if (place_outside(backup->tree.home, backup->data, i, &place))
            good = visit(owner, place.path) && good;
    for (size_t i = 0; i < sizeof in_home / sizeof *in_home; i++) {
        snprintf(path, sizeof path, "%s/%s", backup->tree.home, in_home[i]);
        good = visit(owner, path) && good;
    }
    return good;
}

struct mark_owner backup_owner(const struct backup *backup, const char *path)
{
    char home[COSMOVISOR_PATH_MAX];
    bool is_in_home = realpath(backup->tree.home, home) && place_is_within(path, home);
    return (struct mark_owner){.data = backup->data,
                               .shares_place = !is_in_home && !place_is_within(path, backup->data)};
}

/* Reads the mark of a backup. Root does that for a folder of root's, such as a copy that was made
 * with sudo. Returns false, with errno EACCES if the backup is closed to this user. */
static bool read_backup_mark(int folder, const char *name, struct mark *mark)
{
    char path[PATH_MAX + sizeof MARK_NAME];
    struct stat about;
    bool is_roots = fstatat(folder, name, &about, AT_SYMLINK_NOFOLLOW) == 0 && about.st_uid == 0;
    RIGHTS_OF(is_roots ? (struct rights_owner){.uid = 0} : rights_find_present());
    snprintf(path, sizeof path, "%s/" MARK_NAME, name);
    errno = 0;
    return faccessat(folder, path, R_OK, AT_EACCESS) == 0 && marked_read(folder, name, mark);
}

/* Several nodes, even of different users, can share a folder of backups. A mark whose data folder
 * no longer exists is from a home that has moved, and not from a different node. */
bool backup_belongs_to_other_node(const struct backup *backup, int folder, const char *name)
{
    struct mark mark;
    if (!read_backup_mark(folder, name, &mark))
        return errno == EACCES;
    return !disk_same(mark.data, backup->data) && (access(mark.data, F_OK) == 0 || errno == EACCES);
}

bool backup_might_be_of_other_node(const struct backup *backup, const char *path)
{
    char above[COSMOVISOR_PATH_MAX];
    struct mark mark;
    const struct mark_owner owner = backup_owner(backup, backup->folder);
    backup_find_above(backup, above);
    return strcmp(above, backup->folder) != 0 && marked_read(AT_FDCWD, path, &mark) &&
           !marked_is_ours(AT_FDCWD, path, &owner);
}

/* --- names --- */

void backup_format_dated_name(const char *begin, time_t now, char name[BACKUP_NAME_MAX])
{
    struct tm utc;
    size_t length = strlen(begin);
    memcpy(name, begin, length);
    size_t more =
        strftime(name + length, BACKUP_NAME_MAX - length, "%Y-%m-%dT%H%M%SZ", gmtime_r(&now, &utc));
    assert(more == strlen(BACKUP_STAMP));
}

void backup_name(const char *last, char name[BACKUP_NAME_MAX])
{
    time_t now = time(NULL), end = now + NAMES_MAX;
    do
        backup_format_dated_name(BACKUP_BEGIN, now++, name);
    while (strcmp(name, last) <= 0 && now < end);
}

/* Returns what follows the prefix `begin` and a timestamp in `name`; NULL if the name has a
 * different form. */
static const char *skip_timestamp(const char *name, const char *begin)
{
    static const char shape[] = BACKUP_STAMP;
    if (strncmp(name, begin, strlen(begin)) != 0)
        return NULL;
    name += strlen(begin);
    for (size_t i = 0; shape[i]; i++)
        if (shape[i] >= '0' && shape[i] <= '9' ? name[i] < '0' || name[i] > '9'
                                               : name[i] != shape[i])
            return NULL;
    return name + strlen(shape);
}

bool backup_is_own_name(const char *name)
{
    const char *rest = skip_timestamp(name, BACKUP_BEGIN);
    return rest && !*rest;
}

/* A suffix such as "-2" distinguishes folders from the same second. */
bool backup_is_replaced_name(const char *name)
{
    const char *rest = skip_timestamp(name, BACKUP_REPLACED);
    return rest && (!*rest || (*rest == '-' && !rest[1 + strspn(rest + 1, "0123456789-")]));
}

bool backup_is_copy_name(const char *name)
{
    return backup_is_own_name(name) || backup_is_replaced_name(name);
}

/* The name must not sort before the restored backup, which can be dated ahead (backup_name()). A
 * number is added if the name is taken. */
void backup_name_replaced(const struct backup *backup, const char *name,
                          char replaced[BACKUP_NAME_MAX])
{
    char above[COSMOVISOR_PATH_MAX];
    backup_find_above(backup, above);
    int OPENED folder = disk_folder(above, NULL);
    backup_format_dated_name(BACKUP_REPLACED, time(NULL), replaced);
    size_t length = strlen(replaced);
    if (backup_is_own_name(name) &&
        strcmp(name + strlen(BACKUP_BEGIN), replaced + strlen(BACKUP_REPLACED)) > 0)
        memcpy(replaced + strlen(BACKUP_REPLACED), name + strlen(BACKUP_BEGIN),
               strlen(BACKUP_STAMP));
    for (unsigned i = 2; faccessat(folder, replaced, F_OK, AT_SYMLINK_NOFOLLOW) == 0; i++)
        snprintf(replaced + length, BACKUP_NAME_MAX - length, "-%u", i);
}

bool backup_name_check(const char *name, struct fault *fault)
{
    size_t length = strlen(name);
    return (strncmp(name, BACKUP_BEGIN, strlen(BACKUP_BEGIN)) == 0 && !strchr(name, '/') &&
            length < BACKUP_NAME_MAX &&
            strcmp(name + length - strlen(BACKUP_PART), BACKUP_PART) != 0) ||
           fault_set(fault,
                     "\"%.60s\" is not the name of a backup: it begins with " BACKUP_BEGIN
                     ", and `stagger backup list` shows those that exist",
                     name);
}

struct dated_name {
    char name[BACKUP_NAME_MAX], stamp[BACKUP_NAME_MAX]; /* "": its time is not known */
};

static int compare_by_age(const void *a, const void *b)
{
    const struct dated_name *one = a, *other = b;
    int order = strverscmp(one->stamp, other->stamp);
    return order ? order : strverscmp(one->name, other->name);
}

/* Returns when cosmovisor has made a backup, which it names after the day, such as 2026-9-30; 0 for
 * any other name. The folder's own time tells the hour, unless it has changed on a different
 * day. */
static time_t find_cosmovisor_time(int folder, const char *name)
{
    struct tm day = {.tm_isdst = -1};
    struct stat about;
    const char *rest = strptime(name, BACKUP_BEGIN "%Y-%m-%d", &day);
    if (!rest || *rest)
        return 0;
    time_t begin = mktime(&day);
    bool tells_hour = fstatat(folder, name, &about, 0) == 0 && about.st_mtime >= begin &&
                      about.st_mtime < begin + DAY_S;
    return tells_hour ? about.st_mtime : begin;
}

/* Sets aged->stamp to when a backup was made: from its name, or from its mark file's time if the
 * operator has named it. It is "" if that is not known. */
static void find_timestamp(int folder, struct dated_name *aged)
{
    char path[BACKUP_NAME_MAX + sizeof MARK_NAME];
    struct stat about;
    time_t made = find_cosmovisor_time(folder, aged->name);
    snprintf(path, sizeof path, "%s/" MARK_NAME, aged->name);
    aged->stamp[0] = '\0';
    if (backup_is_copy_name(aged->name))
        snprintf(aged->stamp, sizeof aged->stamp, "%s", strpbrk(aged->name, "0123456789"));
    else if (fstatat(folder, path, &about, AT_SYMLINK_NOFOLLOW) == 0)
        backup_format_dated_name("", about.st_mtime, aged->stamp);
    else if (made > 0)
        backup_format_dated_name("", made, aged->stamp);
}

static void sort_oldest_first(int folder, char (*names)[BACKUP_NAME_MAX], size_t count)
{
    struct dated_name *all = calloc(count + 1, sizeof *all);
    assert(all);
    for (size_t i = 0; i < count; i++) {
        memcpy(all[i].name, names[i], BACKUP_NAME_MAX);
        find_timestamp(folder, &all[i]);
    }
    qsort(all, count, sizeof *all, compare_by_age);
    for (size_t i = 0; i < count; i++)
        memcpy(names[i], all[i].name, BACKUP_NAME_MAX);
    free(all);
}

bool backup_names_find(const struct backup *backup, const char *path,
                       bool (*wanted)(const char *name), char (**names)[BACKUP_NAME_MAX],
                       size_t *count, struct fault *fault)
{
    size_t room = 0;
    DIR *LISTED folder = opendir(path);
    *names = NULL;
    *count = 0;
    if (!folder)
        return fault_set(fault, "%.250s: %s", path, strerror(errno));
    for (const char *name; (name = disk_next(folder)) != NULL;) {
        if (strlen(name) >= BACKUP_NAME_MAX || !wanted(name) ||
            (backup_belongs_to_other_node(backup, dirfd(folder), name) &&
             !(backup->is_copied_home && disk_same(path, backup->tree.home))))
            continue;
        if (*count == room) {
            room = room ? room * 2 : 16;
            *names = realloc(*names, room * sizeof **names);
            assert(*names);
        }
        snprintf((*names)[(*count)++], BACKUP_NAME_MAX, "%.63s", name);
    }
    if (*count > 0)
        sort_oldest_first(dirfd(folder), *names, *count);
    return true;
}

bool backup_is_early_name(const char *name)
{
    return strncmp(name, BACKUP_BEGIN, strlen(BACKUP_BEGIN)) == 0 &&
           text_ends_with(name, BACKUP_AHEAD_PART);
}

/* Returns whether the name is that of a backup or of replaced data with the ending ".part", other
 * than an early backup. */
static bool is_unfinished_copy(const char *name)
{
    return (strncmp(name, BACKUP_BEGIN, strlen(BACKUP_BEGIN)) == 0 ||
            strncmp(name, BACKUP_REPLACED, strlen(BACKUP_REPLACED)) == 0) &&
           text_ends_with(name, BACKUP_PART) && !backup_is_early_name(name);
}

/* --- removal --- */

/* Tries to flock() the folder, and returns true if another holder prevents that. Otherwise the lock
 * is kept. */
static bool is_locked_by_other(int folder, int kind)
{
    return flock(folder, kind | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

int backup_open_in_use(int above, const char *name, struct fault *fault)
{
    int folder = disk_folder_at(above, name, fault);
    if (folder < 0 || !is_locked_by_other(folder, LOCK_SH))
        return folder;
    (void)fault_set(fault, "%.250s is being removed", name);
    disk_close(&folder);
    return -1;
}

/* The copy is renamed first, so that a half-removed one does not look complete. */
bool backup_remove_copy(const struct backup *backup, const char *path, const char *name,
                        struct fault *fault)
{
    const struct mark_owner owner = backup_owner(backup, path);
    char part[BACKUP_NAME_MAX + sizeof BACKUP_PART];
    int OPENED folder = disk_folder(path, fault);
    snprintf(part, sizeof part, "%s" BACKUP_PART, name);
    if (folder < 0 || !marked_is_removable(folder, name, &owner))
        return folder >= 0;
    int OPENED copy = disk_folder_at(folder, name, NULL);
    if (copy < 0 || is_locked_by_other(copy, LOCK_EX))
        return true;
    if (!marked_rename(folder, name, part) || fsync(folder) != 0)
        return fault_set(fault, "%s: cannot be renamed: %s", name, strerror(errno));
    return marked_remove(folder, part, NULL, &owner, fault);
}

/* What cannot be removed only takes room. A restore writes its record before it creates a folder,
 * so the record is looked for last. */
void backup_remove_parts(const struct backup *backup, const char *path, bool has_lock)
{
    const struct mark_owner owner = backup_owner(backup, path);
    int OPENED folder = disk_folder(path, NULL);
    char (*names)[BACKUP_NAME_MAX];
    size_t count;
    (void)!backup_names_find(backup, path, is_unfinished_copy, &names, &count, NULL);
    while (count-- > 0) {
        int OPENED part = disk_folder_at(folder, names[count], NULL);
        if (part >= 0 && !is_locked_by_other(part, LOCK_EX) &&
            (has_lock || !swap_has_record(backup->tree.home)))
            (void)!marked_remove(folder, names[count], NULL, &owner, NULL);
    }
    free(names);
}

bool backup_remove_early_copies(const struct backup *backup, struct fault *fault)
{
    char (*names)[BACKUP_NAME_MAX] = NULL;
    size_t count = 0;
    bool good =
        access(backup->folder, F_OK) != 0 ||
        backup_names_find(backup, backup->folder, backup_is_early_name, &names, &count, fault);
    while (good && count-- > 0)
        good = backup_remove_copy(backup, backup->folder, names[count], fault);
    free(names);
    return good;
}
