/* Finds the lists of validators in the JSON or YAML answers of nodes and their command lines, and
 * turns them into rows. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim/genesis/rows.h"

#define CELLS_MAX 200 /* of a row */
#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* The rows of all documents, and what the last page reports about further ones. */
struct found_rows {
    json_t *rows;
    uint64_t total; /* the number of validators; 0: not reported */
    bool more;      /* more pages follow */
};

/* Returns the key of the row's cell that most surely holds the voting power, or NULL. Of the Cosmos
 * SDK's amounts that is "tokens". */
static const char *find_power_key(json_t *row)
{
    int best = 2 * TITLE_UNKNOWN;
    const char *key, *found = NULL;
    json_t *cell;
    if (json_object_size(row) > CELLS_MAX)
        return NULL;
    json_object_foreach(row, key, cell)
    {
        bool is_number = json_is_number(cell) ||
                         (json_is_string(cell) && strpbrk(json_string_value(cell), "0123456789"));
        int rank = 2 * (int)columns_rank_title(key) + (strcmp(key, "tokens") != 0);
        if (is_number && rank < best) {
            found = key;
            best = rank;
        }
    }
    return found;
}

/* Returns a cell as text. Of numbers only the small ones that can be a status or a flag count. */
static const char *get_cell_text(json_t *cell)
{
    static const char *const digits[] = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"};
    double number = json_number_value(cell);
    if (json_is_boolean(cell))
        return json_is_true(cell) ? "true" : "false";
    if (json_is_number(cell))
        return number >= 0 && number < 10 ? digits[(int)number] : "";
    return json_is_string(cell) ? json_string_value(cell) : "";
}

/* Returns the text of the cell that has the first of these names, or "". The row's keys are
 * normalized before the comparison. */
static const char *find_cell_text(json_t *row, const char *const *names)
{
    const char *key;
    char plain[ROWS_TITLE_MAX];
    json_t *cell;
    for (; *names; names++)
        json_object_foreach(row, key, cell)
        {
            rows_normalize_name(key, plain);
            if (strcmp(plain, *names) == 0 && *get_cell_text(cell))
                return get_cell_text(cell);
        }
    return "";
}

/* Notes the total count that this answer reports, and whether more pages follow. */
static void read_pagination(json_t *object, struct found_rows *found)
{
    json_t *pagination = json_object_get(object, "pagination");
    json_t *total = json_object_get(object, "total");
    total = total ? total : json_object_get(pagination, "total");
    const char *next = json_string_value(json_object_get(pagination, "next_key"));
    double number = json_number_value(total);
    found->total = number > 0 && number < 1e18 ? (uint64_t)number : 0;
    if (json_is_string(total))
        found->total = strtoull(json_string_value(total), NULL, 10);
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

/* Fails with advice if the answer reports more validators than the rows that were found. */
static bool check_all_pages_present(const struct found_rows *found, char error[INPUT_ERROR_MAX])
{
    size_t rows = json_array_size(found->rows);
    if (found->total <= rows && !found->more)
        return true;
    char of[32] = "";
    if (found->total > rows)
        (void)snprintf(of, sizeof of, " of %" PRIu64, found->total);
    return input_fail(
        error,
        "it holds the first %zu%s validators only; add the other pages to this one (page=2 with "
        "per_page=100, or --page-limit 500), or give --node URL",
        rows, of);
}

/* Appends the row for one validator of a list. Without `power_key` its power is 1. */
static void add_row(json_t *from, const char *power_key, struct validator_rows *rows)
{
    const char *const *names =
        NAMES("moniker", "name", "validator", "validatorname", "operator", "address");
    json_t *key =
        json_object_get(from, json_object_get(from, "pub_key") ? "pub_key" : "consensus_pubkey");
    json_t *power = power_key ? json_object_get(from, power_key) : NULL;
    struct validator_row *row = rows_append(rows);
    row->name = find_cell_text(json_object_get(from, "description"), names);
    row->name = *row->name ? row->name : find_cell_text(from, names);
    row->address = find_cell_text(from, NAMES("address", "consensusaddress"));
    row->key = find_cell_text(key, NAMES("value", "key"));
    row->status = find_cell_text(from, NAMES("status", "state"));
    row->jailed = find_cell_text(from, NAMES("jailed"));
    row->zone = find_cell_text(from, NAMES("timezone"));
    row->power_text = get_cell_text(power);
    row->power = power_key ? numbers_parse(row->power_text, '.') : 1;
    if (json_is_number(power)) {
        row->power = json_number_value(power);
        row->power_text = row->power < 0 ? "-1" : "";
    }
}

bool rows_read_answers(json_t *documents, struct validator_rows *rows,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX])
{
    struct found_rows found = {.rows = json_array()};
    collect_rows(documents, &found);
    size_t count = json_array_size(found.rows);
    const char *key = find_power_key(json_array_get(found.rows, 0));
    bool good = count > VIEW_VALIDATORS_MAX ? rows_refuse_count(error)
                                            : check_all_pages_present(&found, error);
    for (size_t i = 0; good && i < count; i++)
        add_row(json_array_get(found.rows, i), key, rows);
    rows->is_kira = !key;
    rows->is_staked = key && strcmp(key, "tokens") == 0;
    (void)snprintf(reading->title, sizeof reading->title, "%s", key ? key : "");
    json_decref(found.rows);
    return good;
}
