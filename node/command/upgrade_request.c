/* `stagger upgrade status`, `go`, `cancel`, `give-up`, `retry` and `trust`: send a request about an
 * upgrade to the agent, and print its answer. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/name_text.h"
#include "node/command/checklist_print.h"
#include "node/command/control.h"
#include "node/command/plan_view.h"
#include "node/command/rollcall_print.h"
#include "node/command/roster_print.h"
#include "node/command/status_page.h"
#include "node/command/upgrade.h"
#include "node/rpc/rpc.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/roster.h"
#include "proto/base/shown.h"

#define TEXT_MAX 4000
#define LISTED 20
#define ASKING_MS 4000 /* for which `go` waits until the agent has read the latest votes */
#define AGAIN_MS 400

enum { STATUS = 1, ORDER = 2, GO = 4 };

struct nodes {
    const char *urls[RPC_ENDPOINTS_MAX]; /* borrowed from the command line */
    uint32_t count;
};

struct arguments {
    bool json, watch, accepts_loss;
    struct nodes nodes; /* to be asked instead of an agent */
    char *last;         /* what was shown; owned */
    int status;         /* to exit with, after asking nodes */
};

/* Returns whether `text` differs from the last output, and if so keeps it as the last output. Takes
 * ownership of `text`. */
static bool remember_if_changed(struct arguments *args, char *text)
{
    bool news = text && (!args->last || strcmp(text, args->last) != 0);
    free(news ? args->last : text);
    args->last = news ? text : args->last;
    return news;
}

/* --- the status as text, from an agent or from nodes --- */

/* Prints formatted text after a label, made safe for a terminal. Prints nothing if the text is
 * empty. */
__attribute__((format(printf, 3, 4))) static void print_labeled_line(FILE *out, const char *label,
                                                                     const char *format, ...)
{
    char text[TEXT_MAX];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (*text)
        print_line(out, "  %-10s %s", label, text);
}

/* Prints whether the network will get through the halt, and what can be lost. It is for a status
 * without a checklist. */
static void print_outlook(FILE *out, const json_t *status)
{
    print_labeled_line(out, "outlook", "%s", in_text(json_object_get(status, "outlook"), "text"));
    print_labeled_line(out, "loss", "%s", in_text(json_object_get(status, "loss"), "text"));
}

/* Prints what the upgrade does to the chain, and how many have not voted YES. It is for a
 * status from --node. */
static void print_effect_and_votes(FILE *out, const json_t *upgrade)
{
    const json_t *votes = json_object_get(upgrade, "votes");
    const json_t *missing = json_object_get(votes, "not_yes");
    const char *kind = in_text(upgrade, "kind");
    print_labeled_line(out, "then", "the chain %s", plan_view_describe_effect(kind));
    if (strcmp(kind, "fork") == 0)
        print_labeled_line(out, "new chain", "%s", in_text(upgrade, "next_chain_id"));
    if (!json_is_object(votes))
        return;
    print_labeled_line(out, "votes", "%" PRId64 " YES, %zu missing", in_number(votes, "yes"),
                       json_array_size(missing));
    plan_view_warn_of_fatal_votes(missing, in_bool(votes, "over"), out);
}

/* Prints that the chain has stopped, unless the upgrade's own line says so, and the roll call. */
static void print_halt(FILE *out, const json_t *status)
{
    const json_t *report = json_object_get(status, ROLLCALL_KEY);
    bool has_report = json_is_object(report), has_nodes = json_object_get(status, "nodes") != NULL;
    if (!in_bool(json_object_get(status, "upgrade"), "stands") &&
        (has_report || (has_nodes && in_bool(status, "still"))))
        print_line(out, "the chain has made no block after block %" PRId64 "%s",
                   has_report ? in_number(report, "last_block") : in_number(status, "head"),
                   has_report ? "" : ": `stagger chain status` compares the nodes");
    rollcall_print(out, "  ", report, LISTED);
    if (json_array_size(json_object_get(status, "nodes")) > 1 && rollcall_is_counted(report))
        print_labeled_line(out, "seen by", "%s", in_text(report, "node"));
    if (*in_text(status, "votes_error"))
        print_labeled_line(out, "votes",
                           "for the next block cannot be read, "
                           "so it is not known whether the chain has halted: %s",
                           in_text(status, "votes_error"));
    if (*in_text(status, "query_error"))
        print_labeled_line(out, "queries", "get no answer, so plan and names can be missing: %s",
                           in_text(status, "query_error"));
}

/* Prints until when the running version can be rolled back, and the nodes that do not answer or are
 * on a different chain. */
static void print_trial_and_node_problems(FILE *out, const json_t *status)
{
    const json_t *node, *nodes = json_object_get(status, "nodes"),
                        *current = json_object_get(status, "current");
    size_t i;
    if (in_number(current, "proof") > 0)
        print_labeled_line(out, "trial", "%s can be rolled back until block %" PRId64,
                           in_text(current, "name"), in_number(current, "proof"));
    json_array_foreach(nodes, i, node)
    {
        if (!in_bool(node, "answered"))
            print_labeled_line(out, "no answer", "%s", in_text(node, "text"));
        else if (strcmp(in_text(node, "chain_id"), in_text(status, "chain_id")) != 0)
            print_labeled_line(out, "elsewhere", "%s is on chain %s", in_text(node, "url"),
                               in_text(node, "chain_id"));
    }
}

static void print_no_upgrade(FILE *out, const json_t *status)
{
    const json_t *prepared = json_object_get(status, "prepared");
    fprintf(out, "no upgrade is scheduled%s\n",
            json_is_object(json_object_get(status, "plan"))
                ? "; one is being voted on: `stagger chain plan`"
                : "");
    const json_t *proposals = json_object_get(status, "proposals");
    const char *proposed = in_text(json_object_get(status, "proposed"), "name");
    if (json_array_size(proposals) == 0 && *proposed)
        print_labeled_line(out, "proposed", "upgrade %s is being voted on", proposed);
    for (size_t i = 0; i < json_array_size(proposals) && i < LISTED; i++)
        print_labeled_line(out, "proposed", "%s", in_text(json_array_get(proposals, i), "text"));
    for (size_t i = 0; i < json_array_size(prepared); i++)
        print_labeled_line(out, "prepared", "%s, for an upgrade of that name",
                           in_list(prepared, i));
}

/* Prints what is known without a checklist: from a node, from an agent that has just started, or
 * that there is no upgrade. */
static void print_plain_status(FILE *out, const json_t *status)
{
    const json_t *upgrade = json_object_get(status, "upgrade");
    if (json_object_get(upgrade, "votes") && !in_bool(upgrade, "stands"))
        print_effect_and_votes(out, upgrade);
    else if (json_is_object(upgrade))
        print_line(out, "%s", in_text(upgrade, "text"));
    else if (json_is_object(json_object_get(status, "outlook")))
        print_line(out, "upgrade %s comes", in_text(json_object_get(status, "outlook"), "name"));
    else if (!json_is_object(json_object_get(status, ROLLCALL_KEY)))
        print_no_upgrade(out, status);
    print_outlook(out, status);
    print_labeled_line(out, "doubt", "%s", in_text(upgrade, "doubt"));
}

/* Prints the part of the upgrade's status that does not change merely because time passes. If the
 * text starts with a blank, the caller must put a heading before it. */
static void print_status_body(FILE *out, const json_t *status, const json_t *checklist)
{
    const json_t *lost = json_object_get(status, "lost");
    if (json_is_object(checklist))
        checklist_print_rows(out, checklist,
                             isatty(STDOUT_FILENO) ? status_page_measure_terminal().ws_col : 0);
    else
        print_plain_status(out, status);
    for (size_t i = 0; i < json_array_size(lost); i++)
        print_labeled_line(out, "lost", "%s", in_text(json_array_get(lost, i), "text"));
    print_halt(out, status);
    print_labeled_line(out, "host", "%s", in_text(status, "reboot"));
    print_trial_and_node_problems(out, status);
    const char *told = in_text(json_object_get(status, "upgrade"), "name");
    roster_print(out, json_object_get(status, ROSTER_KEY),
                 *told ? told : in_text(checklist, "name"));
}

/* Prints the heading: the upgrade's name and when it is due. */
static void print_upgrade_heading(const json_t *upgrade)
{
    char left[ABOUT_MAX];
    int64_t left_ms = in_number(upgrade, "left_ms");
    if (!json_object_get(upgrade, "left_ms"))
        print_line(stdout, "%s", in_text(upgrade, "text"));
    else if (left_ms < 0)
        print_line(stdout, "upgrade %s was due at %s", in_text(upgrade, "name"),
                   in_text(upgrade, "time"));
    else
        print_line(stdout, "upgrade %s comes at %s, in %s", in_text(upgrade, "name"),
                   in_text(upgrade, "time"), about_ms(left_ms, left));
}

/* Prints the lines that change with time: how long agents still wait for blocks before they can
 * abandon this start of the chain, and the latest block. */
static void print_status_footer(const json_t *status)
{
    const char *version = in_text(status, "version");
    const json_t *upgrade = json_object_get(status, "upgrade");
    char left[ABOUT_MAX];
    if (in_number(upgrade, "waits_ms") > 0)
        print_labeled_line(
            stdout, "waits", "for blocks until %s (%s); after that, this attempt can be abandoned",
            in_text(upgrade, "waits_until"), about_ms(in_number(upgrade, "waits_ms"), left));
    if (json_object_get(status, "nodes") && in_bool(status, "ok"))
        print_labeled_line(stdout, "now", "%s, block %" PRId64 " of %s%s%s",
                           in_text(status, "chain_id"), in_number(status, "head"),
                           in_text(status, "head_time"), *version ? ", runs " : "", version);
}

/* Prints the upgrade's status if it has changed since the last call. The passing of time is no
 * change. */
static void on_status_received(void *owner, const json_t *object)
{
    char *text = NULL, title[CHECKLIST_TITLE_MAX];
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return;
    const json_t *checklist = json_object_get(object, CHECKLIST_KEY);
    print_status_body(out, object, checklist);
    if (fclose(out) == 0 && remember_if_changed(owner, text)) {
        if (json_is_object(checklist))
            print_line(stdout, "upgrade %s", checklist_format_title(checklist, title));
        else if (*text == ' ')
            print_upgrade_heading(json_object_get(object, "upgrade"));
        fputs(text, stdout);
        print_status_footer(object);
        (void)fflush(stdout);
    }
}

/* Prints the text of the agent's answer to `go`, `cancel`, `give-up`, `retry` or `trust`. */
static void on_answer_received(void *owner, const json_t *object)
{
    (void)owner;
    print_line(stdout, "%s", in_text(object, "text"));
    print_labeled_line(stdout, "loss", "%s", in_text(json_object_get(object, "loss"), "text"));
}

/* --- nodes instead of an agent --- */

/* Returns the status as JSON text without heights and times that advance by themselves, for
 * detecting changes. The caller frees it. */
static char *serialize_stable_fields(const json_t *object)
{
    json_t *rest = json_deep_copy(object), *nodes = json_object_get(rest, "nodes");
    (void)json_object_del(rest, "head");
    (void)json_object_del(rest, "head_time");
    (void)json_object_del(json_object_get(rest, "upgrade"), "left_ms");
    for (size_t i = 0; i < json_array_size(nodes); i++)
        (void)json_object_del(json_array_get(nodes, i), "height");
    char *text = json_dumps(rest, JSON_COMPACT);
    json_decref(rest);
    return text;
}

/* Prints the error of each node that did not answer, and then the overall error, on standard
 * error. */
static void print_unreachable_nodes(const char *command, const json_t *object)
{
    const json_t *nodes = json_object_get(object, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (!in_bool(json_array_get(nodes, i), "answered"))
            stderr_say(command, "note: %s", in_text(json_array_get(nodes, i), "text"));
    stderr_say(command, "%s", in_text(object, "text"));
}

/* Prints a status from the nodes of --node if it has changed, and sets the exit status. Returns
 * false if the output has failed. */
static bool on_node_status(void *owner, json_t *object)
{
    const struct command_call *call = owner;
    struct arguments *args = call->wishes;
    bool told = in_bool(object, "ok");
    if (!args->json && told) {
        on_status_received(args, object);
    } else if (remember_if_changed(args, serialize_stable_fields(object))) {
        if (args->json)
            json_print(json_incref(object));
        else
            print_unreachable_nodes(call->command->name, object);
    }
    args->status = told ? COMMAND_DONE : COMMAND_NO_NETWORK;
    if (fflush(stdout) != 0 || ferror(stdout))
        args->status = COMMAND_USAGE;
    return args->status != COMMAND_USAGE;
}

/* Prints the upgrade's status from the nodes of --node, once or with --watch repeatedly. Returns
 * the exit status. */
static int show_status_from_nodes(struct command_call *call)
{
    const struct arguments *args = call->wishes;
    const struct upgrade_observer_config config = {.settings = call->settings,
                                                   .urls = args->nodes.urls,
                                                   .count = args->nodes.count,
                                                   .watches = args->watch,
                                                   .show = on_node_status,
                                                   .owner = call};
    return upgrade_observe_nodes(&config, &call->fault) ? args->status : COMMAND_USAGE;
}

/* --- the commands --- */

/* Sends the request, and repeats it for a moment while the agent is asking the chain. */
static enum command_status talk_until_answered(struct control_talk talk, json_t *request)
{
    int64_t until_ms = zclock_mono() + ASKING_MS;
    for (;; zclock_sleep(AGAIN_MS)) {
        bool is_asking = false;
        talk.is_asking = zclock_mono() < until_ms ? &is_asking : NULL;
        enum command_status ended = control_talk(&talk, json_copy(request));
        if (!is_asking) {
            json_decref(request);
            return ended;
        }
    }
}

/* Sends the subcommand to the agent and prints the answer; with --node it queries nodes instead.
 * Returns the exit status. */
static int run_upgrade_request(struct command_call *call)
{
    struct arguments *args = call->wishes;
    const char *name = call->command->name, *word = strchr(name, ' ') + 1;
    bool status = call->command->bit == STATUS;
    if (args->nodes.count > 0)
        return show_status_from_nodes(call);
    const struct control_talk talk = {.command = name,
                                      .settings = call->settings,
                                      .json = args->json,
                                      .owner = args,
                                      .more = on_status_received,
                                      .answer = status ? on_status_received : on_answer_received};
    json_t *request;
    if (status) {
        control_refresh_upgrade(call->settings);
        request = json_pack("{s:s, s:o*}", "command", "status", "watch",
                            args->watch ? json_true() : NULL);
    } else {
        request = json_pack("{s:s, s:s}", "command", "upgrade", "do",
                            args->accepts_loss ? "accept-loss" : word);
    }
    enum command_status ended = talk_until_answered(talk, request);
    if (status && ended == COMMAND_NO_NETWORK)
        stderr_say(name, "note: to ask a node instead of an agent, pass --node URL");
    return (int)ended;
}

/* Adds the URL of a --node option to the struct nodes at `at`, unless it is there already. */
static bool parse_node_option(void *at, const char *value, struct fault *fault)
{
    struct nodes *nodes = at;
    for (uint32_t i = 0; i < nodes->count; i++)
        if (strcmp(nodes->urls[i], value) == 0)
            return true;
    if (nodes->count == RPC_ENDPOINTS_MAX)
        return fault_set(fault, "at most %d nodes are asked", RPC_ENDPOINTS_MAX);
    nodes->urls[nodes->count++] = value;
    return true;
}

static void free_last_output(void *args)
{
    free(((struct arguments *)args)->last);
}

static const struct command_option options[] = {
    {"json", NULL, "print the agent's answers as JSON, one object on each line",
     .at = offsetof(struct arguments, json)},
    {"watch", NULL, "keep running, and show what changes", offsetof(struct arguments, watch),
     .only = STATUS},
    {"accept-loss", NULL,
     "KIRA: let the agent call for a return from this switch even if that loses funds, such as "
     "the bonds of dApps",
     offsetof(struct arguments, accepts_loss), .only = GO},
    {"node", "URL",
     "ask this node's RPC instead of an agent; can be passed several times, "
     "and the one that tells most counts",
     offsetof(struct arguments, nodes), parse_node_option, STATUS, .many = true},
    {0}};
static const struct command_input order = {options, control_settings, sizeof(struct arguments),
                                           .clear = free_last_output, .rights = COMMAND_LOWERED};
static const struct command_input question = {
    options,
    (const enum setting[]){SETTING_AGENT_DIR, SETTING_AGENT_CONTROL, SETTING_CHAIN_KIND,
                           SETTING_CHAIN_CA_FILE, SETTING_CHAIN_TIMEOUT, SETTING_COUNT},
    sizeof(struct arguments), .clear = free_last_output, .rights = COMMAND_LOWERED};

const struct command upgrade_status = {
    "upgrade status",
    "Shows the upgrade that comes or is in progress: whether this node is ready, and on KIRA and\n"
    "DCL a table of all validators. While the chain is halted, for whatever reason, it\n"
    "shows how much voting power is back, and whom to call. With --node it asks the chain, and\n"
    "needs no agent.",
    run_upgrade_request,
    &question,
    .bit = STATUS,
    .only_asks = true};

const struct command upgrade_go = {
    "upgrade go",
    "On KIRA, confirms the scheduled upgrade: it starts when its time has come, or now if the\n"
    "chain has already halted for it. "
    "Needed once for each upgrade if upgrade.mode is ask. On other\n"
    "chains too, it confirms that the node has halted at an agreed height, if the status asks for\n"
    "that.",
    run_upgrade_request, &order, .bit = GO};

const struct command upgrade_cancel = {
    "upgrade cancel",
    "Drops the upgrade that `stagger upgrade prepare --height` has scheduled on this host. "
    "An armed node\n"
    "is restarted in its turn, and stays armed until then; one that has halted is started at once.",
    run_upgrade_request, &order, .bit = ORDER};

const struct command upgrade_give_up = {
    "upgrade give-up",
    "KIRA: reports that this attempt makes no blocks. "
    "When validators with more than two thirds of\n"
    "the voting power report that, all abandon it and return to the old version. It accepts what\n"
    "that return loses.",
    run_upgrade_request, &order, .bit = ORDER};

const struct command upgrade_retry = {
    "upgrade retry",
    "KIRA: tries this attempt again, with the present binary and data. Takes back a `give-up`.",
    run_upgrade_request, &order, .bit = ORDER};

const struct command upgrade_trust = {
    "upgrade trust",
    "KIRA: starts with this node's last block and genesis although not enough others report the\n"
    "same. Compare them with the other operators first.",
    run_upgrade_request, &order, .bit = ORDER};
