/* Discovers nodes among the host's processes and systemd units. */
#include <assert.h>
#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/scratch_path.h"
#include "node/base/launch.h"
#include "node/setup/environment.h"
#include "node/setup/node_unit.h"
#include "node/setup/program.h"
#include "node/setup/unit.h"
#include "node/setup/shell_words.h"
#include "proto/base/process.h"

#define TEXT_ROOM 131072 /* of a command line or an environment */
#define ID_DIGITS 64     /* of a container */

/* --- processes --- */

json_t *process_read_strings(const char *folder, const char *name)
{
    char path[HOST_PATH_MAX], *text = malloc(TEXT_ROOM + 1);
    json_t *parts = json_array();
    assert(text && parts);
    snprintf(path, sizeof path, "%.4000s/%s", folder, name);
    FILE *STREAMED file = fopen(path, "re");
    size_t size = file ? fread(text, 1, TEXT_ROOM, file) : 0;
    text[size] = '\0';
    for (const char *part = text; part < text + size; part += strlen(part) + 1)
        words_add(parts, part);
    free(text);
    return parts;
}

static void read_cgroup(const char *folder, char out[HOST_PATH_MAX])
{
    json_t *parts = process_read_strings(folder, "cgroup");
    snprintf(out, HOST_PATH_MAX, "%s", in_list(parts, 0));
    json_decref(parts);
}

/* Returns where a container's 64-digit id begins in a control group's path, or NULL. */
static const char *find_container_id(const char *cgroup)
{
    size_t digits = 0;
    for (const char *c = cgroup; *c; c++) {
        digits = isxdigit((unsigned char)*c) ? digits + 1 : 0;
        if (digits == ID_DIGITS)
            return c + 1 - ID_DIGITS;
    }
    return NULL;
}

bool process_read_user(const char *folder, uid_t *uid)
{
    char path[HOST_PATH_MAX];
    struct process_status status;
    uint64_t real;
    snprintf(path, sizeof path, "%.4000s/status", folder);
    (void)identity_read_status_file(path, &status);
    bool is_known = identity_find_number(&status, "Uid", 0, &real);
    *uid = (uid_t)real;
    return is_known;
}

static void get_user_name(const struct host *host, uid_t uid, char name[65])
{
    struct host_user user;
    snprintf(name, 65, "%u", (unsigned)uid);
    if (host_user(host, name, &user))
        snprintf(name, 65, "%s", user.name);
}

/* Returns whether the process's user neither owns the home nor can write to it. Any user can start
 * a process that names another's home, and would get the agent and its key. */
static bool is_impostor(const struct host *host, uid_t uid, const char *home)
{
    static const char *const folders[] = {"", "/data"};
    char path[HOST_PATH_MAX], whole[HOST_PATH_MAX];
    struct stat about;
    bool is_foreign = false;
    for (size_t i = 0; uid != 0 && i < sizeof folders / sizeof *folders; i++) {
        snprintf(path, sizeof path, "%.4000s%s", home, folders[i]);
        host_resolve_path(host, path, whole);
        if (stat(whole, &about) != 0)
            continue;
        if (about.st_uid == uid || (about.st_mode & (S_IWGRP | S_IWOTH)))
            return false;
        is_foreign = is_foreign || about.st_uid != 0 || host->root_fd < 0;
    }
    return is_foreign;
}

/* Reads a link such as "cwd" or "exe" in a process's /proc folder; "" if that fails. */
static void read_proc_link(const char *folder, const char *name, char out[HOST_PATH_MAX])
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/%s", folder, name);
    (void)disk_link(AT_FDCWD, path, out, HOST_PATH_MAX);
}

/* Returns whether the home's stagger.pid has the node's process id (node/base/identity.h). */
static bool is_started_by_agent(const struct host *host, const struct host_node *node)
{
    char path[HOST_PATH_MAX];
    long pid = 0;
    snprintf(path, sizeof path, "%.4000s/stagger.pid", node->home);
    char *text = host_read_text(host, path);
    bool same = text && sscanf(text, "pid %9ld", &pid) == 1 && pid == node->pid;
    free(text);
    return same;
}

/* Sets the node's name from /proc/PID/exe and its arguments from `words`. It is for a process that
 * has a node's databases open, though its command line looks like no node's. Returns false if the
 * link cannot be read. */
static bool identify_node_by_exe(const char *folder, const json_t *words, struct host_node *node)
{
    char program[HOST_PATH_MAX];
    read_proc_link(folder, "exe", program);
    const char *name = launch_base_name(program);
    snprintf(node->name, sizeof node->name, "%.*s", (int)strcspn(name, " "), name);
    json_decref(node->args);
    node->args = json_array();
    assert(node->args);
    for (size_t i = 1; i < json_array_size(words); i++)
        words_add(node->args, in_list(words, i));
    return *node->name;
}

/* Fills in the binary and the arguments of the node that a process is or starts. Returns false if
 * it is none. Cosmovisor's variables alone prove nothing here, since an agent, its hooks and an
 * operator's shell have them too. */
static bool identify_node(const struct host *host, const char *folder, const json_t *words,
                          bool has_databases, struct host_node *node)
{
    static const char *const cosmovisor[] = {"cosmovisor", NULL};
    if (program_find_node(host, words, node->environment, node) &&
        (!node->is_known_by_variables || has_databases ||
         launch_is_one_of(in_list(words, 0), cosmovisor)))
        return true;
    return has_databases && identify_node_by_exe(folder, words, node);
}

/* Changes the node's home, if the databases that its process has open are not in it, to the one in
 * the usual places that has them. That happens when data/ is a link. */
static void find_home_by_databases(const struct host *host, const char *folder,
                                   struct host_node *node)
{
    struct host_nodes *all = calloc(1, sizeof *all);
    struct node_open_files held;
    assert(all);
    if (!node_options_read_open_files(folder, node->home, &held) || held.is_of_home)
        all->count = 0;
    else
        host_add_home_nodes(host, all);
    for (uint32_t i = 0; i < all->count; i++) {
        if (!node_options_read_open_files(folder, all->list[i].home, &held) || !held.is_of_home)
            continue;
        snprintf(node->home, sizeof node->home, "%s", all->list[i].home);
        *node->listens = *node->chain_id = '\0';
        (void)node_home_read(host, node);
    }
    host_nodes_clear(all);
    free(all);
}

/* Adds the process in this /proc folder to `nodes` if it is a node. Its user has chosen its
 * arguments and variables, so the files that they name are read with that user's rights. */
static void add_process_node(const struct host *whole, const char *folder, pid_t pid,
                             const char *own_cgroup, struct host_nodes *nodes)
{
    struct host named = *whole;
    const struct host *host = &named;
    bool has_user = process_read_user(folder, &named.reader.uid);
    if (!has_user && host->root_fd < 0)
        return; /* it has ended */
    named.reader.gid = named.reader.uid;
    char cgroup[HOST_PATH_MAX], cwd[HOST_PATH_MAX], program[HOST_PATH_MAX];
    struct host_node node = {.keeper = KEEPER_PROCESS, .runs = true, .pid = pid};
    json_t *words = process_read_strings(folder, "cmdline"),
           *variables = process_read_strings(folder, "environ");
    node.environment = json_object();
    assert(node.environment);
    words_assign_all(node.environment, variables);
    read_cgroup(folder, cgroup);
    const char *container = find_container_id(cgroup);
    bool elsewhere = container && !strstr(own_cgroup, container); /* the Engine tells of it */
    struct node_open_files held;
    bool works = !elsewhere && node_options_read_open_files(folder, "", &held);
    bool found = !elsewhere && identify_node(host, folder, words, works, &node);
    if (found) {
        node.has_open_databases = works;
        if (has_user)
            get_user_name(host, named.reader.uid, node.user);
        node_unit_read_cgroup(cgroup, node.unit);
        supervisor_find(folder, cgroup, &node);
        read_proc_link(folder, "cwd", cwd);
        read_proc_link(folder, "exe", program);
        if (!node.cosmovisor && strstr(program, " (deleted)")) /* a newer one may be in its place */
            snprintf(node.program, sizeof node.program, "/proc/%ld/exe", (long)pid);
        else if (*program && !node.cosmovisor && host->root_fd < 0)
            snprintf(node.program, sizeof node.program, "%s", program);
        found = node_find_home(host, cwd, works ? &held : NULL, &node) && *node.home &&
                words_can_show(node.home) && !scratch_holds_path(node.home);
        if (found && works)
            find_home_by_databases(host, folder, &node);
        found = found && !is_impostor(host, named.reader.uid, node.home);
        node.by_agent = found && is_started_by_agent(host, &node);
        read_proc_link(folder, "fd/1", node.log);
        if (*node.log != '/' || strncmp(node.log, "/dev/", 5) == 0)
            *node.log = '\0';
    }
    if (found)
        host_nodes_add(host, nodes, &node);
    else
        host_node_clear(&node);
    json_decref(words);
    json_decref(variables);
}

pid_t host_find_parent_script(const struct host *host, pid_t pid)
{
    static const char *const busybox[] = {"busybox", NULL};
    char proc[HOST_PATH_MAX], path[HOST_PATH_MAX];
    struct process_stat about;
    host_resolve_path(host, "/proc", proc);
    snprintf(path, sizeof path, "%.4000s/%ld/stat", proc, (long)pid);
    if (!process_stat(path, &about) || about.parent <= 1)
        return 0;
    snprintf(path, sizeof path, "%.4000s/%ld", proc, about.parent);
    /* "bash" alone, or "-bash", is somebody's terminal */
    json_t *words = process_read_strings(path, "cmdline");
    const char *shell = in_list(words, 0);
    bool is_script =
        json_array_size(words) > 1 && (launch_is_shell(shell) || launch_is_one_of(shell, busybox));
    json_decref(words);
    return is_script ? (pid_t)about.parent : 0;
}

/* The command itself, and the processes that have started it, as sudo does. Their arguments can
 * name a node's command. */
struct own_processes {
    long pids[9];
    size_t count;
};

static struct own_processes list_own_processes(void)
{
    struct own_processes own = {{getpid()}, 1};
    while (own.count < sizeof own.pids / sizeof *own.pids) {
        char path[64];
        struct process_stat about;
        snprintf(path, sizeof path, "/proc/%ld/stat", own.pids[own.count - 1]);
        if (!process_stat(path, &about) || about.parent <= 1)
            break;
        own.pids[own.count++] = about.parent;
    }
    return own;
}

static bool is_own_process(const struct own_processes *own, long pid)
{
    for (size_t i = 0; i < own->count; i++)
        if (own->pids[i] == pid)
            return true;
    return false;
}

void host_add_process_nodes(const struct host *host, struct host_nodes *nodes)
{
    char path[HOST_PATH_MAX], folder[HOST_PATH_MAX], own[HOST_PATH_MAX];
    host_resolve_path(host, "/proc", path);
    read_cgroup("/proc/self", own);
    const struct own_processes callers = list_own_processes();
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        char *end = NULL;
        long pid = strtol(name, &end, 10);
        if (*end || pid <= 0 || (host->root_fd < 0 && is_own_process(&callers, pid)))
            continue;
        snprintf(folder, sizeof folder, "%.4000s/%ld", path, pid);
        add_process_node(host, folder, (pid_t)pid, own, nodes);
    }
    for (uint32_t i = 0; i < nodes->count; i++)
        if (nodes->list[i].keeper == KEEPER_PROCESS)
            node_unit_confirm(host, &nodes->list[i]);
}

/* --- units --- */

/* Writes the file of a line such as "StandardOutput=append:/var/log/gaiad.log", or "". */
static void get_unit_log_path(const struct unit *unit, char log[HOST_PATH_MAX])
{
    const char *colon = strchr(unit_value(unit, "StandardOutput"), ':');
    snprintf(log, HOST_PATH_MAX, "%s", colon && colon[1] == '/' ? colon + 1 : "");
}

/* Returns the user who can change the unit's ExecStart= through an EnvironmentFile=, or root if no
 * other can. */
static struct rights_owner find_command_writer(const struct host *host, const struct unit *unit)
{
    struct rights_owner writer = {.uid = 0};
    if (!strchr(unit_value(unit, "ExecStart"), '$'))
        return writer;
    for (size_t i = 0; writer.uid == 0 && i < json_array_size(unit->lines); i++)
        writer = environment_find_writer(host, in_list(unit->lines, i));
    return writer;
}

/* Returns whether a different process or unit has been found for the node's home. */
static bool is_home_taken(const struct host *host, const struct host_nodes *nodes,
                          const struct host_node *node)
{
    for (uint32_t i = 0; i < nodes->count; i++)
        if (host_is_same_folder(host, nodes->list[i].home, node->home) &&
            strcmp(nodes->list[i].unit, node->unit) != 0)
            return true;
    return false;
}

bool host_read_unit_node(const struct host *host, const char *name, bool guesses,
                         struct host_node *out)
{
    struct host_node node = {.keeper = KEEPER_UNIT};
    struct unit unit;
    if (!unit_read(host, name, &unit))
        return false;
    snprintf(node.unit, sizeof node.unit, "%s", name);
    snprintf(node.user, sizeof node.user, "%s", unit_value(&unit, "User"));
    node.environment = unit_build_environment(host, &unit);
    get_unit_log_path(&unit, node.log);
    const char *directory = unit_value(&unit, "WorkingDirectory");
    directory += *directory == '-';
    if (*directory == '/')
        (void)json_object_set_new_nocheck(node.environment, "PWD", json_string_nocheck(directory));
    struct host named = *host;
    named.reader = find_command_writer(host, &unit);
    bool found = program_find_node(&named, unit.words, node.environment, &node);
    if (guesses)
        found = !found && !node.is_agent && strcmp(unit_value(&unit, "Type"), "oneshot") != 0 &&
                program_guess_node(&named, unit.words, node.environment, &node);
    const char *folder = in_text(node.environment, "PWD"); /* where a script has gone */
    found = found && node_find_home(host, folder, NULL, &node);
    if (found)
        *out = node;
    else
        host_node_clear(&node);
    unit_clear(&unit);
    return found;
}

/* Adds the node that this systemd unit starts to `nodes`, if it starts one. With `guesses` it takes
 * only a unit with an unusual subcommand, and only for a home that nothing else runs. */
static void add_unit_node(const struct host *host, const char *name, bool guesses,
                          struct host_nodes *nodes)
{
    struct host_node node;
    if (!host_read_unit_node(host, name, guesses, &node))
        return;
    if (guesses && (!*node.home || is_home_taken(host, nodes, &node)))
        host_node_clear(&node);
    else
        host_nodes_add(host, nodes, &node);
}

void host_add_unit_nodes(const struct host *host, struct host_nodes *nodes)
{
    json_t *names = unit_list_services(host);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < json_array_size(names); i++) {
            const char *name = in_list(names, i);
            if (strcmp(name, "stagger.service") != 0 && strncmp(name, "stagger@", 8) != 0)
                add_unit_node(host, name, pass == 1, nodes);
        }
    }
    json_decref(names);
}
