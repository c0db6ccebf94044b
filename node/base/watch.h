/* Notifies a zloop that a file was written into a folder, or renamed there. The folder can be
 * replaced, or appear later.
 *
 * It is a hint, never a promise: some file systems report nothing, and a user has few
 * inotify instances. So the caller also checks for the file periodically, and renews the watch each
 * time.
 */
#ifndef STAGGER_NODE_WATCH_H
#define STAGGER_NODE_WATCH_H

#include <czmq.h>

struct watch;

/* Creates a watch that calls written() when a file called `name` is written. `name` is borrowed. It
 * never returns NULL: a watch that the system refuses reports nothing. */
struct watch *watch_create(zloop_t *loop, const char *name, void (*written)(void *owner),
                           void *owner);
void watch_destroy(struct watch **watch);

/* Points the watch at the folder that this path refers to now. */
void watch_renew(struct watch *watch, const char *folder);
/* Ends the watch until it is renewed. Until then, no file of the folder wakes the process. */
void watch_pause(struct watch *watch);

#endif
