/* Applies edits to a chain state while it is streamed out. */
#include "node/genesis/edit.h"

#include <stdio.h>
#include <string.h>

#define PLACE_MAX 512

struct editor {
    struct state *state;
    const struct edit *list;
    size_t count;
    const struct state_sink *sink;
    struct fault *fault;
};

/* Writes to the sink. Clears the fault first, as an empty fault means that the sink has failed. */
static bool write_text(const struct editor *e, const char *text)
{
    e->fault->text[0] = '\0';
    return e->sink->write(e->sink->owner, text, strlen(text));
}

/* Finds the first member name after `last`, in byte order, that an edit touches below the path
 * `place`. Returns false if there is none. */
static bool find_next_edited_name(const struct editor *e, const char *place, const char *last,
                                  char name[PLACE_MAX])
{
    size_t size = strlen(place);
    bool found = false;
    for (size_t i = 0; i < e->count; i++) {
        char one[PLACE_MAX];
        const char *rest = e->list[i].place + size + (size > 0);
        if (strncmp(e->list[i].place, place, size) != 0 ||
            (size > 0 && e->list[i].place[size] != '.'))
            continue;
        snprintf(one, sizeof one, "%.*s", (int)strcspn(rest, "."), rest);
        if (strcmp(one, last) <= 0 || (found && strcmp(one, name) >= 0))
            continue;
        memcpy(name, one, sizeof one);
        found = true;
    }
    return found;
}

/* Returns the edit for exactly this path, or NULL. */
static const struct edit *find_edit(const struct editor *e, const char *place)
{
    for (size_t i = 0; i < e->count; i++)
        if (strcmp(e->list[i].place, place) == 0)
            return &e->list[i];
    return NULL;
}

static bool write_object(const struct editor *e, const struct state_part *part, const char *place);

/* Writes the member `name` of the object at `place`, or what an edit puts there. `part` is NULL if
 * the state lacks the member. *first is true until a member has been written, for the commas. */
static bool write_member(const struct editor *e, const struct state_part *part, const char *place,
                         const char *name, bool *first)
{
    char inner[PLACE_MAX], below[PLACE_MAX];
    snprintf(inner, sizeof inner, "%.250s%s%.250s", place, *place ? "." : "", name);
    const struct edit *edit = find_edit(e, inner);
    if ((edit && !edit->text) || (!edit && !part))
        return true;
    if (!write_text(e, *first ? "\"" : ",\"") || !write_text(e, name) || !write_text(e, "\":"))
        return false;
    *first = false;
    if (edit)
        return write_text(e, edit->text);
    if (part->kind == '{' && !part->whole && find_next_edited_name(e, inner, "", below))
        return write_object(e, part, inner);
    return state_write(e->state, part, e->sink, e->fault);
}

/* Writes the object at `place`, merging its members with those that edits add, in the order of
 * their names. */
static bool write_object(const struct editor *e, const struct state_part *part, const char *place)
{
    const struct state_part *child = part->first;
    char last[PLACE_MAX] = "", named[PLACE_MAX];
    bool first = true;
    if (!write_text(e, "{"))
        return false;
    for (;;) {
        bool edited = find_next_edited_name(e, place, last, named);
        if (!child && !edited)
            break;
        bool there = child && (!edited || strcmp(child->name, named) <= 0);
        snprintf(last, sizeof last, "%s", there ? child->name : named);
        if (!write_member(e, there ? child : NULL, place, last, &first))
            return false;
        child = there ? child->next : child;
    }
    return write_text(e, "}");
}

bool edit_write_state(struct state *state, const struct edit *edits, size_t count,
                      const struct state_sink *sink, struct fault *fault)
{
    const struct editor e = {state, edits, count, sink, fault};
    return write_object(&e, state_root(state), "");
}
