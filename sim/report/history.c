/* Collects the history of a run for the result page: points, bars and stages, in lists that
 * grow. */
#include <stdlib.h>

#include "sim/base/common.h"
#include "sim/report/report.h"

/* Appends a point to the chart of live validators. */
void history_point(struct report_history *h, struct report_point point)
{
    h->points = list_room(h->points, h->point_count, &h->point_room, sizeof point);
    h->points[h->point_count++] = point;
}

/* Appends a bar, a period in which a validator was away. Returns its index plus 1. */
uint32_t history_bar(struct report_history *h, struct report_bar bar)
{
    h->bars = list_room(h->bars, h->bar_count, &h->bar_room, sizeof bar);
    h->bars[h->bar_count] = bar;
    return ++h->bar_count;
}

/* Appends a snapshot of an upgrade's progress. */
void history_stage(struct report_history *h, struct report_stage stage)
{
    h->stages = list_room(h->stages, h->stage_count, &h->stage_room, sizeof stage);
    h->stages[h->stage_count++] = stage;
}

/* Appends a time without blocks. */
void history_halt(struct report_history *h, struct report_halt halt)
{
    h->halts = list_room(h->halts, h->halt_count, &h->halt_room, sizeof halt);
    h->halts[h->halt_count++] = halt;
}

void history_clear(struct report_history *h)
{
    free(h->points);
    free(h->bars);
    free(h->stages);
    free(h->halts);
    *h = (struct report_history){0};
}
