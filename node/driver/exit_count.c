#include "node/driver/exit_count.h"

struct falls falls_begin(const struct runtime_facts *facts)
{
    return facts->trial && facts->attempt > 0 ? (struct falls){true, facts->attempt - 1}
                                              : (struct falls){.known = false};
}

bool falls_see(struct falls *falls, int64_t restarts, bool down, bool looping)
{
    int64_t exits = restarts + down;
    bool fell = falls->known ? exits > falls->exits : looping;
    *falls = (struct falls){true, exits};
    return fell;
}
