#include "node/home/places.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <fcntl.h>
#include <mntent.h>

#include "node/base/node_options.h"
#include "proto/base/input.h"
#include "proto/base/json_file.h"
#include "proto/base/shown.h"
#include "node/base/marked.h"
#include "node/base/disk.h"
#include "node/base/file.h"

#define STATE_BYTES_MAX 65536
bool place_is_within(const char *path, const char *folder)
{
    size_t length = strlen(folder);
    return length > 0 && strncmp(path, folder, length) == 0 &&
           (path[length] == '/' || path[length] == '\0');
}

const char *place_home(const struct settings *settings)
{
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    return home ? home : getenv("DAEMON_HOME");
}

bool place_data(const char *home, char *data, size_t room, struct fault *fault)
{
    char path[PLACE_MAX], text[PATH_MAX];
    snprintf(path, sizeof path, "%s/data", home);
    ssize_t size = readlink(path, text, sizeof text - 1);
    while (size > 1 && text[size - 1] == '/')
        size--;
    if (size > 0)
        snprintf(path, sizeof path, "%s%s%.*s", *text == '/' ? "" : home, *text == '/' ? "" : "/",
                 (int)size, text);
    return (size_t)snprintf(data, room, "%s", path) < room ||
           fault_set(fault, "%s is too long", text_brief(path).text);
}

void place_next_to_data(const char *data, const char *ending, char *path, size_t room)
{
    const struct mark_owner owner = {.data = data};
    const char *name = strrchr(data, '/') ? strrchr(data, '/') + 1 : data;
    char hidden[PLACE_MAX];
    snprintf(hidden, sizeof hidden, "%.*s" MARK_NAME "-%s%s", (int)(name - data), data, name,
             ending);
    snprintf(path, room, "%s%s", data, ending);
    if (access(hidden, F_OK) == 0 || !marked_is_removable(AT_FDCWD, path, &owner))
        snprintf(path, room, "%s", hidden);
}

/* Resolves a path as CometBFT does, relative to the home. Returns false if it does not exist. */
static bool resolve_from_home(const char *home, const char *path, char out[PATH_MAX])
{
    char full[PATH_MAX + PLACE_MAX];
    bool absolute = *path == '/';
    snprintf(full, sizeof full, "%s%s%s", absolute ? "" : home, absolute ? "" : "/", path);
    return realpath(full, out) != NULL;
}

/* --- what lies outside of HOME/data --- */

static const char *const folders[] = {"wasm", "ibc_08-wasm_client_data", ".compute"};
static const char databases[] = "*.db";
const char *const place_links[] = {"application.db", "blockstore.db", "state.db",  "tx_index.db",
                                   "cs.wal",         "wasm",          "snapshots", NULL};
#define FOLDERS (sizeof folders / sizeof *folders)
#define DB_DIR FOLDERS
#define WAL_FILE (FOLDERS + 1)
#define USUAL_WAL "data/cs.wal/wal"
static const char *const linked[] = {"data-application.db", "data-blockstore.db", "data-state.db",
                                     "data-tx_index.db",    "data-cs.wal",        "data-wasm"};
#define LINKS (sizeof linked / sizeof *linked)
static_assert(FOLDERS == PLACES_OF_CONTRACTS, "they come first");
static_assert(FOLDERS + 2 + LINKS == PLACES_OUTSIDE, "and db_dir, and wal_file");

/* Sets out->path to the target of the link HOME/data/NAME, where out->name is "data-NAME". Returns
 * false unless it is outside of the data and differs from HOME/wasm, which is backed up
 * separately. */
static bool resolve_data_link(const char *home, const char *data, struct place_outside *out)
{
    char path[PLACE_MAX + 32], known[PATH_MAX];

    snprintf(path, sizeof path, "%.*s/%s", PLACE_MAX, data, out->name + strlen("data-"));
    return realpath(path, out->path) && !place_is_within(out->path, data) &&
           !(resolve_from_home(home, "wasm", known) && strcmp(out->path, known) == 0);
}

/* Sets the patterns in out->only so that only the WAL's files match: `file`, and `file` with a
 * number. */
static void set_wal_patterns(struct place_outside *out, const char *file)
{
    snprintf(out->wal[0], sizeof out->wal[0], "%.*s", NAME_MAX, file);
    snprintf(out->wal[1], sizeof out->wal[1], "%.*s.[0-9]*", NAME_MAX, file);
    out->only[0] = out->wal[0];
    out->only[1] = out->wal[1];
}

const char *place_name(unsigned index)
{
    if (index < FOLDERS)
        return folders[index];
    if (index == DB_DIR)
        return "db_dir";
    return index == WAL_FILE ? "wal_file" : linked[index - WAL_FILE - 1];
}

void place_set_path(struct place_outside *place, const char *path)
{
    const char *slash = strrchr(path, '/');
    snprintf(place->path, sizeof place->path, "%s", path);
    if (place->index == DB_DIR)
        place->only[0] = databases;
    if (place->index != WAL_FILE)
        return;
    set_wal_patterns(place, slash ? slash + 1 : path);
    if (!slash)
        snprintf(place->path, sizeof place->path, ".");
    else
        place->path[slash == path ? 1 : slash - path] = '\0';
}

bool place_outside(const char *home, const char *data, unsigned index, struct place_outside *out)
{
    char path[PLACE_MAX];
    *out = (struct place_outside){.index = index,
                                  .name = place_name(index),
                                  .has_contracts =
                                      index < FOLDERS || strstr(place_name(index), "wasm"),
                                  .is_setting = index == DB_DIR || index == WAL_FILE};
    if (index > WAL_FILE)
        return resolve_data_link(home, data, out);
    if (!out->is_setting)
        snprintf(path, sizeof path, "%s", out->name);
    else if (!node_options_find_value(home, out->name, path))
        return false;
    place_set_path(out, path);
    memcpy(path, out->path, sizeof path);
    return resolve_from_home(home, path, out->path) && !place_is_within(out->path, data);
}

/* Returns whether a path exists or would be created within the home or its data, which can be a
 * link. Any other missing path might be on a disk that is not mounted. */
static bool is_reachable(const char *home, const char *path)
{
    char above[PLACE_MAX], real[PATH_MAX], root[PATH_MAX];
    if (resolve_from_home(home, path, real))
        return true;
    snprintf(above, sizeof above, "%s", path);
    for (char *slash; (slash = strrchr(above, '/')) != NULL;) {
        *slash = '\0';
        if (resolve_from_home(home, *above ? above : "/", real))
            return (realpath(home, root) && place_is_within(real, root)) ||
                   (resolve_from_home(home, "data", root) && place_is_within(real, root));
    }
    return true;
}

/* Checks that the path in the node's setting `key`, if set, exists or would be created within the
 * home. */
static bool check_reachable(const char *home, const char *key, struct fault *fault)
{
    char path[PLACE_MAX];
    return !node_options_find_value(home, key, path) || is_reachable(home, path) ||
           fault_set(fault,
                     "%s is %.100s, which is not there: mount that disk, or correct "
                     "%.100s/config/config.toml",
                     key, text_brief(path).text, home);
}

bool places_are_reachable(const char *home, struct fault *fault)
{
    return check_reachable(home, place_name(DB_DIR), fault) &&
           check_reachable(home, place_name(WAL_FILE), fault);
}

bool place_create(const char *home, unsigned index, struct fault *fault)
{
    struct place_outside place = {.index = index};
    char value[PLACE_MAX], path[PATH_MAX + PLACE_MAX];
    assert(index <= WAL_FILE);
    if (index < FOLDERS)
        snprintf(value, sizeof value, "%s", folders[index]);
    else if (!node_options_find_value(home, place_name(index), value))
        return true;
    else if (!check_reachable(home, place_name(index), fault))
        return false;
    place_set_path(&place, value);
    snprintf(path, sizeof path, "%s/%s", *place.path == '/' ? "" : home, place.path);
    return folder_make(path, fault);
}

bool place_find_db_dir(const char *home, char folder[PATH_MAX])
{
    char value[PLACE_MAX];
    return node_options_find_value(home, place_name(DB_DIR), value) && strcmp(value, "data") != 0 &&
           resolve_from_home(home, value, folder);
}

bool place_find_wal(const char *home, char folder[PATH_MAX])
{
    struct place_outside place = {.index = WAL_FILE};
    char value[PLACE_MAX];
    place_set_path(&place,
                   node_options_find_value(home, place_name(WAL_FILE), value) ? value : USUAL_WAL);
    return resolve_from_home(home, place.path, folder);
}

/* Checks that no essential database is a dangling link. A backup without it would look complete,
 * and push a good one out. */
static bool check_links(const char *data, struct fault *fault)
{
    static const char *const needed[] = {"application.db", "blockstore.db", "state.db"};
    char text[PATH_MAX];
    int OPENED folder = disk_folder(data, NULL);
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
        if (disk_link(folder, needed[i], text, sizeof text) &&
            faccessat(folder, needed[i], F_OK, 0) != 0)
            return fault_set(
                fault,
                "data/%s points to %.200s, which is not there: mount that disk, or remove the link",
                needed[i], text_brief(text).text);
    return true;
}

/* --- the signing state, the key and the genesis --- */

bool place_signs_remotely(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    return node_options_find_value(home, "priv_validator_laddr", value);
}

/* Writes the path in the node's setting `key`, or `usual` if that is not set. A relative path
 * starts at the home. */
static void find_named_file(const char *home, const char *key, const char *usual,
                            char path[PLACE_MAX])
{
    char value[NODE_CONFIG_VALUE_MAX];
    const char *file = node_options_find_value(home, key, value) ? value : usual;
    while (strncmp(file, "./", 2) == 0)
        file += 2;
    snprintf(path, PLACE_MAX, "%s%s%s", *file == '/' ? "" : home, *file == '/' ? "" : "/", file);
}

void place_signed(const char *home, char path[PLACE_MAX])
{
    find_named_file(home, "priv_validator_state_file", "data/" PLACE_STATE, path);
}

void place_find_wal_file(const char *home, char path[PLACE_MAX])
{
    find_named_file(home, place_name(WAL_FILE), USUAL_WAL, path);
}

void place_find_key_file(const char *home, char path[PLACE_MAX])
{
    find_named_file(home, "priv_validator_key_file", "config/priv_validator_key.json", path);
}

void place_find_genesis_file(const char *home, char path[PLACE_MAX])
{
    find_named_file(home, "genesis_file", "config/genesis.json", path);
}

bool place_follow_link(char path[PLACE_MAX])
{
    char text[PATH_MAX], folder[PATH_MAX], next[PLACE_MAX];
    const char *slash = strrchr(path, '/');
    if (!slash || !disk_link(AT_FDCWD, path, text, sizeof text))
        return false;
    snprintf(folder, sizeof folder, "%.*s", *text == '/' ? 0 : (int)(slash + 1 - path), path);
    snprintf(next, sizeof next, "%s%s", folder, text);
    memcpy(path, next, sizeof next);
    return true;
}

uint64_t place_signed_height(const char *home)
{
    char path[PLACE_MAX], error[INPUT_ERROR_MAX];
    uint64_t height = 0;
    if (place_signs_remotely(home))
        return 0;
    place_signed(home, path);
    json_t *state = json_file_read(path, STATE_BYTES_MAX, error);
    const char *text = json_string_value(json_object_get(state, "height"));
    bool known = text && input_whole(text, &height);
    json_decref(state);
    return known ? height : 0;
}

bool place_is_usual_path(const char *home, const char *path, const char *folder, const char *name)
{
    char above[PLACE_MAX], usual[PLACE_MAX], real[PATH_MAX], real_usual[PATH_MAX];
    const char *slash = strrchr(path, '/');
    if (!slash || strcmp(slash + 1, name) != 0)
        return false;
    snprintf(above, sizeof above, "%.*s", (int)(slash - path), path);
    snprintf(usual, sizeof usual, "%s/%s", home, folder);
    return strcmp(above, usual) == 0 ||
           (realpath(above, real) && realpath(usual, real_usual) && strcmp(real, real_usual) == 0);
}

static bool has_default_state_path(const char *home)
{
    char path[PLACE_MAX];
    place_signed(home, path);
    return place_is_usual_path(home, path, "data", PLACE_STATE);
}

bool place_check_signing_state_path(const char *home, struct fault *fault)
{
    char path[PLACE_MAX];
    if (has_default_state_path(home))
        return true;
    place_signed(home, path);
    return fault_set(fault,
                     "config.toml has priv_validator_state_file at %.150s, which an upgrade would "
                     "not take along: stop the node, move that file to data/" PLACE_STATE
                     ", and name it so",
                     text_brief(path).text);
}

/* Returns whether the signing state has a non-default path that backups include, so that a restore
 * would bring back an old one. */
static bool is_state_in_backups(const char *home, const char *data)
{
    char path[PLACE_MAX], real[PATH_MAX];
    struct place_outside place;
    place_signed(home, path);
    if (!realpath(path, real))
        return false;
    bool within = place_is_within(real, data) && !has_default_state_path(home);
    for (unsigned i = 0; i < PLACES_OUTSIDE && !within; i++)
        within = place_outside(home, data, i, &place) && !place.only[0] &&
                 place_is_within(real, place.path);
    return within;
}

bool places_check(const char *home, const char *data, struct fault *fault)
{
    char path[PLACE_MAX];
    if (!places_are_reachable(home, fault) || !check_links(data, fault))
        return false;
    place_signed(home, path);
    return !is_state_in_backups(home, data) ||
           fault_set(fault,
                     "priv_validator_state_file is \"%.60s\"; an old one must never be restored: "
                     "expected data/" PLACE_STATE ", or a folder that no backup holds",
                     text_brief(path).text);
}

/* Returns whether the owner of `folder` can write to its parent `above`, regardless of who asks. */
static bool can_owner_write_parent(const struct stat *above, const struct stat *folder)
{
    mode_t bit = S_IWOTH;
    if (above->st_uid == folder->st_uid)
        bit = S_IWUSR;
    else if (above->st_gid == folder->st_gid)
        bit = S_IWGRP;
    return folder->st_uid == 0 || (above->st_mode & bit) != 0;
}

bool place_is_same_mount(const char *path, const char *other_path)
{
    struct stat one, other;
    return stat(path, &one) == 0 && stat(other_path, &other) == 0 && one.st_dev == other.st_dev &&
           disk_mount_id(AT_FDCWD, path) == disk_mount_id(AT_FDCWD, other_path);
}

FILE *place_open_mounts(void)
{
    return fopen("/proc/self/mounts", "re");
}

bool place_next_mount(FILE *mounts, char path[PATH_MAX])
{
    char text[2 * PATH_MAX];
    struct mntent mount;
    if (!mounts || !getmntent_r(mounts, &mount, text, sizeof text))
        return false;
    snprintf(path, PATH_MAX, "%s", mount.mnt_dir);
    return true;
}

bool place_is_unmovable(const char *folder)
{
    char above[PLACE_MAX];
    struct stat one, other;
    snprintf(above, sizeof above, "%s/..", folder);
    return stat(folder, &one) == 0 && stat(above, &other) == 0 &&
           (!place_is_same_mount(folder, above) || !can_owner_write_parent(&other, &one));
}

bool places_check_data_replaceable(const char *home, const char *data, struct fault *fault)
{
    struct place_outside place;
    for (unsigned i = 0; i < PLACES_OUTSIDE; i++)
        if (place_outside(home, data, i, &place))
            return fault_set(fault,
                             "%s is at %.200s: this upgrade replaces data, and would not take it "
                             "along; put it into data",
                             place.name, text_brief(place.path).text);
    return places_check(home, data, fault) &&
           (!place_is_unmovable(data) ||
            fault_set(
                fault,
                "%.150s cannot be renamed (it is a mount point, or the folder above it is "
                "another user's), and this upgrade replaces it: mount that disk elsewhere, and let "
                "%.100s/data be a link to DISK/NODE/data, where DISK/NODE is the node's user's",
                data, home));
}
