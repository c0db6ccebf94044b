/* Finds why a node does not run or cannot vote, in an upgrade or outside of one (situation.h). */
#include <inttypes.h>

#include "node/driver/remedy.h"
#include "node/guard/guard.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/situation.h"

enum halt_defect situation_classify_failure(enum error_cause cause)
{
    static const enum halt_defect defects[] = {
        [ERROR_UNKNOWN] = DEFECT_UNKNOWN,        [ERROR_NO_HANDLER] = DEFECT_BINARY,
        [ERROR_OLDER_THAN_DATA] = DEFECT_BINARY, [ERROR_WRONG_STORES] = DEFECT_BINARY,
        [ERROR_CANNOT_LOAD] = DEFECT_BINARY,     [ERROR_TOO_EARLY] = DEFECT_TOO_EARLY,
        [ERROR_HOST_LACKS] = DEFECT_RESOURCES,   [ERROR_KILLED] = DEFECT_RESOURCES,
        [ERROR_SETTING] = DEFECT_SETTING,        [ERROR_SIGNER_AWAY] = DEFECT_UNKNOWN,
        [ERROR_DATABASE] = DEFECT_DATA,          [ERROR_WRONG_HASH] = DEFECT_STATE};
    return defects[cause];
}

struct advice situation_advise_on_setting(const struct settings *settings)
{
    static const char correct[] = "correct that setting in the node's configuration or arguments";
    const struct runtime_driver *driver = runtime_driver(settings);
    char service[SETTINGS_SERVICE_MAX];
    if (driver->is_parent)
        return advice_mention(remedy_find_service(settings, service)
                                  ? SHELL_LINE("systemctl", "restart", service)
                                  : (struct shell_line){.count = 0},
                              "%s; after a change of process.args, restart the agent", correct);
    if (driver->keeper == KEEPER_UNIT)
        return advice_mention(SHELL_LINE("systemctl", "daemon-reload"),
                              "%s; after a change of its unit, let systemd read that", correct);
    if (driver->keeper == KEEPER_CONTAINER)
        return advice_say("%s; for different arguments, create its container again", correct);
    return advice_say("%s", correct);
}

struct advice situation_advise_on_exit(const struct agent *agent, enum error_cause cause)
{
    switch (cause) {
    case ERROR_DATABASE:
        return advice_say("unless its binary is the wrong one, its data are damaged, and need a "
                          "backup or a snapshot");
    case ERROR_SETTING:
        return situation_advise_on_setting(agent->settings);
    case ERROR_WRONG_STORES:
        return advice_say(
            "its binary expects other stores than its data have, so install the right version");
    case ERROR_OLDER_THAN_DATA:
        return advice_say(
            "its binary is older than its data, so install the version of that upgrade");
    case ERROR_CANNOT_LOAD:
        return advice_say("its binary cannot be loaded, so install one that is made for this host");
    default:
        return ADVICE_NONE;
    }
}

struct advice situation_advise_comparison(const struct agent *agent)
{
    const struct next_binary *program = agent->upgrade ? &agent->upgrade->program : NULL;
    char path[COSMOVISOR_PATH_MAX];
    if (program && program->has_tree && cosmovisor_binary(&program->tree, NULL, path, NULL))
        return advice_mention(
            SHELL_LINE("sha256sum", path),
            "the cause is not known, so compare the checksum of its binary with other operators");
    return advice_say("the cause is not known, so compare the checksum of its %s with other "
                      "operators",
                      runtime_driver(agent->settings)->takes_image ? "image" : "binary");
}

bool situation_is_signing_state_ahead(const struct agent *agent)
{
    const struct guard_signing *signing = &agent->guard.signing;
    uint64_t next = vitals_get_height(&agent->vitals) + 1;
    if (!agent->vitals.run.answers || !vitals_is_node_stalled(&agent->vitals) ||
        signing->is_file_lower || vitals_get_height(&agent->vitals) == 0 ||
        agent_is_follower(agent))
        return false;
    if (vitals_measure_alone_ms(&agent->vitals) > 0 && !vitals_is_halt_proven(&agent->vitals))
        return false;
    bool are_others_ahead = (vitals_is_report_fresh(&agent->vitals, VITALS_OTHERS) &&
                             agent->vitals.course.reports[VITALS_OTHERS].height > next) ||
                            (vitals_is_report_fresh(&agent->vitals, VITALS_PEERS) &&
                             agent->vitals.course.reports[VITALS_PEERS].height > next + 1);
    return signing->copy.point.height > next && !are_others_ahead;
}

struct advice situation_advise_on_signing_state(const struct agent *agent)
{
    const struct guard_signing *signing = &agent->guard.signing;
    if (signing->copy.point.height == vitals_get_height(&agent->vitals) + 1)
        return advice_say(
            "its key has signed for the next block, and its node lacks those votes; "
            "put back the WAL that a restore has replaced, unless all validators have "
            "agreed to reset their signing states");
    return advice_mention(SHELL_LINE("stagger", "signing-state", "reset"),
                          "its signing state is at height %" PRIu64 ", so it signs nothing before "
                          "that; only if all validators have agreed to return, %slet it sign these "
                          "heights again, which risks a double signature",
                          signing->copy.point.height,
                          signing->is_put_back ? "" : "put the backup's file in its place, and ");
}
