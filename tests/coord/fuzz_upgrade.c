/* Fuzzes the upgrade state machine with a network of up to ten validators, any kind of upgrade, and
 * events in any order.
 *
 * The first bytes set up the world, and then every two bytes pick one of the possible actions. The
 * world checks its invariants after each (upgrade_world.h), and the core has its own assertions.
 */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/coord/upgrade_world.h"

#define HEAD_SIZE 6

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Derives the world's setup from the first bytes of the fuzzer's input. */
static struct world_setup setup_from_bytes(const uint8_t head[HEAD_SIZE])
{
    struct world_setup s = {.kind = (enum ladder_kind)(head[0] % LADDER_KIND_COUNT)};
    s.count = 4 + head[1] % (HOSTS_MAX - 3);
    uint32_t few = (s.count - 1) / 3; /* less than a third */
    s.liars = head[2] % (few + 1);
    s.without_agent = head[3] % (few - s.liars + 1);
    s.blind = head[4] % (few - s.liars - s.without_agent + 1);
    s.trial = 3 + head[5] % (TRIAL_MAX - 2);
    return s;
}

/* Returns whether the action stays within what the world models: not too many attempts, and lost
 * journals on one host only, which is all that an upgrade tolerates. */
static bool is_action_allowed(const struct world *w, const struct world_action *a)
{
    return w->hosts[a->who].ladder.memory.attempt + 4 < ATTEMPTS_SEEN &&
           (a->act != ACT_FORGET || a->who == world_honest(w) - 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct world_action actions[ACTIONS_MAX];
    static struct world w;
    if (size < HEAD_SIZE)
        return 0;
    struct world_setup setup = setup_from_bytes(data);
    w.by_time = data[0] & 128;
    world_begin(&w, &setup);
    for (size_t i = HEAD_SIZE; i + 1 < size && !w.broken; i += 2) {
        uint32_t count = world_actions(&w, actions);
        const struct world_action *a = &actions[(data[i] | (uint32_t)data[i + 1] << 8) % count];
        if (is_action_allowed(&w, a))
            world_act(&w, a);
    }
    assert(!w.broken);
    return 0;
}
