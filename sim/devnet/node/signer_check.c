#include "sim/devnet/node/signer_check.h"

#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/input.h"
#include "proto/base/node_config.h"

static int64_t read_named_state(const char *home)
{
    char name[NODE_CONFIG_VALUE_MAX], path[PATH_MAX + NODE_CONFIG_VALUE_MAX];
    if (!node_config_value(home, "priv_validator_state_file", name))
        return 0;
    (void)snprintf(path, sizeof path, "%s/%s", *name == '/' ? "" : home, name);
    json_t *state = json_load_file(path, 0, NULL);
    const char *height = json_string_value(json_object_get(state, "height"));
    const int64_t found = height ? strtoll(height, NULL, 10) : 0;
    json_decref(state);
    return found;
}

struct node_signer_check node_signer_check_read(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    struct node_signer_check check = {.lowest_vote = read_named_state(home)};
    if (!node_config_value(home, "consensus.double_sign_check_height", value) ||
        !input_whole(value, &check.blocks))
        check.blocks = 0;
    check.is_quiet = node_config_value(home, "log_level", value) &&
                     (strcmp(value, "warn") == 0 || strcmp(value, "error") == 0);
    return check;
}

static bool has_signature(const struct commit *commit, const uint8_t address[ADDRESS_SIZE])
{
    for (uint32_t i = 0; i < commit->count; i++)
        if (commit->sigs[i].flag == COMMIT_FOR_BLOCK &&
            memcmp(commit->sigs[i].address, address, ADDRESS_SIZE) == 0)
            return true;
    return false;
}

int64_t node_signer_check_find(const struct node_signer_check *check,
                               const struct devnet_ledger *ledger,
                               const uint8_t address[ADDRESS_SIZE])
{
    struct stored_block block;
    int64_t height = ledger->head;
    for (uint64_t i = 1; i < check->blocks && devnet_ledger_read(ledger, height, &block); i++) {
        bool is_found = has_signature(&block.seen_commit, address);
        stored_block_clear(&block);
        if (is_found)
            return height;
        height--;
    }
    return 0;
}
