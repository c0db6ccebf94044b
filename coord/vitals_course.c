/* Tells "this node is stuck" from "the chain has halted", by the heights that others report.
 *
 * The peers' word is unsigned, and on a halted chain all of them seem one block ahead. So the chain
 * moves only if their height keeps rising, at least AHEAD_BLOCKS above the node's own. Only
 * strangers prove a halt (halt_is_proven() in alarm.h). */
#include <assert.h>

#include "coord/vitals_internal.h"

constexpr uint64_t AHEAD_BLOCKS = 3;
constexpr uint64_t FAR_BLOCKS = 10;
constexpr int64_t REPORT_FRESH_MS = 15000;
constexpr int64_t ANSWER_MS = 2000; /* until the first answer of the peers can be expected */
/* The core ends a turn three seconds after the last block at the earliest (wake.c), and hears of
 * the node once a second. */
constexpr int64_t PAUSE_MS = 1500;

/* --- blocks --- */

struct dated_block vitals_date_block(const struct vitals *vitals, struct dated_block block,
                                     bool is_new)
{
    const int64_t age_ms = instant_since(vitals->now, block.time);
    block.is_dated_by_header = !is_new;
    block.made_ms = vitals->now_ms - (is_new || age_ms < 0 ? 0 : age_ms);
    return block;
}

/* Heights start lower again after a rollback or a restart of the network, but times only rise. */
bool vitals_keep_later_block(struct dated_block *known, struct dated_block block)
{
    if (block.height == 0 || (block.height <= known->height && block.time.ms <= known->time.ms))
        return false;
    if (known->height > 0 && block.made_ms < known->made_ms)
        block.made_ms = known->made_ms;
    *known = block;
    return true;
}

/* --- what others report --- */

bool vitals_is_report_fresh(const struct vitals *vitals, enum vitals_source source)
{
    return vitals_is_recent(vitals, vitals->course.reports[source].heard_ms, REPORT_FRESH_MS);
}

void vitals_take_report(struct vitals *vitals, const struct vitals_event *event)
{
    const enum vitals_source source = event->report.source;
    const uint64_t height = event->report.height;
    const uint32_t count = event->report.count;
    assert(source < VITALS_REPORT_COUNT);
    struct height_report *report = &vitals->course.reports[source];
    const bool is_fresh = vitals_is_report_fresh(vitals, source);
    report->count = count;
    if (count == 0 && !is_fresh)
        report->since_ms = vitals->now_ms; /* no height has been reached yet */
    if (count == 0)
        return;
    if (!is_fresh || height != report->height) {
        report->has_risen = is_fresh && height > report->height;
        report->height = height;
        report->since_ms = vitals->now_ms;
    }
    report->heard_ms = vitals->now_ms;
    report->is_under_way = event->report.is_under_way;
}

bool vitals_is_report_rising(const struct vitals *vitals, enum vitals_source source)
{
    const struct height_report *report = &vitals->course.reports[source];
    return vitals_is_report_fresh(vitals, source) && report->has_risen &&
           report->heard_ms - report->since_ms < vitals_get_limit_ms(vitals, VITALS_STILL_LIMIT);
}

static bool is_report_ahead(const struct vitals *vitals, enum vitals_source source)
{
    return vitals_is_report_rising(vitals, source) &&
           vitals->course.reports[source].height >= vitals_get_height(vitals) + AHEAD_BLOCKS;
}

static enum vitals_source find_source_ahead(const struct vitals *vitals)
{
    for (enum vitals_source source = VITALS_PEERS; source <= VITALS_OUTSIDE; source++)
        if (is_report_ahead(vitals, source))
            return source;
    return VITALS_NO_SOURCE;
}

bool vitals_is_anyone_ahead(const struct vitals *vitals)
{
    return find_source_ahead(vitals) != VITALS_NO_SOURCE;
}

/* Returns the latest block of a source. Peers report the next one, on which they work. */
static uint64_t get_reported_block(const struct vitals *vitals, enum vitals_source source)
{
    const bool is_of_peers = source == VITALS_PEERS || source == VITALS_OUTSIDE;
    return height_before(height_at(vitals->course.reports[source].height), is_of_peers).n;
}

static uint64_t choose_higher(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

/* Returns `best`, or the source's latest block if that continues beyond it. */
static uint64_t add_source_ahead(const struct vitals *vitals, uint64_t best,
                                 enum vitals_source source)
{
    return is_report_ahead(vitals, source) ? choose_higher(best, get_reported_block(vitals, source))
                                           : best;
}

uint64_t vitals_find_head_without_group(const struct vitals *vitals)
{
    uint64_t best = choose_higher(vitals->facts.feed.head, vitals_get_height(vitals));
    if (vitals_is_report_fresh(vitals, VITALS_OTHERS))
        best = choose_higher(best, get_reported_block(vitals, VITALS_OTHERS));
    return add_source_ahead(vitals, best, VITALS_PEERS);
}

uint64_t vitals_find_head(const struct vitals *vitals)
{
    const uint64_t best =
        add_source_ahead(vitals, vitals_find_head_without_group(vitals), VITALS_MEMBERS);
    return add_source_ahead(vitals, best, VITALS_OUTSIDE);
}

/* --- the course --- */

/* Describes the nodes of a source. If the node has their block too, they have been there for as
 * long as the node has. */
static struct halt_witness describe_witness(const struct vitals *vitals, enum vitals_source source)
{
    const struct height_report *report = &vitals->course.reports[source];
    const uint64_t height = get_reported_block(vitals, source);
    const int64_t own_ms = vitals->run.height_ms;
    if (!vitals_is_report_fresh(vitals, source) || report->is_under_way)
        return (struct halt_witness){};
    const bool is_level = height <= vitals_get_height(vitals) && own_ms != 0;
    const int64_t since_ms = is_level && own_ms < report->since_ms ? own_ms : report->since_ms;
    return (struct halt_witness){report->count, height, report->heard_ms - since_ms};
}

/* Returns the strangers who confirm that no block comes. */
static enum vitals_source find_witness_of_halt(const struct vitals *vitals)
{
    struct halt_facts facts = {.own_height = vitals_get_height(vitals),
                               .others = describe_witness(vitals, VITALS_STRANGERS),
                               .still_ms = vitals_get_limit_ms(vitals, VITALS_STILL_LIMIT) / 2};
    if (vitals_is_report_fresh(vitals, VITALS_MEMBERS))
        facts.member_height = get_reported_block(vitals, VITALS_MEMBERS);
    if (halt_is_proven(&facts))
        return VITALS_STRANGERS;
    facts.peers = describe_witness(vitals, VITALS_OUTSIDE);
    return halt_is_proven(&facts) ? VITALS_OUTSIDE : VITALS_NO_SOURCE;
}

/* Returns who shows that the chain moves. A node that catches up to a halt shows nothing. */
static enum vitals_source find_witness_of_blocks(const struct vitals *vitals)
{
    if (vitals_does_halt_stand(vitals))
        return VITALS_NO_SOURCE;
    if (vitals_is_within(vitals, vitals->course.rose_ms, VITALS_STILL_LIMIT))
        return VITALS_OWN_NODE;
    if (vitals_is_within(vitals, vitals->facts.feed.seen_ms, VITALS_STILL_LIMIT))
        return VITALS_FEED;
    return find_source_ahead(vitals);
}

/* Returns whether a source continues beyond the node and the halt. One that only catches up to the
 * halt is ahead of a node that is behind, too. */
static bool is_anyone_past_halt(const struct vitals *vitals)
{
    for (enum vitals_source source = VITALS_PEERS; source <= VITALS_OUTSIDE; source++)
        if (is_report_ahead(vitals, source) &&
            get_reported_block(vitals, source) > vitals->course.halt.height)
            return true;
    return false;
}

/* Returns whether a block has come after the halt. A fork's blocks have lower heights. */
static bool has_block_ended_halt(const struct vitals *vitals)
{
    const struct vitals_course *course = &vitals->course;
    const bool do_others_continue = vitals_is_report_rising(vitals, VITALS_OTHERS) &&
                                    get_reported_block(vitals, VITALS_OTHERS) > course->halt.height;
    return course->head.height > course->halt.height ||
           course->head.time.ms > course->halt.since.ms || do_others_continue ||
           is_anyone_past_halt(vitals);
}

static void set_course(struct vitals *vitals, enum verdict_chain kind, enum vitals_source shown_by)
{
    struct vitals_course *course = &vitals->course;
    if (kind != course->kind || course->since_ms == 0)
        course->since_ms = vitals->now_ms;
    course->kind = kind;
    course->shown_by = shown_by;
}

/* A header can be ahead of this host's clock, so the halt begins no earlier than the latest. */
static void begin_halt(struct vitals *vitals, enum vitals_source witness)
{
    struct vitals_course *course = &vitals->course;
    course->halt.height =
        choose_higher(choose_higher(course->head.height, vitals_find_head(vitals)),
                      get_reported_block(vitals, witness));
    course->halt.since = course->head.time.ms > vitals->now.ms ? course->head.time : vitals->now;
}

void vitals_judge_course(struct vitals *vitals)
{
    const struct vitals_facts *facts = &vitals->facts;
    if (vitals_does_halt_stand(vitals) && has_block_ended_halt(vitals))
        vitals->course.halt = (struct vitals_halt){};
    const enum vitals_source mover = find_witness_of_blocks(vitals);
    if (mover != VITALS_NO_SOURCE) {
        set_course(vitals, VERDICT_CHAIN_MOVES, mover);
        return;
    }
    if (facts->pace.may_rest && facts->feed.still_ms == 0 && !vitals_does_halt_stand(vitals)) {
        set_course(vitals, VERDICT_CHAIN_IDLES, VITALS_FEED);
        return;
    }
    const enum vitals_source witness = find_witness_of_halt(vitals);
    if (witness != VITALS_NO_SOURCE && !vitals_does_halt_stand(vitals))
        begin_halt(vitals, witness);
    set_course(vitals, witness != VITALS_NO_SOURCE ? VERDICT_CHAIN_HALTED : VERDICT_CHAIN_UNKNOWN,
               witness);
}

enum verdict_chain vitals_judge_chain(const struct vitals *vitals)
{
    return vitals->course.kind;
}

bool vitals_is_halt_proven(const struct vitals *vitals)
{
    return vitals->course.kind != VERDICT_CHAIN_MOVES &&
           find_witness_of_halt(vitals) != VITALS_NO_SOURCE;
}

bool vitals_does_halt_stand(const struct vitals *vitals)
{
    return vitals->course.halt.height > 0;
}

const char *vitals_name_course(enum verdict_chain kind)
{
    static const char *const names[] = {[VERDICT_CHAIN_UNKNOWN] = "unknown",
                                        [VERDICT_CHAIN_MOVES] = "moves",
                                        [VERDICT_CHAIN_IDLES] = "rests",
                                        [VERDICT_CHAIN_HALTED] = "halted"};
    return names[kind];
}

const char *vitals_name_source(enum vitals_source source)
{
    static const char *const names[] = {
        [VITALS_PEERS] = "peers",   [VITALS_OTHERS] = "others",    [VITALS_MEMBERS] = "group",
        [VITALS_OUTSIDE] = "peers", [VITALS_STRANGERS] = "others", [VITALS_OWN_NODE] = "node",
        [VITALS_FEED] = "blocks",   [VITALS_NO_SOURCE] = nullptr};
    return names[source];
}

/* --- where the node is --- */

bool vitals_is_left_behind(const struct vitals *vitals)
{
    return vitals->run.answers &&
           !vitals_is_within(vitals, vitals->run.height_ms, VITALS_LATE_LIMIT) &&
           vitals_is_anyone_ahead(vitals);
}

bool vitals_is_far_behind(const struct vitals *vitals)
{
    return vitals_find_head(vitals) > vitals_get_height(vitals) + FAR_BLOCKS;
}

bool vitals_stands_far_behind(const struct vitals *vitals)
{
    return vitals->run.answers && !vitals->run.answer.is_catching_up &&
           vitals_is_far_behind(vitals) && !vitals_is_node_rising(vitals);
}

bool vitals_is_anyone_beyond(const struct vitals *vitals)
{
    const uint64_t own = vitals_get_height(vitals);
    return vitals_find_head(vitals) > own || (vitals_is_report_fresh(vitals, VITALS_PEERS) &&
                                              get_reported_block(vitals, VITALS_PEERS) > own);
}

bool vitals_has_own_wrong_hash(const struct vitals *vitals)
{
    const bool might_have_halted = vitals->run.answers && !vitals_is_left_behind(vitals) &&
                                   vitals->course.kind == VERDICT_CHAIN_MOVES;
    return vitals_get_failure_kind(vitals) == FAILURE_WRONG_HASH && !might_have_halted;
}

bool vitals_are_peers_level(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const uint64_t ahead = run->answer.block.height + AHEAD_BLOCKS;
    const int64_t wait_ms = vitals_get_limit_ms(vitals, VITALS_LATE_LIMIT) + ANSWER_MS;
    const bool were_asked = vitals->course.asked_ms > run->height_ms &&
                            !vitals_is_recent(vitals, vitals->course.first_asked_ms, ANSWER_MS) &&
                            !vitals_is_recent(vitals, run->height_ms, wait_ms);
    const bool is_anyone_ahead =
        vitals->course.reports[VITALS_PEERS].height >= ahead || vitals_find_head(vitals) >= ahead;
    return run->answers && were_asked && !is_anyone_ahead && vitals_measure_alone_ms(vitals) == 0;
}

bool vitals_is_node_resting(const struct vitals *vitals)
{
    return vitals->course.kind == VERDICT_CHAIN_IDLES && vitals_are_peers_level(vitals);
}

bool vitals_does_chain_pause(const struct vitals *vitals)
{
    const struct vitals_facts *facts = &vitals->facts;
    return facts->feed.is_following && facts->pace.may_rest &&
           !vitals_is_recent(vitals, facts->feed.seen_ms, PAUSE_MS) &&
           vitals->course.kind != VERDICT_CHAIN_HALTED;
}
