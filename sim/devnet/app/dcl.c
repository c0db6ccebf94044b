/* DCL: what trustees decide by vote. The scheduled plan stands beside the model; who is disabled stands in it: a
 * record that is PAUSED was disabled by the trustees when it says so, else by its own admin. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* strverscmp() */
#endif

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/devnet/app/internal.h"

#define UPGRADE "dclupgrade"
#define VALIDATOR "validator"

enum {
    STAKING_NO_RECORD = 3,
    PROPOSAL_EXISTS = 602,
    NO_PROPOSAL = 603,
    DISABLED_EXISTS = 604,
    UPGRADE_EXISTS = 801,
    NO_UPGRADE = 802,
    UPGRADE_APPROVED = 803,
};

/* --- grants --- */

static uint32_t approvals_needed(const struct app *app)
{
    return (2 * app->genesis.trustees + 2) / 3;
}

static uint32_t rejects_needed(const struct app *app)
{
    return app->genesis.trustees - approvals_needed(app) + 1;
}

bool app_is_trustee(const struct app *app, uint32_t account)
{
    return account < app->genesis.trustees; /* accounts of validators come first, in their order */
}

/* Its place; as many as there are: it has none. */
static uint32_t grant_find(const struct app_grants *grants, uint32_t account)
{
    uint32_t at = 0;
    while (at < grants->count && grants->list[at].account != account)
        at++;
    return at;
}

static void grant_add(struct app_tx *tx, struct app_grants *grants, const struct answer_act *act)
{
    assert(grants->count < APP_GRANTS_MAX);
    grants->list[grants->count++] =
        (struct app_grant){tx->account_index, act->time_s, app_text_make(tx->app, act->info)};
}

static void grant_drop(struct app_grants *grants, uint32_t account)
{
    uint32_t at = grant_find(grants, account);
    if (at == grants->count)
        return;
    memmove(&grants->list[at], &grants->list[at + 1],
            (--grants->count - at) * sizeof *grants->list);
}

/* --- decisions --- */

struct app_decision *app_decision_find(const struct app_decisions *decisions, enum app_stage stage,
                                       struct tx_bytes name, uint32_t validator)
{
    for (uint32_t i = 0; i < decisions->count; i++) {
        struct app_decision *d = &decisions->list[i];
        bool named = !d->name || (d->name->size == name.size &&
                                  memcmp(d->name->bytes, name.bytes, name.size) == 0);
        if (d->stage == stage && d->validator == validator && named)
            return d;
    }
    return NULL;
}

struct app_decision *app_decision_add(struct app_decisions *decisions)
{
    decisions->list = realloc(decisions->list, (decisions->count + 1) * sizeof *decisions->list);
    assert(decisions->list);
    return &decisions->list[decisions->count++];
}

static void decision_remove(struct app_decisions *decisions, struct app_decision *decision)
{
    if (!decision)
        return;
    size_t at = (size_t)(decision - decisions->list);
    memmove(decision, decision + 1, (--decisions->count - at) * sizeof *decision);
}

/* --- the state, as a whole --- */

static void decisions_own(struct app_decisions *copy)
{
    const struct app_decision *from = copy->list;
    copy->list = array_new(copy->count, sizeof *from);
    if (copy->count > 0)
        memcpy(copy->list, from, copy->count * sizeof *from);
}

void app_trust_copy(struct app_trust *to, const struct app_trust *from)
{
    *to = *from;
    decisions_own(&to->upgrades);
    decisions_own(&to->disablings);
}

void app_trust_clear(struct app_trust *trust)
{
    free(trust->upgrades.list);
    free(trust->disablings.list);
    *trust = (struct app_trust){0};
}

/* --- votes --- */

bool app_is_vote_over(const struct app *app, const struct app_decision *upgrade)
{
    return app->genesis.kind == CHAIN_OPEN && upgrade->id > 0 &&
           app->time_ms >= upgrade->proposed_ms + APP_VOTING_MS;
}

/* It takes the place of what was decided before. */
static struct app_decision *settle(struct app_decisions *all, const struct app_decision *decision,
                                   enum app_stage stage)
{
    uint32_t validator = decision->validator;
    struct tx_bytes name = app_text_bytes(decision->name);
    decision_remove(all, app_decision_find(all, stage, name, validator));
    struct app_decision *moved = app_decision_find(all, STAGE_PROPOSED, name, validator);
    moved->stage = stage;
    return moved;
}

/* Of upgrades the one plan is scheduled: a later one takes its place, whatever their heights. */
static void accept(struct app_trust *trust, struct app_decisions *all,
                   const struct app_decision *proposed, struct model_msg *then)
{
    const struct app_decision *accepted = settle(all, proposed, STAGE_ACCEPTED);
    if (all == &trust->disablings) {
        *then = (struct model_msg){.kind = MSG_TRUSTEE_DISABLE, .validator = accepted->validator};
        return;
    }
    trust->plan = *accepted;
    trust->planned = true;
}

static struct model_result propose(struct app_tx *tx, const struct answer_act *act,
                                   struct app_decisions *all, uint32_t validator,
                                   struct model_msg *then)
{
    struct app_trust *trust = &tx->app->trust;
    decision_remove(all, app_decision_find(all, STAGE_REJECTED, act->name, validator));
    struct app_decision *d = app_decision_add(all);
    *d = (struct app_decision){
        .stage = STAGE_PROPOSED, .creator = tx->account_index, .validator = validator};
    if (all == &trust->upgrades) {
        d->name = app_text_make(tx->app, act->name);
        d->info = app_text_make(tx->app, act->plan_info);
        d->height = act->height;
        d->id = ++trust->last_id;
        d->proposed_ms = tx->app->time_ms;
    }
    grant_add(tx, &d->approvals, act);
    if (approvals_needed(tx->app) <= 1)
        accept(trust, all, d, then);
    return app_ok();
}

static struct model_result past(struct app_tx *tx)
{
    return app_no(tx, SDK_INVALID, "sdk",
                  "upgrade cannot be scheduled in the past: invalid request");
}

static struct model_result upgrade_propose(struct app_tx *tx, const struct answer_act *act,
                                           const char *name, struct model_msg *then)
{
    struct app_decisions *all = &tx->app->trust.upgrades;
    int64_t height = (int64_t)tx->app->height.n;
    if (act->height < height)
        return past(tx);
    struct app_decision *old = app_decision_find(all, STAGE_PROPOSED, act->name, VALIDATOR_NONE);
    if (old && height <= old->height && !app_is_vote_over(tx->app, old))
        return app_no(tx, UPGRADE_EXISTS, UPGRADE,
                      "Proposed upgrade with name=%s already exists on the ledger: proposed "
                      "upgrade already exists",
                      name);
    if (app_decision_find(all, STAGE_ACCEPTED, act->name, VALIDATOR_NONE))
        return app_no(tx, UPGRADE_APPROVED, UPGRADE,
                      "Approved upgrade with name=%s already exists on the ledger: approved "
                      "upgrade already exists",
                      name);
    decision_remove(all, old);
    return propose(tx, act, all, VALIDATOR_NONE, then);
}

static struct model_result disable_propose(struct app_tx *tx, const struct answer_act *act,
                                           uint32_t validator, const char *valoper,
                                           struct model_msg *then)
{
    struct app_decisions *all = &tx->app->trust.disablings;
    if (validator == VALIDATOR_NONE)
        return app_no(tx, STAKING_NO_RECORD, "staking", "validator does not exist");
    if (model_record(tx->app->model, validator)->status == STATUS_PAUSED)
        return app_no(tx, DISABLED_EXISTS, VALIDATOR,
                      "Disabled validator with address=%s already exists on the ledger: disabled "
                      "validator already exist",
                      valoper);
    if (app_decision_find(all, STAGE_PROPOSED, act->name, validator))
        return app_no(tx, PROPOSAL_EXISTS, VALIDATOR,
                      "Disable proposal with validator address=%s already exists on the ledger: "
                      "disable validator propose already exists",
                      valoper);
    return propose(tx, act, all, validator, then);
}

/* `about` is the upgrade's name, or the validator's address. */
static struct model_result vote(struct app_tx *tx, const struct answer_act *act,
                                enum tx_message_kind kind, uint32_t validator, const char *about,
                                struct model_msg *then)
{
    bool approves = kind == TX_MESSAGE_APPROVE_UPGRADE || kind == TX_MESSAGE_APPROVE_DISABLE;
    bool upgrade = kind <= TX_MESSAGE_REJECT_UPGRADE;
    struct app_trust *trust = &tx->app->trust;
    struct app_decisions *all = upgrade ? &trust->upgrades : &trust->disablings;
    struct app_decision *d = app_decision_find(all, STAGE_PROPOSED, act->name, validator);
    char creator[BECH32_TEXT_MAX];
    if (upgrade && (!d || app_is_vote_over(tx->app, d)))
        return app_no(tx, NO_UPGRADE, UPGRADE,
                      "Proposed upgrade with name=%s does not exist on the ledger: proposed "
                      "upgrade does not exist",
                      about);
    if (!d)
        return app_no(tx, NO_PROPOSAL, VALIDATOR,
                      "Disable proposal with validator address=%s does not exist on the ledger: "
                      "disable validator propose does not exist",
                      about);
    struct app_grants *same = approves ? &d->approvals : &d->rejects;
    struct app_grants *other = approves ? &d->rejects : &d->approvals;
    app_address_text(tx->app, "", tx->signer, creator);
    if (grant_find(same, tx->account_index) < same->count)
        return app_no(tx, SDK_UNAUTHORIZED, "sdk", "%s=%s already has %s from=%s: unauthorized",
                      upgrade ? "Proposed upgrade with name" : "Disabled validator with address",
                      about, approves ? "approval" : "reject", creator);
    if (!approves && same->count == 0 && other->count == 1 &&
        grant_find(other, tx->account_index) == 0) {
        decision_remove(all, d); /* withdrawn */
        return app_ok();
    }
    grant_drop(other, tx->account_index);
    grant_add(tx, same, act);
    if (approves && upgrade && d->height < (int64_t)tx->app->height.n)
        return past(tx);
    if (approves && same->count >= approvals_needed(tx->app))
        accept(trust, all, d, then);
    if (!approves && same->count >= rejects_needed(tx->app))
        (void)settle(all, d, STAGE_REJECTED);
    return app_ok();
}

/* --- messages --- */

static uint32_t validator_of(const struct app *app, const uint8_t address[ACCOUNT_ADDRESS_SIZE])
{
    uint32_t account = app_account_find(app, address);
    return account < app->account_count ? app->accounts[account]->validator : VALIDATOR_NONE;
}

struct model_result app_dcl_run(void *context, uint32_t message, struct model_msg *then)
{
    struct app_tx *tx = context;
    const struct answer_act *act = &tx->acts[message];
    const struct tx_message *read = &tx->decoded.messages[message];
    const char *msg = strrchr(read->type_url, '.');
    char name[APP_NAME_MAX], valoper[BECH32_TEXT_MAX];
    if (!app_is_trustee(tx->app, tx->account_index))
        return app_no(tx, SDK_UNAUTHORIZED, "sdk",
                      "%s transaction should be signed by an account with the Trustee role: "
                      "unauthorized",
                      msg ? msg + 1 : "");
    if (read->kind <= TX_MESSAGE_REJECT_UPGRADE) {
        (void)snprintf(name, sizeof name, "%.*s", (int)act->name.size,
                       (const char *)act->name.bytes);
        return read->kind == TX_MESSAGE_PROPOSE_UPGRADE
                   ? upgrade_propose(tx, act, name, then)
                   : vote(tx, act, read->kind, VALIDATOR_NONE, name, then);
    }
    uint32_t validator = validator_of(tx->app, read->validator);
    app_address_text(tx->app, "valoper", read->validator, valoper);
    return read->kind == TX_MESSAGE_PROPOSE_DISABLE
               ? disable_propose(tx, act, validator, valoper, then)
               : vote(tx, act, read->kind, validator, valoper, then);
}

bool app_version_has_handler(const char *version, const char *upgrade)
{
    const char *suffix = strstr(version, NO_HANDLER_SUFFIX);
    if (suffix && strcmp(suffix, NO_HANDLER_SUFFIX) == 0)
        return false;
    return strverscmp(version + (*version == 'v'), upgrade + (*upgrade == 'v')) >= 0;
}

bool app_has_handler(const struct app *app, const char *upgrade)
{
    const char *version = app->version;
    return !version || (int64_t)app->height.n <= app->done ||
           app_version_has_handler(version, upgrade);
}

int64_t app_skipped(const struct app_genesis *genesis)
{
    int64_t last = 0;
    for (uint32_t i = 0; i < APP_SKIPS_MAX; i++)
        last = genesis->skipped[i] > last ? genesis->skipped[i] : last;
    return last;
}

static bool is_skipped(const struct app *app)
{
    bool found = false;
    for (uint32_t i = 0; i < APP_SKIPS_MAX; i++)
        found = found || app->genesis.skipped[i] == (int64_t)app->height.n;
    return found;
}

bool app_dcl_begin(struct app *app)
{
    const struct app_decision *plan = &app->trust.plan;
    if (!app->trust.planned)
        return true;
    const char *name = (const char *)plan->name->bytes;
    bool due = (int64_t)app->height.n >= plan->height, can = app_has_handler(app, name);
    if (!due && app->version && can && !app->replays) {
        (void)snprintf(app->halted, sizeof app->halted,
                       "BINARY UPDATED BEFORE TRIGGER! UPGRADE \"%s\" - in binary but not executed "
                       "on chain. Downgrade your binary",
                       name);
        return false;
    }
    if (!due)
        return true;
    if (is_skipped(app)) {
        (void)snprintf(app->upgraded, sizeof app->upgraded,
                       "UPGRADE \"%s\" SKIPPED at %" PRIu64 ": ", name, app->height.n);
        app->skips++;
        app->trust.planned = false;
        return true;
    }
    (void)snprintf(can ? app->upgraded : app->halted, sizeof app->halted,
                   "UPGRADE \"%s\" NEEDED at height: %" PRId64 ": %.200s", name, plan->height,
                   plan->info->bytes);
    if (!can)
        return false;
    struct app_decision *approved = app_decision_find(&app->trust.upgrades, STAGE_ACCEPTED,
                                                      app_text_bytes(plan->name), VALIDATOR_NONE);
    if (approved)
        approved->applied = (int64_t)app->height.n;
    app->trust.planned = false;
    return true;
}

bool app_upgrade_info(const struct app *app, char *text, size_t size)
{
    const struct app_decision *plan = &app->trust.plan;
    if (!app->halted[0] || !app->trust.planned || (int64_t)app->height.n + 1 < plan->height)
        return false;
    json_t *info = json_pack("{s:s, s:s, s:I}", "name", plan->name->bytes, "time",
                             "0001-01-01T00:00:00Z", "height", (json_int_t)plan->height);
    if (info && plan->info->size > 0)
        (void)json_object_set_new(info, "info", json_string((const char *)plan->info->bytes));
    size_t length = info ? json_dumpb(info, text, size - 1, JSON_COMPACT) : 0;
    json_decref(info);
    if (length == 0 || length >= size)
        return false;
    text[length] = '\0';
    return true;
}
