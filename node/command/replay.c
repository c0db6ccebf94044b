/* `stagger replay`: what an agent did and why, from its journal. */
#include <inttypes.h>
#include <jansson.h>
#include <sys/stat.h>

#include "node/command/commands.h"
#include "node/feed/turns.h"
#include "node/journal/replay.h"
#include "proto/base/encoding.h"
#include "node/base/rights.h"

#define PATH_LENGTH_MAX 4096
#define SENTENCE_MAX 300

struct wishes {
    bool json, all;
};

/* --- words --- */

static const char *const event_names[EVENT_KIND_COUNT] = {
    "start", "block", "included", "refused", "self",   "node",      "runtime",  "operator",
    "plan",  "peers", "store",    "time",    "permit", "withdrawn", "upgraded",
};
static const char *const effect_names[] = {
    "persist", "send", "runtime", "ask-self", "ask-node", "announce", "say",
};
static const char *const tx_names[] = {"transaction", "join", "pause", "unpause", "activate"};
static const char *const step_names[] = {"nothing", "stop", "reinitialise", "start", "restore"};
static const char *const journal_names[] = {"none", "kept", "damaged"};
static const char *const note_names[] = {"note", "runtime", "reason"};
static const char *const verdict_names[] = {"same", "differs", "damaged", "unreadable"};

/* --- for people --- */

static void tell_line(struct instant now, struct height height, const char *state, const char *text)
{
    char time[TURNS_TIME_MAX];
    printf("%s  %8" PRIu64 "  %-9s  %s\n", turns_time(now, time), height.n, state, text);
}

static bool is_told(const struct wishes *wishes, const struct coord_effect *effect)
{
    return wishes->all || effect->kind == EFFECT_SEND || effect->kind == EFFECT_RUNTIME ||
           (effect->kind == EFFECT_SAY && effect->say.level > LEVEL_DEBUG);
}

static const char *effect_text(const struct coord_effect *effect, char text[SENTENCE_MAX])
{
    if (effect->kind == EFFECT_SAY)
        return coord_sentence(&effect->say, text, SENTENCE_MAX);
    if (effect->kind == EFFECT_SEND && effect->send.timeout.n)
        snprintf(text, SENTENCE_MAX, "> send: %s, in a block up to %" PRIu64,
                 tx_names[effect->send.tx], effect->send.timeout.n);
    else if (effect->kind == EFFECT_SEND)
        snprintf(text, SENTENCE_MAX, "> send: %s", tx_names[effect->send.tx]);
    else if (effect->kind == EFFECT_RUNTIME)
        snprintf(text, SENTENCE_MAX, "> runtime: %s", step_names[effect->step]);
    else
        snprintf(text, SENTENCE_MAX, "> %s", effect_names[effect->kind]);
    return text;
}

static void tell_step(void *owner, const struct replay_step *step)
{
    const struct wishes *wishes = owner;
    char text[SENTENCE_MAX];
    const char *state = coord_state_name(coord_memory(step->core)->state);
    if (wishes->all) {
        snprintf(text, sizeof text, "* %s", event_names[step->event->kind]);
        tell_line(step->event->now, step->core->head, coord_state_name(step->before), text);
    }
    for (uint32_t i = 0; i < step->effects->count; i++)
        if (is_told(wishes, &step->effects->list[i]))
            tell_line(step->event->now, step->core->head, state,
                      effect_text(&step->effects->list[i], text));
}

static void tell_opening(void *owner, const struct replay_opening *opening)
{
    char time[TURNS_TIME_MAX];
    (void)owner;
    printf("%s  --- %s, journal: %s\n", turns_time(opening->now, time),
           opening->rotated ? "the journal was written from scratch" : "the agent starts",
           journal_names[opening->kind]);
}

static void tell_note(void *owner, const struct replay_note *note)
{
    char time[TURNS_TIME_MAX];
    (void)owner;
    printf("%s  %s: %s\n", turns_time(note->now, time), note_names[note->kind], note->text);
}

static void tell_sent(void *owner, const struct replay_sent *sent)
{
    const struct wishes *wishes = owner;
    char hash[HEX_TEXT(HASH_SIZE)];
    if (!sent->sent || !wishes->all)
        return;
    hex_encode_upper(sent->sent->hash, HASH_SIZE, hash);
    printf("# saved before it is sent: %s %s\n", tx_names[sent->tx], hash);
}

static void tell_gap(void *owner, uint64_t record)
{
    (void)owner, (void)record;
    puts("--- the disk was full: events until the next start are missing");
}

/* --- for programs --- */

/* Takes the rest. */
static void print_at(const char *what, uint64_t record, struct instant now, json_t *rest)
{
    char time[TURNS_TIME_MAX];
    json_t *value = json_pack("{s:s, s:I, s:s, s:I}", "kind", what, "record", (json_int_t)record,
                              "time", turns_time(now, time), "time_ms", (json_int_t)now.ms);
    (void)json_object_update_new(value, rest);
    json_line(value, stdout);
}

static json_t *effect_json(const struct coord_effect *effect)
{
    char text[SENTENCE_MAX];
    const char *name = effect_names[effect->kind];
    if (effect->kind == EFFECT_SAY)
        return json_pack("{s:s, s:s, s:s, s:s}", "effect", name, "level",
                         setting_row(SETTING_AGENT_LOG)->choices[effect->say.level], "reason",
                         coord_reason_code(effect->say.reason), "sentence",
                         coord_sentence(&effect->say, text, sizeof text));
    if (effect->kind == EFFECT_SEND)
        return json_pack("{s:s, s:s, s:I}", "effect", name, "tx", tx_names[effect->send.tx],
                         "timeout_height", (json_int_t)effect->send.timeout.n);
    return json_pack("{s:s, s:s*}", "effect", name, "step",
                     effect->kind == EFFECT_RUNTIME ? step_names[effect->step] : NULL);
}

static void json_step(void *owner, const struct replay_step *step)
{
    const struct wishes *wishes = owner;
    if (step->effects->count == 0 && step->same && !wishes->all)
        return;
    json_t *effects = json_array();
    for (uint32_t i = 0; i < step->effects->count; i++)
        json_array_append_new(effects, effect_json(&step->effects->list[i]));
    print_at("step", step->record, step->event->now,
             json_pack("{s:I, s:s, s:s, s:s, s:b, s:o}", "height", (json_int_t)step->core->head.n,
                       "event", event_names[step->event->kind], "before",
                       coord_state_name(step->before), "state",
                       coord_state_name(coord_memory(step->core)->state), "same", step->same,
                       "effects", effects));
}

static void json_opening(void *owner, const struct replay_opening *opening)
{
    (void)owner;
    print_at(opening->rotated ? "rotated" : "start", opening->record, opening->now,
             json_pack("{s:s}", "journal", journal_names[opening->kind]));
}

static void json_note(void *owner, const struct replay_note *note)
{
    (void)owner;
    json_t *text = json_string(note->text);
    print_at("note", note->record, note->now,
             json_pack("{s:s, s:o}", "about", note_names[note->kind], "text",
                       text ? text : json_string("?")));
}

static void json_sent(void *owner, const struct replay_sent *sent)
{
    char hash[HEX_TEXT(HASH_SIZE)] = "";
    (void)owner;
    if (sent->sent)
        hex_encode_upper(sent->sent->hash, HASH_SIZE, hash);
    json_line(json_pack("{s:s, s:I, s:s, s:s}", "kind", "sent", "record", (json_int_t)sent->record,
                        "tx", sent->sent ? tx_names[sent->tx] : "none", "hash", hash),
              stdout);
}

static void json_gap(void *owner, uint64_t record)
{
    (void)owner;
    json_line(json_pack("{s:s, s:I}", "kind", "gap", "record", (json_int_t)record), stdout);
}

static void json_verdict(const struct replay_result *result)
{
    json_line(json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:s}", "kind", "verdict",
                        "verdict", verdict_names[result->verdict], "owner", result->owner,
                        "records", (json_int_t)result->records, "steps", (json_int_t)result->steps,
                        "runs", (json_int_t)result->runs, "blocks", (json_int_t)result->blocks,
                        "torn_bytes", (json_int_t)result->torn, "text", result->fault.text),
              stdout);
}

/* --- the command --- */

static int say_verdict(struct command_call *call, const char *path,
                       const struct replay_result *result)
{
    const struct wishes *wishes = call->wishes;
    if (result->verdict != REPLAY_SAME)
        (void)command_fail(call, COMMAND_USAGE, "%s: %s%s", path, result->fault.text,
                           result->verdict == REPLAY_DIFFERS
                               ? "; replay it with the version that wrote it, or report this"
                               : "");
    else if (result->torn > 0)
        stderr_say(call->command->name,
                   "note: the last %" PRIu64
                   " bytes are not complete: a crash, or an agent that is still writing",
                   result->torn);
    if (wishes->json && result->verdict != REPLAY_UNREADABLE)
        json_verdict(result);
    else if (result->verdict == REPLAY_SAME)
        printf("%" PRIu64 " steps in %" PRIu64 " runs of \"%s\": the same effects in every one\n",
               result->steps, result->runs, result->owner);
    return result->verdict == REPLAY_SAME         ? COMMAND_DONE
           : result->verdict == REPLAY_UNREADABLE ? COMMAND_USAGE
                                                  : COMMAND_NO_NETWORK;
}
static int run(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    const char *given = call->words[0];
    char path[PATH_LENGTH_MAX];
    struct stat about;
    RIGHTS_OF_AGENT(given);
    const struct journal_disk disk = journal_disk_here();
    if (call->word_count != 1)
        return command_fail(call, COMMAND_USAGE,
                            given
                                ? "expected one journal"
                                : "expected the path of a journal, or of the folder that holds it");
    bool folder = stat(given, &about) == 0 && S_ISDIR(about.st_mode);
    int size = snprintf(path, sizeof path, "%s%s", given, folder ? "/" JOURNAL_NAME : "");
    if (size < 0 || (size_t)size >= sizeof path)
        return command_fail(call, COMMAND_USAGE, "the path is too long");
    const struct replay_listener people = {call->wishes, tell_opening, tell_step,
                                           tell_note,    tell_sent,    tell_gap};
    const struct replay_listener programs = {call->wishes, json_opening, json_step,
                                             json_note,    json_sent,    json_gap};
    struct replay_result result;
    journal_replay(&disk, path, wishes->json ? &programs : &people, &result);
    return say_verdict(call, path, &result);
}

static const struct command_option options[] = {
    {"json", NULL, "print one JSON object on each line", .at = offsetof(struct wishes, json)},
    {"all", NULL, "every step and every sentence, not only the decisions",
     .at = offsetof(struct wishes, all)},
    {0}};
static const struct command_input input = {
    .options = options, .wishes = sizeof(struct wishes), .bare = true, .rights = COMMAND_AS_CALLER};

const struct command command_replay = {
    "replay",
    "stagger replay JOURNAL: repeats an agent's decisions from its journal, and prints what "
    "it\ndecided, when, and why. JOURNAL is the file, or the folder that holds it; the agent may "
    "be\nrunning. Exit status 0: every step has the same effects as in the agent; 3: one has not, "
    "or the\njournal is damaged (a line says at which record); 1: it cannot be read.",
    .run = run,
    .input = &input,
    .operand = "JOURNAL",
    .most = COMMAND_WORDS_MAX};
