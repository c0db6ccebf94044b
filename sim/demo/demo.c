#define _GNU_SOURCE /* prctl() */

#include "sim/demo/demo.h"

#include <czmq.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/base/input.h"
#include "sim/demo/internal.h"

#define REPORT_MS 10000 /* for the supervisor to say why a process has ended */
#define TICK_MS 100
#define ASK_AGAIN_MS 500
#define START_LIMIT_MS 120000 /* of the phases before the turns */
#define TURN_BLOCKS 40        /* of one turn, with what it waits for, at the very most */
#define STATUS_UNTRUE 3
#define ORDER_WORDS 24
#define PROPOSE_MS 1000 /* that a block waits for a proposer that is down, at least */

bool demo_fail(struct demo *demo)
{
    demo->failed = true;
    return false;
}

/* --- phases --- */

static bool network_start(struct demo *demo)
{
    const struct demo_options *options = &demo->options;
    char net[DEVNET_PATH_MAX], log[DEVNET_PATH_MAX], count[16], floor[24], port[16];
    char block[INPUT_DURATION_MAX], empty[INPUT_DURATION_MAX], propose[INPUT_DURATION_MAX];
    char vote[INPUT_DURATION_MAX];
    bool dcl = options->number[DEMO_CHAIN] == CHAIN_DCL;
    int64_t block_ms = (int64_t)options->number[DEMO_BLOCK_TIME];
    char *words[] = {"stagger",
                     "devnet",
                     "--external-nodes",
                     "--dir",
                     net,
                     "--chain",
                     dcl ? "dcl" : "kira",
                     "--chain-id",
                     demo->charter.chain_id,
                     "--validators",
                     count,
                     "--min-validators",
                     floor,
                     "--base-port",
                     port,
                     "--block-time",
                     block,
                     "--empty-blocks",
                     empty,
                     "--timeout-propose",
                     propose,
                     demo->options.given[DEMO_UPGRADE] ? "--proposal-time" : NULL,
                     vote,
                     NULL};
    (void)snprintf(net, sizeof net, "%.800s/net", demo->dir);
    (void)snprintf(log, sizeof log, "%.800s/net.log", demo->dir);
    (void)snprintf(count, sizeof count, "%u", demo->count);
    (void)snprintf(floor, sizeof floor, "%" PRIu64, demo->charter.min_validators);
    (void)snprintf(port, sizeof port, "%u", demo->base_port);
    input_duration_text(block_ms, block);
    input_duration_text(demo_upgrade_get_vote_s(demo) * 1000, vote);
    input_duration_text(block_ms > PROPOSE_MS ? block_ms : PROPOSE_MS, propose);
    bool idles = dcl && !options->given[DEMO_EMERGENCY];
    input_duration_text(idles ? 3 * block_ms : block_ms, empty); /* DCL's ten minutes are long */
    demo->phase = DEMO_NETWORK;
    return demo_child_start(&demo->devnet, words, log, &demo->fault) || demo_fail(demo);
}

bool demo_start_agent(struct demo *demo, uint32_t validator)
{
    char config[DEVNET_PATH_MAX], log[DEVNET_PATH_MAX];
    char *words[] = {"stagger", "run", "--config", config, NULL};
    demo_file(demo, "agent", validator, "agent.conf", config);
    demo_file(demo, "agent", validator, "log", log);
    return demo_child_start(&demo->nodes[validator].agent, words, log, &demo->fault) ||
           demo_fail(demo);
}

static bool agents_start(struct demo *demo)
{
    if (!demo_place_agents(demo))
        return demo_fail(demo);
    for (uint32_t i = 0; i < demo->count; i++)
        if (!demo_start_agent(demo, i))
            return false;
    demo->phase = DEMO_AGENTS;
    return true;
}

static void network_step(struct demo *demo)
{
    char path[DEVNET_PATH_MAX];
    (void)snprintf(path, sizeof path, "%.800s/net/devnet.json", demo->dir);
    if (!devnet_exists(path) || !demo_keys_ready(demo))
        return;
    (void)snprintf(path, sizeof path, "%.800s/net", demo->dir);
    demo->net_open = devnet_dir_open(path, &demo->net, &demo->fault);
    if (!demo->net_open) {
        demo_fail(demo);
        return;
    }
    demo->judge = judge_create(&demo->net.genesis, &demo->charter,
                               (int64_t)demo->options.number[DEMO_BLOCK_TIME]);
    (void)agents_start(demo);
}

/* Returns whether the latest block shows a signature of every validator. The first block shows none. */
static bool have_all_signed(const struct demo *demo)
{
    bool all = judge_head(demo->judge) > 1;
    for (uint32_t i = 0; all && i < demo->count; i++)
        all = view_signed_lately(judge_view(demo->judge), i, 1);
    return all;
}

static bool do_all_nodes_answer(const struct demo *demo)
{
    bool all = true;
    for (uint32_t i = 0; i < demo->count; i++)
        all = all && demo->nodes[i].version[0];
    return all;
}

static bool has_any_permit(const struct demo *demo)
{
    bool any = false;
    for (uint32_t i = 0; i < demo->count; i++)
        any = any || judge_turn(demo->judge, i).permit;
    return any;
}

/* Asks each agent that has not accepted yet to install the new version. Returns whether all have. */
static bool ask_all_to_patch(struct demo *demo)
{
    static const char *const words[] = {"reboot", "--to", DEMO_VERSION_NEW, NULL};
    bool all = true;
    for (uint32_t i = 0; i < demo->count && !demo->failed; i++)
        all = demo_order(demo, i, words) && all;
    return all;
}

/* Begins the story once all validators sign. For turns, the agents are asked at the first block, so
 * that they are in the queue of the first draw; the judge then begins with that draw at the latest. */
static void agents_step(struct demo *demo)
{
    const bool *given = demo->options.given;
    if (!given[DEMO_CRASH] && !given[DEMO_UPGRADE] && !given[DEMO_EMERGENCY] &&
        judge_head(demo->judge) > 0 && do_all_nodes_answer(demo))
        (void)ask_all_to_patch(demo);
    if (!have_all_signed(demo) && !has_any_permit(demo))
        return;
    judge_begin(demo->judge);
    if (given[DEMO_UPGRADE])
        (void)demo_upgrade_begin(demo);
    else if (given[DEMO_EMERGENCY])
        demo_emergency_begin(demo);
    else if (given[DEMO_CRASH])
        demo_crash_begin(demo);
    else
        demo->phase = DEMO_ASKING;
}

static bool order_give(struct demo *demo, uint32_t validator, const char *const *order)
{
    struct demo_node *node = &demo->nodes[validator];
    char config[DEVNET_PATH_MAX], log[DEVNET_PATH_MAX];
    const char *words[ORDER_WORDS] = {"stagger"};
    size_t count = 1;
    while (order[count - 1] && count < ORDER_WORDS - 3) {
        words[count] = order[count - 1];
        count++;
    }
    words[count] = "--config";
    words[count + 1] = demo_file(demo, "agent", validator, "agent.conf", config);
    demo_file(demo, "agent", validator, "order.log", log);
    node->ask_again_ms = zclock_mono() + ASK_AGAIN_MS;
    return demo_child_start(&node->ask, (char *const *)words, log, &demo->fault) || demo_fail(demo);
}

/* An agent that has not got as far refuses, and is asked again. */
bool demo_order(struct demo *demo, uint32_t validator, const char *const *words)
{
    struct demo_node *node = &demo->nodes[validator];
    if (node->asked || node->ask.runs)
        return node->asked;
    node->asked =
        node->ask.pid > 0 && WIFEXITED(node->ask.status) && WEXITSTATUS(node->ask.status) == 0;
    node->ask.pid = 0;
    if (!node->asked && zclock_mono() >= node->ask_again_ms)
        (void)order_give(demo, validator, words);
    return node->asked;
}

void demo_forget_orders(struct demo *demo)
{
    for (uint32_t i = 0; i < demo->count; i++) {
        demo->nodes[i].asked = false;
        demo->nodes[i].ask = (struct demo_child){.pid = 0};
    }
}

static void asking_step(struct demo *demo)
{
    if (ask_all_to_patch(demo))
        demo->phase = DEMO_TURNS;
}

static void turns_step(struct demo *demo)
{
    if (judge_back(demo->judge) == demo->count)
        demo->phase = DEMO_OVER;
}

static void phase_step(struct demo *demo)
{
    static void (*const steps[])(struct demo *) = {[DEMO_NETWORK] = network_step,
                                                   [DEMO_AGENTS] = agents_step,
                                                   [DEMO_ASKING] = asking_step,
                                                   [DEMO_TURNS] = turns_step,
                                                   [DEMO_CRASHING] = demo_crash_await_miss,
                                                   [DEMO_CRASHED] = demo_crash_await_refusal,
                                                   [DEMO_RECOVERING] = demo_crash_await_turn,
                                                   [DEMO_AGREEING] = demo_emergency_agree,
                                                   [DEMO_CALLING] = demo_emergency_call,
                                                   [DEMO_VOTING] = demo_upgrade_vote,
                                                   [DEMO_CROSSING] = demo_upgrade_cross};
    if (!demo->failed && demo->phase != DEMO_OVER)
        steps[demo->phase](demo);
}

/* --- what can go wrong --- */

/* Reads the supervisor's line about the end of the chain process. That comes a moment after the
 * process has released its lock. */
static void await_chain_report(struct demo *demo, char line[DEVNET_LINE_MAX])
{
    char room[DEVNET_TEXT_MAX];
    const char *name = devnet_process_name(DEVNET_CHAIN, room);
    int64_t end_ms = zclock_mono() + REPORT_MS;
    devnet_log_tail(demo->devnet.log, line);
    while (!strstr(line, name) && demo->signal == 0 && zclock_mono() < end_ms) {
        demo_wait(demo, TICK_MS);
        devnet_log_tail(demo->devnet.log, line);
    }
}

/* The chain process is the devnet's child, which tells of its end in the log and stays. */
static void network_check(struct demo *demo)
{
    char line[DEVNET_LINE_MAX];
    if (!demo->devnet.runs) {
        devnet_ended_text("the network's supervisor", demo->devnet.log, demo->devnet.status,
                          &demo->fault);
        demo_fail(demo);
    } else if (demo->net_open && devnet_lock_holder(&demo->net, DEVNET_CHAIN) == 0) {
        await_chain_report(demo, line);
        (void)fault_set(&demo->fault, "the chain process has exited: %s", line);
        demo_fail(demo);
    }
}

static void children_check(struct demo *demo)
{
    char name[32];
    if (!demo->failed)
        network_check(demo);
    for (uint32_t i = 0; i < demo->count && !demo->failed; i++) {
        const struct demo_child *agent = &demo->nodes[i].agent, *key = &demo->nodes[i].key;
        bool no_key = !key->runs && key->status != 0;
        (void)snprintf(name, sizeof name, "agent %u", i);
        if (!no_key && (agent->pid == 0 || agent->runs))
            continue;
        devnet_ended_text(name, (no_key ? key : agent)->log, (no_key ? key : agent)->status,
                          &demo->fault);
        demo_fail(demo);
    }
}

/* Whom the phases before the turns wait for. */
static void late_fault(struct demo *demo)
{
    char line[DEVNET_LINE_MAX] = "";
    const char *what = demo->phase == DEMO_NETWORK  ? "the chain process does not answer"
                       : demo->phase == DEMO_AGENTS ? "not every node is signing"
                                                    : "not every agent accepts the order";
    uint32_t who = 0;
    while (who + 1 < demo->count &&
           (demo->phase == DEMO_ASKING ? demo->nodes[who].asked
                                       : demo->judge && view_live(judge_view(demo->judge), who)))
        who++;
    if (demo->phase == DEMO_NETWORK)
        devnet_log_tail(demo->devnet.log, line);
    else
        devnet_log_tail(demo->phase == DEMO_ASKING ? demo->nodes[who].ask.log
                                                   : demo->nodes[who].agent.log,
                        line);
    (void)fault_set(&demo->fault, "after %d s %s (validator %u: %s); --keep keeps the logs",
                    START_LIMIT_MS / 1000, what, who, line[0] ? line : "nothing said");
    demo_fail(demo);
}

/* Late in the turns is an end like any other: the summary says what is not true. */
static void time_check(struct demo *demo)
{
    if (demo->failed || demo->phase == DEMO_OVER || zclock_mono() < demo->limit_ms)
        return;
    if (demo->phase < DEMO_TURNS) {
        late_fault(demo);
        return;
    }
    (void)fault_set(&demo->fault,
                    "its time has run out in the phase \"%s\", as it can on a busy machine: pass a "
                    "longer --block-time",
                    demo_describe_phase(demo));
    demo->phase = DEMO_OVER;
}

static void limit_move(struct demo *demo, enum demo_phase before)
{
    const uint64_t *number = demo->options.number;
    if (demo->phase != DEMO_TURNS || before == DEMO_TURNS)
        return;
    demo->limit_ms = zclock_mono() + demo->count * (int64_t)(number[DEMO_REBOOT] +
                                                             TURN_BLOCKS * number[DEMO_BLOCK_TIME]);
}

/* --- the whole --- */

static bool prepare(struct demo *demo)
{
    uint64_t quorum = demo->options.given[DEMO_CRASH] ? demo->count - 1 : demo->count * 2 / 3 + 1;
    bool dcl = demo->options.number[DEMO_CHAIN] == CHAIN_DCL;
    demo->charter = charter_default(dcl ? "dcl-demo-1" : "kira-demo-1", quorum,
                                    (int64_t)demo->options.number[DEMO_BLOCK_TIME]);
    demo->start_ms = demo->said_ms = zclock_mono();
    demo->limit_ms = demo->start_ms + START_LIMIT_MS;
    if (!demo_place_make(demo) ||
        !devnet_port_choose(2 * demo->count + 2, &demo->base_port, &demo->fault) ||
        !demo_page_open(demo))
        return demo_fail(demo);
    return network_start(demo) && demo_keys_make(demo);
}

static void follow(struct demo *demo)
{
    while (!demo->failed && demo->signal == 0 && demo->phase != DEMO_OVER) {
        enum demo_phase before = demo->phase;
        demo_wait(demo, TICK_MS);
        demo_watch(demo);
        phase_step(demo);
        limit_move(demo, before);
        children_check(demo);
        time_check(demo);
        demo_table(demo);
        demo_page_serve(demo);
    }
}

static bool signals_open(struct demo *demo)
{
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    demo->signals = devnet_signals((int[]){SIGINT, SIGTERM, SIGHUP, SIGCHLD, 0});
    return demo->signals >= 0;
}

static void close_all(struct demo *demo)
{
    demo_children_end(demo);
    if (demo->net_open) {
        (void)unlink(demo->net.socket);
        demo_upgrade_set_hurry(demo, false);
        devnet_dir_close(&demo->net);
    }
    demo_place_remove(demo);
    demo_upgrade_clear(demo);
    json_decref(demo->emergency.roll_call);
    json_decref(demo->crash.verdict);
    judge_destroy(&demo->judge);
    if (demo->store)
        store_close(&demo->store);
    free(demo->downs);
    free(demo->dir);
    close(demo->signals);
}

static int demo_run(struct demo *demo)
{
    int status = 1;
    demo->count = (uint32_t)demo->options.number[DEMO_VALIDATORS];
    demo->terminal = isatty(STDOUT_FILENO) == 1;
    demo_environment_clean();
    if (prepare(demo))
        follow(demo);
    demo_table_clear(demo);
    if (demo->signal > 0)
        status = 128 + demo->signal;
    else if (!demo->failed && demo->options.given[DEMO_EMERGENCY])
        status = demo_emergency_end(demo) ? 0 : STATUS_UNTRUE;
    else if (!demo->failed)
        status = demo_end(demo) ? 0 : STATUS_UNTRUE;
    else if (demo->judge && !demo->options.given[DEMO_EMERGENCY])
        demo_write_failure_page(demo);
    if (status == STATUS_UNTRUE && *demo->fault.text)
        printf("\nThe demo has failed: %s.\n", demo->fault.text);
    demo_page_close(demo, status == 0);
    close_all(demo);
    if (demo->failed && demo->signal == 0)
        fprintf(stderr, "stagger demo: %s\n", demo->fault.text);
    return status;
}

int demo_main(int argc, char **argv)
{
    struct demo *demo = array_new(1, sizeof *demo);
    int status = 1;
    if (!demo_options_read(argc, argv, &demo->options, &demo->fault)) {
        fprintf(stderr, "stagger demo: %s\n", demo->fault.text);
    } else if (demo->options.given[DEMO_HELP]) {
        demo_usage(stdout);
        status = fflush(stdout) == 0 && !ferror(stdout) ? 0 : 1;
    } else if (!signals_open(demo)) {
        fputs("stagger demo: signals cannot be held; free file descriptors\n", stderr);
    } else {
        status = demo_run(demo);
    }
    free(demo);
    return status;
}
