/* Versions the live page's state, and keeps its latest changes as JSON merge patches. */
#include "node/web/page_state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_secret.h"

struct page_state {
    json_t *state, *once;
    uint64_t version;                       /* from 1 on */
    char *patches[PAGE_STATE_PATCHES_KEPT]; /* by version; events as they are sent */
};

struct page_state *page_state_create(void)
{
    struct page_state *page_state = calloc(1, sizeof *page_state);
    assert(page_state);
    return page_state;
}

void page_state_destroy(struct page_state **slot)
{
    struct page_state *page_state = *slot;
    if (!page_state)
        return;
    for (int i = 0; i < PAGE_STATE_PATCHES_KEPT; i++)
        free(page_state->patches[i]);
    json_decref(page_state->state);
    json_decref(page_state->once);
    free(page_state);
    *slot = NULL;
}

/* Returns a new object like this one, without the members that are null, at any depth of objects.
 * In a merge patch null removes a member, so a state cannot have it as a value. */
/* NOLINTNEXTLINE(misc-no-recursion): the program builds the state, a few levels deep. */
static json_t *copy_without_nulls(json_t *object)
{
    json_t *copy = json_object(), *value;
    const char *key;
    json_object_foreach(object, key, value)
    {
        if (json_is_object(value))
            json_object_set_new(copy, key, copy_without_nulls(value));
        else if (!json_is_null(value))
            json_object_set(copy, key, value);
    }
    return copy;
}

/* Returns a new JSON merge patch that turns the object `from` into the object `to`. It is empty if
 * they are equal. */
static json_t *make_merge_patch(json_t *from, json_t *to)
{
    json_t *patch = json_object(), *value;
    const char *key;
    json_object_foreach(to, key, value)
    {
        json_t *old = json_object_get(from, key);
        assert(!json_is_null(value));
        if (json_is_object(old) && json_is_object(value)) {
            json_t *inner = make_merge_patch(old, value);
            if (json_object_size(inner) > 0)
                json_object_set(patch, key, inner);
            json_decref(inner);
        } else if (!old || !json_equal(old, value)) {
            json_object_set(patch, key, value);
        }
    }
    json_object_foreach(from, key, value)
    {
        if (!json_object_get(to, key))
            json_object_set_new(patch, key, json_null());
    }
    return patch;
}

/* Returns a server-sent event with the header lines `head` and `object` as its data. Takes
 * ownership of the object. The caller frees the text. */
static char *format_event(const char *head, json_t *object)
{
    char *data = json_dump_masked(object);
    size_t room = data ? strlen(head) + strlen(data) + sizeof "data: \n\n" : 0;
    char *text = data ? malloc(room) : NULL;
    if (text)
        snprintf(text, room, "%sdata: %s\n\n", head, data);
    free(data);
    json_decref(object);
    return text;
}

bool page_state_publish(struct page_state *page_state, json_t *state, json_t *once)
{
    json_t *given = state;
    state = copy_without_nulls(given);
    json_decref(given);
    json_t *patch = make_merge_patch(page_state->state ? page_state->state : state, state);
    bool changed = !page_state->state || json_object_size(patch) > 0;
    json_decref(page_state->state);
    page_state->state = state;
    if (once) {
        json_decref(page_state->once);
        page_state->once = once;
    }
    if (!changed) {
        json_decref(patch);
        return false;
    }
    page_state->version++;
    char **place = &page_state->patches[page_state->version % PAGE_STATE_PATCHES_KEPT];
    free(*place);
    *place = format_event("", patch);
    return true;
}

/* Returns the event that carries the full state, with the members that are sent only once. */
static char *format_full_state(const struct page_state *page_state)
{
    json_t *all = json_copy(page_state->state);
    if (page_state->once)
        (void)json_object_update(all, page_state->once);
    return format_event("event: whole\n", all);
}

char *page_state_next_event(const struct page_state *page_state, uint64_t *seen_version)
{
    if (*seen_version == page_state->version)
        return NULL;
    if (*seen_version > 0 && *seen_version < page_state->version &&
        page_state->version - *seen_version <= PAGE_STATE_PATCHES_KEPT) {
        const char *patch = page_state->patches[(*seen_version + 1) % PAGE_STATE_PATCHES_KEPT];
        if (patch) {
            ++*seen_version;
            return strdup(patch);
        }
    }
    *seen_version = page_state->version;
    return format_full_state(page_state);
}
