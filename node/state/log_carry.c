/* Carries the log's lines to the next agent (log_carry.h). */
#include "node/state/log_carry.h"

#include <stdlib.h>
#include <string.h>

#include "node/state/state.h"

struct agent_log *log_carry_from(const struct agent *agent)
{
    struct agent_log *copy = malloc(sizeof *copy);
    if (copy)
        *copy = agent->log;
    return copy;
}

void log_carry_into(struct agent *agent, struct agent_log **earlier)
{
    struct agent_log *all = *earlier;
    if (agent && all) {
        struct agent_log *own = &agent->log;
        uint64_t count = own->line_count;
        for (uint64_t i = count > AGENT_LOG_LINES_MAX ? count - AGENT_LOG_LINES_MAX : 0; i < count;
             i++)
            all->lines[all->line_count++ % AGENT_LOG_LINES_MAX] =
                own->lines[i % AGENT_LOG_LINES_MAX];
        memcpy(own->lines, all->lines, sizeof own->lines);
        own->line_count = all->line_count;
    }
    free(all);
    *earlier = NULL;
}
