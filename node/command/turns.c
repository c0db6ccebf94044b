/* `stagger turns`: whose turn it is, computed from a node's blocks as any onlooker can. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/wake.h"
#include "node/chain/session.h"
#include "node/command/chain.h"
#include "node/command/control.h"
#include "node/feed/feed.h"
#include "node/feed/turns.h"

#define COMMAND "turns"
#define THOROUGH_BELOW 1000 /* blocks: so few are checked in every detail without being asked */
#define EPOCH_MAX UINT64_C(999999999999999) /* their blocks are numbers of 64 bits, whatever W is */
#define PROGRESS_MS 500                     /* on a terminal */
#define PROGRESS_SLOW_MS 5000               /* elsewhere */

struct wishes {
    bool all, json, verify, quick, agent;
    uint64_t epoch; /* 0: not given */
    const char *charter;
};

/* --- one run --- */

struct run {
    struct command_call *call;
    const struct wishes *wishes;
    struct session *session;
    zloop_t *loop;
    struct charter charter;
    const char *prefix;
    struct feed *feed;
    bool ended, failed;
    uint32_t *numbers; /* by validator of the view; with the first draw */
    FILE *lines;       /* of --all: what is printed once everything has been verified */
    char *text;
    size_t text_size;
    json_t *latest;      /* the report of the draw that was asked for, or of the latest; */
    struct height known; /* with all results from here on */
    const struct boundaries *boundaries; /* the feed's, where they decide; else NULL */
    struct height awaited; /* the first boundary, when it is yet to come; else HEIGHT_NONE */
    struct height top;     /* the last block that is read */
    int64_t begun_ms;      /* when the first block was read, */
    int64_t told_ms;       /* and when progress was last shown */
    bool told;
};

static void take_end(void *owner, const struct fault *fault)
{
    struct run *run = owner;
    run->ended = true;
    run->failed = fault != NULL;
    if (fault)
        run->call->fault = *fault;
    zloop_timer(run->loop, 0, 1, loop_end, NULL);
}

static void clear_progress(struct run *run)
{
    if (run->told && isatty(STDERR_FILENO))
        fputs("\r\033[K", stderr);
    run->told = false;
}

/* One at a multiple of 256 tells nothing without the one before. */
static bool has_boundary(const struct run *run)
{
    struct boundary latest;
    return boundaries_latest(run->boundaries, &latest) && !latest.at->grown;
}

/* Where no turns are drawn for long the other draw tells how many are live, and have to be. */
static bool is_enough(struct run *run)
{
    struct height first = boundaries_first(run->boundaries);
    bool young = view_head(feed_view(run->feed)).n < 2 * OPEN_ERA,
         never = first.n == HEIGHT_NEVER.n;
    if (!run->latest || !(young || never))
        return has_boundary(run);
    if (never)
        stderr_say(COMMAND,
                   "note: this chain has no turns: its blocks come too rarely, or too fast");
    else
        stderr_say(COMMAND, "note: the first turns are drawn at block %" PRIu64, first.n);
    return true;
}

static void look_for_boundary(void *owner, const struct feed *feed, struct height height)
{
    struct run *run = owner;
    (void)height;
    if (!run->ended && feed_is_level(feed) && is_enough(run))
        take_end(run, NULL);
}

/* It goes on behind what was read first. */
static void take_range(void *owner, const struct fault *fault)
{
    struct run *run = owner;
    if (fault || is_enough(run)) {
        take_end(run, fault);
        return;
    }
    run->awaited = boundaries_first(run->boundaries);
    stderr_say(COMMAND, "the next turns are drawn at block %" PRIu64 ": waiting for it",
               run->awaited.n);
}

static void note_unusual(void *owner, const char *line, bool awaits_own)
{
    (void)awaits_own;
    clear_progress(owner);
    stderr_say(COMMAND, "note: %s", line);
}

/* One's own node, unless the comparison says that it is not to be used; that has been told then. */
static uint32_t own_endpoint(const struct chain_comparison *comparison)
{
    bool well = comparison->count == 0 || comparison->witnesses[0].verdict == CHAIN_WELL;
    return well || comparison->best == RPC_ANY ? 0 : comparison->best;
}

/* How long it still takes, and why that is long. */
static void print_left(const struct run *run, int64_t now_ms, uint64_t done, uint64_t all)
{
    struct chain *chain = session_chain(run->session);
    uint32_t allowed = rpc_calls_a_second(chain_rpc(chain), own_endpoint(chain_comparison(chain)));
    char about[ABOUT_MAX];
    fprintf(stderr, ", %s left",
            about_ms((now_ms - run->begun_ms) * (int64_t)(all - done) / (int64_t)done, about));
    if (allowed > 0)
        fprintf(stderr, "; the node allows %" PRIu32 " requests a second", allowed);
}

static void print_read(const struct run *run, int64_t now_ms, const struct feed_progress *progress)
{
    uint64_t done = progress->head.n - progress->first.n + 1;
    uint64_t all = progress->top.n - progress->first.n + 1;
    fprintf(stderr, ", %" PRIu64 " of %" PRIu64 " (%" PRIu64 "%%)", done, all, done * 100 / all);
    print_left(run, now_ms, done, all);
}

/* All has been read that there is: the chain itself is waited for. */
static void print_awaited(const struct run *run, uint64_t head)
{
    const struct view *view = feed_view(run->feed);
    char about[ABOUT_MAX];
    fprintf(stderr, "; the next turns are drawn at block %" PRIu64, run->awaited.n);
    if (run->awaited.n > head && view_block_ms(view, view_head(view)) > 0)
        fprintf(stderr, ", in %s",
                about_ms((int64_t)(run->awaited.n - head) * view_block_ms(view, view_head(view)),
                         about));
}

static void show_progress(void *owner, const struct feed_progress *progress)
{
    struct run *run = owner;
    bool terminal = isatty(STDERR_FILENO);
    int64_t now = zclock_mono();
    run->top = progress->top;
    if (run->told_ms == 0)
        run->begun_ms = run->told_ms = now;
    if (now - run->told_ms < (terminal ? PROGRESS_MS : PROGRESS_SLOW_MS))
        return;
    fprintf(stderr, "%sstagger turns: block %" PRIu64, terminal ? "\r" : "", progress->head.n);
    if (run->awaited.n > 0)
        print_awaited(run, progress->head.n);
    else
        print_read(run, now, progress);
    fputs(terminal ? "\033[K" : "\n", stderr);
    fflush(stderr);
    run->told_ms = now;
    run->told = true;
}

/* Reports are long, and the range has thousands of draws: none is made that a later one would replace. */
static bool is_replaced(const struct run *run, const struct draw *draw)
{
    return !run->boundaries && draw->boundary.n + run->charter.epoch_blocks < run->top.n;
}

static void keep_draw(void *owner, const struct feed *feed, const struct draw *draw)
{
    struct run *run = owner;
    const struct wishes *wishes = run->wishes;
    if (run->awaited.n > 0 && run->latest) /* whoever is new since has no number */
        return;
    if (!run->numbers)
        run->numbers = turns_numbers(feed);
    if (wishes->all && wishes->json)
        json_line(turns_epoch_json(draw, run->numbers), run->lines);
    else if (wishes->all)
        turns_print_short(draw, run->lines);
    else if (wishes->epoch ? draw->epoch.n == wishes->epoch : !is_replaced(run, draw)) {
        json_decref(run->latest);
        run->latest = turns_json(feed, draw, run->numbers, run->prefix);
        run->known = feed_known_from(feed);
    }
}

/* --- printing --- */

/* latest: the open draw, where there is one. */
static void print_all(struct run *run, const struct boundary *latest)
{
    fclose(run->lines);
    run->lines = NULL;
    if (run->wishes->json) {
        json_t *world = turns_world_json(run->feed, run->numbers, run->prefix);
        json_t *open = latest ? turns_open_json(latest, run->charter.chain_id, NULL) : NULL;
        json_object_update_missing(world, open);
        json_decref(open);
        json_line(world, stdout);
    } else
        turns_print_short(NULL, stdout);
    fwrite(run->text, 1, run->text_size, stdout);
}

static void note_incomplete(const struct run *run)
{
    struct height from = feed_complete_from(run->feed), known = feed_known_from(run->feed);
    bool results = known.n > feed_first(run->feed, NULL).n;
    if (view_complete(feed_view(run->feed), feed_first(run->feed, NULL)))
        return;
    stderr_say(COMMAND,
               "note: the nodes have %s from %" PRIu64 " on; draws are complete from epoch %" PRIu64
               " (block %" PRIu64 ") on",
               results ? "all results" : "blocks", known.n, from.n / run->charter.epoch_blocks,
               from.n);
}

static void note_short_reference(const struct run *run)
{
    const struct view *view = feed_view(run->feed);
    int64_t block_ms = view_block_ms(view, view_head(view));
    if (block_ms > 0 && charter_reference_is_short(&run->charter, block_ms))
        stderr_say(COMMAND,
                   "note: blocks come every %" PRId64 " ms, so reference_blocks %" PRIu64
                   " spans less than 12 hours",
                   block_ms, run->charter.reference_blocks);
}

/* The open draw decides; programs find the other one beside it. */
static void print_open(const struct run *run, const struct boundary *latest)
{
    json_t *open = turns_open_json(latest, run->charter.chain_id, NULL);
    if (run->wishes->json) {
        json_t *object = run->latest ? json_copy(run->latest) : json_object();
        json_object_update(object, open);
        json_line(object, stdout);
    } else {
        turns_open_print(open, stdout);
    }
    json_decref(open);
}

static enum command_status print_result(struct run *run)
{
    struct boundary latest;
    bool open = run->boundaries && boundaries_latest(run->boundaries, &latest);
    if (run->wishes->all ? !run->numbers : !open && !run->latest) {
        uint64_t first = feed_first(run->feed, NULL).n, width = run->charter.epoch_blocks;
        stderr_say(COMMAND,
                   "no draw is possible: the first is at block %" PRIu64
                   ", the first boundary at least %u blocks after block %" PRIu64
                   ", where the nodes' blocks begin",
                   (first + run->charter.live_blocks + width - 1) / width * width,
                   run->charter.live_blocks, first);
        return COMMAND_NO_NETWORK;
    }
    if (!run->boundaries)
        note_short_reference(run);
    if (run->wishes->all) {
        note_incomplete(run);
        print_all(run, open ? &latest : NULL);
    } else if (open) {
        print_open(run, &latest);
    } else if (run->wishes->json) {
        json_line(json_incref(run->latest), stdout);
    } else if (run->boundaries) {
        printf("%" PRId64 " of %" PRId64 " validators are live, and at least %" PRId64
               " have to be\n",
               in_number(run->latest, "live"), in_number(run->latest, "members"),
               in_number(run->latest, "floor"));
    } else {
        turns_print(run->latest, run->known, stdout);
    }
    return COMMAND_DONE;
}

/* --- from the settings to the feed --- */

/* A draw with another min_validators than the chain's is another draw; but where the floor is far above it, as it
 * mostly is, the difference does not show, so an onlooker gets it with a note. */
static bool ask_chain(struct run *run)
{
    const struct settings *settings = run->call->settings;
    struct fault fault;
    if (!session_ask(run->session, CHAIN_STATUS | CHAIN_RECORDS, NULL, &run->call->fault))
        return false;
    if ((settings_chain(settings)->topics & CHAIN_PROPERTIES) &&
        !settings_given(settings, SETTING_CHARTER_MIN_VALIDATORS) &&
        !session_ask(run->session, CHAIN_PROPERTIES, NULL, &fault))
        stderr_say(
            COMMAND,
            "note: min_validators is taken to be 1, since the network properties cannot be read "
            "(%s); --min-validators sets it",
            fault.text);
    return true;
}

static struct feed *make_feed(struct run *run)
{
    struct chain *chain = session_chain(run->session);
    const struct chain_facts *facts = session_facts(run->session);
    const struct chain_driver *driver = chain_driver_of(chain);
    const struct wishes *wishes = run->wishes;
    struct feed_config config = {
        .loop = run->loop,
        .rpc = chain_rpc(chain),
        .own = own_endpoint(chain_comparison(chain)),
        .chain = driver,
        .charter = run->charter,
        .records = facts->records,
        .record_count = facts->record_count,
        .everything = wishes->all,
        .boundary = height_at(wishes->epoch * run->charter.epoch_blocks),
        .thorough = wishes->verify,
        .thorough_below = wishes->quick ? 0 : THOROUGH_BELOW,
        .owner = run,
        .progress = show_progress,
        .note = note_unusual,
        .draw = keep_draw,
        .done = take_end,
    };
    if (driver->watches_only && !wishes->epoch && !wishes->all) { /* until there is a boundary */
        config.follow = true;
        config.thorough = false;
        config.thorough_below = 0;
        config.block = look_for_boundary;
        config.done = take_range;
    }
    return feed_create(&config);
}

static int run_feed(struct run *run)
{
    if (run->wishes->charter)
        run->charter.id = (uint32_t)strtoul(run->wishes->charter, NULL, 16);
    run->lines = open_memstream(&run->text, &run->text_size);
    run->feed = make_feed(run);
    if (!run->feed || !run->lines)
        return command_fail(run->call, COMMAND_USAGE, "out of memory");
    run->boundaries = run->wishes->epoch ? NULL : feed_boundaries(run->feed);
    feed_run(run->feed);
    while (!run->ended)
        zloop_start(run->loop);
    clear_progress(run);
    return run->failed ? COMMAND_NO_NETWORK : (int)print_result(run);
}

static int run_turns(struct command_call *call)
{
    struct run run = {.call = call, .wishes = call->wishes};
    int status = COMMAND_NO_NETWORK;
    session_learn_kind(call->settings);
    run.session = session_open(COMMAND, call->settings, &call->fault);
    if (!run.session)
        return COMMAND_USAGE;
    run.loop = session_loop(run.session);
    run.prefix = chain_account_prefix(session_chain(run.session));
    if (ask_chain(&run))
        status =
            charter_read(call->settings, session_facts(run.session), &run.charter, &call->fault)
                ? run_feed(&run)
                : COMMAND_USAGE;
    json_decref(run.latest);
    free(run.numbers);
    if (run.lines)
        fclose(run.lines);
    free(run.text);
    feed_destroy(&run.feed);
    session_close(&run.session);
    return status;
}

static int tell(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    if (wishes->all && wishes->epoch)
        return command_fail(call, COMMAND_USAGE, "--all and --epoch exclude each other");
    if (wishes->verify && wishes->quick)
        return command_fail(call, COMMAND_USAGE, "--verify and --quick exclude each other");
    if (wishes->agent && (wishes->all || wishes->epoch || wishes->charter))
        return command_fail(call, COMMAND_USAGE,
                            "--agent shows the present draw with the agent's own charter: leave "
                            "out --all, --epoch and --charter");
    return wishes->agent ? control_turns(call, wishes->json) : run_turns(call);
}

/* --- the command line --- */

static const struct command_option options[] = {
    {"epoch", "E", "the epoch after block E * W; default the latest",
     offsetof(struct wishes, epoch), .rule = {VALUE_WHOLE, 1, EPOCH_MAX, NULL}},
    {"all", NULL, "every epoch for which the nodes have the blocks",
     .at = offsetof(struct wishes, all)},
    {"json", NULL, "print JSON instead of tables", .at = offsetof(struct wishes, json)},
    {"charter", "HEX8", "count the joins with this charter, instead of the one in your settings",
     offsetof(struct wishes, charter), .take = charter_take},
    {"verify", NULL,
     "verify every validator set, result and commit, even if that takes more than 1000 "
     "blocks; on a chain without a pause, only with --all or --epoch",
     .at = offsetof(struct wishes, verify)},
    {"quick", NULL, "read only the blocks that the draw needs, even if they are few",
     .at = offsetof(struct wishes, quick)},
    {"agent", NULL,
     "ask the running agent instead: its queue, this validator's position, and when its turn is "
     "expected",
     .at = offsetof(struct wishes, agent)},
    {0}};

static const struct command_input input = {
    .options = options,
    .settings =
        (const enum setting[]){SETTING_CHAIN_KIND, UP_TO, SETTING_CHAIN_PREFIX,
                               SETTING_CHAIN_TIMEOUT, SETTING_CHAIN_IN_FLIGHT,
                               SETTING_CHARTER_MIN_VALIDATORS, UP_TO, SETTING_CHARTER_BLOCK_TIME,
                               SETTING_AGENT_DIR, SETTING_AGENT_CONTROL, SETTING_COUNT},
    .wishes = sizeof(struct wishes),
    .for_all = true,
    .rights = COMMAND_LOWERED};

const struct command command_turns = {
    COMMAND,
    "Computes from a node's blocks whose turn it is: who is in the queue, who has a permit, why\n"
    "the budget is what it is, and who is down. It verifies what it reads by the chain's hashes\n"
    "and signatures, and names the node if something is wrong.",
    tell, .input = &input, .only_asks = true};
