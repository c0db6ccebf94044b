/* Turns rows into a validator set. Every row that is left out, because it is inactive, has no power
 * or is a total, goes into the reading with its reason. */
#include "sim/genesis/rows.h"

#include <ctype.h>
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
#define POWER_MOST 1e15     /* of one validator */
#define POWER_SUM_MOST 1e18 /* of all, which stays below GENESIS_POWER_MAX */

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
                                                     .owner = "",
                                                     .label = "",
                                                     .power_text = ""};
    return &rows->list[rows->count++];
}

bool rows_refuse_count(char error[INPUT_ERROR_MAX])
{
    return input_fail(error, "it has more than %d rows; a validator each expected",
                      VIEW_VALIDATORS_MAX);
}

/* --- validators that are not in the set --- */

bool rows_is_one_of(const char *text, const char *const *words)
{
    for (; *words; words++)
        if (strcasecmp(text, *words) == 0)
            return true;
    return false;
}

/* What databases, and spreadsheets in several languages, write for true and false. */
static const char *const yes_words[] = {
    "true",      "t",          "yes",  "y",    "1",      "x", "wahr", "ja", "vrai", "oui",
    "verdadero", "verdadeiro", "vero", "waar", "ИСТИНА", "✓", "✔",    "✅", NULL};
static const char *const no_words[] = {"false", "f",    "no",  "n",     "0",      "falsch",
                                       "nein",  "faux", "non", "falso", "onwaar", "ЛОЖЬ",
                                       "✗",     "✘",    "❌",  NULL};

/* Returns the row's status as a number of the Cosmos SDK's enumeration, or -1 if it is not one. */
static int read_numeric_status(const struct validator_row *row)
{
    return isdigit((unsigned char)row->status[0]) && !row->status[1] ? row->status[0] - '0' : -1;
}

/* Returns whether the status has the word, and neither after a "not" nor before a ": no". */
static bool affirms_word(const char *plain, const char *word)
{
    static const char *const denials[] = {"not", "non", "never", "un", "previously"};
    const char *at = strstr(plain, word);
    for (size_t i = 0; at && i < sizeof denials / sizeof *denials; i++) {
        size_t length = strlen(denials[i]);
        if ((size_t)(at - plain) >= length && strncmp(at - length, denials[i], length) == 0)
            return false;
    }
    return at && !rows_is_one_of(at, (const char *const[]){"jailedno", "jailedfalse", NULL});
}

/* Returns why the row's validator is not in the set, or NULL. `bonded` is the highest numeric
 * status, which in the SDK's enumeration means that it is. */
static const char *explain_inactive(const struct validator_row *row, int bonded)
{
    static const char *const reasons[][2] = {
        {"jail", "jailed"},          {"tombstone", "tombstoned"}, {"paused", "paused"},
        {"inactive", "inactive"},    {"notactive", "inactive"},   {"unbond", "not bonded"},
        {"notbonded", "not bonded"}, {"inaktiv", "inactive"},     {"inactif", "inactive"},
        {"inactivo", "inactive"},    {"disabled", "inactive"},    {"deactivated", "inactive"}};
    char plain[ROWS_TITLE_MAX];
    rows_normalize_name(row->status, plain);
    if (rows_is_one_of(row->jailed, yes_words) || strcasecmp(row->jailed, "jailed") == 0)
        return "jailed";
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
        if (affirms_word(plain, reasons[i][0]))
            return reasons[i][1];
    if (rows_is_one_of(row->active, no_words) || strcasecmp(row->active, "inactive") == 0)
        return "inactive";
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

/* Returns the row's cell about its status that is not understood, or NULL. */
static const char *find_unknown_state(const struct validator_row *row)
{
    char plain[ROWS_TITLE_MAX];
    bool known = read_numeric_status(row) >= 0 || !row->status[strspn(row->status, "-")];
    rows_normalize_name(row->status, plain);
    for (const char *const *word = (const char *const[]){"activ", "aktiv", "actif", "bonded",
                                                         "jail", "ok", "online", NULL};
         *word; word++)
        known |= strstr(plain, *word) != NULL;
    if (!known)
        return row->status;
    known = !row->jailed[strspn(row->jailed, "-")] || rows_is_one_of(row->jailed, no_words) ||
            strcasecmp(row->jailed, "not jailed") == 0;
    return known ? NULL : row->jailed;
}

/* Adds a doubt about the first row of a table that counts although its status is not understood. */
static void doubt_unknown_states(const struct validator_rows *rows, struct network_reading *reading)
{
    char quoted[INPUT_QUOTE_MAX];
    for (const struct validator_row *row = rows->list; row < rows->list + rows->count; row++) {
        const char *state = row->left_out || !row->line ? NULL : find_unknown_state(row);
        if (!state)
            continue;
        reading_add_doubt(reading,
                          "'%s' in line %u is no known status, so such rows count as validators; "
                          "remove those that are not in the set",
                          input_quote(state, quoted), row->line);
        return;
    }
}

/* --- units --- */

/* Fails if two powers have different words after them, such as ATOM and uatom. If only some have a
 * word, that is a doubt. */
static bool check_unit_words(const struct validator_rows *rows, struct network_reading *reading,
                             char error[INPUT_ERROR_MAX])
{
    char first[NUMBERS_UNIT_MAX] = "", unit[NUMBERS_UNIT_MAX], a[INPUT_QUOTE_MAX],
         b[INPUT_QUOTE_MAX];
    const struct validator_row *with = NULL, *without = NULL;
    for (const struct validator_row *row = rows->list; row < rows->list + rows->count; row++) {
        if (row->left_out || !row->line)
            continue;
        numbers_copy_unit(row->power_text, unit);
        if (!*unit) {
            without = row;
        } else if (!with) {
            with = row;
            memcpy(first, unit, strlen(unit) + 1);
        } else if (strcmp(first, unit) != 0) {
            return input_fail(error,
                              "'%s' in line %u and '%s' in line %u have different units; write all "
                              "powers alike",
                              input_quote(with->power_text, a), with->line,
                              input_quote(row->power_text, b), row->line);
        }
    }
    if (with && without)
        reading_add_doubt(reading,
                          "'%s' in line %u and '%s' in line %u are read as the same unit; if they "
                          "are not, write all powers alike",
                          input_quote(with->power_text, a), with->line,
                          input_quote(without->power_text, b), without->line);
    return true;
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
    reading->known.zones++;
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
        reading->known.jailed += *row->jailed != '\0';
        reading->known.states += *row->status != '\0';
        reading->known.names += *row->name != '\0';
    }
}

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(((const struct genesis_record *const *)a)[0]->address,
                  ((const struct genesis_record *const *)b)[0]->address, ADDRESS_SIZE);
}

#define OWNER_MIN 8 /* characters of an address; fewer are a word such as "unknown" */

static int compare_names(const void *a, const void *b)
{
    return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

/* Counts the validators whose operator's address, or else name, an earlier one has, unless a
 * consensus address or a key tells them apart. Returns whether the repeats are those of a list that
 * is there several times: half of all names have one. A name that many share, such as "anonymous",
 * is only one of those. */
static bool count_repeated_names(const struct validator_rows *rows, struct network_reading *reading)
{
    const char **names = array_new(rows->count, sizeof *names);
    uint32_t count = 0, repeated = 0;
    for (const struct validator_row *row = rows->list; row < rows->list + rows->count; row++)
        if (!row->left_out && *row->name && !*row->address && !*row->key)
            names[count++] = strlen(row->owner) >= OWNER_MIN ? row->owner : row->name;
    qsort(names, count, sizeof *names, compare_names);
    for (uint32_t i = 1; i < count; i++) {
        if (strcasecmp(names[i - 1], names[i]) != 0)
            continue;
        repeated += i == 1 || strcasecmp(names[i - 2], names[i]) != 0;
        if (reading->repeats++ == 0)
            (void)input_quote(names[i], reading->repeated);
    }
    free(names);
    return repeated > 1 && 2 * repeated >= count - reading->repeats;
}

static uint32_t count_repeated_addresses(const struct genesis *genesis)
{
    uint32_t repeats = 0;
    const void **all = array_new(genesis->record_count, sizeof *all);
    for (uint32_t i = 0; i < genesis->record_count; i++)
        all[i] = &genesis->records[i];
    qsort(all, genesis->record_count, sizeof *all, compare_addresses);
    for (uint32_t i = 1; i < genesis->record_count; i++)
        repeats += compare_addresses(&all[i - 1], &all[i]) == 0;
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
        totals_leave_out(rows);
    struct power_sums sums = totals_sum_powers(rows);
    if (sums.count == 0)
        return input_fail(
            error,
            "no validator with a voting power is in it; a genesis, an answer of /validators or "
            "`query staking validators`, or a table with a column 'power' expected");
    if (!check_one_unit(rows, error) || !check_unit_words(rows, reading, error))
        return false;
    bool is_list_repeated = count_repeated_names(rows, reading);
    if (reading->has_several_dates && is_list_repeated && 3 * reading->repeats >= sums.count)
        return input_fail(
            error,
            "'%s' is listed twice, and %u rows in all repeat a name; keep the rows of one date",
            reading->repeated, reading->repeats);
    doubt_unknown_states(rows, reading);
    totals_add_doubts(rows, reading);
    *genesis = (struct genesis){.initial_height = 1,
                                .plain = true,
                                .chain_id = "network",
                                .told = rows->is_staked || rows->is_kira,
                                .kind = rows->is_staked ? CHAIN_OPEN : CHAIN_KIRA,
                                .properties = genesis_properties_default(1)};
    add_records(rows, &sums, genesis, reading);
    if (count_repeated_addresses(genesis) == 0)
        return true;
    genesis_clear(genesis);
    return input_fail(error, "a validator is in it twice; save each page once");
}
