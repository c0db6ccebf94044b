/* Transactions: what the core wants sent is built, kept, and sent until a block holds it or none can. */
#include <assert.h>
#include <string.h>

#include "node/agent/internal.h"
#include "node/agent/stop_gate.h"

/* --- what has become of it --- */

static void submit(struct agent *agent, const struct chain_sent *sent);

static void done(void *owner, const struct chain_result *result)
{
    struct agent *agent = owner;
    bool included = result->outcome == CHAIN_INCLUDED, late = result->outcome == CHAIN_TIMED_OUT;
    bool ok = included && (result->code == 0 || result->advice->meaning == CHAIN_MEANS_JOINED);
    assert(result->outcome != CHAIN_SENT);       /* which is of what nobody watches */
    bool early = !ok && agent->send.opens.n > 0; /* it is sent again until it is not */
    agent->send.ticket = 0;
    text_fit(agent->send.trouble, sizeof agent->send.trouble, "%s",
             ok      ? ""
             : early ? "transactions wait until the new chain is final"
                     : result->text);
    agent_say(agent, ok || early ? LEVEL_DEBUG : LEVEL_UNUSUAL, "%s", result->text);
    if (result->loose) {
        submit(agent, &agent->send.flight);
        return;
    }
    if (result->outcome != CHAIN_FAILED)
        journal_append_sent(agent->journal, agent->send.kind, NULL);
    if (agent->send.kind == TX_OTHER && (included || late))
        return; /* a filler has served with any block */
    /* the core hears of it by the block's results, or knows by the height, if it was told one */
    if (included ? !agent->follow.blind : late && agent->send.timeout.n > 0)
        return;
    struct height height = height_at((uint64_t)result->height);
    struct coord_event event = {.kind = EVENT_REFUSED,
                                .refused = {agent->send.kind, late ? 0 : result->code}};
    if (included)
        event = (struct coord_event){
            .kind = EVENT_INCLUDED,
            .included = {agent->send.kind, height, result->code, result->code == 0}};
    agent_event(agent, &event);
    agent_tell_plan(agent);
    agent_ask_self(agent); /* perhaps it cannot pay any more, or is not what the core believes */
}

/* --- sending --- */

static void hold_flight(struct agent *agent, const struct chain_sent *sent)
{
    struct chain_sent *flight = &agent->send.flight;
    *flight = *sent;
    flight->size = sent->size <= sizeof agent->send.flight_bytes ? sent->size : 0;
    flight->bytes = memcpy(agent->send.flight_bytes, sent->bytes, flight->size);
}

static bool keep(void *owner, const struct chain_sent *sent)
{
    struct agent *agent = owner;
    journal_append_sent(agent->journal, agent->send.kind, sent);
    hold_flight(agent, sent);
    return agent_sync(agent);
}

static void progress(void *owner, const char *line)
{
    agent_say(owner, LEVEL_DEBUG, "%s", line);
}

/* Returns whether the plan that was read last leaves no room for this turn. The core might not have
 * heard of that plan yet. */
static bool would_run_into_upgrade(const struct agent *agent, const struct view *view)
{
    struct coord core = agent->core;
    const struct stop_wish wish = stop_gate_classify_turn(agent);
    core.plan = agent_derive_plan(agent, wish);
    return (agent->send.kind != TX_PAUSE || stop_heeds(wish, STOP_HEIGHT_NEAR)) &&
           coord_is_height_too_close(&core, view);
}

/* Returns the facts on which the transaction depends, and which the chain does not check itself.
 * A chain that trustees govern takes an unpause against their vote, and a pause before any plan. */
static uint32_t choose_facts_to_reread(const struct agent *agent)
{
    if (chain_driver_of(agent->chain)->validators_vote)
        return 0;
    return agent->send.kind == TX_UNPAUSE ? CHAIN_SELF : CHAIN_PLAN | CHAIN_VOTES;
}

/* The one way out for every transaction of ours, now or from the journal: nobody returns to the set without a node that runs. */
static const char *against(void *owner)
{
    struct agent *agent = owner;
    const struct view *view = agent_view(agent);
    if (journal_trouble(agent->journal))
        return "the journal cannot be written";
    if (agent->send.kind != TX_UNPAUSE && agent->send.kind != TX_ACTIVATE)
        return view && would_run_into_upgrade(agent, view) ? coord_reason_sentence(REASON_WINDOW)
                                                           : NULL;
    if (agent_facts(agent)->self.by_trustees)
        return "the trustees have disabled this validator";
    if (!view) /* an upgrade has the node by now */
        return "no chain is followed";
    const struct coord_node node = agent_derive_node_state(agent);
    return coord_may_return(&agent->core, &node, view, agent_clock(agent))
               ? NULL
               : "this node shows no new blocks, so the validator cannot return";
}

/* With `sent` bytes that nobody knows the fate of: the same ones, until a block or their time-out tells. */
static void submit(struct agent *agent, const struct chain_sent *sent)
{
    const struct chain_submission submission = {
        .request = &agent->send.request,
        .signer = agent->self.signer,
        .rereads = choose_facts_to_reread(agent),
        .persist = keep,
        .against = against,
        .say = progress,
        .done = done,
        .owner = agent,
    };
    if (sent && sent->size == 0)
        return;
    agent->send.sent_ms = zclock_mono();
    agent->send.ticket = sent ? chain_resume(agent->chain, sent, &submission)
                              : chain_submit(agent->chain, &submission);
}

void agent_send_found(struct agent *agent)
{
    agent->send.flight.size = 0;
    if (!agent->found.sent)
        return;
    agent->send.kind = agent->found.tx;
    agent->send.timeout = height_at(agent->found.flight.timeout_height);
    hold_flight(agent, &agent->found.flight);
}

void agent_send_resume(struct agent *agent)
{
    if (agent->send.ticket == 0 && agent->found.sent)
        submit(agent, &agent->send.flight);
    agent->found.sent = false;
}

/* DCL's join names the validator as it was created. The key is that of the verified set: a node that has only just
 * been started, or is down, need not tell it. */
static void name_validator(struct agent *agent, struct tx_request *request)
{
    const uint8_t *key = feed_public_key(agent->feed, agent->core.self);
    if (key)
        memcpy(agent->send.consensus_key, key, sizeof agent->send.consensus_key);
    request->consensus_key = key ? agent->send.consensus_key : NULL;
    request->moniker = agent->self.moniker;
}

/* The core reckons from the blocks that have been read. A return must land also where others are far ahead of them; at worst it is
 * sent twice, and the second one is refused. */
static uint64_t timeout_of(const struct agent *agent, const struct coord_effect *effect)
{
    uint64_t timeout = effect->send.timeout.n;
    bool returns = effect->send.tx == TX_UNPAUSE || effect->send.tx == TX_ACTIVATE;
    uint64_t known = agent->core.head.n, head = agent->feed ? feed_head(agent->feed).n : 0;
    return returns && timeout > 0 && head > known ? timeout + head - known : timeout;
}

void agent_send(struct agent *agent, const struct coord_effect *effect)
{
    static const enum tx_action actions[] = {[TX_OTHER] = TX_DO_JOIN,
                                             [TX_JOIN] = TX_DO_JOIN,
                                             [TX_PAUSE] = TX_DO_PAUSE,
                                             [TX_UNPAUSE] = TX_DO_UNPAUSE,
                                             [TX_ACTIVATE] = TX_DO_ACTIVATE};
    /* One that the core no longer waits for: its time-out has passed, or it was refused. */
    if (agent->send.ticket != 0)
        chain_submit_cancel(agent->chain, agent->send.ticket);
    agent->send.kind = effect->send.tx;
    agent->send.timeout = effect->send.timeout;
    agent->send.request = (struct tx_request){
        .action = actions[effect->send.tx],
        .gas = settings_whole(agent->settings, SETTING_TX_GAS),
        .timeout_height = timeout_of(agent, effect),
        .class_minutes = effect->send.class_minutes,
        .charter = effect->send.charter,
        .memo = effect->send.tx == TX_OTHER ? TX_FILLER_MEMO : NULL,
    };
    if (effect->send.tx <= TX_JOIN && chain_driver_of(agent->chain)->join_repeats_key)
        name_validator(agent, &agent->send.request);
    submit(agent, NULL);
}
