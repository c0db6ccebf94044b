/* The operator's own limits ([limits] of the settings) as the core wants them. They only withhold: whatever stands
 * here, no turn is taken that the draw has not given.
 *
 *     [limits]
 *     floor = 20                  own_floor
 *     freeze = 3                  unset: COORD_FREEZE_DEFAULT, 0: COORD_FREEZE_OFF
 *     hours = 22:00-04:00         from 22:00 up to, but not including, 04:00 UTC, by header time
 *
 * Hours go from 00:00 to 23:59, and "22-4" is 22:00-04:00; the end may be 24:00. Both alike is a fault, since it could be
 * meant as always and as never.
 */
#ifndef STAGGER_NODE_LIMITS_H
#define STAGGER_NODE_LIMITS_H

#include "coord/coord.h"
#include "node/settings/settings.h"

/* False with a fault that names the setting; then *policy is as it was. */
MUST_CHECK bool limits_policy(const struct settings *settings, struct coord_policy *policy,
                              struct fault *fault);

/* The hours of this setting in minutes of the day; both 0: it is unset. */
MUST_CHECK bool limits_hours(const struct settings *settings, enum setting setting,
                             int32_t *from_min, int32_t *to_min, struct fault *fault);

/* Returns a note if a limit is set that cannot have any effect with these settings; otherwise NULL. */
const char *limits_find_idle_limit(const struct settings *settings);

#endif
