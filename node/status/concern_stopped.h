/* Puts into words what was seen of a node that should be stopped (node/guard/stopped.h). */
#ifndef STAGGER_NODE_STATUS_CONCERN_STOPPED_H
#define STAGGER_NODE_STATUS_CONCERN_STOPPED_H

#include "node/driver/remedy.h"
#include "node/guard/stopped.h"
#include "node/notify/message.h"

/* Adds to `all` a node that runs although the agent holds it down, a tool that has its databases,
 * an old unit that is active or retrying, and a boot bar that does not work. */
void concerns_check_stopped(const struct agent *agent, struct concerns *all);

/* Returns the sentence that has to replace "the node is stopped", or NULL if nothing was seen that
 * contradicts it (status.c). */
const char *status_deny_stop(const struct agent *agent);

/* Explains what runs the node, and how to stop it. It needs a sentence from status_deny_stop(). */
struct problem status_explain_running_node(const struct agent *agent);

/* Explains that the node's old unit is active or retrying. Its code is PROBLEM_NONE if none is. */
struct problem status_explain_old_unit(const struct agent *agent);

/* Advises how to make the node's unit heed the boot bar. */
struct advice status_advise_on_boot_bar(const struct agent *agent);

#endif
