/* Finds the upgrades among the proposals of x/gov (proposals.h). */
#include "proto/query/proposals.h"

#include "proto/query/internal.h"

#define STATUS_VOTING 2
#define WRAPPERS_MAX 3      /* messages around the one with the plan */
#define LAST_S 253402300799 /* the end of the year 9999 */

enum content_kind {
    PLAN_IN_MESSAGE,
    PLAN_IN_IBC_MESSAGE,
    PLAN_IN_CONTENT,
    CANCEL_IN_MESSAGE,
    CANCEL_IN_CONTENT,
    WRAPS_CONTENT,
    WRAPS_MESSAGES,
};

/* An upgrade of IBC's client state schedules a plan of x/upgrade like any other. */
static const struct {
    const char *type_url;
    enum content_kind kind;
    const ProtobufCMessageDescriptor *type;
} contents[] = {
    {"/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade", PLAN_IN_MESSAGE,
     &cosmos__msg_software_upgrade__descriptor},
    {"/ibc.core.client.v1.MsgIBCSoftwareUpgrade", PLAN_IN_IBC_MESSAGE,
     &cosmos__msg_ibc_software_upgrade__descriptor},
    {"/cosmos.upgrade.v1beta1.SoftwareUpgradeProposal", PLAN_IN_CONTENT,
     &cosmos__upgrade_content__descriptor},
    {"/ibc.core.client.v1.UpgradeProposal", PLAN_IN_CONTENT, &cosmos__upgrade_content__descriptor},
    {"/cosmos.upgrade.v1beta1.MsgCancelUpgrade", CANCEL_IN_MESSAGE,
     &cosmos__msg_software_upgrade__descriptor},
    {"/cosmos.upgrade.v1beta1.CancelSoftwareUpgradeProposal", CANCEL_IN_CONTENT,
     &cosmos__upgrade_content__descriptor},
    {"/cosmos.gov.v1.MsgExecLegacyContent", WRAPS_CONTENT,
     &cosmos__msg_exec_legacy_content__descriptor},
    {"/cosmos.authz.v1beta1.MsgExec", WRAPS_MESSAGES, &cosmos__msg_exec__descriptor},
};
#define CONTENTS (sizeof contents / sizeof *contents)

void query_proposals(const struct query_proposals_page *page, struct query *query)
{
    Cosmos__QueryGovProposalsRequest request = COSMOS__QUERY_GOV_PROPOSALS_REQUEST__INIT;
    Cosmos__PageRequest pagination = COSMOS__PAGE_REQUEST__INIT;
    pagination.key = bounded_bytes(page->key, page->key_size);
    pagination.limit = page->limit;
    pagination.reverse = true;
    request.pagination = &pagination;
    query_pack(query,
               page->gov == QUERY_GOV_V1 ? "/cosmos.gov.v1.Query/Proposals"
                                         : "/cosmos.gov.v1beta1.Query/Proposals",
               &request.base);
}

/* Makes `plan` what the proposal does, unless x/upgrade would refuse it. */
static void take_plan(const Cosmos__UpgradePlan *plan, struct query_proposal *proposal)
{
    if (!plan || plan->name.len == 0 || plan->height <= 0)
        return;
    proposal->cancels = false;
    proposal->height = plan->height;
    QUERY_SAY(plan->name, proposal->name);
    QUERY_SAY(plan->info, proposal->info);
}

static void take_cancellation(struct query_proposal *proposal)
{
    proposal->cancels = true;
    proposal->height = 0;
    proposal->name[0] = proposal->info[0] = '\0';
}

/* Before SDK 0.47 only the content has a title. */
static void take_missing_texts(const Cosmos__UpgradeContent *content,
                               struct query_proposal *proposal)
{
    if (!*proposal->title)
        QUERY_SAY(content->title, proposal->title);
    if (!*proposal->summary)
        QUERY_SAY(content->description, proposal->summary);
}

/* Applies messages to `proposal` in their order. The chain holds one plan, so the last message
 * about it decides. */
static void apply_messages(struct arena *arena, Cosmos__Any *const *messages, size_t count,
                           unsigned wrappers, struct query_proposal *proposal)
{
    for (size_t i = 0; i < count && wrappers <= WRAPPERS_MAX; i++) {
        const Cosmos__Any *any = messages[i];
        size_t row = 0;
        while (any && row < CONTENTS && !query_is(&any->type_url, contents[row].type_url))
            row++;
        const void *message = any && row < CONTENTS
                                  ? bounded_unpack(arena, contents[row].type, any->value.data,
                                                   any->value.len, "proposal", NULL)
                                  : NULL;
        if (!message)
            continue;
        switch (contents[row].kind) {
        case PLAN_IN_MESSAGE:
            take_plan(((const Cosmos__MsgSoftwareUpgrade *)message)->plan, proposal);
            break;
        case PLAN_IN_IBC_MESSAGE:
            take_plan(((const Cosmos__MsgIbcSoftwareUpgrade *)message)->plan, proposal);
            break;
        case PLAN_IN_CONTENT:
            take_missing_texts(message, proposal);
            take_plan(((const Cosmos__UpgradeContent *)message)->plan, proposal);
            break;
        case CANCEL_IN_CONTENT:
            take_missing_texts(message, proposal);
            take_cancellation(proposal);
            break;
        case CANCEL_IN_MESSAGE:
            take_cancellation(proposal);
            break;
        case WRAPS_CONTENT:
            apply_messages(arena, &((const Cosmos__MsgExecLegacyContent *)message)->content, 1,
                           wrappers + 1, proposal);
            break;
        case WRAPS_MESSAGES:
            apply_messages(arena, ((const Cosmos__MsgExec *)message)->msgs,
                           ((const Cosmos__MsgExec *)message)->n_msgs, wrappers + 1, proposal);
            break;
        }
    }
}

/* Converts a proposal of the reply. Returns false if it is not being voted on, or not about an
 * upgrade. Each has its own memory, so a wasteful one cannot use up that of the others. */
static bool convert_proposal(const Cosmos__GovProposal *from, struct query_proposal *proposal)
{
    const Cosmos__Timestamp *end = from->voting_end_time;
    struct arena arena;
    *proposal = (struct query_proposal){.id = from->id};
    if (from->status != 0 && from->status != STATUS_VOTING)
        return false;
    if (end && end->seconds > 0 && end->seconds <= LAST_S)
        proposal->voting_end_s = end->seconds;
    QUERY_SAY(from->title, proposal->title);
    QUERY_SAY(from->summary, proposal->summary);
    arena_begin(&arena, QUERY_SIZE_MAX);
    apply_messages(&arena, from->messages, from->n_messages, 0, proposal);
    arena_end(&arena);
    return proposal->cancels || proposal->height > 0;
}

static void note_position(const Cosmos__GovProposal *proposal, struct query_proposals_page *page)
{
    bool is_open = proposal->status <= STATUS_VOTING;
    page->is_descending = proposal->id < page->last;
    page->last = proposal->id;
    if (proposal->id > page->newest)
        page->newest = proposal->id;
    if (is_open && (page->oldest_open == 0 || proposal->id < page->oldest_open))
        page->oldest_open = proposal->id;
    page->finished_count = is_open ? 0 : page->finished_count + 1;
    page->finished_s =
        !is_open && proposal->voting_end_time ? proposal->voting_end_time->seconds : 0;
}

bool query_signal_read(const uint8_t *bytes, size_t size, struct query_signal *out,
                       struct fault *fault)
{
    struct arena arena;
    const Cosmos__QueryGetUpgradeResponse *reply =
        query_unpack(&arena, &cosmos__query_get_upgrade_response__descriptor, bytes, size,
                     "signalled upgrade", fault);
    if (reply && reply->upgrade && reply->upgrade->upgrade_height > 0)
        *out = (struct query_signal){reply->upgrade->app_version, reply->upgrade->upgrade_height};
    else if (reply)
        *out = (struct query_signal){.height = 0};
    arena_end(&arena);
    return reply != NULL;
}

/* Returns whether a page in reverse lacks the proposal whose id is its key. From SDK 0.50.0 to
 * 0.50.8, it begins after that one. */
static bool lacks_first_proposal(const struct query_proposals_page *page,
                                 const Cosmos__QueryGovProposalsResponse *reply)
{
    uint64_t id = 0;
    if (page->key_size != sizeof id)
        return false;
    for (size_t i = 0; i < sizeof id; i++)
        id = id << 8 | page->key[i];
    return id < page->last && (reply->n_proposals == 0 || reply->proposals[0]->id != id);
}

/* Makes the proposal that was read last the key, so that such a node begins with the one that it
 * has left out. */
static void step_back_one_proposal(struct query_proposals_page *page)
{
    for (size_t i = 0; i < sizeof page->last; i++)
        page->key[i] = (uint8_t)(page->last >> 8 * (sizeof page->last - 1 - i));
}

bool query_proposals_read(const uint8_t *bytes, size_t size, struct query_proposals_page *page,
                          query_proposal_handler *found, void *owner, struct fault *fault)
{
    struct arena arena;
    struct query_proposal proposal;
    struct query_proposals_page next = *page;
    const Cosmos__QueryGovProposalsResponse *reply = query_unpack(
        &arena, &cosmos__query_gov_proposals_response__descriptor, bytes, size, "proposals", fault);
    bool good = reply && query_count_check(reply->n_proposals, "proposals", fault) &&
                query_next_key(reply->pagination, next.key, &next.key_size, "proposals", fault);
    bool has_gap = good && lacks_first_proposal(page, reply);
    if (has_gap) {
        next = *page;
        step_back_one_proposal(&next);
    }
    for (size_t i = 0; good && !has_gap && i < reply->n_proposals; i++) {
        if (page->last > 0 && reply->proposals[i]->id == page->last)
            continue; /* the gap was a proposal that has been deleted */
        note_position(reply->proposals[i], &next);
        if (convert_proposal(reply->proposals[i], &proposal))
            found(owner, &proposal);
    }
    if (good)
        *page = next;
    arena_end(&arena);
    return good;
}
