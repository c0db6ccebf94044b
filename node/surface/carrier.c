#include "node/surface/carrier.h"

#include <assert.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/wake.h"
#include "node/rpc/http.h"
#include "node/runtime/errand.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/base/utc.h"
#include "proto/base/shown.h"

#define TIMEOUT_MS 20000
#define COMMAND_MS 60000
#define SECRET_PIECE 8 /* shorter pieces of an address are no secrets */
#define WORDS_MAX 160  /* of an answer that are shown */
#define HEADER_MAX 2100
#define MINUTE_MS INT64_C(60000)
#define DAY_MS INT64_C(86400000)

/* What is on its way to one receiver. */
struct parcel {
    struct carrier *carrier;
    enum message_shape shape;
    bool busy, moved; /* moved: sent once more, to the group's new number */
    char *body, *url; /* url: Matrix has another one for each message */
    char header[HEADER_MAX];
    const char *headers[2];
    struct rpc_url address;
    struct errand *errand;
    char line[ERRAND_LINE_MAX]; /* the last one that the command printed */
};

struct carrier {
    struct carrier_config config;
    struct rpc_http *http;
    struct parcel parcels[SHAPE_COUNT];
    char chat[24];     /* where the group of Telegram's is now; "": where the settings say */
    struct wake *soon; /* for what could not even be begun */
    bool awaited;      /* carrier_wait() runs the loop */
};

static void parcel_clear(struct parcel *parcel)
{
    free(parcel->body);
    free(parcel->url);
    OPENSSL_cleanse(parcel->header, sizeof parcel->header);
    *parcel = (struct parcel){.carrier = parcel->carrier, .shape = parcel->shape};
}

static bool is_idle(const struct carrier *carrier)
{
    for (int i = 0; i < SHAPE_COUNT; i++)
        if (carrier->parcels[i].busy)
            return false;
    return true;
}

static void finish(struct parcel *parcel, const struct carrier_answer *answer)
{
    struct carrier *carrier = parcel->carrier;
    enum message_shape shape = parcel->shape;
    parcel_clear(parcel);
    carrier->config.done(carrier->config.owner, shape, answer);
    if (carrier->awaited && is_idle(carrier))
        zloop_timer(carrier->config.loop, 0, 1, loop_end, NULL);
}

/* --- what an answer says --- */

/* Whether the text repeats a piece of what nobody else should know. */
static bool repeats(const char *text, const char *secret)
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

static bool is_secret(const struct receiver *receiver, const char *text)
{
    const char *host = strstr(receiver->url, "://");
    const char *path = host ? strchr(host + 3, '/') : NULL;
    return repeats(text, path) || repeats(text, receiver->to) || repeats(text, receiver->secret) ||
           repeats(text, receiver->password);
}

/* Services say in JSON what is wrong, or in a word. */
static void reply_words(const struct receiver *receiver, const json_t *object, const char *body,
                        size_t size, char out[WORDS_MAX])
{
    static const char *const keys[] = {"description", "error", "message"};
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
    text_shown(is_secret(receiver, whole) ? "" : whole, out, WORDS_MAX);
}

/* The header has it in seconds or as a date; Telegram and older Matrix servers say it in the body. */
static int64_t pause_of(const json_t *object, const struct rpc_http_answer *answer)
{
    const json_t *parameters = json_object_get(object, "parameters");
    json_int_t s = in_number(parameters, "retry_after");
    json_int_t ms = in_number(object, "retry_after_ms");
    if (answer->retry_after_s > 0)
        s = answer->retry_after_s;
    if (s > 0)
        ms = s < DAY_MS / 1000 ? s * 1000 : DAY_MS;
    return ms <= 0 ? 0 : ms < DAY_MS ? ms : DAY_MS;
}

/* Whoever takes no redirect, key or address now may do so when it has been put right. */
static enum carried carried_of(long status)
{
    if (status >= 200 && status < 300)
        return CARRIED;
    return status == 400 || status == 413 || status == 422 ? CARRY_REFUSED : CARRY_AGAIN;
}

static void explain(const struct carrier *carrier, const struct parcel *parcel,
                    const struct rpc_http_answer *answer, const json_t *object,
                    struct carrier_answer *out)
{
    const struct receiver *receiver = &carrier->config.receivers->list[parcel->shape];
    struct carrier_answer told = {.carried = carried_of(answer->status)};
    char words[WORDS_MAX] = "", pause[INPUT_DURATION_MAX] = "";
    if (told.carried != CARRIED)
        told.after_ms = pause_of(object, answer);
    if (told.after_ms > 0)
        input_duration_text(told.after_ms <= MINUTE_MS
                                ? told.after_ms
                                : (told.after_ms + MINUTE_MS - 1) / MINUTE_MS * MINUTE_MS,
                            pause);
    if (answer->status == 0)
        text_fit(told.text, sizeof told.text, "%s",
                 is_secret(receiver, answer->error) ? "it is unreachable" : answer->error);
    else if (answer->status >= 300 && answer->status < 400)
        snprintf(told.text, sizeof told.text,
                 "HTTP %ld, a redirect, which is not followed: use the address that it points to",
                 answer->status);
    else if (told.carried != CARRIED) {
        reply_words(receiver, object, answer->body, answer->size, words);
        snprintf(told.text, sizeof told.text, "HTTP %ld%s%s%s%s", answer->status,
                 *words ? ", " : "", words, *pause ? "; it asks for a pause of " : "", pause);
    } else if (parcel->moved)
        snprintf(told.text, sizeof told.text, "the group has a new id, set telegram_chat = %s",
                 carrier->chat);
    *out = told;
}

static void request(struct carrier *carrier, struct parcel *parcel);

/* A group of Telegram's that grows gets another number, which the answer names: the same message goes there. */
static bool follow(struct carrier *carrier, struct parcel *parcel, const json_t *object)
{
    json_int_t chat = in_number(json_object_get(object, "parameters"), "migrate_to_chat_id");
    if (parcel->shape != SHAPE_TELEGRAM || chat == 0 || parcel->moved)
        return false;
    snprintf(carrier->chat, sizeof carrier->chat, "%" JSON_INTEGER_FORMAT, chat);
    json_t *body = json_loads(parcel->body, 0, NULL);
    int failed = json_object_set_new(body, "chat_id", json_string(carrier->chat));
    free(parcel->body);
    parcel->body = json_dumps(body, JSON_COMPACT);
    assert(failed == 0 && parcel->body);
    json_decref(body);
    parcel->moved = true;
    request(carrier, parcel);
    return true;
}

static void on_answer(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct parcel *parcel = subject;
    struct carrier *carrier = owner;
    struct carrier_answer told;
    json_t *object = answer->status == 0 ? NULL : json_loadb(answer->body, answer->size, 0, NULL);
    bool goes_on = follow(carrier, parcel, object);
    if (!goes_on)
        explain(carrier, parcel, answer, object, &told);
    json_decref(object);
    if (!goes_on)
        finish(parcel, &told);
}

/* --- requests --- */

static void sign(struct parcel *parcel, const char *key)
{
    uint8_t sum[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    char hex[HEX_TEXT(EVP_MAX_MD_SIZE)];
    const uint8_t *made = HMAC(EVP_sha256(), key, (int)strlen(key), (const uint8_t *)parcel->body,
                               strlen(parcel->body), sum, &size);
    assert(made);
    hex_encode(sum, size, hex);
    snprintf(parcel->header, sizeof parcel->header, "X-Stagger-Signature: sha256=%s", hex);
}

static void on_leaves(void *owner, void *subject)
{
    const struct carrier *carrier = owner;
    const struct parcel *parcel = subject;
    if (carrier->config.leaves)
        carrier->config.leaves(carrier->config.owner, parcel->shape);
}

/* Matrix takes a message with the same id only once. */
static void set_address(struct parcel *parcel, const struct receiver *receiver, const char *id)
{
    size_t room = strlen(receiver->url) + strlen(id) + 2;
    parcel->url = malloc(room);
    assert(parcel->url);
    snprintf(parcel->url, room, "%s%s%s", receiver->url, parcel->shape == SHAPE_MATRIX ? "/" : "",
             parcel->shape == SHAPE_MATRIX ? id : "");
    parcel->address = (struct rpc_url){
        .text = parcel->url, .user = receiver->user, .password = receiver->password};
}

static void post(struct carrier *carrier, struct parcel *parcel, const struct message *message)
{
    const struct receiver *receiver = &carrier->config.receivers->list[parcel->shape];
    bool moved = parcel->shape == SHAPE_TELEGRAM && *carrier->chat;
    parcel->body = message_body(message, parcel->shape, moved ? carrier->chat : receiver->to);
    set_address(parcel, receiver, message->id);
    if (receiver->secret && parcel->shape == SHAPE_MATRIX)
        snprintf(parcel->header, sizeof parcel->header, "Authorization: Bearer %s",
                 receiver->secret);
    else if (receiver->secret)
        sign(parcel, receiver->secret);
    parcel->headers[0] = *parcel->header ? parcel->header : NULL;
    request(carrier, parcel);
}

static void request(struct carrier *carrier, struct parcel *parcel)
{
    const struct rpc_http_request request = {
        .url = &parcel->address,
        .method = parcel->shape == SHAPE_MATRIX ? "PUT" : "POST",
        .body = parcel->body,
        .size = strlen(parcel->body),
        .headers = parcel->headers,
        .leaves = on_leaves,
    };
    if (!carrier->http) {
        const struct rpc_http_config config = {.ca_file = carrier->config.ca_file,
                                               .timeout_ms = TIMEOUT_MS,
                                               .reply_max = CARRIER_REPLY_MAX,
                                               .in_flight_max = SHAPE_COUNT};
        carrier->http = rpc_http_create(carrier->config.loop, &config, on_answer, carrier);
    }
    (void)rpc_http_send(carrier->http, &request, parcel);
}

/* --- the command --- */

static void on_ended(void *owner, bool ok, const char *text)
{
    struct parcel *parcel = owner;
    struct carrier_answer answer = {.carried = ok ? CARRIED : CARRY_AGAIN};
    if (!ok)
        snprintf(answer.text, sizeof answer.text, "it %.100s%s%.150s", text,
                 *parcel->line ? ": " : "", parcel->line);
    parcel->errand = NULL;
    finish(parcel, &answer);
}

/* Out of memory or processes, or no such program. */
static void on_soon(void *owner)
{
    struct carrier *carrier = owner;
    struct parcel *parcel = &carrier->parcels[SHAPE_COMMAND];
    struct carrier_answer answer = {.carried = CARRY_AGAIN};
    snprintf(answer.text, sizeof answer.text, "%.290s", parcel->line);
    finish(parcel, &answer);
}

static void run(struct carrier *carrier, struct parcel *parcel, const struct message *message)
{
    char values[10][MESSAGE_TEXT_MAX + 2 * MESSAGE_WHO_MAX + 200], time[UTC_TEXT_MAX];
    char line[MESSAGE_TEXT_MAX + 2 * MESSAGE_WHO_MAX + 100];
    const char *const pairs[][2] = {
        {"KIND", message_kind_name(message->kind)},
        {"STATE", message->over ? "over" : "begins"},
        {"LEVEL", message_level_name(message->level)},
        {"TIME", utc_text(message->time_ms, time)},
        {"ID", message->id},
        {"BEGAN", message->began},
        {"MONIKER", message->who},
        {"CHAIN", message->chain_id},
        {"TEXT", message->text},
        {"LINE", message_line(message, line, sizeof line)},
    };
    char *environment[sizeof pairs / sizeof *pairs + 1] = {NULL};
    struct fault fault;
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        snprintf(values[i], sizeof values[i], "STAGGER_NEWS_%s=%s", pairs[i][0], pairs[i][1]);
        environment[i] = values[i];
    }
    char **words = settings_words(carrier->config.receivers->list[SHAPE_COMMAND].url, &fault);
    const struct errand_config config = {.loop = carrier->config.loop,
                                         .argv = words,
                                         .environment = environment,
                                         .timeout_ms = COMMAND_MS,
                                         .output = carrier->config.output,
                                         .as_agent = true,
                                         .owner = parcel,
                                         .last = parcel->line,
                                         .done = on_ended};
    on_leaves(carrier, parcel);
    parcel->errand = words ? errand_run(&config, &fault) : NULL;
    free(words);
    if (parcel->errand)
        return;
    text_fit(parcel->line, sizeof parcel->line, "%s", fault.text);
    wake_set(carrier->soon, 0);
}

/* --- all of them --- */

void carrier_send(struct carrier *carrier, enum message_shape shape, const struct message *message)
{
    struct parcel *parcel = &carrier->parcels[shape];
    assert(!parcel->busy && carrier->config.receivers->list[shape].url);
    parcel->busy = true;
    if (shape == SHAPE_COMMAND)
        run(carrier, parcel, message);
    else
        post(carrier, parcel, message);
}

void carrier_rest(struct carrier *carrier)
{
    if (carrier->http && is_idle(carrier))
        rpc_http_destroy(&carrier->http);
}

void carrier_wait(struct carrier *carrier, int64_t most_ms)
{
    if (is_idle(carrier))
        return;
    int timer = zloop_timer(carrier->config.loop, (size_t)most_ms, 1, loop_end, NULL);
    carrier->awaited = true;
    (void)zloop_start(carrier->config.loop);
    carrier->awaited = false;
    zloop_timer_end(carrier->config.loop, timer);
}

struct carrier *carrier_create(const struct carrier_config *config)
{
    struct carrier *carrier = calloc(1, sizeof *carrier);
    assert(carrier);
    carrier->config = *config;
    carrier->soon = wake_create(config->loop, on_soon, carrier);
    assert(carrier->soon);
    for (enum message_shape shape = 0; shape < SHAPE_COUNT; shape++)
        carrier->parcels[shape] = (struct parcel){.carrier = carrier, .shape = shape};
    return carrier;
}

void carrier_destroy(struct carrier **carrier_pointer)
{
    struct carrier *carrier = *carrier_pointer;
    if (!carrier)
        return;
    rpc_http_destroy(&carrier->http);
    for (int i = 0; i < SHAPE_COUNT; i++) {
        errand_leave(&carrier->parcels[i].errand);
        parcel_clear(&carrier->parcels[i]);
    }
    wake_destroy(&carrier->soon);
    free(carrier);
    *carrier_pointer = NULL;
}
