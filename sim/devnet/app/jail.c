/* Counts the blocks that the validators of a plain Cosmos SDK chain miss, and jails them as
 * x/slashing does.
 *
 * A jailed validator is PAUSED in the model. The chain has no messages of its own, so DCL's
 * disable-node jails a validator on purpose, and enable-node stands for MsgUnjail. */
#include "sim/devnet/app/internal.h"

#define STILL_JAILED 4
#define NOT_JAILED 5

/* Returns whether the validator is jailed. It never is on a chain without a signing window. */
bool app_is_jailed(const struct app *app, uint32_t validator)
{
    return app->genesis.signed_blocks_window > 0 &&
           model_record(app->model, validator)->status == STATUS_PAUSED;
}

/* Updates each validator's sliding window of missed blocks with those in `missing`, and jails any
 * that has missed more than half of the window. */
void app_missed_count(struct app *app, const uint32_t *missing, uint32_t missing_count)
{
    int64_t window = app->genesis.signed_blocks_window;
    size_t at = app->height.n % (uint64_t)(window > 0 ? window : APP_WINDOW_MAX);
    uint8_t bit = (uint8_t)(1u << at % 8);
    if (!app->missed)
        app->missed = array_new(app->genesis.count, sizeof *app->missed);
    for (uint32_t v = 0; v < app->genesis.count; v++) {
        struct app_missed *missed = &app->missed[v];
        missed->count -= (missed->blocks[at / 8] & bit) != 0;
        missed->blocks[at / 8] &= (uint8_t)~bit;
    }
    for (uint32_t i = 0; i < missing_count; i++) {
        struct app_missed *missed = &app->missed[missing[i]];
        if (app_is_jailed(app, missing[i])) /* it stays in the set for two more blocks */
            continue;
        missed->blocks[at / 8] |= bit;
        missed->count++;
        if (window > 0 && 2 * missed->count > window)
            model_remove(app->model, missing[i]);
    }
}

/* Sets the release time of each validator that was jailed in this block, and clears its missed
 * blocks. */
void app_jail_start_sentences(struct app *app)
{
    int64_t until_ms = app->time_ms + app->genesis.jail_s * 1000;
    for (uint32_t v = 0; v < app->genesis.count; v++)
        if (app_is_jailed(app, v) && app->before[v].status == STATUS_ACTIVE)
            app->missed[v] = (struct app_missed){.jailed_until_ms = until_ms};
}

/* Returns whether this account's validator can be unjailed now. If it is not jailed or its time is
 * not over, `result` gets the refusal of x/slashing. */
bool app_jail_check_return(const struct app *app, const uint8_t account[ACCOUNT_ADDRESS_SIZE],
                           struct app_result *result)
{
    uint32_t v = app_account_find(app, account);
    if (v >= app->genesis.count || !app_is_jailed(app, v))
        return app_refuse(result, NOT_JAILED, "slashing",
                          "validator not jailed; cannot be unjailed");
    bool just_jailed = app->before[v].status == STATUS_ACTIVE;
    if (just_jailed || (app->missed && app->time_ms < app->missed[v].jailed_until_ms))
        return app_refuse(result, STILL_JAILED, "slashing",
                          "validator still jailed; cannot be unjailed");
    return true;
}
