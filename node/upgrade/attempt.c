/* Builds and installs the data of an upgrade's attempt, and protects the signing state
 * (attempt.h). */
#include "node/upgrade/attempt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/disk.h"
#include "node/backup/backup.h"
#include "node/chain/unexported.h"
#include "node/home/places.h"
#include "node/backup/tree.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/base/json_file.h"
#include "proto/base/shown.h"
#include "node/base/marked.h"
#include "node/backup/swap.h"

#define STATE "priv_validator_state.json"
#define HELD PLACE_HELD
#define MARK ".stagger-attempt" /* in data that were made for one */
#define PLAN "plan"
#define DIGESTS "digests"
#define FIX "fix"
#define FIXED "fixed"
#define EXPORTED "exported"
#define KEEP "keep"
#define BY_HAND "by-hand-%d"
#define KEPT_DIGITS 8 /* of the plan's id, in the name of a folder that is kept */
#define STORE_END "-upgrade"
#define GENESIS "genesis.json"
#define DRAFT ".stagger-genesis"
#define SMALL 4096
#define MEGABYTE ((uint64_t)1000000)
#define ROOM_MIN (1000 * MEGABYTE)
#define ROOM_TIMES 4 /* of the present genesis */

/* --- the upgrade's folder (the store), next to the node's data --- */

bool attempt_set_owner(const struct attempt_work *work, const char *path)
{
    return geteuid() != 0 || lchown(path, work->uid, work->gid) == 0 ||
           disk_fault(path, work->fault);
}

/* Creates a private folder that belongs to the owner of the node's data. */
static bool create_owned_folder(const struct attempt_work *work, const char *path)
{
    return mkdir(path, S_IRWXU) == 0 ? attempt_set_owner(work, path)
                                     : disk_fault(path, work->fault);
}

static bool write_text_file(const struct attempt_work *work, const char *folder, const char *name,
                            const char *text)
{
    int OPENED fd = disk_folder(folder, work->fault);
    return fd >= 0 && file_put(fd, name, text, strlen(text), true, work->fault) == FILE_PUT;
}

/* Reads the file `name` in `folder`, whose first line is "PLAN_ID NOTE", and copies NOTE to `note`.
 * Returns false, with `note` empty, if the file is missing or has an id other than `plan`. */
static bool read_plan_note(const char *folder, const char *name, const char *plan, char note[SMALL])
{
    char path[COSMOVISOR_PATH_MAX], line[SMALL];
    size_t size = strlen(plan);
    snprintf(path, sizeof path, "%s/%s", folder, name);
    disk_read_first_line(path, line, sizeof line);
    bool ours = strncmp(line, plan, size) == 0 && line[size] == ' ';
    snprintf(note, SMALL, "%s", ours ? line + size + 1 : "");
    return ours;
}

/* Returns for which attempt of the upgrade `plan` the folder `data` was built, as its file MARK
 * says. Returns -1 for any other data, such as the chain's original ones. */
static int read_attempt_number(const char *plan, const char *data)
{
    char number[SMALL];
    return read_plan_note(data, MARK, plan, number) ? (int)strtol(number, NULL, 10) : -1;
}

/* Puts the genesis.json of the folder `from`, or the file to which that points, into the folder
 * `to`: as a hard link if both are on one disk, or else as a copy. */
static bool link_or_copy_genesis(const char *from, int to, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX + sizeof GENESIS], real[PATH_MAX];
    snprintf(path, sizeof path, "%s/" GENESIS, from);
    if (linkat(AT_FDCWD, path, to, GENESIS, AT_SYMLINK_FOLLOW) == 0)
        return true;
    if (!realpath(path, real))
        return errno == ENOENT || disk_fault(path, fault);
    const char *name = strrchr(real, '/') + 1;
    snprintf(path, sizeof path, "%.*s", (int)(name - real), real);
    int OPENED folder = disk_folder(path, fault);
    return folder >= 0 && tree_copy_file(folder, to, name, fault) &&
           (renameat(to, name, to, GENESIS) == 0 || disk_fault(real, fault));
}

/* Recursively removes the relative path `within` from HOME/data-upgrade, or that whole folder if
 * `within` is NULL. It refuses a folder that is not marked as stagger's. */
static bool remove_from_upgrade_folder(const struct attempt_work *work, const char *within)
{
    return marked_remove(AT_FDCWD, work->store, within, &(struct mark_owner){.data = work->data},
                         work->fault);
}

/* Returns whether the upgrade of the store has ended in a genesis. Releases up to 0.7.0 have marked
 * only some of those, so an attempt's genesis counts as a mark too. */
static bool has_ended_in_genesis(const struct attempt_work *work)
{
    char path[COSMOVISOR_PATH_MAX];
    bool is_marked = access(text_fit(path, sizeof path, "%s/" KEEP, work->store), F_OK) == 0;
    for (int i = 0; !is_marked && i < ROLL_ATTEMPTS_MAX; i++)
        is_marked =
            access(text_fit(path, sizeof path, "%s/%d/" GENESIS, work->store, i), F_OK) == 0;
    return is_marked;
}

/* Removes the folder of an earlier upgrade, or renames it if its data of the halt are kept (A1). */
static bool clear_earlier_upgrade(const struct attempt_work *work)
{
    char path[COSMOVISOR_PATH_MAX], plan[SMALL];
    snprintf(path, sizeof path, "%s/halt", work->store);
    if (access(path, F_OK) != 0 || !has_ended_in_genesis(work))
        return remove_from_upgrade_folder(work, NULL);
    snprintf(path, sizeof path, "%s/" PLAN, work->store);
    disk_read_first_line(path, plan, sizeof plan);
    plan[strspn(plan, "0123456789abcdefABCDEF")] = '\0';
    const char *name = strrchr(work->store, '/') + 1;
    snprintf(path, sizeof path, "%.*s", (int)(name - work->store), work->store);
    int OPENED above = disk_folder(path, work->fault);
    snprintf(path, sizeof path, "%.3000s-%.*s", name, KEPT_DIGITS, plan);
    return above >= 0 && (marked_rename(above, name, path) || disk_fault(work->store, work->fault));
}

/* Creates HOME/data-upgrade with the node's present genesis, and the file PLAN with the plan's id
 * and the previous version. Clears the folder of an earlier upgrade first. */
static bool create_upgrade_folder(const struct attempt_work *work)
{
    const struct attempt *attempt = work->attempt;
    char config[COSMOVISOR_PATH_MAX], line[SMALL];
    snprintf(config, sizeof config, "%s/config", attempt->home);
    snprintf(line, sizeof line, "%s %s\n", attempt->plan, attempt->before);
    if (!clear_earlier_upgrade(work))
        return false;
    int OPENED to = marked_create(AT_FDCWD, work->store, "upgrade", work->data, work->fault);
    return to >= 0 && attempt_set_owner(work, work->store) &&
           link_or_copy_genesis(config, to, work->fault) &&
           write_text_file(work, work->store, PLAN, line);
}

/* Marks HOME/data-upgrade as stagger's, so that it can be removed, if an earlier release has
 * created it without a mark. It is recognized by its genesis and its file PLAN: the plan's id in
 * hex, and a blank. */
static void mark_legacy_upgrade_folder(const char *data)
{
    char store[COSMOVISOR_PATH_MAX], path[COSMOVISOR_PATH_MAX + sizeof PLAN], line[SMALL];
    struct mark mark;
    snprintf(store, sizeof store, "%s" STORE_END, data);
    snprintf(path, sizeof path, "%s/" PLAN, store);
    disk_read_first_line(path, line, sizeof line);
    size_t digits = strspn(line, "0123456789abcdef");
    if (digits == 0 || line[digits] != ' ' || marked_read(AT_FDCWD, store, &mark))
        return;
    int OPENED folder = disk_folder(store, NULL);
    if (folder >= 0 && faccessat(folder, GENESIS, F_OK, 0) == 0)
        (void)!marked_write(folder, "upgrade", data, NULL);
}

/* Sets work->data and work->store to the real paths of HOME/data and HOME/data-upgrade. If an
 * earlier release has left the latter, it is marked as stagger's. */
static bool locate_upgrade_folder(const char *home, struct attempt_work *work)
{
    if (!place_data(home, work->data, sizeof work->data, work->fault))
        return false;
    mark_legacy_upgrade_folder(work->data);
    place_next_to_data(work->data, STORE_END, work->store, sizeof work->store);
    return true;
}

bool attempt_read_previous_version(const char *home, const char *plan,
                                   char before[RUNTIME_TARGET_MAX])
{
    struct fault ignored;
    struct attempt_work work = {.fault = &ignored};
    char note[SMALL];
    bool good = locate_upgrade_folder(home, &work) && read_plan_note(work.store, PLAN, plan, note);
    snprintf(before, RUNTIME_TARGET_MAX, "%.199s", good ? note : "");
    return good;
}

uint32_t attempt_read_exported(const char *home, const char *plan, uint32_t attempt)
{
    struct fault ignored;
    struct attempt_work work = {.fault = &ignored};
    char name[32], note[SMALL];
    snprintf(name, sizeof name, "%" PRIu32 "/" EXPORTED, attempt);
    return locate_upgrade_folder(home, &work) && read_plan_note(work.store, name, plan, note)
               ? unexported_parse(note)
               : 0;
}

bool attempt_has_export_failed(const char *home, const char *plan)
{
    struct fault ignored;
    struct attempt_work work = {.fault = &ignored};
    char note[SMALL];
    return locate_upgrade_folder(home, &work) &&
           read_plan_note(work.store, ATTEMPT_EXPORT_FAILED, plan, note);
}

const char *attempt_find_halt_data(const char *home, const char *plan,
                                   char path[COSMOVISOR_PATH_MAX])
{
    struct fault ignored;
    struct attempt_work work = {.fault = &ignored};
    char note[SMALL];
    *path = '\0';
    if (!locate_upgrade_folder(home, &work))
        return path;
    if (read_plan_note(work.store, PLAN, plan, note))
        snprintf(path, COSMOVISOR_PATH_MAX, "%s/halt", work.store);
    else
        snprintf(path, COSMOVISOR_PATH_MAX, "%s-%.*s/halt", work.store, KEPT_DIGITS, plan);
    if (access(path, F_OK) != 0)
        *path = '\0';
    return path;
}

/* Returns whether an attempt has put the data of the halt aside. Whatever is in HOME/data is then
 * an attempt's, even if a reset has removed the file MARK. */
static bool has_put_data_aside(const struct attempt_work *work, const char *plan)
{
    char path[COSMOVISOR_PATH_MAX], before[SMALL];
    snprintf(path, sizeof path, "%s/halt", work->store);
    return read_attempt_number(plan, work->data) >= 0 ||
           (read_plan_note(work->store, PLAN, plan, before) && access(path, F_OK) == 0);
}

static bool are_halt_data_aside(const struct attempt_work *work)
{
    return has_put_data_aside(work, work->attempt->plan);
}

bool attempt_was_installed(const char *home, const char *plan)
{
    struct fault ignored;
    struct attempt_work work = {.fault = &ignored};
    return locate_upgrade_folder(home, &work) && has_put_data_aside(&work, plan);
}

/* Locks the node's data, so that no node can start on them while the returned descriptor is open.
 * Returns -1 with a fault, as when the node runs. */
static int lock_node_data(const struct attempt_work *work, struct fault *fault)
{
    struct backup backup = {.data = ""};
    snprintf(backup.tree.home, sizeof backup.tree.home, "%s", work->attempt->home);
    snprintf(backup.data, sizeof backup.data, "%s", work->data);
    return backup_lock(&backup, fault);
}

/* Finishes a change of the data that was interrupted. Once the data of the halt are safe, one that
 * cannot be finished is given up, since the attempt replaces whatever it has left. */
static bool settle_earlier_change(const struct attempt_work *work)
{
    struct swap swap = {.home = work->attempt->home, .data = work->data};
    if (!swap_has_record(swap.home))
        return true;
    int OPENED lock = lock_node_data(work, work->fault);
    return lock >= 0 && (swap_settle(&swap, false, work->fault) ||
                         (are_halt_data_aside(work) && swap_abandon(&swap, work->fault)));
}

/* Fills in the paths and the owner of the data, and creates the upgrade's folder if this plan
 * has none. */
static bool open_attempt_work(struct attempt_work *work)
{
    const struct attempt *attempt = work->attempt;
    char before[SMALL];
    struct stat about;
    if (!place_check_signing_state_path(attempt->home, work->fault) ||
        !locate_upgrade_folder(attempt->home, work) || !settle_earlier_change(work))
        return false;
    bool aside = are_halt_data_aside(work) || access(work->data, F_OK) != 0;
    snprintf(work->halt, sizeof work->halt, "%s%s", aside ? work->store : work->data,
             aside ? "/halt" : "");
    if (stat(work->halt, &about) != 0)
        return disk_fault(work->halt, work->fault);
    work->uid = about.st_uid;
    work->gid = about.st_gid;
    return read_plan_note(work->store, PLAN, attempt->plan, before) || create_upgrade_folder(work);
}

/* --- the signing state --- */

/* Reads the last signed height, round and step from the file `name` in `data`. Returns false if it
 * is missing or not valid. */
static bool read_signing_file(const char *data, const char *name, struct ladder_signed *own)
{
    char path[COSMOVISOR_PATH_MAX], error[INPUT_ERROR_MAX], *text;
    const char *height = NULL;
    json_int_t round = 0, step = 0;
    size_t size;
    uint64_t number;
    snprintf(path, sizeof path, "%s/%s", data, name);
    if (!input_text(path, SMALL, true, &text, &size, error))
        return false;
    json_t *json = json_loadb(text, size, 0, NULL);
    bool good = json_unpack(json, "{s:s,s:I,s:I}", "height", &height, "round", &round, "step",
                            &step) == 0 &&
                input_whole(height, &number) && round >= 0 && round <= INT32_MAX && step >= 0 &&
                step <= INT32_MAX;
    if (good)
        *own = (struct ladder_signed){height_at(number), (uint32_t)round, (uint32_t)step};
    json_decref(json);
    free(text);
    return good;
}

/* Reads the last signed height, round and step from priv_validator_state.json in `data`, or from
 * HELD, its name while the node must not start, whichever is later. Returns false if neither can be
 * read. */
static bool read_signing_state(const char *data, struct ladder_signed *own)
{
    struct ladder_signed held;
    bool good = read_signing_file(data, STATE, own), is_held = read_signing_file(data, HELD, &held);
    if (is_held && (!good || ladder_signed_after(held, *own)))
        *own = held;
    return good || is_held;
}

/* Renames the file `other` to `name`. If both exist, the later signing state is kept. */
static bool rename_signing_state(const char *home, const char *name, const char *other,
                                 struct fault *fault)
{
    struct ladder_signed one, two;
    char data[2100];
    if (!place_data(home, data, sizeof data, fault))
        return false;
    int OPENED fd = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || faccessat(fd, other, F_OK, 0) != 0)
        return true;
    bool keep = read_signing_file(data, name, &one) &&
                !(read_signing_file(data, other, &two) && ladder_signed_after(two, one));
    int status = keep ? unlinkat(fd, other, 0) : renameat(fd, other, fd, name);
    return (status == 0 && fsync(fd) == 0) || disk_fault(data, fault);
}

bool attempt_hide_signing_state(const char *home, struct fault *fault)
{
    return rename_signing_state(home, HELD, STATE, fault);
}

bool attempt_unhide_signing_state(const char *home, struct fault *fault)
{
    return rename_signing_state(home, STATE, HELD, fault);
}

/* Writes what the validator has signed last as the signing state of `data`, under the name HELD, so
 * that it cannot sign twice. A state that is that far already stays, because it also holds the
 * signature. */
static bool raise_signing_state(const struct attempt_work *work, const char *data,
                                const struct ladder_signed *own)
{
    char text[160];
    struct ladder_signed now;
    if (read_signing_state(data, &now) && !ladder_signed_after(*own, now))
        return true;
    snprintf(text, sizeof text,
             "{\n  \"height\": \"%" PRIu64 "\",\n  \"round\": %" PRIu32 ",\n  \"step\": %" PRIu32
             "\n}",
             own->height.n, own->round, own->step);
    return write_text_file(work, data, HELD, text);
}

bool attempt_read_signing_state(const char *home, const char *plan, int *attempt,
                                struct ladder_signed *own, struct fault *fault)
{
    char data[2100], value[NODE_CONFIG_VALUE_MAX];
    if (node_options_find_value(home, "priv_validator_laddr", value))
        return fault_set(fault, "a remote signer has the signing state");
    if (!place_check_signing_state_path(home, fault) || !place_data(home, data, sizeof data, fault))
        return false;
    *attempt = read_attempt_number(plan, data);
    return read_signing_state(data, own) ||
           fault_set(fault, "%.200s/" STATE " cannot be read", data);
}

/* The bytes that are signed for a vote or a proposal end with the chain id, after its length. */
bool attempt_has_signed_on(const char *home, const char *chain_id)
{
    static const char *const names[] = {STATE, HELD};
    char path[COSMOVISOR_PATH_MAX], error[INPUT_ERROR_MAX], ending[HEX_TEXT(1 + CHAIN_ID_MAX)];
    bool has_signed = false;
    snprintf(ending, sizeof ending, "%02zx", strlen(chain_id));
    hex_encode((const uint8_t *)chain_id, strlen(chain_id), ending + 2);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        snprintf(path, sizeof path, "%s/data/%s", home, names[i]);
        json_t *state = json_file_read(path, SMALL, error);
        const char *bytes = in_text(state, "signbytes");
        has_signed |= strlen(bytes) > strlen(ending) &&
                      strcasecmp(bytes + strlen(bytes) - strlen(ending), ending) == 0;
        json_decref(state);
    }
    return has_signed;
}

/* --- checks before the halt --- */

/* Checks that the agent can change the folders in which it renames entries, and owns the data or
 * is root. */
static bool check_folder_rights(const char *home, const char *data, struct fault *fault)
{
    char above[2100], config[2100];
    struct stat about;
    snprintf(above, sizeof above, "%.*s", (int)(strrchr(data, '/') - data), data);
    snprintf(config, sizeof config, "%.2000s/config", home);
    const char *const folders[] = {home, *above ? above : "/", config};
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        if (faccessat(AT_FDCWD, folders[i], W_OK | X_OK, AT_EACCESS) != 0)
            return fault_set(fault,
                             "%.200s cannot be changed (%s): the agent has to run as the node's "
                             "user or as root (`stagger setup --user NAME`)",
                             folders[i], strerror(errno));
    return stat(data, &about) != 0 || geteuid() == 0 || geteuid() == about.st_uid ||
           fault_set(fault,
                     "%.200s does not belong to the agent's user: run the agent as its owner or as "
                     "root (`stagger setup --user NAME`)",
                     data);
}

/* Checks the space for the export, the genesis and the new data. It is an estimate: the state's
 * size is known only after the export. */
static bool check_disk_space(const char *home, const char *data, struct fault *fault)
{
    char path[2100];
    struct stat genesis = {0};
    struct statvfs disk;
    snprintf(path, sizeof path, "%.2000s/config/" GENESIS, home);
    (void)stat(path, &genesis);
    uint64_t needed = ROOM_MIN + ROOM_TIMES * (uint64_t)genesis.st_size;
    if (statvfs(data, &disk) != 0 || (uint64_t)disk.f_bavail * disk.f_frsize >= needed)
        return true;
    return fault_set(fault,
                     "the disk of %.150s has %" PRIu64 " MB left, but export, genesis and new data "
                     "take %" PRIu64 " MB or more: make room",
                     data, (uint64_t)disk.f_bavail * disk.f_frsize / MEGABYTE, needed / MEGABYTE);
}

/* Checks that the node reads its genesis from where an attempt puts it. */
static bool check_genesis_path(const char *home, struct fault *fault)
{
    char path[PLACE_MAX];
    place_find_genesis_file(home, path);
    return place_is_usual_path(home, path, "config", GENESIS) ||
           fault_set(fault,
                     "config.toml has genesis_file at %.150s, which an upgrade would not replace: "
                     "copy that file to config/" GENESIS ", and name it so",
                     path);
}

bool attempt_fits(const char *home, struct fault *fault)
{
    char data[2100];
    return place_check_signing_state_path(home, fault) && check_genesis_path(home, fault) &&
           place_data(home, data, sizeof data, fault) && check_folder_rights(home, data, fault) &&
           places_check_data_replaceable(home, data, fault) && check_disk_space(home, data, fault);
}

/* --- building an attempt --- */

/* Copies the node's data as they were when the chain halted into the folder `data`, without the file
 * MARK. A signing state comes along only under the name HELD. Its signature lets a node that has
 * voted past the halt repeat that vote. */
static bool copy_halt_data(const struct attempt_work *work, const char *data)
{
    static const char *const without[] = {STATE, MARK, NULL};
    int OPENED from = disk_folder(work->halt, work->fault);
    int OPENED to = from < 0 ? -1 : disk_folder(data, work->fault);
    const struct tree_copy copy = {.from = from, .to = to, .without = without};
    return to >= 0 && tree_copy(&copy, work->fault);
}

/* Creates the attempt's data in this folder: a copy of those of the halt, or none for a genesis.
 * The file MARK comes last, and shows that they are whole. */
static bool build_attempt_data(const struct attempt_work *work, const char *folder)
{
    const struct attempt *attempt = work->attempt;
    char data[COSMOVISOR_PATH_MAX], line[SMALL];
    snprintf(data, sizeof data, "%.4000s/data", folder);
    snprintf(line, sizeof line, "%s %" PRIu32 "\n", attempt->plan, attempt->rung.attempt);
    return create_owned_folder(work, data) &&
           (attempt->rung.form != FORM_DATA || copy_halt_data(work, data)) &&
           raise_signing_state(work, data, &attempt->own) &&
           write_text_file(work, data, MARK, line);
}

/* Writes a note on the genesis that was built with this SHA-256, as the file `name` in `folder`. */
static bool write_genesis_note(const struct attempt_work *work, const char *folder,
                               const char *name, const uint8_t genesis[HASH_SIZE], const char *note)
{
    char whole[HEX_TEXT(HASH_SIZE)], line[SMALL];
    hex_encode(genesis, HASH_SIZE, whole);
    snprintf(line, sizeof line, "%s %s\n", whole, note);
    return write_text_file(work, folder, name, line);
}

/* Notes the SHA-256 that this genesis has with the version of a fix, or for NULL with none. */
static bool write_digest(const struct attempt_work *work, const char *folder,
                         const uint8_t genesis[HASH_SIZE], const char *version)
{
    uint8_t hash[HASH_SIZE];
    char digits[HEX_TEXT(HASH_SIZE)];
    if (!attempt_hash_state(work, folder, version, hash))
        return false;
    hex_encode(hash, HASH_SIZE, digits);
    return write_genesis_note(work, folder, version ? FIXED : DIGESTS, genesis, digits);
}

struct attempt_genesis attempt_read_genesis(const char *home, uint32_t attempt,
                                            const uint8_t genesis[HASH_SIZE])
{
    struct fault ignored;
    struct attempt_work work = {.fault = &ignored};
    struct attempt_genesis known = {.fix = ""};
    char folder[sizeof work.store + 16], whole[HEX_TEXT(HASH_SIZE)], note[SMALL];
    if (!roll_hash_set(genesis) || !locate_upgrade_folder(home, &work))
        return known;
    snprintf(folder, sizeof folder, "%s/%" PRIu32, work.store, attempt);
    hex_encode(genesis, HASH_SIZE, whole);
    if (!read_plan_note(folder, DIGESTS, whole, note) ||
        !hex_decode(note, strlen(note), known.state, HASH_SIZE))
        memset(known.state, 0, HASH_SIZE);
    if (read_plan_note(folder, FIX, whole, note))
        text_fit(known.fix, sizeof known.fix, "%s", note);
    if (!read_plan_note(folder, FIXED, whole, note) ||
        !hex_decode(note, strlen(note), known.fixed, HASH_SIZE))
        memset(known.fixed, 0, HASH_SIZE);
    return known;
}

/* Builds the genesis in `folder`, and the notes on it. */
static bool build_attempt_genesis(const struct attempt_work *work, const char *folder,
                                  uint8_t genesis[HASH_SIZE])
{
    char list[UNEXPORTED_TEXT_MAX], line[SMALL];
    uint32_t exported;
    if (!attempt_write_genesis(work, folder, genesis, &exported) ||
        !write_digest(work, folder, genesis, NULL))
        return false;
    snprintf(line, sizeof line, "%s %s\n", work->attempt->plan, unexported_list(exported, list));
    return exported == 0 || write_text_file(work, folder, EXPORTED, line);
}

/* Creates the folder `part` with the attempt's data, and its genesis.json if it needs one, whose
 * SHA-256 goes to `genesis`. */
static bool build_attempt_folder(const struct attempt_work *work, const char *part,
                                 uint8_t genesis[HASH_SIZE])
{
    return create_owned_folder(work, part) &&
           (work->attempt->rung.form == FORM_DATA || build_attempt_genesis(work, part, genesis)) &&
           build_attempt_data(work, part);
}

bool attempt_make(const struct attempt *attempt, const char *scratch, uint8_t genesis[HASH_SIZE],
                  struct fault *fault)
{
    struct attempt_work work = {.attempt = attempt, .scratch = scratch, .fault = fault};
    char name[16], part[24], path[COSMOVISOR_PATH_MAX];
    memset(genesis, 0, HASH_SIZE);
    if (!attempt_fits(attempt->home, fault) || !open_attempt_work(&work))
        return false;
    int OPENED lock = lock_node_data(&work, fault);
    int OPENED store = lock < 0 ? -1 : disk_folder(work.store, fault);
    snprintf(name, sizeof name, "%" PRIu32, attempt->rung.attempt);
    snprintf(part, sizeof part, "%s.part", name);
    snprintf(path, sizeof path, "%s/%s", work.store, part);
    return store >= 0 && remove_from_upgrade_folder(&work, part) &&
           build_attempt_folder(&work, path, genesis) && remove_from_upgrade_folder(&work, name) &&
           ((renameat(store, part, store, name) == 0 && fsync(store) == 0) ||
            disk_fault(path, fault));
}

/* --- installing --- */

/* Returns whether the node's data are already those of this attempt. */
static bool is_attempt_installed(const struct attempt_work *work)
{
    return read_attempt_number(work->attempt->plan, work->data) == (int)work->attempt->rung.attempt;
}

/* Returns whether the node has databases that someone else has put in place of an attempt's, as from
 * a snapshot. */
static bool has_operators_data(const struct attempt_work *work)
{
    char path[COSMOVISOR_PATH_MAX];
    return are_halt_data_aside(work) && read_attempt_number(work->attempt->plan, work->data) < 0 &&
           access(text_fit(path, sizeof path, "%s/application.db", work->data), F_OK) == 0;
}

/* Returns how many folders with the operator's data have been put aside. */
static int count_operators_folders(const struct attempt_work *work)
{
    char path[COSMOVISOR_PATH_MAX];
    int count = 0;
    while (access(text_fit(path, sizeof path, "%s/" BY_HAND, work->store, count + 1), F_OK) == 0)
        count++;
    return count;
}

/* Adds the steps that replace the node's data by those in the attempt's `folder`, which are made
 * again if they have been used. The chain's original data stay as halt/, and the operator's as
 * by-hand-N/; those of an attempt are removed. */
static bool plan_data(const struct attempt_work *work, const char *folder, struct swap *swap)
{
    char data[COSMOVISOR_PATH_MAX], aside[COSMOVISOR_PATH_MAX];
    struct ladder_signed own = work->attempt->own, present;
    snprintf(data, sizeof data, "%.4000s/data", folder);
    snprintf(aside, sizeof aside, "%s/%s", work->store,
             are_halt_data_aside(work) ? "left" : "halt");
    bool is_used = read_attempt_number(work->attempt->plan, data) < 0;
    bool is_replaced = is_used && are_halt_data_aside(work) &&
                       read_attempt_number(work->attempt->plan, work->data) < 0;
    if (has_operators_data(work)) {
        if (is_used && !work->attempt->is_fresh)
            return fault_set(work->fault,
                             "%.200s has been replaced by hand; `stagger upgrade retry` puts it "
                             "aside, and starts from the genesis",
                             work->data);
        text_fit(aside, sizeof aside, "%s/" BY_HAND, work->store,
                 count_operators_folders(work) + 1);
    }
    if (is_used && (!remove_from_upgrade_folder(work, data + strlen(work->store) + 1) ||
                    !build_attempt_data(work, folder)))
        return false;
    if ((is_replaced || is_attempt_installed(work)) && read_signing_state(work->data, &present) &&
        ladder_signed_after(present, own))
        own = present;
    if (access(work->data, F_OK) == 0)
        swap_add(swap, SWAP_OUT, work->data, aside);
    swap_add(swap, SWAP_IN, data, work->data);
    return raise_signing_state(work, data, &own) && remove_from_upgrade_folder(work, "left");
}

/* Adds the step that replaces config/genesis.json by the one in the attempt's `folder`. It renames,
 * and never writes to the old file, because HOME/data-upgrade has a hard link to that. */
static bool plan_genesis(const struct attempt_work *work, const char *folder, struct swap *swap)
{
    char draft[PLACE_MAX], from[PLACE_MAX + sizeof GENESIS], to[PLACE_MAX];
    snprintf(draft, sizeof draft, "%s/config/" DRAFT, swap->home);
    snprintf(from, sizeof from, "%s/" GENESIS, draft);
    snprintf(to, sizeof to, "%s/config/" GENESIS, swap->home);
    if (!marked_remove(AT_FDCWD, draft, NULL, &(struct mark_owner){.data = work->data},
                       work->fault))
        return false;
    int OPENED opened = swap_create_folder(swap, draft, "genesis", work->fault);
    swap_add(swap, SWAP_LINK, from, to);
    return opened >= 0 && link_or_copy_genesis(folder, opened, work->fault) &&
           (fsync(opened) == 0 || disk_fault(draft, work->fault));
}

/* Gives the genesis in the attempt's `folder` the version of a fixed binary, which refuses any
 * other. The genesis comes last, so that a repetition after a crash still finds the difference. Its
 * digests are written again, since 0.3.0 has none for it. */
static bool adapt_genesis_to_fix(const struct attempt_work *work, const char *folder)
{
    const uint8_t *agreed = work->attempt->agreed;
    char version[ATTEMPT_VERSION_MAX];
    if (!roll_hash_set(agreed) || !attempt_needs_other_version(work, folder, version))
        return true;
    return write_digest(work, folder, agreed, NULL) &&
           write_digest(work, folder, agreed, version) &&
           write_genesis_note(work, folder, FIX, agreed, version) &&
           attempt_replace_version(work, folder, version);
}

static bool swap_attempt_in(const struct attempt_work *work)
{
    const struct attempt *attempt = work->attempt;
    struct swap swap = {.home = attempt->home, .data = work->data};
    char folder[COSMOVISOR_PATH_MAX];
    bool needs_data = attempt->is_fresh || !is_attempt_installed(work);
    snprintf(folder, sizeof folder, "%s/%" PRIu32, work->store, attempt->rung.attempt);
    if (!adapt_genesis_to_fix(work, folder) ||
        (attempt->rung.form != FORM_DATA &&
         !write_text_file(work, work->store, KEEP, attempt->plan)))
        return false;
    if ((!needs_data || plan_data(work, folder, &swap)) &&
        (attempt->rung.form == FORM_DATA || plan_genesis(work, folder, &swap)))
        return swap_commit(&swap, work->fault);
    swap_cancel(&swap);
    return false;
}

/* Removes the signing states of all data that are put aside (A2). */
static bool remove_old_signing_states(const struct attempt_work *work)
{
    char name[64];
    for (int i = count_operators_folders(work); i > 0; i--)
        if (!remove_from_upgrade_folder(work, text_fit(name, sizeof name, BY_HAND "/" STATE, i)) ||
            !remove_from_upgrade_folder(work, text_fit(name, sizeof name, BY_HAND "/" HELD, i)))
            return false;
    return remove_from_upgrade_folder(work, "halt/" STATE) &&
           remove_from_upgrade_folder(work, "halt/" HELD);
}

bool attempt_install(const struct attempt *attempt, const char *scratch, struct fault *fault)
{
    struct attempt_work work = {.attempt = attempt, .scratch = scratch, .fault = fault};
    struct fault runs;
    if (!open_attempt_work(&work))
        return false;
    int OPENED lock = lock_node_data(&work, &runs);
    if (lock < 0)
        return is_attempt_installed(&work) || fault_set(fault, "%s", runs.text);
    return swap_attempt_in(&work) && raise_signing_state(&work, work.data, &attempt->own) &&
           remove_from_upgrade_folder(&work, "left") && remove_old_signing_states(&work);
}
