/* Requests, strictly: every key is known, of its type, within its bounds and fits the command; and how one is refused. */
#include <inttypes.h>
#include <string.h>

#include "node/agent/desk.h"
#include "proto/base/input.h"
#include "node/base/json_value.h"
#include "proto/base/url_secret.h"

#define EXPECTED_MAX_MS (INT64_C(30) * 86400 * 1000)
#define EPOCH_MAX INT64_C(999999999999999)

/* --- values --- */

struct key {
    const char *name;
    bool (*take)(const json_t *value, const struct key *key, void *out, struct fault *fault);
    size_t place;     /* in struct agent_request */
    int64_t min, max; /* of a number, or bytes of a text */
    const char *const *words;
};

static bool take_bool(const json_t *value, const struct key *key, void *out, struct fault *fault)
{
    *(bool *)out = json_is_true(value);
    return json_is_boolean(value) || fault_set(fault, "%s: expected true or false", key->name);
}

static bool take_whole(const json_t *value, const struct key *key, void *out, struct fault *fault)
{
    int64_t number = json_integer_value(value);
    *(int64_t *)out = number;
    return (json_is_integer(value) && number >= key->min && number <= key->max) ||
           fault_set(fault, "%s: expected a whole number from %" PRId64 " to %" PRId64, key->name,
                     key->min, key->max);
}

static bool take_text(const json_t *value, const struct key *key, void *out, struct fault *fault)
{
    const char *text = json_string_value(value);
    int64_t size = (int64_t)json_string_length(value);
    if (!text || size < key->min || size > key->max)
        return fault_set(fault, "%s: expected a text of %" PRId64 " to %" PRId64 " bytes",
                         key->name, key->min, key->max);
    for (int64_t i = 0; i < size; i++)
        if ((unsigned char)text[i] < ' ' || text[i] == '\x7f')
            return fault_set(fault, "%s: expected one line without control characters", key->name);
    memcpy(out, text, (size_t)size + 1);
    return true;
}

/* A reason is stored, and is shown to others. */
static bool take_reason(const json_t *value, const struct key *key, void *out, struct fault *fault)
{
    return take_text(value, key, out, fault) && url_hide_secrets(out, (size_t)key->max + 1);
}

static bool take_target(const json_t *value, const struct key *key, void *out, struct fault *fault)
{
    return take_text(value, key, out, fault) &&
           (runtime_target_is_valid(out) ||
            fault_set(fault, "%s: expected one line of text, at most %" PRId64 " bytes", key->name,
                      key->max));
}

static const char *const goals[] = {
    [GOAL_OUT] = "out", [GOAL_BACK] = "back", [GOAL_DONE] = "done", [GOAL_IDLE] = "idle", NULL};
static const char *const choices[] = {[CHOICE_RESTORE] = "restore", [CHOICE_RESET] = "reset", NULL};
const char *const agent_upgrade_words[] = {
    NULL, "go", "give-up", "retry", "trust", "cancel", "repeat-rehearsal", "accept-loss", NULL};

/* Its number among the words, from 1. */
static bool take_word(const json_t *value, const struct key *key, void *out, struct fault *fault)
{
    const char *text = json_string_value(value);
    for (unsigned i = 1; text && key->words[i]; i++)
        if (strcmp(text, key->words[i]) == 0) {
            *(unsigned *)out = i;
            return true;
        }
    char list[FAULT_MAX];
    size_t used = (size_t)snprintf(list, sizeof list, "%s", key->words[1]);
    for (unsigned i = 2; key->words[i]; i++)
        used += (size_t)snprintf(list + used, sizeof list - used, "%s%s",
                                 key->words[i + 1] ? ", " : " or ", key->words[i]);
    return fault_set(fault, "%s: expected %s", key->name, list);
}

/* --- what may be asked --- */

enum {
    WATCH,
    WAIT,
    FORCE,
    UNTIL_BOOT,
    EPOCH,
    EXPECTED,
    REASON,
    TO,
    FOR,
    DO,
    RESTORE,
    END_MAINTENANCE,
    NO_BUDGET,
    NOW,
    CHOICE,
    NAME,
    HEIGHT,
    STAYS_DOWN,
    CHECK,
    DRY_RUN,
    BRINGS_FILE,
    KEEPS_KEY,
    STOP,
    SUDO_USER,
    WAS_ROOT,
    PRELIMINARY,
    SNAPSHOT,
    KEY_COUNT
};

#define PLACE(member) offsetof(struct agent_request, member)
#define AT(member) PLACE(member), 0, 0
#define TEXT_AT(member) PLACE(member), 1, sizeof((struct agent_request *)NULL)->member - 1
static const struct key keys[KEY_COUNT] = {
    [WATCH] = {"watch", take_bool, AT(watch)},
    [WAIT] = {"wait", take_bool, AT(wait)},
    [FORCE] = {"force", take_bool, AT(force)},
    [UNTIL_BOOT] = {"until_boot", take_bool, AT(until_boot)},
    [EPOCH] = {"epoch", take_whole, PLACE(epoch), 1, EPOCH_MAX},
    [EXPECTED] = {"expected_ms", take_whole, PLACE(expected_ms), 0, EXPECTED_MAX_MS},
    [REASON] = {"reason", take_reason, TEXT_AT(reason)},
    [TO] = {"to", take_target, TEXT_AT(target)},
    [FOR] = {"for", take_word, AT(goal), goals},
    [DO] = {"do", take_word, AT(upgrade), agent_upgrade_words},
    [RESTORE] = {"restore", take_bool, AT(restore)},
    [END_MAINTENANCE] = {"end_maintenance", take_bool, AT(end_maintenance)},
    [NO_BUDGET] = {"no_budget", take_bool, AT(no_budget)},
    [NOW] = {"now", take_bool, AT(now)},
    [CHOICE] = {"choice", take_word, AT(choice), choices},
    [NAME] = {"name", take_target, TEXT_AT(target)},
    [HEIGHT] = {"height", take_whole, PLACE(height), 1, INT64_MAX},
    [STAYS_DOWN] = {"stays_down", take_bool, AT(stays_down)},
    [CHECK] = {"check", take_bool, AT(check)},
    [DRY_RUN] = {"dry_run", take_bool, AT(dry_run)},
    [BRINGS_FILE] = {"brings_file", take_bool, AT(brings_file)},
    [KEEPS_KEY] = {"keeps_key", take_bool, AT(keeps_key)},
    [STOP] = {"stop", take_bool, AT(stop)},
    [SUDO_USER] = {"sudo_user", take_text, TEXT_AT(caller.sudo_user)},
    [WAS_ROOT] = {"was_root", take_bool, AT(caller.was_root)},
    [PRELIMINARY] = {"preliminary", take_bool, AT(is_preliminary)},
    [SNAPSHOT] = {"snapshot", take_reason, TEXT_AT(snapshot)},
};

/* A command of an operator's tells the core something, and who waits behind it waits for the goal. */
#define KEY(name) (1u << (name))
static const struct {
    const char *name;
    uint32_t keys;
    enum coord_command command;
    enum agent_goal goal;
} questions[] = {
    [ASK_STATUS] = {"status", KEY(WATCH) | KEY(CHECK), COMMAND_COUNT, GOAL_DONE},
    [ASK_OK_TO_STOP] = {"ok-to-stop", KEY(EXPECTED), COMMAND_COUNT, GOAL_DONE},
    [ASK_TURNS] = {"turns", 0, COMMAND_COUNT, GOAL_DONE},
    [ASK_EXPLAIN] = {"explain", KEY(EPOCH), COMMAND_COUNT, GOAL_DONE},
    [ASK_CHECK] = {"check", 0, COMMAND_COUNT, GOAL_DONE},
    [ASK_WAIT] = {"wait", KEY(FOR), COMMAND_COUNT, GOAL_DONE},
    [ASK_PAUSE] = {"pause",
                   KEY(REASON) | KEY(EXPECTED) | KEY(WAIT) | KEY(FORCE) | KEY(UNTIL_BOOT) |
                       KEY(STOP) | KEY(DRY_RUN),
                   COMMAND_PAUSE, GOAL_OUT},
    [ASK_UNPAUSE] = {"unpause", KEY(WAIT) | KEY(FORCE) | KEY(KEEPS_KEY), COMMAND_UNPAUSE,
                     GOAL_BACK},
    [ASK_HOLD] = {"hold", KEY(REASON), COMMAND_HOLD, GOAL_DONE},
    [ASK_UNHOLD] = {"unhold", 0, COMMAND_UNHOLD, GOAL_DONE},
    [ASK_UNFREEZE] = {"unfreeze", 0, COMMAND_UNFREEZE, GOAL_DONE},
    [ASK_REBOOT] = {"reboot",
                    KEY(TO) | KEY(EXPECTED) | KEY(WAIT) | KEY(END_MAINTENANCE) | KEY(NO_BUDGET) |
                        KEY(NOW) | KEY(FORCE) | KEY(DRY_RUN) | KEY(BRINGS_FILE) | KEY(REASON) |
                        KEY(PRELIMINARY) | KEY(SNAPSHOT),
                    COMMAND_REBOOT, GOAL_DONE},
    [ASK_CANCEL] = {"cancel", KEY(RESTORE), COMMAND_CANCEL, GOAL_DONE},
    [ASK_FORGET] = {"forget", 0, COMMAND_COUNT, GOAL_DONE},
    [ASK_UPGRADE] = {"upgrade", KEY(DO), COMMAND_COUNT, GOAL_DONE},
    [ASK_SIGNING_STATE] = {"signing-state", KEY(CHOICE), COMMAND_COUNT, GOAL_DONE},
    [ASK_AGREE] = {"agree", KEY(NAME) | KEY(HEIGHT) | KEY(STAYS_DOWN) | KEY(CHECK), COMMAND_COUNT,
                   GOAL_DONE},
    [ASK_ROLLBACK] = {"rollback",
                      KEY(RESTORE) | KEY(EXPECTED) | KEY(NOW) | KEY(WAIT) | KEY(END_MAINTENANCE) |
                          KEY(DRY_RUN) | KEY(REASON) | KEY(PRELIMINARY),
                      COMMAND_COUNT, GOAL_DONE},
    [ASK_PREPARE] = {"prepare", KEY(NAME) | KEY(HEIGHT), COMMAND_COUNT, GOAL_DONE},
};

bool agent_request_skips_turn(const struct agent_request *request)
{
    if (request->question == ASK_PAUSE)
        return request->force;
    if (request->question == ASK_ROLLBACK)
        return request->now;
    return request->question == ASK_REBOOT && request->now &&
           !agent_request_only_restarts(request);
}

bool agent_request_has_no_turn(const struct agent_request *request)
{
    return request->now || agent_request_skips_turn(request);
}

bool agent_request_accepts_version(const struct agent_request *request)
{
    return request->question == ASK_REBOOT && request->force;
}

bool agent_request_vouches_for_key(const struct agent_request *request)
{
    return request->question == ASK_UNPAUSE && request->force;
}

const char *agent_request_name(const struct agent_request *request)
{
    return questions[request->question].name;
}

enum coord_command agent_request_command(const struct agent_request *request)
{
    if (!agent_request_skips_turn(request) || request->question == ASK_ROLLBACK)
        return questions[request->question].command;
    return request->question == ASK_PAUSE ? COMMAND_FORCE : COMMAND_FORCE_REBOOT;
}

static bool take_command(const json_t *object, struct agent_request *request, struct fault *fault)
{
    char quoted[INPUT_QUOTE_MAX];
    const char *name = json_string_value(json_object_get(object, "command"));
    if (!name)
        return fault_set(fault, "command: expected a text");
    for (size_t i = 0; i < sizeof questions / sizeof *questions; i++)
        if (strcmp(name, questions[i].name) == 0) {
            *request = (struct agent_request){.question = (enum agent_question)i,
                                              .dry_run = i == ASK_PREPARE,
                                              .expected_ms = EXPECTED_UNSAID,
                                              .goal = questions[i].goal};
            return true;
        }
    return fault_set(fault, "command: \"%s\" is not known; is the agent of this version?",
                     input_quote(name, quoted));
}

static bool take_named(const char *name, const json_t *value, struct agent_request *request,
                       struct fault *fault)
{
    char quoted[INPUT_QUOTE_MAX];
    const uint32_t allowed = questions[request->question].keys | KEY(SUDO_USER) | KEY(WAS_ROOT);
    for (size_t i = 0; i < KEY_COUNT; i++)
        if (strcmp(name, keys[i].name) == 0 && (allowed >> i & 1))
            return keys[i].take(value, &keys[i], (char *)request + keys[i].place, fault);
    return fault_set(fault, "%s: this command has no such key", input_quote(name, quoted));
}

bool agent_request_read(const json_t *object, struct agent_request *request, struct fault *fault)
{
    const char *name;
    json_t *value;
    if (!take_command(object, request, fault))
        return false;
    json_object_foreach((json_t *)object, name, value)
    {
        if (strcmp(name, "command") != 0 && !take_named(name, value, request, fault))
            return false;
    }
    if (request->question == ASK_UPGRADE && !request->upgrade)
        return fault_set(fault, "do: it is missing; expected go, give-up, retry, trust or cancel");
    if (request->question == ASK_AGREE && (!*request->target || request->height == 0))
        return fault_set(fault, "name, height: one is missing; an upgrade needs both");
    if (request->question == ASK_SIGNING_STATE && !request->choice)
        return fault_set(fault, "choice: it is missing; expected restore or reset");
    if (*request->snapshot && *request->target)
        return fault_set(fault, "snapshot: it cannot be combined with `to`");
    if (request->now && agent_request_only_restarts(request) && request->end_maintenance)
        return fault_set(fault, "now: without `to`, it ends no maintenance");
    if (request->question == ASK_PAUSE && !request->reason[0])
        return fault_set(fault, "reason: it is missing; say why you take the node down");
    return true;
}

/* --- a remedy --- */

/* Returns the key that an option sets: --until-boot sets until_boot. */
static const struct key *find_key(const char *option)
{
    char name[32];
    snprintf(name, sizeof name, "%s", option + strspn(option, "-"));
    for (char *dash = name; (dash = strchr(dash, '-')) != NULL;)
        *dash = '_';
    for (size_t i = 0; *option == '-' && i < KEY_COUNT; i++)
        if (strcmp(name, keys[i].name) == 0)
            return &keys[i];
    return NULL;
}

bool agent_request_from_words(const struct shell_line *command, struct agent_request *request)
{
    const char *name = shell_word_at(command, 1);
    json_t *object = json_pack("{s:s}", "command", name);
    uint32_t end = command->joint > 0 ? command->joint : command->count;
    for (uint32_t i = 2; i < end; i++) {
        const struct key *key = find_key(shell_word_at(command, i));
        if (!key)
            json_set(object, strcmp(name, "upgrade") == 0 ? "do" : "choice",
                     json_text(shell_word_at(command, i)));
        else
            json_set(object, key->name,
                     key->take == take_bool ? json_true() : json_text(shell_word_at(command, ++i)));
    }
    bool is_request = agent_request_read(object, request, NULL);
    json_decref(object);
    /* Its command fetches it first, and asks whether the chain continues. */
    if (is_request && *request->snapshot)
        request->dry_run = request->force = true;
    return is_request;
}
