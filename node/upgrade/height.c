/* Decides when to switch the binary at an upgrade's height, and when to retry (height.h). */
#include "node/upgrade/height.h"

#include "coord/upgrade.h"

#define AGAIN_FIRST_MS 1000
#define AGAIN_MAX_MS 60000
#define NOTE_AGAIN_MS 10000 /* after a note in the tree, which may have failed */
#define STANDS_MS 10000  /* an application that is slow with a block is behind its store as well */
#define EXECUTES_MS 2000 /* and most need less */
#define SILENT_MS 15000  /* whoever was killed before the height is back, and answers */
#define TELL_MS 200      /* CometBFT looks what its peers lack, and sends it, every 100 ms each */

/* Returns whether the node has stored block `height` and cannot execute it. */
static bool is_stuck_at_height(const struct height_facts *facts, uint64_t height)
{
    const struct ladder_plan plan = {.height = height_at(height)};
    return facts->node == HEIGHT_NODE_ANSWERS &&
           ladder_stands(&plan, height_at(facts->stored), height_at(facts->applied), INSTANT_NEVER);
}

/* Returns whether halt-height or halt-time has stopped the node, at block `height` - 1 or later. */
static bool is_halted_by_settings(const struct height_facts *facts, uint64_t height)
{
    uint64_t last = facts->stored > facts->signed_to ? facts->stored : facts->signed_to;
    last = facts->shown > last ? facts->shown : last;
    return facts->halted && facts->node != HEIGHT_NODE_UNKNOWN && height <= last + 1;
}

bool height_is_by_hand(const struct height_facts *facts)
{
    uint64_t height = facts->asked.height;
    return !facts->elsewhere && facts->planned.height != height &&
           (facts->stored + 1 < height || facts->there);
}

struct height_plan height_find_due_plan(const struct height_facts *facts)
{
    uint64_t height = facts->asked.height;
    bool answers = facts->node == HEIGHT_NODE_ANSWERS;
    /* noted by others than the node, before */
    bool early = facts->elsewhere || facts->by_hand || facts->off;
    /* whoever has signed a later block was past it, and ends for another reason, unless its data
     * were restored */
    bool ends = facts->node == HEIGHT_NODE_ENDS && !facts->might_be_past &&
                (facts->signed_to <= height || facts->says_so) &&
                (!early || facts->silent_ms >= SILENT_MS) &&
                (facts->head == 0 || facts->head + 1 >= height || facts->signed_to + 1 >= height);
    int64_t least_ms = 0;

    if (facts->unfinished.height > 0 && !facts->skipped)
        return facts->unfinished;
    if (facts->off)
        least_ms = STANDS_MS;
    else if (facts->noted)
        least_ms = EXECUTES_MS;
    bool stands = is_stuck_at_height(facts, height) && facts->rests_ms >= least_ms;
    bool due = ends || stands || is_halted_by_settings(facts, height) ||
               (facts->by_hand && answers && facts->applied >= height);
    return height > 0 && !facts->skipped && due ? facts->asked : facts->agreed;
}

/* Returns HEIGHT_NOTE if the node has been stuck at the plan's height for STANDS_MS without
 * writing upgrade-info.json, as when it cannot. If its data are not in process.home, it does so
 * ahead: at the height it might be too late, as the chain continues and forgets its plan. */
static enum height_effect check_missing_upgrade_info(struct height_machine *machine,
                                                     const struct height_facts *facts)
{
    uint64_t height = facts->planned.height;
    if (height > 0 && facts->elsewhere && facts->head < height && facts->asked.height != height)
        return HEIGHT_NOTE;
    if (height == 0 || facts->asked.height == height || !is_stuck_at_height(facts, height)) {
        machine->stands.ms = 0;
        return HEIGHT_NOTHING;
    }
    if (machine->stands.ms == 0)
        machine->stands = facts->now;
    return instant_since(facts->now, machine->stands) < STANDS_MS ? HEIGHT_NOTHING : HEIGHT_NOTE;
}

/* Delays the stop once, so that the node can send the last block to its peers. Returns true if
 * it does. */
static bool delay_stop_for_peers(struct height_machine *machine, const struct height_facts *facts)
{
    bool first = !machine->tells && !facts->alone && facts->node == HEIGHT_NODE_ANSWERS;
    machine->tells = first;
    if (first)
        machine->again = instant_after(facts->now, TELL_MS);
    return first;
}

enum height_effect height_decide(struct height_machine *machine, const struct height_facts *facts)
{
    if (facts->now.ms < machine->again.ms)
        return HEIGHT_NOTHING;
    struct height_plan due = height_find_due_plan(facts);
    uint64_t asked = facts->asked.height;
    /* Someone might have finished it by hand. The poll of a node that keeps exiting is not awaited,
     * since each start cancels it. */
    if (facts->unfinished.height > 0 && !facts->was_polled && facts->node != HEIGHT_NODE_ENDS)
        return HEIGHT_NOTHING;
    if (due.height > 0 && facts->there)
        return delay_stop_for_peers(machine, facts) ? HEIGHT_NOTHING : HEIGHT_SWITCH;
    if (facts->needs_start && due.height == 0)
        return HEIGHT_START;
    if (asked > 0 && due.height == 0 && facts->node == HEIGHT_NODE_ANSWERS &&
        facts->applied >= asked) {
        machine->again = instant_after(facts->now, NOTE_AGAIN_MS);
        return HEIGHT_PASS;
    }
    return due.height > 0 ? HEIGHT_NOTHING : check_missing_upgrade_info(machine, facts);
}

/* Doubles the pause before the next retry, up to AGAIN_MAX_MS. */
static void schedule_retry(struct height_machine *machine, struct instant now)
{
    int64_t pause_ms = machine->pause_ms > 0 ? 2 * machine->pause_ms : AGAIN_FIRST_MS;
    machine->pause_ms = pause_ms < AGAIN_MAX_MS ? pause_ms : AGAIN_MAX_MS;
    machine->again = instant_after(now, machine->pause_ms);
}

void height_end_change(struct height_machine *machine, struct instant now, bool ok)
{
    if (ok)
        machine->pause_ms = 0;
    else /* what is due then may be something else */
        schedule_retry(machine, now);
}
