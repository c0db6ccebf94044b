/* What `stagger tx` prints on standard output. The keys of its JSON stand in node/guide/JSON.md. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "node/base/json_value.h"
#include "node/command/tx.h"
#include "proto/base/encoding.h"

#define LABEL_COLUMNS 16

static void line(const char *label, const char *text)
{
    print_line(stdout, "%-*s %s", LABEL_COLUMNS, label, text);
}

static void number_line(const char *label, uint64_t number)
{
    print_line(stdout, "%-*s %" PRIu64, LABEL_COLUMNS, label, number);
}

static void coin_text(const struct tx_request *request, char out[TX_DENOM_MAX + 32])
{
    if (request->fee_denom && request->fee_amount)
        snprintf(out, TX_DENOM_MAX + 32, "%" PRIu64 "%s", request->fee_amount, request->fee_denom);
    else
        snprintf(out, TX_DENOM_MAX + 32, "none");
}

/* --- offline --- */

void tx_show_made(const struct tx_wish *wish, const struct tx_made *made)
{
    char address[BECH32_TEXT_MAX], hash[HEX_TEXT(HASH_SIZE)];
    char *bytes = malloc(HEX_TEXT(made->size));
    assert(bytes);
    hex_encode(made->bytes, made->size, bytes);
    hex_encode_upper(made->hash, HASH_SIZE, hash);
    tx_request_address(&wish->request, address);
    if (wish->json)
        json_print(json_pack("{s:s,s:s,s:s}", "tx", bytes, "hash", hash, "address", address));
    else
        printf("%-*s %s\n%-*s %s\n%-*s %s\n", LABEL_COLUMNS, "tx", bytes, LABEL_COLUMNS, "hash",
               hash, LABEL_COLUMNS, "address", address);
    free(bytes);
}

/* --- drafts --- */

/* The address of 20 bytes with a prefix such as "kiravaloper". */
static void address_text(const struct tx_request *request, const char *tail,
                         const uint8_t address[ACCOUNT_ADDRESS_SIZE], char out[BECH32_TEXT_MAX])
{
    char prefix[BECH32_TEXT_MAX];
    snprintf(prefix, sizeof prefix, "%.60s%s", request->prefix, tail);
    if (!bech32_encode(prefix, address, ACCOUNT_ADDRESS_SIZE, out))
        out[0] = '\0';
}

static const char *option_name(uint32_t option)
{
    static const char *const names[] = {"unspecified", "yes", "abstain", "no", "veto"};
    return option < sizeof names / sizeof names[0] ? names[option] : "unknown";
}

static json_t *message_json(const struct tx_request *request, const struct tx_message *message)
{
    char validator[BECH32_TEXT_MAX], recipient[BECH32_TEXT_MAX];
    bool votes = message->kind == TX_MESSAGE_VOTE;
    address_text(request, "valoper", message->validator, validator);
    address_text(request, "", message->recipient, recipient);
    return json_pack(
        "{s:o, s:s*, s:s*, s:o*, s:o*, s:s*, s:o*}", "type_url", json_text(message->type_url),
        "validator", message->has_validator ? validator : NULL, "recipient",
        message->has_recipient ? recipient : NULL, "amount",
        message->amount_count ? json_pack("{s:s, s:s}", "denom", message->amount[0].denom, "amount",
                                          message->amount[0].amount)
                              : NULL,
        "proposal", votes ? json_number(message->proposal) : NULL, "option",
        votes ? option_name(message->option) : NULL, "name",
        message->name[0] ? json_text(message->name) : NULL);
}

static json_t *plan_json(const struct tx_request *request)
{
    const struct tx_plan *plan = request->plan;
    const struct query_plan same = {.upgrade_time_s = plan->upgrade_time,
                                    .instate = plan->instate,
                                    .skip_handler = plan->skip_handler};
    char moment[UTC_TEXT_MAX];
    json_t *resources = json_array();
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct tx_resource *r = &plan->resources[i];
        json_array_append_new(resources,
                              json_pack("{s:s?,s:s?,s:s?,s:s?}", "id", r->id, "url", r->url,
                                        "version", r->version, "checksum", r->checksum));
    }
    return json_pack(
        "{s:s?,s:s,s:s?,s:s?,s:o,s:I,s:s?,s:s?,s:s?,s:s?,s:I,s:s?,s:b,s:b,s:b,s:I,s:s?}", "name",
        plan->name, "kind", chain_upgrade_kind(&same), "title", request->title, "description",
        request->description, "resources", resources, "upgrade_time",
        (json_int_t)plan->upgrade_time, "upgrade_time_utc",
        plan->upgrade_time > 0 ? plan_view_format_time(plan->upgrade_time, moment) : NULL,
        "old_chain_id", plan->old_chain_id, "new_chain_id", plan->new_chain_id, "rollback_checksum",
        plan->rollback_checksum, "max_enrolment_duration", (json_int_t)plan->max_enrolment_s,
        "memo", plan->memo, "instate", plan->instate, "reboot_required", plan->reboot_required,
        "skip_handler", plan->skip_handler, "height", (json_int_t)plan->height, "info", plan->info);
}

static void draft_json(const struct tx_request *request, const struct tx_decoded *tx)
{
    char address[BECH32_TEXT_MAX], fee[TX_DENOM_MAX + 32];
    json_t *messages = json_array();
    tx_request_address(request, address);
    coin_text(request, fee);
    for (uint32_t i = 0; i < tx->message_count; i++)
        json_array_append_new(messages, message_json(request, &tx->messages[i]));
    json_print(json_pack("{s:b, s:o, s:s, s:o, s:o, s:s?, s:o, s:o, s:o, s:o, s:o*}", "dry_run", 1,
                         "chain_id", json_text(request->chain_id), "address", address,
                         "account_number", json_number(request->account_number), "sequence",
                         json_number(tx->sequence), "fee", tx->fee_count ? fee : NULL, "gas",
                         json_number(tx->gas), "timeout_height", json_number(tx->timeout_height),
                         "memo", json_text(tx->memo), "messages", messages, "plan",
                         request->action == TX_DO_SUBMIT_UPGRADE ? plan_json(request) : NULL));
}

/* What is there, a line each. Takes the object. */
static void object_lines(json_t *object)
{
    json_t *zero = json_integer(0), *value;
    char label[40];
    const char *key;
    json_object_foreach(object, key, value)
    {
        bool empty = json_is_null(value) || json_is_false(value) || json_equal(value, zero) ||
                     (json_is_array(value) && json_array_size(value) == 0);
        char *text = empty || json_is_string(value)
                         ? NULL
                         : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_ENSURE_ASCII);
        snprintf(label, sizeof label, "  %s", key);
        if (!empty)
            line(label, text ? text : json_string_value(value));
        free(text);
    }
    json_decref(zero);
    json_decref(object);
}

static void message_lines(const struct tx_request *request, const struct tx_message *message)
{
    json_t *object = message_json(request, message);
    line("message", message->type_url);
    (void)json_object_del(object, "type_url");
    if (message->amount_count)
        json_object_set_new(
            object, "amount",
            json_sprintf("%s%s", message->amount[0].amount, message->amount[0].denom));
    object_lines(object);
}

static void plan_lines(const struct tx_request *request)
{
    json_t *plan = plan_json(request);
    (void)json_object_del(plan, "name");
    (void)json_object_del(plan, "upgrade_time"); /* people read the other one */
    object_lines(plan);
}

static void draft_lines(const struct tx_request *request, const struct tx_decoded *tx)
{
    char address[BECH32_TEXT_MAX], fee[TX_DENOM_MAX + 32];
    tx_request_address(request, address);
    coin_text(request, fee);
    puts("Nothing was sent. This would be sent:");
    for (uint32_t i = 0; i < tx->message_count; i++)
        message_lines(request, &tx->messages[i]);
    if (request->action == TX_DO_SUBMIT_UPGRADE)
        plan_lines(request);
    line("signer", address);
    line("chain id", request->chain_id);
    number_line("account number", request->account_number);
    number_line("sequence", tx->sequence);
    line("fee", fee);
    number_line("gas limit", tx->gas);
    if (tx->timeout_height)
        number_line("timeout height", tx->timeout_height);
    else
        line("timeout height", "none");
    line("memo", tx->memo);
    puts(
        "not checked: whether the key signs it and the chain accepts it: a dry run signs and sends nothing");
}

void tx_show_draft(const struct tx_wish *wish, const struct tx_made *made)
{
    struct tx_decoded tx;
    struct fault fault;
    bool good = tx_decode(made->bytes, made->size, &tx, &fault);
    assert(good); /* what was built can be read */
    (wish->json ? draft_json : draft_lines)(&wish->request, &tx);
    tx_decoded_destroy(&tx);
}

/* --- sent --- */

/* Takes the rest. */
static void print_sent(const struct tx_request *request, const struct chain_result *result,
                       json_t *rest)
{
    char address[BECH32_TEXT_MAX];
    tx_request_address(request, address);
    json_t *object = json_pack("{s:o, s:s, s:o, s:o}", "hash", json_hex(result->hash, HASH_SIZE),
                               "address", address, "sequence", json_number(result->sequence),
                               "timeout_height", json_number(result->timeout_height));
    (void)json_object_update_new(object, rest);
    json_print(object);
}

void tx_show_sent(const struct tx_wish *wish, const struct chain_result *result)
{
    char text[HEX_TEXT(HASH_SIZE)];
    hex_encode_upper(result->hash, HASH_SIZE, text);
    if (wish->json)
        print_sent(&wish->request, result, json_pack("{s:s}", "outcome", "sent"));
    else
        puts(text);
}

static const char *outcome_name(enum chain_outcome outcome)
{
    static const char *const names[] = {[CHAIN_INCLUDED] = "included",
                                        [CHAIN_REFUSED] = "refused",
                                        [CHAIN_TIMED_OUT] = "timed-out",
                                        [CHAIN_FAILED] = "failed"};
    return names[outcome];
}

static void result_json(const struct tx_request *request, const struct chain_result *result,
                        bool happened)
{
    bool included = result->outcome == CHAIN_INCLUDED;
    bool judged = included || result->outcome == CHAIN_REFUSED;
    const char *advice = result->advice && result->code ? result->advice->advice : NULL;
    print_sent(request, result,
               json_pack("{s:s, s:b, s:o, s:o*, s:o*, s:o*, s:o*, s:o*, s:o}", "outcome",
                         outcome_name(result->outcome), "happened", happened, "fee",
                         json_number(result->fee), "height",
                         included ? json_number((uint64_t)result->height) : NULL, "code",
                         !judged          ? NULL
                         : result->untold ? json_null()
                                          : json_integer(result->code),
                         "codespace", judged ? json_text(result->codespace) : NULL, "log",
                         judged ? json_text(result->log) : NULL, "advice",
                         advice ? json_text(advice) : NULL, "text", json_text(result->text)));
}

static void result_lines(const struct chain_result *result, bool happened)
{
    char hash[HEX_TEXT(HASH_SIZE)];
    hex_encode_upper(result->hash, HASH_SIZE, hash);
    line("hash", hash);
    line("outcome", outcome_name(result->outcome));
    if (result->outcome == CHAIN_INCLUDED) {
        number_line("height", (uint64_t)result->height);
        if (!result->untold)
            number_line("code", result->code);
        line("happened", happened ? "yes" : result->untold ? "not known" : "no");
    }
    if (result->code) {
        line("codespace", result->codespace);
        line("log", result->log);
        if (result->advice)
            line("advice", result->advice->advice);
    }
}

void tx_show_result(const struct tx_wish *wish, const struct chain_result *result, bool happened)
{
    bool sent = result->outcome == CHAIN_INCLUDED || result->outcome == CHAIN_TIMED_OUT ||
                result->outcome == CHAIN_REFUSED || result->loose;
    if (wish->json)
        result_json(&wish->request, result, happened);
    else if (sent)
        result_lines(result, happened);
}
