/* Chooses when a node that gets no turn is restarted all the same, so that it halts at an announced
 * height (invariant `halts-at-height`). stop_decide() then says whether it can stop.
 *
 *     the plan        no turn can come in time                   the last moment        the height
 *        |-- a turn? --|------ own slots, if the chain and the --------|-- whatever they --|
 *                              group can spare the node                    need
 *
 * A turn gets half of the time that is left, and all but the last hour if that is more. It gets
 * none if the draw can never grant one. A hold and the operator's hours count until an hour remains.
 *
 * The agents do not talk about this, so their slots follow from the height alone. They rotate
 * through the validators, and get shorter as the height comes near, so that each halving of the
 * distance has a whole rotation. A stop begins in the first quarter of a slot, and the next
 * validator then sees the missing signature.
 *
 * Example: four equal validators never get a turn. From 127 to 64 blocks before the height, their
 * slots have 16 blocks. One that prepares 90 blocks ahead and has missed its slot gets one of 8
 * blocks, between 63 and 32. */
#ifndef STAGGER_COORD_ARMING_H
#define STAGGER_COORD_ARMING_H

#include <stdint.h>

struct arming_facts {
    uint64_t blocks_left; /* until the height */
    int64_t block_ms;
    int64_t waited_ms; /* since the restart became necessary */
    int64_t hook_ms;   /* for which the operator's hook can delay the stop */
    bool gets_no_turn; /* the draw cannot grant one before the height */
    bool is_held;      /* by a hold, the operator's hours, or his alerts */
    bool is_in_turn;   /* which can still restart the node */
    /* The node's place among `count` validators, which every agent orders alike. A count of 0 means
     * that the set is not known. */
    uint32_t place, count;
    /* Unix time if the chain rests, since no blocks would bring a slot then; otherwise 0. */
    int64_t resting_clock_ms;
};

enum arming_moment {
    ARMING_AWAITS_TURN,
    ARMING_AWAITS_SLOT,
    ARMING_IN_SLOT,
    ARMING_LAST_MOMENT,
};

enum arming_moment arming_judge_moment(const struct arming_facts *facts);

#endif
