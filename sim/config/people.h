/* Models when operators do a task by hand, and in which hours they let their agents work. Each
 * operator has a time zone: a known one, or one that is drawn from the seed by the shares of
 * --zones.
 *
 *     lognormal:2h,0.5   after about so long       night   at any moment from 23:00 to 5:00
 *     within:24h         at any moment until then  day     at any moment from 9:00 to 17:00
 *     30m                after exactly so long     never
 *
 * The three on the left count only the time in which the operator is awake. Where time zones are
 * known, `night` and `day` also carry over what is left to the next day. Otherwise the last minute
 * of a working day, in which everybody would be quick, would be the best time for an upgrade.
 */
#ifndef STAGGER_SIM_PEOPLE_H
#define STAGGER_SIM_PEOPLE_H

#include "sim/base/random.h"
#include "sim/config/config.h"

#define PEOPLE_NEVER_MS INT64_MAX

/* Draws how long the operator of validator `who` takes to react to something that happens at
 * now_ms on the run's clock. Returns PEOPLE_NEVER_MS for never. */
int64_t people_wait_ms(const struct sim_config *config, uint64_t seed, uint32_t who, int64_t now_ms,
                       struct random *random);

/* Returns whether anything is known about the operators' time zones. */
static inline bool people_have_zones(const struct sim_config *config)
{
    return config->zones.count > 0 || config->has_own_zones;
}

/* Returns how much time a run must add to its usual limit of a day, so that the slowest operator
 * can react. */
int64_t people_most_ms(const struct duration *people);

/* Converts the configured maintenance hours from the local time of operator `who` to minutes of the
 * day on the run's clock. Two equal values mean at any time. */
void people_hours(const struct sim_config *config, uint64_t seed, uint32_t who, int32_t hours[2]);

/* Returns a duration for validator `who`: the constant, a log-normal draw, or its entry in the
 * list, depending on the kind. */
int64_t duration_draw_ms(const struct duration *duration, uint32_t who, struct random *random);

#endif
