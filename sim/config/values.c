#include "sim/config/values.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/input.h"
#include "proto/base/text.h"
#include "sim/base/common.h"
#include "sim/base/zone.h"

#define LIST_FILE_MAX 1048576 /* bytes */
#define LIST_ENTRY_MAX 32     /* characters */
#define WINDOW_MAX 100000000  /* blocks */
#define SEPARATORS ",; \t\n"

/* Copies the text up to the first of `ends`; false when it does not fit. Returns the rest in *rest.
 * */
static bool part_read(const char *text, const char *ends, char *part, size_t room,
                      const char **rest)
{
    size_t length = strcspn(text, ends);
    if (length >= room)
        return false;
    memcpy(part, text, length);
    part[length] = '\0';
    *rest = text + length;
    return true;
}

bool config_set_ramp(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    uint64_t steps[2] = {0, 0};
    bool off = strcmp(value, "off") == 0;
    (void)error;
    if (!off && (!input_pair(value, ",", steps) || steps[0] < 1 || steps[0] > VIEW_VALIDATORS_MAX ||
                 steps[1] > VIEW_VALIDATORS_MAX))
        return false;
    config->ramp = !off;
    config->ramp_a = (uint32_t)steps[0];
    config->ramp_b = (uint32_t)steps[1];
    return true;
}

static bool reboot_read(const char *text, int64_t *ms)
{
    return input_duration(text, ms) && *ms >= REBOOT_MIN_MS && *ms <= REBOOT_MAX_MS;
}

static bool lognormal_read(const char *text, struct duration *out)
{
    char part[LIST_ENTRY_MAX];
    const char *rest;
    if (!part_read(text, ",", part, sizeof part, &rest) || *rest != ',')
        return false;
    out->kind = DURATION_LOGNORMAL;
    return reboot_read(part, &out->median_ms) && input_number(rest + 1, &out->sigma) &&
           out->sigma <= 2;
}

/* Reads durations between commas and blanks into an array that the caller frees. */
static bool list_read(const char *text, struct duration *out, char error[CONFIG_ERROR_MAX])
{
    char part[LIST_ENTRY_MAX], quoted[INPUT_QUOTE_MAX];
    for (text += strspn(text, SEPARATORS); *text; text += strspn(text, SEPARATORS)) {
        const char *entry = text;
        int64_t ms;
        if (!part_read(entry, SEPARATORS, part, sizeof part, &text) || !reboot_read(part, &ms))
            return input_fail(error,
                              "entry %" PRIu32 " of the list, at '%s', is not a duration from 1s "
                              "to 7d; for example list:300s,200s",
                              out->list_count + 1, input_quote(entry, quoted));
        if (out->list_count == VIEW_VALIDATORS_MAX)
            return input_fail(error, "the list has more than %d entries; one a validator is enough",
                              VIEW_VALIDATORS_MAX);
        out->list_ms[out->list_count++] = ms;
    }
    if (out->list_count == 0)
        return input_fail(error, "the list is empty; give durations, for example list:300s,200s");
    out->kind = DURATION_LIST;
    out->median_ms = out->list_ms[0];
    return true;
}

static bool list_file_read(const char *path, struct duration *out, char error[CONFIG_ERROR_MAX])
{
    char reason[INPUT_ERROR_MAX], quoted[INPUT_QUOTE_MAX];
    char *text;
    size_t size;
    if (!input_text(path, LIST_FILE_MAX, true, &text, &size, reason))
        return input_fail(error,
                          "the list cannot be read from file '%s': %.200s; expected a text file "
                          "with durations such as 300s",
                          input_quote(path, quoted), reason);
    bool good =
        strlen(text) == size
            ? list_read(text, out, error)
            : input_fail(error,
                         "file '%s' is not a text file; write durations into it, for example 300s",
                         input_quote(path, quoted));
    free(text);
    return good;
}

static bool list_begin(const char *text, struct duration *out, char error[CONFIG_ERROR_MAX])
{
    out->list_ms = array_new(VIEW_VALIDATORS_MAX, sizeof *out->list_ms);
    return *text == '@' ? list_file_read(text + 1, out, error) : list_read(text, out, error);
}

bool config_duration_read(const char *value, struct duration *duration)
{
    struct duration read = {.kind = DURATION_CONSTANT};
    bool good = strncmp(value, "lognormal:", 10) == 0 ? lognormal_read(value + 10, &read)
                                                      : reboot_read(value, &read.median_ms);
    if (good)
        *duration = read;
    return good;
}

bool config_set_reboot(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    struct duration reboot = {.kind = DURATION_CONSTANT};
    bool good = strncmp(value, "list:", 5) == 0 ? list_begin(value + 5, &reboot, error)
                                                : config_duration_read(value, &reboot);
    free(good ? config->reboot.list_ms : reboot.list_ms);
    if (good)
        config->reboot = reboot;
    return good;
}

bool config_set_node(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    (void)error;
    if (!strchr(value, ':') || strlen(value) >= sizeof config->node ||
        strpbrk(value, " \t\n\"'\x1b"))
        return false;
    strcpy(config->node, value);
    return true;
}

/* What stands for no duration; in the order of the kinds. */
static const char *const people_words[] = {"night", "day", "never"};

bool config_set_people(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    struct duration people = {.kind = DURATION_WITHIN};
    (void)error;
    bool good = strncmp(value, "within:", 7) == 0 ? reboot_read(value + 7, &people.median_ms)
                                                  : config_duration_read(value, &people);
    for (size_t i = 0; !good && i < sizeof people_words / sizeof *people_words; i++)
        if (strcasecmp(value, people_words[i]) == 0) {
            people = (struct duration){.kind = DURATION_NIGHT + (int)i};
            good = true;
        }
    if (good)
        config->people = people;
    return good;
}

/* "6", "06:30" */
static bool hour_read(const char *text, int32_t *minutes)
{
    uint64_t part[2] = {0, 0};
    bool good = strchr(text, ':') ? input_pair(text, ":", part) : input_whole(text, &part[0]);
    *minutes = (int32_t)(part[0] % 24 * 60 + part[1] % 60);
    return good && part[0] <= 24 && part[1] < 60;
}

/* "22-6", or the word that stands for no such hours. */
static bool read_daily_hours(const char *value, const char *none, int32_t into[2])
{
    char from[LIST_ENTRY_MAX];
    int32_t hours[2] = {0, 0};
    const char *rest;
    if (strcasecmp(value, none) != 0 &&
        (!part_read(value, "-", from, sizeof from, &rest) || *rest != '-' ||
         !hour_read(from, &hours[0]) || !hour_read(rest + 1, &hours[1]) || hours[0] == hours[1]))
        return false;
    memcpy(into, hours, sizeof hours);
    return true;
}

bool config_set_hours(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    (void)error;
    return read_daily_hours(value, "any", config->hours);
}

bool config_set_sleep(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    (void)error;
    return read_daily_hours(value, "never", config->sleep);
}

bool config_set_utc_hour(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    int32_t minute = UTC_HOUR_ANY;
    (void)error;
    if (strcasecmp(value, "best") == 0)
        minute = UTC_HOUR_BEST;
    else if (strcasecmp(value, "any") != 0 && !hour_read(value, &minute))
        return false;
    config->utc_minute = minute;
    return true;
}

bool config_read_zone_item(const char **text, struct zone_item *item)
{
    char part[2 * GENESIS_MONIKER_MAX];
    *item = (struct zone_item){.share = -1};
    if (!part_read(*text, ",", part, sizeof part, text))
        return false;
    *text += **text == ',';
    char *at = strrchr(part, '@'), *zone = at ? at + 1 : part, *share = strchr(zone, '=');
    if (share)
        *share++ = '\0';
    if (at) {
        *at = '\0';
        snprintf(item->name, sizeof item->name, "%s", text_trim(part));
    }
    if (at ? share || !item->name[0] : share && !input_fraction(text_trim(share), &item->share))
        return false;
    return zone_parse(text_trim(zone), &item->minutes);
}

/* Zones without a share divide what the others leave. */
bool config_set_zones(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    struct config_zones zones = {.count = 0};
    struct zone_item item;
    uint32_t without = 0;
    double sum = 0;
    /* a number alone, as in a table, is more likely a mistake here */
    if (!value[strspn(value, "+-0123456789 ,./")])
        return false;
    while (*value) {
        if (zones.count == ZONES_MAX || !config_read_zone_item(&value, &item))
            return false;
        if (item.name[0])
            continue;
        zones.minutes[zones.count] = item.minutes;
        zones.shares[zones.count++] = item.share;
        without += item.share < 0;
        sum += item.share < 0 ? 0 : item.share;
    }
    if (sum > 1.001)
        return input_fail(error, "the shares add up to %.0f %%; give at most 100 %%", 100 * sum);
    for (uint32_t i = 0; i < zones.count; i++)
        if (zones.shares[i] < 0)
            zones.shares[i] = sum < 1 ? (1 - sum) / without : 0;
    config->zones = zones;
    return true;
}

bool config_set_slashing(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    char blocks[LIST_ENTRY_MAX], part[LIST_ENTRY_MAX];
    const char *rest;
    uint64_t window;
    double share;
    (void)error;
    if (!part_read(value, ",:", blocks, sizeof blocks, &rest) || !*rest ||
        !part_read(rest + 1, "", part, sizeof part, &rest))
        return false;
    /* chains write 0.050000000000000000 */
    for (size_t end = strlen(part); end > 3 && part[1] == '.' && part[end - 1] == '0';)
        part[--end] = '\0';
    if (!input_whole(blocks, &window) || window < 1 || window > WINDOW_MAX ||
        !input_fraction(text_trim(part), &share))
        return false;
    config->slashing.window = window;
    config->slashing.must = (uint64_t)((double)window * share + 0.5);
    return true;
}

/* A name can contain colons. Whether a validator has it is known only with the network. */
bool config_set_late(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    const char *colon = strrchr(value, ':');
    int64_t ms;
    (void)error;
    if (!colon || colon == value || (size_t)(colon - value) >= sizeof config->late.who ||
        !reboot_read(colon + 1 + strspn(colon + 1, " "), &ms))
        return false;
    snprintf(config->late.who, sizeof config->late.who, "%.*s", (int)(colon - value), value);
    config->late.ms = ms;
    return true;
}

bool config_set_vary(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    struct config_vary vary, *to = &config->vary[config->vary[0].key[0] != '\0'];
    const char *rest;
    if (config->vary[1].key[0])
        return input_fail(error, "it can be given twice only; leave one out");
    if (!part_read(value, "=", vary.key, sizeof vary.key, &rest) || *rest != '=' || !rest[1] ||
        strlen(rest) > sizeof vary.values)
        return false;
    const struct config_key *key = config_key_find(vary.key);
    if (!key || key->command_line || !key->argument)
        return input_fail(
            error, "'%.30s' is not a key of scenario files; expected one such as no-agent=0,20%%",
            vary.key);
    snprintf(vary.key, sizeof vary.key, "%s", key->name);
    strcpy(vary.values, rest + 1);
    *to = vary;
    return true;
}

const char *const hostile_words[] = {"pause",  "charter", "class",    "no-show",
                                     "greedy", "gossip",  "proposer", NULL};

static uint32_t hostile_bit(const char *name)
{
    for (size_t i = 0; hostile_words[i]; i++)
        if (strcmp(name, hostile_words[i]) == 0)
            return 1u << i;
    return strcmp(name, "all") == 0 ? HOSTILE_ALL : 0;
}

bool config_set_hostile_kinds(struct sim_config *config, const char *value,
                              char error[CONFIG_ERROR_MAX])
{
    char part[LIST_ENTRY_MAX];
    uint32_t bits = 0;
    (void)error;
    for (value += strspn(value, SEPARATORS); *value; value += strspn(value, SEPARATORS)) {
        if (!part_read(value, SEPARATORS, part, sizeof part, &value) || !hostile_bit(part))
            return false;
        bits |= hostile_bit(part);
    }
    if (bits != 0)
        config->hostile_kinds = bits;
    return bits != 0;
}

bool config_set_seeds(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    uint64_t seeds[2];
    if (!input_pair(value, "..", seeds))
        return false;
    if (seeds[0] > seeds[1])
        return input_fail(error,
                          "the first seed %" PRIu64 " is above the last %" PRIu64
                          "; write the smaller first, for example 1..50",
                          seeds[0], seeds[1]);
    if (seeds[1] - seeds[0] >= SEEDS_MAX)
        return input_fail(error,
                          "%" PRIu64 "..%" PRIu64 " is more than %d seeds; run them in parts, "
                          "for example 1..50",
                          seeds[0], seeds[1], SEEDS_MAX);
    config->seed_first = seeds[0];
    config->seed_last = seeds[1];
    config->many_seeds = true;
    return true;
}

bool config_set_shard(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    uint64_t part[2];
    (void)error;
    if (!input_pair(value, "/", part) || part[0] < 1 || part[0] > part[1] || part[1] > SEEDS_MAX)
        return false;
    config->shard = (uint32_t)part[0];
    config->shards = (uint32_t)part[1];
    return true;
}

bool config_set_merge(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX])
{
    if (*value == '\0')
        return false;
    const char **grown =
        realloc(config->merge, (config->merge_count + (size_t)1) * sizeof *config->merge);
    if (!grown)
        return input_fail(error, "out of memory");
    config->merge = grown;
    config->merge[config->merge_count++] = value;
    return true;
}

/* --- and back --- */

static bool same(double a, double b)
{
    return a <= b && a >= b;
}

void config_fraction_text(double value, char text[CONFIG_TEXT_MAX])
{
    double back;
    for (int digits = 0; digits < 15; digits++) {
        snprintf(text, CONFIG_TEXT_MAX, "%.*f", digits, value);
        if (input_number(text, &back) && same(back, value))
            return;
    }
    for (uint32_t part = 3; part <= 10000; part++) {
        snprintf(text, CONFIG_TEXT_MAX, "%.0f/%" PRIu32, value * part, part);
        if (input_fraction(text, &back) && same(back, value))
            return;
    }
    snprintf(text, CONFIG_TEXT_MAX, "%.14f", value);
}

void config_duration_text(const struct duration *duration, char text[CONFIG_TEXT_MAX])
{
    static const char *const before[] = {"", "lognormal:", "list:", "within:"};
    char one[INPUT_DURATION_MAX], sigma[CONFIG_TEXT_MAX];
    if (duration->kind >= DURATION_NIGHT) {
        snprintf(text, CONFIG_TEXT_MAX, "%s", people_words[duration->kind - DURATION_NIGHT]);
        return;
    }
    input_duration_text(duration->median_ms, one);
    size_t used = (size_t)snprintf(text, CONFIG_TEXT_MAX, "%s%s", before[duration->kind], one);
    if (duration->kind == DURATION_LOGNORMAL) {
        config_fraction_text(duration->sigma, sigma);
        snprintf(text + used, CONFIG_TEXT_MAX - used, ",%.20s", sigma);
    }
    for (uint32_t i = 1; i < duration->list_count && used < CONFIG_TEXT_MAX; i++) {
        input_duration_text(duration->list_ms[i], one);
        used += (size_t)snprintf(text + used, CONFIG_TEXT_MAX - used, ",%s", one);
    }
}

static void hostile_kinds_text(uint32_t bits, char text[CONFIG_TEXT_MAX])
{
    size_t used = 0;
    for (size_t i = 0; hostile_words[i]; i++)
        if (bits >> i & 1)
            used += (size_t)snprintf(text + used, CONFIG_TEXT_MAX - used, "%s%s", used ? "," : "",
                                     hostile_words[i]);
}

static void write_daily_hours(const int32_t hours[2], const char *none, char text[CONFIG_TEXT_MAX])
{
    if (hours[0] == hours[1])
        snprintf(text, CONFIG_TEXT_MAX, "%s", none);
    else
        snprintf(text, CONFIG_TEXT_MAX, "%d:%02d-%d:%02d", hours[0] / 60, hours[0] % 60,
                 hours[1] / 60, hours[1] % 60);
}

/* With the fewest decimals that give the same number of blocks. */
void config_slashing_text(uint64_t window, uint64_t must, char text[CONFIG_TEXT_MAX])
{
    char percent[WORDS_MAX];
    double back = 0;
    snprintf(text, CONFIG_TEXT_MAX, "unknown");
    for (unsigned decimals = 0; window && decimals <= 6; decimals++) {
        words_fixed(percent, 100 * (double)must / (double)window, decimals);
        snprintf(text, CONFIG_TEXT_MAX, "%" PRIu64 ",%s%%", window, percent);
        if (input_number(percent, &back) && (uint64_t)((double)window * back / 100 + 0.5) == must)
            return;
    }
}

void config_value_text(const struct sim_config *config, const char *key, char text[CONFIG_TEXT_MAX])
{
    const char *zones = config_given(config, "zones");
    int32_t minute = config->utc_minute;
    if (strcmp(key, "people") == 0 || strcmp(key, "reboot") == 0)
        config_duration_text(*key == 'p' ? &config->people : &config->reboot, text);
    else if (strcmp(key, "hours") == 0)
        write_daily_hours(config->hours, "any", text);
    else if (strcmp(key, "sleep") == 0)
        write_daily_hours(config->sleep, "never", text);
    else if (strcmp(key, "zones") == 0)
        snprintf(text, CONFIG_TEXT_MAX, "%s", zones ? zones : "evenly around the world");
    else if (strcmp(key, "utc-hour") == 0 && minute < 0)
        snprintf(text, CONFIG_TEXT_MAX, "any");
    else if (strcmp(key, "utc-hour") == 0)
        snprintf(text, CONFIG_TEXT_MAX, "%d:%02d", minute / 60, minute % 60);
    else if (strcmp(key, "slashing") == 0)
        config_slashing_text(config->slashing.window, config->slashing.must, text);
    else if (strcmp(key, "late") == 0 && !config->late.ms)
        snprintf(text, CONFIG_TEXT_MAX, "nobody");
    else if (strcmp(key, "late") == 0)
        input_duration_text(config->late.ms, text + sprintf(text, "%s:", config->late.who));
    else if (strcmp(key, "ramp") == 0 && !config->ramp)
        snprintf(text, CONFIG_TEXT_MAX, "off");
    else if (strcmp(key, "ramp") == 0)
        snprintf(text, CONFIG_TEXT_MAX, "%" PRIu32 ",%" PRIu32, config->ramp_a, config->ramp_b);
    else
        hostile_kinds_text(config->hostile_kinds, text);
}
