#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* pipe2 */
#endif

#include "node/base/filter.h"

#include <assert.h>
#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#include "node/base/disk.h"
#include "node/base/spawn.h"
#include "proto/base/shown.h"

#define POLL_MAX_MS 1000
#define KILLED_MS 1000 /* a process that is stuck in the kernel is left behind */

/* Takes what is there. False: it is more than there is room for. */
static bool output_take(struct filter *filter, int output)
{
    char more;
    for (ssize_t got = 1; got > 0; filter->output_size += got > 0 ? (size_t)got : 0) {
        size_t left = filter->room - filter->output_size;
        got = read(output, left ? filter->output + filter->output_size : &more, left ? left : 1);
        if (got > 0 && !left)
            return false;
    }
    return true;
}

/* Until it has ended, or has to be. */
static bool run_attend(struct filter *filter, pid_t pid, int process, int output,
                       struct fault *fault)
{
    struct pollfd watched[] = {{process, POLLIN, 0}, {output, POLLIN, 0}};
    int64_t left_ms, deadline_ms = zclock_mono() + filter->timeout_ms;
    bool ended = false, fits = true;
    while (!ended && fits && (left_ms = deadline_ms - zclock_mono()) > 0) {
        /* The agent waits on purpose, and has a limit of its own. A listener that expects no
         * such message might not read it, and the next one would block. */
        if (sd_watchdog_enabled(0, NULL) > 0)
            (void)sd_notify(0, "WATCHDOG=1");
        if (poll(watched, 2, left_ms < POLL_MAX_MS ? (int)left_ms : POLL_MAX_MS) < 0)
            continue; /* a signal: the time decides */
        ended = watched[0].revents != 0;
        fits = output_take(filter, output);
        if (watched[1].revents & POLLHUP)
            watched[1].fd = -1; /* nobody writes any more */
    }
    if (!ended || !fits)
        (void)kill(-pid, SIGKILL);
    while (poll(watched, 1, KILLED_MS) < 0)
        continue;
    if (!fits)
        return fault_set(fault, "printed more than %zu bytes", filter->room);
    return ended || fault_set(fault, "did not end within %lld ms", (long long)filter->timeout_ms);
}

static bool run(struct filter *filter, int output, int ours, struct fault *fault)
{
    struct identity started;
    char **environment = spawn_environment(NULL), text[100];
    const struct spawn spawn = {.argv = filter->argv,
                                .environment = environment,
                                .input = filter->input ? filter->input : "",
                                .output = output,
                                .own_errors = true,
                                .held = -1};
    int OPENED process = environment ? spawn_run(&spawn, &started) : -1;
    free(environment);
    disk_close(&output); /* so that its end is seen */
    if (process < 0)
        return fault_set(fault, "cannot be run: %s", strerror(errno));
    bool in_time = run_attend(filter, started.pid, process, ours, fault);
    int status = spawn_status(started.pid);
    spawn_status_text(status, text, sizeof text);
    return in_time && (status == 0 || fault_set(fault, "%s", text));
}

bool filter_run(struct filter *filter, struct fault *fault)
{
    int ends[2];
    assert(filter->argv[0] && filter->timeout_ms > 0);
    filter->output_size = 0;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return disk_fault("no pipe", fault);
    int OPENED ours = ends[0];
    (void)fcntl(ours, F_SETFL, O_NONBLOCK);
    return run(filter, ends[1], ours, fault) ||
           fault_within(fault, text_brief(filter->argv[0]).text);
}
