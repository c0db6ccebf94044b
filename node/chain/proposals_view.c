/* Describes the upgrades that are being voted on, for people and as JSON (proposals.h). */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/chain/proposals.h"

#define LAST_MS INT64_C(253402300799000) /* the end of the year 9999 */
#define MINUTE_S 60
#define HOUR_S 3600
#define DAY_S 86400

const struct query_proposal *proposals_find_successor(const struct chain_proposals *proposals,
                                                      const struct query_proposal *proposal)
{
    const struct query_proposal *last = NULL;
    for (uint32_t i = 0; !proposal->cancels && i < proposals->count; i++)
        if (proposals->list[i].height == proposal->height &&
            (!last || proposals->list[i].voting_end_s >= last->voting_end_s))
            last = &proposals->list[i];
    return last && last->id != proposal->id ? last : NULL;
}

/* --- a height as a time --- */

/* Returns the Unix time at which a future block is expected, or 0 if that is not known or no
 * calendar has it. */
static int64_t estimate_time_ms(const struct chain_proposals *proposals, int64_t height)
{
    int64_t blocks = height - proposals->height;
    if (blocks <= 0 || proposals->block_us <= 0 ||
        blocks > (LAST_MS - proposals->time_ms) * 1000 / proposals->block_us)
        return 0;
    return proposals->time_ms + blocks * proposals->block_us / 1000;
}

const char *proposals_describe_time(const struct chain_proposals *proposals, int64_t height,
                                    char text[PROPOSALS_WHEN_MAX])
{
    static const struct {
        int64_t seconds;
        const char *name;
    } units[] = {{DAY_S, "days"}, {HOUR_S, "hours"}, {MINUTE_S, "minutes"}, {1, "seconds"}};
    char time[UTC_TEXT_MAX];
    int64_t time_ms = estimate_time_ms(proposals, height);
    int64_t left_s = (time_ms - proposals->time_ms) / 1000;
    size_t unit = 0;
    while (units[unit].seconds > 1 && left_s < 2 * units[unit].seconds)
        unit++;
    *text = '\0';
    if (time_ms > 0)
        snprintf(text, PROPOSALS_WHEN_MAX, "about %s, in %" PRId64 " %s",
                 utc_text_whole(time_ms, time),
                 (left_s + units[unit].seconds / 2) / units[unit].seconds, units[unit].name);
    return text;
}

/* --- the sentence --- */

/* Returns whether the proposal's height will have passed by the end of the vote. x/upgrade then
 * refuses its plan. */
static bool comes_too_early(const struct chain_proposals *proposals,
                            const struct query_proposal *proposal)
{
    int64_t time_ms = estimate_time_ms(proposals, proposal->height);
    return time_ms > 0 && time_ms < proposal->voting_end_s * 1000;
}

/* Writes a clause on what stands against the proposal's plan, or "". */
static void describe_obstacle(const struct chain_facts *facts,
                              const struct query_proposal *proposal, char *text, size_t size)
{
    const struct chain_proposals *proposals = facts->proposals;
    const struct query_proposal *successor = proposals_find_successor(proposals, proposal);
    const struct query_plan *next = &facts->next;
    *text = '\0';
    if (proposal->height <= proposals->height)
        snprintf(text, size, "; that height has passed, so it cannot take effect");
    else if (successor)
        snprintf(text, size,
                 "; the later proposal %" PRIu64 " for the same height counts if it passes",
                 successor->id);
    else if (next->present &&
             (next->height != proposal->height || strcmp(next->name, proposal->name) != 0))
        snprintf(text, size,
                 "; upgrade %s is scheduled for height %" PRId64
                 ", and counts unless this one is accepted",
                 name_shorten(next->name).text, next->height);
    else if (comes_too_early(proposals, proposal))
        snprintf(text, size, "; at this pace the height comes before the vote ends");
}

const char *proposals_describe(const struct chain_facts *facts,
                               const struct query_proposal *proposal, char text[PROPOSALS_TEXT_MAX])
{
    char time[UTC_TEXT_MAX] = "", when[PROPOSALS_WHEN_MAX], obstacle[200];
    if (proposal->voting_end_s > 0)
        (void)utc_text_whole(proposal->voting_end_s * 1000, time);
    size_t used = (size_t)snprintf(text, PROPOSALS_TEXT_MAX,
                                   "proposal %" PRIu64 " is being voted on%s%s: ", proposal->id,
                                   *time ? " until " : "", time);
    if (!proposal->cancels) {
        describe_obstacle(facts, proposal, obstacle, sizeof obstacle);
        (void)proposals_describe_time(facts->proposals, proposal->height, when);
        snprintf(text + used, PROPOSALS_TEXT_MAX - used, "upgrade %s at height %" PRId64 "%s%s%s",
                 name_shorten(proposal->name).text, proposal->height, *when ? ", " : "", when,
                 obstacle);
    } else if (facts->next.present) {
        snprintf(text + used, PROPOSALS_TEXT_MAX - used,
                 "it would cancel upgrade %s at height %" PRId64,
                 name_shorten(facts->next.name).text, facts->next.height);
    } else {
        snprintf(text + used, PROPOSALS_TEXT_MAX - used,
                 "it would cancel whichever upgrade is scheduled then; none is now");
    }
    return text;
}

const char *proposals_describe_signal(const struct chain_proposals *proposals,
                                      char text[PROPOSALS_TEXT_MAX])
{
    char when[PROPOSALS_WHEN_MAX];
    if (!proposals || proposals->signal.height == 0)
        return NULL;
    (void)proposals_describe_time(proposals, proposals->signal.height, when);
    snprintf(text, PROPOSALS_TEXT_MAX,
             "the validators have signalled version %" PRIu64 ", which begins after block %" PRId64
             "%s%s; install a binary that supports it before then, as you would a patch",
             proposals->signal.version, proposals->signal.height, *when ? ", " : "", when);
    return text;
}

bool proposals_is_vote_over(const struct query_proposal *proposal)
{
    return proposal->voting_end_s > 0 && proposal->voting_end_s * 1000 <= zclock_time();
}

/* --- as JSON --- */

static json_t *build_time_json(int64_t time_ms)
{
    char text[UTC_TEXT_MAX];
    return time_ms > 0 ? json_string(utc_text_whole(time_ms, text)) : json_null();
}

static json_t *build_proposal_json(const struct chain_facts *facts,
                                   const struct query_proposal *proposal)
{
    const struct chain_proposals *proposals = facts->proposals;
    char text[PROPOSALS_TEXT_MAX];
    bool is_taken = facts->next.present && facts->next.height == proposal->height;
    return json_pack(
        "{s:o, s:b, s:o, s:o, s:o, s:o, s:b, s:o, s:o}", "proposal", json_number(proposal->id),
        "cancels", proposal->cancels, "name", json_some(proposal->name), "height",
        proposal->cancels ? json_null() : json_integer(proposal->height), "time",
        build_time_json(estimate_time_ms(proposals, proposal->height)), "voting_end",
        build_time_json(proposal->voting_end_s * 1000), "counts",
        !is_taken && !proposals_find_successor(proposals, proposal), "title",
        json_text(proposal->title), "text", json_text(proposals_describe(facts, proposal, text)));
}

void proposals_add_json(const struct chain_proposals *proposals, json_t *object)
{
    char text[PROPOSALS_TEXT_MAX];
    json_t *signal = json_null();
    if (proposals_describe_signal(proposals, text))
        signal =
            json_pack("{s:o, s:I, s:o, s:o}", "version", json_number(proposals->signal.version),
                      "height", (json_int_t)proposals->signal.height, "time",
                      build_time_json(estimate_time_ms(proposals, proposals->signal.height)),
                      "text", json_text(text));
    json_set(object, "proposals_trouble", json_some(proposals ? proposals->trouble : ""));
    json_set(object, "signalled", signal);
}

static json_t *list_proposals(const struct chain_facts *facts, bool is_fresh)
{
    const struct chain_proposals *proposals = facts->proposals;
    if (!proposals || proposals->height == 0)
        return json_null();
    json_t *list = json_array();
    for (uint32_t i = proposals->count; i-- > 0;)
        if (is_fresh || !proposals_is_vote_over(&proposals->list[i]))
            (void)json_array_append_new(list, build_proposal_json(facts, &proposals->list[i]));
    return list;
}

json_t *proposals_list_json(const struct chain_facts *facts)
{
    return list_proposals(facts, false);
}

json_t *proposals_list_fresh_json(const struct chain_facts *facts)
{
    return list_proposals(facts, true);
}

static json_t *build_summary_json(const char *name, int64_t height)
{
    return json_pack("{s:o, s:o}", "name", json_text(name), "height",
                     height > 0 ? json_integer(height) : json_null());
}

json_t *proposals_summarize(const struct chain_facts *facts)
{
    const struct chain_proposals *proposals = facts->proposals;
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        if (!facts->ballots[i].scheduled && !facts->ballots[i].plan.vote_over)
            return build_summary_json(facts->ballots[i].plan.name, facts->ballots[i].plan.height);
    for (uint32_t i = proposals && proposals->is_current ? proposals->count : 0; i-- > 0;)
        if (!proposals->list[i].cancels && !proposals_is_vote_over(&proposals->list[i]))
            return build_summary_json(proposals->list[i].name, proposals->list[i].height);
    return json_null();
}
