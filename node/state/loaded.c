/* Remembers what the node's process has loaded, and reads what it would load now (loaded.h). */
#include "node/state/loaded.h"

#include <czmq.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/base/node_options.h"
#include "node/backup/fingerprint.h"
#include "node/driver/driver.h"
#include "node/home/config_edit.h"
#include "node/home/cosmovisor.h"
#include "node/home/databases.h"
#include "node/home/halt_settings.h"
#include "node/home/mempool.h"
#include "node/home/places.h"
#include "node/home/left_lines.h"
#include "proto/base/fnv.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define FILE_NAME "loaded"
#define STARTING_MS 2000 /* some nodes rewrite their settings when they start */
#define SEARCH_MS 60000  /* between two searches for a process that was not found */
#define READ_MS 60000    /* a flag in the node's unit can change without any of its files */
#define SEARCH_IS_LATE (-1)
#define PROC_PATH_MAX 32
#define COMMAND_MAX 4096

static const char *const part_keys[LOADED_PART_COUNT] = {"config.toml", "app.toml", "arguments",
                                                         "version", "program"};

const char *loaded_name_halt(enum loaded_halt halt)
{
    return halt == LOADED_HALT_HEIGHT ? "halt-height" : "halt-time";
}

/* --- what is on the disk --- */

static bool is_halt_line(const char *line)
{
    for (enum loaded_halt halt = 0; halt < LOADED_HALT_COUNT; halt++)
        if (strncmp(line, loaded_name_halt(halt), strlen(loaded_name_halt(halt))) == 0)
            return true;
    return false;
}

/* Returns the fingerprint of a settings file without its halts, empty lines and comment lines, or 0
 * if it cannot be read. */
static uint64_t fingerprint_settings(const char *home, const char *name)
{
    struct config_file file;
    bool is_read = config_file_read(home, name, &file, NULL);
    uint64_t hash = is_read ? FNV_BASIS : 0;
    for (char *rest = is_read ? file.text : NULL; rest;) {
        const char *line = mempool_find_original_line(strsep(&rest, "\r\n"));
        line = left_lines_find_original(line);
        line += strspn(line, " \t");
        if (*line && *line != '#' && !is_halt_line(line))
            hash = fnv_add(hash, line, strlen(line) + 1);
    }
    free(file.text);
    return hash;
}

/* Writes the file that a process was started from, as its own root folder has it. Its command line
 * comes first, since that can have a link which now points to a different file. The root folder of
 * a different user's process is closed, and is this host's unless the node is in a container. */
static bool find_program(int pid, bool is_in_container, char path[PATH_MAX])
{
    char process[PROC_PATH_MAX], file[PATH_MAX] = "";
    (void)disk_text(text_fit(process, sizeof process, "/proc/%d/cmdline", pid), file, sizeof file);
    text_fit(process, sizeof process, "/proc/%d/exe", pid);
    if (*file != '/' && !disk_link(AT_FDCWD, process, file, sizeof file))
        return false;
    char *note = strstr(file, " (deleted)");
    if (note)
        *note = '\0';
    text_fit(process, sizeof process, "/proc/%d/root", pid);
    struct stat root;
    bool is_own_root = !is_in_container && stat(process, &root) != 0;
    text_fit(path, PATH_MAX, "%s%s", is_own_root ? "" : process, file);
    return true;
}

/* Writes the file of a part. Returns false if it has none on this host. */
static bool find_file(const struct settings *settings, int pid, enum loaded_part part,
                      char path[PATH_MAX])
{
    struct cosmovisor tree;
    char binary[COSMOVISOR_PATH_MAX];
    if (part == LOADED_PROGRAM)
        return !runtime_driver(settings)->is_parent &&
               find_program(pid, runtime_driver(settings)->takes_image, path);
    if (part == LOADED_VERSION)
        return cosmovisor_find(&tree, settings, NULL) &&
               cosmovisor_binary(&tree, NULL, binary, NULL) &&
               *text_fit(path, PATH_MAX, "%s", binary);
    text_fit(path, PATH_MAX, "%s/config/%s", place_home(settings), part_keys[part]);
    return part != LOADED_ARGUMENTS;
}

/* Returns when a file or the link to it has last changed, in Unix nanoseconds; 0 if it is missing.
 * A copy can keep all times but this one. */
static int64_t read_change_ns(const char *path)
{
    struct stat about[2];
    int64_t latest_ns = 0;
    if (stat(path, &about[0]) != 0 || lstat(path, &about[1]) != 0)
        return 0;
    for (size_t i = 0; i < 2; i++) {
        int64_t ns = about[i].st_ctim.tv_sec * INT64_C(1000000000) + about[i].st_ctim.tv_nsec;
        latest_ns = ns > latest_ns ? ns : latest_ns;
    }
    return latest_ns;
}

/* Brings `on_disk` up to date. The settings are read again only if a file of them was written. */
static void read_disk(struct loaded *loaded, const struct settings *settings)
{
    struct loaded_values *values = &loaded->on_disk;
    char path[PATH_MAX];
    uint64_t stamp = 1;
    for (enum loaded_part part = 0; part < LOADED_PART_COUNT; part++) {
        bool has_file = find_file(settings, loaded->process.pid, part, path);
        if (part >= LOADED_VERSION)
            values->parts[part] = has_file ? fingerprint_read_file(path) : 0;
        else if (has_file)
            stamp += (uint64_t)read_change_ns(path) + disk_fingerprint_file(path);
    }
    if (stamp == loaded->stamp && zclock_mono() - loaded->read_ms < READ_MS)
        return;
    loaded->stamp = stamp;
    loaded->read_ms = zclock_mono();
    const char *arguments = settings_text(settings, SETTING_PROCESS_ARGS);
    for (enum loaded_part part = LOADED_CONFIG; part <= LOADED_APP; part++)
        values->parts[part] = fingerprint_settings(place_home(settings), part_keys[part]);
    if (arguments && runtime_driver(settings)->is_parent)
        values->parts[LOADED_ARGUMENTS] = fnv_add(FNV_BASIS, arguments, strlen(arguments));
    values->halts[LOADED_HALT_HEIGHT] = halt_settings_read_height(settings);
    values->halts[LOADED_HALT_TIME] = halt_settings_read_time(settings);
}

/* Notes when the contents of config.toml have last changed. The agent takes its own lines out of
 * that file while the node starts, which must not count. */
static void follow_config(struct loaded_config *config, const struct settings *settings)
{
    char path[PATH_MAX];
    (void)find_file(settings, 0, LOADED_CONFIG, path);
    const int64_t written_ns = read_change_ns(path);
    if (written_ns == config->written_ns)
        return;
    uint64_t fingerprint = fingerprint_settings(place_home(settings), part_keys[LOADED_CONFIG]);
    if (fingerprint != config->fingerprint)
        config->changed_ms = written_ns / 1000000;
    config->fingerprint = fingerprint;
    config->written_ns = written_ns;
}

/* --- what a process has loaded --- */

/* Returns whether the file of a part can be a different one than at this Unix time. */
static bool is_file_newer(const struct settings *settings, int pid, enum loaded_part part,
                          int64_t time_ms)
{
    char path[PATH_MAX];
    struct stat link;
    if (!find_file(settings, pid, part, path))
        return false;
    if (read_change_ns(path) / 1000000 > time_ms)
        return true;
    text_fit(path, sizeof path, "%s/cosmovisor/current", place_home(settings));
    return part == LOADED_VERSION && lstat(path, &link) == 0 &&
           link.st_ctim.tv_sec * INT64_C(1000) > time_ms;
}

/* Concludes what a process has loaded that is seen for the first time. The kernel still has the
 * binary that it runs, but shows that only to its own user and to root. */
static void take_process(struct loaded *loaded, const struct settings *settings)
{
    struct loaded_values *running = &loaded->running;
    const int pid = loaded->process.pid;
    int64_t loaded_ms = identity_find_start_ms(&loaded->process) + STARTING_MS;
    char path[PROC_PATH_MAX], value[NODE_CONFIG_VALUE_MAX];
    node_options_forget(); /* it has the flags of the previous process */
    read_disk(loaded, settings);
    follow_config(&loaded->config, settings); /* the search for the process has taken time */
    *running = loaded->on_disk;
    text_fit(path, sizeof path, "/proc/%d/exe", pid);
    for (enum loaded_part part = 0; part < LOADED_PART_COUNT; part++) {
        bool is_newer = part == LOADED_CONFIG ? loaded->config.changed_ms > loaded_ms
                                              : is_file_newer(settings, pid, part, loaded_ms);
        if (!is_newer)
            continue;
        running->parts[part] = part >= LOADED_VERSION ? fingerprint_read_file(path) : 0;
        /* `setup` can create cosmovisor's folders after the start, so their age says nothing. */
        if (running->parts[part] == 0 && part != LOADED_VERSION)
            running->parts[part] = LOADED_UNKNOWN;
    }
    for (enum loaded_halt halt = 0; halt < LOADED_HALT_COUNT; halt++) {
        bool has_flag = node_options_find_in_process(pid, loaded_name_halt(halt), value) &&
                        input_whole(value, &running->halts[halt]);
        if (!has_flag && running->parts[LOADED_APP] == LOADED_UNKNOWN)
            running->halts[halt] = LOADED_UNKNOWN;
    }
}

/* --- the record, with which the next agent knows the same process --- */

static void save_record(const struct loaded *loaded, const char *dir)
{
    const struct identity *process = &loaded->process;
    json_t *record = json_pack("{s:i, s:I, s:s}", "pid", (int)process->pid, "start",
                               (json_int_t)process->start, "boot", process->boot);
    for (enum loaded_part part = 0; part < LOADED_PART_COUNT; part++)
        json_set(record, part_keys[part], json_sprintf("%" PRIu64, loaded->running.parts[part]));
    for (enum loaded_halt halt = 0; halt < LOADED_HALT_COUNT; halt++)
        json_set(record, loaded_name_halt(halt),
                 json_sprintf("%" PRIu64, loaded->running.halts[halt]));
    struct fault unused; /* without the record, the next agent goes by the files' times */
    (void)!light_save_json(dir, FILE_NAME, record, &unused);
}

static void read_record(struct loaded *loaded, const char *dir)
{
    json_t *record = json_load(dir, FILE_NAME);
    loaded->process.pid = (pid_t)in_number(record, "pid");
    loaded->process.start = (uint64_t)in_number(record, "start");
    text_fit(loaded->process.boot, sizeof loaded->process.boot, "%s", in_text(record, "boot"));
    for (enum loaded_part part = 0; part < LOADED_PART_COUNT; part++)
        loaded->running.parts[part] = strtoull(in_text(record, part_keys[part]), NULL, 10);
    for (enum loaded_halt halt = 0; halt < LOADED_HALT_COUNT; halt++)
        loaded->running.halts[halt] = strtoull(in_text(record, loaded_name_halt(halt)), NULL, 10);
    json_decref(record);
}

/* --- the interface --- */

static bool does_process_run(const struct identity *process)
{
    int OPENED handle = identity_open(process);
    return handle >= 0;
}

/* Returns whether a process has the argument `start`, and this home after `--home`. */
static bool starts_in_home(int pid, const char *home)
{
    char path[PROC_PATH_MAX], words[COMMAND_MAX];
    int OPENED file =
        open(text_fit(path, sizeof path, "/proc/%d/cmdline", pid), O_RDONLY | O_CLOEXEC);
    ssize_t size = read(file, words, sizeof words - 1);
    bool starts = false, has_home = false;
    words[size > 0 ? size : 0] = '\0';
    for (const char *word = words, *before = ""; word - words < size; word += strlen(word) + 1) {
        starts |= strcmp(word, "start") == 0;
        has_home |= (strcmp(before, "--home") == 0 && strcmp(word, home) == 0) ||
                    (strstr(word, "--home=") == word && strcmp(strchr(word, '=') + 1, home) == 0);
        before = word;
    }
    return starts && has_home;
}

/* Finds the youngest such process of root or of the home's owner. Older ones are the supervisors
 * that have started it, and any other user can imitate a command line. */
static void find_process_by_command(const void *home, void *answer)
{
    struct identity *youngest = answer, one;
    struct stat about;
    uid_t user;
    DIR *LISTED processes = stat(home, &about) == 0 ? opendir("/proc") : NULL;
    for (const char *name; (name = disk_next(processes)) != NULL;) {
        int pid = (int)strtol(name, NULL, 10);
        if (pid > 0 && starts_in_home(pid, home) && identity_find_user(pid, &user) &&
            (user == 0 || user == about.st_uid) && identity_of(pid, &one) &&
            one.start >= youngest->start)
            *youngest = one;
    }
}

/* Returns the node's process, 0 if there is none, or SEARCH_IS_LATE. The driver's own comes last,
 * as it can be a supervisor. */
static int find_node_process(const char *home, int first_pid)
{
    struct identity found = {.pid = 0};
    int pid = databases_find_holder(home);
    if (pid > 0)
        return pid;
    const struct aside_reply reply = aside_ask((struct aside_job){
        find_process_by_command, home, strlen(home) + 1, &found, sizeof found, false});
    if (does_process_run(&found))
        return found.pid;
    return reply.is_known && zclock_mono() - reply.ended_ms < STARTING_MS ? first_pid
                                                                          : SEARCH_IS_LATE;
}

void loaded_poll(struct loaded *loaded, const struct settings *settings, const char *dir,
                 int first_pid, bool answers)
{
    const char *home = place_home(settings);
    if (!home)
        return;
    if (!loaded->has_read_record)
        read_record(loaded, dir);
    if (does_process_run(&loaded->process)) {
        loaded->has_read_record = true;
        read_disk(loaded, settings);
        return;
    }
    int64_t searched_ms = answers && loaded->process.pid == 0 ? loaded->searched_ms : 0;
    *loaded = (struct loaded){
        .config = loaded->config, .has_read_record = true, .searched_ms = searched_ms};
    follow_config(&loaded->config, settings);
    if (!answers || (searched_ms != 0 && zclock_mono() - searched_ms < SEARCH_MS))
        return;
    const int pid = find_node_process(home, first_pid);
    if (pid == SEARCH_IS_LATE)
        return;
    loaded->searched_ms = zclock_mono();
    if (!identity_of(pid, &loaded->process)) {
        loaded->process.pid = 0;
        return;
    }
    take_process(loaded, settings);
    save_record(loaded, dir);
}

bool loaded_has_changed(const struct loaded *loaded, enum loaded_part part)
{
    uint64_t running = loaded->running.parts[part], on_disk = loaded->on_disk.parts[part];
    return running != 0 && on_disk != 0 && running != on_disk;
}

bool loaded_find_program(const struct loaded *loaded, const struct settings *settings,
                         char path[PATH_MAX])
{
    char found[PATH_MAX], root[PROC_PATH_MAX];
    if (loaded->process.pid == 0 || runtime_driver(settings)->takes_image ||
        !find_file(settings, loaded->process.pid, LOADED_PROGRAM, found))
        return false;
    size_t length = strlen(text_fit(root, sizeof root, "/proc/%d/root", (int)loaded->process.pid));
    text_fit(path, PATH_MAX, "%s", found + (strncmp(found, root, length) == 0 ? length : 0));
    return true;
}
