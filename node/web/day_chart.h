/* The last day's history of live validators against the floor, in a few hundred points for the
 * page's chart.
 *
 *     a block --> day_chart_add_block() --> | 10:00 live 260 floor 201 | 10:04 live 198 floor 201 | ... 480 of them
 *
 * A point covers an interval of time and shows its worst block: the one nearest to the floor, or
 * furthest below it. Intervals start at one second and double whenever the points are used up. So a
 * minute of a chain and a day of it are both drawn as finely as a screen can show.
 *
 * A file keeps the history across restarts of the agent, since a chain that an upgrade has created
 * lacks the blocks of the previous one. */
#ifndef STAGGER_NODE_WEB_DAY_CHART_H
#define STAGGER_NODE_WEB_DAY_CHART_H

#include <jansson.h>

#include "coord/units.h"
#include "proto/base/fault.h"

#define DAY_CHART_POINTS_MAX 480
#define DAY_MS INT64_C(86400000)

struct day_chart_block {
    struct instant time;
    struct height height;
    int64_t live, floor, members;
};

struct day_chart_point {
    struct day_chart_block worst;
    /* How long the chain had stopped before this interval; 0 if it had not, or that is not
     * known. */
    int64_t stalled_ms;
    int64_t unseen_ms; /* for how long blocks came before it that were not read */
};

struct day_chart {
    struct day_chart_point points[DAY_CHART_POINTS_MAX]; /* ascending */
    uint32_t count;
    int64_t width_ms;
    int64_t pace_ms; /* the average time between blocks; 0: not known */
    struct day_chart_block latest;
};

/* Initializes an empty chart. */
void day_chart_init(struct day_chart *chart);

/* Adds a block to the history, unless it is no later than the latest one. A gap before it is
 * recorded if day_chart_is_chain_stalled() holds: as a stop of the chain, or as unseen if heights
 * are missing. */
void day_chart_add_block(struct day_chart *chart, const struct day_chart_block *block,
                         int64_t least_ms);

/* Returns whether `since_ms` without a block means that the chain has stopped: it is several block
 * times, and at least `least_ms`. */
bool day_chart_is_chain_stalled(const struct day_chart *chart, int64_t since_ms, int64_t least_ms);

/* Returns the points as a new object, keyed by their times so that a patch carries only those that
 * have changed. Each is an array: Unix seconds, live validators, the floor (the least that must keep
 * signing), the set's size, and the seconds of a halt and of unseen blocks before it. */
json_t *day_chart_to_json(const struct day_chart *chart);

/* Loads the history from the agent's folder. What cannot be read is left out. */
void day_chart_load(struct day_chart *chart, const char *folder);
/* Saves the history in the agent's folder. */
MUST_CHECK bool day_chart_save(const struct day_chart *chart, const char *folder,
                               struct fault *fault);

#endif
