/* Parses the receivers of [notify], their routing rules and their quiet hours. */
#include "node/notify/receiver.h"

#include <assert.h>
#include <curl/curl.h>
#include <openssl/crypto.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/secret.h"
#include "node/settings/limits.h"
#include "proto/base/text.h"
#include "proto/base/input.h"

#define SECRET_MAX 2000
#define MINUTE_MS 60000
#define DAY_MIN 1440
#define ALL_RECEIVERS ((1u << RECEIVER_HEARTBEAT) - 1) /* that get messages */
#define WORD_MAX 24

/* The setting that enables each receiver, and that of its separate secret, if it has one. */
static const struct {
    enum setting setting, secret;
} sources[RECEIVER_TYPE_COUNT] = {
    [RECEIVER_WEBHOOK] = {SETTING_NOTIFY_WEBHOOK, SETTING_NOTIFY_WEBHOOK_SECRET},
    [RECEIVER_SLACK] = {SETTING_NOTIFY_SLACK, SETTING_COUNT},
    [RECEIVER_DISCORD] = {SETTING_NOTIFY_DISCORD, SETTING_COUNT},
    [RECEIVER_MATRIX] = {SETTING_NOTIFY_MATRIX, SETTING_NOTIFY_MATRIX_TOKEN},
    [RECEIVER_TELEGRAM] = {SETTING_NOTIFY_TELEGRAM, SETTING_COUNT},
    [RECEIVER_PAGERDUTY] = {SETTING_NOTIFY_PAGERDUTY, SETTING_COUNT},
    [RECEIVER_COMMAND] = {SETTING_NOTIFY_COMMAND, SETTING_COUNT},
    [RECEIVER_HEARTBEAT] = {SETTING_NOTIFY_HEARTBEAT_FILE, SETTING_COUNT},
};

const char *receiver_get_setting_key(enum receiver_type type)
{
    return setting_row(sources[type].setting)->key;
}

static char *copy_string(const char *text)
{
    char *made = strdup(text);
    assert(made);
    return made;
}

static void wipe_and_free(char **text)
{
    if (*text)
        OPENSSL_cleanse(*text, strlen(*text));
    free(*text);
    *text = NULL;
}

static void clear_receiver(struct receiver *receiver)
{
    wipe_and_free(&receiver->url);
    wipe_and_free(&receiver->user);
    wipe_and_free(&receiver->password);
    wipe_and_free(&receiver->to);
    wipe_and_free(&receiver->secret);
}

void receivers_clear(struct receivers *receivers)
{
    for (int i = 0; i < RECEIVER_TYPE_COUNT; i++)
        clear_receiver(&receivers->list[i]);
}

/* --- secrets --- */

/* Returns whether the text is not empty and has only printable ASCII characters without blanks. */
static bool is_printable_word(const char *text)
{
    for (const char *c = text; *c; c++)
        if (*c <= ' ' || *c > '~')
            return false;
    return *text != '\0';
}

/* Returns a secret setting's value, or the first line of the file if the value is a path. The
 * caller frees it. Returns NULL with a fault. */
static char *read_secret_setting(const struct settings *settings, enum setting setting,
                                 struct fault *fault)
{
    const char *text = settings_text(settings, setting);
    struct secret SECRET_WIPED secret = SECRET_NONE;
    char name[64];
    if (!settings_secret_is_path(text))
        return copy_string(text);
    snprintf(name, sizeof name, "%s.%s", setting_row(setting)->section, setting_row(setting)->key);
    if (!secret_read_file(name, text, SECRET_MAX, SECRET_LINE, &secret, fault))
        return NULL;
    if (is_printable_word(secret.bytes))
        return copy_string(secret.bytes);
    settings_refuse(settings, setting, fault,
                    "its first line is not valid: expected printable characters without blanks");
    return NULL;
}

/* --- URLs --- */

/* Returns one part of a parsed URL, which the caller frees, or NULL if it has none. */
static char *copy_url_part(CURLU *url, CURLUPart which, unsigned flags)
{
    char *theirs;
    if (curl_url_get(url, which, &theirs, flags) != CURLUE_OK)
        return NULL;
    char *ours = copy_string(theirs);
    curl_free(theirs);
    return ours;
}

/* Parses an http or https URL into the receiver's URL, host and credentials. The fault quotes
 * nothing, since all of it can be secret. */
static bool set_receiver_url(struct receiver *receiver, const char *text,
                             const struct settings *settings, enum setting setting,
                             struct fault *fault)
{
    CURLU *url = curl_url();
    assert(url);
    bool ok = (strncmp(text, "https://", 8) == 0 || strncmp(text, "http://", 7) == 0) &&
              curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK;
    if (ok) {
        receiver->user = copy_url_part(url, CURLUPART_USER, CURLU_URLDECODE);
        receiver->password = copy_url_part(url, CURLUPART_PASSWORD, CURLU_URLDECODE);
        (void)curl_url_set(url, CURLUPART_USER, NULL, 0);
        (void)curl_url_set(url, CURLUPART_PASSWORD, NULL, 0);
        (void)curl_url_set(url, CURLUPART_FRAGMENT, NULL, 0);
        char *host = copy_url_part(url, CURLUPART_HOST, 0);
        snprintf(receiver->host, sizeof receiver->host, "%s", host ? host : "");
        free(host);
        receiver->url = copy_url_part(url, CURLUPART_URL, 0);
    }
    curl_url_cleanup(url);
    return receiver->url || settings_refuse(settings, setting, fault,
                                            "it is not a URL such as https://example.org/hook");
}

/* Returns the text percent-encoded. The caller frees it. */
static char *escape_for_url(const char *text)
{
    char *theirs = curl_easy_escape(NULL, text, 0);
    assert(theirs);
    char *ours = copy_string(theirs);
    curl_free(theirs);
    return ours;
}

/* Returns a formatted string, which the caller frees, and leaves no copy of it on the stack. */
__attribute__((format(printf, 1, 2))) static char *format_secret_string(const char *format, ...)
{
    char text[2 * SECRET_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    char *made = copy_string(text);
    OPENSSL_cleanse(text, sizeof text);
    return made;
}

/* Returns the length of a URL without its trailing slash. */
static int length_without_slash(const char *url)
{
    int length = (int)strlen(url);
    return length > 0 && url[length - 1] == '/' ? length - 1 : length;
}

/* --- one receiver --- */

/* Returns true if the setting is given, and otherwise sets a fault. */
static bool require_setting(const struct settings *settings, enum setting setting,
                            struct fault *fault)
{
    return settings_given(settings, setting) ||
           settings_refuse(settings, setting, fault, "it is not set, and the one above needs it");
}

/* Builds the URL that sends to the configured Matrix room. The room and the token must be set. */
static bool configure_matrix(struct receiver *receiver, const struct settings *settings,
                             struct fault *fault)
{
    const char *server = settings_text(settings, SETTING_NOTIFY_MATRIX);
    if (!require_setting(settings, SETTING_NOTIFY_MATRIX_ROOM, fault) ||
        !require_setting(settings, SETTING_NOTIFY_MATRIX_TOKEN, fault))
        return false;
    char *room = escape_for_url(settings_text(settings, SETTING_NOTIFY_MATRIX_ROOM));
    char *url = format_secret_string("%.*s/_matrix/client/v3/rooms/%s/send/m.room.message",
                                     length_without_slash(server), server, room);
    bool ok = set_receiver_url(receiver, url, settings, SETTING_NOTIFY_MATRIX, fault);
    free(url);
    free(room);
    return ok;
}

/* Builds the sendMessage URL from the bot's token, and stores the chat, which must be set. */
static bool configure_telegram(struct receiver *receiver, const struct settings *settings,
                               const char *token, struct fault *fault)
{
    const char *server = settings_text(settings, SETTING_NOTIFY_TELEGRAM_URL);
    if (!require_setting(settings, SETTING_NOTIFY_TELEGRAM_CHAT, fault))
        return false;
    char *url =
        format_secret_string("%.*s/bot%s/sendMessage", length_without_slash(server), server, token);
    bool ok = set_receiver_url(receiver, url, settings, SETTING_NOTIFY_TELEGRAM_URL, fault);
    wipe_and_free(&url);
    receiver->to = copy_string(settings_text(settings, SETTING_NOTIFY_TELEGRAM_CHAT));
    return ok;
}

/* Stores PagerDuty's URL and integration key in the receiver. */
static bool configure_pagerduty(struct receiver *receiver, const struct settings *settings,
                                const char *key, struct fault *fault)
{
    receiver->to = copy_string(key);
    return set_receiver_url(receiver, settings_text(settings, SETTING_NOTIFY_PAGERDUTY_URL),
                            settings, SETTING_NOTIFY_PAGERDUTY_URL, fault);
}

/* Stores the notify command line in the receiver. Returns false if it cannot be split into
 * words. */
static bool configure_command(struct receiver *receiver, const struct settings *settings,
                              struct fault *fault)
{
    const char *text = settings_text(settings, SETTING_NOTIFY_COMMAND);
    struct fault why;
    char **words = settings_words(text, &why);
    if (words)
        snprintf(receiver->host, sizeof receiver->host, "%s", words[0]);
    free(words);
    receiver->url = copy_string(text);
    return words || settings_refuse(settings, SETTING_NOTIFY_COMMAND, fault, "%s", why.text);
}

/* Sets where the receiver of this type is reached, from its main setting. */
static bool configure_destination(struct receiver *receiver, enum receiver_type type,
                                  const struct settings *settings, struct fault *fault)
{
    if (type == RECEIVER_MATRIX)
        return configure_matrix(receiver, settings, fault);
    if (type == RECEIVER_COMMAND)
        return configure_command(receiver, settings, fault);
    char *secret = read_secret_setting(settings, sources[type].setting, fault);
    if (!secret)
        return false;
    bool ok;
    if (type == RECEIVER_TELEGRAM)
        ok = configure_telegram(receiver, settings, secret, fault);
    else if (type == RECEIVER_PAGERDUTY)
        ok = configure_pagerduty(receiver, settings, secret, fault);
    else
        ok = set_receiver_url(receiver, secret, settings, sources[type].setting, fault);
    wipe_and_free(&secret);
    return ok;
}

/* Configures one receiver from the settings: its destination and its optional secret. The fault
 * names the setting that is wrong. */
static bool configure_receiver(struct receiver *receiver, enum receiver_type type,
                               const struct settings *settings, struct fault *fault)
{
    enum setting key = sources[type].secret;
    if (!configure_destination(receiver, type, settings, fault))
        return false;
    if (key >= SETTING_COUNT || !settings_given(settings, key))
        return true;
    receiver->secret = read_secret_setting(settings, key, fault);
    return receiver->secret != NULL;
}

/* --- routing rules --- */

/* Reads the next word of a rule into `word`, in lower case and with '_' as '-', and advances *text.
 * Returns false if there is none, or it is too long. */
static bool read_next_word(const char **text, char word[WORD_MAX])
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_*";
    *text += strspn(*text, " \t");
    size_t length = strspn(*text, letters);
    if (length == 0 || length >= WORD_MAX)
        return false;
    for (size_t i = 0; i < length; i++) {
        char c = (*text)[i];
        if (c == '_')
            c = '-';
        else if (c >= 'A' && c <= 'Z')
            c = (char)(c + 'a' - 'A');
        word[i] = c;
    }
    word[length] = '\0';
    *text += length;
    *text += strspn(*text, " \t");
    return true;
}

/* Sets a fault for a word that is not a kind of alert, with the nearest one as a hint. Returns
 * false. */
static bool refuse_unknown_kind(const char *word, struct fault *fault)
{
    struct input_nearest nearest = {word, NULL, 0};
    for (enum message_kind kind = 0; kind < MESSAGE_TEST; kind++)
        input_nearest_offer(&nearest, message_kind_name(kind));
    return fault_set(fault, "\"%s\" is not a kind of alert%s; `stagger notify` lists them", word,
                     input_hint(&nearest).text);
}

/* Adds the receiver `word`, or "all" or "none", to the bits in *routes. Fails if it is unknown or
 * not configured. */
static bool parse_receiver_name(const struct receivers *receivers, const char *word,
                                uint32_t *routes, struct fault *fault)
{
    if (strcmp(word, "none") == 0)
        return true;
    if (strcmp(word, "all") == 0) {
        *routes = ALL_RECEIVERS;
        return true;
    }
    for (enum receiver_type type = 0; type < RECEIVER_HEARTBEAT; type++)
        if (strcmp(receiver_type_names[type], word) == 0) {
            *routes |= 1u << type;
            return receivers->list[type].url ||
                   fault_set(fault, "%s is used, but notify.%s is not set", word, word);
        }
    return fault_set(
        fault,
        "\"%s\" is not a receiver; expected webhook, slack, discord, matrix, telegram, pagerduty, "
        "command, all or none",
        word);
}

/* Parses and applies one rule, "KIND: RECEIVER RECEIVER", and advances *text. `named` marks the
 * kinds that have their own rule, which "all" does not override. */
static bool parse_rule(struct receivers *receivers, const char **text, bool named[],
                       struct fault *fault)
{
    char word[WORD_MAX];
    uint32_t routes = 0;
    if (!read_next_word(text, word) || **text != ':')
        return fault_set(fault, "expected rules such as frozen: slack pagerduty, vote: none");
    enum message_kind kind = message_parse_kind(word);
    bool all = strcmp(word, "all") == 0;
    if (!all && kind >= MESSAGE_TEST)
        return refuse_unknown_kind(word, fault);
    for ((*text)++; read_next_word(text, word);)
        if (!parse_receiver_name(receivers, word, &routes, fault))
            return false;
    for (enum message_kind k = 0; k < MESSAGE_TEST; k++)
        if (all ? !named[k] : k == kind)
            receivers->routes[k] = routes;
    if (!all)
        named[kind] = true;
    return true;
}

/* Parses the comma-separated rules of notify.rules. `text` can be NULL. */
static bool parse_rules(struct receivers *receivers, const char *text, struct fault *fault)
{
    bool named[MESSAGE_KIND_COUNT] = {false};
    while (text && *text) {
        if (!parse_rule(receivers, &text, named, fault))
            return false;
        if (*text && *text != ',')
            return fault_set(fault,
                             "expected a comma between two rules, and blanks between receivers");
        text += *text == ',';
        text += strspn(text, " \t");
    }
    return true;
}

/* Parses notify.urgent, the kinds of alerts that are sent even in quiet hours. */
static bool parse_urgent_kinds(struct receivers *receivers, const char *text, struct fault *fault)
{
    char word[WORD_MAX];
    while (*text) {
        if (!read_next_word(&text, word))
            return fault_set(fault, "expected kinds of alerts, with blanks between them");
        if (strcmp(word, "all") == 0)
            receivers->urgent = UINT32_MAX;
        else if (strcmp(word, "none") != 0) {
            if (message_parse_kind(word) >= MESSAGE_TEST)
                return refuse_unknown_kind(word, fault);
            receivers->urgent |= 1u << message_parse_kind(word);
        }
        text += *text == ',';
    }
    return true;
}

/* --- the interface --- */

/* Copies the fault's text to `receivers->trouble`, unless that has an earlier error. */
static void keep_first_error(struct receivers *receivers, const struct fault *fault)
{
    if (!*receivers->trouble)
        memcpy(receivers->trouble, fault->text, sizeof receivers->trouble);
}

uint32_t receivers_read(struct receivers *receivers, const struct settings *settings)
{
    struct fault fault, why;
    uint32_t count = 0;
    *receivers =
        (struct receivers){.urgent = 1u << MESSAGE_TEST,
                           .by_level = settings_is_default(settings, SETTING_NOTIFY_URGENT)};
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
        if (!settings_given(settings, sources[type].setting))
            continue;
        if (configure_receiver(&receivers->list[type], type, settings, &fault)) {
            count++;
            continue;
        }
        keep_first_error(receivers, &fault);
        clear_receiver(&receivers->list[type]);
        receivers->misconfigured |= 1u << type;
    }
    for (int i = 0; i < MESSAGE_KIND_COUNT; i++)
        receivers->routes[i] = ALL_RECEIVERS;
    if (!parse_rules(receivers, settings_text(settings, SETTING_NOTIFY_RULES), &why)) {
        settings_refuse(settings, SETTING_NOTIFY_RULES, &fault, "%s", why.text);
        keep_first_error(receivers, &fault);
        for (int i = 0; i < MESSAGE_KIND_COUNT; i++)
            receivers->routes[i] = ALL_RECEIVERS;
    }
    if (!parse_urgent_kinds(receivers, settings_text(settings, SETTING_NOTIFY_URGENT), &why)) {
        settings_refuse(settings, SETTING_NOTIFY_URGENT, &fault, "%s", why.text);
        keep_first_error(receivers, &fault);
    }
    if (!limits_hours(settings, SETTING_NOTIFY_QUIET, &receivers->quiet_from_min,
                      &receivers->quiet_to_min, &fault)) {
        receivers->quiet_from_min = receivers->quiet_to_min = 0;
        keep_first_error(receivers, &fault);
    }
    return count;
}

uint32_t receivers_select_for_message(const struct receivers *receivers,
                                      const struct message *message)
{
    uint32_t routes = receivers->routes[message->kind];
    for (int i = 0; i < RECEIVER_TYPE_COUNT; i++)
        if (!receivers->list[i].url)
            routes &= ~(1u << i);
    bool good_news = message->level == MESSAGE_INFO && !message->over;
    return good_news ? routes & ~(1u << RECEIVER_PAGERDUTY) : routes;
}

int64_t receivers_get_quiet_delay_ms(const struct receivers *receivers,
                                     const struct message *message, int64_t now_ms)
{
    int64_t from = receivers->quiet_from_min, to = receivers->quiet_to_min;
    int64_t minute = now_ms / MINUTE_MS % DAY_MIN;
    bool urgent = receivers->urgent >> message->kind & 1 ||
                  (receivers->by_level && !message->over && message->level >= MESSAGE_ERROR);
    if (from == to || urgent)
        return 0;
    bool quiet = from < to ? minute >= from && minute < to : minute >= from || minute < to;
    if (!quiet)
        return 0;
    int64_t left_min = (to - minute + DAY_MIN) % DAY_MIN;
    return (left_min == 0 ? DAY_MIN : left_min) * MINUTE_MS - now_ms % MINUTE_MS;
}
