/* `stagger gossip-key`: what others put into their seeds to reach this host's agent. */
#include <stdio.h>

#include "node/base/secret.h"
#include "node/command/commands.h"
#include "node/gossip/key.h"
#include "proto/base/encoding.h"

static int print(struct command_call *call)
{
    struct gossip_key GOSSIP_KEY_WIPED key;
    const char *items[SETTINGS_LIST_MAX];
    char hex[HEX_TEXT(RECORD_KEY_SIZE)];
    secret_guard();
    if (!gossip_key_open(settings_text(call->settings, SETTING_AGENT_DIR), &key, &call->fault))
        return COMMAND_USAGE;
    uint32_t count = settings_list(call->settings, SETTING_GOSSIP_ADVERTISE, items);
    hex_encode(key.curve, sizeof key.curve, hex);
    if (count == 0)
        puts(hex);
    for (uint32_t i = 0; i < count; i++)
        printf("%s@%s\n", hex, items[i]);
    return COMMAND_DONE;
}

static const struct command_input input = {
    .settings = (const enum setting[]){SETTING_AGENT_DIR, SETTING_GOSSIP_ADVERTISE, SETTING_COUNT},
    .rights = COMMAND_AS_CALLER};

const struct command command_gossip_key = {
    "gossip-key",
    "Prints KEY@tcp://host:port for each endpoint in gossip.advertise; the agents of other hosts\n"
    "need it in gossip.seeds. Without endpoints it prints only the key. Only the agents of\n"
    "validators on KIRA and DCL gossip.\n\n"
    "If agent.dir has no keys yet, they are created now. So you can run this on every host before\n"
    "you start the first agent.",
    print, .input = &input};
