/* Notices that the operator has installed a version for a new genesis (evidence.h). */
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "proto/base/text.h"

void guard_note_genesis(struct agent *agent)
{
    const char *home = place_home(agent->settings);
    char chain_id[CHAIN_ID_MAX] = "";
    if (home) {
        const struct signing_owner owner = signing_owner_read(home);
        signing_owner_get_chain_id(&owner, chain_id);
    }
    agent->guard.trial.record.genesis_chain = *chain_id ? text_hash(chain_id) : 0;
}

bool guard_was_genesis_replaced(const struct agent *agent)
{
    uint64_t chain = agent->guard.trial.record.genesis_chain;
    return guard_is_on_trial(agent) && chain != 0 && agent->self.known &&
           chain != text_hash(agent->self.chain_id);
}

/* A node without a block counts too: a new chain makes none until two thirds have started it. */
bool guard_is_on_new_chain(const struct agent *agent)
{
    if (!guard_was_genesis_replaced(agent) ||
        vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE)
        return false;
    const char *shown = agent->vitals.run.foreign_chain;
    return *shown && text_hash(shown) == agent->guard.trial.record.genesis_chain;
}
