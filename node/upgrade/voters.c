/* Tracks the validators that count in an upgrade with a halt (the voters), and their records. */
#include <stdlib.h>
#include <string.h>

#include "node/upgrade/internal.h"

void voters_free(struct halt_voters *voices)
{
    free(voices->voters);
    free(voices->voices);
    free(voices->standings);
    *voices = (struct halt_voters){.self = VALIDATOR_NONE};
}

bool voters_replace(struct halt *halt, struct journal_voter *voters, uint32_t count)
{
    struct halt_voters *voices = &halt->voters;
    voters_free(voices);
    voices->voters = voters;
    voices->voices = calloc(count + 1, sizeof *voices->voices);
    voices->standings = calloc(count + 1, sizeof *voices->standings);
    for (uint32_t i = 0; voices->voices && i < count; i++) {
        voices->voices[i].power = voters[i].power;
        if (memcmp(voters[i].validator, halt->agent->self.validator, ADDRESS_SIZE) == 0)
            voices->self = i;
    }
    if (!voices->voices || !voices->standings || !roll_init(&voices->roll, voices->voices, count)) {
        voters_free(voices);
        return false;
    }
    voices->roll.sums = &voices->sums;
    voters_read_gossip(halt);
    return true;
}

void voters_read_gossip(struct halt *halt)
{
    struct halt_voters *voices = &halt->voters;
    if (halt->agent->gossip && voices->roll.count > 0)
        gossip_roll(halt->agent->gossip, voices->voters, sizeof *voices->voters, &halt->built,
                    &voices->roll);
}

void voters_note_genesis(struct halt *halt, uint32_t attempt, const uint8_t genesis[HASH_SIZE])
{
    const struct attempt_genesis known = attempt_read_genesis(halt->home, attempt, genesis);
    halt->built = (struct statement){.words.attempt = attempt};
    memcpy(halt->built.words.genesis, genesis, HASH_SIZE);
    memcpy(halt->built.state, known.state, HASH_SIZE);
    memcpy(halt->fix, known.fix, sizeof halt->fix);
    memcpy(halt->fixed, known.fixed, HASH_SIZE);
    voters_read_gossip(halt);
}

/* --- the journal --- */

void voters_save(struct halt *halt)
{
    struct halt_voters *voices = &halt->voters;
    if (!voices->noted && voices->roll.count > 0)
        journal_append_voters(halt->agent->journal, voices->voters, voices->roll.count);
    voices->noted = voices->roll.count > 0;
}

void voters_save_final_records(struct halt *halt)
{
    struct agent *agent = halt->agent;
    const struct halt_voters *voices = &halt->voters;
    for (uint32_t i = 0; agent->gossip && voices->noted && i < voices->roll.count; i++) {
        uint32_t member = gossip_find(agent->gossip, voices->voters[i].validator);
        if (member == VALIDATOR_NONE)
            continue;
        struct gossip_entry entry = gossip_entry(agent->gossip, member);
        if (!entry.final || entry.standing <= voices->standings[i])
            continue;
        voices->standings[i] = entry.standing;
        journal_append_final(agent->journal, entry.standing, entry.final, entry.final_size);
    }
}

void voters_restore_final_records(struct halt *halt)
{
    uint32_t standing;
    const uint8_t *bytes;
    size_t size;
    for (size_t at = 0; journal_final(halt->agent->journal, &at, &standing, &bytes, &size);)
        if (!gossip_recall(halt->agent->gossip, standing, bytes, size))
            agent_say(halt->agent, LEVEL_DEBUG,
                      "a final record of the journal is of no use any more");
}

/* --- the set --- */

/* Returns the validator set of the next block, or NULL if memory is short. The caller frees it. */
static struct journal_voter *list_next_voters(const struct halt *halt, uint32_t *count)
{
    const struct view *view = agent_view(halt->agent);
    const struct chain_facts *facts = chain_facts(halt->agent->chain);
    struct journal_voter *voters = calloc(view_count(view) + 1, sizeof *voters);
    *count = 0;
    for (uint32_t i = 0; voters && i < view_count(view); i++) {
        const struct view_validator *v = view_validator(view, i);
        if (!view_in_set(view, i, height_after(view_head(view), 1)) || v->power <= 0)
            continue;
        const struct query_record *record = chain_record_at(facts, v->address);
        struct journal_voter *voter = &voters[(*count)++];
        memcpy(voter->validator, v->address, ADDRESS_SIZE);
        voter->power = v->power;
        if (record)
            memcpy(voter->account, record->account, ACCOUNT_ADDRESS_SIZE);
    }
    return voters;
}

static bool has_same_voters(const struct halt_voters *voices, const struct journal_voter *voters,
                            uint32_t count)
{
    return voices->roll.count == count &&
           memcmp(voices->voters, voters, count * sizeof *voters) == 0;
}

void voters_follow_set(struct halt *halt)
{
    struct agent *agent = halt->agent;
    enum ladder_state state = halt->core.memory.state;
    uint32_t count;
    bool fixed = agent->instance.suspended || (state >= LADDER_HALTED && state != LADDER_PROVEN);
    if (fixed || !agent->turn.started || agent->follow.blind || !agent->follow.ready)
        return;
    struct journal_voter *voters = list_next_voters(halt, &count);
    if (!voters || count == 0 || has_same_voters(&halt->voters, voters, count))
        free(voters);
    else if (!voters_replace(halt, voters, count))
        agent_say(agent, LEVEL_BROKEN, "memory is short for the upgrade");
    else if (halt_is_planned(halt))
        voters_save(halt);
}
