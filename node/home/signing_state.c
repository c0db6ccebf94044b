#include "node/home/signing_state.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/node_options.h"
#include "node/home/places.h"
#include "proto/base/input.h"
#include "proto/base/json_file.h"

#define STATE_BYTES_MAX 16384
#define LINKS_MAX 8
#define KEY_HEAD_BYTES 80 /* the address is the first member, and ends before the keys begin */
#define GENESIS_HEAD_BYTES 4096
#define GENESIS_TAIL_BYTES ((size_t)256 << 10) /* in sorted files the members follow app_state */

/* --- the state --- */

/* Reads a member that is a number or a string of digits. Early versions of Tendermint write the round as a string too. */
static bool read_whole_number(const json_t *object, const char *key, uint64_t *number)
{
    const json_t *value = json_object_get(object, key);
    *number = (uint64_t)json_integer_value(value);
    if (json_is_string(value))
        return input_whole(json_string_value(value), number);
    return json_is_integer(value) && json_integer_value(value) >= 0;
}

struct signing_state signing_state_from_json(json_t *content)
{
    uint64_t height, round, step;
    if (!read_whole_number(content, "height", &height)) {
        json_decref(content);
        return (struct signing_state){.content = NULL};
    }
    return (struct signing_state){
        {height, read_whole_number(content, "round", &round) ? (uint32_t)round : 0,
         read_whole_number(content, "step", &step) ? (uint32_t)step : 0},
        content};
}

bool signing_state_read(const char *path, struct signing_state *state)
{
    char error[INPUT_ERROR_MAX];
    *state = signing_state_from_json(json_file_read(path, STATE_BYTES_MAX, error));
    return state->content || disk_allows(path, R_OK) || errno != EACCES;
}

bool signing_state_write(const char *path, const json_t *content, struct fault *fault)
{
    static const char nothing[] = "{\n  \"height\": \"0\",\n  \"round\": 0,\n  \"step\": 0\n}";
    char real[PLACE_MAX];
    snprintf(real, sizeof real, "%s", path);
    for (int links = 0; links < LINKS_MAX && place_follow_link(real); links++)
        continue;
    char *slash = strrchr(real, '/');
    if (!slash)
        return fault_set(fault, "%.200s is in no folder", real);
    *slash = '\0';
    int OPENED folder = disk_folder(real, fault);
    char *dumped = content ? json_dumps(content, JSON_INDENT(2)) : NULL;
    const char *text = content ? dumped : nothing;
    assert(text);
    bool good =
        folder >= 0 && (file_put(folder, slash + 1, text, strlen(text), true, fault) == FILE_PUT ||
                        fault_within(fault, path));
    free(dumped);
    return good;
}

void signing_state_clear(struct signing_state *state)
{
    json_decref(state->content);
    *state = (struct signing_state){.content = NULL};
}

/* --- the key and network that it belongs to --- */

/* Returns so many bytes of the file's beginning or end as a text, to be freed. */
static char *read_head_or_tail(const char *path, size_t size, bool is_tail)
{
    char *text = calloc(1, size + 1);
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    off_t from = is_tail && file >= 0 ? lseek(file, 0, SEEK_END) - (off_t)size : 0;
    assert(text);
    if (file >= 0 && pread(file, text, size, from > 0 ? from : 0) < 0)
        *text = '\0';
    return text;
}

/* Finds the last member with this quoted name in a fragment of JSON, and appends its value to
 * `out`. */
static void append_json_member_value(const char *text, const char *name, char *out, size_t room)
{
    const char *value = NULL;
    for (const char *at = text; (at = strstr(at, name)) != NULL;)
        value = at += strlen(name);
    if (!value)
        return;
    value += strspn(value, " \t\r\n:\"");
    size_t length =
        strspn(value, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_.:+");
    if (value[length] != '\0')
        snprintf(out + strlen(out), room - strlen(out), "%s%.*s", *out ? " " : "", (int)length,
                 value);
}

/* Appends the genesis' time, chain id and initial height to `out`, reading only the file's
 * beginning or end. */
static void append_network_identity(const char *path, char *out, size_t room)
{
    char *text = read_head_or_tail(path, GENESIS_HEAD_BYTES, false),
         *state = strstr(text, "\"app_state\"");
    if (state)
        *state = '\0';
    if (!strstr(text, "\"genesis_time\"")) {
        free(text);
        text = read_head_or_tail(path, GENESIS_TAIL_BYTES, true);
    }
    append_json_member_value(text, "\"genesis_time\"", out, room);
    append_json_member_value(text, "\"chain_id\"", out, room);
    append_json_member_value(text, "\"initial_height\"", out, room);
    free(text);
}

struct signing_owner signing_owner_read(const char *home)
{
    struct signing_owner owner = {"", ""};
    char path[PLACE_MAX];
    place_find_key_file(home, path);
    char *head = read_head_or_tail(path, KEY_HEAD_BYTES, false);
    append_json_member_value(head, "\"address\"", owner.key, sizeof owner.key);
    free(head);
    place_find_genesis_file(home, path);
    append_network_identity(path, owner.network, sizeof owner.network);
    return owner;
}

/* Returns whether both texts are non-empty and differ. */
static bool known_texts_differ(const char *one, const char *other)
{
    return *one && *other && strcmp(one, other) != 0;
}

enum signing_owner_change signing_compare_owners(const struct signing_owner *one,
                                                 const struct signing_owner *other)
{
    if (known_texts_differ(one->network, other->network))
        return OWNER_OTHER_NETWORK;
    return known_texts_differ(one->key, other->key) ? OWNER_OTHER_KEY : OWNER_SAME;
}
