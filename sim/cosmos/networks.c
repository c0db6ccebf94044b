/* Synthetic networks that are modelled on real chains. The numbers of validators, the block times
 * and the slashing windows were published at some time, and for the Hub and Osmosis roughly what
 * the heaviest hold. The curve of the other powers is invented. */
#include <stddef.h>

#include "sim/cosmos/cosmos.h"

#define UNIT 1e12

const struct cosmos_network cosmos_networks[] = {
    {"hub", 180, 5900, 8, 1.35, 10000, 500},       /* the heaviest has 6 % */
    {"osmosis", 150, 1500, 14, 1.4, 80000, 64000}, /* nine hold a third */
    {"celestia", 100, 2600, 9, 1.2, 10000, 7500},
    {"dydx", 60, 1100, 9, 1.0, 8192, 1638},
    {"sei", 40, 400, 9, 1.0, 108000, 5400},
    {"equal", 100, 6000, 1, 0, 0, 0},
    {.name = NULL},
};

void cosmos_powers(const struct cosmos_network *network, int64_t *powers)
{
    for (uint32_t i = 0; i < network->validators; i++)
        powers[i] = (int64_t)(UNIT * exact_exp(-network->slope * exact_log(i + network->offset)));
}
