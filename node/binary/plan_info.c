/* Parses the `info` of an upgrade plan, and the addresses and checksums in it (plan_info.h). */
#include "node/binary/plan_info.h"

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/utsname.h>

#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "proto/query/query.h"
#include "proto/base/url_secret.h"

#define BLANKS " \t\r\n"

/* --- checksums --- */

static const struct {
    const char *kind;
    size_t digits;
} checksums[] = {{"md5", 32}, {"sha1", 40}, {"sha256", 64}, {"sha512", 128}};
#define CHECKSUMS (sizeof checksums / sizeof *checksums)

bool plan_info_is_checksum_valid(const char *kind, const char *hex)
{
    size_t digits = strspn(hex, "0123456789abcdefABCDEF");
    for (size_t i = 0; i < CHECKSUMS; i++)
        if (strcasecmp(checksums[i].kind, kind) == 0)
            return digits == checksums[i].digits && !hex[digits];
    return false;
}

bool plan_info_set_checksum(const char *text, struct plan_info_source *source, struct fault *fault)
{
    const char *colon = strchr(text, ':'), *hex = colon ? colon + 1 : text;
    uint8_t bytes[PLAN_INFO_CHECKSUM_MAX / 2];
    source->list[0] = source->kind[0] = source->checksum[0] = '\0';
    for (size_t i = 0; i < CHECKSUMS; i++) {
        const char *kind = checksums[i].kind;
        size_t length = strlen(kind);
        bool named = colon == text + length && strncasecmp(text, kind, length) == 0;
        if ((colon && !named) || !hex_decode(hex, strlen(hex), bytes, checksums[i].digits / 2))
            continue;
        snprintf(source->kind, sizeof source->kind, "%s", kind);
        hex_encode(bytes, checksums[i].digits / 2, source->checksum); /* in lower case */
        return true;
    }
    return fault_set(
        fault,
        "checksum=%.150s is not a checksum: expected sha256: and 64 hex digits (or md5, "
        "sha1, sha512 with theirs)",
        text);
}

/* Parses the value of "checksum=", which is a checksum or "file:" and the URL of a list. */
static bool parse_checksum_option(const char *text, struct plan_info_source *source,
                                  struct fault *fault)
{
    const char *list = text + strlen("file:");
    if (strncmp(text, "file:", 5) != 0)
        return plan_info_set_checksum(text, source, fault);
    snprintf(source->list, sizeof source->list, "%s", list);
    return strncmp(list, "http://", 7) == 0 || strncmp(list, "https://", 8) == 0 ||
           fault_set(fault, "checksum=%.80s: expected file:https://...", url_copy_shown(text).text);
}

bool plan_info_is_checksum_strong(const struct plan_info_source *source)
{
    return strcmp(source->kind, "sha256") == 0 || strcmp(source->kind, "sha512") == 0;
}

struct url_shown plan_info_redact_url(const char *url)
{
    struct url_shown shown = url_copy_shown(url);
    if (strstr(shown.text, "://"))
        shown.text[strcspn(shown.text, "?")] = '\0';
    shown.text[199] = '\0';
    return shown;
}

/* --- an address --- */

/* Decodes %XX and '+' in `size` bytes of `text`. Fails if the result is not printable ASCII or
 * does not fit. */
static bool decode_query_value(const char *text, size_t size, char *out, size_t room)
{
    size_t length = 0;
    for (size_t i = 0; i < size; i++) {
        uint8_t c = (uint8_t)text[i];
        if (c == '%' && (i + 2 >= size || !hex_decode(text + i + 1, 2, &c, 1)))
            return false;
        if (text[i] == '%')
            i += 2;
        else if (c == '+')
            c = ' ';
        if (c < ' ' || c > '~' || length + 1 >= room)
            return false;
        out[length++] = (char)c;
    }
    out[length] = '\0';
    return true;
}

/* Handles one "name=value" of the query: stores "checksum" and "archive" in `source`, and keeps
 * any other in its URL. */
static bool parse_query_parameter(const char *word, size_t size, struct plan_info_source *source,
                                  struct fault *fault)
{
    static const char *const names[] = {"checksum=", "archive="};
    char value[PLAN_INFO_URL_MAX];
    size_t which = 0, length = strlen(source->url);
    while (which < 2 && strncmp(word, names[which], strlen(names[which])) != 0)
        which++;
    if (which == 2) {
        snprintf(source->url + length, sizeof source->url - length, "%c%.*s",
                 strchr(source->url, '?') ? '&' : '?', (int)size, word);
        return true;
    }
    size_t name = strlen(names[which]);
    if (!decode_query_value(word + name, size - name, value, sizeof value))
        return fault_set(fault, "%.*s cannot be read", (int)(size < 100 ? size : 100), word);
    if (which == 1)
        source->plain = strcasecmp(value, "false") == 0 || strcasecmp(value, "f") == 0 ||
                        strcmp(value, "0") == 0;
    return which != 0 || parse_checksum_option(value, source, fault);
}

/* Moves the folder of a URL such as "https://host/x.zip//sub" into source->folder. */
static void split_archive_folder(struct plan_info_source *source)
{
    char *path = strchr(strstr(source->url, "://") + 3, '/');
    char *twice = path ? strstr(path, "//") : NULL;
    if (!twice)
        return;
    snprintf(source->folder, sizeof source->folder, "%s", twice + 2);
    *twice = '\0';
    size_t length = strlen(source->folder);
    while (length > 0 && source->folder[length - 1] == '/')
        source->folder[--length] = '\0';
}

bool plan_info_parse_address(const char *address, struct plan_info_source *source,
                             struct fault *fault)
{
    *source = (struct plan_info_source){.url = ""};
    if (strlen(address) >= PLAN_INFO_URL_MAX)
        return fault_set(fault, "%.60s...: longer than %d bytes", url_copy_shown(address).text,
                         PLAN_INFO_URL_MAX - 1);
    if (strncasecmp(address, "http://", 7) != 0 && strncasecmp(address, "https://", 8) != 0)
        return fault_set(fault, "%.150s: only http:// and https:// are fetched",
                         url_copy_shown(address).text);
    for (const char *at = address; *at; at++)
        if (*at <= ' ' || *at > '~')
            return fault_set(fault, "%.150s: a URL has no such characters",
                             url_copy_shown(address).text);
    size_t size = strcspn(address, "?#");
    snprintf(source->url, sizeof source->url, "%.*s", (int)size, address);
    split_archive_folder(source);
    for (const char *at = address + size; *at && *at != '#'; at += size) {
        size = strcspn(++at, "&#");
        if (size > 0 && !parse_query_parameter(at, size, source, fault))
            return false;
    }
    return true;
}

/* --- the plan's info --- */

const char *plan_info_get_platform(void)
{
    static const char *const machines[][2] = {
        {"x86_64", "linux/amd64"}, {"aarch64", "linux/arm64"},   {"riscv64", "linux/riscv64"},
        {"s390x", "linux/s390x"},  {"ppc64le", "linux/ppc64le"}, {"i686", "linux/386"},
        {"armv7l", "linux/arm"}};
    struct utsname here;
    for (size_t i = 0; uname(&here) == 0 && i < sizeof machines / sizeof *machines; i++)
        if (strcmp(here.machine, machines[i][0]) == 0)
            return machines[i][1];
    return "linux/unknown";
}

/* Looks a key up as Go's JSON does: the exact name first, then in any case. */
static const json_t *get_member_ignoring_case(const json_t *object, const char *name)
{
    const json_t *found = json_object_get(object, name);
    const char *key;
    json_t *value;
    if (found)
        return found;
    json_object_foreach((json_t *)object, key, value)
    {
        if (strcasecmp(key, name) == 0)
            return value;
    }
    return NULL;
}

/* Parses an address without the blanks around it. */
static bool parse_trimmed_address(const char *text, struct plan_info_source *source,
                                  struct fault *fault)
{
    char address[PLAN_INFO_URL_MAX + 1];
    snprintf(address, sizeof address, "%s", text + strspn(text, BLANKS));
    for (size_t end = strlen(address); end > 0 && strchr(BLANKS, address[end - 1]); end--)
        address[end - 1] = '\0';
    return plan_info_parse_address(address, source, fault);
}

/* Says why an info that is neither JSON nor a URL gives no binary. cosmovisor finds none there
 * either. */
static void explain_plain_text(const char *info, struct fault *fault)
{
    const char *inner = info + strspn(info, BLANKS "\"'`<");
    if (strchr(info, '{') && strcasestr(info, "binaries"))
        (void)fault_set(
            fault,
            "it is not JSON: quotes, a Markdown fence or other text surround its list of binaries");
    else if (inner > info && strncasecmp(inner, "http", 4) == 0)
        (void)fault_set(fault, "it is not a URL: quotes or a Markdown fence surround it");
    else
        (void)fault_set(fault, "it has no binary");
}

/* Takes the address for `platform`, or else for "any", from the object's "binaries". */
static enum plan_info_kind read_binaries_object(const json_t *object, const char *platform,
                                                struct plan_info_source *source,
                                                struct fault *fault)
{
    const json_t *binaries = get_member_ignoring_case(object, "binaries");
    const json_t *address = json_object_get(binaries, platform);
    if (!binaries || json_object_size(binaries) == 0) {
        (void)fault_set(fault, "it has no \"binaries\"");
        return PLAN_INFO_NONE;
    }
    if (!address)
        address = json_object_get(binaries, "any");
    if (!json_string_value(address)) {
        (void)fault_set(fault, "its \"binaries\" have neither %s nor any", platform);
        return PLAN_INFO_INVALID;
    }
    return parse_trimmed_address(json_string_value(address), source, fault) ? PLAN_INFO_BINARY
                                                                            : PLAN_INFO_INVALID;
}

enum plan_info_kind plan_info_find_binary(const char *info, const char *platform,
                                          struct plan_info_source *source, struct fault *fault)
{
    json_error_t error;
    (void)fault_set(fault, "it is longer than %d bytes, which is more than is read",
                    QUERY_INFO_MAX - 1);
    if (text_is_cut(info, QUERY_INFO_MAX))
        return PLAN_INFO_INVALID;
    info += strspn(info, BLANKS);
    explain_plain_text(*info == '{' ? "" : info, fault);
    if (*info == '{') {
        json_t *object = json_loads(info, 0, &error);
        enum plan_info_kind kind = PLAN_INFO_INVALID;
        if (object)
            kind = read_binaries_object(object, platform, source, fault);
        else
            (void)fault_set(fault, "it is not JSON: %.100s", error.text);
        json_decref(object);
        return kind;
    }
    size_t size = strcspn(info, BLANKS);
    bool sentence = info[size + strspn(info + size, BLANKS)] != '\0'; /* it may begin with a URL */
    if (sentence || (strncasecmp(info, "http://", 7) != 0 && strncasecmp(info, "https://", 8) != 0))
        return PLAN_INFO_NONE;
    return parse_trimmed_address(info, source, fault) ? PLAN_INFO_INDIRECT : PLAN_INFO_INVALID;
}
