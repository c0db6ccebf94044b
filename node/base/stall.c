/* Notices the gaps between two readings of the clock (stall.h). */
#include "node/base/stall.h"

#include <czmq.h>
#include <string.h>
#include <unistd.h>

#define STALLS_KEPT 16 /* earlier ones count as time awake in stall_measure_awake_ms() */

struct stall {
    int64_t ended_ms; /* when it was noticed; 0: there was none */
    int64_t lost_ms;
};

struct stall_record {
    pid_t watcher;      /* 0: no one watches */
    int64_t read_ms;    /* zclock_mono() at the latest call */
    int64_t wall_ms;    /* the same by the wall clock, which also runs while a host is suspended */
    int64_t stalled_ms; /* in all */
    struct stall latest[STALLS_KEPT]; /* the latest first */
};

static _Thread_local struct stall_record record;

/* Returns zclock_mono(), and records a stall if the previous call is too long ago. A child of
 * fork() has its parent's record, and no beat. */
static int64_t read_clock_ms(void)
{
    int64_t now_ms = zclock_mono(), wall_ms = zclock_time();
    int64_t gap_ms = now_ms - record.read_ms;
    bool is_late = gap_ms >= STALL_MS || wall_ms - record.wall_ms >= STALL_MS;
    if (is_late && record.watcher == getpid()) {
        int64_t lost_ms = gap_ms > STALL_BEAT_MS ? gap_ms - STALL_BEAT_MS : 0;
        memmove(&record.latest[1], record.latest, sizeof record.latest - sizeof *record.latest);
        record.latest[0] = (struct stall){now_ms, lost_ms};
        record.stalled_ms += lost_ms;
    }
    record.read_ms = now_ms;
    record.wall_ms = wall_ms;
    return now_ms;
}

void stall_watch(void)
{
    (void)read_clock_ms();
    if (record.watcher == 0)
        record.watcher = getpid();
}

void stall_end_watch(void)
{
    record.watcher = 0;
}

bool stall_has_come_since(int64_t at_ms)
{
    (void)read_clock_ms();
    return record.latest[0].ended_ms != 0 && at_ms < record.latest[0].ended_ms;
}

int64_t stall_measure_awake_ms(int64_t since_ms)
{
    int64_t ms = read_clock_ms() - since_ms;
    for (int i = 0; i < STALLS_KEPT && since_ms < record.latest[i].ended_ms; i++)
        ms -= record.latest[i].lost_ms;
    return ms > 0 ? ms : 0;
}

int64_t stall_read_awake_ms(void)
{
    int64_t now_ms = read_clock_ms();
    return now_ms - record.stalled_ms;
}
