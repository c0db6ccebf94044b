/* Describes a roll call, as JSON and in sentences. */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/rollcall/internal.h"
#include "proto/base/shown.h"

#define MISSING_MAX 1000 /* validators that are listed; missing_count has all */
#define BLOCKS_MAX 16    /* different blocks that are listed */
#define VOTERS_MAX 100   /* validators that are listed for each of them */
#define TEXT_MAX (2 * FAULT_MAX)

struct rollcall_share rollcall_format_share(int64_t power, int64_t total)
{
    struct rollcall_share share;
    bool is_part = power > 0 && power < total;
    int tenths = power > 0 ? 1000 : 0;
    if (is_part)
        tenths = (int)(1000.0L * (long double)power / (long double)total);
    if (is_part && tenths == 0)
        snprintf(share.text, sizeof share.text, "<0.1 %%");
    else if (tenths % 10 == 0)
        snprintf(share.text, sizeof share.text, "%d %%", tenths / 10);
    else
        snprintf(share.text, sizeof share.text, "%d.%d %%", tenths / 10, tenths % 10);
    return share;
}

/* --- the validators --- */

static json_t *describe_validator(const struct tally_entry *entry, const struct names *names,
                                  const uint8_t self[ADDRESS_SIZE])
{
    return json_pack("{s:o, s:o, s:I, s:b}", "moniker",
                     json_text(names_find(names, entry->address)), "address",
                     json_hex(entry->address, ADDRESS_SIZE), "power", (json_int_t)entry->power,
                     "me", memcmp(entry->address, self, ADDRESS_SIZE) == 0);
}

/* Adds the keys missing and missing_count, and own_vote if `self` is in the set. */
static void add_missing_validators(json_t *report, const struct tally *tally,
                                   const struct names *names, const uint8_t self[ADDRESS_SIZE])
{
    json_t *list = json_array();
    json_int_t count = 0;
    for (uint32_t i = 0; i < tally->count; i++) {
        const struct tally_entry *entry = &tally->entries[i];
        if (memcmp(entry->address, self, ADDRESS_SIZE) == 0)
            json_set(report, "own_vote", json_boolean(entry->is_back));
        if (!entry->is_back && count++ < MISSING_MAX)
            (void)json_array_append_new(list, describe_validator(entry, names, self));
    }
    json_set(report, "missing", list);
    json_set(report, "missing_count", json_integer(count));
}

/* --- what they have voted for --- */

/* The validators that have voted for one block, or for none. */
struct voter_group {
    const uint8_t *block;
    int64_t power, count;
    json_t *validators;
};

/* Returns the group for this block, and adds one if it is new. Returns NULL if there is no room. */
static struct voter_group *find_or_add_group(struct voter_group groups[BLOCKS_MAX], size_t *count,
                                             const uint8_t *block)
{
    for (size_t i = 0; i < *count; i++)
        if (memcmp(groups[i].block, block, REPLY_FINGERPRINT_SIZE) == 0)
            return &groups[i];
    if (*count == BLOCKS_MAX)
        return NULL;
    groups[*count] = (struct voter_group){.block = block, .validators = json_array()};
    return &groups[(*count)++];
}

/* Inserts the group into the list, after those with as much voting power or more. */
static void insert_group(json_t *list, const struct voter_group *group)
{
    static const uint8_t no_block[REPLY_FINGERPRINT_SIZE];
    bool has_block = memcmp(group->block, no_block, sizeof no_block) != 0;
    size_t at = 0;
    while (at < json_array_size(list) &&
           in_number(json_array_get(list, at), "power") >= group->power)
        at++;
    (void)json_array_insert_new(
        list, at,
        json_pack("{s:o, s:I, s:I, s:o}", "block",
                  has_block ? json_hex(group->block, REPLY_FINGERPRINT_SIZE) : json_string(""),
                  "power", (json_int_t)group->power, "count", (json_int_t)group->count,
                  "validators", group->validators));
}

/* Returns the prevotes, grouped by the block that they are for, as a JSON array. */
static json_t *list_votes(const struct tally *tally, const struct names *names,
                          const uint8_t self[ADDRESS_SIZE])
{
    struct voter_group groups[BLOCKS_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < tally->count; i++) {
        const struct tally_entry *entry = &tally->entries[i];
        struct voter_group *group =
            entry->prevote.is_seen ? find_or_add_group(groups, &count, entry->prevote.block) : NULL;
        if (!group)
            continue;
        group->power += entry->power;
        if (group->count++ < VOTERS_MAX)
            (void)json_array_append_new(group->validators, describe_validator(entry, names, self));
    }
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++)
        insert_group(list, &groups[i]);
    return list;
}

/* --- the whole report --- */

static int64_t compute_lacking_power(const struct tally *tally)
{
    return tally->back < tally->needed ? tally->needed - tally->back : 0;
}

static void describe_sums(const struct tally *tally, char text[TEXT_MAX])
{
    int64_t lacking = compute_lacking_power(tally);
    char rest[100] = "that is enough, but no block has come yet";
    if (lacking > 0)
        snprintf(rest, sizeof rest, "%s (%" PRId64 ") is lacking for more than two thirds",
                 rollcall_format_share(lacking, tally->total).text, lacking);
    snprintf(text, TEXT_MAX, "%s of the voting power is back (%" PRId64 " of %" PRId64 "); %s",
             rollcall_format_share(tally->back, tally->total).text, tally->back, tally->total,
             rest);
}

/* Writes the sentence for a look, and returns the name of its state. */
static const char *describe_look(const struct look *look, const char *url, char text[TEXT_MAX])
{
    switch (look->kind) {
    case LOOK_COUNTED:
        describe_sums(&look->tally, text);
        return "counted";
    case LOOK_NOT_EXECUTED:
        text_fit(text, TEXT_MAX,
                 "%s has not upgraded, or fails at block %" PRId64 ": it has not executed that "
                 "block, and only a node that has can see who is back",
                 url, look->height);
        return "not_executed";
    case LOOK_CATCHING_UP:
        text_fit(text, TEXT_MAX,
                 "%s is catching up, and sees who is back once it has peers and their blocks", url);
        return "catching_up";
    case LOOK_NO_ANSWER:
        text_fit(text, TEXT_MAX, "no node answers, so who is back is not known: %s",
                 look->fault.text);
        return "no_answer";
    case LOOK_UNREADABLE:
        text_fit(text, TEXT_MAX, "the votes at %s cannot be read, so who is back is not known: %s",
                 url, look->fault.text);
        return "unreadable";
    default:
        text_fit(text, TEXT_MAX, "%s has seen no vote for block %" PRId64 " yet", url,
                 look->height);
        return "no_votes";
    }
}

json_t *rollcall_build_report(const struct look *look, const char *url, const struct names *names,
                              const uint8_t self[ADDRESS_SIZE])
{
    const struct tally *tally = &look->tally;
    char text[TEXT_MAX];
    const char *state = describe_look(look, url, text);
    json_t *report = json_pack("{s:s, s:o, s:o}", "state", state, "text", json_text(text), "node",
                               json_text(url));
    if (look->block_seen_ms != 0)
        json_set(report, "last_block", json_integer(look->last_block));
    if (look->kind != LOOK_COUNTED)
        return report;
    json_object_update_new(
        report,
        json_pack("{s:I, s:i, s:I, s:I, s:I, s:I, s:I}", "height", (json_int_t)look->height,
                  "round", (int)tally->round, "members", (json_int_t)tally->count, "total",
                  (json_int_t)tally->total, "needed", (json_int_t)tally->needed, "back",
                  (json_int_t)tally->back, "lacking", (json_int_t)compute_lacking_power(tally)));
    add_missing_validators(report, tally, names, self);
    json_set(report, "votes", list_votes(tally, names, self));
    return report;
}

/* --- for those who show it --- */

bool rollcall_is_counted(const json_t *report)
{
    return strcmp(in_text(report, "state"), "counted") == 0;
}

bool rollcall_has_no_votes(const json_t *report)
{
    return strcmp(in_text(report, "state"), "no_votes") == 0;
}

bool rollcall_add_to_problem(const json_t *report, struct problem *problem)
{
    int64_t total = in_number(report, "total"), lacking = in_number(report, "lacking");
    if (!rollcall_is_counted(report))
        return false;
    text_fit(problem->votes, sizeof problem->votes,
             "%s of the voting power is back, and %s is lacking for more than two thirds",
             rollcall_format_share(in_number(report, "back"), total).text,
             lacking > 0 ? rollcall_format_share(lacking, total).text : "none");
    problem_add_validators(problem, "missing", json_object_get(report, "missing"),
                           (size_t)in_number(report, "missing_count"));
    return true;
}

json_t *rollcall_copy_sums(const json_t *report)
{
    enum { NAMED_MAX = 5, NAME_BYTES = 80 };
    static const char *const sums[] = {"back", "lacking", "total", "missing_count"};
    const json_t *missing = json_object_get(report, "missing");
    json_t *first = json_array(), *vote = json_object_get(report, "own_vote");
    json_t *summary = json_pack("{s:s, s:o, s:O*}", "state", in_text(report, "state"), "missing",
                                first, "own_vote", json_is_boolean(vote) ? vote : NULL);
    for (size_t i = 0; i < sizeof sums / sizeof *sums; i++)
        json_set(summary, sums[i], json_integer(in_number(report, sums[i])));
    for (size_t i = 0; i < json_array_size(missing) && i < NAMED_MAX; i++) {
        const json_t *one = json_array_get(missing, i);
        char moniker[NAME_BYTES], address[NAME_BYTES];
        text_fit(moniker, sizeof moniker, "%s", in_text(one, "moniker"));
        text_fit(address, sizeof address, "%s", in_text(one, "address"));
        json_array_append_new(first, json_pack("{s:o, s:o, s:I, s:o*}", "moniker",
                                               json_text(moniker), "address", json_text(address),
                                               "power", (json_int_t)in_number(one, "power"), "me",
                                               in_bool(one, "me") ? json_true() : NULL));
    }
    return summary;
}
