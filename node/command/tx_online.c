#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "node/base/phrase.h"
#include "node/command/chain.h"
#include "node/command/tx.h"
#include "node/home/places.h"
#include "proto/base/input.h"

#define MONIKER_SIZE 71       /* 70 bytes are what DCL takes */
#define MEMPOOL_MAX 100       /* transactions that CometBFT shows at once */
#define SPAN_MAX 100000000000 /* seconds or blocks: thousands of years */
#define BACK_S 600            /* from the earliest moment that votes allow to the way back */
#define STILL_MS 120000       /* without a block, unless the operator says how long to wait */
#define FACTS_FOR_ALL (CHAIN_STATUS | CHAIN_ACCOUNT | CHAIN_PROPERTIES | CHAIN_FEES)
#define FACTS_OF_VALIDATOR (CHAIN_RECORDS | CHAIN_SET | CHAIN_PLAN | CHAIN_VOTES | CHAIN_SELF)

struct online {
    struct tx_wish *wish;
    const struct settings *settings;
    struct signer *signer;
    struct tx_request *request; /* the wish's */
    struct session *session;
    const struct chain_facts *facts;
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    char moniker[MONIKER_SIZE];
    int64_t enacted_s; /* of a plan with a time: before that it has no effect */
    char rollback[HEX_TEXT(HASH_SIZE)];
    bool unseen; /* what waits in the mempool: ours must not come behind it */
    struct fault *fault;
};

static void note(const struct online *online, const char *text)
{
    stderr_say(online->wish->command, "note: %s", text);
}

static bool needs_validator(const struct online *online)
{
    return tx_is_membership(online->request->action) || online->request->action == TX_DO_JOIN;
}

/* --- what waits or has just happened --- */

/* Whether the bytes are a transaction that changes this validator's place in the set. */
static bool is_own_membership(const struct online *online, const uint8_t *bytes, size_t size)
{
    struct tx_decoded tx;
    struct tx_entry entry;
    struct fault unused;
    bool found = false;
    if (!tx_decode(bytes, size, &tx, &unused))
        return false;
    for (uint32_t i = 0; i < tx.message_count; i++)
        if (tx_entry(online->request->chain, &tx, i, &entry) && entry.kind != TX_JOIN &&
            memcmp(entry.who, online->account, sizeof entry.who) == 0)
            found = true;
    tx_decoded_destroy(&tx);
    return found;
}

/* Whatever is the latest by now: what has left the mempool since that was read stands in it, or further back. */
static bool latest_block_read(struct online *online, bool *found)
{
    struct reply_block block;
    json_t *result = session_call(online->session, "block", NULL, online->facts->status_at.endpoint,
                                  NULL, online->fault);
    if (!result)
        return false;
    bool good = reply_block(result, &block, online->fault);
    json_decref(result);
    if (!good)
        return false;
    for (uint32_t i = 0; i < block.tx_count; i++)
        *found = *found || is_own_membership(online, block.txs[i].bytes, block.txs[i].size);
    reply_block_destroy(&block);
    return true;
}

static bool waiting_decode(const struct online *online, const char *text, bool *found)
{
    size_t length = strlen(text), size;
    uint8_t *bytes = malloc(BASE64_BYTES(length));
    assert(bytes);
    bool good = base64_decode(text, length, bytes, BASE64_BYTES(length), &size);
    if (good)
        *found = *found || is_own_membership(online, bytes, size);
    free(bytes);
    return good;
}

/* The RPC shows the first MEMPOOL_MAX and has no way to the others; some nodes show none. What is not seen is kept apart
 * by the account's sequence: ours is signed with that of the latest block, and as long as another one waits it is
 * refused. */
static bool mempool_read(struct online *online, bool *found)
{
    char limit[16];
    enum rpc_failure failure;
    snprintf(limit, sizeof limit, "%d", MEMPOOL_MAX);
    json_t *result =
        session_call(online->session, "unconfirmed_txs", json_pack("{s:s}", "limit", limit),
                     online->facts->status_at.endpoint, &failure, online->fault);
    online->unseen = !result;
    if (failure == RPC_FAILURE_ERROR_REPLY) {
        *online->fault->text = '\0';
        note(online,
             "the node does not show its mempool; if it holds a transaction of this account, this "
             "one is included a block later or not at all");
    }
    if (!result)
        return failure == RPC_FAILURE_ERROR_REPLY;
    const json_t *txs = json_object_get(result, "txs");
    const char *total = json_string_value(json_object_get(result, "total"));
    uint64_t count;
    bool good = (json_is_array(txs) || json_is_null(txs)) && total && input_whole(total, &count);
    online->unseen = good && count > json_array_size(txs);
    for (size_t i = 0; good && i < json_array_size(txs); i++) {
        const char *text = json_string_value(json_array_get(txs, i));
        good = text && waiting_decode(online, text, found);
    }
    json_decref(result);
    return good || fault_set(online->fault, "unconfirmed_txs.txs: expected a list of base64 texts");
}

/* --- guards --- */

static enum command_status guard_answer(const struct online *online,
                                        const struct tx_refusal *refusal)
{
    if (!refusal->refused)
        return COMMAND_DONE;
    if (!refusal->final && online->wish->force) {
        stderr_say(online->wish->command, "note: sent by force, although %s", refusal->text);
        return COMMAND_DONE;
    }
    stderr_say(online->wish->command, "refused: %s%s", refusal->text,
               refusal->final ? "" : "; --force sends it anyway");
    return COMMAND_REFUSED;
}

/* The first one is the node that settings name as ours: where it does not tell its key, they are believed. `foreign`: what it is
 * if it signs for somebody else. */
static enum tx_node node_among(struct session *session, const uint8_t consensus[ADDRESS_SIZE],
                               enum tx_node foreign)
{
    static const uint8_t untold[ADDRESS_SIZE];
    session_compare(session);
    const struct chain_comparison *all = chain_comparison(session_chain(session));
    enum tx_node own = TX_NODE_DOWN;
    for (uint32_t i = 0; i < all->count && own != TX_NODE_IN_STEP; i++) {
        const struct chain_witness *w = &all->witnesses[i];
        bool silent = memcmp(w->status.address, untold, ADDRESS_SIZE) == 0;
        bool signs = memcmp(w->status.address, consensus, ADDRESS_SIZE) == 0;
        if (!w->answered || w->verdict == CHAIN_FOREIGN)
            continue;
        if (signs || (i == 0 && silent))
            own = w->verdict == CHAIN_WELL && !w->status.catching_up ? TX_NODE_IN_STEP
                                                                     : TX_NODE_BEHIND;
        else if (i == 0)
            own = foreign;
    }
    return own;
}

/* Which node the chain was asked of says nothing about the validator's own: that may be down while others answer. The file names
 * the validator's own; --node may name a sentry or a public RPC, and what the file says counts then. */
static enum tx_node own_node(const struct online *online)
{
    static const enum setting kept[] = {SETTING_CHAIN_KIND, SETTING_CHAIN_OTHERS,
                                        SETTING_CHAIN_CA_FILE, SETTING_CHAIN_TIMEOUT,
                                        SETTING_COUNT};
    const uint8_t *consensus = online->facts->record.consensus;
    bool by_file = settings_source(online->settings, SETTING_CHAIN_NODE) == SETTING_FROM_FILE;
    enum tx_node own =
        node_among(online->session, consensus, by_file ? TX_NODE_DOWN : TX_NODE_UNSEEN);
    struct settings *settings =
        own == TX_NODE_UNSEEN ? settings_part(online->settings, kept, NULL) : NULL;
    struct session *session = NULL;
    if (settings && settings_copy_own_node(settings, online->settings, NULL))
        session = session_open_any(online->wish->command, settings, NULL);
    if (session) {
        own = node_among(session, consensus, TX_NODE_UNSEEN);
        session_close(&session);
    }
    settings_destroy(&settings);
    return own;
}

static enum command_status guards_run(struct online *online)
{
    struct liveness liveness = {0};
    struct tx_refusal refusal;
    uint64_t least = min_validators(online->settings, online->facts);
    struct tx_situation situation = {
        .own = TX_NODE_IN_STEP,
        .denom = chain_denom(session_chain(online->session)),
        .action = online->request->action,
        .facts = online->facts,
        .min_validators = least ? least : 1,
        .plan = chain_plan(session_chain(online->session), online->account),
    };
    if (tx_is_membership(situation.action) &&
        (!mempool_read(online, &situation.membership_waiting) ||
         !latest_block_read(online, &situation.membership_in_latest)))
        return COMMAND_NO_NETWORK;
    if (situation.action == TX_DO_PAUSE &&
        !session_liveness(online->session, &liveness, online->fault))
        return COMMAND_NO_NETWORK;
    if (situation.action == TX_DO_UNPAUSE || situation.action == TX_DO_ACTIVATE)
        situation.own = own_node(online);
    situation.liveness = &liveness;
    tx_guard(&situation, &refusal);
    liveness_destroy(&liveness);
    if (!refusal.refused && situation.own == TX_NODE_UNSEEN)
        note(online, "the node that answered is not this validator's own, which has to be running, "
                     "or the validator misses every block");
    return guard_answer(online, &refusal);
}

/* --- completing the request --- */

static bool join_complete(struct online *online)
{
    const struct chain_facts *facts = online->facts;
    struct charter charter;
    if (!online->wish->charter) {
        if (!charter_read(online->settings, facts, &charter, online->fault))
            return false;
        online->request->charter = charter.id;
    }
    if (!online->wish->chain->join_repeats_key)
        return true;
    if (!online->request->consensus_key) {
        if (!facts->self_is_node)
            return fault_set(
                online->fault,
                "--consensus-key is missing: the node that answered has a different validator's "
                "key");
        online->request->consensus_key = online->wish->consensus_key.bytes;
        memcpy(online->wish->consensus_key.bytes, facts->status.public_key, ED25519_KEY_SIZE);
    }
    if (!online->request->moniker) {
        /* it changes nothing on the chain, so it only has to be one */
        text_shown(facts->record.moniker, online->moniker, sizeof online->moniker);
        online->request->moniker = *online->moniker ? online->moniker : "validator";
    }
    return true;
}

static bool fee_complete(struct online *online)
{
    const struct chain_facts *facts = online->facts;
    struct tx_request *request = online->request;
    const struct chain_driver *driver = chain_driver_of(session_chain(online->session));
    if (request->fee_amount || !driver->denom)
        return true;
    return chain_fee(driver, request->action, &facts->properties, &facts->fees,
                     &request->fee_amount, online->fault);
}

static bool timeout_complete(struct online *online)
{
    uint64_t latest = (uint64_t)online->facts->status.latest_height;
    if (!online->wish->timeout_height.given)
        online->request->timeout_height =
            latest + settings_whole(online->settings, SETTING_TX_TIMEOUT_BLOCKS);
    if (online->request->timeout_height > latest && online->request->timeout_height <= INT64_MAX)
        return true;
    return fault_set(online->fault,
                     "--timeout-height: expected a height above %" PRIu64 ", the latest block's",
                     latest);
}

/* Whatever a chain may say. */
static int64_t sum(uint64_t one, uint64_t other)
{
    return one > SPAN_MAX || other > SPAN_MAX ? SPAN_MAX : (int64_t)(one + other);
}

/* Votes and enactment of a proposal take their time, by the clock and in blocks. A plan that names no rollback_checksum gets that of
 * our node's genesis. */
static void plan_complete(struct online *online)
{
    const struct query_properties *p = &online->facts->properties;
    struct tx_plan *plan = &online->wish->plan;
    if (!tx_plan_complete(online->wish))
        return;
    online->enacted_s = plan_view_estimate_enactment_s(
        online->session,
        (int64_t)time(NULL) + sum(p->minimum_proposal_end_time_s, p->proposal_enactment_time_s),
        online->facts->status.latest_height +
            sum(p->min_proposal_end_blocks, p->min_proposal_enactment_blocks));
    if (!online->wish->upgrade_time.given)
        plan->upgrade_time = online->enacted_s + BACK_S;
    if ((!plan->rollback_checksum || plan->rollback_checksum == online->rollback) &&
        plan_view_compute_rollback_checksum(place_home(online->settings), plan->upgrade_time,
                                            online->rollback))
        plan->rollback_checksum = online->rollback;
}

static bool request_complete(struct online *online)
{
    const struct chain_facts *facts = online->facts;
    struct tx_request *request = online->request;
    request->chain_id = facts->status.chain_id;
    plan_complete(online);
    if (!facts->account.exists)
        return fault_set(online->fault,
                         "the account does not exist on %s; has it ever received funds?",
                         facts->status.chain_id);
    if (!online->wish->account_number.given)
        request->account_number = facts->account.number;
    if (!online->wish->sequence.given)
        request->sequence = facts->account.sequence;
    return (request->action != TX_DO_JOIN || join_complete(online)) && fee_complete(online) &&
           timeout_complete(online);
}

/* --- what is voted on --- */

static bool is_vote(enum tx_action action)
{
    return action == TX_DO_VOTE || action == TX_DO_APPROVE_UPGRADE ||
           action == TX_DO_REJECT_UPGRADE;
}

static const struct chain_ballot *ballot_find(const struct online *online)
{
    const struct tx_request *request = online->request;
    for (uint32_t i = 0; i < online->facts->ballot_count + online->facts->cancel_count; i++) {
        const struct chain_ballot *ballot = &online->facts->ballots[i];
        if (request->action == TX_DO_VOTE ? ballot->plan.proposal == request->proposal
                                          : strcmp(ballot->plan.name, request->plan->name) == 0)
            return ballot;
    }
    return NULL;
}

/* Most proposals are no upgrades; one that the chain does not know is a slip. */
static bool proposal_ask(struct online *online, struct query_plan *proposal)
{
    struct query query;
    struct reply_query reply;
    *proposal = (struct query_plan){.present = false};
    query_proposal(online->request->proposal, &query);
    if (!session_query(online->session, &query, online->facts->status_at.endpoint, &reply))
        return true;
    bool known = reply.code == 0 || phrase_is_in(reply.log, PHRASE_UNKNOWN_QUERY);
    if (reply.code == 0 && !query_proposal_read(reply.value, reply.value_size, proposal, NULL))
        proposal->present = false;
    reply_query_destroy(&reply);
    return known;
}

static void word_note(void *owner, const char *label, const char *text)
{
    const struct online *online = owner;
    stderr_say(online->wish->command, "note: %s: %s", label, text);
}

static struct plan_view_context scene_of(const struct online *online, int64_t enacted_s)
{
    return (struct plan_view_context){.chain = online->wish->chain,
                                      .chain_id = online->facts->status.chain_id,
                                      .height = online->facts->status.latest_height,
                                      .now_s = (int64_t)time(NULL),
                                      .enacted_s = enacted_s,
                                      .session = online->session,
                                      .settings = online->settings,
                                      .home = place_home(online->settings),
                                      .next = online->facts->plan_at.known ? &online->facts->next
                                                                           : NULL};
}

static bool upgrade_notes(struct online *online, const struct chain_ballot *ballot)
{
    const struct query_plan plan = plan_view_add_info_binaries(online->wish->chain, &ballot->plan);
    struct plan_view_context scene =
        scene_of(online, plan_view_estimate_enactment_s(online->session, plan.enacted_s,
                                                        plan.enacted_height));
    char lines[PLAN_VIEW_LINES][PLAN_VIEW_LINE_MAX];
    scene.scheduled = ballot->scheduled;
    plan_view_format_summary(&plan, &scene, lines);
    for (uint32_t i = 0; i < PLAN_VIEW_LINES; i++)
        note(online, lines[i]);
    plan_view_list_texts(&plan, word_note, online);
    return tx_doubts(online->wish, &plan, &scene);
}

/* Prints what is voted on, and returns whether it is a fork that can lose records. */
static bool vote_notes(struct online *online)
{
    const struct chain_facts *facts = online->facts;
    const struct chain_ballot *ballot = ballot_find(online);
    struct query_plan other;
    if (ballot && ballot < facts->ballots + facts->ballot_count)
        return upgrade_notes(online, ballot);
    if (ballot) {
        stderr_say(online->wish->command, "note: YES cancels the upgrade \"%s\"",
                   ballot->plan.name);
        plan_view_list_texts(&ballot->plan, word_note, online);
    } else if (online->request->action != TX_DO_VOTE) {
        note(online,
             "no upgrade of this name is proposed; `stagger chain plan` lists those that are");
    } else if (!proposal_ask(online, &other)) {
        note(online,
             "the chain has no proposal with this number; `stagger chain plan` lists the upgrades "
             "that are voted on");
    } else {
        plan_view_list_texts(&other, word_note, online);
    }
    return false;
}

/* Prints the notes, and returns whether the transaction is about a fork that can lose records. */
static bool notes_tell(struct online *online)
{
    if (online->request->action == TX_DO_PAUSE && !online->wish->dry_run)
        stderr_say(online->wish->command,
                   "note: this bypasses the draw; it can take effect until block %" PRIu64,
                   online->request->timeout_height);
    if (online->request->action == TX_DO_CANCEL_UPGRADE)
        stderr_say(online->wish->command,
                   "note: the plan stays until this proposal has passed. `stagger chain plan` shows "
                   "its number, and each validator votes with `stagger tx vote --proposal N "
                   "--option yes`");
    if (is_vote(online->request->action))
        return vote_notes(online);
    const struct plan_view_context scene = scene_of(online, online->enacted_s);
    return tx_plan_notes(online->wish, &scene);
}

/* Warns if this proposal or YES is for a plan that would stop the chain, and returns whether it is.
 * The transaction does not depend on the validators' records, so it goes ahead without them. */
static bool warn_of_fatal_plan(struct online *online)
{
    const struct tx_request *request = online->request;
    const bool is_yes = request->action == TX_DO_VOTE && request->option == VOTE_YES;
    struct fault ignored;
    if (!online->wish->chain->validators_vote ||
        (!is_yes && request->action != TX_DO_SUBMIT_UPGRADE))
        return false;
    const struct chain_ballot *ballot = is_yes ? ballot_find(online) : NULL;
    if (is_yes && (!ballot || ballot >= online->facts->ballots + online->facts->ballot_count))
        return false;
    (void)!session_ask(online->session, CHAIN_RECORDS, NULL, &ignored);
    return tx_warn_of_fatal_plan(online->wish, online->facts, ballot, online->account);
}

/* Warns if this proposal competes with one that has not taken effect yet, and returns whether it
 * does. The transaction does not depend on that, so it goes ahead if they cannot be read. */
static bool warn_of_open_proposals(struct online *online)
{
    struct fault ignored;
    if (!online->wish->chain->plans_have_time || online->request->action != TX_DO_SUBMIT_UPGRADE)
        return false;
    (void)!session_ask(online->session, CHAIN_PLAN | CHAIN_VOTES, NULL, &ignored);
    return tx_warn_of_open_proposals(online->wish, online->facts);
}

/* Prints the notes, and asks the questions that they call for. */
static enum tx_consent ask_for_consent(struct online *online)
{
    const bool can_lose = notes_tell(online);
    const bool competes = warn_of_open_proposals(online);
    enum tx_consent to_danger = TX_CONSENT_UNASKED;
    if (warn_of_fatal_plan(online))
        to_danger = tx_ask_before_proposal(online->wish, "you can reach their operators");
    else if (competes)
        to_danger = tx_ask_before_proposal(online->wish, "it is to replace that one");
    const enum tx_consent to_loss = can_lose && to_danger != TX_CONSENT_REFUSED
                                        ? tx_ask_about_loss(online->wish)
                                        : TX_CONSENT_UNASKED;
    return to_loss != TX_CONSENT_UNASKED ? to_loss : to_danger;
}

/* --- sending --- */

static enum command_status draft_show(struct online *online)
{
    struct tx_made made;
    bool good = tx_make(online->request, NULL, &made, online->fault);
    if (good)
        tx_show_draft(online->wish, &made);
    tx_made_destroy(&made);
    return good ? COMMAND_DONE : COMMAND_USAGE;
}

static bool has_happened(const struct online *online, const struct chain_result *result)
{
    bool joined = online->request->action == TX_DO_JOIN &&
                  view_join_counts(online->request->chain, result->code, result->codespace);
    return result->outcome == CHAIN_INCLUDED && !result->untold && (result->code == 0 || joined);
}

static enum command_status result_judge(struct online *online, const struct chain_result *result)
{
    const struct tx_wish *wish = online->wish;
    bool happened = has_happened(online, result);
    if (result->outcome == CHAIN_SENT)
        tx_show_sent(wish, result);
    else if (wish->wait)
        tx_show_result(wish, result, happened);
    if (happened || result->outcome == CHAIN_SENT)
        return COMMAND_DONE;
    if (result->outcome == CHAIN_REFUSED && online->unseen && result->advice &&
        result->advice->meaning == CHAIN_MEANS_SEQUENCE) {
        stderr_say(
            wish->command,
            "refused: a transaction of this account is waiting, and the node does not show whether "
            "it is a pause, an unpause or an activation; wait for the next block, or pass --wait");
        return COMMAND_REFUSED;
    }
    stderr_say(wish->command, "%s", result->text);
    if (result->unsignable)
        return COMMAND_USAGE;
    bool nothing = result->outcome == CHAIN_FAILED && (!result->loose || !wish->wait);
    return nothing ? COMMAND_NO_NETWORK : COMMAND_FAILED;
}

/* dcld up to 1.5.2 schedules what enough trustees have rejected. */
static void rejected_note(struct online *online)
{
    const struct query_plan *next = &session_facts(online->session)->next;
    struct fault unused;
    if (session_ask(online->session, CHAIN_PLAN, NULL, &unused) && next->present &&
        strcmp(next->name, online->request->plan->name) == 0)
        stderr_say(online->wish->command,
                   "note: the chain has scheduled it anyway, for height %" PRId64
                   " (dcld up to 1.5.2 does so when enough trustees reject): every node without "
                   "the new binary stops there; have the binary ready, or replace the plan by one "
                   "with a different name, for which a release of dcld has been made",
                   next->height);
}

static enum command_status tx_send(struct online *online)
{
    struct chain_result result = {0};
    struct chain_submission submission = {
        .request = online->request,
        .signer = online->signer,
        .give_up_ms = settings_ms(online->settings, SETTING_TX_WAIT_MAX),
        .still_ms = settings_is_default(online->settings, SETTING_TX_WAIT_MAX) ? STILL_MS : 0,
        .unwatched = !online->wish->wait,
        .sequence_given = online->wish->sequence.given,
        .alone = online->unseen,
    };
    session_submit(online->session, &submission, &result);
    enum command_status status = result_judge(online, &result);
    if (online->request->action == TX_DO_REJECT_UPGRADE && has_happened(online, &result))
        rejected_note(online);
    return status;
}

/* Reads the chain's facts, applies the guards, and completes the request from those facts. */
static enum command_status prepare_request(struct online *online)
{
    uint32_t topics = FACTS_FOR_ALL | (needs_validator(online) ? FACTS_OF_VALIDATOR : 0) |
                      (is_vote(online->request->action) ? CHAIN_PLAN | CHAIN_VOTES : 0) |
                      (online->request->action == TX_DO_SUBMIT_UPGRADE ? CHAIN_PLAN : 0);
    chain_list_expired_proposals(session_chain(online->session)); /* they can be rejected */
    if (!session_ask(online->session, topics, online->account, online->fault))
        return COMMAND_NO_NETWORK;
    online->facts = session_facts(online->session);
    enum command_status status = needs_validator(online) ? guards_run(online) : COMMAND_DONE;
    if (status != COMMAND_DONE)
        return status;
    return request_complete(online) ? COMMAND_DONE : COMMAND_USAGE;
}

static enum command_status session_use(struct online *online)
{
    enum command_status status = prepare_request(online);
    if (status != COMMAND_DONE)
        return status;
    enum tx_consent consent = ask_for_consent(online);
    if (consent == TX_CONSENT_REFUSED)
        return COMMAND_REFUSED;
    if (consent == TX_CONSENT_TYPED) /* the answer can have taken longer than the timeout height */
        status = prepare_request(online);
    if (status != COMMAND_DONE)
        return status;
    return online->wish->dry_run ? draft_show(online) : tx_send(online);
}

enum command_status tx_online(struct tx_wish *wish, const struct settings *settings,
                              struct signer *signer, struct fault *fault)
{
    struct online online = {.wish = wish,
                            .settings = settings,
                            .signer = signer,
                            .request = &wish->request,
                            .fault = fault};
    if (wish->wait && (wish->account_number.given || wish->sequence.given)) {
        fault_set(fault, "--wait reads account number and sequence itself; leave out "
                         "--account-number and --sequence");
        return COMMAND_USAGE;
    }
    account_address(wish->request.public_key, online.account);
    online.session = session_open(wish->command, settings, fault);
    if (!online.session)
        return COMMAND_USAGE;
    enum command_status status = session_use(&online);
    session_close(&online.session);
    return status;
}
