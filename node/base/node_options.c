#include "node/base/node_options.h"

#include <assert.h>
#include <ctype.h>
#include <czmq.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/launch.h"
#include "node/base/scratch_path.h"
#include "node/base/wake.h"
#include "proto/base/input.h"

#define WORDS_ROOM 65536 /* of a command line or an environment */
#define WORDS_MAX 1024
#define LOOK_S 60 /* between two looks at what runs */
#define VARIABLE_MAX 200
#define UNSIGNED_MAX 10000

/* The options that can come from flags and variables. Callers pass `key`; flags and variables use
 * `whole`, which includes the TOML table. Sei and other chains on Tendermint 0.35 use `other`. */
static const struct {
    const char *key, *whole, *other;
    bool passes; /* it holds for a node that runs, and not for its next start */
} names[] = {
    {"db_dir", "db_dir", NULL, false},
    {"wal_file", "consensus.wal_file", NULL, false},
    {"double_sign_check_height", "consensus.double_sign_check_height", NULL, false},
    {"priv_validator_state_file", "priv_validator_state_file", "priv_validator.state_file", false},
    {"priv_validator_key_file", "priv_validator_key_file", "priv_validator.key_file", false},
    {"priv_validator_laddr", "priv_validator_laddr", "priv_validator.laddr", false},
    {"statesync.enable", "statesync.enable", NULL, false},
    {"pex", "p2p.pex", NULL, false},
    {"chain-id", "chain-id", NULL, false},
    {"rpc.laddr", "rpc.laddr", NULL, false},
    {"halt-height", "halt-height", NULL, true},
    {"halt-time", "halt-time", NULL, true},
    {"unsafe-skip-upgrades", "unsafe-skip-upgrades", NULL, true},
};
#define NAMES (sizeof names / sizeof *names)

/* "": no flag, variable or open file gives it */
typedef char values[NAMES][NODE_CONFIG_VALUE_MAX];

static struct {
    pthread_mutex_t lock; /* backups have threads */
    char home[PATH_MAX];  /* without links */
    char home_as_given[PATH_MAX];
    uint64_t home_stamp, home_event;
    time_t looked;
    int64_t due_ms;        /* since when a late scan is awaited; 0: none is */
    values value, written; /* of what runs; of its unit */
    values of_container;
    pid_t node; /* the process that was found last, or 0 */
} running = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* The text of the config.toml that was read last. `running.lock` guards it. */
static struct {
    char *text; /* NULL: it cannot be read */
    uint64_t stamp;
} config;

/* The options of a home's running node. */
struct running_options {
    pid_t node; /* 0: none is seen */
    bool locks_databases;
    values value;
};

/* Threads read these while the settings can be read again, so `running.lock` guards them too. */
static char start_program[VARIABLE_MAX / 2], start_unit[VARIABLE_MAX];
static char *const *start_args;
static node_options_unit_reader *unit_reader;

void node_options_set_command(const char *program, char *const *args)
{
    pthread_mutex_lock(&running.lock);
    snprintf(start_program, sizeof start_program, "%s", program ? program : "");
    start_args = args;
    pthread_mutex_unlock(&running.lock);
}

void node_options_set_unit(const char *unit)
{
    pthread_mutex_lock(&running.lock);
    snprintf(start_unit, sizeof start_unit, "%s", unit);
    pthread_mutex_unlock(&running.lock);
}

void node_options_set_unit_reader(node_options_unit_reader *reader)
{
    unit_reader = reader;
}

static FILE *unit_text; /* what node_options_read_unit() is writing */

static void print_unit_command(const char *program, char *const *args, char *const *environment)
{
    (void)program;
    for (; args && *args; args++)
        (void)fprintf(unit_text, "%s\n", *args);
    for (; environment && *environment; environment++)
        (void)fprintf(unit_text, "%s\n", *environment);
}

bool node_options_read_unit(char *text, size_t size)
{
    memset(text, 0, size);
    unit_text = *start_unit && unit_reader ? fmemopen(text, size - 1, "w") : NULL;
    if (!unit_text)
        return false;
    unit_reader(start_unit, print_unit_command);
    (void)fclose(unit_text);
    unit_text = NULL;
    return *text != '\0';
}

static char *container_arguments;

void node_options_set_container_arguments(const char *text)
{
    free(container_arguments);
    container_arguments = strdup(text);
}

bool node_options_read_container(char *text, size_t size)
{
    return snprintf(text, size, "%s", container_arguments ? container_arguments : "") > 0;
}

/* --- flags and variables --- */

static char normalise_key_char(char c)
{
    return c == '-' || c == '.' ? '_' : (char)tolower((unsigned char)c);
}

/* Returns what follows the prefix `key` in `text`, or NULL. Case is ignored, and '-', '.' and '_'
 * are alike. */
static const char *skip_key(const char *text, const char *key)
{
    for (; *key; key++, text++)
        if (normalise_key_char(*text) != normalise_key_char(*key))
            return NULL;
    return text;
}

/* Returns the value of the last --KEY=VALUE or --KEY VALUE in `args`, or NULL. */
static const char *find_flag_value(char *const *args, const char *key)
{
    const char *found = NULL;
    for (; args && *args; args++) {
        const char *rest = strncmp(*args, "--", 2) == 0 ? skip_key(*args + 2, key) : NULL;
        if (rest && (*rest == '=' || (!*rest && args[1])))
            found = *rest ? rest + 1 : args[1];
    }
    return found;
}

/* Returns the value of the variable PROGRAM_KEY, or NULL if it is unset or empty. */
static const char *find_variable_value(const char *program, char *const *environment,
                                       const char *key)
{
    char name[VARIABLE_MAX];
    snprintf(name, sizeof name, "%s_%s", program, key);
    for (; *environment; environment++) {
        const char *rest = skip_key(*environment, name);
        if (rest && *rest == '=' && rest[1])
            return rest + 1;
    }
    return NULL;
}

bool node_options_find_in_command(const char *program, char *const *args, char *const *environment,
                                  const char *key, char value[NODE_CONFIG_VALUE_MAX])
{
    const char *found = find_flag_value(args, key);
    if (!found && program && *program)
        found = find_variable_value(program, environment ? environment : environ, key);
    if (found)
        snprintf(value, NODE_CONFIG_VALUE_MAX, "%s", found);
    return found && *value;
}

/* --- the running node --- */

struct words {
    char text[WORDS_ROOM + 1];
    char *list[WORDS_MAX + 1];
};

/* Splits /proc/PID/FILE at its zero bytes into `words`. Returns false if it is empty or
 * unreadable. */
static bool read_proc_words(const char *pid, const char *file, struct words *words)
{
    char path[PATH_MAX];
    size_t count = 0;
    snprintf(path, sizeof path, "/proc/%.20s/%s", pid, file);
    int OPENED from = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = from >= 0 ? read(from, words->text, WORDS_ROOM) : 0;
    size_t size = got > 0 ? (size_t)got : 0;
    words->text[size] = '\0';
    for (char *at = words->text; at < words->text + size && count < WORDS_MAX; at += strlen(at) + 1)
        words->list[count++] = at;
    words->list[count] = NULL;
    return count > 0;
}

static bool is_within(const char *path, const char *folder)
{
    size_t length = strlen(folder);
    return length > 0 && strncmp(path, folder, length) == 0 && path[length] == '/';
}

/* Notes the folder of the databases or the WAL, if this open file of a process shows it. No node
 * runs in a backup, whose files are open in a process that copies them. */
static void note_open_file(const char *path, struct node_open_files *files)
{
    static const char lock[] = "/blockstore.db/LOCK";
    const char *store = strstr(path, "/blockstore.db"), *slash = strrchr(path, '/');
    if (strstr(path, "/data-backup-"))
        return;
    if (store)
        snprintf(files->databases, sizeof files->databases, "%.*s", (int)(store - path), path);
    else if (slash && strcmp(slash, "/wal") == 0)
        snprintf(files->wal, sizeof files->wal, "%s", path);
    files->locks_databases = files->locks_databases || (store && strcmp(store, lock) == 0);
}

bool node_options_read_open_files(const char *process, const char *home,
                                  struct node_open_files *files)
{
    char path[PATH_MAX], data[PATH_MAX] = "", file[PATH_MAX];
    *files = (struct node_open_files){.is_of_home = false};
    snprintf(path, sizeof path, "%.2000s/data", home);
    if (*home && !realpath(path, data))
        *data = '\0';
    snprintf(path, sizeof path, "%.2000s/fd", process);
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        (void)disk_link(dirfd(list), name, file, sizeof file);
        if (scratch_holds_path(file))
            continue;
        files->is_of_home = files->is_of_home || is_within(file, home) || is_within(file, data);
        note_open_file(file, files);
        if (files->is_of_home && files->locks_databases && *files->wal)
            break; /* a node has thousands of tables open as well */
    }
    return files->locks_databases;
}

/* Returns whether the process's --home flag or variable specifies this home. A relative path starts
 * at its working directory. */
static bool is_started_with_home(const char *process, const char *program, const struct words *args,
                                 const struct words *environment, const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX], path[2 * PATH_MAX], real[PATH_MAX];
    if (!node_options_find_in_command(program, args->list, environment->list, "home", value))
        return false;
    snprintf(path, sizeof path, "%s%s%s", *value == '/' ? "" : process,
             *value == '/' ? "" : "/cwd/", value);
    return realpath(path, real) && strcmp(real, home) == 0;
}

bool node_options_find_data(int pid, char *path, size_t size)
{
    char number[16], process[32], home[NODE_CONFIG_VALUE_MAX];
    struct node_open_files files;
    struct words *args = malloc(sizeof *args);
    snprintf(number, sizeof number, "%d", pid);
    snprintf(process, sizeof process, "/proc/%d", pid);
    bool has_home = args && read_proc_words(number, "cmdline", args) &&
                    node_options_find_in_command(NULL, args->list, NULL, "home", home);
    free(args);
    if (has_home)
        return (size_t)snprintf(path, size, "%s/%s/%s/data", process, *home == '/' ? "root" : "cwd",
                                home) < size;
    return node_options_read_open_files(process, "", &files) &&
           (size_t)snprintf(path, size, "%s/root%s", process, files.databases) < size;
}

bool node_options_find_in_process(int pid, const char *key, char value[NODE_CONFIG_VALUE_MAX])
{
    char number[16];
    struct words *words = calloc(2, sizeof *words);
    snprintf(number, sizeof number, "%d", pid);
    bool is_found = words && read_proc_words(number, "cmdline", &words[0]);
    if (is_found) {
        (void)read_proc_words(number, "environ", &words[1]);
        is_found = node_options_find_in_command(launch_base_name(words[0].list[0]), words[0].list,
                                                words[1].list, key, value);
    }
    free(words);
    return is_found;
}

/* Returns whether a user owns the home or the node's data in it. */
static bool is_user_of_home(uid_t user, const char *home)
{
    static const char *const parts[] = {"", "/data", "/data/priv_validator_state.json"};
    char path[2 * PATH_MAX];
    struct stat about;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        snprintf(path, sizeof path, "%s%s", home, parts[i]);
        if (stat(path, &about) == 0 && about.st_uid == user)
            return true;
    }
    return false;
}

/* Returns whether a process can be this home's node. Anyone can choose a command line and open a
 * file, so it has to be of the node's user; or it is root's or our own user's, and has files of the
 * home open. */
static bool is_process_believed(pid_t pid, const char *home, const struct node_open_files *files)
{
    uid_t user;
    return identity_find_user(pid, &user) &&
           (is_user_of_home(user, home) || (files->is_of_home && (user == 0 || user == geteuid())));
}

/* Writes only a change. Each value has a page of memory, and most stay empty. */
static void keep_value(char kept[NODE_CONFIG_VALUE_MAX], const char *value)
{
    if (strcmp(kept, value) != 0)
        snprintf(kept, NODE_CONFIG_VALUE_MAX, "%s", value);
}

/* Records the options of a process if it is this home's node. Of a different user's process, only
 * the command line can be read. This process is never the node, although it has the node's files
 * open during a backup. */
static void read_process_options(const char *pid, const char *home, struct words *args,
                                 struct words *more, struct running_options *found)
{
    char process[64];
    struct node_open_files files;
    const pid_t number = (pid_t)strtol(pid, NULL, 10);
    snprintf(process, sizeof process, "/proc/%.20s", pid);
    if (number == getpid() || !read_proc_words(pid, "cmdline", args) ||
        (!node_options_read_open_files(process, home, &files) &&
         !identity_looks_like_node(number)) ||
        !is_process_believed(number, home, &files))
        return;
    const char *program = launch_base_name(args->list[0]);
    more->list[0] = NULL;
    (void)read_proc_words(pid, "environ", more);
    if (!files.is_of_home && !is_started_with_home(process, program, args, more, home))
        return;
    found->node = number;
    found->locks_databases = files.locks_databases && files.is_of_home;
    for (size_t i = 0; i < NAMES; i++) {
        const char *open = "";
        if (i == 0)
            open = files.databases;
        else if (i == 1)
            open = files.wal;
        keep_value(found->value[i], open);
        if (!*open)
            (void)node_options_find_in_command(program, args->list, more->list, names[i].whole,
                                               found->value[i]);
    }
}

/* Caches the options in the command and environment of the node's systemd unit. */
static void on_unit_read(const char *program, char *const *args, char *const *environment)
{
    for (size_t i = 0; i < NAMES; i++)
        if (!node_options_find_in_command(program, args, environment, names[i].whole,
                                          running.written[i]))
            keep_value(running.written[i], "");
}

static bool has_several_threads(pid_t pid)
{
    char path[64];
    struct stat about;
    snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    return stat(path, &about) == 0 && about.st_nlink > 3; /* two, and one for each thread */
}

/* Looks at the process that was found last, and at the host's others only if that is not the node
 * any more. Without a lock on the databases, one with a single thread can be a script around
 * the node. */
static void scan_processes(const void *home, void *answer)
{
    struct running_options *found = answer;
    struct words *words = malloc(2 * sizeof *words);
    char last[16];
    assert(words);
    pthread_mutex_lock(&running.lock);
    snprintf(last, sizeof last, "%d", (int)running.node);
    pthread_mutex_unlock(&running.lock);
    read_process_options(last, home, &words[0], &words[1], found);
    bool is_node = found->node != 0 && (found->locks_databases || has_several_threads(found->node));
    DIR *LISTED list = is_node ? NULL : opendir("/proc");
    for (const char *name; !found->locks_databases && (name = disk_next(list)) != NULL;)
        if (isdigit((unsigned char)*name))
            read_process_options(name, home, &words[0], &words[1], found);
    free(words);
}

/* Reads the options of the node's unit and of its running process into the cache, whose lock it
 * releases in the meantime. If the scan is late, the cache stays, and the next call asks again. */
static void refresh_options(const char *home)
{
    struct running_options *found = calloc(1, sizeof *found);
    const time_t now = time(NULL);
    assert(found);
    if (running.due_ms == 0) {
        running.due_ms = zclock_mono();
        if (*start_unit && unit_reader)
            unit_reader(start_unit, on_unit_read);
    }
    pthread_mutex_unlock(&running.lock);
    const struct aside_reply reply = aside_ask(
        (struct aside_job){scan_processes, home, strlen(home) + 1, found, sizeof *found, false});
    pthread_mutex_lock(&running.lock);
    if ((reply.is_fresh || (reply.is_known && reply.began_ms >= running.due_ms)) &&
        strcmp(running.home, home) == 0) {
        for (size_t i = 0; i < NAMES; i++)
            if (found->node != 0 || names[i].passes)
                keep_value(running.value[i], found->value[i]);
        running.node = found->node;
        running.looked = now;
        running.due_ms = 0;
    }
    free(found);
}

/* Returns whether a cached value is set and, for db_dir and wal_file, whether its path still
 * exists. A missing one was a different node's. */
static bool is_value_usable(const char *value, size_t index, const char *home)
{
    char path[2 * PATH_MAX];
    snprintf(path, sizeof path, "%s%s%s", *value == '/' ? "" : home, *value == '/' ? "" : "/",
             value);
    return *value && (index > 1 || access(path, F_OK) == 0);
}

/* Returns whether this home was looked at in the loop's present event, and notes that it is now. */
static bool is_home_known(const char *home)
{
    uint64_t event = loop_identify_event();
    if (event != 0 && event == running.home_event && strcmp(running.home_as_given, home) == 0)
        return true;
    running.home_event = event;
    snprintf(running.home_as_given, sizeof running.home_as_given, "%s", home);
    return false;
}

/* Makes the cache one of this home. If it is older than LOOK_S, this reads the unit and scans /proc
 * again. Returns false if the home is missing. The caller holds the lock. */
static bool update_options(const char *home)
{
    char real[PATH_MAX];
    time_t now = time(NULL);
    bool is_due = now < running.looked || now >= running.looked + LOOK_S;
    if ((is_home_known(home) || disk_is_unchanged(home, &running.home_stamp)) && !is_due)
        return true;
    if (!realpath(home, real)) {
        running.home_stamp = running.home_event = 0;
        return false;
    }
    if (strcmp(running.home, real) != 0) {
        for (size_t i = 0; i < NAMES; i++) {
            keep_value(running.value[i], "");
            keep_value(running.written[i], "");
        }
        running.looked = 0;
        running.due_ms = 0;
        is_due = true;
    }
    snprintf(running.home, sizeof running.home, "%s", real);
    if (is_due)
        refresh_options(real);
    return true;
}

/* --- all sources together --- */

/* Returns the index of `key` in names, or NAMES. */
static size_t find_name(const char *key)
{
    size_t i = 0;
    while (i < NAMES && strcmp(names[i].key, key) != 0)
        i++;
    return i;
}

void node_options_set_container_flag(const char *key, const char *value)
{
    size_t i = find_name(key);
    pthread_mutex_lock(&running.lock);
    if (i < NAMES)
        snprintf(running.of_container[i], sizeof running.of_container[i], "%s", value);
    pthread_mutex_unlock(&running.lock);
}

static bool copy_value(const char *found, char value[NODE_CONFIG_VALUE_MAX])
{
    if (*found)
        snprintf(value, NODE_CONFIG_VALUE_MAX, "%s", found);
    return *found != '\0';
}

/* The running node counts first, then the agent's own command, and then the unit or container. */
bool node_options_find_override(const char *home, const char *key,
                                char value[NODE_CONFIG_VALUE_MAX])
{
    size_t i = find_name(key);
    if (i == NAMES)
        return false;
    pthread_mutex_lock(&running.lock);
    bool has_home = update_options(home);
    bool is_found =
        (has_home && is_value_usable(running.value[i], i, running.home) &&
         copy_value(running.value[i], value)) ||
        node_options_find_in_command(start_program, start_args, NULL, names[i].whole, value) ||
        (has_home &&
         (copy_value(running.written[i], value) || copy_value(running.of_container[i], value)));
    pthread_mutex_unlock(&running.lock);
    return is_found;
}

void node_options_forget(void)
{
    pthread_mutex_lock(&running.lock);
    running.looked = 0;
    running.due_ms = 0;
    running.node = 0; /* which might be a supervisor that was found before its node ran */
    pthread_mutex_unlock(&running.lock);
}

/* Returns the text of the home's config.toml, which is read only if it has changed; or NULL. The
 * caller holds the lock. */
static const char *recall_or_read_config(const char *home)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/config/config.toml", home);
    if (!disk_is_unchanged(path, &config.stamp) || !config.text) {
        free(config.text);
        config.text = node_config_read_text(path);
    }
    return config.text;
}

const char *node_options_skip_mark(const char *text, const char *value, const char *mark)
{
    if (!text || strncmp(text, value, strlen(value)) != 0)
        return nullptr;
    text += strlen(value);
    text += strspn(text, " \t");
    return strncmp(text, mark, strlen(mark)) == 0 ? text + strlen(mark) : nullptr;
}

/* Like node_config_copy_value(), but it looks past the signing state that the agent has set. */
static bool copy_operators_value(const char *text, const char *key,
                                 char value[NODE_CONFIG_VALUE_MAX])
{
    const char *own = node_options_skip_mark(node_config_find(text, key), NODE_OPTIONS_AGENTS_STATE,
                                             NODE_OPTIONS_MARK);
    return node_config_copy_value(own ? own : text, key, value);
}

bool node_options_find_value(const char *home, const char *key, char value[NODE_CONFIG_VALUE_MAX])
{
    size_t i = find_name(key);
    if (node_options_find_override(home, key, value))
        return true;
    pthread_mutex_lock(&running.lock);
    const char *text = recall_or_read_config(home);
    bool is_found =
        copy_operators_value(text, key, value) ||
        (i < NAMES && names[i].other && node_config_copy_value(text, names[i].other, value));
    pthread_mutex_unlock(&running.lock);
    return is_found;
}

bool node_options_has_pex_off(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    return home && node_options_find_value(home, "pex", value) &&
           (strcasecmp(value, "false") == 0 || strcmp(value, "0") == 0);
}

static bool has_agents_check(const char *home)
{
    pthread_mutex_lock(&running.lock);
    const char *value = node_config_find(recall_or_read_config(home), "double_sign_check_height");
    bool has = node_options_skip_mark(value, NODE_OPTIONS_AGENTS_CHECK, NODE_OPTIONS_MARK) != NULL;
    pthread_mutex_unlock(&running.lock);
    return has;
}

uint32_t node_options_read_double_sign_check(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    uint64_t blocks;
    bool known = node_options_find_value(home, "double_sign_check_height", value) &&
                 input_whole(value, &blocks);
    if (known && blocks > 0 && has_agents_check(home))
        known = node_options_find_override(home, "double_sign_check_height", value);
    return known && blocks <= UNSIGNED_MAX ? (uint32_t)blocks : 0;
}
