/* Collects the facts for the answer before a halt (prospect.h). */
#include "node/upgrade/prospect.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/state/pace.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/releases.h"

#define LISTED_MAX 100                      /* of each part */
#define CANCEL_MS (INT64_C(30) * 60 * 1000) /* where people, and no voting time, set the pace */
#define YEAR_S (UINT64_C(365) * 86400)
#define RECORDS_MS 5000

/* Counts a validator, and lists it. Takes ownership of `who`. */
static void add_validator(struct prospect *prospect, enum outlook_part part, json_t *who)
{
    outlook_count(&prospect->tally, part, in_number(who, "power"));
    if (in_bool(who, "me"))
        prospect->own = part;
    if (!prospect->parts)
        prospect->parts = json_object();
    json_set(prospect->parts, in_text(who, "address"), json_integer(part));
    if (!prospect->called[part])
        prospect->called[part] = json_array();
    if (json_array_size(prospect->called[part]) < LISTED_MAX)
        (void)json_array_append(prospect->called[part], who);
    json_decref(who);
}

static void add_doubt(struct prospect *prospect, enum prospect_doubt doubt, json_t *who)
{
    if (!prospect->unchecked[doubt])
        prospect->unchecked[doubt] = json_array();
    (void)json_array_append(prospect->unchecked[doubt], who);
}

/* Does the same for one of the set, and lists what its agent's note leaves open. What this host
 * has not tried is in `untried`, with the reason. */
static void add_host(void *owner, enum outlook_part part, const struct host_note *note, json_t *who)
{
    struct prospect *prospect = owner;
    if (part == OUTLOOK_READY && !note->is_told)
        add_doubt(prospect, DOUBT_OLDER_AGENT, who);
    if (part == OUTLOOK_READY && (note->marks & HOST_HAS_SENTRIES))
        add_doubt(prospect, DOUBT_SENTRIES, who);
    if (part == OUTLOOK_READY && note->is_told && prospect->is_fork && !*note->release)
        add_doubt(prospect, DOUBT_RELEASE, who);
    if (part == OUTLOOK_READY && (note->marks & HOST_HAS_NOT_TRIED) && !in_bool(who, "me"))
        add_doubt(prospect, DOUBT_UNTRIED, who);
    if (prospect->releases && *note->release && outlook_get_share(part) != OUTLOOK_SHARE_NONE) {
        if (!json_object_get(prospect->releases, note->release))
            json_set(prospect->releases, note->release, json_array());
        (void)json_array_append(json_object_get(prospect->releases, note->release), who);
    }
    add_validator(prospect, part, who);
}

/* --- a plan with a height --- */

static void collect_at_height(const struct agent *agent, const struct upgrade_report *upgrade,
                              struct prospect *prospect)
{
    if (!readiness_visit_validators(agent, upgrade, add_host, prospect))
        return;
    prospect->name = upgrade->name;
    prospect->is_scheduled = true;
    prospect->is_by_trustees = !upgrade->announced.is_shown;
    prospect->timing.cancel_ms = CANCEL_MS;
    prospect->tally.awaits_rehearsal = upgrade->name_check.state == REHEARSAL_RUNNING;
    prospect->untried = name_check_qualify_outlook(upgrade);
    prospect->is_needed_back = agent_is_in_maintenance(agent) && prospect_find_need(agent).n > 0;
}

/* Returns whether this height is so near that a host which is not ready pages. */
static bool is_page_due_at_height(const struct agent *agent, uint64_t height)
{
    if (!agent_is_ready(agent))
        return false;
    uint64_t ahead = height_before(height_at(height), view_head(agent_view(agent)).n).n;
    int64_t blocks = ahead < INT32_MAX ? (int64_t)ahead : INT32_MAX;
    const struct outlook_timing timing = {.left_ms = blocks * pace_estimate_far_block_ms(agent),
                                          .cancel_ms = CANCEL_MS};
    return pace_is_within_burst(pace_measure(agent), blocks) || outlook_is_page_due(&timing);
}

/* --- a plan with a time --- */

static json_t *describe_validator(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                                  int64_t power)
{
    const struct query_record *record = chain_record_at(agent_facts(agent), address);
    return json_pack("{s:o, s:o, s:I, s:b}", "moniker", json_text(record ? record->moniker : ""),
                     "address", json_hex(address, ADDRESS_SIZE), "power", (json_int_t)power, "me",
                     memcmp(address, agent->self.validator, ADDRESS_SIZE) == 0);
}

/* Returns the validator's power in the next block, which is newer than its record. */
static int64_t find_power_in_set(const struct view *view, const struct query_record *record)
{
    uint32_t index = view_find(view, record->consensus);
    if (index == VALIDATOR_NONE || !view_in_set(view, index, height_after(view_head(view), 1)))
        return 0;
    return view_validator(view, index)->power;
}

/* Adds the validators of which only the chain tells: those out of the set, and with `adds_set` the
 * others too. */
static void add_records(const struct agent *agent, const struct chain_ballot *ballot, bool adds_set,
                        struct prospect *prospect)
{
    const struct chain_facts *facts = agent_facts(agent);
    for (uint32_t i = 0; i < facts->record_count; i++) {
        const struct query_record *record = &facts->records[i];
        int64_t power = find_power_in_set(agent_view(agent), record);
        const struct outlook_validator validator = {
            .is_in_set = power > 0,
            .is_inactive = record->status == COORD_INACTIVE,
            .lacks_yes = ballot && chain_vote_missing(ballot, record->account)};
        prospect->is_blocker_jailed |= validator.lacks_yes && record->status == COORD_JAILED;
        if (adds_set || !validator.is_in_set)
            add_validator(prospect, outlook_classify(&validator),
                          describe_validator(agent, record->consensus, power));
    }
}

/* Returns how long a phase of a proposal takes that needs both so many seconds and blocks. */
static int64_t estimate_phase_ms(uint64_t seconds, uint64_t blocks, int64_t block_ms)
{
    int64_t by_time_ms = (int64_t)(seconds < YEAR_S ? seconds : YEAR_S) * 1000;
    int64_t by_blocks_ms = (int64_t)(blocks < YEAR_S ? blocks : YEAR_S) * block_ms;
    return by_time_ms > by_blocks_ms ? by_time_ms : by_blocks_ms;
}

static uint64_t get_minimum(const struct chain_facts *facts)
{
    return facts->properties_at.known ? facts->properties.min_validators : 0;
}

/* Returns whether the missing votes alone are a danger, even for a plan without a halt. */
static bool do_votes_matter(const struct prospect *prospect)
{
    const struct outlook outlook = outlook_decide(&prospect->tally);
    return outlook.is_fatal || (outlook.is_below_minimum && !prospect->timing.is_vote_open);
}

static int64_t estimate_cancellation_ms(const struct chain_facts *facts, int64_t block_ms)
{
    const struct query_properties *rules = &facts->properties;
    if (!facts->properties_at.known)
        return CANCEL_MS;
    return estimate_phase_ms(rules->minimum_proposal_end_time_s, rules->min_proposal_end_blocks,
                             block_ms) +
           estimate_phase_ms(rules->proposal_enactment_time_s, rules->min_proposal_enactment_blocks,
                             block_ms);
}

/* Returns a proposal that would cancel the plan before it is due, or NULL. One that has passed
 * comes first. sekaid cancels the scheduled plan whatever name the proposal has. */
static const struct query_plan *find_cancellation_before(const struct chain_facts *facts,
                                                         struct instant due, int64_t last_height)
{
    const struct query_plan *found = NULL;
    for (uint32_t i = 0; i < facts->cancel_count; i++) {
        const struct query_plan *one = &facts->ballots[facts->ballot_count + i].plan;
        bool is_in_time = one->enacted_s < due.ms / 1000 && one->enacted_height < last_height;
        if (is_in_time && (!found || one->vote_over))
            found = one;
    }
    return found;
}

static const struct query_plan *find_cancellation(const struct agent *agent, struct instant due)
{
    int64_t block_ms = agent_block_ms(agent) > 0 ? agent_block_ms(agent) : 1;
    int64_t last_height =
        (int64_t)view_head(agent_view(agent)).n + instant_since(due, upgrade_now(agent)) / block_ms;
    return find_cancellation_before(agent_facts(agent), due, last_height);
}

/* Returns whether KIRA's scheduled plan is so near that a lack of ready hosts pages. */
static bool is_page_due(const struct agent *agent)
{
    int64_t left_ms = instant_since(agent->upgrade->halt.core.memory.plan.time, upgrade_now(agent));
    return outlook_is_page_due(&(struct outlook_timing){
        .left_ms = left_ms,
        .cancel_ms = estimate_cancellation_ms(agent_facts(agent), agent_block_ms(agent))});
}

/* Adds the validators of the set by what their agents report. */
static void add_voters(const struct agent *agent, struct prospect *prospect)
{
    const struct halt *halt = &agent->upgrade->halt;
    prospect->is_fork = halt->core.memory.plan.kind >= LADDER_FORK && halt->voters.roll.count > 1;
    if (*releases_get_leading(agent)) {
        prospect->release = releases_get_leading(agent);
        prospect->releases = json_object();
    }
    for (uint32_t i = 0; i < halt->voters.roll.count; i++) {
        const uint8_t *address = halt->voters.voters[i].validator;
        const struct host_note note = readiness_read_note(agent, address);
        add_host(prospect, halt_classify_voter(halt, i), &note,
                 describe_validator(agent, address, halt->voters.voices[i].power));
    }
}

static void collect_at_time(const struct agent *agent, struct prospect *prospect)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct halt *halt = &agent->upgrade->halt;
    const struct query_plan *plan = plan_find_coming(facts);
    bool has_reports = halt_is_planned(halt);
    if (!plan && !has_reports)
        return;
    const struct instant due = has_reports ? halt->core.memory.plan.time : chain_upgrade_time(plan);
    const struct query_plan *cancellation = find_cancellation(agent, due);
    const struct chain_ballot *ballot = plan_find_ballot(facts, plan);
    prospect->has_time = true;
    prospect->is_scheduled = has_reports || facts->next.present;
    prospect->timing =
        (struct outlook_timing){.left_ms = instant_since(due, upgrade_now(agent)),
                                .cancel_ms = estimate_cancellation_ms(facts, agent_block_ms(agent)),
                                .is_vote_open = !prospect->is_scheduled && !plan->vote_over,
                                .expects_reports = has_reports && agent->gossip};
    if (prospect->timing.left_ms <= 0 ||
        (prospect->is_scheduled && cancellation && cancellation->vote_over))
        return;
    prospect->cancellation = cancellation && !cancellation->vote_over ? cancellation->proposal : 0;
    prospect->tally.are_votes_unknown = !ballot || !facts->records_at.known;
    prospect->tally.min_validators = get_minimum(facts);
    if (has_reports)
        add_voters(agent, prospect);
    add_records(agent, ballot, !has_reports, prospect);
    if (has_reports) {
        const struct rehearsal rehearsal = rehearse_get_results(halt);
        prospect->tally.awaits_rehearsal = rehearsal_is_running(&rehearsal);
        prospect->untried = rehearsal_qualify_outlook(&rehearsal);
    }

    /* A rolling plan needs no host at its time, but the chain pauses validators for it too. */
    if (has_reports)
        prospect->name = halt->kept.name;
    else if (plan_get_method(plan) == METHOD_HALT || do_votes_matter(prospect))
        prospect->name = plan->name;
}

void prospect_refresh_records(struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    if (!agent_is_ready(agent) || !plan_find_coming(facts) ||
        zclock_mono() - agent->follow.records_asked_ms < RECORDS_MS)
        return;
    const struct chain_ballot *ballot = plan_find_ballot(facts, plan_find_coming(facts));
    for (uint32_t i = 0; ballot && i < facts->record_count; i++) {
        const struct query_record *record = &facts->records[i];
        if ((record->status == COORD_ACTIVE) !=
                (find_power_in_set(agent_view(agent), record) > 0) &&
            chain_vote_missing(ballot, record->account))
            agent->follow.records_asked_ms = 0;
    }
}

/* --- both --- */

void prospect_poll_note(struct agent *agent)
{
    struct upgrade *state = agent->upgrade;
    state->readiness.is_page_due = halt_is_planned(&state->halt) && is_page_due(agent);
    if (state->timed || state->at_height.plan.height == 0 ||
        agent_node_or_chain_is_upgrading(agent)) {
        own_note_poll(agent, NULL);
        return;
    }
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    state->readiness.is_page_due = is_page_due_at_height(agent, upgrade.height);
    own_note_poll(agent, &upgrade);
    report_release(&upgrade);
}

struct height prospect_find_need(const struct agent *agent)
{
    if (!agent->upgrade || agent->upgrade->timed || settings_watches_only(agent->settings) ||
        agent_is_follower(agent) || !agent_is_ready(agent) ||
        agent->upgrade->at_height.plan.height == 0)
        return HEIGHT_NONE;
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    const struct height height =
        readiness_is_needed(agent, &upgrade) ? height_at(upgrade.height) : HEIGHT_NONE;
    report_release(&upgrade);
    return height;
}

bool prospect_is_overtaken(const struct agent *agent)
{
    const struct query_plan *next = &agent_facts(agent)->next;
    return next->present && next->upgrade_time_s > 0 &&
           upgrade_now(agent).ms >= chain_upgrade_time(next).ms;
}

struct prospect prospect_collect(const struct agent *agent, const struct upgrade_report *upgrade)
{
    struct prospect prospect = {.own = OUTLOOK_OUTSIDE,
                                .lacks_gossip = !agent->gossip,
                                .is_alone =
                                    agent->gossip && gossip_stats(agent->gossip).bound == 0};
    if (!agent->upgrade || !agent_is_ready(agent) || agent->follow.halted ||
        agent->instance.suspended)
        return prospect;
    if (agent->upgrade->timed)
        collect_at_time(agent, &prospect);
    else if (upgrade->height > view_head(agent_view(agent)).n)
        collect_at_height(agent, upgrade, &prospect);
    prospect.outlook = outlook_decide(&prospect.tally);
    return prospect;
}

/* Adds what KIRA's votes mean for each validator. All that are active have the same power. */
static void add_votes_from_node(const struct chain_facts *facts, struct prospect *prospect)
{
    const struct chain_ballot *ballot = plan_find_ballot(facts, &facts->next);
    prospect->tally.are_votes_unknown = !ballot;
    prospect->tally.min_validators = get_minimum(facts);
    for (uint32_t i = 0; ballot && i < facts->record_count; i++) {
        const struct query_record *record = &facts->records[i];
        const struct outlook_validator validator = {
            .is_in_set = record->status == COORD_ACTIVE,
            .is_inactive = record->status == COORD_INACTIVE,
            .lacks_yes = chain_vote_missing(ballot, record->account)};
        prospect->is_blocker_jailed |= validator.lacks_yes && record->status == COORD_JAILED;
        add_validator(prospect, outlook_classify(&validator),
                      json_pack("{s:o, s:o, s:i, s:b}", "moniker", json_text(record->moniker),
                                "address", json_hex(record->consensus, ADDRESS_SIZE), "power",
                                validator.is_in_set, "me", false));
    }
}

struct prospect prospect_collect_from_node(const struct chain_facts *facts, struct instant now)
{
    const struct query_plan *plan = &facts->next;
    struct prospect prospect = {.own = OUTLOOK_OUTSIDE,
                                .is_scheduled = true,
                                .lacks_agent = true,
                                .has_time = plan->height <= 0};
    if (!plan->present)
        return prospect;
    if (prospect.has_time) {
        const struct instant due = chain_upgrade_time(plan);
        const struct query_plan *cancellation = find_cancellation_before(facts, due, INT64_MAX);
        prospect.timing.left_ms = instant_since(due, now);
        prospect.timing.cancel_ms = estimate_cancellation_ms(facts, 0);
        if (prospect.timing.left_ms <= 0)
            return prospect;
        prospect.cancellation = cancellation ? cancellation->proposal : 0;
        if (!cancellation || !cancellation->vote_over) /* its blocks might come in time or not */
            add_votes_from_node(facts, &prospect);
    }
    prospect.outlook = outlook_decide(&prospect.tally);
    if (!prospect.has_time || plan_get_method(plan) == METHOD_HALT || do_votes_matter(&prospect))
        prospect.name = plan->name;
    return prospect;
}

void prospect_free(struct prospect *prospect)
{
    for (int part = 0; part < OUTLOOK_PART_COUNT; part++)
        json_decref(prospect->called[part]);
    for (int doubt = 0; doubt < DOUBT_COUNT; doubt++)
        json_decref(prospect->unchecked[doubt]);
    json_decref(prospect->parts);
    json_decref(prospect->releases);
    *prospect = (struct prospect){.name = NULL};
}
