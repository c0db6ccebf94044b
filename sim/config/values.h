/* Values of world keys that are more than one number: each reads its text into the config.
 *
 * Returns false and leaves the config as it was when the text does not fit. `error` then holds a
 * sentence of its own where there is more to say than what the key's range says, else it is left
 * alone; the sentence does not name the key.
 */
#ifndef STAGGER_SIM_CONFIG_VALUES_H
#define STAGGER_SIM_CONFIG_VALUES_H

#include "sim/config/config.h"

#define REBOOT_MIN_MS 1000
#define REBOOT_MAX_MS 604800000 /* 7 days */
#define SEEDS_MAX 10000000

/* A duration of each host: one for all, or lognormal:MEDIAN,SIGMA. */
bool config_duration_read(const char *value, struct duration *duration);

bool config_set_ramp(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_reboot(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_node(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_people(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_hours(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_sleep(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_zones(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_utc_hour(struct sim_config *config, const char *value,
                         char error[CONFIG_ERROR_MAX]);
bool config_set_slashing(struct sim_config *config, const char *value,
                         char error[CONFIG_ERROR_MAX]);
bool config_set_late(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_vary(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_hostile_kinds(struct sim_config *config, const char *value,
                              char error[CONFIG_ERROR_MAX]);
bool config_set_seeds(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_shard(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
bool config_set_merge(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);

/* One item of --zones: ZONE, ZONE=SHARE or NAME@ZONE. */
struct zone_item {
    char name[GENESIS_MONIKER_MAX]; /* empty: it is not about one validator */
    int32_t minutes;
    double share; /* below 0: not given */
};

/* Reads the item at *text, and moves *text to the next one or to the end. */
bool config_read_zone_item(const char **text, struct zone_item *item);

/* The way back, for config_text(): one text for each value, whatever words it was given in. */
void config_fraction_text(double value, char text[CONFIG_TEXT_MAX]);
void config_duration_text(const struct duration *duration, char text[CONFIG_TEXT_MAX]);
void config_slashing_text(uint64_t window, uint64_t must, char text[CONFIG_TEXT_MAX]);
void config_value_text(const struct sim_config *config, const char *key,
                       char text[CONFIG_TEXT_MAX]);

#endif
