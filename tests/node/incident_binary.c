/* Stands in for the binary of an upgrade in the world of incidents (incident_world.h). */
#include "node/binary/ready.h"
#include "tests/node/incident_world.h"

#define STAND_IN(type, name, ...)                                                                  \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

STAND_IN(enum ready_state, ready_get_state, const struct ready *ready)
{
    (void)ready;
    return night.ready;
}

STAND_IN(enum fetch_change, ready_get_change, const struct ready *ready)
{
    (void)ready;
    return FETCH_AS_PREPARED;
}

STAND_IN(const char *, ready_get_text, const struct ready *ready)
{
    (void)ready;
    return night.ready_text;
}

STAND_IN(const char *, ready_get_reason, const struct ready *ready)
{
    (void)ready;
    return night.ready_text;
}

STAND_IN(const char *, ready_get_version, const struct ready *ready)
{
    (void)ready;
    return "";
}

STAND_IN(bool, ready_has_caveat, const struct ready *ready)
{
    (void)ready;
    return false;
}

STAND_IN(const uint8_t *, ready_get_digest, const struct ready *ready)
{
    (void)ready;
    return NULL;
}
