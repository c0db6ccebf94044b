/* Which node does a configuration get? `stagger setup` asks this one table. It holds that part of
 * the invariant `handed-whole` by which no agent gets the home of a different node.
 *
 *     the configuration, and the node that the operator names --> home_decide() --> an answer
 *
 *   H1 only a new agent gets a node from a search.
 *   H2 a configuration changes its home only if the operator names a home, and the old one lacks
 *      the agent's node key.
 *   H3 a new address is accepted only if no different node answers there.
 *
 * Example: the operator has copied the home, and passes the copy with --node-home. Both homes have
 * the node key, so the copy gets a new agent. After `mv`, the configuration would follow. */
#ifndef STAGGER_COORD_HOME_H
#define STAGGER_COORD_HOME_H

/* "The other" is a node that the operator names, and that is not the configured one. */
enum home_fact {
    HOME_IS_CONFIGURED,   /* the configuration exists, and names a node */
    HOME_IS_MISSED,       /* the configured home is gone, and the agent cannot do without it */
    HOME_STILL_HAS_KEY,   /* the configured home has the agent's node key */
    HOME_STILL_RUNS,      /* a node runs in it */
    HOME_OTHER_IS_NAMED,  /* by its home, unit or container */
    HOME_OTHER_BY_HOME,   /* the operator has named its home */
    HOME_OTHER_HAS_KEY,   /* it has the agent's node key, and no different chain or validator */
    HOME_OTHER_HAS_UNIT,  /* the unit or container of this configuration runs it */
    HOME_FILE_IS_NAMED,   /* the operator has named the configuration too */
    HOME_STRANGER_AT_URL, /* a different node answers at the address that the operator passes */
    HOME_FACT_COUNT,
};

struct home_facts {
    bool is[HOME_FACT_COUNT];
};

enum home_answer {
    HOME_FILL,   /* the configuration is a new agent's, and gets the node that is named or found */
    HOME_KEEP,   /* it keeps its node */
    HOME_FOLLOW, /* its node has moved to the other home */
    HOME_ADD_AGENT, /* it stays as it is, and the other node gets a further one */
    HOME_REFUSE_STRANGER,
    HOME_REFUSE_MISSED,
    HOME_REFUSE_RUNNING, /* the node has moved, but one still runs in the old home */
    HOME_REFUSE_UNNAMED, /* the node has moved, and the operator has not named its home */
    HOME_REFUSE_UNIT,    /* two agents would have one unit or container */
    HOME_REFUSE_FILE,    /* the named configuration is a different node's */
};

/* Returns the answer of the first row that fits the facts. */
enum home_answer home_decide(const struct home_facts *facts);

#endif
