/* `stagger demo --upgrade`: the chain halts at a plan's time, and the next chain begins with a new
 * version. Then the same happens with a version that does not start, and all roll back. The demo
 * observes this only from outside: the nodes, their data and the chains' blocks. */
#include <czmq.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/input.h"
#include "sim/demo/internal.h"
#include "sim/report/words.h"

#define LOG_BYTES_MAX ((size_t)16 << 20)
#define TRIAL 60       /* blocks that prove an attempt, coord/UPGRADE.md */
#define VOTE_S 8       /* for which a vote is open, at least */
#define VOTE_BLOCKS 16 /* likewise */
#define ENACTMENT_S 3  /* from the end of the vote until the devnet has scheduled the plan */
#define VOTES_MAX 3    /* on one plan, which can all close too early */
#define SHOWN_BLOCKS 4
#define PATIENCE_S 90 /* from the plan's time until the upgrade is final, apart from its blocks */
#define STAGE_MS 250  /* between two points of the chart */
#define BLOCK_MAX_MS 10000 /* that --block-time takes */
#define GOOD "v0.4.14"
#define BAD "v0.4.15-no-start"

const struct demo_plan demo_plans[DEMO_UPGRADES] = {
    {GOOD, "kira-demo-1", "kira-demo-2", "A version that works: " GOOD},
    {BAD, "kira-demo-2", "kira-demo-3", "A version that does not start: " BAD},
};

const char demo_upgrade_success[] =
    GOOD " works. Then " BAD ", which is broken on purpose, has failed, and the network is back "
         "on " GOOD;

static struct demo_upgrade *get_current_upgrade(struct demo *demo)
{
    return &demo->upgrades[demo->upgrade];
}

/* --- chains --- */

/* Returns the devnet chain with this name, and opens it when it is first asked for. NULL if its
 * files are not complete yet, or there are too many chains. */
static struct demo_chain *find_or_open_chain(struct demo *demo, const uint8_t name[HASH_SIZE])
{
    struct demo_chain *chain = demo->chains;
    char path[DEVNET_PATH_MAX];
    struct fault fault;
    while (chain < demo->chains + demo->chain_count && memcmp(chain->name, name, HASH_SIZE) != 0)
        chain++;
    if (chain == demo->chains + DEMO_CHAINS_MAX)
        return NULL;
    if (chain == demo->chains + demo->chain_count) {
        if (!devnet_chain_open(&demo->net, name, &chain->view, &fault))
            return NULL;
        memcpy(chain->name, name, HASH_SIZE);
        demo->chain_count++;
    }
    devnet_chain_file(&chain->view, "blocks.log", path);
    if (!chain->store && devnet_exists(path))
        chain->store = store_open(path, false, &fault);
    return chain;
}

/* Returns whether the application has executed the stored block. A block that cannot be read counts
 * as executed. */
static bool is_block_applied(const struct demo_chain *chain, int64_t height)
{
    struct stored_block block;
    struct fault fault;
    if (!store_read(chain->store, height, &block, &fault))
        return true;
    bool applied = block.applied;
    stored_block_clear(&block);
    return applied;
}

/* Updates the chain's first and latest height from its store. It has halted if its latest block is
 * stored but not executed. */
static void refresh_chain(struct demo_chain *chain)
{
    if (!chain->store || (!store_refresh(chain->store) && chain->head > 0))
        return;
    chain->first = store_first(chain->store);
    chain->head = store_head(chain->store);
    chain->halted = chain->head > 0 && !is_block_applied(chain, chain->head);
}

/* Counts the heights that exist on two chains with the same chain id. A validator that signed both
 * has signed twice. */
static uint32_t count_double_signed_heights(const struct demo *demo)
{
    uint32_t twice = 0;
    for (uint32_t i = 0; i < demo->chain_count; i++)
        for (uint32_t k = 0; k < i; k++) {
            const struct demo_chain *a = &demo->chains[k], *b = &demo->chains[i];
            int64_t from = a->first > b->first ? a->first : b->first;
            int64_t to = a->head < b->head ? a->head : b->head;
            if (strcmp(a->view.genesis.chain_id, b->view.genesis.chain_id) == 0 && from > 0 &&
                to >= from)
                twice += (uint32_t)(to - from + 1);
        }
    return twice;
}

/* --- the progress of the nodes --- */

/* Returns the chain that this validator's node has data for, or NULL if it has none. */
static struct demo_chain *find_node_chain(struct demo *demo, uint32_t validator)
{
    char home[DEVNET_PATH_MAX];
    struct devnet_data data;
    struct fault fault;
    demo_file(demo, "net/node", validator, "", home);
    return devnet_data_read(home, &data, &fault) && data.begun
               ? find_or_open_chain(demo, data.chain)
               : NULL;
}

/* Returns whether this validator's node has logged the fault of the current plan's version. The old
 * version ends with a panic too, at the halt. */
static bool has_new_version_panicked(const struct demo *demo, uint32_t validator)
{
    const char *words = devnet_find_start_panic(demo_plans[demo->upgrade].version);
    char path[DEVNET_PATH_MAX], error[INPUT_ERROR_MAX], *log = NULL;
    size_t size;
    bool has_panicked = words &&
                        input_text(demo_file(demo, "agent", validator, "node.log", path),
                                   LOG_BYTES_MAX, true, &log, &size, error) &&
                        strstr(log, words) != NULL;
    free(log);
    return has_panicked;
}

/* Returns the text that shows how far a node is in the upgrade, or NULL before its halt. */
static const char *describe_node_progress(const struct demo_node *node, bool halted, bool moved,
                                          bool sees)
{
    if (!halted)
        return NULL;
    if (sees)
        return node->has_failed ? "sees blocks again, with the previous version"
                                : "sees blocks of the next chain";
    if (node->pid == 0 && node->has_failed)
        return "the new version fails to start";
    if (node->pid == 0)
        return "its agent makes the next chain's genesis";
    return moved ? "running again" : "halted at the plan's time";
}

/* Finds out whether this validator's node has halted, runs again and sees new blocks, and adds that
 * to the counts in `stage`. Also notes the chain that it has moved to. */
static void count_node_progress(struct demo *demo, struct demo_upgrade *upgrade, uint32_t validator,
                                struct report_stage *stage)
{
    struct demo_node *node = &demo->nodes[validator];
    const struct demo_chain *old = &demo->chains[upgrade->from],
                            *on = find_node_chain(demo, validator);
    bool moved = on && on != old;
    if (moved)
        upgrade->to = (uint32_t)(on - demo->chains);
    bool halted = old->halted && (moved || !on || node->pid == 0 || node->height == old->head);
    bool launched = moved && node->version[0]; /* it answers */
    bool sees = launched && on->head > 0 && node->height >= on->first;
    if (halted && !node->has_failed && has_new_version_panicked(demo, validator)) {
        node->has_failed = true;
        upgrade->failed_nodes++;
    }
    stage->ready++; /* its binary is installed from the start */
    stage->halted += halted;
    stage->launched += launched;
    stage->enrolled += sees;
    node->crossing = describe_node_progress(node, halted, moved, sees);
}

static bool has_stage_changed(const struct report_stage *a, const struct report_stage *b)
{
    return a->halted != b->halted || a->launched != b->launched || a->enrolled != b->enrolled ||
           a->blocks != b->blocks || a->proven != b->proven;
}

/* Appends a snapshot to the upgrade's chart, unless it repeats one that is less than STAGE_MS
 * old. */
static void append_stage(struct demo_upgrade *upgrade, const struct report_stage *stage)
{
    const struct report_stage *last =
        upgrade->stage_count > 0 ? &upgrade->stages[upgrade->stage_count - 1] : NULL;
    if (last && !has_stage_changed(last, stage) && stage->time_ms - last->time_ms < STAGE_MS)
        return;
    upgrade->stages = list_room(upgrade->stages, upgrade->stage_count, &upgrade->stage_room,
                                sizeof *upgrade->stages);
    upgrade->stages[upgrade->stage_count++] = *stage;
}

/* Takes a snapshot of one upgrade's progress over all nodes, and records it. */
static void measure_upgrade(struct demo *demo, struct demo_upgrade *upgrade)
{
    struct report_stage stage = {.time_ms = zclock_mono() - upgrade->begun_ms};
    for (uint32_t i = 0; i < demo->count; i++)
        count_node_progress(demo, upgrade, i, &stage);
    const struct demo_chain *old = &demo->chains[upgrade->from], *to = &demo->chains[upgrade->to];
    bool begun = to != old && to->head > 0;
    stage.attempt = begun && strcmp(to->view.genesis.chain_id, old->view.genesis.chain_id) == 0;
    stage.blocks = !old->halted || begun;
    stage.proven = begun && to->head >= to->first + TRIAL;
    append_stage(upgrade, &stage);
    upgrade->stage = stage;
}

/* Refreshes the chains, and measures the current upgrade. */
static void refresh_progress(struct demo *demo)
{
    for (uint32_t i = 0; i < demo->chain_count; i++)
        refresh_chain(&demo->chains[i]);
    measure_upgrade(demo, get_current_upgrade(demo));
}

/* --- the phases of the demo --- */

int64_t demo_upgrade_get_vote_s(const struct demo *demo)
{
    int64_t blocks_s = VOTE_BLOCKS * (int64_t)demo->options.number[DEMO_BLOCK_TIME] / 1000;
    return blocks_s > VOTE_S ? blocks_s : VOTE_S;
}

/* Leaves the demo time for an upgrade whose plan is due in `ahead_s`. */
static void extend_time_limit(struct demo *demo, int64_t ahead_s)
{
    int64_t trial_s = TRIAL * (int64_t)demo->options.number[DEMO_BLOCK_TIME] / 1000;
    demo->limit_ms = zclock_mono() + (ahead_s + PATIENCE_S + 2 * trial_s) * INT64_C(1000);
}

/* Begins the current upgrade with its voting phase. Fails the demo if the chain's files cannot be
 * read. */
bool demo_upgrade_begin(struct demo *demo)
{
    static const uint8_t first[HASH_SIZE];
    struct demo_upgrade *upgrade = get_current_upgrade(demo);
    const struct demo_chain *on = demo->upgrade == 0
                                      ? find_or_open_chain(demo, first)
                                      : &demo->chains[demo->upgrades[demo->upgrade - 1].to];
    if (!on) {
        (void)fault_set(&demo->fault, "the chain's files cannot be read; --keep keeps them");
        return demo_fail(demo);
    }
    *upgrade = (struct demo_upgrade){.begun_ms = zclock_mono(),
                                     .from = (uint32_t)(on - demo->chains),
                                     .to = (uint32_t)(on - demo->chains)};
    for (uint32_t i = 0; i < demo->count; i++)
        demo->nodes[i].has_failed = false;
    demo_forget_orders(demo);
    refresh_progress(demo);
    extend_time_limit(demo, 0);
    demo->phase = DEMO_VOTING;
    return true;
}

/* Has validator 0 propose the current upgrade plan. It does not block: call it again until the plan
 * is `submitted`. The plan's time counts from the command's start, which a busy machine delays. */
static void submit_plan(struct demo *demo)
{
    const struct demo_plan *plan = &demo_plans[demo->upgrade];
    struct demo_upgrade *upgrade = get_current_upgrade(demo);
    /* After the vote, the agents get as long again to see the plan. */
    int64_t ahead_s = 2 * demo_upgrade_get_vote_s(demo) + ENACTMENT_S;
    int64_t due_s = time(NULL) + ahead_s;
    bool was_running = demo->nodes[0].ask.runs;
    char due[24];
    (void)snprintf(due, sizeof due, "%" PRId64, due_s);
    const char *words[] = {
        "tx",         "submit-upgrade", "--wait",         "--chain-id", plan->old_id,
        "--name",     plan->version,    "--upgrade-time", due,          "--old-chain-id",
        plan->old_id, "--new-chain-id", plan->new_id,     NULL};
    upgrade->submitted = demo_order(demo, 0, words);
    if (!was_running && demo->nodes[0].ask.runs)
        upgrade->due_s = due_s;
    if (!upgrade->submitted)
        return;
    demo->proposals++;
    demo->nodes[0].asked = false;
    extend_time_limit(demo, ahead_s);
}

/* Has the validator vote yes on the current plan. It does not block: call it again until it returns
 * true, when the command has succeeded. */
static bool vote_for_plan(struct demo *demo, uint32_t validator)
{
    char proposal[12];
    (void)snprintf(proposal, sizeof proposal, "%u", demo->proposals);
    const char *words[] = {
        "tx",         "vote",   "--wait",   "--chain-id", demo_plans[demo->upgrade].old_id,
        "--proposal", proposal, "--option", "yes",        NULL};
    return demo_order(demo, validator, words);
}

/* Returns a block time with which the vote is open twice as long, within the option's range. */
static uint64_t suggest_block_ms(const struct demo *demo)
{
    uint64_t ms = (uint64_t)(2 * demo_upgrade_get_vote_s(demo) * 1000 / VOTE_BLOCKS);
    return ms < BLOCK_MAX_MS ? ms : BLOCK_MAX_MS;
}

/* Proposes the plan again, since its vote has closed without enough votes. Fails the demo with that
 * cause after the last try. */
static void repeat_vote(struct demo *demo)
{
    struct demo_upgrade *upgrade = get_current_upgrade(demo);
    demo_forget_orders(demo);
    upgrade->submitted = false;
    if (++upgrade->closed_votes < VOTES_MAX)
        return;
    (void)fault_set(&demo->fault,
                    "the vote on %s has closed %d times before all votes were in, as it can on a "
                    "busy machine: pass --block-time %" PRIu64 "ms for a longer vote",
                    demo_plans[demo->upgrade].version, VOTES_MAX, suggest_block_ms(demo));
    (void)demo_fail(demo);
}

/* Has all validators vote. Returns whether all have. */
static bool collect_votes(struct demo *demo)
{
    bool all = true;
    for (uint32_t i = 0; i < demo->count && !demo->failed; i++)
        all = vote_for_plan(demo, i) && all;
    return all;
}

/* Advances the voting phase by one step: submits the plan, then has all validators vote, and moves
 * on when all have, or when their votes were enough to halt the chain. */
void demo_upgrade_vote(struct demo *demo)
{
    struct demo_upgrade *upgrade = get_current_upgrade(demo);
    refresh_progress(demo);
    if (demo->chains[upgrade->from].halted || (upgrade->submitted && collect_votes(demo))) {
        demo_forget_orders(demo);
        demo->phase = DEMO_CROSSING;
    } else if (!upgrade->submitted) {
        submit_plan(demo);
    } else if (time(NULL) >= upgrade->due_s + ENACTMENT_S) {
        repeat_vote(demo);
    }
}

/* Has each operator confirm the plan, once the vote is over. That makes the agent read the plan
 * now, which it otherwise does twice a minute. */
static void confirm_plan(struct demo *demo)
{
    static const char *const words[] = {"upgrade", "go", NULL};
    const struct demo_upgrade *upgrade = get_current_upgrade(demo);
    if (upgrade->stage.halted > 0 || time(NULL) < upgrade->due_s - demo_upgrade_get_vote_s(demo))
        return;
    for (uint32_t i = 0; i < demo->count && !demo->failed; i++)
        (void)demo_order(demo, i, words);
}

/* Returns whether the chain is far enough past its trial for the agents to have seen that, and for
 * a viewer of their page. */
static bool has_run_past_trial(const struct demo_chain *on)
{
    return on->head >= on->first + TRIAL + SHOWN_BLOCKS;
}

/* Returns whether the blocks of a trial come faster. They keep a time that the user has chosen. */
static bool hurries_in_trials(const struct demo *demo)
{
    return !demo->options.given[DEMO_BLOCK_TIME];
}

/* Tells the devnet whether to hurry. Nothing happens in a trial that a viewer should wait for. */
void demo_upgrade_set_hurry(struct demo *demo, bool hurries)
{
    char path[DEVNET_PATH_MAX];
    devnet_dir_file(&demo->net, DEVNET_HURRY_FILE, path);
    if (!hurries)
        (void)unlink(path);
    else if (!devnet_exists(path) && !devnet_write(path, 0644, "", &demo->fault))
        (void)demo_fail(demo);
}

/* Advances the phase of the halt by one step. Once the upgrade is final it begins the next one, or
 * ends the demo. */
void demo_upgrade_cross(struct demo *demo)
{
    const struct demo_upgrade *upgrade = get_current_upgrade(demo);
    refresh_progress(demo);
    confirm_plan(demo);
    if (upgrade->stage.enrolled < demo->count)
        return;
    demo_upgrade_set_hurry(demo, hurries_in_trials(demo) && !upgrade->stage.proven);
    if (!upgrade->stage.proven || !has_run_past_trial(&demo->chains[upgrade->to]))
        return;
    if (demo->upgrade + 1 == DEMO_UPGRADES) {
        demo->phase = DEMO_OVER;
        return;
    }
    demo->upgrade++;
    (void)demo_upgrade_begin(demo);
}

/* Frees the upgrades' charts and closes the chains. */
void demo_upgrade_clear(struct demo *demo)
{
    for (uint32_t i = 0; i < DEMO_UPGRADES; i++)
        free(demo->upgrades[i].stages);
    for (uint32_t i = 0; i < demo->chain_count; i++) {
        if (demo->chains[i].store)
            store_close(&demo->chains[i].store);
        devnet_dir_close(&demo->chains[i].view);
    }
}

/* --- texts and results --- */

/* Writes the id and the latest height of the current chain to `text`. */
void demo_upgrade_head(const struct demo *demo, char text[DEMO_DOING_MAX])
{
    const struct demo_chain *on = &demo->chains[demo->upgrades[demo->upgrade].to];
    if (on->head > 0)
        (void)snprintf(text, DEMO_DOING_MAX, "%.32s block %-4" PRId64, on->view.genesis.chain_id,
                       on->head);
    else
        (void)snprintf(text, DEMO_DOING_MAX, "%.32s %-10s", on->view.genesis.chain_id, "no block");
}

/* Returns whether each agent has accepted the order that it was given last. */
static bool have_all_accepted(const struct demo *demo)
{
    bool all = true;
    for (uint32_t i = 0; i < demo->count; i++)
        all = all && demo->nodes[i].asked;
    return all;
}

/* Writes a line about the current upgrade's progress to `text`, which is empty until the plan is
 * confirmed. */
void demo_upgrade_news(const struct demo *demo, char text[DEMO_DOING_MAX])
{
    const struct report_stage *stage = &demo->upgrades[demo->upgrade].stage;
    const char *version = demo_plans[demo->upgrade].version;
    const char *result = stage->attempt == 0 ? version : "the return to the old version";
    uint32_t failed = demo->upgrades[demo->upgrade].failed_nodes;
    text[0] = '\0';
    if (stage->proven)
        (void)snprintf(text, DEMO_DOING_MAX, "%s is final", result);
    else if (stage->enrolled == demo->count)
        (void)snprintf(text, DEMO_DOING_MAX, "all see blocks, and %s is on trial%s", result,
                       hurries_in_trials(demo) ? ", in fast motion" : "");
    else if (failed > 0 && stage->launched == 0)
        (void)snprintf(text, DEMO_DOING_MAX, "%s fails to start on %u of %u nodes", version, failed,
                       demo->count);
    else if (failed > 0)
        (void)snprintf(text, DEMO_DOING_MAX,
                       "back on the previous version: %u are running again, %u see blocks",
                       stage->launched, stage->enrolled);
    else if (stage->halted > 0)
        (void)snprintf(text, DEMO_DOING_MAX, "%u have stopped, %u are running again, %u see blocks",
                       stage->halted, stage->launched, stage->enrolled);
    else if (demo->phase == DEMO_CROSSING && have_all_accepted(demo))
        (void)snprintf(text, DEMO_DOING_MAX, "all %u operators have confirmed %s", demo->count,
                       version);
    else if (demo->phase == DEMO_VOTING && demo->upgrades[demo->upgrade].closed_votes > 0)
        (void)snprintf(text, DEMO_DOING_MAX,
                       "the vote has closed too soon for this busy machine; try %u of %d",
                       demo->upgrades[demo->upgrade].closed_votes + 1, VOTES_MAX);
}

bool demo_upgrade_is_returning(const struct demo *demo)
{
    const struct demo_upgrade *upgrade = &demo->upgrades[demo->upgrade];
    return upgrade->failed_nodes > 0 && upgrade->stage.enrolled < demo->count;
}

void demo_upgrade_write_headline(const struct demo *demo, char text[DEMO_HEADLINE_MAX])
{
    const struct report_stage *stage = &demo->upgrades[demo->upgrade].stage;
    const char *version = demo_plans[demo->upgrade].version;
    const char *kind = demo->upgrade == 0 ? "a version that works" : "which is broken on purpose";
    if (demo->phase == DEMO_VOTING)
        (void)snprintf(text, DEMO_HEADLINE_MAX, "%sthe council votes on %s, %s",
                       demo->upgrade == 0 ? "" : "the network runs on " GOOD ", and ", version,
                       kind);
    else if (stage->halted == 0)
        (void)snprintf(text, DEMO_HEADLINE_MAX, "the chain will halt for %s, %s", version, kind);
    else if (demo_upgrade_is_returning(demo))
        (void)snprintf(text, DEMO_HEADLINE_MAX,
                       "the version %s has failed, and the agents bring back the previous one",
                       version);
    else if (stage->enrolled < demo->count)
        (void)snprintf(text, DEMO_HEADLINE_MAX, "the chain has halted, and the agents install %s",
                       version);
    else if (stage->attempt > 0)
        (void)snprintf(text, DEMO_HEADLINE_MAX,
                       "the network is back on the previous version, after %s has failed", version);
    else
        (void)snprintf(text, DEMO_HEADLINE_MAX, "the new version works: the network runs on %s",
                       version);
}

void demo_upgrade_describe_wait(const struct demo *demo, char text[DEMO_DOING_MAX])
{
    const struct demo_upgrade *upgrade = &demo->upgrades[demo->upgrade];
    const struct demo_chain *on = &demo->chains[upgrade->to];
    const char *version = demo_plans[demo->upgrade].version;
    int64_t left_s = upgrade->due_s - time(NULL), left_blocks = on->first + TRIAL - on->head;
    if (demo->phase == DEMO_VOTING)
        (void)snprintf(text, DEMO_DOING_MAX, "waiting for the votes on %s", version);
    else if (upgrade->stage.halted == 0)
        (void)snprintf(text, DEMO_DOING_MAX, "the chain halts for %s in %" PRId64 " s", version,
                       left_s > 0 ? left_s : 0);
    else if (upgrade->stage.enrolled == demo->count)
        (void)snprintf(text, DEMO_DOING_MAX, "%" PRId64 " more blocks until that is final",
                       left_blocks > 0 ? left_blocks : 0);
    else if (upgrade->failed_nodes > 0 && upgrade->stage.launched == 0)
        (void)snprintf(text, DEMO_DOING_MAX,
                       "%s has failed; waiting for the agents to bring back the previous version",
                       version);
    else
        (void)snprintf(text, DEMO_DOING_MAX, "waiting until all nodes see blocks again");
}

/* Returns the seconds from the last block of the old chain to the first block of the next, or 0 if
 * there is none yet. */
static double measure_standstill_s(const struct demo_upgrade *upgrade)
{
    int64_t from_ms = -1, to_ms = -1;
    for (uint32_t i = 0; i < upgrade->stage_count; i++) {
        const struct report_stage *stage = &upgrade->stages[i];
        from_ms = from_ms < 0 && !stage->blocks ? stage->time_ms : from_ms;
        to_ms = from_ms >= 0 && to_ms < 0 && stage->blocks ? stage->time_ms : to_ms;
    }
    return to_ms < 0 ? 0 : (double)(to_ms - from_ms) / 1000;
}

/* Returns the seconds from the halt until the last validator has seen a new block, or -1 if that
 * has not happened. */
static double measure_total_s(const struct demo_upgrade *upgrade, uint32_t validators)
{
    int64_t from_ms = -1;
    for (uint32_t i = 0; i < upgrade->stage_count; i++) {
        const struct report_stage *stage = &upgrade->stages[i];
        if (from_ms < 0 && !stage->blocks)
            from_ms = stage->time_ms;
        if (from_ms >= 0 && stage->enrolled == validators)
            return (double)(stage->time_ms - from_ms) / 1000;
    }
    return -1;
}

/* Says why an upgrade has no outcome to show, or returns NULL if it has one. */
static const char *explain_unfinished(const struct demo *demo, const struct demo_upgrade *upgrade)
{
    if (upgrade->stage_count == 0)
        return "the demo has ended before this upgrade began";
    if (!demo->chains[upgrade->from].halted)
        return "nothing was upgraded, since the chain has not halted for the plan";
    if (upgrade->stage.blocks && !upgrade->stage.proven)
        return "the demo has ended before the upgrade was final";
    return NULL;
}

/* Returns the outcome of one upgrade of the demo as a result row of the simulator. */
static struct result make_result_row(const struct demo *demo, const struct demo_upgrade *upgrade)
{
    const struct report_stage *stage = &upgrade->stage;
    struct result row = {.strategy = "draw",
                         .validators = demo->count,
                         .members = demo->count,
                         .agents = demo->count,
                         .done = stage->enrolled,
                         .makespan_s = measure_total_s(upgrade, demo->count),
                         .chain_stopped_for_good = !stage->blocks,
                         .stopped_why = "no chain has made a block since the plan's time",
                         .upgrade = {.kind = "fork",
                                     .attempt = stage->proven ? (int32_t)stage->attempt : -1,
                                     .attempts = stage->attempt + 1,
                                     .ready = stage->ready,
                                     .came = stage->enrolled,
                                     .needed = demo->count * 2 / 3 + 1,
                                     .signed_twice = count_double_signed_heights(demo),
                                     .standstill_s = measure_standstill_s(upgrade)}};
    const char *unfinished = explain_unfinished(demo, upgrade);
    if (unfinished) {
        (void)snprintf(row.verdict, sizeof row.verdict, "%s", unfinished);
        row.chain_stopped_for_good = false;
        row.upgrade.standstill_s = -1;
    }
    return row;
}

/* Returns whether all nodes came through the upgrade as intended: the first upgrade stays on its
 * new version, and the second rolls back. */
static bool ended_as_expected(const struct demo *demo, const struct result *rows, uint32_t upgrade)
{
    const struct report_upgrade *u = &rows[upgrade].upgrade;
    return u->attempt == (int32_t)upgrade && u->came == demo->count;
}

/* Fills in a result row for each upgrade. Returns whether both ended as expected and no height was
 * signed twice. */
bool demo_upgrade_judge(const struct demo *demo, struct result rows[DEMO_UPGRADES])
{
    bool good = true;
    for (uint32_t i = 0; i < DEMO_UPGRADES; i++) {
        rows[i] = make_result_row(demo, &demo->upgrades[i]);
        good = good && ended_as_expected(demo, rows, i) && rows[i].upgrade.signed_twice == 0;
    }
    return good;
}

/* Prints the outcome of each upgrade, and whether any height was signed twice. */
void demo_upgrade_findings(const struct demo *demo, const struct result rows[DEMO_UPGRADES])
{
    char length[WORDS_MAX];
    for (uint32_t i = 0; i < DEMO_UPGRADES; i++) {
        const struct report_upgrade *u = &rows[i].upgrade;
        const struct demo_upgrade *upgrade = &demo->upgrades[i];
        if (rows[i].verdict[0]) {
            demo_finding(demo, false, i == 0 ? "upgraded" : "returned", "%s: %s",
                         demo_plans[i].version, rows[i].verdict);
            continue;
        }
        if (upgrade->failed_nodes > 0)
            demo_finding(demo, i > 0, "failed", "%s%s did not start on %u of %u nodes",
                         demo_plans[i].version, i > 0 ? ", which is broken on purpose," : "",
                         upgrade->failed_nodes, demo->count);
        words_duration(length, words_ms(u->standstill_s));
        demo_finding(demo, ended_as_expected(demo, rows, i), i == 0 ? "upgraded" : "returned",
                     "%s: %u of %u validators see blocks of %s, after %s without any",
                     demo_plans[i].version, u->came, demo->count,
                     demo->chains[upgrade->to].view.genesis.chain_id, length);
    }
    demo_finding(demo, rows[0].upgrade.signed_twice == 0, "signatures",
                 "%u heights were signed on two chains with the same name",
                 rows[0].upgrade.signed_twice);
}
