/* Looks at each member of the group every second, and passes what it sees to the rule. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/stall.h"
#include "node/group/internal.h"
#include "node/guard/guard.h"
#include "node/vitals/witness.h"
#include "node/rpc/kinds.h"
#include "node/rpc/rpc.h"
#include "node/vitals/writer.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define TICK_MS 1000
#define PEERS_MS 10000     /* between two lists of peers, outside of the node's window */
#define LINK_HELD_MS 60000 /* a link that was lost is back once it has lasted so long */
#define PEER_HEIGHTS_MS 5000
#define REPLY_MAX ((size_t)64 << 20) /* as it arrives; its kind limits what is kept of it */
#define REQUEST_ID 1
#define DATE_MAX_S (INT64_C(1) << 40)

#define REQUEST(method)                                                                            \
    {method, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"" method "\",\"params\":{}}"}

static const struct {
    const char *method, *body;
} requests[PROBE_KIND_COUNT] = {
    [PROBE_STATUS] = REQUEST("status"),
    [PROBE_PEERS] = REQUEST("net_info"),
    [PROBE_PEER_HEIGHTS] = REQUEST("dump_consensus_state"),
    [PROBE_VERSION] = REQUEST("abci_info"),
};

/* --- who is who --- */

static bool is_same_node(const struct member_facts *one, const struct member_facts *other)
{
    return *one->status.node_id && strcmp(one->status.node_id, other->status.node_id) == 0;
}

/* Finds this node in the list, and a node that is in it under two addresses. */
static void identify_members(struct agent_group *group)
{
    struct group_watch *rule = &group->rule;
    const struct member_facts *own = &group->facts[GROUP_OWN];
    rule->self = rule->twin = GROUP_NOBODY;
    for (uint32_t i = 0; i < rule->terms.count; i++) {
        const struct member_facts *facts = &group->facts[i];
        if (is_same_node(facts, own))
            rule->self = i;
        for (uint32_t before = 0; before < i; before++)
            if (is_same_node(facts, &group->facts[before]))
                rule->twin = i;
        rule->members[i].is_identified = *facts->status.node_id != '\0';
        rule->members[i].has_other_key =
            rule->members[i].is_identified &&
            memcmp(facts->status.address, own->status.address, ADDRESS_SIZE) != 0;
    }
}

/* Returns whether the status is that of a validator. One that is paused or jailed shows no power,
 * but the agent might know its key. */
static bool shows_validator(const struct agent *agent, const struct reply_status *status)
{
    const struct view *view = agent_view(agent);
    if (status->voting_power > 0)
        return true;
    if (memcmp(status->address, agent->self.validator, ADDRESS_SIZE) == 0)
        return !agent_is_follower(agent);
    return view && view_find(view, status->address) != VALIDATOR_NONE;
}

/* Stores a member's status. It stays a validator for as long as it shows the same key. */
static void store_status(struct agent_group *group, uint32_t index,
                         const struct reply_status *status)
{
    struct group_member *member = &group->rule.members[index];
    struct reply_status *known = &group->facts[index].status;
    bool has_same_key = memcmp(known->address, status->address, ADDRESS_SIZE) == 0;
    if (index != GROUP_OWN)
        member->is_validator = group->list.is_validator[index] ||
                               (member->is_validator && has_same_key) ||
                               shows_validator(group->agent, status);
    *known = *status;
    if (*status->moniker) {
        char *name = group->facts[index].name;
        text_fit(name, sizeof group->facts[index].name, "%s (%s)",
                 name_show(status->moniker, 30).text, group->list.urls[index].shown);
        stranger_disarm_text(name);
    }
    witness_note_own_node(group->agent, status->node_id);
    identify_members(group);
}

/* --- answers --- */

/* Returns the result in an answer, which borrows from *reply, or NULL with a fault. The caller
 * releases *reply. */
static const json_t *read_result(const struct rpc_http_answer *answer, json_t **reply,
                                 struct fault *fault)
{
    struct rpc_envelope envelope = {.result = NULL};
    *reply = answer->status == 200 ? rpc_parse(answer->body, answer->size, fault) : NULL;
    if (answer->failure == RPC_FAILURE_CLOSED)
        (void)fault_set(fault, "connection refused");
    else if (answer->status == 0)
        (void)fault_set(fault, "%s", answer->error);
    else if (answer->status != 200)
        (void)fault_set(fault, "HTTP %ld", answer->status);
    else if (*reply && rpc_envelope(*reply, REQUEST_ID, &envelope, fault) && !envelope.result)
        (void)fault_set(fault, "%s", envelope.error_message);
    return envelope.result;
}

/* Reads the status of a node of this chain. */
static bool read_status(const struct agent_group *group, uint32_t index, const json_t *result,
                        struct reply_status *status, struct fault *fault)
{
    const char *own_id = group->facts[GROUP_OWN].status.chain_id;
    const char *chain_id = *own_id ? own_id : group->agent->self.chain_id;
    if (!result || !reply_status(result, status, fault))
        return false;
    if (status->head_only)
        return fault_set(fault, "it gives a block for a status");
    if (index != GROUP_OWN && *chain_id && strcmp(status->chain_id, chain_id) != 0)
        return fault_set(fault, "it is a node of the chain %s", status->chain_id);
    return true;
}

/* Takes the stalls since a member's latest look out of the time for which it has been unhealthy.
 * Two failures with a stall between them do not prove that it has failed all along. */
static void discount_stalls(struct group_member *member)
{
    const int64_t looked_ms = member->look.answered.ms;
    if (member->health != GROUP_IN_SYNC && looked_ms != 0 && stall_has_come_since(looked_ms))
        member->since.ms += zclock_mono() - looked_ms - stall_measure_awake_ms(looked_ms);
}

static void take_status(struct agent_group *group, const struct group_probe *probe,
                        const struct rpc_http_answer *answer, const json_t *result,
                        struct fault *fault)
{
    struct member_facts *facts = &group->facts[probe->member];
    struct group_look look = {.asked = probe->asked,
                              .answered = group_now(),
                              .claim = answer->failure == RPC_FAILURE_CLOSED ? GROUP_CLOSED
                                                                             : GROUP_SILENT};
    struct reply_status status;
    if (read_status(group, probe->member, result, &status, fault)) {
        look.claim = status.catching_up ? GROUP_BEHIND : GROUP_IN_SYNC;
        look.height = height_at((uint64_t)status.latest_height);
        look.date.ms = answer->date_s < DATE_MAX_S ? answer->date_s * 1000 : 0;
        look.is_new_node = strcmp(status.node_id, facts->status.node_id) != 0;
        store_status(group, probe->member, &status);
    } else {
        (void)text_shown(fault->text, facts->why, sizeof facts->why);
    }
    facts->is_version_current &= look.claim >= GROUP_BEHIND;
    discount_stalls(&group->rule.members[probe->member]);
    group_see_member(&group->rule, probe->member, &look);
}

static void take_version(struct agent_group *group, uint32_t index, const json_t *result)
{
    struct member_facts *facts = &group->facts[index];
    struct reply_abci_info info;
    struct fault ignored;
    facts->app_version = result && reply_abci_info(result, &info, &ignored) ? info.app_version : 0;
    text_fit(facts->version, sizeof facts->version, "%s",
             in_text(json_object_get(result, "response"), "version"));
    facts->is_version_current = true;
    group->rule.members[index].version = *facts->version ? text_hash(facts->version) : 0;
}

static void take_peers(struct agent_group *group, const struct group_probe *probe,
                       const json_t *result)
{
    struct group_member *member = &group->rule.members[probe->member];
    json_t *peers = reply_list_peer_ids(result), *peer;
    size_t index;
    member->peers = 0;
    member->peers_asked.ms = peers ? probe->asked.ms : 0;
    json_array_foreach(peers, index, peer)
    {
        const char *id = json_string_value(peer);
        for (uint32_t i = 0; *id && i < group->rule.terms.count; i++)
            if (strcmp(id, group->facts[i].status.node_id) == 0)
                member->peers |= UINT32_C(1) << i;
    }
    json_decref(peers);
}

static void on_answered(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct agent_group *group = owner;
    struct group_probe *probe = subject;
    struct fault fault = {""};
    json_t *reply;
    probe->is_in_flight = false;
    if (answer->is_outdated) /* the next tick asks again */
        return;
    const json_t *result = read_result(answer, &reply, &fault);
    if (probe->kind == PROBE_STATUS)
        take_status(group, probe, answer, result, &fault);
    else if (probe->kind == PROBE_PEERS)
        take_peers(group, probe, result);
    else if (probe->kind == PROBE_VERSION && answer->status != 0)
        take_version(group, probe->member, result);
    else if (result)
        witness_take_member_peers(group->agent, result);
    group_see_links(&group->rule);
    group_compare_versions(group->agent);
    json_decref(reply);
    group->looked(group->agent);
}

/* --- requests --- */

static void send_probe(struct agent_group *group, uint32_t member, enum probe_kind kind)
{
    struct group_probe *probe = &group->facts[member].probes[kind];
    const struct sieve_limit limit = rpc_kind_find(requests[kind].method).limit;
    const struct rpc_http_request request = {.url = &group->list.urls[member],
                                             .method = "POST",
                                             .body = requests[kind].body,
                                             .size = strlen(requests[kind].body),
                                             .limit = &limit,
                                             .is_direct = true};
    if (probe->is_in_flight)
        return;
    *probe = (struct group_probe){
        .member = member, .kind = kind, .is_in_flight = true, .asked = group_now()};
    (void)rpc_http_send(group->http, &request, probe);
}

/* Returns whether this node has to know the member's peers: those of each validator, and a sentry's
 * own while a validator does not tell. */
static bool needs_peers_of(const struct group_watch *rule, uint32_t member)
{
    if (rule->self == GROUP_NOBODY)
        return false;
    for (uint32_t i = 0; member == rule->self && i < rule->terms.count; i++)
        if (rule->members[i].is_validator && rule->members[i].health < GROUP_BEHIND)
            return true;
    return rule->members[member].is_validator;
}

static bool has_lost_link(const struct group_watch *rule, uint32_t validator)
{
    return (rule->members[validator].had_peers & ~rule->members[validator].peers) != 0;
}

static void ask_for_version_if_new(struct agent_group *group, uint32_t member)
{
    if (group->rule.members[member].health >= GROUP_BEHIND &&
        !group->facts[member].is_version_current)
        send_probe(group, member, PROBE_VERSION);
}

/* A list of peers can be long, so it is asked for each second only while it decides. */
void group_look_now(struct agent_group *group)
{
    struct group_watch *rule = &group->rule;
    bool is_in_window = rule->self != GROUP_NOBODY && group_measure_wait_ms(rule, agent_now()) == 0;
    send_probe(group, GROUP_OWN, PROBE_STATUS);
    ask_for_version_if_new(group, GROUP_OWN);
    for (uint32_t i = 0; i < rule->terms.count; i++) {
        struct instant asked = group->facts[i].probes[PROBE_PEERS].asked;
        bool is_due = is_in_window || rule->members[i].peers_asked.ms == 0 ||
                      instant_since(group_now(), asked) >= PEERS_MS ||
                      group->told.reason == GROUP_WAIT_LINK || has_lost_link(rule, i);
        send_probe(group, i, PROBE_STATUS);
        if (is_due && needs_peers_of(rule, i))
            send_probe(group, i, PROBE_PEERS);
        ask_for_version_if_new(group, i);
    }
}

/* Passes the height of the highest other member to the guard, and asks the members for their peers'
 * heights while the guard has to tell a stuck node from a halted chain. */
static void witness_chain(struct agent_group *group)
{
    uint64_t best = 0;
    for (uint32_t i = 0; i < group->rule.terms.count; i++) {
        const struct group_look *look = &group->rule.members[i].look;
        struct instant asked = group->facts[i].probes[PROBE_PEER_HEIGHTS].asked;
        if (i == group->rule.self || look->claim < GROUP_BEHIND)
            continue;
        if (look->height.n > best)
            best = look->height.n;
        if (writer_wants_peer_heights(group->agent) &&
            instant_since(group_now(), asked) >= PEER_HEIGHTS_MS)
            send_probe(group, i, PROBE_PEER_HEIGHTS);
    }
    if (best > 0)
        witness_take_height(group->agent, VITALS_MEMBERS, best);
}

uint64_t group_find_head(const struct agent *agent)
{
    const struct agent_group *group = agent->group;
    uint64_t best = 0;
    for (uint32_t i = 0; group && i < group->rule.terms.count; i++) {
        const struct group_look *look = &group->rule.members[i].look;
        if (i != group->rule.self && look->claim == GROUP_IN_SYNC && look->height.n > best)
            best = look->height.n;
    }
    return best;
}

/* Says once if the others would take this validator for a sentry while it has no voting power. */
static void warn_of_unlisted_role(struct agent_group *group)
{
    const struct group_watch *rule = &group->rule;
    if (group->has_told_of_role || rule->self == GROUP_NOBODY ||
        !rule->members[rule->self].is_validator || group->list.is_validator[rule->self])
        return;
    group->has_told_of_role = true;
    agent_say(group->agent, LEVEL_UNUSUAL,
              "add %.200s to group.validators on all members: while this validator is unreachable "
              "or has no voting power, they might take it for a sentry",
              group->list.urls[rule->self].shown);
}

/* Tells the trial since when this sentry is in sync without the link that it had before its turn. A
 * link that keeps breaking does not count: a validator that a sentry turns away dials again at
 * once, and lists it among its peers for a moment each time. */
static void report_own_link(struct agent_group *group)
{
    const struct group_watch *rule = &group->rule;
    int64_t now_ms = zclock_mono();
    group->agent->node.unlinked_ms = 0;
    if (rule->self == GROUP_NOBODY || group->was_cut ||
        rule->members[GROUP_OWN].health != GROUP_IN_SYNC) {
        group->cut_until_ms = 0;
    } else if (rule->members[rule->self].is_cut) {
        if (group->cut_until_ms == 0 || now_ms - group->cut_until_ms >= LINK_HELD_MS)
            group->cut_since_ms = now_ms;
        group->cut_until_ms = now_ms;
        group->agent->node.unlinked_ms = group->cut_since_ms;
    }
}

static void on_tick(void *owner)
{
    struct agent_group *group = owner;
    wake_set(group->tick, TICK_MS);
    group_see_chain(&group->rule, height_at(vitals_find_head_without_group(&group->agent->vitals)),
                    group_now());
    witness_chain(group);
    report_own_link(group);
    warn_of_unlisted_role(group);
    group_look_now(group);
    group->looked(group->agent);
}

/* --- creation and destruction --- */

bool group_open(struct agent *agent, void (*looked)(struct agent *agent), struct fault *fault)
{
    struct group_list list;
    if (!group_list_read(agent->settings, &list, fault))
        return false;
    if (list.terms.count == 0)
        return true;
    struct agent_group *group = agent->group = calloc(1, sizeof *group);
    assert(group);
    group->agent = agent;
    group->looked = looked;
    group->list = list;
    group->opened = group_now();
    group_init(&group->rule, &list.terms, group->opened);
    for (uint32_t i = 0; i < list.terms.count; i++)
        group->rule.members[i].is_validator = list.is_validator[i];
    const struct rpc_http_config config = {
        .ca_file = settings_text(agent->settings, SETTING_CHAIN_CA_FILE),
        .timeout_ms = list.terms.gap_ms,
        .reply_max = REPLY_MAX,
        .shares_seat = true,
        .in_flight_max = PROBE_KIND_COUNT * (list.terms.count + 1)};
    group->http = rpc_http_create(agent->loop, &config, on_answered, group);
    if (!wake_open(&group->tick, agent->loop, on_tick, group, fault))
        return false;
    wake_set(group->tick, 0);
    return true;
}

void group_close(struct agent *agent)
{
    if (!agent->group)
        return;
    wake_destroy(&agent->group->tick);
    rpc_http_destroy(&agent->group->http);
    group_list_clear(&agent->group->list);
    free(agent->group);
    agent->group = NULL;
}
