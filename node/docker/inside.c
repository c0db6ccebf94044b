/* Finds, stops and starts a node that runs as an exec in its container, and saves its start
 * command. */
#include "node/docker/inside.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/launch.h"
#include "node/base/stall.h"
#include "node/docker/start_command.h"

#define SAVED_FILE "docker-start"
#define PROCESSES_MAX 4096     /* bounds the walk up a chain of parents */
#define START_TIMEOUT_MS 10000 /* a started node must appear within this time */
#define OBSERVATION_VALID_MS 30000
#define REINSPECT_MS 5000
#define PROBE_PASSED_MS 600000 /* until docker.start is checked again */
#define PROBE_FAILED_MS 10000
#define PROBE_LOOKS_MAX 200 /* its exec ends within a few answers of the Engine */
#define BLANKS " \t"
#define LINE_ROOM 1024

/* Sends SIGTERM to each process with "start" in its command line: the node, and whatever would
 * restart it. It is a shell script because Docker's API has no call for this. */
#define STOP_SCRIPT                                                                                \
    "for p in /proc/[0-9]*; do c=; read -r c <$p/cmdline; case $c in *start*) "                    \
    "[ $p = /proc/1 ] || [ $p = /proc/$$ ] || kill -TERM ${p#/proc/};; esac; done 2>/dev/null"

static void report_done(struct docker_inside *inside, bool ok, const char *text)
{
    inside->done(inside->owner, ok, text);
}

/* --- the container's own command --- */

/* Returns whether a command line is a lone sleep, tail or pause. */
static bool is_idle_command(const char *command)
{
    static const char *const idle[] = {"sleep", "tail", "pause", NULL};
    return launch_is_one_of(command, idle) && strpbrk(command, ";&|") == NULL;
}

/* Returns whether the container's own command does nothing but wait: "/scaller wait", "sleep
 * infinity", "sh -c 'tail -f /dev/null'" or a bare shell, even after `tini --`. Any other command
 * might start the node. */
static bool container_only_waits(const json_t *container)
{
    static const char *const inits[] = {"tini", "dumb-init", "docker-init", NULL};
    const json_t *arguments = json_object_get(container, "Args");
    const char *program = in_text(container, "Path");
    size_t count = json_array_size(arguments), at = 0;
    while (launch_is_one_of(program, inits) || *program == '-')
        program = in_list(arguments, at++);
    if (at > count)
        return false;
    size_t left = count - at;
    return is_idle_command(program) || (launch_is_shell(program) && left == 0) ||
           (left == 1 && strcmp(in_list(arguments, at), "wait") == 0) ||
           (launch_is_shell(program) && left == 2 && is_idle_command(in_list(arguments, at + 1)));
}

/* --- the processes --- */

struct columns {
    size_t pid, parent;
};

/* Returns the index of the column with this title in Docker's process list, or the number of
 * columns if there is none. */
static size_t find_column(const json_t *top, const char *title)
{
    const json_t *titles = json_object_get(top, "Titles");
    size_t at = 0;
    while (at < json_array_size(titles) && strcmp(in_list(titles, at), title) != 0)
        at++;
    return at;
}

static int64_t read_number_column(const json_t *process, size_t column)
{
    return strtoll(in_list(process, column), NULL, 10);
}

/* Returns the row of Docker's process list with this pid, or NULL. */
static const json_t *find_process(const json_t *processes, const struct columns *columns,
                                  int64_t pid)
{
    const json_t *process;
    size_t index;
    json_array_foreach(processes, index, process)
    {
        if (read_number_column(process, columns->pid) == pid)
            return process;
    }
    return NULL;
}

/* Returns the topmost ancestor of `pid` in the container, which is the process that an exec
 * started. Returns 0 if `pid` descends from `first`, the container's own process. */
static int64_t find_exec_root(const json_t *processes, const struct columns *columns, int64_t first,
                              int64_t pid)
{
    for (int i = 0; i < PROCESSES_MAX && pid != first; i++) {
        const json_t *process = find_process(processes, columns, pid);
        int64_t parent = read_number_column(process, columns->parent);
        if (find_process(processes, columns, parent) == NULL)
            return pid;
        pid = parent;
    }
    return 0;
}

/* Returns the command line in a row of Docker's process list. */
static const char *read_command_line(const json_t *process)
{
    return in_list(process, json_array_size(process) - 1);
}

/* Returns the node's binary as an entry point would name it, or "". A bare name in the process list
 * need not be on the PATH, unless the Engine itself has found it there for an exec. */
static const char *find_binary_path(const struct docker_inside *inside, const json_t *processes)
{
    const char *name = inside->name_in_list;
    const char *starter = in_list(json_object_get(inside->how, "Cmd"), 0);
    bool has_scaller = start_command_is_scaller(starter);
    for (size_t i = 0; i < json_array_size(processes); i++)
        has_scaller |= start_command_is_scaller(read_command_line(json_array_get(processes, i)));
    if (has_scaller && strcmp(name, launch_base_name(SCALLER_NODE_BINARY)) == 0)
        return SCALLER_NODE_BINARY;
    return *name == '/' || strcmp(name, starter) == 0 ? name : "";
}

/* Stores the first word of the node's command line and the path of its binary, and marks that as
 * unsaved if it has changed. */
static void remember_binary(struct docker_inside *inside, const json_t *processes, const char *line)
{
    size_t length = strcspn(line, BLANKS);
    if (length >= sizeof inside->name_in_list)
        return;
    (void)snprintf(inside->name_in_list, sizeof inside->name_in_list, "%.*s", (int)length, line);
    const char *path = find_binary_path(inside, processes);
    inside->program_unsaved |= strcmp(path, inside->program) != 0;
    (void)snprintf(inside->program, sizeof inside->program, "%s", path);
}

/* Searches Docker's process list for the node, or else for a process that is starting it, and
 * stores its state, pid and exec root. */
static void find_node_process(struct docker_inside *inside, const json_t *top)
{
    const json_t *processes = json_object_get(top, "Processes"), *process;
    const json_t *state = json_object_get(inside->container, "State");
    const struct columns columns = {find_column(top, "PID"), find_column(top, "PPID")};
    size_t index, count = json_array_size(json_object_get(top, "Titles"));
    if (columns.pid == count || columns.parent == count)
        return;
    json_array_foreach(processes, index, process)
    {
        const char *line = read_command_line(process);
        bool node = launch_is_node(line);
        if (!launch_starts_node(line) || inside->process == DOCKER_PROCESS_RUNS)
            continue;
        if (node)
            remember_binary(inside, processes, line);
        inside->process = node ? DOCKER_PROCESS_RUNS : DOCKER_PROCESS_BEGINS;
        inside->pid = read_number_column(process, columns.pid);
        inside->root = find_exec_root(processes, &columns, in_number(state, "Pid"), inside->pid);
    }
}

/* --- the configured command --- */

/* Ends the inspection. A probe without a result has found nothing wrong. */
static void end_probe(struct docker_inside *inside, bool is_wrong)
{
    inside->probe.is_wrong = is_wrong;
    inside->probe.again_ms = zclock_mono() + (is_wrong ? PROBE_FAILED_MS : PROBE_PASSED_MS);
    report_done(inside, true, "");
}

/* Takes the answer to the exec's start, which the Engine refuses in an image without `sh`, and then
 * those about its state. */
static void on_probe_answered(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    const struct docker_request request = {.owner = inside, .done = on_probe_answered};
    bool has_ended = reply->ok && inside->probe.looks > 0 && !in_bool(reply->body, "Running");
    if (!reply->ok || has_ended || inside->probe.looks++ == PROBE_LOOKS_MAX)
        end_probe(inside, has_ended && in_number(reply->body, "ExitCode") != 0);
    else
        docker_send(inside->docker, &inside->call, &request, "/exec/%s/json", inside->probe.exec);
}

static void on_probe_created(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    if (!reply->ok) {
        end_probe(inside, false);
        return;
    }
    const struct docker_request request = {.method = "POST",
                                           .body = json_pack("{s:b}", "Detach", true),
                                           .owner = inside,
                                           .done = on_probe_answered};
    (void)snprintf(inside->probe.exec, sizeof inside->probe.exec, "%s", in_text(reply->body, "Id"));
    inside->probe.looks = 0;
    docker_send(inside->docker, &inside->call, &request, "/exec/%s/start", inside->probe.exec);
}

/* Checks docker.start if that is due, and then ends the inspection. A program that is seen to run
 * in the container needs no probe. */
static void finish_inspection(struct docker_inside *inside)
{
    const json_t *words = json_object_get(inside->how, "Cmd");
    const char *program = start_command_find_program(words);
    bool is_used = inside->given && !inside->own && inside->process == DOCKER_PROCESS_RUNS;
    if (!is_used) {
        inside->probe.is_wrong = false;
        inside->probe.again_ms = 0;
    }
    if (!is_used || inside->ended || inside->begun || zclock_mono() < inside->probe.again_ms) {
        report_done(inside, true, "");
    } else if (start_command_lacks_start(words, inside->name_in_list)) {
        end_probe(inside, true);
    } else if (strcmp(program, in_text(inside->container, "Path")) == 0 ||
               strcmp(program, inside->program) == 0) {
        end_probe(inside, false);
    } else {
        const char *test = strchr(program, '/') ? "test -x \"$0\"" : "command -v \"$0\"";
        const struct docker_request request = {
            .method = "POST",
            .body = json_pack("{s:[s, s, s, s]}", "Cmd", "sh", "-c", test, program),
            .owner = inside,
            .done = on_probe_created};
        docker_send(inside->docker, &inside->call, &request, "/containers/%s/exec", inside->name);
    }
}

/* --- how the node was started --- */

/* Returns a new JSON array with the entrypoint and the arguments of an exec. */
static json_t *make_exec_argv(const json_t *config)
{
    json_t *words = json_pack("[s]", in_text(config, "entrypoint"));
    (void)json_array_extend(words, json_object_get(config, "arguments"));
    return words;
}

/* Returns whether this running exec started the node, judged by its pid or its command line. The
 * node's process can have a different name by now. */
static bool has_started_node(const struct docker_inside *inside, const json_t *exec,
                             const json_t *words)
{
    char line[LINE_ROOM];
    (void)snprintf(line, sizeof line, "%s %s", in_list(words, 0), in_list(words, 1));
    return in_bool(exec, "Running") &&
           ((inside->root != 0 && in_number(exec, "Pid") == inside->root) ||
            launch_starts_node(line) || json_equal(words, json_object_get(inside->how, "Cmd")));
}

/* Returns the API body that starts the node like an exec with the argv `words`, or NULL if no safe
 * command follows from that. */
static json_t *make_start_request(const struct docker_inside *inside, const json_t *config,
                                  const json_t *words)
{
    const char *user = in_text(config, "user");
    json_t *command = start_command_choose(words, inside->name_in_list);
    if (command == NULL)
        return NULL;
    json_t *how =
        json_pack("{s:o, s:b}", "Cmd", command, "Privileged", in_bool(config, "privileged"));
    if (*user != '\0')
        (void)json_object_set_new(how, "User", json_string(user));
    return how;
}

/* Makes `how` the way to start the node, and takes ownership of it. It is written to disk only if
 * it or the binary's path has changed. NULL changes nothing, and a configured command is never
 * replaced. Returns false if the write fails. */
static bool save_start_request(struct docker_inside *inside, json_t *how, struct fault *fault)
{
    bool same = how == NULL || inside->given || json_equal(how, inside->how);
    bool known = how == NULL || inside->folder == NULL || (same && !inside->program_unsaved);
    json_t *kept =
        known ? NULL
              : json_pack("{s:s, s:O, s:s, s:o}", "container", inside->name, "exec", how, "program",
                          inside->program, "node", json_text(inside->name_in_list));
    bool ok = known || json_save(inside->folder, SAVED_FILE, kept, fault);
    inside->program_unsaved = inside->program_unsaved && (known || !ok);
    if (same || !ok) {
        json_decref(how);
        return ok;
    }
    json_decref(inside->how);
    inside->how = how;
    return true;
}

/* Returns what is saved for a container of this name, as a new object. */
static json_t *load_saved_file(const struct docker_inside *inside)
{
    json_t *kept = json_load(inside->folder, SAVED_FILE);
    if (strcmp(in_text(kept, "container"), inside->name) == 0)
        return kept;
    json_decref(kept);
    return json_pack("{s:s}", "container", inside->name);
}

/* Saves the binary's path as soon as it is seen. An agent that next starts beside a stopped
 * container would otherwise not know that a new image leaves the binary as it is. */
static void save_binary_path(struct docker_inside *inside)
{
    if (inside->folder == NULL)
        return;
    json_t *kept = load_saved_file(inside);
    json_set(kept, "program", json_text(inside->program));
    inside->program_unsaved = !json_save(inside->folder, SAVED_FILE, kept, NULL);
}

/* Erases the saved start command. The binary's path stays, as no process shows it once the node has
 * halted. */
static void forget_start_request(struct docker_inside *inside)
{
    if (inside->given || inside->how == NULL)
        return;
    json_decref(inside->how);
    inside->how = NULL;
    if (inside->folder == NULL)
        return;
    json_t *kept =
        json_pack("{s:s, s:o}", "container", inside->name, "program", json_text(inside->program));
    inside->program_unsaved = !json_save(inside->folder, SAVED_FILE, kept, NULL);
}

static void inspect_next_exec(struct docker_inside *inside);

/* Returns whether the saved command has to go, since an exec with these words, which are not safe
 * to repeat, has started the node. It can be that very command: release 0.6.0 has saved any. What
 * was typed in an interactive shell is not known, and proves nothing. */
static bool disproves_saved_command(const struct docker_inside *inside, const json_t *words,
                                    bool is_ancestor)
{
    bool is_interactive = json_array_size(words) == 1 && launch_is_shell(in_list(words, 0));
    return (is_ancestor && !is_interactive) ||
           json_equal(words, json_object_get(inside->how, "Cmd"));
}

/* Saves the exec's command and finishes if it started the node. Otherwise it inspects the next
 * exec, and also after one that only looks like a start, such as `/backup.sh run`. */
static void on_exec_inspected(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    struct fault fault = {""};
    const json_t *config = json_object_get(reply->body, "ProcessConfig");
    json_t *words = make_exec_argv(config);
    if (!reply->ok || !has_started_node(inside, reply->body, words)) {
        json_decref(words);
        inspect_next_exec(inside);
        return;
    }
    if (inside->process == DOCKER_NO_PROCESS) {
        inside->process = DOCKER_PROCESS_RUNS;
        inside->pid = in_number(reply->body, "Pid");
    }
    bool is_ancestor = inside->root != 0 && in_number(reply->body, "Pid") == inside->root;
    json_t *how = make_start_request(inside, config, words);
    if (how == NULL && disproves_saved_command(inside, words, is_ancestor))
        forget_start_request(inside);
    json_decref(words);
    if (how == NULL && !is_ancestor) {
        inside->has_guess = true;
        inspect_next_exec(inside);
        return;
    }
    inside->has_exec = true;
    if (save_start_request(inside, how, &fault))
        finish_inspection(inside);
    else
        report_done(inside, false, fault.text);
}

/* Requests the details of the container's next exec. Finishes if none is left, or the container's
 * own command runs the node. */
static void inspect_next_exec(struct docker_inside *inside)
{
    const struct docker_request request = {.owner = inside, .done = on_exec_inspected};
    const json_t *ids = json_object_get(inside->container, "ExecIDs");
    const char *id = in_list(ids, inside->exec++);
    if (*id != '\0' && !inside->own) {
        docker_send(inside->docker, &inside->call, &request, "/exec/%.80s/json", id);
        return;
    }
    inside->has_exec = inside->has_guess;
    finish_inspection(inside);
}

/* Updates the state of the node's process from the container's process list, then inspects the
 * execs. If the container's own command runs the node, it erases the saved start command,
 * which would start a second node if the container were slow to do so next time. */
static void on_processes_listed(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    inside->inspected_ms = zclock_mono(); /* the previous observation counted until now */
    inside->process = DOCKER_NO_PROCESS;
    inside->root = inside->pid = 0;
    if (reply->ok)
        find_node_process(inside, reply->body);
    inside->own = inside->container != NULL && !inside->container_idles &&
                  inside->process == DOCKER_PROCESS_RUNS && inside->root == 0;
    if (inside->own)
        forget_start_request(inside);
    if (inside->program_unsaved)
        save_binary_path(inside);
    if (!reply->ok && inside->container_idles && reply->status != 409) /* 409: it does not run */
        report_done(inside, false, reply->text);
    else
        inspect_next_exec(inside);
}

void docker_inside_inspect(struct docker_inside *inside, json_t *container)
{
    const struct docker_request request = {.owner = inside, .done = on_processes_listed};
    json_t *before = inside->container;
    inside->container = json_incref(container);
    json_decref(before);
    inside->exec = 0;
    inside->has_guess = false;
    inside->container_idles = container_only_waits(container);
    docker_send(inside->docker, &inside->call, &request, "/containers/%s/top", inside->name);
}

/* --- stopping and starting the node --- */

/* Reports the outcome of an exec that starts or stops the node. If a stop has failed, it reports
 * success and marks the grace period as over, so that the driver kills the node with its
 * container. */
static void on_exec_started(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    if (!reply->ok && inside->ended)
        inside->sent_ms = INT64_MIN / 2;
    report_done(inside, reply->ok || inside->ended, reply->text);
}

/* Starts the exec that Docker has just created, detached. */
static void on_exec_created(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    if (!reply->ok) {
        on_exec_started(inside, reply);
        return;
    }
    const struct docker_request request = {.method = "POST",
                                           .body = json_pack("{s:b}", "Detach", true),
                                           .owner = inside,
                                           .done = on_exec_started};
    docker_send(inside->docker, &inside->call, &request, "/exec/%.80s/start",
                in_text(reply->body, "Id"));
}

/* Creates and starts an exec in the container, and takes ownership of `body`. `begins` is true if
 * it starts the node, and false if it stops it. */
static void run_exec(struct docker_inside *inside, bool begins, json_t *body)
{
    const struct docker_request request = {
        .method = "POST", .body = body, .owner = inside, .done = on_exec_created};
    inside->begun = begins;
    inside->ended = !begins;
    inside->sent_ms = stall_read_awake_ms();
    docker_send(inside->docker, &inside->call, &request, "/containers/%s/exec", inside->name);
}

/* Returns whether the container sees only its own processes. Otherwise STOP_SCRIPT would signal
 * those of others too. */
static bool has_private_pid_namespace(const struct docker_inside *inside)
{
    const char *mode = in_text(json_object_get(inside->container, "HostConfig"), "PidMode");
    return *mode == '\0' || strcmp(mode, "private") == 0;
}

void docker_inside_stop_node(struct docker_inside *inside)
{
    json_t *body = json_pack("{s:[s, s, s]}", "Cmd", "sh", "-c",
                             has_private_pid_namespace(inside) ? STOP_SCRIPT : ":");
    json_t *user = json_object_get(inside->how, "User");
    if (user != NULL)
        (void)json_object_set(body, "User", user);
    run_exec(inside, false, body);
}

void docker_inside_start_node(struct docker_inside *inside)
{
    assert(inside->how != NULL);
    run_exec(inside, true, json_deep_copy(inside->how));
}

/* --- the stored state --- */

/* Returns the API body of an exec that runs `words`, which ends with NULL. */
static json_t *make_configured_request(char *const words[])
{
    json_t *list = json_array();
    for (size_t i = 0; words[i] != NULL; i++)
        (void)json_array_append_new(list, json_string(words[i]));
    return json_pack("{s:o}", "Cmd", list);
}

/* Returns the saved body of the exec that starts the node, and restores the binary's path and
 * name. Returns NULL if no safe one is saved for a container of this name. */
static json_t *load_start_request(struct docker_inside *inside)
{
    json_t *kept = load_saved_file(inside), *exec = json_object_get(kept, "exec");
    (void)snprintf(inside->program, sizeof inside->program, "%.199s", in_text(kept, "program"));
    const char *node = *in_text(kept, "node") ? in_text(kept, "node") : inside->program;
    if (*inside->name_in_list == '\0')
        (void)snprintf(inside->name_in_list, sizeof inside->name_in_list, "%.199s", node);
    json_t *command = start_command_choose(json_object_get(exec, "Cmd"), node);
    json_t *how = command != NULL ? json_incref(exec) : NULL;
    if (how != NULL)
        json_set(how, "Cmd", command);
    json_decref(kept);
    return how;
}

void docker_inside_load_command(struct docker_inside *inside, char *const words[])
{
    json_decref(inside->how);
    inside->given = words != NULL;
    inside->how = inside->folder != NULL ? load_start_request(inside) : NULL;
    if (words == NULL)
        return;
    json_decref(inside->how);
    inside->how = make_configured_request(words);
}

void docker_inside_reset(struct docker_inside *inside)
{
    docker_cancel(&inside->call);
    inside->ended = inside->begun = false;
}

static bool is_command_unknown(const struct docker_inside *inside)
{
    return inside->how == NULL && (inside->container_idles || inside->has_exec);
}

bool docker_inside_lacks_command(const struct docker_inside *inside)
{
    return is_command_unknown(inside) || inside->probe.is_wrong;
}

void docker_inside_copy_state(const struct docker_inside *inside, struct docker_seen *seen)
{
    int64_t patience_ms = inside->begun ? START_TIMEOUT_MS : inside->grace_ms;
    seen->inside = inside->how != NULL && !inside->own;
    seen->lost = is_command_unknown(inside); /* a wrong one holds up no rollback and no upgrade */
    seen->process = inside->process;
    seen->ended = inside->ended;
    seen->begun = inside->begun;
    seen->late =
        (inside->begun || inside->ended) && stall_read_awake_ms() - inside->sent_ms >= patience_ms;
}

int64_t docker_inside_pid(const struct docker_inside *inside)
{
    bool is_of_exec = (inside->how != NULL || inside->has_exec) && !inside->own;
    return inside->process == DOCKER_PROCESS_RUNS && is_of_exec ? inside->pid : 0;
}

/* Continues with the container's present execs, so that the start command is known long before a
 * stop needs it. By then the node might have exited. */
static void on_container_inspected(void *owner, const struct docker_reply *reply)
{
    struct docker_inside *inside = owner;
    docker_inside_inspect(inside, reply->ok ? reply->body : inside->container);
}

bool docker_inside_runs(struct docker_inside *inside)
{
    const struct docker_request request = {.owner = inside, .done = on_container_inspected};
    int64_t age_ms = zclock_mono() - inside->inspected_ms;
    bool runs = inside->process == DOCKER_PROCESS_RUNS && age_ms < OBSERVATION_VALID_MS;
    if (inside->call == NULL && age_ms >= REINSPECT_MS) {
        inside->done = inside->sight;
        docker_send(inside->docker, &inside->call, &request, "/containers/%s/json", inside->name);
    }
    return runs;
}

void docker_inside_clear(struct docker_inside *inside)
{
    docker_cancel(&inside->call);
    json_decref(inside->container);
    json_decref(inside->how);
    inside->container = inside->how = NULL;
}
