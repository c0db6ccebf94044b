/* Turns rows of named cells into a validator set: finds the rows and their power column, parses
 * numbers as people write them, and drops inactive validators and a row of totals. */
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

#define NAME_MAX_SIZE 64
#define POWER_BOUND 1e40 /* no chain writes more */
#define CELLS_MAX 200    /* of a row */
#define SURE_ROWS 5      /* with fewer, a real validator might hold exactly half */
#define NO_POINT '\1'
#define POWER_MOST 1e15 /* of one validator, so that a set stays far below GENESIS_POWER_MAX */

/* --- the names of cells --- */

/* Copies only the letters of a name, in lower case: "Voting Power (%)" becomes "votingpower". */
static void normalize_name(const char *name, char plain[NAME_MAX_SIZE])
{
    size_t used = 0;
    for (; *name && used + 1 < NAME_MAX_SIZE; name++)
        if (isalpha((unsigned char)*name))
            plain[used++] = (char)tolower((unsigned char)*name);
    plain[used] = '\0';
}

uint32_t rows_rank_power_column(const char *name)
{
    static const char *const others[] = {"cumul",  "rank",   "commission", "prior",
                                         "change", "self",   "unbond",     "delegator",
                                         "reward", "uptime", "missed",     "min"};
    static const char *const whole[] = {"votingpower", "power", "tokens", "bondedtokens", "stake"};
    static const char *const parts[] = {"power",   "token",  "stake", "bonded",
                                        "delegat", "weight", "share", "amount"};
    char plain[NAME_MAX_SIZE];
    uint32_t rank = 0;
    normalize_name(name, plain);
    for (size_t i = 0; i < sizeof whole / sizeof *whole; i++, rank += 2)
        if (strcmp(plain, whole[i]) == 0)
            return rank + (strchr(name, '%') != NULL);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strstr(plain, others[i]))
            return ROWS_NO_POWER;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++, rank += 2)
        if (strstr(plain, parts[i]))
            return rank + (strchr(name, '%') != NULL);
    return strcmp(name, "%") == 0 ? rank : ROWS_NO_POWER;
}

/* Returns the key of the row's cell that most surely holds the voting power, or NULL. */
static const char *find_power_key(json_t *row)
{
    uint32_t best = ROWS_NO_POWER;
    const char *key, *found = NULL;
    json_t *cell;
    if (json_object_size(row) > CELLS_MAX)
        return NULL;
    json_object_foreach(row, key, cell)
    {
        uint32_t rank = json_is_object(cell) || json_is_array(cell) ? ROWS_NO_POWER
                                                                    : rows_rank_power_column(key);
        found = rank < best ? key : found;
        best = rank < best ? rank : best;
    }
    return found;
}

/* Returns the text of the cell that has the first of these names, or "". The row's keys are
 * normalized before the comparison. */
static const char *find_cell_text(json_t *row, const char *const *names)
{
    const char *key;
    char plain[NAME_MAX_SIZE];
    json_t *cell;
    for (; *names; names++)
        json_object_foreach(row, key, cell)
        {
            normalize_name(key, plain);
            if (strcmp(plain, *names) == 0 && json_is_string(cell))
                return json_string_value(cell);
        }
    return "";
}

/* --- numbers as people write them --- */

/* Returns the length in bytes of the blank or apostrophe at `text` that can group digits, or 0. */
static size_t measure_digit_separator(const char *text)
{
    static const char *const gaps[] = {
        " ", "'", "\xc2\xa0", "\xe2\x80\x89", "\xe2\x80\xaf", "\xe2\x80\x99"};
    for (size_t i = 0; i < sizeof gaps / sizeof *gaps; i++)
        if (strncmp(text, gaps[i], strlen(gaps[i])) == 0)
            return strlen(gaps[i]);
    return 0;
}

/* Returns whether the text begins with exactly three digits. */
static bool starts_with_three_digits(const char *text)
{
    return strspn(text, "0123456789") == 3;
}

static const char *skip_to_digit(const char *text)
{
    return text + strcspn(text, "0123456789");
}

/* Returns '.' or ',' if only that can be the decimal point of this number, or 0 if the text does
 * not show it. */
static char infer_decimal_point(const char *text)
{
    const char *from = skip_to_digit(text), *last = NULL;
    size_t length = strspn(from, "0123456789.,"), marks[2] = {0};
    for (const char *c = from; c < from + length; c++)
        if (!isdigit((unsigned char)*c)) {
            marks[*c == ',']++;
            last = c;
        }
    if (!last)
        return 0;
    char other = *last == ',' ? '.' : ',';
    if (marks[*last == ','] > 1)
        return other;
    bool sure = marks[*last != ','] > 0 || !starts_with_three_digits(last + 1) || last - from > 3 ||
                *from == '0' || strchr(text, '%');
    return sure ? *last : 0;
}

/* Returns the factor of a suffix k, m, b or t at the start of the text, from a thousand to a
 * trillion, or 1. */
static double parse_magnitude_suffix(const char *text)
{
    static const char units[] = "kmbt";
    text += strspn(text, " ");
    const char *unit = *text ? strchr(units, tolower((unsigned char)*text)) : NULL;
    double factor = 1;
    for (const char *u = units; unit && !isalpha((unsigned char)text[1]) && u <= unit; u++)
        factor *= 1000;
    return factor;
}

/* Returns whether the text begins with '.' or ',' before a digit. The size of the group is not
 * checked, because it differs between countries. */
static bool is_grouping_mark(const char *text)
{
    return (*text == '.' || *text == ',') && isdigit((unsigned char)text[1]);
}

/* Parses the number at the start of a cell, with `point` as the decimal point. It accepts a
 * currency sign, grouped digits, an exponent and a suffix such as k. Returns -1 if there is no
 * number or it is negative. */
static double parse_human_number(const char *text, char point)
{
    double value = 0, part = 1;
    bool after_point = false;
    while (*text && *text != '-' && !isalnum((unsigned char)*text) &&
           !(*text == point && isdigit((unsigned char)text[1])))
        text++; /* a currency's sign */
    if (!isdigit((unsigned char)*text) && (*text != point || !*text))
        return -1;
    for (;;) {
        size_t gap = measure_digit_separator(text);
        if (isdigit((unsigned char)*text)) {
            value = value * 10 + (*text - '0');
            part *= after_point ? 10 : 1;
            text++;
        } else if (*text == point && !after_point) {
            after_point = true;
            text++;
        } else if (!after_point &&
                   (gap ? starts_with_three_digits(text + gap) : is_grouping_mark(text))) {
            text += gap ? gap : 1;
        } else {
            break;
        }
    }
    value /= part;
    long exponent = (*text | 0x20) == 'e' ? strtol(text + 1, NULL, 10) : 0;
    for (long i = exponent < 0 ? -exponent : exponent; i > 0 && value > 0 && value < POWER_BOUND;
         i--)
        value = exponent < 0 ? value / 10 : value * 10;
    return value * parse_magnitude_suffix(text);
}

/* --- the rows --- */

/* The rows of all documents, and what the last page reports about further ones. */
struct found_rows {
    json_t *rows;
    uint64_t total; /* the number of validators; 0: not reported */
    bool more;      /* more pages follow */
};

/* Notes the total count that this answer reports, and whether more pages follow. */
static void read_pagination(json_t *object, struct found_rows *found)
{
    json_t *pagination = json_object_get(object, "pagination");
    json_t *total = json_object_get(object, "total");
    total = total ? total : json_object_get(pagination, "total");
    const char *next = json_string_value(json_object_get(pagination, "next_key"));
    found->total = json_is_string(total) ? strtoull(json_string_value(total), NULL, 10)
                                         : (uint64_t)json_number_value(total);
    found->more = next && *next && strcmp(next, "null") != 0;
}

/* Returns whether the row is from one of KIRA's lists. They have no powers, because every validator
 * has 1. */
static bool is_kira_row(json_t *row)
{
    return json_object_get(row, "val_key") || json_object_get(row, "valkey");
}

/* Searches the JSON value recursively for arrays of validators, and appends their rows to `found`.
 * It does not search inside those rows. */
static void collect_rows(json_t *value, struct found_rows *found)
{
    const char *key;
    json_t *inner;
    size_t i;
    if (json_is_array(value) &&
        (find_power_key(json_array_get(value, 0)) || is_kira_row(json_array_get(value, 0)))) {
        json_array_extend(found->rows, value);
        return;
    }
    json_array_foreach(value, i, inner) collect_rows(inner, found);
    json_object_foreach(value, key, inner)
    {
        size_t before = json_array_size(found->rows);
        collect_rows(inner, found);
        if (json_is_array(inner) && json_array_size(found->rows) > before)
            read_pagination(value, found);
    }
}

/* Returns the row's status as a number of the Cosmos SDK's enumeration, or -1 if it is not a
 * number. */
static long read_numeric_status(json_t *row)
{
    json_t *cell = json_object_get(row, "status");
    const char *text = json_is_string(cell) ? json_string_value(cell) : "";
    if (json_is_number(cell))
        return (long)json_number_value(cell);
    return *text >= '0' && *text <= '9' && text[1] == '\0' ? *text - '0' : -1;
}

/* Returns the highest numeric status of the rows, or -1. In the SDK's enumeration the highest means
 * bonded. */
static long find_bonded_status(json_t *rows)
{
    long highest = -1;
    json_t *row;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        long status = read_numeric_status(row);
        highest = status > highest ? status : highest;
    }
    return highest;
}

/* Returns whether the row describes a validator as inactive, unbonded, jailed or paused. */
static bool is_out_of_set(json_t *row)
{
    static const char *const words[] = {"inactive", "unbond", "jail", "tombstone", "paused"};
    const char *status = find_cell_text(row, (const char *const[]){"status", "state", NULL});
    const char *jailed = find_cell_text(row, (const char *const[]){"jailed", NULL});
    char plain[NAME_MAX_SIZE];
    normalize_name(status, plain);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strstr(plain, words[i]))
            return true;
    return json_is_true(json_object_get(row, "jailed")) || strcasecmp(jailed, "true") == 0 ||
           strcasecmp(jailed, "yes") == 0;
}

/* Writes the row's consensus address, from an address cell or its public key. Without either, it
 * makes one up from a hash of those cells or of the row's number. */
static void derive_address(json_t *row, size_t number, uint8_t address[ADDRESS_SIZE])
{
    json_t *key =
        json_object_get(row, json_object_get(row, "pub_key") ? "pub_key" : "consensus_pubkey");
    const char *text =
        find_cell_text(row, (const char *const[]){"address", "consensusaddress", NULL});
    const char *key_text = find_cell_text(key, (const char *const[]){"value", "key", NULL});
    struct bech32 decoded;
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char named[256];
    if (hex_decode(text, strlen(text), address, ADDRESS_SIZE) ||
        genesis_key_address(key_text, strlen(key_text), address))
        return;
    if (!bech32_decode(text, strlen(text), &decoded) && decoded.size == ADDRESS_SIZE) {
        memcpy(address, decoded.bytes, ADDRESS_SIZE);
        return;
    }
    snprintf(named, sizeof named, "%s%s", text, key_text);
    if (!*named)
        snprintf(named, sizeof named, "row %zu", number);
    SHA256((const uint8_t *)named, strlen(named), hash);
    memcpy(address, hash, ADDRESS_SIZE);
}

/* Writes the validator's name from the row. If it has none, writes "validator N" and returns
 * false. */
static bool read_moniker(json_t *row, size_t number, char *moniker)
{
    static const char *const names[] = {"moniker",  "name",    "validator", "validatorname",
                                        "operator", "address", NULL};
    const char *name = find_cell_text(json_object_get(row, "description"), names);
    name = *name ? name : find_cell_text(row, names);
    genesis_moniker(name, strlen(name), moniker, GENESIS_MONIKER_MAX);
    if (*moniker)
        return true;
    snprintf(moniker, GENESIS_MONIKER_MAX, "validator %zu", number);
    return false;
}

/* Returns whether the name begins with a word such as "total", which a real validator's name can do
 * too. With `last`, the name must be just that word, which is sure enough in the last row. */
static bool is_named_like_total(const char *moniker, bool last)
{
    static const char *const words[] = {"total", "grandtotal", "sum", "summe", "gesamt", "all"};
    char plain[NAME_MAX_SIZE];
    normalize_name(moniker, plain);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (last ? strcmp(plain, words[i]) == 0 && strcmp(plain, "all") != 0
                 : strncmp(plain, words[i], strlen(words[i])) == 0)
            return true;
    return false;
}

/* Returns whether row i is the table's total, judging by its name and by whether its power is that
 * of all others together. The last of many rows can have any name, or none. */
static bool is_total_row(const struct genesis *genesis, const double *powers, uint32_t i,
                         double sum, bool nameless)
{
    const char *moniker = genesis->records[i].moniker;
    uint32_t count = genesis->record_count;
    bool last = i + 1 == count;
    double others = sum - powers[i], off = fabs(powers[i] - others);
    if (last && count > 1 && is_named_like_total(moniker, true))
        return true;
    if (is_named_like_total(moniker, false) || (last && nameless))
        return count > 2 && off < 0.001 * others;
    return last && count > SURE_ROWS && off < 1e-9 * others;
}

/* Removes the first row that is a total from the records and from `powers`. `nameless` means that
 * the last row has no name. */
static void remove_total_row(struct genesis *genesis, double *powers, bool nameless)
{
    double sum = 0;
    uint32_t count = genesis->record_count, i = 0;
    for (uint32_t v = 0; v < count; v++)
        sum += powers[v];
    while (i < count && !is_total_row(genesis, powers, i, sum, nameless))
        i++;
    if (i == count)
        return;
    genesis->record_count--;
    memmove(&genesis->records[i], &genesis->records[i + 1],
            (count - i - 1) * sizeof *genesis->records);
    memmove(&powers[i], &powers[i + 1], (count - i - 1) * sizeof *powers);
}

/* Returns the number in the row's cell `key`, which is a JSON number or a text. Below 0 if it holds
 * no valid power. */
static double read_power(json_t *row, const char *key, char point)
{
    json_t *cell = json_object_get(row, key);
    if (json_is_number(cell))
        return json_number_value(cell);
    return json_is_string(cell) ? parse_human_number(json_string_value(cell), point) : -1;
}

/* Returns the decimal point that the column `key` uses. If no cell shows it, a column with both 900
 * and 1.234 has none (NO_POINT), and any other has '.'. */
static char find_decimal_point(json_t *rows, const char *key)
{
    char point = 0;
    bool marked = false, whole = false;
    json_t *row;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        const char *text = json_string_value(json_object_get(row, key));
        point = point || !text ? point : infer_decimal_point(text);
        marked |= text && strpbrk(text, ".,");
        whole |= text && !strpbrk(text, ".,") && strspn(text, "0123456789") >= 2;
    }
    if (point)
        return point;
    return marked && whole ? NO_POINT : '.';
}

/* Stores the powers in the records as integers of at least 1. They are multiplied by a million if
 * any has a fraction, and scaled down if the largest exceeds POWER_MOST. */
static void store_scaled_powers(struct genesis *genesis, const double *powers)
{
    double most = 0, scale = 1;
    for (uint32_t i = 0; i < genesis->record_count; i++) {
        most = powers[i] > most ? powers[i] : most;
        if (powers[i] < POWER_MOST && powers[i] != (double)(int64_t)powers[i])
            scale = 1e6;
    }
    while (most * scale > POWER_MOST)
        scale /= 10;
    for (uint32_t i = 0; i < genesis->record_count; i++) {
        double power = powers[i] * scale;
        genesis->records[i].power = power < 1 ? 1 : (int64_t)(power + 0.5);
    }
}

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(a, b, ADDRESS_SIZE);
}

static bool has_duplicate_address(const struct genesis *genesis)
{
    bool same = false;
    uint8_t(*all)[ADDRESS_SIZE] = array_new(genesis->record_count, sizeof *all);
    for (uint32_t i = 0; i < genesis->record_count; i++)
        memcpy(all[i], genesis->records[i].address, ADDRESS_SIZE);
    qsort(all, genesis->record_count, sizeof *all, compare_addresses);
    for (uint32_t i = 1; i < genesis->record_count; i++)
        same |= compare_addresses(all[i - 1], all[i]) == 0;
    free(all);
    return same;
}

/* Returns whether a cell without a valid power is an error, such as "#REF!" or "-5", which would
 * silently leave a validator out. "-" and "n/a" only mean that there is no power. */
static bool is_invalid_power(json_t *cell)
{
    const char *text = json_is_string(cell) ? json_string_value(cell) : "";
    return (json_is_number(cell) && json_number_value(cell) < 0) || *text == '#' ||
           strpbrk(text, "0123456789");
}

/* Adds a record and a power for each row that is an active validator, without a row of totals. If
 * `key` is NULL, every power is 1. Fails if a power is invalid while others are valid. */
static bool add_active_validators(json_t *rows, const char *key, char point,
                                  struct genesis *genesis, double *powers,
                                  char error[INPUT_ERROR_MAX])
{
    char mistaken[GENESIS_MONIKER_MAX] = "";
    long bonded = find_bonded_status(rows);
    bool nameless = false;
    json_t *row;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        double power = key ? read_power(row, key, point) : 1;
        struct genesis_record *record = &genesis->records[genesis->record_count];
        if (power == 0 || is_out_of_set(row) || read_numeric_status(row) < bonded)
            continue;
        if (power < 0 && !is_invalid_power(json_object_get(row, key)))
            continue;
        *record =
            (struct genesis_record){.status = STATUS_ACTIVE, .balance = GENESIS_BALANCE_DEFAULT};
        derive_address(row, i, record->address);
        nameless = !read_moniker(row, genesis->record_count, record->moniker);
        if (power < 0)
            snprintf(mistaken, sizeof mistaken, "%s", record->moniker);
        else
            powers[genesis->record_count++] = power;
    }
    remove_total_row(genesis, powers, nameless);
    return !*mistaken || genesis->record_count == 0 ||
           input_fail(error, "the power of %s is not a number, or is below 0", mistaken);
}

/* Fails with advice if the answer reports more validators than the rows that were found. */
static bool check_all_pages_present(const struct found_rows *found, size_t rows,
                                    char error[INPUT_ERROR_MAX])
{
    if (found->total <= rows && !found->more)
        return true;
    char of[32] = "";
    if (found->total > rows)
        snprintf(of, sizeof of, " of %llu", (unsigned long long)found->total);
    return input_fail(
        error,
        "it holds the first %zu%s validators only; add the other pages to this one (page=2 with "
        "per_page=100, or --page-limit 500), or give --node URL",
        rows, of);
}

bool rows_read(json_t *documents, bool people, struct genesis *genesis, char error[INPUT_ERROR_MAX])
{
    struct found_rows found = {.rows = json_array()};
    collect_rows(documents, &found);
    size_t count = json_array_size(found.rows);
    const char *key = find_power_key(json_array_get(found.rows, 0));
    double *powers = array_new(count, sizeof *powers);
    *genesis = (struct genesis){.initial_height = 1, .plain = true, .chain_id = "network"};
    genesis->properties = genesis_properties_default(1);
    genesis->records = array_new(count, sizeof *genesis->records);
    bool good = true;
    if (count > VIEW_VALIDATORS_MAX)
        good = input_fail(error, "it has more than %d rows; a validator each expected",
                          VIEW_VALIDATORS_MAX);
    else if (count && (good = check_all_pages_present(&found, count, error)))
        good = add_active_validators(found.rows, key,
                                     people && key ? find_decimal_point(found.rows, key) : '.',
                                     genesis, powers, error);
    if (good && genesis->record_count == 0)
        good = input_fail(
            error,
            "no validator with a voting power is in it; a genesis, an answer of /validators or "
            "`query staking validators`, or a table with a column 'power' expected");
    for (uint32_t i = 0; good && i < genesis->record_count; i++)
        if (!(powers[i] < POWER_BOUND))
            good =
                input_fail(error, "the power of %.80s is out of bounds; less than 10^40 expected",
                           genesis->records[i].moniker);
    if (good) {
        store_scaled_powers(genesis, powers);
        bool staked = key && strcmp(key, "tokens") == 0; /* the Cosmos SDK's name */
        genesis->told = staked || !key;
        genesis->kind = staked ? CHAIN_OPEN : CHAIN_KIRA;
        good = !has_duplicate_address(genesis) ||
               input_fail(error, "a validator is in it twice; save each page once");
    }
    json_decref(found.rows);
    free(powers);
    if (!good)
        genesis_clear(genesis);
    return good;
}
