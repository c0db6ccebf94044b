/* Drops the privileges of a command that root has started, once, before it runs (invariant
 * `no-more-rights`). */
#include <stdio.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/named.h"
#include "node/base/rights.h"
#include "node/base/spawn.h"
#include "node/command/commands.h"
#include "node/backup/backup.h"
#include "node/home/owner.h"
#include "node/home/places.h"

/* Drops privileges to the user who can write the configuration, so that its commands and paths
 * never get more rights than that user has. */
static bool drop_to_config_writer(const struct settings *settings, struct fault *fault)
{
    struct rights_owner writer;
    return settings_find_writer(settings, &writer, fault) && rights_drop(writer, fault);
}

/* Lets this process keep root's access to the backup folder, if only root can create and remove
 * backups there. Returns whether it did. */
static bool admit_backup_folder(const struct settings *settings, struct rights_owner owner)
{
    const char *folder = backup_named_folder(settings);
    if (!folder || owner.uid == 0 || rights_find_controller(folder).uid != 0)
        return false;
    RIGHTS_OF(owner);
    if (disk_allows(folder, W_OK | X_OK))
        return false;
    rights_admit_folder(folder);
    return true;
}

/* Switches to the owner of the node's home: for good, or reversibly if the command needs root
 * later. Before that it gives cosmovisor's folders back to that owner, if `needs.binaries`. Stays
 * root if the node runs as root, because it leaves files that the home's owner cannot read or
 * replace. */
static bool become_home_owner(const struct settings *settings, struct command_needs needs,
                              struct fault *fault)
{
    char tree[PATH_MAX];
    const char *home = place_home(settings);
    const struct rights_owner owner = home_find_owner(home);
    if (owner.uid == 0)
        return true;
    snprintf(tree, sizeof tree, "%s/cosmovisor", home);
    if (home_has_root_node(home) && (!needs.no_data || rights_find_controller(tree).uid == 0))
        return true;
    rights_note_home(home, owner);
    if (needs.binaries)
        home_reclaim_folders(tree, owner);
    if (needs.backups && admit_backup_folder(settings, owner))
        needs.root = true;
    return needs.root ? rights_lower(owner, fault) : rights_drop(owner, fault);
}

/* Switches, reversibly, to the user who controls the binary. Does nothing if the binary is not
 * found. */
static bool become_program_owner(const char *program, struct fault *fault)
{
    char path[PATH_MAX];
    return !program || !spawn_find(program, path) ||
           rights_lower(rights_find_controller(path), fault);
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
    return become_home_owner(settings, needs, fault);
}

/* Drops root's privileges as the command declares, after opening the files that it might not be
 * able to read later. Returns false with a fault if that fails; the command must not run then. */
bool command_settle_rights(struct command_call *call)
{
    const struct command_input *input = call->command->input;
    const struct settings *settings = call->settings;
    if (!rights_can_be_root() || input->rights == COMMAND_AS_ROOT)
        return true;
    struct command_needs needs = {.file = NULL};
    if (input->list_needs)
        needs = input->list_needs(call);
    named_keep_file(needs.file);
    if (!drop_to_config_writer(settings, &call->fault))
        return false;
    named_keep_file(settings_text(settings, SETTING_CHAIN_CA_FILE));
    named_keep_file(settings_text(settings, SETTING_NOTIFY_CA_FILE));
    return change_rights(settings, input->rights, needs, &call->fault);
}
