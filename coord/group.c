/* The rule by which an operator's own nodes take turns: GROUP.md in C. */
#include "coord/group.h"

#include <assert.h>

#define GAP_MS 4000
#define PROOF_MS 15000
#define SKEW_LEAST_MS 2000 /* HTTP's Date has whole seconds, and the answer takes time */
#define SKEWS_PER_SLOT 36
#define WINDOWS_PER_SLOT 3
#define DATE_STEP_MS 1000
#define LAG_BLOCKS 2
#define IDLE_LAG_BLOCKS 1 /* in a halt, not all nodes have seen the last commit */

struct group_terms group_make_terms(uint32_t count, uint32_t keep, int64_t slot_ms,
                                    int64_t trial_ms)
{
    int64_t skew_ms = slot_ms / SKEWS_PER_SLOT, window_ms = slot_ms / WINDOWS_PER_SLOT;
    if (skew_ms < SKEW_LEAST_MS)
        skew_ms = SKEW_LEAST_MS;
    return (struct group_terms){.count = count,
                                .keep = keep,
                                .slot_ms = slot_ms,
                                .window_ms = window_ms,
                                .stop_ms = slot_ms - window_ms - 2 * skew_ms,
                                .skew_ms = skew_ms,
                                .trial_ms = trial_ms,
                                .lost_ms = 2 * trial_ms + slot_ms,
                                .gap_ms = GAP_MS,
                                .proof_ms = PROOF_MS};
}

void group_init(struct group_watch *group, const struct group_terms *terms, struct instant now)
{
    assert(terms->count > 0 && terms->count <= GROUP_MEMBERS_MAX && terms->stop_ms > 0);
    *group = (struct group_watch){.terms = *terms, .self = GROUP_NOBODY, .twin = GROUP_NOBODY};
    for (uint32_t i = 0; i <= GROUP_MEMBERS_MAX; i++)
        group->members[i].since = group->members[i].doubted = now;
}

/* --- what is seen --- */

static bool has_answered(const struct group_member *member)
{
    return member->health >= GROUP_BEHIND;
}

/* Returns whether more than half of the other members that answer, and at least two, have reached
 * this height. */
static bool has_majority_reached(const struct group_watch *group, struct height height)
{
    uint32_t answering = 0, reached = 0;
    for (uint32_t i = 0; i < group->terms.count; i++) {
        const struct group_member *member = &group->members[i];
        if (i == group->self || !has_answered(member))
            continue;
        answering++;
        reached += member->look.height.n >= height.n;
    }
    return reached > 1 && 2 * reached > answering;
}

/* One member's word is not enough: all others would be behind, and free to go at once. */
void group_see_chain(struct group_watch *group, struct height known, struct instant now)
{
    const struct group_member *own = &group->members[GROUP_OWN];
    struct height top =
        has_answered(own) && own->look.height.n > known.n ? own->look.height : known;
    for (uint32_t i = 0; i < group->terms.count; i++) {
        struct height height = group->members[i].look.height;
        if (height.n > top.n && has_majority_reached(group, height))
            top = height;
    }
    if (top.n != group->top.n)
        group->top_since = now;
    group->top = top;
}

/* On a chain that makes few blocks, a node that is cut off would stay within LAG_BLOCKS for
 * long. */
static enum group_health judge_health(const struct group_watch *group,
                                      const struct group_look *look)
{
    bool idles = instant_since(look->asked, group->top_since) >= group->terms.proof_ms;
    bool lags = height_after(look->height, idles ? IDLE_LAG_BLOCKS : LAG_BLOCKS).n < group->top.n;
    return look->claim == GROUP_IN_SYNC && lags ? GROUP_BEHIND : look->claim;
}

/* Returns whether all looks from `since` to the member's latest one span a trial. */
static bool spans_trial(const struct group_watch *group, const struct group_member *member,
                        struct instant since)
{
    return instant_since(member->look.asked, since) >= group->terms.trial_ms;
}

/* Notes the fall that a request has to heed. One that comes long after the member was steady does
 * not count, or a node that keeps crashing would hold up every version. */
static void note_fall(const struct group_watch *group, struct group_member *member)
{
    if (member->fell.ms == 0)
        member->version_before = member->version;
    else if (instant_since(member->look.answered, member->doubted) >= group->terms.lost_ms)
        return;
    member->went_down = member->look.answered;
    member->version_at_fall = member->version;
}

/* Takes note of a member that goes down again before it is steady. Only a closed port counts, as a
 * node that is starting can be slow to answer. */
static void track_falls(const struct group_watch *group, struct group_member *member)
{
    if (member->health == GROUP_CLOSED && member->was_open) {
        if (member->is_cut) /* however long it has lacked its link, this can be a version's work */
            member->doubted = member->look.answered;
        if (member->fell.ms != 0)
            member->relapse = (struct group_relapse){member->fell, member->doubted};
        note_fall(group, member);
        member->fell = member->look.answered;
    }
    if (member->doubted.ms == INSTANT_NEVER.ms)
        member->fell.ms = 0;
    if (member->health != GROUP_SILENT)
        member->was_open = has_answered(member);
}

void group_see_member(struct group_watch *group, uint32_t index, const struct group_look *look)
{
    assert(index < group->terms.count || index == GROUP_OWN);
    struct group_member *member = &group->members[index];
    enum group_health health = judge_health(group, look);
    if (health == GROUP_IN_SYNC && member->is_cut)
        health = GROUP_BEHIND;
    bool is_unwatched = instant_since(look->answered, member->look.asked) > group->terms.gap_ms;
    bool may_have_restarted = is_unwatched || look->is_new_node;
    bool is_in_sync = health == GROUP_IN_SYNC, was_in_sync = member->health == GROUP_IN_SYNC;
    if (is_in_sync != was_in_sync || (is_in_sync && may_have_restarted))
        member->since = look->answered;
    if (!has_answered(member) || may_have_restarted)
        member->answers_since = look->answered;
    member->look = *look;
    member->health = health;
    if (is_in_sync && spans_trial(group, member, member->since))
        member->doubted = INSTANT_NEVER;
    else if (member->doubted.ms == INSTANT_NEVER.ms)
        member->doubted = look->answered;
    track_falls(group, member);
}

/* A validator that has only just started has not dialled its peers yet, and shows nothing. */
void group_see_links(struct group_watch *group)
{
    uint32_t lost = 0;
    for (uint32_t i = 0; i < group->terms.count; i++) {
        struct group_member *validator = &group->members[i];
        if (!validator->is_validator || validator->peers_asked.ms == 0 || !has_answered(validator))
            continue;
        validator->had_peers |= validator->peers;
        if (validator->health == GROUP_IN_SYNC &&
            instant_since(validator->peers_asked, validator->answers_since) >=
                group->terms.proof_ms)
            lost |= validator->had_peers & ~validator->peers;
    }
    for (uint32_t i = 0; i < group->terms.count; i++)
        group->members[i].is_cut = !group->members[i].is_validator && (lost >> i & 1);
}

/* --- what follows for one member --- */

bool group_has_returned_unchanged(const struct group_watch *group, uint32_t index,
                                  struct instant since)
{
    assert(index <= GROUP_OWN);
    const struct group_member *member = &group->members[index];
    return index != group->self && member->went_down.ms > since.ms && has_answered(member) &&
           member->version != 0 &&
           (member->version == member->version_before ||
            member->version == member->version_at_fall);
}

static bool is_recent(const struct group_watch *group, const struct group_member *member,
                      struct instant now)
{
    return instant_since(now, member->look.asked) <= group->terms.gap_ms;
}

bool group_is_steady(const struct group_watch *group, uint32_t index, struct instant now)
{
    assert(index <= GROUP_OWN);
    const struct group_member *member = &group->members[index];
    return member->health == GROUP_IN_SYNC && is_recent(group, member, now) &&
           spans_trial(group, member, member->since);
}

/* Returns whether the member is not in sync, and had not been steady for `lost_ms` at that time. */
static bool is_lost(const struct group_watch *group, uint32_t index, struct instant at)
{
    const struct group_member *member = &group->members[index];
    return member->health != GROUP_IN_SYNC &&
           instant_since(at, member->doubted) >= group->terms.lost_ms;
}

/* Returns whether the request need not wait for this member. One that was lost after the operator
 * asked might have been lost to the very version that he asked for. */
static bool is_excused(const struct group_watch *group, const struct group_request *request,
                       uint32_t index)
{
    return index == group->self ||
           is_lost(group, index, request->installs ? request->repeated : request->now);
}

/* Returns whether the member's clock is certain to be within `skew_ms` of the agent's. Its Date was
 * written at some moment between the request and the answer, and rounded down. */
static bool does_clock_agree(const struct group_watch *group, const struct group_request *request,
                             const struct group_look *look)
{
    int64_t date_ms = instant_since(look->date, request->clock);
    int64_t least_ms = date_ms + instant_since(request->now, look->answered);
    int64_t most_ms = date_ms + DATE_STEP_MS + instant_since(request->now, look->asked);
    return least_ms >= -group->terms.skew_ms && most_ms <= group->terms.skew_ms;
}

static bool is_proven_unhealthy(const struct group_watch *group,
                                const struct group_request *request)
{
    const struct group_member *own = &group->members[GROUP_OWN];
    if (own->health == GROUP_UNSEEN || own->health == GROUP_IN_SYNC ||
        own->look.asked.ms < request->looked_after.ms)
        return false;
    if (group->self != GROUP_NOBODY && group->members[group->self].health == GROUP_IN_SYNC)
        return false; /* the others reach it, and count on it */
    return own->health == GROUP_CLOSED ||
           instant_since(own->look.answered, own->since) >= group->terms.proof_ms;
}

/* --- sets of members, one bit each --- */

static uint32_t get_bit(uint32_t member)
{
    return UINT32_C(1) << member;
}

static uint32_t count_members(uint32_t set)
{
    uint32_t count = 0;
    for (; set != 0; set &= set - 1)
        count++;
    return count;
}

static uint32_t find_first(uint32_t set)
{
    for (uint32_t i = 0; i < GROUP_MEMBERS_MAX; i++)
        if (set & get_bit(i))
            return i;
    return GROUP_NOBODY;
}

/* The other members, by what they are. */
struct census {
    uint32_t all, validators, partners; /* partners: validators that might have this node's key */
    uint32_t steady, in_sync;
    uint32_t awaited;    /* not excused */
    uint32_t candidates; /* they count for this node while they are steady */
    bool is_sentry;      /* this node */
};

static struct census take_census(const struct group_watch *group,
                                 const struct group_request *request)
{
    assert(group->self != GROUP_NOBODY && group->twin == GROUP_NOBODY);
    struct census census = {.is_sentry = !request->is_validator &&
                                         !group->members[group->self].is_validator};
    for (uint32_t i = 0; i < group->terms.count; i++) {
        const struct group_member *member = &group->members[i];
        uint32_t bit = i == group->self ? 0 : get_bit(i);
        census.all |= bit;
        census.validators |= member->is_validator ? bit : 0;
        census.partners |= member->is_validator && !member->has_other_key ? bit : 0;
        census.steady |= group_is_steady(group, i, request->now) ? bit : 0;
        census.in_sync |= member->health == GROUP_IN_SYNC ? bit : 0;
        census.awaited |= is_excused(group, request, i) ? 0 : bit;
    }
    census.candidates = census.all;
    if (census.is_sentry)
        census.candidates = census.all & ~census.validators;
    else if (request->shares_signer && census.partners != 0)
        census.candidates = census.partners;
    return census;
}

/* --- the obstacles, each of which fills the answer and returns true if it applies --- */

static bool name_obstacle(struct group_answer *answer, enum group_reason reason, uint32_t member)
{
    answer->reason = reason;
    answer->member = member;
    return true;
}

/* The agent's own node is among those that are compared: the others see its clock, not the
 * agent's. */
static bool find_odd_clock(const struct group_watch *group, const struct group_request *request,
                           struct group_answer *answer)
{
    for (uint32_t i = 0; i < group->terms.count; i++) {
        const struct group_member *member = &group->members[i];
        if (has_answered(member) && !does_clock_agree(group, request, &member->look))
            return name_obstacle(answer, GROUP_WAIT_CLOCK, i);
    }
    return false;
}

/* A member that has gone down twice since the operator asked might have tried the same version, and
 * rolled it back. One that had not been steady for long by then is forgiven, or a node that keeps
 * crashing would hold up every version. */
static bool find_relapse(const struct group_watch *group, const struct group_request *request,
                         struct group_answer *answer)
{
    for (uint32_t i = 0; request->installs && i < group->terms.count; i++) {
        const struct group_relapse *relapse = &group->members[i].relapse;
        if (i != group->self && relapse->began.ms > request->repeated.ms &&
            instant_since(request->repeated, relapse->doubted) < group->terms.lost_ms)
            return name_obstacle(answer, GROUP_WAIT_RELAPSE, i);
    }
    return false;
}

/* A version that never opens its RPC leaves no other trace. */
static bool find_unchanged(const struct group_watch *group, const struct group_request *request,
                           struct group_answer *answer)
{
    for (uint32_t i = 0; request->installs && i < group->terms.count; i++)
        if (group->members[i].lacks_target &&
            group_has_returned_unchanged(group, i, request->repeated))
            return name_obstacle(answer, GROUP_WAIT_UNCHANGED, i);
    return request->installs && request->is_held_back &&
           name_obstacle(answer, GROUP_WAIT_UNCHANGED, request->held_back_by);
}

static bool name_member_on_trial(const struct group_watch *group,
                                 const struct group_request *request, uint32_t member,
                                 struct group_answer *answer)
{
    assert(member < group->terms.count);
    int64_t left_ms =
        group->terms.trial_ms - instant_since(request->now, group->members[member].since);
    answer->wait_ms = left_ms > 0 ? left_ms : 0;
    return name_obstacle(answer, GROUP_WAIT_TRIAL, member);
}

static bool find_too_few(const struct group_watch *group, const struct group_request *request,
                         const struct census *census, struct group_answer *answer)
{
    uint32_t hopeful = census->candidates & census->in_sync;
    if (answer->helpers >= group->terms.keep)
        return false;
    if (count_members(hopeful) >= group->terms.keep)
        return name_member_on_trial(group, request, find_first(hopeful & ~census->steady), answer);
    return name_obstacle(answer, GROUP_WAIT_KEEP, find_first(census->candidates & ~hopeful));
}

/* Members go one after another, however many are left. */
static bool find_member_in_turn(const struct group_watch *group,
                                const struct group_request *request, const struct census *census,
                                struct group_answer *answer)
{
    uint32_t busy = census->awaited & ~census->steady;
    uint32_t down = find_first(busy & ~census->in_sync);
    if (busy == 0)
        return false;
    if (down == GROUP_NOBODY)
        return name_member_on_trial(group, request, find_first(busy), answer);
    if (is_lost(group, down, request->now))
        return name_obstacle(answer, GROUP_WAIT_SUSPECT, down);
    answer->wait_ms = instant_since(
        instant_after(group->members[down].doubted, group->terms.lost_ms), request->now);
    return name_obstacle(answer, GROUP_WAIT_TURN, down);
}

/* Returns the member whose list of peers shows that this lost validator does not use this node, or
 * GROUP_NOBODY. A restart of its sentries might be what it needs. */
static uint32_t find_witness_of_cut(const struct group_watch *group, uint32_t index)
{
    const struct group_member *validator = &group->members[index];
    const struct group_member *self = &group->members[group->self];
    if (validator->peers_asked.ms != 0)
        return validator->peers & get_bit(group->self) ? GROUP_NOBODY : index;
    bool is_absent = validator->is_identified && !(self->peers & get_bit(index));
    return self->peers_asked.ms != 0 && is_absent ? group->self : GROUP_NOBODY;
}

/* Finds a validator that would be left with too few sentries. `oldest` is lowered to the time of
 * each list of peers that the answer rests on. */
static bool find_missing_link(const struct group_watch *group, const struct census *census,
                              struct instant *oldest, struct group_answer *answer)
{
    uint32_t helpers = census->candidates & census->steady;
    for (uint32_t i = 0; census->is_sentry && i < group->terms.count; i++) {
        if (!(census->validators & get_bit(i)))
            continue;
        uint32_t witness =
            census->awaited & get_bit(i) ? GROUP_NOBODY : find_witness_of_cut(group, i);
        const struct group_member *source = &group->members[witness == GROUP_NOBODY ? i : witness];
        if (source->peers_asked.ms == 0)
            return name_obstacle(answer, GROUP_WAIT_PEERS, i);
        if (witness == GROUP_NOBODY && count_members(helpers & source->peers) < group->terms.keep) {
            answer->validator = i;
            return name_obstacle(answer, GROUP_WAIT_LINK, find_first(helpers & ~source->peers));
        }
        if (source->peers_asked.ms < oldest->ms)
            *oldest = source->peers_asked;
    }
    return false;
}

/* --- the moment --- */

static int64_t measure_rotation_ms(const struct group_watch *group)
{
    return group->terms.count * group->terms.slot_ms;
}

/* Returns how long ago this node's latest slot began. */
static int64_t measure_slot_age_ms(const struct group_watch *group, struct instant clock)
{
    int64_t rotation_ms = measure_rotation_ms(group);
    assert(rotation_ms > 0);
    return (clock.ms % rotation_ms + rotation_ms - group->self * group->terms.slot_ms) %
           rotation_ms;
}

int64_t group_measure_wait_ms(const struct group_watch *group, struct instant clock)
{
    assert(group->self != GROUP_NOBODY);
    int64_t age_ms = measure_slot_age_ms(group, clock);
    return age_ms < group->terms.window_ms ? 0 : measure_rotation_ms(group) - age_ms;
}

/* Returns since when all members of the set have been steady, or `since` if that is later. */
static struct instant find_quiet_since(const struct group_watch *group, uint32_t set,
                                       struct instant since)
{
    for (uint32_t i = 0; i < group->terms.count; i++) {
        struct instant steady = instant_after(group->members[i].since, group->terms.trial_ms);
        if ((set & get_bit(i)) && steady.ms > since.ms)
            since = steady;
    }
    return since;
}

/* Finds a sentry that might still try the version before this validator: it has not restarted since
 * the request, and no whole slot of its own has passed in which it could have. */
static bool find_sentry_to_go_first(const struct group_watch *group,
                                    const struct group_request *request,
                                    const struct census *census, struct group_answer *answer)
{
    if (!request->installs || !request->keeps_order || census->is_sentry)
        return false;
    int64_t slot_ms = group->terms.slot_ms, rotation_ms = measure_rotation_ms(group);
    struct instant quiet =
        find_quiet_since(group, census->awaited | get_bit(group->self), request->repeated);
    for (uint32_t i = 0; i < group->terms.count; i++) {
        int64_t ended_ms = (request->clock.ms + rotation_ms - (i + 1) * slot_ms) % rotation_ms;
        bool has_let_pass = instant_since(request->now, quiet) >= ended_ms + slot_ms;
        if ((census->awaited & ~census->validators & get_bit(i)) && !has_let_pass &&
            group->members[i].went_down.ms <= request->repeated.ms)
            return name_obstacle(answer, GROUP_WAIT_SENTRY, i);
    }
    return false;
}

/* Returns whether the group's only validator can use a permit of the chain outside of its slot. No
 * one counts on it; and all others have let a slot pass, so none of them is waiting. */
static bool has_right_of_way(const struct group_watch *group, const struct group_request *request,
                             const struct census *census)
{
    if (!request->needs_permit || census->validators != 0)
        return false;
    struct instant quiet = find_quiet_since(group, census->awaited, request->since);
    return instant_since(request->now, quiet) >= measure_rotation_ms(group);
}

/* Decides whether this is the moment to stop, once no member is in the way. `oldest` is the time
 * of the oldest list of peers that counts.
 *
 * The agents do not talk to each other, so two of them could see a healthy group and stop
 * together. Slots prevent that. A stop begins only in its member's window, and the rest of the
 * slot covers the stop and the difference between two clocks. So a member that has used its slot
 * is down before the next one begins. A look that was asked for after that shows it, and an
 * earlier look might not. */
static enum group_reason judge_moment(const struct group_watch *group,
                                      const struct group_request *request,
                                      const struct census *census, struct instant oldest)
{
    assert((census->steady & census->awaited) == census->awaited);
    assert(count_members(census->candidates & census->steady) >= group->terms.keep);
    int64_t fresh_ms = request->looked_after.ms;
    int64_t slot_began_ms = request->now.ms - measure_slot_age_ms(group, request->clock);
    if (!has_right_of_way(group, request, census)) {
        if (group_measure_wait_ms(group, request->clock) > 0)
            return GROUP_WAIT_SLOT;
        if (slot_began_ms > fresh_ms)
            fresh_ms = slot_began_ms; /* only then is the previous member certain to be down */
    }
    for (uint32_t i = 0; i < group->terms.count; i++)
        if ((census->steady & get_bit(i)) && group->members[i].look.asked.ms < oldest.ms)
            oldest = group->members[i].look.asked;
    return oldest.ms < fresh_ms ? GROUP_WAIT_LOOK : GROUP_GO;
}

/* --- the decisions --- */

/* Returns the answer for a node that is in the list, and neither unhealthy nor in a halt. */
static struct group_answer decide_for_member(const struct group_watch *group,
                                             const struct group_request *request,
                                             struct group_answer answer)
{
    const struct census census = take_census(group, request);
    struct instant oldest = request->now;
    answer.helpers = count_members(census.candidates & census.steady);
    if (count_members(census.candidates) < group->terms.keep) {
        answer.reason = GROUP_TOO_SMALL;
        return answer;
    }
    if (find_odd_clock(group, request, &answer) || find_relapse(group, request, &answer) ||
        find_unchanged(group, request, &answer) || find_too_few(group, request, &census, &answer) ||
        find_member_in_turn(group, request, &census, &answer) ||
        find_missing_link(group, &census, &oldest, &answer) ||
        find_sentry_to_go_first(group, request, &census, &answer))
        return answer;
    answer.reason = judge_moment(group, request, &census, oldest);
    if (answer.reason == GROUP_WAIT_SLOT)
        answer.wait_ms = group_measure_wait_ms(group, request->clock);
    return answer;
}

/* Returns whether a version was asked for while the node was still healthy, so not as its cure. */
static bool predates_ailment(const struct group_watch *group, const struct group_request *request)
{
    struct instant began = request->is_mute ? request->mute_since : group->members[GROUP_OWN].since;
    return request->installs && request->keeps_order &&
           instant_since(began, request->repeated) > group->terms.gap_ms;
}

struct group_answer group_decide(const struct group_watch *group,
                                 const struct group_request *request)
{
    struct group_answer answer = {.member = GROUP_NOBODY, .validator = GROUP_NOBODY};
    if (request->is_for_halt)
        answer.reason = GROUP_GO_UPGRADE;
    else if (request->is_mute || is_proven_unhealthy(group, request))
        answer.reason = predates_ailment(group, request) ? GROUP_WAIT_HEALTH : GROUP_GO_UNHEALTHY;
    else if (group->twin != GROUP_NOBODY)
        (void)name_obstacle(&answer, GROUP_LISTED_TWICE, group->twin);
    else if (group->self == GROUP_NOBODY)
        answer.reason = GROUP_NOT_LISTED;
    else
        answer = decide_for_member(group, request, answer);
    return answer;
}

/* Each of two nodes goes down first and looks then, so at least one of them sees the other. */
uint32_t group_find_rival(const struct group_watch *group, const struct group_request *request)
{
    for (uint32_t i = 0; request->installs && i < group->terms.count; i++) {
        const struct group_member *member = &group->members[i];
        bool stays_up = has_answered(member) && is_recent(group, member, request->now) &&
                        spans_trial(group, member, member->answers_since);
        if (!stays_up && !is_excused(group, request, i))
            return i;
    }
    return GROUP_NOBODY;
}
