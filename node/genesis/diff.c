/* Finds and prints the differences between two chain states, in bounded memory. */
#include "node/genesis/diff.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/genesis/members.h"
#include "node/genesis/sorted.h"
#include "node/genesis/text.h"
#include "proto/base/fnv.h"

#define VALUE_MAX ((size_t)64 << 20)    /* bytes of a value that is compared in memory */
#define OBJECT_MAX ((uint64_t)16 << 20) /* a larger object is compared like a list */
#define SHOWN_MAX 30                    /* characters of a value */
#define SAMPLES 8                       /* records shown for a list without --all */
#define BATCH ((size_t)65536)           /* records that are in memory at a time */
#define BATCH_BYTES ((uint64_t)4 << 20)
#define PAIRS_MAX ((size_t)1 << 20) /* records shown for a list with --all */
#define ABSENT UINT32_MAX
#define PLACE_MAX 512

/* The two states that are compared, and where the results go. */
struct comparison {
    struct diff *diff;
    struct state *states[2];
    struct fault *fault;
};

/* --- output lines --- */

__attribute__((format(printf, 2, 3))) static void report_difference(struct diff *diff,
                                                                    const char *format, ...);

/* Counts one difference, and prints it as a line unless the limit of lines is reached. */
static void report_difference(struct diff *diff, const char *format, ...)
{
    if (++diff->differences > diff->lines_max)
        return;
    va_list arguments;
    va_start(arguments, format);
    (void)vfprintf(diff->out, format, arguments);
    va_end(arguments);
    fputc('\n', diff->out);
}

/* Copies a value into `out`, cut to SHOWN_MAX characters and "...". Returns `out`. */
static const char *abbreviate_value(const char *value, size_t size, char out[SHOWN_MAX + 4])
{
    snprintf(out, SHOWN_MAX + 4, "%.*s%s", (int)(size > SHOWN_MAX ? SHOWN_MAX : size), value,
             size > SHOWN_MAX ? "..." : "");
    return out;
}

/* Reports that the value at the path `place` exists only in the first state, or only in the
 * second. */
static void report_one_sided(struct diff *diff, const char *place, uint64_t size, bool first)
{
    report_difference(diff, "%c %s: %" PRIu64 " bytes, only in the %s", first ? '-' : '+', place,
                      size, first ? "first" : "second");
}

/* --- values that fit in memory --- */

static void diff_value_texts(struct diff *diff, const char *place, const char *a, const char *b);

/* Reports the differences between two canonical JSON objects, member by member. */
static void diff_object_texts(struct diff *diff, const char *place, const char *a, const char *b)
{
    struct text_pair_cursor both = {.a = a, .b = b};
    while (text_next_member_pair(&both)) {
        char inner[PLACE_MAX];
        const struct text_member *named = both.left ? both.left : both.right;
        snprintf(inner, sizeof inner, "%.400s.%.*s", place,
                 (int)(named->name_size < 100 ? named->name_size : 100), named->name);
        if (both.left && both.right)
            diff_value_texts(diff, inner, both.left->value, both.right->value);
        else
            report_one_sided(diff, inner, named->size, both.left != NULL);
    }
}

/* Reports how two canonical JSON values at the path `place` differ. It descends into objects, and
 * shows any other value as "old -> new". */
static void diff_value_texts(struct diff *diff, const char *place, const char *a, const char *b)
{
    size_t one = (size_t)(text_skip_value(a) - a), other = (size_t)(text_skip_value(b) - b);
    char was[SHOWN_MAX + 4], is[SHOWN_MAX + 4];
    if (one == other && memcmp(a, b, one) == 0)
        return;
    if (*a == '{' && *b == '{')
        diff_object_texts(diff, place, a, b);
    else
        report_difference(diff, "~ %s: %s -> %s", place, abbreviate_value(a, one, was),
                          abbreviate_value(b, other, is));
}

/* --- lists and large objects, matched record by record --- */

struct list_hasher {
    struct sorted *records;
    struct fault *fault;
};

/* Returns a fast 64-bit hash that is not cryptographic. The argument `hash` is the seed. */
static uint64_t hash_text(const char *text, size_t size, uint64_t hash)
{
    for (; size >= 8; text += 8, size -= 8) {
        uint64_t word;
        memcpy(&word, text, 8);
        hash = (hash ^ word) * UINT64_C(0x9E3779B97F4A7C15);
        hash ^= hash >> 29;
    }
    hash = fnv_add(hash, text, size);
    return (hash ^ hash >> 32) * UINT64_C(0x9E3779B97F4A7C15);
}

/* The key fields that identify a record. The first row whose first field the record has is used,
 * together with its second field. */
static const char *const identity_fields[][3] = {
    {"id"},      {"proposal_id", "voter"}, {"address"},
    {"val_key"}, {"operator_address"},     {"delegator_address", "validator_address"},
    {"denom"},   {"transaction_type"},     {"name"},
    {"key"},
};

/* Writes what identifies a record into `out` and returns it: the name of an object member, the
 * values of the key fields, or else the start of the text. */
static const char *format_record_identity(const char *text, size_t size, char out[160])
{
    struct text_member member;
    const char *colon = *text == '"' ? text_skip_value(text) : text;
    if (*colon == ':') { /* a member of an object */
        snprintf(out, 160, "%.*s", (int)(colon - text < 150 ? colon - text : 150), text);
        return out;
    }
    for (size_t i = 0; *text == '{' && i < sizeof identity_fields / sizeof *identity_fields; i++) {
        if (!text_find_member(text, identity_fields[i][0], &member))
            continue;
        size_t used = (size_t)snprintf(out, 160, "%.*s", (int)(member.size < 70 ? member.size : 70),
                                       member.value);
        if (identity_fields[i][1] && text_find_member(text, identity_fields[i][1], &member))
            snprintf(out + used, 160 - used, " %.*s", (int)(member.size < 70 ? member.size : 70),
                     member.value);
        return out;
    }
    snprintf(out, 160, "%.*s", (int)(size < 150 ? size : 150), text);
    return out;
}

/* Stores the hashes of a record's identity and content, with its index in the list. */
static bool on_record_to_hash(void *owner, uint64_t index, const char *text, size_t size)
{
    struct list_hasher *list = owner;
    char identity[160];
    (void)format_record_identity(text, size, identity);
    const struct sorted_record record = {hash_text(identity, strlen(identity), 1),
                                         hash_text(text, size, 2), (uint32_t)index};
    return sorted_add(list->records, &record, list->fault);
}

/* Passes each record of a list, or each member of an object, to the callback in `records`. */
static bool read_records(struct state *state, const struct state_part *part,
                         const struct state_records *records, struct fault *fault)
{
    return part->kind == '[' ? state_records(state, part, records, fault)
                             : members_read(state, part, records, fault);
}

/* Reads a list and returns the hashes of its records, which the caller destroys. Returns NULL with
 * a fault. */
static struct sorted *hash_list_records(struct state *state, const struct state_part *part,
                                        struct fault *fault)
{
    struct list_hasher list = {sorted_create(), fault};
    const struct state_records records = {on_record_to_hash, &list};
    if (!list.records)
        (void)fault_set(fault, "out of memory");
    else if (!read_records(state, part, &records, fault))
        sorted_destroy(&list.records);
    return list.records;
}

/* A record that differs, given by its index in each of the two lists. */
struct pair {
    uint32_t at[2]; /* ABSENT: in the other list only */
};

/* The differing records of a list: the first `limit` in display order, and counts of all. */
struct pairs {
    struct pair *list;
    size_t count, room, limit;
    uint64_t changed, left, right;
    bool failed;
};

/* Orders pairs for display: changed records first, then those that only one list has, each group in
 * file order. */
static int compare_pairs(const void *a, const void *b)
{
    const uint32_t *one = ((const struct pair *)a)->at, *other = ((const struct pair *)b)->at;
    int kinds = (one[0] == ABSENT || one[1] == ABSENT) - (other[0] == ABSENT || other[1] == ABSENT);
    if (kinds)
        return kinds;
    int order = (one[0] > other[0]) - (one[0] < other[0]);
    return order ? order : (one[1] > other[1]) - (one[1] < other[1]);
}

/* Sorts the pairs into display order and keeps the first p->limit. */
static void sort_and_trim_pairs(struct pairs *p)
{
    if (p->count > 0)
        qsort(p->list, p->count, sizeof *p->list, compare_pairs);
    p->count = p->count < p->limit ? p->count : p->limit;
}

/* Remembers a differing record. `a` or `b` is NULL if that list lacks it. Sets p->failed if memory
 * runs out. */
static void add_pair(struct pairs *p, const struct sorted_record *a, const struct sorted_record *b)
{
    if (p->count == 2 * p->limit)
        sort_and_trim_pairs(p);
    if (p->count == p->room) {
        size_t room = p->room ? p->room * 2 : 2 * SAMPLES;
        struct pair *more = realloc(p->list, room * sizeof *more);
        p->failed |= !more;
        if (!more)
            return;
        p->list = more;
        p->room = room;
    }
    p->list[p->count++] = (struct pair){{a ? a->index : ABSENT, b ? b->index : ABSENT}};
}

/* Walks two arrays that are sorted by identity, and adds and counts each record that differs or is
 * in only one of them. */
static void find_differing_records(struct pairs *p, const struct sorted_record *a, size_t a_count,
                                   const struct sorted_record *b, size_t b_count)
{
    for (size_t i = 0, k = 0; i < a_count || k < b_count;) {
        const struct sorted_record *one = i < a_count ? &a[i] : NULL,
                                   *other = k < b_count ? &b[k] : NULL;
        int order;
        if (!one)
            order = 1;
        else if (!other)
            order = -1;
        else
            order = (one->identity_hash > other->identity_hash) -
                    (one->identity_hash < other->identity_hash);
        if (order != 0 || one->content_hash != other->content_hash)
            add_pair(p, order <= 0 ? one : NULL, order >= 0 ? other : NULL);
        p->changed += order == 0 && one->content_hash != other->content_hash;
        p->left += order < 0;
        p->right += order > 0;
        i += order <= 0;
        k += order >= 0;
    }
}

/* Collects the differing records of two lists in `p`, loading one partition of the hashes at a
 * time. */
static bool compare_hashed_lists(struct pairs *p, const struct sorted *a, const struct sorted *b,
                                 struct fault *fault)
{
    for (uint32_t part = 0; part < SORTED_PARTS; part++) {
        size_t a_count, b_count;
        struct sorted_record *one = sorted_load_part(a, part, &a_count, fault),
                             *other = one ? sorted_load_part(b, part, &b_count, fault) : NULL;
        if (other)
            find_differing_records(p, one, a_count, other, b_count);
        free(one);
        free(other);
        if (!other)
            return false;
    }
    sort_and_trim_pairs(p);
    return !p->failed || fault_set(fault, "out of memory");
}

/* A pair with the texts of its two records. A batch of them is read in one pass over each list. */
struct loaded_pair {
    struct pair pair;
    char *text[2];
};

struct wanted_record {
    uint32_t at; /* the record's index in this side's list */
    struct loaded_pair *loaded;
};

struct text_loader {
    struct wanted_record *list; /* sorted by index */
    size_t count, next;
    int side;
    bool failed;
};

static int compare_wanted_indexes(const void *a, const void *b)
{
    const struct wanted_record *one = a, *other = b;
    return (one->at > other->at) - (one->at < other->at);
}

/* Copies the record's text if it is the next one wanted. Returns false to stop reading, once all
 * are copied or memory runs out. */
static bool on_record_to_load(void *owner, uint64_t index, const char *text, size_t size)
{
    struct text_loader *t = owner;
    if (t->next < t->count && t->list[t->next].at == index) {
        char *copy = strndup(text, size);
        t->failed |= !copy;
        t->list[t->next++].loaded->text[t->side] = copy;
    }
    return t->next < t->count && !t->failed;
}

/* Loads the record texts for a batch of pairs from one state (`side` is 0 or 1), in one pass over
 * its list. */
static bool load_record_texts(const struct comparison *s, const struct state_part *part, int side,
                              struct loaded_pair *some, size_t count)
{
    struct wanted_record *order = malloc(count * sizeof *order);
    struct text_loader texts = {.list = order, .side = side};
    if (!order)
        return fault_set(s->fault, "out of memory");
    for (size_t i = 0; i < count; i++)
        if (some[i].pair.at[side] != ABSENT)
            order[texts.count++] = (struct wanted_record){some[i].pair.at[side], &some[i]};
    const struct state_records records = {on_record_to_load, &texts};
    s->fault->text[0] = '\0';
    if (texts.count > 0) {
        qsort(order, texts.count, sizeof *order, compare_wanted_indexes);
        /* The callback stops the read once it has all texts, which leaves the fault empty. */
        (void)!read_records(s->states[side], part, &records, s->fault);
    }
    free(order);
    if (texts.failed)
        (void)fault_set(s->fault, "out of memory");
    return !*s->fault->text;
}

/* Reports how the two records of a pair differ, and frees their texts. */
static void report_pair(struct diff *diff, const char *place, struct loaded_pair *pair)
{
    char identity[160], inner[PLACE_MAX];
    const char *one = pair->text[0], *other = pair->text[1], *any = one ? one : other;
    if (any)
        snprintf(inner, sizeof inner, "%.200s[%.150s]", place,
                 format_record_identity(any, strlen(any), identity));
    if (one && other && (strlen(one) > MEMBER_MAX || strlen(other) > MEMBER_MAX))
        report_difference(diff, "~ %s: differs, and is too large to show", inner);
    else if (one && other && *text_skip_value(one) == ':') /* "name":value */
        diff_value_texts(diff, inner, text_skip_value(one) + 1, text_skip_value(other) + 1);
    else if (one && other)
        diff_value_texts(diff, inner, one, other);
    else if (any)
        report_one_sided(diff, inner, strlen(any), one != NULL);
    free(pair->text[0]);
    free(pair->text[1]);
}

/* Returns how many records to load at a time, so that records of average size fill about
 * BATCH_BYTES. */
static size_t choose_batch_size(const struct state_part *parts[2], uint64_t records)
{
    uint64_t largest = parts[0]->size > parts[1]->size ? parts[0]->size : parts[1]->size;
    uint64_t count = BATCH_BYTES / (largest / (records + 1) + 1);
    if (count < 1)
        return 1;
    return count < BATCH ? (size_t)count : BATCH;
}

/* Loads and reports the differing records of a list, `batch` pairs at a time. */
static bool report_pairs(const struct comparison *s, const char *place,
                         const struct state_part *parts[2], const struct pairs *p, size_t batch)
{
    struct loaded_pair *some = calloc(batch, sizeof *some);
    if (!some)
        return fault_set(s->fault, "out of memory");
    bool ok = true;
    for (size_t at = 0; ok && at < p->count; at += batch) {
        size_t count = p->count - at < batch ? p->count - at : batch;
        for (size_t i = 0; i < count; i++)
            some[i] = (struct loaded_pair){p->list[at + i], {NULL, NULL}};
        for (int side = 0; ok && side < 2; side++)
            ok = load_record_texts(s, parts[side], side, some, count);
        for (size_t i = 0; i < count; i++)
            report_pair(s->diff, place, &some[i]);
    }
    free(some);
    return ok;
}

/* Compares two lists, or two large objects, by the identity of their records. Prints a summary line
 * and then the records that differ. */
static bool diff_lists(const struct comparison *s, const char *place,
                       const struct state_part *parts[2])
{
    struct pairs pairs = {.limit = s->diff->lines_max == UINT64_MAX ? PAIRS_MAX : SAMPLES};
    struct sorted *a = hash_list_records(s->states[0], parts[0], s->fault),
                  *b = a ? hash_list_records(s->states[1], parts[1], s->fault) : NULL;
    bool ok = b && compare_hashed_lists(&pairs, a, b, s->fault);
    uint64_t one = a ? sorted_count(a) : 0, other = b ? sorted_count(b) : 0;
    uint64_t found = pairs.changed + pairs.left + pairs.right;
    sorted_destroy(&a);
    sorted_destroy(&b);
    if (ok && found > 0) {
        report_difference(s->diff,
                          "~ %s: of %" PRIu64 " and %" PRIu64 " records %" PRIu64
                          " differ, %" PRIu64 " are only in the first, %" PRIu64
                          " only in the second",
                          place, one, other, pairs.changed, pairs.left, pairs.right);
        ok = report_pairs(s, place, parts, &pairs,
                          choose_batch_size(parts, one < other ? one : other));
    }
    if (ok && s->diff->lines_max == UINT64_MAX && found > PAIRS_MAX)
        report_difference(s->diff, "~ %s: %" PRIu64 " more, which are not shown", place,
                          found - PAIRS_MAX);
    free(pairs.list);
    return ok;
}

/* --- walking the tree of both states --- */

static bool diff_parts(const struct comparison *s, const char *place,
                       const struct state_part *parts[2]);

/* Compares two objects member by member, without loading them as a whole, and reports the members
 * that only one has. Paths leave out the leading "app_state". */
static bool diff_members(const struct comparison *s, const char *place,
                         const struct state_part *parts[2])
{
    const struct state_part *a = parts[0]->first, *b = parts[1]->first;
    while (a || b) {
        char inner[PLACE_MAX];
        int order;
        if (!b)
            order = -1;
        else if (!a)
            order = 1;
        else
            order = strcmp(a->name, b->name);
        const struct state_part *both[2] = {a, b}, *named = order <= 0 ? a : b;
        snprintf(inner, sizeof inner, "%.300s%s%.200s", place, *place ? "." : "", named->name);
        if (order == 0 && !diff_parts(s, strcmp(inner, "app_state") == 0 ? "" : inner, both))
            return false;
        if (order != 0)
            report_one_sided(s->diff, inner, named->size, order < 0);
        a = order <= 0 ? a->next : a;
        b = order >= 0 ? b->next : b;
    }
    return true;
}

/* Compares the values that both states have at the path `place`: as lists, by members or in memory,
 * depending on their type and size. */
static bool diff_parts(const struct comparison *s, const char *place,
                       const struct state_part *parts[2])
{
    bool large = parts[0]->size > OBJECT_MAX || parts[1]->size > OBJECT_MAX;
    if (parts[0]->kind == '[' && parts[1]->kind == '[')
        return diff_lists(s, place, parts);
    if (parts[0]->kind == '{' && parts[1]->kind == '{' && parts[0]->first && parts[1]->first)
        return diff_members(s, place, parts);
    if (parts[0]->kind == '{' && parts[1]->kind == '{' && large)
        return diff_lists(s, place, parts);
    size_t size;
    char *a = state_text(s->states[0], parts[0], VALUE_MAX, &size, s->fault);
    char *b = a ? state_text(s->states[1], parts[1], VALUE_MAX, &size, s->fault) : NULL;
    if (b)
        diff_value_texts(s->diff, place, a, b);
    free(a);
    free(b);
    return b != NULL;
}

bool diff_states(struct diff *diff, struct state *a, struct state *b, struct fault *fault)
{
    const struct comparison sides = {diff, {a, b}, fault};
    const struct state_part *parts[2] = {state_root(a), state_root(b)};
    return diff_parts(&sides, "", parts);
}
