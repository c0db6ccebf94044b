#include "node/setup/role.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/chain/session.h"
#include "node/setup/shell_words.h"
#include "proto/base/encoding.h"
#include "proto/base/node_config.h"

#define PATIENCE "3s"

/* --- the files of the node and of an earlier agent --- */

/* Returns the JSON in a file of the host, or NULL. A relative `name` starts at `folder`. */
static json_t *read_json_file(const struct host *host, const char *folder, const char *name)
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.2000s/%.2000s", *name == '/' ? "" : folder, name);
    char *text = host_read_text(host, path);
    json_t *value = text ? json_loads(text, 0, NULL) : NULL;
    free(text);
    return value;
}

void role_read_node_setting(const struct host *host, const char *home, const char *key,
                            const char *usual, char out[HOST_PATH_MAX])
{
    snprintf(out, HOST_PATH_MAX, "%.4000s/config/config.toml", home);
    char *text = host_read_text(host, out);
    char *value = text ? (char *)node_config_find(text, key) : NULL;
    if (value)
        value[strcspn(value, "#\r\n")] = '\0';
    json_t *words = words_split(value ? value : "");
    snprintf(out, HOST_PATH_MAX, "%s", *in_list(words, 0) ? in_list(words, 0) : usual);
    json_decref(words);
    free(text);
}

/* Returns what in the node's home suggests that it should be a validator, or NULL. */
static const char *find_doubt_in_home(const struct role_search *search)
{
    char value[HOST_PATH_MAX];
    role_read_node_setting(search->host, search->node->home, "priv_validator_laddr", "", value);
    if (*value)
        return "it has a remote signer";
    role_read_node_setting(search->host, search->node->home, "priv_validator_state_file",
                           "data/priv_validator_state.json", value);
    json_t *state = read_json_file(search->host, search->node->home, value);
    bool has_signed = strtoull(in_text(state, "height"), NULL, 10) > 0;
    json_decref(state);
    return has_signed ? "it has signed blocks before" : NULL;
}

static bool does_agent_remember_validator(const struct role_search *search)
{
    char mark[HOST_PATH_MAX];
    json_t *identity = read_json_file(search->host, search->agent_dir, "agent.json");
    bool remembers = identity && !in_bool(identity, "follower");
    json_decref(identity);
    snprintf(mark, sizeof mark, "%.4000s/was-validator", search->agent_dir);
    return remembers || host_has_path(search->host, mark);
}

/* --- the chain --- */

/* Returns whether the latest commit has a signature of this validator. */
static bool has_signed_latest_block(struct session *session, const uint8_t address[ADDRESS_SIZE])
{
    char hex[HEX_TEXT(ADDRESS_SIZE)];
    struct fault ignored;
    json_t *block = session_call(session, "block", NULL, 0, NULL, &ignored), *vote;
    const json_t *commit = json_object_get(json_object_get(block, "block"), "last_commit");
    size_t index;
    bool has_signed = false;
    hex_encode(address, ADDRESS_SIZE, hex);
    json_array_foreach(json_object_get(commit, "signatures"), index, vote)
    {
        has_signed |= strcasecmp(in_text(vote, "validator_address"), hex) == 0;
    }
    json_decref(block);
    return has_signed;
}

/* Returns whether a validator has the node's moniker and does not sign. */
static bool has_silent_namesake(struct session *session)
{
    const struct chain_facts *facts = session_facts(session);
    uint8_t address[ADDRESS_SIZE];
    for (uint32_t i = 0; *facts->status.moniker && i < facts->record_count; i++) {
        if (strcmp(facts->records[i].moniker, facts->status.moniker) != 0)
            continue;
        memcpy(address, facts->records[i].consensus, ADDRESS_SIZE);
        return !has_signed_latest_block(session, address);
    }
    return false;
}

/* Returns whether the node's key is a validator's, by the chain's records or its staking module. */
static enum found_role_kind classify_node_key(struct session *session)
{
    static const uint8_t untold[ADDRESS_SIZE];
    const struct chain_facts *facts = session_facts(session);
    uint8_t address[ADDRESS_SIZE];
    struct fault ignored;
    if (!session_ask(session, CHAIN_STATUS | CHAIN_RECORDS, NULL, &ignored))
        return FOUND_ROLE_UNKNOWN;
    memcpy(address, facts->status.address, ADDRESS_SIZE);
    if (chain_driver_of(session_chain(session))->watches_only &&
        !session_ask(session, CHAIN_SELF, address, &ignored))
        return FOUND_ROLE_UNKNOWN;
    if (chain_record_at(facts, address) || facts->patience.who.found)
        return FOUND_VALIDATOR;
    bool is_told = memcmp(address, untold, ADDRESS_SIZE) != 0 && !facts->status.catching_up;
    return is_told ? FOUND_FOLLOWER : FOUND_ROLE_UNKNOWN;
}

/* Returns why a node whose key is no validator's should probably be one, or NULL. */
static const char *find_doubt(const struct role_search *search, struct session *session)
{
    const char *doubt = search->node && *search->node->home ? find_doubt_in_home(search) : NULL;
    if (doubt)
        return doubt;
    if (does_agent_remember_validator(search))
        return "its agent knows it as a validator";
    return has_silent_namesake(session) ? "a validator with its moniker signs nothing" : NULL;
}

struct found_role role_find(const struct role_search *search)
{
    const struct network *network = search->network;
    struct found_role role = {.kind = network->in_set ? FOUND_VALIDATOR : FOUND_ROLE_UNKNOWN};
    struct fault ignored;
    if (!network->answers || network->in_set || !*network->kind)
        return role;
    struct settings *settings = settings_create();
    bool good = settings &&
                settings_read_flag(settings, SETTING_CHAIN_NODE, search->url, &ignored) &&
                settings_read_flag(settings, SETTING_CHAIN_KIND, network->kind, &ignored) &&
                settings_read_flag(settings, SETTING_CHAIN_TIMEOUT, PATIENCE, &ignored);
    struct session *session = good ? session_open_any("setup", settings, &ignored) : NULL;
    if (session)
        role.kind = classify_node_key(session);
    role.doubt = role.kind == FOUND_FOLLOWER ? find_doubt(search, session) : NULL;
    if (role.doubt)
        role.kind = FOUND_IN_DOUBT;
    session_close(&session);
    settings_destroy(&settings);
    return role;
}
