/* The docker driver: the node is a container, taken through a turn over the Docker Engine's API.
 *
 * A step is a circle: look (docker/look.h), decide (docker/pair.h), do one thing, look again. A second, slower circle
 * watches the container for health() (docker/watch.h).
 *
 * The Engine keeps the node running between turns, by the container's restart policy. A container that the operator
 * stopped stays stopped: nothing is started outside of a step.
 */
#include <assert.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "node/docker/body.h"
#include "node/driver/binary_command.h"
#include "node/docker/compose_override.h"
#include "node/driver/compose_risk.h"
#include "node/driver/docker_state.h"
#include "node/home/places.h"
#include "node/runtime/runtime.h"
#include "node/runtime/start_obstacle.h"

#define ROUNDS_MAX 60 /* things to do in a step, waiting not counted */
#define CONFLICTS_MAX 30
#define AGAIN_MS 500        /* after a conflict: somebody else is at it */
#define WAIT_MS 1000        /* between looks at a container that starts */
#define SETTLE_MS 2000      /* a node without a health check is up when it has run this long */
#define STOP_SPARE_MS 30000 /* what the Engine may take beyond the grace */
#define CREATE_MS 180000    /* also to remove, to start */
#define EVENT_MS 50         /* from an event to a look: they come in groups */

static void look(void *driver);

/* --- what the node is --- */

/* Tells the runtime why the container has ended, if its log or its status shows that. */
static void tell_last_words(struct driver *d, const struct node_words *words, int32_t exit_code)
{
    struct runtime_exit exit = {.words = *words};
    if (exit_code == 128 + SIGKILL)
        exit.words = (struct node_words){.cause = ERROR_KILLED};
    exit.has_words = *exit.words.quote || exit.words.cause != ERROR_UNKNOWN;
    runtime_note_exit(d->runtime, &exit);
}

/* What a step sees itself is the step's to tell. */
static void note_node(struct driver *d, const struct docker_container *node)
{
    char text[RUNTIME_TEXT_MAX];
    bool fell = container_update(&d->node, d->name, node, d->upgrade, text) && d->job == NULL;
    if (d->job == NULL && d->node.has_exited)
        tell_last_words(d, &node->words, node->exit_code);
    if (fell)
        runtime_fell(d->runtime, "%s", text);
    if (!fell || d->node.health == RUNTIME_UP)
        runtime_changed(d->runtime, "%s", d->node.text);
}

/* Tells the runtime whether the node would stay down after a stop. */
static void report_start_obstacle(struct driver *d, bool lacks_command)
{
    struct fault why = {""};
    (void)!docker_check_inside(&(struct docker_seen){.name = d->name, .lost = lacks_command}, &why);
    runtime_set_start_obstacle(d->runtime, why.text);
}

/* --- the end of a step --- */

static void forget_job(struct driver *d)
{
    docker_cancel(&d->call);
    docker_cancel(&d->inside.call);
    docker_look_end(&d->look);
    docker_pull_end(&d->pull);
    recreate_end(&d->recreate);
    wake_stop(d->wake);
    d->job = NULL;
    docker_watch_now(&d->watch);
}

static void end_step(struct driver *d, bool ok, const char *text)
{
    forget_job(d);
    runtime_ended(d->runtime, ok, "%s", text);
}

/* --- doing one thing --- */

static const struct docker_container *which(const struct driver *d)
{
    return d->next.previous ? &d->look.seen.previous : &d->look.seen.node;
}

/* Somebody else is at the container, or it went away meanwhile: the next look tells. */
static bool is_passing(const struct driver *d, const struct docker_reply *reply)
{
    return reply->status == 409 || (reply->status == 404 && d->next.action != PAIR_CREATE &&
                                    d->next.action != PAIR_RESTART);
}

/* podman before 5.1 has no such call; and the way back must not end at what only tidies up. */
static bool can_do_without(struct driver *d, const struct docker_reply *reply)
{
    bool removes = d->next.action == PAIR_REMOVE && !d->look.seen.stuck;
    bool sets = d->next.action == PAIR_RESTART &&
                (reply->status == 404 || reply->status == 405 || d->job->step == STEP_RESTORE);
    d->look.seen.stuck |= removes;
    d->look.seen.fixed |= sets;
    return removes || sets;
}

static void on_done(void *owner, const struct docker_reply *reply)
{
    struct driver *d = owner;
    if (reply->ok) {
        look(d);
    } else if (is_passing(d, reply) && d->conflicts < CONFLICTS_MAX) {
        d->conflicts++;
        wake_set(d->wake, AGAIN_MS);
    } else if (can_do_without(d, reply)) {
        runtime_progress(d->runtime, -1, "%s", reply->text);
        look(d);
    } else {
        end_step(d, false, reply->text);
    }
}

/* Takes the body. */
__attribute__((format(printf, 5, 6))) static void act(struct driver *d, const char *method,
                                                      json_t *body, int64_t timeout_ms,
                                                      const char *format, ...)
{
    const struct docker_request request = {
        .method = method, .body = body, .timeout_ms = timeout_ms, .owner = d, .done = on_done};
    char path[DOCKER_PATH_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(path, sizeof path, format, arguments);
    va_end(arguments);
    docker_send(d->docker, &d->call, &request, "%s", path);
}

static void stop(struct driver *d)
{
    bool waits = d->look.seen.inside && !d->next.previous;
    int64_t grace_s = waits ? 1 : (d->inside.grace_ms + 999) / 1000;
    runtime_progress(d->runtime, -1, "stopping the container %s%s; it is killed after %" PRId64 "s",
                     d->name, d->next.previous ? DOCKER_PREVIOUS : "", grace_s);
    act(d, "POST", NULL, d->inside.grace_ms + STOP_SPARE_MS, "/containers/%s/stop?t=%" PRId64,
        which(d)->id, grace_s);
}

static void remove_one(struct driver *d)
{
    runtime_progress(d->runtime, -1, "removing the container %s%s; its volumes stay", d->name,
                     d->next.previous ? DOCKER_PREVIOUS : "");
    act(d, "DELETE", NULL, CREATE_MS, "/containers/%s", which(d)->id);
}

static void rename_one(struct driver *d, bool back)
{
    const struct docker_container *from = back ? &d->look.seen.previous : &d->look.seen.node;
    runtime_progress(d->runtime, -1, back ? "renaming %s" DOCKER_PREVIOUS " back" : "renaming %s",
                     d->name);
    act(d, "POST", NULL, 0, "/containers/%s/rename?name=%s%s", from->id, d->name,
        back ? "" : DOCKER_PREVIOUS);
}

static void put_aside(struct driver *d)
{
    runtime_progress(d->runtime, -1, "renaming the container %s", which(d)->id);
    act(d, "POST", NULL, 0, "/containers/%s/rename?name=%s.stagger-left-%.12s", which(d)->id,
        d->name, which(d)->id);
}

static void on_recreate_say(void *owner, const char *text)
{
    runtime_progress(((struct driver *)owner)->runtime, -1, "%s", text);
}

static void create_one(struct driver *d)
{
    const struct docker_container *old = &d->look.seen.previous;
    runtime_progress(d->runtime, -1, "creating the container %s from %s", d->name,
                     docker_look_image(&d->look));
    if (!old->has_data)
        runtime_progress(
            d->runtime, -1,
            "the container %s has neither a volume nor a directory of the host: what it "
            "wrote stays in %s" DOCKER_PREVIOUS,
            d->name, d->name);
    recreate(&d->recreate, &d->look);
}

static void connect_one(struct driver *d)
{
    char escaped[DOCKER_PATH_MAX - 64];
    const char *network = docker_body_network(d->look.previous, d->look.node);
    assert(network != NULL);
    if (!docker_escape(network, escaped, sizeof escaped)) {
        end_step(d, false, "the name of one of the container's networks is too long");
        return;
    }
    act(d, "POST", docker_body_connect(d->look.previous, network, d->look.seen.node.id), 0,
        "/networks/%s/connect", escaped);
}

static void on_pull_say(void *owner, int percent, const char *text)
{
    struct driver *d = owner;
    runtime_progress(d->runtime, percent, "%s", text);
}

static void on_told(void *owner, bool ok, const char *text)
{
    struct driver *d = owner;
    if (ok)
        look(d);
    else
        end_step(d, false, text);
}

static void on_words_read(void *owner, bool ok, const char *text)
{
    struct driver *d = owner;
    const struct docker_container *node = &d->look.seen.node;
    (void)ok;
    tell_last_words(d, &d->words.words, d->look.seen.started ? node->exit_code : 0);
    end_step(d, false, text);
}

static void pull_one(struct driver *d)
{
    char text[RUNTIME_TEXT_MAX];
    if (d->upgrade) {
        (void)snprintf(text, sizeof text, "the image %.200s is not on this host", d->look.target);
        end_step(d, false, text);
        return;
    }
    if (d->pulled) {
        end_step(d, false, "the image was fetched, and is not there");
        return;
    }
    d->pulled = true;
    runtime_progress(d->runtime, -1, "the image %s is not on this host: pulling it",
                     d->job->target);
    d->pull = (struct docker_pull){.docker = d->docker,
                                   .image = d->job->target,
                                   .owner = d,
                                   .say = on_pull_say,
                                   .done = on_told};
    docker_pull(&d->pull);
}

/* --- the circle --- */

static void note(struct driver *d)
{
    if (runtime_keep(d->runtime, which(d)->id))
        look(d);
    else
        end_step(d, false,
                 "which container is replaced cannot be noted: the journal cannot be "
                 "written; nothing was changed");
}

static void start(struct driver *d)
{
    runtime_progress(d->runtime, -1, "starting the container %s", d->name);
    d->look.seen.started = true;
    d->inside.process = DOCKER_NO_PROCESS;
    act(d, "POST", NULL, CREATE_MS, "/containers/%s/start", which(d)->id);
}

static void tell_inside(struct driver *d)
{
    bool begins = d->next.action == PAIR_BEGIN;
    runtime_progress(d->runtime, -1, "%s the node in the container %s",
                     begins ? "starting" : "ending", d->name);
    d->inside.done = on_told;
    if (begins)
        docker_inside_start_node(&d->inside);
    else
        docker_inside_stop_node(&d->inside);
}

static void carry_out(struct driver *d, const struct fault *fault)
{
    switch (d->next.action) {
    case PAIR_DONE:
        end_step(d, true, fault->text);
        return;
    case PAIR_FAILED:
        exit_reason_read(&d->words, d->look.seen.started ? d->look.seen.node.id : "", fault->text);
        return;
    case PAIR_WAIT:
        wake_set(d->wake, d->settle_ms < WAIT_MS ? d->settle_ms : WAIT_MS);
        return;
    case PAIR_STOP:
        stop(d);
        return;
    case PAIR_UNPAUSE:
        act(d, "POST", NULL, 0, "/containers/%s/unpause", which(d)->id);
        return;
    case PAIR_PULL:
        pull_one(d);
        return;
    case PAIR_NOTE:
        note(d);
        return;
    case PAIR_RENAME:
    case PAIR_RENAME_BACK:
        rename_one(d, d->next.action == PAIR_RENAME_BACK);
        return;
    case PAIR_REMOVE:
        remove_one(d);
        return;
    case PAIR_ASIDE:
        put_aside(d);
        return;
    case PAIR_CREATE:
        create_one(d);
        return;
    case PAIR_CONNECT:
        connect_one(d);
        return;
    case PAIR_RESTART:
        act(d, "POST", docker_body_restart(d->next.restart), 0, "/containers/%s/update",
            which(d)->id);
        return;
    case PAIR_START:
        start(d);
        return;
    case PAIR_END:
    case PAIR_BEGIN:
        tell_inside(d);
        return;
    }
}

/* The run that counts is that of the node: of its container, or of its process inside. */
static bool has_settled(struct driver *d)
{
    const struct docker_container *node = &d->look.seen.node;
    char since[sizeof d->running_since];
    (void)snprintf(since, sizeof since, "%.39s %" PRId64, node->started_at,
                   d->look.seen.inside ? d->inside.pid : 0);
    if (!node->running || strcmp(d->running_since, since) != 0) {
        memcpy(d->running_since, since, sizeof d->running_since);
        d->running_ms = zclock_mono();
        return false;
    }
    return zclock_mono() - d->running_ms >= d->settle_ms;
}

/* Each look of a step that changes the image is followed by this, so the last one leaves the image
 * that stays. A failure must not undo a good version. */
static void tell_compose_of_image(struct driver *d)
{
    struct fault fault;
    bool changes_image =
        d->look.with_image ? *d->look.target != '\0' : d->job->step == STEP_RESTORE;
    if (changes_image && !compose_override_pin_image(d->look.node, &fault))
        runtime_note(d->runtime, "docker compose up would bring an earlier image back: %s",
                     fault.text);
}

static void decide(struct driver *d)
{
    struct fault fault = {""};
    if (d->killing != NULL) {
        wake_set(d->wake, EVENT_MS);
        return;
    }
    d->look.seen.replaced = runtime_kept(d->runtime);
    if (d->upgrade) /* a node without blocks may be called unhealthy: they tell, not this */
        d->look.seen.node.health = DOCKER_NO_CHECK;
    d->look.seen.settled = has_settled(d);
    d->look.seen.has_image_hook = d->look.seen.node.compose && compose_has_image_hook(d->settings);
    tell_compose_of_image(d);
    d->next = docker_next(d->job->step, &d->look.seen, &fault);
    bool starts = d->next.action == PAIR_START || d->next.action == PAIR_BEGIN;
    if (d->next.action != PAIR_WAIT && d->rounds++ > ROUNDS_MAX)
        end_step(d, false, "the containers keep changing: is someone else working on them?");
    else if (starts && !runtime_confirm_start(d->runtime))
        forget_job(d);
    else
        carry_out(d, &fault);
}

static void on_inside(void *owner, bool ok, const char *text)
{
    struct driver *d = owner;
    docker_inside_copy_state(&d->inside, &d->look.seen);
    d->pid = docker_inside_pid(&d->inside);
    if (d->look.seen.lost && d->job->step == STEP_STOP && runtime_is_waived_for_step(d->runtime)) {
        d->look.seen.lost = false;
        d->look.seen.inside = true; /* the node still gets its time to exit */
    }
    if (ok)
        decide(d);
    else
        end_step(d, false, text);
}

static void on_look(void *owner, bool ok, const char *text)
{
    struct driver *d = owner;
    assert(d->job != NULL);
    if (!ok) {
        end_step(d, false, text);
        return;
    }
    note_node(d, &d->look.seen.node);
    d->inside.grace_ms = container_find_grace_ms(d->settings, &d->look.seen.node);
    if (d->next.action == PAIR_STOP && !d->next.previous)
        container_report_kill(d->runtime, &d->look.seen, d->inside.grace_ms);
    docker_cancel(&d->inside.call); /* of sees_node(), which is not this step's */
    d->inside.done = on_inside;
    if (d->look.seen.node.running)
        docker_inside_inspect(&d->inside, d->look.node);
    else
        decide(d);
}

static void look(void *driver)
{
    docker_look(&((struct driver *)driver)->look);
}

/* --- upgrades --- */

static const char *get_version(void *driver)
{
    return ((const struct driver *)driver)->node.seen.image;
}

static const char *get_checked_image(void *driver)
{
    return ((const struct driver *)driver)->ready.look.image;
}

static struct volume_binary find_volume_binary(void *driver)
{
    struct driver *d = driver;
    return container_find_volume_binary(&d->node, &d->inside);
}

static bool keeps_data(void *driver, struct fault *fault)
{
    const struct driver *d = driver;
    return container_check_keeps_data(&d->node, d->settings, fault);
}

static bool beside(void *driver, const char *name, struct runtime_beside *beside,
                   struct fault *fault)
{
    const struct driver *d = driver;
    return container_run_version(&d->node, &d->inside, d->settings, name, beside, fault);
}

/* --- steps --- */

static void step(void *driver, const struct runtime_job *job)
{
    struct driver *d = driver;
    assert(d->job == NULL && d->call == NULL);
    d->upgrade = job->upgrade || job->is_switch;
    if (job->upgrade)
        container_name_image(d->settings, job->target, d->wanted);
    d->job = job;
    d->rounds = d->conflicts = 0;
    d->pulled = false;
    d->running_since[0] = '\0';
    docker_inside_reset(&d->inside);
    bool recalls = job->step == STEP_RESTORE && *job->previous != '\0';
    d->look = (struct docker_look){
        .docker = d->docker,
        .name = d->name,
        .with_image = job->step == STEP_REINIT || recalls,
        .target = job->upgrade ? d->wanted
                  : recalls    ? job->previous
                               : job->target,
        .recalls = recalls,
        .owner = d,
        .done = on_look,
    };
    look(d);
}

static void on_killed(void *owner, const struct docker_reply *reply)
{
    struct driver *d = owner;
    if (!reply->ok && reply->status != 409) /* it was not running */
        runtime_note(d->runtime, "the container %s cannot be killed: %s", d->name, reply->text);
}

/* The Engine does not restart a container that was killed, and wakes a paused one only after the signal. */
static void kill_node(void *driver)
{
    struct driver *d = driver;
    const struct docker_request request = {.method = "POST", .owner = d, .done = on_killed};
    docker_send(d->docker, &d->killing, &request, "/containers/%s/kill",
                *d->node.seen.id ? d->node.seen.id : d->name);
}

/* --- the check --- */

static void on_ready(void *owner, bool ok, const char *text)
{
    struct driver *d = owner;
    bool is_obstacle = d->ready.lacks_command && !d->ready.is_waived;
    if (ok || is_obstacle)
        report_start_obstacle(d, d->ready.lacks_command);
    runtime_checked(d->runtime, ok, "%s%s", text,
                    is_obstacle ? "; after --force, you have to start the node yourself" : "");
}

static void check(void *driver, const char *target)
{
    struct driver *d = driver;
    if (!d->ready.inside.given)
        docker_inside_load_command(&d->ready.inside, NULL);
    d->ready.is_waived = runtime_is_waived_for_check(d->runtime);
    docker_ready(&d->ready, target);
}

/* --- the watch --- */

static void on_event(void *owner)
{
    struct driver *d = owner;
    if (d->job != NULL && d->next.action == PAIR_WAIT && d->look.call == NULL && d->call == NULL &&
        d->inside.call == NULL)
        wake_set(d->wake, EVENT_MS);
}

/* The container may go on without the node that was started in it. */
static void on_sight(void *owner, bool ok, const char *text)
{
    struct driver *d = owner;
    int64_t pid = docker_inside_pid(&d->inside), before = d->pid;
    (void)text;
    if (!ok || d->job != NULL)
        return;
    d->pid = pid;
    report_start_obstacle(d, docker_inside_lacks_command(&d->inside));
    if (before != 0 && pid != before)
        runtime_fell(d->runtime, "the node in the container %s has exited%s", d->name,
                     pid != 0 ? ", and was started again" : "");
}

static void on_found(void *owner, const json_t *container)
{
    const struct driver *d = owner;
    if (compose_override_name_service(container, ""))
        runtime_note(d->runtime, "Compose's override file now names the node's service");
}

static void on_seen(void *owner, const struct docker_container *node)
{
    struct driver *d = owner;
    if (d->job != NULL) /* a step sees more */
        return;
    uint64_t falls = runtime_falls(d->runtime);
    note_node(d, node);
    if (!node->running || runtime_falls(d->runtime) != falls)
        d->pid = 0; /* it went with its container */
    if (node->running)
        (void)docker_inside_runs(&d->inside);
}

/* A step goes on with the name that it has begun with. */
static void on_renamed(void *owner, const char *name)
{
    struct driver *d = owner;
    if (d->job == NULL)
        (void)snprintf(d->name, sizeof d->name, "%s", name);
}

static void on_lost(void *owner, const char *text)
{
    struct driver *d = owner;
    d->node.health = RUNTIME_UNKNOWN;
    runtime_changed(d->runtime, "%s", text);
}

static void supervise(void *driver)
{
    struct driver *d = driver;
    docker_watch_now(&d->watch);
}

static enum runtime_health health(void *driver)
{
    return ((const struct driver *)driver)->node.health;
}

static bool sees_node(void *driver)
{
    return docker_inside_runs(&((struct driver *)driver)->inside);
}

static bool is_paused(void *driver)
{
    return ((const struct driver *)driver)->node.seen.paused;
}

static bool has_exited(void *driver)
{
    return ((const struct driver *)driver)->node.has_exited;
}

static int pid(void *driver)
{
    const struct driver *d = driver;
    int64_t inside = docker_inside_pid(&d->inside);
    return (int)(inside > 0 ? inside : d->node.seen.pid);
}

static const char *installed(void *driver)
{
    return ((const struct driver *)driver)->node.installed;
}

/* --- life --- */

static void destroy(void *driver, bool stop_node)
{
    struct driver *d = driver;
    (void)stop_node;
    docker_look_end(&d->look);
    docker_inside_clear(&d->inside);
    docker_ready_end(&d->ready);
    docker_inside_clear(&d->ready.inside);
    docker_pull_end(&d->pull);
    recreate_end(&d->recreate);
    docker_watch_end(&d->watch);
    docker_destroy(&d->docker);
    wake_destroy(&d->wake);
    free(d);
}

static bool settings_good(const struct settings *settings, struct fault *fault)
{
    return container_check_name(settings, fault) &&
           runtime_run_check(settings, SETTING_DOCKER_START, fault) &&
           docker_socket_check(settings_text(settings, SETTING_DOCKER_SOCKET), fault);
}

static void create_inside(struct driver *d, const char *folder)
{
    struct fault unused; /* settings_good() has told */
    const char *text = settings_text(d->settings, SETTING_DOCKER_START);
    char **words = text == NULL ? NULL : settings_words(text, &unused);
    d->inside = (struct docker_inside){
        .docker = d->docker, .name = d->name, .folder = folder, .owner = d, .sight = on_sight};
    d->ready = (struct docker_ready){
        .docker = d->docker, .name = d->name, .inside = d->inside, .owner = d, .done = on_ready};
    docker_inside_load_command(&d->inside, words);
    docker_inside_load_command(&d->ready.inside, words);
    free(words);
}

static void *create(struct runtime *runtime, const struct runtime_config *config,
                    struct fault *fault)
{
    const struct settings *settings = config->settings;
    struct docker *docker =
        settings_good(settings, fault)
            ? docker_create(config->loop, settings_text(settings, SETTING_DOCKER_SOCKET),
                            config->answer_ms, fault)
            : NULL;
    if (docker == NULL)
        return NULL;
    struct driver *d = calloc(1, sizeof *d);
    assert(d != NULL);
    d->runtime = runtime;
    d->docker = docker;
    (void)snprintf(d->name, sizeof d->name, "%s",
                   settings_text(settings, SETTING_DOCKER_CONTAINER));
    d->settings = settings;
    d->node.falls = exit_count_init(config->facts);
    d->settle_ms = config->stay_ms > 0 ? config->stay_ms : SETTLE_MS;
    d->wake = wake_create(config->loop, look, d);
    assert(d->wake != NULL);
    d->watch = (struct docker_watch){.docker = docker,
                                     .name = d->name,
                                     .owner = d,
                                     .given = settings_text(settings, SETTING_DOCKER_CONTAINER),
                                     .event = on_event,
                                     .renamed = on_renamed,
                                     .seen = on_seen,
                                     .found = on_found,
                                     .lost = on_lost};
    d->recreate = (struct recreate){.loop = config->loop,
                                    .docker = docker,
                                    .socket = settings_text(settings, SETTING_DOCKER_SOCKET),
                                    .folder = config->dir,
                                    .owner = d,
                                    .say = on_recreate_say,
                                    .done = on_done};
    d->words = (struct exit_reason){.docker = docker, .owner = d, .done = on_words_read};
    create_inside(d, config->dir);
    docker_watch_begin(&d->watch, config->loop);
    return d;
}

const struct runtime_driver runtime_docker = {
    .name = "docker",
    .starts = true,
    .takes_image = true,
    .keeper = KEEPER_CONTAINER,
    .names_node = true,
    .settings = {{FOUND_CONTAINER, SETTING_DOCKER_CONTAINER, "the name of the node's container",
                  NULL},
                 {FOUND_ENGINE, SETTING_DOCKER_SOCKET, NULL, NULL},
                 {FOUND_HOME, SETTING_PROCESS_HOME, NULL, NULL},
                 {FOUND_LOG, SETTING_PROCESS_LOG, NULL, NULL}},
    .to_start = {true,
                 {"docker", "restart"},
                 SETTING_DOCKER_CONTAINER,
                 ", and the node too if the container only waits"},
    .to_log = {true, {"docker", "logs", "--tail", "50"}, SETTING_DOCKER_CONTAINER, NULL},
    .to_stop = {true, {"docker", "stop"}, SETTING_DOCKER_CONTAINER, NULL},
    .settings_good = settings_good,
    .create = create,
    .destroy = destroy,
    .supervise = supervise,
    .kill = kill_node,
    .check = check,
    .step = step,
    .health = health,
    .sees_node = sees_node,
    .holds_databases = is_paused,
    .has_exited = has_exited,
    .pid = pid,
    .installed = installed,
    .version = get_version,
    .checked_version = get_checked_image,
    .volume_binary = find_volume_binary,
    .keeps_data = keeps_data,
    .beside = beside,
};
