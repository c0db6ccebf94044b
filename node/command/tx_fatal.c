/* Says before a proposal or a YES is signed if KIRA's plan would stop the chain for good, or
 * replace a different one (tx.h). */
#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/base/prompt.h"
#include "node/command/chain.h"
#include "node/command/tx.h"
#include "proto/base/shown.h"

constexpr uint32_t NAMED_MAX = 8;
constexpr size_t MONIKER_BYTES = 40;

/* Returns whether the validator would still lack its YES after this transaction. */
static bool lacks_yes(const struct query_record *record, const struct chain_ballot *ballot,
                      const uint8_t signer[ACCOUNT_ADDRESS_SIZE])
{
    return !ballot || (chain_vote_missing(ballot, record->account) &&
                       memcmp(record->account, signer, ACCOUNT_ADDRESS_SIZE) != 0);
}

/* Writes the first validators that would stop the chain, and returns how many there are. */
static uint32_t list_blockers(const struct chain_facts *facts, const struct chain_ballot *ballot,
                              const uint8_t signer[ACCOUNT_ADDRESS_SIZE], char *text, size_t size)
{
    uint32_t count = 0;
    *text = '\0';
    for (const struct query_record *record = facts->records;
         record < facts->records + facts->record_count; record++) {
        if (!plan_view_is_fatal_without_yes(record) || !lacks_yes(record, ballot, signer))
            continue;
        if (count++ < NAMED_MAX)
            text_fit(text + strlen(text), size - strlen(text), "%s%s (%s)", count > 1 ? ", " : "",
                     name_show(record->moniker, MONIKER_BYTES).text, status_text(record->status));
    }
    if (count > NAMED_MAX)
        text_fit(text + strlen(text), size - strlen(text), " and %u more", count - NAMED_MAX);
    return count;
}

bool tx_warn_of_fatal_plan(const struct tx_wish *wish, const struct chain_facts *facts,
                           const struct chain_ballot *ballot,
                           const uint8_t signer[ACCOUNT_ADDRESS_SIZE])
{
    char names[NAMED_MAX * (MONIKER_BYTES + 20) + 32];
    if (!facts->records_at.known) {
        stderr_say(wish->command, "note: not checked whether a paused validator would stop the "
                                  "chain at this upgrade: `stagger chain plan` shows that");
        return false;
    }
    const uint32_t count = list_blockers(facts, ballot, signer, names, sizeof names);
    if (count > 0)
        stderr_say(wish->command,
                   "DANGER: this plan would stop the chain for good, unless %s YES or is back in "
                   "the set at the upgrade: %s",
                   count == 1 ? "this validator votes" : "each of these validators votes", names);
    return count > 0;
}

bool tx_warn_of_open_proposals(const struct tx_wish *wish, const struct chain_facts *facts)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < facts->ballot_count; i++) {
        const struct query_plan *plan = &facts->ballots[i].plan;
        if (!facts->ballots[i].scheduled && count++ < NAMED_MAX)
            stderr_say(wish->command,
                       "note: proposal %" PRIu64 ", for the upgrade %s, %s. The chain has one plan "
                       "at a time: if both pass, this one replaces it",
                       plan->proposal, name_shorten(plan->name).text,
                       plan->vote_over ? "has passed its vote" : "is still in its vote");
    }
    return count > 0;
}

enum tx_consent tx_ask_before_proposal(const struct tx_wish *wish, const char *condition)
{
    if (wish->request.action != TX_DO_SUBMIT_UPGRADE || wish->dry_run || !prompt_has_terminal())
        return TX_CONSENT_UNASKED;
    stderr_say(wish->command, "propose it only if %s", condition);
    if (prompt_ask_to_continue())
        return TX_CONSENT_TYPED;
    stderr_say(wish->command, "nothing was sent");
    return TX_CONSENT_REFUSED;
}
