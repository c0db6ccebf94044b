/* Says what an agent is working on and whether its node can start, from the files alone. The agent
 * saves each of those facts before it acts, so the answer holds whether or not it runs. */
#ifndef STAGGER_NODE_AGENT_RECORDS_H
#define STAGGER_NODE_AGENT_RECORDS_H

#include "coord/start.h"
#include "node/settings/settings.h"

enum records_work {
    RECORDS_NO_WORK,
    RECORDS_QUEUED, /* a request waits for its turn */
    RECORDS_TURN,
    RECORDS_TRIAL,
    RECORDS_MAINTENANCE,
    RECORDS_HALT,
};

struct records {
    enum records_work work;
    struct start_facts start; /* without what only locks and other nodes show */
};

/* Reads the agent's folder and the node's home, each with the rights of its owner. */
struct records records_read(const struct settings *settings);

#endif
