/* Builds what this agent tells the others of its host before a halt, beyond its statement
 * (readiness.h). */
#include <string.h>

#include "node/guard/guard.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/readiness.h"

#define TRYING_MS (INT64_C(15) * 60 * 1000) /* after so long, a person should look */
/* These are granted even if a page is due. The second is longer than a try and its repetition. */
#define DOWNLOAD_MIN_MS 30000
#define TRY_MIN_MS 240000

/* --- a binary that is on its way --- */

static bool is_halt_ahead(const struct agent *agent)
{
    return halt_is_planned(&agent->upgrade->halt) && !halt_has_begun(&agent->upgrade->halt);
}

/* Returns whether nothing but time is lacking for KIRA's halt. A fork's first try includes the
 * question for its release. */
static bool is_trying_for_halt(const struct halt *halt)
{
    const struct ready *ready = halt->program->ready;
    if (*halt->hindrance || halt->is_host_unfit || guard_is_patch_unreachable(halt->agent))
        return false;
    if (ready_get_state(ready) != READY_OK)
        return ready_is_trying(ready);
    return halt->core.memory.state == LADDER_PREPARING || !rehearse_get_release(halt);
}

/* Returns the same for a height. */
static bool is_trying_for_height(const struct agent *agent, const struct upgrade_report *upgrade)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    if (upgrade->hindrance_count > 0 || *at_height->hindrance.text || at_height->early ||
        (upgrade->announced.is_shown && !upgrade->announced.is_armed))
        return false;
    return report_awaits_binary(upgrade) || (at_height->manages && upgrade->binary != READY_OK &&
                                             ready_is_trying(agent->upgrade->program.ready));
}

/* Returns for how long the host counts as trying. What hangs must not hold back a page until it is
 * too late to act, and a try that has timed out is repeated without an end. */
static int64_t choose_limit_ms(const struct agent *agent)
{
    enum ready_state state = ready_get_state(agent->upgrade->program.ready);
    if (!agent->upgrade->readiness.is_page_due)
        return TRYING_MS;
    if (is_halt_ahead(agent))
        return state == READY_FETCHING ? DOWNLOAD_MIN_MS : TRY_MIN_MS;
    return state == READY_UNTRIED ? TRY_MIN_MS : TRYING_MS;
}

static bool is_within_limit(const struct agent *agent)
{
    int64_t since_ms = agent->upgrade->readiness.trying_since_ms;
    return since_ms == 0 || zclock_mono() - since_ms < choose_limit_ms(agent);
}

/* --- the note --- */

static struct host_note make_note(const struct agent *agent, bool is_trying, bool has_passed)
{
    const struct node_health health = guard_judge_health(agent);
    bool is_down = !health_is_ready(health) && !agent_node_or_chain_is_upgrading(agent);
    unsigned marks = (is_trying && is_within_limit(agent) ? HOST_IS_TRYING : 0U) |
                     (is_down ? HOST_NODE_IS_DOWN : 0U) |
                     (agent->upgrade->readiness.sentries.count > 0 ? HOST_HAS_SENTRIES : 0U) |
                     (has_passed ? 0U : HOST_HAS_NOT_TRIED);
    return (struct host_note){.is_told = true, .marks = (uint8_t)marks};
}

/* In the first attempt only the release is still told, which explains different geneses. */
struct host_note own_note_build_for_halt(const struct agent *agent)
{
    const struct halt *halt = &agent->upgrade->halt;
    struct host_note note = {.is_told = true};
    if (!halt_is_active(halt) || halt->core.memory.attempt > 0)
        return (struct host_note){.is_told = false};
    if (is_halt_ahead(agent))
        note = make_note(agent, is_trying_for_halt(halt),
                         rehearse_get_results(halt).parts[REHEARSAL_NEW_VERSION].state ==
                             REHEARSAL_PASSED);
    if (is_halt_ahead(agent) && loss_awaits_consent(agent))
        note.marks |= HOST_GUARDS_FUNDS;
    const char *release = rehearse_get_release(halt);
    host_note_set_release(&note, release ? release : "");
    return note;
}

struct host_note own_note_build_for_height(const struct agent *agent,
                                           const struct upgrade_report *upgrade)
{
    return make_note(agent, is_trying_for_height(agent, upgrade),
                     !upgrade->has_name_check || upgrade->name_check.state == REHEARSAL_PASSED);
}

bool readiness_is_trying(const struct agent *agent)
{
    return agent->upgrade && (agent->upgrade->readiness.told.marks & HOST_IS_TRYING);
}

void own_note_poll(struct agent *agent, const struct upgrade_report *upgrade)
{
    struct upgrade_readiness *state = &agent->upgrade->readiness;
    struct host_note note = {.is_told = false};
    bool is_trying = false;
    if (is_halt_ahead(agent)) {
        is_trying = is_trying_for_halt(&agent->upgrade->halt);
        note = own_note_build_for_halt(agent);
    } else if (upgrade) {
        is_trying = is_trying_for_height(agent, upgrade);
        note = own_note_build_for_height(agent, upgrade);
    }
    if (!is_trying)
        state->trying_since_ms = 0;
    else if (state->trying_since_ms == 0)
        state->trying_since_ms = zclock_mono();
    if (note.is_told)
        sentries_poll(agent, &state->sentries);
    bool is_news = note.is_told && memcmp(&note, &state->told, sizeof note) != 0;
    state->told = note;
    if (is_news)
        agent->callbacks.announce(agent);
}
