#include "node/base/watch.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "node/base/wake.h"

#define EVENTS_ROOM (sizeof(struct inotify_event) + NAME_MAX + 1)

struct watch {
    zloop_t *loop;
    int fd, folder; /* of inotify; -1: none */
    const char *name;
    void (*written)(void *owner);
    void *owner;
};

/* Returns whether a buffer of inotify events has one for the watched file name. */
static bool has_event_for_file(const struct watch *watch, const char *events, size_t size)
{
    struct inotify_event event;
    bool found = false;
    for (size_t at = 0; at < size; at += sizeof event + event.len) {
        memcpy(&event, events + at, sizeof event);
        found |= event.len > 0 && strcmp(events + at + sizeof event, watch->name) == 0;
    }
    return found;
}

/* Reads all pending inotify events, and calls written() if one is for the watched file. */
static int on_events(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    const struct watch *watch = argument;
    char events[4 * EVENTS_ROOM];
    bool found = false;
    ssize_t got;
    (void)loop;
    while ((got = read(item->fd, events, sizeof events)) > 0)
        found |= has_event_for_file(watch, events, (size_t)got);
    if (found)
        watch->written(watch->owner);
    return 0;
}

struct watch *watch_create(zloop_t *loop, const char *name, void (*written)(void *owner),
                           void *owner)
{
    struct watch *watch = calloc(1, sizeof *watch);
    int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    zmq_pollitem_t item = {.fd = fd, .events = ZMQ_POLLIN};
    assert(watch);
    *watch = (struct watch){loop, fd, -1, name, written, owner};
    if (fd >= 0 && zloop_poller(loop, &item, on_events, watch) != 0) {
        (void)close(fd);
        watch->fd = -1;
    }
    return watch;
}

void watch_destroy(struct watch **watch)
{
    if (!*watch)
        return;
    loop_close((*watch)->loop, &(*watch)->fd);
    free(*watch);
    *watch = NULL;
}

void watch_pause(struct watch *watch)
{
    if (watch->folder >= 0)
        (void)inotify_rm_watch(watch->fd, watch->folder);
    watch->folder = -1;
}

void watch_renew(struct watch *watch, const char *folder)
{
    int now = watch->fd < 0
                  ? -1
                  : inotify_add_watch(watch->fd, folder, IN_CLOSE_WRITE | IN_MOVED_TO | IN_ONLYDIR);
    if (watch->folder != now)
        watch_pause(watch);
    watch->folder = now;
}
