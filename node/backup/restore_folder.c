/* Builds the replacement of one folder of the node, in the first way for which there is room
 * (restore.h). */
#include "node/backup/restore_plan.h"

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
#include "node/backup/folder.h"
#include "node/backup/linked_program.h"
#include "node/home/places.h"
#include "node/backup/tree.h"
#include "node/backup/tree_compare.h"

#define NAMES_MAX 48
#define LINK_HOPS 4
#define MB 1000000

/* The entries of a folder that are not replaced as a whole. */
struct exceptions {
    const char *without[NAMES_MAX + 1]; /* all of them */
    size_t count;
    char own[NAMES_MAX][NAME_MAX + 1]; /* the texts of those that were found here */
    bool is_entered[NAMES_MAX];        /* a folder whose own entries are replaced instead */
    bool are_usual;                    /* none was found here */
};

/* --- files that never move --- */

void plan_keep_entry(struct restore_plan *plan, const char *path)
{
    if (plan->kept_count < PLAN_KEPT_MAX)
        snprintf(plan->kept[plan->kept_count++], PATH_MAX, "%s", path);
}

/* Records that FOLDER/REST must not move in the restore. */
static void keep_joined_path(struct restore_plan *plan, const char *folder, const char *rest)
{
    char path[PATH_MAX];
    if (disk_join_path(path, folder, rest, NULL))
        plan_keep_entry(plan, path);
}

/* Records that the restore must leave the file at `path` where it is. It records the path with its
 * folders' links resolved as far as they exist, and also the unresolved one below HOME/data. */
static void keep_path(struct restore_plan *plan, const char *path)
{
    char folder[PLACE_MAX], real[PATH_MAX];
    snprintf(folder, sizeof folder, "%s/data/", plan->backup->tree.home);
    if (strncmp(path, folder, strlen(folder)) == 0)
        keep_joined_path(plan, plan->backup->data, path + strlen(folder));
    snprintf(folder, sizeof folder, "%s", path);
    for (char *slash; (slash = strrchr(folder, '/')) != NULL && slash > folder;) {
        *slash = '\0';
        if (realpath(folder, real)) {
            keep_joined_path(plan, real, path + (slash + 1 - folder));
            return;
        }
    }
}

void plan_find_fixed_files(struct restore_plan *plan)
{
    void (*const finders[])(const char *, char[PLACE_MAX]) = {place_signed, place_find_key_file};
    char path[PLACE_MAX];
    for (size_t i = 0; i < sizeof finders / sizeof *finders; i++) {
        finders[i](plan->backup->tree.home, path);
        keep_path(plan, path);
        for (int hops = 0; hops < LINK_HOPS && place_follow_link(path); hops++)
            keep_path(plan, path);
    }
}

/* --- entries that stay in place --- */

/* Adds a name to the entries that are not replaced as a whole, unless it is listed already. With
 * `is_entered` its contents are replaced instead. Returns false if the list is full. */
static bool add_exception(struct exceptions *all, const char *name, size_t length, bool is_entered)
{
    if (all->count == NAMES_MAX)
        return false;
    char *own = all->own[all->count];
    snprintf(own, NAME_MAX + 1, "%.*s", (int)length, name);
    if (!tree_takes(all->without, NULL, own))
        return true;
    all->is_entered[all->count] = is_entered;
    all->without[all->count++] = own;
    all->are_usual = false;
    return true;
}

/* Excludes the entry of `folder` that is `path` or contains it from being replaced as a whole. If
 * it is a folder, its entries are replaced instead; anything else stays as it is. Returns false if
 * the list is full. */
static bool exclude_entry_leading_to(struct exceptions *all, const struct plan_folder *folder,
                                     const char *path, bool is_mount)
{
    char entry[PATH_MAX];
    struct stat about;
    if (!place_is_within(path, folder->live) || strcmp(path, folder->live) == 0)
        return true;
    const char *name = path + strlen(folder->live) + 1;
    size_t length = strcspn(name, "/");
    snprintf(entry, sizeof entry, "%.*s", (int)(name + length - path), path);
    const char *own = strrchr(entry, '/') + 1;
    if (tree_is_foreign(own) || !tree_takes(NULL, folder->only, own))
        return true;
    bool is_folder = lstat(entry, &about) != 0 || S_ISDIR(about.st_mode);
    return add_exception(all, name, length, is_folder && (is_mount || name[length] == '/'));
}

/* Excludes the databases that have moved to or from a different disk since the backup, so that they
 * stay where they are: a link is kept, and of a folder only the contents are replaced. Returns
 * false if the list is full. */
static bool exclude_moved_databases(const struct restore_plan *plan, struct exceptions *all,
                                    const struct plan_folder *folder)
{
    char path[PATH_MAX], present[PATH_MAX], saved[PATH_MAX];
    bool fits = true;
    for (const char *const *name = place_links; *name && fits; name++)
        if (plan_replaces_link_by_files(plan, *name, path))
            fits = add_exception(all, *name, strlen(*name), true);
        else if (disk_join_path(path, folder->live, *name, NULL) &&
                 disk_link(AT_FDCWD, path, present, sizeof present) &&
                 disk_join_path(path, folder->source, *name, NULL) &&
                 disk_link(AT_FDCWD, path, saved, sizeof saved) && strcmp(present, saved) != 0)
            fits = add_exception(all, *name, strlen(*name), false);
    return fits;
}

/* Lists the entries of a folder that cannot be replaced as a whole: those that lead to the key, the
 * signing state or a mount, and moved databases. */
static bool find_exceptions(const struct restore_plan *plan, const struct plan_folder *folder,
                            struct exceptions *all, struct fault *fault)
{
    char mount[PATH_MAX];
    bool fits = true;
    for (const char *const *name = folder->without; name && *name; name++)
        all->without[all->count++] = *name;
    all->are_usual = true;
    for (size_t i = 0; i < plan->kept_count && fits; i++)
        fits = exclude_entry_leading_to(all, folder, plan->kept[i], false);
    FILE *STREAMED mounts = place_open_mounts();
    while (fits && place_next_mount(mounts, mount))
        fits = exclude_entry_leading_to(all, folder, mount, true);
    return (fits && (!folder->is_data || exclude_moved_databases(plan, all, folder))) ||
           fault_set(fault, "%.250s has too many file systems mounted in it", folder->live);
}

/* --- sites: the folders for staged and for replaced files --- */

bool plan_open_store(const char *folder, char store[PATH_MAX], struct fault *fault)
{
    int OPENED above = disk_folder(folder, fault);
    int OPENED made = above < 0 ? -1 : tree_open_store(above, fault);
    return (made >= 0 || fault_within(fault, folder)) &&
           disk_join_path(store, folder, TREE_STORE, fault);
}

/* Fills in `site`, the paths below `store` of two working folders: one for the replacement, one for
 * the replaced files. Unless `is_first`, their names get an unused number. */
static bool choose_working_paths(struct restore_plan *plan, const char *store, bool is_first,
                                 struct plan_site *site, struct fault *fault)
{
    char name[BACKUP_NAME_MAX + 32], number[16] = "";
    if (!is_first)
        snprintf(number, sizeof number, "-%u", ++plan->sites);
    snprintf(name, sizeof name, "%s%s", plan->replaced, number);
    if (!disk_join_path(site->aside, store, name, fault))
        return false;
    if (!is_first && access(site->aside, F_OK) == 0)
        return choose_working_paths(plan, store, false, site, fault);
    snprintf(name, sizeof name, "%s%s.new" BACKUP_PART, plan->replaced, number);
    if (!disk_join_path(site->staged, store, name, fault))
        return false;
    snprintf(name, sizeof name, "%s%s" BACKUP_PART, plan->replaced, number);
    return disk_join_path(site->aside_part, store, name, fault);
}

/* Creates a working folder of the restore, which is removed at the end unless it was renamed. Its
 * mark says whether this is a rollback or a restore by hand. */
static bool create_folder(struct restore_plan *plan, const char *path, struct fault *fault)
{
    const char *label = plan->request->is_rollback ? BACKUP_GIVEN_UP : BACKUP_BY_HAND;
    int OPENED folder = swap_create_folder(&plan->swap, path, label, fault);
    return folder >= 0;
}

bool plan_open_site(struct restore_plan *plan, const char *store, bool is_first,
                    struct plan_site *site, struct fault *fault)
{
    if (!choose_working_paths(plan, store, is_first, site, fault) ||
        !create_folder(plan, site->staged, fault) || !create_folder(plan, site->aside_part, fault))
        return false;
    swap_add(&plan->swap, SWAP_OPEN, site->aside_part, site->aside);
    return true;
}

/* Creates the subfolder `name` with the owner of `above`, unless it exists, and writes its path. */
static bool make_inner_folder(char out[PATH_MAX], const char *above, const char *name,
                              struct fault *fault)
{
    if (!disk_join_path(out, above, name, fault))
        return false;
    if (mkdir(out, S_IRWXU) != 0)
        return errno == EEXIST || disk_fault(out, fault);
    int OPENED outer = disk_folder(above, fault);
    int OPENED inner = outer < 0 ? -1 : disk_folder(out, fault);
    return inner >= 0 && ((file_give(inner, outer) && fsync(outer) == 0) || disk_fault(out, fault));
}

/* --- ways to replace entries, depending on the room --- */

/* Adds the steps that move the node's entries to `aside`, and those of `replacement` into their
 * place. */
static bool add_moves(struct restore_plan *plan, const struct plan_folder *folder,
                      const char *aside, const char *replacement, struct fault *fault)
{
    const struct tree_part present = {folder->live, folder->without, folder->only};
    const struct tree_part coming = {replacement, folder->without, folder->only};
    return swap_add_entries(&plan->swap, SWAP_OUT, &present, aside, fault) &&
           swap_add_entries(&plan->swap, SWAP_IN, &coming, folder->live, fault);
}

/* Returns the arguments of tree_copy() for copying this folder's replacement. */
static struct tree_copy describe_copy(const struct restore_plan *plan,
                                      const struct plan_folder *folder, int from, int to)
{
    return (struct tree_copy){.from = from,
                              .to = to,
                              .without = folder->without,
                              .only = folder->only,
                              .links = folder->is_data ? place_links : NULL,
                              .progress = plan->backup->progress,
                              .owner = plan->backup->owner,
                              .is_exact = folder->is_version};
}

/* How far a copy goes to fit on a nearly full disk. */
enum space_saving {
    SAVING_NONE,
    SAVING_TIGHT, /* the node's spare room can be used */
    SAVING_LINKS, /* and all files are hard links, so a patch in place would change the copy too */
};

/* Copies the saved files of a folder to the working folder `staged`, and succeeds at once if there
 * are none. After a failure it empties `staged`, since the next method needs the space. */
static bool copy_to_staging(const struct restore_plan *plan, const struct plan_folder *folder,
                            const char *staged, enum space_saving saving, struct fault *fault)
{
    int OPENED from = disk_folder(folder->source, fault);
    if (from < 0)
        return errno == ENOENT;
    int OPENED to = disk_folder(staged, fault);
    struct tree_copy copy = describe_copy(plan, folder, from, to);
    copy.is_tight = saving != SAVING_NONE;
    copy.shares_all = saving == SAVING_LINKS;
    if (to < 0 || (tree_copy(&copy, fault) &&
                   (!folder->is_version || linked_program_put_back(staged, folder->live, fault))))
        return to >= 0;
    DIR *LISTED list = disk_list(to);
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (strcmp(name, MARK_NAME) != 0)
            (void)!marked_remove(to, name, NULL, &marked_duplicate, NULL);
    return false;
}

/* Returns whether it is not known whose the backup is, and the operator has not said so. */
static bool is_owner_in_doubt(const struct restore_plan *plan)
{
    return !plan->request->is_rollback && !plan->request->is_forced &&
           backup_might_be_of_other_node(plan->backup, plan->source);
}

/* Returns whether the saved files can be renamed into place instead of copied, which destroys the
 * backup. That is never done with a version's files or a different node's backup. */
static bool can_move_out_of_backup(const struct restore_plan *plan,
                                   const struct plan_folder *folder)
{
    return !folder->is_version && !plan->is_foreign &&
           place_is_same_mount(folder->source, folder->live) &&
           faccessat(AT_FDCWD, folder->source, W_OK | X_OK, AT_EACCESS) == 0;
}

/* Returns whether a dry run of the copy (tree_look()) fails, as it does for lack of space. A copy
 * that has failed for a different reason would fail again when the present data are gone. */
static bool lacks_room(const struct restore_plan *plan, const struct plan_folder *folder)
{
    int OPENED from = disk_folder(folder->source, NULL);
    int OPENED to = disk_folder(folder->live, NULL);
    struct tree_copy copy = describe_copy(plan, folder, from, to);
    copy.is_tight = true;
    return !tree_look(&copy, NULL);
}

/* Adds the steps that remove a folder's entries and then copy the backup's in. Counts the bytes
 * that its disk gains and loses, for plan_check_room(). */
static bool discard_and_copy(struct restore_plan *plan, const struct plan_folder *folder,
                             struct fault *fault)
{
    const struct tree_part present = {folder->live, folder->without, folder->only};
    const struct tree_part coming = {folder->source, folder->without, folder->only};
    struct plan_disk *disk = plan->disks;
    struct stat about;
    uint64_t needed;
    int OPENED from = disk_folder(folder->source, fault);
    int OPENED to = from < 0 ? -1 : disk_folder(folder->live, fault);
    const struct tree_copy copy = describe_copy(plan, folder, from, to);
    if (to < 0 || fstat(to, &about) != 0 || !tree_count(&copy, &needed, fault) ||
        plan->disk_count == PLAN_DISKS_MAX)
        return false;
    while (disk < plan->disks + plan->disk_count && disk->device != about.st_dev)
        disk++;
    plan->disk_count += disk == plan->disks + plan->disk_count;
    disk->device = about.st_dev;
    disk->needed += needed;
    disk->freed += tree_freed_bytes(&present);
    snprintf(disk->path, sizeof disk->path, "%s", folder->live);
    return swap_add_entries(&plan->swap, SWAP_DISCARD, &present, folder->source, fault) &&
           swap_add_entries(&plan->swap, SWAP_COPY, &coming, folder->live, fault);
}

bool plan_check_room(const struct restore_plan *plan, struct fault *fault)
{
    struct statvfs about;
    for (const struct plan_disk *disk = plan->disks; disk < plan->disks + plan->disk_count;
         disk++) {
        if (statvfs(disk->path, &about) != 0)
            return disk_fault(disk->path, fault);
        uint64_t room = (uint64_t)about.f_bavail * about.f_frsize + disk->freed;
        uint64_t needed = disk->needed + 2 * TREE_TIGHT_BYTES;
        if (room < needed)
            return fault_set(fault,
                             "no room: the disk of %.150s lacks %" PRIu64
                             " MB for the backup, even without the present data",
                             disk->path, (needed - room) / MB + 1);
    }
    return true;
}

static bool is_cancelled(const struct backup *backup)
{
    return backup->progress && !backup->progress(backup->owner, 0, 0);
}

/* Adds the steps that replace a folder's entries, in the first way for which there is space: copy;
 * move out of the backup; copy into the node's spare space; or, if the request allows it, delete
 * and then copy. CosmWasm contracts that are all still there stay instead of being deleted. */
static bool replace_entries(struct restore_plan *plan, const struct plan_folder *folder,
                            const struct plan_site *site, struct fault *fault)
{
    if (plan->only_renames)
        return add_moves(plan, folder, site->aside, folder->source, fault);
    if (copy_to_staging(plan, folder, site->staged, SAVING_NONE, fault))
        return add_moves(plan, folder, site->aside, site->staged, fault);
    if (is_cancelled(plan->backup))
        return false;
    bool can_move = can_move_out_of_backup(plan, folder);
    if (can_move && !is_owner_in_doubt(plan)) {
        plan->result->is_used_up = true;
        return add_moves(plan, folder, site->aside, folder->source, fault);
    }
    if (copy_to_staging(plan, folder, site->staged, SAVING_TIGHT, fault) ||
        (folder->is_version && copy_to_staging(plan, folder, site->staged, SAVING_LINKS, fault)))
        return add_moves(plan, folder, site->aside, site->staged, fault);
    if (folder->has_contracts &&
        tree_is_contained(&(struct tree_part){folder->source, folder->without, NULL}, folder->live))
        return true;
    if (can_move && !plan->request->may_discard && !is_cancelled(plan->backup) &&
        lacks_room(plan, folder))
        return fault_set(fault,
                         "%.150s: no room for a copy; if this is this node's backup, pass --force "
                         "to move it into place",
                         folder->live);
    if (folder->is_version || !plan->request->may_discard || is_cancelled(plan->backup) ||
        !lacks_room(plan, folder))
        return fault_within(fault, folder->live);
    if (folder->is_data)
        plan->result->replaced[0] = '\0';
    swap_add(&plan->swap, SWAP_DROP, site->aside, "");
    return discard_and_copy(plan, folder, fault);
}

/* --- a folder, and those in it that are entered --- */

static bool replace_with_site(struct restore_plan *plan, const struct plan_folder *folder,
                              const struct plan_site *site, struct fault *fault);

/* Adds the steps that replace the entries of the subfolder `name`, which itself stays, and is
 * created if it is missing. A mounted disk gets separate working folders, since nothing can be
 * renamed across a mount. */
static bool replace_subfolder_entries(struct restore_plan *plan, const struct plan_folder *outer,
                                      const struct plan_site *outer_site, const char *name,
                                      struct fault *fault)
{
    char live[PATH_MAX], source[PATH_MAX];
    const struct plan_folder inner = {.live = live,
                                      .source = source,
                                      .without = (const char *const[]){MARK_NAME, NULL},
                                      .is_version = outer->is_version};
    struct plan_site site;
    char target[PATH_MAX];
    if (!(outer->is_data && plan_replaces_link_by_files(plan, name, source)) &&
        !disk_join_path(source, outer->source, name, fault))
        return false;
    if (disk_link(AT_FDCWD, source, target, sizeof target))
        return true; /* the backup does not have what its link points to */
    if (!make_inner_folder(live, outer->live, name, fault))
        return false;
    if (!place_is_same_mount(live, outer->live))
        return plan->only_renames || plan_replace_folder(plan, &inner, NULL, fault);
    return make_inner_folder(site.staged, outer_site->staged, name, fault) &&
           make_inner_folder(site.aside_part, outer_site->aside_part, name, fault) &&
           disk_join_path(site.aside, outer_site->aside, name, fault) &&
           replace_with_site(plan, &inner, &site, fault);
}

/* Adds the steps that replace a folder's entries, using the working folders in `site`. Subfolders
 * that cannot move, such as mount points, get their contents replaced instead. */
static bool replace_with_site(struct restore_plan *plan, const struct plan_folder *folder,
                              const struct plan_site *site, struct fault *fault)
{
    struct exceptions exceptions = {.count = 0};
    struct plan_folder rest = *folder;
    rest.without = exceptions.without;
    if (!find_exceptions(plan, folder, &exceptions, fault) ||
        !replace_entries(plan, &rest, site, fault))
        return false;
    for (size_t i = 0; i < exceptions.count; i++)
        if (exceptions.is_entered[i] &&
            !replace_subfolder_entries(plan, folder, site, exceptions.without[i], fault))
            return false;
    return true;
}

/* Returns whether this is data/, and one atomic rename can exchange it with its replacement. That
 * is preferred: even a node that something else starts in the middle finds whole data then. */
static bool can_exchange(const struct restore_plan *plan, const struct plan_folder *folder)
{
    struct exceptions exceptions = {.count = 0};
    return folder->is_data && !plan->backup->apart &&
           find_exceptions(plan, folder, &exceptions, NULL) && exceptions.are_usual;
}

/* Copies the backup next to data/, and adds the step that exchanges both folders. Returns false if
 * that fails, as for lack of space. It removes a mark file in data/, which is from a backup that
 * someone has moved there by hand. */
static bool exchange_folder(struct restore_plan *plan, const struct plan_folder *folder)
{
    struct plan_site site;
    char mark[PATH_MAX];
    if (!choose_working_paths(plan, folder->store, true, &site, NULL) ||
        !disk_join_path(mark, folder->live, MARK_NAME, NULL) ||
        (unlink(mark) != 0 && errno != ENOENT) || !create_folder(plan, site.aside_part, NULL))
        return false;
    if (!copy_to_staging(plan, folder, site.aside_part, SAVING_NONE, NULL)) {
        (void)!marked_remove(AT_FDCWD, site.aside_part, NULL,
                             &(struct mark_owner){.data = plan->backup->data}, NULL);
        return false;
    }
    swap_add(&plan->swap, SWAP_EXCHANGE, site.aside_part, folder->live);
    return true;
}

bool plan_replace_folder(struct restore_plan *plan, const struct plan_folder *folder,
                         char aside[PATH_MAX], struct fault *fault)
{
    char own_store[PATH_MAX];
    struct plan_site site;
    if (can_exchange(plan, folder) && exchange_folder(plan, folder))
        return true;
    if ((!folder->store && !plan_open_store(folder->live, own_store, fault)) ||
        !plan_open_site(plan, folder->store ? folder->store : own_store, folder->is_data, &site,
                        fault))
        return false;
    if (aside)
        memcpy(aside, site.aside, PATH_MAX);
    return replace_with_site(plan, folder, &site, fault);
}

/* A kill can have interrupted the writing of the folder's mark. */
static void remove_drafts(int folder)
{
    DIR *LISTED list = disk_list(folder);
    for (const char *name; list && (name = disk_next(list)) != NULL;)
        if (strncmp(name, FILE_DRAFT, strlen(FILE_DRAFT)) == 0)
            (void)unlinkat(folder, name, 0);
}

bool plan_rename_folder(struct restore_plan *plan, const struct plan_folder *folder,
                        const char *aside, struct fault *fault)
{
    struct plan_site site;
    plan->only_renames = true;
    if (can_exchange(plan, folder)) {
        int OPENED live = disk_folder(folder->live, fault);
        int OPENED source = live < 0 ? -1 : disk_folder(folder->source, fault);
        (void)unlinkat(live, MARK_NAME, 0); /* as in exchange_folder() */
        remove_drafts(source);
        swap_add(&plan->swap, SWAP_EXCHANGE, folder->source, folder->live);
        return source >= 0 && marked_write(source, "snapshot", plan->backup->data, fault);
    }
    snprintf(site.staged, sizeof site.staged, "%s", folder->source);
    snprintf(site.aside, sizeof site.aside, "%s", aside);
    snprintf(site.aside_part, sizeof site.aside_part, "%s", aside);
    return folder_make(aside, fault) && replace_with_site(plan, folder, &site, fault);
}
