/* Shows the proposals of x/gov in `stagger chain plan` (chain_proposals.h). */
#include "node/command/chain_proposals.h"

#include <inttypes.h>

#include "node/chain/proposals.h"
#include "node/command/plan_view.h"

/* Returns the proposal's plan, with the binaries that its info lists. */
static struct query_plan convert_to_plan(const struct chain_look *look,
                                         const struct query_proposal *proposal)
{
    struct query_plan plan = {.present = true, .height = proposal->height};
    snprintf(plan.name, sizeof plan.name, "%s", proposal->name);
    snprintf(plan.title, sizeof plan.title, "%s", proposal->title);
    snprintf(plan.description, sizeof plan.description, "%s", proposal->summary);
    snprintf(plan.info, sizeof plan.info, "%s", proposal->info);
    return plan_view_add_info_binaries(look->driver, &plan);
}

/* Returns a new array with what looks wrong about the plan's files. The proposal's own sentence
 * judges its height. */
static json_t *list_doubts(const struct chain_look *look, const struct query_plan *plan)
{
    const struct plan_view_context context = {.chain = look->driver, .chain_id = ""};
    return plan->height > 0 ? plan_view_list_warnings(plan, &context) : json_array();
}

void chain_proposals_add_json(const struct chain_look *look, json_t *object)
{
    const struct chain_proposals *proposals = look->facts->proposals;
    if (!proposals)
        return;
    json_t *list = proposals_list_fresh_json(look->facts);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct query_plan plan =
            convert_to_plan(look, &proposals->list[proposals->count - 1 - i]);
        (void)json_object_update_new(
            json_array_get(list, i),
            json_pack("{s:o, s:o, s:o, s:o}", "description", json_text(plan.description), "info",
                      json_text(plan.info), "files", plan_view_list_files(&plan), "doubts",
                      list_doubts(look, &plan)));
    }
    json_set(object, "proposals", list);
    json_set(object, "proposals_left_out", json_number(proposals->left_out));
    proposals_add_json(proposals, object);
}

static void print_proposal(const struct chain_look *look, const struct query_proposal *proposal)
{
    const struct query_plan plan = convert_to_plan(look, proposal);
    char text[PROPOSALS_TEXT_MAX];
    json_t *doubts = list_doubts(look, &plan);
    putchar('\n');
    print_line(stdout, "P%s", proposals_describe(look->facts, proposal, text) + 1);
    plan_view_list_texts(&plan, plan_view_print_field, NULL);
    plan_view_print_files(&plan, doubts);
    json_decref(doubts);
}

void chain_proposals_print(const struct chain_look *look)
{
    const struct chain_proposals *proposals = look->facts->proposals;
    char text[PROPOSALS_TEXT_MAX];
    if (!proposals)
        return;
    if (proposals_describe_signal(proposals, text))
        print_line(stdout, "T%s.", text + 1);
    if (*proposals->trouble)
        print_line(stdout, "Whether %s upgrade is being voted on is not known: %s",
                   proposals->count > 0 ? "a further" : "an", proposals->trouble);
    else if (proposals->count == 0)
        puts("No upgrade is being voted on.");
    for (uint32_t i = proposals->count; i-- > 0;)
        print_proposal(look, &proposals->list[i]);
    if (proposals->left_out > 0)
        printf("\n%" PRIu32 " older proposals for an upgrade are not shown.\n",
               proposals->left_out);
    if (proposals->count > 0)
        puts("\nAnyone can propose: nothing of a proposal is downloaded or run before it is "
             "accepted.");
}
