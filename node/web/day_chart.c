/* Downsamples blocks into the points of the day's chart, and stores them in a file. */
#include "node/web/day_chart.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"

#define FILE_NAME "day"
#define FILE_HEADER "stagger day 1 "
#define STILL_BLOCKS 5 /* a chain has stopped after this many block times without a block */
#define PACE_MEMORY 15
#define LINE_MAX_BYTES 160
#define FILE_BYTES_MAX ((DAY_POINTS_MAX + 1) * LINE_MAX_BYTES)

void day_begin(struct day *day)
{
    *day = (struct day){.width_ms = 1000};
}

static int64_t margin_above_floor(const struct day_block *block)
{
    return block->live - block->floor;
}

/* Makes `block` the point's worst block if it has less margin above the floor. It always replaces a
 * block from before the first draw, which has no floor. */
static void keep_worse_block(struct day_point *point, const struct day_block *block)
{
    if (point->worst.floor == 0 || margin_above_floor(block) < margin_above_floor(&point->worst))
        point->worst = *block;
}

/* Removes the points that are more than a day old. */
static void drop_old_points(struct day *day, struct instant now)
{
    uint32_t old = 0;
    while (old < day->count && instant_since(now, day->points[old].worst.time) > DAY_MS)
        old++;
    day->count -= old;
    memmove(day->points, day->points + old, day->count * sizeof *day->points);
}

static bool in_same_interval(const struct day *day, struct instant a, struct instant b)
{
    return a.ms / day->width_ms == b.ms / day->width_ms;
}

/* Frees room for a new point: drops old points, then doubles the interval and merges points as
 * needed. A point that follows a stop of the chain stays separate. */
static void compact_points(struct day *day, struct instant now)
{
    drop_old_points(day, now);
    while (day->count >= DAY_POINTS_MAX) {
        uint32_t kept = 0;
        day->width_ms *= 2;
        for (uint32_t i = 1; i < day->count; i++) {
            const struct day_point *point = &day->points[i];
            if (point->still_ms == 0 &&
                in_same_interval(day, day->points[kept].worst.time, point->worst.time))
                keep_worse_block(&day->points[kept], &point->worst);
            else
                day->points[++kept] = *point;
        }
        day->count = kept + 1;
    }
}

bool day_is_still(const struct day *day, int64_t since_ms, int64_t least_ms)
{
    return day->pace_ms > 0 && since_ms >= least_ms && since_ms > STILL_BLOCKS * day->pace_ms;
}

/* Adds the time between two blocks to the moving average. The average carries over to a chain that
 * an upgrade creates. */
static void update_block_time(struct day *day, int64_t since_ms)
{
    day->pace_ms =
        day->pace_ms > 0 ? (PACE_MEMORY * day->pace_ms + since_ms) / (PACE_MEMORY + 1) : since_ms;
}

void day_add(struct day *day, const struct day_block *block, int64_t least_ms)
{
    const struct day_block before = day->latest;
    int64_t since_ms = instant_since(block->time, before.time);
    if (before.height.n > 0 && since_ms <= 0)
        return;
    bool follows = before.height.n > 0 && block->height.n <= before.height.n + 1;
    bool still = follows && day_is_still(day, since_ms, least_ms);
    if (follows && !still)
        update_block_time(day, since_ms);
    day->latest = *block;
    if (day->count > 0 && !still &&
        in_same_interval(day, day->points[day->count - 1].worst.time, block->time)) {
        keep_worse_block(&day->points[day->count - 1], block);
        return;
    }
    if (day->count == DAY_POINTS_MAX)
        compact_points(day, block->time);
    day->points[day->count++] = (struct day_point){*block, still ? since_ms : 0};
}

json_t *day_json(const struct day *day)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < day->count; i++) {
        const struct day_point *point = &day->points[i];
        const struct day_block *worst = &point->worst;
        json_t *entry =
            json_pack("[I, I, I, I]", (json_int_t)(worst->time.ms / 1000), (json_int_t)worst->live,
                      (json_int_t)worst->floor, (json_int_t)worst->members);
        if (point->still_ms > 0)
            json_array_append_new(entry, json_integer((point->still_ms + 999) / 1000));
        json_array_append_new(list, entry);
    }
    return list;
}

/* --- the file --- */

static bool parse_point_line(const char *line, struct day_point *point)
{
    struct day_block *worst = &point->worst;
    return sscanf(line, "%" SCNd64 " %" SCNu64 " %" SCNd64 " %" SCNd64 " %" SCNd64 " %" SCNd64,
                  &worst->time.ms, &worst->height.n, &worst->live, &worst->floor, &worst->members,
                  &point->still_ms) == 6;
}

/* Reads the header and the points from the file's text, which it modifies. It stops at the first
 * malformed line. */
static void parse_history_file(struct day *day, char *text)
{
    char *rest = NULL, *line = strtok_r(text, "\n", &rest);
    if (!line || strncmp(line, FILE_HEADER, strlen(FILE_HEADER)) != 0)
        return;
    day->pace_ms = strtoll(line + strlen(FILE_HEADER), NULL, 10);
    while (day->count < DAY_POINTS_MAX && (line = strtok_r(NULL, "\n", &rest)) &&
           parse_point_line(line, &day->points[day->count]))
        day->count++;
    if (day->count > 0)
        day->latest = day->points[day->count - 1].worst;
}

void day_read(struct day *day, const char *folder)
{
    struct fault fault;
    bool missing = false;
    size_t size = 0;
    char *text = malloc(FILE_BYTES_MAX + 1);
    day_begin(day);
    if (text && file_load(folder, FILE_NAME, text, FILE_BYTES_MAX, &size, &missing, &fault)) {
        text[size] = '\0';
        parse_history_file(day, text);
    }
    free(text);
}

bool day_write(const struct day *day, const char *folder, struct fault *fault)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (out) {
        fprintf(out, FILE_HEADER "%" PRId64 "\n", day->pace_ms);
        for (uint32_t i = 0; i < day->count; i++) {
            const struct day_point *point = &day->points[i];
            const struct day_block *worst = &point->worst;
            fprintf(out,
                    "%" PRId64 " %" PRIu64 " %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 "\n",
                    worst->time.ms, worst->height.n, worst->live, worst->floor, worst->members,
                    point->still_ms);
        }
        fclose(out);
    }
    bool ok =
        text ? file_save(folder, FILE_NAME, text, size, fault) : fault_set(fault, "out of memory");
    free(text);
    return ok;
}
