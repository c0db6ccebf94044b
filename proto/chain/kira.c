#include "proto/chain/chain.h"

#define SLASHING "customslashing"
#define GOV "customgov"
#define FIND_OUT "; look with `stagger chain status`"

/* What the chain refuses with, and what that asks of us. */
/* clang-format off */
static const struct chain_advice codes[] = {
    {SLASHING, 2, NULL, CHAIN_MEANS_FINAL, "no validator of this account",
     "claim a validator seat with this account first, or use the key of the account that has one"},
    {SLASHING, 3, NULL, CHAIN_MEANS_FINAL, "empty validator address",
     "check [chain] prefix and the key: the message contains no valid address"},
    {SLASHING, 4, NULL, CHAIN_MEANS_FINAL, "validator is jailed",
     "only a governance proposal (unjail validator) helps, then activate"},
    {SLASHING, 5, "jail time remaining", CHAIN_MEANS_WAIT, "inactive, time not over",
     "activate again after the number of seconds in the log"},
    {SLASHING, 5, NULL, CHAIN_MEANS_FINAL, "validator is inactive",
     "an inactive validator is out of the set already: activate instead"},
    {SLASHING, 6, NULL, CHAIN_MEANS_DONE_BEFORE, "not inactive",
     "there is nothing to activate; when it is paused, unpause" FIND_OUT},
    {SLASHING, 7, NULL, CHAIN_MEANS_DONE_BEFORE, "not paused",
     "there is nothing to unpause; when it is inactive, activate" FIND_OUT},
    {SLASHING, 8, NULL, CHAIN_MEANS_DONE_BEFORE, "already paused",
     "nothing: it is paused" FIND_OUT},
    {SLASHING, 11, NULL, CHAIN_MEANS_FINAL, "too few validator records",
     "the network has no more validator records than min_validators: no validator can pause until others join"},
    {GOV, 5, NULL, CHAIN_MEANS_FINAL, "this account has no permission for it",
     "an account that has it must do this, or a proposal must give it to this account"},
    {GOV, 28, NULL, CHAIN_MEANS_FINAL, "the vote is over",
     "look with `stagger chain plan` how it went"},
    {"upgrade", 1, NULL, CHAIN_MEANS_FINAL, "its upgrade time has passed",
     "propose it with a later --upgrade-time"},
    {"sdk", 18, "poor network", CHAIN_MEANS_FINAL, "not allowed on a poor network",
     "fewer validators than min_validators: sends are limited by poor_network_max_bank_send"},
    {"sdk", 18, "out of range", CHAIN_MEANS_FINAL, "fee out of range",
     "give a fee as `stagger chain properties` shows the limits, or leave --fee out"},
    {"sdk", 18, "max execution fee", CHAIN_MEANS_FINAL, "fee below the execution fee",
     "pass the fee in the log, or leave out --fee"},
};
/* clang-format on */

const struct chain_driver chain_kira = {
    .name = "kira",
    .title = "KIRA",
    .program = "sekai",
    .application = "Sekai",
    .module = "customgov",
    .prefix = "kira",
    .denom = "ukex",
    .query = &query_kira,
    .kind = CHAIN_KIRA,
    .empty_blocks = true,
    .plans_have_time = true,
    .validators_vote = true,
    .uptime_is_counted = true,
    .actions = {[TX_DO_JOIN] = true,
                [TX_DO_PAUSE] = true,
                [TX_DO_UNPAUSE] = true,
                [TX_DO_ACTIVATE] = true,
                [TX_DO_VOTE] = true,
                [TX_DO_SUBMIT_UPGRADE] = true,
                [TX_DO_CANCEL_UPGRADE] = true},
    .fee_types = {[TX_DO_JOIN] = "send",
                  [TX_DO_PAUSE] = "pause",
                  [TX_DO_UNPAUSE] = "unpause",
                  [TX_DO_ACTIVATE] = "activate",
                  [TX_DO_VOTE] = "vote_proposal",
                  [TX_DO_SUBMIT_UPGRADE] = "submit_proposal",
                  [TX_DO_CANCEL_UPGRADE] = "submit_proposal"},
    .topics = CHAIN_EVERYTHING & ~(uint32_t)CHAIN_PROPOSALS,
    .advice = codes,
    .advice_count = sizeof codes / sizeof codes[0],
};
