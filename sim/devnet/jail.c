/* `stagger devnet node jail N` and `unjail N`. Both work while the validator's own node is down or
 * stuck. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "sim/devnet/internal.h"

#define ASK_MS 2000
#define CHECK_MS 100
#define CHECKS_MAX 600

/* Returns the node with the latest block, or VALIDATOR_NONE if none answers. */
static uint32_t find_leading_node(const struct devnet_dir *dir)
{
    uint32_t leader = VALIDATOR_NONE;
    int64_t height = 0;
    for (uint32_t node = 0; node < dir->genesis.count; node++) {
        struct devnet_state state;
        if (devnet_lock_holder(dir, node) != 0 && devnet_ask(dir, node, ASK_MS, &state) &&
            state.height > height) {
            leader = node;
            height = state.height;
        }
    }
    return leader;
}

/* Returns whether the set of the next block has the validator, as the node `through` knows it: 1 or
 * 0, or -1 without an answer. */
static int ask_membership(const struct devnet_dir *dir, uint32_t validator, uint32_t through)
{
    uint8_t bytes[ADDRESS_SIZE];
    char address[HEX_TEXT(ADDRESS_SIZE)], call[64];
    int found = 0;
    member_address(dir->genesis.validators[validator].consensus_key, bytes);
    hex_encode_upper(bytes, ADDRESS_SIZE, address);
    for (uint32_t page = 1; !found && (page - 1) * 100 < dir->genesis.count; page++) {
        (void)snprintf(call, sizeof call, "validators?per_page=100&page=%" PRIu32, page);
        json_t *answer = devnet_ask_json(dir, through, ASK_MS, call), *member;
        size_t i;
        if (!answer && page == 1)
            return -1;
        json_array_foreach(json_object_get(answer, "validators"), i, member)
        {
            const char *text = json_string_value(json_object_get(member, "address"));
            found = found || (text && strcmp(text, address) == 0);
        }
        json_decref(answer);
    }
    return found;
}

/* Jails or unjails the node's validator with a transaction, and waits until the validator set has
 * changed. */
bool devnet_jail_set(const struct devnet_dir *dir, uint32_t node, bool jailed, struct fault *fault)
{
    if (dir->genesis.signed_blocks_window == 0)
        return fault_set(fault, "this chain jails no one; see --signed-blocks-window");
    uint32_t through = find_leading_node(dir);
    if (through == VALIDATOR_NONE)
        return fault_set(fault, "no node answers with a block; start one first");
    if (jailed && ask_membership(dir, node, through) == 0)
        return fault_set(fault, "validator %" PRIu32 " is jailed already", node);
    if (!devnet_send(dir, node, through, jailed ? TX_DO_PAUSE : TX_DO_UNPAUSE, fault))
        return false;
    for (int check = 0; ask_membership(dir, node, through) != (jailed ? 0 : 1); check++) {
        if (check == CHECKS_MAX)
            return fault_set(fault,
                             "validator %" PRIu32
                             ": the transaction was sent, and the set has not changed yet",
                             node);
        (void)poll(NULL, 0, CHECK_MS);
    }
    printf("validator %" PRIu32 " is %s\n", node, jailed ? "jailed" : "in the set again");
    return true;
}
