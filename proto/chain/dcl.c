#include "proto/chain/chain.h"

/* What the chain refuses with, and what that asks of us. */
/* clang-format off */
static const struct chain_advice codes[] = {
    {"staking", 4, NULL, CHAIN_MEANS_JOINED, "the validator exists already",
     "nothing: a join is meant to be refused so, and counts"},
    {"validator", 601, NULL, CHAIN_MEANS_JOINED, "the pool is full",
     "nothing: a join is meant to be refused so, and counts"},
    {"validator", 602, NULL, CHAIN_MEANS_FINAL, "proposal to disable exists",
     "the trustees vote on disabling this validator already"},
    {"validator", 603, NULL, CHAIN_MEANS_FINAL, "no proposal to disable",
     "there is no such proposal; see `stagger chain plan`"},
    {"validator", 604, NULL, CHAIN_MEANS_DONE_BEFORE, "already disabled",
     "nothing: it is disabled; `stagger chain validators` shows by whom"},
    {"validator", 605, NULL, CHAIN_MEANS_DONE_BEFORE, "not disabled",
     "nothing: there is nothing to enable; look with `stagger chain status`"},
    {"dclupgrade", 801, NULL, CHAIN_MEANS_DONE_BEFORE, "upgrade already proposed",
     "approve the existing proposal; a different name needs a release of dcld that knows it"},
    {"dclupgrade", 802, NULL, CHAIN_MEANS_FINAL, "no such proposed upgrade",
     "it has been approved, rejected or withdrawn since; see `stagger chain plan`"},
    {"dclupgrade", 803, NULL, CHAIN_MEANS_FINAL, "upgrade of this name was approved",
     "a name that was once approved cannot be proposed again: a different one needs a release "
     "of dcld that knows it"},
    {"sdk", 4, "role", CHAIN_MEANS_FINAL, "the account does not have the role",
     "ask the trustees to give the account the role in the log: NodeAdmin or Trustee"},
    {"sdk", 4, "already", CHAIN_MEANS_DONE_BEFORE, "already voted",
     "nothing: this trustee's vote is counted; see `stagger chain plan`"},
    {"sdk", 18, "in the past", CHAIN_MEANS_FINAL, "plan height has passed",
     "the chain has passed the plan's height: propose the plan again with a later one"},
    {"sdk", 18, "already been completed", CHAIN_MEANS_FINAL, "upgrade was completed",
     "an upgrade with this name has been completed: use the name of the new release"},
};
/* clang-format on */

const struct chain_driver chain_dcl = {
    .name = "dcl",
    .title = "DCL",
    .program = "dcl",
    .application = "dcl",
    .module = "dclauth",
    .prefix = "cosmos",
    .query = &query_dcl,
    .kind = CHAIN_DCL,
    .join_repeats_key = true,
    .seat_counts_at_once = true,
    .records_by_operator = true,
    .actions = {[TX_DO_JOIN] = true,
                [TX_DO_PAUSE] = true,
                [TX_DO_UNPAUSE] = true,
                [TX_DO_SUBMIT_UPGRADE] = true,
                [TX_DO_APPROVE_UPGRADE] = true,
                [TX_DO_REJECT_UPGRADE] = true},
    .words = {[TX_DO_PAUSE] = "disable-node", [TX_DO_UNPAUSE] = "enable-node"},
    .topics = CHAIN_EVERYTHING & ~(uint32_t)(CHAIN_PROPERTIES | CHAIN_FEES | CHAIN_PROPOSALS),
    .advice = codes,
    .advice_count = sizeof codes / sizeof codes[0],
};
