/* Compares a service's files and processes with the node that runs in it (node_unit.h). */
#include "node/setup/node_unit.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/setup/program.h"
#include "node/setup/shell_words.h"
#include "node/setup/systemctl.h"
#include "node/setup/unit.h"
#include "proto/base/process.h"
#include "proto/base/shown.h"

#define GENERATIONS_MAX 32

/* The node, and its ancestors in the same service, from the youngest to the oldest. */
struct lineage {
    long pids[GENERATIONS_MAX];
    uint32_t count;
    bool is_child_of_init; /* the oldest is */
};

void node_unit_read_cgroup(const char *cgroup, char unit[HOST_WORD_MAX])
{
    static const char *const general[] = {"user@*",
                                          "getty@*",
                                          "cron.service",
                                          "crond.service",
                                          "cronie.service",
                                          "ssh.service",
                                          "sshd.service",
                                          "ssh@*",
                                          "sshd@*",
                                          "docker.service",
                                          "containerd.service",
                                          "supervisor.service",
                                          "supervisord.service",
                                          "stagger.service",
                                          "stagger@*",
                                          NULL};
    for (const char *part = cgroup; *part; part += *part != '\0') {
        size_t length = strcspn(part, "/\n");
        snprintf(unit, HOST_WORD_MAX, "%.*s", (int)length, part);
        if (unit_is_name(unit) && words_match_pattern(unit, general))
            break;
        if (unit_is_name(unit))
            return;
        part += length;
    }
    *unit = '\0';
}

bool node_unit_runs_agent(const struct host *host, const char *name)
{
    static const char *const own[] = {"stagger.service", "stagger@*", NULL};
    struct host_node node = {.keeper = KEEPER_UNIT};
    struct unit unit;
    if (words_match_pattern(name, own))
        return true;
    if (!unit_read(host, name, &unit))
        return false;
    node.environment = unit_build_environment(host, &unit);
    (void)program_find_node(host, unit.words, node.environment, &node);
    host_node_clear(&node);
    unit_clear(&unit);
    return node.is_agent;
}

/* --- processes --- */

static const char *name_process_file(const struct host *host, long pid, const char *name,
                                     char path[HOST_PATH_MAX])
{
    snprintf(path, HOST_PATH_MAX, "%.4000s/proc/%ld/%s", host->root, pid, name);
    return path;
}

static bool read_status(const struct host *host, long pid, struct process_stat *about)
{
    char path[HOST_PATH_MAX];
    *about = (struct process_stat){.parent = 0};
    return process_stat(name_process_file(host, pid, "stat", path), about);
}

static bool is_in_service(const struct host *host, long pid, const char *service)
{
    char path[HOST_PATH_MAX], cgroup[HOST_PATH_MAX], unit[HOST_WORD_MAX];
    if (!disk_text(name_process_file(host, pid, "cgroup", path), cgroup, sizeof cgroup))
        return false;
    node_unit_read_cgroup(cgroup, unit);
    return strcmp(unit, service) == 0;
}

/* Returns the words of a process's command line as a new list. */
static json_t *read_command(const struct host *host, long pid)
{
    char folder[HOST_PATH_MAX];
    return process_read_strings(name_process_file(host, pid, ".", folder), "cmdline");
}

static struct lineage trace_lineage(const struct host *host, const struct host_node *node)
{
    struct lineage lineage = {.pids = {node->pid}, .count = 1};
    struct process_stat about;
    while (read_status(host, lineage.pids[lineage.count - 1], &about) &&
           lineage.count < GENERATIONS_MAX && is_in_service(host, about.parent, node->unit))
        lineage.pids[lineage.count++] = about.parent;
    lineage.is_child_of_init = about.parent == 1;
    return lineage;
}

static bool is_in_lineage(const struct lineage *lineage, long pid)
{
    for (uint32_t i = 0; i < lineage->count; i++)
        if (lineage->pids[i] == pid)
            return true;
    return false;
}

/* Returns whether an ancestor is someone's terminal: "bash" alone, or "-bash". */
static bool has_terminal(const struct host *host, const struct lineage *lineage)
{
    bool has = false;
    for (uint32_t i = 1; i < lineage->count && !has; i++) {
        json_t *words = read_command(host, lineage->pids[i]);
        const char *program = in_list(words, 0), *last = in_list(words, json_array_size(words) - 1);
        has = *program == '-' || (launch_is_shell(program) && (last == program || *last == '-') &&
                                  json_array_size(words) <= 2);
        json_decref(words);
    }
    return has;
}

/* Returns whether a process belongs to the node, or does no work of its own. */
static bool is_part_of_node(const struct host *host, long pid, const struct lineage *lineage)
{
    struct process_stat about;
    if (is_in_lineage(lineage, pid) ||
        (read_status(host, pid, &about) &&
         (about.state == 'Z' || strcmp(about.name, "(sd-pam)") == 0)))
        return true;
    for (int i = 0; i < GENERATIONS_MAX && about.parent > 1; i++)
        if (about.parent == lineage->pids[0] || !read_status(host, about.parent, &about))
            break;
    return about.parent == lineage->pids[0];
}

/* Returns a process of the service that is not a part of the node, or 0. */
static long find_other_process(const struct host *host, const char *service,
                               const struct lineage *lineage)
{
    char path[HOST_PATH_MAX];
    host_resolve_path(host, "/proc", path);
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        long pid = strtol(name, NULL, 10);
        if (pid > 0 && is_in_service(host, pid, service) && !is_part_of_node(host, pid, lineage))
            return pid;
    }
    return 0;
}

/* Writes the name of the process's program, or that of its script. Arguments can be secrets. */
static void name_program(const struct host *host, long pid, char program[HOST_WORD_MAX])
{
    json_auto_t *words = pid > 0 ? read_command(host, pid) : NULL;
    const char *first = in_list(words, 0), *second = in_list(words, 1);
    bool is_script = launch_is_shell(first) && *second && *second != '-';
    text_shown(is_script ? second : first, program, HOST_WORD_MAX);
}

long node_unit_find_sidecar(const struct host *host, const struct host_node *node,
                            char program[HOST_WORD_MAX])
{
    const struct lineage lineage = trace_lineage(host, node);
    long pid = find_other_process(host, node->unit, &lineage);
    name_program(host, pid, program);
    return pid;
}

/* --- a script that has started the node --- */

static bool has_started_this_command(const struct host *host, long script)
{
    struct process_stat about = {.parent = host->root_fd < 0 ? getppid() : 0};
    for (int i = 0; i < GENERATIONS_MAX && about.parent > 1; i++)
        if (about.parent == script || !read_status(host, about.parent, &about))
            break;
    return about.parent == script;
}

/* Returns whether the process reads a pipe that the script itself does not, as `tee` does after the
 * node. Such a process ends with its writer anyway. */
static bool is_in_pipeline(const struct host *host, long pid, long script)
{
    char path[HOST_PATH_MAX], input[HOST_WORD_MAX], inherited[HOST_WORD_MAX] = "";
    (void)disk_link(AT_FDCWD, name_process_file(host, script, "fd/0", path), inherited,
                    sizeof inherited);
    return disk_link(AT_FDCWD, name_process_file(host, pid, "fd/0", path), input, sizeof input) &&
           strncmp(input, "pipe:", strlen("pipe:")) == 0 && strcmp(input, inherited) != 0;
}

/* Returns a child of the script that does work of its own, or 0. */
static long find_other_child(const struct host *host, long script, long node)
{
    char path[HOST_PATH_MAX];
    struct process_stat about;
    host_resolve_path(host, "/proc", path);
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        long pid = strtol(name, NULL, 10);
        if (pid > 0 && pid != node && read_status(host, pid, &about) && about.parent == script &&
            about.state != 'Z' && !is_in_pipeline(host, pid, script))
            return pid;
    }
    return 0;
}

struct node_script node_unit_find_script(const struct host *host, pid_t node)
{
    struct node_script script = {.pid = host_find_parent_script(host, node)};
    if (script.pid == 0 || has_started_this_command(host, script.pid))
        return (struct node_script){.pid = 0};
    script.sidecar_pid = find_other_child(host, script.pid, node);
    name_program(host, script.pid, script.name);
    name_program(host, script.sidecar_pid, script.sidecar);
    return script;
}

/* --- the service --- */

static bool do_files_start_node(const struct host *host, const struct host_node *node)
{
    struct host_node named;
    if (!host_read_unit_node(host, node->unit, false, &named) &&
        !host_read_unit_node(host, node->unit, true, &named))
        return false;
    /* The unit can have been changed since the node's start, or say too little. */
    bool starts = host_is_same_folder(host, named.home, node->home) ||
                  strcmp(named.name, node->name) == 0 || (named.cosmovisor && node->cosmovisor);
    host_node_clear(&named);
    return starts;
}

/* Returns whether the process runs the program of the service's ExecStart=. */
static bool runs_units_program(const struct host *host, const char *service, long pid)
{
    struct unit unit;
    if (!unit_read(host, service, &unit))
        return false;
    json_t *words = read_command(host, pid);
    bool runs = words_find_word(words, in_list(unit.words, 0)) < json_array_size(words);
    json_decref(words);
    unit_clear(&unit);
    return runs;
}

enum descent { DESCENT_FROM_MAIN, DESCENT_FROM_ELSEWHERE, DESCENT_UNKNOWN };

/* Asks systemd for the main process. Without it, that is taken to be a child of init that is alone
 * in the service, or runs its program. */
static enum descent judge_descent(const struct host *host, const char *service,
                                  const struct lineage *lineage, bool is_alone)
{
    struct systemctl_state state;
    if (host_has_systemd(host) && systemctl_read_state(service, &state, NULL)) {
        if (state.main_pid == 0)
            return DESCENT_UNKNOWN;
        return is_in_lineage(lineage, state.main_pid) ? DESCENT_FROM_MAIN : DESCENT_FROM_ELSEWHERE;
    }
    bool has_main =
        lineage->is_child_of_init &&
        (is_alone || runs_units_program(host, service, lineage->pids[lineage->count - 1]));
    return has_main ? DESCENT_FROM_MAIN : DESCENT_FROM_ELSEWHERE;
}

void node_unit_confirm(const struct host *host, struct host_node *node)
{
    if (!*node->unit)
        return;
    if (node_unit_runs_agent(host, node->unit)) {
        *node->unit = '\0';
        return;
    }
    if (do_files_start_node(host, node))
        return;
    const struct lineage lineage = trace_lineage(host, node);
    bool is_alone = find_other_process(host, node->unit, &lineage) == 0;
    enum descent descent = has_terminal(host, &lineage)
                               ? DESCENT_FROM_ELSEWHERE
                               : judge_descent(host, node->unit, &lineage, is_alone);
    if (descent == DESCENT_FROM_MAIN && is_alone)
        return;
    node->is_unit_in_doubt = descent != DESCENT_FROM_ELSEWHERE;
    memcpy(node->seen_unit, node->unit, sizeof node->seen_unit);
    *node->unit = '\0';
}
