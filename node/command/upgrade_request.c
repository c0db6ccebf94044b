/* `stagger upgrade status`, `go`, `cancel`, `give-up`, `retry` and `trust`: send a request about an
 * upgrade to the agent, and print its answer. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/command/control.h"
#include "node/command/plan_view.h"
#include "node/command/rollcall_print.h"
#include "node/command/upgrade.h"
#include "node/home/halt_settings.h"
#include "node/rpc/rpc.h"
#include "node/upgrade/rehearsal.h"

#define TEXT_MAX 4000
#define LISTED 20
#define NO_UPGRADE "no upgrade is scheduled"
#define ASKING_MS 4000 /* for which `go` waits until the agent has read the latest votes */
#define AGAIN_MS 400

enum { STATUS = 1, ORDER = 2 };

struct nodes {
    const char *urls[RPC_ENDPOINTS_MAX]; /* borrowed from the command line */
    uint32_t count;
};

struct arguments {
    bool json, watch;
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

/* Returns the validator's moniker, or else its address. */
static const char *get_validator_name(const json_t *who)
{
    const char *moniker = in_text(who, "moniker");
    return *moniker ? moniker : in_text(who, "address");
}

static void print_unready_validators(FILE *out, const json_t *upgrade)
{
    const json_t *list = json_object_get(upgrade, "missing"), *who;
    size_t i;
    json_array_foreach(list, i, who)
    {
        if (i < LISTED)
            print_labeled_line(
                out, "not ready", "%s%s", get_validator_name(who),
                in_bool(who, "agent") ? "" : " (its agent does not answer, or it has none)");
    }
    if (i > LISTED)
        fprintf(out, "  and %zu more\n", i - LISTED);
}

/* Prints that the agents have enough voting power to roll back, with `spare` more than they need,
 * and whether this host has tried that. */
static void print_possible_fallback(FILE *out, const json_t *upgrade, int64_t spare)
{
    const json_t *rehearsed = json_object_get(upgrade, "rehearsed");
    const struct rehearsal rehearsal = rehearsal_from_json(rehearsed);
    const struct rehearsal_text untried = rehearsal_qualify_fallback(&rehearsal);
    bool is_qualified = json_is_object(rehearsed) && *untried.text;
    char margin[80] = "but only if every agent is running";
    if (spare > 0)
        snprintf(margin, sizeof margin, "even if agents with %" PRId64 " voting power are down",
                 spare);
    print_labeled_line(out, "fallback", "possible if the upgrade fails, %s%s%s", margin,
                       is_qualified ? "; " : "", is_qualified ? untried.text : "");
}

/* Prints whether the agents can roll back a failed upgrade by themselves. */
static void print_fallback(FILE *out, const json_t *upgrade)
{
    const json_t *power = json_object_get(upgrade, "power");
    const struct rehearsal rehearsal = rehearsal_from_json(json_object_get(upgrade, "rehearsed"));
    int64_t bound = in_number(power, "remote_signers"), failed = in_number(power, "failed_returns");
    int64_t spare = in_number(power, "agents") - bound - failed - in_number(power, "needed");
    if (rehearsal_get_fallback(&rehearsal)->state == REHEARSAL_FAILED)
        print_labeled_line(out, "fallback", "%s; %s", spare < 0 ? "none" : "only on other hosts",
                           rehearsal_qualify_fallback(&rehearsal).text);
    else if (in_bool(upgrade, "remote_signer"))
        print_labeled_line(
            out, "fallback",
            "this node cannot return to the old version by itself: a remote signer "
            "(priv_validator_laddr) knows what it signed last, so do it by hand; if the chain gets "
            "a new id, the signer's settings need it too");
    else if (spare < 0 && failed > 0)
        print_labeled_line(out, "fallback",
                           "none; the return has failed its rehearsal on hosts with %" PRId64
                           " voting power",
                           failed);
    else if (spare < 0 && bound > 0)
        print_labeled_line(
            out, "fallback",
            "if the upgrade fails, the network cannot return to the old version by itself: "
            "validators with %" PRId64
            " voting power have a remote signer, and must return by hand",
            bound);
    else if (spare < 0)
        print_labeled_line(
            out, "fallback",
            "if the upgrade fails, the network cannot return to the old version by itself: agents "
            "with %" PRId64 " more voting power are needed",
            -spare);
    else
        print_possible_fallback(out, upgrade, spare);
}

static void print_ready_power(FILE *out, const json_t *upgrade)
{
    const json_t *power = json_object_get(upgrade, "power");
    print_labeled_line(
        out, "network", "%" PRId64 " of %" PRId64 " voting power is ready, %" PRId64 " is needed",
        in_number(power, "ready"), in_number(power, "total"), in_number(power, "needed"));
    print_fallback(out, upgrade);
}

/* Prints a line for each part of the rehearsal. An older agent has only a sentence. */
static void print_rehearsal(FILE *out, const json_t *upgrade)
{
    const json_t *rehearsed = json_object_get(upgrade, "rehearsed");
    const struct rehearsal rehearsal = rehearsal_from_json(rehearsed);
    if (!json_is_object(rehearsed)) {
        print_labeled_line(out, "rehearsal", "%s", in_text(upgrade, "rehearsal"));
        return;
    }
    for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++) {
        const struct rehearsal_result *result = &rehearsal.parts[part];
        char rest[sizeof(struct rehearsal_text) + 32] = "";
        if (result->state == REHEARSAL_PASSED)
            snprintf(rest, sizeof rest, " in %.1f s", (double)result->took_ms / 1000);
        else if (result->state != REHEARSAL_RUNNING)
            snprintf(rest, sizeof rest, ": %s", rehearsal_explain_result(result).text);
        print_labeled_line(out, part == 0 ? "rehearsal" : "", "%-12s %s%s",
                           rehearsal_name_part(part), rehearsal_name_state(result->state), rest);
    }
}

/* Prints the validators whose new binary differs from this node's. Two builds can diverge long
 * after a good start. */
static void print_differing_binaries(FILE *out, const json_t *upgrade)
{
    const json_t *list = json_object_get(upgrade, "programs"), *program;
    char names[TEXT_MAX];
    size_t i, at;
    json_array_foreach(list, i, program)
    {
        const json_t *validators = json_object_get(program, "validators"), *who;
        int64_t count = in_number(program, "count");
        size_t used = 0;
        if (in_bool(program, "ours") || json_array_size(list) < 2)
            continue;
        json_array_foreach(validators, at, who)
        {
            if (at < LISTED && used < sizeof names)
                used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", at ? ", " : " ",
                                         get_validator_name(who));
        }
        print_labeled_line(out, "", "%" PRId64 " %s a different binary, sha256 %s...:%s%s", count,
                           count == 1 ? "has" : "have", in_text(program, "sha256"),
                           used ? names : "", at > LISTED ? " and others" : "");
    }
    if (json_array_size(list) > 1 && !in_bool(json_array_get(list, 0), "ours"))
        print_labeled_line(out, "",
                           "most others have a different one: compare it with the plan's checksum");
}

/* Prints the three sums of who is ready for an upgrade at a height, and whom to call. Prints
 * nothing if the agents do not tell each other. */
static void print_height_readiness(FILE *out, const json_t *sums)
{
    print_labeled_line(out, "network", "%s", in_text(sums, "text"));
    rollcall_print_validators(out, "  ", "not ready", json_object_get(sums, "not_ready_validators"),
                              in_number(sums, "not_ready_count"), in_number(sums, "total"), LISTED);
    rollcall_print_validators(out, "  ", "unknown", json_object_get(sums, "unknown_validators"),
                              in_number(sums, "unknown_count"), in_number(sums, "total"), LISTED);
}

/* Prints how ready this node and the other validators are for the scheduled upgrade. */
static void print_readiness(FILE *out, const json_t *status, const json_t *upgrade)
{
    const json_t *plan = json_object_get(status, "plan");
    const char *needs = in_text(upgrade, "needs"), *digest = in_text(upgrade, "sha256");
    bool ready = strcmp(in_text(upgrade, "state"), "READY") == 0;
    if (*needs)
        print_labeled_line(out, "this node", "%s", needs);
    else
        print_labeled_line(out, "this node", "%s", ready ? "ready" : "getting ready");
    print_labeled_line(out, "program", "%s", digest);
    if (*digest && !in_bool(upgrade, "verified"))
        print_labeled_line(out, "", "no checksum, in the plan or in your settings, confirms it");
    print_rehearsal(out, upgrade);
    print_labeled_line(out, "rollback", "%s",
                       in_text(json_object_get(upgrade, "rollback"), "text"));
    print_labeled_line(out, "yours", "%s", in_text(upgrade, "services"));
    if (in_bool(upgrade, "asks"))
        print_labeled_line(out, "waits", "for your confirmation: `stagger upgrade go`");
    /* On a plan with a height, a validator has no vote. */
    if (json_is_object(plan) && !json_is_null(json_object_get(plan, "upgrade_time")))
        print_labeled_line(
            out, "vote",
            in_bool(plan, "voted_yes") ? "YES" : "not YES: `stagger chain plan` shows what to do");
    print_ready_power(out, upgrade);
    print_differing_binaries(out, upgrade);
    if (!json_is_object(json_object_get(status, "outlook")))
        print_unready_validators(out, upgrade);
}

/* Prints whether the network will get through the halt, whom to call, and what can be or was
 * lost. */
static void print_outlook(FILE *out, const json_t *status)
{
    const json_t *outlook = json_object_get(status, "outlook"), *one;
    bool has_lists = json_object_get(json_object_get(status, "upgrade"), "readiness") != NULL;
    size_t i;
    print_labeled_line(out, "outlook", "%s", in_text(outlook, "text"));
    json_array_foreach(has_lists ? NULL : json_object_get(outlook, "call"), i, one)
    {
        print_labeled_line(out, i > 0 ? "" : "call", "%s: %s", get_validator_name(one),
                           in_text(one, "text"));
    }
    print_labeled_line(out, "loss", "%s", in_text(json_object_get(status, "loss"), "text"));
    json_array_foreach(json_object_get(status, "lost"), i, one)
    {
        print_labeled_line(out, "lost", "%s", in_text(one, "text"));
    }
}

/* Prints the services that the upgrade installs in addition to the node, with their state, and
 * whether the host reboots. */
static void print_extra_services(FILE *out, const json_t *status, const json_t *upgrade)
{
    const json_t *list = json_object_get(upgrade, "beside"), *service;
    size_t i;
    json_array_foreach(list, i, service)
    {
        const char *text = in_text(service, "text"), *state = in_text(service, "state");
        if (!*text)
            text = strcmp(state, "installed") == 0
                       ? "installed"
                       : "is installed with the node, or in a turn before";
        print_labeled_line(out, i ? "" : "beside", "%s %s, by %s: %s", in_text(service, "id"),
                           in_text(service, "version"), in_text(service, "way"), text);
    }
    print_labeled_line(out, "host", "%s", in_text(status, "reboot"));
}

/* Prints what the upgrade does to the chain, and which validators have not voted YES. It is for a
 * status from --node. */
static void print_effect_and_votes(FILE *out, const json_t *upgrade)
{
    const json_t *votes = json_object_get(upgrade, "votes"), *who;
    const json_t *missing = json_object_get(votes, "not_yes");
    const char *kind = in_text(upgrade, "kind");
    size_t i;
    print_labeled_line(out, "then", "the chain %s", plan_view_describe_effect(kind));
    if (strcmp(kind, "fork") == 0)
        print_labeled_line(out, "new chain", "%s", in_text(upgrade, "next_chain_id"));
    if (!json_is_object(votes))
        return;
    print_labeled_line(out, "votes", "%" PRId64 " YES, %zu missing", in_number(votes, "yes"),
                       json_array_size(missing));
    json_array_foreach(missing, i, who)
    {
        if (i < LISTED || in_bool(who, "fatal"))
            print_labeled_line(out, "not YES", "%s, %s", get_validator_name(who),
                               in_text(who, "status"));
    }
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

/* Prints the part of the upgrade's status that does not change merely because time passes. If the
 * text starts with a blank, the caller must put print_upgrade_heading() before it. */
static void print_status_body(FILE *out, const json_t *status)
{
    const json_t *upgrade = json_object_get(status, "upgrade");
    bool stands = in_bool(upgrade, "stands");
    if (json_is_object(json_object_get(upgrade, "power")) && !stands)
        print_readiness(out, status, upgrade);
    else if (json_object_get(upgrade, "votes") && !stands)
        print_effect_and_votes(out, upgrade);
    else if (json_is_object(upgrade)) {
        print_line(out, "%s", in_text(upgrade, "text"));
        print_labeled_line(out, "transfers", "%s", in_text(upgrade, "transactions"));
        print_labeled_line(out, "genesis", "%s", in_text(upgrade, "genesis_sha256"));
        print_height_readiness(out, json_object_get(upgrade, "readiness"));
        print_differing_binaries(out, upgrade);
    } else if (json_is_object(json_object_get(status, "outlook")))
        print_line(out, "upgrade %s comes, and this agent does not install it",
                   in_text(json_object_get(status, "outlook"), "name"));
    else if (!json_is_object(json_object_get(status, ROLLCALL_KEY)))
        fprintf(out, NO_UPGRADE "%s\n",
                json_is_object(json_object_get(status, "plan"))
                    ? "; one is being voted on: `stagger chain plan`"
                    : "");
    print_outlook(out, status);
    print_halt(out, status);
    print_extra_services(out, status, upgrade);
    print_labeled_line(out, "doubt", "%s", in_text(upgrade, "doubt"));
    print_trial_and_node_problems(out, status);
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
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return;
    print_status_body(out, object);
    if (fclose(out) != 0 || !remember_if_changed(owner, text))
        return;
    if (*text == ' ')
        print_upgrade_heading(json_object_get(object, "upgrade"));
    fputs(text, stdout);
    print_status_footer(object);
    (void)fflush(stdout);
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

static void print_prepared_version(void *out, const char *name)
{
    print_labeled_line(out, "prepared", "%s, for an upgrade of that name", name);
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
    if (status)
        request = json_pack("{s:s, s:o*}", "command", "status", "watch",
                            args->watch ? json_true() : NULL);
    else
        request = json_pack("{s:s, s:s}", "command", "upgrade", "do", word);
    enum command_status ended = talk_until_answered(talk, request);
    if (args->last && strncmp(args->last, NO_UPGRADE, strlen(NO_UPGRADE)) == 0)
        halt_settings_list_unused_versions(call->settings, UINT64_MAX, print_prepared_version,
                                           stdout);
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
    "DCL how many others are, and who is not. While the chain is halted, for whatever reason, it\n"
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
    run_upgrade_request, &order, .bit = ORDER};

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
    "the voting power report that, all abandon it and return to the old version.",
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
