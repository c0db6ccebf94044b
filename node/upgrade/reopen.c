/* Keeps the mempool closed while a new chain is on trial, because a rollback would lose its
 * transactions. Once the chain is final, each node is restarted to open it, when coord/reopen.h
 * says that it is its turn.
 *
 *     launch of the new binary --> mempool_close() --> trial --> final
 *         --> [ reopen_turn() ] --> STOP, mempool_open(), START
 *
 * The node's config.toml holds all of this state, so that any agent can continue with it. A
 * rollback opens the mempool as well. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "coord/reopen.h"
#include "node/home/mempool.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/upgrade/internal.h"

/* --- at a launch --- */

void reopen_set_mempool_for_launch(struct halt *halt, const struct ladder_rung *attempt)
{
    struct height proof = height_after(attempt->first, halt->policy.trial);
    struct fault fault;
    bool closes =
        attempt->new_program && settings_bool(halt->agent->settings, SETTING_UPGRADE_QUIET);
    bool good =
        closes ? mempool_close(halt->home, proof, &fault) : mempool_open(halt->home, &fault);
    if (!good)
        agent_say(halt->agent, LEVEL_UNUSUAL, "%s: the node %s", fault.text,
                  closes ? "accepts transactions while the new chain can still be rolled back"
                         : "accepts no transactions until [mempool] size is corrected there");
    halt->agent->send.opens = closes && good ? proof : HEIGHT_NONE;
}

void reopen_save_closed_mempool(struct halt *halt)
{
    /* The next agent knows only what the file says, and not that someone has edited the line in the
     * meantime. */
    const char *home = halt->home;
    struct fault fault;
    if (halt->agent->send.opens.n > 0 && mempool_read_closed_until(home).n == 0 &&
        !mempool_close(home, halt->agent->send.opens, &fault))
        agent_say(halt->agent, LEVEL_UNUSUAL,
                  "%s: the node accepts no transactions until you restart it", fault.text);
}

/* --- after the chain is final --- */

static int compare_addresses(const void *a, const void *b)
{
    const struct reopen_member *one = a, *two = b;
    return memcmp(one->address, two->address, ADDRESS_SIZE);
}

/* Returns the validator set at height `slot`, sorted by address, or NULL if memory is short. The
 * caller frees it. */
static struct reopen_member *list_members_at(const struct view *view, struct height slot,
                                             uint32_t *count)
{
    struct reopen_member *members = calloc(view_count(view) + 1, sizeof *members);
    *count = 0;
    for (uint32_t i = 0; members && i < view_count(view); i++) {
        const struct view_validator *v = view_validator(view, i);
        if (!view_in_set(view, i, slot) || v->power <= 0)
            continue;
        members[*count].power = v->power;
        members[*count].signs = view_signed(view, i, view_head(view));
        memcpy(members[(*count)++].address, v->address, ADDRESS_SIZE);
    }
    if (members)
        qsort(members, *count, sizeof *members, compare_addresses);
    return members;
}

/* Returns whether this node may restart now to accept transactions again. After block `proof`,
 * which makes the new chain final, groups of validators restart one after another (coord/reopen.h).
 * One that is out of the set does not wait for a group. A sentry that no group of agents holds back
 * goes with a validator that its address chooses, or all sentries would be down at once. */
static bool is_own_restart_due(const struct agent *agent, struct height proof)
{
    const struct view *view = agent_view(agent);
    struct height slot = reopen_slot(proof, view_head(view));
    uint32_t count, self = 0;
    if (slot.n == 0 || !view_pulse(view, slot) || !view_has_set(view, slot))
        return false;
    struct reopen_member *members = list_members_at(view, slot, &count);
    const struct reopen_turn turn =
        members ? reopen_turn(members, count, proof, view_head(view)) : (struct reopen_turn){0, 0};
    while (members && self < count &&
           memcmp(members[self].address, agent->self.validator, ADDRESS_SIZE) != 0)
        self++;
    if (members && count > 0 && agent_is_follower(agent) && !agent->group)
        self = vitals_get_status(&agent->vitals)->address[0] % count;
    bool out = members && self == count && !agent_in_set(agent);
    free(members);
    return out || (self >= turn.first && self < turn.end);
}

void reopen_restore_state(struct halt *halt)
{
    const char *home = place_home(halt->agent->settings);
    if (settings_chain(halt->agent->settings)->plans_have_time && home)
        halt->agent->send.opens = mempool_read_closed_until(home);
}

/* Returns whether config.toml can be changed to open the mempool, which it tests by closing the
 * mempool again; a failure is logged once. If the operator has edited that line, it stays, and the
 * result is true: the node has not read it yet. */
static bool can_open_mempool(struct halt *halt)
{
    struct agent *agent = halt->agent;
    const char *home = place_home(agent->settings);
    struct fault fault;
    bool can =
        mempool_read_closed_until(home).n == 0 || mempool_close(home, agent->send.opens, &fault);
    if (!can && !halt->has_told_of_mempool)
        agent_say(agent, LEVEL_UNUSUAL, "%s: until then the node accepts no transactions",
                  fault.text);
    halt->has_told_of_mempool = !can;
    return can;
}

void reopen_restart_if_due(struct halt *halt)
{
    struct agent *agent = halt->agent;
    if (agent->send.opens.n == 0 || !agent_is_following(agent) || !agent_node_is_free(agent) ||
        !is_own_restart_due(agent, agent->send.opens) || !group_allows_restart(agent) ||
        guard_bars_restart(agent) || !can_open_mempool(halt))
        return;
    agent_say(agent, LEVEL_INFO,
              "block %" PRIu64 " has made the new chain final: restarting the node once more, so "
              "that it accepts transactions again",
              agent->send.opens.n);
    agent->callbacks.ask(agent, CAUSE_SETTING, WANT_RELOAD);
}

void reopen_write_setting(struct halt *halt)
{
    struct agent *agent = halt->agent;
    struct fault fault;
    if (!mempool_open(place_home(agent->settings), &fault))
        agent_say(agent, LEVEL_UNUSUAL, "%s: the node accepts no transactions until its next turn",
                  fault.text);
    agent->callbacks.ended(agent, true, "");
}

/* --- status --- */

bool upgrade_is_reopening(const struct agent *agent)
{
    return agent->upgrade->timed && !agent->instance.suspended &&
           (agent->send.opens.n > 0 || agent->owner.owes_start);
}

/* Writes until which block transactions are refused. It also warns of validators without an agent,
 * which still put transactions into the blocks that they propose. */
static void describe_closed_mempool(const struct halt *halt, struct height proof, char *text,
                                    size_t size)
{
    const struct report_power count = halt_sum_power(halt);
    size_t used = (size_t)snprintf(text, size, "refused until block %" PRIu64, proof.n);
    if (count.heard < count.total && used < size && !agent_is_follower(halt->agent))
        snprintf(text + used, size - used,
                 ", but perhaps not by the %" PRId64 " of %" PRId64 " validators without an agent",
                 count.total - count.heard, count.total);
}

bool reopen_describe_mempool(const struct halt *halt, char *text, size_t size)
{
    const struct ladder_memory *m = &halt->core.memory;
    struct height until = halt->agent->send.opens;
    bool trial = halt->begun && (m->state == LADDER_LAUNCHED || m->state == LADDER_ENROLLED) &&
                 halt_get_attempt(halt).new_program;
    if (trial && until.n > 0)
        describe_closed_mempool(halt, until, text, size);
    else if (trial)
        snprintf(text, size, "taken by this node");
    else if (until.n > 0)
        snprintf(text, size,
                 "block %" PRIu64 " has made the new chain final: in its turn this node is "
                 "restarted once more, and accepts transactions again",
                 until.n);
    return trial || until.n > 0;
}
