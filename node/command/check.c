/* `stagger check` (check.h). */
#include "node/command/check.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "node/backup/backup.h"
#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/chain/obstacle.h"
#include "node/chain/session.h"
#include "node/command/check_finding.h"
#include "node/command/control.h"
#include "node/events/events.h"
#include "node/driver/compose_risk.h"
#include "node/driver/container.h"
#include "node/driver/driver.h"
#include "node/driver/remedy.h"
#include "node/home/binary_check.h"
#include "node/home/free_space.h"
#include "node/home/places.h"
#include "node/base/record_file.h"
#include "node/command/no_agent.h"
#include "node/runtime/boot_bar_files.h"
#include "proto/base/shown.h"

#define REPORTED_EVENTS 200
#define COMMAND "check"

static const char *const result_names[] = {"unknown", "ok", "note", "unknown", "warning", "FAILED"};

/* The command is for a finding that names none. */
static const struct {
    const char *name, *command;
} topics[TOPIC_COUNT] = {
    [TOPIC_SETTINGS] = {"settings", "stagger setup"},
    [TOPIC_RIGHTS] = {"rights", "stagger setup"},
    [TOPIC_AGENT] = {"agent", "stagger status"},
    [TOPIC_NODE] = {"node", "stagger status"},
    [TOPIC_PEERS] = {"peers", "stagger chain status"},
    [TOPIC_KEY] = {"key", "stagger setup"},
    [TOPIC_BACKUP] = {"backup", "stagger setup --process-backup-dir DIR"},
    [TOPIC_ALERTS] = {"alerts", "stagger notify --test"},
    [TOPIC_GROUP] = {"group", "stagger setup --group-members URLS"},
    [TOPIC_UPGRADE] = {"upgrade", "stagger upgrade status"},
    [TOPIC_FILES] = {"files", "stagger check"},
    [TOPIC_TOML] = {"toml", "sudo stagger check"},
    [TOPIC_DISK] = {"disk", "df -h"},
};

struct host_check {
    const char *report_path;
    FILE *report;
    bool is_json;
    struct running_agent running;
    bool has_file_changed; /* the agent runs with earlier settings */
    struct finding findings[TOPIC_COUNT];
};

/* These keep the finding if it is the topic's worst so far. The second is for a text that says what
 * to type. */
__attribute__((format(printf, 4, 5))) static void add_finding(struct host_check *check,
                                                              enum check_topic topic,
                                                              enum result result,
                                                              const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    finding_add_list(&check->findings[topic], result, false, format, arguments);
    va_end(arguments);
}

__attribute__((format(printf, 4, 5))) static void add_with_command(struct host_check *check,
                                                                   enum check_topic topic,
                                                                   enum result result,
                                                                   const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    finding_add_list(&check->findings[topic], result, true, format, arguments);
    va_end(arguments);
}

/* --- what the agent knows --- */

static enum check_topic find_topic(const json_t *concern)
{
    static const enum check_topic by_topic[] = {[PROBLEM_OF_KEY] = TOPIC_KEY,
                                                [PROBLEM_OF_ALERTS] = TOPIC_ALERTS,
                                                [PROBLEM_OF_DISK] = TOPIC_DISK,
                                                [PROBLEM_OF_GROUP] = TOPIC_GROUP,
                                                [PROBLEM_OF_AGENT] = TOPIC_AGENT};
    char subject[PROBLEM_SUBJECT_MAX];
    const struct problem_row *row = problem_get_row(problem_find_by_case(
        message_parse_kind(in_text(concern, "kind")), in_text(concern, "about"), subject));
    if (strcmp(in_text(concern, "whose"), "upgrade") == 0 || row->kind == MESSAGE_PROPOSAL)
        return TOPIC_UPGRADE;
    if (row->topic != PROBLEM_OF_ANY)
        return by_topic[row->topic];
    if (row->kind == MESSAGE_CARE)
        return TOPIC_AGENT;
    return row->whose == PROBLEM_OF_NETWORK ? TOPIC_PEERS : TOPIC_NODE;
}

static bool has_concern_command(const json_t *concern)
{
    const json_t *steps = json_object_get(concern, "steps");
    for (size_t i = 0; i < json_array_size(steps); i++)
        if (*in_text(json_array_get(steps, i), "command"))
            return true;
    return *in_text(concern, "remedy") != '\0';
}

static void check_concerns(struct host_check *check, const json_t *concerns)
{
    static const enum result results[] = {[MESSAGE_INFO] = RESULT_NOTE,
                                          [MESSAGE_WARNING] = RESULT_WARNING,
                                          [MESSAGE_ERROR] = RESULT_FAILED,
                                          [MESSAGE_CRITICAL] = RESULT_FAILED};
    const json_t *concern;
    size_t index;
    json_array_foreach(concerns, index, concern)
    {
        struct finding *finding = &check->findings[find_topic(concern)];
        enum result result = results[message_parse_level(in_text(concern, "level"))];
        if (result <= finding->result)
            continue;
        finding_add(finding, result, "%s", in_text(concern, "text"));
        finding->wording = problem_get_row(problem_parse_code(in_text(concern, "code")))->headline;
        finding->has_command = has_concern_command(concern);
    }
}

static void check_members(struct host_check *check, const json_t *group)
{
    const json_t *members = json_object_get(group, "members"), *member;
    size_t index;
    if (members)
        add_finding(check, TOPIC_GROUP, RESULT_OK, "all %zu members are healthy",
                    json_array_size(members));
    json_array_foreach(members, index, member)
    {
        const char *state = in_text(member, "state");
        if (strcmp(state, "healthy") != 0)
            add_with_command(check, TOPIC_GROUP,
                             strcmp(state, "trial") == 0 ? RESULT_NOTE : RESULT_WARNING,
                             "a member is not ready: %s %s; run `stagger check` on its host",
                             in_text(member, *in_text(member, "name") ? "name" : "url"),
                             in_text(member, "text"));
    }
}

static void check_upgrade(struct host_check *check, const json_t *status)
{
    const json_t *upgrade = json_object_get(status, "upgrade");
    const char *text = in_text(upgrade, "text");
    if (*in_text(upgrade, "needs") || *in_text(upgrade, "warning") || in_bool(upgrade, "asks"))
        add_finding(check, TOPIC_UPGRADE, RESULT_WARNING, "%s", text);
    else if (strcmp(in_text(upgrade, "program"), "ready") == 0)
        add_finding(check, TOPIC_UPGRADE, RESULT_OK, "%s", text);
    else if (json_is_object(upgrade))
        add_finding(check, TOPIC_UPGRADE, RESULT_UNKNOWN,
                    "not checked whether this node is ready: %s", text);
    else if (*in_text(status, "proposals_trouble"))
        add_finding(check, TOPIC_UPGRADE, RESULT_UNKNOWN,
                    "not checked, as proposals cannot be read: %s",
                    in_text(status, "proposals_trouble"));
    else if (!json_object_get(status, "head") || !in_bool(check->running.answer, "plan_read"))
        add_with_command(
            check, TOPIC_UPGRADE, RESULT_UNKNOWN,
            "not checked, as the agent has not told what the chain plans: `stagger chain "
            "plan` asks the node");
    else if (json_is_object(json_object_get(status, "plan")))
        add_with_command(
            check, TOPIC_UPGRADE, RESULT_UNKNOWN,
            "not checked whether this node is ready for the upgrade that the chain plans: "
            "`stagger chain plan` shows it");
    else
        add_finding(check, TOPIC_UPGRADE, RESULT_OK, "no upgrade is scheduled");
}

/* Says whose key the node has, and what the agent's watch of that key cannot do. */
static void describe_key(struct host_check *check, const struct settings *settings,
                         const json_t *status)
{
    const char *home = place_home(settings), *address = in_text(status, "address");
    const char *unnoticed = in_text(json_object_get(status, "runtime"), "spare_unnoticed");
    char name[100];
    if (*in_text(status, "moniker"))
        text_fit(name, sizeof name, "%s", in_text(status, "moniker"));
    else
        text_fit(name, sizeof name, "validator %.8s", address);
    if (json_is_false(json_object_get(status, "validator")))
        add_finding(check, TOPIC_KEY, RESULT_OK, "this node is not a validator");
    else if (*address && home && place_signs_remotely(home))
        add_finding(check, TOPIC_KEY, RESULT_OK,
                    "that of %s; a remote signer holds it, and the agent does not "
                    "watch whether it signs elsewhere",
                    name);
    else if (*address && !check->running.answer)
        add_with_command(check, TOPIC_KEY, RESULT_UNKNOWN,
                         "not checked whether the key of %s signs elsewhere, as the agent "
                         "has not said so: repeat `stagger check`",
                         name);
    else if (*address &&
             (!json_object_get(status, "head") || !in_bool(check->running.answer, "key_watched")))
        add_with_command(check, TOPIC_KEY, RESULT_UNKNOWN,
                         "not checked whether the key of %s signs elsewhere, as the agent "
                         "does not watch it now: `stagger status`",
                         name);
    else if (*unnoticed)
        add_with_command(check, TOPIC_KEY, RESULT_WARNING, "%s", unnoticed);
    else if (*address)
        add_finding(check, TOPIC_KEY, RESULT_OK,
                    "that of %s; no second signer is seen, but one shows only after it has signed",
                    name);
}

/* Returns the agent's status, or NULL if it does not answer. */
static json_t *check_agent(struct host_check *check, const struct settings *settings)
{
    struct fault fault;
    json_t *status;
    if (control_check_status(settings, COMMAND, &status, &fault) != CONTROL_HEARD) {
        add_with_command(check, TOPIC_AGENT, RESULT_FAILED, "%s", fault.text);
        return NULL;
    }
    running_ask_agent(&check->running, settings);
    if (no_agent_explain_bar(settings, &fault))
        add_with_command(check, TOPIC_AGENT, RESULT_FAILED, "%s", fault.text);
    bool is_ready = *in_text(status, "state") != '\0';
    add_finding(check, TOPIC_AGENT, is_ready ? RESULT_OK : RESULT_NOTE, "%s",
                in_text(status, "state_sentence"));
    if (in_bool(status, "held"))
        add_with_command(check, TOPIC_AGENT, RESULT_NOTE,
                         "turns are on hold: `stagger unhold` allows them");
    check_concerns(check, json_object_get(status, "concerns"));
    check_members(check, json_object_get(status, "group"));
    check_upgrade(check, status);
    return status;
}

/* --- what the node says --- */

static void check_peers(struct host_check *check, struct session *session)
{
    struct fault fault = {"its answer cannot be read"};
    json_t *result = session_call(session, "net_info", NULL, 0, NULL, &fault);
    json_t *ids = result ? reply_list_peer_ids(result) : NULL;
    if (!ids)
        add_finding(check, TOPIC_PEERS, RESULT_UNKNOWN,
                    "not checked, as the node does not list them: %s", fault.text);
    else if (json_array_size(ids) == 0)
        add_with_command(
            check, TOPIC_PEERS, RESULT_FAILED,
            "the node has none: check persistent_peers in its config.toml, then `stagger reboot`");
    else
        add_finding(check, TOPIC_PEERS, RESULT_OK, "the node has %zu", json_array_size(ids));
    json_decref(ids);
    json_decref(result);
}

static void check_chain_can_be_followed(struct host_check *check, const struct settings *settings,
                                        struct session *session)
{
    const char *obstacle =
        settings_chain(settings)->watches_only ? session_find_obstacle(session) : "";
    if (*obstacle)
        add_with_command(check, TOPIC_NODE, RESULT_FAILED, "%s", obstacle);
}

/* Reports a node that does not answer, and adds its port if that is not the agent's. The agent can
 * have reported the silence first. A node that it has taken down must not be started by hand. */
static void report_silent_node(struct host_check *check, const struct settings *settings,
                               const json_t *agent, const char *why)
{
    if (strcmp(in_text(agent, "errand"), "maintenance") == 0) {
        add_with_command(check, TOPIC_NODE, RESULT_WARNING,
                         "it is down for maintenance: `stagger unpause` ends that");
        return;
    }
    struct finding *finding = &check->findings[TOPIC_NODE];
    const struct advice log = remedy_advise_log(settings);
    if (agent || shell_has_command(&log.command))
        finding_add_with_command(finding, RESULT_FAILED, "it does not answer: %s; %s", why,
                                 agent ? "`stagger status` shows why" : advice_describe(log).text);
    else
        finding_add(finding, RESULT_FAILED, "it does not answer: %s", why);
    size_t length = strlen(finding->text);
    uint16_t port = check_find_other_rpc_port(settings);
    if (port != 0)
        snprintf(finding->text + length, sizeof finding->text - length,
                 "; its config.toml has port %u, so check chain.node", port);
}

/* Adds the command for the log to the line of a node that is well. The agent's command comes first,
 * since only the agent knows whether its own output goes to systemd's journal. */
static void add_log_command(struct finding *finding, const struct settings *settings,
                            const json_t *agent)
{
    char own[SHELL_TEXT_MAX];
    const struct shell_line show = remedy_make_log_command(settings);
    const char *told = in_text(json_object_get(agent, "runtime"), "log_command");
    const char *command = *told ? told : shell_write_line(&show, own);
    size_t length = strlen(finding->text);
    if (finding->result == RESULT_OK && *command)
        snprintf(finding->text + length, sizeof finding->text - length, "; `%s` shows its log",
                 command);
}

static void check_node(struct host_check *check, struct settings *settings, const json_t *agent)
{
    struct fault fault;
    struct reply_status node;
    if (running_withholds_setting(&check->running, "chain", "node")) {
        add_with_command(
            check, TOPIC_NODE, RESULT_UNKNOWN,
            "not checked, as the agent's chain.node has a secret that this command lacks: "
            "`stagger status` shows what the agent sees");
        return;
    }
    struct session *session = session_open_any(COMMAND, settings, &fault);
    json_t *result = session ? session_call(session, "status", NULL, 0, NULL, &fault) : NULL;
    if (result && reply_status(result, &node, &fault)) {
        add_finding(check, TOPIC_NODE, node.catching_up ? RESULT_WARNING : RESULT_OK,
                    "%s at block %" PRId64 " of %s",
                    node.catching_up ? "it is catching up," : "it answers,", node.latest_height,
                    node.chain_id);
        check_node_rpc_port(&check->findings[TOPIC_NODE], settings, node.rpc_port);
        check_chain_can_be_followed(check, settings, session);
        add_log_command(&check->findings[TOPIC_NODE], settings, agent);
        check_peers(check, session);
    } else {
        report_silent_node(check, settings, agent, fault.text);
    }
    json_decref(result);
    session_close(&session);
}

/* --- the settings and the disk --- */

static void add_settings_line(struct host_check *check, enum check_topic topic, enum result result,
                              const char *line, bool has_command)
{
    if (has_command)
        add_with_command(check, topic, result, "%s", line);
    else
        add_finding(check, topic, result, "%s", line);
}

static void on_setting_checked(void *owner, enum check_topic topic, enum check_remark remark,
                               const char *line, bool has_command)
{
    struct host_check *check = owner;
    bool is_fault = remark_is_fault(remark);
    if (remark == REMARK_PASSED) {
        add_finding(check, topic, RESULT_OK, "%s", line);
        return;
    }
    char advice[FAULT_MAX];
    check->findings[topic].problems++;
    if (is_fault && check->has_file_changed)
        add_with_command(check, topic, RESULT_FAILED, "%s; the file has changed since: %s", line,
                         running_advise_restart(&check->running, advice));
    else
        add_settings_line(check, topic, is_fault ? RESULT_FAILED : RESULT_NOTE, line, has_command);
}

/* Keeps the faults of settings that the agent will read at its next start. */
static void on_next_setting_checked(void *owner, enum check_topic topic, enum check_remark remark,
                                    const char *line, bool has_command)
{
    if (remark_is_fault(remark))
        add_settings_line(owner, topic, RESULT_FAILED, line, has_command);
}

static void check_compose_keeps_image(struct host_check *check, const struct settings *settings)
{
    struct fault why;
    enum compose_risk risk = compose_judge_risk(settings, &why);
    if (risk != COMPOSE_NO_RISK)
        add_with_command(check, TOPIC_SETTINGS,
                         risk == COMPOSE_GOES_BACK ? RESULT_WARNING : RESULT_NOTE, "%s", why.text);
}

static void check_container_starts_node(struct host_check *check, const struct settings *settings)
{
    struct fault why;
    if (!container_check_start(settings, settings_text(settings, SETTING_DOCKER_SOCKET),
                               settings_find_agent_dir(settings), &why))
        add_finding(check, TOPIC_SETTINGS, RESULT_WARNING, "the agent cannot restart the node: %s",
                    why.text);
}

/* `setup` writes only the units of the host's own systemd. */
static void check_unit_heeds_boot_bar(struct host_check *check, const struct settings *settings)
{
    bool is_unnamed;
    const char *config = settings_file(settings, &is_unnamed);
    if (!config || runtime_driver(settings)->keeper != KEEPER_UNIT ||
        settings_given(settings, SETTING_SYSTEMD_BUS) || boot_bar_has_dropin(settings))
        return;
    add_with_command(
        check, TOPIC_SETTINGS, RESULT_WARNING,
        "a boot would start the node in a maintenance, or next to a spare: %s",
        advice_describe(advice_offer(remedy_make_setup_command(config, "--yes"), "prevent that"))
            .text);
}

static void check_room(struct host_check *check, const struct settings *settings)
{
    struct backup backup;
    struct fault fault;
    char room[FAULT_MAX];
    uint32_t count = 0;
    if (!place_home(settings) || !runtime_driver(settings)->starts)
        add_with_command(
            check, TOPIC_BACKUP, RESULT_NOTE,
            "none is made without process.home and a driver: `stagger setup` finds them");
    else if (backup_count(settings, &count, &fault) && count == 0)
        add_with_command(check, TOPIC_BACKUP, RESULT_NOTE,
                         "none is made: `stagger setup --process-backups 2` keeps two");
    else if (!backup_open(&backup, settings, &fault) ||
             (*backup.data && !backup_measure(&backup, room, sizeof room, &fault)))
        add_finding(check, TOPIC_BACKUP, RESULT_FAILED, "none can be made: %s", fault.text);
    else if (!*backup.data)
        add_with_command(
            check, TOPIC_BACKUP, RESULT_UNKNOWN,
            "not checked, as the node has no data yet: run `stagger check` again later");
    else
        add_finding(check, TOPIC_BACKUP, RESULT_OK, "%s", room);
}

static void check_free_space(struct host_check *check, const struct settings *settings)
{
    struct free_space space;
    char figures[FAULT_MAX], line[SHELL_TEXT_MAX];
    bool has_node;
    if (free_space_find_least(settings, &space, &has_node)) {
        const struct shell_line show = free_space_make_command(&space);
        free_space_describe(&space, figures);
        if (space.limit_percent < 100)
            add_with_command(check, TOPIC_DISK,
                             backup_is_full(space.folder) ? RESULT_FAILED : RESULT_WARNING,
                             "%s: make room (`%s`)", figures, shell_write_line(&show, line));
        else
            add_finding(check, TOPIC_DISK, RESULT_OK, "%s", figures);
    }
    check_room_for_start(&check->findings[TOPIC_DISK], settings);
    if (!has_node)
        add_with_command(check, TOPIC_DISK, RESULT_UNKNOWN,
                         "not checked, as the node's data cannot be found: `stagger setup "
                         "--process-home DIR` sets its home");
}

/* Says that the agent can use its folders, if settings_check() could try that as the agent's
 * user. */
static void describe_rights(struct host_check *check, const struct settings *settings)
{
    const struct rights_owner user = rights_find_agent(settings_text(settings, SETTING_AGENT_DIR));
    RIGHTS_OF(user);
    if (user.uid == 0 || user.uid == geteuid())
        add_finding(check, TOPIC_RIGHTS, RESULT_OK, "the agent can use its folders");
    else
        add_with_command(
            check, TOPIC_RIGHTS, RESULT_UNKNOWN,
            "not checked, as this command cannot act as the agent's user %s: run `stagger "
            "check` as that user",
            rights_name_user(user));
}

static void check_settings(struct host_check *check, const struct settings *settings,
                           const char *file)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    check_container_starts_node(check, settings);
    check_compose_keeps_image(check, settings);
    check_unit_heeds_boot_bar(check, settings);
    if (driver->reinit && !settings_given(settings, driver->reinit))
        add_with_command(check, TOPIC_SETTINGS, RESULT_NOTE,
                         "nothing installs a patch: set %s.reinit, "
                         "or let the agent run the node with `stagger setup --runtime process`",
                         driver->name);
    (void)settings_check(settings, on_setting_checked, check);
    add_finding(check, TOPIC_SETTINGS, RESULT_OK, "%s, with the driver %s", file ? file : "no file",
                driver->name);
    describe_rights(check, settings);
    if (!settings_given(settings, SETTING_GROUP_MEMBERS))
        add_finding(check, TOPIC_GROUP, RESULT_OK, "this node has no group");
    check_room(check, settings);
    check_free_space(check, settings);
    check_receivers(&check->findings[TOPIC_ALERTS], settings, &check->running);
}

static void check_home(struct host_check *check, const struct settings *settings,
                       const json_t *status)
{
    /* A supervisor can give the node a remote signer that its home does not show. */
    bool needs_key =
        !settings_bool(settings, SETTING_RUNTIME_SIGNS_ON) &&
        (runtime_driver(settings)->is_parent || in_bool(check->running.answer, "key_watched"));
    check_node_files(&check->findings[TOPIC_FILES], settings,
                     (struct file_check){.validator = needs_key ? in_text(status, "address") : ""});
    check_node_toml(&check->findings[TOPIC_TOML], settings);
}

/* Returns whether the file names the home that the running agent has, as far as that is known. */
static bool is_home_in_file(const struct host_check *check, const struct settings *of_file)
{
    const struct settings *in_force = check->running.settings;
    const char *home = place_home(of_file);
    return !in_force ||
           (home && *home == '/' && settings_same(in_force, of_file, SETTING_PROCESS_HOME) &&
            runtime_driver(in_force) == runtime_driver(of_file));
}

/* Returns the settings to try: the running agent's, or else the file's. If they differ, the file's
 * faults are found here. */
static struct settings *choose_settings(struct host_check *check, struct settings *of_file,
                                        const json_t *status)
{
    if (!running_adopt_settings(&check->running)) {
        if (status)
            add_with_command(check, TOPIC_SETTINGS, RESULT_UNKNOWN,
                             "not checked whether the agent runs with these settings: "
                             "run `stagger check` as its user");
        return of_file;
    }
    check->has_file_changed =
        running_compare_settings(&check->findings[TOPIC_SETTINGS], &check->running, of_file);
    if (check->has_file_changed)
        (void)settings_check(of_file, on_next_setting_checked, check);
    return check->running.settings;
}

/* --- the lines --- */

static json_t *build_line(const struct host_check *check, enum check_topic topic)
{
    const struct finding *finding = &check->findings[topic];
    char text[MESSAGE_TEXT_MAX + 200], command[80] = "", more[80] = "";
    if (finding->result > RESULT_OK && !finding->has_command)
        snprintf(command, sizeof command, "; see `%s`", topics[topic].command);
    if (finding->problems > 1)
        snprintf(more, sizeof more, " (`stagger run --check-config` has %" PRIu32 " more)",
                 finding->problems - 1);
    snprintf(text, sizeof text, "%s%s%s",
             finding->result == RESULT_NONE
                 ? "not checked, for a reason above: run `stagger check` again later"
                 : finding->text,
             command, more);
    return json_pack("{s:s, s:s, s:o}", "topic", topics[topic].name, "result",
                     result_names[finding->result], "text", json_hide_secrets(text));
}

/* Prints how many lines have each result, the worst last. */
static void print_count(const uint32_t counts[])
{
    static const char *const words[][2] = {[RESULT_OK] = {"ok", "ok"},
                                           [RESULT_NOTE] = {"note", "notes"},
                                           [RESULT_UNKNOWN] = {"not checked", "not checked"},
                                           [RESULT_WARNING] = {"warning", "warnings"},
                                           [RESULT_FAILED] = {"failed", "failed"}};
    printf("%d checks: %" PRIu32 " ok", TOPIC_COUNT, counts[RESULT_OK]);
    for (enum result result = RESULT_NOTE; result <= RESULT_FAILED; result++)
        if (counts[result] > 0)
            printf(", %" PRIu32 " %s", counts[result], words[result][counts[result] > 1]);
    putchar('\n');
}

static json_t *build_count_json(const uint32_t counts[])
{
    json_t *object = json_object();
    for (enum result result = RESULT_OK; result <= RESULT_FAILED; result++)
        json_set(object, result_names[result], json_integer(counts[result]));
    return object;
}

/* --- the report --- */

/* Opens the file while the command still has its caller's rights. */
static int open_report(struct command_call *call)
{
    struct host_check *check = call->wishes;
    if (!check->report_path)
        return COMMAND_DONE;
    int file =
        open(check->report_path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    check->report = file < 0 ? NULL : fdopen(file, "w");
    return check->report ? COMMAND_DONE
                         : command_fail(call, COMMAND_USAGE, "--report: %.200s: %s",
                                        check->report_path, strerror(errno));
}

static void clear_check(void *wishes)
{
    struct host_check *check = wishes;
    running_clear(&check->running);
    if (check->report)
        (void)fclose(check->report);
}

/* Appends an event to a list that keeps only the latest ones. */
static void keep_event(void *list, json_t *event)
{
    if (json_array_size(list) == REPORTED_EVENTS)
        json_array_remove(list, 0);
    json_array_append(list, event);
}

/* Adds the agent's records, and its latest events. */
static void add_agents_history(const struct settings *settings, json_t *facts)
{
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    json_t *events = json_array();
    uint64_t skipped = 0;
    struct fault unused;
    (void)!events_read(dir, keep_event, events, &skipped, &unused);
    json_object_update_new(facts, json_pack("{s:o, s:o*, s:o*}", "log", events, "owner",
                                            record_load_part(dir, RECORD_OWNER), "trial",
                                            record_load_part(dir, RECORD_TRIAL)));
}

static bool write_report(struct command_call *call, json_t *facts)
{
    const struct host_check *check = call->wishes;
    json_t *report = check_build_report(call->settings, json_incref(facts));
    bool is_written = json_dumpf(report, check->report, JSON_INDENT(2)) == 0 &&
                      fputc('\n', check->report) != EOF && fflush(check->report) == 0;
    json_decref(report);
    if (is_written)
        stderr_say(COMMAND, "the report is in %s", check->report_path);
    return is_written ||
           fault_set(&call->fault, "--report: %.200s: %s", check->report_path, strerror(errno));
}

/* --- the command --- */

/* Returns the facts for a report. Root is given up before the agent's settings are used, so the
 * node's files come first: its user can be a different one. */
static json_t *check_host(struct host_check *check, const struct command_call *call)
{
    if (*call->unread.text) {
        add_with_command(check, TOPIC_SETTINGS, RESULT_FAILED, "they cannot be read: %s%s",
                         call->unread.text,
                         call->has_unread_advice ? "" : "; correct that, then `stagger check`");
        return json_object();
    }
    bool is_unnamed;
    json_t *status = check_agent(check, call->settings);
    json_t *facts = json_pack("{s:o*}", "status", status);
    if (check->report)
        add_agents_history(call->settings, facts);
    if (is_home_in_file(check, call->settings))
        check_home(check, call->settings, status);
    check_become_agent(call->settings, on_setting_checked, check);
    struct settings *settings = choose_settings(check, call->settings, status);
    if (check->findings[TOPIC_FILES].result == RESULT_NONE)
        check_home(check, settings, status);
    if (settings_check_witness(settings) && !json_is_false(json_object_get(status, "validator")))
        add_with_command(check, TOPIC_KEY, RESULT_WARNING, "%s", settings_check_witness(settings));
    describe_key(check, settings, status);
    check_node(check, settings, status);
    check_settings(check, settings, settings_file(call->settings, &is_unnamed));
    return facts;
}

static int run_check(struct command_call *call)
{
    struct host_check *check = call->wishes;
    binary_check_share_help();
    json_t *facts = check_host(check, call), *lines = json_array();
    uint32_t counts[RESULT_FAILED + 1] = {0};
    json_set(facts, "checks", lines);
    for (enum check_topic topic = 0; topic < TOPIC_COUNT; topic++) {
        json_t *line = build_line(check, topic);
        json_array_append_new(lines, line);
        const enum result result = check->findings[topic].result;
        counts[result == RESULT_NONE ? RESULT_UNKNOWN : result]++;
        if (!check->is_json)
            print_line(stdout, "%-8s %-8s %s", in_text(line, "topic"), in_text(line, "result"),
                       in_text(line, "text"));
    }
    const bool is_well = counts[RESULT_FAILED] == 0;
    if (check->is_json)
        json_print(json_pack("{s:b, s:O, s:o}", "ok", is_well, "checks", lines, "counts",
                             build_count_json(counts)));
    else
        print_count(counts);
    (void)fflush(stdout);
    for (enum check_topic topic = 0; topic < TOPIC_COUNT; topic++) /* the report hides each text */
        json_set(json_array_get(lines, topic), "wording",
                 json_some(check->findings[topic].wording));
    bool is_written = !check->report || write_report(call, facts);
    json_decref(facts);
    return is_well && is_written ? COMMAND_DONE : COMMAND_FAILED;
}

static struct command_needs list_needs(const struct command_call *call)
{
    (void)call;
    return (struct command_needs){.backups = true};
}

static const struct command_option options[] = {
    {"report", "FILE",
     "also write what a bug report needs; it has no key, URL, path or command of yours",
     offsetof(struct host_check, report_path), .take = take_filled},
    {"json", NULL, "print JSON", .at = offsetof(struct host_check, is_json)},
    {0}};

static const struct command_input input = {.options = options,
                                           .settings = control_settings,
                                           .wishes = sizeof(struct host_check),
                                           .clear = clear_check,
                                           .reports_unread = true,
                                           .rights = COMMAND_AS_AGENT,
                                           .list_needs = list_needs,
                                           .run_before = open_report};

const struct command command_check = {
    COMMAND,
    "Goes through this host once: settings, rights, agent, node, peers, key, "
    "room for a backup, alerts,\n"
    "group, the next upgrade, the node's files, their TOML syntax, and the disk. "
    "Each has one line, with\n"
    "the command that helps. It uses the running agent's settings, "
    "says \"not checked\" of what it\n"
    "cannot try, and changes nothing.\n"
    "Exit status 4: a line says FAILED.",
    run_check, .input = &input, .only_asks = true};
