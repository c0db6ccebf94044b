#include "node/driver/exit_count.h"

struct exit_count exit_count_init(const struct runtime_facts *facts)
{
    return life_keeps_previous(facts->life) && facts->attempt > 0
               ? (struct exit_count){true, facts->attempt - 1}
               : (struct exit_count){.known = false};
}

bool exit_count_update(struct exit_count *count, int64_t restarts, bool down, bool looping)
{
    int64_t exits = restarts + down;
    bool fell = count->known ? exits > count->exits : looping;
    *count = (struct exit_count){true, exits};
    return fell;
}
