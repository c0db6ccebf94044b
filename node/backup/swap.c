/* The record of a change is a list of texts that each end with a zero byte, since a path can hold
 * any other one:
 *
 *     stagger-restore-1  SIGNED_HEIGHT  KIND FROM TO  KIND FROM TO  ""  NAME ...
 *
 * The short form repeats the previous step for a different entry. A database on a disk of its own
 * can have a million of them.
 */
#include "node/backup/swap.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/marked.h"
#include "node/base/secret.h"
#include "node/home/places.h"
#include "node/backup/swap_step.h"
#include "node/backup/tree.h"

#define RECORD ".stagger-restore"
#define RECORD_DRAFT RECORD ".part"
#define RECORD_DONE RECORD ".done"
/* This one cannot be finished, and a further restore is to replace it. */
#define RECORD_MIXED RECORD ".mixed"
#define RECORD_FORMAT "stagger-restore-1"
#define RECORD_MAX ((off_t)1 << 30)
#define REMAINS "remains-of-"

static const char *const kind_names[SWAP_KIND_COUNT] = {
    "open", "out", "share", "in", "exchange", "discard", "copy", "link", "retire", "drop"};

/* --- the list of steps --- */

void swap_add(struct swap *swap, enum swap_kind kind, const char *from, const char *to)
{
    const struct swap_step step = {kind, strdup(from), strdup(to)};
    if (swap->count == swap->room) {
        swap->room = 2 * swap->room + 16;
        swap->steps = realloc(swap->steps, swap->room * sizeof step);
    }
    assert(step.from && step.to && swap->steps);
    swap->steps[swap->count++] = step;
}

/* Adds the step for one entry from `folder` to the folder `other`. Returns false if a path is too
 * long. */
static bool add_entry(struct swap *swap, enum swap_kind kind, const char *folder, const char *name,
                      const char *other)
{
    char from[PATH_MAX], to[PATH_MAX];
    if (snprintf(from, sizeof from, "%s/%s", folder, name) >= PATH_MAX ||
        snprintf(to, sizeof to, "%s/%s", other, name) >= PATH_MAX)
        return false;
    swap_add(swap, kind, from, kind == SWAP_DISCARD ? other : to);
    return true;
}

bool swap_add_entries(struct swap *swap, enum swap_kind kind, const struct tree_part *listed,
                      const char *other, struct fault *fault)
{
    DIR *LISTED list = opendir(listed->path);
    if (!list)
        return errno == ENOENT || disk_fault(listed->path, fault);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        bool counts = !tree_is_foreign(name) && strcmp(name, MARK_NAME) != 0 &&
                      tree_takes(listed->without, listed->only, name);
        if (counts && !add_entry(swap, kind, listed->path, name, other))
            return fault_set(fault, "%.200s: the path is too long", listed->path);
    }
    return errno == 0 || disk_fault(listed->path, fault);
}

/* Returns the sort key of a kind of step. The kinds that move entries out and in share one, so that
 * they stay in the order in which they were added. */
static enum swap_kind get_sort_rank(enum swap_kind kind)
{
    return kind == SWAP_SHARE || kind == SWAP_IN ? SWAP_OUT : kind;
}

static void sort_steps(struct swap *swap)
{
    struct swap_step *sorted = calloc(swap->room, sizeof *sorted), *next = sorted;
    assert(sorted);
    for (enum swap_kind rank = SWAP_OPEN; rank < SWAP_KIND_COUNT; rank++)
        for (size_t i = 0; i < swap->count; i++)
            if (get_sort_rank(swap->steps[i].kind) == rank)
                *next++ = swap->steps[i];
    free(swap->steps);
    swap->steps = sorted;
}

/* Returns how many consecutive steps, from this one on, have the same kind and folders. */
static size_t count_alike(const struct swap *swap, const struct swap_step *step)
{
    size_t count = 1;
    while (step + count < swap->steps + swap->count && swap_step_is_like(step, step + count))
        count++;
    return count;
}

static void free_steps(struct swap *swap)
{
    for (size_t i = 0; i < swap->count; i++) {
        free(swap->steps[i].from);
        free(swap->steps[i].to);
    }
    free(swap->steps);
    swap->steps = NULL;
    swap->count = swap->room = 0;
}

/* --- the record --- */

/* Replaces HOME/.stagger-restore, the record of a restore's steps, atomically and durably. The
 * temporary file has a fixed name, so that swap_settle() finds one that a killed process has
 * left. */
static bool put_record(int home, const char *text, size_t size)
{
    (void)unlinkat(home, RECORD_DRAFT, 0);
    int OPENED file = openat(home, RECORD_DRAFT, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file >= 0 && file_give(file, home) && secret_show(file, text, size) && fsync(file) == 0 &&
        renameat(home, RECORD_DRAFT, home, RECORD) == 0)
        return fsync(home) == 0;
    int why = errno;
    (void)unlinkat(home, RECORD_DRAFT, 0);
    errno = why;
    return false;
}

/* Saves the steps whose kind is `least` or later in enum swap_kind to HOME/.stagger-restore,
 * durably, so that they can be finished after a crash. */
static bool write_record(const struct swap *swap, enum swap_kind least, struct fault *fault)
{
    char *text = NULL;
    size_t size = 0;
    int OPENED home = disk_folder(swap->home, fault);
    if (home < 0)
        return false;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    fprintf(out, RECORD_FORMAT "%c%" PRIu64 "%c", 0, swap->signed_height, 0);
    for (const struct swap_step *step = swap->steps; step < swap->steps + swap->count; step++) {
        if (step->kind < least)
            continue;
        if (step > swap->steps && swap_step_is_like(step - 1, step))
            fprintf(out, "%c%s%c", 0, strrchr(step->from, '/') + 1, 0);
        else
            fprintf(out, "%s%c%s%c%s%c", kind_names[step->kind], 0, step->from, 0, step->to, 0);
    }
    int closed = fclose(out);
    assert(closed == 0);
    bool good =
        put_record(home, text, size) ||
        fault_set(fault, "%.250s/" RECORD " cannot be written: %s", swap->home, strerror(errno));
    free(text);
    return good;
}

/* Returns the text at *at and moves on to the next one. Returns NULL at the end. */
static const char *next_text(const char **at, const char *end)
{
    const char *text = *at;
    if (text >= end)
        return NULL;
    *at += strlen(text) + 1;
    return text;
}

/* Adds a step like the previous one for the entry `name`, as the record's short form specifies.
 * Returns false if that is not valid. */
static bool repeat_last_step(struct swap *swap, const char *name)
{
    char folder[PATH_MAX], other[PATH_MAX];
    if (!name || swap->count == 0 || swap->steps[swap->count - 1].kind == SWAP_DROP)
        return false;
    const struct swap_step last = swap->steps[swap->count - 1];
    const char *end = last.kind == SWAP_DISCARD ? strchr(last.to, '\0') : strrchr(last.to, '/');
    snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(last.from, '/') - last.from), last.from);
    snprintf(other, sizeof other, "%.*s", (int)(end - last.to), last.to);
    return *name && last.kind != SWAP_EXCHANGE && add_entry(swap, last.kind, folder, name, other);
}

/* Adds the steps in the text of a record file to `swap`. Returns false if it is damaged. */
static bool parse_record(struct swap *swap, const char *at, const char *end)
{
    const char *format = next_text(&at, end), *height = next_text(&at, end);
    if (!height || strcmp(format, RECORD_FORMAT) != 0)
        return false;
    swap->signed_height = strtoull(height, NULL, 10);
    for (const char *name; (name = next_text(&at, end)) != NULL;) {
        if (!*name) {
            if (!repeat_last_step(swap, next_text(&at, end)))
                return false;
            continue;
        }
        const char *from = next_text(&at, end), *to = next_text(&at, end);
        enum swap_kind kind = SWAP_OPEN;
        while (kind < SWAP_KIND_COUNT && strcmp(name, kind_names[kind]) != 0)
            kind++;
        if (kind == SWAP_KIND_COUNT || !to || *from != '/' || (*to != '/' && kind != SWAP_DROP) ||
            (kind == SWAP_EXCHANGE && !strchr(from, '.')))
            return false;
        swap_add(swap, kind, from, to);
    }
    return true;
}

/* Loads the steps from the record file `name` in the home, and writes when it was recorded. */
static bool read_record(struct swap *swap, int home, const char *name, struct timespec *written,
                        struct fault *fault)
{
    struct stat about;
    int OPENED file = openat(home, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file < 0 || fstat(file, &about) != 0)
        return disk_fault(name, fault);
    size_t size = about.st_size <= RECORD_MAX ? (size_t)about.st_size : 0;
    char *text = calloc(1, size + 1);
    assert(text);
    bool good = read(file, text, size) == (ssize_t)size && parse_record(swap, text, text + size);
    free(text);
    *written = about.st_mtim;
    return good || fault_set(fault, "%.200s/%s is damaged", swap->home, name);
}

static bool has_file(const char *home, const char *name)
{
    char path[PLACE_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/%s", home, name);
    return lstat(path, &about) == 0;
}

bool swap_is_pending(const char *home)
{
    return has_file(home, RECORD) || has_file(home, RECORD_MIXED);
}

bool swap_has_record(const char *home)
{
    return swap_is_pending(home) || has_file(home, RECORD_DONE) || has_file(home, RECORD_DRAFT);
}

/* --- carrying it out --- */

static bool remove_record(int home, const char *name, struct fault *fault)
{
    return ((unlinkat(home, name, 0) == 0 || errno == ENOENT) && fsync(home) == 0) ||
           disk_fault(name, fault);
}

/* Carries out the clean-up steps, those of the kind `least` or later, and removes the record file
 * `name`. A folder that cannot be removed only takes space, but if an emptied backup cannot be
 * renamed, it fails and keeps the record. */
static bool close_record(const struct swap *swap, int home, const char *name, enum swap_kind least,
                         struct fault *fault)
{
    for (const struct swap_step *step = swap->steps; step < swap->steps + swap->count; step++)
        if (step->kind >= least && !swap_step_do(swap, step, fault) && step->kind == SWAP_RETIRE)
            return false;
    return remove_record(home, name, fault);
}

/* Syncs the folders whose entries the steps have changed. */
static bool sync_steps(const struct swap *swap, struct fault *fault)
{
    for (size_t i = 0; i < swap->count; i += count_alike(swap, &swap->steps[i]))
        if (!swap_step_sync(&swap->steps[i], fault))
            return false;
    return true;
}

/* Undoes the steps in reverse order, then removes the working folders and the record. The record is
 * first cut down to those removals, so that no recorded step needs a folder that is gone. */
static bool undo_steps(const struct swap *swap, int home, struct fault *fault)
{
    for (size_t i = swap->count; i-- > 0;)
        if (!swap_step_undo(&swap->steps[i], fault))
            return false;
    return sync_steps(swap, fault) && write_record(swap, SWAP_DROP, fault) &&
           close_record(swap, home, RECORD, SWAP_DROP, fault);
}

/* Returns whether everything that was done before this step can be taken back. */
static bool can_undo_at(const struct swap *swap, const struct swap_step *failed)
{
    for (const struct swap_step *step = swap->steps; step <= failed; step++)
        if (step->kind > SWAP_IN &&
            (step->kind == SWAP_DISCARD || step->kind == SWAP_COPY || swap_step_is_done(step)))
            return false;
    return true;
}

/* Carries out the sorted steps that come before the clean-up, until one fails. Returns the first
 * step that is not done: the failed one, the first clean-up step, or the end of the list. */
static const struct swap_step *do_live_steps(const struct swap *swap, struct fault *fault)
{
    const struct swap_step *step = swap->steps, *end = swap->steps + swap->count;
    while (step < end && step->kind <= SWAP_LINK) {
        bool copies = step->kind == SWAP_COPY;
        size_t count = copies ? count_alike(swap, step) : 1;
        if (!(copies ? swap_steps_copy(swap, step, count, fault) : swap_step_do(swap, step, fault)))
            break;
        step += count;
    }
    return step;
}

/* Carries out the recorded steps, syncs them, cleans up and removes the record. With
 * `is_first_try`, no earlier process has done any of them, so after a failure they are undone if
 * possible. */
static bool carry_out_steps(const struct swap *swap, int home, bool is_first_try,
                            struct fault *fault)
{
    const struct swap_step *step = do_live_steps(swap, fault), *end = swap->steps + swap->count;
    if (step < end && step->kind <= SWAP_LINK) {
        if (is_first_try && can_undo_at(swap, step))
            (void)undo_steps(swap, home, NULL);
        return false;
    }
    if (!sync_steps(swap, fault))
        return false;
    if (step > swap->steps && unlinkat(home, RECORD_MIXED, 0) != 0 && errno != ENOENT)
        return disk_fault(RECORD_MIXED, fault);
    if (renameat(home, RECORD, home, RECORD_DONE) != 0 || fsync(home) != 0)
        return disk_fault(RECORD, fault);
    (void)close_record(swap, home, RECORD_DONE, SWAP_RETIRE, NULL); /* the next one tries again */
    return true;
}

int swap_create_folder(struct swap *swap, const char *path, const char *label, struct fault *fault)
{
    swap_add(swap, SWAP_DROP, path, "");
    return write_record(swap, SWAP_DROP, fault)
               ? marked_create(AT_FDCWD, path, label, swap->data, fault)
               : -1;
}

void swap_cancel(struct swap *swap)
{
    int OPENED home = swap->count > 0 ? disk_folder(swap->home, NULL) : -1;
    if (home >= 0)
        (void)close_record(swap, home, RECORD, SWAP_DROP, NULL);
    free_steps(swap);
}

bool swap_commit(struct swap *swap, struct fault *fault)
{
    if (swap->count == 0)
        return true;
    int OPENED home = disk_folder(swap->home, fault);
    swap->signed_height = place_signed_height(swap->home);
    sort_steps(swap);
    bool recorded = home >= 0 && write_record(swap, SWAP_OPEN, fault);
    bool good = recorded && carry_out_steps(swap, home, !swap->is_resumed, fault);
    /* The record with the steps might be in place although its writing has failed. */
    if (!recorded && home >= 0 && unlinkat(home, RECORD, 0) == 0)
        swap_cancel(swap);
    free_steps(swap);
    return good;
}

/* --- after an interruption --- */

struct progress {
    size_t live, done; /* steps that change the node's files */
    bool copies;
};

/* Counts the steps that change the node's files, and how many of them are done. */
static struct progress count_progress(const struct swap *swap)
{
    struct progress progress = {0};
    for (const struct swap_step *step = swap->steps; step < swap->steps + swap->count; step++) {
        progress.live += swap_step_is_live(step);
        progress.done += swap_step_is_live(step) && swap_step_is_done(step);
        progress.copies |= step->kind == SWAP_DISCARD || step->kind == SWAP_COPY;
    }
    return progress;
}

/* Returns whether anything but this change has written to the steps' files since the record was
 * `written`. */
static bool has_foreign_changes(const struct swap *swap, struct timespec written)
{
    for (size_t i = 0; i < swap->count; i++)
        if (swap_step_is_touched(&swap->steps[i], written))
            return true;
    return false;
}

/* Returns the path of the backup that this restore uses up, by moving its files to the node instead
 * of copying them; NULL if there is none. */
static const char *find_used_backup(const struct swap *swap)
{
    for (size_t i = 0; i < swap->count; i++)
        if (swap->steps[i].kind == SWAP_RETIRE)
            return swap->steps[i].from;
    return NULL;
}

/* Stores in swap->used_up the name of the backup whose entries move to the node, if there is
 * one. */
static void note_used_backup(struct swap *swap)
{
    const char *backup = find_used_backup(swap);
    if (backup)
        snprintf(swap->used_up, sizeof swap->used_up, "%s", strrchr(backup, '/') + 1);
}

/* Returns whether any step takes its files from this backup. */
static bool reads_backup(const struct swap *swap, const char *backup)
{
    for (size_t i = 0; i < swap->count; i++)
        if (place_is_within(swap->steps[i].from, backup))
            return true;
    return false;
}

/* Returns whether an entry has already moved out of this backup to the node. */
static bool has_emptied_backup(const struct swap *swap, const char *backup)
{
    for (const struct swap_step *step = swap->steps; step < swap->steps + swap->count; step++)
        if (step->kind == SWAP_IN && place_is_within(step->from, backup) && swap_step_is_done(step))
            return true;
    return false;
}

/* Renames a backup that has lost entries to the node to remains-of-NAME: it must not look complete,
 * but the rest is kept. */
static bool retire_used_backup(const struct swap *swap, struct fault *fault)
{
    char remains[PATH_MAX + sizeof REMAINS];
    const char *backup = find_used_backup(swap);
    if (!backup || !has_emptied_backup(swap, backup))
        return true;
    const char *name = strrchr(backup, '/') + 1;
    snprintf(remains, sizeof remains, "%.*s" REMAINS "%s", (int)(name - backup), backup, name);
    return rename(backup, remains) == 0 || errno == ENOENT || disk_fault(backup, fault);
}

/* Removes the record `name` of an unfinished restore if the validator has signed a higher block
 * since, which shows that its node works with these files. Otherwise it fails. */
static bool accept_if_signed(const struct swap *swap, int home, const char *name,
                             struct fault *fault)
{
    if (place_signed_height(swap->home) > swap->signed_height)
        return retire_used_backup(swap, fault) && remove_record(home, name, fault);
    return fault_set(fault,
                     "the node's files were changed since, and might be a mixture of two states");
}

/* Finishes an interrupted restore if nothing else has changed its files since it was `written`;
 * with `is_urgent` it fails instead of copying data. If they have changed, it undoes a restore that
 * has not begun, and leaves any other to accept_if_signed(). */
static bool settle_steps(struct swap *swap, int home, struct timespec written, bool is_urgent,
                         struct fault *fault)
{
    const struct progress progress = count_progress(swap);
    bool touched = progress.done < progress.live && has_foreign_changes(swap, written);
    if (!touched && progress.copies && is_urgent)
        return fault_set(fault, "its data are not copied back yet");
    if (!touched) {
        note_used_backup(swap);
        return carry_out_steps(swap, home, false, fault);
    }
    if (progress.done == 0 && !progress.copies)
        return undo_steps(swap, home, fault);
    return accept_if_signed(swap, home, RECORD, fault);
}

bool swap_settle(struct swap *swap, bool is_urgent, struct fault *fault)
{
    struct timespec written;
    int OPENED home = disk_folder(swap->home, fault);
    bool good = home >= 0;
    (void)unlinkat(home, RECORD_DRAFT, 0);
    if (good && has_file(swap->home, RECORD_DONE))
        good = read_record(swap, home, RECORD_DONE, &written, fault) &&
               close_record(swap, home, RECORD_DONE, SWAP_RETIRE, fault);
    note_used_backup(swap);
    free_steps(swap);
    if (good && has_file(swap->home, RECORD))
        good = read_record(swap, home, RECORD, &written, fault) &&
               settle_steps(swap, home, written, is_urgent, fault);
    free_steps(swap);
    if (good && has_file(swap->home, RECORD_MIXED))
        good = read_record(swap, home, RECORD_MIXED, &written, fault) &&
               accept_if_signed(swap, home, RECORD_MIXED, fault);
    free_steps(swap);
    return good || fault_within(fault, "a restore was interrupted and cannot be finished");
}

/* Gives up an unfinished restore: renames its record to RECORD_MIXED, which keeps the node down. A
 * backup that it has partly emptied is renamed to remains-of-NAME. */
static bool mark_as_mixed(const struct swap *swap, int home, const char *name, struct fault *fault)
{
    return retire_used_backup(swap, fault) &&
           ((renameat(home, name, home, RECORD_MIXED) == 0 && fsync(home) == 0) ||
            disk_fault(name, fault));
}

bool swap_supersede(struct swap *swap, const char *source, struct fault *fault)
{
    struct timespec written;
    int OPENED home = disk_folder(swap->home, fault);
    if (home < 0 || has_file(swap->home, RECORD_DONE))
        return false; /* an emptied backup might still have its name */
    if (!has_file(swap->home, RECORD))
        return true;
    if (!read_record(swap, home, RECORD, &written, NULL))
        free_steps(swap); /* a damaged record can be given up too */
    bool is_only_way = has_emptied_backup(swap, source) ||
                       (reads_backup(swap, source) && !has_foreign_changes(swap, written));
    bool good = !is_only_way && mark_as_mixed(swap, home, RECORD, fault);
    free_steps(swap);
    return good;
}

bool swap_abandon(struct swap *swap, struct fault *fault)
{
    static const char *const names[] = {RECORD_DONE, RECORD};
    struct timespec written;
    int OPENED home = disk_folder(swap->home, fault);
    bool good = home >= 0;
    for (size_t i = 0; i < sizeof names / sizeof *names && good; i++) {
        if (!read_record(swap, home, names[i], &written, NULL))
            free_steps(swap);
        good = !has_file(swap->home, names[i]) || mark_as_mixed(swap, home, names[i], fault);
        free_steps(swap);
    }
    return good && remove_record(home, RECORD_DRAFT, fault) &&
           remove_record(home, RECORD_MIXED, fault);
}
