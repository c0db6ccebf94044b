/* Groups validators by their binary (binary_groups.h). */
#include "node/upgrade/binary_groups.h"

#include <string.h>

#include "node/base/json_value.h"

#define LISTED_MAX 100 /* validators of a group */

/* Returns the group of the binary with this digest, and adds one if it is new. Returns NULL if the
 * list is full. */
static struct binary_group *find_or_add_group(struct binary_groups *groups,
                                              const uint8_t digest[STATEMENT_PROGRAM_SIZE])
{
    for (uint32_t i = 0; i < groups->count; i++)
        if (memcmp(groups->list[i].digest, digest, STATEMENT_PROGRAM_SIZE) == 0)
            return &groups->list[i];
    if (groups->count == BINARY_GROUPS_MAX)
        return NULL;
    struct binary_group *group = &groups->list[groups->count++];
    *group = (struct binary_group){.validators = json_array()};
    memcpy(group->digest, digest, STATEMENT_PROGRAM_SIZE);
    return group;
}

void binary_groups_add(struct binary_groups *groups, const uint8_t digest[STATEMENT_PROGRAM_SIZE],
                       int64_t power, json_t *validator)
{
    static const uint8_t none[STATEMENT_PROGRAM_SIZE];
    struct binary_group *group =
        memcmp(digest, none, sizeof none) != 0 ? find_or_add_group(groups, digest) : NULL;
    if (group) {
        group->power += power;
        if (group->count++ < LISTED_MAX)
            (void)json_array_append(group->validators, validator);
    }
    json_decref(validator);
}

json_t *binary_groups_finish(struct binary_groups *groups, const uint8_t *ours)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < groups->count; i++) {
        const struct binary_group *group = &groups->list[i];
        size_t at = 0;
        while (at < json_array_size(list) &&
               in_number(json_array_get(list, at), "power") >= group->power)
            at++;
        bool is_ours = ours && memcmp(ours, group->digest, STATEMENT_PROGRAM_SIZE) == 0;
        (void)json_array_insert_new(list, at,
                                    json_pack("{s:o, s:I, s:I, s:b, s:o}", "sha256",
                                              json_hex(group->digest, STATEMENT_PROGRAM_SIZE),
                                              "power", (json_int_t)group->power, "count",
                                              (json_int_t)group->count, "ours", is_ours,
                                              "validators", group->validators));
    }
    groups->count = 0;
    return list;
}
