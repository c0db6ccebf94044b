/* From the text of a setting to its value, by kind. */
#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "node/settings/internal.h"
#include "proto/base/text.h"
#include "proto/base/encoding.h"
#include "proto/base/value.h"
#include "proto/gossip/record.h"
#include "proto/base/url_secret.h"

#define PORT_MAX 65535

static const char *const url_schemes[] = {"http://", "https://", "tcp://"};

/* Of the kinds that are read here, with the greatest number of items or characters. */
static const char *const expected_texts[] = {
    [SETTING_IS_URL] = "a URL that begins with http:// or https://",
    [SETTING_IS_URLS] = "at most %u URLs with commas between them",
    [SETTING_IS_COIN] = "an amount with its denomination, such as 100ukex",
    [SETTING_IS_COMMAND] = "a command of at most %u characters",
    [SETTING_IS_ADDRESS] = "a host and its port, as HOST:PORT",
    [SETTING_IS_ENDPOINT] = "an endpoint such as tcp://0.0.0.0:26670",
    [SETTING_IS_ENDPOINTS] = "at most %u endpoints tcp://host:port with commas between them",
    [SETTING_IS_SEEDS] = "at most %u seeds KEY@tcp://host:port with commas between them",
    [SETTING_IS_SECRET] = "the path of a file with it in the first line",
};

static struct value_rule rule_of(const struct setting_row *row)
{
    return (struct value_rule){(enum value_kind)row->kind, row->min, row->max, row->choices};
}

/* Returns whether the list can be declared empty. */
static bool takes_none(const struct setting_row *row)
{
    return row == setting_row(SETTING_CHAIN_OTHERS);
}

void setting_expected(const struct setting_row *row, char out[VALUE_EXPECTED_MAX])
{
    const struct value_rule rule = rule_of(row);
    if (rule.kind < VALUE_KIND_COUNT)
        value_expected(&rule, out);
    else if (row->kind == SETTING_IS_SECRET && row->max == SECRET_URL)
        snprintf(out, VALUE_EXPECTED_MAX, "a URL, or %s", expected_texts[row->kind]);
    else
        snprintf(out, VALUE_EXPECTED_MAX, expected_texts[row->kind], (unsigned)row->max);
}

void setting_url_shown(const char *url, char *out, size_t size)
{
    const char *host = strstr(url, "://");
    host = host ? host + 3 : url;
    size_t authority = strcspn(host, "/");
    const char *at = NULL;
    for (size_t i = 0; i < authority; i++)
        if (host[i] == '@')
            at = host + i;
    if (at)
        snprintf(out, size, "%.*s***%s", (int)(host - url), url, at);
    else
        snprintf(out, size, "%s", url);
    char *query = strchr(url_hide_in_address(out, size), '?');
    if (query)
        snprintf(query, size - (size_t)(query - out), "?***");
}

/* A list of URLs may hold a password anywhere, and what was meant for another option of [account] may be a key:
 * their text is not repeated. */
static bool refuse(const struct setting_row *row, const char *text, struct fault *fault)
{
    char expected[VALUE_EXPECTED_MAX], error[INPUT_ERROR_MAX], shown[INPUT_QUOTE_MAX + 1] = "";
    char what[TEXT_ODD_MAX];
    setting_expected(row, expected);
    if (!text_is_utf8(text, strlen(text)))
        return fault_set(fault, TEXT_NOT_UTF8);
    if (row->kind != SETTING_IS_COMMAND && row->kind != SETTING_IS_PATH &&
        text_odd(text, false, what))
        return fault_set(fault, "%s; expected %s", what, expected);
    if (*text && (setting_is_list(row) || row->kind == SETTING_IS_COMMAND ||
                  row->kind == SETTING_IS_SECRET || strcmp(row->section, "account") == 0))
        return fault_set(fault, "its value is not accepted; expected %s", expected);
    if (row->kind == SETTING_IS_URL)
        setting_url_shown(text, shown, sizeof shown);
    value_refuse(*shown ? shown : text, expected, row->choices, NULL, error);
    return fault_set(fault, "%s", error);
}

/* Whether it would do as a value of this kind. */
static bool is_good(enum value_kind kind, const char *text)
{
    uint64_t unused[2];
    return value_read(&(struct value_rule){kind, 1, SIZE_MAX, NULL}, text, unused);
}

static bool port_is_good(const char *text, size_t length)
{
    char digits[8];
    uint64_t port;
    if (length == 0 || length >= sizeof digits)
        return false;
    memcpy(digits, text, length);
    digits[length] = '\0';
    return input_whole(digits, &port) && port >= 1 && port <= PORT_MAX;
}

/* host, host:port, [address]:port */
static bool host_is_good(const char *host, size_t length)
{
    size_t name = 0;
    if (length && host[0] == '[') {
        name = 1 + strspn(host + 1, "0123456789abcdefABCDEF:.");
        if (name < 3 || name >= length || host[name++] != ']')
            return false;
    } else {
        name = strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
        if (name == 0 || name > length)
            return false;
    }
    return name == length ||
           (host[name] == ':' && port_is_good(host + name + 1, length - name - 1));
}

static bool url_is_good(const char *url)
{
    const char *host = NULL;
    for (size_t i = 0; i < sizeof url_schemes / sizeof url_schemes[0]; i++)
        if (strncmp(url, url_schemes[i], strlen(url_schemes[i])) == 0)
            host = url + strlen(url_schemes[i]);
    if (!host)
        return false;
    for (const char *c = url; *c; c++)
        if (*c <= ' ' || *c > '~' || strchr("\"<>\\^`{|}?#", *c))
            return false;
    size_t length = strcspn(host, "/");
    for (size_t i = length; i > 0; i--)
        if (host[i - 1] == '@')
            return host_is_good(host + i, length - i);
    return host_is_good(host, length);
}

/* Returns whether a URL is valid up to its query, which can have Alertmanager's filters. */
static bool is_filtered_url_good(const char *url)
{
    char *base = strndup(url, strcspn(url, "?"));
    assert(base);
    bool is_base_good = url_is_good(base);
    free(base);
    return is_base_good && is_good(VALUE_TEXT, url);
}

/* "KEY@ENDPOINT" */
static bool seed_is_good(const char *seed)
{
    uint8_t key[RECORD_KEY_SIZE];
    const char *at = strchr(seed, '@');
    return at && hex_decode(seed, (size_t)(at - seed), key, sizeof key) &&
           record_endpoint_check(at + 1);
}

static bool item_check(const struct setting_row *row, const char *item, uint32_t number,
                       struct fault *fault)
{
    if (takes_none(row) && strcasecmp(item, SETTINGS_NONE) == 0)
        return fault_set(fault, "write either URLs or the word " SETTINGS_NONE ", by itself");
    if (row->kind == SETTING_IS_URLS)
        return url_is_good(item) ||
               fault_set(fault, "number %u of the list is not a URL such as http://127.0.0.1:26657",
                         number);
    if (row->kind == SETTING_IS_ENDPOINTS)
        return record_endpoint_check(item) ||
               fault_set(
                   fault,
                   "number %u of the list is not an endpoint such as tcp://192.0.2.1:26670, of at "
                   "most %d characters",
                   number, RECORD_ENDPOINT_MAX);
    return seed_is_good(item) ||
           fault_set(
               fault,
               "number %u of the list is not KEY@tcp://host:port, as `stagger gossip-key` prints "
               "it on the other host: a key of 64 hex digits and at most %d characters after the @",
               number, RECORD_ENDPOINT_MAX);
}

static bool unquote(char *text, struct fault *fault)
{
    return input_unquote(text) ||
           fault_set(fault, "its quotation marks are not around the whole value");
}

/* With commas between the items, or blanks: none of them has one. */
static bool list_parse(const struct setting_row *row, const char *text, struct setting_value *value,
                       struct fault *fault)
{
    assert(row->max <= SETTINGS_LIST_MAX);
    if (!text[strspn(text, " \t")])
        return fault_set(fault, "it is empty; begin the list on this line");
    for (const char *at = text;;) {
        at += strspn(at, " \t");
        if (!*at && value->item_count > 0)
            return true; /* a comma at the end, where an indented line may go on */
        size_t length = strcspn(at, ", \t");
        if (value->item_count == row->max)
            return refuse(row, text, fault);
        char *item = strndup(at, length);
        assert(item);
        value->items[value->item_count++] = item;
        if (!unquote(item, fault) || !item_check(row, item, value->item_count, fault))
            return false;
        at += length + strspn(at + length, " \t");
        if (!*at)
            return true;
        at += *at == ',';
    }
}

/* A letter, then 2 to 127 letters, digits and / : . _ - as the chains have it. */
static bool denom_is_good(const char *denom)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    size_t length = strlen(denom);
    if (length < 3 || length > 128 || !strchr(letters, denom[0]))
        return false;
    for (const char *c = denom; *c; c++)
        if (!strchr(letters, *c) && !strchr("0123456789/:._-", *c))
            return false;
    return true;
}

static bool coin_parse(const char *text, struct setting_value *value)
{
    char digits[24];
    size_t length = strspn(text, "0123456789");
    const char *denom = text + length + strspn(text + length, " ");
    if (length == 0 || length >= sizeof digits || !denom_is_good(denom))
        return false;
    memcpy(digits, text, length);
    digits[length] = '\0';
    if (!input_whole(digits, &value->number[0]))
        return false;
    value->items[0] = strdup(denom);
    value->item_count = 1;
    assert(value->items[0]);
    return true;
}

/* Its words may hold anything, so none is repeated. */
static bool command_check(const struct setting_row *row, const char *text, struct fault *fault)
{
    char what[TEXT_ODD_MAX];
    if (!is_good(VALUE_PATH, text) || !text_is_utf8(text, strlen(text)) || strlen(text) > row->max)
        return refuse(row, text, fault);
    if (text_odd(text, true, what))
        return fault_set(fault, "%s; expected the ASCII one", what);
    char **words = settings_words(text, fault);
    free(words);
    return words != NULL;
}

/* "host:port"; the port is not left out. */
static bool address_is_good(const char *text)
{
    const char *colon = strrchr(text, ':');
    return colon && colon[1] && !strchr(colon, ']') && host_is_good(text, strlen(text));
}

/* What others can read names a secret and does not hold it; of the configuration its owner decides who that is. */
static bool secret_is_good(const struct setting_row *row, const char *text,
                           enum setting_source source)
{
    if (settings_secret_is_path(text))
        return is_good(VALUE_PATH, text);
    bool url = strncmp(text, "http://", 7) == 0 || strncmp(text, "https://", 8) == 0;
    if (row->max == SECRET_URL ? !url || source == SETTING_FROM_FLAG
                               : source != SETTING_FROM_ENVIRONMENT)
        return false;
    return is_good(VALUE_TEXT, text) && !strchr(text, ' ');
}

static bool kind_parse(const struct setting_row *row, const char *text, enum setting_source source,
                       struct setting_value *value, struct fault *fault)
{
    const struct value_rule rule = rule_of(row);
    bool good = false;
    switch (row->kind) {
    case SETTING_IS_URLS:
        return (takes_none(row) && strcasecmp(text, SETTINGS_NONE) == 0) ||
               list_parse(row, text, value, fault);
    case SETTING_IS_ENDPOINTS:
    case SETTING_IS_SEEDS:
        return list_parse(row, text, value, fault);
    case SETTING_IS_COMMAND:
        return command_check(row, text, fault);
    case SETTING_IS_URL:
        good =
            strcmp(row->key, "alertmanager") == 0 ? is_filtered_url_good(text) : url_is_good(text);
        break;
    case SETTING_IS_ADDRESS:
        good = address_is_good(text);
        break;
    case SETTING_IS_ENDPOINT:
        good = record_endpoint_check(text);
        break;
    case SETTING_IS_COIN:
        good = coin_parse(text, value);
        break;
    case SETTING_IS_SECRET:
        good = secret_is_good(row, text, source);
        if (!good && row->max == SECRET_URL && source == SETTING_FROM_FLAG &&
            !settings_secret_is_path(text))
            return fault_set(fault,
                             "the URL is a secret, and other users can see a command line; "
                             "write it into a file, and pass a path that begins with / or ./");
        break;
    default:
        good = value_read(&rule, text, value->number);
    }
    return good || refuse(row, text, fault);
}

char *settings_path_whole(char *path, struct fault *fault)
{
    const char *home = getenv("HOME");
    char what[TEXT_ODD_MAX];
    bool variable = path[0] == '$' || (path[0] == '%' && path[1] && path[2] == '/');
    bool quoted = text_odd(path, true, what) == 1; /* with marks that are none */
    if ((!variable && !quoted && path[0] != '~') || access(path, F_OK) == 0)
        return path; /* a folder "~" may be there since a release that took it literally */
    char *whole = NULL;
    if (quoted) {
        fault_set(fault, "%s; expected the ASCII one", what);
    } else if (variable) {
        fault_set(fault, "variables are not replaced here; write the whole path");
    } else if ((path[1] && path[1] != '/') || !home || !*home) {
        fault_set(fault, "only ~/ is supported, and only if HOME is set; write the whole path");
    } else {
        whole = malloc(strlen(home) + strlen(path));
        assert(whole);
        strcpy(stpcpy(whole, home), path + 1);
    }
    free(path);
    return whole;
}

/* Writes the scheme of each URL or endpoint in lower case: HTTP:// means http:// (RFC 3986). */
static void lower_schemes(const struct setting_row *row, char *text)
{
    bool has_schemes = row->kind == SETTING_IS_URL || row->kind == SETTING_IS_ENDPOINT ||
                       setting_is_list(row) ||
                       (row->kind == SETTING_IS_SECRET && row->max == SECRET_URL);
    for (char *end = text; has_schemes && (end = strstr(end, "://")) != NULL;
         end += strcspn(end, ", \t"))
        for (char *at = end; at > text && isalpha((unsigned char)at[-1]); at--)
            at[-1] = (char)tolower((unsigned char)at[-1]);
}

/* The value without quotation marks around it, a path whole; owned by the caller, NULL with a fault. A flag's
 * value has been through a shell: its quotation marks are meant. */
static char *value_clean(const struct setting_row *row, const char *text,
                         enum setting_source source, struct fault *fault)
{
    size_t length = strlen(text);
    char *clean = strdup(text);
    assert(clean);
    /* a list may have them around each item, and a command has its own rules */
    bool whole =
        !setting_is_list(row) || strchr(clean + (*clean != '\0'), *clean) == clean + length - 1;
    if (source != SETTING_FROM_FLAG && row->kind != SETTING_IS_COMMAND && whole &&
        !unquote(clean, fault)) {
        free(clean);
        return NULL;
    }
    lower_schemes(row, clean);
    bool path = row->kind == SETTING_IS_PATH ||
                (row->kind == SETTING_IS_SECRET && strncmp(clean, "~/", 2) == 0);
    return path ? settings_path_whole(clean, fault) : clean;
}

bool setting_parse(const struct setting_row *row, const char *text, enum setting_source source,
                   struct setting_value *value, struct fault *fault)
{
    *value = (struct setting_value){0};
    char *clean = value_clean(row, text, source, fault);
    if (!clean || !kind_parse(row, clean, source, value, fault)) {
        free(clean);
        return false;
    }
    if (row->kind == SETTING_IS_CHOICE) /* one spelling for all */
        strcpy(clean, row->choices[value->number[0]]);
    value->text = clean;
    value->given = true;
    return true;
}

/* --- as it is kept --- */

void setting_value_clear(struct setting_value *value)
{
    for (uint32_t i = 0; i < value->item_count; i++)
        free(value->items[i]);
    free(value->text);
    free(value->where);
    *value = (struct setting_value){0};
}

bool setting_value_copy(const struct setting_value *value, struct setting_value *to,
                        struct fault *fault)
{
    struct setting_value copy = *value;
    bool good = (copy.where = strdup(value->where)) != NULL;
    good = (copy.text = strdup(value->text)) != NULL && good;
    for (uint32_t i = 0; i < copy.item_count; i++)
        good = (copy.items[i] = strdup(value->items[i])) != NULL && good;
    setting_value_clear(good ? to : &copy);
    if (good)
        *to = copy;
    return good || fault_set(fault, "out of memory");
}
