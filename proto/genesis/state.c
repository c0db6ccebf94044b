/* Opens an exported state, and indexes the first three levels of its JSON. */
#include "proto/genesis/state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/genesis/state_internal.h"
#include "proto/base/shown.h"

#define PARTS_MAX 4096 /* an object with more members is not indexed */
#define LEVELS 3       /* root, app_state, module */
#define TOO_EARLY "the text ends too early: the file is cut off; copy or export it again"

/* --- error messages --- */

void state_place(const struct state_part *part, int64_t index, char place[STATE_PLACE_MAX])
{
    const struct state_part *chain[LEVELS + 1];
    int count = 0;
    size_t used = 0;
    place[0] = '\0';
    for (; part && part->name && count <= LEVELS; part = part->parent)
        chain[count++] = part;
    while (count-- > 0 && used < STATE_PLACE_MAX - 1)
        used += (size_t)snprintf(place + used, STATE_PLACE_MAX - used, "%s%.40s", used ? "." : "",
                                 chain[count]->name);
    if (index >= 0 && used < STATE_PLACE_MAX - 1)
        snprintf(place + used, STATE_PLACE_MAX - used, "[%lld]", (long long)index);
}

bool state_fail(struct state *s, uint64_t at, const struct state_part *part, int64_t index,
                const char *what, struct fault *fault)
{
    char place[STATE_PLACE_MAX], *bytes = malloc(WINDOW_MIN);
    uint64_t line = 1, begin = 0, from = 0;
    while (bytes && from < at) {
        size_t wanted = at - from < WINDOW_MIN ? (size_t)(at - from) : WINDOW_MIN;
        ssize_t got = pread(s->fd, bytes, wanted, (off_t)from);
        if (got <= 0)
            break;
        for (char *end = memchr(bytes, '\n', (size_t)got); end;
             end = memchr(end + 1, '\n', (size_t)(bytes + got - end - 1))) {
            line++;
            begin = from + (uint64_t)(end - bytes) + 1;
        }
        from += (uint64_t)got;
    }
    free(bytes);
    state_place(part, index, place);
    return fault_set(fault, "%s: line %llu, column %llu%s%s%s: %.200s", text_brief(s->path).text,
                     (unsigned long long)line, (unsigned long long)(at - begin + 1),
                     *place ? " (" : "", place, *place ? ")" : "", what);
}

bool state_unread(struct state *s, struct fault *fault)
{
    if (s->window.error == 0)
        return fault_set(fault, "%s: it became shorter while it was read; start again",
                         text_brief(s->path).text);
    return fault_set(fault, "%s: %s", text_brief(s->path).text, strerror(s->window.error));
}

bool state_room(struct state *s, size_t size, struct fault *fault)
{
    if (size <= s->out_room)
        return true;
    free(s->out);
    s->out = malloc(size + CANON_PAD);
    s->out_room = s->out ? size : 0;
    return s->out || fault_set(fault, "out of memory");
}

/* --- reading member names --- */

char state_next(struct state *s, uint64_t *at, const struct state_part *part, struct fault *fault)
{
    size_t size;
    const char *text = NULL;
    if (!window_blanks(&s->window, at) || !(text = window_get(&s->window, *at, 1, &size))) {
        (void)state_unread(s, fault);
        return '\0';
    }
    if (size == 0 || *text == '\0') {
        (void)state_fail(s, *at, part, -1,
                         size ? "it has a zero byte; is this the right file?" : TOO_EARLY, fault);
        return '\0';
    }
    return *text;
}

const char *state_member(struct state *s, uint64_t *at, const struct state_part *part, size_t *size,
                         struct fault *fault)
{
    char c = state_next(s, at, part, fault);
    if (c && c != '"')
        (void)state_fail(s, *at, part, -1, "a name in quotation marks is expected here", fault);
    if (c != '"' || !state_room(s, WINDOW_MIN, fault))
        return NULL;
    size_t known;
    const char *text = window_get(&s->window, *at, STATE_NAME_MAX, &known);
    if (!text) {
        (void)state_unread(s, fault);
        return NULL;
    }
    bool all = known <= STATE_NAME_MAX;
    s->canon.at = text;
    s->canon.end = text + (all ? known : STATE_NAME_MAX);
    s->canon.last = all && *at + known == s->window.end;
    s->canon.out = s->out;
    enum canon_outcome outcome = canon_value(&s->canon);
    *at += (uint64_t)(s->canon.at - text);
    if (outcome != CANON_DONE) {
        const char *reason = "a name has more than 4096 bytes";
        if (outcome == CANON_WRONG)
            reason = s->canon.wrong;
        else if (s->canon.last)
            reason = TOO_EARLY;
        (void)state_fail(s, *at, part, -1, reason, fault);
        return NULL;
    }
    *size = (size_t)(s->canon.out - s->out) - 2;
    s->out[*size + 1] = '\0';
    c = state_next(s, at, part, fault);
    if (c && c != ':')
        (void)state_fail(s, *at, part, -1, "expected a colon after the name", fault);
    ++*at;
    return c == ':' ? s->out + 1 : NULL;
}

/* --- building the index --- */

static bool index_value(struct state *s, struct state_part *part, unsigned level,
                        struct fault *fault);

void state_index_free(struct state_part *part)
{
    while (part) {
        struct state_part *next = (struct state_part *)part->next;
        state_index_free((struct state_part *)part->first);
        free((char *)part->name);
        free(part);
        part = next;
    }
}

/* Returns the link at which `name` belongs in the parent's sorted list of members. The search
 * starts at `last`, the previous insertion, if it can: names usually come in order. */
static struct state_part **find_insert_position(struct state_part *parent, struct state_part *last,
                                                const char *name)
{
    bool behind = last && strcmp(last->name, name) < 0;
    const struct state_part **at = behind ? &last->next : &parent->first;
    while (*at && strcmp((*at)->name, name) < 0)
        at = (const struct state_part **)&(*at)->next;
    return (struct state_part **)at;
}

/* Inserts a member into the parent's sorted list. Returns NULL with a fault for a duplicate name
 * or without memory. */
static struct state_part *add_member_to_index(struct state *s, struct state_part *parent,
                                              struct state_part *last, const char *name,
                                              uint64_t at, struct fault *fault)
{
    struct state_part **place = find_insert_position(parent, last, name);
    if (*place && strcmp((*place)->name, name) == 0) {
        (void)state_fail(s, at, *place, -1, "this name is in one object twice; keep one of the two",
                         fault);
        return NULL;
    }
    struct state_part *part = calloc(1, sizeof *part);
    char *own = strdup(name);
    if (!part || !own) {
        free(part);
        free(own);
        (void)fault_set(fault, "out of memory");
        return NULL;
    }
    part->name = own;
    part->parent = parent;
    part->next = *place;
    *place = part;
    return part;
}

/* Drops the index of an object that has too many members, and moves *at past the object. */
static bool skip_oversized_object(struct state *s, struct state_part *part, uint64_t *at,
                                  struct fault *fault)
{
    state_index_free((struct state_part *)part->first);
    part->first = NULL;
    part->whole = true;
    *at = part->at;
    return window_skip(&s->window, at) || state_unread(s, fault);
}

/* Adds the members of the object at *at to the index, and moves *at past the object. */
static bool index_object(struct state *s, struct state_part *part, uint64_t *at, unsigned level,
                         struct fault *fault)
{
    ++*at;
    struct state_part *last = NULL;
    char c = state_next(s, at, part, fault);
    for (uint32_t count = 0; c && c != '}'; count++) {
        if (count == PARTS_MAX)
            return skip_oversized_object(s, part, at, fault);
        size_t size;
        uint64_t begin = *at;
        const char *name = state_member(s, at, part, &size, fault);
        last = name ? add_member_to_index(s, part, last, name, begin, fault) : NULL;
        if (!last || !state_next(s, at, last, fault))
            return false;
        last->at = *at;
        if (!index_value(s, last, level + 1, fault))
            return false;
        *at = last->at + last->size;
        c = state_next(s, at, last, fault);
        if (c != ',' && c != '}')
            return c &&
                   state_fail(s, *at, last, -1, "expected a comma or } after this value", fault);
        *at += c == ',';
        if (c == ',' && state_next(s, at, part, fault) == '}')
            return state_fail(s, *at, part, -1, "expected a name after the comma", fault);
    }
    ++*at;
    return c == '}';
}

/* Records the type and size of the value at part->at, and indexes its members down to LEVELS. */
static bool index_value(struct state *s, struct state_part *part, unsigned level,
                        struct fault *fault)
{
    uint64_t at = part->at;
    part->kind = state_next(s, &at, part, fault);
    if (!part->kind)
        return false;
    if (part->kind == '{' && level < LEVELS) {
        if (!index_object(s, part, &at, level, fault))
            return false;
    } else if (!window_skip(&s->window, &at)) {
        return state_unread(s, fault);
    }
    part->size = at - part->at;
    if (at == s->window.end && level > 0)
        return state_fail(s, at, part, -1, TOO_EARLY, fault);
    return part->size > 0 || state_fail(s, at, part, -1, "a value of JSON is expected here", fault);
}

/* Indexes the whole file, and checks that only log lines follow the JSON. */
static bool build_index(struct state *s, struct fault *fault)
{
    s->root = calloc(1, sizeof *s->root);
    if (!s->root)
        return fault_set(fault, "out of memory");
    s->root->at = s->begin;
    return index_value(s, s->root, 0, fault) && state_ends(s, s->root->at + s->root->size, fault);
}

/* --- opening, closing and lookups --- */

struct state *state_open(const char *path, struct fault *fault)
{
    int fd = state_file(path, fault);
    return fd < 0 ? NULL : state_open_file(path, fd, fault);
}

struct state *state_open_file(const char *path, int fd, struct fault *fault)
{
    struct state *s = calloc(1, sizeof *s);
    if (s) {
        s->fd = s->window.fd = -1;
        s->path = strdup(path);
    }
    if (!s || !s->path) {
        (void)fault_set(fault, "out of memory");
        (void)close(fd);
        state_close(&s);
        return NULL;
    }
    if (!state_source(s, fd, fault) || !build_index(s, fault))
        state_close(&s);
    return s;
}

void state_close(struct state **state)
{
    struct state *s = *state;
    if (!s)
        return;
    state_index_free(s->root);
    window_end(&s->window);
    canon_clear(&s->canon);
    free(s->out);
    free(s->path);
    if (s->fd >= 0)
        (void)close(s->fd);
    free(s);
    *state = NULL;
}

const struct state_part *state_root(const struct state *s)
{
    return s->root;
}

const char *state_name(const struct state *s)
{
    return s->path;
}

const struct state_part *state_find(const struct state_part *part, const char *name)
{
    for (part = part ? part->first : NULL; part; part = part->next)
        if (strcmp(part->name, name) == 0)
            return part;
    return NULL;
}
