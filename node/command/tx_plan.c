#include <string.h>
#include <time.h>

#include "node/base/json_value.h"
#include "node/base/prompt.h"
#include "node/command/plan_risks.h"
#include "node/command/tx.h"
#include "proto/base/json_file.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "proto/base/value.h"
#include "node/base/rights.h"

#define PLAN_FILE_MAX ((size_t)256 << 10)

/* --- resources --- */

/* The URL stands between the first comma and the last but one, so it may hold some itself. */
bool tx_resource_take(struct tx_wish *wish, const char *text, struct fault *fault)
{
    if (wish->resource_count == TX_RESOURCES_MAX)
        return fault_set(fault, "more than %d resources", TX_RESOURCES_MAX);
    char *copy = strdup(text);
    if (!copy)
        return fault_set(fault, "out of memory");
    wish->texts[wish->text_count++] = copy;
    char *url = strchr(copy, ','), *checksum = strrchr(copy, ','), *version = NULL;
    if (checksum)
        *checksum++ = '\0';
    if (url && checksum != url + 1)
        version = strrchr(copy, ',');
    if (!version || version == url)
        return fault_set(fault, "expected ID,URL,VERSION,CHECKSUM with three commas");
    *version++ = '\0';
    *url++ = '\0';
    wish->resources[wish->resource_count++] = (struct tx_resource){.id = text_trim(copy),
                                                                   .url = text_trim(url),
                                                                   .version = text_trim(version),
                                                                   .checksum = text_trim(checksum)};
    return true;
}

/* --- time --- */

bool tx_time_read(const char *text, int64_t *seconds, struct fault *fault)
{
    char quoted[INPUT_QUOTE_MAX];
    struct utc_time time;
    if (utc_seconds(text, seconds))
        return true;
    if (utc_read(text, strlen(text), &time) && !time.zoned)
        return fault_set(fault, "\"%s\" has no time zone; add a Z if it is UTC",
                         input_quote(text, quoted));
    return fault_set(
        fault,
        "\"%s\" is not accepted; expected whole Unix seconds, or such as 2026-12-24T18:00:00Z",
        input_quote(text, quoted));
}

/* --- the file --- */

/* The names of KIP_65, of sekaid's options and of the plan that the chain tells. */
static const char *const others[][2] = {
    {"min_halt_time", "upgrade_time"},
    {"min_upgrade_time", "upgrade_time"},
    {"max_enrollment_duration", "max_enrolment_duration"},
    {"rollback_memo", "rollback_checksum"},
    {"upgrade_memo", "memo"},
    {"instate_upgrade", "instate"},
    {"git", "url"},
    {"checkout", "version"},
};

/* Gives the members of an object the names that are used here. */
static bool names_settle(json_t *object, struct fault *fault)
{
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        json_t *value = json_object_get(object, others[i][0]);
        if (value && json_object_get(object, others[i][1]))
            return fault_set(fault, "%s and %s are the same; keep one of them", others[i][0],
                             others[i][1]);
        if (value && (json_object_set(object, others[i][1], value) != 0 ||
                      json_object_del(object, others[i][0]) != 0))
            return fault_set(fault, "out of memory");
    }
    return true;
}

/* --- its members --- */

bool tx_span_read(const char *text, int64_t *seconds)
{
    const struct value_rule rule = {.kind = VALUE_SECONDS, .max = INT64_MAX};
    uint64_t number[2];
    bool good = input_whole(text, number) && number[0] <= INT64_MAX;
    if (good)
        *seconds = (int64_t)number[0];
    else if ((good = value_read(&rule, text, number)))
        *seconds = (int64_t)(number[0] / 1000);
    return good;
}

/* As the option would have it behind it: 600, "600" and 600.0, as spreadsheets and forms write it, are one. */
static bool value_take(const struct command_option *option, const json_t *value, void *into,
                       struct fault *fault)
{
    const struct value_rule truth = {.kind = VALUE_BOOL};
    char number[32] = "";
    uint64_t yes[2] = {json_is_true(value), 0};
    const char *text = json_string_value(value);
    if (!option->argument && !json_is_boolean(value) && !(text && value_read(&truth, text, yes)))
        return fault_set(fault, "expected true or false");
    if (!option->argument && !yes[0])
        return true;
    bool plain = option->argument && !option->take && !option->rule.max;
    if (text ? strlen(text) != json_string_length(value) : plain)
        return fault_set(fault, "expected text");
    if (json_is_integer(value))
        snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    else if (json_is_real(value))
        snprintf(number, sizeof number, "%.15g", json_real_value(value));
    return options_take(option, into, text ? text : number, fault);
}

/* Keys have '_' where options have '-', and nowhere else: "a-b" and "a_b" would be two values for one. */
static void dashes_swap(char *text)
{
    for (; *text; text++)
        *text = *text == '-' ? '_' : *text == '_' ? '-' : *text;
}

/* Options as the members of an object. What is `given` already stays. */
static bool object_take(json_t *object, const struct command_option *options, uint64_t given,
                        void *into, struct fault *fault)
{
    const char *key;
    json_t *value;
    if (!names_settle(object, fault))
        return false;
    json_object_foreach(object, key, value)
    {
        char name[INPUT_WORD_MAX], quoted[INPUT_QUOTE_MAX];
        struct input_nearest nearest = {name, NULL, 0};
        const struct command_option *option = options;
        snprintf(name, sizeof name, "%s", key);
        input_nearest_offer(&nearest, "resources");
        dashes_swap(name);
        for (; option->name && !(option->only & TX_IN_FILE && strcmp(option->name, name) == 0);
             option++)
            if (option->only & TX_IN_FILE)
                input_nearest_offer(&nearest, option->name);
        if (!option->name) {
            struct input_hint hint = input_hint(&nearest);
            dashes_swap(hint.text);
            return fault_set(fault, "%s: there is no such key%s", input_quote(key, quoted),
                             hint.text);
        }
        if (!(given >> (option - options) & 1) && !value_take(option, value, into, fault))
            return fault_within(fault, key);
    }
    return true;
}

/* The file's resources count when the command line names none. */
static bool resources_read(struct tx_wish *wish, struct fault *fault)
{
    static const struct command_option options[] = {
        {"id", "TEXT", NULL, offsetof(struct tx_resource, id), .only = TX_IN_FILE},
        {"url", "TEXT", NULL, offsetof(struct tx_resource, url), .only = TX_IN_FILE},
        {"version", "TEXT", NULL, offsetof(struct tx_resource, version), .only = TX_IN_FILE},
        {"checksum", "TEXT", NULL, offsetof(struct tx_resource, checksum), .only = TX_IN_FILE},
        {0}};
    const json_t *list = json_object_get(wish->file, "resources");
    bool wanted = wish->resource_count == 0;
    if (list && (!json_is_array(list) || json_array_size(list) > TX_RESOURCES_MAX))
        return fault_set(fault, "resources: expected a list of at most %d", TX_RESOURCES_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct tx_resource resource = {0};
        json_t *one = json_array_get(list, i);
        char place[32];
        snprintf(place, sizeof place, "resources[%zu]", i);
        if (!json_is_object(one))
            return fault_set(fault, "%s: expected an object with id, url, version and checksum",
                             place);
        if (!object_take(one, options, 0, &resource, fault))
            return fault_within(fault, place);
        if (wanted)
            wish->resources[wish->resource_count++] = resource;
    }
    return true;
}

static bool file_take(struct command_call *call, struct fault *fault)
{
    struct tx_wish *wish = call->wishes;
    if (!json_is_object(wish->file))
        return fault_set(fault, "expected a JSON object");
    json_t *rest = json_copy(wish->file);
    (void)json_object_del(rest, "resources");
    bool good = object_take(rest, tx_input.options, call->given, wish, fault) &&
                resources_read(wish, fault);
    json_decref(rest);
    return good;
}

static json_t *read_plan_file(const char *path, char error[INPUT_ERROR_MAX])
{
    RIGHTS_FOR(path);
    return json_file_read(path, PLAN_FILE_MAX, error);
}

bool tx_plan_read(struct command_call *call)
{
    struct tx_wish *wish = call->wishes;
    struct fault *fault = &call->fault;
    char error[INPUT_ERROR_MAX];
    if (wish->back && (wish->offline || wish->plan_file))
        return fault_set(
            fault,
            "--back cannot be combined with --file and --offline: it asks this host's agent");
    if (wish->back)
        return (wish->file = tx_plan_back(wish, call->settings, fault)) && file_take(call, fault);
    if (!wish->plan_file)
        return true;
    wish->file = read_plan_file(wish->plan_file, error);
    if (!wish->file)
        fault_set(fault, "%.250s", error);
    if (wish->file && file_take(call, fault))
        return true;
    char place[sizeof(struct text_brief) + 8];
    (void)snprintf(place, sizeof place, "--file %s", text_brief(wish->plan_file).text);
    return fault_within(fault, place);
}

/* --- what looks wrong --- */

bool tx_doubts(const struct tx_wish *wish, const struct query_plan *plan,
               const struct plan_view_context *scene)
{
    json_t *doubts = plan_view_list_warnings(plan, scene);
    for (size_t i = 0; i < json_array_size(doubts); i++)
        stderr_say(wish->command, "note: %s", json_string_value(json_array_get(doubts, i)));
    json_decref(doubts);
    json_t *loss = plan_risks_describe_loss(scene->session, scene->settings, plan);
    bool can_lose = json_is_object(loss);
    if (can_lose)
        stderr_say(wish->command, "note: %s", in_text(loss, "text"));
    json_decref(loss);
    return can_lose && !plan->instate;
}

bool tx_plan_notes(const struct tx_wish *wish, const struct plan_view_context *scene)
{
    if (wish->request.action != TX_DO_SUBMIT_UPGRADE)
        return false;
    const struct query_plan plan = plan_view_from_request(wish->chain, wish->request.plan);
    return tx_doubts(wish, &plan, scene);
}

enum tx_consent tx_ask_about_loss(const struct tx_wish *wish)
{
    bool is_proposal = wish->request.action == TX_DO_SUBMIT_UPGRADE;
    if (wish->accepts_loss || !(is_proposal || wish->request.option == VOTE_YES))
        return TX_CONSENT_UNASKED;
    if (!prompt_has_terminal()) {
        if (!is_proposal || wish->offline)
            return TX_CONSENT_UNASKED;
        stderr_say(wish->command, "refused: this fork can lose records for good, and no one has "
                                  "accepted that; --accept-loss proposes it anyway");
        return TX_CONSENT_REFUSED;
    }
    if (wish->dry_run)
        return TX_CONSENT_UNASKED;
    stderr_say(wish->command, "%s accepts that loss", is_proposal ? "this proposal" : "a YES");
    if (prompt_ask_to_continue())
        return TX_CONSENT_TYPED;
    stderr_say(wish->command, "nothing was sent%s",
               is_proposal ? ""
                           : "; without a YES, this validator must be in the set at the upgrade, "
                             "or the chain stops for good");
    return TX_CONSENT_REFUSED;
}
