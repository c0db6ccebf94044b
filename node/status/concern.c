/* Collects and sorts the concerns, and converts them to JSON (concern.h). */
#include "node/status/concern.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/status/concern_halt.h"
#include "node/status/concern_keep.h"
#include "node/status/concern_key.h"
#include "node/status/concern_stopped.h"
#include "node/status/follower.h"
#include "node/status/draw_wait.h"
#include "node/status/status.h"
#include "node/status/verdict.h"

/* --- collecting --- */

/* Sorts the concerns, the most urgent first. Equal concerns stay in the order in which they were
 * found. */
static void sort_by_urgency(struct concerns *all)
{
    for (uint32_t i = 1; i < all->count; i++) {
        const struct concern moved = all->list[i];
        uint32_t at = i;
        for (; at > 0; at--) {
            const struct concern *before = &all->list[at - 1];
            if (before->level > moved.level ||
                (before->level == moved.level &&
                 concern_get_row(before)->whose <= concern_get_row(&moved)->whose))
                break;
            all->list[at] = *before;
        }
        all->list[at] = moved;
    }
}

struct concerns *concerns_create(void)
{
    struct concerns *all = malloc(sizeof *all); /* most of it is never touched */
    assert(all);
    all->count = all->known = all->proven = 0;
    all->does_node_work = false;
    return all;
}

struct concerns *concerns_collect_for_alerts(const struct agent *agent)
{
    struct concerns *all = concerns_create();
    concerns_check_stopped(agent, all);
    concerns_check_node(agent, all);
    concerns_check_signing_file(agent, all);
    concerns_check_witness(agent, all);
    if (agent_is_follower(agent))
        concerns_check_follower(agent, all);
    concerns_check_validator(agent, all);
    concerns_check_upgrade(agent, all);
    concerns_check_agreed(agent, all);
    concerns_check_network(agent, all);
    concerns_check_halt(agent, all);
    concerns_check_group(agent, all);
    concerns_check_draw(agent, all);
    concerns_check_outage(agent, all);
    concerns_check_loaded(agent, all);
    concerns_check_proposals(agent, all);
    concerns_keep_sequels(agent, all);
    concerns_pass_on_nodes_steps(agent, all);
    for (uint32_t i = 0; i < all->count; i++)
        concern_restore_start_time(agent, &all->list[i]);
    sort_by_urgency(all);
    concerns_put_halt_first(agent, all);
    concerns_join_outage(agent, all);
    return all;
}

/* Moves a halt of the chain before this node's failure at its block, which all nodes can have. */
static void put_stopped_chain_first(struct concerns *all)
{
    const struct concern *found = concerns_find_case(all, PROBLEM_CHAIN_STOPPED);
    if (!found || all->list[0].problem.code != PROBLEM_CONSENSUS_FAILURE)
        return;
    const struct concern halt = *found;
    memmove(&all->list[1], &all->list[0], (size_t)(found - all->list) * sizeof halt);
    all->list[0] = halt;
}

struct concerns *concerns_collect(const struct agent *agent)
{
    struct concerns *all = concerns_collect_for_alerts(agent);
    concerns_show_standing_outage(agent, all);
    sort_by_urgency(all);
    put_stopped_chain_first(all);
    return all;
}

/* --- as JSON --- */

static json_t *build_concern_json(const struct concern *concern)
{
    static const char *const whose[] = {"validator", "upgrade", "network"};
    json_t *object = json_pack(
        "{s:s, s:s, s:s, s:o, s:o, s:o}", "kind", message_kind_name(concern->kind), "whose",
        whose[concern_get_row(concern)->whose], "level", message_level_name(concern->level),
        "since", agent_time_json((struct instant){concern->since_ms}), "text",
        json_text(problem_describe(concern->problem).text), "about", json_text(concern->about));
    json_object_update_new(object, problem_build_json(&concern->problem));
    json_set(object, "summary", json_text(problem_summarize_fields(concern->problem).text));
    return object;
}

json_t *concerns_json(const struct agent *agent, const struct concerns *all)
{
    json_t *list = json_array();
    char headline[MESSAGE_TEXT_MAX];
    for (uint32_t i = 0; i < all->count; i++)
        json_array_append_new(list, build_concern_json(&all->list[i]));
    verdict_write_headline(agent, all, headline, sizeof headline);
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "verdict", verdict_build_json(agent, all),
                     "headline", json_text(headline), "concerns", list, "past",
                     concerns_past_json(agent), "situation", concerns_name_situation(agent));
}
