#include "node/docker/pair.h"

#include <assert.h>
#include <string.h>

#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/base/launch.h"
#include "node/base/node_options.h"
#include "node/docker/body.h"
#include "node/docker/start_command.h"

#define OFF "no"
#define SHARED "container:"
#define WORDS_MAX 1024 /* of a command or an environment */

/* --- reading --- */

static bool read_health(const struct field *state, enum docker_health *health)
{
    static const char *const words[] = {
        [DOCKER_NO_CHECK] = "none",
        [DOCKER_CHECKING] = "starting",
        [DOCKER_HEALTHY] = "healthy",
        [DOCKER_UNHEALTHY] = "unhealthy",
    };
    struct field at;
    char word[16];
    *health = DOCKER_NO_CHECK;
    if (!field_has(state, "Health") || json_is_null(json_object_get(state->value, "Health")))
        return true;
    if (!field_in(state, "Health", &at) || !field_text_cut(&at, "Status", word, sizeof word))
        return false;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (strcmp(word, words[i]) == 0)
            *health = (enum docker_health)i;
    return true;
}

static bool read_state(const struct field *top, struct docker_container *out)
{
    struct field state;
    bool running;
    if (!field_in(top, "State", &state) || !field_bool(&state, "Running", &running) ||
        !field_bool(&state, "Paused", &out->paused) ||
        !field_bool(&state, "Restarting", &out->restarting) ||
        !field_int32(&state, "ExitCode", INT32_MIN, &out->exit_code) ||
        !field_text_cut(&state, "Error", out->error, sizeof out->error) ||
        !field_text(&state, "StartedAt", out->started_at, sizeof out->started_at) ||
        !read_health(&state, &out->health))
        return false;
    if (field_has(&state, "Pid") && !field_int32(&state, "Pid", 0, &out->pid))
        return false;
    out->running = running || out->paused || out->restarting;
    return true;
}

static bool read_restart(const struct field *host, char *out, size_t room)
{
    struct field policy;
    char name[20];
    int32_t retries;
    if (!field_in(host, "RestartPolicy", &policy) ||
        !field_text(&policy, "Name", name, sizeof name) ||
        !field_int32(&policy, "MaximumRetryCount", 0, &retries))
        return false;
    if (strcmp(name, "on-failure") == 0)
        (void)snprintf(out, room, "%s:%d", name, (int)retries);
    else
        (void)snprintf(out, room, "%s", name[0] == '\0' ? OFF : name);
    return true;
}

static bool is_data(const json_t *mount)
{
    const char *type = in_text(mount, "Type");
    return strcmp(type, "volume") == 0 || strcmp(type, "bind") == 0;
}

/* Returns the value of --home among the container's arguments, or "". */
static const char *find_home_argument(const json_t *container)
{
    const json_t *args = json_object_get(container, "Args");
    const char *home = "";
    for (size_t i = 0; i < json_array_size(args); i++)
        if (strcmp(in_list(args, i), "--home") == 0)
            home = in_list(args, i + 1);
        else if (strncmp(in_list(args, i), "--home=", strlen("--home=")) == 0)
            home = in_list(args, i) + strlen("--home=");
    return home;
}

static bool read_host(const struct field *top, struct docker_container *out)
{
    struct field host;
    size_t index;
    json_t *at;
    if (!field_in(top, "HostConfig", &host) || !field_bool(&host, "AutoRemove", &out->auto_remove))
        return false;
    json_array_foreach(json_object_get(top->value, "Mounts"), index, at)
    {
        out->has_data |= is_data(at);
        if (index >= DOCKER_MOUNTS_MAX)
            continue;
        struct docker_mount *mount = &out->mounts[index];
        snprintf(mount->inside, sizeof mount->inside, "%s", in_text(at, "Destination"));
        snprintf(mount->outside, sizeof mount->outside, "%s", in_text(at, "Source"));
    }
    const json_t *mounts = json_object_get(top->value, "Mounts");
    const char *home = find_home_argument(top->value);
    out->has_all_mounts = json_is_array(mounts) && json_array_size(mounts) <= DOCKER_MOUNTS_MAX;
    if (*home == '/' && strlen(home) < sizeof out->mounts->inside)
        (void)snprintf(out->home, sizeof out->home, "%s", home);
    return read_restart(&host, out->restart, sizeof out->restart);
}

/* One that is not there is "". */
static bool read_label(const struct field *labels, const char *name, char *out, size_t room)
{
    out[0] = '\0';
    return !field_has(labels, name) || field_text(labels, name, out, room);
}

static bool read_config(const struct field *top, struct docker_container *out)
{
    struct field config, labels;
    if (!field_in(top, "Config", &config) ||
        !field_text(&config, "Image", out->image_name, sizeof out->image_name))
        return false;
    out->stop_s = json_integer_value(json_object_get(config.value, "StopTimeout"));
    if (!json_is_object(json_object_get(config.value, "Labels")))
        return true;
    if (!field_in(&config, "Labels", &labels))
        return false;
    out->swarm = field_has(&labels, "com.docker.swarm.service.name");
    out->compose = field_has(&labels, "com.docker.compose.project");
    return read_label(&labels, DOCKER_LABEL_HASH, out->hash, sizeof out->hash) &&
           read_label(&labels, DOCKER_LABEL_REPLACES, out->replaces, sizeof out->replaces) &&
           read_label(&labels, DOCKER_LABEL_RESTART, out->replaced_restart,
                      sizeof out->replaced_restart);
}

/* ["/sekaid", "start", "--home", ...]: the last word before `start` that is no option or its value */
static void read_program(const json_t *top, struct docker_container *out)
{
    const json_t *args = json_object_get(top, "Args");
    const char *word = in_text(top, "Path"), *before = "";
    size_t at = 0;
    for (; at < json_array_size(args) && strcmp(in_list(args, at), "start") != 0; at++) {
        bool is_value = strcmp(before, "--home") == 0 || strncmp(before, "--log", 5) == 0;
        if (*in_list(args, at) != '-' && (!is_value || strchr(before, '=') != NULL))
            word = in_list(args, at);
        before = in_list(args, at);
    }
    if (start_command_is_scaller(word))
        word = SCALLER_NODE_BINARY;
    if (at < json_array_size(args) && strlen(word) < sizeof out->program)
        (void)snprintf(out->program, sizeof out->program, "%s", word);
}

/* Points `words` at the texts of a list, and ends them with NULL. */
static void borrow_words(const json_t *list, char *words[WORDS_MAX + 1])
{
    size_t count = 0;
    for (; count < json_array_size(list) && count < WORDS_MAX; count++)
        words[count] = (char *)in_list(list, count);
    words[count] = NULL;
}

/* Reads the flag, or else the variable that is named after out->program. */
static void read_skipped_heights(const json_t *top, struct docker_container *out)
{
    char *args[WORDS_MAX + 1], *environment[WORDS_MAX + 1], heights[NODE_CONFIG_VALUE_MAX];
    borrow_words(json_object_get(top, "Args"), args);
    borrow_words(json_object_get(json_object_get(top, "Config"), "Env"), environment);
    if (node_options_find_in_command(launch_base_name(out->program), args, environment,
                                     "unsafe-skip-upgrades", heights))
        (void)snprintf(out->skips, sizeof out->skips, "%.199s", heights);
}

static void read_arguments(const json_t *top, struct docker_container *out)
{
    const json_t *args = json_object_get(top, "Args");
    size_t used = 0;
    for (size_t i = 0; i < json_array_size(args) && used < sizeof out->arguments; i++)
        used += (size_t)snprintf(out->arguments + used, sizeof out->arguments - used, "%s\n",
                                 in_list(args, i));
}

static void read_user(const json_t *top, struct docker_container *out)
{
    const char *user = in_text(json_object_get(top, "Config"), "User");
    if (strlen(user) < sizeof out->user)
        (void)snprintf(out->user, sizeof out->user, "%s", user);
}

/* An id becomes part of paths and of the kept line. */
static bool read_id(const struct field *top, const char *name, const char *prefix, char *out)
{
    size_t length = strlen(prefix);
    if (!field_text(top, name, out, DOCKER_ID_MAX))
        return false;
    if (strncmp(out, prefix, length) != 0 || out[length] == '\0' ||
        out[length + strspn(out + length, "0123456789abcdef")] != '\0')
        return field_wrong(top, "%s is not an id", name);
    return true;
}

bool docker_container_read(const json_t *body, struct docker_container *out, struct fault *fault)
{
    struct field top = field_top(body, "container", fault);
    *out = (struct docker_container){.exists = true};
    read_program(body, out);
    read_skipped_heights(body, out);
    read_arguments(body, out);
    read_user(body, out);
    return read_id(&top, "Id", "", out->id) && read_id(&top, "Image", "sha256:", out->image) &&
           field_int32(&top, "RestartCount", 0, &out->restarts) && read_state(&top, out) &&
           read_host(&top, out) && read_config(&top, out);
}

bool docker_container_has_run(const struct docker_container *container)
{
    return strncmp(container->started_at, "0001-", strlen("0001-")) != 0;
}

/* --- deciding --- */

static const struct docker_next done = {.action = PAIR_DONE}, failed = {.action = PAIR_FAILED};

static struct docker_next node(enum docker_action action)
{
    return (struct docker_next){.action = action};
}

static struct docker_next previous(enum docker_action action)
{
    return (struct docker_next){.action = action, .previous = true};
}

static struct docker_next restart(bool of_previous, const char *policy)
{
    return (struct docker_next){.action = PAIR_RESTART, .previous = of_previous, .restart = policy};
}

static bool is_off(const struct docker_container *container)
{
    return strcmp(container->restart, OFF) == 0;
}

static bool is(const struct docker_container *container, const char *id)
{
    return container->exists && id[0] != '\0' && strcmp(container->id, id) == 0;
}

bool docker_check(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *node_now = &seen->node;
    if (!node_now->exists && !seen->previous.exists)
        return fault_set(
            fault,
            "there is no container \"%s\": create it, or set docker.container to the name "
            "of the node's container (docker ps -a)",
            seen->name);
    if (node_now->auto_remove)
        return fault_set(fault,
                         "the container %s is removed when it is stopped (--rm): create it again "
                         "without --rm",
                         seen->name);
    if (node_now->swarm)
        return fault_set(
            fault,
            "the container %s belongs to a swarm's service, which would replace it: use "
            "runtime.driver = command with docker service",
            seen->name);
    return true;
}

bool docker_check_inside(const struct docker_seen *seen, struct fault *fault)
{
    return !seen->lost ||
           fault_set(
               fault,
               "the container %s does not start the node by itself, and no command is known that "
               "only starts it: set docker.start to one that works there, such as /scaller start",
               seen->name);
}

/* With its container a node is killed, so it is told before; one that does not listen is killed all the same. */
static struct docker_next stop_node(const struct docker_seen *seen)
{
    if (!seen->inside || seen->process == DOCKER_NO_PROCESS || (seen->ended && seen->late))
        return node(PAIR_STOP);
    return node(seen->ended ? PAIR_WAIT : PAIR_END);
}

static bool shares_network(const json_t *container, const char *id)
{
    const char *mode = in_text(json_object_get(container, "HostConfig"), "NetworkMode");
    return id[0] != '\0' && strncmp(mode, SHARED, strlen(SHARED)) == 0 &&
           strcmp(mode + strlen(SHARED), id) == 0;
}

bool docker_is_alone(const json_t *list, const struct docker_seen *seen, struct fault *fault)
{
    char names[FAULT_MAX / 2] = "";
    size_t index, size = 0;
    json_t *at;
    json_array_foreach(list, index, at)
    {
        const char *name = in_list(json_object_get(at, "Names"), 0);
        if (shares_network(at, seen->node.id) && size + 80 < sizeof names)
            size += (size_t)snprintf(names + size, sizeof names - size, "%s%.70s",
                                     size == 0 ? "" : ", ", name + (*name == '/'));
    }
    return size == 0 ||
           fault_set(
               fault,
               "the network of %s is shared by %s, which would have none after the turn: give "
               "them a network of their own (network_mode), or remove them before",
               seen->name, names);
}

static struct docker_next next_stop(const struct docker_seen *seen, struct fault *fault)
{
    if (!docker_check(seen, fault) || (seen->node.running && !docker_check_inside(seen, fault)))
        return failed;
    if (seen->node.running)
        return stop_node(seen);
    if (seen->previous.running)
        return previous(PAIR_STOP);
    (void)fault_set(fault, "the container %s is stopped", seen->name);
    return done;
}

/* Which container the turn replaces. Without a note it is what the node's label says, as long as the node never ran: then
 * it was made in this turn. */
static const char *replaced(const struct docker_seen *seen)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    if (is(now, seen->replaced) || is(before, seen->replaced))
        return seen->replaced;
    if (!now->exists)
        return before->id;
    if (seen->replaced[0] != '\0' && strcmp(now->replaces, seen->replaced) == 0)
        return seen->replaced; /* which is gone */
    if (is(before, now->replaces) && !docker_container_has_run(now))
        return before->id;
    return now->id;
}

static struct docker_next clear(bool of_previous, const struct docker_seen *seen)
{
    enum docker_action action = seen->stuck ? PAIR_ASIDE : PAIR_REMOVE;
    return of_previous ? previous(action) : node(action);
}

/* The previous container must not start by itself. */
static struct docker_next calm(const struct docker_seen *seen, struct fault *fault)
{
    if (!seen->fixed)
        return restart(true, OFF);
    if (seen->previous.has_data)
        return previous(PAIR_REMOVE);
    (void)fault_set(
        fault,
        "this Engine cannot switch off the restarts of the container %s" DOCKER_PREVIOUS
        " (podman before 5.1), and it has neither a volume nor a directory of the host: "
        "create it again without --restart",
        seen->name);
    return failed;
}

/* The node is the old one. The image is there before anything is removed. */
static struct docker_next next_away(const struct docker_seen *seen)
{
    if (seen->image != NULL && seen->image[0] == '\0')
        return node(PAIR_PULL);
    if (seen->previous.running)
        return previous(PAIR_STOP);
    if (seen->previous.exists)
        return clear(true, seen);
    return node(PAIR_RENAME);
}

/* Removes a new node, and gives the previous one its restart policy back: that one returns, or is the model for the next. The new one
 * must not run, nor come back by itself, before the old one may. */
static struct docker_next next_undo(const struct docker_seen *seen)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    const char *policy = now->replaced_restart;
    if (now->running)
        return stop_node(seen);
    if (!is_off(now) && !seen->fixed)
        return restart(false, OFF);
    if (policy[0] != '\0' && strcmp(before->restart, policy) != 0 && !seen->fixed)
        return restart(true, policy);
    return clear(false, seen);
}

/* Returns a clause with what the operator must do so that `docker compose up` leaves the new container alone, or "". */
static struct fault advise_on_compose(const struct docker_seen *seen)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    bool has_new_hash = strcmp(now->hash, before->hash) != 0;
    struct fault advice = {""};
    if (!now->compose || strcmp(now->image_name, before->image_name) == 0)
        return advice;
    if (!seen->has_image_hook)
        (void)fault_set(&advice, "; set `image: %s` in Docker Compose's file%s", now->image_name,
                        has_new_hash ? "" : ", and use `up --no-recreate`");
    else if (!has_new_hash)
        (void)fault_set(&advice, "; use `docker compose up --no-recreate`");
    return advice;
}

/* The node is there, or not, and the previous one is what it replaces. */
static struct docker_next next_create(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    /* Without a target, a container that has run keeps its image: it is on trial, and has had the data. */
    bool has_run = now->exists && docker_container_has_run(now);
    const char *wanted = before->exists && !has_run ? before->image : now->image;
    if (seen->image != NULL)
        wanted = seen->image;
    if (wanted[0] == '\0')
        return node(PAIR_PULL);
    if (!now->exists)
        return node(PAIR_CREATE);
    if (strcmp(now->image, wanted) !=
        0) /* the target was changed; the last container is the model for the next */
        return before->exists ? next_undo(seen) : node(PAIR_RENAME);
    if (seen->networks_missing)
        return node(PAIR_CONNECT);
    if (before->exists && !is_off(before))
        return calm(seen, fault);
    (void)fault_set(fault, "the container %s was created again from %s; the old one %s%s%s%s",
                    seen->name, now->image_name, before->exists ? "is " : "was removed",
                    before->exists ? seen->name : "", before->exists ? DOCKER_PREVIOUS : "",
                    advise_on_compose(seen).text);
    return done;
}

static struct docker_next next_reinit(const struct docker_seen *seen, struct fault *fault)
{
    const char *old = replaced(seen);
    if (!docker_check(seen, fault))
        return failed;
    if (seen->node.running)
        return stop_node(seen);
    if (seen->previous.running)
        return previous(PAIR_STOP);
    if (strcmp(old, seen->replaced) != 0)
        return is(&seen->node, old) ? node(PAIR_NOTE) : previous(PAIR_NOTE);
    return is(&seen->node, old) ? next_away(seen) : next_create(seen, fault);
}

/* --- start --- */

static struct docker_next fail_start(const struct docker_seen *seen, const char *what,
                                     struct fault *fault)
{
    (void)fault_set(fault, "the container %s %s (exit status %d)%s%s; see docker logs %s",
                    seen->name, what, (int)seen->node.exit_code,
                    seen->node.error[0] == '\0' ? "" : ": ", seen->node.error, seen->name);
    return failed;
}

/* The container runs, and the node in it does not. */
static struct docker_next next_inside(const struct docker_seen *seen, struct fault *fault)
{
    if (seen->begun && seen->late) {
        (void)fault_set(fault,
                        "the node does not stay in the container %s: see its log, and docker.start",
                        seen->name);
        return failed;
    }
    return node(seen->begun || seen->process == DOCKER_PROCESS_BEGINS ? PAIR_WAIT : PAIR_BEGIN);
}

static struct docker_next next_up(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *now = &seen->node;
    if (seen->inside && seen->process != DOCKER_PROCESS_RUNS)
        return next_inside(seen, fault);
    if (now->health == DOCKER_UNHEALTHY) {
        (void)fault_set(fault,
                        "the container %s is running, and its health check reports unhealthy; see "
                        "docker inspect %s and docker logs %s",
                        seen->name, seen->name, seen->name);
        return failed;
    }
    if (now->health == DOCKER_CHECKING || (now->health == DOCKER_NO_CHECK && !seen->settled))
        return node(PAIR_WAIT);
    if (seen->previous.exists && seen->previous.compose && !seen->stuck)
        return previous(PAIR_REMOVE);
    (void)fault_set(fault, "the container %s runs%s%s", seen->name,
                    now->health == DOCKER_HEALTHY ? " and is healthy" : "",
                    seen->inside ? ", and the node in it"
                    : seen->lost ? "; start the node in it, or set docker.start to the command"
                                 : "");
    return done;
}

static struct docker_next next_start(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    if (!docker_check(seen, fault))
        return failed;
    if (!now->exists) {
        (void)fault_set(
            fault,
            "there is no container %s, but its predecessor: docker rename %s" DOCKER_PREVIOUS " %s",
            seen->name, seen->name, seen->name);
        return failed;
    }
    if (before->running)
        return previous(PAIR_STOP);
    if (before->exists && !is_off(before))
        return calm(seen, fault);
    if (now->paused)
        return node(PAIR_UNPAUSE);
    if (now->restarting)
        return fail_start(seen, "ends again and again", fault);
    if (now->running)
        return next_up(seen, fault);
    if (seen->started)
        return fail_start(seen, "ended as soon as it was started", fault);
    return node(PAIR_START);
}

/* --- restore --- */

/* The old one is back. It counts as up without its health check, which may take as long as it likes: there is nothing
 * left to go back to. */
static struct docker_next next_back(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *now = &seen->node;
    if (!now->running || now->paused || now->restarting || seen->previous.running)
        return next_start(seen, fault);
    if (seen->inside && seen->process != DOCKER_PROCESS_RUNS)
        return next_inside(seen, fault);
    if (!seen->settled)
        return node(PAIR_WAIT);
    if (seen->previous.exists && seen->previous.compose && !seen->stuck)
        return previous(PAIR_REMOVE);
    (void)fault_set(fault, "the container %s is the one from before the turn, and runs",
                    seen->name);
    return done;
}

/* The replaced container is gone, as after each start with Docker Compose: one like it is created from the new one and the old image. */
static struct docker_next next_again(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    if (now->exists && strcmp(now->image, seen->image) == 0)
        return seen->networks_missing ? node(PAIR_CONNECT) : next_back(seen, fault);
    if (seen->image[0] == '\0') {
        (void)fault_set(fault,
                        "the previous container is gone, and so is its image: docker pull it, and "
                        "create the container %s from it",
                        seen->name);
        return failed;
    }
    if (now->running)
        return stop_node(seen);
    if (!now->exists)
        return node(PAIR_CREATE);
    return before->exists ? clear(true, seen) : node(PAIR_RENAME);
}

/* Returns whether no container has the previous version: the replaced one is gone, or was itself on trial. */
static bool needs_new_container(const struct docker_seen *seen)
{
    const struct docker_container *old =
        is(&seen->node, seen->replaced) ? &seen->node : &seen->previous;
    if (seen->replaced[0] == '\0' || seen->image == NULL)
        return false;
    return !is(old, seen->replaced) ||
           (seen->image[0] != '\0' && strcmp(old->image, seen->image) != 0);
}

static struct docker_next next_restore(const struct docker_seen *seen, struct fault *fault)
{
    const struct docker_container *now = &seen->node, *before = &seen->previous;
    if (!docker_check(seen, fault))
        return failed;
    if (before->running)
        return previous(PAIR_STOP);
    if (needs_new_container(seen))
        return next_again(seen, fault);
    if (now->exists && is(before, replaced(seen)))
        return next_undo(seen);
    return now->exists ? next_back(seen, fault) : node(PAIR_RENAME_BACK);
}

struct docker_next docker_next(enum coord_step_kind step, const struct docker_seen *seen,
                               struct fault *fault)
{
    switch (step) {
    case STEP_STOP:
        return next_stop(seen, fault);
    case STEP_REINIT:
        return next_reinit(seen, fault);
    case STEP_START:
        return next_start(seen, fault);
    case STEP_RESTORE:
        return next_restore(seen, fault);
    case STEP_NONE:
        break;
    }
    assert(false);
    return failed;
}
