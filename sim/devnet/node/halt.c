/* Reads a node's halt height, and decides which block is its last (halt.h). */
#include "sim/devnet/node/halt.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/answer/json.h"
#include "proto/base/input.h"
#include "proto/base/node_config.h"
#include "sim/devnet/file.h"
#include "sim/devnet/home.h"

#define HALTED_FILE "data/halted"

static enum node_halt_kind choose_behaviour(const struct devnet_node *node)
{
    const char *version = node->software ? node->software : "";
    if (strstr(version, "-sdk-0.47"))
        return HALT_EXITS_AFTER;
    if (strstr(version, "-sdk-0.50.9"))
        return HALT_STAYS_AFTER;
    if (strstr(version, "-sdk-0.50.10") || node->dir->genesis.kind == CHAIN_OPEN)
        return HALT_STAYS_BEFORE;
    return HALT_EXITS_AFTER;
}

/* Returns the height from the flag, the variable or app.toml; 0 if none has one. */
static int64_t read_setting(const struct devnet_node *node)
{
    char variable[32], value[NODE_CONFIG_VALUE_MAX];
    uint64_t height = 0;
    (void)snprintf(variable, sizeof variable, "%s_HALT_HEIGHT",
                   app_program_name(node->dir->genesis.kind));
    for (char *at = variable; *at; at++)
        *at = (char)toupper((unsigned char)*at);
    const char *text = node->halt_height ? node->halt_height : getenv(variable);
    if ((!text || !*text) && node_config_app_value(node->info, "halt-height", value))
        text = value;
    return text && input_whole(text, &height) && height < INT64_MAX ? (int64_t)height : 0;
}

/* Returns the last block that the node's data are known to have executed. A validator signs a block
 * only after it has executed the one before. */
static int64_t find_executed_height(const char *home, int64_t signed_height)
{
    char path[DEVNET_PATH_MAX];
    struct fault missing;
    json_t *record = devnet_read_json(devnet_home_file(home, HALTED_FILE, path), &missing);
    int64_t halted = json_integer_value(json_object_get(record, "executed"));
    json_decref(record);
    return halted >= signed_height ? halted : signed_height - 1;
}

struct node_halt node_halt_read(const struct devnet_node *node, int64_t signed_height)
{
    struct node_halt halt = {choose_behaviour(node), read_setting(node), INT64_MAX};
    if (halt.height == 0)
        return halt;
    int64_t at_least = find_executed_height(node->home, signed_height);
    if (halt.kind == HALT_EXITS_AFTER)
        at_least++;
    halt.last_block = halt.kind == HALT_STAYS_BEFORE ? halt.height - 1 : halt.height;
    if (halt.last_block < at_least)
        halt.last_block = at_least;
    return halt;
}

bool node_halt_record(const char *home, int64_t executed, struct fault *fault)
{
    char path[DEVNET_PATH_MAX], text[64];
    (void)snprintf(text, sizeof text, "{\"executed\": %" PRId64 "}\n", executed);
    return devnet_write_alone(devnet_home_file(home, HALTED_FILE, path), 0600, text, fault);
}

uint8_t *node_halt_encode_config(const struct node_halt *halt, size_t *size)
{
    json_t *config = json_pack("{s:s}", "minimum_gas_price", "0stake");
    if (halt->kind != HALT_EXITS_AFTER)
        (void)json_object_update_new(config, json_pack("{s:s, s:s, s:I}", "pruning_keep_recent",
                                                       "0", "pruning_interval", "0", "halt_height",
                                                       (json_int_t)halt->height));
    uint8_t *bytes = answer_bytes("cosmos.NodeConfigResponse", config, size);
    json_decref(config);
    return bytes;
}
