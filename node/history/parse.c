/* Recognizes one RPC answer by its keys, and adds its headers, commits, validators or names to the
 * history. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/history/internal.h"
#include "proto/base/encoding.h"

static bool is_height_requested(const struct history_import *import, int64_t height)
{
    return height >= import->request->from &&
           (import->request->to == 0 || height <= import->request->to);
}

static bool add_header_if_requested(struct history_import *import, const struct header *header,
                                    struct fault *fault)
{
    return !is_height_requested(import, header->height) ||
           history_add_header(import->history, header, fault);
}

static bool add_commit_if_requested(struct history_import *import, const struct commit *commit,
                                    bool canonical, struct fault *fault)
{
    return !is_height_requested(import, commit->height) ||
           history_add_commit(import->history, commit, canonical, fault);
}

/* Adds the header and the commit in a result of /commit. */
static bool import_commit_answer(struct history_import *import, const json_t *result,
                                 struct fault *fault)
{
    struct reply_commit reply;
    if (!reply_commit(result, &reply, fault))
        return false;
    bool ok = add_header_if_requested(import, &reply.header, fault) &&
              add_commit_if_requested(import, &reply.commit, reply.canonical, fault);
    reply_commit_destroy(&reply);
    return ok;
}

/* Adds the header in a result of /block, and the commit of the block before it. */
static bool import_block_answer(struct history_import *import, const json_t *result,
                                struct fault *fault)
{
    struct reply_block reply;
    if (!reply_block(result, &reply, fault))
        return false;
    bool ok = add_header_if_requested(import, &reply.header, fault) &&
              add_commit_if_requested(import, &reply.last_commit, true, fault);
    reply_block_destroy(&reply);
    return ok;
}

/* Returns the pages collected for the validator set at `height`, creating an empty entry if there
 * is none. */
static struct set_pages *find_or_add_set_pages(struct history_import *import, int64_t height)
{
    for (uint32_t i = 0; i < import->page_count; i++)
        if (import->pages[i].height == height)
            return &import->pages[i];
    import->pages =
        realloc(import->pages, (import->page_count + (size_t)1) * sizeof *import->pages);
    assert(import->pages);
    import->pages[import->page_count] = (struct set_pages){.height = height};
    return &import->pages[import->page_count++];
}

static bool has_member(const struct set_pages *pages, const struct member *member)
{
    for (uint32_t i = 0; i < pages->count; i++)
        if (memcmp(pages->members[i].address, member->address, ADDRESS_SIZE) == 0)
            return true;
    return false;
}

/* Collects one page of /validators, and adds the set to the history once it is complete. A repeated
 * page adds nothing. */
static bool import_validators_page(struct history_import *import, const json_t *result,
                                   struct fault *fault)
{
    struct reply_validators reply;
    if (!reply_validators(result, &reply, fault))
        return false;
    struct set_pages *pages = find_or_add_set_pages(import, reply.height);
    bool ok = true, was_whole = pages->total > 0 && pages->count == pages->total;
    pages->members =
        realloc(pages->members, (pages->count + reply.count + (size_t)1) * sizeof *pages->members);
    assert(pages->members);
    for (uint32_t i = 0; i < reply.count && !was_whole; i++)
        if (!has_member(pages, &reply.members[i]))
            pages->members[pages->count++] = reply.members[i];
    pages->total = reply.total;
    if (!was_whole && pages->count == pages->total)
        ok = history_add_set(import->history, pages->height, pages->members, pages->count, fault);
    reply_validators_destroy(&reply);
    return ok;
}

/* Adds the monikers in {"CONSENSUS ADDRESS": "MONIKER"}. stagger saves names in this form, because
 * the staking query answers in protobuf. */
static void import_saved_names(struct history_import *import, const json_t *names)
{
    uint8_t address[ADDRESS_SIZE];
    const char *key;
    json_t *name;
    json_object_foreach((json_t *)names, key,
                        name) if (json_is_string(name) &&
                                  hex_decode(key, strlen(key), address, sizeof address))
        history_add_name(import->history, address, json_string_value(name));
}

/* Adds the monikers in the list that a node's REST server gives for
 * /cosmos/staking/v1beta1/validators. */
static void import_staking_names(struct history_import *import, const json_t *list)
{
    size_t i, size;
    json_t *one;
    json_array_foreach((json_t *)list, i, one)
    {
        const json_t *description = json_object_get(one, "description");
        const json_t *any = json_object_get(one, "consensus_pubkey");
        const char *name = json_string_value(json_object_get(description, "moniker"));
        const char *key = json_string_value(json_object_get(any, "key"));
        uint8_t bytes[BASE64_BYTES(44)], address[ADDRESS_SIZE];
        if (!name || !key || strlen(key) != 44 ||
            !base64_decode(key, 44, bytes, sizeof bytes, &size) || size != ED25519_KEY_SIZE)
            continue;
        member_address(bytes, address);
        history_add_name(import->history, address, name);
    }
}

/* Returns the member of an object as a number from 0 to `most`, or 0. */
static int64_t read_bounded(const json_t *object, const char *key, int64_t most)
{
    int64_t number = json_integer_value(json_object_get(object, key));
    return number > 0 && number <= most ? number : 0;
}

/* Adds what stagger saves next to the names: the slashing window, and when the node had no later
 * block. */
static void import_saved_facts(struct block_history *history, const json_t *saved)
{
    int64_t window = read_bounded(saved, "slashing_window", UINT32_MAX);
    if (window) {
        history->slashing_window = (uint64_t)window;
        history->slashing_must = (uint64_t)read_bounded(saved, "slashing_must", window);
    }
    if (read_bounded(saved, "seen_height", INT64_MAX) > history->seen_height) {
        history->seen_height = read_bounded(saved, "seen_height", INT64_MAX);
        history->seen_ms = read_bounded(saved, "seen_ms", INT64_MAX / 2);
    }
}

/* Keeps the text of a JSON-RPC error, unless an earlier one is already kept. */
static void remember_first_error(struct history_import *import, const json_t *error)
{
    const char *data = json_string_value(json_object_get(error, "data"));
    const char *message = json_string_value(json_object_get(error, "message"));
    const char *text = data ? data : message;
    if (!import->first_error[0])
        (void)snprintf(import->first_error, sizeof import->first_error, "%s", text ? text : "");
}

bool history_import_answer(struct history_import *import, const json_t *answer, struct fault *fault)
{
    const json_t *result = json_object_get(answer, "result"),
                 *error = json_object_get(answer, "error");
    if (json_is_object(error))
        remember_first_error(import, error);
    result = json_is_object(result) ? result : answer;
    if (json_object_get(result, "signed_header"))
        return import_commit_answer(import, result, fault);
    if (json_object_get(result, "block") && json_object_get(result, "block_id"))
        return import_block_answer(import, result, fault);
    const json_t *validators = json_object_get(result, "validators");
    if (validators && json_object_get(result, "block_height"))
        return import_validators_page(import, result, fault);
    if (validators)
        import_staking_names(import, validators);
    if (json_is_object(json_object_get(result, "names")))
        import_saved_names(import, json_object_get(result, "names"));
    import_saved_facts(import->history, result);
    const char *kind = json_string_value(json_object_get(result, "kind"));
    if (kind)
        (void)snprintf(import->history->kind, sizeof import->history->kind, "%s", kind);
    return true;
}

void history_import_free(struct history_import *import)
{
    for (uint32_t i = 0; i < import->page_count; i++)
        free(import->pages[i].members);
    free(import->pages);
    import->pages = NULL;
    import->page_count = 0;
}
