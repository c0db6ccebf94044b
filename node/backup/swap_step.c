#include "node/backup/swap_step.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/marked.h"
#include "node/home/places.h"
#include "node/backup/tree.h"
#include "node/backup/tree_compare.h"

static const char *const signing_state[] = {PLACE_STATE, PLACE_HELD, NULL};

struct split_path {
    char folder[PATH_MAX]; /* ends with a slash */
    const char *name;      /* within the path */
};

static const char *get_base_name(const char *path)
{
    return strrchr(path, '/') + 1;
}

static void split_at_last_slash(const char *path, struct split_path *out)
{
    out->name = get_base_name(path);
    snprintf(out->folder, sizeof out->folder, "%.*s", (int)(out->name - path), path);
}

static bool are_in_same_folder(const char *path, const char *other)
{
    size_t length = (size_t)(get_base_name(path) - path);
    return strncmp(path, other, length) == 0 && get_base_name(other) == other + length;
}

static bool path_exists(const char *path)
{
    struct stat about;
    return lstat(path, &about) == 0;
}

static bool exists_in(const char *folder, const char *name)
{
    char path[PATH_MAX + NAME_MAX];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return path_exists(path);
}

static bool rename_entry(const char *from, const char *to, struct fault *fault)
{
    return renameat(AT_FDCWD, from, AT_FDCWD, to) == 0 ||
           fault_set(fault, "%.250s cannot be moved: %s", from, strerror(errno));
}

/* Checks that the parent folder of `path` exists. Only then does a missing entry mean that its step
 * is done: the disk might not be mounted. */
static bool check_folder_of(const char *path, struct fault *fault)
{
    struct split_path parts;
    split_at_last_slash(path, &parts);
    return path_exists(parts.folder) ||
           fault_set(fault, "%.200s is missing; is its disk mounted?", parts.folder);
}

/* --- entries that move --- */

/* Moves an entry of the node aside, or hard-links it there for SWAP_SHARE. Without hard links, a
 * shared entry moves too. */
static bool put_entry_aside(const struct swap_step *step, struct fault *fault)
{
    if (!check_folder_of(step->to, fault))
        return false;
    if (path_exists(step->to) || !path_exists(step->from))
        return true;
    if (step->kind == SWAP_SHARE && linkat(AT_FDCWD, step->from, AT_FDCWD, step->to, 0) == 0)
        return true;
    if (step->kind == SWAP_SHARE && (errno == ENOSPC || errno == EDQUOT))
        return disk_fault(step->to, fault);
    return rename_entry(step->from, step->to, fault);
}

static bool are_same_entry(const char *path, const char *other)
{
    struct stat one, two;
    return lstat(path, &one) == 0 && lstat(other, &two) == 0 && one.st_dev == two.st_dev &&
           one.st_ino == two.st_ino;
}

/* --- the exchange of the data folder --- */

/* Returns whether the staged folder has been exchanged with data/. Only the replacement has a mark
 * file, so the staged path has one until then. */
static bool is_exchanged(const struct swap_step *step)
{
    return !exists_in(step->from, MARK_NAME);
}

/* Puts the present signing state into the staged data, as a hard link if possible. That needs no
 * room, and is safe because the node replaces the file and never writes into it. */
static bool bring_signing_state(const struct swap_step *step, struct fault *fault)
{
    int OPENED data = disk_folder(step->to, fault);
    int OPENED staged = data < 0 ? -1 : disk_folder(step->from, fault);
    if (staged < 0)
        return false;
    for (const char *const *name = signing_state; *name; name++) {
        if (unlinkat(staged, *name, 0) != 0 && errno != ENOENT)
            return disk_fault(*name, fault);
        if (linkat(data, *name, staged, *name, 0) != 0 && errno != ENOENT &&
            !tree_copy_file(data, staged, *name, fault))
            return false;
    }
    int OPENED state = openat(staged, PLACE_STATE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    return ((state < 0 || fsync(state) == 0) && fsync(staged) == 0) ||
           disk_fault(step->from, fault);
}

/* Puts the present signing state into the staged folder, and exchanges that with data/. If the file
 * system cannot do so atomically (ZFS before 2.2), two renames via `aside` do it, with no data
 * folder for an instant. */
static bool exchange_folders(const struct swap_step *step, const char *aside, struct fault *fault)
{
    if (!path_exists(step->to))
        return rename_entry(step->from, step->to, fault);
    if (!bring_signing_state(step, fault))
        return false;
    if (renameat2(AT_FDCWD, step->from, AT_FDCWD, step->to, RENAME_EXCHANGE) == 0)
        return true;
    if (errno != EINVAL && errno != ENOSYS)
        return fault_set(fault, "%.250s cannot be exchanged: %s", step->to, strerror(errno));
    if (!rename_entry(step->to, aside, fault))
        return false;
    if (rename_entry(step->from, step->to, fault))
        return true;
    (void)rename_entry(aside, step->to, NULL); /* if this fails too, the change stays pending */
    return false;
}

/* Renames the old data to `aside` after the exchange, and moves the mark file from the new data to
 * them. It deletes their signing state, so that no one signs with them again. */
static bool put_old_data_aside(const struct swap_step *step, const char *aside, struct fault *fault)
{
    if (path_exists(step->from) && !rename_entry(step->from, aside, fault))
        return false;
    if (!exists_in(step->to, MARK_NAME))
        return true;
    /* a power cut must not keep the deletion without the exchange */
    if (!swap_step_sync(step, fault))
        return false;
    int OPENED old = disk_folder(aside, fault);
    int OPENED data = old < 0 ? -1 : disk_folder(step->to, fault);
    if (data < 0)
        return false;
    for (const char *const *name = signing_state; *name; name++)
        if (unlinkat(old, *name, 0) != 0 && errno != ENOENT)
            return disk_fault(*name, fault);
    return (renameat(data, MARK_NAME, old, MARK_NAME) == 0 && fsync(old) == 0 &&
            fsync(data) == 0) ||
           disk_fault(aside, fault);
}

/* Exchanges data/ with the staged folder NAME.part, and renames the old data to NAME. It skips what
 * an interrupted process has done already. */
static bool exchange_data(const struct swap_step *step, struct fault *fault)
{
    char aside[PATH_MAX];
    snprintf(aside, sizeof aside, "%.*s", (int)(strrchr(step->from, '.') - step->from), step->from);
    if (!path_exists(step->from) && !path_exists(aside))
        return fault_set(fault, "%.200s is missing; is its disk mounted?", step->from);
    return (is_exchanged(step) || exchange_folders(step, aside, fault)) &&
           put_old_data_aside(step, aside, fault);
}

/* --- where there is no room for both --- */

/* Removes an entry of the node to make room, but only while the folder with its replacement
 * exists. */
static bool discard_entry(const struct swap_step *step, struct fault *fault)
{
    if (!path_exists(step->to))
        return fault_set(fault, "%.200s is missing; is its disk mounted?", step->to);
    return marked_remove(AT_FDCWD, step->from, NULL, &marked_duplicate, fault);
}

/* Copies the entries of `count` SWAP_COPY steps between the same two folders; `names` is scratch
 * space. What a killed process has copied is removed first, since the free space was counted
 * without it. */
static bool copy_entries(const struct swap *swap, const struct swap_step *steps, size_t count,
                         const char **names, struct fault *fault)
{
    struct split_path source, target;
    for (size_t i = 0; i < count; i++) {
        names[i] = get_base_name(steps[i].from);
        if (!path_exists(steps[i].from))
            return disk_fault(steps[i].from, fault);
        if (!marked_remove(AT_FDCWD, steps[i].to, NULL, &marked_duplicate, fault))
            return false;
    }
    split_at_last_slash(steps->from, &source);
    split_at_last_slash(steps->to, &target);
    int OPENED from = disk_folder(source.folder, fault);
    int OPENED to = from < 0 ? -1 : disk_folder(target.folder, fault);
    const struct tree_copy copy = {.from = from,
                                   .to = to,
                                   .names = names,
                                   .links = place_links,
                                   .progress = swap->progress,
                                   .owner = swap->owner,
                                   .is_tight = true};
    return to >= 0 && tree_copy(&copy, fault);
}

bool swap_steps_copy(const struct swap *swap, const struct swap_step *steps, size_t count,
                     struct fault *fault)
{
    const char **names = calloc(count + 1, sizeof *names);
    assert(names);
    bool good = copy_entries(swap, steps, count, names, fault);
    free(names);
    return good;
}

/* --- all kinds --- */

bool swap_step_is_live(const struct swap_step *step)
{
    return step->kind >= SWAP_OUT && step->kind <= SWAP_LINK;
}

bool swap_step_is_like(const struct swap_step *step, const struct swap_step *next)
{
    if (step->kind != next->kind || step->kind == SWAP_DROP ||
        !are_in_same_folder(step->from, next->from))
        return false;
    if (step->kind == SWAP_DISCARD)
        return strcmp(step->to, next->to) == 0;
    return are_in_same_folder(step->to, next->to) &&
           strcmp(get_base_name(next->from), get_base_name(next->to)) == 0;
}

bool swap_step_is_done(const struct swap_step *step)
{
    switch (step->kind) {
    case SWAP_OUT:
    case SWAP_SHARE:
        return path_exists(step->to);
    case SWAP_EXCHANGE:
        return is_exchanged(step) || !path_exists(step->to);
    case SWAP_DISCARD:
    case SWAP_COPY:
        return false;
    default:
        return !path_exists(step->from);
    }
}

bool swap_step_is_touched(const struct swap_step *step, struct timespec moment)
{
    struct split_path live, source;
    bool leaves = step->kind == SWAP_OUT || step->kind == SWAP_SHARE || step->kind == SWAP_DISCARD;
    const char *original = NULL;
    if (!swap_step_is_live(step))
        return false;
    if (step->kind == SWAP_EXCHANGE)
        return tree_has_changed_since(&(struct tree_part){step->to, signing_state, NULL}, moment,
                                      NULL);
    split_at_last_slash(leaves ? step->from : step->to, &live);
    split_at_last_slash(step->from, &source);
    if (step->kind == SWAP_COPY)
        original = source.folder;
    if (step->kind == SWAP_DISCARD)
        original = step->to;
    return tree_entry_has_changed_since(live.folder, live.name, moment, original);
}

bool swap_step_do(const struct swap *swap, const struct swap_step *step, struct fault *fault)
{
    switch (step->kind) {
    case SWAP_OUT:
    case SWAP_SHARE:
        return put_entry_aside(step, fault);
    case SWAP_EXCHANGE:
        return exchange_data(step, fault);
    case SWAP_DISCARD:
        return discard_entry(step, fault);
    case SWAP_COPY:
        return swap_steps_copy(swap, step, 1, fault);
    case SWAP_DROP:
        return marked_remove(AT_FDCWD, step->from, NULL, &(struct mark_owner){.data = swap->data},
                             fault);
    default:
        return check_folder_of(step->from, fault) &&
               (!path_exists(step->from) || rename_entry(step->from, step->to, fault));
    }
}

bool swap_step_undo(const struct swap_step *step, struct fault *fault)
{
    if (step->kind > SWAP_IN || !swap_step_is_done(step))
        return true;
    if (step->kind == SWAP_SHARE && are_same_entry(step->from, step->to))
        return unlink(step->to) == 0 || disk_fault(step->to, fault);
    if (path_exists(step->from))
        return fault_set(fault, "%.250s cannot be put back: its name is taken", step->from);
    return rename_entry(step->to, step->from, fault);
}

bool swap_step_sync(const struct swap_step *step, struct fault *fault)
{
    const char *const paths[] = {step->from, step->to};
    struct split_path parts;
    for (size_t i = 0; i < 2 && step->kind <= SWAP_LINK; i++) {
        split_at_last_slash(paths[i], &parts);
        int OPENED folder = disk_folder(parts.folder, fault);
        if (folder < 0 && errno == ENOENT)
            continue;
        if (folder < 0 || fsync(folder) != 0)
            return fault_set(fault, "%.200s cannot be made durable: %s", parts.folder,
                             strerror(errno));
    }
    return true;
}
