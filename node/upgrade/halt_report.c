/* Reports an upgrade with a halt, as a sentence and as a value: how far the validators are, and
 * which binaries they have. */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/feed/turns.h"
#include "node/genesis/rollback.h"
#include "node/guard/guard.h"
#include "node/runtime/rollback.h"
#include "node/upgrade/binary_groups.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/readiness.h"
#include "coord/upgrade_say.h"

#define LISTED_MAX 100
#define LATE_MS 60000 /* after its time, a plan no longer "comes" */

/* A patch that hangs cannot show the chain's last block, and is undone only when its trial ends. */
const char *halt_describe_hindrance(const struct halt *halt)
{
    if (!*halt->hindrance && guard_is_patch_unreachable(halt->agent))
        return "a patch is on trial, and its node does not answer; "
               "`stagger status` shows the trial";
    return halt->hindrance;
}

/* Returns what this agent tells the others. It is ready only for as long as its node, its home and
 * the new binary are. */
static struct roll_record get_own_record(const struct halt *halt)
{
    struct roll_record record = ladder_record(&halt->core);
    enum ready_state program = ready_get_state(halt->program->ready);
    if (record.word == ROLL_READY &&
        (*halt_describe_hindrance(halt) || program == READY_ABSENT || program == READY_UNFIT))
        record.word = ROLL_PREPARING;
    return record;
}

/* Reads what another voter's agent says about this plan now. Returns false if it says nothing, or
 * is silent. */
static bool read_voter_statement(const struct halt *halt, uint32_t who, struct statement *statement)
{
    return readiness_read_statement(halt->agent, halt->voters.voters[who].validator,
                                    halt->core.memory.plan.id, statement);
}

/* Returns what the voter has reported about the upgrade. This validator's own record comes from the
 * state machine, because gossip might be off. What an agent has said before the halt is shown only
 * while it still says it. The roll, by which the ladder decides, keeps every word. */
static struct roll_record get_voter_record(const struct halt *halt, uint32_t who)
{
    struct roll_record record = halt->voters.voices[who].record;
    struct statement statement;
    if (who == halt->voters.self)
        return get_own_record(halt);
    if (record.word <= ROLL_READY && !read_voter_statement(halt, who, &statement))
        record.word = ROLL_SILENT;
    return record;
}

/* --- who will act without a person --- */

static bool is_before_halt(const struct halt *halt)
{
    return halt_is_planned(halt) && !halt_has_begun(halt);
}

static enum statement_intent get_own_intent(const struct halt *halt)
{
    if (rehearse_find_blocker(halt) != REHEARSAL_PART_COUNT)
        return STATEMENT_REHEARSAL_FAILED;
    return halt->asks ? STATEMENT_UNCONFIRMED : STATEMENT_CONFIRMED;
}

static struct statement build_own_statement(const struct halt *halt);

enum outlook_part halt_classify_voter(const struct halt *halt, uint32_t who)
{
    const struct chain_facts *facts = agent_facts(halt->agent);
    const struct chain_ballot *ballot = plan_find_ballot(facts, &facts->next);
    enum roll_word counted = halt->voters.voices[who].record.word;
    struct statement statement;
    /* The roll takes a record a moment late, so before the halt its word might not fit the note. */
    if (who == halt->voters.self)
        statement = build_own_statement(halt);
    else if (read_voter_statement(halt, who, &statement) && counted > ROLL_READY)
        statement.words.word = counted;
    return readiness_classify(halt->agent, halt->voters.voters[who].validator, &statement,
                              ballot &&
                                  chain_vote_missing(ballot, halt->voters.voters[who].account));
}

/* --- sums of voting power --- */

/* Returns whether a validator's gossip record is of the current attempt or a later one, and reports
 * the phase `word` or a later one. */
static bool has_reached_stage(const struct halt *halt, const struct roll_record *record,
                              enum roll_word word)
{
    return record->attempt >= halt->core.memory.attempt && record->word >= word;
}

/* Adds a validator's `power` to each sum in `count` that its record has reached in the current
 * attempt: halted, has the same genesis as this node, launched, and has seen a block
 * (`enrolled`). */
static void add_attempt_power(const struct halt *halt, const struct roll_record *record,
                              int64_t power, struct report_power *count)
{
    const uint8_t *genesis = halt->core.memory.genesis;
    bool same = roll_hash_set(genesis) && memcmp(record->genesis, genesis, HASH_SIZE) == 0;
    count->halted += has_reached_stage(halt, record, ROLL_HALTED) ? power : 0;
    count->genesis += same && has_reached_stage(halt, record, ROLL_WAITING) ? power : 0;
    count->launched += has_reached_stage(halt, record, ROLL_LAUNCHED) ? power : 0;
    count->enrolled +=
        record->seen.n > 0 && has_reached_stage(halt, record, ROLL_ENROLLED) ? power : 0;
}

struct report_power halt_sum_power(const struct halt *halt)
{
    /* A validator counts as ready if it could continue now, or has continued. An agent that
     * cannot report its confirmation is taken at its word. */
    const struct roll *roll = &halt->voters.roll;
    struct report_power count = {.total = 0};
    for (uint32_t i = 0; i < roll->count; i++) {
        const struct roll_record record = get_voter_record(halt, i);
        int64_t power = halt->voters.voices[i].power;
        enum outlook_part part =
            is_before_halt(halt) ? halt_classify_voter(halt, i) : OUTLOOK_READY;
        if (part == OUTLOOK_LEAVING)
            continue;
        count.total += power;
        count.heard += record.word != ROLL_SILENT ? power : 0;
        count.prepared += record.word >= ROLL_READY ? power : 0;
        if (record.word >= ROLL_READY && part == OUTLOOK_READY)
            count.ready += power;
        add_attempt_power(halt, &record, power, &count);
    }
    count.needed = 2 * count.total / 3 + 1;
    return count;
}

/* Returns the bits of `missing` with which this agent says that it cannot return, and why. */
static unsigned explain_own_return(const struct halt *halt)
{
    const struct rehearsal rehearsal = rehearse_get_results(halt);
    if (halt->remote)
        return STATEMENT_NO_RETURN;
    if (rehearsal_get_fallback(&rehearsal)->state == REHEARSAL_FAILED)
        return STATEMENT_NO_RETURN | STATEMENT_RETURN_FAILED;
    return loss_awaits_consent(halt->agent) ? STATEMENT_NO_RETURN : 0;
}

/* The voting power of the hosts that can return, and of those that have said that they cannot. */
struct return_power {
    int64_t able, remote_signers, failed_rehearsals, unaccepted_losses;
};

/* Sums that power. Once enough hosts are ready for the upgrade to begin, the others no longer
 * count. */
static struct return_power sum_return_power(const struct halt *halt,
                                            const struct report_power *count)
{
    bool can_begin = count->prepared >= count->needed;
    enum roll_word least = can_begin ? ROLL_READY : ROLL_SILENT;
    struct return_power sums = {.able = can_begin ? count->prepared : count->heard};
    for (uint32_t i = 0; i < halt->voters.roll.count; i++) {
        struct statement statement;
        unsigned missing = 0;
        if (i == halt->voters.self)
            missing = explain_own_return(halt);
        else if (read_voter_statement(halt, i, &statement))
            missing = statement.missing;
        if (get_voter_record(halt, i).word < least || !(missing & STATEMENT_NO_RETURN))
            continue;
        sums.able -= halt->voters.voices[i].power;
        if (missing & STATEMENT_RETURN_FAILED)
            sums.failed_rehearsals += halt->voters.voices[i].power;
        else if (readiness_read_note(halt->agent, halt->voters.voters[i].validator).marks &
                 HOST_GUARDS_FUNDS)
            sums.unaccepted_losses += halt->voters.voices[i].power;
        else
            sums.remote_signers += halt->voters.voices[i].power;
    }
    return sums;
}

/* --- the validators that are waited for --- */

/* Returns the moniker and consensus address of validator `who` as a JSON object. */
static json_t *build_voter_json(const struct halt *halt, uint32_t who)
{
    const struct halt_voters *voices = &halt->voters;
    const struct query_record *record =
        chain_record_of(chain_facts(halt->agent->chain), voices->voters[who].account);
    return json_pack("{s:o, s:o}", "moniker", json_text(record ? record->moniker : ""), "address",
                     json_hex(voices->voters[who].validator, ADDRESS_SIZE));
}

/* Returns whether the upgrade waits for validator `who`. Before the halt, it does for any that is
 * not ready. After it, for any other validator that does not report what `wait` requires or, if
 * `wait` is NULL, has not halted or launched its node yet. */
static bool is_voter_awaited(const struct halt *halt, uint32_t who, const struct ladder_wait *wait)
{
    const struct roll_record record = get_voter_record(halt, who);
    if (is_before_halt(halt))
        return outlook_get_share(halt_classify_voter(halt, who)) > OUTLOOK_SHARE_READY;
    if (halt_is_planned(halt))
        return record.word < ROLL_READY;
    if (who == halt->voters.self)
        return false;
    if (wait)
        return !roll_says(&halt->voters.roll, who, &wait->question);
    return !has_reached_stage(
        halt, &record, halt->core.memory.state < LADDER_LAUNCHED ? ROLL_HALTED : ROLL_LAUNCHED);
}

/* Returns whether the state machine waits for blocks of the attempt that do not come. */
static bool is_waiting_for_blocks(const struct ladder_wait *w)
{
    return w->question.ask == ROLL_STOPPED || w->question.ask == ROLL_SEEN;
}

/* Returns whether the attempt makes no blocks, and can no longer be abandoned. */
static bool is_wait_past_return(const struct ladder_wait *w)
{
    return w->say.line == LINE_WAIT_BLOCKS || w->say.line == LINE_WAIT_PATCH;
}

/* Finds what the state machine waits for now. Returns false if it waits for nothing. */
static bool find_wait(const struct halt *halt, struct ladder_wait *wait)
{
    struct ladder core = halt->core;
    core.now = agent_clock(halt->agent); /* its latest event may be long ago */
    bool waits = ladder_wait(&core, &halt->voters.roll, halt->voters.self, wait);
    const uint8_t *hash = waits ? wait->question.hash : NULL; /* which it borrows */
    if (hash)
        wait->question.hash =
            hash == core.memory.genesis ? halt->core.memory.genesis : halt->core.memory.last_hash;
    return waits;
}

/* Returns a JSON array of the validators that the upgrade waits for, each with whether it has an
 * agent. */
static json_t *list_awaited_voters(const struct halt *halt)
{
    const struct halt_voters *voices = &halt->voters;
    const struct report_power count = halt_sum_power(halt);
    struct ladder_wait wait;
    json_t *list = json_array();
    bool waits = find_wait(halt, &wait);
    bool few = waits && is_waiting_for_blocks(&wait) && count.launched < count.needed;
    bool over = !waits && halt->core.memory.state >= LADDER_ENROLLED;
    for (uint32_t i = 0; !over && i < voices->roll.count && json_array_size(list) < LISTED_MAX;
         i++) {
        if (!is_voter_awaited(halt, i, waits && !few ? &wait : NULL))
            continue;
        json_t *who = build_voter_json(halt, i);
        (void)json_object_set_new(who, "agent",
                                  json_boolean(get_voter_record(halt, i).word != ROLL_SILENT));
        (void)json_array_append_new(list, who);
    }
    return list;
}

/* --- the validators' binaries: different builds can diverge long after a good start --- */

/* Copies the digest of the binary that the voter reports for this plan. Returns false if it
 * reports none. */
static bool get_voter_binary_digest(const struct halt *halt, uint32_t who,
                                    uint8_t digest[STATEMENT_PROGRAM_SIZE])
{
    static const uint8_t none[STATEMENT_PROGRAM_SIZE];
    struct statement statement;
    const uint8_t *own = ready_get_digest(halt->program->ready);
    if (who == halt->voters.self) {
        memcpy(digest, own ? own : none, STATEMENT_PROGRAM_SIZE);
        return own;
    }
    if (!read_voter_statement(halt, who, &statement))
        return false;
    memcpy(digest, statement.program, STATEMENT_PROGRAM_SIZE);
    return memcmp(digest, none, sizeof none) != 0;
}

/* Groups the voters by their binary, and returns the groups as JSON. */
static json_t *list_voter_binaries(const struct halt *halt)
{
    const struct halt_voters *voices = &halt->voters;
    struct binary_groups groups = {0};
    uint8_t digest[STATEMENT_PROGRAM_SIZE];
    for (uint32_t i = 0; i < voices->roll.count; i++)
        if (get_voter_binary_digest(halt, i, digest))
            binary_groups_add(&groups, digest, voices->voices[i].power, build_voter_json(halt, i));
    return binary_groups_finish(&groups, ready_get_digest(halt->program->ready));
}

/* Returns the voters whose release differs from this host's, as an object with a list for each
 * release. A host that runs an image has no digest, so only this shows that it differs. */
static json_t *list_other_releases(const struct halt *halt)
{
    const struct host_note own = readiness_read_note(halt->agent, halt->agent->self.validator);
    json_t *releases = json_object();
    for (uint32_t i = 0; i < halt->voters.roll.count; i++) {
        const struct host_note note =
            readiness_read_note(halt->agent, halt->voters.voters[i].validator);
        if (!*note.release || strcmp(note.release, own.release) == 0)
            continue;
        if (!json_object_get(releases, note.release))
            json_set(releases, note.release, json_array());
        (void)json_array_append_new(json_object_get(releases, note.release),
                                    build_voter_json(halt, i));
    }
    if (!*own.release && json_object_size(releases) == 1)
        (void)json_object_clear(releases); /* it can be this host's too */
    return releases;
}

/* --- this agent's record, and its status --- */

/* Returns whether an unfinished upgrade was read from the journal, and its state machine has not
 * started yet, because the agent is still looking for the chain's latest block. */
static bool is_restored_but_not_started(const struct halt *halt)
{
    enum ladder_state state = halt->kept.memory.state;
    return halt->on && !halt->begun && state != LADDER_NONE && state != LADDER_PROVEN;
}

/* Returns what the home or the new binary lacks, with the remedy, or "". */
static const char *describe_missing_files(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    enum ready_state program = ready_get_state(halt->program->ready);
    bool absent = program == READY_ABSENT || program == READY_UNFIT;
    bool is_launch_barred = (m->state == LADDER_LAUNCHED || m->state == LADDER_ENROLLED) &&
                            (program == READY_ABSENT || halt->kept.placed == 0);
    bool is_needed = absent && m->attempt == 0 && (m->state < LADDER_AGREEING || is_launch_barred);
    if (!halt_is_planned(halt))
        return is_needed ? ready_get_text(halt->program->ready) : "";
    if (*halt_describe_hindrance(halt))
        return halt_describe_hindrance(halt);
    return program != READY_OK ? ready_get_text(halt->program->ready) : "";
}

/* Returns what keeps this host from being ready, with the remedy, or "". */
static struct rehearsal_text describe_missing_needs(const struct halt *halt)
{
    const struct rehearsal rehearsal = rehearse_get_results(halt);
    struct rehearsal_text needs;
    text_fit(needs.text, sizeof needs.text, "%s", describe_missing_files(halt));
    return !*needs.text && is_before_halt(halt) ? rehearsal_describe_blocker(&rehearsal) : needs;
}

bool halt_is_ready(const struct halt *halt)
{
    return halt_is_planned(halt) && !*describe_missing_needs(halt).text;
}

/* Builds what this agent's gossip record says about the upgrade. Before the halt that includes what
 * is missing. The new version's genesis is agreed on as a whole, since that shows a wrong binary.
 * Its digest without the version is told only after a fix, for hosts that come with that fix. */
static struct statement build_own_statement(const struct halt *halt)
{
    const struct next_binary *program = halt->program;
    struct statement statement = statement_of(&halt->core);
    enum ready_state state = ready_get_state(halt->program->ready);
    const uint8_t *digest = ready_get_digest(halt->program->ready);
    unsigned missing = state == READY_UNFIT ? STATEMENT_UNFIT : STATEMENT_NO_PROGRAM;
    if (state == READY_OK || state == READY_UNTRIED)
        missing = 0;
    if (halt->is_host_unfit)
        missing |= STATEMENT_UNFIT;
    missing |= (*program->source.checksum ? 0U : STATEMENT_UNVERIFIED) |
               (program->undecided ? STATEMENT_UNDECIDED : 0U);
    statement.words.word = get_own_record(halt).word;
    if (statement.words.word == ROLL_PREPARING || statement.words.word == ROLL_READY)
        statement.missing = (uint8_t)(missing | explain_own_return(halt) | get_own_intent(halt));
    if (digest && halt->core.memory.attempt == 0)
        memcpy(statement.program, digest, sizeof statement.program);
    bool takes_any_version = halt_get_attempt(halt).form == FORM_RETURNED || *halt->fix;
    if (takes_any_version &&
        memcmp(statement.words.genesis, halt->built.words.genesis, HASH_SIZE) == 0)
        memcpy(statement.state, halt->built.state, HASH_SIZE);
    return statement;
}

/* Returns whether the new version is installed and on trial, and the old one's settings are not
 * saved. */
static bool lacks_saved_settings(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    return (m->state == LADDER_LAUNCHED || m->state == LADDER_ENROLLED) && m->attempt == 0 &&
           halt->kept.placed == 1 && halt->agent->runtime &&
           !runtime_has_saved_settings(halt->agent->runtime);
}

struct halt_summary halt_summarize(const struct agent *agent)
{
    const struct halt *halt = agent->upgrade ? &agent->upgrade->halt : NULL;
    struct ladder_wait wait;
    if (!halt || !halt->begun)
        return (struct halt_summary){.name = "", .self = VALIDATOR_NONE};
    bool waits = find_wait(halt, &wait);
    struct halt_summary summary = {
        .wait = waits ? wait.say : (struct ladder_say){.line = LINE_NONE},
        .ladder = &halt->core,
        .name = halt->kept.name,
        .attempt = halt_get_attempt(halt),
        .is_past_return = waits && is_wait_past_return(&wait),
        .lacks_settings = lacks_saved_settings(halt),
        .roll = &halt->voters.roll,
        .voters = halt->voters.voters,
        .self = halt->voters.self,
        .statement = build_own_statement(halt),
    };
    halt_describe_failure(halt, summary.failure);
    return summary;
}

/* Returns a phrase for the operator about this state of an upgrade with a halt. */
static const char *describe_ladder_state(enum ladder_state state)
{
    static const char *const words[LADDER_STATE_COUNT] = {
        [LADDER_NONE] = "",
        [LADDER_PREPARING] = "the node is not ready for it",
        [LADDER_READY] = "the node is ready for it",
        [LADDER_HALTED] = "the chain has halted; the agents compare its last block",
        [LADDER_STOPPING] = "the node is being stopped",
        [LADDER_BUILDING] = "data and genesis are being made",
        [LADDER_AGREEING] = "the genesis is made, and compared with those of the others",
        [LADDER_BARRED] = "the node waits until the others are past the block that it signed last",
        [LADDER_LAUNCHED] = "the node is starting, and has no block yet",
        [LADDER_ENROLLED] = "the chain has made its first blocks",
        [LADDER_FAILED] = "this attempt is abandoned; waiting for the others",
        [LADDER_PROVEN] = "it is over"};
    return words[state];
}

/* Writes a warning if the agents could not return from a failed upgrade, or only just; otherwise
 * "". */
static void describe_return(const struct halt *halt, const struct report_power *count, char *text,
                            size_t size)
{
    const struct rehearsal rehearsal = rehearse_get_results(halt);
    const struct return_power bound = sum_return_power(halt, count);
    int64_t able = bound.able;
    const struct ladder_say few = {LINE_WAIT_AGENTS, {0, count->needed - able, count->total}};
    *text = '\0';
    if (bound.failed_rehearsals > 0 && able < count->needed)
        snprintf(text, size,
                 "if the upgrade fails, the agents cannot bring the network back: the return has "
                 "failed its rehearsal on %" PRId64 " of the hosts",
                 bound.failed_rehearsals);
    else if (bound.unaccepted_losses > 0 && able < count->needed)
        snprintf(text, size,
                 "if the upgrade fails, the agents cannot bring the network back: that can lose "
                 "funds, which %" PRId64 " of the validators have not accepted",
                 bound.unaccepted_losses);
    else if (bound.remote_signers > 0 && able < count->needed)
        snprintf(text, size,
                 "if the upgrade fails, the agents cannot bring the network back: a remote signer "
                 "makes %" PRId64 " of the validators return by hand",
                 bound.remote_signers);
    else if (able < count->needed && !agent_is_follower(halt->agent))
        ladder_sentence(&few, text, size);
    else if (able == count->needed && count->total > 1)
        snprintf(text, size,
                 "if the upgrade fails, the agents can bring the network back, but only if all of "
                 "them are running%s",
                 *rehearsal_qualify_fallback(&rehearsal).text
                     ? ", and the return has not passed a rehearsal here"
                     : "");
}

const char *halt_describe_step(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    if (m->state < LADDER_HALTED)
        return "the chain has halted";
    if (m->state == LADDER_LAUNCHED && halt->agent->vitals.run.answers)
        return "its node runs, and has no block yet";
    if (m->state == LADDER_LAUNCHED && m->ends > 0)
        return "its node has exited without a block, and is started again";
    return describe_ladder_state(m->state);
}

/* Describes an attempt whose chain this node follows. Before that, the diagnosis speaks. */
static void describe_attempt(const struct halt *halt, char *text, size_t size)
{
    const struct ladder_memory *m = &halt->core.memory;
    char more[FAULT_MAX] = "";
    if (m->state == LADDER_ENROLLED)
        snprintf(more, sizeof more,
                 ", and nothing is final before block %" PRIu64 ": a rollback loses it",
                 halt_get_attempt(halt).first.n + halt->policy.trial);
    else
        linger_describe(halt, more, sizeof more);
    snprintf(text, size, "upgrade %s%s: %s%s", name_shorten(halt->kept.name).text,
             m->attempt > 0 ? ", back on the old version" : "", describe_ladder_state(m->state),
             more);
}

void halt_describe(const struct halt *halt, char *text, size_t size)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct report_power count = halt_sum_power(halt);
    char when[TURNS_TIME_MAX], network[160] = "", waiting[300] = "";
    const struct rehearsal_text needs = describe_missing_needs(halt);
    const char *why = *needs.text ? needs.text : ready_get_text(halt->program->ready);
    bool is_ready = get_own_record(halt).word == ROLL_READY && !halt->is_host_unfit &&
                    rehearse_find_blocker(halt) == REHEARSAL_PART_COUNT;
    if (halt_has_network_left(halt->agent)) {
        snprintf(text, size, "upgrade %s was due at %s: the network has forked without this node",
                 name_shorten(halt->kept.name).text, turns_time(m->plan.time, when));
        return;
    }
    if (halt_is_planned(halt))
        describe_return(halt, &count, waiting, sizeof waiting);
    if (halt->voters.roll.count > 1 && !agent_is_follower(halt->agent))
        snprintf(network, sizeof network,
                 "; %" PRId64 " of %" PRId64 " validators are ready, and %" PRId64 " are needed",
                 count.ready, count.total, count.needed);
    if (halt_is_planned(halt))
        snprintf(
            text, size, "upgrade %s %s at %s: %s%s%s%s%s%s%s", name_shorten(halt->kept.name).text,
            m->plan.time.ms + LATE_MS < agent_now().ms ? "was due" : "comes",
            turns_time(m->plan.time, when),
            describe_ladder_state(is_ready ? LADDER_READY : LADDER_PREPARING), *why ? ": " : "",
            why, network, halt->asks ? "; it needs your confirmation: `stagger upgrade go`" : "",
            *waiting ? "; " : "", waiting);
    else
        describe_attempt(halt, text, size);
}

/* --- the report --- */

static void fill_state(const struct ladder_memory *m, struct upgrade_report *report)
{
    report->height = m->last.n;
    report->has_halted = m->state >= LADDER_HALTED;
    report->ladder.state = m->state;
    turns_time(m->plan.time, report->time);
}

/* Describes an upgrade that is so far known only from the journal. */
static void fill_from_journal(const struct halt *halt, struct upgrade_report *report)
{
    char text[UPGRADE_TEXT_MAX];
    fill_state(&halt->kept.memory, report);
    snprintf(text, sizeof text,
             "upgrade %s of %s: this agent has just started, and is asking where the chain is",
             name_shorten(halt->kept.name).text, report->time);
    report_begin(report, REPORT_JOURNAL, halt->kept.name, READY_NOTHING, text);
}

/* Fills in the present attempt: its heights, genesis, voting power, and who is missing. */
static void fill_attempt(const struct halt *halt, struct report_ladder *ladder)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct ladder_rung attempt = halt_get_attempt(halt);
    ladder->attempt = m->attempt;
    ladder->first = m->begun ? attempt.first.n : 0;
    ladder->proof = m->begun ? attempt.first.n + halt->policy.trial : 0;
    ladder->seen = m->seen.n;
    ladder->makes_blocks = m->state == LADDER_ENROLLED && halt->agent->vitals.run.answers &&
                           !vitals_is_node_stalled(&halt->agent->vitals);
    ladder->power = halt_sum_power(halt);
    const struct return_power bound = sum_return_power(halt, &ladder->power);
    ladder->power.returning = bound.able;
    ladder->power.remote_signers = bound.remote_signers;
    ladder->power.failed_returns = bound.failed_rehearsals;
    ladder->power.unaccepted_losses = bound.unaccepted_losses;
    ladder->awaits_consent = loss_awaits_consent(halt->agent);
    ladder->missing = list_awaited_voters(halt);
    if (m->state >= LADDER_AGREEING && m->state != LADDER_PROVEN && attempt.form != FORM_DATA) {
        hex_encode_upper(m->genesis, HASH_SIZE, ladder->genesis);
        hex_encode_upper(roll_hash_set(halt->fixed) ? halt->fixed : m->genesis, HASH_SIZE,
                         ladder->genesis_file);
    }
    (void)!reopen_describe_mempool(halt, ladder->transactions, sizeof ladder->transactions);
}

/* Fills in the preparation: the binary's digest, the rehearsal and the rollback checksum. */
static void fill_preparation(const struct halt *halt, struct report_ladder *ladder)
{
    const struct query_plan *plan =
        halt_is_planned(halt) ? plan_find_scheduled(halt->agent, METHOD_HALT) : NULL;
    const uint8_t *digest = ready_get_digest(halt->program->ready);
    const struct rehearsal rehearsal = rehearse_get_results(halt);
    ladder->has_remote_signer = halt->remote;
    if (digest)
        hex_encode_upper(digest, HASH_SIZE, ladder->sha256);
    ladder->has_checksum = *halt->program->source.checksum != '\0';
    if (halt->rehearsal.errand)
        ladder->rehearsal_summary = (struct rehearsal_text){"under way"};
    else if (halt->rehearsal.began_ms != 0 && !rehearsal_is_running(&rehearsal))
        ladder->rehearsal_summary = rehearsal_summarize(&rehearsal);
    ladder->has_rehearsal = is_before_halt(halt);
    if (ladder->has_rehearsal)
        ladder->rehearsal = rehearsal;
    ladder->has_checksums = plan != NULL;
    if (plan)
        ladder->checksums =
            rollback_compare_checksums(plan->rollback_checksum, halt->announced.text);
}

/* Fills in when, by the wall clock, this agent will report that no blocks come. */
static void fill_deadline(const struct halt *halt, struct report_ladder *ladder)
{
    const struct instant until = ladder_patience(&halt->core);
    if (until.ms == INSTANT_NEVER.ms || halt->core.memory.state <= LADDER_BUILDING ||
        ladder->makes_blocks)
        return;
    ladder->waits_ms = instant_since(until, agent_clock(halt->agent));
    turns_time(instant_after(agent_now(), ladder->waits_ms), ladder->waits_until);
}

bool halt_fill_report(const struct halt *halt, struct upgrade_report *report)
{
    const struct ladder_memory *m = &halt->core.memory;
    char text[UPGRADE_TEXT_MAX];
    if (is_restored_but_not_started(halt)) {
        fill_from_journal(halt, report);
        return true;
    }
    if (!halt_is_active(halt) || *halt->agent->node.missed)
        return false;
    halt_describe(halt, text, sizeof text);
    report_begin(report, REPORT_LADDER, halt->kept.name, ready_get_state(halt->program->ready),
                 text);
    fill_state(m, report);
    report_set_needs(report, describe_missing_needs(halt).text);
    report->asks = halt->asks && m->state <= LADDER_READY;
    report->has_countdown = true;
    report->left_ms = m->plan.time.ms - agent_now().ms;
    report->binaries = list_voter_binaries(halt);
    report->other_releases = report->has_halted ? list_other_releases(halt) : NULL;
    memcpy(report->own_services, halt->program->services, sizeof report->own_services);
    fill_attempt(halt, &report->ladder);
    fill_preparation(halt, &report->ladder);
    fill_deadline(halt, &report->ladder);
    return true;
}
