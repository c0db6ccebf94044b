/* Runs the check of a plan's name in a child process, and keeps its result (name_check.h). */
#include "node/upgrade/name_check.h"

#include <inttypes.h>
#include <string.h>

#include "node/backup/fingerprint.h"
#include "node/base/argv.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "proto/base/encoding.h"

#define NOTE_KEY "name"
#define CHECK_MS (INT64_C(20) * 60 * 1000)
#define FIRST_PAUSE_MS 300000
#define PAUSE_MAX_MS (INT64_C(6) * 3600 * 1000)

/* Returns the name of the plan that trustees have scheduled if the agent prepares for it, or
 * NULL. */
static const char *find_plan_name(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_AT_HEIGHT);
    const struct chain_driver *chain = settings_chain(agent->settings);
    bool has_trustees = !chain->watches_only && !chain->validators_vote;
    bool is_ahead = plan && has_trustees && strcmp(plan->name, at_height->plan.name) == 0 &&
                    !at_height_has_halted(agent) && !life_awaits_upgrade(&agent->owner.life);
    return is_ahead ? plan->name : NULL;
}

static enum ready_state get_binary_state(const struct agent *agent)
{
    const char *unused;
    return agent->upgrade->at_height.manages ? versions_get_readiness(agent, &unused)
                                             : READY_NOTHING;
}

/* Returns the id of the plan's image, or "" if the node's binary does not come from one. */
static const char *find_image_id(const struct agent *agent)
{
    const struct image_watch *images = agent->upgrade->program.images;
    bool is_used = images && agent->runtime && image_watch_get(images)->state == READY_OK &&
                   !runtime_find_volume_binary(agent->runtime).is_lasting;
    return is_used ? image_watch_get(images)->id : "";
}

/* Returns a number for the libraries and programs that belong to the plan's binary, or 0 if it has
 * none. */
static uint64_t fingerprint_companions(const struct agent *agent)
{
    char path[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_binary(&agent->upgrade->program.tree, find_plan_name(agent), path, NULL))
        return 0;
    return fingerprint_read_version(path) - fingerprint_read_file(path);
}

/* Writes what a result holds for: the binary's digest or image, the plan's name, and the binary's
 * companions. Returns false if the agent has no binary that it could try. */
static bool identify_subject(const struct agent *agent, char subject[NAME_CHECK_SUBJECT_MAX])
{
    const struct next_binary *program = &agent->upgrade->program;
    const uint8_t *digest = program->has_tree ? ready_get_digest(program->ready) : NULL;
    char digits[HEX_TEXT(HASH_SIZE)];
    if (!find_plan_name(agent) || get_binary_state(agent) != READY_OK ||
        (!digest && !*find_image_id(agent)))
        return false;
    uint64_t companions = digest ? fingerprint_companions(agent) : 0;
    char more[24] = ""; /* without them, the results that 0.6.0 has saved still hold */
    if (digest)
        hex_encode(digest, HASH_SIZE, digits);
    if (companions != 0)
        text_fit(more, sizeof more, " %016" PRIx64, companions);
    text_fit(subject, NAME_CHECK_SUBJECT_MAX, "%s %s%s", digest ? digits : find_image_id(agent),
             find_plan_name(agent), more);
    return true;
}

/* Returns the result that was saved for this subject; it is all zero if there is none. */
static struct rehearsal_result find_saved_result(const struct agent *agent, const char *subject)
{
    const json_t *note = plan_notes_get(&agent->upgrade->notes, NOTE_KEY);
    bool is_same = strcmp(in_text(note, "of"), subject) == 0;
    return rehearsal_result_from_json(is_same ? json_object_get(note, "result") : NULL);
}

static struct rehearsal_result find_result(const struct agent *agent)
{
    char subject[NAME_CHECK_SUBJECT_MAX];
    enum ready_state binary = get_binary_state(agent);
    if (binary != READY_OK && binary != READY_NOTHING)
        return rehearsal_skip(REHEARSAL_NO_BINARY, "there is no binary yet");
    if (!identify_subject(agent, subject))
        return rehearsal_skip(REHEARSAL_NO_DRIVER, "the agent cannot run it away from the node");
    const struct rehearsal_result result = find_saved_result(agent, subject);
    if (*result.text)
        return result;
    return (struct rehearsal_result){.state = REHEARSAL_RUNNING, .text = "it has not ended yet"};
}

/* --- the result in the status --- */

void name_check_add_to_report(const struct agent *agent, struct upgrade_report *upgrade)
{
    if (!find_plan_name(agent) || strcmp(upgrade->name, find_plan_name(agent)) != 0)
        return;
    const struct rehearsal_result result = find_result(agent);
    const struct shell_line bring = versions_advise(agent, find_plan_name(agent));
    char text[REPORT_TEXT_MAX], line[SHELL_TEXT_MAX];
    const char *before = upgrade->text;
    upgrade->has_name_check = true;
    upgrade->name_check = result;
    if (result.obstacle == REHEARSAL_NO_BINARY || result.obstacle == REHEARSAL_NO_DRIVER ||
        upgrade->binary != READY_OK)
        return;
    if (result.state == REHEARSAL_FAILED) {
        text_fit(text, sizeof text,
                 "upgrade %s comes at height %" PRIu64 ": this host is not ready, since its "
                 "binary has failed on a throwaway chain: %s; bring the release of dcld that was "
                 "made for this name: `%s`",
                 name_shorten(find_plan_name(agent)).text, upgrade->height, result.text,
                 shell_write_line(&bring, line));
        upgrade->binary = READY_UNFIT;
        upgrade->lacks_binary = true;
    } else if (result.state == REHEARSAL_RUNNING) {
        text_fit(text, sizeof text, "%s; the plan's name is being tried with it", before);
        upgrade->binary = READY_TESTING;
    } else {
        text_fit(
            text, sizeof text, "%s; %s%s", before,
            result.state == REHEARSAL_PASSED ? "" : "the plan's name was not tried: ", result.text);
    }
    memcpy(upgrade->text, text, sizeof text);
}

struct rehearsal_text name_check_qualify_outlook(const struct upgrade_report *upgrade)
{
    const struct rehearsal_result result = upgrade->name_check;
    struct rehearsal_text said = {""};
    if (result.state == REHEARSAL_RUNNING)
        text_fit(said.text, sizeof said.text, "this host is still trying the plan's name");
    else if (result.state == REHEARSAL_FAILED)
        text_fit(said.text, sizeof said.text, "this host's binary has failed: %s", result.text);
    else if (upgrade->has_name_check && result.state == REHEARSAL_NOT_TRIED)
        text_fit(said.text, sizeof said.text, "the plan's name was not tried on this host: %s",
                 result.text);
    return said;
}

/* --- the child process --- */

/* Saves the result, so that it also holds after a restart of the agent. One that has not passed is
 * repeated after ever longer pauses, since its cause can go away. */
static void on_check_ended(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct name_check *check = &agent->upgrade->at_height.name_check;
    const struct rehearsal_result earlier = find_saved_result(agent, check->subject);
    struct rehearsal_result result;
    check->errand = NULL;
    if (check->is_interrupted) {
        *check = (struct name_check){.errand = NULL};
        return;
    }
    if (!rehearsal_parse_line(check->line, &result))
        result = rehearsal_skip(REHEARSAL_HOST, "%s", *check->line && !ok ? check->line : text);
    result = rehearsal_merge_results(&earlier, &result);
    check->pause_ms = check->pause_ms > 0 ? 2 * check->pause_ms : FIRST_PAUSE_MS;
    check->pause_ms = check->pause_ms < PAUSE_MAX_MS ? check->pause_ms : PAUSE_MAX_MS;
    check->again_ms = zclock_mono() + check->pause_ms;
    (void)plan_notes_put(&agent->upgrade->notes, NOTE_KEY,
                         json_pack("{s:o, s:o}", "of", json_text(check->subject), "result",
                                   rehearsal_result_to_json(&result)),
                         NULL);
    if (result.state != earlier.state || result.obstacle != earlier.obstacle)
        agent_say_of_upgrade(agent, result.state == REHEARSAL_FAILED ? LEVEL_UNUSUAL : LEVEL_INFO,
                             agent->upgrade->at_height.plan.name,
                             "the check of its binary: %s; %.250s",
                             rehearsal_name_state(result.state), result.text);
    agent->callbacks.announce(agent);
    agent_changed(agent);
}

static void start_check(struct agent *agent, struct name_check *check)
{
    const struct next_binary *program = &agent->upgrade->program;
    struct argv words = {.count = 0}, variables = {.count = 0};
    struct fault fault;
    argv_add(&variables, REHEARSAL_VARIABLE "=name");
    rehearse_add_driver_variables(agent->settings, &variables);
    argv_add_own_command(&words, "upgrade", "rehearse");
    argv_add(&words, "--process-home=%s", program->tree.home);
    if (program->has_tree)
        argv_add(&words, "--process-name=%s", program->tree.name);
    argv_add(&words, "--name=%s", find_plan_name(agent));
    argv_add(&words, "--upgrade-mode=%s", upgrade_mode(agent) == UPGRADE_AUTO ? "auto" : "ask");
    const struct errand_config config = {.argv = words.list,
                                         .environment = variables.list,
                                         .timeout_ms = CHECK_MS,
                                         .tied = true,
                                         .last = check->line,
                                         .owner = agent,
                                         .done = on_check_ended};
    check->errand = agent_start_child(agent, config, REHEARSAL_LOG, &fault);
    if (!check->errand)
        on_check_ended(agent, false, fault.text);
}

void name_check_poll(struct agent *agent)
{
    struct name_check *check = &agent->upgrade->at_height.name_check;
    const struct coord_memory *memory = &agent->core.memory;
    char subject[NAME_CHECK_SUBJECT_MAX] = "";
    bool is_wanted = identify_subject(agent, subject);
    bool is_same = strcmp(subject, check->subject) == 0;
    if (check->errand && !is_same && !check->is_interrupted) {
        check->is_interrupted = true;
        errand_end(check->errand);
    }
    /* A wrapper might start the node whatever its arguments are, and would hold the data. */
    bool is_in_turn = memory->state == COORD_OFFLINE && memory->errand == ERRAND_REBOOT;
    if (check->errand || !is_wanted || is_in_turn || (is_same && zclock_mono() < check->again_ms) ||
        find_saved_result(agent, subject).state == REHEARSAL_PASSED)
        return;
    *check = (struct name_check){.pause_ms = is_same ? check->pause_ms : 0};
    memcpy(check->subject, subject, sizeof subject);
    start_check(agent, check);
}

void name_check_close(struct name_check *check)
{
    errand_cancel(&check->errand);
}
