/* Simulates the hosts: how long it takes to download a binary and to stop, rebuild and start a
 * node, and whether that succeeds. */
#include <assert.h>
#include <string.h>

#include "sim/upgrade/upgrade.h"
#include "coord/owner.h"

#define BOOT_MS 60000
#define DOWNLOAD_RETRY_MS 600000 /* a download is retried for so long before it fails */
/* Making a genesis from an export, or linking a backup again, takes the first time's duration
 * divided by this. */
#define REPEAT_DIVISOR 10

void network_draw_host_speeds(struct network *net)
{
    const struct upgrade_config *c = &net->config->upgrade;
    bool is_switch = net->plan.kind == LADDER_SWITCH || net->plan.kind == LADDER_SWITCH_SKIP;
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++) {
        struct network_host *host = &net->hosts[host_id];
        struct random random = random_stream(net->seed, NETWORK_PACE, host_id);
        host->prepare_ms = duration_draw_ms(&c->prepare, host_id, &random);
        host->backup_ms = duration_draw_ms(&c->backup, host_id, &random);
        host->export_ms = duration_draw_ms(&c->export, host_id, &random);
        /* A switch draws as much as with the default, so that --export shifts no start time. */
        if (is_switch && c->export.kind != DURATION_LOGNORMAL)
            (void)random_normal(&random);
        host->start_ms = duration_draw_ms(&c->start, host_id, &random);
    }
}

bool network_has_trouble(const struct network *net, uint32_t host_id, enum trouble trouble)
{
    return net->hosts[host_id].trouble_until_ms[trouble] > net->now_ms;
}

void network_set_node_running(struct network *net, uint32_t host_id, bool up)
{
    struct network_host *host = &net->hosts[host_id];
    if (host->node_up != up)
        trace_node(net->trace, net->now_ms, host->validator, up, host->data_attempt, host->branch);
    host->node_up = up;
    network_update_stage(net, host_id);
}

/* --- before the halt --- */

/* Returns whether a download of the new binary would succeed now, with the right checksum. */
static bool can_download_binary(const struct network *net, uint32_t host_id)
{
    return !network_has_trouble(net, host_id, TROUBLE_DOWNLOAD) &&
           !network_has_trouble(net, host_id, TROUBLE_CHECKSUM);
}

static network_event on_preparation_ended, on_task_ended;

void network_prepare_host(struct network *net, uint32_t host_id)
{
    const struct network_host *host = &net->hosts[host_id];
    bool room = !network_has_trouble(net, host_id, TROUBLE_DISK),
         fetches = host->prepared || can_download_binary(net, host_id);
    int64_t ms = host->prepared ? 0 : host->prepare_ms;
    network_schedule(net, room && fetches ? ms : DOWNLOAD_RETRY_MS, on_preparation_ended, host_id,
                     0);
}

/* Reports to the agent of host `who` whether the binary is there and the disk has room. An operator
 * who works by hand tries again after a failure. */
static void on_preparation_ended(struct network *net, const struct happening *happening)
{
    uint32_t host_id = happening->who;
    struct network_host *host = &net->hosts[host_id];
    if (host->host_down || host->lost)
        return;
    host->prepared |= can_download_binary(net, host_id);
    network_update_stage(net, host_id);
    bool ready = host->prepared && !network_has_trouble(net, host_id, TROUBLE_DISK);
    if (!ready && host->role == HOST_BY_HAND)
        network_prepare_host(net, host_id);
    network_step_agent(net, host_id, &(struct ladder_event){.kind = LADDER_PREPARED, .ok = ready});
}

/* --- tasks: stop, read the signing state, build, launch --- */

int64_t network_build_ms(const struct network_host *host, const struct ladder_rung *rung)
{
    int64_t ms = host->has_backup ? 0 : host->backup_ms;
    if (rung->form == FORM_DATA)
        return host->has_backup ? host->backup_ms / REPEAT_DIVISOR : ms;
    return ms + (host->exported ? 0 : host->export_ms) + host->export_ms / REPEAT_DIVISOR;
}

/* Returns how long an attempt must wait for a binary that is still being downloaded. */
static int64_t estimate_download_wait_ms(const struct network *net, uint32_t host_id,
                                         const struct ladder_rung *rung)
{
    const struct network_host *host = &net->hosts[host_id];
    return rung->new_program && !host->prepared && can_download_binary(net, host_id)
               ? host->prepare_ms
               : 0;
}

/* Returns how long the host takes to download and build what an attempt needs. The omniscient
 * operator goes straight to the rollback, but still pays for one start of the version that was
 * voted for, which is seen to fail at once. */
static int64_t estimate_build_task_ms(const struct network *net, uint32_t host_id,
                                      const struct ladder_rung *rung)
{
    struct network_host host = net->hosts[host_id];
    int64_t ms = estimate_download_wait_ms(net, host_id, rung);
    if (net->config->strategy == STRATEGY_OMNISCIENT && host.wants_agent && rung->attempt > 0 &&
        !host.has_backup) {
        struct ladder_rung voted = ladder_rung(net->plan.kind, net->last, net->policy.trial, 0);
        ms += estimate_download_wait_ms(net, host_id, &voted) + network_build_ms(&host, &voted) +
              host.start_ms + STOP_MS;
        host.has_backup = true;
        host.exported = voted.form != FORM_DATA;
    }
    return ms + network_build_ms(&host, rung);
}

static bool is_running_attempt(const struct network_host *host, const struct ladder_rung *rung)
{
    return host->node_up && host->data_attempt == rung->attempt;
}

/* Returns the steps, a bit for each, that the node's owner (coord/owner.h) takes for a stop or a
 * build. They end together here, as one task. */
static uint32_t list_owners_steps(const struct network_host *host, const struct ladder_effect *task)
{
    struct owner_record record = {.is_stopped = !host->node_up};
    const struct owner_sight sight = {.runs = host->node_up,
                                      .ladder = OWNER_LADDER_HOLDS,
                                      .is_return = !task->node.rung.new_program};
    uint32_t steps = 0;
    owner_ask(&record, CAUSE_LADDER, task->kind == LADDER_BUILD ? WANT_BUILD : WANT_STOP);
    while (owner_decide(&record, &sight).verb == OWNER_BEGIN) {
        steps |= 1U << record.doing.step;
        (void)owner_end_step(&record, true);
    }
    return steps;
}

void network_start_task(struct network *net, uint32_t host_id, const struct ladder_effect *task)
{
    struct network_host *host = &net->hosts[host_id];
    const struct ladder_rung *rung = &task->node.rung;
    bool same = host->busy && host->task.kind == task->kind &&
                host->task.node.rung.attempt == rung->attempt;
    int64_t ms = 0;
    if (task->kind == LADDER_LAUNCH && (is_running_attempt(host, rung) || same))
        return;
    uint32_t steps =
        task->kind == LADDER_STOP || task->kind == LADDER_BUILD ? list_owners_steps(host, task) : 0;
    if (steps & 1U << OWNER_STOP && host->node_up)
        ms += STOP_MS;
    if (task->kind == LADDER_LAUNCH)
        ms += host->start_ms;
    if (steps & 1U << OWNER_BUILD) {
        ms += estimate_build_task_ms(net, host_id, rung);
        host->starts_at_boot = false;
        network_set_node_running(net, host_id, false);
    }
    host->busy = true;
    host->task = *task;
    network_schedule(net, ms, on_task_ended, host_id, ++host->task_serial);
}

/* Marks the node as stopped, even across a reboot, and tells the agent. */
static void finish_stop_task(struct network *net, uint32_t host_id)
{
    net->hosts[host_id].starts_at_boot = false;
    network_set_node_running(net, host_id, false);
    network_step_agent(net, host_id, &(struct ladder_event){.kind = LADDER_STOPPED, .ok = true});
}

/* Reports the node's signing states to the agent. */
static void finish_read_task(struct network *net, uint32_t host_id)
{
    struct ladder_event event = {.kind = LADDER_SIGNED};
    event.signing.known = true;
    memcpy(event.signing.own, net->hosts[host_id].sign_state, sizeof event.signing.own);
    network_step_agent(net, host_id, &event);
}

/* Advances the node's signing state to the one in the task, if that is later. */
static void raise_signing_state(struct network_host *host, const struct ladder_effect *task)
{
    struct ladder_signed *sign_state = &host->sign_state[task->node.rung.new_id];
    if (ladder_signed_after(task->node.own, *sign_state))
        *sign_state = task->node.own;
}

/* Gives the node the data and genesis of the task's attempt, unless the disk is full or the binary
 * is missing. Reports the outcome to the agent or the operator. */
static void finish_build_task(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    const struct ladder_rung *rung = &host->task.node.rung;
    bool ok = !network_has_trouble(net, host_id, TROUBLE_DISK);
    if (rung->new_program && !host->prepared)
        ok &= host->prepared = can_download_binary(net, host_id);
    struct ladder_event event = {.kind = LADDER_BUILT,
                                 .built = {.attempt = rung->attempt, .ok = ok}};
    if (ok) {
        check_data(net, host_id, &host->task);
        host->has_backup = true;
        host->exported |= rung->form != FORM_DATA;
        host->data_attempt = rung->attempt;
        host->branch = 0;
        host->odd_genesis = rung->form == FORM_UPDATED && !host->task.node.borrow &&
                            network_has_trouble(net, host_id, TROUBLE_GENESIS);
        host->rung = *rung;
        host->head = height_before(rung->first, 1);
        raise_signing_state(host, &host->task);
        event.built.genesis[0] = (uint8_t)(1 + rung->attempt);
        event.built.genesis[1] = host->odd_genesis;
        if (rung->attempt > net->latest_attempt)
            net->latest_attempt = rung->attempt;
    }
    network_update_stage(net, host_id);
    if (host->role == HOST_BY_HAND)
        network_continue_by_hand(net, host_id, ok);
    else
        network_step_agent(net, host_id, &event);
}

/* Starts the node and joins it to its chain, unless the new binary exits at once. Reports the
 * outcome to the agent or the operator. */
static void finish_launch_task(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    bool ends = host->rung.new_program && network_has_trouble(net, host_id, TROUBLE_START);
    assert(host->data_attempt == host->task.node.rung.attempt);
    if (!ends) {
        check_start(net, host_id, &host->rung);
        raise_signing_state(host, &host->task);
        host->starts_at_boot = true;
        network_decide_tx_refusal(net, host_id);
        network_set_node_running(net, host_id, true);
    }
    network_step_agent(net, host_id,
                       &(struct ladder_event){.kind = ends ? LADDER_ENDED : LADDER_ANSWERED});
    if (host->role == HOST_BY_HAND)
        network_continue_by_hand(net, host_id, !ends);
    if (!ends)
        network_join_chain(net, host_id);
}

/* Completes the task of host `who`, unless it has been cancelled or replaced. */
static void on_task_ended(struct network *net, const struct happening *happening)
{
    static void (*const ends[])(struct network *,
                                uint32_t) = {[LADDER_STOP] = finish_stop_task,
                                             [LADDER_READ] = finish_read_task,
                                             [LADDER_BUILD] = finish_build_task,
                                             [LADDER_LAUNCH] = finish_launch_task};
    struct network_host *host = &net->hosts[happening->who];
    if (happening->what != host->task_serial)
        return;
    host->busy = false;
    ends[host->task.kind](net, happening->who);
}

/* --- the node as its agent sees it --- */

/* Returns whether a node that lagged at the halt can still get the last block: some node that has
 * it must still be running on the old chain. */
static bool can_fetch_last_block(const struct network *net)
{
    for (uint32_t host_id = 0; host_id < net->host_count; host_id++)
        if (net->hosts[host_id].node_up && net->hosts[host_id].has_last_block &&
            net->hosts[host_id].data_attempt == OLD_CHAIN)
            return true;
    return false;
}

void network_report_node_state(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    if (!net->halted || !host->node_up)
        return;
    if (host->data_attempt != OLD_CHAIN) {
        if (host->head.n >= host->rung.first.n)
            network_step_agent(net, host_id,
                               &(struct ladder_event){.kind = LADDER_BLOCK,
                                                      .block = {host->data_attempt, host->head}});
        return;
    }
    /* it is still executing the previous block */
    bool slow = !host->has_last_block && host->lag_until_ms > net->now_ms;
    if (!host->has_last_block && !slow)
        host->has_last_block = can_fetch_last_block(net);
    network_update_stage(net, host_id);
    struct height applied = height_before(net->last, slow ? 2 : 1);
    struct ladder_event event = {
        .kind = LADDER_NODE,
        .node = {.stored = host->has_last_block ? net->last : height_before(net->last, 1),
                 .applied = applied,
                 .time = network_old_block_time(net, applied)}};
    event.node.hash[0] = (uint8_t)(1 + host->has_last_block);
    network_step_agent(net, host_id, &event);
}

/* --- crashes of hosts --- */

void network_crash_host(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    network_stop_agent(net, host_id, false);
    host->host_down = true;
    host->reopening = false; /* after the boot it waits for its next turn */
    network_set_node_running(net, host_id, false);
    host->busy = false;
    host->task_serial++;
}

void network_on_host_booted(struct network *net, const struct happening *happening)
{
    uint32_t host_id = happening->who;
    struct network_host *host = &net->hosts[host_id];
    if (host->lost || !host->host_down)
        return;
    host->host_down = false;
    network_set_node_running(net, host_id, host->starts_at_boot);
    if (host->node_up && host->data_attempt != OLD_CHAIN)
        network_join_chain(net, host_id);
    network_start_agent(net, host_id);
    if (host->role == HOST_BY_HAND && net->call.number &&
        (!host->node_up || host->is_operator_waiting))
        network_schedule(net, BOOT_MS, network_on_operator_ready, host_id, net->call.number);
    host->is_operator_waiting = false;
}
