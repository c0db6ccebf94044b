#include "node/settings/limits.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/input.h"

#define HOUR_MIN 60
#define DAY_MIN (24 * HOUR_MIN)

/* "22:00", "22.00", "22" and "4" in minutes of the day, at most `max`; moves on behind it and the blanks around it. */
static bool clock_read(const char **text, long max, int32_t *minute)
{
    static const char digits[] = "0123456789";
    const char *at = *text + strspn(*text, " ");
    size_t length = strspn(at, digits);
    long hours = strtol(at, NULL, 10), minutes = 0;
    if (length < 1 || length > 2)
        return false;
    at += length;
    if (*at == ':' || *at == '.') {
        if (strspn(at + 1, digits) != 2)
            return false;
        minutes = strtol(at + 1, NULL, 10);
        at += 3;
    }
    *text = at + strspn(at, " ");
    *minute = (int32_t)(hours * HOUR_MIN + minutes);
    return minutes < HOUR_MIN && *minute <= max;
}

bool limits_hours(const struct settings *settings, enum setting setting, int32_t *from_min,
                  int32_t *to_min, struct fault *fault)
{
    const char *text = settings_text(settings, setting), *at = text;
    char quoted[INPUT_QUOTE_MAX];
    *from_min = *to_min = 0;
    if (!text)
        return true;
    if (!clock_read(&at, DAY_MIN - 1, from_min) || *at++ != '-' ||
        !clock_read(&at, DAY_MIN, to_min) || (*at && strcasecmp(at, "UTC") != 0))
        return settings_refuse(settings, setting, fault,
                               "\"%s\" is not accepted; expected two times of the day in UTC, "
                               "such as 22:00-04:00",
                               input_quote(text, quoted));
    if (*from_min == *to_min)
        return settings_refuse(
            settings, setting, fault,
            "it begins and ends at the same time; leave it out to allow every hour");
    return true;
}

static int64_t freeze_of(const struct settings *settings)
{
    if (!settings_given(settings, SETTING_LIMITS_FREEZE))
        return COORD_FREEZE_DEFAULT;
    uint64_t overdue = settings_whole(settings, SETTING_LIMITS_FREEZE);
    return overdue == 0 ? COORD_FREEZE_OFF : (int64_t)overdue;
}

bool limits_policy(const struct settings *settings, struct coord_policy *policy,
                   struct fault *fault)
{
    struct coord_policy made = coord_policy_default();
    made.own_floor = (int64_t)settings_whole(settings, SETTING_LIMITS_FLOOR);
    made.max_offline = (int64_t)settings_whole(settings, SETTING_LIMITS_MAX_OFFLINE);
    made.freeze = freeze_of(settings);
    made.window_margin_ms = settings_ms(settings, SETTING_LIMITS_WINDOW_MARGIN);
    made.domain_max = (uint32_t)settings_whole(settings, SETTING_LIMITS_DOMAIN_MAX);
    made.failures_max = (uint32_t)settings_whole(settings, SETTING_LIMITS_FAILURES_MAX);
    made.attempts_max = (uint32_t)settings_whole(settings, SETTING_LIMITS_ATTEMPTS);
    made.retry_ms = settings_ms(settings, SETTING_LIMITS_RETRY);
    made.sends_fillers = !settings_chain(settings)->empty_blocks;
    if (!limits_hours(settings, SETTING_LIMITS_HOURS, &made.hours_from_min, &made.hours_to_min,
                      fault))
        return false;
    *policy = made;
    return true;
}

const char *limits_find_idle_limit(const struct settings *settings)
{
    bool has_domain_max = settings_whole(settings, SETTING_LIMITS_DOMAIN_MAX) > 0;
    bool has_failures_max = !settings_is_default(settings, SETTING_LIMITS_FAILURES_MAX) &&
                            settings_whole(settings, SETTING_LIMITS_FAILURES_MAX) > 0;
    bool watches = settings_watches_only(settings);
    bool gossips = !watches && !settings_bool(settings, SETTING_GOSSIP_OFF);
    if (watches && settings_given(settings, SETTING_CHARTER_RESERVE) &&
        settings_whole(settings, SETTING_CHARTER_RESERVE) > 0)
        return "charter.reserve has no effect on this chain, unless it is 0";
    if (has_domain_max && watches)
        return "limits.domain_max has no effect on this chain, where agents do not gossip; to keep "
               "your own nodes from going down together, make them a [group]";
    if (has_domain_max && !gossips)
        return "limits.domain_max has no effect with gossip.off";
    if (has_domain_max && !settings_given(settings, SETTING_GOSSIP_DOMAIN))
        return "limits.domain_max has no effect without gossip.domain";
    return has_failures_max && !gossips
               ? "limits.failures_max has no effect, as this agent does not gossip"
               : NULL;
}
