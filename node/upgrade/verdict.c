/* Records the outcome of each upgrade in the history (history.h). It comes from the chain's
 * plans, or from the state machine if that has taken the node through attempts. */
#include "node/upgrade/history.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/upgrade/internal.h"
#include "node/vitals/writer.h"
#include "proto/base/utc.h"
#include "node/home/halt_settings.h"

#define BEHIND 10 /* blocks that the chain's answer may be ahead of our feed */

static json_t *format_time_json(int64_t ms)
{
    char text[UTC_TEXT_MAX];
    return json_string(utc_text_whole(ms, text));
}

/* Adds the keys of `more` to `entry` and saves it. Takes ownership of both. */
static void save_history_entry(struct agent *agent, json_t *entry, json_t *more)
{
    struct fault fault;
    json_object_update_new(entry, more);
    if (entry && !history_put(agent_dir(agent), entry, &fault))
        agent_say(agent, LEVEL_UNUSUAL, "the history of upgrades: %s", fault.text);
}

static const char *get_running_version(const struct agent *agent)
{
    return agent->runtime ? runtime_version(agent->runtime) : "";
}

/* Returns the version for people to read. For a tree's first version ("genesis") or an image's
 * digest, it uses what the node reports. */
static const char *get_display_version(const struct agent *agent)
{
    const char *now = get_running_version(agent),
               *told = vitals_get_application(&agent->vitals)->version;
    bool says = *now && strcmp(now, "genesis") != 0 && strncmp(now, "sha256:", 7) != 0;
    return says || !*told ? now : told;
}

/* --- plans, as the chain tells them --- */

/* Returns the name, time and height that identify the upgrade in the history. */
static json_t *build_entry_key(const struct pending_verdict *open)
{
    bool timed = open->time_s > 0;
    return json_pack("{s:o, s:o, s:o}", "name", json_text(open->name), "time",
                     timed ? format_time_json(open->time_s * 1000) : json_null(), "height",
                     timed ? json_null() : json_integer(open->height));
}

/* Returns the version that a plan of KIRA specifies for the node's binary, or "". */
static const char *find_plan_version(const struct agent *agent, const struct query_plan *plan)
{
    for (uint32_t i = 0; i < plan->resource_count; i++)
        if (resource_use(agent->settings, plan->resources[i].id) == RESOURCE_PROGRAM)
            return plan->resources[i].version;
    return "";
}

/* Returns the name and resources of the chain's current plan as JSON, or JSON null. The history
 * keeps them, so that a later proposal can return to the version that runs now. */
static json_t *build_previous_plan_json(const struct query_plan *current)
{
    return current->present ? json_pack("{s:o, s:o}", "name", json_text(current->name), "resources",
                                        chain_resources_json(current))
                            : json_null();
}

/* Adds a newly scheduled plan to the history, without a verdict yet. */
static void record_new_plan(struct agent *agent, const struct query_plan *plan)
{
    struct pending_verdict *open = &agent->upgrade->open;
    snprintf(open->name, sizeof open->name, "%s", plan->name);
    open->time_s = plan->upgrade_time_s;
    open->height = plan->height;
    open->late = false;
    snprintf(open->from, sizeof open->from, "%s", get_display_version(agent));
    save_history_entry(agent, build_entry_key(open),
                       json_pack("{s:s, s:I, s:s, s:o, s:o, s:o, s:o, s:n, s:n}", "kind",
                                 chain_upgrade_kind(plan), "proposal", (json_int_t)plan->proposal,
                                 "chain_id", agent->self.chain_id, "next_chain_id",
                                 json_some(plan->new_chain_id), "version",
                                 json_some(find_plan_version(agent, plan)), "from",
                                 json_some(get_display_version(agent)), "before",
                                 build_previous_plan_json(&chain_facts(agent->chain)->current),
                                 "verdict", "reason"));
}

static bool is_same_plan(const struct pending_verdict *open, const struct query_plan *plan)
{
    return plan->present && strcmp(open->name, plan->name) == 0 &&
           open->time_s == plan->upgrade_time_s && open->height == plan->height;
}

/* Returns whether the node runs the chain's current plan. Only a rolling upgrade needs a
 * comparison of versions: a node that is past a halt has a version that can follow the chain. */
static bool runs_current_plan(const struct agent *agent)
{
    const struct query_plan *current = &chain_facts(agent->chain)->current;
    const char *now = get_running_version(agent);
    return plan_get_method(current) != METHOD_ROLLING || strcmp(now, current->name) == 0 ||
           plan_leaves_node_unchanged(agent, current) ||
           (strcmp(agent->upgrade->rolling.name, current->name) == 0 &&
            rolling_is_patched(agent)) ||
           (*now && strcmp(now, find_plan_version(agent, current)) == 0);
}

/* Returns whether the node is known not to run the current plan. Where the driver does not know a
 * version by the plan's name, the request for it shows that. Without one the operator is
 * trusted. */
static bool lacks_current_version(const struct agent *agent)
{
    if (runs_current_plan(agent))
        return false;
    if (*get_running_version(agent) && !runtime_traits(agent->runtime)->takes_image)
        return true;
    const struct request *request = next_binary_find_request(agent);
    return strcmp(agent->upgrade->rolling.name, chain_facts(agent->chain)->current.name) == 0 &&
           request && !request_has_succeeded(request);
}

/* Returns whether this node itself has executed the switch that awaits its verdict, and no version
 * of the plan's name is installed. A binary that has the plan's handler does not halt for it. */
static bool is_switch_in_doubt(const struct agent *agent)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct query_plan *plan = &facts->current;
    return is_same_plan(&agent->upgrade->open, plan) && facts->plan_at.endpoint == 0 &&
           plan_get_method(plan) == METHOD_HALT && plan->instate &&
           !plan_leaves_node_unchanged(agent, plan) &&
           history_match_version(plan, get_running_version(agent)) != HISTORY_SAME_VERSION;
}

/* Returns whether the node has been asked for its version since it has executed the current
 * plan. */
static bool is_reported_version_recent(const struct agent *agent)
{
    const struct vitals_application *node = vitals_get_application(&agent->vitals);
    return *node->version ? vitals_has_fresh_heights(&agent->vitals) &&
                                (int64_t)node->applied >= chain_facts(agent->chain)->plan_at.height
                          : agent->vitals.run.has_told_version;
}

/* Returns whether the version from before the switch has executed it, and is known not to be the
 * plan's: by its number, or because it has replaced the plan's. */
static bool was_switch_passed_over(const struct agent *agent)
{
    const struct query_plan *plan = &chain_facts(agent->chain)->current;
    enum history_match match =
        history_match_version(plan, vitals_get_application(&agent->vitals)->version);
    struct height_plan since;
    return is_switch_in_doubt(agent) && match != HISTORY_SAME_VERSION &&
           strcmp(get_display_version(agent), agent->upgrade->open.from) == 0 &&
           (match == HISTORY_OTHER_VERSION ||
            history_is_version_obsolete(agent_dir(agent), plan->name, &since));
}

/* Returns whether a validator that the current plan has just paused is about to install its rolling
 * version. It stays out while its agent listens, since it then needs no permit. */
static bool is_about_to_install(const struct agent *agent)
{
    const struct query_plan *plan = &chain_facts(agent->chain)->current;
    const enum spread_answer answer = agent->upgrade->rolling.wait.answer;
    const char *needs;
    if (upgrade_now(agent).ms >= chain_upgrade_time(plan).ms + 2 * SPREAD_LISTEN_MS)
        return false;
    if (answer == SPREAD_HOLDS || answer == SPREAD_AWAITS_FIRST)
        return false;
    return rolling_is_pending(agent) && rolling_is_allowed(agent) &&
           rolling_is_ready(agent, &needs);
}

void upgrade_explain_pause(const struct agent *agent, struct coord_self *own)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    uint64_t failed = agent->upgrade->open.failed;
    bool timed = agent->upgrade->timed && facts->plan_at.known;
    /* one that was read before the validator left the set is an earlier one, whose version it
     * runs */
    if (agent->feed && agent->turn.started)
        timed &= facts->plan_at.height + 2 >=
                 (int64_t)feed_validator(agent->feed, agent->core.self).since.n;
    /* The chain pauses validators a block before the plan becomes its current one. */
    timed &= !facts->next.present || upgrade_now(agent).ms < chain_upgrade_time(&facts->next).ms;
    bool paused = own->status == COORD_IS_PAUSED;
    bool back = timed && failed > facts->current.proposal; /* to the version that runs */
    bool known = timed && facts->current.present;
    own->by_upgrade = paused && (known || back) && facts->unvoted > 0 &&
                      facts->unvoted == (back ? failed : facts->current.proposal);
    /* After a rolling plan the old version still follows the chain, and after a halt none does. */
    own->upgraded = paused && (back || (known && !is_about_to_install(agent)));
}

/* Returns the latest height at which the chain might have reported its plan. Not every node says
 * which it was. */
static int64_t estimate_plan_query_height(const struct agent *agent)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    int64_t head = agent->feed ? (int64_t)feed_head(agent->feed).n : 0;
    int64_t latest = facts->status.latest_height > head ? facts->status.latest_height : head;
    return facts->plan_at.height > 0 ? facts->plan_at.height : latest + BEHIND;
}

/* Returns why a plan has ended before its time. A rolling one can have been installed by then. */
static const char *explain_early_end(const struct agent *agent)
{
    const struct pending_verdict *open = &agent->upgrade->open;
    const enum spread_result result = rolling_outcome_find(agent, open->name, open->time_s);
    const bool is_replaced = chain_facts(agent->chain)->next.present && open->time_s > 0;
    const bool runs = open->time_s > 0 && strcmp(get_running_version(agent), open->name) == 0;
    if (result == SPREAD_UNDONE && !runs)
        return is_replaced ? "installed and undone here; a later plan has replaced it"
                           : "installed and undone here; its plan was cancelled";
    if (result != SPREAD_UNTRIED || runs)
        return is_replaced ? "installed here; a later plan has replaced it"
                           : "installed here; its plan was cancelled afterwards";
    return "cancelled before its time";
}

/* Saves in the history how the plan that is no longer scheduled has ended: "pass", "fail" (the
 * chain continued without it) or "off" (cancelled, or never installed here). It gets no verdict
 * while this node can still install it. */
static void record_plan_outcome(struct agent *agent)
{
    struct pending_verdict *open = &agent->upgrade->open;
    bool by_height = open->time_s == 0;
    bool due = by_height ? estimate_plan_query_height(agent) >= open->height
                         : agent_chain_time(agent).ms >= open->time_s * 1000;
    bool taken = by_height
                     ? due && !halt_settings_skip_height(agent->settings, (uint64_t)open->height)
                     : is_same_plan(open, &chain_facts(agent->chain)->current);
    const char *verdict = "pass";
    const char *reason = NULL;

    if (!taken) {
        const bool has_passed =
            !by_height && chain_facts(agent->chain)->next.present &&
            rolling_outcome_find(agent, open->name, open->time_s) == SPREAD_PASSED;
        if (due || !has_passed)
            verdict = due ? "fail" : "off";
        reason = due ? "the chain continued without it" : explain_early_end(agent);
    } else if (was_switch_passed_over(agent)) {
        verdict = "fail";
        reason = "the chain has not halted for it, and the previous version still runs";
    }
    open->late = taken && lacks_current_version(agent);
    if (open->late) {
        open->late = !chain_facts(agent->chain)->next.present; /* it may still be installed */
        verdict = open->late ? NULL : "off";
        reason = rolling_outcome_find(agent, open->name, open->time_s) == SPREAD_UNDONE
                     ? "installed and undone here"
                     : "this node has not installed it";
    }
    save_history_entry(agent, build_entry_key(open),
                       json_pack("{s:s?, s:s?, s:o}", "verdict", verdict, "reason", reason, "ended",
                                 open->late ? json_null() : format_time_json(agent_now().ms)));
    if (!open->late)
        open->name[0] = '\0';
}

/* Keeps "from" in the scheduled plan's entry at the version that the node runs, since patches come
 * and go until then. A rolling upgrade's own version comes before its time, and does not count. */
static void follow_previous_version(struct agent *agent)
{
    struct pending_verdict *open = &agent->upgrade->open;
    const struct query_plan *plan = &chain_facts(agent->chain)->next;
    const char *version = get_display_version(agent);
    bool is_ahead = plan->height > 0 ? node_height_estimate_head(agent) + 1 < (uint64_t)plan->height
                                     : upgrade_now(agent).ms < chain_upgrade_time(plan).ms;
    bool is_requested = plan_get_method(plan) == METHOD_ROLLING && next_binary_find_request(agent);
    if (!is_ahead || is_requested || agent->node.step != STEP_NONE)
        return;
    if (agent->vitals.run.paired_ms == 0) {
        writer_ask_heights(agent);
    } else if (*version && strcmp(version, open->from) != 0 &&
               strcasecmp(version, plan->name) != 0) {
        snprintf(open->from, sizeof open->from, "%s", version);
        save_history_entry(agent, build_entry_key(open),
                           json_pack("{s:o}", "from", json_text(version)));
    }
}

/* Takes back the verdict of the current plan once this host has undone its version. The plan's time
 * can have come while that was on trial. */
static void reopen_undone_plan(struct agent *agent)
{
    struct pending_verdict *open = &agent->upgrade->open;
    const struct query_plan *plan = &chain_facts(agent->chain)->current;
    if (!plan->present ||
        rolling_outcome_find(agent, plan->name, plan->upgrade_time_s) != SPREAD_UNDONE ||
        !lacks_current_version(agent))
        return;
    snprintf(open->name, sizeof open->name, "%s", plan->name);
    open->time_s = plan->upgrade_time_s;
    open->height = plan->height;
    open->late = false;
}

void verdict_follow_plans(struct agent *agent)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const struct pending_verdict *open = &agent->upgrade->open;
    chain_came_back(agent->chain, open->failed);
    if (!facts->plan_at.known)
        return;
    if (*open->name && is_same_plan(open, &facts->next)) {
        follow_previous_version(agent);
        return;
    }
    if (!facts->next.present &&
        (facts->plan_at.endpoint > 0 || halt_is_planned(&agent->upgrade->halt)))
        return; /* the others have gone on, and our own node has not said so */
    if (!*open->name && !facts->next.present)
        reopen_undone_plan(agent);
    if (open->late && !facts->next.present && lacks_current_version(agent))
        return;
    if (is_switch_in_doubt(agent) && !is_reported_version_recent(agent)) {
        writer_ask_heights(agent);
        return;
    }
    if (*open->name)
        record_plan_outcome(agent);
    if (facts->next.present)
        record_new_plan(agent, &facts->next);
}

void verdict_restore_pending(struct agent *agent)
{
    struct fault fault;
    json_t *list = history_read(agent_dir(agent), &fault);
    size_t count = json_array_size(list);
    while (count > 0 && history_is_agreed(json_array_get(list, count - 1)))
        count--;
    const json_t *last = json_array_get(list, count - 1);
    const char *name = in_text(last, "name"), *text = in_text(last, "time");
    struct pending_verdict *open = &agent->upgrade->open;
    struct time_stamp time = {0};
    if (strcmp(in_text(last, "verdict"), "fail") == 0)
        open->failed = (uint64_t)in_number(last, "proposal");
    if (json_is_null(json_object_get(last, "verdict")) && strlen(name) < sizeof open->name &&
        (!*text || field_parse_time(text, strlen(text), &time))) {
        snprintf(open->name, sizeof open->name, "%s", name);
        snprintf(open->from, sizeof open->from, "%s", in_text(last, "from"));
        open->time_s = time.seconds;
        open->height = *text ? 0 : in_number(last, "height");
    }
    json_decref(list);
}

void verdict_record_missed_switch(struct agent *agent, const struct query_plan *plan)
{
    struct pending_verdict missed = {.time_s = plan->upgrade_time_s};
    if (plan->proposal == 0)
        return; /* this agent has never seen the plan, and does not know its time */
    if (agent->upgrade->open.failed == plan->proposal)
        agent->upgrade->open.failed = 0;
    snprintf(missed.name, sizeof missed.name, "%s", plan->name);
    save_history_entry(agent, build_entry_key(&missed),
                       json_pack("{s:s, s:n}", "verdict", "pass", "reason"));
}

/* --- a plan of this host --- */

void verdict_record_agreed(struct agent *agent, const struct height_plan *plan, const char *verdict,
                           const char *reason)
{
    json_t *more =
        json_pack("{s:s, s:s?, s:s?, s:o}", "kind", "agreed", "verdict", verdict, "reason", reason,
                  "ended", verdict ? format_time_json(agent_now().ms) : json_null());
    if (!verdict && *agent->self.chain_id)
        json_set(more, "chain_id", json_text(agent->self.chain_id));
    if (!verdict && *get_display_version(agent))
        json_object_update_new(more, json_pack("{s:o, s:o}", "from",
                                               json_text(get_display_version(agent)), "replaces",
                                               json_some(get_running_version(agent))));
    save_history_entry(agent,
                       json_pack("{s:o, s:n, s:o}", "name", json_text(plan->name), "time", "height",
                                 json_number(plan->height)),
                       more);
}

/* --- attempts, as our node went through them --- */

/* Writes a phrase that says why the network gave up the new binary. `m` is the state machine's
 * memory from before the rollback began. */
static void describe_attempt_failure(const struct ladder_memory *m, char *text, size_t size)
{
    if (m->given_up)
        snprintf(text, size, "its operators abandoned it");
    else if (m->ends > 0)
        snprintf(text, size, "its binary exited, %" PRIu32 " times in a row", m->ends);
    else if (m->seen.n > 0)
        snprintf(text, size, "it made no block after %" PRIu64, m->seen.n);
    else
        snprintf(text, size, m->launched ? "it made no block" : "the others had abandoned it");
}

void verdict_record_attempt(struct halt *halt, const struct ladder_memory *before)
{
    const struct ladder_memory *m = &halt->core.memory;
    struct pending_verdict led = {.time_s = m->plan.time.ms / 1000};
    bool proven = m->state == LADDER_PROVEN, left = m->attempt > 0 && before->attempt == 0;
    char text[FAULT_MAX];
    if ((!proven || before->state == LADDER_PROVEN) && m->attempt == before->attempt)
        return;
    snprintf(led.name, sizeof led.name, "%.127s", halt->kept.name);
    describe_attempt_failure(before, text, sizeof text);
    const char *verdict = NULL;
    if (left)
        verdict = "fail";
    else if (proven && m->attempt == 0)
        verdict = "pass";
    json_t *more =
        json_pack("{s:o, s:I, s:s*, s:s*}", "height", json_number(m->last.n), "attempts",
                  (json_int_t)m->attempt + 1, "verdict", verdict, "reason", left ? text : NULL);
    if (proven && *halt->fix) {
        text_fit(text, sizeof text, "with the fixed binary %s", halt->fix);
        json_set(more, "fix", json_text(halt->fix));
        json_set(more, "reason", json_text(text));
    }
    if (proven) {
        json_object_update_new(more, json_pack("{s:o, s:o, s:o}", "runs",
                                               json_some(get_running_version(halt->agent)), "first",
                                               json_number(halt_get_attempt(halt).first.n), "ended",
                                               format_time_json(m->since.ms)));
        halt->agent->upgrade->open.name[0] = '\0';
    }
    save_history_entry(halt->agent, build_entry_key(&led), more);
}
