/* The files of sim/scenarios, compiled in, so that the command needs nothing beside itself. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/embedded.h"
#include "sim/config/config.h"

// clang-format off
static const struct scenario shipped[] = {
    {"bad-image", EMBEDDED_TEXT{
#embed "../scenarios/bad-image.scn" suffix(, 0)
    }},
    {"bad-version", EMBEDDED_TEXT{
#embed "../scenarios/bad-version.scn" suffix(, 0)
    }},
    {"boundary-races", EMBEDDED_TEXT{
#embed "../scenarios/boundary-races.scn" suffix(, 0)
    }},
    {"canary", EMBEDDED_TEXT{
#embed "../scenarios/canary.scn" suffix(, 0)
    }},
    {"chain-stall", EMBEDDED_TEXT{
#embed "../scenarios/chain-stall.scn" suffix(, 0)
    }},
    {"clean", EMBEDDED_TEXT{
#embed "../scenarios/clean.scn" suffix(, 0)
    }},
    {"clock-skew", EMBEDDED_TEXT{
#embed "../scenarios/clock-skew.scn" suffix(, 0)
    }},
    {"crash-while-paused", EMBEDDED_TEXT{
#embed "../scenarios/crash-while-paused.scn" suffix(, 0)
    }},
    {"cut-off", EMBEDDED_TEXT{
#embed "../scenarios/cut-off.scn" suffix(, 0)
    }},
    {"dcl-panic", EMBEDDED_TEXT{
#embed "../scenarios/dcl-panic.scn" suffix(, 0)
    }},
    {"dcl-rare-blocks", EMBEDDED_TEXT{
#embed "../scenarios/dcl-rare-blocks.scn" suffix(, 0)
    }},
    {"dcl-trustees", EMBEDDED_TEXT{
#embed "../scenarios/dcl-trustees.scn" suffix(, 0)
    }},
    {"dead-on-arrival", EMBEDDED_TEXT{
#embed "../scenarios/dead-on-arrival.scn" suffix(, 0)
    }},
    {"evmos-2", EMBEDDED_TEXT{
#embed "../scenarios/evmos-2.scn" suffix(, 0)
    }},
    {"fatal-pair", EMBEDDED_TEXT{
#embed "../scenarios/fatal-pair.scn" suffix(, 0)
    }},
    {"fork", EMBEDDED_TEXT{
#embed "../scenarios/fork.scn" suffix(, 0)
    }},
    {"forty-blocks", EMBEDDED_TEXT{
#embed "../scenarios/forty-blocks.scn" suffix(, 0)
    }},
    {"four-validators", EMBEDDED_TEXT{
#embed "../scenarios/four-validators.scn" suffix(, 0)
    }},
    {"gaia-skip", EMBEDDED_TEXT{
#embed "../scenarios/gaia-skip.scn" suffix(, 0)
    }},
    {"gossip-dead", EMBEDDED_TEXT{
#embed "../scenarios/gossip-dead.scn" suffix(, 0)
    }},
    {"greedy", EMBEDDED_TEXT{
#embed "../scenarios/greedy.scn" suffix(, 0)
    }},
    {"half-without-agents", EMBEDDED_TEXT{
#embed "../scenarios/half-without-agents.scn" suffix(, 0)
    }},
    {"host-loss", EMBEDDED_TEXT{
#embed "../scenarios/host-loss.scn" suffix(, 0)
    }},
    {"hostile-minority", EMBEDDED_TEXT{
#embed "../scenarios/hostile-minority.scn" suffix(, 0)
    }},
    {"journal-lost", EMBEDDED_TEXT{
#embed "../scenarios/journal-lost.scn" suffix(, 0)
    }},
    {"kava-launch", EMBEDDED_TEXT{
#embed "../scenarios/kava-launch.scn" suffix(, 0)
    }},
    {"kip-65", EMBEDDED_TEXT{
#embed "../scenarios/kip-65.scn" suffix(, 0)
    }},
    {"kip-65-main-4", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-main-4.scn" suffix(, 0)
    }},
    {"kip-65-main-6", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-main-6.scn" suffix(, 0)
    }},
    {"kip-65-test-2", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-test-2.scn" suffix(, 0)
    }},
    {"kip-65-test-3", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-test-3.scn" suffix(, 0)
    }},
    {"kip-65-test-4", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-test-4.scn" suffix(, 0)
    }},
    {"kip-65-test-5", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-test-5.scn" suffix(, 0)
    }},
    {"kip-65-test-6", EMBEDDED_TEXT{
#embed "../scenarios/kip-65-test-6.scn" suffix(, 0)
    }},
    {"lagging-nodes", EMBEDDED_TEXT{
#embed "../scenarios/lagging-nodes.scn" suffix(, 0)
    }},
    {"lossy", EMBEDDED_TEXT{
#embed "../scenarios/lossy.scn" suffix(, 0)
    }},
    {"maintenance", EMBEDDED_TEXT{
#embed "../scenarios/maintenance.scn" suffix(, 0)
    }},
    {"min-validators", EMBEDDED_TEXT{
#embed "../scenarios/min-validators.scn" suffix(, 0)
    }},
    {"missing-votes", EMBEDDED_TEXT{
#embed "../scenarios/missing-votes.scn" suffix(, 0)
    }},
    {"one-way", EMBEDDED_TEXT{
#embed "../scenarios/one-way.scn" suffix(, 0)
    }},
    {"operators-by-hand", EMBEDDED_TEXT{
#embed "../scenarios/operators-by-hand.scn" suffix(, 0)
    }},
    {"partition", EMBEDDED_TEXT{
#embed "../scenarios/partition.scn" suffix(, 0)
    }},
    {"persistence-3", EMBEDDED_TEXT{
#embed "../scenarios/persistence-3.scn" suffix(, 0)
    }},
    {"persistence-4", EMBEDDED_TEXT{
#embed "../scenarios/persistence-4.scn" suffix(, 0)
    }},
    {"pruned-nodes", EMBEDDED_TEXT{
#embed "../scenarios/pruned-nodes.scn" suffix(, 0)
    }},
    {"slow-catch-up", EMBEDDED_TEXT{
#embed "../scenarios/slow-catch-up.scn" suffix(, 0)
    }},
    {"testnet-6", EMBEDDED_TEXT{
#embed "../scenarios/testnet-6.scn" suffix(, 0)
    }},
    {"testnet-8", EMBEDDED_TEXT{
#embed "../scenarios/testnet-8.scn" suffix(, 0)
    }},
    {"thousand", EMBEDDED_TEXT{
#embed "../scenarios/thousand.scn" suffix(, 0)
    }},
    {"two-charters", EMBEDDED_TEXT{
#embed "../scenarios/two-charters.scn" suffix(, 0)
    }},
    {"unfreeze", EMBEDDED_TEXT{
#embed "../scenarios/unfreeze.scn" suffix(, 0)
    }},
    {"votes-and-stragglers", EMBEDDED_TEXT{
#embed "../scenarios/votes-and-stragglers.scn" suffix(, 0)
    }},
    {"window-closing", EMBEDDED_TEXT{
#embed "../scenarios/window-closing.scn" suffix(, 0)
    }},
};
// clang-format on

const struct scenario *scenarios(uint32_t *count)
{
    *count = sizeof shipped / sizeof shipped[0];
    return shipped;
}

const char *scenario_format_about(const struct scenario *scenario, char about[SCENARIO_LINE_MAX])
{
    size_t size = 0;
    for (const char *line = scenario->text; strncmp(line, "# ", 2) == 0;) {
        line += 2;
        size_t length = strcspn(line, "\r\n");
        assert(size + length + 1 < SCENARIO_LINE_MAX);
        memcpy(about + size, line, length);
        size += length;
        about[size++] = ' ';
        line += length + strspn(line + length, "\r\n");
        about[size] = '\0';
        char *end = strstr(about, ". ");
        if (end) {
            end[1] = '\0';
            return about;
        }
    }
    abort(); /* each shipped scenario begins with a sentence, as its test checks */
}
