/* Puts the answer before a halt into words, and into JSON (prospect.h). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/prospect.h"
#include "proto/base/shown.h"

#define NAMED_MAX 4 /* of each cause, in a sentence */
#define COUNTED 0   /* the checklist names none, since the table of validators follows it */
#define JAIL_ADVICE "; a jailed validator cannot unpause, and needs a proposal that unjails it"
#define NEEDED_BACK                                                                                \
    "the upgrade cannot spare this validator, so end its maintenance before the height"

/* The reasons to call a validator's operator, the worst first. */
static const struct cause {
    enum outlook_part part;
    const char *code, *label;
    const char *advice; /* for the operators of those validators */
} causes[] = {
    {OUTLOOK_BLOCKING, "blocks", "paused or jailed without a YES vote",
     "; the plan is safe only with each back in the set: `stagger unpause` there, or `stagger tx "
     "unpause` without an agent"},
    {OUTLOOK_FAILED, "rehearsal", "failed rehearsal", "; those hosts need a fixed binary"},
    {OUTLOOK_OTHER_RELEASE, "release", "different release", ""}, /* write_releases() has it */
    {OUTLOOK_UNCONFIRMED, "unconfirmed", "not confirmed", "; each runs `stagger upgrade go`"},
    {OUTLOOK_UNPREPARED, "unprepared", "binary or host not ready",
     "; `stagger status` there shows what to do"},
    {OUTLOOK_NOT_SIGNING, "not-signing", "not signing now", ""},
    {OUTLOOK_TRYING, "trying", "binary still being downloaded or tried", ""},
    {OUTLOOK_SILENT, "silent", "no report from an agent", ""},
    {OUTLOOK_LEAVING, "leaves", "no YES vote, so paused at the upgrade", ""},
};
#define CAUSE_COUNT (sizeof causes / sizeof *causes)

bool prospect_can_hear_reports(const struct prospect *prospect)
{
    if (prospect->lacks_agent || prospect->lacks_gossip)
        return false;
    return !prospect->has_time || prospect->timing.expects_reports;
}

/* Returns whether the validators of this part are worth naming. If this agent could hear no report,
 * a missing one says nothing about them. */
static bool is_cause_named(const struct prospect *prospect, enum outlook_part part)
{
    if (part == OUTLOOK_SILENT && !prospect_can_hear_reports(prospect))
        return false;
    return prospect->tally.count[part] > 0 &&
           !(part == OUTLOOK_LEAVING && prospect->timing.is_vote_open);
}

/* Returns the command that cancels the plan, which is empty if there is none, or no time for it. */
static struct shell_line advise_cancellation(const struct prospect *prospect)
{
    char number[24];
    snprintf(number, sizeof number, "%" PRIu64, prospect->cancellation);
    if (prospect->cancellation > 0)
        return SHELL_LINE("stagger", "tx", "vote", "--proposal", number, "--option", "yes");
    if (!prospect->has_time || prospect->timing.left_ms <= prospect->timing.cancel_ms)
        return (struct shell_line){.count = 0};
    return SHELL_LINE("stagger", "tx", "cancel-upgrade", "--name", prospect->name);
}

/* Returns whether the plan itself is the trouble, and not the operators' preparation. */
static bool is_plan_bad(const struct prospect *prospect)
{
    const struct outlook *outlook = &prospect->outlook;
    return outlook->is_fatal ||
           outlook->total - prospect->tally.power[OUTLOOK_FAILED] < outlook->needed;
}

/* Returns whether the halt needs this validator back in the set, and it can return by itself. */
static bool can_unpause_help(const struct prospect *prospect)
{
    return prospect->is_needed_back ||
           (prospect->own == OUTLOOK_BLOCKING && !prospect->is_blocker_jailed);
}

struct shell_line prospect_advise_on_plan(const struct prospect *prospect)
{
    if (can_unpause_help(prospect))
        return SHELL_LINE("stagger", "unpause");
    return is_plan_bad(prospect) ? advise_cancellation(prospect) : (struct shell_line){.count = 0};
}

struct shell_line prospect_advise(const struct prospect *prospect)
{
    const struct shell_line for_plan = prospect_advise_on_plan(prospect);
    if (shell_has_command(&for_plan))
        return for_plan;
    if (prospect->own == OUTLOOK_UNCONFIRMED)
        return SHELL_LINE("stagger", "upgrade", "go");
    return SHELL_LINE("stagger", "upgrade", "status");
}

enum outlook_answer prospect_get_answer(const struct prospect *prospect)
{
    return prospect->timing.is_vote_open ? OUTLOOK_NOT_KNOWN : prospect->outlook.answer;
}

/* Returns whether enough hosts are ready, so that the answer depends on what was tried. */
static bool rests_on_rehearsal(const struct prospect *prospect)
{
    return !prospect->timing.is_vote_open && prospect->outlook.answer != OUTLOOK_WILL_NOT &&
           prospect->outlook.ready >= prospect->outlook.needed;
}

bool prospect_awaits_tries(const struct prospect *prospect)
{
    const struct outlook *outlook = &prospect->outlook;
    if (outlook->is_below_minimum)
        return false;
    if (rests_on_rehearsal(prospect))
        return prospect->tally.awaits_rehearsal;
    return !prospect->timing.is_vote_open && outlook->answer == OUTLOOK_NOT_KNOWN &&
           outlook->ready + outlook->trying >= outlook->needed;
}

static void write_lack_of_validators(FILE *out, const struct prospect *prospect)
{
    char count[OUTLOOK_TEXT_MAX];
    fprintf(out,
            "the chain pauses those without a YES, which leaves %" PRIu32
            " in the set, fewer than its min_validators of %" PRIu64
            ": no one gets a turn until they are back",
            outlook_count_staying(&prospect->tally), prospect->tally.min_validators);
    if (prospect_can_hear_reports(prospect))
        fprintf(out, "; of the rest, %s", outlook_describe_count(&prospect->tally, count));
}

static void write_grounds(FILE *out, const struct prospect *prospect)
{
    const struct outlook *outlook = &prospect->outlook;
    bool is_early = prospect_awaits_tries(prospect);
    char count[OUTLOOK_TEXT_MAX];
    if (prospect->timing.is_vote_open)
        fputs("its vote is still open", out);
    else if (outlook->is_fatal)
        fputs("the chain will stop for good", out);
    else if (outlook->is_below_minimum && outlook->answer != OUTLOOK_WILL_NOT)
        write_lack_of_validators(out, prospect);
    else if (prospect->lacks_agent)
        fputs("a node cannot tell which hosts are ready; `stagger upgrade status` next to an agent "
              "can",
              out);
    else if (!prospect->is_scheduled)
        fputs("agents report once the plan is scheduled", out);
    else
        fputs(outlook_describe_count(&prospect->tally, count), out);
    if (rests_on_rehearsal(prospect) && *prospect->untried.text)
        fprintf(out, "; but %s", prospect->untried.text);
    if (!prospect->is_scheduled || outlook->answer != OUTLOOK_NOT_KNOWN || is_early ||
        outlook->is_below_minimum)
        return;
    if (prospect->lacks_gossip)
        fputs("; this agent hears no reports, since its gossip is off", out);
    else if (prospect->is_alone)
        fputs("; this agent is connected to no other", out);
    else if (!prospect->lacks_agent && !prospect_can_hear_reports(prospect))
        fputs("; this agent hears no reports", out);
    if (prospect->tally.are_votes_unknown)
        fputs("; the votes could not be read", out);
}

static void write_answer(FILE *out, const struct prospect *prospect)
{
    static const char *const answers[] = {
        [OUTLOOK_NOT_KNOWN] = "it is not known whether the network gets through upgrade",
        [OUTLOOK_WILL_CONTINUE] = "enough are ready for upgrade",
        [OUTLOOK_WILL_NOT] = "the network will not continue after upgrade"};
    fprintf(out, "%s %s: ",
            prospect_awaits_tries(prospect)
                ? "it is not known yet whether the network gets through upgrade"
                : answers[prospect_get_answer(prospect)],
            name_shorten(prospect->name).text);
    write_grounds(out, prospect);
}

/* Writes the names of at most `most` of these `count` validators. */
static void write_names(FILE *out, const json_t *list, size_t count, uint32_t most)
{
    for (size_t i = 0; i < json_array_size(list) && i < most; i++) {
        const json_t *who = json_array_get(list, i);
        fputs(i > 0 ? ", " : "", out);
        if (*in_text(who, "moniker"))
            fprintf(out, "%s", name_show(in_text(who, "moniker"), 30).text);
        else
            fprintf(out, "%.8s", in_text(who, "address"));
    }
    if (most == COUNTED)
        fprintf(out, "%zu validator%s", count, count == 1 ? "" : "s");
    else if (count > most)
        fprintf(out, " and %zu more", count - most);
}

static void write_cause(FILE *out, const struct prospect *prospect, const struct cause *cause,
                        uint32_t most)
{
    fprintf(out, "%s: ", cause->label);
    write_names(out, prospect->called[cause->part], prospect->tally.count[cause->part], most);
}

static void write_release(FILE *out, const struct prospect *prospect, const char *release,
                          uint32_t most)
{
    const json_t *list = json_object_get(prospect->releases, release);
    fprintf(out, "%s (", release);
    write_names(out, list, json_array_size(list), most);
    fputc(')', out);
}

static bool do_releases_differ(const struct prospect *prospect)
{
    return json_object_size(prospect->releases) > 1 && !prospect->outlook.is_fatal;
}

/* Writes who has which release, the one that counts first, and the command for the others. */
static void write_releases(FILE *out, const struct prospect *prospect, uint32_t most)
{
    const struct shell_line bring =
        SHELL_LINE("stagger", "upgrade", "prepare", "--name", prospect->name, "--file", "FILE");
    char line[SHELL_TEXT_MAX];
    const char *release;
    const json_t *unused;
    size_t named = 0;
    fputs("a fork needs one release, but the hosts have ", out);
    write_release(out, prospect, prospect->release, most);
    json_object_foreach(prospect->releases, release, unused)
    {
        if (strcmp(release, prospect->release) == 0 || named++ >= NAMED_MAX)
            continue;
        fputs(" and ", out);
        write_release(out, prospect, release, most);
    }
    fprintf(out, "; each host without %s brings that with `%s`, or with --image", prospect->release,
            shell_write_line(&bring, line));
}

/* Writes what was not checked of the validators that count as ready, after `lead`. It writes
 * nothing if there is no such doubt. */
static void write_unchecked(FILE *out, const struct prospect *prospect, const char *lead,
                            enum prospect_doubt doubt, uint32_t most)
{
    static const char *const subjects[DOUBT_COUNT] = {
        [DOUBT_SENTRIES] = "the sentries of",
        [DOUBT_RELEASE] = "the release of",
        [DOUBT_UNTRIED] = "whether the new version works for",
        [DOUBT_OLDER_AGENT] = "the peers and sentries of"};
    const json_t *list = prospect->unchecked[doubt];
    bool is_older = doubt == DOUBT_OLDER_AGENT;
    if (!list || prospect->outlook.is_fatal)
        return;
    fprintf(out, "%snot checked: %s ", lead,
            is_older && prospect->is_fork ? "the release, peers and sentries of" : subjects[doubt]);
    write_names(out, list, json_array_size(list), most);
    fputs(is_older ? ", whose stagger is too old to report them" : "", out);
}

static const char *get_advice(const struct prospect *prospect, const struct cause *cause)
{
    bool is_jail = cause->part == OUTLOOK_BLOCKING && prospect->is_blocker_jailed;
    return is_jail ? JAIL_ADVICE : cause->advice;
}

/* If the chain stops for good, the hosts do not matter. */
static bool does_cause_matter(const struct prospect *prospect, const struct cause *cause)
{
    return is_cause_named(prospect, cause->part) && cause->part != OUTLOOK_OTHER_RELEASE &&
           !(prospect->outlook.is_fatal && outlook_get_share(cause->part) != OUTLOOK_SHARE_NONE);
}

static void write_way_out(FILE *out, const struct prospect *prospect)
{
    const struct shell_line cancel = advise_cancellation(prospect);
    char line[SHELL_TEXT_MAX];
    if (prospect->is_by_trustees)
        fputs("otherwise the trustees have to approve a later plan, which needs a different name "
              "and a release of dcld that knows it: "
              "`stagger tx submit-upgrade --name NAME --height HEIGHT`",
              out);
    else if (!prospect->has_time)
        fputs("otherwise the upgrade has to move to a later height", out);
    else if (*shell_write_line(&cancel, line))
        fprintf(out, "%scancel the plan: `%s`", is_plan_bad(prospect) ? "" : "or ", line);
    else
        fputs("it is too late to cancel the plan", out);
}

static void write_causes(FILE *out, const struct prospect *prospect)
{
    bool needs_way_out =
        prospect_get_answer(prospect) == OUTLOOK_WILL_NOT && !prospect->is_needed_back;
    for (size_t i = 0; i < CAUSE_COUNT && ftell(out) < PROSPECT_TEXT_MAX / 2; i++) {
        if (!does_cause_matter(prospect, &causes[i]))
            continue;
        fputs("; ", out);
        write_cause(out, prospect, &causes[i], NAMED_MAX);
        if (needs_way_out && is_plan_bad(prospect) && !can_unpause_help(prospect)) {
            fputs("; ", out);
            write_way_out(out, prospect);
            needs_way_out = false;
        }
        fputs(get_advice(prospect, &causes[i]), out);
    }
    if (needs_way_out) {
        fputs("; ", out);
        write_way_out(out, prospect);
    }
}

/* Returns a stream that writes at most `size` bytes to `text`, with their NUL; or NULL. */
static FILE *open_text(char *text, size_t size)
{
    text[0] = text[size - 1] = '\0';
    return fmemopen(text, size - 1, "w");
}

const char *prospect_explain_answer(const struct prospect *prospect, char text[PROSPECT_TEXT_MAX])
{
    static const char *const answers[] = {[OUTLOOK_NOT_KNOWN] = "",
                                          [OUTLOOK_WILL_CONTINUE] = "",
                                          [OUTLOOK_WILL_NOT] = "the network will not continue: "};
    FILE *out = open_text(text, PROSPECT_TEXT_MAX);
    if (!out)
        return text;
    fputs(answers[prospect_get_answer(prospect)], out);
    write_grounds(out, prospect);
    (void)fclose(out);
    return text;
}

/* Closes the stream of `text`, and appends that to the list. */
static void append_text(json_t *list, FILE *out, const char *text)
{
    (void)fclose(out);
    (void)json_array_append_new(list, json_text(text));
}

/* The plan's way out is left out where it is the row's command. */
json_t *prospect_list_causes(const struct prospect *prospect)
{
    const struct shell_line command = prospect_advise_on_plan(prospect);
    json_t *list = json_array();
    char text[PROSPECT_TEXT_MAX];
    FILE *out;
    if (prospect->is_needed_back)
        (void)json_array_append_new(list, json_string(NEEDED_BACK));
    if (do_releases_differ(prospect) && (out = open_text(text, sizeof text))) {
        write_releases(out, prospect, COUNTED);
        append_text(list, out, text);
    }
    for (const struct cause *cause = causes; cause < causes + CAUSE_COUNT; cause++) {
        if (!does_cause_matter(prospect, cause) || !(out = open_text(text, sizeof text)))
            continue;
        write_cause(out, prospect, cause, COUNTED);
        if (cause->part == OUTLOOK_BLOCKING || cause->part == OUTLOOK_FAILED)
            fputs(get_advice(prospect, cause), out);
        append_text(list, out, text);
    }
    for (enum prospect_doubt doubt = 0; doubt < DOUBT_COUNT; doubt++) {
        if (!prospect->unchecked[doubt] || !(out = open_text(text, sizeof text)))
            continue;
        write_unchecked(out, prospect, "", doubt, COUNTED);
        append_text(list, out, text);
    }
    if (prospect_get_answer(prospect) != OUTLOOK_WILL_NOT || prospect->is_needed_back ||
        !(out = open_text(text, sizeof text)))
        return list;
    if (!shell_has_command(&command)) {
        fputs("call their operators; ", out);
        write_way_out(out, prospect);
    } else if (can_unpause_help(prospect)) {
        fputs("return this validator to the set", out);
    } else {
        fputs("unless that is fixed in time, cancel the plan", out);
    }
    append_text(list, out, text);
    return list;
}

const char *prospect_describe(const struct prospect *prospect, char text[PROSPECT_TEXT_MAX])
{
    FILE *out = open_text(text, PROSPECT_TEXT_MAX);
    if (!out)
        return text;
    write_answer(out, prospect);
    if (prospect->is_needed_back)
        fputs("; " NEEDED_BACK ": `stagger unpause`", out);
    if (do_releases_differ(prospect)) {
        fputs("; ", out);
        write_releases(out, prospect, NAMED_MAX);
    }
    if (prospect_get_answer(prospect) != OUTLOOK_WILL_CONTINUE)
        write_causes(out, prospect);
    for (enum prospect_doubt doubt = 0; doubt < DOUBT_COUNT; doubt++)
        write_unchecked(out, prospect, "; ", doubt, NAMED_MAX);
    (void)fclose(out);
    return text;
}

/* --- as a problem --- */

static enum problem_code choose_code(const struct prospect *prospect)
{
    static const enum problem_code codes[] = {[OUTLOOK_NOT_KNOWN] = PROBLEM_NETWORK_NOT_KNOWN,
                                              [OUTLOOK_WILL_CONTINUE] =
                                                  PROBLEM_NETWORK_NEEDS_VALIDATOR,
                                              [OUTLOOK_WILL_NOT] = PROBLEM_NETWORK_WILL_NOT};
    return prospect_awaits_tries(prospect) ? PROBLEM_NETWORK_NOT_KNOWN_YET
                                           : codes[prospect_get_answer(prospect)];
}

/* Names who has which release, the one that counts first, and says what the others do. */
static void add_releases(const struct prospect *prospect, struct problem *problem)
{
    char role[PROBLEM_ROLE_MAX];
    const char *release;
    const json_t *list;
    problem_explain(problem, "a fork needs one release, but the hosts have several");
    for (int is_leading = 1; is_leading >= 0; is_leading--)
        json_object_foreach(prospect->releases, release, list)
        {
            if ((strcmp(release, prospect->release) == 0) == is_leading)
                problem_add_validators(problem, text_fit(role, sizeof role, "release %s", release),
                                       list, json_array_size(list));
        }
    problem_advise(problem, advice_mention(SHELL_LINE("stagger", "upgrade", "prepare", "--name",
                                                      prospect->name, "--file", "FILE"),
                                           "each host without %s brings that, or its --image",
                                           prospect->release));
}

/* Names the validators of each cause, and returns the step that calls their operators. */
static struct advice add_causes(const struct prospect *prospect, struct problem *problem)
{
    const char *first = "";
    for (const struct cause *cause = causes; cause < causes + CAUSE_COUNT; cause++) {
        if (!does_cause_matter(prospect, cause))
            continue;
        problem_add_validators(problem, cause->label, prospect->called[cause->part],
                               prospect->tally.count[cause->part]);
        /* The step for this host has the command, if it needs the same. */
        bool is_told = cause->part == OUTLOOK_UNCONFIRMED && prospect->own == OUTLOOK_UNCONFIRMED;
        if (!*first)
            first = is_told ? "; each has to confirm it too" : get_advice(prospect, cause);
    }
    return advice_say("call their operators%s", first);
}

static struct advice advise_on_own_part(const struct prospect *prospect)
{
    const struct shell_line command = prospect_advise(prospect);
    if (can_unpause_help(prospect))
        return advice_offer(command, "%s",
                            prospect->is_needed_back ? NEEDED_BACK
                                                     : "return this validator to the set");
    if (prospect_advise_on_plan(prospect).count > 0)
        return advice_offer(command, "unless that is fixed in time, cancel the plan");
    return prospect->own == OUTLOOK_UNCONFIRMED
               ? advice_offer(command, "confirm it here")
               : advice_offer(command, "see which operators to call");
}

struct problem prospect_make_problem(const struct prospect *prospect)
{
    struct problem problem = problem_make_about(choose_code(prospect), prospect->name);
    char text[PROSPECT_TEXT_MAX];
    FILE *out = open_text(text, sizeof text);
    if (out) {
        write_grounds(out, prospect);
        (void)fclose(out);
    }
    problem_explain(&problem, "%s", text);
    problem_advise(&problem, advise_on_own_part(prospect));
    if (do_releases_differ(prospect))
        add_releases(prospect, &problem);
    if (prospect_get_answer(prospect) == OUTLOOK_WILL_CONTINUE)
        return problem;
    uint32_t groups = problem.group_count;
    const struct advice call = add_causes(prospect, &problem);
    if (problem.group_count > groups)
        problem_advise(&problem, call);
    bool has_way_out = prospect->is_needed_back ||
                       (prospect_advise_on_plan(prospect).count > 0 && !can_unpause_help(prospect));
    if (prospect_get_answer(prospect) == OUTLOOK_WILL_NOT && !has_way_out &&
        (out = open_text(text, sizeof text))) {
        write_way_out(out, prospect);
        (void)fclose(out);
        problem_advise(&problem, advice_say("%s", text));
    }
    return problem;
}

/* --- as JSON --- */

static json_t *list_validators_to_call(const struct prospect *prospect)
{
    json_t *list = json_array();
    for (const struct cause *cause = causes; cause < causes + CAUSE_COUNT; cause++) {
        const json_t *called = prospect->called[cause->part];
        if (!is_cause_named(prospect, cause->part))
            continue;
        for (size_t i = 0; i < json_array_size(called); i++) {
            json_t *who = json_copy(json_array_get(called, i));
            json_set(who, "cause", json_string(cause->code));
            json_set(who, "text", json_string(cause->label));
            (void)json_array_append_new(list, who);
        }
    }
    return list;
}

const char *prospect_name_answer(enum outlook_answer answer)
{
    static const char *const codes[] = {[OUTLOOK_NOT_KNOWN] = "unknown",
                                        [OUTLOOK_WILL_CONTINUE] = "continues",
                                        [OUTLOOK_WILL_NOT] = "stops"};
    return codes[answer];
}

json_t *prospect_build_json(const struct prospect *prospect)
{
    char text[PROSPECT_TEXT_MAX];
    if (!prospect->name)
        return json_null();
    return json_pack("{s:o, s:s, s:o, s:o}", "name", json_text(prospect->name), "answer",
                     prospect_name_answer(prospect_get_answer(prospect)), "text",
                     json_text(prospect_describe(prospect, text)), "call",
                     list_validators_to_call(prospect));
}
