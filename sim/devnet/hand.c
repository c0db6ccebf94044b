/* What one does to a devnet by hand, from another terminal. */
#include <czmq.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "sim/devnet/internal.h"

#define LOOK_MS 50
#define STOP_MS 10000

/* --- start --- */

static bool supervisor_ask(const struct devnet_dir *dir, uint32_t process, struct fault *fault)
{
    pid_t supervisor = devnet_lock_holder(dir, DEVNET_SUPERVISOR);
    union sigval value = {.sival_int = process == DEVNET_CHAIN ? -1 : (int)process};
    if (supervisor > 0 && sigqueue(supervisor, DEVNET_SIGNAL_START, value) == 0)
        return true;
    return fault_set(fault, "%s: no devnet runs here; `stagger devnet --dir DIR` starts it whole",
                     dir->path);
}

static bool start(const struct devnet_dir *dir, uint32_t process, struct fault *fault)
{
    char log[DEVNET_PATH_MAX], name[DEVNET_TEXT_MAX], line[DEVNET_LINE_MAX];
    int64_t until = zclock_mono() + DEVNET_UP_TIMEOUT_MS;
    pid_t runs = devnet_lock_holder(dir, process);
    devnet_process_name(process, name);
    if (runs > 0) {
        printf("%s runs already (process %ld)\n", name, (long)runs);
        return true;
    }
    pid_t before = devnet_lock_last(dir, process);
    devnet_process_file(dir, process, "log", log);
    int writable = devnet_log_open(log, fault); /* without one the supervisor starts nothing */
    if (writable < 0)
        return false;
    (void)close(writable);
    if ((process != DEVNET_CHAIN && !devnet_port_check(dir, process, fault)) ||
        !supervisor_ask(dir, process, fault))
        return false;
    while (!devnet_process_up(dir, process)) {
        if (devnet_lock_last(dir, process) != before && devnet_lock_holder(dir, process) == 0) {
            devnet_log_tail(log, line);
            return fault_set(fault, "%s has exited: %s", name, line);
        }
        if (devnet_lock_holder(dir, DEVNET_SUPERVISOR) == 0)
            return fault_set(fault, "%s: the devnet has stopped", dir->path);
        if (zclock_mono() > until)
            return fault_set(fault, "%s does not answer; see %s", name, log);
        (void)poll(NULL, 0, LOOK_MS);
    }
    printf("%s runs (process %ld)\n", name, (long)devnet_lock_holder(dir, process));
    return devnet_public_write(dir, false, fault);
}

/* --- stop and kill --- */

static bool end(const struct devnet_dir *dir, uint32_t process, bool kill, struct fault *fault)
{
    char name[DEVNET_TEXT_MAX];
    devnet_process_name(process, name);
    if (devnet_lock_holder(dir, process) == 0) {
        printf("%s does not run\n", name);
        return true;
    }
    (void)devnet_process_end(dir, process, kill ? SIGKILL : SIGTERM, STOP_MS);
    if (devnet_lock_holder(dir, process) != 0)
        return fault_set(fault, "%s still runs after %d s; `kill` instead of `stop` ends it", name,
                         STOP_MS / 1000);
    printf("%s has %s\n", name, kill ? "been killed" : "stopped");
    return devnet_public_write(dir, false, fault);
}

static bool end_whole(const struct devnet_dir *dir, struct fault *fault)
{
    pid_t supervisor = devnet_lock_holder(dir, DEVNET_SUPERVISOR);
    if (supervisor > 0) {
        (void)devnet_process_end(dir, DEVNET_SUPERVISOR, SIGTERM, DEVNET_STOP_TIMEOUT_MS);
        if (devnet_lock_holder(dir, DEVNET_SUPERVISOR) == supervisor)
            return fault_set(fault,
                             "%s: the supervisor (process %ld) still runs after %d s; see %s/log",
                             dir->path, (long)supervisor, DEVNET_STOP_TIMEOUT_MS / 1000, dir->path);
    }
    uint32_t left = devnet_processes_end(dir, true);
    (void)unlink(dir->socket);
    devnet_public_remove(dir);
    if (supervisor > 0)
        printf("devnet %s has stopped\n", dir->genesis.chain_id);
    else if (left > 0)
        printf("devnet %s had lost its supervisor; ended what was left, %u process%s\n",
               dir->genesis.chain_id, left, left == 1 ? "" : "es");
    else
        printf("devnet %s does not run\n", dir->genesis.chain_id);
    return true;
}

/* --- status --- */

static void node_print(const struct devnet_dir *dir, uint32_t node)
{
    struct devnet_state state;
    pid_t pid = devnet_lock_holder(dir, node);
    printf("%-6u %-6u ", node, devnet_node_port(dir, node));
    if (pid == 0)
        printf("%-9s\n", "stopped");
    else if (!devnet_ask(dir, node, 2000, &state))
        printf("%-9ld does not answer\n", (long)pid);
    else
        printf("%-9ld %-9" PRId64 " %-5s %s\n", (long)pid, state.height,
               state.power > 0 ? "in" : "out", state.catching_up ? "catching up" : "");
}

static int status_print(const struct devnet_dir *dir)
{
    pid_t supervisor = devnet_lock_holder(dir, DEVNET_SUPERVISOR);
    pid_t chain = devnet_lock_holder(dir, DEVNET_CHAIN);
    printf("devnet %s in %s: ", dir->genesis.chain_id, dir->path);
    printf(supervisor > 0 ? "supervisor %ld, " : "no supervisor, ", (long)supervisor);
    printf(chain > 0 ? "chain process %ld\n\n" : "no chain process\n\n", (long)chain);
    printf("%-6s %-6s %-9s %-9s %s\n", "node", "port", "process", "height", "set");
    for (uint32_t i = 0; i < devnet_count_nodes(dir); i++)
        node_print(dir, i);
    return supervisor > 0 ? 0 : 3;
}

int devnet_hand(const struct devnet_options *options, const struct devnet_dir *dir)
{
    struct fault fault;
    bool good = true;
    bool is_for_validator = options->action == DEVNET_CLAIM || options->action == DEVNET_JAIL ||
                            options->action == DEVNET_UNJAIL;
    if (options->action == DEVNET_STATUS)
        return status_print(dir);
    if (options->action == DEVNET_STOP)
        good = end_whole(dir, &fault);
    else if (options->process != DEVNET_CHAIN && options->process >= devnet_count_nodes(dir))
        good = fault_set(&fault, "there is no node %u; the nodes are 0 to %u", options->process,
                         devnet_count_nodes(dir) - 1);
    else if (is_for_validator && options->process >= dir->genesis.count)
        good = fault_set(&fault, "node %u is not a validator", options->process);
    else if (options->action == DEVNET_CLAIM)
        good = devnet_claim(dir, options->process, &fault);
    else if (options->action == DEVNET_JAIL || options->action == DEVNET_UNJAIL)
        good = devnet_jail_set(dir, options->process, options->action == DEVNET_JAIL, &fault);
    else if (options->action == DEVNET_START)
        good = start(dir, options->process, &fault);
    else
        good = end(dir, options->process, options->action == DEVNET_KILL, &fault);
    return good ? 0 : devnet_fail(&fault);
}
