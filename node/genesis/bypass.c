/* Replaces members of a module by stand-ins, and puts them back (bypass.h). */
#include "node/genesis/bypass.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/genesis/jq_numbers.h"
#include "node/genesis/merge.h"

static constexpr size_t EMPTY_SIZE = 2; /* of [] and {} */

struct bypassed *bypass_find_member(const struct bypass *bypass, const struct text_member *name)
{
    for (size_t i = 0; i < bypass->count; i++) {
        const char *own = bypass->members[i].part->name;
        if (strncmp(own, name->name, name->name_size) == 0 && own[name->name_size] == '\0')
            return &bypass->members[i];
    }
    return nullptr;
}

void bypass_clear(struct bypass *bypass)
{
    free(bypass->members);
    bypass->members = nullptr;
    bypass->count = 0;
}

/* --- before the rules --- */

static bool can_bypass(const struct state_part *member, const struct rules *rules,
                       const char *reader)
{
    char path[2 * RULES_NAME_MAX];
    snprintf(path, sizeof path, "%s.%s", member->parent->name, member->name);
    return (member->kind == '[' || member->kind == '{') && !rules_need_member(rules, reader, path);
}

static bool append_part(struct bypass *bypass, const struct state_part *part, struct text *text)
{
    size_t size;
    char *content = state_text(bypass->export, part, STATE_TEXT_MAX, &size, bypass->fault);
    if (!content)
        return false;
    text_append_bytes(text, content, size);
    free(content);
    return true;
}

static void append_stand_in(struct bypass *bypass, const struct state_part *member,
                            struct text *text)
{
    bypass->members = reallocarray(bypass->members, bypass->count + 1, sizeof *bypass->members);
    assert(bypass->members);
    bypass->members[bypass->count++] = (struct bypassed){.part = member};
    text_append_bytes(text, member->kind == '[' ? "[]" : "{}", EMPTY_SIZE);
}

static bool append_members(struct bypass *bypass, const struct state_part *module,
                           const struct rules *rules, const char *reader, struct text *text)
{
    for (const struct state_part *member = module->first; member; member = member->next) {
        text_append_format(text, "%c\"%s\":", member == module->first ? '{' : ',', member->name);
        if (can_bypass(member, rules, reader))
            append_stand_in(bypass, member, text);
        else if (!append_part(bypass, member, text))
            return false;
    }
    text_append_bytes(text, "}", 1);
    return true;
}

char *bypass_read_module(struct bypass *bypass, const struct state_part *module,
                         const struct rules *rules, const char *reader)
{
    struct text text = {};
    bool ok = module->first ? append_members(bypass, module, rules, reader, &text)
                            : append_part(bypass, module, &text);
    ok = ok && (text.failed || jq_numbers_check_text(module->name, text.bytes, bypass->fault));
    return text_take_result(&text, ok, bypass->fault);
}

/* --- after the rules --- */

/* Streams a member without its closing bracket, and notes its figures. `sink` can be NULL. */
static bool stream_member(struct bypass *bypass, struct bypassed *member,
                          const struct state_sink *sink)
{
    const struct state_part *part = member->part;
    struct jq_numbers passage = {
        .module = part->parent->name, .sink = sink, .fault = bypass->fault};
    if (!state_write(bypass->export, part, &(struct state_sink){jq_numbers_pass_text, &passage},
                     bypass->fault))
        return false;
    member->is_read = true;
    member->size = passage.size;
    member->records = part->kind == '[' && passage.size > EMPTY_SIZE ? passage.commas + 1 : 0;
    return true;
}

/* Writes a module's text with the content of each member that is still unread and whose field
 * is_streamed has this value. */
static bool write_with_members(struct bypass *bypass, const char *text, bool is_streamed,
                               const struct state_sink *sink)
{
    const char *unwritten = text;
    struct text_member stand_in;
    for (const char *at = text; *text == '{' && text_next_member(&at, &stand_in);) {
        struct bypassed *member = bypass_find_member(bypass, &stand_in);
        if (!member || member->is_read || member->is_streamed != is_streamed)
            continue;
        assert(*stand_in.value == member->part->kind); /* or a rule lacks it in its "Needs" */
        if (!sink->write(sink->owner, unwritten, (size_t)(stand_in.value - unwritten)) ||
            !stream_member(bypass, member, sink))
            return false;
        if (member->records > 0 && stand_in.size > EMPTY_SIZE && !sink->write(sink->owner, ",", 1))
            return false;
        unwritten = stand_in.value + 1;
    }
    return sink->write(sink->owner, unwritten, strlen(unwritten));
}

/* Marks the members that the rules have left, and that the merge copies. */
static void choose_streamed_members(struct bypass *bypass, const char *result, const char *example)
{
    struct text_member stand_in;
    while (text_next_member(&result, &stand_in)) {
        struct bypassed *member = bypass_find_member(bypass, &stand_in);
        if (member)
            member->is_streamed =
                merge_copies_member(example, member->part->name, member->part->kind);
    }
}

/* Reads the members that a rule has removed, for their figures and for B3. */
static bool check_removed_members(struct bypass *bypass)
{
    for (size_t i = 0; i < bypass->count; i++) {
        struct bypassed *member = &bypass->members[i];
        if (!member->is_read && !member->is_streamed && !stream_member(bypass, member, nullptr))
            return false;
    }
    return true;
}

char *bypass_load_for_merge(struct bypass *bypass, const char *result, const char *example)
{
    struct text text = {};
    const struct state_sink sink = {text_append_piece, &text};
    choose_streamed_members(bypass, result, example);
    bool ok = write_with_members(bypass, result, false, &sink) && check_removed_members(bypass);
    return text_take_result(&text, ok, bypass->fault);
}

struct counting_sink {
    const struct state_sink *sink;
    uint64_t size;
};

static bool write_and_count(void *owner, const char *text, size_t size)
{
    struct counting_sink *counting = owner;
    counting->size += size;
    return counting->sink->write(counting->sink->owner, text, size);
}

bool bypass_write_module(struct bypass *bypass, const char *merged, const struct state_sink *sink)
{
    struct counting_sink counting = {.sink = sink};
    bypass->fault->text[0] = '\0';
    bool ok =
        write_with_members(bypass, merged, true, &(struct state_sink){write_and_count, &counting});
    bypass->written = counting.size;
    return ok;
}
