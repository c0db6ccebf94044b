/* Writes the files of `stagger setup`, and checks them with the rights of the agent's user. */
#include <assert.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/agent/settings_check.h"
#include "node/base/disk.h"
#include "node/command/setup.h"
#include "node/setup/boot_condition.h"
#include "node/setup/dropin.h"
#include "node/setup/handover.h"
#include "node/setup/install.h"
#include "node/setup/protect.h"
#include "node/setup/tighten.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

/* --- the agent's paths and user --- */

/* Makes `name` the agent's user. Fails if the name cannot be written into a unit, or if the user is
 * missing and is not the service's default one, which is created later. */
static bool select_user(struct setup *setup, const char *name, struct fault *fault)
{
    if (host_user(&setup->host, name, &setup->user))
        return words_is_name(setup->user.name, "-_.@$") ||
               fault_set(fault,
                         "the name of the user %.64s cannot be written into a service; name a "
                         "different one with --user",
                         name);
    setup->user_is_missing = true;
    snprintf(setup->user.name, sizeof setup->user.name, "%s", name);
    return strcmp(name, SERVICE_USER) == 0 ||
           fault_set(fault,
                     "there is no user %.64s to run the agent; name a different one with --user",
                     name);
}

/* Writes the name of the folder's owner, or "" if it is unknown. */
static void get_folder_owner(const struct setup *setup, const char *folder, char user[65])
{
    struct host_user owner;
    bool known = folder && host_owner(&setup->host, folder, &owner);
    snprintf(user, 65, "%s", known ? owner.name : "");
}

/* Writes the user of this node's existing agent service, as an earlier setup or `systemctl edit`
 * has set it; without a unit, the owner of the agent's folder. Returns whether there is one. */
static bool find_service_user(const struct setup *setup, char user[65])
{
    struct unit unit;
    char name[HOST_WORD_MAX];
    *user = '\0';
    snprintf(name, sizeof name, "%s.service", setup->service_name);
    if (setup->same_node && unit_read(&setup->host, name, &unit)) {
        snprintf(user, 65, "%s", unit_value(&unit, "User"));
        unit_clear(&unit);
    } else if (setup->same_node) {
        get_folder_owner(setup, setup->state, user);
    }
    return *user;
}

void setup_choose_paths(struct setup *setup)
{
    setup->service = settings_service(setup->config, setup->service_name) &&
                     host_has_path(&setup->host, "/etc/systemd/system");
    snprintf(setup->folder, sizeof setup->folder, "%.*s",
             (int)(strrchr(setup->config, '/') - setup->config), setup->config);
    if (!*setup->folder)
        snprintf(setup->folder, sizeof setup->folder, "/");
    /* Each further agent has its own folder, since it can have a different user. */
    const char *at = setup->service ? strchr(setup->service_name, '@') : NULL;
    const char *own = at ? at + 1 : "";
    snprintf(setup->state, sizeof setup->state, "%s%s%s",
             setup->service ? SERVICE_STATE : setup->folder, at ? "-" : "", own);
    snprintf(setup->keys, sizeof setup->keys, "%.4000s/keys", setup->state);
    snprintf(setup->passphrase, sizeof setup->passphrase, "%.3900s/%s%spassphrase", setup->folder,
             own, at ? "." : "");
}

/* Writes the folder of an agent that is started by hand: agent.dir, or by default NAME.agent for
 * the configuration NAME.conf, as in settings_place_agent(). */
static void get_manual_agent_dir(const struct setup *setup, char folder[HOST_PATH_MAX])
{
    size_t length = strlen(setup->config);
    if (length > strlen(".conf") && strcmp(setup->config + length - strlen(".conf"), ".conf") == 0)
        length -= strlen(".conf");
    if (settings_is_default(setup->after, SETTING_AGENT_DIR))
        snprintf(folder, HOST_PATH_MAX, "%.*s.agent", (int)length, setup->config);
    else
        snprintf(folder, HOST_PATH_MAX, "%s", settings_text(setup->after, SETTING_AGENT_DIR));
}

/* Chooses the user of an agent without a systemd service: the one who runs `setup`. If that is root
 * and the agent starts the node, it is the user of an earlier agent or else `node_user`, so that
 * the node does not run as root. */
static bool choose_user_without_service(struct setup *setup, const char *node_user,
                                        struct fault *fault)
{
    char self[16], folder[HOST_PATH_MAX], previous[65] = "";
    get_manual_agent_dir(setup, folder);
    if (setup->same_node)
        get_folder_owner(setup, folder, previous);
    const char *user = *previous ? previous : node_user;
    if (geteuid() == 0 && runtime_driver(setup->after)->is_parent && strcmp(user, "root") != 0)
        return select_user(setup, user, fault);
    snprintf(self, sizeof self, "%u", (unsigned)geteuid());
    if (!host_user(&setup->host, self, &setup->user))
        setup->user = (struct host_user){.name = "root", .uid = geteuid(), .gid = getegid()};
    return true;
}

/* An agent that starts the node runs as the node's user. One that builds new data for an upgrade, or
 * backs them up at its height, runs as the data's owner. */
bool setup_choose_user(struct setup *setup, struct fault *fault)
{
    const char *node_user = setup->node && *setup->node->user ? setup->node->user : "root";
    const struct runtime_driver *driver = runtime_driver(setup->after);
    char user[65];
    if (setup->user_name)
        return select_user(setup, setup->user_name, fault);
    if (setup->service && find_service_user(setup, user) &&
        !(driver->is_parent && strcmp(user, SERVICE_USER) == 0))
        return select_user(setup, user, fault);
    if (setup->service && service_needs_root(&setup->host, setup->after))
        return select_user(setup, "root", fault);
    if (setup->service) {
        *user = '\0';
        bool upgrades = settings_chain(setup->after)->plans_have_time ||
                        settings_bool(setup->after, SETTING_UPGRADE_AT_HEIGHT);
        if (driver->starts && !driver->is_parent && upgrades)
            get_folder_owner(setup, settings_text(setup->after, SETTING_PROCESS_HOME), user);
        if (driver->runs_commands && setup->node && *setup->node->stop)
            /* the supervisor obeys only its own user */
            snprintf(user, sizeof user, "%u", (unsigned)setup->node->supervisor);
        if (strcmp(user, "0") == 0)
            snprintf(user, sizeof user, "root");
        if (driver->is_parent)
            return select_user(setup, node_user, fault);
        return select_user(setup, *user ? user : SERVICE_USER, fault);
    }
    return choose_user_without_service(setup, node_user, fault);
}

/* Returns the ownership for a file of the agent's user with this mode. */
static struct conf_owner make_agent_ownership(const struct setup *setup, mode_t mode)
{
    return (struct conf_owner){setup->user.uid, setup->user.gid, mode, 0};
}

/* --- who owns the configuration --- */

/* Returns whether root can obey this setting although `user` might have written it: it is no
 * command but process.args, and no path other than setup's own, the node's home, or one that this
 * user controls anyway. */
static bool is_setting_harmless(const struct setup *setup, enum setting setting, uid_t user)
{
    enum setting_kind kind = setting_row(setting)->kind;
    if (kind == SETTING_IS_COMMAND)
        return setting == SETTING_PROCESS_ARGS;
    if (kind != SETTING_IS_PATH && kind != SETTING_IS_SECRET)
        return true;
    const char *text = settings_text(setup->after, setting);
    return (kind == SETTING_IS_SECRET && !settings_secret_is_path(text)) ||
           strcmp(text, setup->passphrase) == 0 || strcmp(text, setup->state) == 0 ||
           strcmp(text, setup->keys) == 0 ||
           access_find_controller(&setup->host, text).uid == user ||
           (setup->node && setting == SETTING_PROCESS_HOME && strcmp(text, setup->node->home) == 0);
}

/* Returns who is to own the configuration: root, or its present owner. An earlier release gave a
 * file with a secret to the agent's user. Root's file is obeyed as root, so one to which that user
 * might have added a command or a path stays the user's until the operator has read it and passes
 * --tighten. */
static struct rights_owner choose_config_owner(const struct setup *setup)
{
    const struct rights_owner root = {.uid = 0};
    const struct rights_owner user = access_find_controller(&setup->host, setup->config);
    if (geteuid() != 0 || !setup->before || setup->tighten)
        return root;
    bool returns = setup->service;
    for (enum setting i = 0; returns && i < SETTING_COUNT; i++)
        returns = settings_is_default(setup->after, i) || !settings_is_default(setup->given, i) ||
                  is_setting_harmless(setup, i, user.uid);
    return returns ? root : user;
}

/* Returns a copy of `setup->host` through which to access the configured `path`. Unless that is the
 * default, `usual`, the copy has only the rights of the configuration's owner, who might have
 * chosen it. */
static struct host get_host_with_path_rights(const struct setup *setup, const char *path,
                                             const char *usual)
{
    struct host host = setup->host;
    if (strcmp(path, usual) != 0)
        host.reader = setup->config_user;
    return host;
}

/* --- the key --- */

/* Fills `place` with the paths and the owner of the account's key and passphrase. Returns false,
 * and leaves it unset, if the settings use no key from the agent's key store. */
static bool locate_account_key(const struct setup *setup, struct key_place *place)
{
    const struct settings *after = setup->after;
    const char *directory = settings_text(after, SETTING_ACCOUNT_KEYS_DIR);
    const char *file = settings_text(after, SETTING_ACCOUNT_PASSPHRASE_FILE);
    if (!settings_need_account(after) || !settings_given(after, SETTING_ACCOUNT_KEY))
        return false;
    place->directory = directory ? directory : setup->keys;
    place->passphrase_file = file ? file : setup->passphrase;
    place->directory_host = get_host_with_path_rights(setup, place->directory, setup->keys);
    place->passphrase_host =
        get_host_with_path_rights(setup, place->passphrase_file, setup->passphrase);
    place->name = settings_text(after, SETTING_ACCOUNT_KEY);
    place->owner = make_agent_ownership(setup, 0600);
    return true;
}

bool setup_lacks_key(const struct setup *setup)
{
    struct key_place place;
    return locate_account_key(setup, &place) && !key_is_in_store(&place);
}

static bool locate_imported_key(const struct setup *setup, struct key_place *place,
                                struct fault *fault)
{
    return locate_account_key(setup, place) ||
           fault_set(fault, "--import: the settings already name a different way to sign; "
                            "remove it from [account], or leave out --import");
}

/* Gives the passphrase file to the agent's user, and imports the key of --import, if any. */
static bool install_account_key(struct setup *setup, struct fault *fault)
{
    struct key_place place = {0};
    bool changed = false;
    if (locate_account_key(setup, &place) &&
        install_set_rights(&place.passphrase_host, place.passphrase_file, &place.owner))
        setup_add_line(setup->changes, "%s: belongs to %s, and no one else can read it",
                       place.passphrase_file, setup->user.name);
    if (!setup->import || !settings_need_account(setup->after))
        return true;
    if (!locate_imported_key(setup, &place, fault) ||
        !key_import_into_store(&place, setup->import, &changed, fault))
        return false;
    if (changed)
        setup_add_line(setup->changes, "%s/%s.key: the account's key, encrypted with %s",
                       settings_text(setup->after, SETTING_ACCOUNT_KEYS_DIR), place.name,
                       settings_text(setup->after, SETTING_ACCOUNT_PASSPHRASE_FILE));
    setup->key_missing = false;
    return true;
}

/* --- files --- */

/* Returns the configuration's owner and mode. The agent's user only reads it, because anyone who
 * can write it chooses the commands that run and the unit that the agent can stop and start. */
static struct conf_owner choose_config_rights(const struct setup *setup)
{
    struct conf_owner owner = {geteuid(), getegid(), 0644, 0};
    if (conf_has_secrets(setup->after))
        owner = conf_share_with(&setup->host, &setup->user, 0640);
    if (owner.mode == 0600 && geteuid() == 0 && setup->tighten &&
        access_find_controller(&setup->host, setup->config).uid != 0)
        owner = protect_choose_rights(&setup->host, setup->config); /* its owner can be the agent */
    if (setup->config_user.uid != 0)
        owner.uid = setup->config_user.uid;
    return owner;
}

/* Returns whether the existing configuration file has a wrong owner or mode, and so must be fixed
 * although its text stays. */
static bool has_wrong_rights(const struct setup *setup, const struct conf_owner *owner)
{
    char path[HOST_PATH_MAX];
    struct stat about;
    bool is_secret = !(owner->mode & S_IROTH);
    host_resolve_path(&setup->host, setup->config, path);
    return stat(path, &about) == 0 &&
           ((geteuid() == 0 && about.st_uid != owner->uid && (is_secret || setup->tighten)) ||
            (setup->tighten && (about.st_mode & (S_IWGRP | S_IWOTH))) ||
            (is_secret &&
             ((about.st_mode & S_IROTH) ||
              !install_user_has_access(&setup->host, setup->config, &setup->user, R_OK))));
}

/* Gives the configuration a new owner and mode. The file is replaced, since its previous owner can
 * still have it open. */
static bool set_config_rights(struct setup *setup, const struct conf_owner *owner,
                              struct fault *fault)
{
    char *text = host_read_text(&setup->host, setup->config);
    bool good = conf_replace_file(&setup->host, setup->config, text ? text : setup->text, owner,
                                  NULL, fault);
    free(text);
    if (good && (owner->mode & S_IROTH))
        setup_add_line(setup->changes, "%s: only its owner can change it", setup->config);
    else if (good)
        setup_add_line(setup->changes, "%s: only its owner can change it, and %s can read it",
                       setup->config, setup->user.name);
    return good;
}

/* Writes the configuration and keeps the previous one as a backup. If no setting has changed, it
 * only fixes the file's rights. */
static bool write_config(struct setup *setup, struct fault *fault)
{
    char path[2 * HOST_PATH_MAX], backup[HOST_PATH_MAX] = "";
    const struct conf_owner owner = choose_config_rights(setup);
    if (setup->before && json_array_size(setup->differences) == 0)
        return !has_wrong_rights(setup, &owner) || set_config_rights(setup, &owner, fault);
    if (!conf_replace_file(&setup->host, setup->config, setup->text, &owner,
                           setup->missing ? NULL : backup, fault))
        return false;
    if (!*backup) {
        setup_add_line(setup->changes, "%s: written", setup->config);
        return true;
    }
    snprintf(path, sizeof path, "%s/%s", setup->folder, backup);
    struct conf_owner hidden = conf_share_with(&setup->host, &setup->user, 0640);
    hidden.uid = access_find_controller(&setup->host, path).uid;
    if (setup->before && conf_has_secrets(setup->before))
        (void)install_set_rights(&setup->host, path, &hidden);
    setup_add_line(setup->changes, "%s: written; the previous one is %s", setup->config, path);
    return true;
}

/* Makes the configuration's folder root's, with mode 0750 and access for the agent's user, if that
 * user cannot enter it. A folder that a different user controls is changed only with --tighten. */
static void set_folder_rights(struct setup *setup)
{
    const struct conf_owner shared = conf_share_with(&setup->host, &setup->user, 0750);
    bool is_users = access_find_controller(&setup->host, setup->folder).uid != 0;
    bool needs_rights =
        is_users ? setup->tighten
                 : !install_user_has_access(&setup->host, setup->folder, &setup->user, X_OK);
    if (geteuid() == 0 && needs_rights &&
        install_set_rights(&setup->host, setup->folder, &shared) && is_users)
        setup_add_line(setup->changes, "%s: belongs to root", setup->folder);
}

struct service_plan setup_plan_service(const struct setup *setup)
{
    char *dropin = dropin_read_text(&setup->host, setup->service_name);
    const struct service_plan plan = {
        .host = &setup->host,
        .service = setup->service_name,
        .config = setup->config,
        .user = setup->user.name,
        .settings = setup->after,
        .node = setup->node,
        .continues =
            setup->same_node && settings_same(setup->before, setup->after, SETTING_RUNTIME_DRIVER),
        .names_user = setup->user_name != NULL,
        .confines = setup->missing || setup->tighten || dropin_is_confined(dropin),
        .tightens = setup->tighten,
        .notes = setup->notes};
    free(dropin);
    return plan;
}

enum file_change { FILE_STAYS, FILE_IS_WRITTEN, FILE_IS_REMOVED };

/* Decides what happens to a file of the service. One that is not needed any more is removed only if
 * setup has written it. */
static enum file_change choose_file_change(const struct setup *setup,
                                           const struct service_file *file, bool *is_ours)
{
    enum file_change change = FILE_STAYS;
    char *there = host_read_text(&setup->host, file->path);
    *is_ours = there && strstr(there, SERVICE_MARK);
    if (!file->text && *is_ours)
        change = FILE_IS_REMOVED;
    else if (file->text && (!there || !words_have_same_lines(there, file->text)))
        change = FILE_IS_WRITTEN;
    free(there);
    return change;
}

/* Writes or removes one file of the service. A file of the operator's, to which lines are added, is
 * kept as a backup. */
static bool update_service_file(struct setup *setup, const struct service_file *file,
                                struct fault *fault)
{
    char path[HOST_PATH_MAX], backup[HOST_PATH_MAX], folder[HOST_PATH_MAX];
    const struct conf_owner owner = {.mode = file->mode}, above = {.mode = 0755};
    bool is_ours;
    const enum file_change change = choose_file_change(setup, file, &is_ours);
    host_resolve_path(&setup->host, file->path, path);
    if (change == FILE_IS_REMOVED && unlink(path) == 0)
        setup_add_line(setup->changes, "%s: removed", file->path);
    if (change != FILE_IS_WRITTEN)
        return true;
    host_split_path(file->path, folder);
    if (!install_folder(&setup->host, folder, &above, fault) ||
        !conf_replace_file(&setup->host, file->path, file->text, &owner, is_ours ? NULL : backup,
                           fault))
        return false;
    setup_add_line(setup->changes, "%s: written", file->path);
    return true;
}

/* Removes the bar that the advice of release 0.5.0 has put on the agent's own service. */
static bool lift_own_bar(struct setup *setup, struct fault *fault)
{
    char unit[HOST_WORD_MAX], path[HOST_PATH_MAX];
    text_fit(unit, sizeof unit, "%s.service", setup->service_name);
    if (handover_read_bar(&setup->host, unit) == TAKEOVER_UNBARRED)
        return true;
    setup_add_line(setup->changes, "%s: removed, since it has kept the agent from starting",
                   handover_name_bar(unit, path));
    return handover_write_bar(&setup->host, unit, TAKEOVER_UNBARRED, fault);
}

/* Writes or removes the drop-ins, variables and polkit rules of the agent's systemd service, if it
 * has one. */
static bool write_service_files(struct setup *setup, struct fault *fault)
{
    struct service_file files[SERVICE_FILES];
    bool good = true;
    if (!setup->service)
        return true;
    const struct service_plan plan = setup_plan_service(setup);
    service_build_files(&plan, files);
    for (int i = 0; i < SERVICE_FILES; i++) {
        files[i].text = move_update_service_text(&setup->host, &setup->move, files[i].text);
        good = good && update_service_file(setup, &files[i], fault);
        free(files[i].text);
    }
    return good && lift_own_bar(setup, fault);
}

static void preview_service_files(struct setup *setup)
{
    struct service_file files[SERVICE_FILES];
    bool is_ours;
    const struct service_plan plan = setup_plan_service(setup);
    service_build_files(&plan, files);
    for (int i = 0; i < SERVICE_FILES; i++) {
        files[i].text = move_update_service_text(&setup->host, &setup->move, files[i].text);
        const enum file_change change = choose_file_change(setup, &files[i], &is_ours);
        if (change != FILE_STAYS)
            setup_add_line(setup->notes, "%s: would be %s", files[i].path,
                           change == FILE_IS_WRITTEN ? "written" : "removed");
        free(files[i].text);
    }
}

/* Creates cosmovisor's folders in the node's home, if the driver uses them. */
static bool create_cosmovisor_tree(struct setup *setup, struct fault *fault)
{
    struct conf_owner owner = make_agent_ownership(setup, 0755);
    char tree[HOST_PATH_MAX];
    bool changed = false;
    if (!runtime_driver(setup->after)->keeps_tree || !setup->node)
        return true;
    const struct rights_owner home = access_find_controller(&setup->host, setup->node->home);
    if (owner.uid == 0) /* an agent that is root works in the home as its owner */
        owner = (struct conf_owner){home.uid, home.gid, 0755, 0};
    if (!install_cosmovisor_tree(&setup->host, setup->node, &owner, &changed, fault))
        return false;
    if (changed && install_find_external_tree(&setup->host, setup->node, tree))
        setup_add_line(setup->changes, "%s/cosmovisor: points to %s", setup->node->home, tree);
    else if (changed)
        setup_add_line(setup->changes, "%s/cosmovisor: created, with %s as the first version",
                       setup->node->home, setup->node->program);
    return true;
}

/* The link's path is read where the node runs. In a container, the home's path on this host means
 * nothing, and cosmovisor would not start again. */
static enum move_link_repair choose_link_repair(const struct setup *setup)
{
    const struct runtime_driver *driver = runtime_driver(setup->after);
    if (driver->keeper == KEEPER_CONTAINER ||
        (setup->node && setup->node->runs && *setup->node->container))
        return MOVE_LINK_NONE;
    if (driver->keeps_tree)
        return *setup->move.from || setup->same_node ? MOVE_LINK_FOREIGN : MOVE_LINK_DANGLING;
    return *setup->move.from ? MOVE_LINK_INTO_OLD_HOME : MOVE_LINK_NONE;
}

/* Repairs the link `current` after a move, and records the node key, by which the next move is
 * recognised. */
static bool settle_in_home(struct setup *setup, struct fault *fault)
{
    const struct conf_owner owner = make_agent_ownership(setup, 0600);
    const char *home = settings_text(setup->after, SETTING_PROCESS_HOME);
    const char *name = settings_text(setup->after, SETTING_PROCESS_NAME);
    struct host host = get_host_with_path_rights(
        setup, settings_text(setup->after, SETTING_AGENT_DIR), setup->state);
    struct fault why;
    if (!move_record_node_key(&host, setup->after, &owner, &why))
        setup_add_line(setup->notes, "a move of the home might not be recognised: %s", why.text);
    host = get_host_with_path_rights(setup, home ? home : "", setup->node ? setup->node->home : "");
    return !home ||
           move_repair_current_link(&host, &setup->move, home, name, choose_link_repair(setup),
                                    setup->changes, setup->notes, fault);
}

/* Returns the unit that an agent with these settings stops and starts, or NULL. Root changes a unit
 * that a user's configuration names only if that unit runs the node. */
static const char *find_drivers_unit(const struct setup *setup, const struct settings *settings)
{
    if (!settings || runtime_driver(settings)->keeper != KEEPER_UNIT)
        return NULL;
    const char *unit = settings_text(settings, SETTING_SYSTEMD_UNIT);
    bool is_nodes = unit && setup->node && unit_matches_name(unit, setup->node->unit);
    bool is_trusted = unit && words_is_name(unit, ":-_.\\@") && setup->config_user.uid == 0;
    return is_nodes || is_trusted ? unit : NULL;
}

/* Gives the node's unit the boot bar's condition. It reads the written settings as the agent does,
 * since a file in conf.d can name the unit or the agent's folder. */
static bool install_boot_condition(struct setup *setup, bool is_dry, struct fault *fault)
{
    struct settings *read = settings_create();
    struct fault unused; /* setup_check_config() reports it */
    char dir[HOST_PATH_MAX];
    assert(read);
    bool is_current = !is_dry || json_array_size(setup->differences) == 0;
    bool is_read = is_current && setup->host.root_fd < 0 &&
                   settings_read_file(read, setup->config, &unused) &&
                   settings_place_agent(read, setup->config, &unused);
    get_manual_agent_dir(setup, dir);
    const struct boot_condition_plan plan = {
        .host = &setup->host,
        .unit = find_drivers_unit(setup, is_read ? read : setup->after),
        .earlier_unit = find_drivers_unit(setup, setup->before),
        .agent_dir = is_read ? settings_text(read, SETTING_AGENT_DIR) : dir,
        .is_dry = is_dry,
        .changes = setup->changes,
        .notes = setup->notes};
    bool good = boot_condition_install(&plan, fault);
    settings_destroy(&read);
    return good;
}

void setup_preview_files(struct setup *setup)
{
    const char *home = settings_text(setup->after, SETTING_PROCESS_HOME);
    const struct host host =
        get_host_with_path_rights(setup, home ? home : "", setup->node ? setup->node->home : "");
    struct fault unused;
    if (setup->service)
        preview_service_files(setup);
    (void)install_boot_condition(setup, true, &unused);
    if (home)
        (void)!move_repair_current_link(&host, &setup->move, home,
                                        settings_text(setup->after, SETTING_PROCESS_NAME),
                                        choose_link_repair(setup), NULL, setup->notes, &unused);
}

/* Creates the agent's folder and gives it to the agent's user. Without a service that happens only
 * if root sets up an agent for a different user, with a note if that user cannot reach the
 * configuration. */
static bool make_agent_folder(struct setup *setup, struct fault *fault)
{
    const struct conf_owner owner = make_agent_ownership(setup, 0700);
    char folder[HOST_PATH_MAX];
    if (setup->service)
        return install_folder(&setup->host, setup->state, &owner, fault) &&
               install_change_folder_owner(&setup->host, setup->state, &owner, fault);
    if (geteuid() != 0 || setup->user.uid == 0)
        return true;
    if (!install_user_has_access(&setup->host, setup->folder, &setup->user, X_OK))
        setup_add_line(setup->notes,
                       "the agent is to run as %s, who cannot enter %s: choose another "
                       "place with --config",
                       setup->user.name, setup->folder);
    get_manual_agent_dir(setup, folder);
    const struct host host = get_host_with_path_rights(setup, folder, "");
    return install_folder(&host, folder, &owner, fault);
}

static bool check_right_to_write(const struct setup *setup, struct fault *fault)
{
    return !setup->service || setup->host.root_fd >= 0 || geteuid() == 0 ||
           fault_set(
               fault,
               "only root can write %s; run this with sudo, or pass your own file with --config",
               setup->config);
}

bool setup_rehearse_writing(struct setup *setup, struct fault *fault)
{
    struct key_place place;
    bool needs_tree = runtime_driver(setup->after)->keeps_tree && setup->node;
    setup->config_user = choose_config_owner(setup);
    setup_add_line(
        setup->notes,
        "not checked: whether the files can be written, whether they pass `stagger run "
        "--check-config` as the agent's user, and whether the validator belongs to the account: "
        "a dry run writes no file, and does not run the node's binary");
    return check_right_to_write(setup, fault) &&
           (!setup->import || !settings_need_account(setup->after) ||
            (locate_imported_key(setup, &place, fault) &&
             key_check_import(&place, setup->import, fault))) &&
           (!needs_tree || install_check_cosmovisor_tree(&setup->host, setup->node, fault));
}

bool setup_write_files(struct setup *setup, struct fault *fault)
{
    const struct conf_owner plain = {.mode = 0755};
    if (!check_right_to_write(setup, fault))
        return false;
    if (setup->user_is_missing) {
        if (!install_create_user(&setup->host, setup->user.name, SERVICE_STATE, &setup->user,
                                 fault))
            return false;
        setup_add_line(setup->changes, "the user %s: created", setup->user.name);
    }
    setup->config_user = choose_config_owner(setup);
    if (!install_folder(&setup->host, setup->folder, &plain, fault) ||
        !make_agent_folder(setup, fault))
        return false;
    if (setup->service)
        set_folder_rights(setup);
    if (!install_account_key(setup, fault) || !write_config(setup, fault) ||
        !write_service_files(setup, fault) || !create_cosmovisor_tree(setup, fault) ||
        !settle_in_home(setup, fault) || !install_boot_condition(setup, false, fault))
        return false;
    if (setup->tighten && geteuid() == 0 &&
        !protect_config(&setup->host, setup->config, setup->changes, fault))
        return false;
    tighten_list_advice(&setup->host, setup->config, setup->after, setup->notes);
    return true;
}

/* --- the check --- */

/* Writes a result of the check to the stream `owner`, after 'K' for a fault of account.key, 'F' for
 * any other, or 'N' for a note. */
static void on_check_result(void *owner, enum check_topic topic, enum check_remark remark,
                            const char *line, [[maybe_unused]] bool has_command)
{
    (void)topic;
    int mark = remark == REMARK_KEY_FAULT ? 'K' : remark == REMARK_FAULT ? 'F' : 'N';
    fprintf(owner, "%c%s\n", mark, line);
}

/* Reports to `out` if the signing account does not own the node's validator, or if that cannot be
 * told yet. With a wrong account the agent would never take the validator down. */
static void check_account(const struct setup *setup, const struct settings *settings, FILE *out)
{
    struct fault fault;
    if (!setup->network.answers) {
        if (settings_need_account(settings))
            on_check_result(
                out, TOPIC_KEY, REMARK_UNTRIED,
                "account: whether this node's validator belongs to it shows when the node answers",
                false);
        return;
    }
    enum network_account found = network_check_account(settings, &fault);
    if (found == ACCOUNT_FITS)
        return;
    (void)fault_within(&fault, "account");
    on_check_result(out, TOPIC_KEY, found == ACCOUNT_WRONG ? REMARK_FAULT : REMARK_NOTE, fault.text,
                    false);
}

/* Reports to `out` each written setting that a file in conf.d overrides. */
static void report_overridden_settings(const struct settings *written, const struct settings *read,
                                       FILE *out)
{
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        if (settings_is_default(written, i) || settings_same(written, read, i))
            continue;
        fputs("Na file in conf.d next to the configuration overrules it: ", out);
        settings_show(read, i, out);
        fputc('\n', out);
    }
}

/* Switches this child process to the agent's user, reads and checks the configuration, and writes
 * the results to `out`. */
static void check_as_agent_user(const struct setup *setup, FILE *out)
{
    struct settings *settings = settings_create();
    struct fault fault;
    struct host_user user = setup->user;
    assert(settings);
    /* its settings apply with the rights of the user who can write it */
    if (user.uid == 0 && setup->config_user.uid != 0)
        user = (struct host_user){.uid = setup->config_user.uid, .gid = setup->config_user.gid};
    if (!install_become(&setup->host, &user, setup->after))
        on_check_result(out, TOPIC_SETTINGS, REMARK_UNTRIED,
                        "the files in it were not checked: only root can do that", false);
    else if (settings_read_file(settings, setup->config, &fault) &&
             settings_place_agent(settings, setup->config, &fault)) {
        report_overridden_settings(setup->after, settings, out);
        if (settings_check(settings, on_check_result, out) == 0)
            check_account(setup, settings, out);
    } else
        on_check_result(out, TOPIC_SETTINGS, REMARK_FAULT, fault.text, false);
    settings_destroy(&settings);
}

static void on_draft_result(void *owner, enum check_topic topic, enum check_remark remark,
                            const char *line, [[maybe_unused]] bool has_command)
{
    if (remark_is_fault(remark) || remark == REMARK_UNTRIED)
        on_check_result(owner, topic, remark, line, has_command);
}

/* Checks the settings of a dry run in this child process, and writes the faults to `out`. It has
 * the rights of the configuration's owner, since the agent's user has not got its own yet. Files in
 * conf.d can complete the settings, so with those nothing is judged. */
static void check_draft(const struct setup *setup, FILE *out)
{
    const struct host_user owner = {.uid = setup->config_user.uid, .gid = setup->config_user.gid};
    char pattern[HOST_PATH_MAX];
    glob_t found;
    text_fit(pattern, sizeof pattern, "%s/conf.d/*.conf", setup->folder);
    if (!install_become(&setup->host, &owner, setup->after))
        return;
    if (glob(pattern, 0, NULL, &found) == GLOB_NOMATCH)
        (void)settings_check_draft(setup->after, on_draft_result, out);
    globfree(&found);
}

/* Adds a line from on_check_result() to the notes, and counts it in `setup->faults` if it is an
 * error. A line about a key that is still to be imported is dropped. */
static void record_check_line(struct setup *setup, const char *line)
{
    bool is_fault = *line != 'N';
    if (setup->key_missing && *line == 'K')
        return;
    setup->faults += is_fault;
    setup_add_line(setup->notes, "%s%s", is_fault ? "fault: " : "", line + 1);
}

void setup_check_config(struct setup *setup)
{
    char *line = NULL;
    size_t room = 0;
    int status;
    FILE *STREAMED file = fdopen(memfd_create("check", MFD_CLOEXEC), "w+");
    (void)fflush(stdout);
    pid_t child = file ? fork() : -1;
    if (child == 0) {
        (setup->dry_run ? check_draft : check_as_agent_user)(setup, file);
        _exit(fflush(file) != 0);
    }
    bool good = child > 0 && waitpid(child, &status, 0) == child && status == 0;
    if (file)
        rewind(file);
    for (ssize_t length; file && (length = getline(&line, &room, file)) > 0;) {
        line[length - 1] = '\0';
        record_check_line(setup, line);
    }
    free(line);
    if (!good) {
        setup->faults++;
        setup_add_line(
            setup->notes,
            "fault: the configuration could not be checked; `stagger run --check-config` does it");
    }
}
