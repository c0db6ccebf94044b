/* Searches the histories of small groups for a violation of what coord/GROUP.md promises. The
 * worlds here know the truth, and give each agent only what it could see.
 *
 * In the plainest history, all three nodes are told to restart in the same moment, and everything
 * is quick. Every history is played that deviates from it in at most DEVIATIONS ways: a request
 * that comes later or never, a slow hook, stop or start, the moment of a permit. One accident
 * counts as two; it is tried for each member, at every STRIDE-th tick of two rotations.
 *
 * usage: group_search [DEVIATIONS [STRIDE]]     3 and 5 by default
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "coord/group.h"

#define NODES 3
#define TICK_MS 2000
#define SLOT 6 /* this and the following are in ticks */
#define ROTATION (NODES * SLOT)
#define TRIAL 4
#define HOLD 2
#define SLOW_HOOK 3 /* longer than a window */
#define SLOW_STOP 2 /* the longest that a slot allows */
#define SLOW_START 6
#define SLOW_DIAL 20
#define FREEZE 7
#define FAILED_TRIAL 2 /* a version answers for so long before its rollback */
#define LAG 3          /* a node that is further behind is not healthy */
#define BEGIN (100 * ROTATION)
#define END (BEGIN + 8 * ROTATION)
#define NEVER (2 * END)
#define LOOK_MS 100 /* within a tick: accidents and the ends of hooks, looks, then all else */
#define ACT_MS 200
#define CHOICES_MAX 64
#define ACCIDENT_COST 2

struct shape {
    const char *name;
    uint32_t keep;
    uint32_t validators; /* one bit each */
    bool shares_signer;
};

static const struct shape shapes[] = {
    {"three sentries", 1, 0, false},
    {"three sentries that keep two", 2, 0, false},
    {"a validator and two sentries", 1, 1, false},
    {"three nodes behind one signer", 1, 7, true},
    {"two nodes behind one signer, and a sentry", 1, 3, true},
};

enum version {
    PLAIN_RESTART,
    DIES_AT_ONCE,
    DIES_LATE,
    IS_ROLLED_BACK,
    PANICS,
    DROPS_LINK,
    VERSION_COUNT
};

enum accident {
    NODE_DIES,
    NODE_BLINKS,
    NODE_STICKS,
    NODE_BOASTS, /* of a height that no one has */
    LINK_IS_CUT,
    DIALS_ARE_SLOW,
    AGENT_RESTARTS,
    AGENT_DIES,
    AGENT_FREEZES,
    CLOCK_GAINS_SLOT,
    CLOCK_LOSES_SLOT,
    CLOCK_LOSES_SECOND,
    AGENT_GAINS_SLOT,
    NO_ACCIDENT,
};

static const char *const accident_names[] = {"its node dies",
                                             "its node is down for a tick",
                                             "its node takes no more blocks",
                                             "its node reports a false height",
                                             "the validator loses its link to it",
                                             "the validator dials it slowly",
                                             "its agent restarts",
                                             "its agent dies",
                                             "its agent freezes",
                                             "its clock gains a slot",
                                             "its clock loses a slot",
                                             "its clock loses a second",
                                             "its agent's clock gains a slot"};

enum phase { RESTS, WAITS, RUNS_HOOK, CHECKS, STOPS, HOLDS, STARTS };

struct host {
    /* the truth */
    int up_since; /* NEVER: it is down */
    int dies_at, stuck_at, linked_from, dial_ticks;
    bool boasts, is_stopping;
    int64_t node_clock_ms, agent_clock_ms;
    int stopped_at, installed_at, unhealthy_since;
    int steady_at; /* for the last time before it installed */
    /* the agent */
    struct group_watch group;
    int sleeps_until, asked_at;
    enum phase phase;
    int until; /* the phase ends */
    struct instant since, hooks_ended;
    bool is_exempt, is_repeated, is_withdrawn;
    /* of a release that keeps no order, and looks at neither versions nor lost links */
};

struct world {
    const struct shape *shape;
    struct host hosts[NODES];
    int tick;
    enum version version;
    int hook_ticks, start_ticks, permit_phase;
    enum accident accident;
    int accident_at;
    uint32_t victim;
};

/* --- choices: each history is played from its beginning, and the next one differs in the last
 * choice that has an alternative left --- */

static struct choice {
    const char *name;
    int taken, count;
} choices[CHOICES_MAX];
static int choice_count, choices_used, deviations_left, deviations, stride;
static uint64_t history_count, stop_count, unhealthy_count, rival_count;

/* Returns one of 0 to count - 1. Any but 0 uses up `cost` deviations. */
static int choose_one(const char *name, int count, int cost)
{
    if (choices_used == CHOICES_MAX)
        return 0;
    if (choices_used == choice_count)
        choices[choice_count++] = (struct choice){name, 0, cost <= deviations_left ? count : 1};
    int taken = choices[choices_used++].taken;
    deviations_left -= taken > 0 ? cost : 0;
    return taken;
}

static bool advance_choices(void)
{
    while (choice_count > 0 && ++choices[choice_count - 1].taken == choices[choice_count - 1].count)
        choice_count--;
    return choice_count > 0;
}

/* Unless `holds`, prints the violation with the history that led to it, and exits with status 1. */
static void require_invariant(const struct world *world, bool holds, const char *invariant,
                              uint32_t node, const char *sentence)
{
    if (holds)
        return;
    printf("VIOLATION of %s: node %" PRIu32 " %s, at tick %d among %s\n", invariant, node, sentence,
           world->tick - BEGIN, world->shape->name);
    for (int i = 0; i < choices_used; i++)
        printf("  %s: %d\n", choices[i].name, choices[i].taken);
    if (world->accident != NO_ACCIDENT)
        printf("  node %" PRIu32 " at tick %d: %s\n", world->victim, world->accident_at - BEGIN,
               accident_names[world->accident]);
    exit(1);
}

/* --- the truth --- */

static bool is_validator(const struct world *world, uint32_t node)
{
    return world->shape->validators >> node & 1;
}

static bool is_up(const struct world *world, uint32_t node)
{
    return world->hosts[node].up_since <= world->tick;
}

static bool is_healthy(const struct world *world, uint32_t node)
{
    return is_up(world, node) && world->tick - world->hosts[node].stuck_at <= LAG;
}

static bool is_linked(const struct world *world, uint32_t node)
{
    return is_up(world, node) && world->hosts[node].linked_from <= world->tick;
}

/* Returns whether `other` has been healthy for a trial, stays so, and can take the node's place. */
static bool can_replace(const struct world *world, uint32_t node, uint32_t other)
{
    const struct host *host = &world->hosts[other];
    if (other == node || !is_healthy(world, other) || host->is_stopping ||
        world->tick - host->up_since < TRIAL)
        return false;
    if (is_validator(world, node))
        return !world->shape->shares_signer || is_validator(world, other);
    bool is_needed = world->shape->validators != 0 && is_up(world, 0) && is_linked(world, node);
    return !is_validator(world, other) && (!is_needed || is_linked(world, other));
}

static void judge_stop(const struct world *world, uint32_t node)
{
    uint32_t left = 0;
    for (uint32_t other = 0; other < NODES; other++)
        left += can_replace(world, node, other);
    require_invariant(world, !is_healthy(world, node) || left >= world->shape->keep, "keep", node,
                      "is stopped while it is healthy, and too few are left");
}

/* Returns whether the node's agent could not see that `other` went down, answered, and went down
 * again. GROUP.md names these limits. */
static bool has_missed_rollback(const struct world *world, uint32_t node, uint32_t other)
{
    enum accident accident = world->accident;
    bool is_hidden = world->victim == other && (accident == NODE_DIES || accident == NODE_BLINKS);
    bool is_absent =
        world->victim == node && (accident == AGENT_RESTARTS || accident == AGENT_FREEZES);
    if (world->version == DROPS_LINK) /* only the validator's list of peers shows that */
        return world->shape->validators != 1 || other == 0 || is_absent ||
               (accident != NO_ACCIDENT && world->victim == 0);
    return world->version >= IS_ROLLED_BACK &&
           (is_hidden || is_absent || world->hosts[node].asked_at > world->hosts[other].stopped_at);
}

static bool has_sentry_installed(const struct world *world)
{
    return world->hosts[1].installed_at != NEVER || world->hosts[2].installed_at != NEVER;
}

/* An operator who asks when a member has been lost for long has decided not to wait for it. An
 * agent that has restarted can take it for lost a trial earlier. */
static void judge_installation(const struct world *world, uint32_t node)
{
    const struct host *host = &world->hosts[node];
    int lost_ticks = (int)(host->group.terms.lost_ms / TICK_MS);
    for (uint32_t other = 0; other < NODES; other++) {
        const struct host *first = &world->hosts[other];
        bool has_taken = other != node && first->installed_at != NEVER;
        require_invariant(world,
                          !has_taken || host->is_exempt || first->is_exempt ||
                              has_missed_rollback(world, node, other) ||
                              host->asked_at + TRIAL >= first->steady_at + lost_ticks,
                          "one-version", node, "is the second to take a bad version");
        bool is_passed_over = world->shape->validators == 1 && node == 0 && other != 0 &&
                              !has_taken && first->asked_at <= host->asked_at;
        require_invariant(world,
                          !is_passed_over || world->accident != NO_ACCIDENT ||
                              world->hook_ticks > 0 || has_sentry_installed(world),
                          "sentry-first", node,
                          "is the first to take a version that a sentry was asked for");
    }
}

/* --- what an agent sees --- */

static struct instant get_time(const struct world *world, int64_t offset_ms)
{
    return (struct instant){(int64_t)world->tick * TICK_MS + offset_ms};
}

static struct group_look look_at(const struct world *world, uint32_t node)
{
    const struct host *host = &world->hosts[node];
    struct instant now = get_time(world, LOOK_MS);
    struct group_look look = {.asked = now, .answered = now, .claim = GROUP_CLOSED};
    if (!is_up(world, node))
        return look;
    look.claim = GROUP_IN_SYNC;
    look.height.n = (uint64_t)(world->tick < host->stuck_at ? world->tick : host->stuck_at);
    look.height.n += host->boasts ? END : 0;
    look.date.ms = (now.ms + host->node_clock_ms) / 1000 * 1000;
    return look;
}

/* A version that answers before its rollback reports no name here, so that only its relapse
 * shows. */
static bool runs_new_version(const struct world *world, uint32_t node)
{
    return world->hosts[node].installed_at != NEVER && world->version != PANICS;
}

static void look_around(struct world *world, uint32_t node, const struct group_look looks[NODES])
{
    struct group_watch *group = &world->hosts[node].group;
    uint32_t links = 0;
    group_see_chain(group, height_at((uint64_t)world->tick - 1), looks[0].asked);
    group_see_member(group, GROUP_OWN, &looks[node]);
    for (uint32_t other = 0; other < NODES; other++)
        links |= (uint32_t)is_linked(world, other) << other;
    for (uint32_t other = 0; other < NODES; other++) {
        struct group_member *member = &group->members[other];
        group_see_member(group, other, &looks[other]);
        member->is_identified |= is_up(world, other);
        member->peers = is_validator(world, other) || is_linked(world, other) ? links : 0;
        member->peers_asked.ms = is_up(world, other) ? looks[other].asked.ms : 0;
        if (is_up(world, other))
            member->version = 1 + runs_new_version(world, other);
        member->lacks_target = member->version == 1;
    }
    group_see_links(group);
}

static void start_agent(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    const struct group_terms terms =
        group_make_terms(NODES, world->shape->keep, SLOT * TICK_MS, TRIAL * TICK_MS);
    group_init(&host->group, &terms, get_time(world, 0));
    host->group.self = node;
    for (uint32_t other = 0; other < NODES; other++)
        host->group.members[other].is_validator = is_validator(world, other);
    host->since = get_time(world, 0);
    if (host->phase < RUNS_HOOK || host->phase == STARTS)
        return;
    host->is_repeated = true;
    host->until = host->is_stopping ? host->until : world->tick;
    host->phase = RUNS_HOOK;
}

/* --- what an agent does, as node/group/gate.c does it --- */

static bool needs_permit(const struct world *world, uint32_t node)
{
    return is_validator(world, node) && !world->shape->shares_signer;
}

/* The chain's permit always comes at the same point of the rotation, which is the worst case. */
static bool has_permit(const struct world *world, uint32_t node)
{
    return !needs_permit(world, node) || !is_healthy(world, node) ||
           world->tick % ROTATION == world->permit_phase;
}

static struct group_request describe_request(const struct world *world, uint32_t node,
                                             int64_t offset_ms)
{
    const struct host *host = &world->hosts[node];
    return (struct group_request){.now = get_time(world, offset_ms),
                                  .clock = get_time(world, offset_ms + host->agent_clock_ms),
                                  .since = host->since,
                                  .repeated = host->since,
                                  .looked_after = host->phase == CHECKS ? host->hooks_ended
                                                                        : (struct instant){0},
                                  .installs = world->version != PLAIN_RESTART,
                                  .is_validator = is_validator(world, node),
                                  .shares_signer = world->shape->shares_signer,
                                  .needs_permit = needs_permit(world, node),
                                  .keeps_order = host->phase == WAITS};
}

static void enter_phase(struct world *world, uint32_t node, enum phase phase, int ticks)
{
    world->hosts[node].phase = phase;
    world->hosts[node].until = world->tick + ticks;
}

static void check_before_stop(struct world *world, uint32_t node, int64_t offset_ms)
{
    struct host *host = &world->hosts[node];
    const struct group_request request = describe_request(world, node, offset_ms);
    enum group_reason reason = group_decide(&host->group, &request).reason;
    bool has_looked = host->group.members[GROUP_OWN].look.asked.ms >= host->hooks_ended.ms;
    if (group_allows(reason) && has_permit(world, node)) {
        judge_stop(world, node);
        host->is_exempt = reason == GROUP_GO_UNHEALTHY && !host->is_repeated;
        host->is_stopping = true;
        stop_count++;
        unhealthy_count += host->is_exempt;
        enter_phase(world, node, STOPS, SLOW_STOP * choose_one("a slow stop", 2, 1));
    } else if (has_looked && !group_is_ready(reason)) {
        host->is_repeated = false;
        host->phase = WAITS;
    }
}

static void install_or_give_way(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    const struct group_request request = describe_request(world, node, ACT_MS);
    host->is_withdrawn =
        !host->is_exempt && group_find_rival(&host->group, &request) != GROUP_NOBODY;
    host->is_repeated = false;
    rival_count += host->is_withdrawn;
    enter_phase(world, node, STARTS, world->start_ticks);
    if (host->is_withdrawn || world->version == PLAIN_RESTART)
        return;
    judge_installation(world, node);
    host->installed_at = world->tick;
    host->dies_at = host->until + (world->version == DIES_LATE ? TRIAL : 0);
    host->dies_at += world->version == IS_ROLLED_BACK ? FAILED_TRIAL : 0;
    if (world->version >= PANICS) /* it is rolled back unseen, or keeps running */
        host->dies_at = NEVER;
    if (world->version == DROPS_LINK)
        host->linked_from = NEVER;
}

static void start_node(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    host->up_since = host->dies_at <= world->tick ? NEVER : world->tick;
    host->stuck_at = NEVER;
    host->boasts = false;
    if (host->linked_from != NEVER)
        host->linked_from = world->tick + host->dial_ticks;
    host->phase = host->is_withdrawn ? WAITS : RESTS;
}

/* A hook that takes no time still ends after the looks, so the check waits for new ones. */
static void begin_turn_if_allowed(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    const struct group_request request = describe_request(world, node, ACT_MS);
    bool is_allowed = group_allows(group_decide(&host->group, &request).reason);
    bool is_overdue =
        world->tick - host->unhealthy_since > 2 + host->group.terms.proof_ms / TICK_MS;
    bool is_cure = !request.installs || host->since.ms / TICK_MS >= host->unhealthy_since - 1;
    bool is_stale = !is_cure && host->unhealthy_since != NEVER &&
                    host->since.ms / TICK_MS < host->unhealthy_since - 2 - LAG;
    require_invariant(world, !is_allowed || !is_stale || is_up(world, node), "asked-since", node,
                      "is down, and takes a version that was asked for while it was healthy");
    require_invariant(world, is_allowed || !is_overdue || !is_cure || world->accident > NODE_STICKS,
                      "at-once", node, "has not been healthy for long, and still has to wait");
    if (!is_allowed || !has_permit(world, node))
        return;
    enter_phase(world, node, world->hook_ticks > 0 ? RUNS_HOOK : CHECKS, world->hook_ticks);
    host->hooks_ended = get_time(world, LOOK_MS);
}

static void run_agent(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    bool is_awake = host->sleeps_until <= world->tick;
    if (is_awake && host->phase == WAITS)
        begin_turn_if_allowed(world, node);
    if (is_awake && host->phase == CHECKS)
        check_before_stop(world, node, ACT_MS);
    if (host->is_stopping && host->until <= world->tick) { /* with or without its agent */
        host->is_stopping = false;
        host->stopped_at = is_up(world, node) ? world->tick : host->stopped_at;
        host->up_since = NEVER;
    }
    int least_down = host->stopped_at == world->tick; /* no restart is over between two looks */
    if (is_awake && host->phase == STOPS && !host->is_stopping)
        enter_phase(world, node, HOLDS, host->is_exempt ? least_down : HOLD);
    if (is_awake && host->phase == HOLDS && host->until <= world->tick)
        install_or_give_way(world, node);
    if (host->phase == STARTS && host->until <= world->tick)
        start_node(world, node);
}

/* --- one history --- */

static void cause_accident(struct world *world)
{
    struct host *host = &world->hosts[world->victim];
    const int64_t slot_ms = SLOT * TICK_MS;
    const int64_t shifts_ms[NO_ACCIDENT] = {[CLOCK_GAINS_SLOT] = slot_ms,
                                            [CLOCK_LOSES_SLOT] = -slot_ms,
                                            [CLOCK_LOSES_SECOND] = -1000,
                                            [AGENT_GAINS_SLOT] = slot_ms};
    enum accident accident = world->accident;
    host->agent_clock_ms = shifts_ms[accident];
    host->node_clock_ms = accident == AGENT_GAINS_SLOT ? 0 : shifts_ms[accident];
    host->boasts = accident == NODE_BOASTS;
    host->dial_ticks = accident == DIALS_ARE_SLOW ? SLOW_DIAL : 0;
    if (accident == NODE_DIES || (accident == NODE_BLINKS && is_up(world, world->victim)))
        host->up_since = accident == NODE_DIES ? NEVER : world->tick + 1;
    else if (accident == NODE_STICKS)
        host->stuck_at = world->tick;
    else if (accident == LINK_IS_CUT)
        host->linked_from = NEVER;
    else if (accident == AGENT_RESTARTS)
        start_agent(world, world->victim);
    else if (accident == AGENT_DIES || accident == AGENT_FREEZES)
        host->sleeps_until = accident == AGENT_DIES ? NEVER : world->tick + FREEZE;
}

static void begin_tick(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    if (host->dies_at <= world->tick && host->phase == RESTS)
        host->up_since = NEVER;
    if (world->version == IS_ROLLED_BACK && host->dies_at + HOLD == world->tick) {
        host->dies_at = NEVER;
        host->up_since = world->tick;
    }
    if (is_healthy(world, node) && world->tick - host->up_since > TRIAL &&
        host->installed_at == NEVER)
        host->steady_at = world->tick;
    if (is_healthy(world, node))
        host->unhealthy_since = NEVER;
    else if (host->unhealthy_since == NEVER)
        host->unhealthy_since = world->tick;
    if (host->asked_at == world->tick) {
        host->phase = WAITS;
        host->since = get_time(world, 0);
    }
}

static void end_hook_if_due(struct world *world, uint32_t node)
{
    struct host *host = &world->hosts[node];
    if (host->phase != RUNS_HOOK || host->until > world->tick || host->is_stopping ||
        host->sleeps_until > world->tick)
        return;
    host->phase = CHECKS;
    host->hooks_ended = get_time(world, 0);
    check_before_stop(world, node, 0);
}

static void play_tick(struct world *world)
{
    struct group_look looks[NODES];
    if (world->accident != NO_ACCIDENT && world->accident_at == world->tick)
        cause_accident(world);
    for (uint32_t node = 0; node < NODES; node++)
        begin_tick(world, node);
    for (uint32_t node = 0; node < NODES; node++)
        end_hook_if_due(world, node);
    for (uint32_t node = 0; node < NODES; node++)
        looks[node] = look_at(world, node);
    for (uint32_t node = 0; node < NODES; node++) {
        const struct host *host = &world->hosts[node];
        bool has_finished = host->phase == RESTS && host->asked_at < world->tick;
        if (host->sleeps_until <= world->tick && !has_finished && host->asked_at != NEVER)
            look_around(world, node, looks);
    }
    for (uint32_t node = 0; node < NODES; node++)
        run_agent(world, node);
    world->tick++;
}

/* Returns a node whose request is still to come or is not fulfilled, or GROUP_NOBODY. */
static uint32_t find_unfinished(const struct world *world)
{
    for (uint32_t node = 0; node < NODES; node++) {
        const struct host *host = &world->hosts[node];
        bool can_go = is_validator(world, node) || world->shape->validators != 3;
        if (can_go &&
            (host->phase != RESTS || (host->asked_at >= world->tick && host->asked_at != NEVER)))
            return node;
    }
    return GROUP_NOBODY;
}

static void draw_history(struct world *world)
{
    static const int hook_ticks[] = {0, 1, SLOW_HOOK};
    world->version = (enum version)choose_one("the version", VERSION_COUNT, 0);
    for (uint32_t node = 0; node < NODES; node++) {
        const int times[] = {BEGIN, NEVER, BEGIN + ROTATION + (int)node * SLOT + 1};
        world->hosts[node].asked_at = times[choose_one("asked at once, never or late", 3, 1)];
    }
    world->hook_ticks = hook_ticks[choose_one("hooks: none, short or slow", 3, 1)];
    world->start_ticks = SLOW_START * choose_one("slow starts", 2, 1);
    world->permit_phase = 1 + 3 * choose_one("the permit", needs_permit(world, 0) ? 6 : 1, 1);
    int accident = choose_one("an accident", NO_ACCIDENT + 1, ACCIDENT_COST);
    world->accident = accident == 0 ? NO_ACCIDENT : (enum accident)(accident - 1);
    if (world->accident == NO_ACCIDENT)
        return;
    world->victim = (uint32_t)choose_one("its victim", NODES, 0);
    world->accident_at = BEGIN + stride * choose_one("its time", 2 * ROTATION / stride + 1, 0);
}

/* Each node takes its restart, its trial and one rotation. A hook that outlasts the window costs
 * another rotation, and so does the wait for a permit. */
static int compute_deadline(const struct world *world)
{
    int deadline = BEGIN, each = SLOW_STOP + HOLD + world->start_ticks + TRIAL + ROTATION;
    for (uint32_t node = 0; node < NODES; node++)
        if (world->hosts[node].asked_at != NEVER && world->hosts[node].asked_at > deadline)
            deadline = world->hosts[node].asked_at;
    deadline += NODES * (each + (world->hook_ticks > 0 ? ROTATION : 0));
    return deadline + (needs_permit(world, 0) ? ROTATION : 0);
}

static void play_history(const struct world *beginning)
{
    struct world world = *beginning;
    choices_used = 0;
    deviations_left = deviations;
    draw_history(&world);
    bool is_calm = world.accident == NO_ACCIDENT && world.version == PLAIN_RESTART;
    int end = is_calm ? compute_deadline(&world) : END - 3 * ROTATION;
    while (world.tick < end && find_unfinished(&world) != GROUP_NOBODY)
        play_tick(&world);
    require_invariant(&world, !is_calm || find_unfinished(&world) == GROUP_NOBODY, "progress",
                      find_unfinished(&world), "has not restarted in time");
    history_count++;
}

/* The agents have watched their group for two rotations when a history begins. */
static void search_shape(const struct shape *shape)
{
    struct world world = {.shape = shape, .tick = BEGIN - 2 * ROTATION, .accident = NO_ACCIDENT};
    for (uint32_t node = 0; node < NODES; node++) {
        world.hosts[node] = (struct host){.dies_at = NEVER,
                                          .stuck_at = NEVER,
                                          .installed_at = NEVER,
                                          .unhealthy_since = NEVER,
                                          .asked_at = BEGIN};
        start_agent(&world, node);
    }
    while (world.tick < BEGIN)
        play_tick(&world);
    do
        play_history(&world);
    while (advance_choices());
}

int main(int argc, char **argv)
{
    deviations = argc > 1 ? (int)strtol(argv[1], NULL, 10) : 3;
    stride = argc > 2 ? (int)strtol(argv[2], NULL, 10) : 5;
    if (deviations < 0 || stride < 1) {
        fputs("usage: group_search [DEVIATIONS [STRIDE]]\n", stderr);
        return 2;
    }
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++)
        search_shape(&shapes[i]);
    printf("%" PRIu64 " histories; %" PRIu64 " stops, of which %" PRIu64 " of unhealthy nodes; "
           "%" PRIu64 " gave way to a rival\n",
           history_count, stop_count, unhealthy_count, rival_count);
    return stop_count > 0 && unhealthy_count > 0 && rival_count > 0 ? 0 : 1;
}
