/* Tries the node's files (check_finding.h). A running node keeps what it has read, so a file that
 * is closed, missing or broken shows only at its next start: in a turn, or at an upgrade.
 *
 * A line says FAILED only if no node would start. A file that some nodes do without gets a
 * warning. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/recent.h"
#include "node/base/shell.h"
#include "node/agent/check_finding.h"
#include "node/agent/check_start.h"
#include "node/driver/driver.h"
#include "node/home/binary_check.h"
#include "node/home/databases.h"
#include "node/home/node_user.h"
#include "node/home/owner.h"
#include "node/home/places.h"
#include "node/home/root_command.h"
#include "node/home/signing_state.h"
#include "node/home/toml_syntax.h"
#include "node/setup/program.h"
#include "node/setup/shell_words.h"
#include "node/setup/unit.h"
#include "proto/base/input.h"
#include "proto/base/node_config.h"
#include "proto/base/shown.h"

#define KEY_BYTES_MAX 65536
#define TAIL_BYTES 256
#define QUICK_FILES 100
#define USE_FOLDER (R_OK | W_OK | X_OK)
#define NOT_JSON "the node would exit at its start: %s is empty or not valid JSON; %s"
#define NO_HOME                                                                                    \
    "not checked, as the node's home is not known: `stagger setup --process-home DIR` sets it"

#define PUT_BACK "put the right file back, then `stagger check`"
#define ASK_FOR_STATE "`stagger status` shows what to do; never put an older one back"

/* A node creates each of these if it is missing. Not all nodes read client.toml when they start. */
static const struct {
    const char *name;
    enum result if_broken;
} toml_files[] = {
    {"config.toml", RESULT_FAILED}, {"app.toml", RESULT_FAILED}, {"client.toml", RESULT_WARNING}};
#define TOML_FILE_COUNT (sizeof toml_files / sizeof *toml_files)

/* What only some nodes have in their home, and open when they start. A folder comes before what it
 * holds. */
static const struct {
    const char *name;
    int access;
} optional_paths[] = {{"data/snapshots", USE_FOLDER},
                      {"data/upgrade-info.json", R_OK},
                      {"wasm", USE_FOLDER},
                      {"wasm/wasm", USE_FOLDER},
                      {"wasm/wasm/exclusive.lock", R_OK | W_OK},
                      {"wasm/wasm/state", USE_FOLDER},
                      {"wasm/wasm/cache", USE_FOLDER}};

struct file_trial {
    struct finding *finding;
    const char *home;
    struct rights_owner user;
    bool is_in_container;     /* an absolute path in its settings is not one of this host */
    bool is_in_other_service; /* the node does not share the mounts of this process */
    bool might_get_files;     /* at its start, which are not seen here */
    struct file_check how;
};

/* Returns the path in the node's setting `key`, or else `usual`. A relative one starts at the
 * home. */
static const char *find_named_path(char path[PLACE_MAX], const char *home, const char *key,
                                   const char *usual)
{
    char value[NODE_CONFIG_VALUE_MAX];
    const char *file = node_options_find_value(home, key, value) ? value : usual;
    snprintf(path, PLACE_MAX, "%s%s%s", *file == '/' ? "" : home, *file == '/' ? "" : "/", file);
    return path;
}

/* --- the node's user --- */

static bool find_unit_user(const struct settings *settings, uid_t *uid)
{
    const struct host here = {.root_fd = -1};
    const char *name = settings_text(settings, SETTING_SYSTEMD_UNIT);
    struct unit unit;
    if (runtime_driver(settings)->keeper != KEEPER_UNIT || !name || !unit_read(&here, name, &unit))
        return false;
    struct host_user user;
    const bool has_user = host_user(&here, unit_value(&unit, "User"), &user);
    *uid = has_user ? user.uid : 0;
    unit_clear(&unit);
    return has_user ||
           (node_is_root_in_unit(&here, name) && !home_has_owners_node(place_home(settings)));
}

/* Returns the owner of FOLDER, or if that is root, of FOLDER/data. It serves a caller that is not
 * root, for whom the functions of rights.h always name root. */
static struct rights_owner read_plain_owner(const char *folder)
{
    char data[PLACE_MAX];
    struct stat about;
    bool is_known =
        stat(folder, &about) == 0 &&
        (about.st_uid != 0 || stat(text_fit(data, PLACE_MAX, "%s/data", folder), &about) == 0);
    return (struct rights_owner){.uid = is_known ? about.st_uid : 0};
}

/* Returns who will start the node. That is not always the home's owner: `sudo cp -r` can have
 * replaced the whole home. */
static struct rights_owner find_node_user(const struct settings *settings, const char *home)
{
    RIGHTS_AS(0);
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    const bool is_root = rights_can_be_root();
    const struct rights_owner owner = is_root ? home_find_owner(home) : read_plain_owner(home);
    const uid_t agent = (is_root ? rights_find_agent(dir) : read_plain_owner(dir)).uid;
    /* In a user's home, a link to a different node's database must not decide as whom root
     * reads. */
    const int process = owner.uid == 0 || !is_root ? databases_find_holder(home) : 0;
    uid_t uid = agent;
    bool is_known = runtime_driver(settings)->is_parent && agent != 0;
    is_known = is_known || (process > 0 && identity_find_user(process, &uid));
    is_known = is_known || find_unit_user(settings, &uid);
    if (!is_known)
        uid = home_runs_node_as_root(settings) ? 0 : owner.uid;
    return uid == owner.uid ? owner : (struct rights_owner){.uid = uid, .gid = uid};
}

/* Returns whether the node starts with nothing but the rights of this user. Otherwise root or a
 * container can lead it to its home. */
static bool starts_as_plain_user(const struct settings *settings, uid_t user)
{
    RIGHTS_AS(0);
    uid_t of_unit;
    if (runtime_driver(settings)->is_parent)
        return rights_find_agent(settings_text(settings, SETTING_AGENT_DIR)).uid == user;
    return find_unit_user(settings, &of_unit) && of_unit == user;
}

/* --- access --- */

static bool lacks_owners_bits(const struct stat *about, int access)
{
    return ((int)(about->st_mode >> 6) & access) != access;
}

/* Returns whether the present user has this access; sets errno if not. Below a folder that is
 * closed to the node's user, such as a container's volume, the thread can read everything, so there
 * the file's own rights are looked at. */
static bool can_use_path(const struct file_trial *trial, const char *path, int access)
{
    struct stat about;
    if (!disk_allows(path, access) || stat(path, &about) != 0)
        return false;
    if (!trial->user.is_shut_out || !S_ISREG(about.st_mode))
        return true;
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_readable = about.st_uid == trial->user.uid ? !lacks_owners_bits(&about, R_OK)
                                                       : file >= 0 && rights_may_copy(-1, file);
    errno = EACCES;
    return is_readable;
}

/* Returns the command that opens a path to the node's user. That user's links must not decide what
 * root is advised to give away, so for a path outside of the home the command only shows who owns
 * it. */
static struct shell_line make_remedy(const struct file_trial *trial, const char *path, int access)
{
    char real[PATH_MAX], home[PATH_MAX];
    struct stat about;
    if (errno != EACCES || !realpath(path, real) || !realpath(trial->home, home) ||
        !place_is_within(real, home) || stat(real, &about) != 0 ||
        (!S_ISDIR(about.st_mode) && about.st_nlink > 1))
        return SHELL_LINE("ls", "-ld", path);
    const struct shell_line give = SHELL_LINE("chown", "-hR", rights_name_user(trial->user));
    const bool is_users = about.st_uid == trial->user.uid;
    if (!lacks_owners_bits(&about, access))
        return is_users ? SHELL_LINE("ls", "-ld", path) : root_command_make(give, real);
    struct shell_line remedy = root_command_begin_find(real);
    if (!is_users)
        root_command_add_action(&remedy, give);
    root_command_add_action(&remedy,
                            SHELL_LINE("chmod", S_ISDIR(about.st_mode) ? "u+rwx" : "u+rw"));
    return remedy;
}

/* Returns whether a path is empty, and the node might see something else there. A container's
 * mount leaves an empty file or folder in its place on the host. */
static bool might_be_placeholder(const struct file_trial *trial, const char *path)
{
    struct stat about;
    if (!trial->might_get_files || stat(path, &about) != 0)
        return false;
    DIR *LISTED list = S_ISDIR(about.st_mode) ? opendir(path) : NULL;
    return list ? !disk_next(list) : S_ISREG(about.st_mode) && about.st_size == 0;
}

/* Returns the result for a path with which no node would start, if the node sees the same. */
static enum result weigh_failure(const struct file_trial *trial, const char *path)
{
    return might_be_placeholder(trial, path) ? RESULT_WARNING : RESULT_FAILED;
}

/* Tries a path, and reports it with `if_closed` if it is there and the node's user cannot use it.
 * Returns whether that user can. */
static bool try_path(const struct file_trial *trial, const char *path, int access,
                     enum result if_closed)
{
    if (can_use_path(trial, path, access))
        return true;
    const int why = errno;
    if (why == ENOENT || (why == EROFS && trial->is_in_other_service))
        return false;
    const struct shell_line remedy = make_remedy(trial, path, access);
    /* A database's lock is empty, and no one mounts that alone. */
    if (if_closed == RESULT_FAILED && !strstr(path, ".db/"))
        if_closed = weigh_failure(trial, path);
    finding_add_with_repair(
        trial->finding, if_closed, remedy,
        "the node's user %s cannot %s %s (%s), which the node opens when it starts",
        rights_name_user(trial->user), access & W_OK ? "write to" : "read", text_brief(path).text,
        strerror(why));
    return false;
}

/* Returns whether a path does not exist, and reports that with `if_missing`. */
static bool report_if_missing(const struct file_trial *trial, const char *path,
                              enum result if_missing, const char *advice)
{
    if (disk_allows(path, F_OK) || errno != ENOENT)
        return false;
    if (trial->is_in_other_service && !place_is_within(path, trial->home))
        return true;
    if (trial->is_in_container && !place_is_within(path, trial->home))
        finding_add(trial->finding, RESULT_UNKNOWN,
                    "not checked, as this path is the container's: %s", text_brief(path).text);
    else if (if_missing == RESULT_FAILED && trial->might_get_files)
        finding_add_with_command(
            trial->finding, RESULT_WARNING,
            "a file that the node opens when it starts is missing: %s; unless a wrapper, "
            "hook or mount brings it, %s",
            text_brief(path).text, advice);
    else if (if_missing > RESULT_OK)
        finding_add_with_command(trial->finding, if_missing,
                                 "a file that the node opens when it starts is missing: %s; %s",
                                 text_brief(path).text, advice);
    return true;
}

/* --- keys and signing state --- */

/* Tries a small JSON file, without which the node exits. The message quotes nothing of it, as it
 * can be a key. */
static void try_json_file(const struct file_trial *trial, const char *path, const char *advice)
{
    char unused[INPUT_ERROR_MAX], *text;
    size_t size;
    if (!try_path(trial, path, R_OK, RESULT_FAILED))
        return;
    if (!input_file(path, KEY_BYTES_MAX, true, &text, &size, unused)) {
        finding_add(trial->finding, RESULT_UNKNOWN, "not checked, as it is not a small file: %s",
                    text_brief(path).text);
        return;
    }
    json_t *content = json_loadb(text, size, 0, NULL);
    if (!json_is_object(content))
        finding_add_with_command(trial->finding, weigh_failure(trial, path), NOT_JSON,
                                 text_brief(path).text, advice);
    json_decref(content);
    OPENSSL_cleanse(text, size);
    free(text);
}

/* Tries a JSON file that can have gigabytes, so it looks only at whether the file ends like an
 * object. That finds one that was cut off, and a web page in its place. */
static void try_large_json_file(const struct file_trial *trial, const char *path,
                                const char *advice)
{
    char tail[TAIL_BYTES];
    struct stat about;
    if (!try_path(trial, path, R_OK, RESULT_WARNING))
        return;
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fstat(file, &about) != 0 || !S_ISREG(about.st_mode))
        return;
    ssize_t size =
        pread(file, tail, sizeof tail, about.st_size > TAIL_BYTES ? about.st_size - TAIL_BYTES : 0);
    while (size > 0 && isspace((unsigned char)tail[size - 1]))
        size--;
    if (size <= 0 || tail[size - 1] != '}')
        finding_add_with_command(
            trial->finding, RESULT_WARNING,
            "the node might exit at its start: %s is empty or not valid JSON; %s",
            text_brief(path).text, advice);
}

/* Returns the first byte that is no blank, going by `step` from the offset `at`; or 0. */
static char read_outer_byte(int file, off_t at, off_t step)
{
    char byte;
    for (int i = 0; i < TAIL_BYTES && pread(file, &byte, 1, at + i * step) == 1; i++)
        if (!isspace((unsigned char)byte))
            return byte;
    return '\0';
}

/* Tries a key file. The agent looks only at its braces, so that no secret gets into its memory. */
static void try_key_file(const struct file_trial *trial, const char *path)
{
    struct stat about;
    if (!trial->how.is_by_agent) {
        try_json_file(trial, path, PUT_BACK);
        return;
    }
    if (!try_path(trial, path, R_OK, RESULT_FAILED))
        return;
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fstat(file, &about) == 0 && S_ISREG(about.st_mode) &&
        (read_outer_byte(file, 0, 1) != '{' || read_outer_byte(file, about.st_size - 1, -1) != '}'))
        finding_add_with_command(trial->finding, weigh_failure(trial, path), NOT_JSON,
                                 text_brief(path).text, PUT_BACK);
}

/* A node without a key file creates a key and its state. With a key file it reads both, even if a
 * remote signer signs for it. */
static void try_key_and_state(const struct file_trial *trial, const char *validator)
{
    char path[PLACE_MAX];
    const bool is_signer = *validator && !place_signs_remotely(trial->home);
    place_find_key_file(trial->home, path);
    if (report_if_missing(trial, path, is_signer ? RESULT_FAILED : RESULT_OK, PUT_BACK)) {
        finding_add(trial->finding, RESULT_OK,
                    "the node's user %s can open its settings and data; it has no key file, "
                    "so a start would create one",
                    rights_name_user(trial->user));
        return;
    }
    try_key_file(trial, path);
    const struct signing_owner owner = signing_owner_read(trial->home);
    if (is_signer && *owner.key && strcasecmp(owner.key, validator) != 0)
        finding_add_with_command(
            trial->finding, RESULT_WARNING,
            "the node would start with a different key than that of validator %.8s: put "
            "the right %s back, then `stagger check`",
            validator, text_brief(path).text);
    place_signed(trial->home, path);
    if (report_if_missing(trial, path, trial->how.is_by_agent ? RESULT_OK : RESULT_FAILED,
                          ASK_FOR_STATE))
        return;
    if (trial->how.has_signing_copy)
        (void)try_path(trial, path, R_OK, RESULT_FAILED);
    else
        try_json_file(trial, path, ASK_FOR_STATE);
    char *slash = strrchr(path, '/');
    if (is_signer && slash) { /* each signature replaces the file */
        slash[slash == path] = '\0';
        (void)try_path(trial, path, W_OK | X_OK, RESULT_FAILED);
    }
}

/* --- databases --- */

/* Returns whether a database or the WAL has files with this name. Any other is someone else's. */
static bool is_database_file(const char *name)
{
    static const char *const patterns[] = {
        "LOCK",     "LOG",         "CURRENT",         "MANIFEST*",   "OPTIONS-*",
        "IDENTITY", "KEYREGISTRY", "marker.*",        "[0-9]*.ldb",  "[0-9]*.sst",
        "wal",      "wal.[0-9]*",  "[0-9]*[0-9].log", "[0-9]*.vlog", NULL};
    return words_match_pattern(name, patterns);
}

/* Returns what the node needs of a database's file. Locks and journals are written to. */
static int choose_access(const char *name)
{
    bool is_written =
        strcmp(name, "LOCK") == 0 || strcmp(name, "LOG") == 0 || strcmp(name, "wal") == 0;
    return is_written ? R_OK | W_OK : R_OK;
}

static void try_database_file(const struct file_trial *trial, const char *folder, const char *name,
                              enum result if_closed)
{
    char path[PLACE_MAX];
    if (*name && strcmp(name, "lost+found") != 0)
        (void)try_path(trial, text_fit(path, PLACE_MAX, "%s/%s", folder, name), choose_access(name),
                       is_database_file(name) ? if_closed : RESULT_WARNING);
}

struct database_walk {
    struct rights_owner user;
    bool is_in_other_service;
    char folder[PLACE_MAX];
};

/* Writes the name of a file that the node's user cannot use, preferably a database's own. */
static void find_closed_file(const void *question, void *found)
{
    const struct database_walk *walk = question;
    const struct file_trial trial = {.user = walk->user};
    char path[PLACE_MAX];
    DIR *LISTED list = opendir(walk->folder);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        if (strcmp(name, "lost+found") == 0 ||
            can_use_path(&trial, text_fit(path, PLACE_MAX, "%s/%s", walk->folder, name),
                         choose_access(name)) ||
            errno == ENOENT || (errno == EROFS && walk->is_in_other_service))
            continue;
        snprintf(found, NAME_MAX + 1, "%s", name);
        if (is_database_file(name))
            return;
    }
}

static int64_t awaited_walk_ms; /* when a check last lacked the result of a walk; 0: never */

/* Walks a big database next to the agent's loop. A quick check begins no walk, but takes the result
 * of a late one. */
static void try_big_database(const struct file_trial *trial, const char *folder,
                             enum result if_closed)
{
    struct database_walk walk;
    char name[NAME_MAX + 1] = "";
    const struct aside_job job = {find_closed_file, &walk, sizeof walk, name, sizeof name, false};
    memset(&walk, 0, sizeof walk);
    walk.user.uid = trial->user.uid;
    walk.user.is_shut_out = trial->user.is_shut_out;
    walk.is_in_other_service = trial->is_in_other_service;
    snprintf(walk.folder, sizeof walk.folder, "%s", folder);
    if (trial->how.is_quick ? aside_peek(job) : !aside_ask(job).is_fresh)
        awaited_walk_ms = zclock_mono();
    try_database_file(trial, folder, name, if_closed);
}

bool check_awaits_databases(void)
{
    return is_recent(awaited_walk_ms, CHECK_AWAITED_MS);
}

/* Tries a database or the WAL, and reports it with `if_closed`. */
static void try_database(const struct file_trial *trial, const char *folder, enum result if_closed)
{
    struct stat about;
    if (stat(folder, &about) == 0 && !S_ISDIR(about.st_mode)) {
        (void)try_path(trial, folder, R_OK | W_OK, if_closed);
        return;
    }
    DIR *LISTED list = try_path(trial, folder, USE_FOLDER, if_closed) ? opendir(folder) : NULL;
    const char *name;
    for (size_t i = 0; trial->finding->result != RESULT_FAILED && (name = disk_next(list)); i++) {
        if (i == QUICK_FILES) {
            try_big_database(trial, folder, if_closed);
            return;
        }
        try_database_file(trial, folder, name, if_closed);
    }
}

/* Tries a folder of databases. One that is not known to be the node's can be a sidecar's, and what
 * else an operator keeps there does not count. */
static void try_data_folder(const struct file_trial *trial, const char *folder)
{
    char path[PLACE_MAX];
    DIR *LISTED list = try_path(trial, folder, USE_FOLDER, RESULT_FAILED) ? opendir(folder) : NULL;
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (fnmatch("*.db", name, 0) == 0 &&
            !report_if_missing(trial, text_fit(path, PLACE_MAX, "%s/%s", folder, name),
                               RESULT_WARNING, "mount its disk, then `stagger check`"))
            try_database(trial, path, databases_is_of_node(name) ? RESULT_FAILED : RESULT_WARNING);
}

static void try_data(const struct file_trial *trial)
{
    char path[PLACE_MAX];
    struct fault fault;
    try_data_folder(trial, text_fit(path, PLACE_MAX, "%s/data", trial->home));
    if (place_find_db_dir(trial->home, path))
        try_data_folder(trial, path);
    if (place_find_wal(trial->home, path))
        (void)try_path(trial, path, USE_FOLDER, RESULT_FAILED);
    try_database(trial, text_fit(path, PLACE_MAX, "%s/data/cs.wal", trial->home), RESULT_FAILED);
    for (size_t i = 0; i < sizeof optional_paths / sizeof *optional_paths; i++)
        (void)try_path(trial,
                       text_fit(path, PLACE_MAX, "%s/%s", trial->home, optional_paths[i].name),
                       optional_paths[i].access, RESULT_WARNING);
    if (disk_allows(text_fit(path, PLACE_MAX, "%s/data/snapshots/metadata.db", trial->home), F_OK))
        try_database(trial, path, RESULT_FAILED);
    if (!places_are_reachable(trial->home, &fault))
        finding_add(trial->finding, RESULT_UNKNOWN, "not checked: %s", fault.text);
}

/* --- the two lines --- */

static void try_home(const struct file_trial *trial, const char *validator)
{
    char config[PLACE_MAX], path[PLACE_MAX];
    if (!try_path(trial, trial->home, X_OK, RESULT_FAILED) ||
        !try_path(trial, text_fit(config, PLACE_MAX, "%s/config", trial->home), X_OK,
                  RESULT_FAILED)) {
        finding_add_with_command(
            trial->finding, RESULT_UNKNOWN,
            "not checked, as the node's home has no folder config: `stagger setup "
            "--process-home DIR` sets a different home");
        return;
    }
    for (size_t i = 0; i < TOML_FILE_COUNT; i++)
        (void)try_path(trial, text_fit(path, PLACE_MAX, "%s/%s", config, toml_files[i].name), R_OK,
                       toml_files[i].if_broken);
    try_data(trial);
    try_key_and_state(trial, validator);
    try_json_file(trial,
                  find_named_path(path, trial->home, "node_key_file", "config/node_key.json"),
                  PUT_BACK);
    try_large_json_file(
        trial, find_named_path(path, trial->home, "addr_book_file", "config/addrbook.json"),
        "remove it, then `stagger check`");
    place_find_genesis_file(trial->home, path);
    if (!report_if_missing(trial, path, RESULT_WARNING, PUT_BACK))
        try_large_json_file(trial, path, PUT_BACK);
    finding_add(trial->finding, RESULT_OK,
                "the node's user %s can open its settings, keys, signing state and data",
                rights_name_user(trial->user));
}

/* A node writes out the journals of its databases when it starts. One that a supervisor runs might
 * be root, for whom blocks are reserved. */
void check_room_for_start(struct finding *finding, const struct settings *settings)
{
    const char *home = place_home(settings);
    const uint64_t least_bytes = 1 << 20;
    char data[PATH_MAX];
    struct statvfs disk;
    if (!home || statvfs(text_fit(data, sizeof data, "%s/data", home), &disk) != 0 ||
        disk.f_blocks == 0)
        return;
    uint64_t free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    if (free_bytes < least_bytes &&
        (!runtime_driver(settings)->is_parent || find_node_user(settings, home).uid == 0))
        free_bytes = (uint64_t)disk.f_bfree * disk.f_frsize;
    if (free_bytes < least_bytes || (disk.f_files > 0 && disk.f_ffree == 0))
        finding_add(finding, RESULT_FAILED, "the disk of %s is full: make room there",
                    text_brief(data).text);
}

void check_node_files(struct finding *finding, const struct settings *settings,
                      struct file_check how)
{
    const char *home = place_home(settings);
    if (!home) {
        finding_add_with_command(finding, RESULT_UNKNOWN, NO_HOME);
        return;
    }
    const struct file_trial trial = {.finding = finding,
                                     .home = home,
                                     .user = find_node_user(settings, home),
                                     .is_in_container = runtime_driver(settings)->takes_image,
                                     .is_in_other_service =
                                         how.is_by_agent && !runtime_driver(settings)->is_parent,
                                     .might_get_files = check_might_bring_files(settings),
                                     .how = how};
    char line[SHELL_TEXT_MAX];
    const struct shell_line show = SHELL_LINE("namei", "-l", home);
    if (trial.user.is_shut_out && starts_as_plain_user(settings, trial.user.uid))
        finding_add_with_command(
            finding, RESULT_WARNING,
            "the node's user %s cannot reach %s, which the node opens when it starts: "
            "a folder above it is closed (`%s`)",
            rights_name_user(trial.user), text_brief(home).text, shell_write_line(&show, line));
    RIGHTS_OF(trial.user);
    if (geteuid() == trial.user.uid)
        try_home(&trial, how.validator);
    else
        finding_add_with_command(
            finding, RESULT_UNKNOWN,
            "not checked, as this command cannot act as the node's user: `sudo stagger check`");
}

/* Returns false if the file does not exist. */
static bool parse_toml_file(struct finding *finding, const char *path, enum result if_broken)
{
    char error[INPUT_ERROR_MAX], word[SHELL_TEXT_MAX], *text;
    struct fault why;
    struct stat about = {.st_mode = S_IFREG};
    size_t size;
    if (!disk_allows(path, F_OK) && errno == ENOENT)
        return false;
    if (stat(path, &about) == 0 && (size_t)about.st_size > NODE_CONFIG_BYTES_MAX) {
        finding_add_for_recheck(finding, if_broken,
                                "%s is larger than the %d MB that stagger reads, so its settings "
                                "are not known; shorten it",
                                shell_quote_word(path, word), NODE_CONFIG_MB_MAX);
        return true;
    }
    if (!input_file(path, NODE_CONFIG_BYTES_MAX, true, &text, &size, error)) {
        if (S_ISDIR(about.st_mode))
            finding_add_for_recheck(finding, if_broken, "%s: %s", text_brief(path).text, error);
        else
            finding_add(finding, RESULT_UNKNOWN, "not checked: %s: %s", text_brief(path).text,
                        error);
        return true;
    }
    const enum toml_verdict verdict = toml_judge_syntax(text, size, &why);
    free(text);
    if (verdict == TOML_BROKEN)
        finding_add_for_recheck(
            finding, if_broken,
            "the node cannot parse a file that it reads when it starts: %s, %s; correct that",
            shell_quote_word(path, word), why.text);
    else if (verdict == TOML_DOUBTFUL)
        finding_add_with_command(
            finding, RESULT_WARNING,
            "not every version of a node accepts this: %s, %s; correct that, then `stagger "
            "check`",
            shell_quote_word(path, word), why.text);
    return true;
}

void check_node_syntax(struct finding *finding, const struct settings *settings)
{
    const char *home = place_home(settings);
    char config[PLACE_MAX], path[PLACE_MAX], names[FAULT_MAX] = "";
    if (!home) {
        finding_add_with_command(finding, RESULT_UNKNOWN, NO_HOME);
        return;
    }
    RIGHTS_OF(find_node_user(settings, home));
    text_fit(config, PLACE_MAX, "%s/config", home);
    for (size_t i = 0; i < TOML_FILE_COUNT; i++) {
        const size_t used = strlen(names);
        if (parse_toml_file(finding, text_fit(path, PLACE_MAX, "%s/%s", config, toml_files[i].name),
                            toml_files[i].if_broken))
            snprintf(names + used, sizeof names - used, "%s%s", used ? ", " : "",
                     toml_files[i].name);
    }
    if (*names)
        finding_add(finding, RESULT_OK, "the syntax is right in %s; the values were not tried",
                    names);
    else
        finding_add_with_command(
            finding, RESULT_UNKNOWN,
            "not checked, as the node's home has no config.toml: `stagger setup "
            "--process-home DIR` sets a different home");
}

bool check_node_values(const struct settings *settings, const char *binary,
                       char error[BINARY_ERROR_MAX], struct fault *fault)
{
    const char *home = place_home(settings);
    if (!home)
        return true;
    struct rights_owner user = find_node_user(settings, home);
    if (user.uid == 0) /* root runs no binary that a user can change */
        user = rights_find_controller(binary);
    RIGHTS_OF(user);
    return geteuid() != user.uid ||
           binary_check_settings(binary, home, settings_text(settings, SETTING_PROCESS_ARGS), error,
                                 fault);
}

void check_node_toml(struct finding *finding, const struct settings *settings)
{
    char binary[PATH_MAX], error[BINARY_ERROR_MAX];
    struct fault why;
    check_node_syntax(finding, settings);
    if (finding->result != RESULT_FAILED && check_find_binary(settings, NULL, binary) &&
        !check_node_values(settings, binary, error, &why))
        finding_add_with_command(finding, RESULT_FAILED, "%s", why.text);
}
