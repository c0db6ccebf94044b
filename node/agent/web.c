/* The agent's routes on the web listener. */
#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#include "node/agent/host.h"
#include "node/agent/internal.h"
#include "node/agent/page.h"
#include "node/agent/recorder.h"
#include "node/base/json_secret.h"
#include "node/base/json_value.h"
#include "node/binary/plan_info.h"
#include "node/chain/proposals.h"
#include "node/status/checklist.h"
#include "node/status/concern.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/upgrade.h"
#include "node/rollcall/rollcall.h"

/* Answers /healthz with 200 always. An answer shows that the loop is alive, and waiting for
 * something is no reason for a restart. */
static void on_healthz(void *owner, struct web_exchange *exchange)
{
    (void)owner;
    web_answer_line(exchange, 200, "ok");
}

/* Answers /readyz with 200 if the agent follows the chain, and otherwise with 503 and the
 * reason. */
static void on_readyz(void *owner, struct web_exchange *exchange)
{
    const struct agent *agent = owner;
    const char *waits = agent->log.waiting_for;
    if (agent_is_following(agent))
        web_answer_line(exchange, 200, "ready");
    else
        web_answer_line(exchange, 503, *waits ? waits : status_compute(agent).sentence);
}

/* Adds what `stagger watch` needs to compare this node's upgrades with those of others. */
static void add_plans_to_compare(const struct upgrade_report *upgrade, json_t *summary,
                                 json_t *answer)
{
    const struct report_announced *announced = &upgrade->announced;
    bool is_cancelled = announced->arming == ARMING_CANCELLED;
    json_set(summary, "cancelled", json_boolean(announced->is_shown && is_cancelled));
    if (announced->arming != ARMING_ABSENT && !announced->is_shown && !is_cancelled)
        json_set(answer, "later_upgrade",
                 json_pack("{s:o, s:s, s:o, s:n}", "name", json_text(announced->name), "kind",
                           "agreed", "height", json_number(announced->height), "ready"));
}

/* Adds what the node runs, on which kind of processor, and how far it is. */
static void add_running_version(const struct agent *agent, json_t *answer)
{
    json_set(answer, "version", json_some(agent_page_get_version(agent)));
    json_set(answer, "version_is_name", json_boolean(!*vitals_get_version(&agent->vitals)));
    json_set(answer, "platform", json_string(plan_info_get_platform()));
    json_set(answer, "sha256", json_some(recorder_get_sha256(agent)));
    json_set(answer, "head",
             vitals_has_any_answer(&agent->vitals) ? json_number(vitals_get_height(&agent->vitals))
                                                   : json_null());
}

/* Adds the keys upgrade, proposed and checklist. Once the plan is scheduled, the checklist decides
 * whether the node is ready. During the vote it might not know, but scripts expect a boolean. */
static void add_upgrade(const struct agent *agent, const struct concerns *all, json_t *answer)
{
    struct upgrade_report upgrade;
    report_collect_any_plan(agent, &upgrade);
    json_t *checklist = status_build_checklist(agent, all, &upgrade);
    json_t *summary = concerns_summarize_upgrade(agent);
    if (json_is_object(checklist) && json_is_object(summary) &&
        strcmp(in_text(checklist, "phase"), "proposed") != 0)
        (void)json_object_set(summary, "ready", json_object_get(checklist, "ready"));
    upgrade_add_checksums(agent, &upgrade, summary);
    if (json_is_object(summary))
        add_plans_to_compare(&upgrade, summary, answer);
    if (json_is_object(summary) && agent_is_plan_new(agent))
        json_set(summary, "new", json_true());
    json_set(answer, "upgrade", summary);
    json_set(answer, "proposed", proposals_summarize(agent_facts(agent)));
    json_set(answer, CHECKLIST_KEY, checklist);
    report_release(&upgrade);
}

/* Returns a random name of this process, by which `stagger watch` recognizes one agent under several
 * addresses. */
static json_t *make_instance_json(void)
{
    static uint8_t name[16];
    static bool is_drawn;
    is_drawn = is_drawn || RAND_bytes(name, sizeof name) == 1;
    return is_drawn ? json_hex(name, sizeof name) : json_null();
}

/* Answers /concerns with the agent's concerns, version and next upgrade as JSON, for `stagger watch
 * --agent`, which shows many agents at once. */
static void on_concerns(void *owner, struct web_exchange *exchange)
{
    struct agent *agent = owner;
    agent_notifications_end_pages(agent);
    struct concerns *all = concerns_collect(agent);
    json_t *object = concerns_json(agent, all);
    add_upgrade(agent, all, object);
    free(all);
    json_object_update_new(object,
                           json_pack("{s:o, s:o, s:o, s:s}", "time", agent_time_json(agent_now()),
                                     "moniker", json_text(agent->self.moniker), "chain_id",
                                     json_text(status_get_chain_id(agent)), "signs",
                                     agent->page ? agent->page->signs : ""));
    add_running_version(agent, object);
    json_set(object, "signs_are_old", json_boolean(agent_page_are_blocks_old(agent)));
    json_set(object, "instance", make_instance_json());
    json_t *trial = agent_trial_json(agent);
    if (json_is_object(trial))
        json_set(object, "trial", trial);
    if (rollcall_get(agent->rollcall))
        json_set(object, ROLLCALL_KEY, rollcall_copy_sums(rollcall_get(agent->rollcall)));
    web_answer(exchange, 200, "application/json", json_dump_masked(object));
    json_decref(object);
}

bool agent_web_start(struct agent *agent, struct fault *fault)
{
    agent->web = web_create(agent->loop, agent->settings, fault);
    if (!agent->web)
        return !fault->text[0];
    web_add_route(agent->web, &(struct web_route){"/healthz", WEB_GET, on_healthz, agent});
    web_add_route(agent->web, &(struct web_route){"/readyz", WEB_GET, on_readyz, agent});
    web_add_route(agent->web, &(struct web_route){"/metrics", WEB_GET, agent_on_metrics, agent});
    web_add_route(agent->web, &(struct web_route){"/concerns", WEB_GET, on_concerns, agent});
    agent_host_add_routes(agent);
    agent_page_start(agent);
    return true;
}

void agent_web_stop(struct agent *agent)
{
    web_destroy(&agent->web);
    agent_page_stop(agent);
}
