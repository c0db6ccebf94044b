/* Reads what a node reports about its halt height (halt.h). */
#include "proto/query/halt.h"

#include <ctype.h>
#include <string.h>

#include "proto/query/internal.h"

void query_halt(struct query *query)
{
    *query = (struct query){.path = "/cosmos.base.node.v1beta1.Service/Config"};
}

bool query_halt_read(const uint8_t *bytes, size_t size, struct query_halt *out, struct fault *fault)
{
    struct arena arena;
    const Cosmos__NodeConfigResponse *reply = query_unpack(
        &arena, &cosmos__node_config_response__descriptor, bytes, size, "node config", fault);
    *out = (struct query_halt){0};
    if (reply) {
        out->height = reply->halt_height;
        out->is_recent = reply->halt_height > 0 || reply->pruning_keep_recent.len > 0 ||
                         reply->pruning_interval.len > 0;
    }
    arena_end(&arena);
    return reply != NULL;
}

bool query_halt_is_unreported(const uint8_t *bytes, size_t size)
{
    static const char series[] = "v0.50.";
    char version[32] = "";
    struct arena arena;
    struct fault unreadable;
    const Cosmos__GetNodeInfoResponse *reply = query_unpack(
        &arena, &cosmos__get_node_info_response__descriptor, bytes, size, "node info", &unreadable);
    if (reply && reply->application_version)
        QUERY_SAY(reply->application_version->cosmos_sdk_version, version);
    arena_end(&arena);
    const char *patch = version + strlen(series);
    return strncmp(version, series, strlen(series)) == 0 && *patch >= '0' && *patch <= '2' &&
           !isdigit((unsigned char)patch[1]);
}
