/* Gathers the facts for the diagnosis of a halt (situation.h). */
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/phrase.h"
#include "node/base/recent.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/vitals/witness.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/hindrance.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/readiness.h"
#include "node/upgrade/releases.h"

#define EXITS_MIN 2          /* one exit can be a kill */
#define BEGINS_MS 60000      /* in which an agent begins after a halt, and a node after its start */
#define STEP_PAUSE_MS 300000 /* a step or a start can show no progress for so long */
#define CONNECTS_MS 20000    /* in which a node finds its peers, and casts its first vote */
#define STILL_BLOCKS 5
#define FOLLOWS_MS 10000   /* in which a node that answers shows the block that others have */
#define READ_LATE_MS 10000 /* after an exit, the agent can still read lines of that run */

#define SET_TEXT(field, source) text_fit(field, sizeof(field), "%s", source)

/* Returns how long ago `at_ms` was by agent_clock(), or 0 if it is not set. */
static int64_t measure_age_ms(const struct agent *agent, int64_t at_ms)
{
    int64_t age_ms = agent_clock(agent).ms - at_ms;
    return at_ms != 0 && age_ms > 0 ? age_ms : 0;
}

/* A new agent reports before it has a driver. */
static bool is_node_up(const struct agent *agent)
{
    return agent->vitals.process.state == VITALS_PROCESS_UP;
}

/* Returns after how long without a block a chain counts as standing. */
static int64_t choose_still_ms(const struct agent *agent)
{
    int64_t blocks_ms = agent_may_idle(agent) ? 0 : STILL_BLOCKS * agent_pace_ms(agent);
    return blocks_ms > HALTED_MS ? blocks_ms : HALTED_MS;
}

/* --- the node, in any kind of upgrade --- */

/* Notes that others have this block, which is from after the halt and which this node lacks. On a
 * chain that idles, that is all there is to see. The agent can read the first block a moment before
 * its node's status shows it. */
static void add_others_height(const struct agent *agent, uint64_t height,
                              struct situation_facts *facts)
{
    const struct situation_watch *watch = &agent->upgrade->situation;
    int64_t age_ms = height > watch->others_height ? 0 : measure_age_ms(agent, watch->rose_ms);
    facts->others_height = height;
    if (agent->vitals.run.answers && height == vitals_get_height(&agent->vitals) + 1 &&
        age_ms < FOLLOWS_MS)
        return;
    if (agent_may_idle(agent) || age_ms < choose_still_ms(agent))
        facts->of.course = COURSE_CONTINUES;
}

static enum halt_muteness find_muteness(const struct agent *agent)
{
    const json_t *call = rollcall_get(agent->rollcall);
    bool has_own_vote = in_bool(call, "own_vote");
    if (vitals_is_signer_away(&agent->vitals))
        return MUTE_SIGNER;
    if (vitals_measure_alone_ms(&agent->vitals) > 0)
        return !has_own_vote && in_number(call, "back") > 0 ? MUTE_CUT_OFF : MUTE_ALONE;
    bool is_ahead = !has_own_vote && situation_is_signing_state_ahead(agent);
    return is_ahead || situation_has_lost_own_vote(agent) ? MUTE_SIGNING_STATE : MUTE_NOT;
}

static enum halt_activity find_activity_of_node(const struct agent *agent, bool continues)
{
    if (agent->vitals.run.answers) {
        bool joins = continues && is_recent(agent->vitals.run.height_ms, HALTED_MS);
        bool connects = is_recent(agent->vitals.run.began_ms, CONNECTS_MS) &&
                        !in_bool(rollcall_get(agent->rollcall), "own_vote");
        if (joins || connects || vitals_is_node_rising(&agent->vitals))
            return ACTIVITY_WORKS;
        return vitals_is_node_executing(&agent->vitals) ? ACTIVITY_UNSEEN : ACTIVITY_READY;
    }
    if (guard_is_node_loading(agent) || vitals_is_starting(&agent->vitals) ||
        is_recent(agent->vitals.exits.times_ms[0], BEGINS_MS)) /* its next start follows */
        return ACTIVITY_WORKS;
    return guard_might_migrate_unseen(agent) ? ACTIVITY_UNSEEN : ACTIVITY_NONE;
}

static enum halt_activity find_activity_of_step(const struct agent *agent)
{
    return measure_age_ms(agent, agent->upgrade->situation.worked_ms) < STEP_PAUSE_MS
               ? ACTIVITY_WORKS
               : ACTIVITY_UNSEEN;
}

/* Returns what this host does between the halt and its first step. */
static enum halt_activity find_activity_before_steps(const struct agent *agent,
                                                     const struct upgrade_report *report)
{
    if (report_awaits_binary(report) || agent->node.step != STEP_NONE)
        return find_activity_of_step(agent);
    return measure_age_ms(agent, agent->upgrade->situation.worked_ms) < BEGINS_MS ? ACTIVITY_WORKS
                                                                                  : ACTIVITY_NONE;
}

/* Returns whether the node's peers might hide a chain that continues, as sentries with the old
 * version do. KIRA's agents report the blocks. */
static bool might_peers_hide_chain(const struct agent *agent)
{
    return !agent->upgrade->timed && !vitals_is_halt_proven(&agent->vitals);
}

/* A node without peers misses all votes, so its count says nothing about who is back. A lack that
 * it has found earlier still stands: peers also vanish because they are among the missing. */
static void add_votes(const struct agent *agent, struct situation_facts *facts)
{
    const json_t *call = rollcall_get(agent->rollcall);
    if (!agent->vitals.run.answers || !rollcall_is_counted(call))
        return;
    if (vitals_measure_alone_ms(&agent->vitals) > 0) {
        if (agent->upgrade->situation.known == SITUATION_TOO_FEW)
            facts->of.votes = VOTES_LACK_OTHERS;
        return;
    }
    bool lacks_own = json_is_false(json_object_get(call, "own_vote"));
    int64_t voters = in_number(call, "members") - in_number(call, "missing_count");
    facts->is_counted = true;
    facts->back = in_number(call, "back");
    if (in_number(call, "lacking") == 0)
        return;
    facts->sees_no_others = voters == (in_bool(call, "own_vote") ? 1 : 0);
    if (lacks_own && agent_may_idle(agent))
        facts->of.votes = VOTES_LACK_OWN_IDLE;
    else if (facts->sees_no_others)
        facts->of.votes = might_peers_hide_chain(agent) ? VOTES_NOT_LACKING : VOTES_LACK_OTHERS;
    else
        facts->of.votes = lacks_own ? VOTES_LACK_OWN : VOTES_LACKING;
}

/* Returns whether the node takes no block for a reason of its own. Its peers have upgraded if they
 * have given it a block since the halt, or continue. The first block can be a migration. */
static bool is_node_frozen(const struct agent *agent, enum halt_activity activity)
{
    bool has_followed = agent->instance.suspended ? agent->upgrade->halt.core.memory.seen.n > 0
                                                  : vitals_get_height(&agent->vitals) >
                                                        at_height_find_last_old_block(agent);
    bool do_peers_continue =
        vitals_is_report_rising(&agent->vitals, VITALS_PEERS) &&
        agent->vitals.course.reports[VITALS_PEERS].height > vitals_get_height(&agent->vitals) + 1;
    int64_t usual_ms = settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    if (!agent->vitals.run.answers)
        return activity == ACTIVITY_NONE && is_node_up(agent) &&
               vitals_measure_opening_ms(&agent->vitals) >= usual_ms;
    return has_followed || (activity == ACTIVITY_READY && do_peers_continue);
}

/* Why a node exits or hangs, as the agent or the driver says it. */
struct node_trouble {
    const char *sentence; /* NULL: it does neither */
    bool is_exit;
};

static void add_logged_line(const struct failure_line *line, struct situation_facts *facts)
{
    facts->words = (struct node_words){.cause = line->cause};
    if (line->is_measured)
        SET_TEXT(facts->cause, line->text);
    else
        SET_TEXT(facts->words.quote, line->text);
}

/* Adds a defect with the node's own words: those of its exit, or else the failure in its log. A
 * node that answers has outlived its exits, and a known cause is better than an unknown one. */
static void add_defect(const struct agent *agent, struct node_trouble trouble,
                       const struct failure_line *logged, struct situation_facts *facts)
{
    const struct node_words *last = last_words_get(agent);
    bool has_words = trouble.is_exit && (*last->quote || last->cause != ERROR_UNKNOWN);
    bool is_log_better = !has_words || agent->vitals.run.answers ||
                         (last->cause == ERROR_UNKNOWN && logged->cause != ERROR_UNKNOWN);
    SET_TEXT(facts->cause, trouble.sentence ? trouble.sentence : "");
    if (logged->kind != FAILURE_NONE && is_log_better)
        add_logged_line(logged, facts);
    else if (has_words)
        facts->words = *last;
    facts->of.defect = situation_classify_failure(facts->words.cause);
}

/* Returns whether the failure in the log is over, given that the node votes. Its consensus can fail
 * after a vote, and its RPC then keeps showing that vote. A wrong hash stays with the data. */
static bool is_logged_failure_past(const struct agent *agent)
{
    enum failure_kind kind = vitals_get_failure_kind(&agent->vitals);
    int64_t failed_ms = vitals_get_failure(&agent->vitals)->found_ms,
            exit_ms = agent->vitals.exits.times_ms[0];
    bool has_restarted = (failed_ms != 0 && agent->vitals.run.height_ms > failed_ms) ||
                         (exit_ms != 0 && exit_ms + READ_LATE_MS > failed_ms);
    if (kind == FAILURE_CONSENSUS) /* one that an earlier agent has found has no time */
        return has_restarted || failed_ms == 0;
    return kind == FAILURE_DISK_FULL ? has_restarted : kind != FAILURE_WRONG_HASH;
}

/* Adds the facts about a node that was started for the upgrade. While the chain is halted, a wrong hash can be the proposer's. A node
 * that votes has not failed, whatever its earlier runs did. */
static void add_started_node(const struct agent *agent, struct node_trouble trouble,
                             struct situation_facts *facts)
{
    const struct guard_cause *cause = &agent->guard.cause;
    const struct failure_line *failure = &vitals_get_failure(&agent->vitals)->line;
    bool votes = agent->vitals.run.answers && in_bool(rollcall_get(agent->rollcall), "own_vote");
    bool has_failed = failure->kind != FAILURE_NONE && !(votes && is_logged_failure_past(agent));
    const struct failure_line *logged = has_failed ? failure : &cause->rejection;
    bool continues = facts->of.course == COURSE_CONTINUES;
    bool rejects = logged->kind == FAILURE_WRONG_HASH && agent->vitals.run.answers && !continues;
    facts->is_started = true;
    facts->of.activity = find_activity_of_node(agent, continues);
    facts->of.muteness = find_muteness(agent);
    facts->of.is_frozen = is_node_frozen(agent, facts->of.activity);
    add_votes(agent, facts);
    if (logged->kind == FAILURE_DISK_FULL) {
        facts->of.need = NEEDS_ROOM;
        add_logged_line(logged, facts);
    } else if (rejects && !is_recent(agent->vitals.run.height_ms, HALTED_MS)) {
        facts->of.dispute = DISPUTE_HASH;
        add_logged_line(logged, facts);
    } else if (facts->of.muteness == MUTE_SIGNER || agent->node.halted) {
        return;
    } else if (trouble.sentence && !votes) {
        add_defect(agent, trouble, failure, facts);
    } else if (!rejects && agent->vitals.run.answers &&
               (has_failed || (logged->kind == FAILURE_WRONG_HASH && !votes))) {
        add_defect(agent, (struct node_trouble){.sentence = NULL}, logged, facts);
    }
}

static void add_need(enum halt_need need, const char *cause, struct situation_facts *facts)
{
    facts->of.need = need;
    SET_TEXT(facts->cause, cause);
}

/* --- an upgrade at a height --- */

/* Returns whether the version is installed, and its node has not got going with it. That can be so
 * after the chain's own halt is over. */
static bool is_node_held_at_height(const struct agent *agent)
{
    if (!at_height_is_on_trial(agent) || agent->node.halted ||
        vitals_is_node_rising(&agent->vitals))
        return false;
    return vitals_get_height(&agent->vitals) <= at_height_find_last_old_block(agent) ||
           vitals_is_node_stuck(&agent->vitals) || agent_silent_ms(agent, HALTED_MS) > 0;
}

/* Returns why the version exits or hangs. The pause between its starts can be long, so one
 * that keeps exiting has to stay up for a while before its work is believed. The failure of an
 * earlier try is kept until the start has ended, and says nothing about a new start. */
static struct node_trouble explain_failure_at_height(const struct agent *agent)
{
    const char *failure = agent->upgrade->at_height.failure.text;
    const char *last_exit = agent->guard.cause.last_exit;
    bool is_tried_again =
        (at_height_is_switching(agent) && agent->node.step == STEP_START) ||
        (is_node_up(agent) && !agent->vitals.run.answers &&
         is_recent(agent->vitals.exits.times_ms[0], STEP_PAUSE_MS) && /* a hang shows only later */
         (guard_is_node_loading(agent) || vitals_is_starting(&agent->vitals)));
    if (*failure && !(is_tried_again && agent->vitals.exits.without_block == 0))
        return (struct node_trouble){failure, agent->upgrade->at_height.is_failure_exit};
    bool is_in_doubt = vitals_is_crashing(&agent->vitals) && !agent->vitals.run.answers &&
                       is_recent(agent->vitals.run.began_ms, BEGINS_MS);
    bool lacks_signer = last_words_get(agent)->cause == ERROR_SIGNER_AWAY;
    return (struct node_trouble){is_in_doubt && *last_exit && !lacks_signer ? last_exit : NULL,
                                 true};
}

/* A node that finds no peer at the height starts no consensus, and so shows no votes at all. */
static bool is_first_back(const struct agent *agent, const struct situation_facts *facts)
{
    const struct vitals *vitals = &agent->vitals;
    bool is_at_height = vitals->run.answers && facts->others_height == 0 &&
                        vitals_get_height(vitals) <= at_height_find_last_old_block(agent);
    bool can_vote = facts->of.muteness == MUTE_NOT || facts->of.muteness == MUTE_ALONE;
    return is_at_height && can_vote && (!facts->is_counted || facts->sees_no_others);
}

static void add_host_at_height(const struct agent *agent, const struct upgrade_report *report,
                               struct situation_facts *facts)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const char *readiness, *failure = at_height->failure.text;
    enum ready_state state = at_height_get_readiness(agent, &readiness);
    /* While a fixed version is installed, the failure can still be that of the version before
     * it. */
    bool has_node_failed = *failure && is_recent(agent->vitals.exits.times_ms[0], STEP_PAUSE_MS);
    bool is_installed =
        at_height_is_on_trial(agent) && (!life_owes_install(&agent->owner.life) || has_node_failed);
    bool has_step_failed = *failure && at_height->machine.pause_ms > 0 &&
                           !(at_height_is_on_trial(agent) && at_height_is_switching(agent));
    bool is_unready = state != READY_OK && !report_awaits_binary(report) &&
                      !(state == READY_NOTHING && versions_are_unseen(agent));
    if (at_height->early) {
        facts->of.defect = DEFECT_TOO_EARLY;
        SET_TEXT(facts->cause, "its version is installed, and cannot run before its height");
    } else if (is_installed) {
        add_started_node(agent, explain_failure_at_height(agent), facts);
        facts->of.is_first = is_first_back(agent, facts);
    } else if (has_step_failed) {
        add_need(NEEDS_STEP, failure, facts);
        if (at_height->is_failure_exit)
            facts->words = *last_words_get(agent);
    } else if (at_height_is_switching(agent)) {
        facts->of.activity = find_activity_of_step(agent);
    } else if (is_unready && !(at_height->manages && at_height->facts.there)) {
        add_need(report->lacks_binary || state == READY_UNTRIED ? NEEDS_BINARY : NEEDS_HOST,
                 readiness, facts);
    } else {
        facts->of.activity = find_activity_before_steps(agent, report);
    }
}

static bool gather_at_height(const struct agent *agent, const struct upgrade_report *report,
                             struct situation_facts *facts)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct situation_watch *watch = &agent->upgrade->situation;
    uint64_t best = vitals_find_head(&agent->vitals), own = vitals_get_height(&agent->vitals);
    bool is_left_at_height =
        (!at_height->manages && own <= report->height && at_height->facts.head > report->height) ||
        at_height_is_stopped_before(agent);
    bool follows = at_height_is_on_trial(agent) && !at_height_has_failed(at_height) &&
                   own > at_height_find_last_old_block(agent) &&
                   vitals_is_node_rising(&agent->vitals) && !at_height_is_switching(agent);
    if (follows || (!report->has_halted && !is_node_held_at_height(agent) && !is_left_at_height))
        return false;
    if (best > at_height_find_last_old_block(agent) && best > own)
        add_others_height(agent, best, facts);
    facts->of.is_unmanaged = !at_height->manages || agent_is_in_maintenance(agent);
    facts->of.risks_jail = report->risks_jail;
    facts->step = at_height_describe_step(agent);
    add_host_at_height(agent, report, facts);
    if (watch->answer == PLAN_SKIPPED && watch->asked.height == report->height &&
        strcmp(watch->asked.name, report->name) == 0)
        facts->of.course = COURSE_SKIPPED;
    return true;
}

/* --- KIRA's fork or switch: the other validators --- */

static struct roll_question ask_others(const struct halt *halt, enum roll_ask ask)
{
    return (struct roll_question){
        .ask = ask, .attempt = halt->core.memory.attempt, .except = halt->voters.self};
}

static int64_t get_own_power(const struct halt *halt)
{
    const struct halt_voters *voters = &halt->voters;
    return voters->self == VALIDATOR_NONE ? 0 : voters->voices[voters->self].power;
}

/* Returns the latest block of the present attempt that other nodes show. A chain under a new id
 * has heights of its own, which are never compared with those of the old one. */
static uint64_t find_height_of_nodes(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct height_report *peers = &agent->vitals.course.reports[VITALS_PEERS];
    if (!halt_get_attempt(halt).new_id)
        return vitals_find_head(&agent->vitals);
    bool are_peers_new = halt->core.memory.answered &&
                         vitals_is_report_rising(&agent->vitals, VITALS_PEERS) &&
                         peers->since_ms > agent->vitals.run.height_ms;
    uint64_t best = are_peers_new ? peers->height - 1 : 0;
    for (uint32_t i = 1; i < all->count; i++) {
        const struct reply_status *status = &all->witnesses[i].status;
        if (witness_is_other_current(agent, i) && (uint64_t)status->latest_height > best &&
            strcmp(status->chain_id, halt->kept.chain_id) == 0)
            best = (uint64_t)status->latest_height;
    }
    return best;
}

/* Adds the blocks of the attempt that this node lacks. Agents count only with a third of the power,
 * so that one of them is honest. */
static void add_attempt_course(const struct agent *agent, struct situation_facts *facts)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    const struct roll *roll = &halt->voters.roll;
    struct roll_question seen = ask_others(halt, ROLL_SEEN);
    seen.height = m->seen.n > 0 ? height_after(m->seen, 2) : halt_get_attempt(halt).first;
    if (m->state < LADDER_HALTED) /* the attempt's heights are not known yet */
        return;
    uint64_t best = find_height_of_nodes(agent);
    bool is_told = roll_third(roll, roll_power(roll, seen));
    for (uint32_t i = 0; is_told && i < roll->count; i++)
        if (roll_says(roll, i, &seen) && roll->voices[i].record.seen.n > best)
            best = roll->voices[i].record.seen.n;
    if (best >= seen.height.n)
        add_others_height(agent, best, facts);
}

/* Returns the power of the validators whose agents are known not to have reached `word` in the
 * present attempt, or have fallen silent. With `counts_unheard`, those without an agent count. */
static int64_t sum_absent_power(const struct agent *agent, enum roll_word word, bool counts_unheard)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct halt_voters *voters = &halt->voters;
    int64_t power = 0;
    for (uint32_t i = 0; i < voters->roll.count; i++) {
        const struct roll_record *record = &voters->voices[i].record;
        struct statement unused;
        if (i == voters->self || (record->word == ROLL_SILENT && !counts_unheard))
            continue;
        bool has_reached = record->word >= word &&
                           (word <= ROLL_HALTED || record->attempt >= halt->core.memory.attempt);
        if (!has_reached || !readiness_read_statement(agent, voters->voters[i].validator,
                                                      halt->core.memory.plan.id, &unused))
            power += voters->voices[i].power;
    }
    return power;
}

/* Adds what the agents report of the voting power for this host's next step. */
static void add_reported_votes(const struct agent *agent, const struct upgrade_report *report,
                               struct situation_facts *facts)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct report_power *power = &report->ladder.power;
    enum ladder_state state = halt->core.memory.state;
    int64_t spare = power->total - power->needed;
    bool is_early = facts->of.halted_ms < BEGINS_MS;
    if (agent_is_follower(agent)) /* it hears no agents */
        return;
    if (sum_absent_power(agent, is_early ? ROLL_READY : ROLL_HALTED, true) > spare)
        facts->of.absence = ABSENCE_UNBEGUN;
    else if (facts->is_started && sum_absent_power(agent, ROLL_LAUNCHED, true) <= spare)
        facts->of.absence = ABSENCE_MUTE;
    /* If enough have started and no one votes, not even this validator, no call brings a vote. */
    if (facts->of.absence == ABSENCE_MUTE && facts->is_counted && facts->back == 0)
        facts->of.votes = VOTES_NOT_LACKING;
    if (facts->is_counted)
        return;
    if (state == LADDER_HALTED)
        facts->back = power->halted;
    else if (state == LADDER_AGREEING)
        facts->back = power->genesis;
    else if (state == LADDER_FAILED)
        facts->back =
            roll_power(&halt->voters.roll, ask_others(halt, ROLL_LEFT)) + get_own_power(halt);
    else
        facts->back = power->total - sum_absent_power(agent, ROLL_LAUNCHED, false);
    facts->of.votes = facts->back < power->needed ? VOTES_LACKING : VOTES_NOT_LACKING;
}

/* A genesis is in dispute if it can no longer reach two thirds, or another has as much power. */
static void add_genesis_dispute(const struct halt *halt, struct situation_facts *facts)
{
    const struct roll *roll = &halt->voters.roll;
    struct roll_question same = ask_others(halt, ROLL_GENESIS);
    int64_t reported = roll_power(roll, same);
    same.hash = halt->core.memory.genesis;
    facts->other_genesis = reported - roll_power(roll, same);
    facts->same_genesis = reported - facts->other_genesis + get_own_power(halt);
    if (facts->other_genesis > 0 &&
        (3 * facts->other_genesis >= roll->total || roll_rival(roll, same) >= facts->same_genesis))
        facts->of.dispute = DISPUTE_GENESIS;
}

static enum halt_way_back find_way_back(const struct agent *agent,
                                        const struct halt_summary *summary)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    bool can_join = m->begun && !m->blind && !summary->is_past_return &&
                    m->state != LADDER_STOPPING && m->state != LADDER_FAILED;
    if (m->over)
        return RETURN_OVER;
    if (m->given_up) /* which is all that its operator can do for a return */
        return RETURN_UNCALLED;
    if (loss_is_return_overdue(agent))
        return RETURN_OVERDUE;
    if (loss_is_return_held(agent))
        return RETURN_HELD;
    if (!can_join || roll_power(&halt->voters.roll, ask_others(halt, ROLL_STOPPED)) == 0)
        return RETURN_UNCALLED;
    return loss_awaits_consent(agent) ? RETURN_HELD : RETURN_CALLED;
}

/* --- KIRA's fork or switch: this host --- */

/* Returns why the attempt's node exits or hangs. Its exits are counted until its next
 * block, so they are past if it has stayed up for a while, and answers or migrates. The ladder
 * also counts the steps that have failed before its start, and the exits for lack of a signer,
 * which a node that answers or loads its data has found. */
static struct node_trouble explain_attempt_failure(const struct agent *agent,
                                                   const struct halt_summary *summary)
{
    bool is_past = !is_recent(agent->vitals.exits.times_ms[0], BEGINS_MS) &&
                   (agent->vitals.run.answers ? !is_recent(agent->vitals.run.height_ms, BEGINS_MS)
                                              : guard_is_node_migrating(agent));
    bool is_of_steps =
        !is_recent(agent->vitals.exits.times_ms[0], STEP_PAUSE_MS) && is_node_up(agent);
    bool is_of_signer = (agent->vitals.run.answers || guard_is_node_loading(agent)) &&
                        last_words_get(agent)->cause == ERROR_SIGNER_AWAY;
    if (summary->ladder->memory.ends >= EXITS_MIN && !is_past && !is_of_steps && !is_of_signer)
        return (struct node_trouble){*summary->failure ? agent->node.failure : "it keeps exiting",
                                     true};
    bool hangs = !agent->vitals.run.answers && !guard_might_migrate_unseen(agent) &&
                 is_recent(agent->vitals.run.began_ms, INT64_MAX) &&
                 !is_recent(agent->vitals.run.began_ms, STEP_PAUSE_MS) &&
                 !is_recent(agent->vitals.run.busy_ms, STEP_PAUSE_MS) &&
                 !is_recent(agent->vitals.run.answered_ms, STEP_PAUSE_MS);
    return (struct node_trouble){
        .sentence = hangs ? "it hangs, without an answer and without any work" : NULL};
}

static void add_host_in_attempt(const struct agent *agent, const struct upgrade_report *report,
                                const struct halt_summary *summary, struct situation_facts *facts)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    bool is_launching = m->state == LADDER_LAUNCHED || m->state == LADDER_ENROLLED;
    bool is_installed = is_launching && halt->kept.placed == m->attempt + 1;
    bool is_building = m->state == LADDER_BUILDING || (is_launching && !is_installed);
    bool lacks_binary = report->binary == READY_ABSENT || report->binary == READY_UNFIT;
    bool is_unready = *report->needs && !report_awaits_binary(report);
    bool is_barred = m->state == LADDER_BARRED && facts->of.course == COURSE_CONTINUES;
    if (is_unready)
        add_need(lacks_binary ? NEEDS_BINARY : NEEDS_HOST, report->needs, facts);
    if (report->asks && (!is_unready || report->binary == READY_UNTRIED))
        add_need(NEEDS_CONFIRMATION, "", facts);
    if (facts->of.need != NEEDS_NOTHING)
        return;
    if ((is_building && m->ends > 0) || agent->upgrade->situation.failed_stops >= EXITS_MIN)
        add_need(NEEDS_STEP, *summary->failure ? summary->failure : agent->node.failure, facts);
    else if (is_installed)
        add_started_node(agent, explain_attempt_failure(agent, summary), facts);
    else if (m->state < LADDER_HALTED)
        facts->of.activity = find_activity_before_steps(agent, report);
    else if (is_building || m->state == LADDER_STOPPING || is_barred || agent_is_follower(agent))
        facts->of.activity = find_activity_of_step(agent);
    else
        facts->of.activity = ACTIVITY_READY;
}

/* Returns whether the part that has failed its rehearsal is still to come, with the same version. */
static bool is_failed_part_ahead(const struct halt *halt, const struct situation_facts *facts)
{
    const struct ladder_memory *m = &halt->core.memory;
    if (facts->of.is_return || m->seen.n > 0 || facts->of.course == COURSE_CONTINUES)
        return false;
    enum rehearsal_part blocker = rehearse_find_blocker(halt);
    if (blocker == REHEARSAL_EXPORT)
        return m->state <= LADDER_BUILDING;
    return blocker == REHEARSAL_NEW_VERSION && !(facts->is_started && m->answered);
}

/* Returns how long ago the node has last taken a block of the attempt. `upgrade retry` renews the
 * ladder's time without any block, so a block that the vitals know has to be as recent. */
static int64_t measure_enrolled_block_ms(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    int64_t ladder_ms = measure_age_ms(agent, agent->upgrade->halt.core.memory.since.ms);
    int64_t head_ms =
        vitals->course.head.height > 0 ? vitals->now_ms - vitals->course.head.made_ms : 0;
    return head_ms > ladder_ms && !vitals_is_node_rising(vitals) ? head_ms : ladder_ms;
}

static bool gather_in_attempt(const struct agent *agent, const struct upgrade_report *report,
                              struct situation_facts *facts)
{
    const struct halt *halt = &agent->upgrade->halt;
    const struct ladder_memory *m = &halt->core.memory;
    bool is_following = m->state == LADDER_ENROLLED && m->ends < EXITS_MIN && !m->given_up &&
                        measure_enrolled_block_ms(agent) < choose_still_ms(agent);
    if (halt_has_network_left(agent)) {
        facts->of.course = COURSE_CONTINUES;
        return true;
    }
    if (!halt_has_begun(halt) || is_following)
        return false;
    const struct halt_summary summary = halt_summarize(agent);
    bool has_left = m->state == LADDER_FAILED || (m->state == LADDER_STOPPING && m->begun);
    if (m->attempt == 0 && m->seen.n == 0 && -report->left_ms > facts->of.halted_ms)
        facts->of.halted_ms = -report->left_ms;
    facts->of.is_return = m->attempt > 0 || (has_left && !m->over);
    facts->of.is_unmanaged = report->asks && agent_is_in_maintenance(agent);
    facts->of.way_back = find_way_back(agent, &summary);
    facts->step = halt_describe_step(halt);
    if (!has_left)
        add_attempt_course(agent, facts);
    add_host_in_attempt(agent, report, &summary, facts);
    add_reported_votes(agent, report, facts);
    facts->has_failed_rehearsal = is_failed_part_ahead(halt, facts);
    if (m->state == LADDER_AGREEING)
        add_genesis_dispute(halt, facts);
    if (facts->of.dispute != DISPUTE_NONE && m->attempt == 0)
        facts->of.release = releases_compare_own(agent);
    return true;
}

/* --- any upgrade --- */

/* Adds the facts about a switch after which the others have continued. It is installed in a
 * turn. */
static bool gather_after_missed_switch(const struct agent *agent,
                                       const struct upgrade_report *report,
                                       struct situation_facts *facts)
{
    facts->of.course = COURSE_CONTINUES;
    facts->of.is_unmanaged = agent_is_in_maintenance(agent);
    if (*report->needs && !report_awaits_binary(report))
        facts->of.need = NEEDS_BINARY;
    else if (report->asks)
        facts->of.need = NEEDS_CONFIRMATION;
    else if (report->turn != REPORT_TURN_FAILED)
        facts->of.activity = ACTIVITY_WORKS;
    return *agent->node.missed != '\0';
}

static bool has_halted_unmanaged(const struct agent *agent)
{
    const struct query_plan *plan = plan_find_open(agent);
    return plan && plan_get_method(plan) == METHOD_HALT &&
           upgrade_now(agent).ms >= chain_upgrade_time(plan).ms &&
           (vitals_is_node_stalled(&agent->vitals) || agent_silent_ms(agent, HALTED_MS) > 0);
}

static bool gather_by_subject(const struct agent *agent, const struct upgrade_report *report,
                              struct situation_facts *facts)
{
    switch (report->subject) {
    case REPORT_HEIGHT:
        return gather_at_height(agent, report, facts);
    case REPORT_LADDER:
        return gather_in_attempt(agent, report, facts);
    case REPORT_JOURNAL:
        return report->has_halted;
    case REPORT_ROLLING:
    case REPORT_SETTLED:
        return gather_after_missed_switch(agent, report, facts);
    case REPORT_UNMANAGED:
        facts->of.is_unmanaged = true;
        return has_halted_unmanaged(agent);
    default:
        return false;
    }
}

/* Returns whether the version waits or exits for the validator's signatures in the latest blocks.
 * Only new blocks would end that, and none are seen. */
static bool is_held_by_own_signature(const struct agent *agent, const struct situation_facts *facts)
{
    const bool is_held =
        agent->node.early_blocks > 0 || phrase_is_in(facts->words.quote, PHRASE_OWN_SIGNATURE);
    return is_held && facts->of.course == COURSE_UNSEEN && guard_read_double_sign_check(agent) > 0;
}

bool situation_gather_facts(const struct agent *agent, const struct upgrade_report *report,
                            struct situation_facts *facts)
{
    const struct situation_watch *watch = &agent->upgrade->situation;
    *facts =
        (struct situation_facts){.of = {.halted_ms = measure_age_ms(agent, watch->began_ms),
                                        .unchanged_ms = measure_age_ms(agent, watch->changed_ms),
                                        .known = watch->known,
                                        .known_ms = measure_age_ms(agent, watch->known_ms)},
                                 .step = ""};
    if (!gather_by_subject(agent, report, facts))
        return false;
    if (facts->of.need == NEEDS_NOTHING && is_held_by_own_signature(agent, facts))
        add_need(NEEDS_HOST, HINDRANCE_OWN_SIGNATURE, facts);
    if (guard_awaits_signing_choice(agent))
        facts->of.need = NEEDS_SIGNING_CHOICE;
    if (watch->muteness != MUTE_NOT && situation_is_as_mute(watch, facts->of.muteness))
        facts->of.mute_ms = measure_age_ms(agent, watch->mute_ms);
    return true;
}
