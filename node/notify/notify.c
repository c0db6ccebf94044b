#include "node/notify/notify.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>
#include <time.h>

#include "node/base/aside.h"

#define WATCHDOG_MS 5000 /* so that a stall of the agent can use nearly all of systemd's limit */

/* Sends a state to systemd, which blocks while the queue of its socket is full. */
static void send_state(const void *state, void *result)
{
    *(int *)result = sd_notify(0, state);
}

void notify_tell(const char *state)
{
    struct timespec now;
    int result;
    if (!getenv("NOTIFY_SOCKET"))
        return;
    if (strcmp(state, "RELOADING=1") != 0) {
        (void)aside_ask((struct aside_job){send_state, state, strlen(state) + 1, &result,
                                           sizeof result, false});
        return;
    }
    clock_gettime(CLOCK_MONOTONIC, &now);
    (void)sd_notifyf(0, "%s\nMONOTONIC_USEC=%" PRId64, state,
                     (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000);
}

static int on_watchdog(zloop_t *loop, int timer, void *owner)
{
    (void)loop, (void)timer, (void)owner;
    notify_tell("WATCHDOG=1");
    return 0;
}

void notify_watch(zloop_t *loop)
{
    uint64_t limit_us;
    if (sd_watchdog_enabled(0, &limit_us) <= 0)
        return;
    size_t period_ms = (size_t)(limit_us / 2000);
    if (period_ms > WATCHDOG_MS)
        period_ms = WATCHDOG_MS;
    zloop_timer(loop, period_ms ? period_ms : 1, 0, on_watchdog, NULL);
    notify_tell("WATCHDOG=1");
}
