/* Finds the agents for which this one stays after an upgrade is final. What it has seen is the
 * proof for agents that lag, and it follows the new chain only once it has stopped waiting. */
#include <string.h>

#include "node/base/name_text.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"

#define NAMED_MAX 3

/* Returns whether this voter's agent was heard, and has not reported the block that makes the
 * upgrade final. */
static bool lacks_final_block(const struct halt *halt, uint32_t who)
{
    const struct roll_question heard = {.ask = ROLL_HEARD, .except = halt->voters.self};
    const struct ladder_rung attempt = halt_get_attempt(halt);
    const struct roll_question seen = {.ask = ROLL_SEEN,
                                       .attempt = attempt.attempt,
                                       .height = height_after(attempt.first, halt->policy.trial),
                                       .except = halt->voters.self};
    return who != halt->voters.self && roll_says(&halt->voters.roll, who, &heard) &&
           !roll_says(&halt->voters.roll, who, &seen);
}

bool linger_have_all_seen_final_block(const struct halt *halt)
{
    for (uint32_t who = 0; who < halt->voters.roll.count; who++)
        if (lacks_final_block(halt, who))
            return false;
    return true;
}

/* Appends the voter's moniker, or else the beginning of its address, to a list. */
static void append_voter_name(const struct halt *halt, uint32_t who, char *list, size_t size)
{
    const struct journal_voter *voter = &halt->voters.voters[who];
    const struct query_record *record = chain_record_of(agent_facts(halt->agent), voter->account);
    char address[HEX_TEXT(ADDRESS_SIZE)];
    size_t used = strlen(list);
    hex_encode(voter->validator, ADDRESS_SIZE, address);
    address[8] = '\0';
    snprintf(list + used, size - used, "%s%s", used > 0 ? ", " : "",
             name_show(record && *record->moniker ? record->moniker : address, 40).text);
}

void linger_describe(const struct halt *halt, char *text, size_t size)
{
    char names[NAMED_MAX * 46] = "";
    uint32_t count = 0;
    *text = '\0';
    if (halt->core.memory.state != LADDER_PROVEN || !halt->agent->instance.suspended)
        return;
    for (uint32_t who = 0; who < halt->voters.roll.count; who++)
        if (lacks_final_block(halt, who) && count++ < NAMED_MAX)
            append_voter_name(halt, who, names, sizeof names);
    if (count > 0)
        snprintf(text, size,
                 "; this agent waits up to %d minutes for %s%s, whose agent has not reported the "
                 "final block, and might need this one's news; until then no turn starts%s",
                 LINGER_MS / 60000, names, count > NAMED_MAX ? " and others" : "",
                 halt->agent->send.opens.n > 0 ? ", and the node accepts no transactions" : "");
}
