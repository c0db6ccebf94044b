/* Compares a prepared version with the running one (unchanged.h). */
#include "node/binary/unchanged.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "node/backup/tree_compare.h"
#include "node/base/aside.h"
#include "node/base/file.h"
#include "node/base/launch.h"
#include "node/binary/internal.h"
#include "node/docker/look.h"
#include "node/home/upgrade_info.h"
#include "node/runtime/node_progress.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define LOOK_MS 10000 /* between two looks at what runs */
#define ENGINE_MS 5000
#define PROC_PATH_MAX 32

struct unchanged_watch {
    zloop_t *loop;
    const struct settings *settings;
    struct docker *docker;
    struct docker_look look;
    char image[RUNTIME_TARGET_MAX], image_id[DOCKER_ID_MAX];
    uint64_t prepared, running; /* the fingerprints of what was compared */
    int64_t looked_ms;
    bool is_match;
};

/* --- files --- */

struct version_pair {
    char prepared[COSMOVISOR_PATH_MAX], current[COSMOVISOR_PATH_MAX]; /* their folders */
    bool is_script;
};

/* Writes the folder of the version that has the binary FOLDER/bin/NAME. */
static void find_version_folder(const char *binary, char folder[COSMOVISOR_PATH_MAX])
{
    int length = (int)(launch_base_name(binary) - binary) - (int)strlen("/bin/");
    snprintf(folder, COSMOVISOR_PATH_MAX, "%.*s", length, binary);
}

/* Returns whether this file of the prepared version changes nothing about what would run. */
static bool is_file_known(void *owner, const char *path)
{
    const struct version_pair *pair = owner;
    char prepared[2 * COSMOVISOR_PATH_MAX], current[2 * COSMOVISOR_PATH_MAX];
    if (strcmp(path, INSTALL_NOTE) == 0 || strcmp(path, INSTALL_FILE_LIST) == 0 ||
        strcmp(path, UPGRADE_INFO_FILE) == 0 || (!pair->is_script && !strstr(path, ".so")))
        return true;
    text_fit(prepared, sizeof prepared, "%s/%s", pair->prepared, path);
    text_fit(current, sizeof current, "%s/%s", pair->current, path);
    return file_paths_have_same_bytes(prepared, current);
}

/* Writes the path of the executable of the process that has the node's databases, and returns
 * it. */
static const char *name_running_executable(const struct cosmovisor *tree, char path[PROC_PATH_MAX])
{
    snprintf(path, PROC_PATH_MAX, "/proc/%d/exe", node_progress_find_lock_holder(tree->home));
    return path;
}

bool unchanged_matches_binary(const struct cosmovisor *tree, const char *binary)
{
    struct version_pair pair = {.current = ""};
    char current[COSMOVISOR_PATH_MAX] = "", executable[PROC_PATH_MAX], start[3];
    if (cosmovisor_binary(tree, NULL, current, NULL))
        find_version_folder(current, pair.current);
    if (!file_paths_have_same_bytes(binary, current) &&
        !file_paths_have_same_bytes(binary, name_running_executable(tree, executable)))
        return false;
    find_version_folder(binary, pair.prepared);
    pair.is_script = disk_text(binary, start, sizeof start) && strcmp(start, "#!") == 0;
    return tree_visit_paths(&(struct tree_part){pair.prepared, NULL, NULL}, is_file_known, &pair);
}

/* --- images --- */

static void on_image_seen(void *owner, bool ok, const char *text)
{
    struct unchanged_watch *watch = owner;
    const char *id = watch->look.image;
    (void)text;
    if (ok)
        snprintf(watch->image_id, sizeof watch->image_id, "%s", id);
    watch->is_match = ok && *id && strcmp(id, watch->look.seen.node.image) == 0;
}

/* Begins to ask the Engine about the image. Returns false if there is no container to compare
 * with. */
static bool begin_look(struct unchanged_watch *watch, const char *image,
                       void (*done)(void *owner, bool ok, const char *text))
{
    const char *container = settings_text(watch->settings, SETTING_DOCKER_CONTAINER);
    const char *socket = settings_text(watch->settings, SETTING_DOCKER_SOCKET);
    struct fault unused;
    if (container && !watch->docker)
        watch->docker = docker_create(watch->loop, socket, ENGINE_MS, &unused);
    if (!watch->docker)
        return false;
    docker_look_end(&watch->look);
    text_fit(watch->image, sizeof watch->image, "%s", image);
    watch->look = (struct docker_look){.docker = watch->docker,
                                       .name = container,
                                       .with_image = true,
                                       .target = watch->image,
                                       .owner = watch,
                                       .done = done};
    docker_look(&watch->look);
    return true;
}

static int leave_loop(zloop_t *loop, int timer, void *owner)
{
    (void)loop, (void)timer, (void)owner;
    return -1;
}

static void on_awaited_image_seen(void *owner, bool ok, const char *text)
{
    on_image_seen(owner, ok, text);
    zloop_timer(((struct unchanged_watch *)owner)->loop, 1, 1, leave_loop, NULL);
}

struct unchanged_image unchanged_ask_engine(const struct settings *settings, const char *image)
{
    zloop_t *loop = zloop_new();
    assert(loop);
    struct unchanged_watch *watch = unchanged_create_watch(loop, settings);
    if (begin_look(watch, image, on_awaited_image_seen))
        zloop_start(loop);
    struct unchanged_image seen = {.is_known = watch->look.seen.image != NULL,
                                   .is_running = watch->is_match};
    memcpy(seen.id, watch->look.image, sizeof seen.id);
    memcpy(seen.running_id, watch->look.seen.node.image, sizeof seen.running_id);
    memcpy(seen.program, watch->look.seen.node.program, sizeof seen.program);
    unchanged_destroy_watch(&watch);
    zloop_destroy(&loop);
    return seen;
}

/* --- the watch --- */

/* Returns whether it is time to look at what runs, and forgets the result if something else is
 * prepared. */
static bool begin_round(struct unchanged_watch *watch, uint64_t prepared)
{
    if (prepared == watch->prepared && zclock_mono() - watch->looked_ms < LOOK_MS)
        return false;
    if (prepared != watch->prepared) {
        docker_look_end(&watch->look);
        watch->is_match = false;
        watch->running = 0;
        watch->image_id[0] = '\0';
    }
    watch->prepared = prepared;
    watch->looked_ms = zclock_mono();
    return prepared != 0;
}

struct comparison {
    struct cosmovisor tree;
    char binary[COSMOVISOR_PATH_MAX];
    uint64_t prepared, running; /* fingerprints, so that a changed file is a new question */
};

static void compare_binary(const void *question, void *is_match)
{
    const struct comparison *comparison = question;
    *(bool *)is_match = unchanged_matches_binary(&comparison->tree, comparison->binary);
}

/* Compares the files next to the loop. If that is late, the next round gets the result. */
static void ask_for_comparison(struct unchanged_watch *watch, const struct cosmovisor *tree,
                               const char *binary, uint64_t running)
{
    struct comparison asked;
    memset(&asked, 0, sizeof asked);
    text_fit(asked.tree.home, sizeof asked.tree.home, "%s", tree->home);
    text_fit(asked.tree.name, sizeof asked.tree.name, "%s", tree->name);
    asked.tree.recase = tree->recase;
    text_fit(asked.binary, sizeof asked.binary, "%s", binary);
    asked.prepared = watch->prepared;
    asked.running = running;
    const struct aside_job job = {compare_binary,         &asked, sizeof asked, &watch->is_match,
                                  sizeof watch->is_match, true};
    if (aside_ask(job).is_known)
        watch->running = running;
}

void unchanged_poll_binary(struct unchanged_watch *watch, const struct cosmovisor *tree,
                           const char *name)
{
    char binary[COSMOVISOR_PATH_MAX], current[COSMOVISOR_PATH_MAX] = "", executable[PROC_PATH_MAX];
    bool is_prepared = tree && *name && cosmovisor_binary(tree, name, binary, NULL) &&
                       !cosmovisor_is_current(tree, name);
    if (!begin_round(watch, is_prepared ? disk_fingerprint_file(binary) : 0))
        return;
    (void)!cosmovisor_binary(tree, NULL, current, NULL);
    uint64_t running = disk_fingerprint_file(current) +
                       disk_fingerprint_file(name_running_executable(tree, executable));
    if (running != watch->running)
        ask_for_comparison(watch, tree, binary, running);
}

void unchanged_poll_image(struct unchanged_watch *watch, const char *image)
{
    if (begin_round(watch, text_hash(image)))
        (void)begin_look(watch, image, on_image_seen);
}

const char *unchanged_get_image_id(const struct unchanged_watch *watch)
{
    return watch ? watch->image_id : "";
}

bool unchanged_has_match(const struct unchanged_watch *watch)
{
    return watch && watch->is_match;
}

struct unchanged_watch *unchanged_create_watch(zloop_t *loop, const struct settings *settings)
{
    struct unchanged_watch *watch = calloc(1, sizeof *watch);
    assert(watch);
    watch->loop = loop;
    watch->settings = settings;
    return watch;
}

void unchanged_destroy_watch(struct unchanged_watch **watch)
{
    if (!*watch)
        return;
    docker_look_end(&(*watch)->look);
    docker_destroy(&(*watch)->docker);
    free(*watch);
    *watch = NULL;
}
