/* Finds how much voting power would have had to upgrade unattended for this run's halt not to be
 * long.
 *
 * All hosts begin by hand. Then they get an agent one by one, in a random order but those first
 * that had one in the run, until more than two thirds of the power is back in time. */
#include <stdlib.h>

#include "sim/upgrade/upgrade.h"

#define QUORUM (2.0 / 3)
#define WHOLE 1000
#define STREAM_UNATTENDED 500

struct candidate {
    double share; /* of the voting power; 0 if no agent could upgrade the host */
    bool was_unattended;
    bool is_able;     /* it is in time with an agent, */
    bool is_punctual; /* and by hand too */
};

/* Returns how long the host can wait for its operator and still be in time. That is negative if it
 * is late anyway. */
static int64_t measure_slack_ms(const struct network *net, const struct network_host *host)
{
    static const enum trouble fatal[] = {TROUBLE_GENESIS, TROUBLE_START, TROUBLE_BLOCKS,
                                         TROUBLE_SPLIT};
    const struct ladder_rung rung = ladder_rung(net->plan.kind, net->last, net->policy.trial, 0);
    int64_t halt_ms = net->config->upgrade.halt_ms;
    struct network_host fresh = *host;
    fresh.has_backup = fresh.exported = false;
    int64_t download_ms = host->prepare_ms > halt_ms ? host->prepare_ms : 0; /* it begins again */
    int64_t slack_ms = net->config->long_ms - STOP_MS - download_ms -
                       network_build_ms(&fresh, &rung) - host->start_ms;
    bool is_late = host->lost || (host->reaction_ms != PEOPLE_NEVER_MS &&
                                  host->trouble_until_ms[TROUBLE_ASLEEP] > halt_ms + slack_ms);
    for (size_t i = 0; i < sizeof fatal / sizeof *fatal; i++)
        is_late |= host->trouble_until_ms[fatal[i]] > halt_ms + slack_ms;
    return is_late ? -1 : slack_ms;
}

/* Returns whether the host is lost, or kept down by a late operator until the halt is long. */
static bool is_absent(const struct network *net, const struct network_host *host)
{
    int64_t long_at_ms = net->config->upgrade.halt_ms + net->config->long_ms;
    return host->lost || (host->reaction_ms != PEOPLE_NEVER_MS &&
                          host->trouble_until_ms[TROUBLE_ASLEEP] > long_at_ms);
}

/* Lists the members in a random order. One that was unattended gets an operator like the others.
 * The caller frees the list. */
static struct candidate *list_candidates(const struct network *net)
{
    struct random random = random_stream(net->seed, STREAM_UNATTENDED, 0);
    struct candidate *list = array_new(net->members, sizeof *list);
    for (uint32_t i = 0; i < net->members; i++) {
        const struct network_host *host = &net->hosts[net->member_hosts[i]];
        int64_t slack_ms = measure_slack_ms(net, host), wait_ms = host->reaction_ms;
        if (wait_ms == 0)
            wait_ms = people_wait_ms(net->config, net->seed, net->member_hosts[i],
                                     net->config->upgrade.halt_ms, &random);
        uint64_t place = random_below(&random, i + 1);
        list[i] = list[place];
        double share = is_absent(net, host) ? 0 : (double)host->power / (double)net->power;
        list[place] = (struct candidate){share, host->reaction_ms == 0, slack_ms >= 0,
                                         wait_ms != PEOPLE_NEVER_MS && wait_ms <= slack_ms};
    }
    return list;
}

/* Returns the unattended share at which enough power is in time, or 2 if there is none. */
static double find_needed_share(const struct candidate *list, uint32_t count, bool do_hands_count)
{
    double unattended = 0, in_time = 0;
    for (uint32_t i = 0; do_hands_count && i < count; i++)
        in_time += list[i].is_punctual ? list[i].share : 0;
    if (in_time > QUORUM)
        return 0;
    for (int pass = 0; pass < 2; pass++)
        for (const struct candidate *one = list; one < list + count; one++) {
            if (one->was_unattended != (pass == 0))
                continue;
            unattended += one->share;
            in_time += one->is_able && !(do_hands_count && one->is_punctual) ? one->share : 0;
            if (in_time > QUORUM)
                return unattended - (in_time - QUORUM);
        }
    return 2;
}

void network_measure_unattended(const struct network *net)
{
    bool is_open = net->result->cut_short && net->result->chain_stopped_for_good &&
                   net->now_ms <= net->config->upgrade.halt_ms + net->config->long_ms;
    if (!net->halted || is_open)
        return;
    struct candidate *list = list_candidates(net);
    bool is_long = report_has_long_halt(net->result, (double)net->config->long_ms / 1000);
    double had = 0, needed = find_needed_share(list, net->members, true);
    for (uint32_t i = 0; i < net->members; i++)
        had += list[i].was_unattended ? list[i].share : 0;
    /* the work by hand has not counted, as when KIRA's agents wait for each other */
    if (is_long && needed < had)
        needed = find_needed_share(list, net->members, false);
    if (is_long && needed < had) /* the halt has a different cause */
        needed = 2;
    uint32_t power = (uint32_t)(WHOLE * had + 0.5),
             least = (uint32_t)(WHOLE * needed) + (needed > 0);
    if (is_long != (least > power)) /* the estimate must not contradict what has happened */
        least = power + is_long;
    net->result->unattended =
        (struct report_unattended){true, power, least > WHOLE ? UNATTENDED_NEVER : least};
    free(list);
}
