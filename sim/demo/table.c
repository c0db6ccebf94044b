/* What one sees while it runs: a table that is drawn anew in a terminal, otherwise a line for each thing that happens. */
#include <czmq.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "sim/demo/internal.h"
#include "sim/report/words.h"

#define COLUMNS_MAX 200
#define COLUMNS_FALLBACK 80
#define SILENT_MS 5000 /* without a line, after which one says what the demo is waiting for */

const char *demo_describe_phase(const struct demo *demo)
{
    static const char *const words[] = {
        [DEMO_NETWORK] = "the chain process is starting",
        [DEMO_AGENTS] = "the agents are starting their nodes",
        [DEMO_ASKING] = "every agent is asked to install " DEMO_VERSION_NEW,
        [DEMO_TURNS] = "the validators take turns",
        [DEMO_CRASHING] = "all validators are signing",
        [DEMO_CRASHED] = "a host has crashed, and validator 0 is asked to restart",
        [DEMO_RECOVERING] = "the crashed host boots",
        [DEMO_AGREEING] = "all agree on a height for " DEMO_VERSION_NEW ", without a vote",
        [DEMO_CALLING] = "the chain has halted at the agreed height",
        [DEMO_VOTING] = "the council votes on a new version",
        [DEMO_CROSSING] = "the network goes through an upgrade",
        [DEMO_OVER] = "the demo is over",
    };
    return words[demo->phase];
}

const char *demo_write_headline(const struct demo *demo, char text[DEMO_HEADLINE_MAX])
{
    if (demo->phase == DEMO_VOTING || demo->phase == DEMO_CROSSING)
        demo_upgrade_write_headline(demo, text);
    else if (demo->phase == DEMO_CALLING && demo->emergency.resumed_with > 0)
        (void)snprintf(text, DEMO_HEADLINE_MAX, "the chain makes blocks again");
    else
        (void)snprintf(text, DEMO_HEADLINE_MAX, "%s", demo_describe_phase(demo));
    return text;
}

static const char *elapsed_text(const struct demo *demo, char text[WORDS_MAX])
{
    int64_t s = (zclock_mono() - demo->start_ms) / 1000;
    (void)snprintf(text, WORDS_MAX, "%" PRId64 ":%02" PRId64, s / 60, s % 60);
    return text;
}

uint32_t demo_get_floor(const struct demo *demo)
{
    uint32_t floor = demo->judge ? judge_floor(demo->judge) : 0;
    return floor > 0 ? floor : (uint32_t)demo->charter.min_validators;
}

/* --- lines --- */

__attribute__((format(printf, 2, 3))) static void line(struct demo *demo, const char *format, ...)
{
    char elapsed[WORDS_MAX], upgrade[DEMO_DOING_MAX];
    va_list arguments;
    if (demo->terminal)
        return; /* it has the table */
    demo->said_ms = zclock_mono();
    printf("%5s  ", elapsed_text(demo, elapsed));
    if (demo->chain_count > 0) {
        demo_upgrade_head(demo, upgrade);
        printf("%s  ", upgrade);
    } else if (demo->emergency.height > 0) {
        printf("block %-4" PRId64 " ", judge_head(demo->judge));
    } else if (demo->judge && judge_head(demo->judge) > 0) {
        printf("block %-4" PRId64 " live %u/%u floor %u  ", judge_head(demo->judge),
               judge_live(demo->judge), demo->count, demo_get_floor(demo));
    }
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

/* Adds an event to the page's story, and prints its line. Those from the crash to the refusal stand
 * out, and so do those from a version's failure to the return. */
__attribute__((format(printf, 2, 3))) static void tell(struct demo *demo, const char *format, ...)
{
    char elapsed[WORDS_MAX], text[2 * FAULT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    json_array_append_new(demo->page.events,
                          json_pack("{s:s, s:s, s:b}", "time", elapsed_text(demo, elapsed), "text",
                                    text, "is_key",
                                    demo->phase == DEMO_CRASHED || demo_upgrade_is_returning(demo)));
    line(demo, "%s", text);
}

/* Who waits is told once, not at every draw. */
static bool is_news(const char *doing, const char *said)
{
    static const char waits[] = "waiting";
    bool waits_on =
        strncmp(doing, waits, strlen(waits)) == 0 && strncmp(said, waits, strlen(waits)) == 0;
    return strcmp(doing, said) != 0 && !waits_on;
}

/* Returns whether the validator is in the set again, after its turn or its crash. */
static bool has_returned(const struct demo *demo, uint32_t validator)
{
    return judge_turn(demo->judge, validator).entered.n > 0 ||
           (judge_get_recovery(demo->judge).n > 0 && validator == demo_crash_get_victim(demo));
}

/* Prints the news of those validators that have returned, or of all others. */
static void print_turns(struct demo *demo, bool of_returned)
{
    char doing[DEMO_DOING_MAX];
    for (uint32_t i = 0; demo->judge && i < demo->count; i++) {
        struct demo_node *node = &demo->nodes[i];
        demo_doing(demo, i, doing);
        if (has_returned(demo, i) != of_returned || !is_news(doing, node->said))
            continue;
        memcpy(node->said, doing, sizeof node->said);
        if (doing[0])
            tell(demo, "validator %u: %s", i, doing);
    }
}

static void upgrade_put(struct demo *demo)
{
    char news[DEMO_DOING_MAX];
    if (demo->emergency.height > 0)
        demo_emergency_describe(demo, news);
    else
        demo_upgrade_news(demo, news);
    if (news[0] && strcmp(news, demo->said) != 0)
        tell(demo, "%s", news);
    memcpy(demo->said, news, sizeof news);
}

/* Prints what the demo is waiting for. */
static void print_wait(struct demo *demo)
{
    char text[DEMO_DOING_MAX];
    if (demo->chain_count > 0) {
        demo_upgrade_describe_wait(demo, text);
        line(demo, "%s", text);
    } else if (demo->phase == DEMO_TURNS) {
        line(demo, "%u of %u validators have had their turn", judge_back(demo->judge), demo->count);
    } else if (demo->phase == DEMO_AGREEING) {
        line(demo, "%" PRId64 " blocks until the halt",
             demo->emergency.height - judge_head(demo->judge));
    } else {
        line(demo, "still waiting: %s", demo_describe_phase(demo));
    }
}

/* Prints what is new, causes first: a phase brings its events about, and a validator's return makes
 * room for the next one's turn. A vote, the end, and what comes after a crash follow from the
 * events before them. */
static void lines_put(struct demo *demo)
{
    char headline[DEMO_HEADLINE_MAX];
    bool is_new_phase = demo->phase != demo->phase_said;
    bool follows_events = demo->phase == DEMO_VOTING || demo->phase == DEMO_OVER ||
                          demo->phase_said == DEMO_RECOVERING;
    if (is_new_phase && !follows_events)
        tell(demo, "%s", demo_write_headline(demo, headline));
    if (is_new_phase && demo->phase == DEMO_AGENTS)
        line(demo, "live in a browser: http://127.0.0.1:%u/", demo_get_page_port(demo));
    if (demo->chain_count == 0) {
        print_turns(demo, true);
        print_turns(demo, false);
    }
    if (demo->chain_count > 0 || demo->emergency.height > 0)
        upgrade_put(demo);
    if (is_new_phase && follows_events)
        tell(demo, "%s", demo_write_headline(demo, headline));
    if (*demo->crash.refusal && !demo->crash.is_refusal_printed) {
        tell(demo, "its agent says: %s", demo->crash.refusal);
        demo->crash.is_refusal_printed = true;
    }
    if (zclock_mono() - demo->said_ms >= SILENT_MS)
        print_wait(demo);
    demo->phase_said = demo->phase;
    fflush(stdout);
}

/* --- the table --- */

static uint32_t columns(void)
{
    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col < 20)
        return COLUMNS_FALLBACK;
    return size.ws_col < COLUMNS_MAX ? size.ws_col : COLUMNS_MAX;
}

/* A row of the table, cut where the terminal ends: a line that is broken cannot be drawn over. */
__attribute__((format(printf, 2, 3))) static void row(struct demo *demo, const char *format, ...)
{
    char text[COLUMNS_MAX + 1];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    printf("\033[K%.*s\n", (int)columns() - 1, text);
    demo->lines++;
}

static void upgrade_head_put(struct demo *demo)
{
    char elapsed[WORDS_MAX], head[DEMO_DOING_MAX], news[DEMO_DOING_MAX];
    char headline[DEMO_HEADLINE_MAX];
    demo_upgrade_head(demo, head);
    demo_upgrade_news(demo, news);
    if (!news[0] || demo->upgrades[demo->upgrade].stage.halted == 0)
        demo_upgrade_describe_wait(demo, news);
    row(demo, "stagger demo  %s  %s", elapsed_text(demo, elapsed), head);
    row(demo, "%s", demo_write_headline(demo, headline));
    row(demo, "%s", news);
}

static void head_put(struct demo *demo)
{
    char elapsed[WORDS_MAX], bar[DEMO_VALIDATORS_MAX + 1], news[DEMO_DOING_MAX];
    char headline[DEMO_HEADLINE_MAX];
    uint32_t live = demo->judge ? judge_live(demo->judge) : 0;
    uint32_t floor = demo_get_floor(demo);
    for (uint32_t i = 0; i < demo->count; i++)
        bar[i] = i < live ? '#' : i < floor ? '!' : '-';
    bar[demo->count] = '\0';
    row(demo, "stagger demo  %s  %s  block %" PRId64 "  %s", elapsed_text(demo, elapsed),
        demo->charter.chain_id, demo->judge ? judge_head(demo->judge) : 0,
        demo_write_headline(demo, headline));
    if (demo->emergency.height > 0) {
        demo_emergency_describe(demo, news);
        row(demo, "%s", news);
    } else {
        row(demo, "live %u of %u  [%s]  floor %u", live, demo->count, bar, floor);
    }
}

struct demo_row demo_describe_row(const struct demo *demo, uint32_t validator)
{
    const struct demo_node *node = &demo->nodes[validator];
    const char *version = node->version[0] ? node->version : "starts";
    struct demo_row told = {.is_out = demo->chain_count == 0,
                            .version = node->pid == 0 ? "down" : version};
    if (demo->chain_count > 0) {
        (void)snprintf(told.doing, sizeof told.doing, "%s", node->crossing ? node->crossing : "");
    } else if (demo->judge) {
        demo_doing(demo, validator, told.doing);
        told.is_out = judge_turn(demo->judge, validator).out;
    }
    return told;
}

static void validator_put(struct demo *demo, uint32_t validator)
{
    const struct demo_row told = demo_describe_row(demo, validator);
    char height[24] = "-";
    if (demo->nodes[validator].height > 0)
        (void)snprintf(height, sizeof height, "%" PRId64, demo->nodes[validator].height);
    row(demo, "%-9u  %-4s %-8.8s %-7s  %s", validator, told.is_out ? "out" : "in", told.version,
        height, told.doing);
}

static void page_put(struct demo *demo)
{
    if (demo->phase >= DEMO_AGENTS)
        row(demo, "live in a browser: http://127.0.0.1:%u/", demo_get_page_port(demo));
}

/* Prints the agent's refusal below the table, broken between words. */
static void print_refusal_rows(struct demo *demo)
{
    size_t width = columns() - 3;
    row(demo, "%s", "");
    row(demo, "The agent of validator 0, at block %" PRId64 ":", demo->crash.refused_at);
    for (const char *rest = demo->crash.refusal; *rest; rest += strspn(rest, " ")) {
        size_t length = strlen(rest) < width ? strlen(rest) : width;
        while (length > 1 && rest[length] != '\0' && rest[length] != ' ')
            length--;
        row(demo, "  %.*s", (int)length, rest);
        rest += length;
    }
}

void demo_table(struct demo *demo)
{
    lines_put(demo);
    if (!demo->terminal)
        return;
    if (demo->lines > 0)
        printf("\033[%uA", demo->lines);
    demo->lines = 0;
    if (demo->chain_count > 0)
        upgrade_head_put(demo);
    else
        head_put(demo);
    page_put(demo);
    row(demo, "%s", "");
    row(demo, "%-9s  %-4s %-8s %-7s  %s", "validator", "set", "version", "height", "");
    for (uint32_t i = 0; i < demo->count; i++)
        validator_put(demo, i);
    if (*demo->crash.refusal)
        print_refusal_rows(demo);
    printf("\033[J");
    fflush(stdout);
}

void demo_table_clear(struct demo *demo)
{
    if (demo->terminal && demo->lines > 0)
        putchar('\n');
    demo->lines = 0;
    fflush(stdout);
}
