/* Keeps what start_obstacle.h describes in the runtime's state. */
#include "node/runtime/start_obstacle.h"

#include "node/runtime/internal.h"

const char *runtime_get_start_obstacle(const struct runtime *runtime)
{
    return runtime->start_obstacle.text;
}

void runtime_waive_start_obstacle(struct runtime *runtime, bool is_waived)
{
    runtime->is_next_waived = is_waived;
}

void runtime_set_start_obstacle(struct runtime *runtime, const char *text)
{
    (void)fault_set(&runtime->start_obstacle, "%s", text);
}

bool runtime_is_waived_for_check(const struct runtime *runtime)
{
    return runtime->is_check_waived;
}

bool runtime_is_waived_for_step(const struct runtime *runtime)
{
    return runtime->is_step_waived;
}
