/* Describes this host's progress with an upgrade for the other agents (progress.h). */
#include "node/upgrade/progress.h"

#include <inttypes.h>
#include <string.h>

#include "node/guard/last_words.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

static uint64_t identify_plan(const struct upgrade_report *upgrade)
{
    char text[RUNTIME_TARGET_MAX + 2 * UTC_TEXT_MAX];
    return text_hash(text_fit(text, sizeof text, "%s\n%s\n%" PRIu64, upgrade->name, upgrade->time,
                              report_is_at_height(upgrade) ? upgrade->height : 0));
}

static bool lacks_binary(enum ready_state state)
{
    return state == READY_ABSENT || state == READY_UNFIT;
}

static enum progress_stage classify_wait(const struct upgrade_report *upgrade)
{
    if (lacks_binary(upgrade->binary))
        return PROGRESS_LACKS_BINARY;
    if (report_awaits_binary(upgrade))
        return PROGRESS_TRIES_BINARY;
    if (upgrade->asks)
        return PROGRESS_UNCONFIRMED;
    return *upgrade->needs ? PROGRESS_HINDERED : PROGRESS_QUEUED;
}

static enum progress_stage classify_turn(const struct agent *agent,
                                         const struct upgrade_report *upgrade)
{
    const struct coord_memory *memory = &agent->core.memory;
    const bool is_out = memory->state >= COORD_PAUSING && memory->state <= COORD_OFFLINE;
    switch (upgrade->turn) {
    case REPORT_TURN_WAITS:
    case REPORT_TURN_AWAITS_TRIAL:
    case REPORT_TURN_MISSED:
        return classify_wait(upgrade);
    case REPORT_TURN_HELD:
        return PROGRESS_HELD;
    case REPORT_TURN_REQUESTED:
        return is_out && upgrade->subject == REPORT_SETTLED ? PROGRESS_INSTALLING : PROGRESS_QUEUED;
    case REPORT_TURN_FAILED:
        return PROGRESS_FAILED;
    case REPORT_TURN_DONE:
        return life_keeps_previous(&agent->owner.life) ? PROGRESS_ON_TRIAL : PROGRESS_INSTALLED;
    case REPORT_TURN_NEEDLESS:
        return PROGRESS_NEEDLESS;
    default:
        return PROGRESS_WITHOUT_TURN;
    }
}

struct host_failure progress_find_failure(const struct agent *agent,
                                          const struct upgrade_report *upgrade)
{
    const enum rehearsal_part blocker = rehearsal_find_blocker(&upgrade->ladder.rehearsal);
    const char *of_turn = agent->guard.last_words.of_failure.quote;
    if (upgrade->tells_halt && upgrade->problem.quoted == QUOTE_NODE)
        return host_failure_read_quote(upgrade->problem.quote);
    if (blocker != REHEARSAL_PART_COUNT)
        return (struct host_failure){HOST_CAUSE_REHEARSAL,
                                     upgrade->ladder.rehearsal.parts[blocker].text};
    if (upgrade->name_check.state == REHEARSAL_FAILED)
        return (struct host_failure){HOST_CAUSE_REHEARSAL, upgrade->name_check.text};
    if (upgrade->binary == READY_UNFIT)
        return (struct host_failure){HOST_CAUSE_UNFIT_BINARY,
                                     ready_get_reason(agent->upgrade->program.ready)};
    if (upgrade->turn == REPORT_TURN_FAILED && rolling_outcome_is_undone(agent))
        return (struct host_failure){
            host_cause_read_code(rolling_outcome_get(&agent->upgrade->notes).error),
            rolling_outcome_get_words(&agent->upgrade->notes)};
    if (upgrade->turn == REPORT_TURN_FAILED && !*of_turn && *agent->node.failure)
        return (struct host_failure){HOST_CAUSE_TURN, agent->node.failure};
    if (upgrade->turn == REPORT_TURN_FAILED)
        return host_failure_read_quote(of_turn);
    /* The old version exits at a halt, which is no failure. */
    const bool is_expected = upgrade->has_halted || agent->vitals.run.answers;
    return host_failure_read_quote(is_expected ? "" : last_words_get(agent)->quote);
}

static uint8_t collect_marks(const struct agent *agent, const struct upgrade_report *upgrade,
                             enum progress_stage stage)
{
    const bool was_installed = stage >= PROGRESS_INSTALLING && stage <= PROGRESS_FAILED;
    const bool is_queued = upgrade->subject == REPORT_SETTLED && stage == PROGRESS_QUEUED;
    const bool is_in_place = upgrade->binary == READY_OK || upgrade->binary == READY_UNTRIED;
    unsigned marks = 0;
    if (lacks_binary(upgrade->binary))
        marks |= PROGRESS_HAS_NO_BINARY;
    else if (is_in_place || is_queued || was_installed)
        marks |= PROGRESS_HAS_BINARY;
    if (!agent->vitals.run.answers)
        marks |= PROGRESS_NODE_IS_DOWN;
    if (loss_awaits_consent(agent))
        marks |= PROGRESS_AWAITS_CONSENT;
    else if (loss_has_consent(agent))
        marks |= PROGRESS_HAS_CONSENT;
    return (uint8_t)marks;
}

struct record_progress progress_describe_host(const struct agent *agent,
                                              const struct upgrade_report *upgrade)
{
    if (upgrade->subject == REPORT_NOTHING || upgrade->is_proposed)
        return (struct record_progress){};
    const enum progress_stage stage = classify_turn(agent, upgrade);
    const uint8_t *digest = ready_get_digest(agent->upgrade->program.ready);
    struct record_progress progress = {.plan = identify_plan(upgrade),
                                       .stage = stage,
                                       .marks = collect_marks(agent, upgrade, stage)};
    if (digest)
        memcpy(progress.binary, digest, sizeof progress.binary);
    else if (upgrade->subject == REPORT_SETTLED)
        rolling_outcome_recall_binary(agent, progress.binary);
    host_cause_write_code(progress_find_failure(agent, upgrade).cause, progress.error);
    return progress;
}

const char *progress_get_running_version(const struct agent *agent)
{
    const char *name = vitals_get_version(&agent->vitals);
    /* A folder's name would seem to be a different version than the one that others report. */
    const bool is_being_asked = settings_chain(agent->settings)->plans_have_time &&
                                agent->vitals.run.answers && !agent->vitals.run.has_told_version;
    if (!*name && agent->runtime && !is_being_asked)
        name = runtime_installed(agent->runtime);
    return text_is_word(name) && !strpbrk(name, "/=@") ? name : "";
}
