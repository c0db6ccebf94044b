/* The end of a demo: what is true, in a terminal and as a page. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/input.h"
#include "sim/demo/internal.h"
#include "sim/report/words.h"

#define COMMAND_MAX 200
#define CHARTER_MAX 400

/* --- the summary --- */

void demo_finding(const struct demo *demo, bool good, const char *name, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *text = json_vsprintf(format, arguments);
    va_end(arguments);
    printf("  %s  %-12s %s\n", good ? "ok" : "NO", name, text ? json_string_value(text) : "");
    json_array_append_new(demo->page.findings,
                          json_pack("{s:b, s:s, s:o}", "good", good, "name", name, "text", text));
}

static uint32_t violations_of(const struct result *row, const char *invariant)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->violation_count && i < VIOLATIONS_KEPT; i++)
        count += strcmp(row->violations[i].invariant, invariant) == 0;
    return count;
}

static void undone_print(const struct demo *demo)
{
    char doing[DEMO_DOING_MAX], line[DEVNET_LINE_MAX];
    for (uint32_t i = 0; i < demo->count; i++) {
        if (judge_turn(demo->judge, i).back)
            continue;
        demo_doing(demo, i, doing);
        devnet_log_tail(demo->nodes[i].agent.log, line);
        printf("      validator %u: %s; its agent's last message: %s\n", i,
               doing[0] ? doing : "has had no turn", line[0] ? line : "nothing");
    }
}

static void findings_print(const struct demo *demo, const struct result *row, uint32_t upgraded)
{
    char time[WORDS_MAX];
    uint32_t unpermitted = violations_of(row, "pause-by-permit");
    words_duration(time, row->makespan_s < 0 ? -1 : words_ms(row->makespan_s));
    demo_finding(demo, upgraded == demo->count, "upgraded", "%u of %u nodes show %s on their RPC",
                 upgraded, demo->count, DEMO_VERSION_NEW);
    demo_finding(demo, !row->undone, "turns", "%u of %u validators have restarted and returned%s%s",
                 row->done, demo->count, row->undone ? "" : ", in ", row->undone ? "" : time);
    if (row->undone)
        undone_print(demo);
    if (demo->options.given[DEMO_CRASH])
        demo_crash_print_finding(demo);
    demo_finding(demo, row->blocks_below_floor == 0, "floor",
                 "never fewer than %" PRIu64 " live, with a floor of %" PRIu64 "; %" PRIu64
                 " of %" PRIu64 " blocks below it",
                 row->min_live, row->floor, row->blocks_below_floor, row->blocks);
    demo_finding(demo, row->missed_blocks_in_set == 0, "signatures",
                 "%" PRIu64 " blocks missed by validators in the set%s", row->missed_blocks_in_set,
                 demo->options.given[DEMO_CRASH] ? ", apart from the crash" : "");
    demo_finding(demo, unpermitted == 0, "permits",
                 "%" PRIu64 " pauses, %u of them without a permit", row->pauses, unpermitted);
    demo_finding(demo, row->left_paused == 0, "still paused", "%u validators", row->left_paused);
}

static void violations_print(const struct result *row)
{
    for (uint32_t i = 0; i < row->violation_count && i < VIOLATIONS_KEPT; i++) {
        const struct violation *violation = &row->violations[i];
        printf("      %s at block %" PRIu64, violation->invariant, violation->height);
        if (violation->validator != VALIDATOR_NONE)
            printf(", validator %u", violation->validator);
        printf(": %s\n", violation->text);
    }
}

/* --- the page --- */

static uint32_t bars_all(const struct demo *demo, struct report_bar **bars)
{
    uint32_t count = judge_bars(demo->judge, bars);
    struct report_bar *all =
        realloc(*bars, ((size_t)count + demo->count + demo->down_count + 1) * sizeof *all);
    if (!all)
        return count;
    *bars = all;
    for (uint32_t i = 0; i < demo->down_count; i++)
        all[count++] = demo->downs[i];
    for (uint32_t i = 0; i < demo->count; i++)
        if (demo->nodes[i].pid == 0 && demo->nodes[i].down_ms > 0)
            all[count++] = (struct report_bar){i, BAR_DOWN, demo->nodes[i].down_ms, INT64_MAX};
    return count;
}

static struct genesis_record *records_make(const struct demo *demo)
{
    struct genesis_record *records = array_new(demo->count, sizeof *records);
    for (uint32_t i = 0; i < demo->count; i++)
        memcpy(records[i].moniker, demo->net.genesis.validators[i].moniker, GENESIS_MONIKER_MAX);
    return records;
}

static void texts_fill(const struct demo *demo, char command[COMMAND_MAX],
                       char charter[CHARTER_MAX])
{
    char block[INPUT_DURATION_MAX], reboot[INPUT_DURATION_MAX], text[CHARTER_TEXT_MAX];
    input_duration_text((int64_t)demo->options.number[DEMO_BLOCK_TIME], block);
    input_duration_text((int64_t)demo->options.number[DEMO_REBOOT], reboot);
    (void)snprintf(command, COMMAND_MAX,
                   "stagger demo --chain %s --validators %u --block-time %s --reboot %s%s",
                   demo->options.number[DEMO_CHAIN] == CHAIN_DCL ? "dcl" : "kira", demo->count,
                   block, reboot, demo->options.given[DEMO_CRASH] ? " --crash" : "");
    (void)charter_text(&demo->charter, text);
    (void)snprintf(charter, CHARTER_MAX, "%.399s", text);
}

/* Keeps the saved page and its path for the link on the demo's own page. */
static void keep_saved_page(struct demo *demo, const struct report *report)
{
    char *html = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&html, &size);
    if (!out)
        return;
    report_html(out, report);
    char *path = realpath(demo->options.text[DEMO_HTML], NULL);
    if (fclose(out) == 0)
        demo->page.saved = json_pack("{s:s, s:o*}", "html", html, "path", json_string(path));
    free(path);
    free(html);
}

static bool page_write(struct demo *demo, struct report *report, bool good, struct fault *fault)
{
    const char *path = demo->options.text[DEMO_HTML];
    char failure[FAULT_MAX + 40], refusal[2 * FAULT_MAX];
    (void)snprintf(failure, sizeof failure, "The demo has failed: %s.",
                   *demo->fault.text ? demo->fault.text
                                     : "the blocks do not show all that it claims");
    report->failure = good ? NULL : failure;
    report->refusal = demo_crash_tell_refusal(demo, refusal);
    FILE *out = fopen(path, "we");
    int reason = errno;
    if (out) {
        report_html(out, report);
        bool whole = !ferror(out);
        reason = fclose(out) == 0 && whole ? 0 : errno;
    }
    if (out && reason == 0)
        keep_saved_page(demo, report);
    return (out && reason == 0) ||
           fault_set(fault, "%s: the page cannot be written: %s; pass a different file with --html",
                     path, strerror(reason));
}

static bool turns_page(struct demo *demo, const struct result *row, bool good, struct fault *fault)
{
    char command[COMMAND_MAX], charter[CHARTER_MAX];
    struct report_bar *bars;
    struct genesis_record *records = records_make(demo);
    texts_fill(demo, command, charter);
    struct report report = {
        .chain_id = demo->charter.chain_id,
        .source = "a network of real processes on one machine",
        .command = command,
        .charter = charter,
        .records = records,
        .record_count = demo->count,
        .rows = row,
        .row_count = 1,
        .history = {.bar_count = bars_all(demo, &bars)},
        .ran = "stagger demo",
    };
    report.history.bars = bars;
    report.history.points = judge_points(demo->judge, &report.history.point_count);
    bool is_written = page_write(demo, &report, good, fault);
    free(records);
    free(bars);
    return is_written;
}

/* One picture below the other. */
static bool upgrades_page(struct demo *demo, const struct result *rows, bool good,
                          struct fault *fault)
{
    char block[INPUT_DURATION_MAX], command[COMMAND_MAX];
    struct report reports[DEMO_UPGRADES];
    const bool is_timed = demo->options.given[DEMO_BLOCK_TIME]; /* which turns fast motion off */
    input_duration_text((int64_t)demo->options.number[DEMO_BLOCK_TIME], block);
    (void)snprintf(command, sizeof command,
                   "stagger demo --upgrade --validators %u%s%s", demo->count, is_timed ? " --block-time " : "", is_timed ? block : "");
    for (uint32_t i = 0; i < DEMO_UPGRADES; i++)
        reports[i] = (struct report){.chain_id = demo_plans[i].old_id,
                                     .source = demo_plans[i].title,
                                     .command = command,
                                     .rows = &rows[i],
                                     .row_count = 1,
                                     .history = {.stages = demo->upgrades[i].stages,
                                                 .stage_count = demo->upgrades[i].stage_count},
                                     .ran = "stagger demo",
                                     .story = good ? demo_upgrade_success : NULL,
                                     .then = i + 1 < DEMO_UPGRADES ? &reports[i + 1] : NULL};
    return page_write(demo, reports, good, fault);
}

/* --- both --- */

static void write_and_name_page(struct demo *demo, const struct result *rows, bool good)
{
    struct fault fault;
    if (demo->options.given[DEMO_UPGRADE] ? upgrades_page(demo, rows, good, &fault)
                                          : turns_page(demo, rows, good, &fault))
        printf("\nThe page: %s\n", demo->options.text[DEMO_HTML]);
    else
        fprintf(stderr, "stagger demo: %s\n", fault.text);
}

void demo_write_failure_page(struct demo *demo)
{
    struct result rows[DEMO_UPGRADES];
    if (demo->options.given[DEMO_UPGRADE])
        (void)demo_upgrade_judge(demo, rows);
    else
        rows[0] = judge_result(demo->judge);
    write_and_name_page(demo, rows, false);
}

bool demo_end(struct demo *demo)
{
    struct result rows[DEMO_UPGRADES];
    bool upgrade = demo->options.given[DEMO_UPGRADE];
    uint32_t upgraded = upgrade ? 0 : demo_versions_new(demo);
    bool good = false;
    if (upgrade) {
        good = demo_upgrade_judge(demo, rows);
    } else {
        rows[0] = judge_result(demo->judge);
        good = upgraded == demo->count && !rows[0].undone && rows[0].violation_count == 0 &&
               rows[0].left_paused == 0 &&
               (!demo->options.given[DEMO_CRASH] || demo_crash_was_refused(demo));
    }
    printf("\n%s\n", good ? "All of it is true, judged from the chain's own blocks:"
                          : "Not all of it is true, judged from the chain's own blocks:");
    if (upgrade)
        demo_upgrade_findings(demo, rows);
    else
        findings_print(demo, rows, upgraded);
    violations_print(rows);
    write_and_name_page(demo, rows, good);
    if (!demo->remove)
        printf("Everything else: %s\n", demo->dir);
    fflush(stdout);
    return good;
}
