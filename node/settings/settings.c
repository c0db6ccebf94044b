#include "node/settings/settings.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/settings/internal.h"
#include "proto/base/option.h"
#include "proto/gossip/record.h"

#define PLACE_MAX 160

static const char *const orders[] = {"long-first", "plain", NULL};

static const char *const roles[] = {"auto", "yes", "no", NULL};
static const char *const levels[] = {"debug", "info", "unusual", "broken", NULL};
#define RUNTIME_NAME(name) #name,
static const char *const runtimes[] = {SETTINGS_RUNTIMES(RUNTIME_NAME) NULL};
static const char *const on_stops[] = {"leave", "stop", NULL};
static const char *const node_users[] = {"auto", "owner", "root", NULL};
static const char *const aways[] = {"wait", "go", NULL};
static const char *const upgrade_modes[] = {"ask", "auto", "off", NULL};

static const struct setting_row rows[SETTING_COUNT] = {
#define SETTING(name, ...) [SETTING_##name] = {__VA_ARGS__},
#include "node/settings/table.h"
};

const struct setting_row *setting_row(enum setting setting)
{
    assert(setting < SETTING_COUNT);
    return &rows[setting];
}

bool setting_key_is(const struct setting_row *row, const char *key)
{
    size_t i = 0;
    for (; row->key[i] && key[i]; i++)
        if (row->key[i] != (key[i] == '-' ? '_' : tolower((unsigned char)key[i])))
            return false;
    return row->key[i] == key[i];
}

/* How faults name a setting: "/etc/stagger.conf:7: chain.kind", "--chain". */
static void place_write(const struct setting_row *row, enum setting_source source,
                        const char *where, char place[PLACE_MAX])
{
    if (source == SETTING_FROM_FLAG)
        snprintf(place, PLACE_MAX, "%s", where);
    else
        snprintf(place, PLACE_MAX, "%.100s: %s.%s", where, row->section, row->key);
}

bool setting_take(struct settings *settings, enum setting setting, const char *text,
                  enum setting_source source, const char *where, struct fault *fault)
{
    const struct setting_row *row = setting_row(setting);
    struct setting_value value = {0};
    char place[PLACE_MAX];
    place_write(row, source, where, place);
    if (!setting_parse(row, text, source, &value, fault)) {
        setting_value_clear(&value);
        return fault_within(fault, place);
    }
    value.where = strdup(where);
    assert(value.where);
    value.source = source;
    struct setting_value *old = &settings->values[setting];
    bool covers = setting == SETTING_CHAIN_NODE && source > old->source && old->source > 0;
    setting_value_clear(covers ? &settings->own_node : old);
    if (covers)
        settings->own_node = *old;
    *old = value;
    return true;
}

struct settings *settings_create(void)
{
    struct fault fault;
    struct settings *settings = calloc(1, sizeof *settings);
    assert(settings);
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const char *text = rows[i].fallback;
        bool good =
            !text || setting_take(settings, i, text, SETTING_FROM_DEFAULT, "default", &fault);
        assert(good);
    }
    return settings;
}

void settings_destroy(struct settings **settings)
{
    if (!*settings)
        return;
    for (uint32_t i = 0; i < SETTING_COUNT; i++)
        setting_value_clear(&(*settings)->values[i]);
    setting_value_clear(&(*settings)->own_node);
    free((*settings)->file);
    free(*settings);
    *settings = NULL;
}

bool settings_read_flag(struct settings *settings, enum setting setting, const char *value,
                        struct fault *fault)
{
    char where[40];
    assert(setting_row(setting)->flag);
    snprintf(where, sizeof where, "--%s", setting_row(setting)->flag);
    return setting_take(settings, setting, value, SETTING_FROM_FLAG, where, fault);
}

void settings_unset(struct settings *settings, enum setting setting)
{
    assert(!setting_row(setting)->fallback);
    setting_value_clear(&settings->values[setting]);
}

bool settings_copy(struct settings *settings, const struct settings *from, enum setting setting,
                   struct fault *fault)
{
    return settings_is_default(from, setting) ||
           setting_value_copy(&from->values[setting], &settings->values[setting], fault);
}

struct settings *settings_merge(const struct settings *base, const struct settings *fresh,
                                bool (*takes)(enum setting setting), struct fault *fault)
{
    struct settings *merged = settings_create();
    bool good =
        !base->own_node.given || setting_value_copy(&base->own_node, &merged->own_node, fault);
    merged->file = base->file ? strdup(base->file) : NULL;
    merged->unnamed = base->unnamed;
    for (enum setting i = 0; good && i < SETTING_COUNT; i++) {
        const struct setting_value *value = &(takes(i) ? fresh : base)->values[i];
        if (value->text)
            good = setting_value_copy(value, &merged->values[i], fault);
    }
    if (!good)
        settings_destroy(&merged);
    return merged;
}

struct settings *settings_part(const struct settings *from, const enum setting list[],
                               struct fault *fault)
{
    struct settings *part = settings_create();
    for (size_t i = 0; part && list[i] != SETTING_COUNT; i++)
        if (!settings_copy(part, from, list[i], fault))
            settings_destroy(&part);
    return part;
}

bool settings_copy_own_node(struct settings *settings, const struct settings *from,
                            struct fault *fault)
{
    return from->own_node.given &&
           setting_value_copy(&from->own_node, &settings->values[SETTING_CHAIN_NODE], fault);
}

/* --- the values --- */

static const struct setting_value *value_of(const struct settings *settings, enum setting setting)
{
    assert(setting < SETTING_COUNT);
    return &settings->values[setting];
}

bool settings_given(const struct settings *settings, enum setting setting)
{
    return value_of(settings, setting)->given;
}

bool settings_is_default(const struct settings *settings, enum setting setting)
{
    const struct setting_value *value = value_of(settings, setting);
    return !value->given || value->source == SETTING_FROM_DEFAULT;
}

enum setting_source settings_source(const struct settings *settings, enum setting setting)
{
    assert(settings_given(settings, setting));
    return value_of(settings, setting)->source;
}

/* The others mean what was read of them: "a,b" is "a, b", and 300s is 5m. */
static bool is_text(enum setting_kind kind)
{
    return kind == SETTING_IS_TEXT || kind == SETTING_IS_URL || kind == SETTING_IS_PATH ||
           kind == SETTING_IS_COMMAND || kind == SETTING_IS_ADDRESS ||
           kind == SETTING_IS_ENDPOINT || kind == SETTING_IS_SECRET;
}

bool settings_same(const struct settings *one, const struct settings *other, enum setting setting)
{
    const struct setting_value *a = value_of(one, setting), *b = value_of(other, setting);
    if (!a->given || !b->given || is_text(setting_row(setting)->kind))
        return a->given == b->given && (!a->given || strcmp(a->text, b->text) == 0);
    if (a->item_count != b->item_count || a->number[0] != b->number[0] ||
        a->number[1] != b->number[1])
        return false;
    for (uint32_t i = 0; i < a->item_count; i++)
        if (strcmp(a->items[i], b->items[i]) != 0)
            return false;
    return true;
}

bool settings_refuse(const struct settings *settings, enum setting setting, struct fault *fault,
                     const char *format, ...)
{
    const struct setting_row *row = setting_row(setting);
    const struct setting_value *value = value_of(settings, setting);
    char text[FAULT_MAX], place[PLACE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (value->given)
        place_write(row, value->source, value->where, place);
    else
        snprintf(place, sizeof place, "%s.%s", row->section, row->key);
    (void)fault_set(fault, "%s", text);
    return fault_within(fault, place);
}

const char *settings_text(const struct settings *settings, enum setting setting)
{
    assert(is_text(setting_row(setting)->kind));
    return value_of(settings, setting)->text;
}

bool settings_secret_is_path(const char *text)
{
    return *text == '/' || strncmp(text, "./", 2) == 0 || strncmp(text, "../", 3) == 0;
}

/* The first number of a value that is given and of this kind. */
static uint64_t number_of(const struct settings *settings, enum setting setting,
                          enum setting_kind kind)
{
    assert(setting_row(setting)->kind == kind);
    assert(settings_given(settings, setting));
    return value_of(settings, setting)->number[0];
}

uint64_t settings_whole(const struct settings *settings, enum setting setting)
{
    return number_of(settings, setting, SETTING_IS_WHOLE);
}

int64_t settings_ms(const struct settings *settings, enum setting setting)
{
    return (int64_t)number_of(settings, setting, SETTING_IS_DURATION);
}

bool settings_bool(const struct settings *settings, enum setting setting)
{
    return number_of(settings, setting, SETTING_IS_BOOL) != 0;
}

uint32_t settings_choice(const struct settings *settings, enum setting setting)
{
    return (uint32_t)number_of(settings, setting, SETTING_IS_CHOICE);
}

uint64_t settings_pair(const struct settings *settings, enum setting setting, uint32_t which)
{
    enum setting_kind kind = setting_row(setting)->kind;
    assert((kind == SETTING_IS_PAIR || kind == SETTING_IS_FRACTION) && which < 2);
    assert(settings_given(settings, setting));
    return value_of(settings, setting)->number[which];
}

uint64_t settings_coin(const struct settings *settings, enum setting setting, const char **denom)
{
    *denom = value_of(settings, setting)->items[0];
    return number_of(settings, setting, SETTING_IS_COIN);
}

bool setting_is_list(const struct setting_row *row)
{
    return row->kind == SETTING_IS_URLS || row->kind == SETTING_IS_ENDPOINTS ||
           row->kind == SETTING_IS_SEEDS;
}

uint32_t settings_list(const struct settings *settings, enum setting setting,
                       const char *items[SETTINGS_LIST_MAX])
{
    const struct setting_value *value = value_of(settings, setting);
    assert(setting_is_list(setting_row(setting)));
    for (uint32_t i = 0; i < value->item_count; i++)
        items[i] = value->items[i];
    return value->item_count;
}

static uint32_t url_add(const char **urls, uint32_t count, const char *url)
{
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(urls[i], url) == 0)
            return count;
    urls[count] = url;
    return count + 1;
}

uint32_t settings_urls(const struct settings *settings, const char *urls[SETTINGS_LIST_MAX + 1])
{
    const struct setting_value *others = value_of(settings, SETTING_CHAIN_OTHERS);
    uint32_t count = url_add(urls, 0, settings_text(settings, SETTING_CHAIN_NODE));
    for (uint32_t i = 0; i < others->item_count; i++)
        count = url_add(urls, count, others->items[i]);
    return count;
}

bool settings_has_no_witness(const struct settings *settings)
{
    const struct setting_value *others = value_of(settings, SETTING_CHAIN_OTHERS);
    return others->given && others->item_count == 0;
}

const struct chain_driver *settings_chain(const struct settings *settings)
{
    return chain_drivers[settings_choice(settings, SETTING_CHAIN_KIND)];
}

bool settings_watches_only(const struct settings *settings)
{
    return settings_chain(settings)->watches_only;
}

enum settings_role settings_role(const struct settings *settings)
{
    return (enum settings_role)settings_choice(settings, SETTING_CHAIN_VALIDATOR);
}

bool settings_name_account(const struct settings *settings)
{
    return settings_given(settings, SETTING_ACCOUNT_KEY) ||
           settings_given(settings, SETTING_ACCOUNT_KEY_FILE) ||
           settings_given(settings, SETTING_ACCOUNT_SIGNER);
}

bool settings_need_account(const struct settings *settings)
{
    enum settings_role role = settings_role(settings);
    if (settings_watches_only(settings) || role == ROLE_FOLLOWER)
        return false;
    const char *driver = runtimes[settings_choice(settings, SETTING_RUNTIME_DRIVER)];
    return role == ROLE_VALIDATOR || settings_name_account(settings) || strcmp(driver, "none") == 0;
}

/* --- the charter --- */

static void charter_numbers(const struct settings *settings, struct charter *charter)
{
    const struct {
        enum setting setting;
        uint32_t *field;
    } fields[] = {
        {SETTING_CHARTER_EPOCH_BLOCKS, &charter->epoch_blocks},
        {SETTING_CHARTER_LIVE_BLOCKS, &charter->live_blocks},
        {SETTING_CHARTER_ROUND_BLOCKS, &charter->round_blocks},
        {SETTING_CHARTER_JOINS_MAX, &charter->joins_max},
        {SETTING_CHARTER_SETTLE_BLOCKS, &charter->settle_blocks},
    };
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        if (settings_given(settings, fields[i].setting))
            *fields[i].field = (uint32_t)settings_whole(settings, fields[i].setting);
}

static void charter_others(const struct settings *settings, struct charter *charter)
{
    if (settings_given(settings, SETTING_CHARTER_REFERENCE_BLOCKS))
        charter->reference_blocks = settings_whole(settings, SETTING_CHARTER_REFERENCE_BLOCKS);
    if (settings_given(settings, SETTING_CHARTER_RESERVE))
        charter->reserve = (int64_t)settings_whole(settings, SETTING_CHARTER_RESERVE);
    if (settings_given(settings, SETTING_CHARTER_PHI)) {
        charter->phi_num = (uint32_t)settings_numerator(settings, SETTING_CHARTER_PHI);
        charter->phi_den = (uint32_t)settings_denominator(settings, SETTING_CHARTER_PHI);
    }
    if (settings_given(settings, SETTING_CHARTER_RAMP)) {
        charter->ramp = true;
        charter->ramp_a = (uint32_t)settings_pair(settings, SETTING_CHARTER_RAMP, 0);
        charter->ramp_b = (uint32_t)settings_pair(settings, SETTING_CHARTER_RAMP, 1);
    }
    charter->order =
        settings_choice(settings, SETTING_CHARTER_ORDER) == 0 ? ORDER_LONG_FIRST : ORDER_PLAIN;
}

bool settings_charter(const struct settings *settings, const char *chain_id,
                      uint64_t min_validators, struct charter *charter, struct fault *fault)
{
    if (settings_given(settings, SETTING_CHARTER_MIN_VALIDATORS))
        min_validators = settings_whole(settings, SETTING_CHARTER_MIN_VALIDATORS);
    *charter = charter_default(chain_id, min_validators,
                               settings_ms(settings, SETTING_CHARTER_BLOCK_TIME));
    charter_numbers(settings, charter);
    charter_others(settings, charter);
    const char *wrong = charter_check(charter, settings_chain(settings)->empty_blocks);
    if (wrong)
        return fault_set(fault, "charter: %s", wrong);
    charter_seal(charter);
    return true;
}
