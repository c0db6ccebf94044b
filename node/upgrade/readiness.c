/* Tells and counts who is ready for an upgrade at a height (readiness.h). */
#include "node/upgrade/readiness.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "coord/digest.h"
#include "coord/source.h"
#include "coord/work.h"
#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/guard/guard.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/binary_groups.h"
#include "node/upgrade/internal.h"

#define LISTED_MAX 1000
#define MISSED_MIN 10     /* blocks in a row, which is more than a restart takes */
#define MISSED_IDLE_MIN 3 /* the same on a chain that idles */
#define LOADS_MS 300000   /* after a longer start, people should look */
/* An idle chain does not show that a host has died, but the lack of its next record does. */
#define OVERDUE_MS (GOSSIP_REFRESH_MS + 30000)

/* --- this agent's word --- */

/* Returns whether a height is set for this upgrade. One that is only proposed has no binary to
 * prepare yet. */
static bool is_upgrade_at_height(const struct agent *agent, const struct upgrade_report *upgrade)
{
    return !agent->upgrade->timed && upgrade->height > 0 && !upgrade->is_proposed;
}

/* Computes the start of the id by which all agents refer to the plan. */
static void compute_plan_id(const struct upgrade_report *upgrade, uint8_t id[STATEMENT_PLAN_SIZE])
{
    char text[HEIGHT_NAME_MAX + 64];
    uint8_t hash[HASH_SIZE] = {0};
    text_fit(text, sizeof text, "stagger/height/1\n%s\n%" PRIu64 "\n", upgrade->name,
             upgrade->height);
    const struct digest_piece piece = {text, strlen(text)};
    struct digest *digest = digest_create();
    if (digest)
        digest_sha256(digest, &piece, 1, hash);
    digest_destroy(&digest);
    memcpy(id, hash, STATEMENT_PLAN_SIZE);
}

/* Returns whether the node has just been started, still loads its data, or is catching up. */
static bool is_node_on_its_way(const struct agent *agent)
{
    int64_t started_ms = agent->vitals.run.began_ms;
    if (vitals_is_crashing(&agent->vitals) ||
        vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE ||
        vitals_is_signer_away(&agent->vitals) || agent_is_in_maintenance(agent))
        return false;
    return vitals_measure_watched_run_ms(&agent->vitals) < WORK_START_MS ||
           (guard_is_node_loading(agent) && is_recent(started_ms, LOADS_MS)) ||
           (agent->vitals.run.answer.is_catching_up && vitals_is_node_rising(&agent->vitals));
}

/* Builds this agent's statement. Its word is ROLL_SILENT if the agent cannot tell. */
static struct statement build_own_statement(const struct agent *agent,
                                            const struct upgrade_report *upgrade, unsigned marks)
{
    const uint8_t *digest = ready_get_digest(agent->upgrade->program.ready);
    bool is_unarmed = upgrade->announced.is_shown && !upgrade->announced.is_armed;
    struct statement statement = {.words.word = ROLL_PREPARING};
    compute_plan_id(upgrade, statement.plan);
    if (digest)
        memcpy(statement.program, digest, sizeof statement.program);
    bool is_hindered =
        *upgrade->needs && (upgrade->binary == READY_OK || upgrade->binary == READY_NOTHING);
    /* A binary that is being fetched or tried needs no person so far, and is not ready either. */
    bool is_open = upgrade->binary == READY_NOTHING || (marks & HOST_IS_TRYING);
    /* The mark alone puts a host in doubt, as one that is off is. That is enough for a start. */
    is_hindered |= (marks & HOST_NODE_IS_DOWN) && !is_node_on_its_way(agent);
    if (upgrade->name_check.state == REHEARSAL_FAILED)
        statement.missing = STATEMENT_UNFIT | (int)STATEMENT_REHEARSAL_FAILED;
    else if (is_hindered || (upgrade->binary == READY_UNFIT && !is_open))
        statement.missing = STATEMENT_UNFIT;
    else if (is_open)
        statement.words.word = is_unarmed ? ROLL_PREPARING : ROLL_SILENT;
    else if (upgrade->binary != READY_OK)
        statement.missing = STATEMENT_NO_PROGRAM;
    else if (!is_unarmed)
        statement.words.word = ROLL_READY;
    return statement;
}

void readiness_write_record(const struct agent *agent, const struct upgrade_report *upgrade,
                            struct record *record)
{
    if (!agent->gossip || !is_upgrade_at_height(agent, upgrade))
        return;
    const struct host_note note = own_note_build_for_height(agent, upgrade);
    const struct statement statement = build_own_statement(agent, upgrade, note.marks);
    statement_write(&statement, record);
    host_note_write(&note, statement.plan, record);
}

void readiness_write_note(const struct agent *agent, struct record *record)
{
    const struct host_note note = own_note_build_for_halt(agent);
    host_note_write(&note, agent->upgrade->halt.core.memory.plan.id, record);
}

/* --- everyone's words --- */

struct voice {
    const struct view_validator *validator;
    uint32_t index; /* in the view */
    struct statement statement;
    struct host_note note;
    enum outlook_part part;
};

/* Returns how old the record is. One that a third agent has passed on can be much older than its
 * arrival, and then its head shows that. */
static int64_t measure_record_age_ms(const struct agent *agent, uint32_t member,
                                     const struct record *record)
{
    int64_t heard_ms = gossip_entry(agent->gossip, member).heard_ms;
    if (record->head.n == 0 || !agent_is_ready(agent) || agent_may_idle(agent))
        return heard_ms;
    uint64_t blocks = height_before(view_head(agent_view(agent)), record->head.n).n;
    int64_t made_ms = (int64_t)(blocks < INT32_MAX ? blocks : INT32_MAX) * agent_block_ms(agent);
    return made_ms > heard_ms ? made_ms : heard_ms;
}

/* Reads a validator's record if it is recent. One that says that its node does not work can have an
 * old head for that reason. */
static bool read_recent_record(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                               const uint8_t plan[STATEMENT_PLAN_SIZE], struct record *record)
{
    uint32_t member = agent->gossip ? gossip_find(agent->gossip, address) : VALIDATOR_NONE;
    if (member == VALIDATOR_NONE || !gossip_record(agent->gossip, member, record))
        return false;
    int64_t age_ms = host_note_read(record, plan).marks & HOST_NODE_IS_DOWN
                         ? gossip_entry(agent->gossip, member).heard_ms
                         : measure_record_age_ms(agent, member, record);
    return !source_is_silent(age_ms) && (agent->upgrade->timed || age_ms < OVERDUE_MS);
}

static struct host_note read_other_note(const struct agent *agent,
                                        const uint8_t address[ADDRESS_SIZE],
                                        const uint8_t plan[STATEMENT_PLAN_SIZE])
{
    struct record record;
    return read_recent_record(agent, address, plan, &record) ? host_note_read(&record, plan)
                                                             : (struct host_note){.is_told = false};
}

struct host_note readiness_read_note(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    if (memcmp(address, agent->self.validator, ADDRESS_SIZE) == 0)
        return own_note_build_for_halt(agent);
    return read_other_note(agent, address, agent->upgrade->halt.core.memory.plan.id);
}

bool readiness_read_statement(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                              const uint8_t plan[STATEMENT_PLAN_SIZE], struct statement *statement)
{
    struct record record;
    if (read_recent_record(agent, address, plan, &record) && statement_read(&record, statement) &&
        memcmp(statement->plan, plan, STATEMENT_PLAN_SIZE) == 0)
        return true;
    *statement = (struct statement){.words.word = ROLL_SILENT};
    return false;
}

struct statement readiness_read_about(const struct agent *agent,
                                      const struct upgrade_report *upgrade,
                                      const uint8_t address[ADDRESS_SIZE])
{
    uint8_t plan[STATEMENT_PLAN_SIZE];
    struct statement statement = {};
    if (upgrade->subject == REPORT_LADDER)
        memcpy(plan, agent->upgrade->halt.core.memory.plan.id, sizeof plan);
    else if (is_upgrade_at_height(agent, upgrade))
        compute_plan_id(upgrade, plan);
    else
        return statement;
    (void)readiness_read_statement(agent, address, plan, &statement);
    return statement;
}

bool readiness_is_record_recent(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    struct record record;
    return read_recent_record(agent, address, agent->upgrade->halt.core.memory.plan.id, &record);
}

/* A binary that is not tried before the confirmation keeps its agent in PREPARING. */
static enum outlook_part classify_host(enum roll_word word, unsigned missing)
{
    unsigned intent = missing & STATEMENT_INTENT_MASK;
    if (word == ROLL_SILENT)
        return OUTLOOK_SILENT;
    if (word > ROLL_READY)
        return OUTLOOK_READY;
    if (intent == STATEMENT_REHEARSAL_FAILED)
        return OUTLOOK_FAILED;
    if (intent == STATEMENT_UNCONFIRMED && !(missing & (STATEMENT_NO_PROGRAM | STATEMENT_UNFIT)))
        return OUTLOOK_UNCONFIRMED;
    if (word == ROLL_PREPARING || intent == STATEMENT_UNCONFIRMED || (missing & STATEMENT_UNFIT))
        return OUTLOOK_UNPREPARED;
    return intent == STATEMENT_CONFIRMED ? OUTLOOK_READY : OUTLOOK_SILENT;
}

static bool has_stopped_signing(const struct agent *agent, const uint8_t address[ADDRESS_SIZE])
{
    if (!agent_is_ready(agent) || !agent->feed)
        return false;
    uint32_t index = view_find(agent_view(agent), address);
    return index != VALIDATOR_NONE && feed_validator(agent->feed, index).silence.blocks >=
                                          (agent_may_idle(agent) ? MISSED_IDLE_MIN : MISSED_MIN);
}

bool readiness_is_outvoted(const struct agent *agent, const char *release)
{
    const char *leading = agent->upgrade->readiness.release;
    return *leading && *release && strcmp(release, leading) != 0;
}

/* A node that is down on KIRA is only in doubt, since its agent might still take it through the
 * halt. At a height, its statement says that it is not ready, unless the node is starting. */
static enum outlook_part classify_validator(const struct agent *agent,
                                            const uint8_t address[ADDRESS_SIZE],
                                            const struct statement *statement,
                                            const struct host_note *note, bool lacks_yes)
{
    unsigned missing = statement->missing;
    bool is_down = note->marks & HOST_NODE_IS_DOWN;
    if (!agent->upgrade->timed) /* a plan with a height needs no confirmation */
        missing |= STATEMENT_CONFIRMED;
    enum outlook_part host = classify_host(statement->words.word, missing);
    if ((note->marks & HOST_IS_TRYING) && host != OUTLOOK_FAILED &&
        (agent->upgrade->timed || !is_down))
        host = OUTLOOK_TRYING;
    else if (host == OUTLOOK_READY && readiness_is_outvoted(agent, note->release))
        host = OUTLOOK_OTHER_RELEASE;
    return outlook_classify(&(struct outlook_validator){
        .is_in_set = true,
        .is_not_signing = is_down || has_stopped_signing(agent, address),
        .lacks_yes = lacks_yes,
        .host = host});
}

enum outlook_part readiness_classify(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                                     const struct statement *statement, bool lacks_yes)
{
    const struct host_note note = readiness_read_note(agent, address);
    return classify_validator(agent, address, statement, &note, lacks_yes);
}

static int compare_heaviest_first(const void *one, const void *other)
{
    const struct view_validator *a = ((const struct voice *)one)->validator,
                                *b = ((const struct voice *)other)->validator;
    if (a->power != b->power)
        return a->power > b->power ? -1 : 1;
    return memcmp(a->address, b->address, ADDRESS_SIZE);
}

/* Returns whether the other host has the binary that has failed here. Its agent might not have been
 * able to try that. */
static bool shares_failed_binary(const struct statement *own, const struct statement *other)
{
    static const uint8_t none[STATEMENT_PROGRAM_SIZE];
    return (own->missing & STATEMENT_INTENT_MASK) == STATEMENT_REHEARSAL_FAILED &&
           memcmp(own->program, none, sizeof none) != 0 &&
           memcmp(own->program, other->program, sizeof none) == 0;
}

/* Returns a new list of the next block's validators with their words, heaviest first. */
static struct voice *list_voices(const struct agent *agent, const struct upgrade_report *upgrade,
                                 uint32_t *count)
{
    const struct view *view = agent_view(agent);
    const struct host_note note = own_note_build_for_height(agent, upgrade);
    const struct statement own = build_own_statement(agent, upgrade, note.marks);
    struct voice *voices = calloc(view_count(view) + (size_t)1, sizeof *voices);
    assert(voices);
    *count = 0;
    for (uint32_t i = 0; i < view_count(view); i++) {
        const struct view_validator *validator = view_validator(view, i);
        if (!view_in_set(view, i, height_after(view_head(view), 1)))
            continue;
        struct voice *voice = &voices[(*count)++];
        *voice = (struct voice){.validator = validator, .index = i, .statement = own, .note = note};
        if (i != agent->core.self) {
            (void)readiness_read_statement(agent, validator->address, own.plan, &voice->statement);
            voice->note = read_other_note(agent, validator->address, own.plan);
        }
        voice->part =
            classify_validator(agent, validator->address, &voice->statement, &voice->note, false);
        if (shares_failed_binary(&own, &voice->statement))
            voice->part = OUTLOOK_FAILED;
    }
    qsort(voices, *count, sizeof *voices, compare_heaviest_first);
    return voices;
}

/* --- the sums --- */

static json_t *describe_validator(const struct agent *agent, const struct view_validator *validator)
{
    const struct query_record *record = chain_record_at(agent_facts(agent), validator->address);
    return json_pack("{s:o, s:o, s:I, s:b}", "moniker", json_text(record ? record->moniker : ""),
                     "address", json_hex(validator->address, ADDRESS_SIZE), "power",
                     (json_int_t)validator->power, "me",
                     memcmp(validator->address, agent->self.validator, ADDRESS_SIZE) == 0);
}

/* Completes the sums by their total and their sentence. */
static void finish_sums(struct report_readiness *sums)
{
    sums->total = sums->ready + sums->not_ready.power + sums->unknown.power;
    sums->needed = 2 * sums->total / 3 + 1;
    text_fit(sums->text, sizeof sums->text,
             "%s of the voting power is ready, %s is not, and %s is unknown; more than two "
             "thirds is needed",
             rollcall_format_share(sums->ready, sums->total).text,
             rollcall_format_share(sums->not_ready.power, sums->total).text,
             rollcall_format_share(sums->unknown.power, sums->total).text);
}

/* Returns whether the chain has yet to reach the upgrade's height. This node need not get there: it
 * can be stopped. From then on the others' words say nothing about their readiness. */
static bool is_height_ahead(const struct agent *agent, const struct upgrade_report *upgrade)
{
    return is_upgrade_at_height(agent, upgrade) && !upgrade->has_halted && agent_is_ready(agent) &&
           view_head(agent_view(agent)).n < upgrade->height;
}

void readiness_add_sums(const struct agent *agent, struct upgrade_report *upgrade)
{
    struct report_readiness *sums = &upgrade->readiness;
    struct binary_groups binaries = {0};
    uint32_t count = 0;
    if (!agent->gossip || !is_height_ahead(agent, upgrade))
        return;
    *sums = (struct report_readiness){
        .is_known = true, .not_ready.validators = json_array(), .unknown.validators = json_array()};
    struct voice *voices = list_voices(agent, upgrade, &count);
    for (const struct voice *voice = voices; voice < voices + count; voice++) {
        struct report_share *share = outlook_get_share(voice->part) == OUTLOOK_SHARE_UNKNOWN
                                         ? &sums->unknown
                                         : &sums->not_ready;
        json_t *who = describe_validator(agent, voice->validator);
        if (voice->part == OUTLOOK_READY) {
            sums->ready += voice->validator->power;
        } else {
            share->power += voice->validator->power;
            if (share->count++ < LISTED_MAX)
                (void)json_array_append(share->validators, who);
        }
        binary_groups_add(&binaries, voice->statement.program, voice->validator->power, who);
    }
    free(voices);
    finish_sums(sums);
    upgrade->binaries =
        binary_groups_finish(&binaries, ready_get_digest(agent->upgrade->program.ready));
}

/* Returns whether this validator's work is over, and it is not in the set again yet. */
static bool is_returning_to_set(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    return agent->core.memory.state > COORD_OFFLINE && agent->core.memory.state < COORD_DONE &&
           agent->core.self < view_count(view) &&
           !view_in_set(view, agent->core.self, height_after(view_head(view), 1));
}

/* Returns whether this host is known to lack something other than a working node. */
static bool is_own_host_unready(const struct agent *agent, const struct upgrade_report *upgrade)
{
    unsigned marks = own_note_build_for_height(agent, upgrade).marks & ~(unsigned)HOST_NODE_IS_DOWN;
    return !(marks & HOST_IS_TRYING) &&
           build_own_statement(agent, upgrade, marks).words.word == ROLL_PREPARING;
}

bool readiness_visit_validators(const struct agent *agent, const struct upgrade_report *upgrade,
                                readiness_visitor *visit, void *owner)
{
    if (settings_watches_only(agent->settings) || !is_height_ahead(agent, upgrade))
        return false;
    uint32_t count = 0;
    struct voice *voices = list_voices(agent, upgrade, &count);
    for (const struct voice *voice = voices; voice < voices + count; voice++)
        visit(owner, voice->part, &voice->note, describe_validator(agent, voice->validator));
    if (is_returning_to_set(agent) && !is_own_host_unready(agent, upgrade))
        visit(owner, OUTLOOK_NOT_SIGNING, &(struct host_note){.is_told = false},
              describe_validator(agent, view_validator(agent_view(agent), agent->core.self)));
    free(voices);
    return true;
}

/* --- a validator that cannot be spared --- */

/* Returns whether a validator of the set has just paused, or holds a permit that it has not
 * used. */
static bool is_about_to_leave(const struct agent *agent, uint32_t index)
{
    const struct view *view = agent_view(agent);
    const struct draw *draw = agent_draw(agent);
    const struct height pause = view_validator(view, index)->pause;
    if (pause.n > 0 && pause.n == view_head(view).n)
        return true;
    return draw && pause.n <= draw->boundary.n &&
           view_reason(view, draw, index, NULL) == VIEW_PERMIT;
}

/* An agent that has just started tries the binary again, which must not let a turn begin. */
static bool would_own_vote_count(const struct agent *agent, const struct upgrade_report *upgrade)
{
    unsigned marks = own_note_build_for_height(agent, upgrade).marks;
    if (agent_is_in_maintenance(agent))
        marks &= ~(unsigned)HOST_NODE_IS_DOWN;
    else if ((marks & HOST_NODE_IS_DOWN) || has_stopped_signing(agent, agent->self.validator))
        return false;
    return (marks & HOST_IS_TRYING) ||
           build_own_statement(agent, upgrade, marks).words.word == ROLL_READY;
}

/* Returns whether a different validator is in a turn, and its host has the binary. */
static bool is_ready_after_turn(const struct agent *agent, uint32_t index,
                                const uint8_t plan[STATEMENT_PLAN_SIZE])
{
    static const uint8_t none[STATEMENT_PROGRAM_SIZE];
    const uint8_t *address = view_validator(agent_view(agent), index)->address;
    struct statement statement;
    struct record record;
    if (index == agent->core.self || !read_recent_record(agent, address, plan, &record) ||
        record.phase < COORD_PAUSING || record.phase > COORD_SETTLING ||
        !readiness_read_statement(agent, address, plan, &statement))
        return false;
    bool lacks_only_node =
        (host_note_read(&record, plan).marks & HOST_NODE_IS_DOWN) &&
        (statement.missing & STATEMENT_INTENT_MASK) != STATEMENT_REHEARSAL_FAILED &&
        memcmp(statement.program, none, sizeof none) != 0;
    return statement.words.word == ROLL_READY || lacks_only_node;
}

/* Returns whether a different validator's agent has fallen silent, and was ready until then. */
static bool was_ready_when_heard(const struct agent *agent, const struct voice *voice,
                                 const uint8_t plan[STATEMENT_PLAN_SIZE])
{
    const uint8_t *address = voice->validator->address;
    uint32_t member = agent->gossip ? gossip_find(agent->gossip, address) : VALIDATOR_NONE;
    struct statement statement;
    struct record record;
    return voice->part == OUTLOOK_SILENT && member != VALIDATOR_NONE &&
           gossip_record(agent->gossip, member, &record) && statement_read(&record, &statement) &&
           memcmp(statement.plan, plan, STATEMENT_PLAN_SIZE) == 0 &&
           statement.words.word == ROLL_READY;
}

/* Adds the validators that are out of the set for a turn, and will be ready after it. */
static void count_returning(const struct agent *agent, const uint8_t plan[STATEMENT_PLAN_SIZE],
                            struct outlook_tally *tally)
{
    const struct view *view = agent_view(agent);
    for (uint32_t i = 0; i < view_count(view); i++)
        if (!view_in_set(view, i, height_after(view_head(view), 1)) &&
            is_ready_after_turn(agent, i, plan))
            outlook_count(tally, OUTLOOK_READY, view_validator(view, i)->power);
}

/* Another host's first try, turn or silence lowers the count for a while, which must not let this
 * turn begin. So such a host counts as ready in `others`. Nothing relies on it in `staying`. */
bool readiness_is_needed(const struct agent *agent, const struct upgrade_report *upgrade)
{
    struct outlook_tally others = {.are_votes_unknown = false}, staying = others;
    uint8_t plan[STATEMENT_PLAN_SIZE];
    uint32_t count = 0;
    if (!is_height_ahead(agent, upgrade) ||
        upgrade->height - view_head(agent_view(agent)).n > OUTLOOK_NEAR_BLOCKS ||
        !would_own_vote_count(agent, upgrade))
        return false;
    compute_plan_id(upgrade, plan);
    count_returning(agent, plan, &others);
    struct voice *voices = list_voices(agent, upgrade, &count);
    for (const struct voice *voice = voices; voice < voices + count; voice++) {
        if (voice->index == agent->core.self)
            continue;
        bool is_ready_soon = voice->part == OUTLOOK_TRYING ||
                             is_ready_after_turn(agent, voice->index, plan) ||
                             was_ready_when_heard(agent, voice, plan);
        outlook_count(&others, is_ready_soon ? OUTLOOK_READY : voice->part,
                      voice->validator->power);
        if (!is_about_to_leave(agent, voice->index))
            outlook_count(&staying, voice->part, voice->validator->power);
    }
    free(voices);
    return outlook_needs_validator(&others, &staying,
                                   view_validator(agent_view(agent), agent->core.self)->power);
}
