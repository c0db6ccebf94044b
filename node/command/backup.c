/* `stagger backup list|make|restore|abandon|tidy`: the copies of a node's data that turns make. */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <fcntl.h>

#include "node/base/disk.h"
#include "node/command/check_finding.h"
#include "node/command/commands.h"
#include "node/command/restore_risks.h"
#include "node/command/restore_wal.h"
#include "node/backup/backup.h"
#include "node/runtime/host_lock.h"
#include "node/backup/facts.h"
#include "node/backup/restore.h"
#include "node/home/places.h"
#include "node/backup/swap.h"
#include "node/base/marked.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/backup/folder.h"

#define PROGRESS_MS 1000
#define MB ((uint64_t)1000000)
#define LATEST "latest"

struct wishes {
    bool json, settings, force;
    int64_t told_ms; /* when progress was last printed */
};

static bool on_progress(void *owner, uint64_t done, uint64_t all)
{
    int64_t *told_ms = owner, now_ms = zclock_mono();
    if (now_ms < *told_ms + PROGRESS_MS || all == 0)
        return true;
    *told_ms = now_ms;
    printf("%" PRIu64 " of %" PRIu64 " MB copied\n", done / MB, all / MB);
    (void)fflush(stdout);
    return true;
}

static struct host_lock hold; /* until the command ends */
static pid_t holder;          /* and not a child of its */

static void end_hold(void)
{
    if (getpid() == holder)
        host_lock_release(&hold);
}

/* The node's backups; what changes its data waits for nobody who works on them. */
static bool begin(struct command_call *call, struct backup *backup)
{
    if (!backup_open(backup, call->settings, &call->fault))
        return false;
    hold = host_lock_prepare(backup->tree.home, settings_find_agent_dir(call->settings));
    bool within = getenv("STAGGER_TURN_STEP") != NULL; /* a hook of its agent */
    if (call->command->operand && !within && !host_lock_share(&hold))
        return fault_set(&call->fault, "%s: try again when that is done", hold.text);
    holder = getpid();
    (void)atexit(end_hold);
    struct wishes *wishes = call->wishes;
    wishes->told_ms = zclock_mono();
    backup->progress = on_progress;
    backup->owner = &wishes->told_ms;
    return true;
}

/* What is known of a backup. */
struct listed {
    struct backup_node node;
    struct mark mark;
};

static struct listed describe_backup(const struct backup *backup, const char *name)
{
    struct listed listed = {.node = {0}};
    char path[PATH_MAX];
    if (backup_find(backup, name, path, NULL)) {
        RIGHTS_OF(rights_admit_copy(path));
        listed.node = backup_facts_read(path);
        (void)marked_read(AT_FDCWD, path, &listed.mark);
    }
    return listed;
}

/* Returns the version that ran with a backup's data, or "". */
static const char *get_version(const struct listed *listed)
{
    return *listed->mark.label ? listed->mark.label : listed->node.version;
}

/* Scripts read the names from a pipe, so the rest goes to standard error there. */
static void print_backup(const char *name, const struct listed *listed)
{
    char height[40] = "", facts[FAULT_MAX];
    const char *health = backup_health_name(listed->node.health);
    if (listed->node.height > 0)
        snprintf(height, sizeof height, "  height %" PRIu64, listed->node.height);
    snprintf(facts, sizeof facts, "%s%.200s%s%s%s", *get_version(listed) ? "  version " : "",
             get_version(listed), height, *health ? "  node " : "", health);
    if (isatty(STDOUT_FILENO)) {
        print_line(stdout, "%s%s", name, facts);
        return;
    }
    puts(name);
    (void)fflush(stdout);
    if (*height || *health)
        print_line(stderr, "%s", facts);
}

static json_t *backup_json(const char *name, const struct listed *listed)
{
    const char *health = backup_health_name(listed->node.health);
    return json_pack("{s:o, s:o?, s:o?, s:s?}", "name", json_text(name), "version",
                     *get_version(listed) ? json_text(get_version(listed)) : NULL, "height",
                     listed->node.height ? json_integer((json_int_t)listed->node.height) : NULL,
                     "node", *health ? health : NULL);
}

/* Like the facts of a backup, this stays out of a pipe. */
static void say_no_backups(const struct backup *backup, const struct settings *settings)
{
    uint32_t kept = 0;
    bool is_off = backup_count(settings, &kept, NULL) && kept == 0;
    print_line(isatty(STDOUT_FILENO) ? stdout : stderr, "there are no backups%s%s%s",
               *backup->folder ? " in " : "", backup->folder,
               is_off ? ", and the agent makes none: see process.backups" : "");
}

static int list(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    struct backup backup;
    char(*names)[BACKUP_NAME_MAX];
    size_t count;
    if (!begin(call, &backup) || !backup_list(&backup, &names, &count, &call->fault))
        return COMMAND_USAGE;
    json_t *all = wishes->json ? json_array() : NULL;
    for (size_t i = 0; i < count; i++) {
        const struct listed listed = describe_backup(&backup, names[i]);
        if (all)
            json_array_append_new(all, backup_json(names[i], &listed));
        else
            print_backup(names[i], &listed);
    }
    if (all)
        json_line(json_pack("{s:o}", "backups", all), stdout);
    else if (count == 0)
        say_no_backups(&backup, call->settings);
    free(names);
    return COMMAND_DONE;
}

/* Returns the height of the node's data, or 0 if it is not known. The signing state of a sentry, or
 * of a node with a remote signer, does not show it. So the agent of this home is asked too. */
static uint64_t find_data_height(const struct settings *settings, const char *home)
{
    struct running_agent running = {.answer = NULL};
    uint64_t shown = 0, signed_to = place_signed_height(home);
    running_ask_agent(&running, settings);
    const char *agents_home = running.settings ? place_home(running.settings) : NULL;
    if (agents_home && disk_same(agents_home, home))
        shown = (uint64_t)in_number(running.answer, "node_height");
    running_clear(&running);
    return shown > signed_to ? shown : signed_to;
}

static int make(struct command_call *call)
{
    struct backup backup;
    char name[BACKUP_NAME_MAX], path[COSMOVISOR_PATH_MAX + BACKUP_NAME_MAX];
    if (!begin(call, &backup))
        return COMMAND_USAGE;
    backup_name("", name);
    const char *wanted = call->word_count ? call->words[0] : name;
    snprintf(path, sizeof path, "%s/%.63s", backup.folder, wanted);
    bool old = access(path, F_OK) == 0;
    backup.node.height = find_data_height(call->settings, backup.tree.home);
    if (!backup_make(&backup, wanted, &call->fault))
        return COMMAND_USAGE;
    printf("%s %s\n", path, old ? "existed before, and is unchanged" : "has been made");
    return COMMAND_DONE;
}

static bool has_database(const char *path)
{
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (fnmatch("*.db", name, 0) == 0)
            return true;
    return false;
}

/* Checks that a folder that stagger has not made holds a node's data. Its name alone proves nothing, and the node would begin from block 0. */
static bool check_databases(const struct backup *backup, const char *name, struct fault *fault)
{
    char path[PATH_MAX];
    struct mark mark;
    if (!backup_find(backup, name, path, NULL) || !disk_allows(path, R_OK) ||
        marked_read(AT_FDCWD, path, &mark) || has_database(path))
        return true;
    if (!has_database(backup->data)) { /* nothing is lost, as after a reset */
        print_line(stderr, "note: %.63s has no database, so the node might begin from block 0",
                   name);
        return true;
    }
    return fault_set(fault,
                     "%.63s has no database, so it is no copy of the node's data: name a different "
                     "backup, or pass --force",
                     name);
}

static bool is_doubtful(const struct backup *backup, const char *name)
{
    char path[PATH_MAX];
    return backup_find(backup, name, path, NULL) && backup_might_be_of_other_node(backup, path);
}

/* Returns whether stagger has made a backup for this data folder, while the node was not stuck. */
static bool is_own_and_usable(const struct backup *backup, const char *name)
{
    const struct listed listed = describe_backup(backup, name);
    return *listed.mark.data && !is_doubtful(backup, name) && listed.node.health != BACKUP_STUCK;
}

/* Drops the backups that might be a different node's from the list, and returns how many are left.
 * They stay if this node has no usable one, as that is how it looks after the home has moved. */
static size_t drop_doubtful_backups(const struct backup *backup, char (*names)[BACKUP_NAME_MAX],
                                    size_t count)
{
    size_t doubtful = 0, usable = 0, kept = 0;
    for (size_t i = 0; i < count; i++) {
        doubtful += is_doubtful(backup, names[i]);
        usable += is_own_and_usable(backup, names[i]);
    }
    if (doubtful > 0 && usable == 0) {
        print_line(stdout, "%s backups were made for a data folder that does not exist here",
                   doubtful == count ? "the" : "some");
        return count;
    }
    for (size_t i = 0; i < count; i++) {
        if (is_doubtful(backup, names[i]))
            print_line(stdout,
                       "%s is skipped: it was made for a data folder that does not exist here",
                       names[i]);
        else
            memmove(names[kept++], names[i], BACKUP_NAME_MAX);
    }
    return kept;
}

/* The data of a node that was stuck are only taken if there are no others. */
static bool find_latest(const struct backup *backup, char name[BACKUP_NAME_MAX],
                        struct fault *fault)
{
    char(*names)[BACKUP_NAME_MAX];
    size_t listed;
    if (!backup_list(backup, &names, &listed, fault))
        return false;
    if (listed == 0 && !backup->is_copied_home) {
        struct backup copy = *backup;
        copy.is_copied_home = true;
        free(names);
        return find_latest(&copy, name, fault);
    }
    size_t count = drop_doubtful_backups(backup, names, listed), good = count;
    while (good > 0 && describe_backup(backup, names[good - 1]).node.health == BACKUP_STUCK)
        good--;
    for (size_t i = good; good > 0 && i < count; i++)
        printf("%s is skipped: the node was stuck when it was made\n", names[i]);
    if (count > 0)
        memcpy(name, names[(good > 0 ? good : count) - 1], BACKUP_NAME_MAX);
    free(names);
    return count > 0 || fault_set(fault, "there are no backups in %.250s", backup->folder);
}

static void print_restored(const struct backup *backup, const struct restore_request *request,
                           const struct restore_result *result)
{
    const char *name = request->name;
    const struct backup_node node = describe_backup(backup, name).node;
    if (result->was_interrupted) {
        printf(
            "%s is restored: the interrupted restore is finished, and the backup itself has become the node's data\n",
            name);
        return;
    }
    if (request->version)
        puts("the installed version stays: these data are of an announced height, which the "
             "previous version must not pass; --force brings that one back too");
    else if (*result->version)
        printf("current is %s, which ran with this data\n", result->version);
    else if (*node.version)
        print_line(stdout, "install %s, which ran with this data, unless it is installed already",
                   node.version);
    else if (backup->plain)
        puts("install the version that ran with this data, unless it is installed already");
    else
        puts("the backup does not say which version ran with it: check that `current` is that "
             "version");
    if (*result->folder)
        print_line(stdout, "%s", result->folder);
    if (*result->settings)
        print_line(stdout, "the backup's settings are back: %s", result->settings);
    if (result->is_used_up)
        puts("there was no room for a copy, so the backup itself has become the node's data");
    printf("%s is restored, and the data that it replaced is in %s\n", name, result->replaced);
    if (result->has_other_genesis)
        print_line(stderr,
                   "warning: %s was made with a different genesis: before you start the node, put "
                   "that one back; if its chain has ended, take a snapshot of the new chain",
                   name);
    if (backup_is_full(backup->data))
        printf("the disk is full: remove %s if you do not need it\n", result->replaced);
}

/* Returns the rights with which to restore from `path`. The home's owner can give any folder of root's there the name of a backup, so
 * only one with databases is read as root. */
static struct rights_owner choose_copy_reader(const char *path)
{
    const struct rights_owner present = rights_find_present(), reader = rights_admit_copy(path);
    RIGHTS_OF(reader);
    if (has_database(path))
        return reader;
    (void)rights_admit_copy("");
    return present;
}

/* Checks and restores the requested backup, which can be a copy that root has made by hand. */
static bool restore_copy(const struct settings *settings, const struct backup *backup,
                         struct restore_request *request, struct restore_result *result,
                         struct fault *fault)
{
    char path[PATH_MAX];
    if (!backup_name_check(request->name, NULL) || !backup_find(backup, request->name, path, NULL))
        *path = '\0';
    RIGHTS_OF(choose_copy_reader(path));
    bool is_restored = (request->is_forced || check_databases(backup, request->name, fault)) &&
                       restore_judge_risks(settings, backup, path, request, fault) &&
                       restore_run(backup, request, result, fault);
    restore_withdraw_repetition(settings, backup);
    return is_restored;
}

static int restore(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    struct backup backup;
    struct restore_result result;
    char name[BACKUP_NAME_MAX];
    struct restore_request request = {
        .name = name, .takes_backup_settings = wishes->settings, .is_forced = wishes->force};
    if (!begin(call, &backup))
        return COMMAND_USAGE;
    if (call->word_count == 0)
        return command_fail(call, COMMAND_USAGE,
                            "name the backup: `stagger backup list` shows them, and `" LATEST
                            "` is the latest");
    snprintf(name, sizeof name, "%.63s", call->words[0]);
    restore_watch_wal(backup.tree.home, &request);
    if ((strcmp(name, LATEST) == 0 && !find_latest(&backup, name, &call->fault)) ||
        !restore_copy(call->settings, &backup, &request, &result, &call->fault))
        return COMMAND_USAGE;
    print_restored(&backup, &request, &result);
    if (!result.has_other_genesis)
        restore_advise_on_wal(backup.tree.home, result.replaced_wal);
    return COMMAND_DONE;
}

static int abandon(struct command_call *call)
{
    struct backup backup;
    if (!backup_open_home(&backup, call->settings, &call->fault))
        return COMMAND_USAGE;
    if (!swap_has_record(backup.tree.home)) {
        puts("no restore is unfinished");
        return COMMAND_DONE;
    }
    if (!restore_abandon(&backup, &call->fault))
        return COMMAND_USAGE;
    puts("the unfinished restore is given up: the node can start on its files as they are now");
    return COMMAND_DONE;
}

static int tidy(struct command_call *call)
{
    struct backup backup;
    uint32_t count;
    char(*names)[BACKUP_NAME_MAX], path[COSMOVISOR_PATH_MAX + BACKUP_NAME_MAX];
    size_t had;
    if (!begin(call, &backup) || !backup_count(call->settings, &count, &call->fault) ||
        !backup_list(&backup, &names, &had, &call->fault))
        return COMMAND_USAGE;
    backup.sacrifice = BACKUP_SACRIFICE_OLDER;
    bool good = backup_tidy(&backup, count, &call->fault);
    for (size_t i = 0; i < had; i++) {
        snprintf(path, sizeof path, "%s/%.63s", backup.folder, names[i]);
        if (access(path, F_OK) != 0)
            printf("%s has been removed\n", path);
    }
    free(names);
    return good ? COMMAND_DONE : COMMAND_USAGE;
}

/* --- the command line --- */

enum { FOR_LIST = 1, FOR_RESTORE = 2 };

static const struct command_option options[] = {
    {"json", NULL, "print one line of JSON", .at = offsetof(struct wishes, json), .only = FOR_LIST},
    {"settings", NULL,
     "restore config/*.toml too, except for the signer, halt-height and mempool size",
     .at = offsetof(struct wishes, settings), .only = FOR_RESTORE},
    {"force", NULL,
     "ask nothing, and restore even a backup of a different node, one that lacks a database, "
     "or one from before a fork",
     .at = offsetof(struct wishes, force), .only = FOR_RESTORE},
    {0}};

static struct command_needs list_needs(const struct command_call *call)
{
    return (struct command_needs){.backups = true, .root = call->command->bit == FOR_RESTORE};
}

static const struct command_input input = {
    .options = options,
    .settings =
        (const enum setting[]){SETTING_PROCESS_HOME, SETTING_PROCESS_NAME, SETTING_PROCESS_BACKUPS,
                               SETTING_PROCESS_BACKUP_DIR, SETTING_PROCESS_USER, SETTING_COUNT},
    .wishes = sizeof(struct wishes),
    .rights = COMMAND_AS_HOME_OWNER,
    .list_needs = list_needs};

static const struct command commands[] = {
    {"backup list",
     "Prints the backups of the node's data, the oldest first, each with its version, its height, and\nwhether the validator was signing. In a pipe only the names are on standard output.\nWithout cosmovisor's folders, only the agent's backups with the driver docker name their version.",
     list, .input = &input, .bit = FOR_LIST, .only_asks = true},
    {"backup make",
     "Makes a backup of the node's data, as a turn does before it installs a new version: "
     "without\npriv_validator_state.json. Refused while a node is running.",
     .run = make, .input = &input, .operand = "[NAME]", .most = 1},
    {"backup restore",
     "Restores a backup into the node's data folder. With cosmovisor's folders it also makes the\n"
     "version current that ran with the backup; without them, install that version yourself.\n"
     "Refused while a node is running. priv_validator_state.json stays as it is, so that nothing is\n"
     "signed twice. The data that is replaced is moved to a different folder, not deleted.\n\n"
     "If the chain has halted, wait: a restore also replaces the node's WAL, without which it\n"
     "cannot sign the rounds of that height again.",
     .run = restore, .input = &input, .bit = FOR_RESTORE, .operand = "NAME|" LATEST, .most = 1},
    {"backup tidy",
     "Removes the backups that turns have made, and data that a backup has replaced, except for the\n"
     "latest process.backups; with 0, none is removed. It also keeps the latest backup of a node\n"
     "that worked. If the disk is full, it can remove one more.",
     tidy, .input = &input},
    {"backup abandon",
     "Gives up a restore that was interrupted and cannot be finished. The node's files stay as they\nare, even if they are a mixture: use this after you have put whole data in place by hand.",
     abandon, .input = &input}};

static const struct command_family family = {
    .begin = "usage: stagger backup COMMAND [NAME] [OPTIONS]\n\nBackups of the node's data, made "
             "before a turn installs a new version.\n",
    .end = "\n`stagger backup COMMAND --help` lists the options of a command.",
    .columns = 8,
    .expected = "expected one of list, make, restore, tidy and abandon",
    .list = {{commands, "print the backups, the oldest first"},
             {commands + 1, "make a backup, while the node is stopped"},
             {commands + 2, "restore a backup, while the node is stopped"},
             {commands + 3, "remove all backups but the latest"},
             {commands + 4, "give up a restore that cannot be finished"}}};

const struct command command_backup = {"backup", .family = &family};
