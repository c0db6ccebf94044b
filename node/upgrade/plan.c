/* Classifies upgrade plans, and computes their ids. */
#include <inttypes.h>
#include <string.h>

#include "coord/digest.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"
#include "proto/base/text.h"

#define RESOURCE_FIELDS 4

enum upgrade_method plan_get_method(const struct query_plan *plan)
{
    if (!plan->present || (plan->height <= 0 && plan->upgrade_time_s <= 0))
        return METHOD_NONE;
    if (plan->height > 0)
        return METHOD_AT_HEIGHT;
    return plan->instate && plan->skip_handler ? METHOD_ROLLING : METHOD_HALT;
}

enum ladder_kind plan_get_halt_kind(const struct agent *agent, const struct query_plan *plan)
{
    /* The chain halts whatever the plan gives as the old id. */
    if (plan->instate)
        return LADDER_SWITCH;
    bool same = !*plan->new_chain_id || strcmp(plan->new_chain_id, agent->self.chain_id) == 0;
    return same ? LADDER_FORK : LADDER_FORK_ID;
}

bool plan_leaves_node_unchanged(const struct agent *agent, const struct query_plan *plan)
{
    char text[FAULT_MAX];
    return plan->resource_count > 0 &&
           !*resource_list_ids(plan, agent->settings, RESOURCE_PROGRAM, text) &&
           !*resource_list_ids(plan, agent->settings, RESOURCE_UNKNOWN, text);
}

void plan_compute_id(const struct query_plan *plan, uint8_t id[HASH_SIZE])
{
    char text[500];
    struct digest *digest = digest_create();
    int size = snprintf(text, sizeof text, "stagger/plan/1\n%s\n%" PRId64 "\n%s\n%s\n%s\n",
                        plan->unescaped_name, plan->upgrade_time_s, plan->old_chain_id,
                        plan->new_chain_id, plan->instate ? "switch" : "fork");
    const struct digest_piece piece = {text, (size_t)size};
    memset(id, 0, HASH_SIZE);
    if (digest)
        digest_sha256(digest, &piece, 1, id);
    digest_destroy(&digest);
}

void plan_hash_resources(const struct query_plan *plan, uint8_t hash[HASH_SIZE])
{
    struct digest_piece pieces[QUERY_RESOURCES_MAX * RESOURCE_FIELDS];
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct query_resource *one = &plan->resources[i];
        const char *const fields[RESOURCE_FIELDS] = {one->id, one->url, one->version,
                                                     one->checksum};
        for (size_t j = 0; j < RESOURCE_FIELDS; j++)
            pieces[count++] = (struct digest_piece){fields[j], strlen(fields[j]) + 1};
    }
    struct digest *digest = digest_create();
    memset(hash, 0, HASH_SIZE);
    if (digest)
        digest_sha256(digest, pieces, count, hash);
    digest_destroy(&digest);
}

uint64_t plan_compute_content(const struct query_plan *plan)
{
    uint8_t hash[HASH_SIZE];
    char resources[HEX_TEXT(HASH_SIZE)], text[sizeof resources + 8];
    if (!plan->present)
        return 0;
    plan_hash_resources(plan, hash);
    hex_encode(hash, HASH_SIZE, resources);
    snprintf(text, sizeof text, "%s %d%d%d", resources, plan->instate, plan->skip_handler,
             plan->reboot_required);
    return text_hash(text);
}

uint64_t plan_combine_fingerprint(const char *name, int64_t time_s, uint64_t content)
{
    char text[RUNTIME_TARGET_MAX + 64];
    snprintf(text, sizeof text, "%" PRIx64 " %" PRId64 " %s", content, time_s, name);
    return text_hash(text);
}

uint64_t plan_compute_fingerprint(const struct query_plan *plan)
{
    return plan->present ? plan_combine_fingerprint(plan->name, plan->upgrade_time_s,
                                                    plan_compute_content(plan))
                         : 0;
}

/* Returns the block two below the latest, or NULL. A chain that halts for a plan has none such from
 * after the plan's time. */
static const struct view_pulse *find_settled_pulse(const struct agent *agent)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    return view && view_head(view).n > 2 ? view_pulse(view, height_before(view_head(view), 2))
                                         : NULL;
}

bool plan_is_past(const struct agent *agent, const struct query_plan *plan)
{
    const struct view_pulse *pulse = find_settled_pulse(agent);
    return plan_get_method(plan) == METHOD_HALT && plan->instate && pulse &&
           pulse->time.ms >= chain_upgrade_time(plan).ms;
}

const struct query_plan *plan_find_open(const struct agent *agent)
{
    const struct query_plan *plan = plan_find_coming(agent_facts(agent));
    const struct query_plan *executed = &agent_facts(agent)->current;
    if (!plan && plan_get_method(executed) == METHOD_HALT && executed->instate &&
        find_settled_pulse(agent))
        plan = executed;
    return plan && !plan_is_past(agent, plan) ? plan : NULL;
}

const struct query_plan *plan_find_scheduled(const struct agent *agent, enum upgrade_method way)
{
    const struct chain_facts *facts = agent_facts(agent);
    return facts->plan_at.known && plan_get_method(&facts->next) == way ? &facts->next : NULL;
}

const struct query_plan *plan_find_latest(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    return facts->next.present ? &facts->next : &facts->current;
}

const struct query_plan *plan_find_coming(const struct chain_facts *facts)
{
    const struct query_plan *found = NULL;
    if (facts->next.present)
        return facts->next.upgrade_time_s > 0 ? &facts->next : NULL;
    for (uint32_t i = 0; i < facts->ballot_count; i++) {
        const struct query_plan *plan = &facts->ballots[i].plan;
        bool can_come = !facts->ballots[i].scheduled && plan->upgrade_time_s > plan->enacted_s;
        if (can_come && (!found || (plan->vote_over && !found->vote_over)))
            found = plan;
    }
    return found;
}

const struct query_plan *plan_find_proposed(const struct chain_facts *facts)
{
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        if (!facts->ballots[i].scheduled && facts->ballots[i].plan.upgrade_time_s > 0)
            return &facts->ballots[i].plan;
    return NULL;
}

const struct chain_ballot *plan_find_ballot(const struct chain_facts *facts,
                                            const struct query_plan *plan)
{
    for (uint32_t i = 0; plan && i < facts->ballot_count; i++) {
        const struct chain_ballot *ballot = &facts->ballots[i];
        /* The plan is read before its votes, which can still be those of the open vote. */
        bool is_current = plan != &facts->next || ballot->scheduled || ballot->plan.vote_over;
        if (ballot->plan.proposal == plan->proposal && ballot->vote_count > 0 && is_current)
            return ballot;
    }
    return NULL;
}

const struct query_plan *plan_find_passed_switch(const struct agent *agent)
{
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_HALT);
    if (!plan || upgrade_now(agent).ms < chain_upgrade_time(plan).ms)
        plan = &agent_facts(agent)->current;
    return plan_is_past(agent, plan) ? plan : NULL;
}

bool plan_is_cancellation_known(const struct agent *agent, struct instant due)
{
    return upgrade_now(agent).ms < due.ms ||
           (agent_facts(agent)->plan_at.endpoint == 0 &&
            vitals_get_answer(&agent->vitals)->block.time.ms >= due.ms);
}

const char *plan_read_info(const struct agent *agent, const char *name)
{
    static char info[QUERY_INFO_MAX];
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct query_plan *next = plan_find_scheduled(agent, METHOD_AT_HEIGHT);
    snprintf(info, sizeof info, "%s", next && strcmp(name, next->name) == 0 ? next->info : "");
    if (!*info && *name && strcmp(upgrade_info_read_plan(tree->home).name, name) == 0)
        upgrade_info_read_info_field(tree, info, sizeof info);
    return info;
}
