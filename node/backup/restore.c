#include "node/backup/restore.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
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
#include "node/backup/reserve.h"
#include "node/backup/config_copy.h"
#include "node/backup/copy.h"
#include "node/home/places.h"
#include "node/backup/kept_wal.h"
#include "node/backup/restore_earlier.h"
#include "node/backup/restore_plan.h"
#include "node/backup/tree.h"
#include "node/backup/tree_compare.h"
#include "node/backup/version_copy.h"

#define LONG_PATH (PATH_MAX + 2 * NAME_MAX)

/* Returns an empty list of file changes (swap.h) for this node. */
static struct swap make_empty_swap(const struct backup *backup)
{
    return (struct swap){.home = backup->tree.home,
                         .data = backup->data,
                         .progress = backup->progress,
                         .owner = backup->owner};
}

/* --- the data --- */

/* Prepares the backup's data/ and the state outside of it next to the node's, and adds the steps
 * that put them in place. If files will move out of the backup for lack of space, it also adds the
 * steps that remove the rest of it. */
static bool plan_data(struct restore_plan *plan, struct fault *fault)
{
    const struct backup *backup = plan->backup;
    char above[COSMOVISOR_PATH_MAX], retired[PATH_MAX + sizeof BACKUP_PART];
    const struct plan_folder data = {.live = backup->data,
                                     .source = plan->source,
                                     .without = backup_left_out,
                                     .store = backup->apart ? NULL : above,
                                     .is_data = true};
    backup_find_above(backup, above);
    backup_remove_parts(backup, above, true);
    memcpy(plan->result->replaced, plan->replaced, sizeof plan->replaced);
    if (!plan_replace_folder(plan, &data, NULL, fault) || !plan_replace_places(plan, fault))
        return false;
    if (plan->result->is_used_up) {
        snprintf(retired, sizeof retired, "%s" BACKUP_PART, plan->source);
        swap_add(&plan->swap, SWAP_RETIRE, plan->source, retired);
        swap_add(&plan->swap, SWAP_DROP, retired, "");
    }
    return true;
}

/* --- the settings --- */

struct settings_plan {
    struct restore_plan *plan;
    char config[PATH_MAX];
    struct plan_site site; /* opened for the first file that changes */
};

/* Writes `text` as the file `name` in the staging folder, with the owner and mode of `live`, the
 * file that it will replace. */
static bool stage_settings_file(const struct settings_plan *work, const char *name,
                                const char *text, const char *live, struct fault *fault)
{
    struct stat about;
    bool changed = false;
    int OPENED staged = disk_folder(work->site.staged, fault);
    if (staged < 0 || file_put(staged, name, text, strlen(text), true, fault) != FILE_PUT)
        return false;
    int OPENED file = openat(staged, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    return stat(live, &about) != 0 || (file >= 0 && copy_rights(file, &about, &changed)) ||
           disk_fault(name, fault);
}

/* Adds the steps that replace one settings file, and describes the change in the result. `present`
 * is NULL for a file that is missing now, and `restored` for one that the previous version did not
 * have. A file is never missing in between, because a node that is started then would write a new
 * one, without its remote signer. */
static bool replace_settings_file(struct settings_plan *work, const char *name, const char *present,
                                  const char *restored, struct fault *fault)
{
    char store[PATH_MAX], live[LONG_PATH], other[LONG_PATH];
    char *summary = work->plan->result->settings;
    if (!*work->site.aside && (!plan_open_store(work->config, store, fault) ||
                               !plan_open_site(work->plan, store, false, &work->site, fault)))
        return false;
    snprintf(summary + strlen(summary), FAULT_MAX - strlen(summary),
             "%s%.60s:", *summary ? "; " : "", name);
    config_describe_change(present ? present : "", restored ? restored : "", summary,
                           FAULT_MAX / 2);
    if (config_brings_signer_back(present, restored))
        snprintf(summary + strlen(summary), FAULT_MAX - strlen(summary),
                 "; the node needs its remote signer again, unless you empty that address");
    snprintf(live, sizeof live, "%s/%s", work->config, name);
    snprintf(other, sizeof other, "%s/%s", work->site.aside, name);
    if (present)
        swap_add(&work->plan->swap, restored ? SWAP_SHARE : SWAP_OUT, live, other);
    snprintf(other, sizeof other, "%s/%s", work->site.staged, name);
    if (restored)
        swap_add(&work->plan->swap, SWAP_IN, other, live);
    return !restored || stage_settings_file(work, name, restored, live, fault);
}

/* Goes through the settings files in the folder `listed`. If that is `saved_in`, it adds the steps
 * that restore those which differ. If it is the node's config/, it adds the steps that remove those
 * which were not saved, except for config.toml and app.toml. */
static bool plan_settings_files(struct settings_plan *work, const char *saved_in,
                                const char *listed, struct fault *fault)
{
    DIR *LISTED list = opendir(listed);
    bool good = true;
    for (const char *name; good && (name = disk_next(list)) != NULL;) {
        if (!config_is_settings_file(name) || config_is_unreadable(work->config, name))
            continue;
        char *saved = config_read(saved_in, name), *present = config_read(work->config, name);
        char *restored = NULL;
        if (saved)
            restored = config_merge(work->plan->backup->tree.home, name, saved,
                                    present ? present : "", work->plan->request->is_rollback);
        bool differs = listed == saved_in ? restored && (!present || strcmp(present, restored) != 0)
                                          : present && !saved && !config_has_preserved_keys(name);
        good = !differs || replace_settings_file(work, name, present, restored, fault);
        free(saved);
        free(present);
        free(restored);
    }
    return good;
}

/* Sets plan->settings to the folder with the settings to restore, or to "". Fails if the backup's
 * were requested and it has none. */
static bool find_settings(struct restore_plan *plan, struct fault *fault)
{
    const struct restore_request *request = plan->request;
    if (request->takes_backup_settings)
        snprintf(plan->settings, sizeof plan->settings, "%s/" BACKUP_SETTINGS, plan->source);
    else if (request->settings)
        snprintf(plan->settings, sizeof plan->settings, "%s", request->settings);
    if (access(plan->settings, F_OK) != 0)
        plan->settings[0] = '\0';
    return *plan->settings || !request->takes_backup_settings ||
           fault_set(fault, "%s has no settings; leave out --settings", request->name);
}

/* Adds the steps that restore the node's settings files, if there are saved ones. */
static bool plan_settings(struct restore_plan *plan, struct fault *fault)
{
    const char *saved_in = plan->settings;
    struct settings_plan work = {.plan = plan};
    char *summary = plan->result->settings;
    snprintf(work.config, sizeof work.config, "%s/config", plan->backup->tree.home);
    if (!*saved_in)
        return true;
    if (!plan_settings_files(&work, saved_in, saved_in, fault) ||
        !plan_settings_files(&work, saved_in, work.config, fault))
        return fault_within(fault, work.config);
    if (*summary)
        snprintf(summary + strlen(summary), FAULT_MAX - strlen(summary),
                 "; the replaced files are in %s",
                 work.site.aside + strlen(plan->backup->tree.home) + 1);
    return true;
}

/* --- the version --- */

/* Writes the path of the saved files of a version: the agent's copy (version_copy.h) in a rollback,
 * else those in the backup. Returns false if there are none. */
static bool find_version_files(const struct restore_plan *plan, const char *version,
                               char path[LONG_PATH])
{
    if (plan->request->is_rollback && version_copy_find(&plan->backup->tree, version, path))
        return true;
    snprintf(path, LONG_PATH, "%s/" BACKUP_VERSION, plan->source);
    return *plan->source && access(path, F_OK) == 0;
}

/* Adds the steps that restore the files of a version's folder in cosmovisor's tree, if they differ
 * from the saved ones. Without saved files, it only checks that the binary exists. */
static bool plan_version_folder(struct restore_plan *plan, const char *version, const char *store,
                                struct fault *fault)
{
    static const char *const without[] = {MARK_NAME, "upgrade-info.json", NULL};
    const struct cosmovisor *tree = &plan->backup->tree;
    char source[LONG_PATH], named[COSMOVISOR_PATH_MAX], live[PATH_MAX], aside[PATH_MAX];
    if (!find_version_files(plan, version, source) || !version_find_folder(tree, version, named))
        return cosmovisor_binary(tree, version, named, fault);
    if (tree_equals(&(struct tree_part){named, without, NULL}, source))
        return true;
    if (!folder_make(named, fault))
        return false;
    if (!realpath(named, live))
        return disk_fault(named, fault);
    const struct plan_folder folder = {.live = live,
                                       .source = source,
                                       .without = without,
                                       .store = place_is_same_mount(live, store) ? store : NULL,
                                       .is_version = true};
    if (!plan_replace_folder(plan, &folder, aside, fault))
        return false;
    snprintf(plan->result->folder, FAULT_MAX,
             "the files of %.60s are as they were, and the replaced ones are in %.250s", version,
             aside);
    return true;
}

/* Creates a link to `version` below the working folder `store`, and adds the step that moves it to
 * cosmovisor/current. */
static bool plan_current_link(struct restore_plan *plan, const char *version, const char *store,
                              struct fault *fault)
{
    const struct cosmovisor *tree = &plan->backup->tree;
    char text[COSMOVISOR_PATH_MAX], folder[LONG_PATH], staged[LONG_PATH + 16], live[PATH_MAX];
    struct stat about;
    if (!cosmovisor_link_text(tree, version, text, fault))
        return false;
    snprintf(folder, sizeof folder, "%s/%s.link" BACKUP_PART, store, plan->replaced);
    snprintf(staged, sizeof staged, "%s/current", folder);
    snprintf(live, sizeof live, "%s/cosmovisor/current", tree->home);
    int OPENED made = swap_create_folder(&plan->swap, folder, BACKUP_GIVEN_UP, fault);
    if (made < 0)
        return false;
    if (symlinkat(text, made, "current") != 0 || fstat(made, &about) != 0 ||
        (geteuid() == 0 && lchown(staged, about.st_uid, about.st_gid) != 0) || fsync(made) != 0)
        return disk_fault(staged, fault);
    swap_add(&plan->swap, SWAP_LINK, staged, live);
    return true;
}

/* Adds the steps that restore the version's folder and make it current. */
static bool plan_version(struct restore_plan *plan, struct fault *fault)
{
    const struct cosmovisor *tree = &plan->backup->tree;
    const char *version = plan->result->version;
    char root[PATH_MAX], store[PATH_MAX], current[RUNTIME_TARGET_MAX];
    if (!*version)
        return true;
    bool is_current = cosmovisor_is_led(tree) && cosmovisor_current(tree, current, NULL) &&
                      strcmp(current, version) == 0;
    snprintf(root, sizeof root, "%s/cosmovisor", tree->home);
    if (!plan_open_store(root, store, fault)) /* a tree that cannot be changed might be right */
        return is_current && cosmovisor_binary(tree, version, root, fault);
    return plan_version_folder(plan, version, store, fault) &&
           (is_current || plan_current_link(plan, version, store, fault));
}

/* --- the whole restore --- */

/* Returns whether the home above `other_data` has `name`, and this node's home lacks it or has a
 * file of a different size there. */
static bool differs_from_other_home(const char *home, const char *other_data, const char *name)
{
    char own_path[COSMOVISOR_PATH_MAX], other_path[COSMOVISOR_PATH_MAX];
    struct stat own, other;
    snprintf(own_path, sizeof own_path, "%.3900s/%.50s", home, name);
    snprintf(other_path, sizeof other_path, "%.3900s/../%.50s", other_data, name);
    return *other_data && stat(other_path, &other) == 0 &&
           (stat(own_path, &own) != 0 || (S_ISREG(other.st_mode) && own.st_size != other.st_size));
}

/* Returns whether the backup has come with a copy of a whole home: it lies in this node's own, and
 * neither the genesis nor the contracts tell that from the original. */
static bool is_in_copied_home(const struct restore_plan *plan, const struct mark *mark)
{
    const char *home = plan->backup->tree.home;
    char parent[COSMOVISOR_PATH_MAX];
    snprintf(parent, sizeof parent, "%.4000s/..", plan->source);
    return disk_same(parent, home) &&
           !differs_from_other_home(home, mark->data, "config/genesis.json") &&
           !differs_from_other_home(home, mark->data, "wasm");
}

/* Sets plan->source to the requested backup, checks that this node can restore it, and records the
 * version with which it was made. A different node's backup needs --force. */
static bool select_backup(struct restore_plan *plan, struct fault *fault)
{
    const struct backup *backup = plan->backup;
    const struct restore_request *request = plan->request;
    struct mark mark;
    if (!backup_name_check(request->name, fault))
        return false;
    if (!*backup->data)
        return fault_set(
            fault,
            "%.200s/data: there is no such folder; make it, and put the latest " PLACE_STATE
            " there",
            backup->tree.home);
    if (!backup_find(backup, request->name, plan->source, fault) ||
        (!request->settings && !request->takes_backup_settings &&
         !places_are_reachable(backup->tree.home, fault)))
        return false;
    plan->is_marked = marked_read(AT_FDCWD, plan->source, &mark);
    plan->is_foreign = backup_belongs_to_other_node(backup, AT_FDCWD, plan->source);
    if (plan->is_foreign && !request->is_forced && !is_in_copied_home(plan, &mark))
        return fault_set(fault,
                         "%s is a backup of a different node, whose data are %.150s; --force "
                         "restores it all the same",
                         request->name, *mark.data ? mark.data : "another user's");
    plan->result->has_other_genesis = backup_facts_are_of_other_genesis(backup, plan->source);
    snprintf(plan->result->version, sizeof plan->result->version, "%s",
             backup->plain ? "" : mark.label);
    return true;
}

/* Notes in the result where the present consensus WAL will be after the restore, and passes that
 * path to the request's announce_wal(), if it has one. */
static void announce_wal(const struct restore_plan *plan)
{
    if (!plan->request->name)
        return;
    plan_find_replaced_wal(plan, plan->result->replaced_wal);
    if (plan->request->announce_wal)
        plan->request->announce_wal(plan->result->replaced_wal);
}

/* Frees the reserved disk space, prepares the replacement of version, settings and data, and
 * collects the steps that put it in place. Finally checks that the node is still down, and that no
 * one has removed the backup: files that vanish during a copy are not noticed. */
static bool build_plan(struct restore_plan *plan, struct fault *fault)
{
    const struct restore_request *request = plan->request;
    if (request->version)
        snprintf(plan->result->version, sizeof plan->result->version, "%s", request->version);
    backup_name_replaced(plan->backup, request->name ? request->name : "", plan->replaced);
    plan_find_fixed_files(plan);
    backup_release_room(plan->backup);
    if (request->name && !plan_find_places(plan, fault))
        return false;
    for (size_t i = 0; i < plan->place_count; i++)
        backup_release_room_in(plan->places[i].path);
    announce_wal(plan);
    return plan_version(plan, fault) && plan_settings(plan, fault) &&
           (!request->name || plan_data(plan, fault)) && plan_check_room(plan, fault) &&
           (!request->name || access(plan->source, F_OK) == 0 || disk_fault(plan->source, fault)) &&
           backup_is_still_down(plan->backup, fault);
}

/* Finishes or drops an interrupted restore, whether of this release of stagger or of an earlier
 * one. `is_urgent` is as in swap_settle(). */
static bool settle_earlier_change(const struct backup *backup, struct swap *swap, bool is_urgent,
                                  struct fault *fault)
{
    return (!swap_has_record(backup->tree.home) || swap_settle(swap, is_urgent, fault)) &&
           restore_earlier_finish(backup, swap, fault);
}

/* Finishes an interrupted restore, then prepares and carries out this one, unless the former has
 * used up the requested backup. A restore by hand replaces one that cannot be finished, since a
 * person has decided so. */
static bool restore_with_plan(struct restore_plan *plan, struct fault *fault)
{
    const struct restore_request *request = plan->request;
    struct swap earlier = make_empty_swap(plan->backup);
    bool is_settled = settle_earlier_change(plan->backup, &earlier, false, fault);
    if (!is_settled && (request->is_rollback || !request->name))
        return false;
    if (is_settled && request->name && *request->name &&
        strcmp(earlier.used_up, request->name) == 0) {
        plan->result->is_used_up = plan->result->was_interrupted = true;
        return true;
    }
    if ((request->name && !select_backup(plan, fault)) || !find_settings(plan, fault))
        return false;
    int OPENED in_use = request->name ? backup_open_in_use(AT_FDCWD, plan->source, fault) : -1;
    if ((request->name && in_use < 0) ||
        (!is_settled && !swap_supersede(&earlier, plan->source, fault)))
        return false;
    return build_plan(plan, fault) && swap_commit(&plan->swap, fault);
}

bool restore_run(const struct backup *backup, const struct restore_request *request,
                 struct restore_result *result, struct fault *fault)
{
    *result = (struct restore_result){.is_used_up = false};
    int OPENED lock = backup_lock(backup, fault);
    if (lock < 0)
        return false;
    struct restore_plan *plan = calloc(1, sizeof *plan);
    assert(plan);
    plan->backup = backup;
    plan->request = request;
    plan->result = result;
    plan->swap = make_empty_swap(backup);
    bool good = restore_with_plan(plan, fault);
    swap_cancel(&plan->swap);
    free(plan);
    if (good && !request->is_rollback) /* the validators might be resetting their signing states */
        kept_wal_forget(backup);
    return good;
}

bool restore_settle(const struct backup *backup, bool is_urgent, struct fault *fault)
{
    struct swap swap = make_empty_swap(backup);
    if (!swap_has_record(backup->tree.home) && !restore_earlier_is_unfinished(backup))
        return true;
    int OPENED lock = backup_lock(backup, fault);
    return lock >= 0 && settle_earlier_change(backup, &swap, is_urgent, fault);
}

/* A restore that is still at work has the lock. */
bool restore_abandon(const struct backup *backup, struct fault *fault)
{
    struct swap swap = make_empty_swap(backup);
    int OPENED lock = backup_lock_home(backup, fault);
    return lock >= 0 && swap_abandon(&swap, fault);
}
