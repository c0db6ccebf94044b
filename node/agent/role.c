#include "node/agent/role.h"

#include <string.h>

#include "node/base/file.h"
#include "node/home/places.h"
#include "node/state/role.h"
#include "node/status/status.h"
#include "proto/base/encoding.h"

#define MARK_FILE "was-validator"
#define MARK_TEXT "This node has been a validator. With chain.validator = no this file goes.\n"
#define HOME_MS 10000     /* between two checks of the node's files */
#define STAKING_MS 300000 /* between two searches of all validators for the node's key */

/* --- the mark of a former validator --- */

static bool has_validator_mark(const struct agent *agent)
{
    char text[sizeof MARK_TEXT];
    size_t size;
    bool missing = false;
    struct fault ignored;
    return file_load(agent_dir(agent), MARK_FILE, text, sizeof text, &size, &missing, &ignored) ||
           !missing;
}

static void save_validator_mark(const struct agent *agent)
{
    struct fault ignored; /* a disk that takes nothing is reported as that */
    if (!has_validator_mark(agent))
        (void)!file_save(agent_dir(agent), MARK_FILE, MARK_TEXT, strlen(MARK_TEXT), &ignored);
}

/* Returns whether the node's signing state shows a signature. A node that invents a key also resets
 * that file, so the answer has to be kept. */
static bool has_node_signed(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home && place_signed_height(home) > 0;
}

void agent_role_remember_validator(const struct agent *agent)
{
    if (agent->self.known && !agent_is_follower(agent))
        save_validator_mark(agent);
}

/* --- changing the role --- */

/* Writes a new role and address to agent.json; `address` is all zero for a follower. The journal
 * keeps its name, so that a maintenance, a hold and a trial continue. */
static bool save_new_role(struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                          bool is_follower, struct fault *fault)
{
    struct agent_self *self = &agent->self;
    const struct agent_self old = *self;
    if (!*self->journal_name)
        hex_encode(self->validator, ADDRESS_SIZE, self->journal_name);
    self->is_follower = is_follower;
    memcpy(self->validator, address, ADDRESS_SIZE);
    if (settings_watches_only(agent->settings))
        memcpy(self->account, address, ADDRESS_SIZE);
    if (agent_file_write(agent, fault))
        return true;
    *self = old;
    return false;
}

bool agent_role_open(struct agent *agent, struct fault *fault)
{
    static const uint8_t no_address[ADDRESS_SIZE];
    bool is_validator = agent->self.known && !agent_is_follower(agent);
    bool is_declared = settings_role(agent->settings) == ROLE_FOLLOWER;
    if (is_validator || is_declared)
        (void)file_remove(agent_dir(agent), MARK_FILE);
    else if (has_node_signed(agent))
        save_validator_mark(agent);
    if (!is_validator || !is_declared)
        return true;
    agent_say(agent, LEVEL_UNUSUAL,
              "chain.validator is no: this node no longer counts as a validator");
    return save_new_role(agent, no_address, true, fault);
}

/* Returns whether the chain knows neither the account nor the node's key as a validator's. If it
 * knows only one of them, they do not belong together. */
static bool is_new_to_chain(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    return status_has_node_reported_key(agent) && facts->status.voting_power == 0 &&
           !chain_record_of(facts, agent->self.account) &&
           !chain_record_at(facts, facts->status.address);
}

bool agent_role_starts_as_follower(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    if (agent->self.known)
        return agent_is_follower(agent);
    if (!settings_watches_only(agent->settings))
        return !agent->self.signer || is_new_to_chain(agent);
    if (settings_role(agent->settings) != ROLE_AUTO)
        return settings_role(agent->settings) == ROLE_FOLLOWER;
    /* A validator that is jailed or outranked is in no set, so the staking module has to be asked
     * for this very key. */
    bool was_searched = memcmp(agent->role.searched, facts->status.address, ADDRESS_SIZE) == 0;
    return status_has_node_reported_key(agent) && was_searched && !facts->patience.who.found &&
           !chain_record_at(facts, facts->status.address);
}

/* Returns whether the node has the key of a validator for which this agent can act. */
static bool can_act_for_key(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    const struct chain_facts *facts = agent_facts(agent);
    if (settings_role(agent->settings) == ROLE_FOLLOWER)
        return false;
    /* A key that was in any set that has been read counts too: without a staking module, nothing
     * else shows a validator that has dropped out. */
    if (settings_watches_only(agent->settings))
        return view_find(agent_view(agent), address) != VALIDATOR_NONE ||
               (facts->patience.who.found && agent->role.ticket == 0 &&
                memcmp(agent->role.searched, address, ADDRESS_SIZE) == 0);
    const struct query_record *record = chain_record_at(facts, address);
    return agent->self.signer && record &&
           memcmp(record->account, agent->self.account, ACCOUNT_ADDRESS_SIZE) == 0;
}

/* Records the follower as the validator with this address, and restarts the agent. */
static void promote_to_validator(struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    struct fault fault;
    const struct agent_self follower = agent->self;
    if (!save_new_role(agent, address, false, &fault)) {
        agent_say(agent, LEVEL_DEBUG, "%s", fault.text);
        return;
    }
    agent->self = follower; /* which the core and the view are for, until the restart */
    agent_say(agent, LEVEL_UNUSUAL, "this node is a validator now, and takes turns like one");
    agent_request_restart(agent);
}

/* --- watching a follower --- */

static void on_staking_searched(void *owner, const struct fault *trouble)
{
    struct agent_role *role = &((struct agent *)owner)->role;
    role->ticket = 0;
    if (trouble)
        memset(role->searched, 0, ADDRESS_SIZE);
}

/* Asks an ordinary Cosmos SDK chain whether the node's key belongs to a validator outside of the
 * set: when the key is new, and then rarely. */
static void search_staking_if_due(struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    struct agent_role *role = &agent->role;
    bool is_new = memcmp(role->searched, address, ADDRESS_SIZE) != 0;
    if (!settings_watches_only(agent->settings) || role->ticket != 0 ||
        settings_role(agent->settings) == ROLE_FOLLOWER ||
        zclock_mono() - role->searched_ms < (is_new ? HOME_MS : STAKING_MS))
        return;
    memcpy(role->searched, address, ADDRESS_SIZE);
    role->searched_ms = zclock_mono();
    role->ticket = chain_ask(agent->chain, CHAIN_SELF, address, on_staking_searched, agent);
}

static bool has_own_moniker(const struct agent *agent, const struct query_record *record)
{
    return *agent->self.moniker && strcmp(record->moniker, agent->self.moniker) == 0;
}

/* Returns whether the validator of the agent's account does not sign, while a different one has
 * this node's moniker. That one's signatures say nothing about where the account's node is. */
static bool is_account_silent_beside_namesake(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct query_record *own = role_find_account_record(agent);
    bool has_other = false;
    for (uint32_t i = 0; own && i < facts->record_count; i++)
        has_other |= &facts->records[i] != own && has_own_moniker(agent, &facts->records[i]);
    if (!has_other)
        return false;
    uint32_t validator = view_find(agent_view(agent), own->consensus);
    return validator == VALIDATOR_NONE || !view_live(agent_view(agent), validator);
}

/* Returns whether a validator has this node's moniker or account, and has never been seen to sign.
 * One that signs has a different node, which agent.json remembers: sentries often share its
 * name. */
static bool has_silent_namesake(struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct view *view = agent_view(agent);
    struct fault ignored;
    bool has_namesake = false;
    if (agent->self.has_seen_namesake)
        return false;
    for (uint32_t i = 0; i < facts->record_count; i++) {
        if (!has_own_moniker(agent, &facts->records[i]) &&
            &facts->records[i] != role_find_account_record(agent))
            continue;
        uint32_t validator = view_find(view, facts->records[i].consensus);
        if (validator != VALIDATOR_NONE && view_signed(view, validator, view_head(view))) {
            agent->self.has_seen_namesake = true;
            (void)!agent_file_write(agent, &ignored);
            return false;
        }
        has_namesake = true;
    }
    return has_namesake;
}

/* Returns the strongest reason to think that the follower's node should be a validator. */
static enum role_doubt find_doubt(struct agent *agent)
{
    const char *home = place_home(agent->settings);
    enum settings_role role = settings_role(agent->settings);
    bool awaits_seat = role_awaits_seat(agent); /* it is prepared to validate, and cannot yet */
    if (role != ROLE_AUTO && !awaits_seat)
        return role == ROLE_VALIDATOR ? DOUBT_SETTING : DOUBT_NONE;
    if (has_node_signed(agent))
        save_validator_mark(agent);
    if (has_validator_mark(agent))
        return DOUBT_HAS_SIGNED;
    if (home && !awaits_seat && place_signs_remotely(home))
        return DOUBT_REMOTE_SIGNER;
    return has_silent_namesake(agent) || is_account_silent_beside_namesake(agent) ? DOUBT_NAMESAKE
                                                                                  : DOUBT_NONE;
}

/* Tracks since when the node has been down, or not in sync, for a turn. */
static void track_turn_start(struct agent *agent)
{
    if (!agent->turn.started || coord_between_turns(agent->core.memory.state))
        agent->role.turn_ms = 0;
    else if (agent->role.turn_ms == 0)
        agent->role.turn_ms = zclock_mono();
}

void agent_role_poll(struct agent *agent)
{
    struct agent_role *role = &agent->role;
    const char *moniker = agent->vitals.run.answer.moniker;
    const uint8_t *address = role_get_node_address(agent);
    if (!agent_is_follower(agent) || agent->instance.suspended || agent->instance.restarts)
        return;
    track_turn_start(agent);
    if (*moniker)
        text_fit(agent->self.moniker, sizeof agent->self.moniker, "%s", moniker);
    if (!address || !agent_is_ready(agent) || !agent->vitals.run.answers)
        return;
    if (can_act_for_key(agent, address)) {
        role->doubt = DOUBT_NONE;
        if (agent->node.step == STEP_NONE && !agent_node_is_upgrading(agent))
            promote_to_validator(agent, address);
        return;
    }
    search_staking_if_due(agent, address);
    if (role->checked_ms == 0 || role->doubt == DOUBT_NAMESAKE ||
        zclock_mono() - role->checked_ms >= HOME_MS) {
        role->checked_ms = zclock_mono();
        role->doubt = find_doubt(agent);
    }
}
