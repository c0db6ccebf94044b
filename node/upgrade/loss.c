/* Follows what an upgrade would lose, and has lost (loss.h). */
#include "node/upgrade/loss.h"

#include <string.h>

#include "node/base/argv.h"
#include "node/base/json_value.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/vitals/writer.h"
#include "proto/base/encoding.h"
#include "proto/base/utc.h"

#define ASK_MIN_MS 5000
#define ASK_MAX_MS 600000
#define ASK_AGAIN_MS 60000 /* after a failure, and while the chain has halted */
#define ASK_LAST_MS 500    /* after the plan's time, when a last block still takes transactions */
#define EARLY_MS (2 * ASK_MAX_MS) /* an answer from so long before the halt does not hold for it */
#define EXPORT_MS (INT64_C(6) * 3600 * 1000)
#define EXPORT_LAST_MS 30000    /* before the halt: no export is begun later */
#define EXPORT_AWAITED_MS 20000 /* for so long, the warning waits for the export */
#define EXITS_MIN 2             /* one exit can be a kill */

/* --- what is at stake --- */

/* Returns the plan with a halt that is scheduled, or else one that is proposed, or NULL. */
static const struct query_plan *find_halting_plan(const struct chain_facts *facts)
{
    if (plan_get_method(&facts->next) == METHOD_HALT)
        return &facts->next;
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        if (!facts->ballots[i].scheduled && plan_get_method(&facts->ballots[i].plan) == METHOD_HALT)
            return &facts->ballots[i].plan;
    return NULL;
}

uint32_t loss_read_exported(const struct plan_notes *notes, const char *version)
{
    const json_t *note = plan_notes_get(notes, "export");
    return strcmp(in_text(note, "reported"), version) == 0
               ? unexported_from_json(json_object_get(note, "modules"))
               : 0;
}

/* What was found stays at stake. That there is no more is known only from a recent answer. */
static struct unexported read_stake(const struct agent *agent)
{
    const struct plan_notes *notes = &agent->upgrade->notes;
    const json_t *records = plan_notes_get(notes, "records");
    uint32_t found = unexported_from_json(json_object_get(records, "modules"));
    const json_t *exported = json_object_get(plan_notes_get(notes, "export"), "modules");
    bool is_outdated = in_bool(records, "early") && !loss_is_halt_ahead(agent);
    return (struct unexported){.found = found & ~unexported_from_json(exported),
                               .is_complete = in_bool(records, "known") && !is_outdated};
}

uint32_t loss_find_at_stake(const struct agent *agent)
{
    return read_stake(agent).found;
}

bool loss_is_halt_ahead(const struct agent *agent)
{
    return upgrade_now(agent).ms / 1000 <
           in_number(plan_notes_get(&agent->upgrade->notes, "records"), "time");
}

/* --- the operator's consent --- */

static bool is_loss_accepted(const struct agent *agent, const uint8_t id[HASH_SIZE])
{
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(id, HASH_SIZE, plan);
    return in_bool(plan_notes_get(&agent->upgrade->notes, "accepted"), plan);
}

static void add_accepted_plan(json_t *plans, const uint8_t id[HASH_SIZE])
{
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(id, HASH_SIZE, plan);
    json_set(plans, plan, json_true());
}

bool loss_accept(struct agent *agent, const struct query_plan *proposal, struct fault *fault)
{
    struct upgrade *upgrade = agent->upgrade;
    json_t *before = json_deep_copy(plan_notes_get(&upgrade->notes, "accepted"));
    json_t *plans = before ? json_copy(before) : json_object();
    uint8_t id[HASH_SIZE];
    if (halt_is_active(&upgrade->halt))
        add_accepted_plan(plans, upgrade->halt.core.memory.plan.id);
    if (proposal) {
        plan_compute_id(proposal, id);
        add_accepted_plan(plans, id);
    }
    if (!plan_notes_put(&upgrade->notes, "accepted", plans, fault)) {
        plan_notes_put(&upgrade->notes, "accepted", before, NULL); /* it must not count */
        return false;
    }
    json_decref(before);
    loss_update_policy(&upgrade->halt);
    return true;
}

static bool are_funds_safe(struct unexported stake)
{
    return stake.is_complete && !unexported_holds_funds(stake.found);
}

/* Before its first event after a start, the ladder's plan is only in what the journal has kept. */
void loss_update_policy(struct halt *halt)
{
    const struct agent *agent = halt->agent;
    const struct ladder_plan *plan =
        halt->core.memory.state != LADDER_NONE ? &halt->core.memory.plan : &halt->kept.memory.plan;
    const struct unexported stake = read_stake(agent);
    bool is_of_plan = in_number(plan_notes_get(&agent->upgrade->notes, "records"), "time") ==
                      plan->time.ms / 1000;
    halt->policy.has_unexported_records = stake.found != 0;
    halt->policy.guards_funds =
        !(is_of_plan && are_funds_safe(stake)) && !is_loss_accepted(agent, plan->id);
}

bool loss_awaits_consent(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    return halt_is_active(halt) && !halt->remote && ladder_awaits_consent(&halt->core);
}

bool loss_has_consent(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    return halt_is_active(halt) && !are_funds_safe(read_stake(agent)) &&
           is_loss_accepted(agent, halt->core.memory.plan.id);
}

/* Returns whether a switch that is only proposed will await that consent. The operator can confirm
 * it already. */
static bool will_await_consent(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct query_plan *plan =
        halt->begun && !halt_is_active(halt) ? find_halting_plan(agent_facts(agent)) : NULL;
    uint8_t id[HASH_SIZE];
    if (!plan || !plan->instate || agent_is_follower(agent) || are_funds_safe(read_stake(agent)))
        return false;
    plan_compute_id(plan, id);
    return !is_loss_accepted(agent, id);
}

/* --- what is shown --- */

json_t *loss_describe_stake(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    const json_t *records = upgrade ? plan_notes_get(&upgrade->notes, "records") : NULL;
    if (!records || (agent->instance.suspended && upgrade->halt.core.memory.state == LADDER_PROVEN))
        return json_null();
    json_t *loss = unexported_describe(read_stake(agent), in_bool(records, "fork"));
    if (!json_is_object(loss))
        return loss;
    json_set(loss, "name", json_text(in_text(records, "name")));
    return loss;
}

struct advice loss_advise(const struct agent *agent)
{
    if (!agent->upgrade || !(loss_awaits_consent(agent) || will_await_consent(agent)))
        return ADVICE_NONE;
    return advice_mention(SHELL_LINE("stagger", "upgrade", "go", "--accept-loss"),
                          "this agent calls for no return unless you accept that");
}

json_t *loss_describe_coming(const struct agent *agent)
{
    json_t *loss = loss_describe_stake(agent);
    const struct advice step = json_is_object(loss) ? loss_advise(agent) : ADVICE_NONE;
    if (advice_exists(&step))
        json_set(loss, "text",
                 json_sprintf("%s; %s", in_text(loss, "text"), advice_describe(step).text));
    return loss;
}

bool loss_awaits_export(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    return upgrade->loss.errand && !plan_notes_get(&upgrade->notes, "export") &&
           zclock_mono() - upgrade->loss.exported_ms < EXPORT_AWAITED_MS;
}

/* If a third of the validators have later blocks, the fault is this host's, and no return is
 * near. */
static bool is_return_near(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct roll_question ahead = {ROLL_SEEN, m->attempt, height_after(m->seen, 1), NULL,
                                        halt->voters.self};
    return halt->begun && !agent_is_follower(halt->agent) &&
           !roll_third(&halt->voters.roll, roll_power(&halt->voters.roll, ahead));
}

bool loss_is_return_held(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    bool is_held =
        (ladder_awaits_fix(&halt->core) && ladder_patience(&halt->core).ms != INSTANT_NEVER.ms) ||
        ladder_held_patience(&halt->core).ms != INSTANT_NEVER.ms;
    return is_return_near(halt) && is_held && halt->core.memory.ends >= EXITS_MIN;
}

bool loss_is_return_overdue(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    return is_return_near(halt) && agent_clock(agent).ms >= ladder_held_patience(&halt->core).ms;
}

/* --- whether the running version exports those records --- */

static void on_export_ended(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct upgrade_loss *loss = &agent->upgrade->loss;
    loss->errand = NULL;
    if (!ok)
        agent_say(agent, LEVEL_DEBUG, "the export that shows what is lost %s", text);
    uint32_t exported = ok ? unexported_parse(loss->line) : 0;
    plan_notes_put(&agent->upgrade->notes, "export",
                   json_pack("{s:o, s:o, s:o, s:o}", "version", json_text(loss->version),
                             "reported", json_text(vitals_get_application(&agent->vitals)->version),
                             "tried", unexported_to_json(loss->tried), "modules",
                             unexported_to_json(exported)),
                   NULL);
    agent_changed(agent);
}

/* Returns whether the noted export is that of the running version. */
static bool is_export_current(const struct agent *agent)
{
    const json_t *export = plan_notes_get(&agent->upgrade->notes, "export");
    return !agent->runtime ||
           strcmp(in_text(export, "version"), runtime_version(agent->runtime)) == 0;
}

/* Exports a copy of the node's data, once for each version and module that has records. It shares
 * its folder with the rehearsal, so neither begins while the other runs. */
static void export_if_due(struct agent *agent, int64_t left_ms)
{
    struct upgrade *upgrade = agent->upgrade;
    const json_t *tried = json_object_get(plan_notes_get(&upgrade->notes, "export"), "tried");
    uint32_t found = unexported_from_json(
        json_object_get(plan_notes_get(&upgrade->notes, "records"), "modules"));
    uint32_t untried = is_export_current(agent) ? found & ~unexported_from_json(tried) : found;
    if (untried == 0 || !upgrade->halt.on || !agent->runtime || !upgrade->program.has_tree ||
        upgrade->loss.errand || upgrade->halt.rehearsal.errand || left_ms < EXPORT_LAST_MS)
        return;
    char variable[] = REHEARSAL_VARIABLE "=export", *environment[] = {variable, NULL};
    struct argv words = {.count = 0};
    struct fault fault;
    argv_add_own_command(&words, "upgrade", "rehearse");
    argv_add(&words, "--process-home=%s", upgrade->program.tree.home);
    argv_add(&words, "--process-name=%s", upgrade->program.tree.name);
    const struct errand_config config = {.argv = words.list,
                                         .environment = environment,
                                         .timeout_ms = left_ms < EXPORT_MS ? left_ms : EXPORT_MS,
                                         .tied = true,
                                         .last = upgrade->loss.line,
                                         .owner = agent,
                                         .done = on_export_ended};
    text_fit(upgrade->loss.version, sizeof upgrade->loss.version, "%s",
             runtime_version(agent->runtime));
    writer_ask_heights(agent); /* commands know the version only as the node reports it */
    upgrade->loss.tried = found;
    upgrade->loss.exported_ms = zclock_mono();
    upgrade->loss.errand = agent_start_child(agent, config, REHEARSAL_LOG, &fault);
    if (!upgrade->loss.errand)
        on_export_ended(agent, false, fault.text);
}

/* --- which records the chain has --- */

/* Returns the pause until the next question. It shrinks towards the halt, so that late records are
 * seen too. */
static int64_t choose_pause_ms(int64_t left_ms, bool is_complete)
{
    int64_t most_ms = is_complete && left_ms > 0 ? ASK_MAX_MS : ASK_AGAIN_MS;
    if (left_ms <= 0 && left_ms > -ASK_AGAIN_MS)
        return ASK_LAST_MS;
    if (left_ms <= 0 || left_ms / 2 > most_ms)
        return most_ms;
    return left_ms > ASK_MIN_MS ? left_ms / 2 : left_ms;
}

/* Notes the answer. What an earlier one has shown stays if this one is not complete. */
static void on_records_found(void *owner, struct unexported result)
{
    struct agent *agent = owner;
    struct upgrade *upgrade = agent->upgrade;
    const struct query_plan *plan = find_halting_plan(agent_facts(agent));
    const json_t *before = plan_notes_get(&upgrade->notes, "records");
    upgrade->loss.is_asking = false;
    if (!plan || upgrade->halt.core.memory.begun)
        return;
    int64_t left_ms = instant_since(chain_upgrade_time(plan), upgrade_now(agent));
    bool is_final = upgrade->loss.halted_at > 0 && result.is_complete; /* until a further block */
    upgrade->loss.again_ms =
        zclock_mono() + (is_final ? ASK_MAX_MS : choose_pause_ms(left_ms, result.is_complete));
    unexported_note_halt(&result, plan->upgrade_time_s);
    bool is_early = left_ms > EARLY_MS;
    if (!result.is_complete) {
        is_early = in_bool(before, "early");
        result.found |= unexported_from_json(json_object_get(before, "modules"));
        result.is_complete = in_bool(before, "known");
    }
    plan_notes_put(&upgrade->notes, "records",
                   json_pack("{s:o, s:I, s:b, s:o, s:b, s:b}", "name", json_text(plan->name),
                             "time", (json_int_t)plan->upgrade_time_s, "fork", !plan->instate,
                             "modules", unexported_to_json(result.found), "known",
                             result.is_complete, "early", is_early),
                   NULL);
    export_if_due(agent, left_ms);
    agent_changed(agent);
}

/* Asks for the records, and exports, when that is due. After a patch, the previous version's export
 * counts until the next one has ended, so that the warning does not end and begin again. */
static void follow_coming_plan(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    const struct query_plan *plan = find_halting_plan(agent_facts(agent));
    if (!plan) {
        if (!is_export_current(agent))
            plan_notes_put(&upgrade->notes, "export", NULL, NULL);
        upgrade->loss.again_ms = 0;
        if (upgrade->halt.kept.memory.state == LADDER_NONE)
            plan_notes_put(&upgrade->notes, "records", NULL, NULL);
        return;
    }
    int64_t left_ms = instant_since(chain_upgrade_time(plan), upgrade_now(agent));
    export_if_due(agent, left_ms);
    uint64_t halted_at = node_height_shows_halt(agent, chain_upgrade_time(plan))
                             ? vitals_get_application(&agent->vitals)->applied
                             : 0;
    bool is_same = upgrade->loss.proposal == plan->proposal &&
                   upgrade->loss.was_due == (left_ms <= 0) && upgrade->loss.halted_at == halted_at;
    if (upgrade->loss.is_asking || (is_same && zclock_mono() < upgrade->loss.again_ms))
        return;
    upgrade->loss.was_due = left_ms <= 0;
    upgrade->loss.halted_at = halted_at;
    upgrade->loss.is_asking = true;
    upgrade->loss.proposal = plan->proposal;
    unexported_ask(agent->chain, on_records_found, agent);
}

/* --- what was lost --- */

/* Sets the place of the halt's data, or none for "", in a loss and its sentence. Copies the loss
 * into its upgrade's entry in the history. */
static void publish_loss(const char *dir, json_t *loss, const char *data)
{
    char list[UNEXPORTED_TEXT_MAX], word[SHELL_TEXT_MAX];
    uint32_t lost = unexported_from_json(json_object_get(loss, "modules"));
    json_t *what = json_sprintf("upgrade %s %s %s", in_text(loss, "name"),
                                lost ? "has lost" : "might have lost",
                                lost ? unexported_list(lost, list) : "records that no export has");
    struct fault unused;
    json_set(loss, "data", json_some(data));
    if (*data)
        json_set(loss, "text",
                 json_sprintf("%s; the data of the halt stay in %s until you remove that folder",
                              json_string_value(what), shell_quote_word(data, word)));
    else
        json_set(loss, "text", json_incref(what));
    json_decref(what);
    (void)!history_put(dir,
                       json_pack("{s:s, s:s, s:O}", "name", in_text(loss, "name"), "time",
                                 in_text(loss, "time"), "lost", loss),
                       &unused);
}

void loss_record_if_final(struct halt *halt)
{
    struct plan_notes *notes = &halt->agent->upgrade->notes;
    const struct ladder_memory *m = &halt->core.memory;
    char plan[HEX_TEXT(HASH_SIZE)], time[UTC_TEXT_MAX], data[COSMOVISOR_PATH_MAX];
    if (m->state != LADDER_PROVEN || halt_get_attempt(halt).form == FORM_DATA)
        return;
    hex_encode(m->plan.id, HASH_SIZE, plan);
    struct unexported stake = read_stake(halt->agent);
    stake.found &= ~attempt_read_exported(halt->home, plan, m->attempt);
    if (stake.found == 0 && stake.is_complete)
        return;
    json_t *loss = json_pack("{s:o, s:s, s:o}", "name", json_text(halt->kept.name), "time",
                             utc_text_whole(m->plan.time.ms, time), "modules",
                             unexported_to_json(stake.found));
    publish_loss(notes->dir, loss, attempt_find_halt_data(halt->home, plan, data));
    json_t *all = json_pack("{s:o}", plan, loss);
    (void)json_object_update_missing(all, json_object_get(notes->all, "lost"));
    plan_notes_put(notes, "lost", all, NULL);
}

/* Follows the data of each loss: the next upgrade moves them aside, and the operator removes
 * them. */
static void follow_kept_data(struct plan_notes *notes, const char *home)
{
    json_t *all = json_deep_copy(plan_notes_get(notes, "lost")), *loss;
    char data[COSMOVISOR_PATH_MAX];
    const char *plan;
    json_object_foreach(all, plan, loss)
    {
        if (strcmp(attempt_find_halt_data(home, plan, data), in_text(loss, "data")) != 0)
            publish_loss(notes->dir, loss, data);
    }
    plan_notes_put(notes, "lost", all, NULL);
}

json_t *loss_list_past(const struct agent *agent)
{
    json_t *all = agent->upgrade ? json_object_get(agent->upgrade->notes.all, "lost") : NULL;
    json_t *list = json_array(), *loss;
    const char *plan;
    json_object_foreach(all, plan, loss)
    {
        if (*in_text(loss, "data"))
            (void)json_array_append(list, loss);
    }
    return list;
}

const char *loss_describe_present(const struct agent *agent)
{
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(agent->upgrade->halt.core.memory.plan.id, HASH_SIZE, plan);
    return in_text(json_object_get(plan_notes_get(&agent->upgrade->notes, "lost"), plan), "text");
}

/* --- periodic work --- */

void loss_poll(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    if (agent->turn.started && !agent->instance.suspended && agent_facts(agent)->plan_at.known)
        follow_coming_plan(agent);
    if (*upgrade->halt.home)
        follow_kept_data(&upgrade->notes, upgrade->halt.home);
}

void loss_close(struct upgrade_loss *loss)
{
    if (loss->errand)
        errand_end(loss->errand); /* it removes its copy of the data */
    errand_leave(&loss->errand);
}
