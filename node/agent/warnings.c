#include "node/agent/warnings.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "node/agent/internal.h"
#include "node/agent/precheck.h"
#include "node/agent/restart.h"
#include "node/agent/stop_gate.h"
#include "node/backup/backup.h"
#include "node/base/json_value.h"
#include "node/chain/proposals.h"
#include "node/status/concern_stopped.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/target.h"

/* Returns the name of an upgrade that is scheduled, announced or being voted on; or NULL. */
static const char *find_pending_upgrade(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct agreed_record *agreed = agreed_summarize(agent).record;
    if (agent_node_or_chain_is_upgrading(agent))
        return NULL;
    if (facts->next.present)
        return facts->next.name;
    if (agreed->stage == AGREED_PLANNED)
        return agreed->plan.name;
    if (facts->ballot_count > 0)
        return facts->ballots[0].plan.name;
    return facts->proposals && facts->proposals->count > 0 ? facts->proposals->list[0].name : NULL;
}

/* Most upgrades are not named like their release, so the agent cannot tell by the name whether a
 * version is theirs. */
static void warn_of_pending_upgrade(const struct agent *agent, const char *target, json_t *list)
{
    const char *name = find_pending_upgrade(agent);
    char word[SHELL_TEXT_MAX];
    if (!name || strcasecmp(name, target) == 0 || target_is_rolling(agent, name))
        return;
    shell_quote_word(name, word);
    json_array_append_new(
        list, json_sprintf("upgrade %s is pending, and this request installs %s before it. If that "
                           "is the upgrade's version, run `stagger cancel`, and prepare it with "
                           "`stagger upgrade prepare --name %s %s`",
                           word, target, word,
                           runtime_traits(agent->runtime)->takes_image ? "--image IMAGE"
                                                                       : "--file FILE"));
}

static void warn_of_no_way_back(const struct agent *agent, json_t *list)
{
    if (backup_is_out_of_reach(agent->settings))
        json_array_append_new(
            list, json_string("the agent cannot write to the node's home, so this version is "
                              "installed without a backup: see `stagger check`"));
    if (runtime_traits(agent->runtime)->runs_commands &&
        !settings_given(agent->settings, SETTING_COMMAND_RESTORE))
        json_array_append_new(
            list, json_string("this cannot be undone, as command.restore is not set: if this "
                              "version fails, a rollback starts it again"));
}

/* Says what a request risks that goes ahead although turns have ended before a plan's height. */
static void warn_of_close_height(const struct agent *agent, const struct agent_request *request,
                                 json_t *list)
{
    struct coord core = agent->core;
    if (stop_heeds(stop_gate_classify_request(agent, request), STOP_HEIGHT_NEAR) ||
        !agent_is_ready(agent))
        return;
    core.plan = agent_derive_plan(agent, (struct stop_wish){.cause = STOP_FOR_TURN});
    core.memory.state = COORD_IDLE;
    core.memory.expected_ms = agent_expected_ms(agent, request);
    const char *name = find_pending_upgrade(agent);
    if (!coord_is_height_too_close(&core, agent_view(agent)) || core.head.n == core.plan.height.n)
        return;
    json_array_append_new(
        list,
        json_sprintf("upgrade %s comes at height %" PRIu64 ", and the chain is at %" PRIu64
                     ": each transaction, also of this request, makes two blocks. If this "
                     "validator is not back by then, the chain halts there unless enough of "
                     "the others are ready",
                     name ? name : agent_facts(agent)->next.name, core.plan.height.n, core.head.n));
}

/* The core's fact is used, since the node no longer counts as migrating once its stop has begun. */
static void warn_of_migration(const struct agent *agent, const struct agent_request *request,
                              json_t *list)
{
    if (agent->turn.policy.node_migrates && stop_gate_is_for_request(agent, request) &&
        !stop_heeds(stop_gate_classify_request(agent, request), STOP_NO_BACKUP))
        json_array_append_new(list, json_string("this interrupts a migration, which can leave the "
                                                "data damaged, and there is no backup"));
}

/* Says what becomes of a patch or a snapshot that waits for its turn. A restart without a turn
 * leaves it so. */
static void warn_of_waiting_patch(const struct agent *agent, const struct agent_request *request,
                                  json_t *list)
{
    const struct requests *requests = &agent->owner.requests;
    const char *waiting =
        requests_has_waiting_load(requests) ? "the snapshot" : requests_get_waiting_patch(requests);
    if (request->question != ASK_REBOOT || !*waiting || strcmp(waiting, request->target) == 0 ||
        restart_takes_request(agent, request))
        return;
    json_array_append_new(
        list,
        agent_request_only_restarts(request)
            ? json_sprintf("the restart joins the request for %s, and installs that", waiting)
            : json_sprintf("the request for %s, which waits for its turn, is dropped", waiting));
}

json_t *warnings_list_for_request(const struct agent *agent, const struct agent_request *request)
{
    json_t *list = json_array();
    const char *finding = precheck_get_finding(agent, request);
    if (*finding)
        json_array_append_new(list, json_sprintf("the node cannot start again%s: %s",
                                                 agent->node.findings.can_be_repaired
                                                     ? ", unless your hook or script repairs this"
                                                     : "",
                                                 finding));
    json_t *doubt = precheck_find_doubt(agent, request);
    if (doubt)
        json_array_append_new(list, doubt);
    warn_of_close_height(agent, request, list);
    warn_of_migration(agent, request, list);
    warn_of_waiting_patch(agent, request, list);
    if (request->question == ASK_REBOOT && *request->target && !request->restore &&
        !request->takes_way_back) {
        warn_of_pending_upgrade(agent, request->target, list);
        warn_of_no_way_back(agent, list);
    }
    if (request->question == ASK_PAUSE && *stopped_get_old_unit(agent))
        json_array_append_new(list,
                              json_text(problem_describe(status_explain_old_unit(agent)).text));
    return list;
}

json_t *warnings_add_to_answer(json_t *answer, const char *key, json_t *warnings)
{
    if (in_bool(answer, "ok") && json_array_size(warnings) > 0 &&
        json_array_extend(json_object_get(answer, key), warnings) != 0)
        json_set(answer, key, json_incref(warnings));
    json_decref(warnings);
    return answer;
}
