/* Describes an upgrade plan for people: its files, warnings about it, a summary and the votes. */
#include "node/command/plan_view.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "coord/upgrade.h"
#include "node/command/chain.h"
#include "node/command/plan_risks.h"
#include "node/genesis/rollback.h"
#include "node/binary/plan_info.h"
#include "node/binary/resource.h"
#include "proto/base/shown.h"
#include "node/base/disk.h"

#define MS_PER_S 1000
#define VOTE_YES 1
#define LAST_S 253402300799 /* the end of the year 9999 */
#define TEXT_SET(to, from) text_fit(to, sizeof(to), "%s", (from) ? (from) : "")

/* --- the plan's files --- */

/* Appends a file to the plan's resources, unless the list is full. */
static void add_resource(struct query_plan *plan, const char *id, const char *version,
                         const char *checksum, const char *url)
{
    if (plan->resource_count == QUERY_RESOURCES_MAX)
        return;
    struct query_resource *file = &plan->resources[plan->resource_count++];
    TEXT_SET(file->id, id);
    TEXT_SET(file->version, version);
    TEXT_SET(file->checksum, checksum);
    TEXT_SET(file->url, url);
}

/* Appends each platform's binary in the plan's `info` JSON to the plan's resources. */
static void add_binaries_from_info(struct query_plan *plan)
{
    json_t *info = json_loads(plan->info, JSON_REJECT_DUPLICATES, NULL), *address;
    const char *platform;
    json_object_foreach(json_object_get(info, "binaries"), platform, address)
    {
        struct plan_info_source source;
        struct fault fault;
        const char *text = json_string_value(address);
        if (text && plan_info_parse_address(text, &source, &fault))
            add_resource(plan, platform, "", source.list[0] ? source.list : source.checksum,
                         source.url);
        else
            add_resource(plan, platform, "", "", text);
    }
    json_decref(info);
}

struct query_plan plan_view_add_info_binaries(const struct chain_driver *chain,
                                              const struct query_plan *plan)
{
    struct query_plan whole = *plan;
    if (!chain->plans_have_time)
        add_binaries_from_info(&whole);
    return whole;
}

struct query_plan plan_view_from_request(const struct chain_driver *chain,
                                         const struct tx_plan *plan)
{
    struct query_plan same = {.upgrade_time_s = plan->upgrade_time,
                              .max_enrolment_s = plan->max_enrolment_s,
                              .instate = plan->instate,
                              .skip_handler = plan->skip_handler,
                              .height = plan->height};
    TEXT_SET(same.name, plan->name);
    TEXT_SET(same.old_chain_id, plan->old_chain_id);
    TEXT_SET(same.new_chain_id, plan->new_chain_id);
    TEXT_SET(same.rollback_checksum, plan->rollback_checksum);
    TEXT_SET(same.info, plan->info);
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct tx_resource *r = &plan->resources[i];
        add_resource(&same, r->id, r->version, r->checksum, r->url);
    }
    return plan_view_add_info_binaries(chain, &same);
}

json_t *plan_view_list_files(const struct query_plan *plan)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct query_resource *file = &plan->resources[i];
        json_array_append_new(list,
                              json_pack("{s:o, s:o, s:o, s:o}", "id", json_text(file->id),
                                        "version", json_text(file->version), "checksum",
                                        json_text(file->checksum), "url", json_text(file->url)));
    }
    return list;
}

/* --- warnings about a plan --- */

/* Formats a warning, makes it safe to print, and appends it to the JSON array. */
__attribute__((format(printf, 2, 3))) static void add_warning(json_t *warnings, const char *format,
                                                              ...)
{
    char line[PLAN_VIEW_LINE_MAX], shown[PLAN_VIEW_LINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    json_array_append_new(warnings, json_text(text_shown(line, shown, sizeof shown)));
}

/* Returns whether the text is a valid checksum: "ALGORITHM:HEX", or the hex digits of a SHA-256 or
 * SHA-512. */
static bool is_checksum(const char *text)
{
    const char *colon = strchr(text, ':');
    char kind[8] = "";
    if (colon && (size_t)(colon - text) < sizeof kind)
        memcpy(kind, text, (size_t)(colon - text));
    const char *digits = colon ? colon + 1 : text;
    return kind[0] ? plan_info_is_checksum_valid(kind, digits)
                   : plan_info_is_checksum_valid("sha256", digits) ||
                         plan_info_is_checksum_valid("sha512", digits);
}

/* Adds a warning if a file that is built from source has no commit hash as its version or checksum.
 * Only the commit identifies sources. */
static void warn_of_missing_commit(const struct query_resource *file, json_t *warnings)
{
    const char *colon = strchr(file->checksum, ':');
    if (!plan_info_is_checksum_valid("sha1", file->version) &&
        !plan_info_is_checksum_valid("sha1", colon ? colon + 1 : file->checksum))
        add_warning(
            warnings,
            "file %s is built from source, so its checksum has to be the commit: 40 hex digits, as "
            "`git ls-remote` lists them; without it every operator has to choose a commit",
            file->id);
}

/* Adds a warning for each of the plan's files whose checksum is missing or malformed. */
static void warn_of_bad_checksums(const struct query_plan *plan, json_t *warnings)
{
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct query_resource *file = &plan->resources[i];
        bool list = strncmp(file->checksum, "http", 4) == 0;
        if (resource_classify_url(file->url) == RESOURCE_SOURCES)
            warn_of_missing_commit(file, warnings);
        else if (!file->checksum[0])
            add_warning(
                warnings,
                "file %s has no checksum: operators cannot check whether they have the right file",
                file->id);
        else if (!list && !is_checksum(file->checksum))
            add_warning(
                warnings,
                "file %s: \"%s\" is not a checksum; SHA-256 has 64 hex digits, as sha256sum prints "
                "them",
                file->id, file->checksum);
    }
}

/* Adds a warning if the plan's max_enrolment_duration, the time in which the new version must
 * produce blocks, is below the least that agents wait before they roll back. */
static void warn_of_short_enrolment(const struct query_plan *plan, json_t *warnings)
{
    int64_t least_s = LADDER_ENROLMENT_MIN_MS / MS_PER_S;
    if (strcmp(chain_upgrade_kind(plan), "rolling") != 0 && plan->max_enrolment_s > 0 &&
        plan->max_enrolment_s < least_s)
        add_warning(warnings,
                    "max_enrolment_duration is %" PRId64
                    "s, but agents give a new version at least %" PRId64
                    "s to make blocks before they return to the old one",
                    plan->max_enrolment_s, least_s);
}

/* Adds a warning if the proposal would replace a scheduled upgrade: the chain holds one plan at a
 * time. */
static void warn_of_replaced_plan(const struct plan_view_context *context, json_t *warnings)
{
    const struct query_plan *next = context->next;
    char moment[UTC_TEXT_MAX];
    if (!context->scheduled && next && next->present)
        add_warning(warnings, "if accepted, it replaces the upgrade \"%s\", scheduled for %s",
                    next->name, plan_view_format_time(next->upgrade_time_s, moment));
}

/* Adds a warning if the plan's `info` is malformed or lists no binary. */
static void warn_of_bad_info(const struct query_plan *plan, json_t *warnings)
{
    struct plan_info_source source;
    struct fault fault = {""};
    enum plan_info_kind kind =
        plan_info_find_binary(plan->info, plan_info_get_platform(), &source, &fault);
    if (kind == PLAN_INFO_INVALID)
        add_warning(warnings, "info: %s", fault.text);
    else if (kind == PLAN_INFO_NONE)
        add_warning(warnings, "the plan's info has no binary: every operator has to provide it");
}

int64_t plan_view_estimate_enactment_s(struct session *session, int64_t time_s, int64_t height)
{
    int64_t by_height_s = height > 0 ? session_time_s(session, height) : time_s;
    return by_height_s > time_s ? by_height_s : time_s;
}

/* Adds a warning if the upgrade's time is after the year 9999. For a plan that is not scheduled
 * yet, also if it has passed or is too early for the vote to take effect. */
static void warn_of_bad_time(const struct query_plan *plan, const struct plan_view_context *context,
                             json_t *warnings)
{
    char span[SPAN_TEXT_MAX], text[CHAIN_DOUBT_MAX];
    if (plan->upgrade_time_s > LAST_S) {
        add_warning(warnings, "its upgrade time never comes");
    } else if (!context->scheduled && plan->upgrade_time_s <= context->now_s) {
        span_text((plan->upgrade_time_s - context->now_s) * MS_PER_S, span);
        add_warning(warnings, "its upgrade time has passed, %s", span);
    } else if (!context->scheduled &&
               *chain_doubt_time(plan->upgrade_time_s, context->enacted_s, text)) {
        add_warning(warnings, "%s", text);
    }
}

bool plan_view_compute_rollback_checksum(const char *home, int64_t time_s,
                                         char digits[HEX_TEXT(HASH_SIZE)])
{
    const struct genesis_plan_file plan = {.time = (uint64_t)time_s};
    char genesis[PATH_MAX];
    struct fault fault;
    snprintf(genesis, sizeof genesis, "%.4000s/config/genesis.json", home ? home : "");
    return home && time_s > 0 && disk_allows(genesis, R_OK) &&
           rollback_compute_checksum(genesis, &plan, NULL, digits, &fault);
}

/* Adds a warning if the plan's rollback_checksum differs from the one computed from this node's
 * genesis. */
static void warn_of_rollback_mismatch(const struct query_plan *plan,
                                      const struct plan_view_context *context, json_t *warnings)
{
    char ours[HEX_TEXT(HASH_SIZE)];
    if (*plan->rollback_checksum &&
        plan_view_compute_rollback_checksum(context->home, plan->upgrade_time_s, ours) &&
        !rollback_checksums_match(plan->rollback_checksum, ours))
        add_warning(warnings, "rollback_checksum is not that of this node's genesis, which is %s",
                    ours);
}

json_t *plan_view_list_warnings(const struct query_plan *plan,
                                const struct plan_view_context *context)
{
    json_t *warnings = json_array();
    char text[CHAIN_DOUBT_MAX];
    if (context->chain->plans_have_time) {
        warn_of_bad_time(plan, context, warnings);
        if (*chain_doubt_id(plan->old_chain_id, context->chain_id, text))
            add_warning(warnings, "%s", text);
        warn_of_rollback_mismatch(plan, context, warnings);
        warn_of_short_enrolment(plan, warnings);
        warn_of_replaced_plan(context, warnings);
        if (plan_risks_is_switch_back(context->session, context->settings, plan))
            add_warning(warnings,
                        "a switch cannot lead back to %s: the running version usually executes "
                        "such a plan without a halt, and nothing is installed; `stagger tx "
                        "submit-upgrade --back` proposes a fork instead",
                        plan->name);
    } else {
        if (!context->scheduled && context->height > 0 && plan->height <= context->height)
            add_warning(warnings, "its height %" PRId64 " has passed: the chain is at %" PRId64,
                        plan->height, context->height);
        warn_of_bad_info(plan, warnings);
    }
    warn_of_bad_checksums(plan, warnings);
    return warnings;
}

/* --- the proposal's title, description and memo --- */

void plan_view_list_texts(const struct query_plan *plan, plan_view_text_handler *tell, void *owner)
{
    if (*plan->title)
        tell(owner, "title", plan->title);
    if (*plan->description)
        tell(owner, "description", plan->description);
    if (*plan->memo)
        tell(owner, "memo", plan->memo);
}

void plan_view_print_field(void *unused, const char *label, const char *text)
{
    (void)unused;
    if (*text)
        print_line(stdout, "  %-19s %s", label, text);
}

void plan_view_print_files(const struct query_plan *plan, const json_t *warnings)
{
    char name[sizeof plan->resources[0].id + sizeof plan->resources[0].version + 2];
    if (plan->resource_count == 0)
        plan_view_print_field(NULL, "info", plan->info);
    for (uint32_t i = 0; i < plan->resource_count; i++) {
        const struct query_resource *file = &plan->resources[i];
        snprintf(name, sizeof name, "%s%s%s", file->id, file->version[0] ? " " : "", file->version);
        plan_view_print_field(NULL, "file", name);
        plan_view_print_field(NULL, "", file->url);
        plan_view_print_field(NULL, "", file->checksum);
    }
    for (size_t i = 0; i < json_array_size(warnings); i++)
        plan_view_print_field(NULL, "looks wrong", in_list(warnings, i));
}

/* --- the summary in three lines --- */

const char *plan_view_format_time(int64_t time_s, char text[UTC_TEXT_MAX])
{
    if (time_s >= 0 && time_s <= LAST_S)
        return utc_text_whole(time_s * MS_PER_S, text);
    snprintf(text, UTC_TEXT_MAX, "a time that never comes");
    return text;
}

const char *plan_view_describe_effect(const char *kind)
{
    if (strcmp(kind, "fork") == 0)
        return "halts, and starts again from a new genesis with the new version";
    if (strcmp(kind, "rolling") == 0)
        return "does not halt; nodes are upgraded one after another before";
    return "halts until its nodes run the new version";
}

/* Writes the summary's line on when the upgrade is due. `line` has PLAN_VIEW_LINE_MAX bytes. */
static void format_schedule_line(const struct query_plan *plan,
                                 const struct plan_view_context *context, char *line)
{
    char moment[UTC_TEXT_MAX], span[SPAN_TEXT_MAX];
    int64_t left = plan->height - context->height;
    if (!context->chain->plans_have_time) {
        snprintf(line, PLAN_VIEW_LINE_MAX,
                 "the upgrade \"%s\" at height %" PRId64 ", %" PRId64 " blocks %s", plan->name,
                 plan->height, left < 0 ? -left : left, left < 0 ? "ago" : "ahead");
        return;
    }
    span_text((plan->upgrade_time_s > LAST_S ? LAST_S : plan->upgrade_time_s - context->now_s) *
                  MS_PER_S,
              span);
    snprintf(line, PLAN_VIEW_LINE_MAX, "the upgrade \"%s\" at %s, %s; the chain %s", plan->name,
             plan_view_format_time(plan->upgrade_time_s, moment), span,
             plan_view_describe_effect(chain_upgrade_kind(plan)));
}

/* Writes the summary's line with the plan's files, checksums and URLs. `line` has
 * PLAN_VIEW_LINE_MAX bytes. */
static void format_files_line(const struct query_plan *plan, char *line)
{
    size_t used =
        (size_t)snprintf(line, PLAN_VIEW_LINE_MAX, "files: %s", plan->resource_count ? "" : "none");
    for (uint32_t i = 0; i < plan->resource_count && used < PLAN_VIEW_LINE_MAX; i++) {
        const struct query_resource *file = &plan->resources[i];
        used +=
            (size_t)snprintf(line + used, PLAN_VIEW_LINE_MAX - used, "%s%s%s%s, checksum %s, %s",
                             i ? "; " : "", file->id, file->version[0] ? " " : "", file->version,
                             file->checksum[0] ? file->checksum : "none", file->url);
    }
}

void plan_view_format_summary(const struct query_plan *plan,
                              const struct plan_view_context *context,
                              char lines[PLAN_VIEW_LINES][PLAN_VIEW_LINE_MAX])
{
    char plain[PLAN_VIEW_LINES][PLAN_VIEW_LINE_MAX];
    format_schedule_line(plan, context, plain[0]);
    format_files_line(plan, plain[1]);
    if (!context->chain->plans_have_time)
        snprintf(plain[2], PLAN_VIEW_LINE_MAX, "the chain id stays");
    else if (strcmp(plan->old_chain_id, plan->new_chain_id) == 0)
        snprintf(plain[2], PLAN_VIEW_LINE_MAX, "the chain id stays %s", plan->old_chain_id);
    else
        snprintf(plain[2], PLAN_VIEW_LINE_MAX, "the chain id %s becomes %s", plan->old_chain_id,
                 plan->new_chain_id);
    for (uint32_t i = 0; i < PLAN_VIEW_LINES; i++)
        text_shown(plain[i], lines[i], PLAN_VIEW_LINE_MAX);
}

/* --- votes --- */

uint32_t plan_view_count_yes_votes(const struct chain_ballot *ballot)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < ballot->vote_count; i++)
        count += ballot->votes[i].option == VOTE_YES;
    return count;
}

json_t *plan_view_list_missing_votes(const struct chain *chain, const struct chain_ballot *ballot)
{
    const struct chain_facts *facts = chain_facts(chain);
    json_t *missing = json_array();
    char account[BECH32_TEXT_MAX];
    for (uint32_t i = 0; i < facts->record_count; i++) {
        const struct query_record *record = &facts->records[i];
        bool away = plan_view_is_fatal_without_yes(record);
        if (!chain_driver_of(chain)->validators_vote ||
            !chain_vote_missing(ballot, record->account))
            continue;
        account_text(chain, record->account, account);
        (void)json_array_append_new(missing, json_pack("{s:o, s:s, s:s, s:b}", "moniker",
                                                       json_text(record->moniker), "account",
                                                       account, "status",
                                                       status_text(record->status), "fatal", away));
    }
    return missing;
}

void plan_view_warn_of_fatal_votes(const json_t *missing, bool over, FILE *out)
{
    uint32_t fatal = 0;
    for (size_t i = 0; i < json_array_size(missing); i++)
        fatal += in_bool(json_array_get(missing, i), "fatal");
    if (fatal > 0)
        fprintf(out,
                "DANGER: %u of these %s PAUSED or JAILED. Without its YES vote, "
                "each of them stops the chain for good at the upgrade,\n"
                "unless it is back in the set by then.%s\n",
                fatal, fatal == 1 ? "is" : "are",
                over ? " Voting has ended; a new proposal can still cancel the plan." : "");
}
