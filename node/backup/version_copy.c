#include "node/backup/version_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/marked.h"
#include "node/backup/fingerprint.h"
#include "node/home/upgrade_info.h"
#include "node/backup/linked_program.h"
#include "node/backup/tree.h"
#include "node/backup/tree_compare.h"

#define COPY "running"
#define COPY_PART COPY ".part"
#define COPY_OLD COPY ".old"
#define TRIAL_COPY "on-trial"
#define FILES "folder"

const char *const version_left_out[] = {UPGRADE_INFO_FILE, NULL};

bool version_find_folder(const struct cosmovisor *tree, const char *version,
                         char path[COSMOVISOR_PATH_MAX])
{
    char folder[COSMOVISOR_FOLDER_MAX];
    if (!cosmovisor_folder_as_named(tree, version, folder))
        return false;
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/cosmovisor/%s", tree->home, folder);
    return true;
}

/* Writes the path of the files in the copy `name`, and returns whether it is one of this
 * version. */
static bool find_copy(const struct cosmovisor *tree, const char *name, const char *version,
                      char path[COSMOVISOR_PATH_MAX])
{
    struct mark mark;
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/cosmovisor/" TREE_STORE "/%s", tree->home, name);
    bool found = marked_read(AT_FDCWD, path, &mark) && *version && strcmp(mark.label, version) == 0;
    snprintf(path, COSMOVISOR_PATH_MAX, "%s/cosmovisor/" TREE_STORE "/%s/" FILES, tree->home, name);
    return found;
}

bool version_copy_find(const struct cosmovisor *tree, const char *version,
                       char path[COSMOVISOR_PATH_MAX])
{
    return find_copy(tree, COPY, version, path);
}

/* Returns whether a version's folder differs from the files in `copy`. */
static bool differs_from_copy(const struct cosmovisor *tree, const char *version, const char *copy)
{
    char folder[COSMOVISOR_PATH_MAX];
    return version_find_folder(tree, version, folder) &&
           tree_fingerprint(&(struct tree_part){copy, version_left_out, NULL}) !=
               tree_fingerprint_version(&(struct tree_part){folder, version_left_out, NULL});
}

bool version_is_patched(const struct cosmovisor *tree, const char *version)
{
    char copy[COSMOVISOR_PATH_MAX];
    return version_copy_find(tree, version, copy) && differs_from_copy(tree, version, copy);
}

/* The lock file is written at each start of the node. */
static struct timespec read_start_time(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    struct stat lock;
    snprintf(path, sizeof path, "%s/stagger.pid", tree->home);
    return stat(path, &lock) == 0 ? lock.st_mtim : (struct timespec){0};
}

int64_t version_read_start_ms(const struct cosmovisor *tree)
{
    const struct timespec start = read_start_time(tree);
    return (int64_t)start.tv_sec * 1000 + start.tv_nsec / 1000000;
}

bool version_has_run(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    const struct timespec start = read_start_time(tree);
    if (start.tv_sec == 0 || start.tv_sec > time(NULL))
        return false;
    snprintf(path, sizeof path, "%s/cosmovisor/current", tree->home);
    return !tree_has_version_changed_since(&(struct tree_part){path, version_left_out, NULL},
                                           start);
}

/* Copies a version's folder into the subfolder FILES of the open folder `part`. */
static bool copy_files(const struct backup *backup, const char *folder, int part,
                       struct fault *fault)
{
    if (mkdirat(part, FILES, S_IRWXU) != 0)
        return disk_fault(FILES, fault);
    int OPENED from = disk_folder(folder, fault);
    int OPENED to = from < 0 ? -1 : disk_folder_at(part, FILES, fault);
    const struct tree_copy copy = {.from = from,
                                   .to = to,
                                   .without = version_left_out,
                                   .progress = backup->progress,
                                   .owner = backup->owner,
                                   .is_exact = true};
    return to >= 0 && tree_copy(&copy, fault) &&
           linked_program_save(&(struct tree_part){folder, version_left_out, NULL}, to, fault) &&
           (fsync(part) == 0 || disk_fault(FILES, fault));
}

/* Copies the current version's folder to running.part in the open folder `store`. Fails if the
 * folder changes in the meantime, since it is not the running version then. */
static bool build_copy(const struct backup *backup, int store, const char *root,
                       struct fault *fault)
{
    char version[RUNTIME_TARGET_MAX], folder[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_current(&backup->tree, version, fault) ||
        !version_find_folder(&backup->tree, version, folder))
        return false;
    const struct tree_part source = {folder, version_left_out, NULL};
    uint64_t before = tree_fingerprint_version(&source);
    int OPENED part = marked_create(store, COPY_PART, version, root, fault);
    return part >= 0 && copy_files(backup, folder, part, fault) &&
           (tree_fingerprint_version(&source) == before ||
            fault_set(fault, "%.250s has changed while it was copied", folder));
}

bool version_needs_trial_copy(const struct cosmovisor *tree, const char *version)
{
    char copy[COSMOVISOR_PATH_MAX];
    return !version_copy_find(tree, version, copy) &&
           (!find_copy(tree, TRIAL_COPY, version, copy) ||
            differs_from_copy(tree, version, copy)) &&
           version_has_run(tree);
}

/* Renames the copy `from` in the open folder `store` to `to`. What was there becomes
 * running.old. */
static bool replace_copy(int store, const char *from, const char *to, struct fault *fault)
{
    return ((renameat(store, to, store, COPY_OLD) == 0 || errno == ENOENT) &&
            renameat(store, from, store, to) == 0 && fsync(store) == 0) ||
           disk_fault(to, fault);
}

/* Returns whether the current version has no copy but the one that was made during its trial. */
static bool has_only_trial_copy(const struct cosmovisor *tree)
{
    char version[RUNTIME_TARGET_MAX], path[COSMOVISOR_PATH_MAX];
    return cosmovisor_current(tree, version, NULL) && !version_copy_find(tree, version, path) &&
           find_copy(tree, TRIAL_COPY, version, path);
}

/* Replaces the copy `name` with the copy from the trial if `takes_trial_copy` is set, and otherwise
 * with a new one. */
static bool save_copy(const struct backup *backup, const char *name, bool takes_trial_copy,
                      struct fault *fault)
{
    char root[COSMOVISOR_PATH_MAX];
    snprintf(root, sizeof root, "%s/cosmovisor", backup->tree.home);

    int OPENED tree = disk_folder(root, fault);
    int OPENED store = tree < 0 ? -1 : tree_open_store(tree, fault);
    if (store < 0 || !marked_remove(store, COPY_PART, NULL, &marked_duplicate, fault) ||
        !marked_remove(store, COPY_OLD, NULL, &marked_duplicate, fault))
        return false;
    bool good = takes_trial_copy ? replace_copy(store, TRIAL_COPY, name, fault)
                                 : build_copy(backup, store, root, fault) &&
                                       replace_copy(store, COPY_PART, name, fault);
    (void)!marked_remove(store, good ? COPY_OLD : COPY_PART, NULL, &marked_duplicate, NULL);
    return good;
}

bool version_copy_make(const struct backup *backup, struct fault *fault)
{
    return save_copy(backup, COPY, has_only_trial_copy(&backup->tree), fault);
}

bool version_copy_make_for_trial(const struct backup *backup, struct fault *fault)
{
    return save_copy(backup, TRIAL_COPY, false, fault);
}

bool version_copy_make_if_missing(const struct cosmovisor *tree, int draft, struct fault *fault)
{
    char version[RUNTIME_TARGET_MAX], root[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_current(tree, version, NULL))
        return true;
    if (!version_needs_trial_copy(tree, version))
        return version_copy_find(tree, version, root) ||
               find_copy(tree, TRIAL_COPY, version, root) ||
               !cosmovisor_binary(tree, version, root, NULL) ||
               fault_set(
                   fault,
                   "the agent keeps one only of a version that its driver `process` has started");
    snprintf(root, sizeof root, "%s/cosmovisor", tree->home);
    int OPENED above = disk_folder(root, fault);
    int OPENED store = above < 0 ? -1 : tree_open_store(above, fault);
    if (store < 0 || !build_copy(&(struct backup){.tree = *tree}, draft, root, fault))
        return false;
    if (renameat(draft, COPY_PART, store, COPY) != 0) {
        version_copy_remove_for_trial(tree);
        if (renameat(draft, COPY_PART, store, TRIAL_COPY) != 0)
            return disk_fault(TRIAL_COPY, fault);
    }
    return fsync(store) == 0 || disk_fault(TREE_STORE, fault);
}

static void remove_copy(const struct cosmovisor *tree, const char *name)
{
    char copy[COSMOVISOR_PATH_MAX], old[COSMOVISOR_PATH_MAX];
    snprintf(copy, sizeof copy, "%s/cosmovisor/" TREE_STORE "/%s", tree->home, name);
    snprintf(old, sizeof old, "%s/cosmovisor/" TREE_STORE "/" COPY_OLD, tree->home);
    (void)rename(copy, old); /* so that a part of it never looks like a copy */
    version_copy_tidy(tree);
}

void version_copy_remove_for_trial(const struct cosmovisor *tree)
{
    remove_copy(tree, TRIAL_COPY);
}

void version_copy_remove_outdated(const struct cosmovisor *tree, const char *version)
{
    static const char *const names[] = {COPY, TRIAL_COPY};
    char copy[COSMOVISOR_PATH_MAX];
    version_copy_tidy(tree);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (find_copy(tree, names[i], version, copy) && differs_from_copy(tree, version, copy))
            remove_copy(tree, names[i]);
}

void version_copy_tidy(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/cosmovisor/" TREE_STORE "/" COPY_OLD, tree->home);
    if (access(path, F_OK) == 0)
        (void)!marked_remove(AT_FDCWD, path, NULL, &marked_duplicate, NULL);
}

/* Compares fingerprints, since the agent's loop cannot wait until whole binaries are read. */
static bool is_binary_of_version(const struct cosmovisor *tree, const char *binary,
                                 const char *version)
{
    char path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(tree, version, path, NULL))
        return false;
    const uint64_t fingerprint = fingerprint_read_file(binary);
    return disk_same(binary, path) ||
           (fingerprint != 0 && fingerprint == fingerprint_read_file(path));
}

void version_find_by_binary(const struct cosmovisor *tree, const char *binary,
                            char version[RUNTIME_TARGET_MAX])
{
    char upgrades[COSMOVISOR_PATH_MAX];
    snprintf(upgrades, sizeof upgrades, "%s/cosmovisor/upgrades", tree->home);
    DIR *LISTED list = opendir(upgrades);
    if (!is_binary_of_version(tree, binary, NULL))
        for (const char *folder = COSMOVISOR_GENESIS; folder; folder = disk_next(list))
            if (cosmovisor_decode_name(folder, version) &&
                is_binary_of_version(tree, binary, version))
                return;
    version[0] = '\0';
}
