#include "node/upgrade/hindrance.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/node_options.h"
#include "node/guard/guard.h"
#include "node/home/halt_settings.h"
#include "node/home/launch_settings.h"
#include "node/home/places.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/releases.h"

static void append_sentence(char text[REPORT_TEXT_MAX], const char *sentence)
{
    size_t used = strlen(text);
    text_fit(text + used, REPORT_TEXT_MAX - used, "%s%s", used > 0 ? "; " : "", sentence);
}

/* A report that does not tell its needs says in `text` that the binary is missing, and that has to
 * stay in sight. */
static void add_hindrance(struct upgrade_report *upgrade, bool is_proven, const char *sentence)
{
    if (!is_proven) {
        append_sentence(upgrade->warning, sentence);
    } else if (upgrade->tells_needs || !upgrade->lacks_binary) {
        append_sentence(upgrade->needs, sentence);
        upgrade->tells_needs = true;
    }
    append_sentence(upgrade->text, sentence);
}

/* Does that for something that the host lacks, and also lists it if it is proven. */
static void add_host_hindrance(struct upgrade_report *upgrade, bool is_proven, const char *reason,
                               struct advice step)
{
    struct report_hindrance hindrance = {.step = step};
    char sentence[UPGRADE_TEXT_MAX];
    text_fit(hindrance.reason, sizeof hindrance.reason, "%s", reason);
    add_hindrance(upgrade, is_proven, report_describe_hindrance(&hindrance, sentence));
    if (is_proven && upgrade->hindrance_count < REPORT_HINDRANCES_MAX)
        upgrade->hindrances[upgrade->hindrance_count++] = hindrance;
}

/* Returns whether the new version would find the validator's signature in its latest blocks, and
 * exit. A turn waits until they are past, and a fork begins without blocks. */
static bool would_exit_for_own_signature(const struct agent *agent, bool has_height)
{
    const struct query_plan *halt = plan_find_scheduled(agent, METHOD_HALT);
    const char *home = place_home(agent->settings);
    bool keeps_blocks = halt ? strcmp(chain_upgrade_kind(halt), "switch") == 0 : has_height;
    return keeps_blocks && home && !agent_is_follower(agent) &&
           node_options_read_double_sign_check(home) > 0;
}

/* Returns the scheduled plan with a halt if the node has a setting that the agent cannot adapt to a
 * genesis, with the remedy in `why`; otherwise NULL. A switch needs a genesis only for a return. */
static const struct query_plan *find_plan_against_settings(const struct agent *agent,
                                                           struct fault *why)
{
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_HALT);
    const char *home = place_home(agent->settings);
    if (!plan || !home)
        return NULL;
    bool has_new_id = plan_get_halt_kind(agent, plan) == LADDER_FORK_ID;
    return launch_settings_check(home, has_new_id ? plan->new_chain_id : agent->self.chain_id, why)
               ? NULL
               : plan;
}

/* Returns whether the node's own halt-height or halt-time would keep it from passing an upgrade,
 * and writes which. The upgrade is at `height`, or else comes in `left_ms`. Its version has to
 * execute the block after that height too. The halt-height of an agreed upgrade is the agent's. */
static bool would_settings_halt_node(const struct agent *agent, uint64_t height, int64_t left_ms,
                                     struct fault *why)
{
    const uint64_t head = vitals_find_head(&agent->vitals);
    const struct agreed_record *agreed = agreed_summarize(agent).record;
    if (height == 0)
        height = head + (uint64_t)(left_ms > 0 ? left_ms / agent_pace_ms(agent) : 0);
    else
        left_ms = height > head ? (int64_t)(height - head) * agent_pace_ms(agent) : 0;
    const uint64_t halt_height = halt_settings_read_height(agent->settings);
    const uint64_t halt_s = halt_settings_read_time(agent->settings);
    bool is_agreed = halt_height == agreed->written || halt_height == agent->node.agreed.height;
    bool is_by_height = halt_height > 0 && halt_height <= height + 1 && !is_agreed;
    bool is_by_time = halt_s > 0 && (int64_t)halt_s <= (agent_now().ms + left_ms) / 1000 + 1;
    (void)fault_set(why, "%s %" PRIu64 " would stop the new version too",
                    is_by_height ? "halt-height" : "halt-time",
                    is_by_height ? halt_height : halt_s);
    return is_by_height || is_by_time;
}

static void add_replaced_binary(const struct agent *agent, struct upgrade_report *upgrade)
{
    enum fetch_change change = ready_get_change(agent->upgrade->program.ready);
    char sentence[UPGRADE_TEXT_MAX], name[SHELL_TEXT_MAX];
    if (change == FETCH_AS_PREPARED)
        return;
    text_fit(sentence, sizeof sentence,
             "its binary was replaced after it had been prepared: bring the right one with "
             "`stagger upgrade prepare --name %s --file FILE`",
             shell_quote_word(upgrade->name, name));
    add_hindrance(upgrade, change == FETCH_REPLACED_DESPITE_CHECKSUM, sentence);
    if (change == FETCH_REPLACED_DESPITE_CHECKSUM)
        upgrade->lacks_binary = true;
}

static void add_outvoted_release(const struct agent *agent, struct upgrade_report *upgrade)
{
    char why[FAULT_MAX], sentence[UPGRADE_TEXT_MAX], line[SHELL_TEXT_MAX];
    if (!releases_explain_own(agent, why))
        return;
    const struct shell_line bring = versions_advise(agent, upgrade->name);
    text_fit(sentence, sizeof sentence, "%s; bring that: `%s`", why,
             shell_write_line(&bring, line));
    add_hindrance(upgrade, true, sentence);
    upgrade->lacks_binary = true;
}

static bool is_still_to_come(const struct agent *agent, const struct upgrade_report *upgrade)
{
    bool has_date = upgrade->height > 0 || upgrade->has_countdown;
    bool is_dropped = upgrade->announced.is_shown && agent->node.agreed.height == 0;
    return has_date && !is_dropped && !upgrade->has_halted &&
           !agent_node_or_chain_is_upgrading(agent) && upgrade->ladder.first == 0;
}

bool hindrance_applies_to_halt(const struct agent *agent)
{
    struct fault why;
    const struct query_plan *hindered = find_plan_against_settings(agent, &why);
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_HALT);
    if (plan &&
        would_settings_halt_node(agent, 0, plan->upgrade_time_s * 1000 - agent_now().ms, &why))
        return true;
    return upgrade_is_host_unfit(&agent->node.findings) || (hindered && !hindered->instate) ||
           would_exit_for_own_signature(agent, false) || guard_judge_health(agent).is_alone ||
           ready_get_change(agent->upgrade->program.ready) == FETCH_REPLACED_DESPITE_CHECKSUM;
}

void hindrance_add_to_report(const struct agent *agent, struct upgrade_report *upgrade)
{
    const struct start_findings *findings = &agent->node.findings;
    if (!is_still_to_come(agent, upgrade))
        return;
    if (*findings->of_host)
        add_host_hindrance(upgrade, !findings->can_be_repaired, findings->host_cause,
                           shell_has_command(&findings->host_repair)
                               ? advice_offer(findings->host_repair, "let that user open it")
                               : ADVICE_NONE);
    if (would_exit_for_own_signature(agent, upgrade->height > 0))
        add_host_hindrance(upgrade, true, HINDRANCE_OWN_SIGNATURE, ADVICE_NONE);
    struct fault why;
    const struct query_plan *hindered = find_plan_against_settings(agent, &why);
    if (hindered)
        add_host_hindrance(upgrade, !hindered->instate, why.text, ADVICE_NONE);
    bool halts = upgrade->subject == REPORT_LADDER || report_is_at_height(upgrade);
    if (halts && !upgrade->announced.is_shown &&
        would_settings_halt_node(agent, upgrade->height, upgrade->left_ms, &why))
        add_host_hindrance(upgrade, true, why.text,
                           advice_mention(SHELL_LINE("stagger", "reboot"),
                                          "set it to 0 in the node's app.toml or arguments, and "
                                          "then restart the node"));
    if (halts && guard_judge_health(agent).is_alone)
        add_host_hindrance(upgrade, true,
                           "its node has had no peers for over a minute, so it would not reach the "
                           "halt: check its sentries, persistent_peers and the firewall",
                           ADVICE_NONE);
    add_replaced_binary(agent, upgrade);
    add_outvoted_release(agent, upgrade);
}
