/* Tells `stagger check` what only the running agent knows. The answer is no interface for other
 * programs:
 *
 *     settings       its settings as they are in force (settings/snapshot.h)
 *     file, folder   its configuration, and the folder at which relative paths start
 *     unit           the systemd unit that runs it, if that is known
 *     receivers      the fingerprints of the receivers as it has read them at its start (notify/delivery.h)
 *     key_watched    it looks for signatures of its node's key that a different host has made
 *     plan_read      it has read the chain's upgrade plan
 *     node_height    the latest block that its node has shown; 0 if that is not known
 */
#ifndef STAGGER_NODE_AGENT_CHECK_ANSWER_H
#define STAGGER_NODE_AGENT_CHECK_ANSWER_H

#include <jansson.h>

struct agent;

json_t *agent_answer_check(const struct agent *agent);

/* The variables on which the checks depend, up to a NULL. The answer has them as "environment". */
extern const char *const check_variables[];

#endif
