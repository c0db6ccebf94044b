/* Collects the facts for the answer before a halt (coord/outlook.h), and puts it into words: who is
 * ready, how many can be spared, what was not checked, and whom to call. Every output shows this
 * one result. */
#ifndef STAGGER_NODE_UPGRADE_PROSPECT_H
#define STAGGER_NODE_UPGRADE_PROSPECT_H

#include <jansson.h>

#include "coord/outlook.h"
#include "node/base/shell.h"
#include "node/upgrade/report.h"

#define PROSPECT_TEXT_MAX 1100

struct agent;
struct chain_facts;

/* What was not checked of a validator that counts as ready. */
enum prospect_doubt {
    DOUBT_SENTRIES,
    DOUBT_RELEASE,
    DOUBT_UNTRIED,
    DOUBT_OLDER_AGENT,
    DOUBT_COUNT,
};

struct prospect {
    const char *name; /* of the upgrade; NULL: there is nothing to answer */
    struct outlook_tally tally;
    struct outlook outlook;
    struct outlook_timing timing; /* `left_ms` is set only if `has_time` */
    bool has_time;                /* the plan has a time, and validators vote on it */
    bool is_scheduled;
    bool is_by_trustees; /* they have approved the plan, and can only replace it */
    bool lacks_gossip;
    bool is_alone;                      /* it has gossip, and no connection to another agent */
    bool lacks_agent;                   /* only a node was asked */
    bool is_blocker_jailed;             /* one that stops the chain cannot unpause */
    uint64_t cancellation;              /* an open proposal that would cancel the plan, or 0 */
    struct rehearsal_text untried;      /* why the new version has not passed here, or "" */
    enum outlook_part own;              /* of this validator */
    json_t *called[OUTLOOK_PART_COUNT]; /* the first validators of each part, or NULL */
    json_t *parts;                      /* the part of each, by its address; or NULL */
    json_t *unchecked[DOUBT_COUNT];     /* the validators with each doubt, or NULL */
    bool is_fork;
    const char *release; /* that counts for a fork, if the hosts have several; otherwise NULL */
    json_t *releases;    /* an object with the validators of each, or NULL */
    bool is_needed_back; /* this validator is in a maintenance, and cannot be spared */
};

/* Collects the facts, and decides. The report is borrowed until prospect_free(). */
struct prospect prospect_collect(const struct agent *agent, const struct upgrade_report *upgrade);
/* Does the same for the scheduled plan with what a node tells, and borrows `facts`. */
struct prospect prospect_collect_from_node(const struct chain_facts *facts, struct instant now);
void prospect_free(struct prospect *prospect);

/* Returns the height of DCL's upgrade if that cannot spare this validator now (readiness.h), or
 * else HEIGHT_NONE. */
struct height prospect_find_need(const struct agent *agent);

/* Returns whether KIRA's plan is due. The answer has then neither ended nor changed. */
bool prospect_is_overtaken(const struct agent *agent);

/* --- prospect_report.c --- */

/* Writes the answer, whom to call and what to do, and returns `text`. */
const char *prospect_describe(const struct prospect *prospect, char text[PROSPECT_TEXT_MAX]);
/* Returns the same as a problem, for a prospect that is worth an alert. */
struct problem prospect_make_problem(const struct prospect *prospect);
/* Returns the command that this host's operator types first. */
struct shell_line prospect_advise(const struct prospect *prospect);
/* These give the same in parts, for the checklist: the answer without the upgrade's name, a new
 * array that counts the validators of each cause and of what was not checked, and the command that saves or
 * cancels a plan that is in trouble, which can be empty. */
const char *prospect_explain_answer(const struct prospect *prospect, char text[PROSPECT_TEXT_MAX]);
json_t *prospect_list_causes(const struct prospect *prospect);
struct shell_line prospect_advise_on_plan(const struct prospect *prospect);
/* Returns whether other agents would report on this upgrade, and this one would hear them. */
bool prospect_can_hear_reports(const struct prospect *prospect);
/* Returns whether only first tries, or this host's rehearsal, keep the answer from being known. */
bool prospect_awaits_tries(const struct prospect *prospect);
/* Returns the key outlook as a new value, which is null if there is nothing to answer. */
json_t *prospect_build_json(const struct prospect *prospect);
/* Returns the answer as it is shown. While votes can still come, there is none. */
enum outlook_answer prospect_get_answer(const struct prospect *prospect);
/* Returns the answer's value in JSON, such as "stops". */
const char *prospect_name_answer(enum outlook_answer answer);

#endif
