/* The names and headlines of notifications, and their request bodies for each service. */
#include "node/notify/message.h"

#include <assert.h>
#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "node/base/json_secret.h"
#include "node/base/json_value.h"
#include "proto/base/shown.h"
#include "proto/base/utc.h"

#define LINE_MAX_BYTES (MESSAGE_TEXT_MAX + 2 * MESSAGE_MONIKER_MAX + 100)
#define SUMMARY_MAX 1000 /* of PagerDuty's 1024 characters */

static const struct {
    const char *name, *begins, *over;
} kinds[MESSAGE_KIND_COUNT] = {
    [MESSAGE_VOTE] = {"vote", "its vote is missing", "its vote is not needed any more"},
    [MESSAGE_UNREADY] = {"unready", "its node is not ready for the upgrade",
                         "nothing is missing for the upgrade any more"},
    [MESSAGE_FEW_READY] = {"few-ready", "too few are ready for the upgrade",
                           "enough are ready for the upgrade, or it is over"},
    [MESSAGE_FAILED] = {"failed", "its turn has failed", "the failed turn is over"},
    [MESSAGE_AWAY] = {"away", "it is not signing", "it signs again"},
    [MESSAGE_FROZEN] = {"frozen", "turns are frozen", "turns are no longer frozen"},
    [MESSAGE_HALTED] = {"halted", "the chain has stopped", "the chain makes blocks again"},
    [MESSAGE_DIGEST] = {"digest", "others have a different genesis",
                        "the genesis is no longer in doubt"},
    [MESSAGE_TRIAL] = {"trial", "the new chain can still be rolled back",
                       "the new chain is final, or was rolled back"},
    [MESSAGE_VERDICT] = {"verdict", "how the upgrade ended", "the upgrade is over"},
    [MESSAGE_NODE] = {"node", NULL, "its node and its agent work again"},
    [MESSAGE_SIGNING] = {"signing", "it misses blocks", "it signs again"},
    [MESSAGE_NETWORK] = {"network", "the network is short of validators",
                         "the network has its validators again"},
    [MESSAGE_CARE] = {"care", "not urgent, look at it during the day", "that is over"},
    [MESSAGE_PROPOSAL] = {"proposal", "an upgrade is being voted on", "the vote has ended"},
    [MESSAGE_TEST] = {"test", "a test", "a test is over"},
};

/* These headlines replace the usual ones at the level info, where the condition is no alarm. */
static const char *const info_headlines[MESSAGE_KIND_COUNT] = {
    [MESSAGE_HALTED] = "the chain has halted for an upgrade",
    [MESSAGE_NETWORK] = "a different validator is overdue",
};

static const char *const levels[] = {[MESSAGE_INFO] = "info",
                                     [MESSAGE_WARNING] = "warning",
                                     [MESSAGE_ERROR] = "error",
                                     [MESSAGE_CRITICAL] = "critical"};

const char *const receiver_type_names[RECEIVER_TYPE_COUNT + 1] = {
    [RECEIVER_WEBHOOK] = "webhook",   [RECEIVER_SLACK] = "slack",
    [RECEIVER_DISCORD] = "discord",   [RECEIVER_MATRIX] = "matrix",
    [RECEIVER_TELEGRAM] = "telegram", [RECEIVER_PAGERDUTY] = "pagerduty",
    [RECEIVER_COMMAND] = "command",   [RECEIVER_HEARTBEAT] = "heartbeat",
};

const char *message_kind_name(enum message_kind kind)
{
    assert(kind < MESSAGE_KIND_COUNT);
    return kinds[kind].name;
}

enum message_kind message_parse_kind(const char *name)
{
    enum message_kind kind = 0;
    while (kind < MESSAGE_KIND_COUNT && strcmp(kinds[kind].name, name) != 0)
        kind++;
    return kind;
}

const char *message_level_name(enum message_level level)
{
    return levels[level];
}

enum message_level message_parse_level(const char *name)
{
    enum message_level level = MESSAGE_INFO;
    while (*name && level < MESSAGE_CRITICAL && strcmp(name, levels[level]) != 0)
        level++;
    return level;
}

const char *message_get_headline(const struct message *message)
{
    const char *info = message->level == MESSAGE_INFO ? info_headlines[message->kind] : NULL;
    bool is_of_validator = message->kind == MESSAGE_NODE || message->kind == MESSAGE_AWAY ||
                           message->kind == MESSAGE_SIGNING;
    if (message->is_bare_end && (is_of_validator || !*message->text))
        return "this alert has ended";
    if (message->over)
        return kinds[message->kind].over;
    if (message->kind == MESSAGE_CARE && message->level >= MESSAGE_ERROR)
        return NULL; /* it cannot wait, whatever its kind says */
    return info ? info : kinds[message->kind].begins;
}

/* --- cleaning and escaping text --- */

/* Terminates a buffer of `size` bytes, and replaces the characters in it that are unsafe to
 * show. */
static void sanitize_in_place(char *text, size_t size)
{
    char shown[MESSAGE_TEXT_MAX];
    assert(size <= sizeof shown);
    text[size - 1] = '\0';
    text_shown(text, shown, size);
    memcpy(text, shown, strlen(shown) + 1);
}

void message_sanitize(struct message *message)
{
    sanitize_in_place(message->id, sizeof message->id);
    sanitize_in_place(message->began, sizeof message->began);
    sanitize_in_place(message->moniker, sizeof message->moniker);
    sanitize_in_place(message->chain_id, sizeof message->chain_id);
    sanitize_in_place(message->text, sizeof message->text);
}

const char *message_format_line(const struct message *message, char *out, size_t size)
{
    char line[LINE_MAX_BYTES];
    const char *moniker = *message->moniker ? message->moniker : "a validator";
    /* An alert's text begins with a headline of its own, which does not say that it can wait. */
    bool says_it_all = !message->over && *message->text && message->kind != MESSAGE_CARE &&
                       message->kind != MESSAGE_TEST;
    const char *headline = says_it_all ? NULL : message_get_headline(message);
    snprintf(line, sizeof line, "%s%s%s%s: %s%s%s", moniker, *message->chain_id ? " (" : "",
             message->chain_id, *message->chain_id ? ")" : "", headline ? headline : "",
             headline && *message->text ? ": " : "", message->text);
    return text_shown(line, out, size);
}

/* Returns the line as a JSON string with &, < and > escaped. Slack reads them as links, mentions or
 * entities even with formatting off. */
static json_t *escape_for_slack(const char *line)
{
    char text[5 * LINE_MAX_BYTES], *end = text;
    for (; *line; line++)
        if (*line == '&')
            end = stpcpy(end, "&amp;");
        else if (*line == '<')
            end = stpcpy(end, "&lt;");
        else if (*line == '>')
            end = stpcpy(end, "&gt;");
        else
            *end++ = *line;
    *end = '\0';
    return json_string(text);
}

/* Returns the line as a JSON string in a code block, with backticks replaced. Nothing else is
 * markup there. */
static json_t *escape_for_discord(const char *line)
{
    char text[LINE_MAX_BYTES + 8];
    snprintf(text, sizeof text, "```\n%s\n```", line);
    for (char *c = text + 4; *c != '\0' && *c != '\n'; c++)
        *c = *c == '`' ? '\'' : *c;
    return json_string(text);
}

/* Returns the line as a JSON string with an invisible word joiner after each '@' that could start a
 * mention. Telegram finds @name in any text, unless a letter precedes it. */
static json_t *escape_for_telegram(const char *line)
{
    char text[4 * LINE_MAX_BYTES], *end = text;
    for (const char *at = line; *at; at++) {
        *end++ = *at;
        if (*at == '@' && (at == line || !isalnum((unsigned char)at[-1])))
            end = stpcpy(end, "\xe2\x81\xa0");
    }
    *end = '\0';
    return json_string(text);
}

/* --- request bodies --- */

static json_t *make_webhook_body(const struct message *message)
{
    char time[UTC_TEXT_MAX], line[LINE_MAX_BYTES];
    const char *headline = message_get_headline(message);
    json_t *body = json_pack(
        "{s:i, s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:s}", "version", 1, "id",
        message->id, "began", message->began, "kind", kinds[message->kind].name, "state",
        message->over ? "over" : "begins", "level", levels[message->level], "time",
        utc_text(message->time_ms, time), "moniker", message->moniker, "chain_id",
        message->chain_id, "headline", headline ? headline : in_text(message->problem, "headline"),
        "text", message->text, "line", message_format_line(message, line, sizeof line));
    (void)json_object_update_missing_new(body, json_copy_masked(message->problem));
    return body;
}

/* Returns an event for PagerDuty's Events API v2 that triggers an incident, or resolves it if the
 * message is an end. */
static json_t *make_pagerduty_event(const struct message *message, const char *key)
{
    char time[UTC_TEXT_MAX], line[SUMMARY_MAX];
    const char *source = *message->moniker ? message->moniker : "stagger";
    return json_pack("{s:s, s:s, s:s, s:s, s:{s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:{s:s, s:s}}}",
                     "routing_key", key, "event_action", message->over ? "resolve" : "trigger",
                     "dedup_key", message->began, "client", "stagger", "payload", "summary",
                     message_format_line(message, line, sizeof line), "source", source, "severity",
                     levels[message->level], "timestamp", utc_text(message->time_ms, time),
                     "component", "validator", "group", message->chain_id, "class",
                     kinds[message->kind].name, "custom_details", "text", message->text, "code",
                     in_text(message->problem, "code"));
}

/* Returns the JSON body for this type of receiver, or NULL for the command. */
static json_t *make_request_body(const struct message *message, enum receiver_type type,
                                 const char *to)
{
    char line[LINE_MAX_BYTES];
    message_format_line(message, line, sizeof line);
    switch (type) {
    case RECEIVER_WEBHOOK:
        return make_webhook_body(message);
    case RECEIVER_SLACK:
        return json_pack("{s:o, s:b, s:b}", "text", escape_for_slack(line), "mrkdwn", 0,
                         "unfurl_links", 0);
    case RECEIVER_DISCORD:
        return json_pack("{s:o, s:{s:[]}}", "content", escape_for_discord(line), "allowed_mentions",
                         "parse");
    case RECEIVER_MATRIX:
        return json_pack("{s:s, s:s, s:{}}", "msgtype", "m.text", "body", line, "m.mentions");
    case RECEIVER_TELEGRAM:
        return json_pack("{s:s, s:o, s:{s:b}}", "chat_id", to, "text", escape_for_telegram(line),
                         "link_preview_options", "is_disabled", 1);
    case RECEIVER_PAGERDUTY:
        return make_pagerduty_event(message, to);
    default:
        return NULL;
    }
}

char *message_format_body(const struct message *message, enum receiver_type type, const char *to)
{
    json_t *object = make_request_body(message, type, to);
    char *text = object ? json_dumps(object, JSON_COMPACT) : NULL;
    json_decref(object);
    assert(text);
    return text;
}
