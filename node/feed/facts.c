/* The short form of a block: who was missing, how the set changes, and what its transactions are to the view. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/feed/internal.h"

/* --- where their lists lie --- */

static void *list_keep(struct feed *feed, const void *list, size_t count, size_t size)
{
    if (count == 0)
        return NULL;
    return memcpy(feed_must(arena_alloc(&feed->lists, count * size)), list, count * size);
}

static struct facts facts_keep(struct feed *feed, struct facts facts)
{
    facts.missing = list_keep(feed, facts.missing, facts.missing_count, sizeof *facts.missing);
    facts.nil = list_keep(feed, facts.nil, facts.nil_count, sizeof *facts.nil);
    facts.changes = list_keep(feed, facts.changes, facts.change_count, sizeof *facts.changes);
    facts.deeds = list_keep(feed, facts.deeds, facts.deed_count, sizeof *facts.deeds);
    return facts;
}

void feed_facts_forget(struct feed *feed, const struct facts *but)
{
    struct arena lists = feed->lists;
    arena_begin(&feed->lists, SIZE_MAX);
    if (but)
        feed->facts[0] = facts_keep(feed, *but);
    feed->fact_count = but != NULL;
    arena_end(&lists);
}

/* --- the last commit against V(h-1) --- */

static bool find_missing(const struct set *signers, const struct commit *last, struct facts *facts,
                         struct fault *fault)
{
    if (last->count != signers->count)
        return fault_set(fault, "last_commit.signatures: %u, but the set of that block has %u",
                         last->count, signers->count);
    facts->missing = feed_room(NULL, last->count, sizeof *facts->missing);
    facts->nil = feed_room(NULL, last->count, sizeof *facts->nil);
    for (uint32_t i = 0; i < last->count; i++) {
        const struct commit_sig *sig = &last->sigs[i];
        if (sig->flag != COMMIT_ABSENT &&
            memcmp(sig->address, signers->members[i].address, ADDRESS_SIZE) != 0)
            return fault_set(fault,
                             "last_commit.signatures[%u].validator_address is not the member's "
                             "in that place",
                             i);
        if (sig->flag != COMMIT_FOR_BLOCK)
            facts->missing[facts->missing_count++] = signers->index[i];
        if (sig->flag == COMMIT_NIL)
            facts->nil[facts->nil_count++] = signers->index[i];
    }
    return true;
}

/* --- V(h+1) against V(h) --- */

static void add_change(struct facts *facts, uint32_t validator, int64_t power)
{
    facts->changes[facts->change_count++] = (struct view_change){validator, power};
}

static void find_changes(struct feed *feed, const struct set *now, const struct set *after,
                         struct facts *facts)
{
    if (now == after || memcmp(now->hash, after->hash, HASH_SIZE) == 0)
        return;
    facts->changes = feed_room(NULL, now->count + after->count, sizeof *facts->changes);
    for (uint32_t i = 0; i < now->count; i++)
        feed->powers[now->index[i]] = now->members[i].power;
    for (uint32_t i = 0; i < after->count; i++) {
        int64_t *power = &feed->powers[after->index[i]];
        if (*power != after->members[i].power)
            add_change(facts, after->index[i], after->members[i].power);
        *power = 0;
    }
    for (uint32_t i = 0; i < now->count; i++)
        if (feed->powers[now->index[i]] != 0) {
            add_change(facts, now->index[i], 0);
            feed->powers[now->index[i]] = 0;
        }
}

/* --- transactions --- */

static struct deed *add_deed(struct slot *slot, uint32_t index)
{
    uint32_t count = slot->deed_count++;
    if ((count & (count - 1)) == 0) /* a power of two: full */
        slot->deeds = feed_room(slot->deeds, count ? 2 * count : 1, sizeof *slot->deeds);
    struct deed *deed = &slot->deeds[count];
    *deed = (struct deed){.tx = {.index = index, .codespace = ""}};
    return deed;
}

static bool is_claim(const struct tx_message *message)
{
    return (message->kind == TX_MESSAGE_CLAIM_VALIDATOR ||
            message->kind == TX_MESSAGE_CREATE_VALIDATOR) &&
           message->has_validator && message->has_consensus;
}

static void add_entry(const struct feed *feed, const struct tx_entry *entry, struct slot *slot,
                      uint32_t index)
{
    struct deed *deed = add_deed(slot, index);
    deed->tx.kind = entry->kind;
    deed->tx.class_minutes = entry->class_minutes;
    deed->tx.charter = entry->foreign ? ~feed->config.charter.id : entry->charter;
    memcpy(deed->who, entry->who, ACCOUNT_ADDRESS_SIZE);
}

/* Any bytes can stand in a block. What does not decode is no join, and a chain that cannot
 * decode it either carries nothing of it out. */
static void add_tx(const struct feed *feed, const struct tx_bytes *bytes, struct slot *slot,
                   uint32_t index)
{
    struct tx_decoded tx;
    struct tx_entry entry;
    struct fault fault;
    if (!tx_decode(bytes->bytes, bytes->size, &tx, &fault))
        return;
    for (uint32_t i = 0; i < tx.message_count; i++) {
        const struct tx_message *message = &tx.messages[i];
        if (tx_entry(feed->config.chain->kind, &tx, i, &entry))
            add_entry(feed, &entry, slot, index);
        if (is_claim(message)) {
            struct deed *deed = add_deed(slot, index);
            deed->claim = true;
            memcpy(deed->who, message->validator, ACCOUNT_ADDRESS_SIZE);
            memcpy(deed->consensus, message->consensus, ADDRESS_SIZE);
        }
    }
    tx_decoded_destroy(&tx);
}

void feed_facts_txs(const struct feed *feed, struct slot *slot)
{
    for (uint32_t i = 0; !feed->config.chain->watches_only && i < slot->block.tx_count; i++)
        add_tx(feed, &slot->block.txs[i], slot, i);
}

/* --- the whole --- */

bool feed_facts_add(struct feed *feed, struct slot *slot, const struct set *after,
                    struct fault *fault)
{
    struct facts facts = {
        .height = height_at(slot->height),
        .time = {time_stamp_ms(&slot->header.time)},
        .app_version = slot->header.version_app,
        .is_undated = !feed_set_has_hash(feed->now, &slot->header.validators_hash),
    };
    memcpy(facts.hash, slot->id.hash.bytes, HASH_SIZE);
    if (slot->full && feed->before &&
        !find_missing(feed->before, &slot->block.last_commit, &facts, fault)) {
        free(facts.missing);
        free(facts.nil);
        return false;
    }
    find_changes(feed, feed->now, after, &facts);
    facts.deeds = slot->deeds;
    facts.deed_count = slot->deed_count;
    if (feed->fact_count == feed->fact_room) {
        feed->fact_room = feed->fact_room ? 2 * feed->fact_room : 256;
        feed->facts = feed_room(feed->facts, feed->fact_room, sizeof *feed->facts);
    }
    feed->facts[feed->fact_count++] = facts_keep(feed, facts);
    free(facts.missing);
    free(facts.nil);
    free(facts.changes);
    free(slot->deeds);
    slot->deeds = NULL;
    return true;
}

/* The view tells apart what makes a DCL join count, and nothing else. */
static const char *codespace_of(const char *text)
{
    static const char *const known[] = {"", "staking", "validator", "customslashing", "sdk"};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (strcmp(text, known[i]) == 0)
            return known[i];
    return "other";
}

void feed_facts_results(struct facts *facts, const struct reply_results *results)
{
    for (uint32_t i = 0; i < facts->deed_count; i++) {
        struct view_tx *tx = &facts->deeds[i].tx;
        assert(tx->index < results->count);
        tx->code = results->results[tx->index].bound.code;
        tx->codespace = codespace_of(results->results[tx->index].codespace);
    }
}
