/* Splits the streamed text of a JSON object into its members. */
#include "node/genesis/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/fnv.h"

#define HASH_ROOM 24

struct splitter {
    const struct state_records *records;
    char *text; /* of the member that is being collected */
    size_t size;
    uint64_t index, overflow_hash; /* of the bytes beyond MEMBER_MAX; 0 if there are none */
    uint32_t depth;
    bool quoted, escaped;
};

/* Passes the collected member to the callback and empties the buffer. Returns false if the callback
 * stops the read. */
static bool finish_member(struct splitter *m)
{
    size_t size = m->size;
    if (m->overflow_hash)
        size += (size_t)snprintf(m->text + size, HASH_ROOM, "...%016" PRIx64, m->overflow_hash);
    m->text[size] = '\0';
    m->size = 0;
    m->overflow_hash = 0;
    return size == 0 || m->records->take(m->records->owner, m->index++, m->text, size);
}

/* Appends a byte to the current member, or hashes it once the member has MEMBER_MAX bytes. */
static void append_byte(struct splitter *m, char c)
{
    if (m->size < MEMBER_MAX)
        m->text[m->size++] = c;
    else
        m->overflow_hash = fnv_add(m->overflow_hash ? m->overflow_hash : FNV_BASIS, &c, 1);
}

/* Tracks strings and nesting for one more byte. A top-level comma or the closing brace finishes a
 * member; bytes inside the outer braces are collected. Returns false if the callback stops the
 * read. */
static bool scan_byte(struct splitter *m, char c)
{
    bool closes = !m->quoted && (c == '}' || c == ']'),
         opens = !m->quoted && (c == '{' || c == '[');
    if (m->quoted) {
        m->quoted = m->escaped || c != '"';
        m->escaped = !m->escaped && c == '\\';
    } else if (c == '"') {
        m->quoted = true;
    }
    m->depth -= closes;
    bool between = (closes && m->depth == 0) || (!m->quoted && c == ',' && m->depth == 1);
    if (between)
        return finish_member(m);
    if (m->depth > 0)
        append_byte(m, c);
    m->depth += opens;
    return true;
}

/* Feeds the next piece of the object's text to the splitter. */
static bool on_object_text(void *owner, const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (!scan_byte(owner, text[i]))
            return false;
    return true;
}

bool members_read(struct state *state, const struct state_part *part,
                  const struct state_records *records, struct fault *fault)
{
    struct splitter members = {.records = records, .text = malloc(MEMBER_MAX + HASH_ROOM)};
    const struct state_sink sink = {on_object_text, &members};
    bool good =
        members.text ? state_write(state, part, &sink, fault) : fault_set(fault, "out of memory");
    free(members.text);
    return good;
}
