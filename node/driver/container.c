#include "node/driver/container.h"

#include <assert.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <limits.h>
#include <sys/stat.h>

#include "node/docker/look.h"
#include "node/docker/query.h"
#include "node/base/disk.h"
#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/rights.h"
#include "node/base/wake.h"
#include "node/home/places.h"
#include "node/driver/binary_command.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define STOP_MAX_S 3600
#define STATUS_KILLED (128 + SIGKILL)
#define ANSWER_MS 10000
#define ENTRY_POINT_S 60 /* in which an entry point can still copy files */

bool container_check_name(const struct settings *settings, struct fault *fault)
{
    const char *name = settings_text(settings, SETTING_DOCKER_CONTAINER);
    if (name == NULL)
        return fault_set(fault,
                         "docker.container is not set: expected the name of the node's container");
    return docker_name_is_valid(name) ||
           fault_set(fault,
                     "docker.container: \"%.60s\" is not the name of a container; expected 2 to "
                     "%d letters, digits, '_', '.' and '-'",
                     name, DOCKER_NAME_MAX - (int)sizeof DOCKER_PREVIOUS);
}

/* Sets container->installed to the container's image as NAME@ID. It uses the name alone if that has
 * a digest, and the id alone if runtime_target_is_valid() refuses the text. */
static void record_installed_image(struct container *container, const struct docker_container *seen)
{
    char text[DOCKER_IMAGE_MAX + DOCKER_ID_MAX];
    bool has_digest = strchr(seen->image_name, '@') != NULL ||
                      strncmp(seen->image_name, "sha256:", strlen("sha256:")) == 0;
    (void)snprintf(text, sizeof text, "%s%s%s", seen->image_name, has_digest ? "" : "@",
                   has_digest ? "" : seen->image);
    if (!runtime_target_is_valid(text))
        (void)snprintf(text, sizeof text, "%s", seen->image);
    (void)snprintf(container->installed, sizeof container->installed, "%.*s",
                   RUNTIME_TARGET_MAX - 1, text);
}

/* Writes one sentence about the container's state to container->text. */
static void describe_state(struct container *container, const char *name,
                           const struct docker_container *seen)
{
    static const char *const checks[] = {
        [DOCKER_NO_CHECK] = "runs",
        [DOCKER_CHECKING] = "runs, and its health is being checked",
        [DOCKER_HEALTHY] = "runs and is healthy",
        [DOCKER_UNHEALTHY] = "is running, and its health check reports unhealthy",
    };
    char *text = container->text;
    size_t room = sizeof container->text;
    if (seen->restarting)
        (void)snprintf(text, room,
                       "the container %s ended with status %" PRId32
                       " and is about to be restarted",
                       name, seen->exit_code);
    else if (seen->paused)
        (void)snprintf(text, room, "the container %s is paused", name);
    else if (seen->running)
        (void)snprintf(text, room, "the container %s %s", name, checks[seen->health]);
    else
        (void)snprintf(text, room, "the container %s is stopped; its exit status is %" PRId32, name,
                       seen->exit_code);
}

/* Returns whether the container has exited without being told to stop. Status 0 counts too, because
 * it can hide a failure, as in `sekaid start | tee log`. */
static bool has_exited(const struct docker_container *seen)
{
    bool ran = docker_container_has_run(seen);
    bool was_stopped =
        seen->stopped || seen->exit_code == 128 + SIGINT || seen->exit_code == 128 + SIGTERM;
    return ran && !seen->running && !was_stopped;
}

bool container_update(struct container *container, const char *name,
                      const struct docker_container *seen, bool ignores_check,
                      char fall[RUNTIME_TEXT_MAX])
{
    container->has_exited = seen->exists && (has_exited(seen) || seen->restarting);
    if (!seen->exists) {
        container->health = RUNTIME_DOWN;
        container->falls = (struct exit_count){.known = false};
        (void)snprintf(container->text, sizeof container->text, "there is no container %s", name);
        return false;
    }
    if (container->seen.exists && strcmp(container->seen.id, seen->id) != 0)
        container->falls = (struct exit_count){.known = false};
    record_installed_image(container, seen);
    container->seen = *seen;
    node_options_set_container_flag("unsafe-skip-upgrades", seen->skips);
    node_options_set_container_arguments(seen->arguments);
    bool checked = seen->health != DOCKER_CHECKING || ignores_check;
    bool up = seen->running && !seen->restarting;
    if (seen->restarting || (seen->running && !checked))
        container->health = RUNTIME_STARTING;
    else if (seen->running && !seen->paused)
        container->health = RUNTIME_UP;
    else
        container->health = RUNTIME_DOWN;
    describe_state(container, name, seen);
    if (up)
        (void)snprintf(fall, RUNTIME_TEXT_MAX,
                       "the container %s has exited, and was restarted: %" PRId32 " times so far",
                       name, seen->restarts);
    else
        memcpy(fall, container->text, sizeof container->text);
    return exit_count_update(&container->falls, seen->restarts, has_exited(seen), seen->restarting);
}

int64_t container_find_grace_ms(const struct settings *settings,
                                const struct docker_container *seen)
{
    int64_t set_ms = settings_ms(settings, SETTING_DOCKER_GRACE);
    int64_t own_ms =
        1000 * (seen->stop_s < 0 || seen->stop_s > STOP_MAX_S ? STOP_MAX_S : seen->stop_s);
    return settings_is_default(settings, SETTING_DOCKER_GRACE) && own_ms > set_ms ? own_ms : set_ms;
}

void container_report_kill(struct runtime *runtime, const struct docker_seen *seen,
                           int64_t grace_ms)
{
    /* A container that only waits is always killed, after its node has had its time. */
    if (!seen->node.running && (seen->inside ? seen->late : seen->node.exit_code == STATUS_KILLED))
        runtime_note(runtime,
                     "the node has not exited within %" PRId64
                     "s, and was killed, which can damage its databases: raise docker.grace",
                     grace_ms / 1000);
}

void container_name_image(const struct settings *settings, const char *version,
                          char image[DOCKER_IMAGE_MAX])
{
    if (strncmp(version, "sha256:", strlen("sha256:")) == 0)
        (void)snprintf(image, DOCKER_IMAGE_MAX, "%s", version);
    else
        binary_command_name_upgrade_image(settings, version, image, DOCKER_IMAGE_MAX);
}

static void on_inside_inspected(void *loop, bool ok, const char *text)
{
    (void)ok, (void)text;
    zloop_timer(loop, 1, 1, loop_end, NULL);
}

/* Fills `inside` with what the agent has saved and what runs in the container now, and saves
 * nothing. `start` is a configured command to check, or NULL. The caller clears `inside`. */
static void inspect_inside_now(const struct settings *settings, const char *socket,
                               const char *agent_dir, char *const start[],
                               struct docker_inside *inside)
{
    const char *name = settings_text(settings, SETTING_DOCKER_CONTAINER);
    struct fault unused;
    *inside = (struct docker_inside){
        .name = name ? name : "", .folder = agent_dir, .done = on_inside_inspected};
    if (inside->folder) {
        RIGHTS_OF_AGENT(inside->folder);
        docker_inside_load_command(inside, NULL);
    }
    inside->folder = NULL;
    if (start)
        docker_inside_load_command(inside, start);
    RIGHTS_AS(0);
    zloop_t *loop = inside->owner = zloop_new();
    assert(loop);
    json_t *container = docker_query_container(socket, inside->name);
    inside->docker = container ? docker_create(loop, socket, ANSWER_MS, &unused) : NULL;
    if (inside->docker) {
        docker_inside_inspect(inside, container);
        zloop_start(loop);
        docker_cancel(&inside->call);
    }
    json_decref(container);
    docker_destroy(&inside->docker);
    zloop_destroy(&loop);
}

bool container_find_program(const struct settings *settings, char *program, size_t room,
                            struct fault *fault)
{
    struct docker_inside inside;
    if (settings_given(settings, SETTING_DOCKER_PROGRAM))
        snprintf(program, room, "%s", settings_text(settings, SETTING_DOCKER_PROGRAM));
    if (*program)
        return true;
    inspect_inside_now(settings, settings_text(settings, SETTING_DOCKER_SOCKET),
                       settings_find_agent_dir(settings), NULL, &inside);
    snprintf(program, room, "%s", inside.program);
    docker_inside_clear(&inside);
    return *program || fault_set(fault, BINARY_COMMAND_NO_PROGRAM, inside.name);
}

bool container_check_start(const struct settings *settings, const char *socket,
                           const char *agent_dir, struct fault *fault)
{
    struct docker_inside inside;
    const char *start = settings_text(settings, SETTING_DOCKER_START);
    if (!runtime_driver(settings)->takes_image)
        return true;
    char **words = start ? settings_words(start, NULL) : NULL;
    inspect_inside_now(settings, socket, agent_dir, words, &inside);
    free(words);
    const struct docker_seen seen = {.name = inside.name,
                                     .lost = docker_inside_lacks_command(&inside)};
    docker_inside_clear(&inside);
    return docker_check_inside(&seen, fault);
}

bool container_check_can_rehearse(const struct settings *settings, struct fault *fault)
{
    RIGHTS_AS(0);
    json_t *about = docker_query_path(settings_text(settings, SETTING_DOCKER_SOCKET), "/info");
    const json_t *options = json_object_get(about, "SecurityOptions");
    const char *mode = NULL;
    for (size_t i = 0; i < json_array_size(options); i++) {
        if (strcmp(in_list(options, i), "name=rootless") == 0)
            mode = "is rootless";
        else if (strcmp(in_list(options, i), "name=userns") == 0 && !mode)
            mode = "uses userns-remap";
    }
    json_decref(about);
    return !mode || fault_set(fault,
                              "this container engine cannot rehearse: it %s, so its containers "
                              "cannot use the rehearsal's folder (DOCKER.md, Engines)",
                              mode);
}

bool container_run_version(const struct container *container, const struct docker_inside *inside,
                           const struct settings *settings, const char *version,
                           struct runtime_beside *beside, struct fault *fault)
{
    const char *program = settings_text(settings, SETTING_DOCKER_PROGRAM);
    char image[DOCKER_IMAGE_MAX];
    if (!program)
        program = *container->seen.program ? container->seen.program : inside->program;
    container_name_image(settings, version, image);
    const struct binary_image about = {settings_text(settings, SETTING_DOCKER_SOCKET),
                                       place_home(settings),
                                       inside->name,
                                       image,
                                       program,
                                       container->seen.user};
    return binary_command_run_image(beside, &about, fault);
}

/* Returns the mount that holds this path of the container, or NULL. The Engine lists mounts in no
 * order, and the longest path covers the others. */
static const struct docker_mount *find_covering_mount(const struct docker_container *seen,
                                                      const char *path)
{
    const struct docker_mount *best = NULL;
    for (const struct docker_mount *mount = seen->mounts; *mount->inside; mount++)
        if (place_is_within(path, mount->inside) &&
            (!best || strlen(mount->inside) > strlen(best->inside)))
            best = mount;
    return best;
}

/* Returns whether a mount might hold the node's data. Any one might if the home is not known. */
static bool has_mount_for_data(const struct docker_container *seen)
{
    char data[PATH_MAX];
    if (!seen->has_all_mounts)
        return true;
    text_fit(data, sizeof data, "%s%sdata", seen->home, text_ends_with(seen->home, "/") ? "" : "/");
    return *seen->home ? find_covering_mount(seen, data) != NULL : *seen->mounts->inside != '\0';
}

bool container_check_keeps_data(const struct container *container, const struct settings *settings,
                                struct fault *fault)
{
    const char *home = place_home(settings);
    char data[PATH_MAX];
    if (has_mount_for_data(&container->seen) ||
        (home && disk_allows(text_fit(data, sizeof data, "%s/data", home), F_OK)))
        return true;
    return fault_set(fault,
                     "the node's data are on no volume, so a new container would lack "
                     "them: stop %.100s in a maintenance, copy the home out with `docker cp`, and "
                     "mount it",
                     settings_text(settings, SETTING_DOCKER_CONTAINER));
}

struct volume_binary container_find_volume_binary(const struct container *container,
                                                  struct docker_inside *inside)
{
    const struct docker_container *seen = &container->seen;
    struct volume_binary found = {.fingerprint = 0};
    struct time_stamp started;
    struct stat about;
    char path[PATH_MAX];
    bool is_between_runs = seen->running && !docker_inside_runs(inside);
    uint64_t run = text_hash(seen->started_at) + text_hash(inside->program) + (uint64_t)inside->pid;
    const struct docker_mount *mount = find_covering_mount(seen, inside->program);
    if (!mount || !*mount->outside || /* a tmpfs has no path on the host */
        !field_parse_time(seen->started_at, strlen(seen->started_at), &started))
        return found;
    snprintf(path, sizeof path, "%s%s", mount->outside, inside->program + strlen(mount->inside));
    snprintf(found.path, sizeof found.path, "%.*s", (int)sizeof found.path - 1, path);
    if (lstat(path, &about) != 0 || !S_ISREG(about.st_mode))
        return found;
    bool is_copied =
        about.st_mtime >= started.seconds && about.st_mtime <= started.seconds + ENTRY_POINT_S;
    /* Until the node runs, its entry point may not have copied yet, so the last finding stays. */
    inside->is_binary_copied = is_copied || (is_between_runs && inside->is_binary_copied);
    found.is_lasting = !inside->is_binary_copied;
    found.fingerprint = is_between_runs ? 0 : disk_fingerprint_file(path);
    if (found.fingerprint == 0)
        return found;
    if (inside->seen_run != run) /* a file that is replaced later is not the one that runs */
        inside->seen_binary = found.fingerprint;
    inside->seen_run = run;
    found.fingerprint = inside->seen_binary;
    return found;
}
