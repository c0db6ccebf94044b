/* Builds the checklist's rows about the other validators: who is ready for the upgrade, and
 * whether the network can return from one that fails (checklist.h). */
#include <inttypes.h>

#include "node/base/json_value.h"
#include "node/upgrade/checklist_row.h"

/* Two builds can diverge long after a good start. */
void checklist_add_differing_binaries(const struct upgrade_report *upgrade, json_t *row)
{
    const json_t *list = upgrade->binaries;
    bool has_own = false;
    const char *release;
    const json_t *hosts;
    json_object_foreach(upgrade->other_releases, release, hosts)
    {
        int64_t count = (int64_t)json_array_size(hosts);
        row_add_detail(row, "%" PRId64 " %s a different release, %s", count,
                       count == 1 ? "has" : "have", release);
    }
    if (json_array_size(list) < 2)
        return;
    for (size_t i = 0; i < json_array_size(list); i++)
        has_own |= in_bool(json_array_get(list, i), "ours");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *group = json_array_get(list, i);
        int64_t count = in_number(group, "count");
        if (!in_bool(group, "ours"))
            row_add_detail(row, "%" PRId64 " %s %s, sha256 %s...", count,
                           count == 1 ? "has" : "have", has_own ? "a different binary" : "a binary",
                           in_text(group, "sha256"));
    }
    if (has_own && !in_bool(json_array_get(list, 0), "ours"))
        row_add_detail(row, "most others have a different one: compare yours with the release");
}

/* --- the network --- */

/* Returns whether the version has failed its rehearsal here. The others can have the same binary,
 * and count as ready without having tried it. */
static bool has_version_failed_here(const struct upgrade_report *upgrade)
{
    return rehearsal_find_blocker(&upgrade->ladder.rehearsal) == REHEARSAL_NEW_VERSION ||
           upgrade->name_check.state == REHEARSAL_FAILED;
}

/* Adds the answer before a halt, on a chain where the agent gives one. */
static void add_outlook_row(const struct checklist_facts *facts, json_t *rows)
{
    const char *reason = facts->network.reason;
    json_t *row;
    if (facts->outlook == OUTLOOK_WILL_CONTINUE && has_version_failed_here(facts->upgrade))
        row = row_add(rows, "network", ROW_OPEN, "doubtful", "%s", reason);
    else if (facts->outlook == OUTLOOK_WILL_CONTINUE)
        row = row_add(rows, "network", ROW_OK, "ok", "%s", reason);
    else if (facts->outlook == OUTLOOK_WILL_NOT)
        row = row_add(rows, "network", ROW_TASK, "not ready", "%s", reason);
    else if (facts->is_below_minimum)
        row = row_add(rows, "network", ROW_OPEN, "too few", "%s", reason);
    else
        row = row_add(rows, "network", ROW_OPEN,
                      facts->awaits_tries ? "not known yet" : "not known", "%s", reason);
    row_set_command(row, &facts->network.command);
    for (size_t i = 0; i < json_array_size(facts->causes); i++)
        row_add_detail(row, "%s", in_list(facts->causes, i));
}

/* Adds what the agents report on a chain where most validators have none, and no answer is
 * given. */
static void add_readiness_row(const struct report_readiness *sums, json_t *rows)
{
    int64_t total = sums->total, needed = sums->needed;
    bool is_ready = sums->ready >= needed;
    const char *state = total - sums->not_ready.power < needed ? "not ready" : "not known";
    row_add(rows, "network", is_ready ? ROW_OK : ROW_OPEN, is_ready ? "ok" : state, "%s",
            sums->text);
}

static void add_sentries_row(const struct checklist_facts *facts, json_t *rows)
{
    json_t *row = row_add(rows, "sentries", ROW_OPEN, "not checked",
                          "this node reaches the others only through %" PRIu32
                          " peer%s, and the agent cannot see what %s prepared",
                          facts->sentries, facts->sentries == 1 ? "" : "s",
                          facts->sentries == 1 ? "that has" : "they have");
    row_add_detail(row, "one sentry must have the new version, or this validator's vote is lost: "
                        "check the upgrade on each");
}

/* The stage of KIRA's upgrade that the network has to reach next, by this host's state. */
struct stage {
    int64_t power;      /* that has reached it */
    const char *phrase; /* NULL: there is no further stage */
    bool is_about_blocks;
};

/* Once the chain has halted, "ready" also counts hosts that still wait for their confirmation. A
 * host that is stuck where all others have passed would hide that they wait for it, and a node that
 * was started can have exited since. */
static struct stage find_next_stage(const struct checklist_facts *facts)
{
    const struct report_power *power = &facts->upgrade->ladder.power;
    const struct stage after_start = {power->enrolled, "have seen a new block", true};
    enum ladder_state state = facts->upgrade->ladder.state;
    struct stage stage = {.power = power->halted, .phrase = "have begun the upgrade"};
    if (facts->phase == CHECKLIST_AHEAD)
        return (struct stage){.power = power->ready, .phrase = "are ready"};
    if (state == LADDER_FAILED || state == LADDER_PROVEN)
        return (struct stage){.phrase = NULL};
    if (state == LADDER_AGREEING)
        stage = (struct stage){.power = power->genesis, .phrase = "have this node's genesis"};
    else if (state == LADDER_BARRED || state == LADDER_LAUNCHED)
        stage = (struct stage){.power = power->launched, .phrase = "have started their node"};
    else if (state == LADDER_ENROLLED)
        stage = after_start;
    const bool awaits_blocks = facts->is_stuck || state == LADDER_LAUNCHED;
    return awaits_blocks && stage.power >= power->needed ? after_start : stage;
}

/* Adds how far the other agents are, once there is no answer any more. */
static void add_stage_row(const struct checklist_facts *facts, json_t *rows)
{
    const struct report_power *power = &facts->upgrade->ladder.power;
    const json_t *missing = facts->upgrade->ladder.missing;
    const struct stage stage = find_next_stage(facts);
    if (facts->upgrade->ladder.makes_blocks && !facts->is_stuck) {
        row_add(rows, "network", ROW_OK, "ok",
                "the chain makes blocks; the agents of %" PRId64 " of %" PRId64
                " validators report that",
                power->enrolled, power->total);
        return;
    }
    if (stage.is_about_blocks && !facts->upgrade->ladder.makes_blocks && stage.power > 0) {
        row_add(rows, "network", ROW_OPEN, "not known",
                "this node gets no new blocks; by their agents' reports, %" PRId64 " of %" PRId64
                " validators have seen one since the halt, which does not show that any come now",
                stage.power, power->total);
    } else if (stage.phrase) {
        bool is_enough = stage.power >= power->needed;
        row_add(rows, "network", is_enough ? ROW_OK : ROW_OPEN, is_enough ? "ok" : "waits",
                "by their agents' reports, %" PRId64 " of %" PRId64 " validators %s, and %" PRId64
                " are needed",
                stage.power, power->total, stage.phrase, power->needed);
    } else if (json_array_size(missing) > 0) {
        row_add(rows, "network", ROW_OPEN, "waits", "some have not abandoned this attempt");
    }
}

/* --- the fallback --- */

#define SEEDS_MIN 2

static json_t *add_missing_fallback(const struct report_power *power, json_t *rows)
{
    if (power->failed_returns > 0)
        return row_add(rows, "fallback", ROW_OPEN, "none",
                       "the return has failed its rehearsal on %" PRId64 " of the hosts",
                       power->failed_returns);
    if (power->unaccepted_losses > 0)
        return row_add(rows, "fallback", ROW_OPEN, "none",
                       "a return can lose funds, which %" PRId64
                       " of the validators have not accepted",
                       power->unaccepted_losses);
    if (power->remote_signers > 0)
        return row_add(rows, "fallback", ROW_OPEN, "none",
                       "a remote signer makes %" PRId64 " of the validators return by hand",
                       power->remote_signers);
    return row_add(rows, "fallback", ROW_OPEN, "none",
                   "a return to the old version needs agents for %" PRId64
                   " more of the validators",
                   power->needed - power->returning);
}

static json_t *add_possible_fallback(const struct upgrade_report *upgrade, int64_t spare,
                                     json_t *rows)
{
    const struct rehearsal_text untried = rehearsal_qualify_fallback(&upgrade->ladder.rehearsal);
    bool is_qualified = upgrade->ladder.has_rehearsal && *untried.text;
    char margin[80] = "only if every agent is running";
    if (spare > 0)
        snprintf(margin, sizeof margin, "even without %" PRId64 " of the agents", spare);
    return row_add(rows, "fallback", is_qualified ? ROW_OPEN : ROW_OK, "possible", "%s%s%s", margin,
                   is_qualified ? "; " : "", is_qualified ? untried.text : "");
}

/* A hidden agent that loses its last seed hears no other, and counts for none. */
static void warn_of_few_seeds(uint32_t seeds, json_t *row)
{
    row_set_level(row, ROW_TASK);
    row_add_detail(row,
                   "with pex = false, this agent gossips only with its seeds, and %s answers: add "
                   "some to gossip.seeds, or set gossip.proxy",
                   seeds == 0 ? "none" : "only one");
}

/* Adds whether the agents can return from a failed upgrade by themselves. A follower hears no one,
 * so it knows only of its own return. */
static void add_fallback_row(const struct checklist_facts *facts, json_t *rows)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    const struct report_power *power = &upgrade->ladder.power;
    const struct rollback_checksums *checksums = &upgrade->ladder.checksums;
    const struct rehearsal rehearsal = upgrade->ladder.rehearsal;
    int64_t spare = power->returning - power->needed;
    json_t *row = NULL;
    if (rehearsal_get_fallback(&rehearsal)->state == REHEARSAL_FAILED) {
        row = row_add(rows, "fallback", ROW_TASK, spare < 0 ? "none" : "not here", "%s",
                      rehearsal_qualify_fallback(&rehearsal).text);
        row_add_detail(row, "a fixed build of the running version provides one");
    } else if (upgrade->ladder.has_remote_signer) {
        row = row_add(rows, "fallback", ROW_OPEN, "by hand",
                      "a remote signer (priv_validator_laddr) knows what this node signed last, so "
                      "it cannot return to the old version by itself");
        row_add_detail(row, "if the chain gets a new id, the signer's settings need it too");
    } else if (!facts->is_follower) {
        row = spare < 0 ? add_missing_fallback(power, rows)
                        : add_possible_fallback(upgrade, spare, rows);
    }
    if (row && upgrade->ladder.awaits_consent)
        row_add_detail(row, "this host does not count until you accept the loss");
    if (row && facts->is_hidden && facts->seeds < SEEDS_MIN)
        warn_of_few_seeds(facts->seeds, row);
    if (row && *checksums->named && !checksums->agrees)
        row_add_detail(row, "%s", checksums->text);
}

void checklist_add_network_rows(const struct checklist_facts *facts, json_t *rows)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    bool has_power = upgrade->subject == REPORT_LADDER && !facts->is_left_behind;
    if (facts->sentries > 0)
        add_sentries_row(facts, rows);
    if (facts->has_outlook)
        add_outlook_row(facts, rows);
    else if (upgrade->readiness.is_known)
        add_readiness_row(&upgrade->readiness, rows);
    else if (has_power && !facts->is_follower)
        add_stage_row(facts, rows);
    if (has_power && !upgrade->has_halted)
        add_fallback_row(facts, rows);
}
