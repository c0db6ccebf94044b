/* `stagger notify`: lists which receiver gets which alerts, or sends each a test message. It needs
 * no agent. */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/base/json_value.h"
#include "node/command/commands.h"
#include "node/notify/delivery.h"
#include "node/notify/sender.h"

#define DELIVERY_TIMEOUT_MS 90000 /* longer than any answer may take */

struct notify_run {
    bool test, json;
    const char *to;      /* the name of the only receiver to use; NULL: all */
    bool failed, opened; /* opened: the test has opened a PagerDuty incident */
    const char *dir;     /* the agent's, which keeps the last deliveries; can be NULL */
    struct receivers receivers;
    struct sender *sender;
    struct message message;
};

/* --- listing the receivers --- */

/* Returns the kinds of alert that the receiver of this type gets, separated by blanks in `out`, or
 * "nothing". The heartbeat's monitor gets only its requests. */
static const char *list_alert_kinds(const struct notify_run *run, enum receiver_type type,
                                    char *out, size_t size)
{
    size_t used = 0;
    if (type == RECEIVER_HEARTBEAT)
        return "a request each minute";
    out[0] = '\0';
    for (enum message_kind kind = 0; kind < MESSAGE_TEST; kind++)
        if (run->receivers.routes[kind] >> type & 1)
            used += (size_t)snprintf(out + used, size - used, "%s%s", used ? " " : "",
                                     message_kind_name(kind));
    return used ? out : "nothing";
}

/* Returns whether the receiver of this type is configured and is not excluded by --to. */
static bool is_receiver_selected(const struct notify_run *run, enum receiver_type type)
{
    const char *to = run->to;
    return run->receivers.list[type].url && (!to || strcmp(to, receiver_type_names[type]) == 0);
}

/* Prints each selected receiver with its host and the kinds of alert that it gets. */
static void print_receivers(const struct notify_run *run)
{
    char kinds[200];
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++) {
        if (!is_receiver_selected(run, type))
            continue;
        const char *name = receiver_type_names[type], *host = run->receivers.list[type].host;
        if (run->json)
            json_print(json_pack("{s:s, s:o, s:s}", "receiver", name, "host", json_text(host),
                                 "news", list_alert_kinds(run, type, kinds, sizeof kinds)));
        else
            printf("%-10s %-28s %s\n", name, host,
                   list_alert_kinds(run, type, kinds, sizeof kinds));
    }
}

/* --- sending a test message --- */

/* Prints whether a receiver has accepted the test message. PagerDuty's success is printed only
 * after the test incident is resolved too. */
static void on_delivery_finished(void *owner, enum receiver_type type,
                                 const struct sender_result *answer)
{
    struct notify_run *run = owner;
    bool good = answer->outcome == SENDER_DELIVERED;
    const char *name = receiver_type_names[type];
    run->failed |= !good;
    if (run->dir)
        delivery_save(run->dir, &run->receivers, type, answer);
    if (type == RECEIVER_PAGERDUTY && good && !run->message.over) {
        run->opened = true; /* and resolved next */
        return;
    }
    if (run->json)
        json_print(json_pack("{s:s, s:b, s:o}", "receiver", name, "taken", good, "text",
                             json_text(answer->text)));
    else
        printf("%-10s has %saccepted it%s%s\n", name, good ? "" : "not ", *answer->text ? ": " : "",
               answer->text);
}

/* The caller frees the message's problem. */
static void build_test_message(struct message *message)
{
    char host[MESSAGE_MONIKER_MAX - 12] = "";
    (void)gethostname(host, sizeof host - 1);
    const struct problem test = problem_make(PROBLEM_TEST);
    *message = (struct message){
        .problem = problem_build_json(&test), .kind = MESSAGE_TEST, .time_ms = zclock_time()};
    snprintf(message->id, sizeof message->id, "test-%lld", (long long)message->time_ms);
    memcpy(message->began, message->id, sizeof message->began);
    snprintf(message->moniker, sizeof message->moniker, "stagger on %s", host);
    snprintf(message->text, sizeof message->text, "messages of the agent reach you here");
    message_sanitize(message);
}

/* Sends the test message to each selected receiver and waits for the answers. Then it resolves the
 * incident that the test has opened at PagerDuty. */
static void send_test_messages(struct notify_run *run, zloop_t *loop,
                               const struct settings *settings)
{
    const struct sender_config config = {
        .loop = loop,
        .receivers = &run->receivers,
        .ca_file = settings_text(settings, SETTING_NOTIFY_CA_FILE),
        .output = "/dev/null",
        .owner = run,
        .done = on_delivery_finished,
    };
    run->dir = settings_find_agent_dir(settings);
    build_test_message(&run->message);
    run->sender = sender_create(&config);
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        if (is_receiver_selected(run, type))
            sender_start_delivery(run->sender, type, &run->message);
    sender_wait_until_idle(run->sender, DELIVERY_TIMEOUT_MS);
    run->message.over = true;
    if (run->opened)
        sender_start_delivery(run->sender, RECEIVER_PAGERDUTY, &run->message);
    sender_wait_until_idle(run->sender, DELIVERY_TIMEOUT_MS);
    sender_destroy(&run->sender);
    json_decref(run->message.problem);
}

static int run_notify(struct command_call *call)
{
    struct notify_run *run = call->wishes;
    uint32_t count = receivers_read(&run->receivers, call->settings), meant = 0;
    bool trouble = *run->receivers.trouble != '\0';
    if (trouble)
        stderr_say(call->command->name, "%s", run->receivers.trouble);
    if (trouble && (!run->test || count == 0)) /* a test still tries the usable receivers */
        return COMMAND_USAGE;
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        meant += is_receiver_selected(run, type);
    if (meant == 0)
        return command_fail(
            call, COMMAND_USAGE,
            "no receiver is set up: set notify.%s, or pass the agent's settings with --config",
            run->to ? run->to : "slack or a different one");
    if (!run->test) {
        print_receivers(run);
    } else {
        zsys_handler_set(NULL);
        zloop_t *loop = zloop_new();
        assert(loop);
        send_test_messages(run, loop, call->settings);
        zloop_destroy(&loop);
    }
    if (trouble)
        return COMMAND_USAGE;
    return run->failed ? COMMAND_FAILED : COMMAND_DONE;
}

static void free_receivers(void *wishes)
{
    receivers_clear(&((struct notify_run *)wishes)->receivers);
}

static const struct command_option options[] = {
    {"test", NULL,
     "send a test message to each receiver, and one heartbeat; exit status 4 if one does not "
     "accept it",
     .at = offsetof(struct notify_run, test)},
    {"to", "RECEIVER", "only this receiver, such as slack", offsetof(struct notify_run, to),
     .rule = {VALUE_CHOICE, .words = receiver_type_names}},
    {"json", NULL, "print JSON instead of a table, one object on each line",
     .at = offsetof(struct notify_run, json)},
    {0}};

static const struct command_input input = {
    .options = options,
    .settings = (const enum setting[]){SETTING_NOTIFY_WEBHOOK, UP_TO, SETTING_NOTIFY_CA_FILE,
                                       SETTING_COUNT},
    .wishes = sizeof(struct notify_run),
    .clear = free_receivers,
    .rights = COMMAND_AS_AGENT};

const struct command command_notify = {
    "notify",
    "Shows which alerts the agent sends, and to whom: [notify] in its settings.\n\n"
    "proposal: an upgrade is being voted on. vote: on KIRA, an upgrade comes, and this validator\n"
    "has not voted YES. unready: its node is not ready for the upgrade, or the upgrade needs your\n"
    "confirmation. few-ready: on KIRA, too few validators are ready six hours before an upgrade,\n"
    "or too few continue after its halt. failed: a turn does not progress, "
    "or has failed. away: the\n"
    "validator is out of the set without a turn, or for longer than planned. frozen: on KIRA and\n"
    "DCL, too many other validators are overdue, so no turn starts. halted: "
    "the chain has stopped,\n"
    "for an upgrade or without one. digest: on KIRA, other validators have a different genesis.\n"
    "trial: on KIRA, a new chain makes blocks, and can still be rolled back. verdict: an upgrade\n"
    "has succeeded, or was abandoned. node: the node is down, or the agent cannot work. signing:\n"
    "the validator signs no blocks, or misses many. network: too few validators are live. care:\n"
    "not urgent, look at it during the day.",
    run_notify, .input = &input};
