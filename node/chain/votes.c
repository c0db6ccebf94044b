#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/chain/internal.h"
#include "proto/base/utc.h"

#define TAG_VOTERS 1u       /* beside the ballot's number, twice */
#define LAST_S 253402300799 /* the end of the year 9999 */

static void votes_finish(struct ask *ask)
{
    struct chain_facts *facts = &ask->job.chain->facts;
    struct ask_votes *v = &ask->votes;
    ballots_destroy(facts->ballots, facts->ballot_count + facts->cancel_count);
    facts->ballots = v->ballots;
    facts->ballot_count = v->count - v->cancels;
    facts->cancel_count = v->cancels;
    *v = (struct ask_votes){0};
    ask_end(ask, CHAIN_VOTES, NULL);
}

static void votes_take(struct chain_ballot *ballot, struct query_votes *votes)
{
    ballot->votes = votes->votes;
    ballot->vote_count = votes->count;
    *votes = (struct query_votes){0};
}

/* Votes of one ballot, or who may give one. A chain that does not tell the voters is taken to have
 * all. */
static bool detail_take(struct chain_ballot *ballot, bool voters, struct told *told)
{
    struct query_votes votes;
    if (!told->good)
        return false;
    if (voters)
        return query_voters_read(told->value, told->size, &ballot->voters, &ballot->voter_count,
                                 &told->fault);
    if (!query_votes_read(told->value, told->size, &votes, &told->fault))
        return false;
    votes_take(ballot, &votes);
    return true;
}

/* Both questions about one proposal; `tag` and the next one tell them apart. */
static void details_ask(struct ask *ask, uint64_t proposal, query_handler *done, uint32_t tag)
{
    struct query query;
    query_votes(proposal, &query);
    job_query(&ask->job, "votes", &query, 0, ask->endpoint, done, tag);
    query_voters(proposal, &query);
    job_query(&ask->job, "voters", &query, 0, ask->endpoint, done, tag + TAG_VOTERS);
}

static void detail_done(struct job *job, uint32_t tag, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct ask_votes *v = &ask->votes;
    bool voters = tag & TAG_VOTERS, untold = voters && !told->good && told->outcome == RPC_OK;
    told->good = detail_take(&v->ballots[tag / 2], voters, told) || untold;
    if (!told->good)
        ask_over(ask, CHAIN_VOTES, told);
    else if (--v->left == 0)
        votes_finish(ask);
}

void chain_list_expired_proposals(struct chain *chain)
{
    chain->lists_expired = true;
}

/* Returns whether it is too late to approve this plan after the block at `height`. */
static bool has_height_passed(const struct query_plan *plan, int64_t height)
{
    return plan->height > 0 && plan->height <= height;
}

/* Returns the time of a block that the asked node has had recently, in seconds, or 0. */
static int64_t get_chain_time_s(const struct ask *ask)
{
    const struct chain *chain = ask->job.chain;
    const struct chain_comparison *all = &chain->comparison;
    int64_t compared_ms =
        ask->endpoint < all->count ? all->witnesses[ask->endpoint].status.latest_time_ms : 0;
    int64_t asked_ms = chain->facts.status.latest_time_ms;
    return (compared_ms > asked_ms ? compared_ms : asked_ms) / 1000;
}

/* Returns whether the proposal might still wait for its least number of blocks. A height that is
 * further ahead than any proposal's is one of the chain before a fork. */
static bool awaits_blocks(const struct chain_facts *facts, const struct query_plan *proposal,
                          int64_t height)
{
    const struct query_properties *rules = &facts->properties;
    if (proposal->enacted_height < height)
        return false;
    return !facts->properties_at.known ||
           (uint64_t)proposal->enacted_height - (uint64_t)height <=
               rules->min_proposal_end_blocks + rules->min_proposal_enactment_blocks;
}

/* Returns whether a proposal that KIRA lists as open at `height` can never take effect. sekaid
 * imports a proposal without its place in the queue, so one that was open at a fork or a return
 * stays pending for ever. */
static bool is_proposal_void(const struct ask *ask, const struct query_plan *proposal,
                             int64_t height)
{
    const struct query_plan *current = &ask->plans[0];
    int64_t now_s = get_chain_time_s(ask);
    if (!ask->job.chain->driver->plans_have_time)
        return false;
    bool is_from_before_fork = current->present && !current->instate && proposal->submitted_s > 0 &&
                               proposal->submitted_s < current->upgrade_time_s;
    bool is_plan_too_late = proposal->upgrade_time_s > 0 && proposal->upgrade_time_s < now_s;
    bool is_overdue = proposal->enacted_s > 0 && proposal->enacted_s < now_s &&
                      !awaits_blocks(&ask->job.chain->facts, proposal, height);
    return is_from_before_fork || is_plan_too_late || is_overdue;
}

/* The scheduled plan first; its own proposal is not listed twice, and a void one not at all. */
static bool ballots_take(struct ask *ask, struct query_ballots *from, int64_t height,
                         struct fault *fault)
{
    struct ask_votes *v = &ask->votes;
    const struct query_plan *next = &ask->plans[1];
    v->ballots = calloc(from->count + from->cancel_count + 1, sizeof *v->ballots);
    if (!v->ballots)
        return fault_set(fault, "proposals: out of memory");
    if (next->present)
        v->ballots[v->count++] = (struct chain_ballot){.plan = *next, .scheduled = true};
    for (uint32_t i = 0; i < from->count; i++) {
        const struct query_plan *plan = &from->ballots[i].plan;
        if ((next->present && next->proposal && plan->proposal == next->proposal) ||
            is_proposal_void(ask, plan, height))
            continue;
        if (has_height_passed(plan, height) && !ask->job.chain->lists_expired)
            continue;
        struct chain_ballot *to = &v->ballots[v->count++];
        to->plan = *plan;
        votes_take(to, &from->ballots[i].votes);
    }
    for (uint32_t i = 0; i < from->cancel_count; i++) {
        if (is_proposal_void(ask, &from->cancels[i].plan, height))
            continue;
        v->ballots[v->count++].plan = from->cancels[i].plan;
        v->cancels++;
    }
    return true;
}

static void ballots_done(struct job *job, uint32_t topic, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct ask_votes *v = &ask->votes;
    struct query_ballots ballots;
    int64_t height = told->height > 0 ? told->height : job->chain->facts.status.latest_height;
    told->good = told->good && query_ballots_read(job->chain->driver->query, told->value,
                                                  told->size, &ballots, &told->fault);
    if (told->good) {
        told->good = ballots_take(ask, &ballots, height, &told->fault);
        query_ballots_destroy(&ballots);
    }
    if (!told->good) {
        ask_over(ask, topic, told);
        return;
    }
    for (uint32_t i = 0; job->chain->driver->validators_vote && i < v->count; i++)
        if (v->ballots[i].plan.proposal > 0) {
            details_ask(ask, v->ballots[i].plan.proposal, detail_done, 2 * i);
            v->left += 2;
        }
    if (v->left == 0)
        votes_finish(ask);
}

void ask_votes_start(struct ask *ask)
{
    struct query query;
    query_ballots(ask->job.chain->driver->query, &query);
    job_query(&ask->job, "proposals", &query, 0, ask->endpoint, ballots_done, CHAIN_VOTES);
}

/* --- the plan that was carried out last --- */

/* What nobody tells is not held against a pause: it counts as one by hand. */
static void passed_done(struct job *job, uint32_t voters, struct told *told)
{
    struct ask *ask = (struct ask *)job;
    struct chain_ballot *passed = &ask->passed;
    passed->scheduled &= detail_take(passed, voters, told);
    if (--ask->passed_left > 0)
        return;
    bool unvoted =
        passed->scheduled && passed->vote_count > 0 && chain_vote_missing(passed, ask->account);
    job->chain->facts.unvoted = unvoted ? passed->plan.proposal : 0;
    free(passed->votes);
    free(passed->voters);
    *passed = (struct chain_ballot){0};
    ask_self_finish(ask);
}

void chain_came_back(struct chain *chain, uint64_t proposal)
{
    chain->failed = proposal;
}

void ask_passed_start(struct ask *ask)
{
    const struct chain *chain = ask->job.chain;
    const struct chain_facts *facts = &chain->facts;
    uint64_t proposal = facts->plan_at.known ? facts->current.proposal : 0;
    if (facts->plan_at.known && chain->failed > proposal)
        proposal = chain->failed;
    if (!chain->driver->validators_vote || ask->record.status != COORD_IS_PAUSED || proposal == 0 ||
        proposal == facts->unvoted) {
        ask_self_finish(ask);
        return;
    }
    ask->passed = (struct chain_ballot){.plan.proposal = proposal, .scheduled = true};
    ask->passed_left = 2;
    details_ask(ask, proposal, passed_done, 0);
}

/* --- what they say --- */

static const struct query_vote *vote_find(const struct chain_ballot *ballot,
                                          const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    return address_find(account, ballot->votes, ballot->vote_count, sizeof *ballot->votes);
}

bool chain_voted_yes(const struct chain_ballot *ballot, const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    const struct query_vote *vote = vote_find(ballot, account);
    return vote && vote->option == 1;
}

bool chain_may_vote(const struct chain_ballot *ballot, const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    return !ballot->voters ||
           address_find(account, ballot->voters, ballot->voter_count, sizeof *ballot->voters);
}

bool chain_vote_missing(const struct chain_ballot *ballot,
                        const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    return chain_may_vote(ballot, account) && !chain_voted_yes(ballot, account);
}

/* DCL's trustees decide about upgrades, and nobody is paused for his vote: a validator has none to give. */
const struct chain_ballot *chain_unvoted(const struct chain *chain,
                                         const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    const struct chain_facts *facts = &chain->facts;
    for (uint32_t i = 0; chain->driver->validators_vote && i < facts->ballot_count; i++)
        if (chain_vote_missing(&facts->ballots[i], account))
            return &facts->ballots[i];
    return NULL;
}

const struct chain_ballot *chain_undecided(const struct chain *chain,
                                           const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    const struct chain_facts *facts = &chain->facts;
    for (uint32_t i = facts->ballot_count; i < facts->ballot_count + facts->cancel_count; i++)
        if (!facts->ballots[i].plan.vote_over && chain_may_vote(&facts->ballots[i], account) &&
            !vote_find(&facts->ballots[i], account))
            return &facts->ballots[i];
    return NULL;
}

const char *chain_upgrade_kind(const struct query_plan *plan)
{
    return plan->upgrade_time_s == 0 ? "height"
           : !plan->instate          ? "fork"
           : plan->skip_handler      ? "rolling"
                                     : "switch";
}

json_t *chain_resources_json(const struct query_plan *plan)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct query_resource *resource = &plan->resources[i];
        json_array_append_new(list, json_pack("{s:o, s:o, s:o, s:o}", "id", json_text(resource->id),
                                              "url", json_text(resource->url), "version",
                                              json_text(resource->version), "checksum",
                                              json_text(resource->checksum)));
    }
    return list;
}

const char *chain_doubt_id(const char *old_chain_id, const char *chain_id,
                           char text[CHAIN_DOUBT_MAX])
{
    *text = '\0';
    if (*old_chain_id && *chain_id && strcmp(old_chain_id, chain_id) != 0)
        snprintf(text, CHAIN_DOUBT_MAX,
                 "old_chain_id is %s, but this chain is %s: the upgrade happens here all the same",
                 old_chain_id, chain_id);
    return text;
}

const char *chain_doubt_time(int64_t upgrade_time_s, int64_t enacted_s, char text[CHAIN_DOUBT_MAX])
{
    char earliest[UTC_TEXT_MAX];
    enacted_s = enacted_s < LAST_S ? enacted_s : LAST_S;
    *text = '\0';
    if (upgrade_time_s > 0 && upgrade_time_s <= enacted_s)
        snprintf(text, CHAIN_DOUBT_MAX,
                 "its upgrade time comes before an accepted proposal takes effect, at %s or later: "
                 "the chain drops such a plan silently",
                 utc_text_whole(enacted_s * 1000, earliest));
    return text;
}

const char *chain_doubt(const struct chain *chain, char text[CHAIN_DOUBT_MAX])
{
    const struct chain_facts *facts = &chain->facts;
    const struct query_plan *plan =
        facts->next.present || facts->ballot_count == 0 ? &facts->next : &facts->ballots->plan;
    return *chain_doubt_id(plan->old_chain_id, facts->status.chain_id, text)
               ? text
               : chain_doubt_time(plan->upgrade_time_s, plan->enacted_s, text);
}

struct instant chain_upgrade_time(const struct query_plan *plan)
{
    return plan->upgrade_time_s < INT64_MAX / 1000 ? (struct instant){plan->upgrade_time_s * 1000}
                                                   : INSTANT_NEVER;
}

/* The earliest of them. */
static void time_take(const struct query_plan *from, struct coord_plan *to)
{
    struct instant time = chain_upgrade_time(from);
    if (time.ms > 0 && time.ms < to->upgrade_time.ms)
        to->upgrade_time = time;
}

struct coord_plan chain_plan(const struct chain *chain, const uint8_t account[ACCOUNT_ADDRESS_SIZE])
{
    const struct chain_facts *facts = &chain->facts;
    struct coord_plan plan = {.voted_yes = !chain_unvoted(chain, account),
                              .upgrade_time = INSTANT_NEVER};
    if (facts->next.present && facts->next.height > 0 && !chain->driver->watches_only)
        plan.height = height_at((uint64_t)facts->next.height);
    if (facts->next.present && facts->ballot_count == 0) { /* votes were not asked for */
        plan.pending = true;
        plan.voted_yes = !chain->driver->validators_vote;
        time_take(&facts->next, &plan);
    }
    for (uint32_t i = 0; i < facts->ballot_count; i++) {
        plan.pending = true;
        time_take(&facts->ballots[i].plan, &plan);
    }
    return plan;
}
