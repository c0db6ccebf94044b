/* What systemd is told of a service of Type=notify: READY=1, STATUS=..., RELOADING=1, STOPPING=1, and WATCHDOG=1 every five
 * seconds, or twice as often as WatchdogSec asks for. That comes from the event loop, so it stops when the loop does.
 *
 * Without $NOTIFY_SOCKET nothing is told.
 */
#ifndef STAGGER_NODE_NOTIFY_H
#define STAGGER_NODE_NOTIFY_H

#include <czmq.h>

/* As long as there is this loop. */
void notify_watch(zloop_t *loop);

/* "READY=1", "STATUS=...". RELOADING=1 gets the instant that systemd wants with it. */
void notify_tell(const char *state);

#endif
