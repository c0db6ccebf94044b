/* Versions the live page's state, and keeps its latest changes as JSON merge patches. */
#include "node/web/page_state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct board {
    json_t *state, *once;
    uint64_t version;                  /* from 1 on */
    char *patches[BOARD_PATCHES_KEPT]; /* by version; events as they are sent */
};

struct board *board_create(void)
{
    struct board *board = calloc(1, sizeof *board);
    assert(board);
    return board;
}

void board_destroy(struct board **slot)
{
    struct board *board = *slot;
    if (!board)
        return;
    for (int i = 0; i < BOARD_PATCHES_KEPT; i++)
        free(board->patches[i]);
    json_decref(board->state);
    json_decref(board->once);
    free(board);
    *slot = NULL;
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
    char *data = json_dumps(object, JSON_COMPACT);
    size_t room = data ? strlen(head) + strlen(data) + sizeof "data: \n\n" : 0;
    char *text = data ? malloc(room) : NULL;
    if (text)
        snprintf(text, room, "%sdata: %s\n\n", head, data);
    free(data);
    json_decref(object);
    return text;
}

bool board_show(struct board *board, json_t *state, json_t *once)
{
    json_t *patch = make_merge_patch(board->state ? board->state : state, state);
    bool changed = !board->state || json_object_size(patch) > 0;
    json_decref(board->state);
    board->state = state;
    if (once) {
        json_decref(board->once);
        board->once = once;
    }
    if (!changed) {
        json_decref(patch);
        return false;
    }
    board->version++;
    char **place = &board->patches[board->version % BOARD_PATCHES_KEPT];
    free(*place);
    *place = format_event("", patch);
    return true;
}

/* Returns the event that carries the full state, with the members that are sent only once. */
static char *format_full_state(const struct board *board)
{
    json_t *all = json_copy(board->state);
    if (board->once)
        (void)json_object_update(all, board->once);
    return format_event("event: whole\n", all);
}

char *board_source(const struct board *board, uint64_t *mark)
{
    if (*mark == board->version)
        return NULL;
    if (*mark > 0 && *mark < board->version && board->version - *mark <= BOARD_PATCHES_KEPT) {
        const char *patch = board->patches[(*mark + 1) % BOARD_PATCHES_KEPT];
        if (patch) {
            ++*mark;
            return strdup(patch);
        }
    }
    *mark = board->version;
    return format_full_state(board);
}
