#include "proto/base/url_secret.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define MASK "***"
#define MASK_LENGTH (sizeof MASK - 1)
#define URL_ENDS " \t\r\n\"`<>"
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define KEY_MIN 20

/* Replaces `length` bytes at `at`, where `end` is the last byte of the room. Returns what
 * follows. */
static char *mask_bytes(char *at, size_t length, const char *end)
{
    size_t room = (size_t)(end - at), rest = strlen(at + length);
    size_t stars = room < MASK_LENGTH ? room : MASK_LENGTH;
    rest = rest < room - stars ? rest : room - stars;
    memmove(at + stars, at + length, rest);
    memset(at, '*', stars);
    at[stars + rest] = '\0';
    return at + stars;
}

/* Returns the length of user and password. A password with a bare "/" or "#" is found by the port
 * that it would leave: it is no number. Otherwise only the host's part counts, so that no URL can
 * hide where it leads. */
static size_t measure_login(const char *host)
{
    size_t authority = strcspn(host, "/?#" URL_ENDS), length = 0;
    const char *colon = *host == '[' ? NULL : memchr(host, ':', authority);
    bool is_broken = colon && !memchr(host, '@', authority) &&
                     colon + 1 + strspn(colon + 1, DIGITS) < host + authority;
    for (size_t i = 0, end = is_broken ? strcspn(host, URL_ENDS) : authority; i < end; i++)
        length = host[i] == '@' ? i : length;
    return length;
}

static bool names_secret(const char *name, size_t length)
{
    static const char *const words[] = {"token", "key",  "sig",     "secret", "pass", "pwd",
                                        "auth",  "cred", "session", "code",   "jwt",  "hmac"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        for (size_t at = 0; at + strlen(words[i]) <= length; at++)
            if (strncasecmp(name + at, words[i], strlen(words[i])) == 0)
                return true;
    return false;
}

/* A sentence can continue right after a URL. */
static size_t measure_value(const char *value)
{
    size_t length = strcspn(value, "&#" URL_ENDS);
    bool is_last = !value[length] || value[length] == ' ';
    return length > 0 && is_last && strchr(":;,)", value[length - 1]) ? length - 1 : length;
}

static void hide_in_query(char *at, const char *end)
{
    while (*(at += strcspn(at, "?&" URL_ENDS)) == '?' || *at == '&') {
        size_t name = strcspn(++at, "=?&" URL_ENDS);
        if (at[name] == '=' && names_secret(at, name) && measure_value(at + name + 1) > 0)
            at = mask_bytes(at + name + 1, measure_value(at + name + 1), end);
    }
}

char *url_hide_secrets(char *text, size_t size)
{
    for (char *at = text; (at = strstr(at, "://")) != NULL;) {
        size_t login = measure_login(at += 3);
        if (login > 0)
            at = mask_bytes(at, login, text + size - 1);
        hide_in_query(at, text + size - 1);
    }
    return text;
}

char *url_hide_path_keys(char *text, size_t size)
{
    char *at = strstr(url_hide_secrets(text, size), "://");
    for (at = at ? at + 3 : text; (at = strchr(at, '/')) != NULL;) {
        size_t length = strspn(++at, LETTERS DIGITS "-_"), digits = 0;
        for (size_t i = 0; i < length; i++)
            digits += at[i] >= '0' && at[i] <= '9';
        bool is_one_run = strspn(at, LETTERS DIGITS) >= KEY_MIN;
        if (is_one_run || (length >= KEY_MIN && digits >= 4))
            at = mask_bytes(at, length, text + size - 1);
        else
            at += length;
        /* A token can follow its owner's name and a colon, as in Telegram's /bot123:TOKEN. */
        if (*at == ':' && (length = strspn(at + 1, LETTERS DIGITS "-_")) >= KEY_MIN)
            at = mask_bytes(at + 1, length, text + size - 1);
    }
    return text;
}

struct url_shown url_copy_shown(const char *url)
{
    struct url_shown shown;
    snprintf(shown.text, sizeof shown.text, "%s", url);
    url_hide_secrets(shown.text, sizeof shown.text);
    return shown;
}
