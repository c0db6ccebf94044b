#include "sim/config/scenario_write.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "coord/digest.h"
#include "sim/config/scenario_fault.h"

static void write_faults(FILE *out, const struct sim_config *config)
{
    for (uint32_t i = 0; i < config->fault_count; i++)
        scenario_fault_write(out, &config->faults[i]);
}

void scenario_write(FILE *out, const struct sim_config *config)
{
    const struct config_key *key;
    for (uint32_t i = 0; (key = config_key(i)) != NULL; i++)
        if (config->given[i] && !key->command_line && strcmp(key->name, "seed") != 0 &&
            strcmp(key->name, "late") != 0)
            fprintf(out, "%s %s\n", key->name, config->given[i]);
    write_faults(out, config);
}

/* What only follows from the network, and was not there in earlier versions, must not change the name. */
static bool is_part_of_name(const struct sim_config *config, uint32_t key)
{
    return config->given[key] || strcmp(config_key(key)->name, "slashing") != 0;
}

void scenario_world_name(const struct sim_config *config, char name[WORLD_NAME_MAX])
{
    uint8_t hash[HASH_SIZE];
    char *text = NULL, value[CONFIG_TEXT_MAX];
    const struct config_key *key;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    struct digest *digest = digest_create();
    assert(out && digest);
    for (uint32_t i = 0; (key = config_key(i)) != NULL; i++)
        if (!key->command_line && strcmp(key->name, "seed") != 0 &&
            strcmp(key->name, "want") != 0 && is_part_of_name(config, i) &&
            config_text(config, key, value))
            fprintf(out, "%s %s\n", key->name, value);
    for (uint32_t i = 0; i < config->reboot.list_count; i++)
        fprintf(out, "%" PRId64 "\n", config->reboot.list_ms[i]);
    for (uint32_t v = 0; config->lists && v < config->operator_count; v++)
        fprintf(out, "%" PRIu32 "\n", config->operators[v].lists);
    if (config->lists)
        fprintf(out, "%" PRIu32 "\n", config->absent.without_yes);
    write_faults(out, config);
    fclose(out);
    digest_sha256(digest, &(struct digest_piece){text, size}, 1, hash);
    for (size_t i = 0; i + 2 < WORLD_NAME_MAX; i += 2)
        snprintf(name + i, WORLD_NAME_MAX - i, "%02x", hash[i / 2]);
    digest_destroy(&digest);
    free(text);
}
