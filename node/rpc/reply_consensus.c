/* Reads the answer to `consensus_state` (reply_consensus.h). */
#include "node/rpc/reply_consensus.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/reply_parts.h"
#include "proto/base/encoding.h"

#define POSITION "height/round/step"
#define ROUNDS_MAX (1 << 20)
#define FINGERPRINT_DIGITS ((size_t)2 * REPLY_FINGERPRINT_SIZE)

/* Parses the number that starts at *text and ends at the character `end`, and moves past both. */
static bool take_number(const char **text, char end, int64_t min, int64_t max, int64_t *number)
{
    const char *start = *text, *stop = strchr(start, end);
    char digits[24] = "";
    if (!stop || stop - start >= (ptrdiff_t)sizeof digits)
        return false;
    memcpy(digits, start, (size_t)(stop - start));
    *text = end ? stop + 1 : stop;
    return field_parse_int64(digits, strlen(digits), min, max, number);
}

/* Reads "101/0/4" into the height, the round and the step. */
static bool read_position(const struct field *state, struct reply_consensus *out)
{
    struct field at;
    int64_t round = 0, step = 0;
    if (!field_in(state, POSITION, &at))
        return false;
    const char *text = json_string_value(at.value);
    if (!text || !take_number(&text, '/', 1, INT64_MAX, &out->height) ||
        !take_number(&text, '/', 0, INT32_MAX - 1, &round) ||
        !take_number(&text, '\0', CONSENSUS_NEW_HEIGHT, CONSENSUS_COMMIT, &step))
        return field_wrong(&at, "is not a height, a round and a step, such as 101/0/4");
    out->round = (int32_t)round;
    out->step = (enum consensus_step)step;
    return true;
}

/* Parses the first twelve of the hex digits that start at *text and end at a blank or a brace, and
 * moves past them. */
static bool take_fingerprint(const char **text, uint8_t bytes[REPLY_FINGERPRINT_SIZE])
{
    const char *start = *text;
    *text += strcspn(start, " }");
    return **text != '\0' && (size_t)(*text - start) >= FINGERPRINT_DIGITS &&
           hex_decode(start, FINGERPRINT_DIGITS, bytes, REPLY_FINGERPRINT_SIZE);
}

/* Parses the vote of the validator at `position`, which has to be for this height. */
static bool parse_vote(const char *text, uint32_t position, int64_t height, struct reply_vote *vote)
{
    static const char opening[] = "Vote{", label[] = "index=";
    int64_t number = 0;
    if (strcmp(text, "nil-Vote") == 0)
        return true;
    if (strncmp(text, opening, sizeof opening - 1) != 0)
        return false;
    text += sizeof opening - 1;
    if (strncmp(text, label, sizeof label - 1) == 0)
        text += sizeof label - 1;
    if (!take_number(&text, ':', position, position, &number) ||
        !take_fingerprint(&text, vote->voter) || *text != ' ')
        return false;
    text++;
    if (!take_number(&text, '/', height, height, &number))
        return false;
    text = strchr(text, ' '); /* after the round and the vote's type */
    if (!text)
        return false;
    text++;
    vote->is_seen = true;
    return take_fingerprint(&text, vote->block);
}

/* Reads the list of votes at `name` into new memory. The first list fixes how many validators there
 * are. */
static bool read_votes(const struct field *round, const char *name, struct reply_consensus *out,
                       struct reply_vote **votes)
{
    struct field list;
    uint32_t count = 0;
    if (!field_list(round, name, REPLY_MEMBERS_MAX, &list, &count))
        return false;
    if (count == 0)
        return field_wrong(&list, "has no entry for any validator");
    if (out->count != 0 && count != out->count)
        return field_wrong(&list, "has %" PRIu32 " entries, and another list has %" PRIu32, count,
                           out->count);
    out->count = count;
    *votes = reply_allocate(count, sizeof **votes);
    for (uint32_t i = 0; i < count; i++) {
        const struct field entry = field_entry(&list, i);
        const char *text = json_string_value(entry.value);
        if (!text || !parse_vote(text, i, out->height, &(*votes)[i]))
            return field_wrong(&entry,
                               "is neither nil-Vote nor a vote of validator %" PRIu32
                               " at height %" PRId64,
                               i, out->height);
    }
    return true;
}

/* Returns where the votes of this round are kept, or NULL if they are not needed. */
static struct reply_round *find_round(struct reply_consensus *out, int32_t round)
{
    if (round == out->round - 1)
        return &out->previous;
    if (round == out->round)
        return &out->current;
    return round == out->round + 1 ? &out->next : NULL;
}

static bool read_rounds(const struct field *state, struct reply_consensus *out)
{
    struct field list;
    uint32_t count = 0;
    if (!field_list(state, "height_vote_set", ROUNDS_MAX, &list, &count))
        return false;
    for (uint32_t i = 0; i < count; i++) {
        const struct field entry = field_entry(&list, i);
        int32_t number = 0;
        if (!field_int32(&entry, "round", 0, &number))
            return false;
        struct reply_round *round = find_round(out, number);
        if (round && round->prevotes)
            return field_wrong(&entry, "repeats round %" PRId32, number);
        if (round && (!read_votes(&entry, "prevotes", out, &round->prevotes) ||
                      !read_votes(&entry, "precommits", out, &round->precommits)))
            return false;
    }
    return out->current.prevotes ||
           field_wrong(&list, "lacks the node's own round, %" PRId32, out->round);
}

bool reply_consensus(const json_t *result, struct reply_consensus *out, struct fault *fault)
{
    const struct field top = field_top(result, "consensus_state", fault);
    struct field state;
    *out = (struct reply_consensus){0};
    if (field_in(&top, "round_state", &state) && read_position(&state, out) &&
        read_rounds(&state, out))
        return true;
    reply_consensus_destroy(out);
    return false;
}

static bool has_vote_of(const json_t *votes, int64_t height, const uint8_t *address)
{
    for (uint32_t i = 0; i < json_array_size(votes); i++) {
        const char *text = json_string_value(json_array_get(votes, i));
        struct reply_vote vote = {};
        if (text && parse_vote(text, i, height, &vote) && vote.is_seen &&
            memcmp(vote.voter, address, REPLY_FINGERPRINT_SIZE) == 0)
            return true;
    }
    return false;
}

struct reply_step reply_find_latest_vote(const json_t *result, const struct reply_consensus *state,
                                         const uint8_t address[ADDRESS_SIZE])
{
    enum { PREVOTE = 2, PRECOMMIT = 3 };
    struct fault unused;
    const json_t *rounds =
        json_object_get(json_object_get(result, "round_state"), "height_vote_set");
    struct reply_step latest = {};
    for (size_t i = 0; i < json_array_size(rounds); i++) {
        const json_t *votes = json_array_get(rounds, i);
        const struct field entry = field_top(votes, "height_vote_set", &unused);
        int32_t round = 0;
        if (!field_int32(&entry, "round", 0, &round) || (uint32_t)round < latest.round)
            continue;
        if (has_vote_of(json_object_get(votes, "precommits"), state->height, address))
            latest = (struct reply_step){(uint32_t)round, PRECOMMIT};
        else if (has_vote_of(json_object_get(votes, "prevotes"), state->height, address))
            latest = (struct reply_step){(uint32_t)round, PREVOTE};
    }
    return latest;
}

static void free_round(struct reply_round *round)
{
    free(round->prevotes);
    free(round->precommits);
}

void reply_consensus_destroy(struct reply_consensus *reply)
{
    free_round(&reply->previous);
    free_round(&reply->current);
    free_round(&reply->next);
    *reply = (struct reply_consensus){0};
}
