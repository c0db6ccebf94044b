/* `stagger watch`: serves the status page for a network from a node's blocks alone, without an
 * agent; or one page for several agents. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/agent/page.h"
#include "node/base/json_value.h"
#include "node/base/signals.h"
#include "node/chain/session.h"
#include "node/command/commands.h"
#include "node/command/chain.h"
#include "node/command/status_check.h"
#include "node/command/status_page.h"
#include "node/command/watch_agents.h"
#include "node/command/watch_list.h"
#include "node/command/watch_print.h"
#include "node/feed/observer.h"
#include "node/feed/turns.h"
#include "node/notify/message.h"
#include "node/rollcall/rollcall.h"
#include "node/web/page.h"
#include "proto/base/shown.h"

#define COMMAND "watch"
#define USUAL_LISTEN "127.0.0.1:26680"
#define SPARE_PORT 26690 /* the first one that is tried if an agent has the page's address */
#define SPARE_PORTS 10
#define REFRESH_MS 1000
#define PRINT_MS 50          /* between two checks whether all agents have been polled */
#define QUERY_EVERY_TICKS 15 /* timer ticks between queries for names, votes and the chain id */
#define RETRY_MS 3000
#define LATE_MS 2000 /* after so long without a block, the roll call asks the nodes */

struct watch {
    struct settings *settings;
    bool is_address_named;       /* of the page, by an option or a variable */
    struct watch_agents *agents; /* NULL: a network is watched */
    bool has_list;               /* some of them are from a file */
    struct watch_notes notes;    /* about those files */
    bool text, json;             /* `json` implies `text`: there is no page */
    int status;                  /* of --text */
    char *shown;                 /* the text that is on the terminal */
    zloop_t *loop;
    /* timer for reconnecting, which closes the chain outside of its callbacks */
    struct wake *reconnect_timer;
    struct web *web;
    struct page *page;
    struct day_chart day;
    struct rollcall *rollcall;
    /* These belong to one chain; an upgrade can start a new one. */
    struct rpc *rpc;
    struct chain *chain;
    struct feed *feed;
    char chain_id[CHAIN_ID_MAX];
    uint64_t ticket;
    uint32_t ticks;
    int64_t block_ms; /* zclock_mono() of the latest block */
    json_t *network;
    struct query_plan plan; /* the scheduled one; it is kept during its halt */
    char trouble[FAULT_MAX];
};

/* --- several agents --- */

/* Sends the watched agents' state to the web page. */
static void publish_agents(struct watch *watch)
{
    json_t *rows = watch_agents_list_rows(watch->agents, true);
    watch_print_add_words(rows);
    page_publish_state(watch->page, json_pack("{s:o}", "agents", rows), page_build_initial_json());
}

static bool is_on_screen(const struct watch *watch)
{
    return watch->text && !watch->json && isatty(STDOUT_FILENO);
}

/* Prints the notes about the lists into at most `rows` rows, or only where to find them if they
 * need more. Clearing the screen has wiped out those on standard error. */
static void print_list_notes(FILE *out, const struct watch_notes *notes, int columns, int rows)
{
    char *text = NULL;
    size_t size;
    FILE *draft = open_memstream(&text, &size);
    bool fits = draft && status_page_fit_terminal(draft, notes->text, columns, rows);
    if (draft && fclose(draft) == 0 && fits)
        (void)fputs(text, out);
    else
        (void)status_page_fit_terminal(
            out, "note: the list has doubtful lines; `>/dev/null` names them", columns, rows);
    free(text);
}

static uint32_t count_lines(const char *text)
{
    uint32_t count = 0;
    for (; *text; text++)
        count += *text == '\n';
    return count;
}

/* Draws the watched agents on the terminal, if that changes what it shows. */
static void draw_agents(struct watch *watch)
{
    const struct winsize window = status_page_measure_terminal();
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        return;
    json_t *rows = watch_agents_list_rows(watch->agents, false);
    print_list_notes(out, &watch->notes, window.ws_col - 1, window.ws_row / 3);
    uint32_t taken = fflush(out) == 0 ? count_lines(text) : 0;
    watch_print_screen(rows, window.ws_col - 1U, window.ws_row - 1U - taken, out);
    watch->status =
        watch_agents_are_all_polled(watch->agents) ? watch_print_get_status(rows) : CHECK_UNKNOWN;
    json_decref(rows);
    fclose(out);
    if (!watch->shown || strcmp(text, watch->shown) != 0)
        printf("\033[H\033[2J%s", text);
    (void)fflush(stdout);
    free(watch->shown);
    watch->shown = text;
}

/* Prints the watched agents once all have been polled, and then ends the loop. */
static int on_print_timer(zloop_t *loop, int timer, void *owner)
{
    struct watch *watch = owner;
    (void)loop, (void)timer;
    if (!watch_agents_are_all_polled(watch->agents))
        return 0;
    json_t *rows = watch_agents_list_rows(watch->agents, false);
    watch->status = watch_print_get_status(rows);
    if (watch->json)
        json_print(json_pack("{s:O}", "agents", rows));
    else
        watch_print_lines(rows, stdout);
    json_decref(rows);
    return -1;
}

/* Starts polling the agents, with --timeout as the patience if that is given. */
static bool start_polling_agents(struct watch *watch, struct fault *fault)
{
    const struct settings *settings = watch->settings;
    bool is_given = settings_source(settings, SETTING_CHAIN_TIMEOUT) >= SETTING_FROM_ENVIRONMENT;
    bool is_once = watch->text && !is_on_screen(watch);
    int64_t usual_ms = watch->has_list ? WATCH_PATIENCE_MS : WATCH_LATE_MS;
    watch->status = CHECK_UNKNOWN;
    const struct watch_polling polling = {
        .ca_file = settings_text(settings, SETTING_CHAIN_CA_FILE),
        .patience_ms = is_given ? settings_ms(settings, SETTING_CHAIN_TIMEOUT) : usual_ms,
        .repeats = !is_once};
    if (is_once)
        zloop_timer(watch->loop, PRINT_MS, 0, on_print_timer, watch);
    return watch_agents_start_polling(watch->agents, watch->loop, polling, fault);
}

/* --- the page --- */

/* Returns whether the roll call is that of the scheduled plan's halt. */
static bool has_halted_for_plan(const struct watch *watch)
{
    const struct query_plan *plan = &watch->plan;
    const json_t *report = rollcall_get(watch->rollcall);
    if (!report || !plan->present)
        return false;
    if (plan->height > 0)
        return plan->height == in_number(report, "last_block");
    return !(plan->instate && plan->skip_handler) &&
           in_number(json_object_get(watch->network, "head"), "time") >=
               chain_upgrade_time(plan).ms;
}

/* Returns whether no block can be read. The chain can still be making them. */
static bool is_without_source(const struct watch *watch, bool is_stalled)
{
    if (!watch->feed || *watch->trouble)
        return *watch->trouble != '\0';
    return *feed_own(watch->feed)->why && (is_stalled || !watch->network);
}

/* Writes how many validators are live in the latest block. Returns whether they are enough. */
static bool describe_live(const json_t *head, char text[MESSAGE_TEXT_MAX])
{
    int64_t live = in_number(head, "live"), members = in_number(head, "members");
    bool is_enough = live >= in_number(head, "floor");
    const char *end = is_enough ? "" : ", which is below the floor";
    if (in_bool(head, "power"))
        text_fit(text, MESSAGE_TEXT_MAX, "%s of the voting power is live%s",
                 rollcall_format_share(live, members).text, end);
    else
        text_fit(text, MESSAGE_TEXT_MAX, "%" PRId64 " of %" PRId64 " validators are live%s", live,
                 members, end);
    return is_enough;
}

/* Returns a verdict like an agent's. Only the roll call can tell that the chain has halted, since
 * one node that shows no block can be cut off. */
static json_t *make_verdict_json(const struct watch *watch, bool is_stalled)
{
    const json_t *report = rollcall_get(watch->rollcall);
    const json_t *head = json_object_get(watch->network, "head");
    const struct feed_own *own = watch->feed ? feed_own(watch->feed) : NULL;
    const char *word = "WARNING";
    char text[MESSAGE_TEXT_MAX];
    if (has_halted_for_plan(watch)) {
        text_fit(text, sizeof text, "the chain has halted for an upgrade, after block %" PRId64,
                 in_number(report, "last_block"));
    } else if (report) {
        word = "CRITICAL";
        text_fit(text, sizeof text, "the chain has made no block after block %" PRId64,
                 in_number(report, "last_block"));
    } else if (own && *own->why) {
        text_fit(text, sizeof text, "the node does not answer%s",
                 is_without_source(watch, is_stalled) ? ", so the chain's state is not known" : "");
    } else if (*watch->trouble) {
        text_fit(text, sizeof text, "the node cannot be read, so the chain's state is not known");
    } else if (own && own->catching_up) {
        text_fit(text, sizeof text, "the node is catching up, so its blocks are old");
    } else if (is_stalled) {
        text_fit(text, sizeof text, "the node shows no new block");
    } else if (!json_object_get(head, "live")) {
        word = NULL;
        text_fit(text, sizeof text, "reading blocks");
    } else {
        word = describe_live(head, text) ? "OK" : "CRITICAL";
    }
    return json_pack("{s:s*, s:s}", "word", word, "sentence", text);
}

/* Sends the current state of the network, or of the watched agents, to the web page. */
static void publish_page_state(void *owner)
{
    struct watch *watch = owner;
    if (watch->agents) {
        publish_agents(watch);
        return;
    }
    json_t *now = watch->feed ? observer_make_summary(watch->feed) : NULL, *warnings = json_array();
    struct boundary latest;
    if (now) {
        const struct boundaries *boundaries = feed_boundaries(watch->feed);
        if (boundaries && boundaries_latest(boundaries, &latest))
            json_object_update_new(now, turns_open_page(&latest, feed_view(watch->feed)));
        json_decref(watch->network);
        watch->network = now;
    }
    json_t *state = watch->network ? json_copy(watch->network) : json_object();
    json_t *plan = watch->chain ? page_build_plan_json(watch->chain) : NULL;
    bool still = watch->network && watch->chain &&
                 day_chart_is_chain_stalled(
                     &watch->day, zclock_mono() - watch->block_ms,
                     page_get_halt_threshold_ms(chain_driver_of(watch->chain)->empty_blocks));
    if (plan)
        json_object_set_new(state, "plan", plan);
    if (rollcall_get(watch->rollcall))
        json_set(state, ROLLCALL_KEY, json_incref(rollcall_get(watch->rollcall)));
    if (has_halted_for_plan(watch))
        json_set(state, "halted_for", json_text(watch->plan.name));
    if (watch->trouble[0])
        json_array_append_new(warnings, json_text(watch->trouble));
    else if (watch->feed && *feed_own(watch->feed)->why)
        json_array_append_new(warnings, json_text(feed_own(watch->feed)->why));
    bool has_no_source = is_without_source(watch, still);
    if (has_no_source)
        json_set(state, "no_source", json_true());
    json_set(state, "still",
             json_boolean((still && !has_no_source) || rollcall_get(watch->rollcall)));
    json_set(state, "verdict", make_verdict_json(watch, still));
    json_set(state, "day", day_chart_to_json(&watch->day));
    json_object_set_new(state, "warnings", warnings);
    page_publish_state(watch->page, state, page_build_initial_json());
}

/* --- following one chain --- */

static void connect_to_chain(struct watch *watch);

static void disconnect_from_chain(struct watch *watch)
{
    feed_destroy(&watch->feed);
    chain_destroy(&watch->chain);
    rpc_destroy(&watch->rpc);
    watch->ticket = 0;
}

/* Reconnects to the node after the delay that schedule_reconnect() has set. */
static void on_reconnect_due(void *owner)
{
    connect_to_chain(owner);
}

/* Reports the error if it is new, and reconnects after a delay, to whichever chain the node is on
 * then. */
static void schedule_reconnect(struct watch *watch, const char *why)
{
    if (strcmp(why, watch->trouble) != 0)
        stderr_say(COMMAND, "note: %s", why);
    text_fit(watch->trouble, sizeof watch->trouble, "%s", why);
    wake_set(watch->reconnect_timer, RETRY_MS);
}

/* Notes when the latest block arrived, and adds its count of live validators to the page's
 * chart. */
static void on_block_read(void *owner, const struct feed *feed, struct height height)
{
    struct watch *watch = owner;
    (void)height;
    watch->block_ms = zclock_mono();
    rollcall_stop(watch->rollcall);
    page_record_block(&watch->day, feed_view(feed));
}

/* Reconnects if reading blocks has failed, and else clears the page's warning. */
static void on_feed_finished(void *owner, const struct fault *fault)
{
    struct watch *watch = owner;
    if (fault)
        schedule_reconnect(watch, fault->text);
    else
        watch->trouble[0] = '\0';
}

static void on_feed_warned(void *owner, const char *line, bool awaits_own)
{
    (void)owner, (void)awaits_own;
    stderr_say(COMMAND, "note: %s", line);
}

/* Starts reading the chain's blocks, and keeps following new ones. */
static bool start_block_feed(struct watch *watch, struct fault *fault)
{
    const struct chain_facts *facts = chain_facts(watch->chain);
    const struct chain_driver *driver = chain_driver_of(watch->chain);
    struct feed_config config = {
        .loop = watch->loop,
        .rpc = watch->rpc,
        .chain = driver,
        .records = facts->records,
        .record_count = facts->record_count,
        .follow = true,
        .owner = watch,
        .note = on_feed_warned,
        .block = on_block_read,
        .done = on_feed_finished,
    };
    if (!charter_read(watch->settings, facts, &config.charter, fault))
        return false;
    snprintf(watch->chain_id, sizeof watch->chain_id, "%s", facts->status.chain_id);
    watch->feed = feed_create(&config);
    if (!watch->feed)
        return fault_set(fault, "out of memory");
    feed_run(watch->feed);
    return true;
}

/* Remembers the scheduled plan. A node that has upgraded no longer reports it, although the chain
 * still waits for the others. */
static void remember_plan(struct watch *watch, const struct chain_facts *facts)
{
    bool is_at_halt = watch->plan.height > 0 && watch->plan.height == facts->status.latest_height;
    if (facts->next.present || !(is_at_halt || has_halted_for_plan(watch)))
        watch->plan = facts->next;
}

/* Starts the block feed on the first answer, and later updates its validators. Reconnects if the
 * start fails or the chain id has changed. */
static void on_chain_answered(void *owner, const struct fault *trouble)
{
    struct watch *watch = owner;
    const struct chain_facts *facts = chain_facts(watch->chain);
    struct fault fault;
    watch->ticket = 0;
    if (!trouble)
        remember_plan(watch, facts);
    if (!watch->feed) {
        if (trouble || !start_block_feed(watch, &fault))
            schedule_reconnect(watch, trouble ? trouble->text : fault.text);
    } else if (!trouble && strcmp(facts->status.chain_id, watch->chain_id) != 0) {
        schedule_reconnect(
            watch,
            "the node has moved to a different chain, which is now read from its first block");
    } else if (!trouble) {
        feed_records(watch->feed, facts->records, facts->record_count);
    }
}

/* Queries the chain's status, validators, properties and votes, unless a query is in progress. */
static void query_chain(struct watch *watch)
{
    if (watch->chain && watch->ticket == 0)
        watch->ticket =
            chain_ask(watch->chain, CHAIN_STATUS | CHAIN_RECORDS | CHAIN_PROPERTIES | CHAIN_VOTES,
                      NULL, on_chain_answered, watch);
}

/* Opens a new connection to the node in place of any old one, and queries its chain. */
static void connect_to_chain(struct watch *watch)
{
    struct fault fault;
    char id[CHAIN_ID_MAX];
    disconnect_from_chain(watch);
    watch->rpc = session_rpc(watch->settings, watch->loop, &fault);
    watch->chain = watch->rpc ? session_network(watch->settings, watch->loop, watch->rpc,
                                                session_chain_id(watch->settings, id), &fault)
                              : NULL;
    if (watch->chain)
        query_chain(watch);
    else
        schedule_reconnect(watch, fault.text);
}

/* --- the roll call --- */

static bool open_rollcall(struct watch *watch, struct fault *fault)
{
    const struct rollcall_config config = {.loop = watch->loop,
                                           .settings = watch->settings,
                                           .changed = publish_page_state,
                                           .owner = watch};
    watch->rollcall = rollcall_create(&config, fault);
    return watch->rollcall != NULL;
}

/* Runs the roll call while no block comes. It does not need the chain's other answers. */
static void poll_rollcall(struct watch *watch)
{
    struct rollcall_hints hints = {.may_idle = !settings_chain(watch->settings)->empty_blocks,
                                   .block_seen_ms = watch->block_ms};
    if (watch->chain) {
        const struct chain_facts *facts = chain_facts(watch->chain);
        rollcall_learn_names(watch->rollcall, facts);
        hints.halt_block = facts->next.present ? facts->next.height : 0;
    }
    if (watch->block_ms > 0 && zclock_mono() - watch->block_ms < LATE_MS)
        rollcall_stop(watch->rollcall);
    else
        rollcall_run(watch->rollcall, &hints);
}

/* --- the event loop --- */

/* Refreshes the terminal or the open pages, and now and then queries the chain. */
static int on_refresh_timer(zloop_t *loop, int timer, void *owner)
{
    struct watch *watch = owner;
    (void)loop;
    (void)timer;
    if (is_on_screen(watch))
        draw_agents(watch);
    if (watch->text)
        return 0;
    if (watch->rollcall)
        poll_rollcall(watch);
    if (web_count_streams(watch->web) > 0)
        publish_page_state(watch);
    if (++watch->ticks % QUERY_EVERY_TICKS == 0 && watch->feed)
        query_chain(watch);
    return 0;
}

/* Returns whether the command keeps running: only after SIGHUP. */
static bool on_signal(void *owner, int number)
{
    (void)owner;
    return number == SIGHUP;
}

/* Starts the web server. If the user has not named its address for this command, and that is taken,
 * as by this host's agent, it uses a free port on loopback. */
static bool start_web_server(struct watch *watch, struct fault *fault)
{
    char address[32];
    watch->web = web_create(watch->loop, watch->settings, fault);
    for (int i = 0; i < SPARE_PORTS && !watch->is_address_named; i++) {
        if (!watch->web || !*web_get_listen_error(watch->web))
            break;
        web_destroy(&watch->web);
        text_fit(address, sizeof address, "127.0.0.1:%d", SPARE_PORT + i);
        if (settings_read_flag(watch->settings, SETTING_WEB_LISTEN, address, fault))
            watch->web = web_create(watch->loop, watch->settings, fault);
    }
    return watch->web != NULL;
}

/* Starts the web server for the page, and prints its URL. */
static bool open_page(struct watch *watch, struct fault *fault)
{
    if (!start_web_server(watch, fault))
        return false;
    const char *listen = settings_text(watch->settings, SETTING_WEB_LISTEN);
    if (*web_get_listen_error(watch->web))
        return fault_set(fault, "%.80s: %.200s; pass a different address with --web-listen", listen,
                         web_get_listen_error(watch->web));
    watch->page = page_create(watch->web, publish_page_state, watch);
    printf("http://%s/\n", listen);
    (void)fflush(stdout);
    return true;
}

/* Opens the page unless --text is given, starts the refresh timer, and starts polling the agents or
 * following the chain. */
static bool start_watching(struct watch *watch, struct fault *fault)
{
    if (!wake_open(&watch->reconnect_timer, watch->loop, on_reconnect_due, watch, fault) ||
        (!watch->text && !open_page(watch, fault)))
        return false;
    day_chart_init(&watch->day);
    zloop_timer(watch->loop, REFRESH_MS, 0, on_refresh_timer, watch);
    if (watch->agents)
        return start_polling_agents(watch, fault);
    connect_to_chain(watch);
    return open_rollcall(watch, fault);
}

/* Watches until a signal or an error ends it, frees everything, and returns the exit status. */
static int run_event_loop(struct command_call *call)
{
    struct watch *watch = call->wishes;
    struct fault *fault = &call->fault;
    zsys_handler_set(NULL);
    watch->loop = zloop_new();
    struct signals *signals = watch->loop ? signals_create(watch->loop, on_signal, watch) : NULL;
    bool good = signals ? start_watching(watch, fault)
                        : fault_set(fault, "out of memory, or of file descriptors");
    if (good)
        (void)zloop_start(watch->loop);
    disconnect_from_chain(watch);
    rollcall_destroy(&watch->rollcall);
    wake_destroy(&watch->reconnect_timer);
    watch_agents_destroy(&watch->agents);
    free(watch->shown);
    web_destroy(&watch->web);
    page_destroy(&watch->page);
    json_decref(watch->network);
    signals_destroy(&signals);
    zloop_destroy(&watch->loop);
    if (!good)
        return COMMAND_USAGE;
    return watch->text ? watch->status : COMMAND_DONE;
}

static int run_watch(struct command_call *call)
{
    struct watch *watch = call->wishes;
    watch->settings = call->settings;
    watch->text = watch->text || watch->json;
    if (watch->text && !watch->agents)
        return command_fail(call, COMMAND_USAGE, "%s shows agents: name them with --agent URL...",
                            watch->json ? "--json" : "--text");
    if (!watch->agents)
        session_learn_kind(call->settings);
    watch->is_address_named =
        settings_given(call->settings, SETTING_WEB_LISTEN) &&
        settings_source(call->settings, SETTING_WEB_LISTEN) > SETTING_FROM_FILE;
    return settings_given(call->settings, SETTING_WEB_LISTEN) ||
                   settings_read_flag(call->settings, SETTING_WEB_LISTEN, USUAL_LISTEN,
                                      &call->fault)
               ? run_event_loop(call)
               : COMMAND_USAGE;
}

/* --- the command line --- */

/* Adds the URL or the file of an --agent option to the agents of the watch at `at`. */
static bool parse_agent_option(void *at, const char *value, struct fault *fault)
{
    struct watch *watch = at;
    struct watch_agents **agents = &watch->agents;
    watch->has_list |= watch_list_is_file_name(value);
    if (!*agents && !(*agents = watch_agents_create()))
        return fault_set(fault, "out of memory");
    return watch_list_add_argument(*agents, value, &watch->notes, fault);
}

static void free_watched_agents(void *wishes)
{
    watch_agents_destroy(&((struct watch *)wishes)->agents);
}

static const struct command_option options[] = {
    {"agent", "URL",
     "the address of an agent's page, http://x:TOKEN@HOST:26680, or a file with one on each line, "
     "up to 1,000 in all; can be passed several times",
     0, parse_agent_option, .many = true},
    {"text", NULL,
     "show the agents as a table in the terminal; a pipe or file gets a line for each, once, and "
     "the exit status of a check",
     .at = offsetof(struct watch, text)},
    {"json", NULL, "print the agents once as JSON, with the exit status of a check",
     .at = offsetof(struct watch, json)},
    {0}};

static const struct command_input input = {
    .options = options,
    .settings =
        (const enum setting[]){SETTING_CHAIN_KIND, UP_TO, SETTING_CHAIN_PREFIX,
                               SETTING_CHAIN_TIMEOUT, SETTING_CHAIN_IN_FLIGHT,
                               SETTING_CHARTER_MIN_VALIDATORS, UP_TO, SETTING_CHARTER_BLOCK_TIME,
                               SETTING_WEB_LISTEN, SETTING_WEB_TOKEN_FILE, SETTING_COUNT},
    .wishes = sizeof(struct watch),
    .clear = free_watched_agents,
    .for_all = true,
    .rights = COMMAND_LOWERED};

static const struct command command = {
    COMMAND,
    "Shows a network on a live page, from a node's blocks: who is live, whose turn it is, who is\n"
    "out, and which upgrade comes. It needs no agent and no key, and sends nothing to the chain.\n"
    "It prints the page's address; Ctrl-C ends it.\n\n"
    "With --agent URL... it shows several agents of yours, on any chains: the version, the worst\n"
    "problem, and the next upgrade. The soonest upgrade that is not ready comes first. Each agent\n"
    "has 8 seconds to answer, or 4 if any of them is from a file; --timeout changes that.",
    run_watch, .input = &input, .only_asks = true};

/* Runs `stagger watch`, after rewriting "--agent A B" as "--agent A --agent B". */
int command_watch(int argc, char **argv)
{
    static char agent[] = "--agent";
    char **words = calloc(2 * (size_t)argc + 1, sizeof *words);
    int count = 0;
    bool within = false;
    for (int i = 0; words && i < argc; i++) {
        bool option = argv[i][0] == '-';
        if (within && !option && strcmp(argv[i - 1], "--agent") != 0)
            words[count++] = agent;
        words[count++] = argv[i];
        within = option ? strncmp(argv[i], "--agent", 7) == 0 : within;
    }
    int status = command_do(&command, count, words);
    free(words);
    return status;
}
