/* Finds why a node does not run or cannot vote, in an upgrade or outside of one (situation.h). */
#include <glob.h>
#include <inttypes.h>
#include <string.h>

#include "node/backup/folder.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/driver/remedy.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/situation.h"

constexpr int64_t VOTES_MS = 60000; /* in which a node votes after its start */
constexpr int64_t NS_PER_MS = 1000000;

enum halt_defect situation_classify_failure(enum error_cause cause)
{
    static const enum halt_defect defects[] = {[ERROR_UNKNOWN] = DEFECT_UNKNOWN,
                                               [ERROR_NO_HANDLER] = DEFECT_BINARY,
                                               [ERROR_OLDER_THAN_DATA] = DEFECT_BINARY,
                                               [ERROR_WRONG_STORES] = DEFECT_BINARY,
                                               [ERROR_CANNOT_LOAD] = DEFECT_BINARY,
                                               [ERROR_TOO_EARLY] = DEFECT_TOO_EARLY,
                                               [ERROR_HOST_LACKS] = DEFECT_RESOURCES,
                                               [ERROR_KILLED] = DEFECT_RESOURCES,
                                               [ERROR_FLAG] = DEFECT_FLAG,
                                               [ERROR_SIGNER_AWAY] = DEFECT_UNKNOWN,
                                               [ERROR_WRONG_HASH] = DEFECT_STATE};
    return defects[cause];
}

/* Returns the command that makes the node's next start use changed arguments, or none. */
static struct shell_line make_reload_command(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    char service[SETTINGS_SERVICE_MAX];
    if (driver->is_parent && remedy_find_service(settings, service))
        return SHELL_LINE("systemctl", "restart", service);
    return driver->keeper == KEEPER_UNIT ? SHELL_LINE("systemctl", "daemon-reload")
                                         : (struct shell_line){};
}

struct advice situation_advise_on_setting(const struct settings *settings, const char *sentence)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    const char *reload = "";
    if (driver->is_parent)
        reload = "; after a change of process.args, restart the agent";
    else if (driver->keeper == KEEPER_UNIT)
        reload = "; after a change of its unit, let systemd read that";
    else if (driver->keeper == KEEPER_CONTAINER)
        reload = "; for different arguments, create its container again";
    return advice_mention(make_reload_command(settings), "%s%s", sentence, reload);
}

struct advice situation_advise_on_arguments(const struct agent *agent)
{
    const struct working_difference *difference = &agent->guard.basis.difference;
    const struct shell_line reload = make_reload_command(agent->settings);
    if (difference->is_agent_file_back)
        return advice_offer(reload,
                            "restart the agent, which reads process.args only at its start");
    if (difference->is_agent_file_merged)
        return advice_mention(reload, "then restart the agent");
    return situation_advise_on_setting(agent->settings, "correct them where the node is started");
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

/* A consensus that has never left round 0 can also stand because its version hangs. A node that
 * replays its WAL logs refused votes too, but it then has its own. */
bool situation_has_lost_own_vote(const struct agent *agent)
{
    const json_t *call = rollcall_get(agent->rollcall);
    const struct guard_signing *signing = &agent->guard.signing;
    bool stands = rollcall_has_no_votes(call) || rollcall_awaits_own_prevote(agent->rollcall);
    bool lacks_vote = json_is_false(json_object_get(call, "own_vote"));
    bool has_signed = !signing->is_file_lower &&
                      signing->copy.point.height == vitals_get_height(&agent->vitals) + 1 &&
                      (int64_t)signing->copy.point.round >= in_number(call, "round");
    if (!agent->vitals.run.answers || is_recent(agent->vitals.run.height_ms, VOTES_MS))
        return false;
    if (lacks_vote && *agent->guard.cause.refused_vote) /* even if its signer is remote */
        return true;
    return has_signed && (lacks_vote || (stands && signing->copy.point.round > 0));
}

/* Returns a Unix time just before the node has written its lost votes. It does that right after its
 * signing state. A remote signer leaves that file old, and then the latest block has to do. */
static int64_t find_vote_time_ns(const struct vitals *vitals, const char *home)
{
    char state[PLACE_MAX];
    place_signed(home, state);
    return place_signs_remotely(home) ? vitals->run.answer.block.time.ms * NS_PER_MS
                                      : disk_read_mtime_ns(state);
}

/* Finds the WAL that a restore has put aside with the votes of `voted_ns`, and the folder in which
 * it belongs. It is the oldest one that is not older than those. */
static bool find_replaced_wal(const char *home, int64_t voted_ns, char replaced[PLACE_MAX],
                              char folder[PLACE_MAX])
{
    char pattern[PLACE_MAX];
    glob_t found = {};
    int64_t chosen_ns = INT64_MAX;
    place_find_wal_file(home, folder);
    text_fit(pattern, sizeof pattern, "%s/data/cs.wal/wal", home);
    if (strcmp(folder, pattern) != 0)
        return false;
    *strrchr(folder, '/') = '\0';
    (void)glob(text_fit(pattern, sizeof pattern, "%s/" BACKUP_REPLACED "*/cs.wal/wal", home), 0,
               nullptr, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const int64_t written_ns = disk_read_mtime_ns(found.gl_pathv[i]);
        if (written_ns >= voted_ns && written_ns < chosen_ns) {
            chosen_ns = written_ns;
            text_fit(replaced, PLACE_MAX, "%s", found.gl_pathv[i]);
            *strrchr(replaced, '/') = '\0';
        }
    }
    globfree(&found);
    return chosen_ns != INT64_MAX;
}

/* Adds the steps of "This validator cannot vote" in OPERATOR.md. A pause needs a block on a chain
 * that has one. */
static void advise_on_lost_wal(const struct agent *agent, struct problem *problem)
{
    const char *home = place_home(agent->settings);
    const bool can_pause =
        settings_watches_only(agent->settings) && runtime_driver(agent->settings)->starts;
    char replaced[PLACE_MAX], folder[PLACE_MAX];
    const struct shell_line pause =
        SHELL_LINE("stagger", "pause", "--force", "--stop", "--reason", "WAL", "--wait");
    problem_explain(problem,
                    "its key has signed for the next block, and its node lacks those votes");
    problem_advise(problem,
                   advice_mention(can_pause ? pause : (struct shell_line){},
                                  "put back the WAL, unless all validators have agreed to reset "
                                  "their signing states; first stop %s",
                                  can_pause ? "the node" : "the agent and the node"));
    if (home && find_replaced_wal(home, find_vote_time_ns(&agent->vitals, home), replaced, folder))
        problem_advise(problem,
                       advice_mention(SHELL_LINE("mv", "-T", "--backup=numbered", replaced, folder),
                                      "move back the WAL that a restore has replaced"));
    else
        problem_advise(problem, advice_say("replace the folder cs.wal by the one from before the "
                                           "restore; without that, only the missing validators can "
                                           "end the halt"));
    if (can_pause)
        problem_advise(problem,
                       advice_mention(SHELL_LINE("stagger", "unpause"), "then start it again"));
}

static struct advice advise_reset(const struct guard_signing *signing)
{
    return advice_mention(SHELL_LINE("stagger", "signing-state", "reset"),
                          "its signing state is at height %" PRIu64 ", so it signs nothing before "
                          "that; only if all validators have agreed to return, %slet it sign these "
                          "heights again, which risks a double signature",
                          signing->copy.point.height,
                          signing->is_put_back ? "" : "put the backup's file in its place, and ");
}

void situation_advise_on_signing_state(const struct agent *agent, struct problem *problem)
{
    const struct guard_signing *signing = &agent->guard.signing;
    if (signing->copy.point.height <= vitals_get_height(&agent->vitals) + 1)
        advise_on_lost_wal(agent, problem);
    else
        problem_advise(problem, advise_reset(signing));
}
