/* The agent's start: it asks the chain which validator this is, then opens the journal, the runtime
 * and gossip, and starts reading blocks. */
#include <inttypes.h>
#include <string.h>

#include "node/agent/internal.h"
#include "node/agent/peers.h"
#include "node/agent/role.h"
#include "node/chain/obstacle.h"
#include "node/control/control.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "node/guard/guard.h"

#define CONNECT_RETRY_MS 1000
#define OUTSIDE_RETRY_MS 5000
#define OTHERS_RETRY_MS 30000
#define CONNECT_TOPICS                                                                             \
    (CHAIN_STATUS | CHAIN_RECORDS | CHAIN_SET | CHAIN_PROPERTIES | CHAIN_FEES | CHAIN_PLAN |       \
     CHAIN_VOTES)

/* --- what is opened once the validator is known --- */

/* Opens this validator's journal, after moving aside that of a chain before an upgrade, and
 * restores the agent's state from it. */
static bool open_journal(struct agent *agent, struct fault *fault)
{
    const char *dir = agent_dir(agent);
    char owner[JOURNAL_OWNER_MAX];
    if (agent->self.before[0] && !agent_journal_leave(agent, agent->self.before, fault))
        return false;
    if (!journal_open(dir, agent_owner(agent, agent->self.chain_id, owner), agent_now(),
                      &agent->journal, &agent->found, fault))
        return false;
    const struct journal_found *found = &agent->found;
    bool is_damaged = found->kind == JOURNAL_DAMAGED;
    if (is_damaged)
        agent_say(agent, LEVEL_BROKEN, "%s", found->text);
    guard_recover_maintenance(agent);
    if (found->torn > 0)
        agent_say(agent, LEVEL_INFO, "%" PRIu64 " bytes of the journal were torn by a crash",
                  found->torn);
    bool can_write = !journal_trouble(agent->journal) || agent_sync(agent);
    agent->guard.lacks_records = !can_write && (agent->guard.lacks_records || is_damaged);
    /* The journal gives its blocks back only after a sync, and the key's watch needs blocks. */
    agent->follow.has_history = found->history && can_write;
    if (found->kind != JOURNAL_DAMAGED) /* a switch at a height can come before any turn */
        snprintf(agent->node.kept, sizeof agent->node.kept, "%.499s", found->notes[NOTE_RUNTIME]);
    if (found->kind == JOURNAL_KEPT) {
        snprintf(agent->turn.reason, sizeof agent->turn.reason, "%.199s",
                 found->notes[NOTE_REASON]);
        snprintf(agent->turn.until_boot, sizeof agent->turn.until_boot, "%.39s",
                 found->notes[NOTE_BOOT]);
        agent_send_found(agent);
    }
    upgrade_restore_state(agent);
    return true;
}

/* Opens the journal and the runtime if they are not open yet. A runtime that was created without
 * the journal is created again with its stored state. */
static bool open_journal_and_runtime(struct agent *agent, struct fault *fault)
{
    /* At the very first start the runtime is created before the journal, without its stored
     * state. */
    bool is_blank = agent->runtime && !agent->journal;
    struct runtime_facts *facts = &agent->node.facts;
    snprintf(facts->chain_id, sizeof facts->chain_id, "%s", agent->self.chain_id);
    if (!agent_is_follower(agent))
        hex_encode(agent->self.validator, ADDRESS_SIZE, facts->validator);
    if (!agent->journal && !open_journal(agent, fault))
        return false;
    if (!agent->runtime && agent->found.kind == JOURNAL_KEPT) {
        guard_adopt_trial(agent, &agent->found.memory);
        /* A version that is still being installed has no exits to count, and its node is down on
         * purpose. */
        if (agent->found.memory.step != STEP_REINIT)
            facts->attempt = agent->found.memory.attempts + 1;
    }
    if (is_blank && agent->node.kept[0] && agent->owner.doing.cause == CAUSE_NONE)
        runtime_destroy(&agent->runtime, false);
    return agent->runtime || agent_runtime_start(agent, fault);
}

/* Writes agent.json if the identity is new, then opens the journal, the runtime and gossip. */
static bool save_identity_and_open(struct agent *agent, struct fault *fault)
{
    if (!agent->self.known && !agent_file_write(agent, fault))
        return false;
    agent->self.known = true;
    return open_journal_and_runtime(agent, fault) && agent_peers_start(agent, fault);
}

bool agent_open_known(struct agent *agent, struct fault *fault)
{
    if (!agent->self.known)
        return agent_runtime_start(agent, fault);
    return open_journal_and_runtime(agent, fault) &&
           (!agent->instance.suspended || agent_peers_start(agent, fault));
}

/* --- identifying the validator on the chain --- */

void agent_retry_following(void *owner)
{
    struct agent *agent = owner;
    if (agent->follow.stage == AGENT_CONNECTING)
        agent_connect(agent);
    else
        agent_blocks_again(agent);
}

/* Checks that the chain id and the validator's consensus key are those that the agent remembers, if
 * it remembers any. Otherwise it also sets `step`. */
static bool check_same_identity(struct agent *agent, const struct chain_facts *facts,
                                const uint8_t consensus[ADDRESS_SIZE], struct advice *step,
                                struct fault *fault)
{
    const struct shell_line forget = SHELL_LINE("stagger", "forget");
    if (!agent->self.known)
        return true;
    if (strcmp(agent->self.chain_id, facts->status.chain_id) != 0) {
        *step = advice_offer(forget, "correct chain.node, or, if that chain is the right one, "
                                     "start from scratch");
        return fault_set(fault, "its node is on chain %s, and this agent's chain was %s so far",
                         facts->status.chain_id, agent->self.chain_id);
    }
    if (memcmp(agent->self.validator, consensus, ADDRESS_SIZE) == 0)
        return true;
    *step = advice_offer(forget, "if that is right, start from scratch");
    return fault_set(fault, "the account's validator has a different consensus key from the one "
                            "that this agent remembers");
}

/* Switches to the consensus key that the node now signs with, if the chain has replaced the
 * remembered one by it. The journal belongs to the old key and is moved aside. If the core already
 * runs, it restarts the agent and returns false. */
static bool adopt_new_key(struct agent *agent, struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    const uint8_t *shown = facts->status.address;
    if (facts->status_at.endpoint != 0 || memcmp(shown, agent->self.validator, ADDRESS_SIZE) == 0 ||
        !chain_record_at(facts, shown) || chain_record_at(facts, agent->self.validator))
        return true;
    if (agent->turn.started) { /* the core runs without blocks, under the old key */
        agent_request_restart(agent);
        return fault_set(
            fault, "the validator has changed its consensus key: the agent starts from scratch");
    }
    journal_close(&agent->journal);
    if (!agent_journal_leave(agent, agent->self.chain_id, fault))
        return false;
    agent_say(agent, LEVEL_INFO,
              "the validator has changed its consensus key, and so does the agent");
    memcpy(agent->self.validator, shown, ADDRESS_SIZE);
    memcpy(agent->self.account, shown, ADDRESS_SIZE);
    return agent_file_write(agent, fault);
}

/* Takes the agent's identity from the key that its node signs with, on a chain where it has no
 * account. Fails if the node does not answer or is not a validator. */
static bool identify_by_node_key(struct agent *agent, struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    if (agent->self.known) {
        if (!adopt_new_key(agent, fault))
            return false;
        memcpy(agent->self.account, agent->self.validator, ADDRESS_SIZE);
        return true;
    }
    if (!status_has_node_reported_key(agent))
        return fault_set(fault,
                         "%s does not answer: nothing new is started until it has reported "
                         "which validator it is",
                         rpc_endpoint_url(agent->rpc, 0));
    memcpy(agent->self.account, facts->status.address, ADDRESS_SIZE); /* might not be a validator */
    return chain_record_of(facts, agent->self.account) || facts->patience.who.found ||
           fault_set(fault, "%s is not a validator of chain %s: it is not in the set",
                     rpc_endpoint_url(agent->rpc, 0), facts->status.chain_id);
}

/* Finds this validator in the chain's facts, and stores its chain id, moniker and consensus
 * address. Otherwise the fault says what is missing. */
static bool identify_validator(struct agent *agent, struct advice *step, struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    if (chain_driver_of(agent->chain)->watches_only && !identify_by_node_key(agent, fault))
        return false;
    const struct query_record *record = chain_record_of(facts, agent->self.account);
    struct query_record outside = {.moniker = ""}; /* jailed, or with too little stake */
    char account[BECH32_TEXT_MAX];
    if (!record && chain_driver_of(agent->chain)->watches_only) {
        memcpy(outside.consensus, agent->self.account, ADDRESS_SIZE);
        snprintf(outside.moniker, sizeof outside.moniker, "%s", facts->patience.who.moniker);
        record = &outside;
    }
    if (!record) {
        if (!bech32_encode(chain_prefix(agent->chain), agent->self.account, ACCOUNT_ADDRESS_SIZE,
                           account))
            account[0] = '\0';
        return fault_set(fault,
                         "account %s has no validator on chain %s: set account.key (or key_file, "
                         "signer) to the key of the validator's account, or claim a seat first; "
                         "for a node that is not a validator, set chain.validator = no",
                         account, facts->status.chain_id);
    }
    if (!check_same_identity(agent, facts, record->consensus, step, fault))
        return false;
    snprintf(agent->self.chain_id, sizeof agent->self.chain_id, "%s", facts->status.chain_id);
    snprintf(agent->self.moniker, sizeof agent->self.moniker, "%s", record->moniker);
    memcpy(agent->self.validator, record->consensus, ADDRESS_SIZE);
    return true;
}

/* Stores the chain id of a node that is not a validator. */
static bool identify_follower(struct agent *agent, struct advice *step, struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    if (!check_same_identity(agent, facts, agent->self.validator, step, fault))
        return false;
    if (!agent->self.known)
        agent_say(agent, LEVEL_INFO, "the agent runs this node as one that is not a validator");
    if (!agent->self.signer)
        memset(agent->self.account, 0, sizeof agent->self.account);
    agent->self.is_follower = true;
    snprintf(agent->self.chain_id, sizeof agent->self.chain_id, "%s", facts->status.chain_id);
    return true;
}

/* Completes the start once the chain has answered: identifies the validator, builds the charter
 * (the settings that all agents share), opens journal, runtime and gossip, and starts reading
 * blocks. */
static bool start_following_chain(struct agent *agent, struct advice *step, struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(agent->chain);
    uint64_t least = facts->properties_at.known ? facts->properties.min_validators : 1;
    bool is_identified = agent_role_starts_as_follower(agent)
                             ? identify_follower(agent, step, fault)
                             : identify_validator(agent, step, fault);
    return is_identified &&
           settings_charter(agent->settings, agent->self.chain_id, least > 0 ? least : 1,
                            &agent->charter, fault) &&
           save_identity_and_open(agent, fault) && agent_blocks_start(agent, fault);
}

/* Tries the start again at once if the chain has said for the first time whether the node's key
 * belongs to a validator outside of the set. Otherwise reports why the start cannot continue. */
static void on_outside_state_fetched(void *owner, const struct fault *trouble)
{
    struct agent *agent = owner;
    if (agent->instance.suspended)
        return;
    if (!trouble && memcmp(agent->role.searched, agent->self.account, ADDRESS_SIZE) != 0) {
        memcpy(agent->role.searched, agent->self.account, ADDRESS_SIZE);
        agent->role.searched_ms = zclock_mono();
        agent_connect(agent);
        return;
    }
    struct problem problem = status_explain_outside_set(agent);
    if (!agent_facts(agent)->patience.who.found) /* the problem has this text as its cause */
        problem.code = PROBLEM_NONE;
    const struct problem_text outside = problem_describe(problem);
    agent_wait_for(agent, "%s", trouble ? trouble->text : outside.text);
    agent_blind_start_if_node_down(agent);
    wake_set(agent->follow.again, OUTSIDE_RETRY_MS);
}

/* Starts following the chain once the start's queries are answered. On a failure it reports what
 * the agent waits for, and retries. */
static void on_chain_facts_fetched(void *owner, const struct fault *trouble)
{
    struct agent *agent = owner;
    struct fault fault;
    if (agent->instance.suspended)
        return;
    struct advice step = ADVICE_NONE;
    if (!trouble && start_following_chain(agent, &step, &fault)) {
        agent->follow.stage = AGENT_READING;
        agent->follow.records_asked_ms = zclock_mono();
        agent->log.trouble_since_ms = 0;
        agent_report_progress(agent, CONTROL_READING);
        return;
    }
    if (!trouble && status_is_outside_at_start(agent)) {
        chain_ask(agent->chain, CHAIN_SELF, agent->self.account, on_outside_state_fetched, agent);
        return;
    }
    if (trouble && vitals_is_starting(&agent->vitals))
        agent_report_progress(agent, "%s", problem_describe(status_explain_start(agent)).text);
    else if (advice_exists(&step))
        agent_wait_for_step(agent, fault.text, step);
    else
        agent_wait_for(agent, "%s",
                       trouble ? obstacle_explain_trouble(agent->chain, trouble->text)
                               : fault.text);
    agent_blind_start_if_node_down(agent);
    wake_set(agent->follow.again, CONNECT_RETRY_MS);
}

/* Queries the chain for what the start needs (CONNECT_TOPICS), once the RPC endpoints are
 * checked. */
static void on_endpoints_compared(void *owner)
{
    struct agent *agent = owner;
    uint32_t topics = agent->self.signer ? CONNECT_TOPICS | CHAIN_ACCOUNT : CONNECT_TOPICS;
    chain_ask(agent->chain, topics, agent->self.account, on_chain_facts_fetched, agent);
}

/* Returns whether a first start lacks only the key of its own node, and others have answered
 * lately. That node can load for many minutes, in which asking them again shows nothing new. */
static bool awaits_only_own_node(const struct agent *agent)
{
    const struct chain_stamp *status = &chain_facts(agent->chain)->status_at;
    return chain_driver_of(agent->chain)->watches_only && !agent->self.known &&
           !agent_role_starts_as_follower(agent) && status->known && status->endpoint != 0 &&
           zclock_mono() - status->read_ms < OTHERS_RETRY_MS;
}

static void on_own_node_probed(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    if (agent->instance.suspended)
        return;
    if (answer->outcome == RPC_OK)
        chain_compare(agent->chain, on_endpoints_compared, agent);
    else
        wake_set(agent->follow.again, CONNECT_RETRY_MS);
}

/* Starts one try to connect. The endpoints are compared again, since those that were down might be
 * up now, above all the agent's own node. */
void agent_connect(struct agent *agent)
{
    if (agent->instance.suspended)
        return; /* there is no chain to ask */
    if (awaits_only_own_node(agent))
        rpc_call(agent->rpc, "status", NULL, 0, on_own_node_probed, agent);
    else
        chain_compare(agent->chain, on_endpoints_compared, agent);
}
