/* Describes, prints and carries out the steps of coord/takeover.h (takeover.h). */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/command/commands.h"
#include "node/command/takeover.h"
#include "node/driver/daemon.h"
#include "node/home/root_command.h"
#include "node/setup/access.h"
#include "node/setup/install.h"
#include "node/setup/node_binary.h"
#include "node/setup/systemctl.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define KILLED_MS 30000 /* for a process that waits for its disk */

void takeover_say(const struct takeover *takeover, const char *format, ...)
{
    char text[TAKEOVER_TEXT_MAX];
    va_list arguments;
    if (takeover->is_quiet)
        return;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    print_line(stdout, "%s", text);
    (void)fflush(stdout);
}

/* --- in words --- */

static const struct {
    const char *before, *after; /* of the name of the service */
    bool is_about_agent;
} sentences[] = {
    [TAKEOVER_BAR_START] = {"keeping ", " from starting", false},
    [TAKEOVER_BAR_WHOLLY] = {"making ", " refuse a stop too", false},
    [TAKEOVER_LIFT_BAR] = {"letting ", " start again", false},
    [TAKEOVER_RELOAD] = {"reloading systemd", NULL, false},
    [TAKEOVER_ENABLE_UNIT] = {"enabling ", "", false},
    [TAKEOVER_DISABLE_UNIT] = {"disabling ", "", false},
    [TAKEOVER_START_UNIT] = {"starting ", "", false},
    [TAKEOVER_STOP_UNIT] = {"stopping ", "", false},
    [TAKEOVER_ENABLE_AGENT] = {"enabling ", "", true},
    [TAKEOVER_DISABLE_AGENT] = {"disabling ", "", true},
    [TAKEOVER_START_AGENT] = {"starting ", "", true},
    [TAKEOVER_STOP_AGENT] = {"stopping ", "", true},
    [TAKEOVER_RETIRE_AGENT] = {"stopping and disabling ", "", true},
    [TAKEOVER_STOP_AGENTS_NODE] = {"stopping the node", NULL, false},
    [TAKEOVER_STOP_OTHER_NODE] = {"stopping the node", NULL, false},
    [TAKEOVER_LINK_VERSION] = {"giving ", " the node's present version", false},
};

static const char *name_service(const struct takeover *takeover, struct takeover_step step)
{
    return sentences[step.kind].is_about_agent ? takeover->agent_unit
                                               : in_list(takeover->units, step.unit);
}

const char *takeover_describe_step(const struct takeover *takeover, struct takeover_step step,
                                   char text[TAKEOVER_TEXT_MAX])
{
    const char *after = sentences[step.kind].after;
    if (step.kind == TAKEOVER_STOP_OTHER_NODE && takeover->script.pid != 0)
        return text_fit(text, TAKEOVER_TEXT_MAX, "stopping the node, and its script %s (pid %ld)",
                        takeover->script.name, takeover->script.pid);
    return text_fit(text, TAKEOVER_TEXT_MAX, "%s%s%s", sentences[step.kind].before,
                    after ? name_service(takeover, step) : "", after ? after : "");
}

/* --- as commands --- */

/* Returns the command that keeps a boot from starting the service. `systemctl disable` would remove
 * a unit's file that is a link, and fails for the agent's service once its package is gone. */
static struct shell_line make_disable_command(const struct takeover *takeover, const char *name,
                                              bool is_agent)
{
    if (!is_agent && !systemctl_is_linked(takeover->host, name))
        return SHELL_LINE("systemctl", "disable", name);
    struct shell_line command = SHELL_LINE("rm", "-f");
    json_t *links = systemctl_list_boot_links(takeover->host, name);
    for (size_t i = 0; i < json_array_size(links); i++)
        shell_add_word(&command, in_list(links, i));
    json_decref(links);
    return command;
}

/* Returns whether the unit's binary can become a link into the node's home. That is so only in a
 * folder of the home's user, since anyone else's command would run that user's file. */
static bool can_link_version(const struct takeover *takeover)
{
    char folder[HOST_PATH_MAX];
    host_split_path(takeover->binary, folder);
    uid_t user = access_find_controller(takeover->host, folder).uid;
    return user != 0 && user == node_binary_find_chooser(takeover->host, &takeover->node).uid;
}

static const char *name_draft(const struct takeover *takeover, char path[HOST_PATH_MAX])
{
    return text_fit(path, HOST_PATH_MAX, "%s.stagger-new", takeover->binary);
}

/* Returns the command that replaces the unit's binary by a link, or by the draft of a copy. */
static struct shell_line make_version_command(const struct takeover *takeover)
{
    char path[HOST_PATH_MAX];
    if (!can_link_version(takeover))
        return SHELL_LINE("mv", "-T", "--backup=numbered", name_draft(takeover, path),
                          takeover->binary);
    node_binary_name_current(&takeover->node, path);
    return SHELL_LINE("ln", "-sT", "--backup=numbered", path, takeover->binary);
}

/* Returns the command of a step that is no more than that; otherwise an empty one. A start does not
 * block, since the agent's service is "activating" until its node answers. */
static struct shell_line make_command(const struct takeover *takeover, struct takeover_step step)
{
    const char *name = name_service(takeover, step);
    switch (step.kind) {
    case TAKEOVER_RELOAD:
        return SHELL_LINE("systemctl", "daemon-reload");
    case TAKEOVER_ENABLE_UNIT:
    case TAKEOVER_ENABLE_AGENT:
        return SHELL_LINE("systemctl", "enable", name);
    case TAKEOVER_DISABLE_UNIT:
    case TAKEOVER_DISABLE_AGENT:
        return make_disable_command(takeover, name, step.kind == TAKEOVER_DISABLE_AGENT);
    case TAKEOVER_START_UNIT:
    case TAKEOVER_START_AGENT:
        return SHELL_LINE("systemctl",
                          sentences[step.kind].is_about_agent && takeover->facts.is_agent_active
                              ? "restart"
                              : "start",
                          "--no-block", name);
    case TAKEOVER_STOP_UNIT:
    case TAKEOVER_STOP_AGENT:
        return SHELL_LINE("systemctl", "stop", name);
    case TAKEOVER_RETIRE_AGENT:
        return systemctl_is_linked(takeover->host, name)
                   ? SHELL_LINE("systemctl", "stop", name)
                   : SHELL_LINE("systemctl", "disable", "--now", name);
    case TAKEOVER_LINK_VERSION:
        return make_version_command(takeover);
    default:
        return (struct shell_line){.count = 0};
    }
}

/* Returns the user as whom the step is done: whoever can change the file that it relies on. */
static struct rights_owner choose_user(const struct takeover *takeover, struct takeover_step step)
{
    char path[HOST_PATH_MAX];
    if (step.kind == TAKEOVER_STOP_AGENTS_NODE)
        takeover_name_pid_file(takeover, path);
    else if (step.kind == TAKEOVER_LINK_VERSION)
        host_split_path(takeover->binary, path);
    else
        return (struct rights_owner){.uid = 0};
    return access_find_controller(takeover->host, path);
}

static bool find_bar_of_step(struct takeover_step step, enum takeover_bar *bar)
{
    struct takeover_facts facts = {.unit_count = 0};
    takeover_foresee_step(&facts, step);
    *bar = facts.units[step.unit].bar;
    return facts.needs_reload;
}

/* Writes what precedes a command that this user is to run; "" for root. */
static const char *format_runuser(const struct host *host, struct rights_owner owner,
                                  char text[SHELL_TEXT_MAX])
{
    char number[16];
    struct host_user user;
    snprintf(number, sizeof number, "%u", (unsigned)owner.uid);
    const char *name = host_user(host, number, &user) ? user.name : NULL;
    return root_command_format_user(owner.uid, owner.gid, name, text);
}

/* Writes the line that copies the present version. The home's user reads it, since that user can
 * make it a link to a secret. It is one command, so that it also works after `sudo`. */
static const char *format_copy(const struct takeover *takeover, struct takeover_step step,
                               char line[TAKEOVER_TEXT_MAX])
{
    char current[HOST_PATH_MAX], texts[4][SHELL_TEXT_MAX];
    const struct host *host = takeover->host;
    node_binary_name_current(&takeover->node, current);
    const char *reader =
        format_runuser(host, node_binary_find_chooser(host, &takeover->node), texts[0]);
    const char *writer = format_runuser(host, choose_user(takeover, step), texts[1]);
    return text_fit(line, TAKEOVER_TEXT_MAX,
                    "bash -o pipefail -c '%scat \"$0\" | %sdd of=\"$1\".stagger-new status=none && "
                    "%schmod 755 \"$1\".stagger-new && "
                    "%smv -T --backup=numbered \"$1\".stagger-new \"$1\"' %s %s",
                    reader, writer, writer, writer, shell_quote_word(current, texts[2]),
                    shell_quote_word(takeover->binary, texts[3]));
}

const char *takeover_format_step(const struct takeover *takeover, struct takeover_step step,
                                 char line[TAKEOVER_TEXT_MAX])
{
    char word[SHELL_TEXT_MAX], path[HOST_PATH_MAX], runuser[SHELL_TEXT_MAX];
    const struct shell_line command = make_command(takeover, step);
    enum takeover_bar bar;
    if (find_bar_of_step(step, &bar))
        return handover_format_bar(takeover->host, name_service(takeover, step), bar, line);
    if (step.kind == TAKEOVER_STOP_OTHER_NODE && takeover->script.pid != 0)
        return text_fit(line, TAKEOVER_TEXT_MAX, "kill %ld %ld", takeover->script.pid,
                        (long)takeover->other_pid);
    if (step.kind == TAKEOVER_STOP_OTHER_NODE)
        return text_fit(line, TAKEOVER_TEXT_MAX, "kill %ld", (long)takeover->other_pid);
    if (step.kind == TAKEOVER_LINK_VERSION && !can_link_version(takeover))
        return format_copy(takeover, step, line);
    const char *as_user = format_runuser(takeover->host, choose_user(takeover, step), runuser);
    if (step.kind != TAKEOVER_STOP_AGENTS_NODE)
        return text_fit(line, TAKEOVER_TEXT_MAX, "%s%s", as_user, shell_write_line(&command, word));
    /* The number in the file is the node's for as long as the file is locked. */
    return text_fit(
        line, TAKEOVER_TEXT_MAX,
        "%ssh -c 'flock -n \"$0\" true || kill $(cut -d \" \" -f 2 \"$0\"); flock \"$0\" "
        "true' %s",
        as_user, shell_quote_word(takeover_name_pid_file(takeover, path), word));
}

/* --- stopping a node --- */

/* Returns how long the node can take to exit: the longer of the agent's time and cosmovisor's. */
static int64_t choose_grace_ms(const struct takeover *takeover)
{
    int64_t grace_ms = settings_ms(takeover->settings, SETTING_PROCESS_GRACE), own_ms = 0;
    bool has_own =
        input_duration(in_text(takeover->node.environment, "DAEMON_SHUTDOWN_GRACE"), &own_ms);
    return has_own && own_ms > grace_ms ? own_ms : grace_ms;
}

static void on_node_ended(void *owner, const char *text)
{
    (void)owner, (void)text;
    _exit(0);
}

/* Stops the node as the agent would, and exits. This process has the rights of the node's user for
 * good, since that user can write any number into stagger.pid. */
static _Noreturn void stop_as_agent(const struct takeover *takeover, struct rights_owner user)
{
    struct fault unused;
    RIGHTS_OF(user);
    const struct daemon_config config = {.loop = zloop_new(),
                                         .home = takeover->node.home,
                                         .dir =
                                             settings_text(takeover->settings, SETTING_AGENT_DIR),
                                         .grace_ms = choose_grace_ms(takeover),
                                         .ended = on_node_ended};
    struct daemon *daemon = rights_seal_child() ? daemon_create(&config, &unused) : NULL;
    if (daemon && daemon_runs(daemon)) {
        /* Each child that has the lock gets the grace again. */
        alarm((unsigned)((2 * config.grace_ms + KILLED_MS) / 1000));
        daemon_stop(daemon);
        (void)zloop_start(config.loop);
    }
    _exit(0);
}

/* The next look at the host shows whether it has worked. */
static bool stop_agents_node(const struct takeover *takeover, struct rights_owner user,
                             struct fault *fault)
{
    (void)fflush(stdout);
    pid_t child = fork();
    if (child == 0)
        stop_as_agent(takeover, user);
    if (child < 0)
        return disk_fault("no process can be started", fault);
    while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
    return true;
}

static int open_process(pid_t pid)
{
    struct identity identity;
    return pid > 0 && identity_of(pid, &identity) ? identity_open(&identity) : -1;
}

static void signal_and_wait(int process, int number, int64_t patience_ms)
{
    struct pollfd end = {.fd = process, .events = POLLIN};
    if (pidfd_send_signal(process, number, NULL, 0) == 0 &&
        pidfd_send_signal(process, SIGCONT, NULL, 0) == 0)
        (void)poll(&end, 1, (int)patience_ms);
}

/* Stops a node that was started by hand, after the script that would start it again. */
static void stop_other_node(const struct takeover *takeover)
{
    int OPENED script = open_process((pid_t)takeover->script.pid);
    int OPENED node = open_process(takeover->other_pid);
    signal_and_wait(script, SIGTERM, 0);
    signal_and_wait(node, SIGTERM, choose_grace_ms(takeover));
    signal_and_wait(node, SIGKILL, KILLED_MS);
}

bool takeover_run_step(struct takeover *takeover, struct takeover_step step, struct fault *fault)
{
    char draft[HOST_PATH_MAX];
    const struct shell_line command = make_command(takeover, step);
    struct takeover_facts after = {.needs_reload = takeover->has_changed_files};
    enum takeover_bar bar;
    takeover_foresee_step(&after, step);
    takeover->has_changed_files = after.needs_reload;
    takeover->has_restarted_agent |= step.kind == TAKEOVER_START_AGENT;
    if (step.kind == TAKEOVER_START_AGENT || step.kind == TAKEOVER_START_UNIT)
        takeover->started_s = time(NULL);
    if (find_bar_of_step(step, &bar))
        return handover_write_bar(takeover->host, name_service(takeover, step), bar, fault);
    if (step.kind == TAKEOVER_STOP_AGENTS_NODE)
        return stop_agents_node(takeover, choose_user(takeover, step), fault);
    if (step.kind == TAKEOVER_STOP_OTHER_NODE) {
        stop_other_node(takeover);
        return true;
    }
    if (step.kind == TAKEOVER_LINK_VERSION && !can_link_version(takeover) &&
        !install_copy_current_binary(takeover->host, &takeover->node, name_draft(takeover, draft),
                                     fault))
        return false;
    RIGHTS_OF(choose_user(takeover, step));
    return systemctl_run_command(&command, fault);
}
