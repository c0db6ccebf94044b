/* `stagger upgrade status`, `go`, `give-up`, `retry`, `trust`: what the agent is asked and told of an upgrade. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "node/command/control.h"
#include "node/command/plan_view.h"
#include "node/command/upgrade.h"
#include "node/rpc/rpc.h"

#define LOOK_MS 3000 /* between two, at nodes */
#define TEXT_MAX 4000
#define LISTED 20

enum { STATUS = 1, ORDER = 2 };

struct nodes {
    const char *urls[RPC_ENDPOINTS_MAX]; /* borrowed from the command line */
    uint32_t count;
};

struct wishes {
    bool json, watch;
    struct nodes nodes; /* to be asked instead of an agent */
    char *last;         /* what was shown; owned */
};

/* Whether this is another text than the last one. Takes it. */
static bool is_news(struct wishes *wishes, char *text)
{
    bool news = text && (!wishes->last || strcmp(text, wishes->last) != 0);
    free(news ? wishes->last : text);
    wishes->last = news ? text : wishes->last;
    return news;
}

/* --- for people: what an agent tells of it, or what nodes do, in the same words --- */

/* What is behind a label, made harmless; no line without it. */
__attribute__((format(printf, 3, 4))) static void line(FILE *out, const char *label,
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

static const char *name_of(const json_t *who)
{
    const char *moniker = in_text(who, "moniker");
    return *moniker ? moniker : in_text(who, "address");
}

static void print_missing(FILE *out, const json_t *upgrade)
{
    const json_t *list = json_object_get(upgrade, "missing"), *who;
    size_t i;
    json_array_foreach(list, i, who)
    {
        if (i < LISTED)
            line(out, "not ready", "%s%s", name_of(who),
                 in_bool(who, "agent") ? "" : " (its agent does not answer, or it has none)");
    }
    if (i > LISTED)
        fprintf(out, "  and %zu more\n", i - LISTED);
}

/* Whether they could bring it back by themselves. */
static void print_power(FILE *out, const json_t *upgrade)
{
    const json_t *power = json_object_get(upgrade, "power");
    int64_t needed = in_number(power, "needed"), spare = in_number(power, "agents") - needed;
    line(out, "network", "%" PRId64 " of %" PRId64 " voting power is ready, %" PRId64 " is needed",
         in_number(power, "ready"), in_number(power, "total"), needed);
    if (in_bool(upgrade, "remote_signer"))
        line(
            out, "fallback",
            "this node cannot return to the old version by itself: a remote signer "
            "(priv_validator_laddr) knows what it signed last, so do it by hand; if the chain gets "
            "a new id, the signer's settings need it too");
    else if (spare < 0)
        line(out, "fallback",
             "if the upgrade fails, the network cannot return to the old version by itself: agents "
             "with %" PRId64 " more voting power are needed",
             -spare);
    else if (spare == 0)
        line(out, "fallback", "possible if the upgrade fails, but only if every agent is running");
    else
        line(out, "fallback",
             "possible if the upgrade fails, even if agents with %" PRId64 " voting power are down",
             spare);
}

/* Two builds may part long after a good start. */
static void print_programs(FILE *out, const json_t *upgrade)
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
                                         name_of(who));
        }
        line(out, "", "%" PRId64 " %s a different binary, sha256 %s...:%s%s", count,
             count == 1 ? "has" : "have", in_text(program, "sha256"), used ? names : "",
             at > LISTED ? " and others" : "");
    }
    if (json_array_size(list) > 1 && !in_bool(json_array_get(list, 0), "ours"))
        line(out, "", "most others have a different one: compare it with the plan's checksum");
}

static void print_plan(FILE *out, const json_t *status, const json_t *upgrade)
{
    const json_t *plan = json_object_get(status, "plan");
    const char *needs = in_text(upgrade, "needs"), *digest = in_text(upgrade, "sha256");
    bool ready = strcmp(in_text(upgrade, "state"), "READY") == 0;
    line(out, "this node", "%s", *needs ? needs : ready ? "ready" : "getting ready");
    line(out, "program", "%s", digest);
    if (*digest && !in_bool(upgrade, "verified"))
        line(out, "", "no checksum, in the plan or in your settings, confirms it");
    line(out, "rehearsal", "%s", in_text(upgrade, "rehearsal"));
    line(out, "rollback", "%s", in_text(json_object_get(upgrade, "rollback"), "text"));
    line(out, "yours", "%s", in_text(upgrade, "services"));
    if (in_bool(upgrade, "asks"))
        line(out, "waits", "for your confirmation: `stagger upgrade go`");
    if (json_is_object(plan))
        line(out, "vote",
             in_bool(plan, "voted_yes") ? "YES" : "not YES: `stagger chain plan` shows what to do");
    print_power(out, upgrade);
    print_programs(out, upgrade);
    print_missing(out, upgrade);
}

/* What is installed with the node, what cannot be, and what becomes of the host. */
static void print_beside(FILE *out, const json_t *status, const json_t *upgrade)
{
    const json_t *list = json_object_get(upgrade, "beside"), *service;
    size_t i;
    json_array_foreach(list, i, service)
    {
        const char *text = in_text(service, "text"), *state = in_text(service, "state");
        line(out, i ? "" : "beside", "%s %s, by %s: %s", in_text(service, "id"),
             in_text(service, "version"), in_text(service, "way"),
             *text                             ? text
             : strcmp(state, "installed") == 0 ? "installed"
                                               : "is installed with the node, or in a turn before");
    }
    line(out, "host", "%s", in_text(status, "reboot"));
}

/* Of a plan that nodes tell of: what happens, and whose YES it lacks. */
static void print_votes(FILE *out, const json_t *upgrade)
{
    const json_t *votes = json_object_get(upgrade, "votes"), *who;
    const json_t *missing = json_object_get(votes, "not_yes");
    const char *kind = in_text(upgrade, "kind");
    size_t i;
    line(out, "then", "the chain %s", plan_effect(kind));
    if (strcmp(kind, "fork") == 0)
        line(out, "new chain", "%s", in_text(upgrade, "next_chain_id"));
    if (!json_is_object(votes))
        return;
    line(out, "votes", "%" PRId64 " YES, %zu missing", in_number(votes, "yes"),
         json_array_size(missing));
    json_array_foreach(missing, i, who)
    {
        if (i < LISTED || in_bool(who, "fatal"))
            line(out, "not YES", "%s, %s", name_of(who), in_text(who, "status"));
    }
    plan_votes_danger(missing, in_bool(votes, "over"), out);
}

/* Nodes that do not help, and the trial of the version that runs. */
static void print_nodes(FILE *out, const json_t *status)
{
    const json_t *node, *nodes = json_object_get(status, "nodes"),
                        *current = json_object_get(status, "current");
    size_t i;
    if (in_number(current, "proof") > 0)
        line(out, "trial", "%s can be rolled back until block %" PRId64, in_text(current, "name"),
             in_number(current, "proof"));
    if (nodes && in_bool(status, "still"))
        line(out, "STILL",
             "the chain has stopped, and not for an upgrade: `stagger chain status` compares the "
             "nodes");
    json_array_foreach(nodes, i, node)
    {
        if (!in_bool(node, "answered"))
            line(out, "no answer", "%s", in_text(node, "text"));
        else if (strcmp(in_text(node, "chain_id"), in_text(status, "chain_id")) != 0)
            line(out, "elsewhere", "%s is on chain %s", in_text(node, "url"),
                 in_text(node, "chain_id"));
    }
}

/* What is news when it changes. It begins with a blank where a line has to stand before it: */
static void print_page(FILE *out, const json_t *status)
{
    const json_t *upgrade = json_object_get(status, "upgrade");
    bool stands = in_bool(upgrade, "stands");
    if (json_is_object(json_object_get(upgrade, "power")) && !stands)
        print_plan(out, status, upgrade);
    else if (json_object_get(upgrade, "votes") && !stands)
        print_votes(out, upgrade);
    else if (json_is_object(upgrade)) {
        print_line(out, "%s", in_text(upgrade, "text"));
        line(out, "transfers", "%s", in_text(upgrade, "transactions"));
        print_programs(out, upgrade);
    } else
        fprintf(out, "no upgrade is scheduled%s\n",
                json_is_object(json_object_get(status, "plan"))
                    ? "; one is being voted on: `stagger chain plan`"
                    : "");
    print_beside(out, status, upgrade);
    line(out, "doubt", "%s", in_text(upgrade, "doubt"));
    print_nodes(out, status);
}

/* What passes without being news: when the upgrade comes, */
static void print_first(const json_t *upgrade)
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

/* and how far the chain is. */
static void print_last(const json_t *status)
{
    const char *version = in_text(status, "version");
    const json_t *upgrade = json_object_get(status, "upgrade");
    char left[ABOUT_MAX];
    if (in_number(upgrade, "waits_ms") > 0)
        line(stdout, "waits", "for blocks until %s (%s); after that, this attempt can be abandoned",
             in_text(upgrade, "waits_until"), about_ms(in_number(upgrade, "waits_ms"), left));
    if (json_object_get(status, "nodes") && in_bool(status, "ok"))
        line(stdout, "now", "%s, block %" PRId64 " of %s%s%s", in_text(status, "chain_id"),
             in_number(status, "head"), in_text(status, "head_time"), *version ? ", runs " : "",
             version);
}

/* Time passes without being news. */
static void show_status(void *owner, const json_t *object)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return;
    print_page(out, object);
    if (fclose(out) != 0 || !is_news(owner, text))
        return;
    if (*text == ' ')
        print_first(json_object_get(object, "upgrade"));
    fputs(text, stdout);
    print_last(object);
    (void)fflush(stdout);
}

static void show_answer(void *owner, const json_t *object)
{
    (void)owner;
    print_line(stdout, "%s", in_text(object, "text"));
}

/* --- nodes instead of an agent --- */

/* All but what passes by itself, as text. */
static char *lasting(const json_t *object)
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

static void show_silence(const char *command, const json_t *object)
{
    const json_t *nodes = json_object_get(object, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (!in_bool(json_array_get(nodes, i), "answered"))
            stderr_say(command, "note: %s", in_text(json_array_get(nodes, i), "text"));
    stderr_say(command, "%s", in_text(object, "text"));
}

static int onlook(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    for (;; zclock_sleep(LOOK_MS)) {
        json_t *object =
            upgrade_onlook(call->settings, wishes->nodes.urls, wishes->nodes.count, &call->fault);
        if (!object)
            return COMMAND_USAGE;
        *call->fault.text = '\0'; /* the object has it */
        bool told = in_bool(object, "ok");
        if (!wishes->json && told)
            show_status(wishes, object);
        else if (is_news(wishes, lasting(object)) && wishes->json)
            json_print(json_incref(object));
        else if (!wishes->json)
            show_silence(call->command->name, object);
        json_decref(object);
        if (fflush(stdout) != 0 || ferror(stdout))
            return COMMAND_USAGE;
        if (!wishes->watch)
            return told ? COMMAND_DONE : COMMAND_NO_NETWORK;
    }
}

/* --- the commands --- */

static int ask(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    const char *name = call->command->name, *word = strchr(name, ' ') + 1;
    bool status = call->command->bit == STATUS;
    if (wishes->nodes.count > 0)
        return onlook(call);
    const struct control_talk talk = {.command = name,
                                      .settings = call->settings,
                                      .json = wishes->json,
                                      .owner = wishes,
                                      .more = show_status,
                                      .answer = status ? show_status : show_answer};
    json_t *request = status ? json_pack("{s:s, s:o*}", "command", "status", "watch",
                                         wishes->watch ? json_true() : NULL)
                             : json_pack("{s:s, s:s}", "command", "upgrade", "do", word);
    enum command_status ended = control_talk(&talk, request);
    if (status && ended == COMMAND_NO_NETWORK)
        stderr_say(name, "note: to ask a node instead of an agent, pass --node URL");
    return (int)ended;
}

static bool take_node(void *at, const char *value, struct fault *fault)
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

static void wishes_clear(void *wishes)
{
    free(((struct wishes *)wishes)->last);
}

static const struct command_option options[] = {
    {"json", NULL, "print the agent's answers as JSON, one object on each line",
     .at = offsetof(struct wishes, json)},
    {"watch", NULL, "keep running, and show what changes", offsetof(struct wishes, watch),
     .only = STATUS},
    {"node", "URL", "ask this node's RPC instead of an agent; can be passed several times",
     offsetof(struct wishes, nodes), take_node, STATUS, .many = true},
    {0}};
static const struct command_input order = {options, control_settings, sizeof(struct wishes),
                                           .clear = wishes_clear, .rights = COMMAND_LOWERED};
static const struct command_input question = {
    options,
    (const enum setting[]){SETTING_AGENT_DIR, SETTING_AGENT_CONTROL, SETTING_CHAIN_KIND,
                           SETTING_CHAIN_CA_FILE, SETTING_CHAIN_TIMEOUT, SETTING_COUNT},
    sizeof(struct wishes), .clear = wishes_clear, .rights = COMMAND_LOWERED};

const struct command upgrade_status = {
    "upgrade status",
    "Shows the upgrade that comes or is in progress: whether this node is ready, how many others "
    "are,\nand who is not. With --node it asks the chain, and needs no agent.",
    ask, &question, .bit = STATUS};

const struct command upgrade_go = {
    "upgrade go",
    "Confirms the scheduled upgrade: it starts when its time has come, or now if the chain "
    "has\nalready halted for it. Needed once for each upgrade if upgrade.mode is ask.",
    ask, &order, .bit = ORDER};

const struct command upgrade_give_up = {
    "upgrade give-up",
    "Reports that this attempt makes no blocks. When more than two thirds of the others report "
    "the\nsame, all abandon it and return to the old version.",
    ask, &order, .bit = ORDER};

const struct command upgrade_retry = {
    "upgrade retry",
    "Tries this attempt again, with the present binary and data. Takes back a `give-up`.", ask,
    &order, .bit = ORDER};

const struct command upgrade_trust = {
    "upgrade trust",
    "Starts with this node's last block and genesis although not enough others report the "
    "same.\nCompare them with the other operators first.",
    ask, &order, .bit = ORDER};
