#include "node/docker/watch.h"

#include <assert.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/docker/look.h"
#include "proto/base/shown.h"

#define EVENT_MS 50   /* events come in groups */
#define LOOK_MS 30000 /* without an event */
#define LOST_MS 5000  /* until an Engine that did not answer is asked again */
#define PREFIX_DIGITS 12
#define NAMED "{\"name\":[\"%s\"]}"
#define FILTER                                                                                     \
    "{\"type\":[\"container\"],\"container\":[\"%s\"],\"event\":[\"create\",\"destroy\",\"die\","  \
    "\"exec_die\",\"health_status\",\"kill\",\"pause\",\"rename\",\"restart\",\"start\",\"stop\"," \
    "\"unpause\"]}"

/* Only so long until the next look as there are events. */
static void rest(struct docker_watch *watch)
{
    wake_set(watch->wake, watch->events == NULL ? LOST_MS : LOOK_MS);
}

/* By itself, and not for a signal: those are from 128 on. */
static bool has_ended(const struct docker_container *container)
{
    return (!container->running || container->restarting) && container->exit_code > 0 &&
           container->exit_code < 128;
}

static void on_words(void *owner, bool ok, const char *text)
{
    struct docker_watch *watch = owner;
    (void)ok, (void)text;
    watch->ended.words = watch->words.words;
    watch->seen(watch->owner, &watch->ended);
}

/* Asked for once for each end, as long as its log is there. */
static void tell(struct docker_watch *watch, const struct docker_container *container)
{
    const struct docker_container before = watch->ended;
    bool known = strcmp(before.id, container->id) == 0 &&
                 strcmp(before.started_at, container->started_at) == 0;
    if (!has_ended(container)) {
        watch->seen(watch->owner, container);
        return;
    }
    watch->ended = *container;
    if (known) {
        watch->ended.words = before.words;
        watch->seen(watch->owner, &watch->ended);
    } else {
        watch->words =
            (struct exit_reason){.docker = watch->docker, .owner = watch, .done = on_words};
        exit_reason_read(&watch->words, container->id, "");
    }
}

/* "/0123456789ab_val-node-1" */
static bool is_ours(const char *name, const char *given)
{
    size_t digits = strspn(name + 1, "0123456789abcdef");
    return strcmp(name + 1, given) == 0 || (digits == PREFIX_DIGITS && name[1 + digits] == '_' &&
                                            strcmp(name + 2 + digits, given) == 0);
}

static void on_list(void *owner, const struct docker_reply *reply)
{
    struct docker_watch *watch = owner;
    const struct docker_container none = {0};
    const char *found = NULL;
    size_t index;
    json_t *at;
    json_array_foreach(reply->body, index, at)
    {
        const char *name = in_list(json_object_get(at, "Names"), 0);
        if (*name == '/' && is_ours(name, watch->given) &&
            (found == NULL || strcmp(name + 1, watch->given) == 0))
            found = name + 1;
    }
    if (found == NULL || strcmp(found, watch->name) == 0) {
        rest(watch);
        tell(watch, &none);
        return;
    }
    watch->renamed(watch->owner, found);
    docker_cancel(&watch->events); /* they are asked for by name */
    wake_set(watch->wake, EVENT_MS);
}

/* There is none of this name. */
static void search(struct docker_watch *watch)
{
    const struct docker_request request = {.owner = watch, .done = on_list};
    char filter[sizeof NAMED + DOCKER_NAME_MAX], escaped[DOCKER_PATH_MAX - 64];
    (void)snprintf(filter, sizeof filter, NAMED, watch->given);
    bool fits = docker_escape(filter, escaped, sizeof escaped);
    assert(fits);
    docker_send(watch->docker, &watch->call, &request, "/containers/json?all=true&filters=%s",
                escaped);
}

static void on_look(void *owner, const struct docker_reply *reply)
{
    struct docker_watch *watch = owner;
    struct docker_container container = {0};
    struct fault fault;
    if (!reply->ok && reply->status != 404) {
        wake_set(watch->wake, LOST_MS);
        watch->lost(watch->owner, reply->text);
    } else if (reply->ok && docker_has_name(reply->body, watch->name, "") &&
               !docker_container_read(reply->body, &container, &fault)) {
        wake_set(watch->wake, LOST_MS);
        watch->lost(watch->owner, fault.text);
    } else if (!container.exists) {
        search(watch);
    } else {
        if (!watch->was_found)
            watch->found(watch->owner, reply->body);
        watch->was_found = true;
        container.stopped = watch->ordered && !container.running;
        rest(watch);
        tell(watch, &container);
    }
}

/* Words that are not here yet are asked for again. */
static void forget(struct docker_watch *watch)
{
    if (watch->words.call != NULL)
        watch->ended = (struct docker_container){0};
    docker_cancel(&watch->words.call);
}

static void look(struct docker_watch *watch)
{
    const struct docker_request request = {.owner = watch, .done = on_look};
    if (watch->call != NULL)
        return;
    forget(watch);
    docker_send(watch->docker, &watch->call, &request, "/containers/%s/json", watch->name);
}

/* --- events --- */

/* Somebody has told it to end, until it is started again. */
static void note_order(struct docker_watch *watch, const json_t *event)
{
    static const char *const deadly[] = {"2", "3", "9", "15"};
    const char *action = in_text(event, "Action");
    const char *signal =
        in_text(json_object_get(json_object_get(event, "Actor"), "Attributes"), "signal");
    if (strcmp(action, "start") == 0)
        watch->ordered = false;
    watch->ordered |= strcmp(action, "stop") == 0;
    for (size_t i = 0; strcmp(action, "kill") == 0 && i < sizeof deadly / sizeof *deadly; i++)
        watch->ordered |= strcmp(signal, deadly[i]) == 0;
}

static void on_event(void *owner, const json_t *object)
{
    struct docker_watch *watch = owner;
    note_order(watch, object);
    wake_set(watch->wake, EVENT_MS);
    watch->event(watch->owner);
}

static void on_events_end(void *owner, const struct docker_reply *reply)
{
    struct docker_watch *watch = owner;
    (void)reply;
    wake_set(watch->wake, LOST_MS);
    look(watch);
}

static void open_events(struct docker_watch *watch)
{
    const struct docker_request request = {.line = on_event, .owner = watch, .done = on_events_end};
    char filter[sizeof FILTER + DOCKER_NAME_MAX], escaped[DOCKER_PATH_MAX - 64];
    (void)snprintf(filter, sizeof filter, FILTER, watch->name);
    bool fits = docker_escape(filter, escaped, sizeof escaped);
    assert(fits);
    docker_send(watch->docker, &watch->events, &request, "/events?filters=%s", escaped);
}

/* Events first, so that none is lost between the two. */
static void on_wake(void *owner)
{
    struct docker_watch *watch = owner;
    if (watch->events == NULL)
        open_events(watch);
    look(watch);
}

void docker_watch_now(struct docker_watch *watch)
{
    docker_cancel(&watch->call);
    forget(watch);
    wake_set(watch->wake, 0);
}

void docker_watch_begin(struct docker_watch *watch, zloop_t *loop)
{
    watch->wake = wake_create(loop, on_wake, watch);
    assert(watch->wake != NULL);
    wake_set(watch->wake, 0);
}

void docker_watch_end(struct docker_watch *watch)
{
    docker_cancel(&watch->events);
    docker_cancel(&watch->call);
    forget(watch);
    wake_destroy(&watch->wake);
}
