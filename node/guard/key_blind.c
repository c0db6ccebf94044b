/* Finds out whether a spare would go unnoticed: the node cannot look for it (key_check.c), and the
 * agent can ask no other node. */
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/guard/key_internal.h"
#include "node/home/places.h"
#include "node/home/signer_check.h"

bool key_can_judge_check(const struct agent *agent)
{
    return place_home(agent->settings) && (node_log_is_available(&agent->guard.cause.log) ||
                                           settings_given(agent->settings, SETTING_COMMAND_HEALTH));
}

/* Returns how the agent gets the right to change the settings in this home. */
static struct fault advise_on_rights(const char *home)
{
    struct fault advice;
    struct stat about;
    const struct passwd *owner = stat(home, &about) == 0 ? getpwuid(about.st_uid) : nullptr;
    if (owner && owner->pw_uid == geteuid())
        (void)fault_set(&advice, "give that file and its folder to %.32s", owner->pw_name);
    else
        (void)fault_set(&advice,
                        "let the agent run as the home's owner with `stagger setup --start --user "
                        "%.32s`",
                        owner ? owner->pw_name : "NAME");
    return advice;
}

/* Checks that the agent could have the node look for a spare. If not, it writes the cause, and how
 * to remove that. */
static bool check_means(const struct agent *agent, struct fault *cause, struct fault *remedy)
{
    const char *home = place_home(agent->settings);
    if (!home) {
        (void)fault_set(remedy, "set process.home");
        return fault_set(cause, "the agent does not know its home");
    }
    switch (signer_check_find_obstacle(home, cause)) {
    case SIGNER_CHECK_POSSIBLE:
        return true;
    case SIGNER_CHECK_OVERRULED:
        (void)fault_set(remedy, "remove that");
        break;
    case SIGNER_CHECK_TOO_EARLY:
        (void)fault_set(remedy, "set that option to true");
        break;
    case SIGNER_CHECK_UNWRITABLE:
        *remedy = advise_on_rights(home);
        break;
    }
    return false;
}

bool guard_will_node_check_key(const struct agent *agent)
{
    struct fault cause, remedy;
    return key_is_check_due(agent) && key_can_judge_check(agent) &&
           check_means(agent, &cause, &remedy);
}

bool guard_would_miss_spare(const struct agent *agent, struct fault *why)
{
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    struct fault cause, remedy;
    if (!agent->guard.key.is_local || agent_is_follower(agent) || !driver->starts ||
        driver->runs_commands || guard_get_key_sight(agent).has_sources ||
        check_means(agent, &cause, &remedy))
        return false;
    (void)fault_set(why,
                    "the node could not look for a spare after a maintenance, since %.150s: set "
                    "chain.others with `stagger setup --start --others URL`, or %.120s",
                    cause.text, remedy.text);
    return true;
}

bool guard_would_start_unchecked(const struct agent *agent, struct fault *why)
{
    const struct key_sight sight = guard_get_key_sight(agent);
    struct fault cause = agent->guard.key.check.trouble, remedy;
    bool is_watched = sight.sees_new_blocks || sight.has_recent_block || sight.is_unasked;
    bool never_could =
        runtime_driver(agent->settings)->runs_commands && !key_can_judge_check(agent);
    if (!key_is_check_due(agent) || is_watched || never_could || guard_awaits_key_release(agent))
        return false;
    if (check_means(agent, &cause, &remedy) && !*cause.text &&
        (!agent->guard.key.check.debt.listens_first ||
         signer_check_can_listen(place_home(agent->settings), &cause)))
        return false;
    (void)fault_set(why, "the node cannot look for a spare before it signs, since %.250s",
                    cause.text);
    return true;
}
