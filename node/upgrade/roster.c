/* Orders the table of validators, and writes it as JSON (roster.h). */
#include "node/upgrade/roster.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/upgrade/internal.h"
#include "proto/base/stranger.h"

constexpr size_t LISTED_MAX = 1000;
constexpr size_t UNFOLDED_MAX = 12;

/* --- readiness and votes --- */

struct roster_readiness roster_describe_part(enum outlook_part part)
{
    static const struct roster_readiness parts[OUTLOOK_PART_COUNT] = {
        [OUTLOOK_SILENT] = {ROSTER_CALL, ROSTER_NOT_KNOWN},
        [OUTLOOK_NOT_SIGNING] = {ROSTER_CALL, "not signing"},
        [OUTLOOK_UNCONFIRMED] = {ROSTER_CALL, "not confirmed"},
        [OUTLOOK_UNPREPARED] = {ROSTER_CALL, "not ready"},
        [OUTLOOK_FAILED] = {ROSTER_FAILS, "failed rehearsal"},
        [OUTLOOK_READY] = {ROSTER_WELL, "ready"},
        [OUTLOOK_LEAVING] = {ROSTER_CALL, "will be paused"},
        [OUTLOOK_BLOCKING] = {ROSTER_STOPS_CHAIN, "stops the chain"},
        [OUTLOOK_OUTSIDE] = {ROSTER_OPEN, "out of the set"},
        [OUTLOOK_TRYING] = {ROSTER_OPEN, "tries its binary"},
        [OUTLOOK_OTHER_RELEASE] = {ROSTER_CALL, "different release"}};
    return parts[part];
}

static const char *name_vote(const struct chain_ballot *ballot, const uint8_t *account)
{
    static const char *const options[] = {"none", "yes", "abstain", "no", "veto"};
    for (const struct query_vote *vote = ballot->votes; vote < ballot->votes + ballot->vote_count;
         vote++)
        if (memcmp(vote->account, account, ACCOUNT_ADDRESS_SIZE) == 0)
            return options[vote->option < sizeof options / sizeof *options ? vote->option : 0];
    return chain_may_vote(ballot, account) ? options[0] : "not needed";
}

/* The chain pauses a validator without a YES, unless it is inactive. */
void roster_add_vote(struct roster_entry *entry, const struct chain_ballot *ballot)
{
    const struct query_record *record = entry->record;
    entry->vote = ballot && record ? name_vote(ballot, record->account) : ROSTER_NOT_KNOWN;
    if (!ballot || !record || !chain_vote_missing(ballot, record->account) ||
        record->status == COORD_INACTIVE)
        return;
    if (record->status == COORD_IS_PAUSED || record->status == COORD_JAILED)
        entry->readiness = roster_describe_part(OUTLOOK_BLOCKING);
    else if (entry->readiness.level > ROSTER_CALL)
        entry->readiness.level = ROSTER_CALL;
}

const struct chain_ballot *roster_find_open_ballot(const struct chain_facts *facts)
{
    for (uint32_t i = 0; i < facts->ballot_count; i++) {
        const struct chain_ballot *ballot = &facts->ballots[i];
        if (!ballot->scheduled && !ballot->plan.vote_over && ballot->plan.upgrade_time_s > 0)
            return ballot;
    }
    return nullptr;
}

/* --- versions --- */

void roster_compare_versions(struct roster_entry *entries, size_t count)
{
    json_auto_t *counts = json_object();
    const char *common = "";
    int64_t most = 0;
    for (const struct roster_entry *entry = entries; entry < entries + count; entry++) {
        if (!entry->is_compared || !*entry->running)
            continue;
        const int64_t seen = in_number(counts, entry->running) + 1;
        json_set(counts, entry->running, json_integer(seen));
        if (seen < most)
            continue;
        common = seen > most ? entry->running : "";
        most = seen;
    }
    for (struct roster_entry *entry = entries; *common && entry < entries + count; entry++)
        entry->differs =
            entry->is_compared && *entry->running && strcmp(entry->running, common) != 0;
}

/* --- the rows --- */

static int compare_entries(const void *one, const void *other)
{
    const struct roster_entry *a = one, *b = other;
    if (a->readiness.level != b->readiness.level)
        return a->readiness.level < b->readiness.level ? -1 : 1;
    if (a->record && b->record && a->record->power != b->record->power)
        return a->record->power > b->record->power ? -1 : 1;
    const int by_name =
        strcmp(a->record ? a->record->moniker : "", b->record ? b->record->moniker : "");
    return by_name != 0 ? by_name : memcmp(a->address, b->address, ADDRESS_SIZE);
}

/* Returns a stranger's text, which can neither hold a command of ours nor end a quotation, or JSON
 * null if it is empty. */
static json_t *quote_stranger(const char *words)
{
    char text[RUNTIME_TARGET_MAX + FAULT_MAX];
    text_shown(words, text, sizeof text);
    stranger_disarm_text(text);
    for (char *mark = text; (mark = strchr(mark, '"')) != nullptr;)
        *mark = '\'';
    return json_some(text);
}

static json_t *list_doubts(unsigned doubts)
{
    static const char *const names[DOUBT_COUNT] = {[DOUBT_SENTRIES] = "sentries",
                                                   [DOUBT_RELEASE] = "release",
                                                   [DOUBT_UNTRIED] = "rehearsal",
                                                   [DOUBT_OLDER_AGENT] = "peers"};
    json_t *list = json_array();
    for (unsigned doubt = 0; doubt < DOUBT_COUNT; doubt++)
        if (doubts >> doubt & 1)
            (void)json_array_append_new(list, json_string(names[doubt]));
    return list;
}

static json_t *build_row(const struct roster_entry *entry)
{
    static const uint8_t none[RECORD_BINARY_SIZE];
    const bool has_digest = !entry->has_no_binary && memcmp(entry->binary, none, sizeof none) != 0;
    const struct host_failure *failure = &entry->failure;
    json_t *sentence = entry->is_own ? quote_stranger(failure->words)
                                     : json_some(host_cause_describe(failure->cause));
    return json_pack(
        "{s:o, s:o, s:b, s:b, s:b, s:s?, s:o, s:o, s:o?, s:s, s:o, s:o, s:o, s:s?, s:b}", "moniker",
        json_text(entry->record ? entry->record->moniker : ""), "address",
        json_hex(entry->address, ADDRESS_SIZE), "me", entry->is_own, "call",
        entry->readiness.level <= ROSTER_CALL, "well", entry->readiness.level == ROSTER_WELL,
        "vote", entry->vote, "running", quote_stranger(entry->running), "prepared",
        entry->has_no_binary ? json_string("") : quote_stranger(entry->prepared), "sha256",
        has_digest ? json_hex(entry->binary, sizeof entry->binary) : nullptr, "readiness",
        entry->readiness.word, "unchecked", list_doubts(entry->doubts), "cause",
        json_some(host_cause_get_code(failure->cause)), "failure", sentence, "consent",
        entry->consent, "differs", entry->differs);
}

json_t *roster_build(struct roster_entry *entries, size_t count)
{
    json_t *rows = json_array();
    size_t well = 0;
    qsort(entries, count, sizeof *entries, compare_entries);
    for (size_t i = 0; i < count && i < LISTED_MAX; i++) {
        (void)json_array_append_new(rows, build_row(&entries[i]));
        well += entries[i].readiness.level == ROSTER_WELL;
    }
    return json_pack("{s:o, s:I, s:I}", "rows", rows, "count", (json_int_t)count, "folded",
                     (json_int_t)(count > UNFOLDED_MAX ? well : 0));
}

json_t *roster_add_subject(json_t *roster, const char *upgrade, const struct chain_ballot *proposal)
{
    json_set(roster, "upgrade", upgrade ? json_text(upgrade) : json_null());
    json_set(roster, "proposal",
             proposal ? json_pack("{s:o, s:o}", "number", json_number(proposal->plan.proposal),
                                  "name", json_text(proposal->plan.name))
                      : json_null());
    return roster;
}

json_t *roster_build_from_node(const struct chain_facts *facts)
{
    const struct chain_ballot *proposal = roster_find_open_ballot(facts);
    if (facts->record_count == 0)
        return json_null();
    struct roster_entry *entries = calloc(facts->record_count, sizeof *entries);
    assert(entries);
    for (uint32_t i = 0; i < facts->record_count; i++) {
        entries[i] = (struct roster_entry){.address = facts->records[i].consensus,
                                           .record = &facts->records[i],
                                           .readiness = {ROSTER_OPEN, ROSTER_NOT_KNOWN}};
        if (facts->next.present)
            roster_add_vote(&entries[i], plan_find_ballot(facts, &facts->next));
        else if (!proposal)
            entries[i].readiness.word =
                facts->records[i].status == COORD_ACTIVE ? "in the set" : "out of the set";
        if (proposal)
            roster_add_vote(&entries[i], proposal);
    }
    json_t *roster = roster_build(entries, facts->record_count);
    free(entries);
    return roster_add_subject(roster, facts->next.present ? facts->next.name : nullptr, proposal);
}
