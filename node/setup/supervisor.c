/* Detects supervisors other than systemd and Docker that restart a node: supervisord, runit, s6,
 * OpenRC, and a user's own systemd. The agent stops and starts the node through them, with the
 * driver `command`. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/setup/program.h"
#include "node/setup/unit.h"
#include "node/setup/shell_words.h"
#include "proto/base/process.h"
#include "proto/base/shown.h"

#define ANCESTORS 8 /* shells and cosmovisor stand between */

/* %s is what it calls the node, and %u where supervisord listens. Without `health` a start does no
 * harm to one that runs. */
struct supervisor {
    const char *process;  /* an ancestor's name, whose folder is the node's service */
    const char *variable; /* or what it tells the node */
    const char *stop, *start, *health;
};
static const struct supervisor supervisors[] = {
    {NULL, "SUPERVISOR_PROCESS_NAME", "supervisorctl%u stop %s", "supervisorctl%u start %s",
     "supervisorctl%u status %s"},
    {NULL, "RC_SVCNAME", "rc-service %s stop", "rc-service %s start", "rc-service %s status"},
    {"runsv", NULL, "sv -w 120 down %s", "sv up %s", NULL},
    {"s6-supervise", NULL, "s6-svc -wD -d %s", "s6-svc -u %s", NULL},
};
/* systemctl's own way to a user's manager, --machine=USER@, needs systemd 248. */
static const struct supervisor of_user = {NULL, NULL, "runuser -u %s systemctl --user stop",
                                          "runuser -u %s systemctl --user start", NULL};

/* Fills in the node's stop, start and health commands from the supervisor's templates, for its
 * service `name`. Clears the node's systemd unit, which only starts the supervisor. */
static void set_supervisor_commands(const struct supervisor *supervisor, const char *name,
                                    struct host_node *node)
{
    const char *const from[] = {supervisor->stop, supervisor->start, supervisor->health};
    char *const to[] = {node->stop, node->start, node->health};
    const char *url = in_text(node->environment, "SUPERVISOR_SERVER_URL");
    if (!text_is_word(url) || *url == '-')
        url = "";
    for (size_t i = 0; i < sizeof to / sizeof *to; i++) {
        size_t used = 0;
        to[i][0] = '\0';
        for (const char *c = from[i]; c && *c && used < HOST_WORD_MAX; c += *c == '%' ? 2 : 1) {
            bool is_url = strncmp(c, "%u", 2) == 0, is_name = strncmp(c, "%s", 2) == 0;
            const char *text = is_name ? name : (const char[]){*c, '\0'};
            if (is_url)
                text = url;
            used += (size_t)snprintf(to[i] + used, HOST_WORD_MAX - used, "%s%s",
                                     is_url && *url ? " -s " : "", text);
        }
    }
    *node->unit = '\0'; /* what starts the supervisor */
}

/* Looks for this supervisor among the node's parent processes, and sets the node's commands for it
 * and the supervisor's user. Returns whether it has set the commands. */
static bool find_supervisor_ancestor(const struct supervisor *supervisor, const char *proc,
                                     struct host_node *node)
{
    char path[HOST_PATH_MAX], folder[HOST_PATH_MAX];
    struct process_stat about;
    long pid = node->pid;
    for (int i = 0; i < ANCESTORS && pid > 1; i++) {
        snprintf(path, sizeof path, "%.4000s/%ld/stat", proc, pid);
        if (!process_stat(path, &about))
            return false;
        if (strcmp(about.name, supervisor->process) == 0) {
            snprintf(path, sizeof path, "%.4000s/%ld/cwd", proc, pid);
            bool good = disk_link(AT_FDCWD, path, folder, sizeof folder);
            json_t *words = json_pack("[s]", folder);
            good = good && words && words_can_show(folder) &&
                   words_join(words, folder, HOST_WORD_MAX - 20);
            json_decref(words);
            if (good)
                set_supervisor_commands(supervisor, folder, node);
            snprintf(path, sizeof path, "%.4000s/%ld", proc, pid);
            (void)process_read_user(path, &node->supervisor);
            return good;
        }
        pid = about.parent;
    }
    return false;
}

/* Sets the node's commands if its control group is a user's unit:
 * ".../user@1000.service/app.slice/gaiad.service". */
static bool detect_user_unit(const char *cgroup, struct host_node *node)
{
    const char *manager = strstr(cgroup, "/user@");
    char *const lines[] = {node->stop, node->start};
    char path[HOST_PATH_MAX], whose[130];
    snprintf(path, sizeof path, "%.*s", manager ? (int)strcspn(manager, "\n") : 0,
             manager ? manager : "");
    const char *slash = strrchr(path, '/');
    if (!slash || slash == path || !unit_is_name(slash + 1) || strlen(slash) > 100)
        return false;
    snprintf(whose, sizeof whose, "%s -- env XDG_RUNTIME_DIR=/run/user/%lu",
             *node->user ? node->user : "root", strtoul(path + strlen("/user@"), NULL, 10));
    set_supervisor_commands(&of_user, whose, node);
    for (size_t i = 0; i < 2; i++)
        snprintf(lines[i] + strlen(lines[i]), HOST_WORD_MAX - strlen(lines[i]), " %.100s",
                 slash + 1);
    return true;
}

void supervisor_find(const char *process, const char *cgroup, struct host_node *node)
{
    char proc[HOST_PATH_MAX], name[HOST_WORD_MAX];
    snprintf(proc, sizeof proc, "%.*s", (int)(strrchr(process, '/') - process), process);
    for (size_t i = 0; i < sizeof supervisors / sizeof *supervisors; i++) {
        const struct supervisor *one = &supervisors[i];
        const char *told = one->variable ? in_text(node->environment, one->variable) : "";
        const char *group = in_text(node->environment, "SUPERVISOR_GROUP_NAME");
        snprintf(name, sizeof name, "%.100s%s%.100s", i == 0 ? group : "",
                 i == 0 && *group ? ":" : "", told);
        /* The node's user chooses these variables, and root runs the command. */
        bool is_told = *told && words_is_name(name, "-_.:@");
        if (is_told)
            set_supervisor_commands(one, name, node);
        if (is_told || (one->process && find_supervisor_ancestor(one, proc, node)))
            return;
    }
    (void)detect_user_unit(cgroup, node);
}
