/* A node, its chain and its agent in a few moves, which pass events to the vitals. test_vitals.c
 * tells stories with them, and tests/model/vitals_search.c tries each order. */
#ifndef STAGGER_TESTS_COORD_VITALS_WORLD_H
#define STAGGER_TESTS_COORD_VITALS_WORLD_H

#include "coord/vitals_event.h"
#include "coord/vitals_read.h"

/* Each move takes a second, and MOVE_WAIT twelve. */
enum vitals_move {
    MOVE_NONE,
    MOVE_WAIT,
    MOVE_STALL,
    MOVE_AGENT_RESTART, /* the new agent has only what is stored */
    MOVE_PAGE,
    /* These come from the driver. */
    MOVE_START,
    MOVE_STOP,
    MOVE_EXIT,
    MOVE_SUPERVISOR_START,
    /* These come from the node. */
    MOVE_ASK,         /* a question leaves, */
    MOVE_LATE_ANSWER, /* and this is its answer */
    MOVE_SAME_BLOCK,
    MOVE_NEXT_BLOCK,
    MOVE_OLD_BLOCK, /* it takes one, and says that it is catching up */
    MOVE_CLOSED_PORT,
    MOVE_TIMEOUT,
    MOVE_VOTE_IN_HALT,
    MOVE_COMPLAINT,
    MOVE_PANIC,
    /* These come from the chain. */
    MOVE_SIGNED,
    MOVE_MISSED,
    MOVE_OTHERS_STAND, /* they are asked, and are where they were */
    MOVE_OTHERS_RISE,
    MOVE_COUNT,
};

struct vitals_world {
    struct vitals vitals;
    struct vitals_facts facts;
    int64_t now_ms;
    uint64_t node_height, chain_height;
    struct instant block_time; /* of the chain's latest block */
    struct instant node_time;
    struct vitals_question question; /* of MOVE_ASK */
};

/* Begins with an agent that has seen nothing, on a chain with blocks of a second. */
void vitals_world_begin(struct vitals_world *world, enum vitals_role role, bool may_rest);
/* Continues until the node follows the chain and signs. */
void vitals_world_settle(struct vitals_world *world);
void vitals_world_play(struct vitals_world *world, enum vitals_move move);
/* Passes an event for which there is no move, as news of the present run. It takes no time. */
void vitals_world_pass_event(struct vitals_world *world, struct vitals_event event);
const char *vitals_world_name_move(enum vitals_move move);

#endif
