#include "node/home/signing_state.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/node_options.h"
#include "node/home/places.h"
#include "proto/base/input.h"
#include "proto/base/json_file.h"
#include "proto/base/utc.h"

#define STATE_BYTES_MAX 16384
#define LINKS_MAX 8
#define KEY_HEAD_BYTES 1024
#define GENESIS_HEAD_BYTES 4096
#define GENESIS_TAIL_BYTES ((size_t)256 << 10) /* in sorted files the members follow app_state */

/* --- the state --- */

/* Reads a member that is a number or a string of digits. Early versions of Tendermint write the
 * round as a string too. */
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
    int OPENED file = input_open(path, O_NONBLOCK);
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
    value += strspn(value, " \t\r\n:");
    value += *value == '"';
    size_t length = strcspn(value, value[-1] == '"' ? "\"" : " \t\r\n,}");
    if (length > 0 && value[length] != '\0')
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

/* Reads a key file up to the name of its private key, so that no secret gets into memory. The
 * address comes before that. */
static void read_public_part(const char *path, char text[KEY_HEAD_BYTES])
{
    static const char secret[] = "\"priv_key\"";
    const size_t length = sizeof secret - 1;
    int OPENED file = input_open(path, O_NONBLOCK);
    memset(text, 0, KEY_HEAD_BYTES);
    for (size_t used = 0; file >= 0 && used + length < KEY_HEAD_BYTES && !strstr(text, secret);) {
        ssize_t count = read(file, text + used, length);
        if (count <= 0)
            break;
        used += (size_t)count;
    }
}

/* A file that has told nothing is read again, since that can have been a passing failure. */
struct signing_owner signing_owner_read(const char *home)
{
    static _Thread_local struct signing_owner owner;
    static _Thread_local uint64_t key_stamp, genesis_stamp;
    char path[PLACE_MAX], head[KEY_HEAD_BYTES];
    place_find_key_file(home, path);
    if (!disk_is_unchanged(path, &key_stamp) || !*owner.key) {
        memset(owner.key, 0, sizeof owner.key);
        read_public_part(path, head);
        append_json_member_value(head, "\"address\"", owner.key, sizeof owner.key);
        owner.is_key_of_other_kind = strstr(head, "PubKey") && !strstr(head, "PubKeyEd25519");
    }
    place_find_genesis_file(home, path);
    if (!disk_is_unchanged(path, &genesis_stamp) || !*owner.network) {
        memset(owner.network, 0, sizeof owner.network);
        append_network_identity(path, owner.network, sizeof owner.network);
    }
    return owner;
}

/* The values in an owner's `network`; 0 or "" where the genesis has none. */
struct network_identity {
    struct utc_time time;
    char chain_id[CHAIN_ID_MAX];
    uint64_t first_height;
};

static struct network_identity parse_network_identity(const char *text)
{
    struct network_identity network = {.first_height = 0};
    struct utc_time time;
    size_t length = strcspn(text, " ");
    if (utc_read(text, length, &time)) {
        network.time = time;
        text += length + (text[length] == ' ');
    }
    const char *last = strrchr(text, ' ');
    uint64_t height;
    length = strlen(text);
    if (last && input_whole(last + 1, &height)) {
        network.first_height = height > 0 ? height : 1; /* as CometBFT reads it */
        length = (size_t)(last - text);
    }
    snprintf(network.chain_id, sizeof network.chain_id, "%.*s", (int)length, text);
    return network;
}

void signing_owner_get_chain_id(const struct signing_owner *owner, char chain_id[CHAIN_ID_MAX])
{
    memcpy(chain_id, parse_network_identity(owner->network).chain_id, CHAIN_ID_MAX);
}

struct instant signing_owner_get_genesis_time(const struct signing_owner *owner)
{
    const struct utc_time time = parse_network_identity(owner->network).time;
    return (struct instant){time.seconds * 1000 + time.nanos / 1000000};
}

static bool known_numbers_differ(int64_t one, int64_t other)
{
    return one != 0 && other != 0 && one != other;
}

enum signing_owner_change signing_compare_owners(const struct signing_owner *one,
                                                 const struct signing_owner *other)
{
    const struct network_identity a = parse_network_identity(one->network),
                                  b = parse_network_identity(other->network);
    if (*one->key && *other->key && strcasecmp(one->key, other->key) != 0)
        return OWNER_OTHER;
    if (*a.chain_id && *b.chain_id && strcmp(a.chain_id, b.chain_id) != 0)
        return OWNER_OTHER;
    /* Tools that rewrite a genesis can cut the fraction of its time. */
    return known_numbers_differ(a.time.seconds, b.time.seconds) ||
                   known_numbers_differ((int64_t)a.first_height, (int64_t)b.first_height)
               ? OWNER_NEW_GENESIS
               : OWNER_SAME;
}
