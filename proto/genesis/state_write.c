/* Streams values as canonical JSON. A value that fits into the window is written at once. A
 * larger array is split into its elements, and a larger object into its members, whose offsets
 * are collected first because they can be in any order. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/genesis/state_internal.h"

#define STEP ((size_t)64 << 10) /* input that is requested for a first try at a value */
#define MEMBERS_MAX 200000      /* of an unsorted object that exceeds the window */
#define DEPTH_MAX 12            /* nesting of objects and arrays that exceed the window */
#define TOO_EARLY "the text ends too early: the file is cut off; copy or export it again"

struct output {
    struct state *state;
    const struct state_part *part; /* for faults */
    int64_t index;                 /* of the record in the part; -1: none */
    const struct state_sink *sink;
    /* Used instead of `sink`: receives each element of the outermost array. */
    const struct state_records *records;
    unsigned depth;
    struct fault *fault;
};

static bool write_value(struct output *o, uint64_t *at);

static bool write_to_sink(struct output *o, const char *text, size_t size)
{
    return !o->sink || o->sink->write(o->sink->owner, text, size);
}

/* Sets a fault with the position in the file and the current JSON path. Returns false. */
static bool fail_at_offset(struct output *o, uint64_t at, const char *what)
{
    return state_fail(o->state, at, o->part, o->index, what, o->fault);
}

/* --- values that fit into the window --- */

/* Converts the value at *at into state->out, with at least `need` bytes of input in the window.
 * Moves *at past it on success. Returns CANON_SHORT if it does not fit. */
static enum canon_outcome canonicalize_in_window(struct output *o, uint64_t *at, size_t need,
                                                 size_t *size)
{
    struct state *s = o->state;
    size_t known;
    const char *text = window_get(&s->window, *at, need, &known);
    if (!text || !state_room(s, known, o->fault)) {
        if (!text)
            (void)state_unread(s, o->fault);
        return CANON_WRONG;
    }
    s->canon.at = text;
    s->canon.end = text + known;
    s->canon.last = *at + known == s->window.end;
    s->canon.out = s->out;
    enum canon_outcome outcome = canon_value(&s->canon);
    uint64_t end = *at + (uint64_t)(s->canon.at - text);
    *size = (size_t)(s->canon.out - s->out);
    if (outcome == CANON_SHORT && s->canon.last) {
        (void)fail_at_offset(o, end, TOO_EARLY);
        return CANON_WRONG;
    }
    if (outcome == CANON_WRONG)
        (void)fail_at_offset(o, end, s->canon.wrong);
    if (outcome == CANON_DONE)
        *at = end;
    return outcome;
}

/* --- large arrays --- */

/* Reads a comma or the closing bracket `close`, and sets *more if it was a comma. */
static bool read_separator(struct output *o, uint64_t *at, char close, bool *more)
{
    char c = state_next(o->state, at, o->part, o->fault);
    if (c != ',' && c != close)
        return c && fail_at_offset(o, *at,
                                   close == ']' ? "a comma or ] is expected here"
                                                : "a comma or } is expected here");
    *more = c == ',';
    ++*at;
    return true;
}

/* Passes the array element at *at to the callback for records if there is one, and otherwise to
 * the sink. */
static bool write_array_element(struct output *o, uint64_t *at)
{
    size_t size = 0;
    if (!o->records || o->depth > 1)
        return write_value(o, at);
    enum canon_outcome outcome = canonicalize_in_window(o, at, STEP, &size);
    if (outcome == CANON_SHORT)
        outcome = canonicalize_in_window(o, at, WINDOW_MAX, &size);
    if (outcome == CANON_SHORT)
        return fail_at_offset(o, *at, "this record has more than 8 MB, which is too much to read");
    if (outcome != CANON_DONE)
        return false;
    o->state->out[size] = '\0';
    return o->records->take(o->records->owner, (uint64_t)o->index, o->state->out, size);
}

/* Streams the array at *at element by element, and moves *at past it. */
static bool write_large_array(struct output *o, uint64_t *at)
{
    ++*at;
    bool outer = o->index < 0, more = state_next(o->state, at, o->part, o->fault) != ']';
    if (!write_to_sink(o, "[", 1))
        return false;
    if (!more)
        ++*at;
    for (int64_t i = 0; more; i++) {
        if (outer)
            o->index = i;
        if (!write_array_element(o, at) || !read_separator(o, at, ']', &more) ||
            (more && !write_to_sink(o, ",", 1)))
            return false;
    }
    if (outer)
        o->index = -1;
    return write_to_sink(o, "]", 1);
}

/* --- large objects --- */

struct member_offset {
    char *name;
    uint64_t at;
};

static int compare_member_names(const void *a, const void *b)
{
    return strcmp(((const struct member_offset *)a)->name, ((const struct member_offset *)b)->name);
}

struct member_offsets {
    struct member_offset *list;
    size_t count, room;
    bool sorted, all; /* the names came in order; the list is complete */
};

static void clear_member_offsets(struct member_offsets *members)
{
    while (members->count > 0)
        free(members->list[--members->count].name);
}

/* Records a member's name and offset. Beyond MEMBERS_MAX it keeps only the latest, which is
 * enough to check the order. Returns false without memory. */
static bool add_member_offset(struct member_offsets *p, const char *name, uint64_t at)
{
    if (p->count > 0 && strcmp(p->list[p->count - 1].name, name) >= 0)
        p->sorted = false;
    if (p->count == (p->all ? MEMBERS_MAX : 1)) {
        clear_member_offsets(p);
        p->all = false;
    }
    if (p->count == p->room) {
        size_t room = p->room ? p->room * 2 : 64;
        struct member_offset *more = realloc(p->list, room * sizeof *more);
        if (!more)
            return false;
        p->list = more;
        p->room = room;
    }
    char *own = strdup(name);
    if (own)
        p->list[p->count++] = (struct member_offset){own, at};
    return own != NULL;
}

/* Records the members of the object at *at, and moves *at past it. */
static bool collect_member_offsets(struct output *o, uint64_t *at, struct member_offsets *members)
{
    struct state *s = o->state;
    *members = (struct member_offsets){.sorted = true, .all = true};
    ++*at;
    bool more = state_next(s, at, o->part, o->fault) != '}';
    if (!more)
        ++*at;
    while (more) {
        size_t size;
        const char *name = state_member(s, at, o->part, &size, o->fault);
        if (!name || !state_next(s, at, o->part, o->fault))
            return false;
        if (!add_member_offset(members, name, *at))
            return fault_set(o->fault, "out of memory");
        if (!window_skip(&s->window, at))
            return state_unread(s, o->fault);
        if (!read_separator(o, at, '}', &more))
            return false;
    }
    return true;
}

static bool write_member_name(struct output *o, const char *name, size_t size, bool first)
{
    return write_to_sink(o, first ? "\"" : ",\"", first ? 1 : 2) && write_to_sink(o, name, size) &&
           write_to_sink(o, "\":", 2);
}

/* Sorts the recorded members by name and streams them. Refuses a duplicate name. */
static bool write_members_sorted(struct output *o, struct member_offsets *members)
{
    qsort(members->list, members->count, sizeof *members->list, compare_member_names);
    for (size_t i = 0; i < members->count; i++) {
        uint64_t at = members->list[i].at;
        const char *name = members->list[i].name;
        if (i > 0 && strcmp(members->list[i - 1].name, name) == 0)
            return fail_at_offset(o, at, "this name is in one object twice; keep one of the two");
        if (!write_member_name(o, name, strlen(name), i == 0) || !write_value(o, &at))
            return false;
    }
    return true;
}

/* Streams the members of the object at `at`, which are already sorted in the file. */
static bool write_members_in_file_order(struct output *o, uint64_t at)
{
    bool more = true;
    ++at;
    for (bool first = true; more; first = false) {
        size_t size;
        const char *name = state_member(o->state, &at, o->part, &size, o->fault);
        if (!name || !write_member_name(o, name, size, first) || !write_value(o, &at) ||
            !read_separator(o, &at, '}', &more))
            return false;
    }
    return true;
}

/* Streams the object at *at member by member, sorted by name, and moves *at past it. */
static bool write_large_object(struct output *o, uint64_t *at)
{
    struct member_offsets members;
    uint64_t begin = *at;
    bool good = collect_member_offsets(o, at, &members);
    if (good && !members.sorted && !members.all)
        good = fail_at_offset(
            o, begin,
            "this object has more than 200000 names, in no order; sort them with `jq -S`");
    if (good && members.count == 0)
        good = write_to_sink(o, "{}", 2);
    else if (good)
        good = write_to_sink(o, "{", 1) &&
               (members.all ? write_members_sorted(o, &members)
                            : write_members_in_file_order(o, begin)) &&
               write_to_sink(o, "}", 1);
    clear_member_offsets(&members);
    free(members.list);
    return good;
}

/* --- values of any size --- */

/* Streams the value at *at as canonical JSON, and moves *at past it. */
static bool write_value(struct output *o, uint64_t *at)
{
    size_t size;
    char kind = state_next(o->state, at, o->part, o->fault);
    if (!kind)
        return false;
    enum canon_outcome outcome = canonicalize_in_window(o, at, STEP, &size);
    if (outcome == CANON_SHORT && (o->depth > 0 || kind == '"'))
        outcome = canonicalize_in_window(
            o, at, o->depth > 0 && kind != '"' ? WINDOW_MIN : WINDOW_MAX, &size);
    if (outcome == CANON_DONE)
        return write_to_sink(o, o->state->out, size);
    if (outcome == CANON_WRONG)
        return false;
    if (kind != '{' && kind != '[')
        return fail_at_offset(o, *at,
                              "this string has more than 8 MB; a genesis has no such string");
    if (o->depth == DEPTH_MAX)
        return fail_at_offset(o, *at,
                              "lists and objects are nested deeper here than in any genesis");
    o->depth++;
    bool good = kind == '{' ? write_large_object(o, at) : write_large_array(o, at);
    o->depth--;
    return good;
}

/* Streams an indexed part, and takes the order of its members from the index. */
static bool write_part(struct output *o, const struct state_part *part)
{
    uint64_t at = part->at;
    o->part = part;
    if (part->kind != '{' || !part->first)
        return write_value(o, &at);
    for (const struct state_part *m = part->first; m; m = m->next)
        if (!write_to_sink(o, m == part->first ? "{\"" : ",\"", 2) ||
            !write_to_sink(o, m->name, strlen(m->name)) || !write_to_sink(o, "\":", 2) ||
            !write_part(o, m))
            return false;
    return write_to_sink(o, "}", 1);
}

bool state_write(struct state *state, const struct state_part *part, const struct state_sink *sink,
                 struct fault *fault)
{
    struct output output = {.state = state, .index = -1, .sink = sink, .fault = fault};
    fault->text[0] = '\0';
    return write_part(&output, part);
}

bool state_records(struct state *state, const struct state_part *part,
                   const struct state_records *records, struct fault *fault)
{
    struct output output = {
        .state = state, .part = part, .index = -1, .records = records, .depth = 1, .fault = fault};
    uint64_t at = part->at;
    assert(part->kind == '[');
    fault->text[0] = '\0';
    return write_large_array(&output, &at);
}

/* --- collecting a value in memory --- */

struct text {
    FILE *file;
    size_t size, max;
};

/* Appends a sink's output to the `struct text` at `owner`. Returns false once that exceeds its
 * limit. */
static bool append_to_text(void *owner, const char *more, size_t size)
{
    struct text *t = owner;
    t->size += size;
    return t->size <= t->max && fwrite(more, 1, size, t->file) == size;
}

char *state_text(struct state *state, const struct state_part *part, size_t max, size_t *size,
                 struct fault *fault)
{
    char *text = NULL;
    struct text to = {.file = open_memstream(&text, size), .max = max};
    bool written =
        to.file && state_write(state, part, &(struct state_sink){append_to_text, &to}, fault);
    if (to.file && fclose(to.file) == 0 && written)
        return text;
    free(text);
    if (to.size > max)
        (void)state_fail(state, part->at, part, -1, "this is too much to be held in memory", fault);
    else if (!to.file || written || !*fault->text)
        (void)fault_set(fault, "out of memory");
    return NULL;
}
