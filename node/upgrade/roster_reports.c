/* Fills the table of validators with what their agents report (roster.h). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "coord/source.h"
#include "coord/spread.h"
#include "node/base/json_value.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/progress.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/rolling_hold.h"
#include "node/upgrade/roster.h"

static const struct roster_readiness unknown = {ROSTER_OPEN, ROSTER_NOT_KNOWN};

/* What is the same for all rows. */
struct scene {
    const struct agent *agent;
    const struct upgrade_report *upgrade;
    const struct prospect *prospect;
    const struct chain_ballot *ballot;   /* nullptr: the votes are not known */
    const struct chain_ballot *proposal; /* in its vote, if the upgrade is a different one */
    struct record_progress own;
};

/* What one validator's agent has said recently about this upgrade. Whatever it has not is zero. */
struct said {
    struct record record;
    struct record_progress progress;
    struct statement statement;
    struct host_note note;
};

/* --- what an agent says --- */

/* A host whose node is down can have an old head in a new record. */
static bool read_record(const struct agent *agent, const uint8_t *address, struct record *record)
{
    const uint32_t member = agent->gossip ? gossip_find(agent->gossip, address) : VALIDATOR_NONE;
    if (member == VALIDATOR_NONE || !gossip_record(agent->gossip, member, record))
        return false;
    return record->progress.marks & PROGRESS_NODE_IS_DOWN
               ? !source_is_silent(gossip_entry(agent->gossip, member).heard_ms)
               : readiness_is_record_recent(agent, address);
}

static struct said hear_validator(const struct scene *scene, const struct roster_entry *entry)
{
    const struct agent *agent = scene->agent;
    const struct halt_summary halt = halt_summarize(agent);
    struct said said = {};
    if (entry->is_own) {
        text_ascii(said.record.software, sizeof said.record.software,
                   progress_get_running_version(agent));
        said.record.progress = scene->own;
        said.statement = halt.statement;
    } else if (!read_record(agent, entry->address, &said.record)) {
        said.record = (struct record){};
    } else {
        said.statement = readiness_read_about(agent, scene->upgrade, entry->address);
    }
    if (scene->own.plan != 0 && said.record.progress.plan == scene->own.plan)
        said.progress = said.record.progress;
    if (scene->upgrade->subject == REPORT_LADDER)
        said.note = readiness_read_note(agent, entry->address);
    else if (entry->is_own)
        said.statement = (struct statement){};
    return said;
}

/* For a node that does not answer, an agent reports the installed version, which might not run. */
static void add_versions(struct roster_entry *entry, const struct said *said, const char *name)
{
    if (!(said->record.progress.marks & PROGRESS_NODE_IS_DOWN))
        memcpy(entry->running, said->record.software, sizeof entry->running);
    memcpy(entry->binary, said->progress.binary, sizeof entry->binary);
    entry->has_no_binary = said->progress.marks & PROGRESS_HAS_NO_BINARY;
    if (said->progress.marks & PROGRESS_HAS_BINARY)
        text_fit(entry->prepared, sizeof entry->prepared, "%s",
                 *said->note.release ? said->note.release : name);
}

/* Returns nullptr unless the validator's agent says that a consent is missing or given. */
static const char *name_consent(const struct said *said)
{
    if ((said->progress.marks & PROGRESS_AWAITS_CONSENT) || (said->note.marks & HOST_GUARDS_FUNDS))
        return "missing";
    return said->progress.marks & PROGRESS_HAS_CONSENT ? "given" : nullptr;
}

/* --- a rolling plan --- */

static void describe_turn(const struct scene *scene, const struct said *said,
                          struct roster_entry *entry)
{
    static const struct roster_readiness stages[PROGRESS_STAGE_COUNT] = {
        [PROGRESS_WITHOUT_TURN] = {ROSTER_OPEN, ROSTER_NOT_KNOWN},
        [PROGRESS_LACKS_BINARY] = {ROSTER_CALL, "not ready"},
        [PROGRESS_TRIES_BINARY] = {ROSTER_OPEN, "tries its binary"},
        [PROGRESS_HINDERED] = {ROSTER_CALL, "not ready"},
        [PROGRESS_UNCONFIRMED] = {ROSTER_CALL, "not confirmed"},
        [PROGRESS_HELD] = {ROSTER_OPEN, "held"},
        [PROGRESS_QUEUED] = {ROSTER_WELL, "ready"},
        [PROGRESS_INSTALLING] = {ROSTER_OPEN, "in its turn"},
        [PROGRESS_ON_TRIAL] = {ROSTER_OPEN, "on trial"},
        [PROGRESS_INSTALLED] = {ROSTER_WELL, "installed"},
        [PROGRESS_FAILED] = {ROSTER_FAILS, "failed"},
        [PROGRESS_NEEDLESS] = {ROSTER_WELL, "no change"}};
    const struct record_outcome outcome = rolling_hold_find_outcome(scene->agent, entry->address);
    const uint8_t stage = said->progress.stage;
    const bool is_tried_again = stage == PROGRESS_QUEUED || stage == PROGRESS_ON_TRIAL;
    entry->readiness = stage < PROGRESS_STAGE_COUNT ? stages[stage] : unknown;
    if (stage == PROGRESS_WITHOUT_TURN && strcmp(entry->running, scene->upgrade->name) == 0)
        entry->readiness = stages[PROGRESS_INSTALLED];
    entry->lacks_version = entry->readiness.level != ROSTER_WELL || stage == PROGRESS_QUEUED;
    if (outcome.result == SPREAD_PASSED) {
        entry->readiness = (struct roster_readiness){ROSTER_WELL, "passed its trial"};
        entry->lacks_version = false;
    } else if (outcome.result == SPREAD_UNDONE && !is_tried_again) {
        entry->readiness = (struct roster_readiness){ROSTER_FAILS, "undone"};
        entry->failure = (struct host_failure){
            host_cause_read_code(outcome.error),
            entry->is_own ? rolling_outcome_get_words(&scene->agent->upgrade->notes) : ""};
    } else {
        return;
    }
    if (!*entry->prepared)
        text_fit(entry->prepared, sizeof entry->prepared, "%s", scene->upgrade->name);
}

/* --- a halt --- */

static bool is_listed(const json_t *validators, const char *address)
{
    for (size_t i = 0; i < json_array_size(validators); i++)
        if (strcmp(in_text(json_array_get(validators, i), "address"), address) == 0)
            return true;
    return false;
}

/* If this agent could hear no report, a missing one is no reason to call. */
static void describe_preparation(const struct scene *scene, const char *address,
                                 struct roster_entry *entry)
{
    const struct prospect *prospect = scene->prospect;
    const json_t *found = json_object_get(prospect->parts, address);
    const enum outlook_part part =
        found ? (enum outlook_part)json_integer_value(found) : OUTLOOK_OUTSIDE;
    const bool is_unheard = part == OUTLOOK_SILENT && !prospect_can_hear_reports(prospect);
    const bool can_still_vote = part == OUTLOOK_LEAVING && prospect->timing.is_vote_open;
    entry->readiness = is_unheard || can_still_vote ? unknown : roster_describe_part(part);
    for (unsigned doubt = 0; doubt < DOUBT_COUNT; doubt++)
        entry->doubts |= (unsigned)is_listed(prospect->unchecked[doubt], address) << doubt;
}

/* A record says which blocks its host has seen, and not that it still gets any. */
static void describe_attempt(const struct scene *scene, const struct said *said,
                             const char *address, struct roster_entry *entry)
{
    static const struct roster_readiness words[ROLL_WORD_COUNT] = {
        [ROLL_SILENT] = {ROSTER_OPEN, ROSTER_NOT_KNOWN},
        [ROLL_PREPARING] = {ROSTER_CALL, "not ready"},
        [ROLL_READY] = {ROSTER_OPEN, "has not begun"},
        [ROLL_HALTED] = {ROSTER_OPEN, "has halted"},
        [ROLL_BUILDING] = {ROSTER_OPEN, "builds its data"},
        [ROLL_WAITING] = {ROSTER_OPEN, "has a genesis"},
        [ROLL_LAUNCHED] = {ROSTER_OPEN, "has started"},
        [ROLL_ENROLLED] = {ROSTER_WELL, "has seen a block"},
        [ROLL_STALLED] = {ROSTER_OPEN, "gets no blocks"},
        [ROLL_BARRED] = {ROSTER_OPEN, "cannot sign yet"},
        [ROLL_GIVEN_UP] = {ROSTER_OPEN, "has given up"},
        [ROLL_PROVEN] = {ROSTER_WELL, "done"}};
    const struct report_ladder *ladder = &scene->upgrade->ladder;
    const struct roll_record *record = &said->statement.words;
    const bool has_started = record->word >= ROLL_ENROLLED && record->word <= ROLL_BARRED;
    entry->readiness = words[record->word];
    entry->is_compared = record->word >= ROLL_LAUNCHED && record->word <= ROLL_BARRED &&
                         record->attempt == ladder->attempt;
    if (record->word == ROLL_READY &&
        (said->statement.missing & STATEMENT_INTENT_MASK) == STATEMENT_UNCONFIRMED)
        entry->readiness = roster_describe_part(OUTLOOK_UNCONFIRMED);
    else if (record->word != ROLL_SILENT && record->attempt < ladder->attempt)
        entry->readiness = (struct roster_readiness){ROSTER_OPEN, "in an earlier attempt"};
    else if (has_started && (said->progress.marks & PROGRESS_NODE_IS_DOWN))
        entry->readiness = (struct roster_readiness){ROSTER_CALL, "node is down"};
    else if (record->word == ROLL_LAUNCHED && (said->progress.marks & PROGRESS_NODE_IS_DOWN))
        entry->readiness.word = "started, but does not answer";
    if (entry->readiness.level > ROSTER_CALL && is_listed(ladder->missing, address) &&
        !ladder->makes_blocks)
        entry->readiness.level = ROSTER_CALL;
}

/* From DCL's height on, a statement says nothing about readiness. */
static struct roster_readiness describe_switch(const struct said *said)
{
    if (said->progress.plan == 0)
        return unknown;
    if (said->progress.marks & PROGRESS_HAS_NO_BINARY)
        return roster_describe_part(OUTLOOK_UNPREPARED);
    return (struct roster_readiness){
        ROSTER_OPEN, said->progress.marks & PROGRESS_NODE_IS_DOWN ? "node is down" : "node runs"};
}

/* --- without an upgrade, and in a halt that none has planned --- */

static bool is_in_set(const struct agent *agent, const struct roster_entry *entry)
{
    if (!agent_is_ready(agent))
        return !entry->record || entry->record->status == COORD_ACTIVE;
    const struct view *view = agent_view(agent);
    const uint32_t validator = view_find(view, entry->address);
    return validator != VALIDATOR_NONE &&
           view_in_set(view, validator, height_after(view_head(view), 1));
}

static struct roster_readiness describe_place(const struct agent *agent,
                                              const struct roster_entry *entry)
{
    if (!is_in_set(agent, entry))
        return roster_describe_part(OUTLOOK_OUTSIDE);
    return (struct roster_readiness){*entry->running ? ROSTER_WELL : ROSTER_OPEN, "in the set"};
}

/* In a halt, a version that differs is the first thing to ask about. What a running node lacks for a
 * plan is then no reason to call, unless the chain has halted for that plan. */
static void mark_different_versions(const struct scene *scene, struct roster_entry *entries,
                                    size_t count)
{
    const struct upgrade_report *upgrade = scene->upgrade;
    const bool is_planned = upgrade->has_halted && upgrade->subject == REPORT_LADDER;
    const bool has_halted =
        is_planned ? !upgrade->ladder.makes_blocks : vitals_does_halt_stand(&scene->agent->vitals);
    for (size_t i = 0; i < count && !is_planned; i++)
        entries[i].is_compared = is_in_set(scene->agent, &entries[i]);
    roster_compare_versions(entries, count);
    for (struct roster_entry *entry = entries; entry < entries + count; entry++) {
        struct roster_readiness *readiness = &entry->readiness;
        const bool is_marked = readiness->level == ROSTER_FAILS || readiness->level == ROSTER_CALL;
        if (has_halted && entry->differs)
            *readiness = (struct roster_readiness){ROSTER_FAILS, "different version"};
        else if (has_halted && !is_planned && is_marked && *entry->running)
            readiness->level = ROSTER_OPEN;
        else if (entry->differs && upgrade->subject == REPORT_NOTHING)
            readiness->level = readiness->level == ROSTER_WELL ? ROSTER_OPEN : readiness->level;
    }
}

/* --- the table --- */

static void fill_entry(const struct scene *scene, struct roster_entry *entry)
{
    const struct upgrade_report *upgrade = scene->upgrade;
    const struct said said = hear_validator(scene, entry);
    const bool is_rolling = upgrade->turn != REPORT_TURN_ABSENT;
    char address[HEX_TEXT(ADDRESS_SIZE)];
    hex_encode_upper(entry->address, ADDRESS_SIZE, address);
    add_versions(entry, &said, upgrade->name);
    entry->failure = (struct host_failure){host_cause_read_code(said.progress.error), ""};
    if (entry->is_own && entry->failure.cause != HOST_CAUSE_NONE)
        entry->failure = progress_find_failure(scene->agent, upgrade);
    if (upgrade->subject == REPORT_NOTHING)
        entry->readiness = describe_place(scene->agent, entry);
    else if (is_rolling)
        describe_turn(scene, &said, entry);
    else if (upgrade->is_proposed && agent_facts(scene->agent)->next.present)
        entry->readiness = unknown; /* the answer before a halt is about the scheduled plan */
    else if (scene->prospect->parts)
        describe_preparation(scene, address, entry);
    else if (upgrade->subject == REPORT_LADDER)
        describe_attempt(scene, &said, address, entry);
    else
        entry->readiness = describe_switch(&said);
    entry->consent = name_consent(&said);
    const bool lacks_consent = entry->consent && !(said.progress.marks & PROGRESS_HAS_CONSENT);
    if (entry->failure.cause != HOST_CAUSE_NONE && entry->readiness.level > ROSTER_FAILS)
        entry->readiness.level = ROSTER_FAILS;
    else if (lacks_consent && entry->readiness.level > ROSTER_CALL)
        entry->readiness.level = ROSTER_CALL;
    const bool is_vote_past = upgrade->subject == REPORT_NOTHING ||
                              (is_rolling && !agent_facts(scene->agent)->next.present);
    if (scene->agent->upgrade->timed && !is_vote_past)
        roster_add_vote(entry, scene->ballot);
    if (scene->proposal)
        roster_add_vote(entry, scene->proposal);
    if (upgrade->has_halted && entry->readiness.level == ROSTER_STOPS_CHAIN)
        describe_attempt(scene, &said, address, entry); /* the upgrade itself has paused it */
}

/* Returns the votes on the upgrade, or nullptr. Unlike plan_find_ballot(), it also returns a
 * proposal on which no one has voted yet. */
static const struct chain_ballot *find_ballot(const struct chain_facts *facts,
                                              const struct upgrade_report *upgrade)
{
    if (upgrade->is_proposed)
        for (uint32_t i = 0; i < facts->ballot_count; i++)
            if (&facts->ballots[i].plan == plan_find_proposed(facts))
                return &facts->ballots[i];
    const bool is_scheduled = facts->next.present && strcmp(facts->next.name, upgrade->name) == 0;
    return is_scheduled ? plan_find_ballot(facts, &facts->next) : nullptr;
}

/* If any host needs a consent, those that tell nothing of theirs might too. */
static void complete_consents(struct roster_entry *entries, size_t count)
{
    bool is_needed = false;
    for (size_t i = 0; i < count; i++)
        is_needed |= entries[i].consent != nullptr;
    for (size_t i = 0; is_needed && i < count; i++)
        if (!entries[i].consent)
            entries[i].consent = ROSTER_NOT_KNOWN;
}

/* Returns the table for this report, or JSON null. It sets *is_lacked if a validator of the set lacks
 * the version of a rolling plan. An agent that has started during a halt can have no records of the
 * chain, but has its voters. */
static json_t *build_table(const struct agent *agent, const struct upgrade_report *upgrade,
                           const struct prospect *prospect, bool *is_lacked)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct halt_voters *voters = &agent->upgrade->halt.voters;
    const bool is_proposal_hidden = !upgrade->is_proposed && !upgrade->has_halted;
    const struct scene scene = {.agent = agent,
                                .upgrade = upgrade,
                                .prospect = prospect,
                                .ballot = find_ballot(facts, upgrade),
                                .proposal =
                                    is_proposal_hidden ? roster_find_open_ballot(facts) : nullptr,
                                .own = progress_describe_host(agent, upgrade)};
    const size_t count = facts->record_count > 0 ? facts->record_count : voters->roll.count;
    if (count == 0)
        return json_null();
    struct roster_entry *entries = calloc(count, sizeof *entries);
    assert(entries);
    for (size_t i = 0; i < count; i++) {
        struct roster_entry *entry = &entries[i];
        entry->record = facts->record_count > 0 ? &facts->records[i] : nullptr;
        entry->address = entry->record ? entry->record->consensus : voters->voters[i].validator;
        entry->is_own = !agent_is_follower(agent) &&
                        memcmp(entry->address, agent->self.validator, ADDRESS_SIZE) == 0;
        fill_entry(&scene, entry);
        *is_lacked |= entry->lacks_version && (*entry->running || is_in_set(agent, entry));
    }
    complete_consents(entries, count);
    if (agent->upgrade->timed)
        mark_different_versions(&scene, entries, count);
    json_t *roster = roster_build(entries, count);
    free(entries);
    return roster_add_subject(roster, upgrade->subject == REPORT_NOTHING ? nullptr : upgrade->name,
                              upgrade->is_proposed ? scene.ballot : scene.proposal);
}

/* Returns the table of a rolling plan whose time has passed, or nullptr once all have its version. */
static json_t *build_table_of_past_plan(const struct agent *agent, const struct prospect *prospect)
{
    struct upgrade_report rolling;
    bool is_lacked = false;
    report_collect_with_rolling(agent, &rolling);
    json_auto_t *roster = rolling.subject == REPORT_SETTLED
                              ? build_table(agent, &rolling, prospect, &is_lacked)
                              : nullptr;
    report_release(&rolling);
    return is_lacked ? json_incref(roster) : nullptr;
}

json_t *roster_collect(const struct agent *agent, const struct upgrade_report *upgrade,
                       const struct prospect *prospect)
{
    static const struct upgrade_report nothing = {.subject = REPORT_NOTHING};
    bool unused = false;
    if (!agent->chain || settings_watches_only(agent->settings) ||
        upgrade->subject == REPORT_JOURNAL)
        return json_null();
    if (upgrade->subject != REPORT_NOTHING && upgrade->subject != REPORT_MEMPOOL)
        return build_table(agent, upgrade, prospect, &unused);
    if (!agent->upgrade->timed)
        return json_null();
    json_t *of_past_plan = build_table_of_past_plan(agent, prospect);
    return of_past_plan ? of_past_plan : build_table(agent, &nothing, prospect, &unused);
}
