#include "node/command/restore_risks.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "node/backup/facts.h"
#include "node/backup/swap.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/lock.h"
#include "node/base/marked.h"
#include "node/base/node_options.h"
#include "node/base/prompt.h"
#include "node/command/check_finding.h"
#include "node/command/commands.h"
#include "node/home/databases.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/runtime/runtime.h"
#include "node/upgrade/agreed_record.h"
#include "node/upgrade/history.h"
#include "node/upgrade/versions.h"
#include "proto/base/shown.h"

#define SIDECAR_DEPTH 3 /* as in data/oracle/prices.db/LOCK */

/* --- upgrades since the backup --- */

/* The entries of the agent's history that have come after a backup. */
struct later_upgrades {
    const json_t *fork;      /* the first fork that is final, or NULL */
    const json_t *announced; /* the first upgrade at an announced height, or NULL */
    uint32_t count;          /* of all that have halted the chain */
};

static json_t *read_agents_history(const struct settings *settings)
{
    const char *dir = settings_find_agent_dir(settings);
    if (!dir)
        return NULL;
    RIGHTS_OF_AGENT(dir);
    return history_read(dir, NULL);
}

/* Returns whether a backup was made before an upgrade. A validator can have signed one height more
 * than the chain has. A fork that the agent has only watched has no height. */
static bool is_backup_before(const char *path, const json_t *upgrade)
{
    uint64_t height = (uint64_t)in_number(upgrade, "height");
    return backup_facts_are_of_chain(path, in_text(upgrade, "chain_id")) &&
           (height == 0 || backup_facts_read(path).height <= height + 1);
}

static struct later_upgrades find_later_upgrades(const json_t *history, const char *path)
{
    struct later_upgrades later = {.count = 0};
    for (size_t i = 0; i < json_array_size(history); i++) {
        const json_t *entry = json_array_get(history, i);
        const char *kind = in_text(entry, "kind");
        if (strcmp(in_text(entry, "verdict"), "pass") != 0 || strcmp(kind, "rolling") == 0 ||
            !is_backup_before(path, entry))
            continue;
        later.count++;
        if (!later.fork && strcmp(kind, "fork") == 0)
            later.fork = entry;
        if (!later.announced && history_is_agreed(entry))
            later.announced = entry;
    }
    return later;
}

/* Returns whether the backup has the very data on which the only upgrade since has started, and a
 * version from after that upgrade is installed. */
static bool is_backup_of_halt(const struct backup *backup, const char *path,
                              const struct later_upgrades *later)
{
    const char *replaced = in_text(later->announced, "replaces");
    struct mark mark;
    return later->count == 1 && !backup->plain && marked_read(AT_FDCWD, path, &mark) &&
           backup_facts_read(path).height + 1 >= (uint64_t)in_number(later->announced, "height") &&
           strcmp(mark.label, replaced) == 0 && !cosmovisor_is_current(&backup->tree, replaced);
}

/* Returns the same for an announced upgrade whose version is installed, and has not signed yet. */
static bool is_backup_of_present_halt(const struct settings *settings, const char *path)
{
    uint64_t height = backup_facts_read(path).height;
    struct agreed_record pending;
    struct fault unused;
    RIGHTS_OF_AGENT(settings_find_agent_dir(settings));
    return agreed_record_load(settings_find_agent_dir(settings), &pending, &unused) &&
           pending.stage == AGREED_INSTALLED && height + 1 >= pending.plan.height;
}

/* Returns whether the agent can take the backup's version through the only upgrade since once
 * more. It has to arm the node before any start, so it must run the node itself. */
static bool can_repeat_upgrade(const struct settings *settings, const struct backup *backup,
                               const char *path, const struct later_upgrades *later)
{
    uint64_t height = backup_facts_read(path).height;
    struct agreed_record pending;
    struct fault unused;
    char value[NODE_CONFIG_VALUE_MAX];
    if (halt_settings_read_time(settings) > 0 ||
        node_options_find_override(place_home(settings), "halt-height", value))
        return false; /* the agent does not arm such a node */
    RIGHTS_OF_AGENT(settings_find_agent_dir(settings));
    return later->count == 1 && !backup->plain && runtime_driver(settings)->is_parent &&
           versions_are_switched(settings, NULL) && height > 0 &&
           height + 1 < (uint64_t)in_number(later->announced, "height") &&
           agreed_record_load(settings_find_agent_dir(settings), &pending, &unused) &&
           pending.stage == AGREED_NONE;
}

/* Leaves the agent a note to repeat the upgrade if it starts the backup's version. The note comes
 * before the restore, after which the agent can start the node at any moment. */
static bool order_repetition(const struct settings *settings, const char *path,
                             const json_t *upgrade)
{
    struct mark mark;
    struct fault unused;
    if (!marked_read(AT_FDCWD, path, &mark) || !*mark.label ||
        !history_note_restored(settings_find_agent_dir(settings), upgrade, mark.label, &unused))
        return false;
    print_line(stdout,
               "with this backup the node halts at height %" PRId64 " again, and the agent "
               "repeats upgrade %.60s there",
               in_number(upgrade, "height"), in_text(upgrade, "name"));
    return true;
}

static void warn_of_announced_height(const char *name, const json_t *upgrade)
{
    print_line(stderr,
               "warning: %s is from before upgrade %.60s at the announced height %" PRId64
               ". The version that ran with it does not halt there, and computes a wrong state "
               "after it: take a later backup or a snapshot instead",
               name, in_text(upgrade, "name"), in_number(upgrade, "height"));
}

/* --- the chain and the host --- */

static bool warn_if_chain_has_halted(const struct settings *settings)
{
    struct running_agent running = {.answer = NULL};
    running_ask_agent(&running, settings);
    bool has_halted = in_bool(running.answer, "signer_in_halt");
    running_clear(&running);
    if (has_halted)
        print_line(stderr, "warning: the agent reports that the chain has halted. This restore "
                           "also replaces the WAL, so the validator cannot sign the rounds of "
                           "that height again: if you can, wait until blocks come");
    return has_halted;
}

/* Warns of the first file below `folder` that a different process has locked. */
/* NOLINTNEXTLINE(misc-no-recursion): `depth` limits it. */
static bool warn_of_sidecar(const char *folder, const struct lock_summary *locks, int depth)
{
    char path[PATH_MAX];
    struct stat about;
    DIR *LISTED list = opendir(folder);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        if (*name == '.' || lstat(text_fit(path, sizeof path, "%s/%s", folder, name), &about) != 0)
            continue;
        pid_t holder = lock_summary_may_have(locks, &about) ? lock_find_holder(&about, false) : 0;
        if (holder != 0 && holder != getpid()) {
            print_line(stderr,
                       "warning: a running program has locked %s, which this restore replaces: "
                       "stop that program first",
                       path);
            return true;
        }
        if (S_ISDIR(about.st_mode) && depth > 1 && warn_of_sidecar(path, locks, depth - 1))
            return true;
    }
    return false;
}

bool restore_judge_risks(const struct settings *settings, const struct backup *backup,
                         const char *path, struct restore_request *request, struct fault *fault)
{
    struct lock_summary locks;
    if (!*path || databases_are_locked(backup->tree.home))
        return true; /* the restore itself refuses that */
    json_auto_t *history = read_agents_history(settings);
    const struct later_upgrades later = find_later_upgrades(history, path);
    if (later.fork && !request->is_forced && backup_facts_are_of_other_genesis(backup, path))
        return fault_set(fault,
                         "%s is from before the fork %.60s, which is final, so the node cannot "
                         "follow the chain with it: take a later backup or a snapshot; --force "
                         "restores it all the same",
                         request->name, in_text(later.fork, "name"));
    (void)fflush(stdout);
    lock_read_summary(&locks);
    bool has_warned = warn_of_sidecar(backup->data, &locks, SIDECAR_DEPTH);
    has_warned |= warn_if_chain_has_halted(settings);
    bool is_guided = later.announced && !request->is_forced;
    if ((is_guided && is_backup_of_halt(backup, path, &later)) ||
        (!request->is_forced && is_backup_of_present_halt(settings, path))) {
        request->version = "";
    } else if (later.announced &&
               !(is_guided && can_repeat_upgrade(settings, backup, path, &later) &&
                 order_repetition(settings, path, later.announced))) {
        warn_of_announced_height(request->name, later.announced);
        has_warned = true;
    }
    return !has_warned || request->is_forced || prompt_ask_to_continue() ||
           fault_set(fault, "nothing was changed; --force skips this question");
}

void restore_withdraw_repetition(const struct settings *settings, const struct backup *backup)
{
    json_auto_t *history = read_agents_history(settings);
    const json_t *upgrade = history_find_restored(history);
    struct fault unused;
    if (upgrade && !swap_has_record(backup->tree.home) &&
        !cosmovisor_is_current(&backup->tree, in_text(upgrade, "restored")))
        (void)!history_note_restored(settings_find_agent_dir(settings), upgrade, NULL, &unused);
}
