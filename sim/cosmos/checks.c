/* Checks the guarantees of OPEN.md for a network without sudden failures. The sums are counted
 * independently of the draw, from the validators that are really down. */
#include "sim/cosmos/cosmos.h"

void cosmos_check_guarantees(struct cosmos_world *world)
{
    bool others = false; /* some are down without a permit, which is what the reserve is for */
    int64_t away = 0, silent = 0, heaviest_away = 0, reserve = world->total / 20;
    if (!world->latest.draw || world->away == 0)
        return;
    for (uint32_t i = 0; i < world->count; i++) {
        const struct cosmos_validator *v = &world->v[i];
        int64_t power = v->power;
        /* By the rule, a validator that is down for longer than a turn counts as lost. */
        bool turn =
            v->by_permit && v->back && world->time - world->begin - v->waited < OPEN_TURN_MS;
        others |= !turn && !v->signs && !v->lost;
        silent += v->signs ? 0 : power;
        away += turn ? power : 0;
        heaviest_away = turn && power > heaviest_away ? power : heaviest_away;
        reserve = v->signs && power > reserve ? power : reserve;
    }
    int64_t cap = world->total * world->latest.terms->cap / 1000;
    int64_t alone = heaviest_away + cap / 4;
    if (away > (alone > cap ? alone : cap))
        world->violated = "cap";
    else if (away && !others && 3 * (silent + reserve) >= world->total)
        world->violated = "reserve";
}
