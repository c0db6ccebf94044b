/* Builds the checklist's rows about the other validators: whether the network gets through the
 * upgrade, and whether it can return from one that fails (checklist.h). */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/checklist_row.h"

#define NAMED_MAX 40
#define NAMES_BYTES 3000

/* Writes the first validators of a list of `count`, and how many more there are. With a `total`,
 * each has its share of that. Returns `text`. */
static const char *list_names(const json_t *list, int64_t count, int64_t total,
                              char text[NAMES_BYTES])
{
    size_t used = 0, named = 0;
    *text = '\0';
    for (; named < json_array_size(list) && named < NAMED_MAX; named++) {
        const json_t *who = json_array_get(list, named);
        const char *name = in_text(who, *in_text(who, "moniker") ? "moniker" : "address");
        char share[sizeof(struct rollcall_share) + 4] = "";
        if (total > 0)
            snprintf(share, sizeof share, " (%s)",
                     rollcall_format_share(in_number(who, "power"), total).text);
        if (used + strlen(name) + sizeof share + sizeof ",  and 4294967295 more" > NAMES_BYTES)
            break;
        used += (size_t)snprintf(text + used, NAMES_BYTES - used, "%s%s%s", named ? ", " : "", name,
                                 share);
    }
    if (count > (int64_t)named)
        snprintf(text + used, NAMES_BYTES - used, " and %" PRId64 " more", count - (int64_t)named);
    return text;
}

/* Two builds can diverge long after a good start. */
void checklist_add_differing_binaries(const json_t *upgrade, json_t *row)
{
    const json_t *list = json_object_get(upgrade, "programs");
    char names[NAMES_BYTES];
    bool has_own = false;
    if (json_array_size(list) < 2)
        return;
    for (size_t i = 0; i < json_array_size(list); i++)
        has_own |= in_bool(json_array_get(list, i), "ours");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *group = json_array_get(list, i);
        int64_t count = in_number(group, "count");
        if (!in_bool(group, "ours"))
            row_add_detail(row, "%" PRId64 " %s %s, sha256 %s...: %s", count,
                           count == 1 ? "has" : "have", has_own ? "a different binary" : "a binary",
                           in_text(group, "sha256"),
                           list_names(json_object_get(group, "validators"), count, 0, names));
    }
    if (has_own && !in_bool(json_array_get(list, 0), "ours"))
        row_add_detail(row, "most others have a different one: compare yours with the release");
}

/* --- the network --- */

/* Returns whether the version has failed its rehearsal here. The others can have the same binary,
 * and count as ready without having tried it. */
static bool has_version_failed_here(const json_t *upgrade)
{
    const struct rehearsal rehearsal = rehearsal_from_json(json_object_get(upgrade, "rehearsed"));
    const json_t *name_check = json_object_get(upgrade, "name_check");
    return rehearsal_find_blocker(&rehearsal) == REHEARSAL_NEW_VERSION ||
           rehearsal_result_from_json(name_check).state == REHEARSAL_FAILED;
}

/* Adds the answer before a halt, on a chain where the agent gives one. */
static void add_outlook_row(const struct checklist_facts *facts, json_t *rows)
{
    const char *answer = in_text(facts->outlook, "answer"), *reason = facts->network.reason;
    json_t *row;
    if (strcmp(answer, "continues") == 0 && has_version_failed_here(facts->upgrade))
        row = row_add(rows, "network", ROW_OPEN, "doubtful", "%s", reason);
    else if (strcmp(answer, "continues") == 0)
        row = row_add(rows, "network", ROW_OK, "ok", "%s", reason);
    else if (strcmp(answer, "stops") == 0)
        row = row_add(rows, "network", ROW_TASK, "not ready", "%s", reason);
    else
        row = row_add(rows, "network", ROW_OPEN,
                      facts->awaits_rehearsal ? "not known yet" : "not known", "%s", reason);
    row_set_command(row, &facts->network.command);
    for (size_t i = 0; i < json_array_size(facts->causes); i++)
        row_add_detail(row, "%s", in_list(facts->causes, i));
}

/* Adds what the agents report on a chain where most validators have none, and no answer is
 * given. */
static void add_readiness_row(const json_t *sums, json_t *rows)
{
    int64_t total = in_number(sums, "total"), needed = in_number(sums, "needed");
    bool is_ready = in_number(sums, "ready") >= needed;
    const char *state = total - in_number(sums, "not_ready") < needed ? "not ready" : "not known";
    char names[NAMES_BYTES];
    json_t *row = row_add(rows, "network", is_ready ? ROW_OK : ROW_OPEN, is_ready ? "ok" : state,
                          "%s", in_text(sums, "text"));
    if (*list_names(json_object_get(sums, "not_ready_validators"),
                    in_number(sums, "not_ready_count"), total, names))
        row_add_detail(row, "not ready: %s", names);
    if (*list_names(json_object_get(sums, "unknown_validators"), in_number(sums, "unknown_count"),
                    total, names))
        row_add_detail(row, "no report from an agent: %s", names);
}

/* The stage of KIRA's upgrade that the network has to reach next, by this host's state. */
struct stage {
    const char *state, *key, *phrase;
};

/* Once the chain has halted, "ready" also counts hosts that still wait for their confirmation. A
 * host that is stuck where all others have passed would hide that they wait for it. */
static const struct stage *find_next_stage(const struct checklist_facts *facts)
{
    static const struct stage before_halt = {NULL, "ready", "is ready"};
    static const struct stage after_start = {NULL, "enrolled", "sees new blocks"};
    static const struct stage stages[] = {{"AGREEING", "genesis", "has this node's genesis"},
                                          {"BARRED", "launched", "has started its node"},
                                          {"LAUNCHED", "launched", "has started its node"},
                                          {"ENROLLED", "enrolled", "sees new blocks"},
                                          {"FAILED", NULL, NULL},
                                          {"PROVEN", NULL, NULL},
                                          {NULL, "halted", "has begun the upgrade"}};
    const json_t *power = json_object_get(facts->upgrade, "power");
    const struct stage *stage = stages;
    if (facts->phase == CHECKLIST_AHEAD)
        return &before_halt;
    while (stage->state && strcmp(stage->state, in_text(facts->upgrade, "state")) != 0)
        stage++;
    bool is_passed = stage->key && in_number(power, stage->key) >= in_number(power, "needed");
    return facts->is_stuck && is_passed ? &after_start : stage;
}

/* Adds how far the other agents are, once there is no answer any more. */
static void add_stage_row(const struct checklist_facts *facts, json_t *rows)
{
    const json_t *power = json_object_get(facts->upgrade, "power");
    const json_t *missing = json_object_get(facts->upgrade, "missing");
    const struct stage *stage = find_next_stage(facts);
    char names[NAMES_BYTES];
    json_t *row = NULL;
    list_names(missing, (int64_t)json_array_size(missing), 0, names);
    if (stage->key) {
        bool is_enough = in_number(power, stage->key) >= in_number(power, "needed");
        row = row_add(rows, "network", is_enough ? ROW_OK : ROW_OPEN, is_enough ? "ok" : "waits",
                      "%" PRId64 " of %" PRId64 " voting power %s, %" PRId64 " is needed",
                      in_number(power, stage->key), in_number(power, "total"), stage->phrase,
                      in_number(power, "needed"));
    } else if (*names) {
        row = row_add(rows, "network", ROW_OPEN, "waits", "some have not abandoned this attempt");
    }
    if (row && *names)
        row_add_detail(row, "not there yet: %s", names);
}

/* --- the fallback --- */

/* Returns by how much the voting power that can return exceeds what is needed. An agent of an
 * earlier release does not have that sum. */
static int64_t count_spare_power(const json_t *power)
{
    int64_t able = json_object_get(power, "returning")
                       ? in_number(power, "returning")
                       : in_number(power, "agents") - in_number(power, "remote_signers");
    return able - in_number(power, "needed");
}

static json_t *add_missing_fallback(const json_t *power, json_t *rows)
{
    if (in_number(power, "failed_returns") > 0)
        return row_add(rows, "fallback", ROW_OPEN, "none",
                       "the return has failed its rehearsal on hosts with %" PRId64 " voting power",
                       in_number(power, "failed_returns"));
    if (in_number(power, "remote_signers") > 0)
        return row_add(rows, "fallback", ROW_OPEN, "none",
                       "validators with %" PRId64
                       " voting power have a remote signer, and must return by hand",
                       in_number(power, "remote_signers"));
    return row_add(rows, "fallback", ROW_OPEN, "none",
                   "agents with %" PRId64 " more voting power are needed to return to the old "
                   "version",
                   -count_spare_power(power));
}

static json_t *add_possible_fallback(const json_t *upgrade, int64_t spare, json_t *rows)
{
    const json_t *rehearsed = json_object_get(upgrade, "rehearsed");
    const struct rehearsal rehearsal = rehearsal_from_json(rehearsed);
    const struct rehearsal_text untried = rehearsal_qualify_fallback(&rehearsal);
    bool is_qualified = json_is_object(rehearsed) && *untried.text;
    char margin[80] = "only if every agent is running";
    if (spare > 0)
        snprintf(margin, sizeof margin, "even if agents with %" PRId64 " voting power are down",
                 spare);
    return row_add(rows, "fallback", is_qualified ? ROW_OPEN : ROW_OK, "possible", "%s%s%s", margin,
                   is_qualified ? "; " : "", is_qualified ? untried.text : "");
}

/* Adds whether the agents can return from a failed upgrade by themselves. A follower hears no one,
 * so it knows only of its own return. */
static void add_fallback_row(const struct checklist_facts *facts, json_t *rows)
{
    const json_t *upgrade = facts->upgrade, *power = json_object_get(upgrade, "power");
    const json_t *checksums = json_object_get(upgrade, "rollback");
    const struct rehearsal rehearsal = rehearsal_from_json(json_object_get(upgrade, "rehearsed"));
    int64_t spare = count_spare_power(power);
    json_t *row = NULL;
    if (rehearsal_get_fallback(&rehearsal)->state == REHEARSAL_FAILED) {
        row = row_add(rows, "fallback", ROW_TASK, spare < 0 ? "none" : "not here", "%s",
                      rehearsal_qualify_fallback(&rehearsal).text);
        row_add_detail(row, "a fixed build of the running version provides one");
    } else if (in_bool(upgrade, "remote_signer")) {
        row = row_add(rows, "fallback", ROW_OPEN, "by hand",
                      "a remote signer (priv_validator_laddr) knows what this node signed last, so "
                      "it cannot return to the old version by itself");
        row_add_detail(row, "if the chain gets a new id, the signer's settings need it too");
    } else if (!facts->is_follower) {
        row = spare < 0 ? add_missing_fallback(power, rows)
                        : add_possible_fallback(upgrade, spare, rows);
    }
    if (row && *in_text(checksums, "named") && !in_bool(checksums, "agrees"))
        row_add_detail(row, "%s", in_text(checksums, "text"));
}

void checklist_add_network_rows(const struct checklist_facts *facts, json_t *rows)
{
    const json_t *upgrade = facts->upgrade;
    bool has_power = json_is_object(json_object_get(upgrade, "power")) && !facts->is_left_behind;
    if (json_is_object(facts->outlook))
        add_outlook_row(facts, rows);
    else if (json_is_object(json_object_get(upgrade, "readiness")))
        add_readiness_row(json_object_get(upgrade, "readiness"), rows);
    else if (has_power && !facts->is_follower)
        add_stage_row(facts, rows);
    if (has_power && !in_bool(upgrade, "stands"))
        add_fallback_row(facts, rows);
}
