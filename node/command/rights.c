/* Drops the privileges of a command that root has started, once, before it runs (invariant
 * `no-more-rights`). */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/named.h"
#include "node/base/rights.h"
#include "node/base/spawn.h"
#include "node/command/commands.h"
#include "node/backup/backup.h"
#include "node/home/node_user.h"
#include "node/problem/advice.h"
#include "node/home/owner.h"
#include "node/home/places.h"
#include "node/setup/program.h"
#include "proto/base/input.h"

/* --- the configuration --- */

/* Drops privileges to the user who can write the configuration, so that its commands and paths
 * never get more rights than that user has. A question keeps them, and starts programs only as that
 * user. */
static bool yield_to_config_writer(const struct settings *settings, bool only_asks,
                                   struct fault *fault)
{
    struct rights_owner writer;
    struct fault unused;
    if (!only_asks)
        return settings_find_writer(settings, &writer, fault) && rights_drop(writer, fault);
    bool has_one_writer = settings_find_writer(settings, &writer, &unused);
    rights_limit_children(has_one_writer ? writer.uid : RIGHTS_NO_USER);
    return true;
}

/* --- the node's home --- */

/* Lets this process keep root's access to the backup folder, if the home's owner cannot create and
 * remove backups there, and returns whether it did. If the owner cannot even read the folder, it
 * adds the right to search to `owner`. */
static bool admit_backup_folder(const struct settings *settings, struct rights_owner *owner)
{
    const char *folder = backup_named_folder(settings);
    if (!folder)
        return false;
    const struct rights_owner controller = rights_find_controller(folder);
    RIGHTS_OF(*owner);
    if (disk_allows(folder, R_OK | W_OK | X_OK) ||
        (controller.uid == owner->uid && !controller.is_shut_out) || !rights_admit_folder(folder))
        return false;
    owner->is_shut_out = owner->is_shut_out || !disk_allows(folder, R_OK | X_OK);
    return true;
}

/* Returns whether the node runs as root: node_user.h, and its unit. */
static bool is_node_root(const struct settings *settings)
{
    const struct host here = {.root_fd = -1};
    const char *unit = settings_text(settings, SETTING_SYSTEMD_UNIT);
    return home_runs_node_as_root(settings) ||
           (unit && settings_choice(settings, SETTING_PROCESS_USER) == NODE_USER_AUTO &&
            node_is_root_in_unit(&here, unit) && !home_has_owners_node(place_home(settings)));
}

/* Switches to the owner of the node's home: for good, or reversibly if the command needs root
 * later. Before that it gives that owner the versions and the node's lock, if they are needed.
 * Stays root if the node runs as root, because it leaves files that the home's owner cannot read or
 * replace. */
static bool become_home_owner(const struct settings *settings, struct command_needs needs,
                              struct fault *fault)
{
    char tree[PATH_MAX];
    const char *home = place_home(settings);
    struct rights_owner owner = home_find_owner(home);
    if (owner.uid == 0)
        return true;
    snprintf(tree, sizeof tree, "%s/cosmovisor", home);
    if (is_node_root(settings) && (!needs.no_data || rights_find_controller(tree).uid == 0))
        return true;
    rights_note_home(home, owner);
    if (needs.binaries)
        home_reclaim_versions(tree, owner);
    if (needs.backups && !needs.only_asks)
        home_reclaim_lock(home, owner);
    if (needs.backups && admit_backup_folder(settings, &owner))
        needs.root = true;
    return needs.root ? rights_lower(owner, fault) : rights_drop(owner, fault);
}

/* --- the step --- */

/* Switches, reversibly, to the user who can replace the binary. Does nothing if the binary is not
 * found. */
static bool become_program_owner(const char *program, struct fault *fault)
{
    char path[PATH_MAX];
    return !program || !spawn_find(program, path) ||
           rights_lower(rights_find_replacer(path), fault);
}

/* Switches to the user whom the command declares in `rights`: the caller, or the owner of the
 * binary, of the agent's folder or of the node's home. */
static bool change_rights(const struct settings *settings, enum command_rights rights,
                          struct command_needs needs, struct fault *fault)
{
    if (rights == COMMAND_AS_CALLER)
        return true;
    if (rights == COMMAND_AS_PROGRAM_OWNER)
        return become_program_owner(needs.program, fault);
    if (rights == COMMAND_AS_AGENT && !needs.root &&
        !rights_drop(rights_find_agent(settings_find_agent_dir(settings)), fault))
        return false;
    needs.root = needs.root || rights != COMMAND_AS_HOME_OWNER;
    if (become_home_owner(settings, needs, fault))
        return true;
    /* Root cannot change its user here. That stops only what would change the home, or run its
     * programs. */
    if (!needs.only_asks && rights != COMMAND_LOWERED)
        return false;
    *fault->text = '\0';
    if (needs.only_asks)
        rights_limit_children(RIGHTS_NO_USER);
    return true;
}

static bool may_read_file(int file)
{
    return rights_may_copy(-1, file);
}

/* Drops root's privileges as the command declares, after opening the files that it might not be
 * able to read later. Returns false with a fault if that fails; the command must not run then. */
bool command_settle_rights(struct command_call *call)
{
    const struct command_input *input = call->command->input;
    const struct settings *settings = call->settings;
    if (!rights_can_be_root())
        return true;
    struct command_needs needs = {.file = NULL};
    if (input->list_needs)
        needs = input->list_needs(call);
    needs.only_asks = needs.only_asks || call->command->only_asks;
    needs.root = needs.root || needs.only_asks;
    rights_set_optional(needs.only_asks);
    input_set_file_check(may_read_file);
    if (input->rights == COMMAND_AS_ROOT)
        return true;
    named_keep_file(needs.file);
    if (!yield_to_config_writer(settings, needs.only_asks, &call->fault))
        return false;
    named_keep_file(settings_text(settings, SETTING_CHAIN_CA_FILE));
    named_keep_file(settings_text(settings, SETTING_NOTIFY_CA_FILE));
    return change_rights(settings, input->rights, needs, &call->fault);
}

/* --- what a failure has to do with it --- */

/* Returns whether root has become the present user because that one can write the configuration. */
static bool works_as_config_writer(const struct settings *settings)
{
    struct rights_owner writer;
    struct fault unused;
    return settings_find_writer(settings, &writer, &unused) &&
           writer.uid == rights_find_present().uid;
}

void command_explain_rights(const struct command_call *call)
{
    const char *name = call->command->name;
    char word[SHELL_TEXT_MAX];
    struct shell_line chown;
    struct fault why;
    bool is_unnamed;
    if (!rights_are_reduced() || !call->settings)
        return;
    const char *user = rights_name_user(rights_find_present());
    const char *file = settings_file(call->settings, &is_unnamed);
    bool is_denied =
        strstr(call->fault.text, strerror(EACCES)) || strstr(call->fault.text, strerror(EPERM));
    if (!is_denied)
        return;
    if (file && works_as_config_writer(call->settings))
        stderr_say(name,
                   "note: root works as the user %s, who can write the configuration: "
                   "read it, then `" SETTINGS_PROTECT " %s`",
                   user, shell_quote_word(file, word));
    else if (home_explain_roots_data(call->settings, &why, &chown))
        stderr_say(name, "note: %s", advice_describe(advice_offer(chown, "%s", why.text)).text);
    else
        stderr_say(
            name,
            "note: root works here as the user %s, who owns the node's or the agent's files%s",
            user,
            call->command->input->rights == COMMAND_AS_HOME_OWNER
                ? "; set process.user = root if the node runs as root"
                : "");
}
