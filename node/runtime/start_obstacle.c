/* Keeps what start_obstacle.h describes in the runtime's state. */
#include "node/runtime/start_obstacle.h"

#include "node/runtime/internal.h"

const char *runtime_get_start_obstacle(const struct runtime *runtime)
{
    return runtime->start_obstacle.text;
}

void runtime_force_next(struct runtime *runtime, bool is_forced)
{
    runtime->is_next_forced = is_forced;
}

void runtime_set_start_obstacle(struct runtime *runtime, const char *text)
{
    (void)fault_set(&runtime->start_obstacle, "%s", text);
}

bool runtime_is_check_forced(const struct runtime *runtime)
{
    return runtime->is_check_forced;
}

bool runtime_is_step_forced(const struct runtime *runtime)
{
    return runtime->is_step_forced;
}
