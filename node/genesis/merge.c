/* Merges an exported JSON value into the new binary's default for it, and reports what is filled in
 * or dropped. */
#include "node/genesis/merge.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define PLACE_MAX 512
#define ADDRESS_LENGTH_MIN 40 /* of 20 bytes in bech32, with a prefix of one letter */

bool merge_types_match(char example, char export)
{
    bool list = example == '[' || example == '{';
    if (example == 'n' || example == export)
        return true;
    return !list && export != '[' && export != '{' && export != 'n';
}

/* Returns whether the member's key looks like an identifier, and not like data: a letter, '_' or
 * '@', then letters, digits and '_', fewer than 64 in all, and no bech32 address. */
static bool is_field_name(const struct text_member *member)
{
    if (!isalpha((unsigned char)*member->name) && *member->name != '_' && *member->name != '@')
        return false;
    for (size_t i = 1; i < member->name_size; i++)
        if (!isalnum((unsigned char)member->name[i]) && member->name[i] != '_')
            return false;
    bool is_address = member->name_size >= ADDRESS_LENGTH_MIN &&
                      memchr(member->name, '1', member->name_size) &&
                      !memchr(member->name, '_', member->name_size);
    return member->name_size < 64 && !is_address;
}

bool merge_has_field_names(const char *example)
{
    struct text_member member;
    bool any = false;
    if (*example != '{')
        return false;
    while ((*example == '{' || *example == ',') && text_next_member(&example, &member)) {
        if (!is_field_name(&member))
            return false;
        any = true;
    }
    return any;
}

static bool is_merged_by_member(const char *example, char export)
{
    return export == '{' && merge_has_field_names(example);
}

bool merge_copies_member(const char *example, const char *name, char kind)
{
    struct text_member member;
    if (!is_merged_by_member(example, '{'))
        return merge_types_match(*example, '{');
    return text_find_member(example, name, &member) && !is_merged_by_member(member.value, kind) &&
           merge_types_match(*member.value, kind);
}

/* Appends "name": to the output, after a comma unless it is the object's first member. */
static void append_member_name(struct merge *m, const struct text_member *member)
{
    char last = m->out.size ? m->out.bytes[m->out.size - 1] : '\0';
    text_append_bytes(&m->out, last == '{' ? "\"" : ",\"", last == '{' ? 1 : 2);
    text_append_bytes(&m->out, member->name, member->name_size);
    text_append_bytes(&m->out, "\":", 2);
}

/* Adds a line to the report, with the start of the member's value as its note. */
static void report_change(struct merge *m, enum changes_kind kind, const char *place,
                          const struct text_member *member)
{
    char note[CHANGES_NOTE_MAX + 2];
    snprintf(note, sizeof note, "%.*s",
             (int)(member->size < sizeof note ? member->size : sizeof note - 1), member->value);
    changes_add(m->report, kind, place, member->size, note);
}

/* Reports a member as dropped. Returns false if the m->drop() callback refuses that. */
static bool drop_member(struct merge *m, const char *place, const struct text_member *member)
{
    if (m->drop && !m->drop(m->owner, place, member->value, member->size))
        return false;
    report_change(m, CHANGES_DROPPED, place, member);
    return true;
}

/* Merges one member of an object. If `example` is NULL, the export's member is dropped; if `export`
 * is NULL, the default is filled in. */
static bool merge_member(struct merge *m, const char *place, const struct text_member *example,
                         const struct text_member *export)
{
    char inner[PLACE_MAX];
    const struct text_member *named = example ? example : export;
    snprintf(inner, sizeof inner, "%s%s%.*s", place, *place ? "." : "", (int)named->name_size,
             named->name);
    if (!example)
        return drop_member(m, inner, export);
    append_member_name(m, example);
    if (export)
        return merge_json_value(m, inner, example->value, export->value);
    text_append_bytes(&m->out, example->value, example->size);
    report_change(m, CHANGES_FILLED, inner, example);
    return true;
}

/* Appends the merge of two objects to the output. Returns false if a drop is refused. */
static bool merge_object(struct merge *m, const char *place, const char *example,
                         const char *export)
{
    struct text_pair_cursor both = {.a = example, .b = export};
    text_append_bytes(&m->out, "{", 1);
    while (text_next_member_pair(&both))
        if (!merge_member(m, place, both.left, both.right))
            return false;
    text_append_bytes(&m->out, "}", 1);
    return true;
}

bool merge_json_value(struct merge *m, const char *place, const char *example, const char *export)
{
    if (is_merged_by_member(example, *export))
        return merge_object(m, place, example, export);
    if (merge_types_match(*example, *export)) {
        text_append_bytes(&m->out, export, (size_t)(text_skip_value(export) - export));
        return true;
    }
    struct text_member member = {.value = example,
                                 .size = (size_t)(text_skip_value(example) - example)};
    if (*export != 'n') {
        struct text_member lost = {.value = export,
                                   .size = (size_t)(text_skip_value(export) - export)};
        if (!drop_member(m, place, &lost))
            return false;
    }
    text_append_bytes(&m->out, member.value, member.size);
    report_change(m, CHANGES_FILLED, place, &member);
    return true;
}
