#include "node/agent/settings_check.h"

#include <assert.h>
#include <errno.h>
#include <pwd.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/filter.h"
#include "node/base/node_options.h"
#include "node/chain/session.h"
#include "node/gossip/key.h"
#include "node/group/list.h"
#include "node/keys/account_open.h"
#include "node/keys/keys.h"
#include "node/binary/ready.h"
#include "node/binary/resource.h"
#include "node/backup/backup.h"
#include "node/runtime/hook_check.h"
#include "node/home/places.h"
#include "node/driver/preupgrade.h"
#include "node/home/binary_check.h"
#include "node/settings/limits.h"
#include "node/notify/alerts.h"
#include "node/control/control.h"
#include "node/notify/receiver.h"
#include "node/web/web.h"
#include "node/upgrade/attempt.h"
#include "node/upgrade/upgrade.h"
#include "node/upgrade/versions.h"
#include "node/base/rights.h"
#include "node/home/node_user.h"
#include "node/home/owner.h"

#define CHAIN_ID_GUESS "unknown" /* where the node is to say */
#define SYSTEMCTL_MS 10000

struct check {
    const struct settings *settings;
    settings_check_tell *tell;
    void *owner;
    enum check_topic topic; /* of what is being checked */
    uint32_t faults;
    struct fault fault; /* of what was asked last */
};

static void tell_fault(struct check *check, enum check_remark remark, bool has_command)
{
    check->faults++;
    check->tell(check->owner, check->topic, remark, check->fault.text, has_command);
}

/* Tells the fault unless all was well. */
static bool expect(struct check *check, bool good)
{
    if (!good)
        tell_fault(check, REMARK_FAULT, false);
    return good;
}

static void note(const struct check *check, const char *line)
{
    check->tell(check->owner, check->topic, REMARK_NOTE, line, false);
}

static void note_with_command(const struct check *check, const char *line)
{
    check->tell(check->owner, check->topic, REMARK_NOTE, line, true);
}

__attribute__((format(printf, 4, 0))) static void tell_refusal(struct check *check,
                                                               enum setting setting,
                                                               bool has_command, const char *format,
                                                               va_list list)
{
    char text[FAULT_MAX];
    vsnprintf(text, sizeof text, format, list);
    (void)!settings_refuse(check->settings, setting, &check->fault, "%s", text);
    tell_fault(check, setting == SETTING_ACCOUNT_KEY ? REMARK_KEY_FAULT : REMARK_FAULT,
               has_command);
}

__attribute__((format(printf, 3, 4))) static void refuse(struct check *check, enum setting setting,
                                                         const char *format, ...)
{
    va_list list;
    va_start(list, format);
    tell_refusal(check, setting, false, format, list);
    va_end(list);
}

__attribute__((format(printf, 3, 4))) static void refuse_with_command(struct check *check,
                                                                      enum setting setting,
                                                                      const char *format, ...)
{
    va_list list;
    va_start(list, format);
    tell_refusal(check, setting, true, format, list);
    va_end(list);
}

static const char *text_of(const struct check *check, enum setting setting)
{
    return settings_text(check->settings, setting);
}

static bool given(const struct check *check, enum setting setting)
{
    return settings_given(check->settings, setting);
}

/* --- files and programs --- */

static bool check_readable(struct check *check, enum setting setting)
{
    RIGHTS_FOR(text_of(check, setting));
    const char *path = text_of(check, setting);
    bool good = !path || disk_allows(path, R_OK);
    if (!good)
        refuse(check, setting, "%.200s cannot be read: %s", path, strerror(errno));
    return good;
}

static void check_programs(struct check *check, enum setting first, enum setting last)
{
    for (enum setting i = first; i <= last; i++)
        if (expect(check, hook_check_command(check->settings, i, &check->fault)) &&
            hook_check_has_doubt(check->settings, i, &check->fault))
            note(check, check->fault.text);
}

/* --- who signs --- */

/* Nobody is asked for a passphrase, no descriptor is read that can be read once only, and no command of the operator's runs: then a key
 * is only looked for, and NULL is no fault. */
static struct signer *open_account(struct check *check)
{
    const char *directory = text_of(check, SETTING_ACCOUNT_KEYS_DIR);
    bool file = given(check, SETTING_ACCOUNT_PASSPHRASE_FILE);
    bool fd = given(check, SETTING_ACCOUNT_PASSPHRASE_FD);
    struct fault *fault = &check->fault;
    struct signer *signer = NULL;
    struct sealed_key sealed;
    char usual[KEYS_PATH_MAX];
    enum setting way;
    if (!account_way(check->settings, &way, fault))
        expect(check, fault_within(fault, "account"));
    else if (way == SETTING_ACCOUNT_SIGNER)
        check_programs(check, way, way);
    else if (way == SETTING_ACCOUNT_KEY_FILE || (file && !fd)) {
        signer = signer_from_settings(check->settings, fault);
        if (!signer)
            refuse(check, way, "%s", fault->text);
    } else if (!(directory || keys_directory(usual, fault)) ||
               !keys_load(directory ? directory : usual, text_of(check, way), &sealed, fault))
        refuse(check, way, "%s", fault->text);
    else if (!fd)
        note(check, "account.key: its passphrase will be asked for at the terminal; a service has "
                    "none: set account.passphrase_file");
    return signer;
}

/* --- the agent's folder, and what is in it --- */

/* The nearest folder above that is there. */
static void go_up(char path[PATH_MAX])
{
    while (access(path, F_OK) != 0) {
        char *slash = strrchr(path, '/');
        if (slash)
            slash[slash == path] = '\0';
        else
            snprintf(path, PATH_MAX, ".");
    }
}

/* False: there is none yet, or it cannot be the agent's. */
static bool check_folder(struct check *check)
{
    RIGHTS_OF_AGENT(text_of(check, SETTING_AGENT_DIR));
    const char *dir = text_of(check, SETTING_AGENT_DIR);
    char above[PATH_MAX];
    struct stat about;
    bool missing;
    int OPENED folder = folder_open(dir, &missing, &check->fault);
    snprintf(above, sizeof above, "%s", dir);
    go_up(above);
    if (stat(dir, &about) == 0 && !S_ISDIR(about.st_mode))
        refuse_with_command(check, SETTING_AGENT_DIR,
               "%.200s is not a directory: `stagger setup --dir DIR` names one", dir);
    else if (folder < 0 && !missing)
        refuse(check, SETTING_AGENT_DIR, "%s", check->fault.text);
    else if (!disk_allows(above, W_OK | X_OK))
        refuse(check, SETTING_AGENT_DIR, "%.200s cannot be written to: %s", above, strerror(errno));
    return folder >= 0;
}

/* agent.json says whose it is. */
static void check_owner(struct check *check, const struct signer *signer)
{
    struct agent *agent = calloc(1, sizeof *agent);
    uint8_t key[ACCOUNT_PUBLIC_SIZE];
    assert(agent);
    agent->settings = check->settings;
    if (signer) {
        signer_public_key(signer, key);
        account_address(key, agent->self.account);
    }
    expect(check, agent_file_read(agent, &check->fault));
    free(agent);
}

static void check_self(struct check *check, bool watches, bool gossips)
{
    struct gossip_key GOSSIP_KEY_WIPED key;
    check->topic = TOPIC_KEY;
    struct signer *signer = watches ? NULL : open_account(check);
    check->topic = TOPIC_RIGHTS;
    bool missing, there = check_folder(check);
    check->topic = TOPIC_SETTINGS;
    if (there && (signer || watches))
        check_owner(check, signer);
    if (there && gossips)
        expect(check,
               gossip_key_read(text_of(check, SETTING_AGENT_DIR), &key, &missing, &check->fault) ||
                   missing);
    signer_destroy(&signer);
}

/* --- how it reaches others, and they it --- */

static void check_socket(struct check *check)
{
    char path[CONTROL_PATH_MAX];
    if (!control_path(check->settings, path, &check->fault))
        refuse(
            check, given(check, SETTING_AGENT_CONTROL) ? SETTING_AGENT_CONTROL : SETTING_AGENT_DIR,
            "the path of the control socket is longer than %d bytes; name a shorter agent.control",
            CONTROL_PATH_MAX - 1);
}

/* Nothing is asked as long as the loop does not run. */
static void check_network(struct check *check)
{
    const struct settings *settings = check->settings;
    zloop_t *loop = zloop_new();
    const struct alerts_config config = {.loop = loop, .settings = settings};
    struct alerts *alerts;
    struct chain *chain = NULL;
    struct rpc *rpc = NULL;
    if (check_readable(check, SETTING_CHAIN_CA_FILE)) {
        rpc = session_rpc(settings, loop, &check->fault);
        if (expect(check, rpc != NULL)) {
            chain = session_network(settings, loop, rpc, text_of(check, SETTING_CHAIN_ID),
                                    &check->fault);
            expect(check, chain != NULL);
        }
    }
    const char *doubt = alerts_find_settings_mistake(settings);
    if (doubt)
        note(check, doubt);
    expect(check, alerts_create(&config, &alerts, &check->fault));
    alerts_destroy(&alerts);
    chain_destroy(&chain);
    rpc_destroy(&rpc);
    zloop_destroy(&loop);
}

static void check_endpoints(struct check *check)
{
    const char *items[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(check->settings, SETTING_GOSSIP_ADVERTISE, items);
    for (uint32_t i = 0; i < count; i++)
        if (strncmp(items[i], "tcp://0.0.0.0:", 14) == 0 ||
            strncmp(items[i], "tcp://[::]:", 11) == 0)
            refuse(check, SETTING_GOSSIP_ADVERTISE,
                   "other hosts cannot reach %.80s; expected the address or name of this host",
                   items[i]);
    if (count > 0 && !given(check, SETTING_GOSSIP_LISTEN))
        refuse(check, SETTING_GOSSIP_ADVERTISE,
               "nothing listens there; set gossip.listen, such as tcp://0.0.0.0:26670");
    if (count == 0 && given(check, SETTING_GOSSIP_LISTEN))
        note(check, "gossip.listen: other agents do not learn the address; set gossip.advertise");
    if (count == 0 && !given(check, SETTING_GOSSIP_SEEDS))
        note_with_command(check, "gossip: no seeds: turns work without other agents, but upgrades need them to "
                    "count who is ready: `stagger setup --seeds LIST`");
}

static void note_group_doubt(void *check, const char *line)
{
    note(check, line);
}

static void check_group(struct check *check)
{
    struct group_list list;
    if (expect(check, group_list_read(check->settings, &list, &check->fault)))
        group_list_note_doubts(check->settings, &list, note_group_doubt, check);
    group_list_clear(&list);
}

static bool might_sign_with_key_file(const struct settings *settings)
{
    const char *home = place_home(settings);
    char key_file[PLACE_MAX];
    if (!home || settings_role(settings) == ROLE_FOLLOWER || place_signs_remotely(home))
        return false;
    place_find_key_file(home, key_file);
    return disk_allows(key_file, F_OK) || errno != ENOENT;
}

const char *settings_check_witness(const struct settings *settings)
{
    const char *others[SETTINGS_LIST_MAX];
    if (settings_list(settings, SETTING_CHAIN_OTHERS, others) > 0 ||
        settings_given(settings, SETTING_GROUP_MEMBERS))
        return nullptr;
    if (settings_has_no_witness(settings) || !might_sign_with_key_file(settings))
        return nullptr;
    return "no witness could show a spare that signs: name a different node with `stagger setup "
           "--others URL`, or run `stagger setup --others none` if you will stop any spare "
           "yourself before `unpause`";
}

/* Notes what leaves a validator open to a second signer with its key. */
static void note_second_signer_risks(const struct check *check)
{
    const struct settings *settings = check->settings;
    if (!might_sign_with_key_file(settings))
        return;
    if (settings_bool(settings, SETTING_RUNTIME_SIGNS_ON))
        note(check, "runtime.signs_on: the node has a key file and no remote signer "
                    "(priv_validator_laddr), so it is not started while a different node signs: "
                    "the validator would sign twice");
    if (settings_check_witness(settings))
        note_with_command(check, settings_check_witness(settings));
}

static void check_messages(struct check *check)
{
    struct receivers receivers;
    (void)receivers_read(&receivers, check->settings);
    snprintf(check->fault.text, sizeof check->fault.text, "%s", receivers.trouble);
    expect(check, !*receivers.trouble);
    receivers_clear(&receivers);
    check_programs(check, SETTING_NOTIFY_COMMAND, SETTING_NOTIFY_COMMAND);
    (void)check_readable(check, SETTING_NOTIFY_CA_FILE);
}

/* --- what runs the node --- */

/* Each that is missing is a fault of its own; cosmovisor's variables stand in for what the settings leave out. */
static bool check_needed(struct check *check, const struct runtime_driver *driver)
{
    uint32_t before = check->faults;
    for (const struct runtime_setting *one = driver->settings; one->found != FOUND_NOTHING; one++) {
        const char *other = one->variable ? getenv(one->variable) : NULL;
        if (one->expected && !given(check, one->setting) && !(other && *other))
            refuse(check, one->setting, "not set; expected %s", one->expected);
    }
    return check->faults == before;
}

/* What a halt will need of the home; the present version runs without. */
static void check_home(struct check *check)
{
    const char *home = text_of(check, SETTING_PROCESS_HOME);
    if (!home || !settings_chain(check->settings)->plans_have_time ||
        settings_choice(check->settings, SETTING_UPGRADE_MODE) == UPGRADE_OFF ||
        attempt_fits(home, &check->fault))
        return;
    (void)fault_within(&check->fault, "process.home: no upgrade with a halt is possible");
    note(check, check->fault.text);
}

/* The agent starts the node, which writes there. */
static bool check_rights(struct check *check, const char *home)
{
    static const char *const folders[] = {"", "/data"};
    char path[COSMOVISOR_PATH_MAX + 8];
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        snprintf(path, sizeof path, "%s%s", home, folders[i]);
        if (faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS) == 0 || errno == ENOENT)
            continue;
        check->topic = TOPIC_RIGHTS;
        refuse_with_command(
            check, SETTING_PROCESS_HOME,
            "%.200s cannot be written to (%s), and the agent starts the node as its own user: run "
            "it as the node's (`stagger setup --user NAME`)",
            path, strerror(errno));
        return false;
    }
    return true;
}

/* Where none can be made no version is installed. */
static void check_backups(struct check *check)
{
    struct backup backup = {0};
    uint32_t count = 0;
    if (!expect(check, backup_count(check->settings, &count, &check->fault)) || count == 0 ||
        !expect(check, backup_open(&backup, check->settings, &check->fault)))
        return;
    if (!backup_look(&backup, &check->fault))
        refuse(check, SETTING_PROCESS_BACKUP_DIR, "%s", check->fault.text);
    else if (!*backup.data)
        note(check, "process.home: there is no data/ in it, so turns make no backup");
}

/* Runs the binary as the user who will run the node: `setup` is still root when it checks the settings of an agent that is root. */
static void check_arguments(struct check *check, const char *binary, const char *home)
{
    const struct rights_owner present = rights_find_present();
    const struct rights_owner owner = home_runs_node_as_root(check->settings)
                                          ? rights_find_controller(binary)
                                          : home_find_owner(home);
    RIGHTS_OF(present.uid == 0 ? owner : present);
    if (!binary_check_start_args(binary, home, text_of(check, SETTING_PROCESS_ARGS), &check->fault))
        refuse(check, SETTING_PROCESS_ARGS, "%s", check->fault.text);
}

static void check_process(struct check *check)
{
    const struct settings *settings = check->settings;
    struct fault *fault = &check->fault;
    char path[COSMOVISOR_PATH_MAX];
    struct cosmovisor tree;
    if (!expect(check, cosmovisor_find(&tree, settings, fault) &&
                           cosmovisor_binary(&tree, NULL, path, fault)) ||
        !check_rights(check, tree.home))
        return;
    check_arguments(check, path, tree.home);
    if (!cosmovisor_is_ours(&tree, fault))
        note_with_command(check, fault->text);
    expect(check, preupgrade_check(&tree, fault));
    check->topic = TOPIC_BACKUP;
    check_backups(check);
}

static void check_engine(struct check *check, enum setting setting)
{
    RIGHTS_AS(0);
    const char *socket = text_of(check, setting);
    const struct passwd *user = getpwuid(geteuid());
    struct stat about;
    if (stat(socket, &about) != 0 || !S_ISSOCK(about.st_mode))
        refuse_with_command(
            check, setting,
            "%.200s is not a socket: is the Docker Engine running? `systemctl start docker` starts it",
            socket);
    else if (!disk_allows(socket, R_OK | W_OK))
        refuse_with_command(check, setting,
               "%.200s: %s; add the agent's user to the group docker: `usermod -aG docker %s`",
               socket, strerror(errno), user ? user->pw_name : "USER");
}

/* Where systemd does not answer, as in a container, the agent will say it. */
static void check_unit(struct check *check)
{
    static const char missing[] = "LoadState=not-found";
    const char *unit = text_of(check, SETTING_SYSTEMD_UNIT);
    static const char script[] = "exec systemctl show --property=LoadState -- \"$0\" 2>/dev/null";
    const char *argv[] = {"/bin/sh", "-c", script, unit, NULL};
    char text[64] = "";
    struct filter filter = {.argv = (char *const *)argv,
                            .timeout_ms = SYSTEMCTL_MS,
                            .output = text,
                            .room = sizeof text - 1};
    if (!given(check, SETTING_SYSTEMD_BUS) && filter_run(&filter, &check->fault) &&
        strncmp(text, missing, strlen(missing)) == 0)
        refuse(check, SETTING_SYSTEMD_UNIT, "systemd has no unit %.200s", unit);
}

/* At an upgrade by height, every node has just signed. So a node that looks for its own signature would exit, with any driver. */
static void note_double_sign_check(const struct check *check)
{
    const char *home = place_home(check->settings);
    if (home && !settings_chain(check->settings)->plans_have_time &&
        node_options_read_double_sign_check(home) > 0)
        note(check, "double_sign_check_height in the node's config.toml: set it to 0 before an "
                    "upgrade by height; otherwise a node that has just signed exits at its start, "
                    "and too many of them stop the chain");
}

/* Notes what keeps the agent from doing what upgrade.at_height asks for. */
static void check_height_switch(struct check *check)
{
    struct fault why;
    char line[FAULT_MAX + 80];
    if (!settings_bool(check->settings, SETTING_UPGRADE_AT_HEIGHT) ||
        versions_check_settings(check->settings, &why))
        return;
    snprintf(line, sizeof line, "upgrade.at_height: the agent installs nothing at a height, as %s",
             why.text);
    note(check, line);
}

#define SHARED_HOST                                                                                \
    ": this host has several agents, and would reboot in the turn of only one: remove that "       \
    "setting, and use `stagger host reboot`"

/* Notes each setting by which this agent would let the host reboot without the others' turns. */
static void note_shared_host(const struct check *check)
{
    char path[SETTINGS_PATH_MAX];
    if (given(check, SETTING_AGENT_REBOOT_REQUIRED) && settings_beside(0, path))
        note_with_command(check, "agent.reboot_required" SHARED_HOST);
    if (given(check, SETTING_WEB_FLEET_LOCK) && settings_beside(0, path))
        note_with_command(check, "web.fleet_lock" SHARED_HOST);
}

static void check_commands_and_hooks(struct check *check)
{
    check_programs(check, SETTING_COMMAND_STOP, SETTING_COMMAND_HEALTH);
    check_programs(check, SETTING_HOOKS_PRE_STOP, SETTING_HOOKS_POST_START);
    check_programs(check, SETTING_SYSTEMD_REINIT, SETTING_SYSTEMD_PROGRAM);
    if (given(check, SETTING_AGENT_REBOOT_REQUIRED))
        check_programs(check, SETTING_AGENT_REBOOT_COMMAND, SETTING_AGENT_REBOOT_COMMAND);
    note_shared_host(check);
}

static void check_runtime(struct check *check)
{
    const struct settings *settings = check->settings;
    const struct runtime_driver *driver = runtime_driver(settings);
    enum setting engine = runtime_setting(driver, FOUND_ENGINE);
    uint32_t before = check->faults;
    bool download = false;
    check_commands_and_hooks(check);
    if (check_needed(check, driver) && driver->keeps_tree)
        check_process(check);
    check->topic = TOPIC_SETTINGS;
    if (driver->keeper == KEEPER_UNIT && given(check, SETTING_SYSTEMD_UNIT))
        check_unit(check);
    check->topic = TOPIC_RIGHTS;
    if (engine != SETTING_COUNT)
        check_engine(check, engine);
    check->topic = TOPIC_UPGRADE;
    if (driver->starts)
        check_home(check);
    check->topic = TOPIC_SETTINGS;
    if (check->faults == before)
        expect(check, runtime_settings_good(settings, &check->fault));
    expect(check, resource_settings_good(settings, &check->fault) &&
                      resource_check_install_methods(settings, &check->fault));
    const char *home = place_home(settings);
    if (driver->starts && (!home || !disk_allows(home, R_OK)))
        note_with_command(check, "process.home: not set, or it cannot be read: two agents, or an agent and "
                    "`stagger backup`, could work on this node at the same time");
    check->topic = TOPIC_BACKUP;
    if (backup_is_out_of_reach(settings) && !backup_check_reach(settings, NULL))
        note_with_command(check, "process.home: the agent cannot write there, so it makes no backup, and "
                    "refuses patches; see `stagger setup --user NAME`");
    struct backup backup;
    uint32_t backups = 0;
    char line[600];
    if (driver->starts && !driver->keeps_tree && home &&
        backup_count(settings, &backups, &check->fault) && backups > 0 &&
        backup_open(&backup, settings, &check->fault) && !backup_look(&backup, &check->fault)) {
        snprintf(line, sizeof line,
                 "process.home: turns install no new version, as the agent can make no backup "
                 "there: %.300s; see `stagger setup --user NAME`",
                 check->fault.text);
        note_with_command(check, line);
    }
    check->topic = TOPIC_SETTINGS;
    if (driver->starts)
        expect(check, ready_read_download_setting(settings, &download, &check->fault));
    else
        note(
            check,
            "runtime.driver: none, so nothing is stopped or started here; turns are for work by hand (stagger pause)");
}

/* --- all of it --- */

/* Notes the ways in which an agent that is root gives another user its rights. */
static void note_ways_to_root(const struct check *check)
{
    char line[FAULT_MAX];
    const char *home = place_home(check->settings);
    const struct rights_owner owner = home_find_owner(home);
    if (owner.uid != 0 && home_runs_node_as_root(check->settings)) {
        snprintf(
            line, sizeof line,
            "the node runs as root in %.200s, so its owner %s can become root: run the node as that user, or give root the home",
            home, rights_name_user(owner));
        note(check, line);
    }
    for (enum setting i = 0; i < SETTING_COUNT && rights_can_be_root(); i++) {
        const struct setting_row *row = setting_row(i);
        bool is_run = row->kind == SETTING_IS_COMMAND && settings_given(check->settings, i);
        char **words = is_run ? settings_words(text_of(check, i), NULL) : NULL;
        const struct rights_owner writer =
            rights_find_controller(words && words[0] && *words[0] == '/' ? words[0] : NULL);
        if (writer.uid != 0 &&
            rights_find_runner(words, (struct rights_owner){.uid = 0}).uid == 0) {
            snprintf(
                line, sizeof line,
                "%s.%s runs as root, and the user %s can change %.200s: move it to /usr/local/bin, as root's",
                row->section, row->key, rights_name_user(writer), words[0]);
            note(check, line);
        }
        free(words);
    }
}

/* Notes each file with a secret or a certificate that this section names and that does not exist,
 * and returns whether there is one. Such a file belongs to the agent's user, so it is often written
 * after `setup` has created that user. */
static bool note_files_to_come(const struct check *check, const char *section)
{
    char line[FAULT_MAX];
    bool has_some = false;
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_row *row = setting_row(i);
        if (strcmp(row->section, section) != 0 || !given(check, i))
            continue;
        bool is_file = row->kind == SETTING_IS_PATH || (row->kind == SETTING_IS_SECRET &&
                                                        settings_secret_is_path(text_of(check, i)));
        if (!is_file || disk_allows(text_of(check, i), F_OK) || errno != ENOENT)
            continue;
        snprintf(line, sizeof line, "not checked: [%s], as the file of %s.%s does not exist yet",
                 section, section, row->key);
        check->tell(check->owner, check->topic, REMARK_UNTRIED, line, false);
        has_some = true;
    }
    return has_some;
}

uint32_t settings_check_draft(const struct settings *settings, settings_check_tell *tell,
                              void *owner)
{
    struct check check = {.settings = settings, .tell = tell, .owner = owner};
    if (!note_files_to_come(&check, "chain"))
        check_network(&check);
    if (settings_need_account(settings) && !settings_bool(settings, SETTING_GOSSIP_OFF))
        check_endpoints(&check);
    if (!note_files_to_come(&check, "web"))
        expect(&check, web_settings_good(settings, &check.fault));
    check_commands_and_hooks(&check);
    expect(&check, resource_settings_good(settings, &check.fault));
    check_group(&check);
    if (!note_files_to_come(&check, "notify"))
        check_messages(&check);
    return check.faults;
}

uint32_t settings_check(const struct settings *settings, settings_check_tell *tell, void *owner)
{
    struct check check = {.settings = settings, .tell = tell, .owner = owner};
    const char *chain_id = settings_text(settings, SETTING_CHAIN_ID);
    bool watches = !settings_need_account(settings);
    bool gossips = !watches && !settings_bool(settings, SETTING_GOSSIP_OFF);
    struct coord_policy policy;
    struct charter charter;
    expect(&check, limits_policy(settings, &policy, &check.fault));
    expect(&check, settings_charter(settings, chain_id ? chain_id : CHAIN_ID_GUESS, 1, &charter,
                                    &check.fault));
    if (limits_find_idle_limit(settings))
        note(&check, limits_find_idle_limit(settings));
    check.topic = TOPIC_RIGHTS;
    note_ways_to_root(&check);
    check.topic = TOPIC_SETTINGS;
    check_network(&check);
    check_self(&check, watches, gossips);
    check_socket(&check);
    if (gossips)
        check_endpoints(&check);
    expect(&check, web_settings_good(settings, &check.fault));
    check_runtime(&check);
    check.topic = TOPIC_UPGRADE;
    note_double_sign_check(&check);
    check_height_switch(&check);
    check.topic = TOPIC_GROUP;
    check_group(&check);
    check.topic = TOPIC_KEY;
    note_second_signer_risks(&check);
    check.topic = TOPIC_ALERTS;
    check_messages(&check);
    return check.faults;
}
