/* Growing strings, and a cursor over canonical JSON text. */
#include "node/genesis/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/genesis/canon.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

void text_append_bytes(struct text *t, const char *bytes, size_t size)
{
    if (t->failed)
        return;
    if (t->room - t->size <= size) {
        size_t room = (t->size + size) * 2 + 64;
        char *more = realloc(t->bytes, room);
        if (!more) {
            t->failed = true;
            return;
        }
        t->bytes = more;
        t->room = room;
    }
    if (size > 0)
        memcpy(t->bytes + t->size, bytes, size);
    t->size += size;
    t->bytes[t->size] = '\0';
}

void text_append_format(struct text *t, const char *format, ...)
{
    char *line = NULL;
    va_list arguments;
    va_start(arguments, format);
    int size = vasprintf(&line, format, arguments);
    va_end(arguments);
    if (size < 0)
        t->failed = true;
    else
        text_append_bytes(t, line, (size_t)size);
    free(size < 0 ? NULL : line);
}

bool text_append_piece(void *owner, const char *bytes, size_t size)
{
    text_append_bytes(owner, bytes, size);
    return true;
}

char *text_take_result(struct text *text, bool ok, struct fault *fault)
{
    if (ok && !text->failed)
        return text->bytes;
    if (ok)
        (void)fault_set(fault, "out of memory");
    free(text->bytes);
    return NULL;
}

char *text_make_canonical(const char *text, size_t size)
{
    char *copy = malloc(size + CANON_PAD), *out = malloc(size + CANON_PAD);
    struct canon canon = {.at = copy, .end = copy + size, .last = true, .out = out};
    if (copy && out)
        memcpy(copy, text, size);
    bool good = copy && out && canon_value(&canon) == CANON_DONE && !canon_blanks(&canon);
    if (good)
        *canon.out = '\0';
    canon_clear(&canon);
    free(copy);
    free(good ? NULL : out);
    return good ? out : NULL;
}

char *text_read_file(const char *path, size_t max, struct fault *fault)
{
    char *text, error[INPUT_ERROR_MAX];
    size_t size;
    if (input_text(path, max, false, &text, &size, error))
        return text;
    (void)fault_set(fault, "%s: %.200s", text_brief(path).text, error);
    return NULL;
}

/* --- reading canonical JSON --- */

/* Returns a pointer just past the JSON string whose opening quote is at `at`. */
static const char *skip_string(const char *at)
{
    for (at++; *at && *at != '"'; at++)
        at += *at == '\\';
    return at + 1;
}

const char *text_skip_value(const char *at)
{
    unsigned depth = 0;
    do {
        if (*at == '"') {
            at = skip_string(at);
            continue;
        }
        depth += *at == '{' || *at == '[';
        depth -= *at == '}' || *at == ']';
        at++;
    } while (*at && (depth > 0 || !strchr(",}]:", *at)));
    return at;
}

bool text_next_member(const char **at, struct text_member *member)
{
    const char *name = *at + 1;
    if (**at == '}' || *name != '"')
        return false;
    const char *end = skip_string(name);
    member->name = name + 1;
    member->name_size = (size_t)(end - name) - 2;
    member->value = end + 1;
    *at = text_skip_value(member->value);
    member->size = (size_t)(*at - member->value);
    return true;
}

static int compare_member_names(const struct text_member *a, const struct text_member *b)
{
    size_t size = a->name_size < b->name_size ? a->name_size : b->name_size;
    int order = memcmp(a->name, b->name, size);
    return order ? order : (a->name_size > b->name_size) - (a->name_size < b->name_size);
}

bool text_next_member_pair(struct text_pair_cursor *both)
{
    if (!both->begun || both->left)
        both->more[0] = text_next_member(&both->a, &both->one);
    if (!both->begun || both->right)
        both->more[1] = text_next_member(&both->b, &both->other);
    both->begun = true;
    int order;
    if (!both->more[1])
        order = -1;
    else if (!both->more[0])
        order = 1;
    else
        order = compare_member_names(&both->one, &both->other);
    both->left = both->more[0] && order <= 0 ? &both->one : NULL;
    both->right = both->more[1] && order >= 0 ? &both->other : NULL;
    return both->left || both->right;
}

bool text_find_member(const char *object, const char *name, struct text_member *member)
{
    size_t size = strlen(name);
    while (*object == '{' || *object == ',') {
        if (!text_next_member(&object, member))
            return false;
        if (member->name_size == size && memcmp(member->name, name, size) == 0)
            return true;
    }
    return false;
}

bool text_copy_string(const char *object, const char *name, char *out, size_t room)
{
    struct text_member member;
    if (!text_find_member(object, name, &member) || *member.value != '"' || member.size - 2 >= room)
        return false;
    memcpy(out, member.value + 1, member.size - 2);
    out[member.size - 2] = '\0';
    return true;
}

uint64_t text_count_elements(const char *list)
{
    uint64_t count = 0;
    if (*list != '[' || list[1] == ']')
        return 0;
    do {
        list = text_skip_value(list + 1);
        count++;
    } while (*list == ',');
    return count;
}
