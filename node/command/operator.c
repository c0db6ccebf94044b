/* `stagger pause`, `unpause`, `hold`, `unhold`, `unfreeze`, `forget`, `reboot`, `wait`: what an operator tells the agent. */
#include <czmq.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/agent/desk.h"
#include "node/base/packages.h"
#include "node/command/control.h"
#include "node/runtime/runtime.h"
#include "node/events/events.h"
#include "proto/base/value.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "node/home/places.h"
#include "node/base/prompt.h"
#include "node/binary/plan_info.h"
#include "node/command/checksum.h"
#include "node/command/dry_run.h"
#include "node/command/patch.h"
#include "node/command/receipt.h"
#include "node/command/snapshot.h"
#include "node/home/cosmovisor.h"

#define EXPECTED_MAX_MS (INT64_C(30) * 86400 * 1000)
#define TIMEOUT_MAX_MS (INT64_C(365) * 86400 * 1000)
#define PACKAGES_MS 1000
#define MOVED_MS 60000 /* a time that is told again */
#define CLOCK_AT 11    /* where the hour is in "2026-12-22T07:00:30Z" */
#define REASON_MAX 199 /* bytes; the agent keeps as much */
#define BUSY_MS 900000 /* for so long a snapshot waits for a step of the agent's to end */
#define BUSY_AGAIN_MS 1000
#define CHAIN_CONFIRMED 100 /* the exit status of check_snapshot() after a yes */

struct wishes {
    const char *reason, *to, *file, *snapshot, *checksum, *what;
    int64_t expected_ms, timeout_ms; /* 0: not given */
    bool wait, force, until_boot, cancel, json;
    bool restore, end_maintenance, no_budget, now, stop, dry_run, yes;
    const char *choice;
    bool is_chain_unseen; /* the agent has refused the snapshot for that */
};

/* --- options; every command takes some of them --- */

static bool take_reason(void *at, const char *value, struct fault *fault)
{
    size_t size = strlen(value);
    json_t *text = json_string(value);
    bool good = text && size > 0 && size <= REASON_MAX;
    for (const char *c = value; *c; c++)
        good &= (unsigned char)*c >= ' ' && *c != '\x7f';
    json_decref(text);
    *(const char **)at = value;
    return good || fault_set(fault, "expected one line of 1 to %d bytes of text", REASON_MAX);
}

static bool take_target(void *at, const char *value, struct fault *fault)
{
    *(const char **)at = value;
    return (*value && runtime_target_is_valid(value)) ||
           fault_set(fault, "expected one line of at most %d bytes", RUNTIME_TARGET_MAX - 1);
}

static const char *const states[] = {"out", "back", "done", "idle", NULL};

enum {
    PAUSE = 1,
    UNPAUSE = 2,
    REBOOT = 4,
    WAIT = 8,
    OTHER = 16,
    CANCEL = 32,
    ROLLBACK = 64,
    HOLD = 128
};

static const struct command_option options[] = {
    {"reason", "TEXT", "why you ask for this; `stagger history` shows it",
     offsetof(struct wishes, reason), take_reason, .only = PAUSE | REBOOT | ROLLBACK | HOLD},
    {"to", "TARGET",
     "what to install: the name of an upgrade (driver process), an image (docker), or a "
     "value for your own commands; by default the node is restarted, and command.reinit or "
     "systemd.reinit still runs",
     offsetof(struct wishes, to), take_target, .only = REBOOT},
    {"file", "FILE",
     "the binary for --to, an archive with it, or its URL; it is tried first, and stays in place only if the request is accepted",
     offsetof(struct wishes, file), take_filled, .only = REBOOT},
    {"snapshot", "URL",
     "replace the node's data by this tar archive, plain or with lz4, zstd or gzip; also a file, or - for standard input. The node runs during "
     "the download, and keeps its data until the new ones have passed their trial; --wait waits for that",
     offsetof(struct wishes, snapshot), take_filled, .only = REBOOT},
    {"checksum", "SUM", "the checksum that --file or --snapshot must have, as sha256:HEX or a line of sha256sum",
     offsetof(struct wishes, checksum), checksum_take_option, .only = REBOOT},
    {"expected", "TIME",
     "how long the node will be down; default agent.expected in the agent's settings",
     offsetof(struct wishes, expected_ms), .only = PAUSE | REBOOT | ROLLBACK,
     .rule = {VALUE_DURATION, 1, EXPECTED_MAX_MS, NULL}},
    {"cancel", NULL, "cancel the restart that is waiting for its turn",
     offsetof(struct wishes, cancel), .only = REBOOT},
    {"end-maintenance", NULL,
     "end the maintenance with this restart; without this option, a restart is refused "
     "during a maintenance",
     offsetof(struct wishes, end_maintenance), .only = REBOOT | ROLLBACK},
    {"no-budget", NULL,
     "keep the new version or the snapshot however many blocks it misses, for a migration that is known to be long; the chain might jail the validator",
     offsetof(struct wishes, no_budget), .only = REBOOT},
    {"now", NULL,
     "restart the present version at once, without a turn and whatever its group says, even during a migration if there is a backup; the validator misses blocks. "
     "With --to or --snapshot: change it without a turn, unless `pause --force` would be refused",
     offsetof(struct wishes, now), .only = REBOOT},
    {"restore", NULL,
     "bring back the previous version and its data, even if the one on trial signs",
     offsetof(struct wishes, restore), .only = CANCEL},
    {"restore", NULL,
     "after the trial: also bring back the data from before the patch, so that the node has to catch up",
     offsetof(struct wishes, restore), .only = ROLLBACK},
    {"now", NULL, "do not wait for a turn; refused if `pause --force` would be",
     offsetof(struct wishes, now), .only = ROLLBACK},
    {"stop", NULL, "on KIRA and DCL too, let the agent stop the node; `unpause` starts it",
     offsetof(struct wishes, stop), .only = PAUSE},
    {"yes", NULL, "do not ask before data are replaced; the question is only asked in a terminal",
     offsetof(struct wishes, yes), .only = ROLLBACK},
    {"dry-run", NULL,
     "make the same checks and change nothing; print what would be lost, the versions, the "
     "steps, the disk space and time that they need, and how to undo them",
     offsetof(struct wishes, dry_run), .only = PAUSE | REBOOT | ROLLBACK},
    {"until-boot", NULL,
     "end the maintenance by itself after this host has rebooted; with --wait, also if this "
     "command fails or is interrupted. `stagger host reboot` pauses and reboots",
     offsetof(struct wishes, until_boot), .only = PAUSE},
    {"wait", NULL, "wait until it is done, and show each step; exit status 4 if it fails",
     offsetof(struct wishes, wait), .only = PAUSE | UNPAUSE | REBOOT | ROLLBACK},
    {"force", NULL, "pause now, without a permit; refused while the chain needs this validator because others are down. If the chain always needs it, the pause halts the chain",
     offsetof(struct wishes, force), .only = PAUSE},
    {"force", NULL,
     "give your word that no spare signs: start the node although no witness shows that, even if "
     "its key has signed elsewhere; only if the other node is stopped for good",
     offsetof(struct wishes, force), .only = UNPAUSE},
    {"force", NULL,
     "install a version that seems to belong to the other side of an upgrade, or to change nothing, or a --file that fails its try; "
     "stop a node that `check` says cannot start again; on DCL, take a turn shortly before an upgrade; "
     "with --snapshot, say that the chain continues, if the node does not work and no witness shows that",
     offsetof(struct wishes, force), .only = REBOOT},
    {"for", "WHAT",
     "out: its turn has come, and the node can be down; back: the turn is over, and the "
     "validator is in the set; done: nothing is requested or in progress, and the last "
     "work succeeded; idle: the same, but even after a failure; default done",
     offsetof(struct wishes, what), .only = WAIT, .rule = {VALUE_CHOICE, .words = states}},
    {"timeout", "TIME", "stop waiting after this time, and exit with status 4",
     offsetof(struct wishes, timeout_ms), .only = PAUSE | UNPAUSE | REBOOT | ROLLBACK | WAIT,
     .rule = {VALUE_DURATION, 1, TIMEOUT_MAX_MS, NULL}},
    {"json", NULL, "print the agent's answers as JSON, one object on each line",
     .at = offsetof(struct wishes, json)},
    {0}};

/* --- telling --- */

struct teller {
    const char *command;
    struct receipt receipt;
    bool turn;      /* the command asks for one: why it does not come is worth a line */
    json_t *told;   /* the obstacles so far, as its keys */
    int64_t due_ms; /* the time that was told last */
    bool waits;     /* it prints one line for each step */
    bool has_told_failure;
    char step[FAULT_MAX]; /* the one that was told last */
};

/* By more than whoever waits would mind. */
static bool is_due_anew(struct teller *teller, const json_t *object)
{
    const json_t *estimate = json_object_get(object, "estimate");
    int64_t in_ms = in_number(estimate, "in_ms"), due_ms = zclock_time() + in_ms;
    int64_t apart_ms = due_ms > teller->due_ms ? due_ms - teller->due_ms : teller->due_ms - due_ms;
    if (!in_bool(estimate, "known") || apart_ms < MOVED_MS || apart_ms < in_ms / 5)
        return false;
    teller->due_ms = due_ms;
    return true;
}

/* Notes an obstacle, and returns whether it is new. Its numbers do not count, as they change with
 * each block. */
static bool note_obstacle(struct teller *teller, const char *sentence)
{
    char key[sizeof "ffffffff"];
    text_fit(key, sizeof key, "%x", (unsigned)text_gist(sentence));
    return *sentence && !json_object_get(teller->told, key) &&
           json_object_set_new(teller->told, key, json_true()) == 0;
}

/* Returns whether a problem only says that the node is not back yet. After an overdue maintenance,
 * the alarm goes through these until the validator signs. */
static bool is_part_of_return(const json_t *problem)
{
    static const char *const codes[] = {
        "node-starting",     "node-in-repair",     "node-silent",      "sync-unproven",
        "signature-awaited", "turn-overdue",       "follower-overdue", "not-signing",
        "signing-unproven",  "misses-most",        "maintenance-overdue"};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (events_has_text(problem, "code", codes[i]))
            return true;
    return false;
}

/* Prints the failures, the return of the data after one, and the new problems among the events of
 * a request that is waited for. The other steps have their line from tell_step(), and a failed turn
 * is told by the answer. */
static void tell_events(void *owner, const json_t *object)
{
    struct teller *teller = owner;
    const json_t *events = teller->waits ? json_object_get(object, "events") : NULL;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        bool is_problem = events_has_text(event, "type", "problem") &&
                          !events_has_text(event, "change", "ends") &&
                          !events_has_text(event, "kind", "failed") &&
                          !(strcmp(teller->command, "unpause") == 0 && is_part_of_return(event));
        const char *remedy = in_text(event, "remedy");
        if (in_bool(event, "failed")) {
            print_line(stdout, "%s: %s", events_describe(event).text, events_get_quote(event));
            teller->has_told_failure = true;
        } else if (teller->has_told_failure && in_bool(event, "with_data")) {
            print_line(stdout, "%s", events_describe(event).text);
            text_fit(teller->step, sizeof teller->step, "%s", in_text(object, "step"));
        } else if (is_problem) {
            print_line(stdout, "%s: %s%s%s", in_text(event, "level"), in_text(event, "headline"),
                       *remedy ? "; to type: " : "", remedy);
        }
    }
}

static void tell_why(struct teller *teller, const json_t *object)
{
    const char *sentence = in_text(json_object_get(object, "why"), "sentence");
    bool is_new = note_obstacle(teller, sentence);
    if (is_new)
        print_line(stdout, "not yet: %s", sentence);
    if (is_due_anew(teller, object) || is_new)
        print_estimate(stdout, "  ", object);
}

/* Prints the step if it is new or the turn's time has moved, and each new obstacle. */
static void tell_step(struct teller *teller, const json_t *object)
{
    const json_t *estimate = json_object_get(object, "estimate");
    const char *step = in_text(object, "step");
    const char *why = in_text(json_object_get(object, "why"), "sentence"),
               *at = in_text(estimate, "at");
    char about[ABOUT_MAX];
    if (!*step)
        return;
    bool is_turn_timed = strcmp(in_text(estimate, "what"), "turn") == 0 && strlen(at) > CLOCK_AT;
    bool is_new = strcmp(step, teller->step) != 0;
    text_fit(teller->step, sizeof teller->step, "%s", step);
    if (is_turn_timed && is_due_anew(teller, object))
        print_line(stdout, "%s, in %s, at %.5s UTC", step,
                   about_ms(in_number(estimate, "in_ms"), about), at + CLOCK_AT);
    else if (is_new)
        print_line(stdout, "%s", step);
    bool is_told =
        teller->has_told_failure && events_has_text(json_object_get(object, "why"), "code", "step");
    if (in_bool(object, "hindered") && !is_told && note_obstacle(teller, why))
        print_line(stdout, "not yet: %s", why);
}

static void tell_more(void *owner, const json_t *object)
{
    struct teller *teller = owner;
    const json_t *risks = json_object_get(object, "risks");
    const json_t *losses = json_object_get(object, "losses");
    for (size_t i = 0; i < json_array_size(risks); i++)
        stderr_say(teller->command, "warning: %s", json_string_value(json_array_get(risks, i)));
    if (*in_text(object, "note"))
        stderr_say(teller->command, "warning: %s", in_text(object, "note"));
    for (size_t i = 0; i < json_array_size(losses); i++)
        print_line(stdout, "%s", in_list(losses, i));
    tell_events(teller, object);
    if (teller->waits)
        tell_step(teller, object);
}

static void tell_answer(void *owner, const json_t *object)
{
    struct teller *teller = owner;
    tell_more(owner, object);
    receipt_print(&teller->receipt, object);
    if (teller->turn && !teller->waits)
        tell_why(teller, object);
}

/* Ctrl-C ends the waiting, and not the turn that was asked for. */
static void on_interrupt(int number)
{
    static const char said[] =
        "\nno longer waiting, but the request is still active; `stagger cancel` cancels it\n";
    ssize_t written = write(STDERR_FILENO, said, sizeof said - 1);
    (void)written;
    (void)raise(number);
}

static void on_interrupt_before_boot(int number)
{
    static const char said[] = "\nno longer waiting" CONTROL_WITHDRAWN "\n";
    (void)!write(STDERR_FILENO, said, sizeof said - 1);
    (void)raise(number);
}

/* The agent refuses a key that the command does not take, so a switch is sent only if it is given. */
static json_t *json_if(bool is_given)
{
    return is_given ? json_true() : NULL;
}

/* Returns the snapshot's address as the history can show it, or NULL without one. */
static json_t *name_snapshot(const struct wishes *wishes)
{
    char name[REASON_MAX + 1];
    if (!wishes->snapshot)
        return NULL;
    if (strcmp(wishes->snapshot, "-") == 0)
        return json_string("standard input");
    return json_text(text_shown(plan_info_redact_url(wishes->snapshot).text, name, sizeof name));
}

static json_t *request_of(const char *command, const struct wishes *wishes)
{
    if (wishes->choice)
        return json_pack("{s:s, s:s}", "command", "signing-state", "choice", wishes->choice);
    return json_pack(
        "{s:s, s:s*, s:s*, s:s*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}", "command",
        wishes->cancel ? "cancel" : command, "reason", wishes->reason, "to", wishes->to, "for",
        wishes->what, "expected_ms", wishes->expected_ms ? json_integer(wishes->expected_ms) : NULL,
        "wait", json_if(wishes->wait), "force", json_if(wishes->force), "until_boot",
        json_if(wishes->until_boot), "restore", json_if(wishes->restore), "end_maintenance",
        json_if(wishes->end_maintenance), "no_budget", json_if(wishes->no_budget), "now",
        json_if(wishes->now), "stop", json_if(wishes->stop), "snapshot", name_snapshot(wishes));
}

static bool is_restart_at_once(uint32_t command, const struct wishes *wishes)
{
    return command == REBOOT && wishes->now && !wishes->to && !wishes->snapshot;
}

static const char *missing(uint32_t command, const struct wishes *wishes)
{
    if (command == PAUSE && !wishes->reason)
        return "--reason is missing; say in a few words why you take the node down";
    if (wishes->cancel &&
        (wishes->to || wishes->wait || wishes->expected_ms || wishes->end_maintenance ||
         wishes->no_budget || wishes->now || wishes->dry_run || wishes->reason ||
         wishes->snapshot))
        return "--cancel takes no other option: it cancels the restart that was requested before";
    if (wishes->snapshot && (wishes->to || wishes->file))
        return "--snapshot replaces only the data, so it takes neither --to nor --file: change one thing at a time";
    if (wishes->file && !wishes->to)
        return "--file needs --to with a name for that version, such as --to v2";
    if (wishes->checksum && !wishes->file && !wishes->snapshot)
        return "--checksum needs --file or --snapshot: it is the checksum of that file";
    if (is_restart_at_once(command, wishes) && wishes->end_maintenance)
        return "--now ends a maintenance only with --to: `stagger unpause` starts the node as it is";
    if (wishes->timeout_ms && !wishes->wait && command != WAIT)
        return "--timeout needs --wait";
    return NULL;
}

/* Whoever says `&& reboot` behind this would leave a kernel half installed. */
static void await_packages(void)
{
    const char *lock = packages_locked();
    if (lock)
        fprintf(stderr,
                "packages are being installed (%s): wait until that is done before you reboot this "
                "host\n",
                lock);
    for (; lock; lock = packages_locked())
        zclock_sleep(PACKAGES_MS);
}

static void note_refusal(void *owner, const json_t *refusal)
{
    ((struct wishes *)owner)->is_chain_unseen =
        events_has_text(refusal, "code", SNAPSHOT_CHAIN_UNSEEN_CODE);
}

/* Asks the agent what it would do. Returns the exit status, after printing a refusal. Before a real
 * request, it waits for a silent agent as that request does, and with a snapshot also for the end of
 * a step. */
static int ask_for_dry_run(const struct command_call *call, json_t **answer)
{
    const struct wishes *wishes = call->wishes;
    const int64_t request_ms = wishes->timeout_ms > 0 ? wishes->timeout_ms : CONTROL_SILENCE_MS;
    bool is_busy = false;
    const struct control_talk talk = {.command = call->command->name,
                                      .is_asking = wishes->snapshot ? &is_busy : NULL,
                                      .owner = call->wishes,
                                      .failure = note_refusal,
                                      .settings = call->settings,
                                      .json = wishes->json,
                                      .silence_ms = wishes->dry_run ? 0 : request_ms,
                                      .awaits_reading =
                                          !is_restart_at_once(call->command->bit, wishes),
                                      .kept = answer};
    json_t *request = request_of(call->command->name, wishes);
    (void)json_object_del(request, "wait");
    json_set(request, "dry_run", json_true());
    if (!wishes->dry_run)
        json_set(request, "preliminary", json_true());
    if (wishes->file)
        json_set(request, "brings_file", json_true());
    const int64_t until_ms = zclock_mono() + BUSY_MS;
    int status = (int)control_talk(&talk, json_incref(request));
    if (is_busy)
        stderr_say(talk.command, "note: waiting, since the agent is stopping or starting the node");
    while (is_busy && zclock_mono() < until_ms) {
        zclock_sleep(BUSY_AGAIN_MS);
        is_busy = false;
        status = (int)control_talk(&talk, json_incref(request));
    }
    if (is_busy)
        stderr_say(talk.command, "the agent is still at work on the node; try again later");
    json_decref(request);
    return status;
}

static int print_dry_run(const struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    struct dry_run_own own = {.new_version = wishes->to};
    struct cosmovisor tree;
    char place[COSMOVISOR_PATH_MAX], path[COSMOVISOR_PATH_MAX];
    json_t *answer = NULL;
    int status = ask_for_dry_run(call, &answer);
    if (wishes->file) {
        text_fit(place, sizeof place,
                 "%s in cosmovisor's folders as %s, and try its command `version`",
                 plan_info_redact_url(wishes->file).text, wishes->to);
        own.place = place;
        own.unchecked[0] = DRY_RUN_NOT_STARTED;
        if (cosmovisor_find(&tree, call->settings, NULL) &&
            cosmovisor_binary(&tree, wishes->to, path, NULL))
            own.loss = DRY_RUN_REPLACES;
    }
    if (wishes->snapshot)
        own.unchecked[0] = "the snapshot, and the room for it: a dry run does not fetch it";
    if (answer && wishes->json)
        dry_run_print_json(&own, answer);
    else if (answer)
        dry_run_print(&own, answer);
    json_decref(answer);
    return status;
}

/* Prints what a rollback or a snapshot would lose, and asks a person before a backup replaces the data. Returns the exit status. */
static int announce_losses(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    json_t *answer = NULL;
    int status = ask_for_dry_run(call, &answer);
    bool asks = in_bool(answer, "restore") && !wishes->yes && !wishes->json;
    if (answer && wishes->json)
        json_print(json_pack("{s:b, s:b, s:O*}", "ok", 1, "more", 1, "losses",
                             json_object_get(answer, "losses")));
    else
        dry_run_print_losses(answer);
    json_decref(answer);
    (void)fflush(stdout);
    if (asks && !prompt_ask_to_continue())
        return command_fail(call, COMMAND_REFUSED,
                            "nothing was changed; --yes skips this question");
    return status;
}

/* Asks a person before `unpause` if no witness is likely to show that no spare signs. A yes
 * counts as --force. Returns the exit status. */
static int confirm_unchecked_start(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    struct fault unused; /* the request itself reports it */
    json_t *status = NULL;
    if (wishes->force || wishes->json || !prompt_has_terminal())
        return COMMAND_DONE;
    (void)control_status(call->settings, call->command->name, &status, &unused);
    const char *why = in_text(json_object_get(status, "runtime"), "start_unchecked");
    bool asks = *why != '\0';
    if (asks)
        stderr_say(call->command->name, "warning: nothing shows that no spare signs: %s. Continue only if none runs", why);
    json_decref(status);
    if (asks && !prompt_ask_to_continue())
        return command_fail(call, COMMAND_REFUSED, "the node stays down");
    wishes->force = asks;
    return COMMAND_DONE;
}

static void keep_file(void)
{
    (void)patch_settle(true);
}

/* Puts the staged file in place, unless the request would now be refused. Returns the exit status. */
static int place_file(const struct command_call *call)
{
    json_t *answer = NULL;
    int status = ask_for_dry_run(call, &answer);
    json_decref(answer);
    return status == COMMAND_DONE ? patch_place() : status;
}

static int say(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    const struct command *command = call->command;
    const char *wrong = missing(command->bit, wishes);
    bool turn = command->bit & (PAUSE | REBOOT | ROLLBACK | WAIT),
         boots = wishes->until_boot && wishes->wait;
    const struct sigaction told = {.sa_handler = boots ? on_interrupt_before_boot : on_interrupt,
                                   .sa_flags = (int)SA_RESETHAND};
    struct teller teller = {.command = command->name,
                            .receipt = {.request = wishes->cancel ? "cancel" : command->name,
                                        .target = wishes->to,
                                        .loads = wishes->snapshot != NULL,
                                        .restores = wishes->restore},
                            .turn = turn || wishes->wait,
                            .waits = wishes->wait || command->bit == WAIT};
    const struct control_talk talk = {
        .command = command->name,
        .settings = call->settings,
        .json = wishes->json,
        .timeout_ms = wishes->timeout_ms,
        .names = !wishes->json,
        .awaits_reading =
            (command->bit & (PAUSE | REBOOT)) != 0 && !is_restart_at_once(command->bit, wishes),
        .only_restarts = 
            command->bit == REBOOT && !wishes->to && !wishes->snapshot && !wishes->cancel,
        .is_provisional = boots,
        .before = &teller.receipt.before,
        .owner = &teller,
        .more = tell_more,
        .answer = tell_answer,
        .failure = tell_events,
        .taken = keep_file,
    };
    if (wrong)
        return command_fail(call, COMMAND_USAGE, "%s", wrong);
    if (wishes->dry_run)
        return print_dry_run(call);
    int announced = command->bit == ROLLBACK ? announce_losses(call) : COMMAND_DONE;
    if (command->bit == UNPAUSE)
        announced = confirm_unchecked_start(call);
    if (wishes->file || wishes->snapshot)
        announced = place_file(call);
    if (announced != COMMAND_DONE) {
        (void)patch_settle(false);
        return announced;
    }
    if (turn && wishes->wait)
        (void)sigaction(SIGINT, &told, NULL);
    if (boots) {
        (void)signal(SIGPIPE, SIG_IGN);
        await_packages();
    }
    teller.told = json_object();
    enum command_status status = control_talk(&talk, request_of(command->name, wishes));
    (void)patch_settle(false);
    json_decref(teller.told);
    json_decref(teller.receipt.before);
    if (boots && status == COMMAND_DONE) {
        clearerr(stdout); /* the node now waits for the reboot, so a lost line is no failure */
        await_packages(); /* the agent has waited for those that it sees */
    }
    return (int)status;
}

static int check_patch(struct command_call *call)
{
    json_t *answer = NULL;
    int status = command_settle_rights(call) ? ask_for_dry_run(call, &answer) : COMMAND_USAGE;
    json_decref(answer);
    return status;
}

static int stage_patch(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    if (wishes->json)
        (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    return patch_prepare_file(call, &(struct patch_file){wishes->to, wishes->file, wishes->checksum,
                                                         wishes->dry_run, wishes->force});
}

static int check_snapshot(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    int status = command_settle_rights(call) ? announce_losses(call) : COMMAND_USAGE;
    if (!wishes->is_chain_unseen || !prompt_has_terminal())
        return status;
    print_line(stdout, "Does the chain continue? Only then can the snapshot be loaded.");
    if (!prompt_ask_to_continue())
        return status;
    wishes->force = true;
    status = announce_losses(call);
    if (status == COMMAND_DONE)
        _exit(CHAIN_CONFIRMED);
    return status;
}

static struct snapshot_order make_snapshot_order(const struct wishes *wishes)
{
    return (struct snapshot_order){wishes->snapshot, wishes->checksum, wishes->json};
}

static int stage_snapshot(struct command_call *call)
{
    const struct snapshot_order order = make_snapshot_order(call->wishes);
    return snapshot_stage_order(call, &order);
}

/* Fetches the snapshot, unless the request would be refused anyway. A dry run fetches nothing. */
static int prepare_snapshot(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    const struct snapshot_order order = make_snapshot_order(wishes);
    if (!snapshot_check_order(&order, &call->fault))
        return COMMAND_USAGE;
    if (wishes->dry_run)
        return COMMAND_DONE;
    const int status = patch_run_in_child(call, check_snapshot);
    wishes->force |= status == CHAIN_CONFIRMED;
    if (status != COMMAND_DONE && status != CHAIN_CONFIRMED)
        return status;
    if (!place_home(call->settings))
        return command_fail(call, COMMAND_USAGE,
                            "--snapshot: process.home is not set; pass the agent's --config");
    return patch_stage(call, stage_snapshot);
}

/* Stages and tries the binary of --file, unless the request would be refused anyway. A dry run takes the same way. */
static int prepare_file(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    if (wishes->snapshot && !missing(REBOOT, wishes))
        return prepare_snapshot(call);
    if (!wishes->file || missing(REBOOT, wishes))
        return COMMAND_DONE;
    if (runtime_driver(call->settings)->takes_image)
        return command_fail(
            call, COMMAND_USAGE,
            "--file: a container is patched by its image: `stagger reboot --to IMAGE`");
    if (!place_home(call->settings))
        return command_fail(
            call, COMMAND_USAGE,
            "--file: process.home is not set, so the binary has no place; pass the agent's --config, or put it where your commands find it");
    if (!patch_check_file(wishes->file, &call->fault))
        return COMMAND_USAGE;
    int status = patch_run_in_child(call, check_patch);
    return status == COMMAND_DONE ? patch_stage(call, stage_patch) : status;
}

static const struct command_input input = {.options = options,
                                           .run_before = prepare_file,
                                           .settings = control_settings,
                                           .wishes = sizeof(struct wishes),
                                           .rights = COMMAND_LOWERED};

const struct command command_pause = {
    "pause",
    "Begins a maintenance by hand, which lasts until `stagger unpause`. The agent stops the node\n"
    "in its turn. On KIRA and DCL it takes the validator out of the set first. With the driver\n"
    "none, and on KIRA and DCL without a group or --stop, it only tells you when to stop the node.\n"
    "A node that is not a validator waits only for its group, maintenance hours and alerts. A\n"
    "working validator needs a witness that answers, in chain.others or its group, unless\n"
    "chain.others is none. Exit status 2: refused.",
    say, &input, .bit = PAUSE};

const struct command command_unpause = {
    "unpause",
    "Ends the maintenance: the agent starts the node, unless the driver is none, and waits until\n"
    "it is in sync. On KIRA and DCL it then returns the validator to the set. If the pause has not\n"
    "happened yet, this cancels it. A validator's node starts once a witness shows that no spare\n"
    "signs, or on your word: --force, a yes in a terminal, or chain.others = none. With neither\n"
    "for two minutes, the maintenance continues, and you are paged. It also lets a node start\n"
    "whose key has signed elsewhere, after ten blocks without that signature. Exit status 2:\n"
    "refused; 4: with --wait, the node is not back.",
    say, &input, .bit = UNPAUSE};

const struct command command_hold = {
    "hold", "Starts no turns until `stagger unhold`. A turn in progress is finished.", say, &input,
    .bit = HOLD};

const struct command command_unhold = {"unhold", "Allows turns again after `stagger hold`.", say,
                                       &input, .bit = OTHER};

const struct command command_unfreeze = {
    "unfreeze",
    "KIRA and DCL: allows turns although too many validators are overdue from theirs: the agent\n"
    "accepts those as lost. Help them return first if you can.",
    say, &input, .bit = OTHER};

const struct command command_forget = {
    "forget",
    "Makes the agent start from scratch, if its node has moved to a different chain or signs with "
    "a\ndifferent key. `stagger status` tells you when this is needed. The agent's old journal is "
    "kept\nas journal.1 in agent.dir. Exit status 2: refused, since chain and key are still the "
    "same.",
    say, &input, .bit = OTHER};

const struct command command_reboot = {
    "reboot",
    "Restarts the node (not the host) when this validator's turn comes: the agent stops the node,\n"
    "installs what --to names, and starts the node. On KIRA and DCL the validator is out of the\n"
    "set during that time. The agent first checks the target, if the driver can. Until the turn\n"
    "starts, `stagger cancel` cancels the request. A node that is not a validator waits only for\n"
    "its group, maintenance hours and alerts. A node that should sign and does not, or whose chain\n"
    "has halted, is restarted at once if its group allows that. With --snapshot, the turn replaces\n"
    "the node's data, and keeps its signing state. Exit status 2: refused.",
    say, &input, .bit = REBOOT};

const struct command command_rollback = {
    "rollback",
    "Undoes the latest patch, and says first what would be lost. During its trial, the previous\n"
    "version returns, with its data if there is a backup, as by `stagger cancel --restore`. Later\n"
    "it is installed on the present data, as by `stagger reboot --to`. A rollback never crosses an\n"
    "upgrade of the chain. Exit status 2: refused.",
    say, &input, .bit = ROLLBACK};

const struct command command_cancel = {
    "cancel",
    "Cancels a restart: one that is waiting for its turn, one in progress, or a new version on\n"
    "trial that does not sign. If the installation has begun, the previous version returns, with\n"
    "its data if there is a backup. If there is no restart, it cancels a pause that is waiting.\n"
    "Exit status 2: there is nothing to cancel.",
    say, &input, .bit = CANCEL};

static int choose(struct command_call *call)
{
    ((struct wishes *)call->wishes)->choice = strchr(call->command->name, ' ') + 1;
    return say(call);
}

static const struct command choices[] = {
    {"signing-state restore",
     "Replaces the node's priv_validator_state.json by the highest one that the agent has seen. Exit\n"
     "status 2: the node is running, or its file is not lower.",
     choose, &input, .bit = OTHER},
    {"signing-state reset",
     "Lets the node start on its lower priv_validator_state.json. The validator can then sign a height\n"
     "twice: use this only if the network has restarted, or all validators have agreed on it.",
     choose, &input, .bit = OTHER}};

static const struct command_family choice_family = {
    .begin =
        "usage: stagger signing-state COMMAND [OPTIONS]\n\nThe agent starts no node whose signing state is lower "
        "than one that it has seen. If it cannot\ntell which one is right, `stagger status` asks you to choose.\n",
    .end = "\n`stagger signing-state COMMAND --help` lists the options of a command.",
    .columns = 8,
    .expected = "expected restore or reset",
    .list = {{choices, "put back the highest one that the agent has seen"},
             {choices + 1, "start the node on the lower one"}}};

const struct command command_signing_state = {"signing-state", .family = &choice_family};

const struct command command_wait = {
    "wait",
    "Waits until this validator is in the given state, and shows progress; for a unit's ExecStop, "
    "or\nfor ansible. Exit status 0: it is; 4: it cannot reach that state any more, or not within "
    "the\ntime; 3: no agent answered.",
    say,
    &input,
    .bit = WAIT,
    .only_asks = true};
