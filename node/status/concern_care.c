/* Finds the concerns that are no outage: endpoints, records, the web page, notifications, the
 * host, its clock and disks, and funds. */
#include <string.h>
#include <sys/stat.h>

#include "coord/source.h"
#include "node/driver/remedy.h"
#include "node/guard/evidence.h"
#include "node/home/free_space.h"
#include "node/state/damage.h"
#include "node/home/places.h"
#include "node/status/concern.h"
#include "node/status/concern_keep.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/missed_fork.h"
#include "node/web/web.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

/* Adds a warning with this last step, and returns it. */
static struct concern *add_warning(const struct agent *agent, struct problem problem,
                                   struct advice step, struct concerns *all)
{
    problem_advise(&problem, step);
    return concern_add(agent, all, MESSAGE_WARNING, problem);
}

static bool is_endpoint_absent(enum chain_verdict verdict)
{
    return verdict == CHAIN_SILENT || verdict == CHAIN_LAGS;
}

/* Returns whether a provider lags by no more than the nodes behind one address usually differ. */
static bool lags_as_usual(const struct chain_comparison *all, uint32_t endpoint)
{
    const struct chain_witness *one = &all->witnesses[endpoint];
    if (endpoint == 0 || one->verdict != CHAIN_LAGS || all->best == RPC_ANY)
        return false;
    int64_t blocks = all->witnesses[all->best].status.latest_height - one->status.latest_height;
    return blocks > 0 && blocks < SOURCE_BEHIND_BLOCKS;
}

/* A different node can be in a turn of its own. So its absence is a note that no one is sent, until
 * it has lasted longer than a turn is expected to take. */
static void add_absent_source(const struct agent *agent, struct concerns *all,
                              struct problem problem)
{
    int64_t expected_ms = settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    problem_explain(&problem, "for a few minutes, it can be in a turn of its own");
    struct concern *concern = concern_add(agent, all, MESSAGE_INFO, problem);
    concern->settle_ms = PROBLEM_NEVER_SENT;
    concern->sequel = (struct concern_sequel){.risen_level = MESSAGE_WARNING,
                                              .rises_after_ms = expected_ms,
                                              .risen_settle_ms = expected_ms};
}

/* The failure can have the words of that node, which is a stranger's. */
static void explain_silent_source(const struct chain_witness *witness, struct problem *problem)
{
    problem_explain(problem, "%s gives no usable answer", problem->subject);
    problem_quote(problem, QUOTE_SOURCE, witness->failure);
    problem_advise(problem, advice_say("%s", chain_advise_on_silence(witness)));
}

static bool has_problem(const struct concerns *all, enum problem_code code)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].problem.code == code)
            return true;
    return false;
}

/* Returns whether the vitals know better than a comparison of endpoints that the agent's own node
 * is silent or behind, or that is expected. */
static bool is_own_absence_told(const struct agent *agent, const struct concerns *all)
{
    return agent->feed || concern_has_error(all, MESSAGE_NODE) || planned_explains_absence(agent) ||
           vitals_is_starting(&agent->vitals) || agent_is_away(agent) ||
           agent_node_or_chain_is_upgrading(agent);
}

/* Reports the warnings from the periodic comparison of endpoints. */
static void check_endpoints(const struct agent *agent, struct concerns *all)
{
    const char *line;
    const struct vitals_run *run = &agent->vitals.run;
    const bool has_moved = run->silence == VITALS_SILENCE_FOREIGN && concern_has_node_error(all);
    uint32_t endpoint;
    for (uint32_t i = 0; (line = chain_warning(agent->chain, i, &endpoint)); i++) {
        const char *url = rpc_endpoint_url(agent->rpc, endpoint);
        const struct chain_witness *witness = &chain_comparison(agent->chain)->witnesses[endpoint];
        if (witness->verdict == CHAIN_FOREIGN &&
            (agent->follow.halted || halt_begins_chain(agent, witness->status.chain_id)))
            continue; /* it may be of the chain that the upgrade begins */
        if (has_moved && strcmp(witness->status.chain_id, run->foreign_chain) == 0)
            continue; /* the node's concern says what to do, which is not to remove it */
        if (endpoint == 0 && witness->verdict == CHAIN_CONTRADICTED &&
            has_problem(all, PROBLEM_NODE_ON_FORK))
            continue; /* that problem knows which of the two is wrong */
        if ((endpoint == 0 && is_endpoint_absent(witness->verdict) &&
             is_own_absence_told(agent, all)) ||
            lags_as_usual(chain_comparison(agent->chain), endpoint))
            continue;
        if (endpoint > 0 && is_endpoint_absent(witness->verdict) &&
            agent_node_or_chain_is_upgrading(agent)) { /* every node stops for an upgrade */
            concern_keep_open(agent, all, PROBLEM_SOURCE_TROUBLE, url);
            continue;
        }
        struct problem problem = problem_make_about(
            endpoint > 0 ? PROBLEM_SOURCE_TROUBLE : PROBLEM_OWN_SOURCE_TROUBLE, url);
        if (line == witness->text && witness->verdict == CHAIN_SILENT)
            explain_silent_source(witness, &problem);
        else
            problem_explain(&problem, "%s", line);
        if (endpoint > 0 && is_endpoint_absent(witness->verdict))
            add_absent_source(agent, all, problem);
        else
            concern_add(agent, all, MESSAGE_WARNING, problem);
    }
}

/* Warns if this host's clock differs from the chain's. */
static void check_host_clock(const struct agent *agent, struct concerns *all)
{
    int64_t off_ms = agent->follow.clock_off_ms;
    char by[INPUT_DURATION_MAX];
    if (off_ms == 0 && !agent->follow.is_clock_known)
        concern_keep_open(agent, all, PROBLEM_CLOCK_OFF, "");
    if (off_ms == 0)
        return;
    struct problem problem = problem_make(PROBLEM_CLOCK_OFF);
    problem_explain(&problem, "this host's clock is %s %s the chain's",
                    concern_format_duration(off_ms < 0 ? -off_ms : off_ms, by),
                    off_ms < 0 ? "behind" : "ahead of");
    problem_warn(&problem, "until then this node's votes and the agent's timeouts are off");
    add_warning(agent, problem,
                advice_offer(SHELL_LINE("timedatectl", "set-ntp", "true"),
                             "correct it by chrony, or by systemd"),
                all);
}

static void check_damaged_records(const struct agent *agent, struct concerns *all)
{
    struct damaged_record record;
    char path[PATH_MAX];
    for (uint32_t place = 0; damage_find_next(agent, &place, &record);) {
        struct problem problem = problem_make_about(PROBLEM_RECORD_DAMAGED, record.aside);
        text_fit(path, sizeof path, "%s/%s", agent_dir(agent), record.aside);
        problem_explain(&problem, "%s", record.text);
        add_warning(agent, problem,
                    advice_offer(SHELL_LINE("rm", path),
                                 "ask again for what is missing, and remove the damaged file"),
                    all);
    }
}

/* Returns whether a concern already says that this disk is full. */
static bool is_reported_as_full(const struct agent *agent, const struct concerns *all,
                                const struct free_space *space)
{
    struct stat about;
    if (vitals_get_failure_kind(&agent->vitals) == FAILURE_DISK_FULL && concern_has_node_error(all))
        return true;
    if (has_problem(all, PROBLEM_NODE_DISK_FULL))
        return true;
    for (uint32_t i = 0; i < all->count; i++)
        if (problem_is_of_case(all->list[i].case_of, PROBLEM_AGENT_DISK_FULL))
            return stat(agent_dir(agent), &about) == 0 && about.st_dev == space->device;
    return false;
}

/* Warns of a disk that is filling up. One that is full is an error, unless a different concern says
 * so. The warning stays then, since its end would be sent as good news. */
static void check_free_space(const struct agent *agent, struct concerns *all)
{
    struct free_space space;
    char figures[FAULT_MAX];
    bool has_node;
    if (!free_space_find_least(agent->settings, &space, &has_node) ||
        space.limit_percent >= FREE_SPACE_RELIEF_PERCENT)
        return;
    bool is_told = is_reported_as_full(agent, all, &space);
    bool is_full = free_space_is_used_up(&space);
    const struct held_room *held = &agent->node.held_room;
    struct problem problem = problem_make(is_full ? PROBLEM_DISK_FULL : PROBLEM_DISK_FILLING);
    problem_explain(&problem, "%s", free_space_describe(&space, figures));
    problem_advise(&problem, advice_offer(free_space_make_command(&space),
                                          "make room, since a node crashes on a full disk"));
    for (uint32_t i = 0; i < ROOM_HOLDERS && held->disk == space.device; i++)
        problem_advise(&problem, held->advice.steps[i]);
    concern_add(agent, all, is_full && !is_told ? MESSAGE_ERROR : MESSAGE_WARNING, problem)
        ->sequel.needs_predecessor = is_told || space.limit_percent >= 100;
}

/* Reports a node that cannot sign, while the validator's other nodes hide that. */
static void check_signing_errors(const struct agent *agent, struct concerns *all)
{
    const char *error = guard_find_signing_error(agent);
    if (!error || !agent_is_ready(agent) || !view_live(agent_view(agent), agent->core.self)) {
        const struct guard_signing_errors *count = &agent->guard.signing_errors;
        if (settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) &&
            (count->blocks == 0 || count->stretches > 0)) /* no clean stretch was read last */
            concern_keep_open(agent, all, PROBLEM_SIGNING_ERRORS, "");
        return;
    }
    struct problem problem = problem_make(PROBLEM_SIGNING_ERRORS);
    problem_quote(&problem, QUOTE_NODE, error);
    problem_advise(&problem, advice_say("check its signer before you stop one of those"));
    add_warning(agent, problem, remedy_advise_log(agent->settings), all);
}

static void check_held_turn(const struct agent *agent, struct concerns *all)
{
    const struct start_findings *found = &agent->node.findings;
    if (!found->holds_turn)
        return;
    struct problem problem = problem_make(PROBLEM_TURN_HELD);
    if (*found->of_host) {
        problem_explain(&problem, "%s", found->host_cause);
        if (shell_has_command(&found->host_repair))
            problem_advise(&problem, advice_offer(found->host_repair, "let that user open it"));
    } else if (*found->binary_error) {
        problem_explain(&problem, "its binary refuses the settings in %s/config",
                        place_home(agent->settings));
        problem_quote(&problem, QUOTE_NODE, found->binary_error);
    } else {
        problem_explain(&problem, "%s", found->of_binary.text);
    }
    add_warning(agent, problem,
                advice_offer(SHELL_LINE("stagger", "check"), "%s check it again",
                             problem.step_count > 0 ? "then" : "mend that, and"),
                all);
}

static void check_web_page(const struct agent *agent, struct concerns *all)
{
    const char *error = agent->web ? web_get_listen_error(agent->web) : "";
    if (!*error)
        return;
    struct problem problem = problem_make(PROBLEM_WEB_UNSERVED);
    problem_explain(&problem, "web.listen is %.80s: %s; trying again every few seconds",
                    settings_text(agent->settings, SETTING_WEB_LISTEN), error);
    concern_add(agent, all, MESSAGE_WARNING, problem);
}

void concerns_check_care(const struct agent *agent, struct concerns *all)
{
    struct problem funds;
    concern_mark_known(all, MESSAGE_CARE,
                       agent->turn.started && agent->vitals.run.answers &&
                           !agent->instance.suspended);
    if (agent->chain && !agent->instance.suspended) /* it is asked for nothing then */
        check_endpoints(agent, all);
    check_damaged_records(agent, all);
    check_held_turn(agent, all);
    check_free_space(agent, all);
    check_web_page(agent, all);
    if (*agent->log.notify_trouble)
        add_warning(agent, problem_make_because(PROBLEM_RECEIVER_FAILS, agent->log.notify_trouble),
                    advice_offer(SHELL_LINE("stagger", "notify", "--test"), "try it"), all);
    if (*agent->log.host_trouble)
        add_warning(agent,
                    problem_make_because(PROBLEM_HOST_REBOOT_TROUBLE, agent->log.host_trouble),
                    (struct advice){.command = remedy_make_reboot_command(agent->settings)}, all);
    if (!agent->turn.started)
        return;
    check_host_clock(agent, all);
    check_signing_errors(agent, all);
    if (!agent->core.own.known)
        concern_keep_open(agent, all, PROBLEM_FUNDS_LOW, "");
    if (agent->core.own.known && !agent->core.own.funded &&
        !concerns_lack_funds_for_return(agent, &funds) &&
        status_explain_funds_for_turn(agent, &funds))
        concern_add(agent, all, MESSAGE_WARNING, funds);
}
