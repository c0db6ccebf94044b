/* Follows the alerts about outages; relapse.h has the rule. */
#include "coord/relapse.h"

static struct relapse enter_stage(enum relapse_stage stage)
{
    return (struct relapse){.stage = stage};
}

struct relapse relapse_advance(struct relapse relapse, const struct relapse_facts *facts)
{
    switch (relapse.stage) {
    case RELAPSE_NONE:
        return enter_stage(facts->is_paged ? RELAPSE_FIRST : RELAPSE_NONE);
    case RELAPSE_FIRST:
        return enter_stage(facts->is_paged || facts->is_down ? RELAPSE_FIRST : RELAPSE_WATCHED);
    case RELAPSE_WATCHED:
        if (facts->is_paged)
            return enter_stage(RELAPSE_OPEN);
        relapse.counted_ms += facts->passed_ms;
        return relapse.counted_ms < RELAPSE_MS ? relapse : enter_stage(RELAPSE_NONE);
    case RELAPSE_OPEN:
        if (!facts->is_paged)
            return enter_stage(relapse.counted_ms < RELAPSE_MS ? RELAPSE_WATCHED : RELAPSE_NONE);
        if (facts->is_down)
            return enter_stage(RELAPSE_OPEN);
        if (facts->works && relapse.counted_ms < RELAPSE_MS)
            relapse.counted_ms += facts->passed_ms;
    }
    return relapse;
}

int64_t relapse_measure_left_ms(struct relapse relapse)
{
    bool is_waiting = relapse.stage == RELAPSE_OPEN && relapse.counted_ms < RELAPSE_MS;
    return is_waiting ? RELAPSE_MS - relapse.counted_ms : 0;
}
