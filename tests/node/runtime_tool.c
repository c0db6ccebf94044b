/* A runtime on its own, for tests: takes commands from standard input, prints what it is told.
 *
 *     runtime_tool DIR [--FLAG=VALUE...]         DIR/kept holds what the runtime keeps; while DIR/maintenance exists, no node can start
 *         step stop|reinit|start|restore, supervise, rest, hurry, closed, aim TARGET, instead TARGET, trial yes|no, migrates yes|no, check TARGET, ahead TARGET, quit, stop
 *         upgrade stop|reinit|start VERSION, return stop|reinit|start VERSION, beside VERSION, export pre|post, fetch VERSION URL
 *         plan NAME TARGET|- no|yes ID WAY URL VERSION [ID WAY URL VERSION...]     what is beside the node; yes: the host is to be booted; services, boot, look
 *         falls, state, node, services, look, boot, health HEIGHT signing|in sync|stuck, switches yes|no, silent yes|no, unproven yes|no, synced yes|no
 *     ended stop ok TEXT    progress TEXT    changed up TEXT    checked ok TEXT    note TEXT    fault TEXT    aimed TEXT
 *
 *     $RUNTIME_TOOL_DIE=N kills it (SIGKILL) before the Nth of its calls to the kernel that change something, so
 *     that a test can end it at every point, and $RUNTIME_TOOL_HALT=N halts it there (SIGSTOP); $RUNTIME_TOOL_FORGETS=1:
 *     nothing can be kept; $RUNTIME_TOOL_PLAIN=1: no program has a command `pre-upgrade`; $RUNTIME_TOOL_EXCHANGE=ERRNO: no two names can be
 *     exchanged; $RUNTIME_TOOL_ATTEMPT is which it is, otherwise 2; $RUNTIME_TOOL_STAY and
 *     $RUNTIME_TOOL_ANSWER are runtime_config's times in ms, $RUNTIME_TOOL_PATIENCE is that of services_config,
 *     and $RUNTIME_TOOL_SYNC is how long each fsync() takes at least.
 *
 *     runtime_tool node                          a node: see node()
 *     runtime_tool backup ...                    `stagger backup ...`, which can be killed likewise
 *     runtime_tool upgrade ...                   `stagger upgrade ...`, by which images are built
 *
 * The node appends to $DAEMON_HOME/data/events what it does. It holds a lock of its own, and says "second" when there is
 * another one. $DAEMON_HOME/data/behave holds words: deaf (to SIGTERM), crash, child (leaves one when it ends).
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* flock and its like behind the wraps */
#endif

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/command/commands.h"
#include "node/backup/facts.h"
#include "node/driver/binary_command.h"
#include "node/runtime/runtime.h"
#include "node/runtime/services.h"
#include "node/runtime/start_obstacle.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define ROOM 4096

/* --- the end at every point --- */

static atomic_long calls_left = -1, calls; /* backups have threads */
static int calls_end = SIGKILL;

static void point(void)
{
    calls++;
    if (calls_left > 0 && --calls_left == 0)
        (void)kill(getpid(), calls_end);
}

#define WRAP(result, name, parameters, arguments)                                                  \
    result __real_##name parameters;                                                               \
    result __wrap_##name parameters;                                                               \
    result __wrap_##name parameters                                                                \
    {                                                                                              \
        point();                                                                                   \
        return __real_##name arguments;                                                            \
    }

WRAP(ssize_t, copy_file_range,
     (int from, off64_t *a, int to, off64_t *b, size_t size, unsigned flags),
     (from, a, to, b, size, flags))
WRAP(int, fchmod, (int fd, mode_t mode), (fd, mode))
WRAP(int, linkat, (int from, const char *a, int to, const char *b, int flags),
     (from, a, to, b, flags))
WRAP(int, mkdirat, (int fd, const char *name, mode_t mode), (fd, name, mode))
WRAP(int, flock, (int fd, int how), (fd, how))
WRAP(int, ftruncate, (int fd, off_t size), (fd, size))
WRAP(ssize_t, pwrite, (int fd, const void *bytes, size_t size, off_t at), (fd, bytes, size, at))
WRAP(int, renameat, (int from, const char *a, int to, const char *b), (from, a, to, b))
WRAP(int, symlinkat, (const char *text, int fd, const char *name), (text, fd, name))
WRAP(int, unlinkat, (int fd, const char *name, int flags), (fd, name, flags))
WRAP(ssize_t, send, (int fd, const void *bytes, size_t size, int flags), (fd, bytes, size, flags))
WRAP(int, pidfd_send_signal, (int fd, int number, siginfo_t *info, unsigned flags),
     (fd, number, info, flags))
WRAP(pid_t, fork, (void), ())

static int64_t time_of(const char *variable)
{
    const char *text = getenv(variable);
    return text ? strtoll(text, NULL, 10) : 0;
}

int __real_fsync(int fd);
int __wrap_fsync(int fd);
int __wrap_fsync(int fd)
{
    int64_t slow_ms = time_of("RUNTIME_TOOL_SYNC");
    point();
    if (slow_ms > 0)
        zclock_sleep((int)slow_ms);
    return __real_fsync(fd);
}

int __real_renameat2(int from, const char *a, int to, const char *b, unsigned flags);
int __wrap_renameat2(int from, const char *a, int to, const char *b, unsigned flags);
int __wrap_renameat2(int from, const char *a, int to, const char *b, unsigned flags)
{
    const char *wrong = getenv("RUNTIME_TOOL_EXCHANGE");
    point();
    if (!wrong || !(flags & RENAME_EXCHANGE))
        return __real_renameat2(from, a, to, b, flags);
    errno = atoi(wrong);
    return -1;
}

/* --- a node --- */

static volatile sig_atomic_t term;

static void on_term(int number)
{
    (void)number;
    term = 1;
}

__attribute__((format(printf, 1, 2))) static void event(const char *format, ...)
{
    char path[ROOM], text[ROOM];
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    snprintf(path, sizeof path, "%s/data/events", getenv("DAEMON_HOME"));
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, text, (size_t)length) != length)
        exit(90);
    (void)close(fd);
}

static bool behaves(const char *word)
{
    char path[ROOM], text[ROOM] = "";
    snprintf(path, sizeof path, "%s/data/behave", getenv("DAEMON_HOME"));
    FILE *file = fopen(path, "r");
    size_t got = file ? fread(text, 1, sizeof text - 1, file) : 0;
    if (file)
        (void)fclose(file);
    text[got] = '\0';
    return strstr(text, word) != NULL;
}

static int node(const char *path)
{
    char lock[ROOM];
    struct sigaction action = {.sa_handler = on_term};
    sigset_t block, before;
    sigemptyset(&block);
    sigaddset(&block, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &block, &before);
    (void)sigaction(SIGTERM, &action, NULL);
    snprintf(lock, sizeof lock, "%s/data/lock", getenv("DAEMON_HOME"));
    int fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) != 0) {
        event("second %ld\n", (long)getpid());
        return 91;
    }
    event("start %ld %s\n", (long)getpid(), path);
    printf("a node begins\n");
    if (behaves("crash")) {
        printf("no such \001 database\n");
        return 3;
    }
    if (behaves("segfault")) { /* as a program in Go does whose C code has crashed */
        printf("SIGSEGV: segmentation violation\n");
        for (int i = 0; i < 9000; i++)
            printf("\ngoroutine %d [select]:\nmain.wait()\n\t/src/main.go:7 +0x1d\n", i);
        printf("gs     0x0\n");
        return 2;
    }
    if (behaves("panic")) { /* as a program in Go does */
        printf(
            "panic: no such table [recovered]\n\tpanic: no such table\n\ngoroutine 1 [running]:\n");
        for (int i = 0; i < 100; i++)
            printf("main.main%d()\n\t/src/main.go:%d +0x1d\n", i, i);
        printf("exit status 2\n");
        return 2;
    }
    if (behaves("child") && fork() == 0) {
        event("child %ld\n", (long)getpid());
        (void)sigprocmask(SIG_SETMASK, &before, NULL);
        while (pause() < 0 && !term)
            continue;
        _exit(0);
    }
    fflush(stdout);
    while (!term || behaves("deaf"))
        (void)sigsuspend(&before);
    event("end %ld\n", (long)getpid());
    return 0;
}

/* --- a runtime --- */

struct tool {
    const struct settings *settings;
    zloop_t *loop;
    const char *dir;
    struct runtime *runtime;
    struct services *services;
    struct runtime_facts *facts;
    struct life life;
    char line[ROOM];
    size_t length;
    bool stop_node;
};

static const char *const steps[] = {"none", "stop", "reinit", "start", "restore"};
static const char *const healths[] = {"unknown", "down", "starting", "up"};

__attribute__((format(printf, 1, 2))) static void say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
    fflush(stdout);
}

/* Joins the driver's sentence and what it knows about an exit, as the agent's log does. */
static struct runtime_text add_exit(const struct tool *tool, const char *text)
{
    const struct runtime_exit exit = tool->runtime ? runtime_take_exit(tool->runtime)
                                                   : (struct runtime_exit){.has_words = false};
    return runtime_describe_exit(text, &exit, true);
}

static void on_ended(void *owner, enum coord_step_kind step, bool ok, const char *text)
{
    say("ended %s %s %s", steps[step], ok ? "ok" : "failed", add_exit(owner, text).text);
}

static void on_progress(void *owner, int percent, const char *text)
{
    (void)owner, (void)percent;
    say("progress %s", text);
}

static void on_changed(void *owner, enum runtime_health health, const char *text)
{
    say("changed %s %s", healths[health], add_exit(owner, text).text);
}

static void on_note(void *owner, const char *text)
{
    (void)owner;
    say("note %s", text);
}

static void on_checked(void *owner, bool ok, const char *text)
{
    (void)owner;
    say("checked %s %s", ok ? "ok" : "failed", text);
}

static bool on_keep(void *owner, const char *kept)
{
    char path[ROOM], beside[ROOM];
    const struct tool *tool = owner;
    if (getenv("RUNTIME_TOOL_FORGETS"))
        return false;
    snprintf(path, sizeof path, "%s/kept", tool->dir);
    snprintf(beside, sizeof beside, "%s/kept.new", tool->dir);
    point();
    FILE *file = fopen(beside, "w");
    if (!file)
        return false;
    fputs(kept, file);
    if (fclose(file) != 0)
        return false;
    point();
    return rename(beside, path) == 0;
}

static void step(struct tool *tool, const char *name)
{
    for (size_t i = 1; i < LENGTH(steps); i++)
        if (strcmp(steps[i], name) == 0)
            runtime_step(tool->runtime, (enum coord_step_kind)i);
}

/* "reinit v2" */
static void upgrade(struct tool *tool, char *words, bool back)
{
    char *version = strchr(words, ' ');
    assert(version);
    *version++ = '\0';
    for (size_t i = 1; i < LENGTH(steps); i++)
        if (strcmp(steps[i], words) == 0)
            runtime_upgrade(tool->runtime, (enum coord_step_kind)i, version, back);
}

static void fetch(struct tool *tool, char *version)
{
    struct runtime_beside found;
    struct fault fault;
    char *url = strchr(version, ' ');
    assert(url);
    *url++ = '\0';
    if (binary_command_pull_image(&found, tool->settings, version, url, &fault))
        say("fetch %s", found.command);
    else
        say("fault %s", fault.text);
}

static void on_hooked(void *owner, bool ok, const char *text)
{
    (void)owner;
    say("hooked %s %s", ok ? "ok" : "failed", text);
}

static void beside(struct tool *tool, const char *version)
{
    struct runtime_beside found;
    struct fault fault;
    if (runtime_beside(tool->runtime, version, &found, &fault))
        say("beside %s", found.command);
    else
        say("fault %s", fault.text);
}

static void aim(struct tool *tool, const char *target, bool instead)
{
    struct fault fault;
    enum life_stage stage = tool->life.stage;
    tool->life.stage = instead ? LIFE_ON_TRIAL : LIFE_PROVEN;
    bool is_aimed = runtime_aim(tool->runtime, target, &fault);
    tool->life.stage = stage;
    if (is_aimed)
        say("aimed %s", runtime_target(tool->runtime));
    else
        say("fault %s", fault.text);
}

static void on_also(void *owner, const struct runtime_job *job, runtime_run_done *done,
                    void *driver)
{
    services_step(((struct tool *)owner)->services, job, done, driver);
}

static void on_service(void *owner, bool well, const char *text)
{
    (void)owner;
    say("service %s %s", well ? "ok" : "failed", text);
}

static void plan(struct tool *tool, char *words)
{
    static struct query_resource wanted[QUERY_RESOURCES_MAX];
    struct services_plan found = {.name = strtok(words, " "), .target = strtok(NULL, " ")};
    if (strcmp(found.target, "-") == 0)
        found.target = "";
    found.boots = strcmp(strtok(NULL, " "), "yes") == 0;
    found.trial = life_keeps_previous(&tool->life);
    for (char *id; (id = strtok(NULL, " ")); found.count++) {
        struct service *service = &found.list[found.count];
        service->wanted = &wanted[found.count];
        snprintf(wanted[found.count].id, sizeof wanted->id, "%s", id);
        snprintf(service->way, sizeof service->way, "%s", strtok(NULL, " "));
        snprintf(wanted[found.count].url, sizeof wanted->url, "%s", strtok(NULL, " "));
        snprintf(wanted[found.count].version, sizeof wanted->version, "%s", strtok(NULL, " "));
        service->built = strncmp(wanted[found.count].url, "git:", strlen("git:")) == 0;
        if (strncmp(service->way, "container:", strlen("container:")) == 0)
            service->way[strlen("container")] = ' ';
    }
    services_plan(tool->services, &found);
    say("planned");
}

static void say_services(const struct tool *tool)
{
    json_t *list = services_json(tool->services);
    char *text = json_dumps(list, JSON_COMPACT);
    say("services %s", text);
    free(text);
    json_decref(list);
}

static void say_boot(const struct tool *tool)
{
    char text[FAULT_MAX];
    bool now, wanted = services_describe_pending_reboot(tool->services, text, &now);
    say("boot %s %s", !wanted ? "none" : now ? "now" : "later", wanted ? text : "");
}

/* Takes "HEIGHT NAME": how the node was before it was stopped. */
static void take_health(struct tool *tool, char *words)
{
    tool->facts->shown = strtoull(words, &words, 10);
    for (enum backup_health health = BACKUP_UNKNOWN; health <= BACKUP_STUCK; health++)
        if (strcmp(words + strspn(words, " "), backup_health_name(health)) == 0)
            tool->facts->health = health;
}

/* -1 ends the loop. */
static int obey(struct tool *tool, char *line)
{
    char *rest = strchr(line, ' ');
    if (rest)
        *rest++ = '\0';
    rest = rest ? rest : line + strlen(line);
    if (strcmp(line, "step") == 0)
        step(tool, rest);
    else if (strcmp(line, "upgrade") == 0 || strcmp(line, "return") == 0)
        upgrade(tool, rest, *line == 'r');
    else if (strcmp(line, "export") == 0)
        runtime_export_hook(tool->runtime, strcmp(rest, "post") == 0, "v2", on_hooked, tool);
    else if (strcmp(line, "fetch") == 0)
        fetch(tool, rest);
    else if (strcmp(line, "beside") == 0)
        beside(tool, rest);
    else if (strcmp(line, "supervise") == 0)
        runtime_supervise(tool->runtime);
    else if (strcmp(line, "rest") == 0)
        runtime_rest(tool->runtime);
    else if (strcmp(line, "hurry") == 0)
        runtime_hurry(tool->runtime);
    else if (strcmp(line, "closed") == 0)
        runtime_closed(tool->runtime, "nobody listens");
    else if (strcmp(line, "aim") == 0)
        aim(tool, rest, false);
    else if (strcmp(line, "instead") == 0)
        aim(tool, rest, true);
    else if (strcmp(line, "trial") == 0)
        tool->life.stage = strcmp(rest, "yes") == 0 ? LIFE_ON_TRIAL : LIFE_PROVEN;
    else if (strcmp(line, "migrates") == 0)
        tool->facts->is_migrating = strcmp(rest, "yes") == 0;
    else if (strcmp(line, "switches") == 0)
        tool->facts->is_switch = strcmp(rest, "yes") == 0;
    else if (strcmp(line, "silent") == 0)
        tool->facts->is_silent = strcmp(rest, "yes") == 0;
    else if (strcmp(line, "unproven") == 0)
        tool->life = (struct life){.stage = strcmp(rest, "yes") == 0 ? LIFE_FINAL : LIFE_PROVEN,
                                   .is_upgraded = true};
    else if (strcmp(line, "synced") == 0)
        tool->facts->is_in_sync = strcmp(rest, "yes") == 0;
    else if (strcmp(line, "health") == 0)
        take_health(tool, rest);
    else if (strcmp(line, "check") == 0)
        runtime_check(tool->runtime, rest, false, on_checked);
    else if (strcmp(line, "force") == 0)
        runtime_waive_start_obstacle(tool->runtime, true);
    else if (strcmp(line, "ahead") == 0)
        runtime_ahead(tool->runtime, rest);
    else if (strcmp(line, "plan") == 0)
        plan(tool, rest);
    else if (strcmp(line, "services") == 0)
        say_services(tool);
    else if (strcmp(line, "look") == 0) {
        services_check_installable(tool->services);
        say("looked %s", services_find_obstacle(tool->services));
    } else if (strcmp(line, "boot") == 0)
        say_boot(tool);
    else if (strcmp(line, "node") == 0)
        say("node %s", runtime_sees_node(tool->runtime) ? "seen" : "unseen");
    else if (strcmp(line, "state") == 0)
        say("state %s target=%s installed=%s kept=%s", healths[runtime_health(tool->runtime)],
            runtime_target(tool->runtime), runtime_installed(tool->runtime),
            runtime_kept(tool->runtime));
    else if (strcmp(line, "falls") == 0)
        say("falls %llu", (unsigned long long)runtime_falls(tool->runtime));
    else if (strcmp(line, "quit") == 0 || strcmp(line, "stop") == 0) {
        tool->stop_node = *line == 's';
        return -1;
    }
    return 0;
}

static int on_input(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    struct tool *tool = argument;
    char c;
    (void)loop;
    ssize_t got = read(item->fd, &c, 1);
    if (got <= 0)
        return -1;
    if (c != '\n') {
        assert(tool->length + 1 < sizeof tool->line);
        tool->line[tool->length++] = c;
        return 0;
    }
    tool->line[tool->length] = '\0';
    tool->length = 0;
    return obey(tool, tool->line);
}

static bool flag_take(struct settings *settings, const char *flag, struct fault *fault)
{
    char name[64];
    const char *value = strchr(flag, '=');
    assert(value && strncmp(flag, "--", 2) == 0);
    snprintf(name, sizeof name, "%.*s", (int)(value - flag - 2), flag + 2);
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (setting_row(i)->flag && strcmp(setting_row(i)->flag, name) == 0)
            return settings_read_flag(settings, i, value + 1, fault);
    return fault_set(fault, "there is no --%s", name);
}

static void kept_read(const char *dir, char kept[RUNTIME_KEPT_MAX])
{
    char path[ROOM];
    snprintf(path, sizeof path, "%s/kept", dir);
    FILE *file = fopen(path, "r");
    size_t got = file ? fread(kept, 1, RUNTIME_KEPT_MAX - 1, file) : 0;
    kept[got] = '\0';
    if (file)
        (void)fclose(file);
}

static void add_start_facts(void *owner, struct start_facts *facts)
{
    char path[ROOM];
    snprintf(path, sizeof path, "%s/maintenance", ((const struct tool *)owner)->dir);
    facts->is_in_maintenance = access(path, F_OK) == 0;
}

static int serve(struct tool *tool, struct settings *settings)
{
    struct fault fault;
    char kept[RUNTIME_KEPT_MAX];
    struct runtime_facts facts = {.chain_id = "chain-1",
                                  .validator = "00112233445566778899AABBCCDDEEFF00112233",
                                  .height = 4711,
                                  .attempt = 2,
                                  .plain = getenv("RUNTIME_TOOL_PLAIN") != NULL,
                                  .life = &tool->life};
    tool->life.stage = time_of("RUNTIME_TOOL_TRIAL") > 0 ? LIFE_ON_TRIAL : LIFE_PROVEN;
    if (time_of("RUNTIME_TOOL_ATTEMPT") > 0)
        facts.attempt = (uint32_t)time_of("RUNTIME_TOOL_ATTEMPT");
    tool->facts = &facts;
    struct runtime_config config = {.loop = tool->loop,
                                    .settings = settings,
                                    .facts = &facts,
                                    .dir = tool->dir,
                                    .kept = kept,
                                    .stay_ms = time_of("RUNTIME_TOOL_STAY"),
                                    .answer_ms = time_of("RUNTIME_TOOL_ANSWER"),
                                    .owner = tool,
                                    .ended = on_ended,
                                    .progress = on_progress,
                                    .changed = on_changed,
                                    .note = on_note,
                                    .keep = on_keep,
                                    .add_start_facts = add_start_facts,
                                    .also = on_also};
    const struct services_config services = {.loop = tool->loop,
                                             .settings = settings,
                                             .facts = &facts,
                                             .dir = tool->dir,
                                             .halt_ms = time_of("RUNTIME_TOOL_PATIENCE"),
                                             .owner = tool,
                                             .say = on_service};
    kept_read(tool->dir, kept);
    tool->services = services_create(&services, &fault);
    tool->runtime = tool->services ? runtime_create(&config, &fault) : NULL;
    if (!tool->runtime) {
        say("fault %s", fault.text);
        services_destroy(&tool->services);
        return 1;
    }
    zmq_pollitem_t input = {.fd = STDIN_FILENO, .events = ZMQ_POLLIN};
    zloop_poller(tool->loop, &input, on_input, tool);
    zloop_poller_set_tolerant(tool->loop, &input);
    say("ready %s", runtime_name(tool->runtime));
    (void)zloop_start(tool->loop);
    runtime_destroy(&tool->runtime, tool->stop_node);
    services_destroy(&tool->services);
    say("calls %ld", calls);
    return 0;
}

static int backup(int argc, char **argv)
{
    int status = command_do(&command_backup, argc, argv);
    printf("calls %ld\n", calls);
    return status;
}

int main(int argc, char **argv)
{
    struct fault fault;
    const char *die = getenv("RUNTIME_TOOL_DIE"), *halt = getenv("RUNTIME_TOOL_HALT");
    if (halt) {
        die = halt;
        calls_end = SIGSTOP;
    }
    calls_left = die ? strtol(die, NULL, 10) : -1;
    if (argc >= 2 && strcmp(argv[1], "backup") == 0)
        return backup(argc - 1, argv + 1);
    if (argc > 2 && strcmp(argv[1], "upgrade") == 0)
        return command_do(&command_upgrade, argc - 1, argv + 1);
    if (argc == 2 && strcmp(argv[1], "node") == 0)
        return node(argv[0]);
    assert(argc >= 2);
    zsys_handler_set(NULL);
    struct settings *settings = settings_create();
    struct tool tool = {.settings = settings, .loop = zloop_new(), .dir = argv[1]};
    bool good = true;
    for (int i = 2; good && i < argc; i++)
        good = flag_take(settings, argv[i], &fault);
    if (!good)
        say("fault %s", fault.text);
    int status = good ? serve(&tool, settings) : 1;
    zloop_destroy(&tool.loop);
    settings_destroy(&settings);
    return status;
}
