/* Answers x/gov's query for proposals on a plain Cosmos SDK chain. The simulated vote is simpler
 * than the real one: the first validators vote as DCL's trustees do (dcl.c), each with one voice,
 * and the vote ends as soon as it is decided, or else after APP_VOTING_MS. */
#include <stdlib.h>

#include "proto/answer/json.h"
#include "sim/devnet/app/query.h"

/* cosmos.gov.v1.ProposalStatus */
enum { STATUS_ANY = 0, STATUS_VOTING = 2, STATUS_PASSED = 3, STATUS_REJECTED = 4 };

static int find_status(const struct app *app, const struct app_decision *upgrade)
{
    if (upgrade->stage == STAGE_ACCEPTED)
        return STATUS_PASSED;
    return upgrade->stage == STAGE_PROPOSED && !app_is_vote_over(app, upgrade) ? STATUS_VOTING
                                                                               : STATUS_REJECTED;
}

static bool has_wanted_status(const struct app_ask *ask, uint32_t upgrade)
{
    int status = find_status(ask->app, &ask->app->trust.upgrades.list[upgrade]);
    return ask->request.number == STATUS_ANY || ask->request.number == (uint64_t)status;
}

/* Writes the proposal's id as x/gov stores it, the highest byte first. */
static size_t write_id_key(const struct app *app, uint32_t upgrade, uint8_t key[ANSWER_KEY_MAX])
{
    uint64_t id = app->trust.upgrades.list[upgrade].id;
    for (size_t i = 0; i < sizeof id; i++)
        key[i] = (uint8_t)(id >> 8 * (sizeof id - 1 - i));
    return sizeof id;
}

/* Returns the upgrade as a proposal of gov v1, with one MsgSoftwareUpgrade. */
static json_t *make_proposal(const struct app_ask *ask, uint32_t index)
{
    const struct app_decision *upgrade = &ask->app->trust.upgrades.list[index];
    json_t *message = json_pack("{s:o}", "plan", app_json_upgrade(upgrade));
    size_t size;
    uint8_t *bytes = answer_bytes("cosmos.MsgSoftwareUpgrade", message, &size);
    json_t *proposal = json_pack(
        "{s:I, s:[{s:s, s:o}], s:i, s:o, s:o}", "id", (json_int_t)upgrade->id, "messages",
        "type_url", "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade", "value",
        app_json_bytes((struct tx_bytes){bytes, size}), "status", find_status(ask->app, upgrade),
        "voting_end_time", app_json_moment(upgrade->proposed_ms + APP_VOTING_MS), "title",
        app_json_bytes(app_text_bytes(upgrade->name)));
    free(bytes);
    json_decref(message);
    return proposal;
}

/* The upgrades are listed in the order in which they were proposed, so their ids rise. */
void app_ask_gov_proposals(struct app_ask *ask)
{
    const struct app_ask_list list = {
        .count = ask->app->trust.upgrades.count, .key = write_id_key, .matches = has_wanted_status};
    app_ask_page(ask, &list, "proposals", make_proposal);
}
