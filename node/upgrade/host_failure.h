/* What has failed on a host in an upgrade. Other validators get only the cause's code, and make
 * their own sentence of it, since a node's words can have its hidden address or a password.
 *
 *     "panic: listen tcp 10.0.0.7:26656: ..." --> "host-lacks" --> "the host lacks ..."
 *     stays on its host                           is gossiped      is shown by the others
 *
 * proto/GOSSIP.md lists the codes. */
#ifndef STAGGER_NODE_UPGRADE_HOST_FAILURE_H
#define STAGGER_NODE_UPGRADE_HOST_FAILURE_H

#include "proto/gossip/record.h"

enum host_cause {
    HOST_CAUSE_NONE,
    HOST_CAUSE_OTHER,
    /* These are read from the node's words. */
    HOST_CAUSE_ERROR,
    HOST_CAUSE_CRASH,
    HOST_CAUSE_NO_HANDLER,
    HOST_CAUSE_OLDER_THAN_DATA,
    HOST_CAUSE_WRONG_STORES,
    HOST_CAUSE_CANNOT_LOAD,
    HOST_CAUSE_TOO_EARLY,
    HOST_CAUSE_HOST_LACKS,
    HOST_CAUSE_FLAG,
    HOST_CAUSE_SIGNER_AWAY,
    HOST_CAUSE_WRONG_HASH,
    /* These are the agent's own findings. */
    HOST_CAUSE_REHEARSAL,
    HOST_CAUSE_UNFIT_BINARY,
    HOST_CAUSE_TURN,
    HOST_CAUSE_ROLLED_BACK,
    HOST_CAUSE_COUNT,
};

struct host_failure {
    enum host_cause cause;
    const char *words; /* borrowed, and only for this host's operator; "" without a failure */
};

/* Returns the failure that this quotation of the node shows; none if it is empty. */
struct host_failure host_failure_read_quote(const char *quote);

/* Returns the code, or "" for no failure. */
const char *host_cause_get_code(enum host_cause cause);

/* Writes the code into a text of a gossip record. */
void host_cause_write_code(enum host_cause cause, char text[RECORD_WORDS_MAX + 1]);

/* Returns the cause with this code. Any other text, such as the words that an agent of 0.9.0 sends,
 * only says that something has failed. */
enum host_cause host_cause_read_code(const char *text);

/* Returns a clause that can follow "it reports that", or "" for no failure. */
const char *host_cause_describe(enum host_cause cause);

#endif
