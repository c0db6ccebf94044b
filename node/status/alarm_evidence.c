/* Collects the evidence that the validator signs, or that the sentry is in sync (alarm.h). */
#include <string.h>

#include "node/guard/guard.h"
#include "node/status/alarm.h"

#define FRESH_MS 10000 /* while the evidence is younger, the node is not asked for more */
#define SYNC_BLOCKS 10 /* by which a sentry can lag and count as in sync */
#define ASK_MS 5000
#define ASK_WITHOUT_FEED_MS 2000

bool alarm_watches_sentry(const struct agent *agent)
{
    if (agent->self.known)
        return agent_is_follower(agent);
    return settings_role(agent->settings) != ROLE_VALIDATOR &&
           agent->alarm.sight.status.voting_power == 0;
}

/* --- blocks and their age --- */

int64_t alarm_measure_evidence_ms(const struct agent *agent)
{
    const struct dated_block *evidence = &agent->alarm.evidence;
    return evidence->height == 0 ? ALARM_NEVER : zclock_mono() - evidence->made_ms;
}

/* Dates a block. One that was seen to arrive is new whatever its header says, since clocks differ,
 * and the first block after a halt has a time from before it. */
static struct dated_block date_block(uint64_t height, struct instant time, bool is_new)
{
    int64_t age_ms = instant_since(agent_now(), time);
    return (struct dated_block){.height = height,
                                .time = time,
                                .is_dated_by_header = !is_new,
                                .made_ms = zclock_mono() - (is_new || age_ms < 0 ? 0 : age_ms)};
}

/* Replaces `known` by a later block. Heights start lower again after a rollback or a restart of the
 * network, but times only rise. */
static void keep_later_block(struct dated_block *known, struct dated_block block)
{
    if (block.height == 0 || (block.height <= known->height && block.time.ms <= known->time.ms))
        return;
    if (known->height > 0 && block.made_ms < known->made_ms)
        block.made_ms = known->made_ms;
    *known = block;
}

void alarm_take_block(struct agent *agent, const struct view *view, bool is_new)
{
    struct height head = view_head(view);
    const struct dated_block block = date_block(head.n, view_pulse(view, head)->time, is_new);
    uint32_t self = view_find(view, agent->self.validator);
    alarm_count_misses(agent, view);
    keep_later_block(&agent->alarm.latest, block);
    if (self != VALIDATOR_NONE && head.n > 1 && view_in_set(view, self, height_before(head, 1)) &&
        view_signed(view, self, head))
        keep_later_block(&agent->alarm.evidence, block);
}

/* --- asking the node --- */

/* Takes the node's latest block as evidence if the commit in it has the validator's vote. */
static void on_commit_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct alarm_sight *sight = &agent->alarm.sight;
    const uint8_t *address = agent->self.known ? agent->self.validator : sight->status.address;
    struct reply_commit reply;
    struct fault ignored;
    sight->ticket = 0;
    if (answer->outcome != RPC_OK || !reply_commit(answer->result, &reply, &ignored))
        return;
    bool is_asked_for = (uint64_t)reply.commit.height + 1 == sight->block.height;
    for (uint32_t i = 0; is_asked_for && i < reply.commit.count; i++)
        if (reply.commit.sigs[i].flag != COMMIT_ABSENT &&
            memcmp(reply.commit.sigs[i].address, address, ADDRESS_SIZE) == 0)
            keep_later_block(&agent->alarm.evidence, sight->block);
    sight->checked_height = sight->block.height;
    reply_commit_destroy(&reply);
}

/* Returns whether the node is on the agent's chain. An upgrade with a halt can change the id. */
static bool is_on_own_chain(const struct agent *agent, const struct reply_status *status)
{
    return !agent->self.known || agent->instance.suspended ||
           strcmp(status->chain_id, agent->self.chain_id) == 0;
}

/* Stores the node's status, and dates its latest block if that has changed. */
static void store_status(struct alarm_sight *sight, const struct reply_status *status)
{
    uint64_t height = (uint64_t)status->latest_height;
    bool has_risen = sight->answers && height > sight->block.height;
    if (has_risen)
        sight->rose_ms = zclock_mono();
    if (height != sight->block.height)
        sight->block = date_block(height, (struct instant){status->latest_time_ms},
                                  has_risen && !status->catching_up);
    sight->status = *status;
    sight->status_asked_ms = sight->asked_ms;
    sight->answers = true;
}

static void on_status_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct alarm_sight *sight = &agent->alarm.sight;
    struct reply_status status;
    struct fault ignored;
    sight->ticket = 0;
    sight->has_asked = true;
    sight->failure = answer->failure;
    if (answer->outcome != RPC_OK || !reply_status(answer->result, &status, &ignored) ||
        status.latest_height < 0 || !is_on_own_chain(agent, &status)) {
        sight->answers = false;
        return;
    }
    store_status(sight, &status);
    keep_later_block(&agent->alarm.latest, sight->block);
    if (status.catching_up)
        return;
    if (alarm_watches_sentry(agent)) {
        if (guard_chain_height(agent) <= sight->block.height + SYNC_BLOCKS)
            keep_later_block(&agent->alarm.evidence, sight->block);
    } else if (status.latest_height > 1 && sight->block.height != sight->checked_height) {
        sight->ticket = rpc_call(agent->rpc, "commit", params_height(status.latest_height - 1), 0,
                                 on_commit_answered, agent);
    }
}

void alarm_ask_node(struct agent *agent)
{
    struct alarm_sight *sight = &agent->alarm.sight;
    bool is_fed = agent->follow.ready;
    if (sight->ticket != 0)
        return;
    if (is_fed && !agent_is_follower(agent) && alarm_measure_evidence_ms(agent) < FRESH_MS) {
        sight->has_asked = sight->answers = false; /* what it shows next has not just arrived */
        return;
    }
    if (zclock_mono() - sight->asked_ms < (is_fed ? ASK_MS : ASK_WITHOUT_FEED_MS))
        return;
    sight->asked_ms = zclock_mono();
    sight->ticket = rpc_call(agent->rpc, "status", NULL, 0, on_status_answered, agent);
}
