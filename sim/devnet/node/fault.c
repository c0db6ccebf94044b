/* Derives a node's deliberate fault from the name of its version. */
#include "sim/devnet/node/fault.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/text.h"
#include "sim/devnet/app/app.h"
#include "sim/devnet/dir.h"

#define STOPS "-stops-after-"

static const struct {
    const char *end, *words;
} faults[] = {
    [FAULT_NO_START] = {"-no-start", "this version does not start"},
    [FAULT_NO_BLOCKS] = {"-no-blocks", "this version signs nothing"},
    [FAULT_STOPS] = {STOPS, "this version executes no further block"},
    [FAULT_OTHER_HASH] = {"-other-hash", "wrong Block.Header.AppHash"},
    [FAULT_SIGNS_A_THIRD] = {"-signs-a-third", "this version signs a third of the blocks"},
    [FAULT_NO_EXPORT] = {"-no-export", "assignment to entry in nil map"},
    [FAULT_NO_HANDLER] = {NO_HANDLER_SUFFIX, "this version has no handler"},
    [FAULT_HALF_PACE] = {"-half-pace", "this version executes blocks at half of the pace"},
};

struct node_fault node_fault_of(const char *version)
{
    const char *stops = version ? strstr(version, STOPS) : NULL;
    if (stops)
        return (struct node_fault){FAULT_STOPS, strtoll(stops + strlen(STOPS), NULL, 10),
                                   faults[FAULT_STOPS].words};
    for (int kind = FAULT_NO_START; version && kind < NODE_FAULT_COUNT; kind++)
        if (text_ends_with(version, faults[kind].end))
            return (struct node_fault){(enum node_fault_kind)kind, 0, faults[kind].words};
    return (struct node_fault){FAULT_NONE, 0, NULL};
}

bool devnet_is_build_of(const char *software, const char *version)
{
    if (strncmp(software, version, strlen(version)) != 0)
        return false;
    const char *rest = software + strlen(version);
    return *rest == '\0' || (*rest == '-' && node_fault_of(rest).kind != FAULT_NONE);
}

const char *devnet_find_export_panic(const char *software)
{
    const struct node_fault fault = node_fault_of(software);
    return fault.kind == FAULT_NO_EXPORT ? fault.words : NULL;
}

const char *devnet_find_start_panic(const char *software)
{
    const struct node_fault fault = node_fault_of(software);
    return fault.kind == FAULT_NO_START ? fault.words : NULL;
}
