/* Asks stop_decide() whether `setup` can stop the node, with the facts from the node's own latest
 * commits (takeover.h). No agent runs yet that could ask for a turn. */
#include <string.h>

#include "node/base/prompt.h"
#include "node/base/share.h"
#include "node/command/commands.h"
#include "node/command/setup.h"
#include "node/command/takeover.h"
#include "proto/base/shown.h"

static constexpr int64_t OLD_BLOCK_MS = 60'000;
static constexpr int64_t NEXT_BLOCK_MS = 20'000; /* a chain that moves makes one in this time */
static constexpr int NEXT_LOOK_MS = 250;

static const char brief_halt[] = "the chain cannot do without this validator at any time, so it "
                                 "halts briefly while the node restarts";

/* Returns whether the chain makes a block above this one. That needs no clock to be right. */
static bool does_chain_move(const struct takeover *takeover, const struct reply_status *first)
{
    const bool can_rest = !settings_chain(takeover->settings)->empty_blocks;
    if (can_rest)
        return zclock_time() - first->latest_time_ms < OLD_BLOCK_MS;
    struct reply_status status = *first;
    const int64_t end_ms = zclock_mono() + NEXT_BLOCK_MS;
    while (status.latest_height <= first->latest_height && zclock_mono() < end_ms) {
        zclock_sleep(NEXT_LOOK_MS);
        if (!takeover_ask_node(takeover, &status))
            return false;
    }
    return status.latest_height > first->latest_height;
}

/* Returns the voting powers by the latest commits. The node's own is 0 if it signs none of them,
 * or they are not known. */
static struct stop_powers read_powers(const struct takeover *takeover,
                                      const struct reply_status *own)
{
    struct stop_powers powers = {};
    struct liveness liveness;
    struct fault unused;
    if (!session_ask(takeover->session, CHAIN_STATUS | CHAIN_SET, nullptr, &unused) ||
        !session_liveness(takeover->session, &liveness, &unused))
        return powers;
    const struct chain_facts *facts = session_facts(takeover->session);
    for (uint32_t i = 0; i < facts->set_count; i++) {
        const int64_t live = liveness.signed_any[i] ? facts->set[i].power : 0;
        powers.total += facts->set[i].power;
        if (memcmp(facts->set[i].address, own->address, ADDRESS_SIZE) == 0)
            powers.own = live;
        else
            powers.live_others += live;
    }
    liveness_destroy(&liveness);
    return powers;
}

/* Returns what the chain has against the stop. A node that does not sign, and a chain that has
 * stopped or is not known, have nothing. */
static struct stop_facts find_need(const struct takeover *takeover, struct stop_powers *powers)
{
    struct reply_status own;
    if (!takeover->session || settings_bool(takeover->settings, SETTING_RUNTIME_SIGNS_ON) ||
        !takeover_ask_node(takeover, &own) || own.catching_up || own.voting_power == 0)
        return (struct stop_facts){};
    *powers = read_powers(takeover, &own);
    const struct stop_facts facts = stop_weigh_powers(*powers);
    const bool is_needed = facts.has[STOP_ALWAYS_NEEDED] || facts.has[STOP_NEEDED_NOW];
    return is_needed && does_chain_move(takeover, &own) ? facts : (struct stop_facts){};
}

/* Returns whether the operator accepts the halt. --yes answers only for one that no wait could
 * avoid, and a dry run assumes the same of a person who could be asked. */
static bool ask_to_accept(struct setup *setup, enum stop_obstacle obstacle, const char *cost)
{
    const bool can_ask = !setup->yes && prompt_has_terminal();
    if (obstacle == STOP_ALWAYS_NEEDED && (setup->yes || (can_ask && setup->dry_run)))
        return true;
    if (!can_ask || setup->dry_run)
        return false;
    print_line(stdout, "warning: %s", cost);
    (void)fflush(stdout);
    return prompt_ask_to_continue();
}

bool takeover_check_stop(const struct takeover *takeover, struct setup *setup, struct fault *fault)
{
    struct stop_powers powers = {};
    const struct stop_wish wish = {STOP_FOR_SETUP, setup->accepts_halt};
    const struct stop_facts facts =
        stop_heeds(wish, STOP_NEEDED_NOW) ? find_need(takeover, &powers) : (struct stop_facts){};
    const struct stop_verdict verdict = stop_decide(wish, &facts);
    if (verdict.answer == STOP_GO)
        return true;
    char shortage[FAULT_MAX];
    text_fit(shortage, sizeof shortage,
             "others are down, so the chain would halt while this node restarts: without it "
             "%.1f %% of the voting power signs, and over two thirds have to",
             share_compute_percent(powers.live_others, powers.total));
    const bool is_lasting = verdict.obstacle == STOP_ALWAYS_NEEDED;
    setup->accepts_halt =
        ask_to_accept(setup, verdict.obstacle, is_lasting ? brief_halt : shortage);
    if (setup->accepts_halt && is_lasting)
        setup_add_line(setup->notes, "warning: %s", brief_halt);
    if (is_lasting)
        return setup->accepts_halt ||
               fault_set(fault, "the node keeps running: %s. Pass --yes to accept that",
                         brief_halt);
    return setup->accepts_halt ||
           fault_set(fault, "the node keeps running: %s. Repeat this when they are back", shortage);
}
