/* `stagger chain plan` and `stagger chain properties`. */
#include <inttypes.h>
#include <string.h>

#include "node/chain/proposals.h"
#include "node/command/chain_decided.h"
#include "node/command/chain_proposals.h"
#include "node/command/plan_risks.h"
#include "node/command/plan_view.h"
#include "node/driver/driver.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"
#include "node/home/binary_check.h"

#define MS_PER_S 1000

/* What looks wrong about a plan that is voted on or scheduled; one that the chain runs by is over. */
static json_t *doubts_of(const struct chain_look *look, const struct query_plan *plan,
                         const struct query_plan *whole)
{
    const struct chain_facts *facts = look->facts;
    const struct plan_view_context scene = {
        .chain = look->driver,
        .scheduled =
            plan == &facts->next ||
            (facts->ballot_count > 0 && facts->ballots->scheduled && plan == &facts->ballots->plan),
        .chain_id = facts->status.chain_id,
        .height = facts->status.latest_height,
        .now_s = now_ms() / MS_PER_S,
        .enacted_s =
            plan_view_estimate_enactment_s(look->session, plan->enacted_s, plan->enacted_height),
        .home = place_home(look->settings),
        .session = look->session,
        .settings = look->settings,
        .next = &facts->next};
    return plan == &facts->current ? json_array() : plan_view_list_warnings(whole, &scene);
}

/* Returns what a plan that is still to come can lose, or JSON null. */
static json_t *describe_loss(const struct chain_look *look, const struct query_plan *plan)
{
    return plan == &look->facts->current
               ? json_null()
               : plan_risks_describe_loss(look->session, look->settings, plan);
}

/* --- for programs --- */

static json_t *timed_json(const struct query_plan *plan)
{
    char moment[UTC_TEXT_MAX];
    return json_pack("{s:I, s:s, s:I, s:I, s:o, s:o, s:o, s:b, s:b, s:b, s:b, s:I, s:o}",
                     "upgrade_time", (json_int_t)plan->upgrade_time_s, "upgrade_time_utc",
                     plan_view_format_time(plan->upgrade_time_s, moment), "seconds_left",
                     (json_int_t)(plan->upgrade_time_s - now_ms() / MS_PER_S),
                     "max_enrolment_duration", (json_int_t)plan->max_enrolment_s, "old_chain_id",
                     json_text(plan->old_chain_id), "new_chain_id", json_text(plan->new_chain_id),
                     "rollback_checksum", json_text(plan->rollback_checksum), "instate",
                     plan->instate, "reboot_required", plan->reboot_required, "skip_handler",
                     plan->skip_handler, "processed_no_vote_validators",
                     plan->processed_no_vote_validators, "proposal", (json_int_t)plan->proposal,
                     "resources", chain_resources_json(plan));
}

static json_t *plan_json(const struct chain_look *look, const struct query_plan *plan)
{
    if (!plan->present)
        return json_null();
    int64_t left = plan->height - look->facts->status.latest_height;
    const struct query_plan whole = plan_view_add_info_binaries(look->driver, plan);
    json_t *object = json_pack("{s:o, s:s, s:o, s:o}", "name", json_text(plan->name), "kind",
                               chain_upgrade_kind(plan), "files", plan_view_list_files(&whole),
                               "doubts", doubts_of(look, plan, &whole));
    (void)json_object_update_new(
        object, look->driver->plans_have_time
                    ? timed_json(plan)
                    : json_pack("{s:I, s:I, s:o}", "height", (json_int_t)plan->height,
                                "blocks_left", (json_int_t)left, "info", json_text(plan->info)));
    if (look->driver->plans_have_time)
        json_set(object, "loss", describe_loss(look, plan));
    return object;
}

/* By the trustees, each with his account. */
static json_t *given_json(const struct chain_look *look, const struct chain_ballot *ballot)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < ballot->vote_count; i++)
        json_array_append_new(list, json_pack("{s:o, s:s}", "account",
                                              json_account(look, ballot->votes[i].account), "vote",
                                              ballot->votes[i].option == 1 ? "approve" : "reject"));
    return list;
}

/* Of what cancels an upgrade there is less to tell. */
static json_t *ballot_json(const struct chain_look *look, const struct chain_ballot *ballot,
                           bool cancels)
{
    const struct query_plan *plan = &ballot->plan;
    bool given = !cancels && !look->driver->validators_vote;
    return json_pack("{s:o, s:I, s:o*, s:i, s:i, s:o*, s:o*, s:o*, s:o, s:o, s:o}", "name",
                     json_text(plan->name), "proposal", (json_int_t)plan->proposal, "scheduled",
                     cancels ? NULL : json_boolean(ballot->scheduled), "votes",
                     (int)ballot->vote_count, "yes", (int)plan_view_count_yes_votes(ballot),
                     "not_yes", cancels ? NULL : plan_view_list_missing_votes(look->chain, ballot),
                     "plan", cancels ? NULL : plan_json(look, plan), "given",
                     given ? given_json(look, ballot) : NULL, "title", json_text(plan->title),
                     "description", json_text(plan->description), "memo", json_text(plan->memo));
}

static void look_plan_json(const struct chain_look *look, const struct chain_decided *decided)
{
    const struct chain_facts *facts = look->facts;
    json_t *ballots = json_array(), *cancels = json_array();
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        json_array_append_new(ballots, ballot_json(look, &facts->ballots[i], false));
    for (uint32_t i = 0; i < facts->cancel_count; i++)
        json_array_append_new(cancels,
                              ballot_json(look, &facts->ballots[facts->ballot_count + i], true));
    json_t *object = json_pack(
        "{s:o, s:I, s:o, s:o, s:o, s:o}", "chain_id", json_text(facts->status.chain_id), "height",
        (json_int_t)facts->status.latest_height, "current", plan_json(look, &facts->current),
        "next", plan_json(look, &facts->next), "ballots", ballots, "cancels", cancels);
    if (decided->trustees > 0)
        (void)json_object_update_new(
            object, json_pack("{s:i, s:i, s:o}", "trustees", (int)decided->trustees, "needed",
                              (int)chain_decided_needed(decided), "decided",
                              chain_decided_json(look, decided)));
    chain_proposals_add_json(look, object);
    json_print(object);
}

/* --- for people --- */

static void field_line(const char *label, const char *text)
{
    plan_view_print_field(NULL, label, text);
}

static void plan_timed_lines(const struct query_plan *plan)
{
    char moment[UTC_TEXT_MAX], span[SPAN_TEXT_MAX];
    span_text(chain_upgrade_time(plan).ms - now_ms(), span);
    printf("  %-19s %s, %s\n", "upgrade time", plan_view_format_time(plan->upgrade_time_s, moment),
           span);
    printf("  %-19s the chain %s\n", "kind", plan_view_describe_effect(chain_upgrade_kind(plan)));
    printf("  %-19s %s\n", "reboot required", plan->reboot_required ? "yes" : "no");
    printf("  %-19s %" PRId64 "s%s\n", "enrolment at most", plan->max_enrolment_s,
           plan->max_enrolment_s == 0 ? ": not set, so agents wait 30 minutes" : "");
    field_line("old chain id", plan->old_chain_id);
    field_line("new chain id", plan->new_chain_id);
    field_line("rollback checksum", plan->rollback_checksum);
}

/* The files, each with its whole checksum on a line of its own, and what looks wrong about the plan. */
static void files_lines(const struct chain_look *look, const struct query_plan *plan)
{
    const struct query_plan whole = plan_view_add_info_binaries(look->driver, plan);
    json_t *doubts = doubts_of(look, plan, &whole);
    plan_view_print_files(&whole, doubts);
    json_decref(doubts);
}

/* All that is voted on. */
static void content_lines(const struct chain_look *look, const struct query_plan *plan)
{
    int64_t latest = look->facts->status.latest_height;
    char when[PROPOSALS_WHEN_MAX];
    plan_view_list_texts(plan, plan_view_print_field, NULL);
    if (look->driver->plans_have_time) {
        plan_timed_lines(plan);
    } else {
        printf("  %-19s %" PRId64 ", %" PRId64 " blocks %s\n", "height", plan->height,
               plan->height < latest ? latest - plan->height : plan->height - latest,
               plan->height < latest ? "ago" : "ahead");
    }
    if (look->facts->proposals)
        field_line("time", proposals_describe_time(look->facts->proposals, plan->height, when));
    files_lines(look, plan);
    json_t *loss = describe_loss(look, plan);
    field_line("loss", in_text(loss, "text"));
    json_decref(loss);
}

/* Where this host runs the node itself, the program of the plan has to be in place. */
static void program_line(const struct chain_look *look, const struct query_plan *plan)
{
    const struct settings *settings = look->settings;
    struct cosmovisor tree;
    struct fault fault;
    char path[COSMOVISOR_PATH_MAX];
    if (!runtime_driver(settings)->keeps_tree)
        return;
    bool good = cosmovisor_find(&tree, settings, &fault) &&
                cosmovisor_binary(&tree, plan->name, path, &fault) &&
                binary_check_format(path, &fault);
    printf("  %-19s %s%s\n", "program", good ? path : "NOT READY: ", good ? "" : fault.text);
}

static void plan_lines(const struct chain_look *look, const char *which,
                       const struct query_plan *plan)
{
    print_line(stdout, "%s plan: %s", which, plan->present ? plan->name : "none");
    if (plan->present)
        content_lines(look, plan);
    if (plan->present && !look->driver->plans_have_time)
        program_line(look, plan);
}

/* DCL: how far it is, and who has said what. */
static void given_lines(const struct chain_look *look, const struct chain_decided *decided,
                        const struct chain_ballot *ballot)
{
    char account[BECH32_TEXT_MAX];
    if (decided->trustees > 0)
        printf("  %-19s %" PRIu32 " of %" PRIu32 " trustees have to approve\n", "needed",
               chain_decided_needed(decided), decided->trustees);
    for (uint32_t i = 0; i < ballot->vote_count; i++) {
        account_text(look->chain, ballot->votes[i].account, account);
        field_line(ballot->votes[i].option == 1 ? "approves" : "rejects", account);
    }
}

static void ballot_lines(const struct chain_look *look, const struct chain_decided *decided,
                         const struct chain_ballot *ballot)
{
    char shown[sizeof ballot->plan.name];
    if (ballot->scheduled &&
        !look->driver->validators_vote) /* its votes are over, and not asked for */
        return;
    printf("\nVotes on %s (", text_shown(ballot->plan.name, shown, sizeof shown));
    if (look->driver->validators_vote) /* what `stagger tx vote` wants to know */
        printf("proposal %" PRIu64 ", ", ballot->plan.proposal);
    printf("%s): %u, of these %u %s\n", ballot->scheduled ? "scheduled" : "proposed",
           ballot->vote_count, plan_view_count_yes_votes(ballot),
           look->driver->validators_vote ? "YES" : "approve");
    if (!ballot->scheduled) /* else it stands above */
        content_lines(look, &ballot->plan);
    if (!look->driver->validators_vote)
        given_lines(look, decided, ballot);
    json_t *missing = plan_view_list_missing_votes(look->chain, ballot);
    if (json_array_size(missing) > 0)
        table_list("NOT_YES ACCOUNT STATUS", missing, "moniker account status", stdout);
    else if (look->driver->validators_vote)
        puts("All validators that can vote have voted YES.");
    plan_view_warn_of_fatal_votes(missing, ballot->scheduled, stdout);
    json_decref(missing);
}

/* What would call an upgrade off. */
static void cancel_lines(const struct chain_ballot *ballot)
{
    putchar('\n');
    print_line(stdout, "Proposal %" PRIu64 " cancels %s: %u votes, of these %u YES%s",
               ballot->plan.proposal, ballot->plan.name, ballot->vote_count,
               plan_view_count_yes_votes(ballot),
               ballot->plan.vote_over ? "; accepted, and not in effect yet" : "");
    plan_view_list_texts(&ballot->plan, plan_view_print_field, NULL);
}

static void look_plan_lines(const struct chain_look *look, const struct chain_decided *decided)
{
    const struct chain_facts *facts = look->facts;
    if (look->driver->plans_have_time)
        plan_lines(look, "Current", &facts->current);
    plan_lines(look, look->driver->plans_have_time ? "Next" : "Scheduled", &facts->next);
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        ballot_lines(look, decided, &facts->ballots[i]);
    for (uint32_t i = 0; i < facts->cancel_count; i++)
        cancel_lines(&facts->ballots[facts->ballot_count + i]);
    chain_proposals_print(look);
    chain_decided_lines(look, decided);
}

enum command_status chain_look_plan(struct chain_look *look)
{
    uint32_t topics = CHAIN_STATUS | CHAIN_RECORDS | CHAIN_PLAN | CHAIN_VOTES;
    struct chain_decided decided;
    chain_list_expired_proposals(session_chain(look->session));
    if (!session_ask(look->session, topics, NULL, look->fault) ||
        ((look->driver->topics & CHAIN_PROPOSALS) &&
         !session_ask(look->session, CHAIN_PROPOSALS, NULL, look->fault)))
        return COMMAND_NO_NETWORK;
    chain_decided_ask(look->session, &decided);
    (look->json ? look_plan_json : look_plan_lines)(look, &decided);
    chain_decided_end(&decided);
    return COMMAND_DONE;
}

/* --- properties --- */

static json_t *properties_json(const struct query_properties *p)
{
    json_t *object = json_object();
    json_set(object, "min_tx_fee", json_number(p->min_tx_fee));
    json_set(object, "max_tx_fee", json_number(p->max_tx_fee));
    json_set(object, "min_validators", json_number(p->min_validators));
    json_set(object, "minimum_proposal_end_time", json_number(p->minimum_proposal_end_time_s));
    json_set(object, "proposal_enactment_time", json_number(p->proposal_enactment_time_s));
    json_set(object, "min_proposal_end_blocks", json_number(p->min_proposal_end_blocks));
    json_set(object, "min_proposal_enactment_blocks",
             json_number(p->min_proposal_enactment_blocks));
    json_set(object, "mischance_confidence", json_number(p->mischance_confidence));
    json_set(object, "max_mischance", json_number(p->max_mischance));
    json_set(object, "unjail_max_time", json_number(p->unjail_max_time_s));
    json_set(object, "downtime_inactive_duration", json_number(p->downtime_inactive_duration_s));
    json_set(object, "vote_quorum", json_text(p->vote_quorum));
    return object;
}

static json_t *fees_json(const struct query_fees *fees)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < fees->count; i++) {
        const struct query_fee *fee = &fees->fees[i];
        json_array_append_new(list,
                              json_pack("{s:o, s:o, s:o}", "transaction_type", json_text(fee->type),
                                        "execution_fee", json_number(fee->execution), "failure_fee",
                                        json_number(fee->failure)));
    }
    return list;
}

static void properties_tables(json_t *properties, const json_t *fees)
{
    struct table *table = table_create("PROPERTY VALUE>");
    const char *name;
    json_t *value;
    json_object_foreach(properties, name, value)
    {
        table_cell(table, "%s", name);
        table_values(table, properties, name);
    }
    table_print(table, stdout);
    table_destroy(&table);
    putchar('\n');
    table_list("TRANSACTION EXECUTION_FEE> FAILURE_FEE>", fees,
               "transaction_type execution_fee failure_fee", stdout);
}

enum command_status chain_look_properties(struct chain_look *look)
{
    if (!(look->driver->topics & CHAIN_PROPERTIES)) {
        fault_set(look->fault, "%s has no network properties; they are KIRA's",
                  look->driver->title);
        return COMMAND_USAGE;
    }
    if (!session_ask(look->session, CHAIN_PROPERTIES | CHAIN_FEES, NULL, look->fault))
        return COMMAND_NO_NETWORK;
    json_t *properties = properties_json(&look->facts->properties);
    json_t *fees = fees_json(&look->facts->fees);
    if (look->json)
        json_print(json_pack("{s:O, s:O}", "properties", properties, "fees", fees));
    else
        properties_tables(properties, fees);
    json_decref(properties);
    json_decref(fees);
    return COMMAND_DONE;
}
