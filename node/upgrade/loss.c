/* Follows what an upgrade would lose, and has lost (loss.h). */
#include "node/upgrade/loss.h"

#include <string.h>

#include "node/base/argv.h"
#include "node/base/json_value.h"
#include "node/state/sight.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"
#include "proto/base/utc.h"

#define ASK_MIN_MS 5000
#define ASK_MAX_MS 600000
#define ASK_AGAIN_MS 60000 /* after a failure, and while the chain has halted */
#define EXPORT_MS (INT64_C(6) * 3600 * 1000)
#define EXPORT_LAST_MS 30000    /* before the halt: no export is begun later */
#define EXPORT_AWAITED_MS 20000 /* for so long, the warning waits for the export */
#define EXITS_MIN 2             /* one exit can be a kill */

/* --- what is at stake --- */

uint32_t loss_read_exported(const struct plan_notes *notes, const char *version)
{
    const json_t *note = plan_notes_get(notes, "export");
    return strcmp(in_text(note, "reported"), version) == 0
               ? unexported_from_json(json_object_get(note, "modules"))
               : 0;
}

static struct unexported read_stake(const struct plan_notes *notes)
{
    const json_t *records = plan_notes_get(notes, "records");
    uint32_t found = unexported_from_json(json_object_get(records, "modules"));
    const json_t *exported = json_object_get(plan_notes_get(notes, "export"), "modules");
    return (struct unexported){.found = found & ~unexported_from_json(exported),
                               .is_complete = in_bool(records, "known")};
}

uint32_t loss_find_at_stake(const struct agent *agent)
{
    return read_stake(&agent->upgrade->notes).found;
}

bool loss_is_halt_ahead(const struct agent *agent)
{
    return upgrade_now(agent).ms / 1000 <
           in_number(plan_notes_get(&agent->upgrade->notes, "records"), "time");
}

json_t *loss_describe_coming(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    const json_t *records = upgrade ? plan_notes_get(&upgrade->notes, "records") : NULL;
    if (!records || (agent->instance.suspended && upgrade->halt.core.memory.state == LADDER_PROVEN))
        return json_null();
    json_t *loss = unexported_describe(read_stake(&upgrade->notes), in_bool(records, "fork"));
    if (json_is_object(loss))
        json_set(loss, "name", json_text(in_text(records, "name")));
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
bool loss_is_return_held(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    const struct roll_question ahead = {ROLL_SEEN, m->attempt, height_after(m->seen, 1), NULL,
                                        halt->voters.self};
    return halt->begun && ladder_awaits_fix(&halt->core) && m->ends >= EXITS_MIN &&
           ladder_patience(&halt->core).ms != INSTANT_NEVER.ms && !agent_is_follower(agent) &&
           !roll_third(&halt->voters.roll, roll_power(&halt->voters.roll, ahead));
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
                             "reported", json_text(agent->sight.version), "tried",
                             unexported_to_json(loss->tried), "modules",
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
    sight_request(agent); /* commands know the version only as the node reports it */
    upgrade->loss.tried = found;
    upgrade->loss.exported_ms = zclock_mono();
    upgrade->loss.errand = agent_start_child(agent, config, REHEARSAL_LOG, &fault);
    if (!upgrade->loss.errand)
        on_export_ended(agent, false, fault.text);
}

/* --- which records the chain has --- */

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

/* Returns the pause until the next question. It shrinks towards the halt, so that late records are
 * seen too. */
static int64_t choose_pause_ms(int64_t left_ms, bool is_complete)
{
    int64_t most_ms = is_complete && left_ms > 0 ? ASK_MAX_MS : ASK_AGAIN_MS;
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
    upgrade->loss.again_ms = zclock_mono() + choose_pause_ms(left_ms, result.is_complete);
    unexported_note_halt(&result, plan->upgrade_time_s);
    if (!result.is_complete) {
        result.found |= unexported_from_json(json_object_get(before, "modules"));
        result.is_complete = in_bool(before, "known");
    }
    plan_notes_put(&upgrade->notes, "records",
                   json_pack("{s:o, s:I, s:b, s:o, s:b}", "name", json_text(plan->name), "time",
                             (json_int_t)plan->upgrade_time_s, "fork", !plan->instate, "modules",
                             unexported_to_json(result.found), "known", result.is_complete),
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
    export_if_due(agent, instant_since(chain_upgrade_time(plan), upgrade_now(agent)));
    if (upgrade->loss.is_asking ||
        (upgrade->loss.proposal == plan->proposal && zclock_mono() < upgrade->loss.again_ms))
        return;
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
    struct unexported stake = read_stake(notes);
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
    upgrade->halt.policy.has_unexported_records = loss_find_at_stake(agent) != 0;
    if (*upgrade->halt.home)
        follow_kept_data(&upgrade->notes, upgrade->halt.home);
}

void loss_close(struct upgrade_loss *loss)
{
    if (loss->errand)
        errand_end(loss->errand); /* it removes its copy of the data */
    errand_leave(&loss->errand);
}
