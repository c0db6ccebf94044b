/* Draws the reaction times, time zones and maintenance hours of simulated operators. */
#include "sim/config/people.h"

#define HOUR_MS INT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)
#define DAY_MINUTES (24 * 60)
#define STREAM_ZONES 90 /* the label of the random stream for time zones */

/* Returns the operator's offset from UTC, 0 to 23 hours. It depends only on the seed and `who`. */
static int64_t draw_time_zone_ms(uint64_t seed, uint32_t who)
{
    struct random random = random_stream(seed, STREAM_ZONES, who);
    return (int64_t)random_below(&random, 24) * HOUR_MS;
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

int64_t people_wait_ms(const struct duration *people, uint64_t seed, uint32_t who, int64_t now_ms,
                       struct random *random)
{
    switch (people->kind) {
    case DURATION_WITHIN:
        return (int64_t)random_below(random, (uint64_t)people->median_ms);
    case DURATION_NIGHT:
        return draw_wait_for_window_ms(23 * HOUR_MS, 6 * HOUR_MS,
                                       now_ms + draw_time_zone_ms(seed, who), random);
    case DURATION_DAY:
        return draw_wait_for_window_ms(9 * HOUR_MS, 8 * HOUR_MS,
                                       now_ms + draw_time_zone_ms(seed, who), random);
    case DURATION_NEVER:
        return PEOPLE_NEVER_MS;
    default:
        return duration_draw_ms(people, who, random);
    }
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
    int32_t zone = (int32_t)(draw_time_zone_ms(seed, who) / 60000);
    for (int i = 0; i < 2; i++)
        hours[i] =
            c->hours[0] == c->hours[1] ? 0 : (c->hours[i] - zone + DAY_MINUTES) % DAY_MINUTES;
}
