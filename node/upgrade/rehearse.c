/* Runs stagger's own commands in the background, days before a halt: the rehearsal, and the
 * computation of the rollback checksum. */
#include <inttypes.h>
#include <string.h>

#include "node/base/argv.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/wake.h"
#include "node/backup/fingerprint.h"
#include "node/binary/unchanged.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "proto/base/encoding.h"

#define REHEARSE_MS (INT64_C(13) * 3600 * 1000)
#define LAST_MS 30000 /* before the halt: none is begun later */
#define CHECKSUM_MS 600000
#define AGAIN_MS 300000
#define CHECKSUM_LOG "checksum.log" /* its result is read from there, so no other child shares it */
#define NOTE "rehearsed"
#define RELEASE_NOTE "release"
#define OLDER_NOTE "rehearsal" /* of release 0.5.0: how the new version has failed */

/* Starts a child process that ends with the agent. `done` is called even if it cannot be
 * started. */
static void start_child_command(struct halt *halt, struct errand **errand, const char *log,
                                struct errand_config config)
{
    struct fault fault;
    config.tied = true;
    config.owner = halt;
    *errand = agent_start_child(halt->agent, config, log, &fault);
    if (!*errand)
        config.done(halt, false, fault.text);
}

/* --- what is known --- */

static int64_t get_time_left_ms(const struct halt *halt)
{
    return instant_since(halt->core.memory.plan.time, upgrade_now(halt->agent));
}

/* Returns the id of the upgrade's image, or "" while that is not known. The Engine is not asked for
 * it while the node's binary is on a volume, so the version stands for it then. */
static const char *identify_image(const struct halt *halt)
{
    const char *id = unchanged_get_image_id(halt->program->unchanged);
    struct runtime *runtime = halt->agent->runtime;
    if (*id || !runtime || !runtime_find_volume_binary(runtime).is_lasting)
        return id;
    return ready_get_version(halt->program->ready);
}

/* Returns the fingerprint of version `name` in cosmovisor's folders, with NULL that of the current
 * one; or 0. An image's id stands for its content already. */
static uint64_t fingerprint_folder(const struct halt *halt, const char *name)
{
    char path[COSMOVISOR_PATH_MAX];
    bool is_file = halt->program->has_tree && runtime_driver(halt->agent->settings)->uses_tree &&
                   cosmovisor_binary(&halt->program->tree, name, path, NULL);
    return is_file ? fingerprint_read_version(path) : 0;
}

/* Returns the plan and the versions that a rehearsal would try now. Each report asks many times, so
 * their folders are read once for each event. */
static struct rehearsal_subject identify_subject(const struct halt *halt)
{
    static _Thread_local struct {
        uint64_t event;
        bool asks;
        struct rehearsal_subject subject;
    } known;
    const uint64_t event = loop_identify_event();
    const struct next_binary *program = halt->program;
    const uint8_t *digest = ready_get_digest(program->ready);
    struct rehearsal_subject subject = {.plan = ""};
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, subject.plan);
    if (digest)
        hex_encode(digest, HASH_SIZE, subject.after);
    else if (ready_get_state(program->ready) == READY_OK)
        text_fit(subject.after, sizeof subject.after, "%s", identify_image(halt));
    if (event != 0 && event == known.event && halt->asks == known.asks &&
        strcmp(subject.plan, known.subject.plan) == 0 &&
        strcmp(subject.after, known.subject.after) == 0)
        return known.subject;
    if (halt->agent->runtime)
        text_fit(subject.before, sizeof subject.before, "%s",
                 runtime_version(halt->agent->runtime));
    subject.before_content = fingerprint_folder(halt, NULL);
    subject.after_content = digest ? fingerprint_folder(halt, halt->kept.name) : 0;
    subject.is_accepted =
        !halt->asks || !program->has_tree || !fetch_is_from_plan(&program->tree, halt->kept.name);
    known.event = event;
    known.asks = halt->asks;
    known.subject = subject;
    return subject;
}

static bool is_same_subject(const struct rehearsal_subject *one,
                            const struct rehearsal_subject *other)
{
    return strcmp(one->plan, other->plan) == 0 && strcmp(one->before, other->before) == 0 &&
           strcmp(one->after, other->after) == 0 && one->is_accepted == other->is_accepted &&
           one->before_content == other->before_content &&
           one->after_content == other->after_content;
}

static struct rehearsal_result read_older_note(const struct halt *halt,
                                               const struct rehearsal_subject *subject)
{
    const json_t *note = plan_notes_get(&halt->agent->upgrade->notes, OLDER_NOTE);
    const json_t *of = json_object_get(note, "of");
    const char *text = in_text(note, "text"), *colon = strchr(text, ':');
    if (!colon || strcmp(in_list(of, 0), subject->plan) != 0 ||
        strcmp(in_list(of, 1), subject->after) != 0)
        return (struct rehearsal_result){.state = REHEARSAL_NOT_TRIED};
    return rehearsal_fail("%s", colon + strspn(colon, ": "));
}

/* Returns whether a note is about this content. Those of 0.6.0 do not tell, so that only a failure
 * is taken over from them. */
static bool is_note_of_content(const json_t *note, const char *key, uint64_t content)
{
    if (!json_object_get(note, key))
        return rehearsal_result_from_json(note).state == REHEARSAL_FAILED;
    return in_fingerprint(note, key) == content;
}

/* Returns the noted result of a part if it holds for this subject, and otherwise all zero. A pass
 * holds for the contents of the versions that it has run, and a failure for that which has failed.
 * What was not tried gets a new chance with any change. */
static struct rehearsal_result read_noted_result(const struct halt *halt, enum rehearsal_part part,
                                                 const struct rehearsal_subject *subject)
{
    const json_t *note = json_object_get(plan_notes_get(&halt->agent->upgrade->notes, NOTE),
                                         rehearsal_get_key(part));
    const struct rehearsal_result result = rehearsal_result_from_json(note);
    bool has_before = strcmp(in_text(note, "before"), subject->before) == 0 &&
                      is_note_of_content(note, "before_content", subject->before_content);
    bool has_after = strcmp(in_text(note, "after"), subject->after) == 0 &&
                     is_note_of_content(note, "after_content", subject->after_content);
    bool holds = has_before;
    if (part == REHEARSAL_NEW_VERSION) /* it runs on what the old version has left */
        holds = has_after && (has_before || result.state == REHEARSAL_FAILED);
    if (result.state == REHEARSAL_NOT_TRIED)
        holds = has_before && has_after && in_bool(note, "accepted") == subject->is_accepted;
    if (holds && strcmp(in_text(note, "plan"), subject->plan) == 0)
        return result;
    return part == REHEARSAL_NEW_VERSION ? read_older_note(halt, subject)
                                         : (struct rehearsal_result){.state = REHEARSAL_NOT_TRIED};
}

/* Returns why no rehearsal can begin, or a result that is running if one can. That includes the
 * moments in which a new binary gets its first try. */
static struct rehearsal_result check_beginning(const struct halt *halt,
                                               const struct rehearsal_subject *subject)
{
    static const struct rehearsal_result awaited = {.state = REHEARSAL_RUNNING,
                                                    .text = "it has not ended yet"};
    const struct runtime_driver *driver = runtime_driver(halt->agent->settings);
    bool has_binary = ready_get_state(halt->program->ready) == READY_OK;
    if (!driver->uses_tree && !driver->takes_image)
        return rehearsal_skip(REHEARSAL_NO_DRIVER, "the driver %s cannot rehearse", driver->name);
    if (!has_binary && ready_get_state(halt->program->ready) == READY_TESTING)
        return awaited;
    if (!has_binary)
        return rehearsal_skip(REHEARSAL_NO_BINARY, "there is no binary yet");
    if (*halt->hindrance)
        return rehearsal_skip(REHEARSAL_HOST, "this host is not ready");
    if (!*subject->after && !driver->takes_image)
        return rehearsal_skip(REHEARSAL_NO_DRIVER, "the binary is not in cosmovisor's folders");
    if (!halt->rehearsal.errand && get_time_left_ms(halt) < LAST_MS)
        return rehearsal_skip(REHEARSAL_TOO_LATE, "the halt is too near");
    return awaited;
}

struct rehearsal rehearse_get_results(const struct halt *halt)
{
    const struct rehearsal_subject subject = identify_subject(halt);
    enum ladder_kind kind = halt->core.memory.plan.kind;
    struct rehearsal rehearsal = {.is_switch = kind != LADDER_FORK && kind != LADDER_FORK_ID};
    for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++) {
        rehearsal.parts[part] = read_noted_result(halt, part, &subject);
        if (!*rehearsal.parts[part].text)
            rehearsal.parts[part] = check_beginning(halt, &subject);
    }
    return rehearsal;
}

enum rehearsal_part rehearse_find_blocker(const struct halt *halt)
{
    const struct rehearsal rehearsal = rehearse_get_results(halt);
    return rehearsal_find_blocker(&rehearsal);
}

/* Returns the noted release of this subject's new binary, or NULL. */
static const char *read_noted_release(const struct halt *halt,
                                      const struct rehearsal_subject *subject)
{
    const json_t *note = plan_notes_get(&halt->agent->upgrade->notes, RELEASE_NOTE);
    bool holds = *subject->after && strcmp(in_text(note, "after"), subject->after) == 0 &&
                 in_fingerprint(note, "after_content") == subject->after_content;
    return holds ? in_text(note, "release") : NULL;
}

const char *rehearse_get_release(const struct halt *halt)
{
    if (halt->core.memory.plan.kind < LADDER_FORK)
        return "";
    const struct rehearsal_subject subject = identify_subject(halt);
    const char *release = read_noted_release(halt, &subject);
    return release || check_beginning(halt, &subject).state == REHEARSAL_RUNNING ? release : "";
}

/* --- the rehearsal --- */

/* Notes the release that the new binary names. A run that could not ask takes none back. */
static void note_release(struct halt *halt, const char *release)
{
    const struct rehearsal_subject *subject = &halt->rehearsal.subject;
    const char *known = read_noted_release(halt, subject);
    if (halt->rehearsal.interrupted || halt->core.memory.plan.kind < LADDER_FORK ||
        (known && (!*release || strcmp(known, release) == 0)))
        return;
    plan_notes_put(&halt->agent->upgrade->notes, RELEASE_NOTE,
                   json_pack("{s:o, s:o, s:o}", "after", json_text(subject->after), "after_content",
                             json_fingerprint(subject->after_content), "release",
                             json_text(release)),
                   NULL);
}

/* Notes the result of a part, so that it holds while a restarted agent rehearses again. */
static void note_result(struct halt *halt, enum rehearsal_part part,
                        const struct rehearsal_result *result)
{
    struct plan_notes *notes = &halt->agent->upgrade->notes;
    const struct rehearsal_subject *subject = &halt->rehearsal.subject;
    const struct rehearsal_result earlier = read_noted_result(halt, part, subject);
    const struct rehearsal_result merged = rehearsal_merge_results(&earlier, result);
    json_t *note = json_pack("{s:s, s:o, s:o, s:b}", "plan", subject->plan, "before",
                             json_text(subject->before), "after", json_text(subject->after),
                             "accepted", subject->is_accepted);
    json_set(note, "before_content", json_fingerprint(subject->before_content));
    json_set(note, "after_content", json_fingerprint(subject->after_content));
    (void)json_object_update_new(note, rehearsal_result_to_json(&merged));
    json_t *all = json_pack("{s:o}", rehearsal_get_key(part), note);
    (void)json_object_update_missing(all, json_object_get(notes->all, NOTE));
    plan_notes_put(notes, NOTE, all, NULL);
    if (part == REHEARSAL_NEW_VERSION)
        plan_notes_put(notes, OLDER_NOTE, NULL, NULL);
    halt->rehearsal.has_reported[part] = true;
    agent_say_of_upgrade(halt->agent,
                         result->state == REHEARSAL_PASSED ? LEVEL_INFO : LEVEL_UNUSUAL,
                         halt->kept.name, "rehearsal, %s: %s: %.250s", rehearsal_name_part(part),
                         rehearsal_name_state(result->state), result->text);
    halt->agent->callbacks.announce(halt->agent);
    agent_changed(halt->agent);
}

/* Takes the release, or the result of a part from a line that begins with the part's key. */
static void on_rehearsal_line(void *owner, const char *line)
{
    struct halt *halt = owner;
    struct rehearsal_result result;
    if (strncmp(line, REHEARSAL_RELEASE, strlen(REHEARSAL_RELEASE)) == 0)
        note_release(halt, line + strlen(REHEARSAL_RELEASE));
    for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++) {
        size_t size = strlen(rehearsal_get_key(part));
        if (!halt->rehearsal.interrupted && strncmp(line, rehearsal_get_key(part), size) == 0 &&
            rehearsal_parse_line(line + size, &result) && result.state != REHEARSAL_RUNNING)
            note_result(halt, part, &result);
    }
}

static void interrupt_rehearsal(struct halt_rehearsal *rehearsal)
{
    if (rehearsal->errand && !rehearsal->interrupted)
        errand_end(rehearsal->errand);
    rehearsal->interrupted = rehearsal->errand != NULL;
}

/* Returns when the rehearsal is repeated, whatever its result: the state and the host can change.
 * Each pause is half of the time that is left, so the repeats are few. None is begun that might
 * last until the halt. */
static int64_t choose_repeat_ms(const struct halt *halt)
{
    int64_t left_ms = get_time_left_ms(halt), took_ms = zclock_mono() - halt->rehearsal.began_ms;
    int64_t pause_ms = left_ms / 2 > AGAIN_MS ? left_ms / 2 : AGAIN_MS;
    return left_ms - pause_ms > 2 * took_ms + LAST_MS ? zclock_mono() + pause_ms : INT64_MAX;
}

/* Notes that the parts on which the command has not reported were not tried. */
static void on_rehearsal_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    struct halt_rehearsal *rehearsal = &halt->rehearsal;
    bool has_said_why = !ok && rehearsal->end.kind == ERRAND_EXITED && *rehearsal->line;
    const struct rehearsal_result cut =
        has_said_why ? rehearsal_skip(REHEARSAL_HOST, "%s", rehearsal->line)
                     : rehearsal_skip(REHEARSAL_KILLED, "the rehearsal %s", text);
    rehearsal->errand = NULL;
    rehearsal->again_ms = rehearsal->interrupted ? 0 : choose_repeat_ms(halt);
    note_release(halt, "");
    for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++)
        if (!rehearsal->interrupted && !rehearsal->has_reported[part])
            note_result(halt, part, &cut);
    agent_changed(halt->agent);
}

void rehearse_add_driver_variables(const struct settings *settings, struct argv *variables)
{
    static const struct {
        enum setting setting;
        const char *name;
    } of_images[] = {{SETTING_AGENT_DIR, "AGENT_DIR"},
                     {SETTING_DOCKER_SOCKET, "DOCKER_SOCKET"},
                     {SETTING_DOCKER_CONTAINER, "DOCKER_CONTAINER"},
                     {SETTING_DOCKER_UPGRADES, "DOCKER_UPGRADES"},
                     {SETTING_DOCKER_PROGRAM, "DOCKER_PROGRAM"}};
    argv_add(variables, "STAGGER_RUNTIME_DRIVER=%s", runtime_driver(settings)->name);
    for (size_t i = 0; i < sizeof of_images / sizeof *of_images; i++)
        if (runtime_driver(settings)->takes_image && settings_text(settings, of_images[i].setting))
            argv_add(variables, "STAGGER_%s=%s", of_images[i].name,
                     settings_text(settings, of_images[i].setting));
}

/* Starts `stagger upgrade rehearse` in the background. */
static void start_rehearsal(struct halt *halt, const struct rehearsal_subject *subject)
{
    struct halt_rehearsal *rehearsal = &halt->rehearsal;
    const struct next_binary *program = halt->program;
    struct argv words = {.count = 0}, variables = {.count = 0};
    argv_add(&variables, REHEARSAL_VARIABLE "=%s",
             rehearse_get_results(halt).is_switch ? "switch" : "fork");
    rehearse_add_driver_variables(halt->agent->settings, &variables);
    argv_add_own_command(&words, "upgrade", "rehearse");
    argv_add(&words, "--process-home=%s", program->has_tree ? program->tree.home : halt->home);
    if (program->has_tree)
        argv_add(&words, "--process-name=%s", program->tree.name);
    argv_add(&words, "--name=%s", halt->kept.name);
    argv_add(&words, "--upgrade-mode=%s", halt->asks ? "ask" : "auto");
    *rehearsal = (struct halt_rehearsal){.subject = *subject, .began_ms = zclock_mono()};
    start_child_command(halt, &rehearsal->errand, REHEARSAL_LOG,
                        (struct errand_config){.argv = words.list,
                                               .environment = variables.list,
                                               .timeout_ms = REHEARSE_MS,
                                               .line = on_rehearsal_line,
                                               .last = rehearsal->line,
                                               .result = &rehearsal->end,
                                               .done = on_rehearsal_ended});
}

void rehearse_if_due(struct halt *halt)
{
    struct halt_rehearsal *rehearsal = &halt->rehearsal;
    /* The halt needs the whole machine. */
    if (halt->core.memory.state != LADDER_READY || get_time_left_ms(halt) <= 0) {
        interrupt_rehearsal(rehearsal);
        return;
    }
    const struct rehearsal_subject subject = identify_subject(halt);
    bool is_new = !is_same_subject(&subject, &rehearsal->subject);
    if (is_new)
        interrupt_rehearsal(rehearsal);
    if (!rehearsal->errand && !halt->agent->upgrade->loss.errand && *subject.after &&
        ready_get_state(halt->program->ready) == READY_OK &&
        (is_new || zclock_mono() >= rehearsal->again_ms) &&
        check_beginning(halt, &subject).state == REHEARSAL_RUNNING)
        start_rehearsal(halt, &subject);
}

/* --- the rollback_checksum that the plan should name --- */

/* Ends the computation of the rollback_checksum, whose digits or error are in announced->text, and
 * allows a retry after AGAIN_MS if it failed. KIP_65 wants the checksum of the genesis with which
 * the old chain would continue. */
static void on_checksum_computed(void *owner, bool ok, const char *text)
{
    struct halt_checksum *announced = &((struct halt *)owner)->announced;
    announced->errand = NULL;
    announced->again_ms = ok ? INT64_MAX : zclock_mono() + AGAIN_MS;
    if (!*announced->text)
        text_fit(announced->text, sizeof announced->text, "%s", text);
}

void rehearse_compute_checksum(struct halt *halt)
{
    struct halt_checksum *announced = &halt->announced;
    int64_t time_s = halt->core.memory.plan.time.ms / 1000;
    struct argv words = {.count = 0};
    if (announced->errand || (announced->time_s == time_s && zclock_mono() < announced->again_ms))
        return;
    announced->time_s = time_s;
    announced->text[0] = '\0';
    if (!*halt->home) {
        on_checksum_computed(halt, false, HALT_NO_HOME_TEXT);
        return;
    }
    argv_add_own_command(&words, "genesis", "rollback");
    argv_add(&words, "--upgrade-time=%" PRId64, time_s);
    argv_add(&words, "--announce=%s/config/genesis.json", halt->home);
    start_child_command(halt, &announced->errand, CHECKSUM_LOG,
                        (struct errand_config){.argv = words.list,
                                               .timeout_ms = CHECKSUM_MS,
                                               .last = announced->text,
                                               .done = on_checksum_computed});
}
