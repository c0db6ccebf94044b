/* Makes the problem of a halt from its diagnosis: the code, and the cause (situation.h). */
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include "coord/upgrade_say.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/chain/unexported.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/home/places.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/lacks.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/situation_wording.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/old_version.h"

/* Returns whether the version is at work again, after it has exited. */
static bool is_start_repeated(const struct wording *w)
{
    bool has_ended = wording_is_in_attempt(w) && w->agent->upgrade->halt.core.memory.ends > 0;
    return w->diagnosis.situation == SITUATION_WORKING && w->facts->is_started &&
           (has_ended || w->agent->vitals.exits.without_block > 0);
}

/* --- the code --- */

/* Returns whether KIRA's new chain has made blocks, and now stands because its version fails. */
static bool is_new_chain_stuck(const struct wording *w)
{
    const struct ladder *ladder = halt_summarize(w->agent).ladder;
    return ladder && ladder->memory.seen.n > 0 && w->facts->of.course == COURSE_UNSEEN &&
           w->diagnosis.situation == SITUATION_VERSION_FAILS;
}

/* Returns the problem of a halt that only people can end, or PROBLEM_NONE. */
static enum problem_code find_deadlock(const struct wording *w)
{
    enum situation situation = w->diagnosis.situation;
    bool is_of_genesis = w->facts->of.dispute == DISPUTE_GENESIS;
    if (situation == SITUATION_DISAGREEMENT)
        return is_of_genesis ? PROBLEM_GENESIS_DIFFERS : PROBLEM_HASHES_DIFFER;
    if (situation == SITUATION_BEHIND && is_of_genesis)
        return PROBLEM_GENESIS_LEFT_BEHIND;
    if (situation == SITUATION_CANNOT_VOTE)
        return agent_is_follower(w->agent) ? PROBLEM_FOLLOWER_CUT_OFF : PROBLEM_CANNOT_VOTE;
    if (w->diagnosis.advice == ADVISE_FIX_OR_LOSE)
        return PROBLEM_RETURN_WOULD_LOSE;
    return is_new_chain_stuck(w) ? PROBLEM_NEW_CHAIN_STUCK : PROBLEM_NONE;
}

static enum problem_code choose_code(const struct wording *w)
{
    /* The second column is for a host that is hindered, or that the chain might leave behind. */
    static const enum problem_code codes[SITUATION_COUNT][2] = {
        [SITUATION_SKIPPED] = {PROBLEM_UPGRADE_SKIPPED, PROBLEM_UPGRADE_SKIPPED},
        [SITUATION_RETURNING] = {PROBLEM_RETURN_OVERDUE, PROBLEM_RETURN_HINDERED},
        [SITUATION_UNMANAGED] = {PROBLEM_UPGRADE_BY_HAND, PROBLEM_UPGRADE_NOT_DONE},
        [SITUATION_LACKING] = {PROBLEM_UPGRADE_LACKS, PROBLEM_UPGRADE_LACKS},
        [SITUATION_BEHIND] = {PROBLEM_UPGRADE_BEHIND, PROBLEM_UPGRADE_BEHIND},
        [SITUATION_VERSION_FAILS] = {PROBLEM_UPGRADE_FAILS, PROBLEM_UPGRADE_FAILS},
        [SITUATION_WORKING] = {PROBLEM_UPGRADE_WORKING, PROBLEM_UPGRADE_UNSEEN},
        [SITUATION_TOO_FEW] = {PROBLEM_TOO_FEW_BACK, PROBLEM_UPGRADE_UNSEEN},
        [SITUATION_UNKNOWN] = {PROBLEM_HALT_UNEXPLAINED, PROBLEM_UPGRADE_UNSEEN}};
    const struct diagnosis_facts *of = &w->facts->of;
    enum situation situation = w->diagnosis.situation;
    bool continues = of->course == COURSE_CONTINUES;
    bool is_hindered =
        of->need != NEEDS_NOTHING || of->defect != DEFECT_NONE || of->risks_jail || continues;
    if (situation == SITUATION_RETURNING && w->diagnosis.level != DIAGNOSIS_CRITICAL)
        return PROBLEM_UPGRADE_RETURNS;
    if (find_deadlock(w) != PROBLEM_NONE)
        return find_deadlock(w);
    if (situation == SITUATION_TOO_FEW && of->absence == ABSENCE_UNBEGUN)
        return PROBLEM_TOO_FEW_BEGAN;
    if (w->diagnosis.advice == ADVISE_AWAIT_OTHERS)
        return PROBLEM_TOO_FEW_BACK;
    if (situation == SITUATION_VERSION_FAILS && of->is_return)
        return PROBLEM_OLD_VERSION_FAILS;
    if (situation == SITUATION_WORKING && continues)
        return PROBLEM_UPGRADE_FINISHING;
    if (situation == SITUATION_WORKING && w->facts->has_failed_rehearsal)
        return PROBLEM_UPGRADE_UNREADY;
    if (is_start_repeated(w) && !is_hindered)
        return PROBLEM_UPGRADE_RETRIED;
    if (situation == SITUATION_WORKING && w->diagnosis.level > DIAGNOSIS_INFO && !is_hindered)
        return PROBLEM_UPGRADE_SLOW;
    return codes[situation][is_hindered];
}

/* Returns a stage above those of the alerts that the same case can have had before a return. */
static uint32_t choose_first_stage(const struct wording *w, enum problem_code code)
{
    bool is_critical = w->diagnosis.level == DIAGNOSIS_CRITICAL;
    if (code == PROBLEM_TOO_FEW_BEGAN)
        return is_critical ? 4 : 0;
    if (code == PROBLEM_UPGRADE_SKIPPED)
        return 3;
    if (code == PROBLEM_UPGRADE_UNREADY) /* as in the last hour before the halt */
        return 1;
    if (problem_get_row(code)->kind == MESSAGE_UNREADY)
        return is_critical ? 2 : 0;
    return code == find_deadlock(w) && code != PROBLEM_GENESIS_DIFFERS;
}

/* Returns the problem's stage. The operator has heard that the network returns by itself, so
 * whatever is critical in the return is news, even if its case has paged before. */
static uint32_t choose_stage(const struct wording *w, enum problem_code code)
{
    enum { STAGES_BEFORE_RETURN = 5 };
    uint32_t stage = choose_first_stage(w, code);
    if (!w->facts->of.is_return || w->diagnosis.level != DIAGNOSIS_CRITICAL)
        return stage;
    return STAGES_BEFORE_RETURN + stage + (code == PROBLEM_OLD_VERSION_FAILS);
}

/* --- the cause --- */

/* Names the other validators that KIRA's upgrade waits for. */
static void add_awaited_validators(const struct wording *w, struct problem *problem)
{
    char own[HEX_TEXT(ADDRESS_SIZE)], short_address[16];
    const json_t *who;
    size_t i;
    hex_encode(w->agent->self.validator, ADDRESS_SIZE, own);
    json_array_foreach(w->report->ladder.missing, i, who)
    {
        const char *name = in_text(who, "moniker"), *address = in_text(who, "address");
        text_fit(short_address, sizeof short_address, "%.8s", address);
        if (strcasecmp(address, own) != 0)
            problem_add_name(problem, "awaited", *name ? name : short_address);
    }
}

static void explain_votes(const struct wording *w, struct problem *problem)
{
    const struct report_power *power = &w->report->ladder.power;
    if (w->facts->is_counted) {
        (void)rollcall_add_to_problem(rollcall_get(w->agent->rollcall), problem);
        return;
    }
    if (w->facts->of.votes == VOTES_LACK_OTHERS && w->facts->of.muteness >= MUTE_ALONE) {
        problem_explain(problem, "votes were lacking, and since then its node has lost its peers");
        return;
    }
    problem_explain(problem,
                    "%s; only %" PRId64 " of %" PRId64
                    " validators have come that far, and %" PRId64 " are needed",
                    w->facts->step, w->facts->back, power->total, power->needed);
    add_awaited_validators(w, problem);
}

static void explain_unknown(const struct wording *w, struct problem *problem)
{
    const char *sight = "its node does not answer, and shows no work";
    if (w->facts->of.activity == ACTIVITY_UNSEEN)
        sight = "the agent cannot see whether that makes progress";
    else if (w->diagnosis.advice == ADVISE_AWAIT_OTHERS)
        sight = "no other validator is seen to be back yet";
    else if (!w->facts->is_started)
        sight = "the next step has not begun";
    else if (w->facts->of.muteness >= MUTE_ALONE)
        sight = "its node has no peers, so the others' votes cannot be seen";
    else if (w->facts->sees_no_others)
        sight = "its node sees no other validator's vote, and nothing proves that the chain is "
                "still halted";
    else if (w->facts->is_counted)
        sight = "enough validators vote, but they have not agreed on a block";
    else if (w->agent->vitals.run.answers)
        sight = "its node answers, and shows no votes";
    problem_explain(problem, "%s; %s", w->facts->step, sight);
}

static void explain_dispute(const struct wording *w, struct problem *problem)
{
    if (w->facts->of.dispute == DISPUTE_HASH) {
        problem_explain(problem, "its node rejects the proposed blocks");
        last_words_explain(problem, w->facts->cause, &w->facts->words);
        return;
    }
    problem_explain(problem,
                    "a different genesis was built by %" PRId64 " of %" PRId64
                    " validators, and this node's by %" PRId64,
                    w->facts->other_genesis, w->report->ladder.power.total, w->facts->same_genesis);
}

/* Names what the operators can compare: the checksum of the upgrade's binary, or its image. A return
 * runs the old version instead. */
static void explain_checksum(const struct wording *w, struct problem *problem)
{
    const struct agent *agent = w->agent;
    const struct ready *ready = agent->upgrade->program.ready;
    const uint8_t *digest = ready && !w->facts->of.is_return ? ready_get_digest(ready) : NULL;
    char digits[HEX_TEXT(HASH_SIZE)];
    if (digest) {
        hex_encode(digest, HASH_SIZE, digits);
        problem_explain(problem, "its binary has the SHA-256 %s", digits);
    } else if (agent->runtime && runtime_driver(agent->settings)->takes_image &&
               *runtime_installed(agent->runtime)) {
        problem_explain(problem, "its image is %s", runtime_installed(agent->runtime));
    }
}

static void explain_defect(const struct wording *w, struct problem *problem)
{
    enum error_cause cause = w->facts->words.cause;
    last_words_explain(problem, w->facts->cause, &w->facts->words);
    if (cause == ERROR_KILLED)
        problem_explain(problem, "it might have run out of memory");
    else if (cause == ERROR_NO_HANDLER || cause == ERROR_OLDER_THAN_DATA)
        problem_explain(problem, "its binary has no handler for this upgrade");
    if (w->facts->of.defect != DEFECT_UNKNOWN ||
        (w->diagnosis.advice != ADVISE_FIND_CAUSE && w->diagnosis.advice != ADVISE_FIX_OR_LOSE))
        return;
    if (*w->agent->node.findings.of_host)
        problem_explain(problem, "before the halt, the agent has found: %s",
                        w->agent->node.findings.of_host);
    else
        problem_explain(problem, "the cause is not known");
    explain_checksum(w, problem);
}

static void explain_lag(const struct wording *w, struct problem *problem)
{
    const struct diagnosis_facts *of = &w->facts->of;
    if (of->defect != DEFECT_NONE)
        explain_defect(w, problem);
    else if (of->dispute != DISPUTE_NONE)
        explain_dispute(w, problem);
    else
        problem_explain(problem, "the others are at block %" PRIu64 ", and %s",
                        w->facts->others_height,
                        of->muteness >= MUTE_ALONE ? "its node has no peers"
                                                   : "its node takes none of their blocks");
}

static void explain_need(const struct wording *w, struct problem *problem)
{
    enum halt_need need = w->facts->of.need;
    if (need == NEEDS_CONFIRMATION) {
        problem_explain(problem, "the chain has halted for it, and it needs your confirmation");
    } else if (need == NEEDS_SIGNING_CHOICE) {
        problem_explain(problem, "its signing state is lower than before");
    } else if (need == NEEDS_STEP) {
        problem_explain(problem, "%s, and the agent keeps trying",
                        w->report->ladder.state == LADDER_BUILDING ? "its data cannot be built"
                                                                   : "a step has failed");
        if (*w->facts->words.quote)
            last_words_explain(problem, w->facts->cause, &w->facts->words);
        else
            problem_quote(problem, QUOTE_DRIVER, w->facts->cause);
    } else if (need == NEEDS_ROOM) {
        problem_quote(problem, QUOTE_NODE, w->facts->words.quote);
    } else if (need == NEEDS_BINARY && w->report->binary == READY_ABSENT) {
        struct problem lacks = problem_make(PROBLEM_NONE); /* the situation has its own steps */
        lacks_explain(w->agent, w->report, &lacks);
        problem_explain(problem, "%s", lacks.why);
    } else {
        problem_explain(problem, "%s", w->facts->cause);
    }
}

static void explain_failed_rehearsal(const struct wording *w, struct problem *problem)
{
    const struct rehearsal rehearsal = rehearse_get_results(&w->agent->upgrade->halt);
    problem_explain(problem, "the agent goes ahead, although the rehearsal has failed");
    if (problem->quoted == QUOTE_NONE)
        problem_quote(problem, QUOTE_DRIVER,
                      rehearsal.parts[rehearsal_find_blocker(&rehearsal)].text);
}

static void explain_cause(const struct wording *w, struct problem *problem)
{
    static void (*const explainers[SITUATION_COUNT])(const struct wording *, struct problem *) = {
        [SITUATION_LACKING] = explain_need,         [SITUATION_BEHIND] = explain_lag,
        [SITUATION_DISAGREEMENT] = explain_dispute, [SITUATION_VERSION_FAILS] = explain_defect,
        [SITUATION_TOO_FEW] = explain_votes,        [SITUATION_UNKNOWN] = explain_unknown};
    enum situation situation = w->diagnosis.situation;
    uint32_t exits = w->agent->vitals.exits.without_block;
    if (explainers[situation]) {
        explainers[situation](w, problem);
    } else if (situation == SITUATION_SKIPPED) {
        problem_explain(problem, "the chain has passed height %" PRIu64 " without it",
                        w->report->height);
    } else if (is_start_repeated(w) && exits > 0) {
        problem_explain(problem, "%s; it has exited %" PRIu32 " time%s", w->facts->step, exits,
                        exits == 1 ? "" : "s");
        last_words_explain(problem, w->agent->guard.cause.last_exit, last_words_get(w->agent));
    } else if (situation != SITUATION_CANNOT_VOTE) {
        problem_explain(problem, "%s", w->facts->step);
    } else if (w->facts->of.muteness >= MUTE_ALONE) {
        problem_explain(problem, "its node has no peers");
    }
    if (problem->code == PROBLEM_UPGRADE_UNREADY)
        explain_failed_rehearsal(w, problem);
    problem->tells_jail = w->facts->of.risks_jail && situation >= SITUATION_WORKING;
    if (problem->tells_jail)
        problem_warn(problem, "without chain.others the agent cannot tell whether the chain "
                              "continues, and this validator would be jailed then");
}

/* --- the whole --- */

/* A host that someone else upgrades gets the report's own sentence, and the command for it.
 * KIRA's sentence is still that from before the halt, so a host in a maintenance is told what it
 * lacks, as any other is. Returns whether it is. */
static bool explain_unmanaged_host(const struct wording *w, struct problem *problem)
{
    struct diagnosis_facts managed = w->facts->of;
    managed.is_unmanaged = false;
    const struct wording lacking = {w->agent, w->report, w->facts, diagnosis_decide(&managed)};
    bool lacks = wording_is_in_attempt(w) && lacking.diagnosis.situation == SITUATION_LACKING;
    problem_advise(problem, situation_advise_by_hand(w));
    if (lacks) {
        explain_cause(&lacking, problem);
        situation_add_steps(&lacking, problem);
    } else {
        problem_explain(problem, "%s", w->report->text);
    }
    return lacks;
}

static void add_problem(const struct wording *w, struct upgrade_report *report)
{
    struct problem *problem = &report->problem;
    *problem = problem_make_about(choose_code(w), report->name);
    problem->stage = choose_stage(w, problem->code);
    if (w->diagnosis.situation != SITUATION_UNMANAGED) {
        explain_cause(w, problem);
        situation_add_steps(w, problem);
    } else if (!explain_unmanaged_host(w, problem)) {
        return;
    }
    report_set_sentence(report, problem_describe(*problem).text);
}

void situation_add_to_report(const struct agent *agent, struct upgrade_report *report)
{
    struct situation_facts facts;
    if (!situation_gather_facts(agent, report, &facts))
        return;
    const struct wording w = {agent, report, &facts, diagnosis_decide(&facts.of)};
    bool is_unmanaged = w.diagnosis.situation == SITUATION_UNMANAGED;
    report->diagnosis = w.diagnosis;
    report->facts = facts.of;
    report->others_height = facts.others_height;
    report->tells_halt = (report->subject == REPORT_HEIGHT || wording_is_in_attempt(&w)) &&
                         !halt_has_network_left(agent) &&
                         (!is_unmanaged || situation_is_chain_halted(agent, HALT_LIKELY));
    if (report->tells_halt)
        add_problem(&w, report);
}
