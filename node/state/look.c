/* Says whether the agent has yet to look at its node after a stall (look.h). */
#include "node/state/look.h"

#include <czmq.h>

bool look_is_pending(const struct look *look)
{
    return stall_has_come_since(look->done_ms);
}

bool look_is_awaited(const struct look *look)
{
    return look_is_pending(look) && (look->due_ms == 0 || zclock_mono() < look->due_ms);
}
