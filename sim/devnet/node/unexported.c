/* Answers queries for the records that no export has (unexported.h). */
#include "sim/devnet/node/unexported.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "proto/message/wire.h"
#include "sim/devnet/file.h"

#define FIRST_FIELD 0x0a /* with a length */

/* Writes one of the Cosmos SDK's kv.Pairs, with a key and no value. */
static void write_pair(FILE *out, const char *key)
{
    uint8_t inner[WIRE_VARINT_MAX], outer[WIRE_VARINT_MAX];
    size_t inner_size = wire_varint(inner, strlen(key));
    (void)fputc(FIRST_FIELD, out);
    (void)fwrite(outer, 1, wire_varint(outer, 1 + inner_size + strlen(key)), out);
    (void)fputc(FIRST_FIELD, out);
    (void)fwrite(inner, 1, inner_size, out);
    (void)fputs(key, out);
}

bool node_unexported_answer(const struct devnet_dir *dir, const char *path, const uint8_t *prefix,
                            size_t size, struct app_result *answer)
{
    char module[32], file[DEVNET_PATH_MAX], *bytes = NULL;
    struct fault unused;
    int end = 0;
    if (dir->genesis.kind != CHAIN_KIRA || size == 0 ||
        sscanf(path, "/store/%31[^/]/subspace%n", module, &end) != 1 || end == 0 || path[end])
        return false;
    json_t *all = devnet_read_json(devnet_chain_file(dir, "unexported.json", file), &unused);
    const json_t *keys = json_object_get(all, module);
    FILE *out = open_memstream(&bytes, &answer->data_size);
    assert(out); /* out of memory */
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *key = json_string_value(json_array_get(keys, i));
        if (key && strlen(key) >= size && memcmp(key, prefix, size) == 0)
            write_pair(out, key);
    }
    (void)fclose(out);
    answer->data = (uint8_t *)bytes;
    json_decref(all);
    return true;
}
