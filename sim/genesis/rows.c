/* Turns rows into a validator set. Every row that is left out, because it is inactive, has no power
 * or is a total, goes into the reading with its reason. */
#include "sim/genesis/rows.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <openssl/sha.h>

#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "proto/genesis/value.h"
#include "sim/base/common.h"
#include "sim/base/zone.h"

#define POWER_BOUND 1e40    /* no chain writes more */
#define SURE_ROWS 5         /* with fewer, a real validator might hold exactly half */
#define POWER_MOST 1e15     /* of one validator */
#define POWER_SUM_MOST 1e18 /* of all, which stays below GENESIS_POWER_MAX */
#define TOTAL "a total"

void rows_normalize_name(const char *name, char plain[ROWS_TITLE_MAX])
{
    size_t used = 0;
    for (; *name && used + 1 < ROWS_TITLE_MAX; name++)
        if (isalpha((unsigned char)*name))
            plain[used++] = (char)tolower((unsigned char)*name);
    plain[used] = '\0';
}

struct validator_row *rows_append(struct validator_rows *rows)
{
    rows->list = list_room(rows->list, rows->count, &rows->room, sizeof *rows->list);
    rows->list[rows->count] = (struct validator_row){.name = "",
                                                     .address = "",
                                                     .key = "",
                                                     .status = "",
                                                     .jailed = "",
                                                     .active = "",
                                                     .zone = "",
                                                     .power_text = ""};
    return &rows->list[rows->count++];
}

bool rows_refuse_count(char error[INPUT_ERROR_MAX])
{
    return input_fail(error, "it has more than %d rows; a validator each expected",
                      VIEW_VALIDATORS_MAX);
}

/* --- validators that are not in the set --- */

static bool is_one_of(const char *text, const char *const *words)
{
    for (; *words; words++)
        if (strcasecmp(text, *words) == 0)
            return true;
    return false;
}

/* Returns the row's status as a number of the Cosmos SDK's enumeration, or -1 if it is not one. */
static int read_numeric_status(const struct validator_row *row)
{
    return isdigit((unsigned char)row->status[0]) && !row->status[1] ? row->status[0] - '0' : -1;
}

/* Returns whether the status has the word, and not after a "not", "non", "never" or "un". */
static bool affirms_word(const char *plain, const char *word)
{
    static const char *const denials[] = {"not", "non", "never", "un"};
    const char *at = strstr(plain, word);
    for (size_t i = 0; at && i < sizeof denials / sizeof *denials; i++) {
        size_t length = strlen(denials[i]);
        if ((size_t)(at - plain) >= length && strncmp(at - length, denials[i], length) == 0)
            return false;
    }
    return at != NULL;
}

/* Returns why the row's validator is not in the set, or NULL. `bonded` is the highest numeric
 * status, which in the SDK's enumeration means that it is. */
static const char *explain_inactive(const struct validator_row *row, int bonded)
{
    static const char *const reasons[][2] = {
        {"jail", "jailed"},         {"tombstone", "tombstoned"}, {"paused", "paused"},
        {"inactive", "inactive"},   {"notactive", "inactive"},   {"unbond", "not bonded"},
        {"notbonded", "not bonded"}};
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(row->status, plain);
    if (is_one_of(row->jailed, (const char *const[]){"true", "yes", "y", "1", "x", "jailed", NULL}))
        return "jailed";
    if (is_one_of(row->active, (const char *const[]){"false", "no", "n", "0", "inactive", NULL}))
        return "inactive";
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
        if (affirms_word(plain, reasons[i][0]))
            return reasons[i][1];
    int status = read_numeric_status(row);
    return status >= 0 && status < bonded ? "not bonded" : NULL;
}

/* Leaves out the rows that are inactive or have no power. Fails for a power such as "#REF!" or
 * "-5", which is an error; "-" and "n/a" only mean that there is none. */
static bool leave_out_inactive(struct validator_rows *rows, char error[INPUT_ERROR_MAX])
{
    char name[INPUT_QUOTE_MAX], text[INPUT_QUOTE_MAX];
    int bonded = -1;
    for (uint32_t i = 0; i < rows->count; i++)
        if (read_numeric_status(&rows->list[i]) > bonded)
            bonded = read_numeric_status(&rows->list[i]);
    for (struct validator_row *row = rows->list; row < rows->list + rows->count; row++) {
        row->left_out = row->left_out ? row->left_out : explain_inactive(row, bonded);
        if (row->left_out)
            continue;
        bool wrong = *row->power_text == '#' || strpbrk(row->power_text, "0123456789");
        if (row->power < 0 && wrong && *row->power_text && row->name != row->power_text)
            return input_fail(error, "the power of %s is not a number, or is below 0: '%s'",
                              input_quote(*row->name ? row->name : "a validator", name),
                              input_quote(row->power_text, text));
        if (!(row->power < POWER_BOUND))
            return input_fail(error, "the power of %s is out of bounds; less than 10^40 expected",
                              input_quote(*row->name ? row->name : "a validator", name));
        if (row->power <= 0)
            row->left_out = "without a power";
    }
    return true;
}

/* --- totals --- */

/* Returns whether the name begins with a word such as "total", which a real validator's name can do
 * too. With `exactly`, the name must be just that word. */
static bool is_named_like_total(const char *name, bool exactly)
{
    static const char *const words[] = {"total", "totals", "grandtotal", "subtotal", "sum",
                                        "summe", "gesamt", "average",    "median"};
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(name, plain);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strncmp(plain, words[i], exactly ? sizeof plain : strlen(words[i])) == 0)
            return true;
    return !exactly && strncmp(plain, "all", 3) == 0;
}

/* The powers of the rows that count, and of all that have one but are no totals. */
struct power_sums {
    double active, all;
    uint32_t count, last;
};

static struct power_sums sum_powers(const struct validator_rows *rows)
{
    struct power_sums sums = {.count = 0};
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct validator_row *row = &rows->list[i];
        if (row->power > 0 && (!row->left_out || strcmp(row->left_out, TOTAL) != 0))
            sums.all += row->power;
        if (row->left_out)
            continue;
        sums.active += row->power;
        sums.count++;
        sums.last = i;
    }
    return sums;
}

/* Returns whether the power is that of all other rows together, to this share. */
static bool equals_all_others(double power, const struct power_sums *sums, double slack)
{
    return fabs(sums->active - 2 * power) < slack * power ||
           fabs(sums->all - 2 * power) < slack * power;
}

/* Leaves out the rows of a table that are called "Total", and the one whose power is that of all
 * others together, if its name or its place suggests a total too. */
static void leave_out_totals(struct validator_rows *rows)
{
    for (struct validator_row *row = rows->list; row < rows->list + rows->count; row++)
        if (!row->left_out && row->line && rows->count > 1 && is_named_like_total(row->name, true))
            row->left_out = TOTAL;
    struct power_sums sums = sum_powers(rows);
    for (uint32_t i = 0; i < rows->count; i++) {
        struct validator_row *row = &rows->list[i];
        bool has_names = *rows->list[0].name || *rows->list[sums.last].name;
        bool suspect =
            is_named_like_total(row->name, false) || (!*row->name && (has_names || i == sums.last));
        bool is_total = suspect ? sums.count > 2 && equals_all_others(row->power, &sums, 0.005)
                                : i == sums.last && sums.count > SURE_ROWS &&
                                      equals_all_others(row->power, &sums, 1e-9);
        if (!row->left_out && is_total) {
            row->left_out = TOTAL;
            return;
        }
    }
}

/* Fails if some powers are percentages and others are not. */
static bool check_one_unit(const struct validator_rows *rows, char error[INPUT_ERROR_MAX])
{
    char a[INPUT_QUOTE_MAX], b[INPUT_QUOTE_MAX];
    const struct validator_row *of_kind[2] = {NULL, NULL};
    for (const struct validator_row *row = rows->list; row < rows->list + rows->count; row++)
        if (!row->left_out && row->line)
            of_kind[numbers_is_percent(row->power_text)] = row;
    return !of_kind[0] || !of_kind[1] ||
           input_fail(error,
                      "'%s' in line %u is a percentage, and '%s' in line %u is not; write all "
                      "powers alike",
                      input_quote(of_kind[1]->power_text, a), of_kind[1]->line,
                      input_quote(of_kind[0]->power_text, b), of_kind[0]->line);
}

/* --- records --- */

/* Writes the row's consensus address, from an address cell or its public key. Without either, it
 * makes one up from a hash of those cells or of the row's number. */
static void derive_address(const struct validator_row *row, uint32_t number,
                           uint8_t address[ADDRESS_SIZE])
{
    struct bech32 decoded;
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char named[256];
    if (hex_decode(row->address, strlen(row->address), address, ADDRESS_SIZE) ||
        genesis_key_address(row->key, strlen(row->key), address))
        return;
    if (!bech32_decode(row->address, strlen(row->address), &decoded) &&
        decoded.size == ADDRESS_SIZE) {
        memcpy(address, decoded.bytes, ADDRESS_SIZE);
        return;
    }
    (void)snprintf(named, sizeof named, "%s%s", row->address, row->key);
    if (!*named)
        (void)snprintf(named, sizeof named, "row %u", number);
    SHA256((const uint8_t *)named, strlen(named), hash);
    memcpy(address, hash, ADDRESS_SIZE);
}

/* Returns the factor that makes integers of the powers: a million if any has a fraction, and less
 * if they would be too large. */
static double find_scale(const struct validator_rows *rows, double sum)
{
    double most = 0, scale = 1;
    for (const struct validator_row *row = rows->list; row < rows->list + rows->count; row++) {
        if (row->left_out)
            continue;
        most = row->power > most ? row->power : most;
        if (row->power < POWER_MOST && row->power > (double)(int64_t)row->power)
            scale = 1e6;
    }
    while (most * scale > POWER_MOST || sum * scale > POWER_SUM_MOST)
        scale /= 10;
    return scale;
}

/* Adds the row's time zone to the reading, as that of record v. */
static void read_zone(const struct validator_row *row, uint32_t v, uint32_t count,
                      struct network_reading *reading)
{
    int32_t minutes;
    if (!*row->zone)
        return;
    if (!zone_parse(row->zone, &minutes)) {
        if (reading->unknown_zones++ == 0)
            (void)input_quote(row->zone, reading->unknown_zone);
        return;
    }
    if (!reading->zones)
        reading->zones = array_new(count, sizeof *reading->zones);
    reading->zones[v] = (struct known_zone){true, minutes};
}

/* Adds a record for each row that counts, and the others to the reading. */
static void add_records(const struct validator_rows *rows, const struct power_sums *sums,
                        struct genesis *genesis, struct network_reading *reading)
{
    double scale = find_scale(rows, sums->active);
    genesis->records = array_new(sums->count, sizeof *genesis->records);
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct validator_row *row = &rows->list[i];
        if (row->left_out) {
            reading_leave_out(reading, row->line, row->name, row->left_out);
            continue;
        }
        uint32_t v = genesis->record_count++;
        struct genesis_record *record = &genesis->records[v];
        double power = row->power * scale;
        *record = (struct genesis_record){.status = STATUS_ACTIVE,
                                          .balance = GENESIS_BALANCE_DEFAULT,
                                          .power = power < 1 ? 1 : (int64_t)(power + 0.5)};
        derive_address(row, i, record->address);
        genesis_moniker(row->name, strlen(row->name), record->moniker, GENESIS_MONIKER_MAX);
        if (!*record->moniker)
            (void)snprintf(record->moniker, GENESIS_MONIKER_MAX, "validator %u", v);
        read_zone(row, v, sums->count, reading);
        if (row->line && sums->count > SURE_ROWS && equals_all_others(row->power, sums, 0.005))
            reading->possible_total = row->line;
    }
}

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(((const struct genesis_record *const *)a)[0]->address,
                  ((const struct genesis_record *const *)b)[0]->address, ADDRESS_SIZE);
}

static int compare_names_and_powers(const void *a, const void *b)
{
    const struct genesis_record *x = *(const struct genesis_record *const *)a;
    const struct genesis_record *y = *(const struct genesis_record *const *)b;
    int by_name = strcmp(x->moniker, y->moniker);
    return by_name ? by_name : (x->power > y->power) - (x->power < y->power);
}

/* Returns how many records are equal to an earlier one by this comparison of pointers to them. */
static uint32_t count_repeats(const struct genesis *genesis,
                              int (*compare)(const void *, const void *))
{
    uint32_t repeats = 0;
    const void **all = array_new(genesis->record_count, sizeof *all);
    for (uint32_t i = 0; i < genesis->record_count; i++)
        all[i] = &genesis->records[i];
    qsort(all, genesis->record_count, sizeof *all, compare);
    for (uint32_t i = 1; i < genesis->record_count; i++)
        repeats += compare(&all[i - 1], &all[i]) == 0;
    free(all);
    return repeats;
}

bool rows_build_network(struct validator_rows *rows, struct genesis *genesis,
                        struct network_reading *reading, char error[INPUT_ERROR_MAX])
{
    if (rows->count > VIEW_VALIDATORS_MAX)
        return rows_refuse_count(error);
    if (rows->count && !leave_out_inactive(rows, error))
        return false;
    if (rows->count)
        leave_out_totals(rows);
    struct power_sums sums = sum_powers(rows);
    if (sums.count == 0)
        return input_fail(
            error,
            "no validator with a voting power is in it; a genesis, an answer of /validators or "
            "`query staking validators`, or a table with a column 'power' expected");
    if (!check_one_unit(rows, error))
        return false;
    *genesis = (struct genesis){.initial_height = 1,
                                .plain = true,
                                .chain_id = "network",
                                .told = rows->is_staked || rows->is_kira,
                                .kind = rows->is_staked ? CHAIN_OPEN : CHAIN_KIRA,
                                .properties = genesis_properties_default(1)};
    add_records(rows, &sums, genesis, reading);
    reading->repeats = count_repeats(genesis, compare_names_and_powers);
    if (count_repeats(genesis, compare_addresses) == 0)
        return true;
    genesis_clear(genesis);
    return input_fail(error, "a validator is in it twice; save each page once");
}
