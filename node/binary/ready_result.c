/* Reports what is known about the binary of an upgrade (ready.h). */
#include <fnmatch.h>
#include <string.h>

#include "node/binary/ready_internal.h"

/* For a binary that is missing, the Engine's words begin with `exec:`. */
bool ready_lacks_loader(const char *line)
{
    return fnmatch("exec /*: no such file or directory*", line, 0) == 0;
}

enum ready_state ready_get_state(const struct ready *ready)
{
    return ready ? ready->state : READY_NOTHING;
}

const char *ready_get_text(const struct ready *ready)
{
    return ready ? ready->text : "";
}

const char *ready_get_version(const struct ready *ready)
{
    return ready_get_state(ready) == READY_OK ? ready->version : "";
}

const char *ready_get_reason(const struct ready *ready)
{
    return ready && *ready->reason ? ready->reason : ready_get_text(ready);
}

bool ready_awaits_download(const struct ready *ready, const char *name)
{
    return ready && ready->state == READY_ABSENT && ready->awaits_download &&
           strcmp(ready->name, name) == 0;
}

bool ready_is_trying(const struct ready *ready)
{
    enum ready_state state = ready_get_state(ready);
    if (state == READY_FETCHING)
        return !ready->has_fetch_failed;
    if (state == READY_UNTRIED)
        return ready->is_slow || (ready->errand && !ready->is_confined);
    if (state == READY_UNFIT) /* the plan's own image is yet to be fetched */
        return ready->wanted && ready->can_fetch && ready->pause_ms == 0;
    return ready && (state == READY_NOTHING || state == READY_TESTING);
}

bool ready_has_caveat(const struct ready *ready)
{
    return ready_get_state(ready) == READY_OK && ready->has_caveat;
}

const uint8_t *ready_get_digest(const struct ready *ready)
{
    return ready_get_state(ready) == READY_OK && !ready->config.driver_command ? ready->digest
                                                                               : NULL;
}

enum fetch_change ready_get_change(const struct ready *ready)
{
    enum ready_state state = ready_get_state(ready);
    return state == READY_OK || state == READY_UNTRIED ? ready->change : FETCH_AS_PREPARED;
}

bool ready_lacks_preupgrade(const struct ready *ready)
{
    return ready_get_state(ready) == READY_OK && ready->lacks_preupgrade;
}
