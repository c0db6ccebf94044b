/* Remembers since when each concern has lasted and how the latest ones ended, in DIR/concerns
 * (`now`, `past`). Otherwise a restarted agent would report everything as new. Nothing else
 * depends on that file. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/status/concern_memory.h"
#include "node/status/status.h"
#include "node/upgrade/agreed.h"
#include "node/vitals/writer.h"

#define NAME "concerns"
#define VERSION 1
#define SIZE_MAX_BYTES ((size_t)1 << 16)
#define PAST_MS 900000 /* how long an ended concern is still shown */
#define BLINK_MS 10000 /* a shorter concern is not kept as past */

static bool is_same_concern(const struct known_concern *known, const struct concern *concern)
{
    return known->kind == concern->kind && strcmp(known->about, concern->about) == 0;
}

static const struct known_concern *find_case(const struct concern_memory *memory,
                                             enum message_kind kind, const char *about)
{
    for (uint32_t i = 0; memory && i < memory->count; i++)
        if (memory->now[i].kind == kind && strcmp(memory->now[i].about, about) == 0)
            return &memory->now[i];
    return NULL;
}

static const struct known_concern *find_remembered_concern(const struct concern_memory *memory,
                                                           const struct concern *concern)
{
    return find_case(memory, concern->kind, concern->about);
}

/* Returns since when a concern has been in the list. The warning about a few missed blocks can
 * last for days, so its time does not shorten the delay of a page. Nor does that of a start which
 * has ended, and which an idle chain keeps in the memory for long. */
static int64_t find_listed_since_ms(const struct known_concern *known,
                                    const struct concern *concern)
{
    if (!known || (concern->kind == MESSAGE_SIGNING && concern->level > known->level))
        return agent_now().ms;
    bool is_past_start =
        known->kind == MESSAGE_NODE && known->level == MESSAGE_INFO && !known->is_listed;
    return is_past_start ? agent_now().ms : known->listed_ms;
}

/* Returns whether the answer about the network has changed. It stays one case, with one alert, but
 * "will not continue" must not get the time of "not known". */
static bool has_answer_changed(const struct known_concern *known, const struct concern *concern)
{
    return concern->kind == MESSAGE_FEW_READY && known->code != PROBLEM_NONE &&
           known->code != concern->problem.code;
}

void concern_restore_start_time(const struct agent *agent, struct concern *concern)
{
    const struct known_concern *known = find_remembered_concern(agent->concerns, concern);
    if (concern->since_ms <= 0)
        concern->since_ms = agent_now().ms;
    if (known && known->since_ms < concern->since_ms && !has_answer_changed(known, concern))
        concern->since_ms = known->since_ms;
    concern->listed_ms = agent_now().ms - find_listed_since_ms(known, concern);
}

const struct known_concern *concerns_find_remembered(const struct agent *agent,
                                                     enum problem_code code, const char *subject)
{
    char about[PROBLEM_ABOUT_MAX];
    return find_case(agent->concerns, problem_get_row(code)->kind,
                     problem_name_case(code, subject, about));
}

const struct known_concern *concerns_find_listed_outage(const struct concern_memory *memory)
{
    for (uint32_t i = 0; memory && i < memory->count; i++) {
        const struct known_concern *known = &memory->now[i];
        if (known->is_listed && concern_is_outage(known->case_of, known->level))
            return known;
    }
    return NULL;
}

/* Returns whether the plan that the concern was about, voted or agreed, was dropped before its
 * time. */
static bool is_upgrade_cancelled(const struct agent *agent, const struct known_concern *known)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct agreed_record *agreed = agreed_summarize(agent).record;
    if (agreed_is_plan(agreed, &agreed->plan) && strcmp(known->subject, agreed->plan.name) == 0)
        return false;
    return known->due_ms > agent_now().ms && facts->plan_at.known &&
           !(facts->next.present && strcmp(known->subject, facts->next.name) == 0);
}

/* Puts the concern first in the list of ended ones, and drops the oldest. */
static void record_concern_end(const struct agent *agent, const struct known_concern *known,
                               struct known_concern past[CONCERNS_PAST])
{
    memmove(&past[1], &past[0], (CONCERNS_PAST - 1) * sizeof past[0]);
    past[0] = *known;
    past[0].cancelled = is_upgrade_cancelled(agent, known);
    past[0].ended_ms = agent_now().ms;
}

/* Converts a present concern into its entry in the memory, keeping the times of an earlier
 * entry. An outage also keeps its words while the node starts: those of a start are soon untrue. */
static struct known_concern make_memory_entry(const struct concern_memory *memory,
                                              const struct concern *concern, bool is_node_starting)
{
    const struct known_concern *before = find_remembered_concern(memory, concern);
    struct known_concern known = {.kind = concern->kind,
                                  .level = concern->level,
                                  .is_earlier = concern->is_earlier,
                                  .is_listed = true,
                                  .once = concern_get_row(concern)->is_event,
                                  .code = concern->problem.code,
                                  .case_of = concern->case_of,
                                  .stage = concern->problem.stage,
                                  .since_ms = concern->since_ms,
                                  .due_ms = concern->due_ms,
                                  .listed_ms = find_listed_since_ms(before, concern)};
    memcpy(known.about, concern->about, sizeof known.about);
    bool is_restarted =
        is_node_starting && concern->is_outage && before && before->level == concern->level;
    if ((concern->is_recovering || concern->is_earlier || is_restarted) && before) {
        known.code = before->code;
        memcpy(known.subject, before->subject, sizeof known.subject);
        memcpy(known.gist, before->gist, sizeof known.gist);
    } else {
        memcpy(known.subject, concern->problem.subject, sizeof known.subject);
        problem_write_headline(known.code, known.subject, false, known.gist);
    }
    return known;
}

/* --- the file; keys that a later release adds are ignored --- */

/* Returns a remembered concern, active or ended, as the JSON object that the file holds. */
static json_t *build_entry_json(const struct known_concern *known)
{
    json_t *object = json_pack("{s:s, s:s, s:o, s:s, s:s, s:i}", "kind",
                               message_kind_name(known->kind), "about", known->about, "gist",
                               json_text(known->gist), "code", problem_get_row(known->code)->code,
                               "subject", known->subject, "stage", (int)known->stage);
    json_t *more = known->ended_ms == 0
                       ? json_pack("{s:s, s:b, s:I}", "level", message_level_name(known->level),
                                   "once", known->once, "since_ms", (json_int_t)known->since_ms)
                       : json_pack("{s:I, s:I, s:b}", "ended_ms", (json_int_t)known->ended_ms,
                                   "took_ms", (json_int_t)(known->ended_ms - known->since_ms),
                                   "cancelled", known->cancelled);
    json_object_update_new(object, more);
    return object;
}

/* Returns the active and the ended concerns as the JSON content of the file. */
static json_t *build_memory_json(const struct concern_memory *memory)
{
    json_t *now = json_array(), *past = json_array();
    for (uint32_t i = 0; i < memory->count; i++)
        json_array_append_new(now, build_entry_json(&memory->now[i]));
    for (uint32_t i = 0; i < CONCERNS_PAST && memory->past[i].ended_ms > 0; i++)
        json_array_append_new(past, build_entry_json(&memory->past[i]));
    return json_pack("{s:i, s:o, s:o}", "version", VERSION, "now", now, "past", past);
}

static void save_concern_memory(struct agent *agent)
{
    struct fault fault;
    if (!light_save_json(agent_dir(agent), NAME, build_memory_json(agent->concerns), &fault))
        agent_say(agent, LEVEL_DEBUG, "the agent cannot save since when its alerts have lasted: %s",
                  fault.text);
}

/* Reads element `place` of the file's list of active or `ended` concerns. Returns false if it is
 * not valid. */
static bool parse_memory_entry(struct known_concern *known, const json_t *list, size_t place,
                               bool ended)
{
    json_t *object = json_array_get(list, place);
    const char *kind, *about, *gist;
    json_int_t at_ms, took_ms = 0;
    int once = false;
    if (json_unpack(object, "{s:s, s:s, s:s}", "kind", &kind, "about", &about, "gist", &gist) !=
            0 ||
        message_parse_kind(kind) >= MESSAGE_TEST ||
        (ended ? json_unpack(object, "{s:I, s:I}", "ended_ms", &at_ms, "took_ms", &took_ms)
               : json_unpack(object, "{s:I, s:b}", "since_ms", &at_ms, "once", &once)) != 0)
        return false;
    *known = (struct known_concern){.kind = message_parse_kind(kind),
                                    .level = message_parse_level(in_text(object, "level")),
                                    .is_earlier = true,
                                    .is_listed = true,
                                    .once = once,
                                    .cancelled = in_bool(object, "cancelled"),
                                    .since_ms = at_ms - took_ms,
                                    .listed_ms = at_ms,
                                    .ended_ms = ended ? at_ms : 0};
    known->stage = problem_read_stored_case(object, known->about);
    known->case_of = problem_find_by_case(known->kind, known->about, known->subject);
    known->code = problem_parse_code(in_text(object, "code"));
    if (known->code != PROBLEM_NONE)
        text_fit(known->subject, sizeof known->subject, "%s", in_text(object, "subject"));
    snprintf(known->gist, sizeof known->gist, "%s", gist);
    return true;
}

void concerns_load_memory(struct agent *agent)
{
    struct concern_memory *memory = agent->concerns = calloc(1, sizeof *memory);
    char *text = malloc(SIZE_MAX_BYTES);
    bool missing;
    size_t size = 0;
    struct fault fault;
    assert(memory && text);
    json_t *object =
        file_load(agent_dir(agent), NAME, text, SIZE_MAX_BYTES, &size, &missing, &fault)
            ? json_loadb(text, size, 0, NULL)
            : NULL;
    const json_t *now = json_object_get(object, "now"), *past = json_object_get(object, "past");
    for (size_t i = 0; i < json_array_size(now) && memory->count < CONCERNS_MAX; i++)
        memory->count += parse_memory_entry(&memory->now[memory->count], now, i, false);
    for (size_t i = 0, kept = 0; i < json_array_size(past) && kept < CONCERNS_PAST; i++)
        kept += parse_memory_entry(&memory->past[kept], past, i, true);
    json_decref(object);
    free(text);
    const struct known_concern *outage = concerns_find_listed_outage(memory);
    if (outage)
        writer_adopt_outage(agent, (struct instant){outage->since_ms});
}

void concerns_destroy(struct agent *agent)
{
    free(agent->concerns);
    agent->concerns = NULL;
}

/* --- what has changed --- */

/* Returns whether the list has a concern of the same kind that is at least as urgent. */
static bool is_concern_replaced(const struct known_concern *known, const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == known->kind && all->list[i].level >= known->level)
            return true;
    return false;
}

void concerns_remember(struct agent *agent, const struct concerns *all)
{
    /* A concern whose state is not known at the moment stays as it was. */
    struct concern_memory *memory = agent->concerns;
    struct known_concern now[CONCERNS_MAX];
    uint32_t kept = all->count;
    bool changed = false;
    for (uint32_t k = 0; k < all->count; k++) {
        now[k] = make_memory_entry(memory, &all->list[k], vitals_is_starting(&agent->vitals));
        const struct known_concern *before = find_remembered_concern(memory, &all->list[k]);
        changed |= !before || before->level != now[k].level;
    }
    for (uint32_t i = 0; i < memory->count; i++) {
        struct known_concern *known = &memory->now[i];
        bool listed = false;
        for (uint32_t k = 0; k < all->count && !listed; k++)
            listed = is_same_concern(known, &all->list[k]);
        if (listed)
            continue;
        if (is_concern_replaced(known, all)) /* so it must not return later */
            known->is_earlier = false;
        if (!(all->known >> known->kind & 1)) {
            known->is_listed = false;
            if (kept < CONCERNS_MAX)
                now[kept++] = *known;
            continue;
        }
        changed = true;
        if (!known->once && agent_now().ms - known->listed_ms >= BLINK_MS)
            record_concern_end(agent, known, memory->past);
    }
    memcpy(memory->now, now, kept * sizeof *now);
    memory->count = kept;
    if (concerns_find_listed_outage(memory))
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_CRITICAL});
    if (changed)
        save_concern_memory(agent);
}

/* --- how it ended --- */

/* Writes how long an ended concern lasted and what it was about, and returns `text`. */
static const char *describe_concern_end(const struct known_concern *past,
                                        char text[MESSAGE_TEXT_MAX])
{
    char took[INPUT_DURATION_MAX];
    snprintf(text, MESSAGE_TEXT_MAX, "%safter %s of \"%s\"",
             past->cancelled ? "the upgrade was cancelled, " : "",
             concern_format_duration(past->ended_ms - past->since_ms, took),
             past->code == PROBLEM_TURN_FAILED ? "a turn failed" : past->gist);
    return text;
}

const char *concerns_describe_end(void *owner, enum message_kind kind, const char *about,
                                  bool with_status, char text[MESSAGE_TEXT_MAX])
{
    const struct agent *agent = owner;
    char stands[300];
    *text = '\0';
    if (find_case(agent->concerns, kind, about)) /* so any end in the past is an earlier one */
        return text;
    for (uint32_t i = 0; agent->concerns && i < CONCERNS_PAST; i++) {
        const struct known_concern *past = &agent->concerns->past[i];
        if (past->kind == kind && strcmp(past->about, about) == 0 &&
            agent_now().ms - past->ended_ms < PAST_MS) {
            (void)describe_concern_end(past, text);
            if (!with_status)
                return text;
            concerns_describe_status(agent, stands, sizeof stands);
            snprintf(text + strlen(text), MESSAGE_TEXT_MAX - strlen(text), "; now %s", stands);
            return text;
        }
    }
    return text;
}

/* Returns whether an ended concern must not be called over: its case is open again, or the node that
 * it would call working has a different reason to be silent. */
static bool has_concern_returned(const struct concern_memory *memory,
                                 const struct known_concern *ended)
{
    for (const struct known_concern *one = memory->now; one < memory->now + memory->count; one++) {
        if (!one->is_listed || one->kind != ended->kind)
            continue;
        const bool is_node_silent =
            one->kind == MESSAGE_NODE && problem_get_row(one->case_of)->explains_silence;
        if (is_node_silent || strcmp(one->about, ended->about) == 0)
            return true;
    }
    return false;
}

json_t *concerns_past_json(const struct agent *agent)
{
    json_t *past = json_array();
    char text[MESSAGE_TEXT_MAX];
    for (uint32_t i = 0; agent->concerns && i < CONCERNS_PAST; i++) {
        const struct known_concern *ended = &agent->concerns->past[i];
        const struct message over = {.kind = ended->kind, .over = true};
        if (ended->ended_ms > 0 && agent_now().ms - ended->ended_ms < PAST_MS &&
            !has_concern_returned(agent->concerns, ended))
            json_array_append_new(
                past,
                json_pack("{s:s, s:s, s:o, s:s, s:o}", "kind", message_kind_name(ended->kind),
                          "code", problem_get_row(ended->code ? ended->code : ended->case_of)->code,
                          "ended", agent_time_json((struct instant){ended->ended_ms}), "headline",
                          message_get_headline(&over), "text",
                          json_text(describe_concern_end(ended, text))));
    }
    return past;
}
