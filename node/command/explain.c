/* `stagger ok-to-stop`, `stagger explain` and `stagger turns --agent`: what the running agent says about the draw. */
#include <inttypes.h>

#include "node/base/table.h"
#include "node/command/control.h"
#include "node/command/explain_story.h"
#include "node/command/status_problems.h"
#include "node/feed/turns.h"
#include "proto/base/input.h"

#define EPOCH_MAX UINT64_C(999999999999999)

#define EXPECTED_MAX_MS (INT64_C(30) * 86400 * 1000)

struct wishes {
    bool json, yes;      /* yes: what ok-to-stop was told, whose exit status it is in JSON too */
    int64_t expected_ms; /* 0: not given */
};

static const struct command_option options[] = {
    {"json", NULL, "print JSON", .at = offsetof(struct wishes, json)}, {0}};
static const struct command_input input = {.options = options,
                                           .settings = control_settings,
                                           .wishes = sizeof(struct wishes),
                                           .rights = COMMAND_LOWERED};

/* Where nobody can be paused the open draw decides, once there is one. */
static void print_terms(const json_t *object)
{
    const json_t *d = json_object_get(object, "draw"), *open = json_object_get(object, "open_draw");
    char text[TURNS_OPEN_MAX];
    if (json_is_object(open))
        puts(turns_open_line(open, text));
    if (open || !json_is_object(d))
        return;
    const json_t *terms = json_object_get(d, "terms");
    printf("epoch %" PRId64 ", boundary block %" PRId64 ": budget %" PRId64 "%s\n",
           in_number(d, "epoch"), in_number(d, "boundary"), in_number(d, "budget"),
           in_bool(d, "complete") ? "" : "; NOT COMPLETE: blocks are missing");
    printf("  %" PRId64 " in the set, %" PRId64 " live, reference %" PRId64 ", floor %" PRId64
           ", reserve %" PRId64 ", foreign %" PRId64 "%s\n",
           in_number(d, "members"), in_number(d, "live"), in_number(d, "reference"),
           in_number(d, "floor"), in_number(d, "reserve"), in_number(d, "foreign"),
           in_bool(d, "by_power") ? "; all in voting power" : "");
    printf("  the floor allows %" PRId64 ", two thirds allow %" PRId64 "; the %s decides\n",
           in_number(terms, "floor"), in_number(terms, "two_thirds"), in_text(terms, "smallest"));
    printf("  %" PRId64 " in the queue, %" PRId64 " with a permit\n", in_number(d, "candidates"),
           in_number(d, "permit_count"));
}

static int ask(const struct command_call *call, bool json, bool names, json_t *request,
               void (*answer)(void *owner, const json_t *object))
{
    const struct control_talk talk = {
        .command = call->command->name,
        .settings = call->settings,
        .json = json,
        .names = names,
        .owner = call->wishes,
        .answer = answer,
    };
    return (int)control_talk(&talk, request);
}

/* --- ok-to-stop --- */

static void print_verdict(void *owner, const json_t *object)
{
    struct wishes *verdict = owner;
    const json_t *reasons = json_object_get(object, "reasons");
    verdict->yes = in_bool(object, "ok_to_stop");
    if (verdict->json) {
        json_print(json_incref((json_t *)object));
        return;
    }
    print_line(stdout, "%s: %s", verdict->yes ? "yes" : "no", in_text(object, "text"));
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        const json_t *reason = json_array_get(reasons, i);
        print_line(stdout, "  %s: %s", in_text(reason, "code"), in_text(reason, "sentence"));
    }
    print_terms(object);
    print_estimate(stdout, "", object);
}

static int tell_verdict(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    json_t *request = json_pack("{s:s, s:o*}", "command", "ok-to-stop", "expected_ms",
                                wishes->expected_ms ? json_integer(wishes->expected_ms) : NULL);
    int status = ask(call, false, !wishes->json, request, print_verdict);
    return status == COMMAND_DONE && !wishes->yes ? COMMAND_USAGE : status;
}

static const struct command_option verdict_options[] = {
    {"expected", "TIME",
     "how long the node would be down; default agent.expected in the agent's settings",
     offsetof(struct wishes, expected_ms), .rule = {VALUE_DURATION, 1, EXPECTED_MAX_MS, NULL}},
    {"json", NULL, "print JSON", .at = offsetof(struct wishes, json)},
    {0}};
static const struct command_input verdict_input = {.options = verdict_options,
                                                   .settings = control_settings,
                                                   .wishes = sizeof(struct wishes),
                                                   .rights = COMMAND_LOWERED};

const struct command command_ok_to_stop = {
    "ok-to-stop",
    "Asks the agent whether a turn could start now (on a chain without a pause: within minutes). "
    "It\nreserves nothing, so do not stop the node because it says yes: `stagger pause --wait` "
    "waits for\nthe turn and takes it. Exit status 0: yes; 1: no, and why; 3: no agent answered.",
    tell_verdict, .input = &verdict_input, .only_asks = true};

/* --- explain --- */

static void print_sentence(const char *label, const json_t *object, const char *code)
{
    print_line(stdout, "%s%s [%s]", label, in_text(object, "sentence"), in_text(object, code));
}

/* Returns the story as a new array. The agent's answer can be NULL. */
static json_t *find_story(const struct command_call *call, const json_t *answer)
{
    const char *dir = settings_text(call->settings, SETTING_AGENT_DIR);
    struct fault fault;
    json_t *story = explain_find_story(dir, json_object_get(answer, "events"), &fault);
    if (answer && *fault.text)
        stderr_say(call->command->name, "note: the events cannot be read: %s: %s", dir, fault.text);
    return story;
}

/* Prints the story and the present state. If no events can be read, the agent's latest failure
 * stands in for the story. */
static void print_story(void *owner, const json_t *answer)
{
    const struct command_call *call = owner;
    json_auto_t *story = find_story(call, answer);
    if (((const struct wishes *)call->wishes)->json) {
        json_t *object = json_copy((json_t *)answer);
        json_object_set(object, "events", story);
        json_print(object);
        return;
    }
    explain_print_story(stdout, story);
    if (json_array_size(story) == 0)
        status_print_line(stdout, "why", "%s", in_text(answer, "failure"));
    status_print_line(stdout, "now", "%s", in_text(answer, "state_sentence"));
    status_print_line(stdout, "", "%s", in_text(json_object_get(answer, "why"), "sentence"));
}

/* Tells the story even if no agent answers; the exit status still says so. */
static int tell_story(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    const struct control_talk talk = {.command = call->command->name,
                                      .settings = call->settings,
                                      .names = !wishes->json,
                                      .owner = call,
                                      .answer = print_story};
    enum command_status status = control_talk(&talk, json_pack("{s:s}", "command", "explain"));
    json_auto_t *story =
        status == COMMAND_NO_NETWORK && !wishes->json ? find_story(call, NULL) : NULL;
    if (json_array_size(story) > 0)
        explain_print_story(stdout, story);
    return (int)status;
}

static void print_epoch(void *owner, const json_t *object)
{
    const json_t *said = json_object_get(object, "said"), *why = json_object_get(object, "why");
    const json_t *mine = json_object_get(object, "mine");
    (void)owner;
    print_terms(object);
    if (json_is_object(mine) && !json_object_get(object, "open_draw"))
        print_sentence("  this validator: ", mine, "reason");
    for (size_t i = 0; i < json_array_size(said); i++) {
        const json_t *line = json_array_get(said, i);
        print_line(stdout, "%s  %8" PRId64 "  %s", in_text(line, "time"), in_number(line, "height"),
                   in_text(line, "text"));
    }
    print_line(stdout, "now: %s", in_text(object, "state_sentence"));
    if (json_is_object(why))
        print_sentence("  ", why, "code");
}

static int explain(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    const char *word = call->word_count ? call->words[0] : NULL;
    char quoted[INPUT_QUOTE_MAX];
    uint64_t epoch = 0;
    if (word && (!input_whole(word, &epoch) || epoch < 1 || epoch > EPOCH_MAX))
        return command_fail(call, COMMAND_USAGE,
                            "\"%s\" is not accepted; expected an epoch, a whole number from 1",
                            input_quote(word, quoted));
    if (epoch == 0)
        return tell_story(call);
    json_t *request = json_pack("{s:s, s:I}", "command", "explain", "epoch", (json_int_t)epoch);
    return ask(call, wishes->json, !wishes->json, request, print_epoch);
}

const struct command command_explain = {
    "explain",
    "Tells the last turn or upgrade: who has asked for it, what happened, why, and what it has "
    "cost.\n`stagger history` lists the earlier ones. With EPOCH, it shows the draw of that epoch, "
    "and the\nagent's log in it. The agent remembers about 256 lines and 25 draws since its start; "
    "`stagger\nreplay` shows everything in its journal.",
    .run = explain,
    .input = &input,
    .operand = "[EPOCH]",
    .most = 1,
    .only_asks = true};

/* --- turns --agent --- */

static void print_order(const json_t *order)
{
    struct table *table = table_create("PLACE> PERMIT MONIKER ADDRESS CLASS> TURNS> JOINED> US");
    for (size_t i = 0; i < json_array_size(order); i++) {
        const json_t *v = json_array_get(order, i);
        table_values(table, v, "place permit moniker");
        table_cell(table, "%.8s", in_text(v, "address"));
        table_cell(table, "%" PRId64 "m", in_number(v, "class_minutes"));
        table_values(table, v, "turns joined");
        table_cell(table, "%s", in_bool(v, "me") ? "<--" : "");
    }
    table_print(table, stdout);
    table_destroy(&table);
}

static void print_draw(const json_t *object)
{
    const json_t *order = json_object_get(object, "order");
    print_line(stdout,
               "epoch %" PRId64 " of %s: budget %" PRId64 ", floor %" PRId64 ", %" PRId64
               " live; %" PRId64 " in the queue, %" PRId64 " with a permit%s",
               in_number(object, "epoch"), in_text(object, "chain_id"), in_number(object, "budget"),
               in_number(object, "floor"), in_number(object, "live"),
               in_number(object, "candidates"), in_number(object, "permit_count"),
               in_bool(object, "complete") ? "" : "; NOT COMPLETE: blocks are missing");
    if (json_array_size(order) > 0)
        print_order(order);
}

static void print_turns(void *owner, const json_t *object)
{
    const json_t *why = json_object_get(object, "why");
    (void)owner;
    if (json_object_get(object, "power_cap"))
        turns_open_print(object, stdout);
    else
        print_draw(object);
    print_sentence("this validator: ", object, "reason");
    if (json_is_object(why))
        print_sentence("  ", why, "code");
    print_estimate(stdout, "", object);
}

int control_turns(struct command_call *call, bool json)
{
    return ask(call, json, !json, json_pack("{s:s}", "command", "turns"), print_turns);
}
