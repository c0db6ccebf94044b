/* Keeps a snapshot's folders, and swaps them with the node's (snapshot_store.h). */
#include "node/backup/snapshot_store.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/backup/copy.h"
#include "node/backup/folder.h"
#include "node/backup/kept_wal.h"
#include "node/backup/reserve.h"
#include "node/backup/restore_plan.h"
#include "node/backup/tree.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/home/upgrade_info.h"
#include "proto/base/text.h"

#define FOLDER ".stagger-snapshot"
#define ARRIVING ".old.new"
#define REPLACED ".old"
#define MOUNT "disk"               /* the name of such a site */
#define MADE_CONTRACTS "made-wasm" /* says that HOME/wasm was created for the snapshot */

static constexpr unsigned WASM_PLACE = 0; /* for place_name() */
static constexpr int LOCK_TRIES = 50;     /* the agent holds the lock while it removes a snapshot */
static constexpr useconds_t LOCK_AGAIN_US = 100'000;

static const char *const stage_names[SNAPSHOT_STAGE_COUNT] = {[SNAPSHOT_ARRIVING] = ".",
                                                              [SNAPSHOT_READY] = "ready",
                                                              [SNAPSHOT_LOADED] = "loaded",
                                                              [SNAPSHOT_RETURNED] = "returned"};

static const char *name_record(const char *home, const char *name, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%.4000s/" FOLDER "%s%.20s", home, *name ? "/" : "", name);
    return path;
}

static const char *name_side(const struct snapshot_site *site, const char *ending,
                             char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%.4040s/%.30s%.20s", site->folder, site->place.name, ending);
    return path;
}

enum snapshot_stage snapshot_read_stage(const char *home)
{
    char path[PATH_MAX];
    if (!disk_allows(name_record(home, "", path), F_OK))
        return SNAPSHOT_NONE;
    enum snapshot_stage stage = SNAPSHOT_RETURNED;
    while (stage > SNAPSHOT_NONE && !disk_allows(name_record(home, stage_names[stage], path), F_OK))
        stage--;
    return stage;
}

/* --- the sites --- */

/* Returns whether a site replaces all entries of this folder already. */
static bool is_covered(const struct snapshot_sites *sites, const char *path)
{
    for (size_t i = 0; i < sites->count; i++)
        if (!sites->list[i].place.only[0] && strcmp(sites->list[i].place.path, path) == 0)
            return true;
    return false;
}

/* Adds the site whose place the caller has written after the last one. `store` is where its folder
 * is, or NULL for TREE_STORE in the place. Outside of the home, other nodes can have theirs there
 * too. */
static void add_site(const struct backup *backup, struct snapshot_sites *sites, const char *store)
{
    struct snapshot_site *site = &sites->list[sites->count];
    if (is_covered(sites, site->place.path))
        return;
    if (store && disk_same(store, backup->tree.home))
        (void)snprintf(site->folder, sizeof site->folder, "%.4000s/" FOLDER, store);
    else
        (void)snprintf(site->folder, sizeof site->folder, "%.4000s%s/" FOLDER "-%" PRIx64,
                       store ? store : site->place.path, store ? "" : "/" TREE_STORE,
                       (uint64_t)text_hash(backup->data));
    char arriving[PATH_MAX];
    (void)snprintf(site->arriving, sizeof site->arriving, "%s",
                   name_side(site, ARRIVING, arriving));
    sites->count++;
}

static void add_folder(const struct backup *backup, struct snapshot_sites *sites, const char *name,
                       const char *path, const char *store)
{
    struct place_outside *place = &sites->list[sites->count].place;
    *place = (struct place_outside){.name = name};
    (void)snprintf(place->path, sizeof place->path, "%s", path);
    add_site(backup, sites, store);
}

static void add_place(const struct backup *backup, struct snapshot_sites *sites, unsigned index)
{
    if (place_outside(backup->tree.home, backup->data, index, &sites->list[sites->count].place))
        add_site(backup, sites, nullptr);
}

/* Returns whether the path is one of the entries that a site replaces, or lies below one. */
static bool is_replaced_by(const struct snapshot_site *site, const char *path)
{
    const struct place_outside *place = &site->place;
    char name[NAME_MAX + 1];
    if (!place_is_within(path, place->path) || !path[strlen(place->path)])
        return false;
    const char *rest = path + strlen(place->path) + 1;
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(rest, "/"), rest);
    return !tree_is_foreign(name) &&
           tree_takes(nullptr, place->only[0] ? place->only : nullptr, name);
}

const struct snapshot_site *snapshot_find_site(const struct snapshot_sites *sites, const char *path)
{
    const struct snapshot_site *found = nullptr;
    for (const struct snapshot_site *site = sites->list; site < sites->list + sites->count; site++)
        if (is_replaced_by(site, path) &&
            (!found || strlen(site->place.path) > strlen(found->place.path)))
            found = site;
    return found;
}

/* Lists the sites as far as they can be reached. The links come first, since the WAL's setting can
 * name a part of a linked folder. Contracts outside of wasm/ are in no snapshot, and stay. */
static struct snapshot_sites *list_sites(const struct backup *backup)
{
    struct snapshot_sites *sites = calloc(1, sizeof *sites);
    char path[COSMOVISOR_PATH_MAX];
    assert(sites);
    backup_find_above(backup, path);
    add_folder(backup, sites, "data", backup->data, path);
    for (unsigned i = PLACES_OUTSIDE; i-- > 0;)
        if (i == WASM_PLACE || i >= PLACES_OF_CONTRACTS)
            add_place(backup, sites, i);
    FILE *STREAMED mounts = place_open_mounts();
    while (sites->count + 1 < SNAPSHOT_SITES_MAX && place_next_mount(mounts, path))
        if (snapshot_find_site(sites, path))
            add_folder(backup, sites, MOUNT, path, nullptr);
    return sites;
}

struct snapshot_sites *snapshot_find_sites(const struct backup *backup, struct fault *fault)
{
    if (!*backup->data) {
        (void)fault_set(
            fault,
            "%.200s/data: there is no such folder; make it, and put the latest " PLACE_STATE
            " there",
            backup->tree.home);
        return nullptr;
    }
    return places_check(backup->tree.home, backup->data, fault) ? list_sites(backup) : nullptr;
}

/* --- the removal --- */

/* Removes a site's folder, and the store around it if nothing else is in that. */
static bool remove_site(const struct snapshot_site *site, struct fault *fault)
{
    char store[PATH_MAX];
    if (!marked_remove(AT_FDCWD, site->folder, nullptr, &(struct mark_owner){.data = ""}, fault))
        return false;
    if (disk_join_path(store, site->place.path, TREE_STORE, nullptr))
        (void)rmdir(store);
    return true;
}

/* Removes all but the folder in the home, whose stage goes first: half of a snapshot is useless. */
static bool empty_folders(const struct backup *backup, uint64_t *freed_bytes, struct fault *fault)
{
    const char *home = backup->tree.home;
    char path[PATH_MAX];
    int OPENED record = disk_folder(name_record(home, "", path), fault);
    if (record < 0)
        return false;
    for (enum snapshot_stage stage = SNAPSHOT_READY; stage < SNAPSHOT_STAGE_COUNT; stage++)
        if (unlinkat(record, stage_names[stage], 0) == 0 && fsync(record) != 0)
            return disk_fault(path, fault);
    struct snapshot_sites *sites = list_sites(backup);
    bool good = true;
    for (const struct snapshot_site *site = sites->list; site < sites->list + sites->count; site++)
        *freed_bytes +=
            tree_freed_bytes(&(struct tree_part){.path = name_side(site, REPLACED, path)});
    for (const struct snapshot_site *site = sites->list; site < sites->list + sites->count; site++)
        if (!disk_same(site->folder, name_record(home, "", path)))
            good = remove_site(site, fault) && good;
    free(sites);
    if (faccessat(record, MADE_CONTRACTS, F_OK, 0) == 0 &&
        disk_join_path(path, home, place_name(WASM_PLACE), nullptr))
        (void)rmdir(path);
    DIR *LISTED list = disk_list(record);
    for (const char *name; good && (name = disk_next(list)) != nullptr;)
        good = marked_remove(AT_FDCWD, name_record(home, "", path), name,
                             &(struct mark_owner){.data = ""}, fault);
    return good;
}

bool snapshot_remove(const struct backup *backup, uint64_t *freed_bytes, struct fault *fault)
{
    char path[PATH_MAX];
    return empty_folders(backup, freed_bytes, fault) &&
           (rmdir(name_record(backup->tree.home, "", path)) == 0 || disk_fault(path, fault));
}

/* --- the arrival --- */

int snapshot_lock(const char *home)
{
    char path[PATH_MAX], held[32];
    int folder = disk_open_real_folder(AT_FDCWD, name_record(home, "", path));
    (void)snprintf(held, sizeof held, "/proc/self/fd/%d", folder);
    /* Its last holder can have removed the folder in the meantime. */
    if (folder >= 0 && flock(folder, LOCK_EX | LOCK_NB) == 0 && disk_same(path, held))
        return folder;
    disk_close(&folder);
    return -1;
}

/* Creates a folder for the owner of the node's data, unless it exists. */
static bool make_folder(const struct backup *backup, const char *path, struct fault *fault)
{
    if (mkdir(path, S_IRWXU) != 0)
        return errno == EEXIST || disk_fault(path, fault);
    int OPENED made = disk_open_real_folder(AT_FDCWD, path);
    int OPENED data = disk_folder(backup->data, fault);
    return file_give(made, data) || disk_fault(path, fault);
}

static bool make_site(const struct backup *backup, const struct snapshot_site *site,
                      struct fault *fault)
{
    char store[PATH_MAX];
    const bool has_store = place_is_within(site->folder, site->place.path);
    return (!has_store || plan_open_store(site->place.path, store, fault)) &&
           make_folder(backup, site->folder, fault) && make_folder(backup, site->arriving, fault);
}

/* Returns the lock of a folder in the home that holds nothing which is still needed. */
static int lock_unused_folder(const struct backup *backup, struct fault *fault)
{
    const char *home = backup->tree.home;
    char path[PATH_MAX];
    int lock = -1;
    for (int i = 0; lock < 0 && i < LOCK_TRIES; i++) {
        if (i > 0)
            (void)usleep(LOCK_AGAIN_US);
        if (!make_folder(backup, name_record(home, "", path), fault))
            return -1;
        lock = snapshot_lock(home);
    }
    if (lock >= 0 && snapshot_read_stage(home) != SNAPSHOT_LOADED && !swap_is_pending(home))
        return lock;
    (void)fault_set(fault, lock < 0 ? "a different snapshot is being fetched or removed; try again "
                                      "when that is done"
                                    : "an earlier snapshot or restore is not finished");
    disk_close(&lock);
    return -1;
}

int snapshot_begin(const struct backup *backup, const struct snapshot_sites *sites,
                   struct fault *fault)
{
    uint64_t freed_bytes = 0;
    int lock = lock_unused_folder(backup, fault);
    bool good = lock >= 0 && empty_folders(backup, &freed_bytes, fault);
    for (size_t i = 0; good && i < sites->count; i++)
        good = make_site(backup, &sites->list[i], fault);
    if (good || lock < 0)
        return lock;
    (void)!snapshot_remove(backup, &freed_bytes, nullptr);
    disk_close(&lock);
    return -1;
}

static bool write_record(const struct backup *backup, const char *name, struct fault *fault)
{
    char path[PATH_MAX];
    int OPENED folder = disk_folder(name_record(backup->tree.home, "", path), fault);
    return folder >= 0 && file_put(folder, name, "", 0, true, fault) == FILE_PUT;
}

bool snapshot_add_contracts(const struct backup *backup, struct snapshot_sites *sites,
                            struct fault *fault)
{
    const size_t before = sites->count;
    if (!write_record(backup, MADE_CONTRACTS, fault) ||
        !place_create(backup->tree.home, WASM_PLACE, fault))
        return false;
    add_place(backup, sites, WASM_PLACE);
    return sites->count == before || make_site(backup, &sites->list[before], fault);
}

bool snapshot_finish(const struct backup *backup, const struct snapshot_sites *sites,
                     struct fault *fault)
{
    for (size_t i = 0; i < sites->count; i++) {
        int OPENED folder = disk_folder(sites->list[i].arriving, fault);
        if (folder < 0 || syncfs(folder) != 0)
            return disk_fault(sites->list[i].arriving, fault);
    }
    return write_record(backup, stage_names[SNAPSHOT_READY], fault);
}

/* --- the swap --- */

static bool pass_over_mark(void *owner, const char *path)
{
    (void)owner;
    return strcmp(path, MARK_NAME) == 0;
}

bool snapshot_has_files(const char *folder)
{
    return !tree_visit_paths(&(struct tree_part){.path = folder}, pass_over_mark, nullptr);
}

/* Notes what no swap moves: the signing state, the key, the links in data/, and each site within a
 * different one. */
static void keep_fixed_entries(struct restore_plan *plan, const struct snapshot_sites *sites)
{
    char path[PATH_MAX], target[PATH_MAX];
    plan_find_fixed_files(plan);
    for (const char *const *name = place_links; *name; name++)
        if (disk_join_path(path, plan->backup->data, *name, nullptr) &&
            disk_link(AT_FDCWD, path, target, sizeof target))
            plan_keep_entry(plan, path);
    for (size_t i = 1; i < sites->count; i++)
        if (strcmp(sites->list[i].place.name, MOUNT) != 0) /* the plan finds those by itself */
            plan_keep_entry(plan, sites->list[i].place.path);
}

/* Adds the steps for one site. One that has come into use since the download, or that an
 * interrupted load has never reached, has nothing to swap. */
static bool plan_site(struct restore_plan *plan, const struct snapshot_site *site,
                      enum snapshot_stage next, struct fault *fault)
{
    static const char *const without[] = {MARK_NAME, nullptr};
    const bool returns = next == SNAPSHOT_RETURNED;
    const bool is_data = strcmp(site->place.path, plan->backup->data) == 0;
    char source[PATH_MAX], aside[PATH_MAX];
    const struct plan_folder folder = {.live = site->place.path,
                                       .source =
                                           name_side(site, returns ? REPLACED : ARRIVING, source),
                                       .without = is_data ? backup_left_out : without,
                                       .only = site->place.only[0] ? site->place.only : nullptr,
                                       .is_data = is_data};
    if (!disk_allows(source, F_OK) ||
        (returns && snapshot_has_files(site->arriving) && !snapshot_has_files(source)))
        return true;
    return plan_rename_folder(plan, &folder, name_side(site, returns ? "" : REPLACED, aside),
                              fault);
}

/* Gives the snapshot's data/ the mode of the node's, and copies of the node's own plans. The node
 * writes those in place, so the replaced data must keep theirs. */
static bool adapt_to_node(const struct backup *backup, const struct snapshot_site *site,
                          struct fault *fault)
{
    static const char *const plans[] = {UPGRADE_INFO_FILE, UPGRADE_INFO_BATCH_FILE};
    struct stat about;
    bool has_changed = false;
    int OPENED data = disk_folder(backup->data, fault);
    int OPENED arriving = data < 0 ? -1 : disk_folder(site->arriving, fault);
    bool good = arriving >= 0;
    for (size_t i = 0; good && i < sizeof plans / sizeof *plans; i++) {
        (void)unlinkat(arriving, plans[i], 0);
        good = tree_copy_file(data, arriving, plans[i], fault);
    }
    if (good && fstat(data, &about) == 0)
        (void)!copy_rights(arriving, &about, &has_changed);
    return good;
}

/* Moves from the stage before `next` to that one, with all sites, as one change. */
static bool swap_sites(const struct backup *backup, enum snapshot_stage next, struct fault *fault)
{
    const char *home = backup->tree.home;
    char before[PATH_MAX], after[PATH_MAX];
    int OPENED lock = backup_lock(backup, fault);
    struct snapshot_sites *sites = lock < 0 ? nullptr : snapshot_find_sites(backup, fault);
    if (!sites)
        return false;
    struct restore_plan *plan = calloc(1, sizeof *plan);
    assert(plan);
    plan->backup = backup;
    plan->swap = (struct swap){.home = home, .data = backup->data};
    name_record(home, "", plan->source);
    keep_fixed_entries(plan, sites);
    swap_add(&plan->swap, SWAP_OPEN, name_record(home, stage_names[next - 1], before),
             name_record(home, stage_names[next], after));
    bool good = next != SNAPSHOT_LOADED || adapt_to_node(backup, sites->list, fault);
    for (size_t i = 0; good && i < sites->count; i++)
        good = plan_site(plan, &sites->list[i], next, fault);
    good = good && backup_is_still_down(backup, fault) && swap_commit(&plan->swap, fault);
    swap_cancel(&plan->swap);
    free(plan);
    free(sites);
    return good;
}

bool snapshot_load(const struct backup *backup, struct fault *fault)
{
    if (!restore_settle(backup, false, fault))
        return false;
    const enum snapshot_stage stage = snapshot_read_stage(backup->tree.home);
    if (stage != SNAPSHOT_READY)
        return stage == SNAPSHOT_LOADED || fault_set(fault, "its files are no longer there");
    backup_reserve_room(backup); /* the node might fill the disk in its trial */
    return swap_sites(backup, SNAPSHOT_LOADED, fault);
}

bool snapshot_return(const struct backup *backup, bool keeps_wal, struct fault *fault)
{
    backup_release_room(backup);
    if (!restore_settle(backup, false, fault))
        return false;
    if (snapshot_read_stage(backup->tree.home) != SNAPSHOT_LOADED)
        return true;
    if (keeps_wal)
        kept_wal_save(backup, backup->node.height);
    return swap_sites(backup, SNAPSHOT_RETURNED, fault);
}
