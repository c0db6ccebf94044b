/* Downsamples blocks into the points of the day's chart, and stores them in a file. */
#include "node/web/day_chart.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/light_save.h"

#define FILE_NAME "day"
#define FILE_HEADER "stagger day 1 "
#define STALL_BLOCKS 5 /* a chain has stopped after this many block times without a block */
#define PACE_MEMORY 15
#define LINE_MAX_BYTES 160
#define FILE_BYTES_MAX ((DAY_CHART_POINTS_MAX + 1) * LINE_MAX_BYTES)

void day_chart_init(struct day_chart *chart)
{
    *chart = (struct day_chart){.width_ms = 1000};
}

/* Returns by how much the live validators exceed the floor, the least that must keep signing. */
static int64_t margin_above_floor(const struct day_chart_block *block)
{
    return block->live - block->floor;
}

/* Makes `block` the one that the chart's point shows if its live validators are nearer to, or
 * further below, the floor, the least that must keep signing. A block whose floor was not known yet
 * (0) is always replaced. */
static void keep_worse_block(struct day_chart_point *point, const struct day_chart_block *block)
{
    if (point->worst.floor == 0 || margin_above_floor(block) < margin_above_floor(&point->worst))
        point->worst = *block;
}

/* Removes the points that are more than a day old. */
static void drop_old_points(struct day_chart *chart, struct instant now)
{
    uint32_t old = 0;
    while (old < chart->count && instant_since(now, chart->points[old].worst.time) > DAY_MS)
        old++;
    chart->count -= old;
    memmove(chart->points, chart->points + old, chart->count * sizeof *chart->points);
}

static bool in_same_interval(const struct day_chart *chart, struct instant a, struct instant b)
{
    return a.ms / chart->width_ms == b.ms / chart->width_ms;
}

static bool follows_gap(const struct day_chart_point *point)
{
    return point->stalled_ms > 0 || point->unseen_ms > 0;
}

/* Clears the mark of a gap from all but the latest DAY_CHART_POINTS_MAX / 2 points that have one.
 * Such points are never merged, so too many would leave no room. */
static void forget_oldest_stalls(struct day_chart *chart)
{
    uint32_t stalls = 0;
    for (uint32_t i = chart->count; i-- > 0;)
        if (follows_gap(&chart->points[i]) && ++stalls > DAY_CHART_POINTS_MAX / 2)
            chart->points[i].stalled_ms = chart->points[i].unseen_ms = 0;
}

/* Frees room for a new point: drops old points, then doubles the interval and merges points as
 * needed. A point that follows a gap stays separate. */
static void compact_points(struct day_chart *chart, struct instant now)
{
    drop_old_points(chart, now);
    forget_oldest_stalls(chart);
    while (chart->count >= DAY_CHART_POINTS_MAX) {
        uint32_t kept = 0;
        chart->width_ms *= 2;
        for (uint32_t i = 1; i < chart->count; i++) {
            const struct day_chart_point *point = &chart->points[i];
            if (!follows_gap(point) &&
                in_same_interval(chart, chart->points[kept].worst.time, point->worst.time))
                keep_worse_block(&chart->points[kept], &point->worst);
            else
                chart->points[++kept] = *point;
        }
        chart->count = kept + 1;
    }
}

bool day_chart_is_chain_stalled(const struct day_chart *chart, int64_t since_ms, int64_t least_ms)
{
    return chart->pace_ms > 0 && since_ms >= least_ms && since_ms > STALL_BLOCKS * chart->pace_ms;
}

/* Adds the time between two blocks to the moving average. The average carries over to a chain that
 * an upgrade creates. */
static void update_block_time(struct day_chart *chart, int64_t since_ms)
{
    chart->pace_ms = chart->pace_ms > 0
                         ? (PACE_MEMORY * chart->pace_ms + since_ms) / (PACE_MEMORY + 1)
                         : since_ms;
}

void day_chart_add_block(struct day_chart *chart, const struct day_chart_block *block,
                         int64_t least_ms)
{
    const struct day_chart_block before = chart->latest;
    int64_t since_ms = instant_since(block->time, before.time);
    if (before.height.n > 0 && since_ms <= 0)
        return;
    bool follows = before.height.n > 0 && block->height.n <= before.height.n + 1;
    bool is_gap = before.height.n > 0 && day_chart_is_chain_stalled(chart, since_ms, least_ms);
    if (follows && !is_gap)
        update_block_time(chart, since_ms);
    chart->latest = *block;
    if (chart->count > 0 && !is_gap &&
        in_same_interval(chart, chart->points[chart->count - 1].worst.time, block->time)) {
        keep_worse_block(&chart->points[chart->count - 1], block);
        return;
    }
    if (chart->count == DAY_CHART_POINTS_MAX)
        compact_points(chart, block->time);
    chart->points[chart->count++] =
        (struct day_chart_point){.worst = *block,
                                 .stalled_ms = is_gap && follows ? since_ms : 0,
                                 .unseen_ms = is_gap && !follows ? since_ms : 0};
}

static json_t *build_point_json(const struct day_chart_point *point)
{
    const struct day_chart_block *worst = &point->worst;
    return json_pack("[I, I, I, I, I, I]", (json_int_t)(worst->time.ms / 1000),
                     (json_int_t)worst->live, (json_int_t)worst->floor, (json_int_t)worst->members,
                     (json_int_t)((point->stalled_ms + 999) / 1000),
                     (json_int_t)((point->unseen_ms + 999) / 1000));
}

json_t *day_chart_to_json(const struct day_chart *chart)
{
    json_t *points = json_object();
    char key[24];
    for (uint32_t i = 0; i < chart->count; i++) {
        snprintf(key, sizeof key, "%" PRId64, chart->points[i].worst.time.ms);
        json_object_set_new(points, key, build_point_json(&chart->points[i]));
    }
    return points;
}

/* --- the file --- */

/* The lines of 0.8.0 lack the last number. */
static bool parse_point_line(const char *line, struct day_chart_point *point)
{
    struct day_chart_block *worst = &point->worst;
    return sscanf(line,
                  "%" SCNd64 " %" SCNu64 " %" SCNd64 " %" SCNd64 " %" SCNd64 " %" SCNd64
                  " %" SCNd64,
                  &worst->time.ms, &worst->height.n, &worst->live, &worst->floor, &worst->members,
                  &point->stalled_ms, &point->unseen_ms) >= 6;
}

/* Reads the header and the points from the file's text, which it modifies. It stops at the first
 * malformed line. */
static void parse_history_file(struct day_chart *chart, char *text)
{
    char *rest = NULL, *line = strtok_r(text, "\n", &rest);
    if (!line || strncmp(line, FILE_HEADER, strlen(FILE_HEADER)) != 0)
        return;
    chart->pace_ms = strtoll(line + strlen(FILE_HEADER), NULL, 10);
    while (chart->count < DAY_CHART_POINTS_MAX && (line = strtok_r(NULL, "\n", &rest)) &&
           parse_point_line(line, &chart->points[chart->count]))
        chart->count++;
    if (chart->count > 0)
        chart->latest = chart->points[chart->count - 1].worst;
}

void day_chart_load(struct day_chart *chart, const char *folder)
{
    struct fault fault;
    bool missing = false;
    size_t size = 0;
    char *text = malloc(FILE_BYTES_MAX + 1);
    day_chart_init(chart);
    if (text && file_load(folder, FILE_NAME, text, FILE_BYTES_MAX, &size, &missing, &fault)) {
        text[size] = '\0';
        parse_history_file(chart, text);
    }
    free(text);
}

bool day_chart_save(const struct day_chart *chart, const char *folder, struct fault *fault)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (out) {
        fprintf(out, FILE_HEADER "%" PRId64 "\n", chart->pace_ms);
        for (uint32_t i = 0; i < chart->count; i++) {
            const struct day_chart_point *point = &chart->points[i];
            const struct day_chart_block *worst = &point->worst;
            fprintf(out,
                    "%" PRId64 " %" PRIu64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64
                    " %" PRId64 "\n",
                    worst->time.ms, worst->height.n, worst->live, worst->floor, worst->members,
                    point->stalled_ms, point->unseen_ms);
        }
        fclose(out);
    }
    bool ok = text ? light_save_text(folder, FILE_NAME, text, size, fault)
                   : fault_set(fault, "out of memory");
    free(text);
    return ok;
}
