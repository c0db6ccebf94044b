/* Writes rollback genesis files, and computes and compares a plan's rollback_checksum. */
#include "node/genesis/rollback.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/base/json_value.h"
#include "node/genesis/edit.h"
#include "node/genesis/output.h"
#include "node/genesis/text.h"
#include "node/genesis/update.h"
#include "proto/base/compare.h"

/* Every sekaid since testnet-9 exports this, whatever its own version is. */
#define EXPORTED_VERSION "\"v0.1.22.11\""
#define NEWEST_VERSION "v0.4.13"
#define SMALL ((size_t)1 << 20)
#define TIMES_MAX 1000

/* Returns the JSON text of a part, or "" if `part` is NULL. The caller frees it. Returns NULL with
 * a fault. */
static char *read_optional_part(struct state *state, const struct state_part *part,
                                struct fault *fault)
{
    size_t size;
    return part ? state_text(state, part, SMALL, &size, fault) : strdup("");
}

/* Returns the state's rollback_times with `time` added, as a sorted JSON array without duplicates.
 * The caller frees it. Returns NULL on failure. */
static char *format_rollback_times(struct state *state, uint64_t time, struct fault *fault)
{
    uint64_t times[TIMES_MAX + 1];
    size_t count = 0;
    struct text out = {0};
    char *old = read_optional_part(state, state_find(state_root(state), "rollback_times"), fault);
    if (!old)
        return NULL;
    for (const char *at = old; *at && count < TIMES_MAX; at++) {
        if (*at < '0' || *at > '9')
            continue;
        char *end;
        times[count++] = strtoull(at, &end, 10);
        at = end - 1;
    }
    times[count++] = time;
    qsort(times, count, sizeof *times, compare_uint64);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || times[i] != times[i - 1])
            text_append_format(&out, "%s%" PRIu64, i ? "," : "[", times[i]);
    text_append_format(&out, "]");
    free(old);
    return out.bytes;
}

/* Ends the output with a newline if `ok` is true. Returns whether everything was written. */
static bool write_newline_if(const struct state_sink *sink, bool ok)
{
    return ok && sink->write(sink->owner, "\n", 1);
}

bool rollback_write_checksum_input(struct state *genesis, const struct genesis_plan_file *plan,
                                   const struct state_sink *sink, struct fault *fault)
{
    if (plan->time == 0)
        return fault_set(
            fault, "the plan has no time, so it is not one of KIRA's and has no rollback_checksum");
    char *times = format_rollback_times(genesis, plan->time, fault);
    const struct edit edit = {"rollback_times", times};
    bool ok = write_newline_if(sink, times && edit_write_state(genesis, &edit, 1, sink, fault));
    free(times);
    return ok;
}

bool rollback_compute_checksum(const char *genesis, const struct genesis_plan_file *plan,
                               const char *out, char digits[HEX_TEXT(HASH_SIZE)],
                               struct fault *fault)
{
    uint8_t hash[HASH_SIZE];
    struct state *state = state_open(genesis, fault);
    struct output *output = state ? output_begin(out, fault) : NULL;
    const struct state_sink sink = output_get_sink(output);
    bool ok = output && rollback_write_checksum_input(state, plan, &sink, fault);
    ok = output_end(&output, ok, hash, NULL, fault);
    state_close(&state);
    if (ok)
        hex_encode(hash, HASH_SIZE, digits);
    return ok;
}

bool rollback_checksums_match(const char *named, const char *ours)
{
    named += strspn(named, " ");
    if (strncasecmp(named, "sha256:", 7) == 0)
        named += 7;
    else if (strncasecmp(named, "0x", 2) == 0)
        named += 2;
    return strncasecmp(named, ours, strlen(ours)) == 0 &&
           named[strlen(ours) + strspn(named + strlen(ours), " ")] == '\0';
}

struct rollback_checksums rollback_compare_checksums(const char *named, const char *ours)
{
    char text[FAULT_MAX + 80];
    bool known = strlen(ours) == 2 * HASH_SIZE && strspn(ours, "0123456789abcdef") == strlen(ours);
    bool agrees = known && rollback_checksums_match(named, ours);
    if (!*named)
        snprintf(text, sizeof text, "the plan has no rollback_checksum");
    else if (!*ours)
        snprintf(text, sizeof text, "the plan's rollback_checksum is being compared");
    else if (!known)
        snprintf(text, sizeof text, "the plan's rollback_checksum cannot be compared: %s", ours);
    else
        snprintf(text, sizeof text, "the plan's rollback_checksum is %s",
                 agrees ? "that of this node's genesis" : "not that of this node's genesis");
    struct rollback_checksums checksums = {.agrees = agrees};
    snprintf(checksums.named, sizeof checksums.named, "%s", named);
    snprintf(checksums.ours, sizeof checksums.ours, "%s", known ? ours : "");
    memcpy(checksums.text, text, sizeof text);
    return checksums;
}

/* Sets r->height from the upgrade attempt, unless it is already given. Fails if that attempt has no
 * genesis. */
static bool choose_initial_height(struct rollback *r, const struct update_chain *chain,
                                  struct fault *fault)
{
    const struct genesis_plan_file *plan = r->plan;
    if (r->height)
        return true;
    uint32_t attempt = r->attempt;
    if (attempt == 0)
        attempt = plan->same_chain ? 2 : 1;
    r->height =
        genesis_plan_compute_initial_height(plan, chain->old_id, chain->old_height, attempt);
    return r->height ||
           fault_set(
               fault,
               "attempt 1 of this plan continues with the previous data and the old version, and "
               "has no genesis; attempt 2 has one");
}

/* Sets *current to whether the export's current_plan has the name of the abandoned `plan`; only
 * then does the caller remove it. Returns false if the export cannot be read. */
static bool compare_current_plan(struct state *export, const struct genesis_plan_file *plan,
                                 bool *current, struct fault *fault)
{
    const struct state_part *upgrade =
        state_find(state_find(state_root(export), "app_state"), "upgrade");
    struct genesis_plan_file own;
    char *text = read_optional_part(export, state_find(upgrade, "current_plan"), fault);
    if (text)
        genesis_plan_parse(text, &own);
    *current = text && own.known && strcmp(own.name, plan->name) == 0;
    free(text);
    return text != NULL;
}

/* Returns the whole number in a JSON value, which can have quotation marks. */
static uint64_t parse_whole_number(const char *value)
{
    return strtoull(value + (*value == '"'), NULL, 10);
}

/* Sets `kept` to the proposal_durations without those below minimum_proposal_end_time, which have
 * no effect. sekaid imports them in a random order, and stops at the first such one. `kept` stays
 * empty if the order does not matter, as all or none are below. The caller frees its bytes. */
static bool drop_short_durations(struct state *export, struct text *kept, struct fault *fault)
{
    const struct state_part *gov =
        state_find(state_find(state_root(export), "app_state"), "customgov");
    char *all = read_optional_part(export, state_find(gov, "proposal_durations"), fault);
    char *properties =
        all ? read_optional_part(export, state_find(gov, "network_properties"), fault) : NULL;
    struct text_member minimum, one;
    bool has_short = false, is_read = properties != NULL;
    bool has_minimum = is_read && *properties == '{' &&
                       text_find_member(properties, "minimum_proposal_end_time", &minimum);
    for (const char *at = all;
         has_minimum && (*at == '{' || *at == ',') && text_next_member(&at, &one);) {
        if (parse_whole_number(one.value) < parse_whole_number(minimum.value))
            has_short = true;
        else
            text_append_format(kept, "%s\"%.*s\":%.*s", kept->size > 0 ? "," : "{",
                               (int)one.name_size, one.name, (int)one.size, one.value);
    }
    if (has_short && kept->size > 0)
        text_append_bytes(kept, "}", 1);
    else
        kept->size = 0;
    free(all);
    free(properties);
    return is_read && (!kept->failed || fault_set(fault, "out of memory"));
}

bool rollback_write_genesis(struct state *export, struct rollback *r, const struct state_sink *sink,
                            struct fault *fault)
{
    const struct update_options options = {.chain_id = "-"};
    const struct state_part *modules = state_find(state_root(export), "app_state");
    const struct state_part *upgrade = state_find(modules, "upgrade"),
                            *distributor = state_find(modules, "distributor");
    struct update_chain chain;
    char height[32], version[96], proposer[128 + 2] = "\"";
    bool current;
    size_t count = 0;
    struct edit edits[7];
    struct text durations = {0};
    if (!update_choose_chain(export, &options, &chain, fault) ||
        !update_check_plan_chain(export, r->plan, chain.old_id, fault) ||
        !choose_initial_height(r, &chain, fault) ||
        !compare_current_plan(export, r->plan, &current, fault))
        return false;
    snprintf(height, sizeof height, "\"%" PRIu64 "\"", r->height);
    edits[count++] = (struct edit){"initial_height", height};
    char *times = r->plan->time ? format_rollback_times(export, r->plan->time, fault) : NULL;
    if (r->plan->time && !times)
        return false;
    if (times)
        edits[count++] = (struct edit){"rollback_times", times};
    if (state_find(upgrade, "next_plan"))
        edits[count++] = (struct edit){"app_state.upgrade.next_plan", "null"};
    if (current)
        edits[count++] = (struct edit){"app_state.upgrade.current_plan", "null"};
    char *old = read_optional_part(export, state_find(upgrade, "version"), fault);
    snprintf(version, sizeof version, "\"%.90s\"", r->version ? r->version : NEWEST_VERSION);
    if (old && *old && (r->version || strcmp(old, EXPORTED_VERSION) == 0))
        edits[count++] = (struct edit){"app_state.upgrade.version", version};
    free(old);
    old = read_optional_part(export, state_find(distributor, "previous_proposer"), fault);
    bool ok =
        old && (strcmp(old, "\"\"") != 0 || update_choose_proposer(export, proposer + 1, fault));
    if (ok && strcmp(old, "\"\"") == 0) {
        size_t length = strlen(proposer);
        snprintf(proposer + length, sizeof proposer - length, "\"");
        edits[count++] = (struct edit){"app_state.distributor.previous_proposer", proposer};
    }
    free(old);
    ok = ok && drop_short_durations(export, &durations, fault);
    if (durations.size > 0)
        edits[count++] = (struct edit){"app_state.customgov.proposal_durations", durations.bytes};
    ok = write_newline_if(sink, ok && edit_write_state(export, edits, count, sink, fault));
    free(durations.bytes);
    free(times);
    return ok;
}
