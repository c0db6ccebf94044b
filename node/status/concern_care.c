/* Finds the concerns that are not urgent: endpoints, records, the web page, notifications, the
 * host, its clock and disks, and funds. */
#include <string.h>
#include <sys/stat.h>

#include "coord/source.h"
#include "node/driver/remedy.h"
#include "node/guard/evidence.h"
#include "node/home/free_space.h"
#include "node/state/damage.h"
#include "node/status/concern.h"
#include "node/status/concern_standing.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/upgrade/missed_fork.h"
#include "node/web/web.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

/* Adds a warning that is not urgent, and returns it. */
static struct concern *add_minor_concern(struct concerns *all, const char *about, const char *text)
{
    return concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, about, 0, "%s", text);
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

/* Reports the warnings from the periodic comparison of endpoints. Whether the own node answers
 * and is in sync is left to the feed, which knows better. A different node can be in a turn of its
 * own, so its absence is notified only after the time that a turn is expected to take. */
static void check_endpoints(const struct agent *agent, struct concerns *all)
{
    const char *line;
    const struct chain_witness *own = &chain_comparison(agent->chain)->witnesses[0];
    enum chain_verdict verdict = own->verdict;
    bool has_moved = verdict == CHAIN_FOREIGN && agent->self.known &&
                     strcmp(own->status.chain_id, agent->self.chain_id) != 0 &&
                     concern_has_node_error(all);
    bool outdated =
        is_endpoint_absent(verdict) &&
        (agent->feed || concern_has_error(all, MESSAGE_NODE) || planned_explains_absence(agent) ||
         status_is_node_starting(agent) || agent_is_away(agent));
    uint32_t endpoint;
    for (uint32_t i = 0; (line = chain_warning(agent->chain, i, &endpoint)); i++) {
        const char *url = rpc_endpoint_url(agent->rpc, endpoint);
        size_t length = strlen(url);
        bool named = strncmp(line, url, length) == 0 && strncmp(line + length, ": ", 2) == 0;
        const struct chain_witness *witness = &chain_comparison(agent->chain)->witnesses[endpoint];
        if (witness->verdict == CHAIN_FOREIGN &&
            (agent->follow.halted || halt_begins_chain(agent, witness->status.chain_id)))
            continue; /* it may be of the chain that the upgrade begins */
        if (has_moved && strcmp(witness->status.chain_id, own->status.chain_id) == 0)
            continue; /* the node's concern says what to do, which is not to remove it */
        if ((endpoint == 0 && outdated) || lags_as_usual(chain_comparison(agent->chain), endpoint))
            continue;
        if (endpoint > 0 && is_endpoint_absent(witness->verdict) &&
            agent_node_or_chain_is_upgrading(agent)) { /* every node stops for an upgrade */
            concern_keep_open(agent, all, MESSAGE_CARE, url);
            continue;
        }
        struct concern *concern =
            concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, url, 0, "%s, %s, has a problem: %s",
                        url, endpoint > 0 ? "a node of chain.others" : "this validator's own node",
                        line + (named ? length + 2 : 0));
        if (concern && endpoint > 0 && is_endpoint_absent(witness->verdict))
            concern->settle_ms = settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    }
}

/* Warns if this host's clock differs from the chain's. */
static void check_host_clock(const struct agent *agent, struct concerns *all)
{
    int64_t off_ms = agent->follow.clock_off_ms;
    char by[INPUT_DURATION_MAX];
    if (off_ms == 0 && !agent->follow.is_clock_known)
        concern_keep_open(agent, all, MESSAGE_CARE, "clock");
    if (off_ms != 0)
        concern_set_remedy(
            agent,
            concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, "clock", 0,
                        "this host's clock is %s %s the chain's: `timedatectl set-ntp "
                        "true` or chrony corrects it; until then this node's votes and the agent's "
                        "timeouts are off",
                        concern_format_duration(off_ms < 0 ? -off_ms : off_ms, by),
                        off_ms < 0 ? "behind" : "ahead of"),
            SHELL_LINE("timedatectl", "set-ntp", "true"));
}

static void check_damaged_records(const struct agent *agent, struct concerns *all)
{
    struct damaged_record record;
    char path[PATH_MAX], line[SHELL_TEXT_MAX];
    for (uint32_t place = 0; damage_find_next(agent, &place, &record);) {
        text_fit(path, sizeof path, "%s/%s", agent_dir(agent), record.aside);
        const struct shell_line remove = SHELL_LINE("rm", path);
        concern_set_remedy(agent,
                           concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, record.aside, 0,
                                       "%s; ask again for what is missing, and run `%s`",
                                       record.text, shell_write_line(&remove, line)),
                           remove);
    }
}

/* Returns whether a concern already says that this disk is full. */
static bool is_reported_as_full(const struct agent *agent, const struct concerns *all,
                                const struct free_space *space)
{
    struct stat about;
    if (agent->guard.cause.line.kind == FAILURE_DISK_FULL && concern_has_node_error(all))
        return true;
    for (uint32_t i = 0; i < all->count; i++)
        if (strcmp(all->list[i].about, "journal") == 0)
            return stat(agent_dir(agent), &about) == 0 && about.st_dev == space->device;
    return false;
}

static bool was_disk_filling(const struct agent *agent)
{
    struct concern earlier = {.kind = MESSAGE_CARE, .about = "disk", .since_ms = INT64_MAX};
    concern_restore_start_time(agent, &earlier);
    return earlier.since_ms != INT64_MAX;
}

/* Warns of a disk that is filling up. The warning stays when the disk becomes full, since its end
 * would be sent as good news. */
static void check_free_space(const struct agent *agent, struct concerns *all)
{
    struct free_space space;
    char figures[FAULT_MAX], line[SHELL_TEXT_MAX];
    bool has_node, was_filling = was_disk_filling(agent);
    if (!free_space_find_least(agent->settings, &space, &has_node) ||
        space.limit_percent >= (was_filling ? FREE_SPACE_RELIEF_PERCENT : 100) ||
        (!was_filling && is_reported_as_full(agent, all, &space)))
        return;
    const struct held_room *held = &agent->node.held_room;
    const struct shell_line show = free_space_make_command(&space);
    concern_set_remedy(agent,
                       concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, "disk", 0,
                                   "a disk is filling up: %s; make room (`%s`), since a node "
                                   "crashes on a full disk%s",
                                   free_space_describe(&space, figures),
                                   shell_write_line(&show, line),
                                   held->disk == space.device ? held->text : ""),
                       show);
}

/* Reports a node that cannot sign, while the validator's other nodes hide that. */
static void check_signing_errors(const struct agent *agent, struct concerns *all)
{
    const char *error = guard_find_signing_error(agent);
    if (!error || !agent_is_ready(agent) || !view_live(agent_view(agent), agent->core.self)) {
        const struct guard_signing_errors *count = &agent->guard.signing_errors;
        if (settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) &&
            (count->blocks == 0 || count->stretches > 0)) /* no clean stretch was read last */
            concern_keep_open(agent, all, MESSAGE_CARE, "signer");
        return;
    }
    const struct advice log = remedy_advise_log(agent->settings);
    concern_set_remedy(
        agent,
        concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, "signer", 0,
                    "this node fails to sign every block, so the validator depends on "
                    "its other nodes: \"%s\"; check its signer before you stop one of "
                    "those; %s",
                    error, log.text),
        log.remedy);
}

static void check_held_turn(const struct agent *agent, struct concerns *all)
{
    const struct start_findings *found = &agent->node.findings;
    if (found->holds_turn)
        concern_set_remedy(
            agent,
            concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, "cannot-start", 0,
                        "its restart waits, since the node could not start again: %s",
                        *found->of_host ? found->of_host : found->of_binary.text),
            SHELL_LINE("stagger", "check"));
}

void concerns_check_care(const struct agent *agent, struct concerns *all)
{
    const char *unseen = agent->web ? web_get_listen_error(agent->web) : "";
    struct advice funds;
    concern_mark_known(all, MESSAGE_CARE,
                       agent->turn.started && status_node_answers(agent) &&
                           !agent->instance.suspended);
    if (agent->chain && !agent->instance.suspended) /* it is asked for nothing then */
        check_endpoints(agent, all);
    check_damaged_records(agent, all);
    check_held_turn(agent, all);
    check_free_space(agent, all);
    if (*unseen)
        concern_add(
            all, MESSAGE_CARE, MESSAGE_WARNING, "web", 0,
            "web.listen: the page cannot be served at %.80s: %s; trying again every few seconds",
            settings_text(agent->settings, SETTING_WEB_LISTEN), unseen);
    if (*agent->log.notify_trouble)
        concern_set_remedy(agent, add_minor_concern(all, "notify", agent->log.notify_trouble),
                           SHELL_LINE("stagger", "notify", "--test"));
    if (*agent->log.host_trouble)
        concern_set_remedy(agent, add_minor_concern(all, "host", agent->log.host_trouble),
                           remedy_make_reboot_command(agent->settings));
    if (!agent->turn.started)
        return;
    check_host_clock(agent, all);
    check_signing_errors(agent, all);
    if (!agent->core.own.known)
        concern_keep_open(agent, all, MESSAGE_CARE, "funds");
    if (agent->core.own.known && !agent->core.own.funded &&
        !concerns_lack_funds_for_return(agent, &funds) && advise_funds_for_turn(agent, &funds))
        concern_set_remedy(agent, add_minor_concern(all, "funds", funds.text), funds.remedy);
}
