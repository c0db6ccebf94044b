/* One row of the tables in incidents_*.c: an incident, and what the operator must be told about it.
 * test_incidents.c runs them. */
#ifndef STAGGER_TESTS_NODE_INCIDENTS_H
#define STAGGER_TESTS_NODE_INCIDENTS_H

#include "node/status/concern.h"
#include "tests/node/incident_world.h"

#define NOTHING MESSAGE_KIND_COUNT /* as a kind: the incident is not worth a mention */

struct night {
    const char *name;
    void (*before)(void);                /* sets the scene; NULL: all is calm */
    void (*begins)(void), (*ends)(void); /* ends NULL: the incident does not end */
    enum problem_owner whose;
    enum message_kind kind;
    enum message_level level;
    const char *says[3];       /* parts of the headline or the concern's text */
    const char *until_restart; /* a part of that text until the agent restarts */
    const char *remedy;        /* a part of the command to type; NULL: none is required */
    const char *never;         /* a text that must not appear */
    const char *last;          /* a part of the message that reports the end */
    const char *then;          /* a part of the info that follows the end; NULL: none follows */
    bool allows_more;          /* further concerns and messages are allowed */
};

/* Each table ends with a row that has no name. */
extern const struct night nights_of_validator[], nights_of_network[], nights_of_upgrade[];

/* --- events that several tables use --- */

/* Lets blocks pass until our turn is in this state, but at most 200. */
void wait_for_turn_state(enum coord_state state);

/* Takes our node down, so that it neither answers nor signs. */
void stop_our_node(void);
void start_our_node(void);

/* Makes our node stay at its block and sign nothing, while it still answers. */
void hang_our_node(void);
void unhang_our_node(void);

/* Makes our validator miss every block, while its node keeps following the chain. */
void stop_our_signing(void);
void resume_our_signing(void);

/* Pauses our validator by the operator's command for a planned ten minutes, and waits until it is
 * offline. */
void pause_us_for_ten_minutes(void);

/* Unpauses our validator by the operator's command, and waits until its turn is done. */
void unpause_our_validator(void);

/* Leaves the agent without any gossip peer that answers. */
void cut_our_gossip(void);
void restore_our_gossip(void);

/* Stops the production of blocks for all validators. */
void stop_chain_for_all(void);
void resume_chain_for_all(void);

#endif
