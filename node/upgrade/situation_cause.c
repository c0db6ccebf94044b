/* Finds why a node does not run or cannot vote, in an upgrade or outside of one (situation.h). */
#include <inttypes.h>

#include "node/base/phrase.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/upgrade/situation.h"

/* The order matters: a database that is locked, lacks a right or lacks room is not damaged. Nor is
 * one that the binary cannot load because it registers the wrong stores. */
enum halt_defect situation_classify_failure(const char *error)
{
    static const struct {
        enum phrase phrase;
        enum halt_defect defect;
    } causes[] = {{PHRASE_BINARY_TOO_EARLY, DEFECT_TOO_EARLY},
                  {PHRASE_DISK_FULL, DEFECT_RESOURCES},
                  {PHRASE_HOST_LACKS, DEFECT_RESOURCES},
                  {PHRASE_ADDRESS_IN_USE, DEFECT_RESOURCES},
                  {PHRASE_UNKNOWN_FLAG, DEFECT_SETTING},
                  {PHRASE_BAD_SETTING, DEFECT_SETTING},
                  {PHRASE_WRONG_STORES, DEFECT_BINARY},
                  {PHRASE_DATABASE_BROKEN, DEFECT_DATA},
                  {PHRASE_WRONG_HASH, DEFECT_STATE},
                  {PHRASE_APP_HASH, DEFECT_STATE},
                  {PHRASE_KILLED, DEFECT_RESOURCES}};
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++)
        if (phrase_is_in(error, causes[i].phrase))
            return causes[i].defect;
    return DEFECT_BINARY;
}

struct advice situation_advise_on_setting(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    const char *then = "";
    if (driver->is_parent)
        then = "; after a change of process.args, restart the agent";
    else if (driver->keeper == KEEPER_UNIT)
        then = "; after a change of its unit, let systemd reload its units (daemon-reload)";
    else if (driver->keeper == KEEPER_CONTAINER)
        then = "; for different arguments, create its container again";
    return advice_say("correct that setting in the node's configuration or arguments%s", then);
}

struct advice situation_advise_on_exit(const char *error)
{
    enum halt_defect defect = situation_classify_failure(error);
    if (defect == DEFECT_DATA)
        return advice_say("unless its binary is the wrong one, its data are damaged, and need a "
                          "backup or a snapshot");
    if (defect == DEFECT_SETTING)
        return advice_say("correct that setting in the node's configuration or arguments");
    if (phrase_is_in(error, PHRASE_WRONG_STORES))
        return advice_say(
            "its binary expects other stores than its data have, so install the right version");
    return phrase_is_in(error, PHRASE_BEFORE_MISSING_PLAN)
               ? advice_say(
                     "its binary is older than its data, so install the version of that upgrade")
               : ADVICE_NONE;
}

bool situation_is_signing_state_ahead(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    const struct guard_signing *signing = &agent->guard.signing;
    uint64_t next = progress->height + 1;
    if (!progress->answers || !guard_is_node_stalled(agent) || signing->is_file_lower ||
        progress->height == 0 || agent_is_follower(agent))
        return false;
    if (witness_measure_alone_ms(agent) > 0 && !guard_is_halt_proven(agent))
        return false;
    bool are_others_ahead =
        (witness_is_fresh(&progress->others) && progress->others.height > next) ||
        (witness_is_fresh(&progress->peers) && progress->peers.height > next + 1);
    return signing->copy.point.height > next && !are_others_ahead;
}

struct advice situation_advise_on_signing_state(const struct agent *agent)
{
    const struct guard_signing *signing = &agent->guard.signing;
    if (signing->copy.point.height == agent->guard.progress.height + 1)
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
