/* Draws the reaction times, time zones and maintenance hours of simulated operators. */
#include "sim/config/people.h"

#define HOUR_MS INT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)
#define DAY_MINUTES (24 * 60)
#define MINUTE_MS INT64_C(60000)

/* The labels of this file's random streams. */
enum { STREAM_ZONES = 90, STREAM_HOUR };

/* Returns the operator's offset from UTC. It depends only on the seed and `who`. */
static int64_t draw_time_zone_ms(const struct sim_config *c, uint64_t seed, uint32_t who)
{
    struct random random = random_stream(seed, STREAM_ZONES, who);
    int64_t anywhere_ms = (int64_t)random_below(&random, 24) * HOUR_MS;
    double place = random_unit(&random);
    if (c->operators && c->operators[who].has_zone)
        return c->operators[who].zone_minutes * MINUTE_MS;
    for (uint32_t i = 0; i < c->zones.count; i++) {
        place -= c->zones.shares[i];
        if (place < 0)
            return c->zones.minutes[i] * MINUTE_MS;
    }
    return anywhere_ms;
}

/* Returns how far the operator's clock is ahead of the run's, from 0 to a day. Where time zones are
 * known and the hour is not, each run has a different one. */
static int64_t find_clock_offset_ms(const struct sim_config *c, uint64_t seed, uint32_t who)
{
    struct random random = random_stream(seed, STREAM_HOUR, 0);
    int64_t offset_ms = draw_time_zone_ms(c, seed, who);
    if (people_have_zones(c)) {
        int64_t minute =
            c->utc_minute >= 0 ? c->utc_minute : (int64_t)random_below(&random, DAY_MINUTES);
        offset_ms += minute * MINUTE_MS - c->clock_origin_ms / MINUTE_MS * MINUTE_MS;
    }
    return (offset_ms % DAY_MS + DAY_MS) % DAY_MS;
}

int64_t duration_draw_ms(const struct duration *d, uint32_t who, struct random *random)
{
    if (d->kind == DURATION_LIST)
        return d->list_ms[who % d->list_count];
    return d->kind == DURATION_LOGNORMAL ? random_lognormal_ms(random, d->median_ms, d->sigma)
                                         : d->median_ms;
}

/* Returns the wait from local_ms until a random moment in a daily window that begins at from_ms. If
 * the window is open now, the moment lies in what is left of it. */
static int64_t draw_wait_for_window_ms(int64_t from_ms, int64_t length_ms, int64_t local_ms,
                                       struct random *random)
{
    int64_t since = (local_ms - from_ms + 2 * DAY_MS) % DAY_MS;
    bool now = since < length_ms;
    int64_t left = now ? length_ms - since : length_ms;
    return (now ? 0 : DAY_MS - since) + (int64_t)random_below(random, (uint64_t)left);
}

/* Returns the wait from local_ms until work_ms have passed within a daily window that begins at
 * from_ms. */
static int64_t measure_work_in_window_ms(int64_t from_ms, int64_t length_ms, int64_t local_ms,
                                         int64_t work_ms)
{
    int64_t since = (local_ms - from_ms + 2 * DAY_MS) % DAY_MS;
    int64_t total_ms = (since < length_ms ? since : length_ms) + work_ms;
    return total_ms / length_ms * DAY_MS + total_ms % length_ms - since;
}

/* Draws the wait of an operator who works only in a daily window. */
static int64_t draw_shift_wait_ms(const struct sim_config *c, int64_t local_ms,
                                  struct random *random)
{
    bool night = c->people.kind == DURATION_NIGHT;
    int64_t from_ms = (night ? 23 : 9) * HOUR_MS, length_ms = (night ? 6 : 8) * HOUR_MS;
    if (!people_have_zones(c))
        return draw_wait_for_window_ms(from_ms, length_ms, local_ms, random);
    return measure_work_in_window_ms(from_ms, length_ms, local_ms,
                                     (int64_t)random_below(random, (uint64_t)length_ms));
}

int64_t people_wait_ms(const struct sim_config *c, uint64_t seed, uint32_t who, int64_t now_ms,
                       struct random *random)
{
    const struct duration *people = &c->people;
    int64_t local_ms = now_ms + find_clock_offset_ms(c, seed, who);
    if (people->kind == DURATION_NEVER)
        return PEOPLE_NEVER_MS;
    if (people->kind == DURATION_NIGHT || people->kind == DURATION_DAY)
        return draw_shift_wait_ms(c, local_ms, random);
    int64_t work_ms = people->kind == DURATION_WITHIN
                          ? (int64_t)random_below(random, (uint64_t)people->median_ms)
                          : duration_draw_ms(people, who, random);
    int64_t awake_minutes = (c->sleep[0] - c->sleep[1] + DAY_MINUTES) % DAY_MINUTES;
    if (awake_minutes == 0)
        return work_ms;
    return measure_work_in_window_ms(c->sleep[1] * MINUTE_MS, awake_minutes * MINUTE_MS, local_ms,
                                     work_ms);
}

int64_t people_most_ms(const struct duration *people)
{
    bool by_clock = people->kind == DURATION_NIGHT || people->kind == DURATION_DAY;
    if (by_clock)
        return DAY_MS;
    return people->kind == DURATION_WITHIN ? people->median_ms : 0;
}

void people_hours(const struct sim_config *c, uint64_t seed, uint32_t who, int32_t hours[2])
{
    int32_t zone = (int32_t)(find_clock_offset_ms(c, seed, who) / MINUTE_MS);
    for (int i = 0; i < 2; i++)
        hours[i] =
            c->hours[0] == c->hours[1] ? 0 : (c->hours[i] - zone + DAY_MINUTES) % DAY_MINUTES;
}
