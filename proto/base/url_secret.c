/* Masks the secrets in a text (url_secret.h). */
#include "proto/base/url_secret.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))
#define URL_ENDS " \t\r\n\"`<>"
#define DIGITS "0123456789"
#define SMALL_LETTERS "abcdefghijklmnopqrstuvwxyz"
#define LETTERS_AND_DIGITS SMALL_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS
#define KEY_CHARACTERS LETTERS_AND_DIGITS "-_"

static const char MASK[] = "***", CUT_MARK[] = "...";
constexpr size_t KEY_MIN = 20;
constexpr size_t PART_MIN = 6;          /* of a key that is cut off, or of a password */
constexpr size_t NAME_CHANGES_MAX = 10; /* from letters to digits, or back */

/* Replaces `length` bytes at `at`, where `end` is the last byte of the room. Returns what
 * follows. */
static char *mask_bytes(char *at, size_t length, const char *end)
{
    size_t room = (size_t)(end - at), rest = strlen(at + length);
    size_t stars = room < strlen(MASK) ? room : strlen(MASK);
    rest = rest < room - stars ? rest : room - stars;
    memmove(at + stars, at + length, rest);
    memset(at, '*', stars);
    at[stars + rest] = '\0';
    return at + stars;
}

/* Returns whether the `length` bytes at `text` end with this, in any case. */
static bool ends_with(const char *text, size_t length, const char *ending)
{
    const size_t size = strlen(ending);
    return length >= size && strncasecmp(text + length - size, ending, size) == 0;
}

static bool ends_with_any(const char *text, size_t length, const char *const *endings, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (ends_with(text, length, endings[i]))
            return true;
    return false;
}

/* Returns the length of a value up to one of `ends`. A sentence can continue right after it. */
static size_t measure_value(const char *value, const char *ends)
{
    size_t length = strcspn(value, ends);
    while (length > 0 && strchr(":;,.)]}'\\", value[length - 1]))
        length--;
    return length;
}

/* --- what looks like a key --- */

static bool is_word(const char *piece, size_t length)
{
    const bool is_hex = strspn(piece, "abcdef") >= length;
    return length >= 3 && !is_hex && isalpha((unsigned char)*piece) &&
           strspn(piece + 1, SMALL_LETTERS) >= length - 1;
}

/* Returns whether the piece is a commit's id or a SHA-256. Some providers' keys look the same. */
static bool is_hash(const char *piece, size_t length)
{
    return (length == 40 || length == 64) && strspn(piece, DIGITS "abcdefABCDEF") >= length;
}

/* Returns whether a run of KEY_CHARACTERS is random, and no name such as gaiad-hotfix-2027-01-05.
 * A name has a word, only short pieces, and seldom changes between letters and digits. */
static bool is_random(const char *run, size_t length, bool can_have_hash)
{
    bool has_word = false;
    size_t changes = 0;
    for (const char *piece = run; piece < run + length;) {
        const size_t size = strspn(piece, LETTERS_AND_DIGITS);
        const bool is_known = is_word(piece, size) || (can_have_hash && is_hash(piece, size));
        if (size >= KEY_MIN && !(can_have_hash && is_hash(piece, size)))
            return true;
        has_word |= is_known;
        for (size_t i = 1; !is_known && i < size; i++)
            changes += !isdigit((unsigned char)piece[i]) != !isdigit((unsigned char)piece[i - 1]);
        piece += size + 1;
    }
    return !has_word || changes > NAME_CHANGES_MAX;
}

/* --- URLs --- */

/* Returns the length of user and password. A password with a bare "/" or "#", or whose end is cut
 * off, is found by the port that it would leave: it is no number. Otherwise only the host's part
 * counts, so that no URL can hide where it leads. */
static size_t measure_login(const char *host)
{
    size_t authority = strcspn(host, "/?#" URL_ENDS), length = 0;
    const char *colon = *host == '[' ? nullptr : memchr(host, ':', authority);
    const bool is_cut = ends_with(host, authority, CUT_MARK);
    const size_t whole = authority - (is_cut ? strlen(CUT_MARK) : 0);
    const bool is_broken = colon && !memchr(host, '@', authority) &&
                           colon + 1 + strspn(colon + 1, DIGITS) < host + whole;
    if (is_broken && is_cut)
        return whole;
    for (size_t i = 0, end = is_broken ? strcspn(host, URL_ENDS) : authority; i < end; i++)
        length = host[i] == '@' ? i : length;
    return length;
}

/* Returns whether the URL is that of a release: it is on a public forge, or names an archive or a
 * checksum. */
static bool is_download(const char *host)
{
    static const char *const forges[] = {"github.com/", "raw.githubusercontent.com/", "gitlab.com/",
                                         "codeberg.org/"};
    static const char *const archives[] = {".tar", ".gz",  ".tgz", ".zip", ".deb",
                                           ".xz",  ".bz2", ".zst", ".lz4"};
    static const char checksum[] = "?checksum=";
    for (size_t i = 0; i < COUNT(forges); i++)
        if (strncasecmp(host, forges[i], strlen(forges[i])) == 0)
            return true;
    const size_t length = measure_value(host, "?#" URL_ENDS);
    return ends_with_any(host, length, archives, COUNT(archives)) ||
           strncmp(host + length, checksum, strlen(checksum)) == 0;
}

/* Masks the keys in the path of the URL with this host, and returns what follows the path. */
static char *hide_in_path(char *host, const char *end)
{
    static const char *const before_hash[] = {"/ipfs/", "/sha256/", "sha256:", "/commit/"};
    const bool can_have_hash = is_download(host);
    char *at = host + strcspn(host, "/?#" URL_ENDS);
    while (*at && !strchr("?#" URL_ENDS, *at)) {
        const size_t length = strspn(at, KEY_CHARACTERS);
        const bool is_cut = strncmp(at + length, CUT_MARK, strlen(CUT_MARK)) == 0;
        const bool is_key =
            length >= (is_cut ? PART_MIN : KEY_MIN) && is_random(at, length, can_have_hash);
        if (is_key && !ends_with_any(host, (size_t)(at - host), before_hash, COUNT(before_hash)))
            at = mask_bytes(at, length, end);
        else
            at += length > 0 ? length : 1;
    }
    return at;
}

static bool is_parameter_public(const char *parameter)
{
    static const char *const names[] = {"checksum=", "archive=", "height=", "page=", "per_page="};
    for (size_t i = 0; i < COUNT(names); i++)
        if (strncmp(parameter, names[i], strlen(names[i])) == 0)
            return true;
    return false;
}

/* Masks the values in the query that begins at `at`, if one does. A parameter without a name is all
 * value. */
static void hide_in_query(char *at, const char *end)
{
    for (; *at == '?' || *at == '&'; at += strcspn(at, "?&#" URL_ENDS)) {
        if (is_parameter_public(++at))
            continue;
        const size_t name = strcspn(at, "=&#" URL_ENDS);
        if (at[name] == '=' && name < KEY_MIN)
            at += name + 1;
        const size_t length = measure_value(at, "&#" URL_ENDS);
        if (length > 0)
            at = mask_bytes(at, length, end);
    }
}

/* Masks the URL whose login or host begins at `host`. One without a host names a file. */
static void hide_in_url(char *host, const char *end)
{
    const size_t login = measure_login(host);
    if (login > 0)
        host = mask_bytes(host, login, end);
    if (*host != '/')
        hide_in_query(hide_in_path(host + (*host == '@'), end), end);
}

/* --- the values of secrets' names --- */

enum name_kind { NAME_HARMLESS, NAME_OF_ANY_KEY, NAME_OF_SECRET };

/* Classifies a name by its ending, so that db_password counts, and token_file does not. The key of
 * a store is no secret, and neither is a public one. */
static enum name_kind classify_name(const char *name, size_t length)
{
    static const char *const secrets[] = {
        "password",    "passwd",     "passphrase", "_pass",     "-pass",   "_pwd",
        "secret",      "token",      "mnemonic",   "jwt",       "cookie",  "authorization",
        "credentials", "apikey",     "api_key",    "api-key",   "privkey", "priv_key",
        "private_key", "privatekey", "access_key", "secret_key"};
    static const char *const whole_names[] = {"pass", "pwd", "auth"};
    static const char *const public_keys[] = {"pubkey", "pub_key", "public_key", "publickey"};
    if (ends_with_any(name, length, secrets, COUNT(secrets)))
        return NAME_OF_SECRET;
    for (size_t i = 0; name[length] != ':' && i < COUNT(whole_names); i++) /* "auth" is a module */
        if (length == strlen(whole_names[i]) && strncmp(name, whole_names[i], length) == 0)
            return NAME_OF_SECRET;
    const bool is_public = ends_with_any(name, length, public_keys, COUNT(public_keys));
    return ends_with(name, length, "key") && !is_public ? NAME_OF_ANY_KEY : NAME_HARMLESS;
}

/* Returns whether a word after "name: " or "--name " is a value, and not the rest of a sentence or
 * a path, as in "token: cannot be read". */
static bool is_unlike_prose(const char *word, size_t length)
{
    const bool is_path = memchr("/.~", *word, 3) != nullptr;
    const bool has_digit = strcspn(word, DIGITS) < length;
    return !is_path && length >= PART_MIN && (has_digit || length >= KEY_MIN);
}

/* Returns the length of what is between the quotation mark at `mark` and its partner. Inside
 * another quotation, both marks are escaped. */
static size_t measure_quoted(const char *mark)
{
    const bool is_inner = mark[-1] == '\\';
    const char *at = mark + 1;
    for (; *at && *at != '\n' && *at != *mark; at++) {
        if (*at == '\\' && at[1] == *mark && is_inner)
            break;
        at += *at == '\\' && at[1];
    }
    return (size_t)(at - mark - 1);
}

struct value {
    char *at;
    size_t length; /* 0: there is none */
};

/* Finds the value that follows a name, which ends at `at`. */
static struct value find_value(char *at, bool is_option)
{
    const size_t closing = strspn(at, "\\\"'"), blanks = strspn(at + closing, " ");
    char *sign = at + closing + blanks;
    const bool has_sign = *sign == '=' || (*sign == ':' && blanks == 0);
    if (!has_sign && !(is_option && blanks > 0))
        return (struct value){at, 0};
    char *value = sign + has_sign;
    const bool is_tight = has_sign && *value != ' ';
    if (*sign == ':' || blanks > 0)
        value += strspn(value, " ");
    char *mark = value + (*value == '\\');
    if (*mark == '"' || *mark == '\'')
        return (struct value){mark + 1, measure_quoted(mark)};
    const bool has_scheme = strncmp(value, "Bearer ", 7) == 0 || strncmp(value, "Basic ", 6) == 0;
    if (has_scheme)
        value = strchr(value, ' ') + 1;
    const size_t length =
        measure_value(value, strncmp(value, MASK, 3) == 0 ? "@&#" URL_ENDS : URL_ENDS);
    const bool is_certain = has_scheme || *sign == '=' || is_tight;
    return (struct value){value, is_certain || is_unlike_prose(value, length) ? length : 0};
}

/* A name after a "/" is that of a file or a host. */
static void hide_named_values(char *text, const char *end)
{
    for (char *at = text; *(at += strcspn(at, KEY_CHARACTERS));) {
        const char *name = at;
        at += strspn(at, KEY_CHARACTERS ".");
        const bool is_in_path = name > text && name[-1] == '/' && *at != '=';
        const enum name_kind kind = classify_name(name, (size_t)(at - name));
        if (kind == NAME_HARMLESS || is_in_path)
            continue;
        const struct value value = find_value(at, strncmp(name, "--", 2) == 0);
        const size_t run = strspn(value.at, KEY_CHARACTERS);
        const bool is_secret =
            kind == NAME_OF_SECRET || (run >= KEY_MIN && is_random(value.at, run, false));
        if (value.length > 0 && is_secret)
            at = mask_bytes(value.at, value.length, end);
    }
}

char *url_hide_secrets(char *text, size_t size)
{
    for (char *at = text; (at = strstr(at, "://")) != nullptr;)
        hide_in_url(at += strlen("://"), text + size - 1);
    hide_named_values(text, text + size - 1);
    return text;
}

char *url_hide_in_address(char *address, size_t size)
{
    if (!strstr(address, "://"))
        hide_in_url(address, address + size - 1);
    return url_hide_secrets(address, size);
}

struct url_shown url_copy_shown(const char *url)
{
    struct url_shown shown;
    snprintf(shown.text, sizeof shown.text, "%s", url);
    url_hide_secrets(shown.text, sizeof shown.text);
    return shown;
}
