/* Sends notifications over HTTP or through a command, and turns each answer into an outcome and a
 * text without secrets. */
#include "node/notify/sender.h"

#include <assert.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/json_value.h"
#include "node/base/wake.h"
#include "node/rpc/http.h"
#include "node/base/errand.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/base/utc.h"
#include "proto/base/shown.h"

#define TIMEOUT_MS 20000
#define COMMAND_MS 60000
#define SECRET_PIECE 8 /* shorter pieces of a secret can be shown */
#define WORDS_MAX 160  /* bytes of an answer that are shown */
#define HEADER_MAX 2100
#define MINUTE_MS INT64_C(60000)
#define DAY_MS INT64_C(86400000)

/* The message that is in flight to one receiver. */
struct delivery {
    struct sender *sender;
    enum receiver_type type;
    bool busy, moved; /* moved: sent again, to the group's new id */
    char *body, *url; /* url: differs for each message to Matrix */
    char header[HEADER_MAX];
    const char *headers[2];
    struct rpc_url address;
    struct errand *errand;
    char line[ERRAND_LINE_MAX]; /* the last one that the command printed */
};

struct sender {
    struct sender_config config;
    struct rpc_http *http;
    struct delivery deliveries[RECEIVER_TYPE_COUNT];
    char chat[24];             /* the Telegram group's new id; "": the configured one */
    struct wake *failure_wake; /* reports a command that could not be started */
    bool awaited;              /* sender_wait_until_idle() runs the loop */
};

/* Frees a delivery's request, wipes its secret header and makes it idle. */
static void clear_delivery(struct delivery *delivery)
{
    free(delivery->body);
    free(delivery->url);
    OPENSSL_cleanse(delivery->header, sizeof delivery->header);
    *delivery = (struct delivery){.sender = delivery->sender, .type = delivery->type};
}

/* Returns whether no message is in flight to any receiver. */
static bool are_all_idle(const struct sender *sender)
{
    for (int i = 0; i < RECEIVER_TYPE_COUNT; i++)
        if (sender->deliveries[i].busy)
            return false;
    return true;
}

/* Ends a delivery and reports its outcome to the owner. Stops the loop if sender_wait_until_idle()
 * was waiting for the last one. */
static void finish_delivery(struct delivery *delivery, const struct sender_result *answer)
{
    struct sender *sender = delivery->sender;
    enum receiver_type type = delivery->type;
    clear_delivery(delivery);
    sender->config.done(sender->config.owner, type, answer);
    if (sender->awaited && are_all_idle(sender))
        zloop_timer(sender->config.loop, 0, 1, loop_end, NULL);
}

/* --- interpreting answers --- */

/* Returns whether `text` contains any SECRET_PIECE consecutive characters of `secret`, which can be
 * NULL. */
static bool contains_piece_of(const char *text, const char *secret)
{
    char piece[SECRET_PIECE + 1];
    size_t length = secret ? strlen(secret) : 0;
    for (size_t i = 0; i + SECRET_PIECE <= length; i++) {
        memcpy(piece, secret + i, SECRET_PIECE);
        piece[SECRET_PIECE] = '\0';
        if (strstr(text, piece))
            return true;
    }
    return false;
}

/* Returns whether `text` contains a piece of the receiver's URL path, destination, key or
 * password. */
static bool leaks_secret(const struct receiver *receiver, const char *text)
{
    const char *host = strstr(receiver->url, "://");
    const char *path = host ? strchr(host + 3, '/') : NULL;
    return contains_piece_of(text, path) || contains_piece_of(text, receiver->to) ||
           contains_piece_of(text, receiver->secret) || contains_piece_of(text, receiver->password);
}

/* Writes a service's error message into `out`: from the usual JSON members, or the first line of a
 * plain body. It is "" for HTML, or if it would leak a secret. */
static void extract_error_text(const struct receiver *receiver, const json_t *object,
                               const char *body, size_t size, char out[WORDS_MAX])
{
    static const char *const keys[] = {"description", "error", "message", "msg"};
    char plain[WORDS_MAX];
    const char *text = NULL;
    for (size_t i = 0; i < sizeof keys / sizeof *keys && !text; i++)
        text = json_string_value(json_object_get(object, keys[i]));
    const char *more = json_string_value(json_array_get(json_object_get(object, "errors"), 0));
    snprintf(plain, sizeof plain, "%.*s", (int)(size < sizeof plain ? size : sizeof plain - 1),
             body);
    plain[strcspn(plain, "\r\n")] = '\0';
    if (!object)
        text = *plain == '<' ? "" : plain;
    char whole[2 * WORDS_MAX];
    snprintf(whole, sizeof whole, "%.150s%s%.150s", text ? text : "", more ? ": " : "",
             more ? more : "");
    text_shown(leaks_secret(receiver, whole) ? "" : whole, out, WORDS_MAX);
}

/* Returns the pause that a service asks for, at most a day, or 0. The header gives it in seconds or
 * as a date; Telegram and older Matrix servers give it in the body. */
static int64_t read_retry_after_ms(const json_t *object, const struct rpc_http_answer *answer)
{
    const json_t *parameters = json_object_get(object, "parameters");
    json_int_t s = in_number(parameters, "retry_after");
    json_int_t ms = in_number(object, "retry_after_ms");
    if (answer->retry_after_s > 0)
        s = answer->retry_after_s;
    if (s > 0)
        ms = s < DAY_MS / 1000 ? s * 1000 : DAY_MS;
    if (ms <= 0)
        return 0;
    return ms < DAY_MS ? ms : DAY_MS;
}

/* Maps an HTTP status to delivered, refused or "try again". A redirect or a rejected key or URL is
 * tried again, since someone might fix it. */
static enum sender_outcome classify_http_status(long status)
{
    if (status >= 200 && status < 300)
        return SENDER_DELIVERED;
    return status == 400 || status == 413 || status == 422 ? SENDER_REFUSED : SENDER_RETRY;
}

/* Returns whether a monitor has ignored the heartbeat in spite of its status 200. Healthchecks then
 * adds a remark to its "OK", as in "OK (not found)". Uptime Kuma's answer has the member `ok`. */
static bool is_heartbeat_ignored(const struct rpc_http_answer *answer, const json_t *object)
{
    static const char remark[] = "OK (";
    return json_is_false(json_object_get(object, "ok")) ||
           (answer->size >= strlen(remark) && memcmp(answer->body, remark, strlen(remark)) == 0);
}

/* Fills `out` with the outcome of an HTTP answer, the pause that it asks for, and a text for the
 * operator. */
static void interpret_answer(const struct sender *sender, const struct delivery *delivery,
                             const struct rpc_http_answer *answer, const json_t *object,
                             struct sender_result *out)
{
    const struct receiver *receiver = &sender->config.receivers->list[delivery->type];
    struct sender_result result = {.outcome = classify_http_status(answer->status)};
    char words[WORDS_MAX] = "", pause[INPUT_DURATION_MAX] = "";
    if (delivery->type == RECEIVER_HEARTBEAT && result.outcome == SENDER_DELIVERED &&
        is_heartbeat_ignored(answer, object))
        result.outcome = SENDER_RETRY;
    if (result.outcome != SENDER_DELIVERED)
        result.after_ms = read_retry_after_ms(object, answer);
    if (result.after_ms > 0)
        input_duration_text(result.after_ms <= MINUTE_MS
                                ? result.after_ms
                                : (result.after_ms + MINUTE_MS - 1) / MINUTE_MS * MINUTE_MS,
                            pause);
    if (answer->status == 0)
        text_fit(result.text, sizeof result.text, "%s",
                 leaks_secret(receiver, answer->error) ? "it is unreachable" : answer->error);
    else if (answer->status >= 300 && answer->status < 400)
        snprintf(result.text, sizeof result.text,
                 "HTTP %ld, a redirect, which is not followed: use the address that it points to",
                 answer->status);
    else if (result.outcome != SENDER_DELIVERED) {
        extract_error_text(receiver, object, answer->body, answer->size, words);
        snprintf(result.text, sizeof result.text, "HTTP %ld%s%s%s%s", answer->status,
                 *words ? ", " : "", words, *pause ? "; it asks for a pause of " : "", pause);
    } else if (delivery->moved)
        snprintf(result.text, sizeof result.text, "the group has a new id, set telegram_chat = %s",
                 sender->chat);
    *out = result;
}

static void submit_request(struct sender *sender, struct delivery *delivery);

/* Sends the message again if Telegram answers that the group has a new id, as happens when it
 * grows. Returns whether it did. */
static bool follow_telegram_migration(struct sender *sender, struct delivery *delivery,
                                      const json_t *object)
{
    json_int_t chat = in_number(json_object_get(object, "parameters"), "migrate_to_chat_id");
    if (delivery->type != RECEIVER_TELEGRAM || chat == 0 || delivery->moved)
        return false;
    snprintf(sender->chat, sizeof sender->chat, "%" JSON_INTEGER_FORMAT, chat);
    json_t *body = json_loads(delivery->body, 0, NULL);
    int failed = json_object_set_new(body, "chat_id", json_string(sender->chat));
    free(delivery->body);
    delivery->body = json_dumps(body, JSON_COMPACT);
    assert(failed == 0 && delivery->body);
    json_decref(body);
    delivery->moved = true;
    submit_request(sender, delivery);
    return true;
}

/* Finishes a delivery with the service's answer, unless it is sent again to a moved Telegram
 * group. */
static void on_http_answer(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct delivery *delivery = subject;
    struct sender *sender = owner;
    struct sender_result result;
    json_t *object = answer->status == 0 ? NULL : json_loadb(answer->body, answer->size, 0, NULL);
    bool goes_on = follow_telegram_migration(sender, delivery, object);
    if (!goes_on)
        interpret_answer(sender, delivery, answer, object, &result);
    json_decref(object);
    if (!goes_on)
        finish_delivery(delivery, &result);
}

/* --- HTTP requests --- */

/* Sets the header X-Stagger-Signature to the HMAC-SHA256 of the body. */
static void add_signature_header(struct delivery *delivery, const char *key)
{
    uint8_t sum[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    char hex[HEX_TEXT(EVP_MAX_MD_SIZE)];
    const uint8_t *made = HMAC(EVP_sha256(), key, (int)strlen(key), (const uint8_t *)delivery->body,
                               strlen(delivery->body), sum, &size);
    assert(made);
    hex_encode(sum, size, hex);
    snprintf(delivery->header, sizeof delivery->header, "X-Stagger-Signature: sha256=%s", hex);
}

/* Tells the owner that the receiver might have the message from now on. */
static void on_sending_started(void *owner, void *subject)
{
    const struct sender *sender = owner;
    const struct delivery *delivery = subject;
    if (sender->config.sending)
        sender->config.sending(sender->config.owner, delivery->type);
}

/* Sets the delivery's URL and credentials. For Matrix it appends the message's id, by which the
 * server accepts a message only once. */
static void set_request_url(struct delivery *delivery, const struct receiver *receiver,
                            const char *id)
{
    size_t room = strlen(receiver->url) + strlen(id) + 2;
    delivery->url = malloc(room);
    assert(delivery->url);
    snprintf(delivery->url, room, "%s%s%s", receiver->url,
             delivery->type == RECEIVER_MATRIX ? "/" : "",
             delivery->type == RECEIVER_MATRIX ? id : "");
    delivery->address = (struct rpc_url){
        .text = delivery->url, .user = receiver->user, .password = receiver->password};
}

/* Builds the body, URL and authentication header for the receiver's service, and sends the
 * request. */
static void send_over_http(struct sender *sender, struct delivery *delivery,
                           const struct message *message)
{
    const struct receiver *receiver = &sender->config.receivers->list[delivery->type];
    bool moved = delivery->type == RECEIVER_TELEGRAM && *sender->chat;
    delivery->body =
        message_format_body(message, delivery->type, moved ? sender->chat : receiver->to);
    set_request_url(delivery, receiver, message->id);
    if (receiver->secret && delivery->type == RECEIVER_MATRIX)
        snprintf(delivery->header, sizeof delivery->header, "Authorization: Bearer %s",
                 receiver->secret);
    else if (receiver->secret)
        add_signature_header(delivery, receiver->secret);
    delivery->headers[0] = *delivery->header ? delivery->header : NULL;
    submit_request(sender, delivery);
}

static const char *choose_method(enum receiver_type type)
{
    if (type == RECEIVER_HEARTBEAT)
        return "GET";
    return type == RECEIVER_MATRIX ? "PUT" : "POST";
}

/* Sends a delivery's prepared request, and creates the HTTP client first if there is none. */
static void submit_request(struct sender *sender, struct delivery *delivery)
{
    const struct rpc_http_request request = {
        .url = &delivery->address,
        .method = choose_method(delivery->type),
        .body = delivery->body,
        .size = delivery->body ? strlen(delivery->body) : 0,
        .headers = delivery->headers,
        .leaves = on_sending_started,
    };
    if (!sender->http) {
        const struct rpc_http_config config = {.ca_file = sender->config.ca_file,
                                               .timeout_ms = TIMEOUT_MS,
                                               .reply_max = SENDER_REPLY_MAX,
                                               .in_flight_max = RECEIVER_TYPE_COUNT};
        sender->http = rpc_http_create(sender->config.loop, &config, on_http_answer, sender);
    }
    (void)rpc_http_send(sender->http, &request, delivery);
}

static void request_heartbeat_url(struct sender *sender, struct delivery *delivery)
{
    set_request_url(delivery, &sender->config.receivers->list[RECEIVER_HEARTBEAT], "");
    submit_request(sender, delivery);
}

/* --- the command --- */

/* Finishes the delivery with the command's result. A failure quotes its last line of output, and is
 * tried again. */
static void on_command_exited(void *owner, bool ok, const char *text)
{
    struct delivery *delivery = owner;
    struct sender_result answer = {.outcome = ok ? SENDER_DELIVERED : SENDER_RETRY};
    if (!ok)
        snprintf(answer.text, sizeof answer.text, "it %.100s%s%.150s", text,
                 *delivery->line ? ": " : "", delivery->line);
    delivery->errand = NULL;
    finish_delivery(delivery, &answer);
}

/* Reports from the event loop that the command could not be started, for lack of memory, processes
 * or the program. */
static void on_command_not_started(void *owner)
{
    struct sender *sender = owner;
    struct delivery *delivery = &sender->deliveries[RECEIVER_COMMAND];
    struct sender_result answer = {.outcome = SENDER_RETRY};
    snprintf(answer.text, sizeof answer.text, "%.290s", delivery->line);
    finish_delivery(delivery, &answer);
}

/* Starts the notify command with the message in STAGGER_NEWS_* environment variables. */
static void send_through_command(struct sender *sender, struct delivery *delivery,
                                 const struct message *message)
{
    char values[11][MESSAGE_TEXT_MAX + 2 * MESSAGE_MONIKER_MAX + 200], time[UTC_TEXT_MAX];
    char line[MESSAGE_TEXT_MAX + 2 * MESSAGE_MONIKER_MAX + 100];
    const char *const pairs[][2] = {
        {"KIND", message_kind_name(message->kind)},
        {"CODE", in_text(message->problem, "code")},
        {"STATE", message->over ? "over" : "begins"},
        {"LEVEL", message_level_name(message->level)},
        {"TIME", utc_text(message->time_ms, time)},
        {"ID", message->id},
        {"BEGAN", message->began},
        {"MONIKER", message->moniker},
        {"CHAIN", message->chain_id},
        {"TEXT", *message->text || !message->over ? message->text : message_get_headline(message)},
        {"LINE", message_format_line(message, line, sizeof line)},
    };
    char *environment[sizeof pairs / sizeof *pairs + 1] = {NULL};
    struct fault fault;
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        snprintf(values[i], sizeof values[i], "STAGGER_NEWS_%s=%s", pairs[i][0], pairs[i][1]);
        environment[i] = values[i];
    }
    char **words = settings_words(sender->config.receivers->list[RECEIVER_COMMAND].url, &fault);
    const struct errand_config config = {.loop = sender->config.loop,
                                         .argv = words,
                                         .environment = environment,
                                         .timeout_ms = COMMAND_MS,
                                         .output = sender->config.output,
                                         .as_agent = true,
                                         .owner = delivery,
                                         .last = delivery->line,
                                         .done = on_command_exited};
    on_sending_started(sender, delivery);
    delivery->errand = words ? errand_run(&config, &fault) : NULL;
    free(words);
    if (delivery->errand)
        return;
    text_fit(delivery->line, sizeof delivery->line, "%s", fault.text);
    wake_set(sender->failure_wake, 0);
}

/* --- the interface --- */

void sender_start_delivery(struct sender *sender, enum receiver_type type,
                           const struct message *message)
{
    struct delivery *delivery = &sender->deliveries[type];
    assert(!delivery->busy && sender->config.receivers->list[type].url);
    delivery->busy = true;
    if (type == RECEIVER_COMMAND)
        send_through_command(sender, delivery, message);
    else if (type == RECEIVER_HEARTBEAT)
        request_heartbeat_url(sender, delivery);
    else
        send_over_http(sender, delivery, message);
}

void sender_close_if_idle(struct sender *sender)
{
    if (sender->http && are_all_idle(sender))
        rpc_http_destroy(&sender->http);
}

void sender_wait_until_idle(struct sender *sender, int64_t most_ms)
{
    if (are_all_idle(sender))
        return;
    int timer = zloop_timer(sender->config.loop, (size_t)most_ms, 1, loop_end, NULL);
    sender->awaited = true;
    (void)zloop_start(sender->config.loop);
    sender->awaited = false;
    zloop_timer_end(sender->config.loop, timer);
}

struct sender *sender_create(const struct sender_config *config)
{
    struct sender *sender = calloc(1, sizeof *sender);
    assert(sender);
    sender->config = *config;
    sender->failure_wake = wake_create(config->loop, on_command_not_started, sender);
    assert(sender->failure_wake);
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        sender->deliveries[type] = (struct delivery){.sender = sender, .type = type};
    return sender;
}

void sender_destroy(struct sender **sender_pointer)
{
    struct sender *sender = *sender_pointer;
    if (!sender)
        return;
    rpc_http_destroy(&sender->http);
    for (int i = 0; i < RECEIVER_TYPE_COUNT; i++) {
        errand_leave(&sender->deliveries[i].errand);
        clear_delivery(&sender->deliveries[i]);
    }
    wake_destroy(&sender->failure_wake);
    free(sender);
    *sender_pointer = NULL;
}
