/* The beginning of the demo with --crash, in which a validator refuses to go down.
 *
 *     the last validator's host crashes --> the first one is asked to restart, and refuses
 *         --> that host boots --> the first one takes its turn --> all others are asked
 *
 * The network can spare one validator. The refusal is quoted from `stagger status`, and the blocks
 * show whether it was kept. */
#include <czmq.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "sim/demo/internal.h"

#define NEXT 0           /* the validator that is asked first */
#define REFUSED_BLOCKS 9 /* for which the refusal is shown: three draws */
#define STORY_BLOCKS 100
#define PATIENCE_MS 60000

uint32_t demo_crash_get_victim(const struct demo *demo)
{
    return demo->count - 1;
}

void demo_crash_begin(struct demo *demo)
{
    struct demo_node *node = &demo->nodes[demo_crash_get_victim(demo)];
    judge_excuse_crash(demo->judge, demo_crash_get_victim(demo));
    (void)kill(node->agent.pid, SIGKILL); /* first, or it would restart its node at once */
    if (node->pid > 0)
        (void)kill(node->pid, SIGKILL);
    node->agent.pid = 0;
    node->agent.runs = false;
    node->has_crashed = true;
    demo->limit_ms =
        zclock_mono() + PATIENCE_MS + STORY_BLOCKS * (int64_t)demo->options.number[DEMO_BLOCK_TIME];
    demo->phase = DEMO_CRASHING;
}

void demo_crash_await_miss(struct demo *demo)
{
    if (!judge_all_live(demo->judge))
        demo->phase = DEMO_CRASHED;
}

/* Keeps the verdict of the latest status, and the first refusal that comes. */
static void read_verdict(struct demo *demo)
{
    struct demo_crash *crash = &demo->crash;
    json_t *status = json_load_file(crash->status.log, 0, NULL);
    json_decref(crash->verdict);
    crash->verdict = json_incref(json_object_get(status, "verdict"));
    crash->status.pid = 0;
    const char *refusal = json_string_value(json_object_get(crash->verdict, "refusal"));
    if (refusal && crash->refused_at == 0) {
        (void)snprintf(crash->refusal, sizeof crash->refusal, "%s; %s",
                       json_string_value(json_object_get(crash->verdict, "sentence")), refusal);
        crash->refused_at = judge_head(demo->judge);
    }
    json_decref(status);
}

/* Asks the next validator's agent for its verdict, once for each block. */
static void ask_for_verdict(struct demo *demo)
{
    struct demo_crash *crash = &demo->crash;
    char config[DEVNET_PATH_MAX], log[DEVNET_PATH_MAX];
    char *words[] = {"stagger", "status", "--json", "--config", config, NULL};
    if (crash->status.runs)
        return;
    if (crash->status.pid > 0)
        read_verdict(demo);
    if (crash->asked_at == judge_head(demo->judge))
        return;
    crash->asked_at = judge_head(demo->judge);
    demo_file(demo, "agent", NEXT, "agent.conf", config);
    (void)unlink(demo_file(demo, "agent", NEXT, "status.log", log));
    if (!demo_child_start(&crash->status, words, log, &demo->fault))
        (void)demo_fail(demo);
}

void demo_crash_await_refusal(struct demo *demo)
{
    static const char *const patch[] = {"reboot", "--to", DEMO_VERSION_NEW, NULL};
    if (!demo_order(demo, NEXT, patch))
        return;
    ask_for_verdict(demo);
    if (demo->crash.refused_at > 0 &&
        judge_head(demo->judge) >= demo->crash.refused_at + REFUSED_BLOCKS &&
        demo_start_agent(demo, demo_crash_get_victim(demo)))
        demo->phase = DEMO_RECOVERING;
}

void demo_crash_await_turn(struct demo *demo)
{
    if (judge_get_recovery(demo->judge).n > 0)
        demo->nodes[demo_crash_get_victim(demo)].has_crashed = false;
    if (judge_turn(demo->judge, NEXT).paused.n == 0) {
        ask_for_verdict(demo);
        return;
    }
    json_decref(demo->crash.verdict);
    demo->crash.verdict = NULL;
    demo->phase = DEMO_ASKING;
}

const char *demo_crash_describe_node(const struct demo *demo, uint32_t validator)
{
    bool is_back = judge_get_recovery(demo->judge).n > 0;
    if (demo->phase == DEMO_CRASHING)
        return "";
    if (demo->phase != DEMO_CRASHED && demo->phase != DEMO_RECOVERING)
        return NULL;
    if (validator == demo_crash_get_victim(demo) && is_back)
        return "is back from its crash, and signs";
    if (validator == demo_crash_get_victim(demo))
        return demo->phase == DEMO_CRASHED ? "has crashed" : "is starting again";
    if (validator == NEXT && demo->crash.refused_at > 0 && !is_back)
        return "refuses to go down: too few would stay live";
    return NULL;
}

bool demo_crash_was_refused(const struct demo *demo)
{
    uint64_t back = judge_get_recovery(demo->judge).n;
    return demo->crash.refused_at > 0 && back > 0 && judge_turn(demo->judge, NEXT).paused.n > back;
}

void demo_crash_print_finding(const struct demo *demo)
{
    if (demo_crash_was_refused(demo))
        demo_finding(demo, true, "refusal",
                     "validator %d waited for the crashed validator %u, which signed block %" PRIu64
                     ", and paused in %" PRIu64,
                     NEXT, demo_crash_get_victim(demo), judge_get_recovery(demo->judge).n,
                     judge_turn(demo->judge, NEXT).paused.n);
    else
        demo_finding(
            demo, false, "refusal",
            "validator %d was not seen to refuse, and to pause after validator %u was back", NEXT,
            demo_crash_get_victim(demo));
}

const char *demo_crash_tell_refusal(const struct demo *demo, char text[2 * FAULT_MAX])
{
    char end[100] = "";
    if (demo->crash.refused_at == 0)
        return NULL;
    if (demo_crash_was_refused(demo))
        (void)snprintf(end, sizeof end, " It took its turn after validator %u was back.",
                       demo_crash_get_victim(demo));
    (void)snprintf(text, 2 * FAULT_MAX,
                   "While validator %u was down after a crash, validator %d refused to go down. "
                   "Its agent said: \"%s\".%s",
                   demo_crash_get_victim(demo), NEXT, demo->crash.refusal, end);
    return text;
}
