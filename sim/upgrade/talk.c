/* Simulates gossip during an upgrade. An agent's announcement reaches its own gossip group in the
 * next gossip round, and the other groups in the same round unless a fault separates them.
 *
 * A liar's records are not passed on, because a liar tells each peer what it likes. Its final
 * signed statements are passed on.
 */
#include <stdlib.h>
#include <string.h>

#include "sim/upgrade/upgrade.h"

#define GOSSIP_DELAY_MS 300     /* until the others hear an announcement */
#define GOSSIP_INTERVAL_MS 2000 /* between rounds; announcements travel together */
#define LARGE_NETWORK 2000      /* with more hosts, rounds before the halt ... */
#define CALM_INTERVAL_MS 60000  /* ... are this far apart */
#define ALONE_MAX 16            /* up to so many agents, each is a group by itself */
#define GROUPS 4                /* in a larger network without link faults */
#define LIE_MS 20000
#define GOSSIP_BYTES offsetof(struct network_host, head) /* that gossip reads of a host */
#define NEVER_MERGED UINT32_MAX /* in place of a version: even version 0 is news */

/* --- gossip groups --- */

/* Returns a key that is equal for hosts that can share a gossip group: every link fault affects
 * them alike. */
static uint64_t compute_group_key(const struct network *net, uint32_t host_id)
{
    uint64_t key = net->host_count <= ALONE_MAX ? host_id : host_id % GROUPS;
    for (uint32_t i = 0; i < net->fault_count; i++)
        if (network_is_link_fault(net->faults[i].kind))
            key = key * UINT64_C(0x9e3779b97f4a7c15) + network_fault_affects_host(net, i, host_id);
    return key;
}

/* Allocates a gossip group's roll, with each member's power, and its empty list of changes. */
static void init_group(struct network *net, struct gossip_group *group)
{
    group->voices = memory_take(&net->memory, net->members, sizeof *group->voices);
    group->merged_version =
        memory_take(&net->memory, net->group_count, sizeof *group->merged_version);
    group->marks = memory_take(&net->memory, net->members + UINT32_C(1), sizeof *group->marks);
    for (uint32_t i = 0; i <= net->members; i++)
        group->marks[i].newer = group->marks[i].older = i;
    for (uint32_t i = 0; i < net->members; i++)
        group->voices[i].power = net->hosts[net->member_hosts[i]].power;
    roll_init(&group->roll, group->voices, net->members);
    group->roll.sums = &group->sums;
}

void network_create_groups(struct network *net)
{
    uint64_t *keys = array_new(net->host_count, sizeof *keys);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        uint32_t c = 0;
        uint64_t key = compute_group_key(net, host_id);
        while (c < net->group_count && keys[c] != key)
            c++;
        keys[c] = key;
        net->group_count += c == net->group_count;
        net->hosts[host_id].group = c;
    }
    free(keys);
    net->groups = memory_take(&net->memory, net->group_count, sizeof *net->groups);
    for (uint32_t c = 0; c < net->group_count; c++)
        init_group(net, &net->groups[c]);
    net->listeners = memory_take(&net->memory, net->host_count, sizeof *net->listeners);
    net->announcements = memory_take(&net->memory, net->host_count, sizeof *net->announcements);
    net->concerned = memory_take(&net->memory, net->host_count, sizeof *net->concerned);
    net->announced_in = memory_take(&net->memory, net->members, sizeof *net->announced_in);
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_host *host = &net->hosts[host_id];
        net->groups[host->group].members += host->role == HOST_AGENT;
        net->listeners[host_id] = (struct network_listener){
            .power = host->power, .group = host->group, .position = host->position};
    }
}

/* --- announcements --- */

static network_event on_gossip_round_due;

void network_schedule_gossip(struct network *net)
{
    if (net->gossip_scheduled)
        return;
    net->gossip_scheduled = true;
    bool calm = !net->halted && net->host_count > LARGE_NETWORK;
    int64_t wait_ms = net->gossip_ms + (calm ? CALM_INTERVAL_MS : GOSSIP_INTERVAL_MS) - net->now_ms;
    network_schedule(net, wait_ms > GOSSIP_DELAY_MS ? wait_ms : GOSSIP_DELAY_MS,
                     on_gossip_round_due, 0, 0);
}

/* Moves a member's roll entry to the front of the group's list of changes, as part of the group's
 * next version. */
static void mark_entry_changed(struct gossip_group *group, uint32_t position)
{
    struct change_mark *marks = group->marks, *this = &marks[position],
                       *first = &marks[group->roll.count];
    group->has_statements |=
        group->voices[position].left > 0 || group->voices[position].against > 0;
    this->version = group->version + 1;
    marks[this->newer].older = this->older;
    marks[this->older].newer = this->newer;
    this->newer = group->roll.count;
    this->older = first->older;
    first->older = marks[this->older].newer = position;
}

/* Advances the group's version, so that its agents and the other groups see the marked entries. */
static void publish_changes(struct gossip_group *group)
{
    group->changed = true;
    group->version++;
}

void network_keep_statements(struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    struct gossip_group *group = &net->groups[host->group];
    uint32_t attempt = host->ladder.memory.attempt;
    if (group->kept != attempt || group->kept_version != group->version) {
        roll_keep(&group->roll, attempt, host->position);
        for (uint32_t i = 0; i < net->members; i++)
            if (group->voices[i].against == attempt + 1)
                mark_entry_changed(group, i);
    } else if (host->position != VALIDATOR_NONE) {
        roll_claim(&group->roll, host->position, 0, attempt + 1);
        mark_entry_changed(group, host->position);
    }
    publish_changes(group);
    group->kept = attempt;
    group->kept_version = group->version;
    network_schedule_gossip(net);
}

/* Enters the latest record of the host's agent into the roll of its own group. */
static void announce_record(struct network *net, uint32_t host_id)
{
    struct network_listener *listener = &net->listeners[host_id];
    struct gossip_group *group = &net->groups[listener->group];
    listener->has_news = false;
    if (listener->position == VALIDATOR_NONE)
        return;
    roll_hear(&group->roll, listener->position, &net->announcements[host_id].record);
    roll_claim(&group->roll, listener->position, net->announcements[host_id].left, 0);
    group->marks[listener->position].edition = ++listener->edition;
    net->announced_in[listener->position] = 1 + listener->group;
}

/* Announces the record of each running agent that has news. */
static void collect_announcements(struct network *net)
{
    uint32_t count = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_listener *listener = &net->listeners[host_id];
        if (listener->has_news && listener->interest != INTEREST_NO_AGENT)
            net->concerned[count++] = host_id;
    }
    for (uint32_t i = 0; i < count; i++)
        announce_record(net, network_visit_agent(net, net->concerned, count, i, 0));
    /* In this order the merges read the rolls from one end to the other. */
    for (uint32_t position = 0; count > 0 && position < net->members; position++) {
        if (net->announced_in[position] == 0)
            continue;
        struct gossip_group *group = &net->groups[net->announced_in[position] - 1];
        net->announced_in[position] = 0;
        mark_entry_changed(group, position);
        publish_changes(group);
    }
}

/* Returns whether gossip gets from one group to the other now: no link fault prevents it, and the
 * random draw does not lose it. */
static bool draw_delivery(struct network *net, const struct gossip_group *to,
                          const struct gossip_group *from)
{
    if (to->until_ms[LINK_CUT] > net->now_ms || from->until_ms[LINK_CUT] > net->now_ms ||
        to->until_ms[LINK_DEAF] > net->now_ms || from->until_ms[LINK_MUTE] > net->now_ms ||
        to->next_ms > net->now_ms || from->next_ms > net->now_ms)
        return false;
    return random_unit(&net->gossip) >= network_current_loss(net);
}

/* Returns whether the entry of `from` at this position has a newer record than that of `to`. */
static bool is_newer(const struct gossip_group *to, const struct gossip_group *from, uint32_t i)
{
    return from->marks[i].edition > to->marks[i].edition;
}

/* Returns whether it has a statement that `to` lacks. */
static bool says_more(const struct gossip_group *to, const struct gossip_group *from, uint32_t i)
{
    const struct roll_voice *theirs = &from->voices[i], *known = &to->voices[i];
    return from->has_statements && (theirs->left > known->left || theirs->against > known->against);
}

/* Copies into the roll of `to` the newer records and statements that `from` has gained since
 * `version`. `news` has room for the position of each member. */
static void merge_changes(struct gossip_group *to, const struct gossip_group *from,
                          uint32_t version, uint32_t *news)
{
    uint32_t count = 0;
    for (uint32_t i = from->marks[from->roll.count].older; from->marks[i].version > version;
         i = from->marks[i].older)
        if (is_newer(to, from, i) || says_more(to, from, i))
            news[count++] = i;
    for (uint32_t n = 0; n < count; n++) {
        const uint32_t i = news[n];
        if (n + QUEUE_AHEAD < count) {
            queue_ahead(&from->voices[news[n + QUEUE_AHEAD]], sizeof *from->voices);
            queue_ahead(&to->voices[news[n + QUEUE_AHEAD]], sizeof *to->voices);
        }
        if (is_newer(to, from, i)) {
            roll_hear(&to->roll, i, &from->voices[i].record);
            to->marks[i].edition = from->marks[i].edition;
        }
        if (says_more(to, from, i))
            roll_claim(&to->roll, i, from->voices[i].left, from->voices[i].against);
        mark_entry_changed(to, i);
    }
    if (count > 0)
        publish_changes(to);
}

/* Lets each group merge the news of every other group that it can reach. Returns whether there was
 * any news, in which case a further round is needed. */
static bool exchange_gossip(struct network *net)
{
    bool had_news = false;
    for (uint32_t a = 0; a < net->group_count; a++) {
        struct gossip_group *to = &net->groups[a];
        for (uint32_t b = 0; b < net->group_count; b++) {
            const struct gossip_group *from = &net->groups[b];
            if (a == b || to->merged_version[b] == from->version)
                continue;
            if (draw_delivery(net, to, from)) {
                merge_changes(to, from,
                              to->merged_version[b] == NEVER_MERGED ? 0 : to->merged_version[b],
                              net->concerned);
                to->merged_version[b] = from->version;
            }
            had_news = true;
        }
    }
    for (uint32_t c = 0; c < net->group_count; c++)
        if (net->groups[c].until_ms[LINK_SLOW] > net->now_ms &&
            net->groups[c].next_ms <= net->now_ms)
            net->groups[c].next_ms = net->now_ms + net->groups[c].slow_by_ms;
    return had_news;
}

void network_hasten_gossip(struct network *net)
{
    if (net->host_count <= LARGE_NETWORK)
        return;
    net->gossip_scheduled = false;
    network_schedule_gossip(net);
}

/* Lets each agent take a step whose roll has changed, unless the news cannot matter to it. */
static void notify_agents(struct network *net)
{
    uint32_t count = 0, left_out = 0;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        const struct network_listener *listener = &net->listeners[host_id];
        const struct gossip_group *group = &net->groups[listener->group];
        if (!group->heard || listener->interest == INTEREST_NO_AGENT)
            continue;
        if (network_needs_news(net, listener))
            net->concerned[count++] = host_id;
        else
            left_out++;
    }
    net->result->steps += left_out;
    struct ladder_event heard = {.kind = LADDER_HEARD};
    for (uint32_t i = 0; i < count; i++)
        network_step_agent(net, network_visit_agent(net, net->concerned, count, i, GOSSIP_BYTES),
                           &heard);
}

/* Runs one gossip round: collects announcements, exchanges them between groups, and notifies the
 * agents whose roll has changed. */
static void on_gossip_round_due(struct network *net, const struct happening *happening)
{
    (void)happening;
    net->gossip_scheduled = false;
    net->gossip_ms = net->now_ms;
    collect_announcements(net);
    bool had_news = exchange_gossip(net);
    for (uint32_t c = 0; c < net->group_count; c++) {
        net->groups[c].heard = net->groups[c].changed;
        net->groups[c].changed = false;
        network_classify_news(net, &net->groups[c]);
    }
    notify_agents(net);
    if (had_news)
        network_schedule_gossip(net);
}

void network_forget_gossip(struct network *net, uint32_t host_id, bool has_journal)
{
    struct gossip_group *group = &net->groups[net->hosts[host_id].group];
    if (group->members > 1)
        return;
    for (uint32_t i = 0; i < net->members; i++) {
        struct roll_voice kept = {.power = group->voices[i].power};
        if (has_journal) {
            kept.left = group->voices[i].left;
            kept.against = group->voices[i].against;
        }
        group->voices[i] = kept;
        group->marks[i].edition = 0;
    }
    group->sums = (struct roll_sums){.count = 0};
    group->kept_version = 0;
    for (uint32_t i = 0; i < net->group_count; i++)
        group->merged_version[i] = NEVER_MERGED;
    net->listeners[host_id].has_news = true;
    network_schedule_gossip(net);
}

/* --- lies --- */

/* Returns a liar's record: a copy of a random member's record with a random, false state. */
static struct roll_record draw_false_record(struct network *net, const struct gossip_group *to)
{
    static const enum roll_word words[] = {ROLL_STALLED, ROLL_GIVEN_UP, ROLL_LAUNCHED,
                                           ROLL_PROVEN,  ROLL_BARRED,   ROLL_WAITING};
    struct roll_record record = to->voices[random_below(&net->lies, net->members)].record;
    record.word = words[random_below(&net->lies, sizeof words / sizeof *words)];
    if (record.word == ROLL_PROVEN)
        record.seen = HEIGHT_NEVER;
    if (record.word == ROLL_WAITING)
        record.genesis[1] ^= 4;
    return record;
}

void network_on_lie_due(struct network *net, const struct happening *happening)
{
    (void)happening;
    struct gossip_group *to = &net->groups[random_below(&net->lies, net->group_count)];
    struct roll_record record = draw_false_record(net, to);
    uint32_t only = (uint32_t)random_below(&net->lies, 2 * (uint64_t)net->members);
    net->liars_sign = random_below(&net->lies, 3) > 0;
    for (uint32_t i = 0; i < net->members; i++) {
        if (net->hosts[net->member_hosts[i]].role != HOST_LIAR ||
            (only < net->members && only != i))
            continue;
        roll_hear(&to->roll, i, &record);
        if (record.word == ROLL_GIVEN_UP)
            roll_claim(&to->roll, i, record.attempt + 1, 0);
        mark_entry_changed(to, i);
    }
    publish_changes(to);
    network_schedule_gossip(net);
    network_recount_votes(net);
    network_schedule(net, random_exponential_ms(&net->lies, LIE_MS), network_on_lie_due, 0, 0);
}
