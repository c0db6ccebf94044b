/* Starts a chain's binary with a minimal environment, waits for it and reports its errors. */
#include "node/genesis/program.h"

#include <assert.h>
#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/quote.h"
#include "node/base/sandbox_memory.h"
#include "node/base/spawn.h"
#include "node/base/version_env.h"
#include "node/genesis/program_image.h"
#include "node/genesis/text.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define INIT_MS 120000
#define LOG "run.log"
#define ARGV_MAX 100
#define LOG_MAX ((size_t)1 << 20)
#define ERROR_LINE_MAX 1000 /* with the paths that are then shortened */
#define ROOM_CHECK_MS 100
#define STOP_MS 5000
#define CONFINED_RUNS_MAX 64
/* each thread's stack counts as memory, and Go starts one for each core */
#define QUERY_THREADS "GOMAXPROCS=2"

static const uint16_t no_ports[SANDBOX_PORTS] = {0};

bool program_find(const char *name, char path[PROGRAM_PATH_MAX], struct fault *fault)
{
    char found[PATH_MAX];
    struct stat about;
    if (program_image_is_added(name)) {
        snprintf(path, PROGRAM_PATH_MAX, "%s", name);
        return true;
    }
    bool ok = spawn_find(name, found) && realpath(found, path) && stat(path, &about) == 0;
    if (ok && (!S_ISREG(about.st_mode) || !disk_allows(path, X_OK))) {
        errno = EACCES;
        ok = false;
    }
    return ok ||
           fault_set(fault,
                     "--program %s: %s; name the node's binary, such as /usr/local/bin/sekaid",
                     text_brief(name).text, strerror(errno));
}

/* --- a binary that the operator has not accepted --- */

static char confined[PROGRAM_PATH_MAX];

void program_confine_binary(const char *path)
{
    if (!spawn_find(path, confined))
        snprintf(confined, sizeof confined, "%s", path);
}

/* Returns whether the binary at `path` is the one that must run in a sandbox. */
static bool is_confined(const char *path)
{
    return *confined && (strcmp(path, confined) == 0 || disk_same(path, confined));
}

/* Writes into `own`, and returns, the path that a sandboxed binary can read: upgrades/NAME for
 * upgrades/NAME/bin/PROGRAM, since its libraries are there, or else only the binary itself. */
static const char *find_sandbox_readable_path(const char *path, char own[PROGRAM_PATH_MAX])
{
    char above[PROGRAM_PATH_MAX];
    snprintf(above, sizeof above, "%s", path);
    snprintf(own, PROGRAM_PATH_MAX, "%s", dirname(dirname(above)));
    snprintf(above, sizeof above, "%s", own);
    if (strcmp(basename(dirname(above)), "upgrades") != 0)
        snprintf(own, PROGRAM_PATH_MAX, "%s", path);
    return own;
}

bool program_can_be_confined(const char *path, const char *node_home, bool listens,
                             struct fault *fault)
{
    static const char *const secrets[] = {"", "config", "config/priv_validator_key.json",
                                          "config/node_key.json"};
    char own[PROGRAM_PATH_MAX], secret[PROGRAM_PATH_MAX];
    int landlock = sandbox_find_landlock();
    if (landlock < (listens ? SANDBOX_LANDLOCK_PORTS : SANDBOX_LANDLOCK_FILES))
        return fault_set(fault, "this host has no sandbox for it (Landlock of Linux %s)",
                         listens ? "6.7" : "5.13");
    find_sandbox_readable_path(path, own);
    for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++) {
        snprintf(secret, sizeof secret, "%s/%s", node_home, secrets[i]);
        if (!sandbox_hides_path(own, secret))
            return fault_set(fault, "a sandbox cannot hide %s from it", text_brief(secret).text);
    }
    return true;
}

/* --- its memory --- */

/* The runs in a sandbox that have not exited. They share one limit. */
static struct {
    pid_t groups[CONFINED_RUNS_MAX];
    int outputs[CONFINED_RUNS_MAX];
    size_t count;
    uint64_t limit;
} runs;

/* Returns whether the binary is only asked for its version or its default files, and so loads no
 * state. */
static bool is_query(const char *const *argv)
{
    return argv[1] && (strcmp(argv[1], "version") == 0 || strcmp(argv[1], "init") == 0);
}

/* Returns the limit for a further run in a sandbox, and chooses it if that is the only one. */
static uint64_t choose_memory_limit(const char *const *argv)
{
    if (runs.count == 0)
        runs.limit = is_query(argv) ? SANDBOX_MEMORY_LEAST : sandbox_memory_choose_limit();
    return runs.limit;
}

static void add_confined_run(pid_t pid, int output)
{
    assert(runs.count < CONFINED_RUNS_MAX);
    runs.groups[runs.count] = pid;
    runs.outputs[runs.count++] = fcntl(output, F_DUPFD_CLOEXEC, 0);
}

/* Kills what is left of a run in a sandbox, and forgets it. No child can leave its process group.
 * Other runs are left alone. */
static void end_confined_run(pid_t pid)
{
    for (size_t i = 0; i < runs.count; i++) {
        if (runs.groups[i] != pid)
            continue;
        (void)kill(-pid, SIGKILL);
        disk_close(&runs.outputs[i]);
        runs.groups[i] = runs.groups[--runs.count];
        runs.outputs[i] = runs.outputs[runs.count];
    }
}

/* Kills the runs in a sandbox if they use too much memory, and writes that into their logs as their
 * error. */
static void enforce_memory_limit(void)
{
    if (runs.count == 0 || sandbox_memory_enforce(runs.groups, runs.count, runs.limit))
        return;
    for (size_t i = 0; i < runs.count; i++)
        (void)dprintf(runs.outputs[i],
                      "\nError: it needs more than the sandbox's %" PRIu64 " MB of memory\n",
                      runs.limit >> 20);
}

/* --- running the binary --- */

static bool keeps_root;
static pid_t engine_client; /* of the container that runs, or 0 */

void program_keep_root(void)
{
    keeps_root = true;
}

/* Starts a program like spawn_run(). A script without a #! line is run by /bin/sh, as a shell would
 * do. */
static int spawn_with_shell_fallback(struct spawn spawn, struct identity *started)
{
    char shell[] = "/bin/sh", *argv[ARGV_MAX + 2] = {shell};
    int process = spawn_run(&spawn, started);
    if (process >= 0 || errno != ENOEXEC)
        return process;
    for (size_t i = 0; i < ARGV_MAX && spawn.argv[i]; i++)
        argv[i + 1] = spawn.argv[i];
    spawn.argv = argv;
    return spawn_run(&spawn, started);
}

pid_t program_start_node(const char *const *argv, const char *home, const char *log,
                         const uint16_t ports[SANDBOX_PORTS], struct fault *fault)
{
    static const char *const kept[] = {"PATH", "LANG", "LC_ALL", "TZ", "LD_LIBRARY_PATH", "TMPDIR"};
    char home_text[PROGRAM_PATH_MAX], *environment[9], values[6][PROGRAM_PATH_MAX];
    char own[PROGRAM_PATH_MAX], threads[] = QUERY_THREADS;
    bool is_image = program_image_is_added(argv[0]);
    if (is_image)
        argv = program_image_build_command(argv, home);
    bool confines = is_confined(argv[0]);
    const struct sandbox sandbox = {.landlock = confines ? sandbox_find_landlock() : 0,
                                    .readable = find_sandbox_readable_path(argv[0], own),
                                    .scratch = home,
                                    .ports = {ports[0], ports[1]},
                                    .memory_max = confines ? choose_memory_limit(argv) : 0};
    struct version_env variables = {.count = 0};
    size_t count = 0;
    version_env_add_for_binary(&variables, argv[0]);
    if (confines)
        version_env_set(&variables, "TMPDIR", home);
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        const char *value = version_env_get(&variables, kept[i]);
        if (value &&
            snprintf(values[i], PROGRAM_PATH_MAX, "%s=%s", kept[i], value) < PROGRAM_PATH_MAX)
            environment[count++] = values[i];
    }
    version_env_clear(&variables);
    if (confines && is_query(argv))
        environment[count++] = threads;
    /* Root must not take its settings from a folder of the node's user. */
    bool as_root = keeps_root && rights_are_reduced();
    home = as_root ? "/" : home;
    snprintf(home_text, sizeof home_text, "HOME=%s", home);
    environment[count++] = home_text;
    environment[count] = NULL;
    struct identity started;
    int OPENED output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    RIGHTS_OF(as_root ? (struct rights_owner){.uid = 0} : rights_find_present());
    const struct spawn spawn = {.argv = (char *const *)argv,
                                .environment = environment,
                                .dir = home,
                                .output = output,
                                .held = -1,
                                .tied = true,
                                .sandbox = confines ? &sandbox : NULL};
    int OPENED process = output >= 0 ? spawn_with_shell_fallback(spawn, &started) : -1;
    if (process >= 0 && confines)
        add_confined_run(started.pid, output);
    if (process >= 0 && is_image)
        engine_client = started.pid;
    if (process >= 0)
        return started.pid;
    int why = errno;
    (void)fault_set(fault, "%.250s cannot be run: %s", argv[0], strerror(why));
    errno = why;
    return -1;
}

bool program_wait_for_exit(pid_t pid, int ms, int *status)
{
    int OPENED process = pidfd_open(pid, 0);
    struct pollfd end = {.fd = process, .events = POLLIN};
    int64_t end_ms = zclock_mono() + ms, left_ms = ms;
    int ended;
    do {
        bool must_check = runs.count > 0 && left_ms > SANDBOX_MEMORY_CHECK_MS;
        enforce_memory_limit();
        ended = poll(&end, 1, must_check ? SANDBOX_MEMORY_CHECK_MS : (int)left_ms);
        left_ms = end_ms - zclock_mono();
    } while (ended == 0 && left_ms > 0);
    /* Under a tracer, a child that has ended can be reaped only a moment later. */
    if (waitpid(pid, status, ended > 0 ? 0 : WNOHANG) != pid)
        return false;
    end_confined_run(pid);
    if (pid != engine_client)
        return true;
    if (WIFSIGNALED(*status))
        program_image_remove_container();
    program_image_remove_links();
    engine_client = 0;
    return true;
}

void program_stop_node(pid_t pid)
{
    int status;
    (void)kill(-pid, SIGTERM);
    bool has_exited = program_wait_for_exit(pid, STOP_MS, &status);
    (void)kill(-pid, SIGKILL); /* a script can have left its binary */
    while (!has_exited)
        has_exited = program_wait_for_exit(pid, STOP_MS, &status);
}

/* Copies the log's last line that starts with "Error" or "panic" into `message`, or else its first
 * line. */
static void read_error_line(const char *log, char message[ERROR_LINE_MAX])
{
    struct fault fault;
    char *text = text_read_file(log, LOG_MAX, &fault);
    message[0] = '\0';
    for (char *line = text ? strtok(text, "\r\n") : NULL; line; line = strtok(NULL, "\r\n"))
        if (strncmp(line, "Error", 5) == 0 || strncmp(line, "panic", 5) == 0 || !*message)
            text_fit(message, ERROR_LINE_MAX, "%s", line);
    free(text);
}

bool program_run(const char *const *argv, const char *home, int ms, struct fault *fault)
{
    char log[PROGRAM_PATH_MAX];
    snprintf(log, sizeof log, "%s/" LOG, home);
    return program_run_logged(argv, home, log, ms, fault);
}

bool program_run_logged(const char *const *argv, const char *home, const char *log, int ms,
                        struct fault *fault)
{
    int status;
    return program_run_for_status(argv, home, log, ms, &status, fault);
}

/* Sets the fault for a program that has failed, or has not `ended` in time. Returns false. */
static bool explain_failure(const char *const *argv, const char *log, bool ended,
                            struct fault *fault)
{
    char message[ERROR_LINE_MAX];
    read_error_line(log, message);
    quote_shorten_program_paths(message, argv[0]);
    return fault_set(fault, "%.150s %s %s%s%s", argv[0], argv[1],
                     ended ? "failed" : "did not finish in time", *message ? ": " : "", message);
}

bool program_run_for_status(const char *const *argv, const char *home, const char *log, int ms,
                            int *status, struct fault *fault)
{
    pid_t pid = program_start_node(argv, home, log, no_ports, fault);
    *status = pid < 0 ? -errno : PROGRAM_TIMED_OUT;
    if (pid < 0)
        return false;
    bool ended = program_wait_for_exit(pid, ms, status);
    end_confined_run(pid);
    return (ended && *status == 0) || explain_failure(argv, log, ended, fault);
}

bool program_run_while_room(const char *const *argv, const char *home, const char *log, int ms,
                            int *status, struct fault *fault)
{
    int OPENED disk = disk_folder(home, fault);
    pid_t pid = disk < 0 ? -1 : program_start_node(argv, home, log, no_ports, fault);
    *status = -errno;
    if (pid < 0)
        return false;
    bool has_room = true;
    for (int waited_ms = 0; has_room && waited_ms < ms; waited_ms += ROOM_CHECK_MS) {
        if (program_wait_for_exit(pid, ROOM_CHECK_MS, status))
            return *status == 0 ||
                   (disk_has_room(disk, 0, fault) && explain_failure(argv, log, true, fault));
        has_room = disk_has_room(disk, 0, fault);
    }
    program_stop_node(pid);
    *status = has_room ? PROGRAM_TIMED_OUT : PROGRAM_NO_ROOM;
    return has_room && explain_failure(argv, log, false, fault);
}

bool program_run_with_arguments(char *const *program, const char *const *words, const char *home,
                                const char *log, int ms, struct fault *fault)
{
    const char *argv[ARGV_MAX];
    size_t count = 0;
    while (*program && count < ARGV_MAX)
        argv[count++] = *program++;
    while (*words && count < ARGV_MAX)
        argv[count++] = *words++;
    if (count == ARGV_MAX)
        return fault_set(fault, "%.250s: it has too many arguments", argv[0]);
    argv[count] = NULL;
    return program_run_logged(argv, home, log, ms, fault);
}

bool program_generate_default_genesis(char *const *program, const char *chain_id,
                                      const char *scratch, char path[PROGRAM_PATH_MAX],
                                      struct fault *fault)
{
    char home[PROGRAM_PATH_MAX - 32], log[PROGRAM_PATH_MAX];
    snprintf(log, sizeof log, "%s/" LOG, scratch);
    snprintf(home, sizeof home, "%s/example", scratch);
    snprintf(path, PROGRAM_PATH_MAX, "%s/config/genesis.json", home);
    const char *const words[] = {"init", "example", "--chain-id", chain_id, "--home", home, NULL};
    if (!program_run_with_arguments(program, words, scratch, log, INIT_MS, fault))
        return false;
    return disk_allows(path, R_OK) ||
           fault_set(fault,
                     "%.150s init wrote no config/genesis.json; pass the model with --example FILE",
                     *program);
}
