/* Puts what this host lacks for an upgrade into a problem. It reads the facts of the checklist, so
 * that both name the same lacks. Each lack is a clause of `why`, and each command is a step. */
#ifndef STAGGER_NODE_UPGRADE_LACKS_H
#define STAGGER_NODE_UPGRADE_LACKS_H

#include "node/upgrade/checklist.h"

/* Adds every lack but the confirmation, the binary first. Returns false if the facts have none. */
bool lacks_explain_facts(const struct checklist_facts *facts, struct problem *problem);

/* Does that for the agent's upgrade. If the facts have no lack, it adds the report's sentence. */
void lacks_explain(const struct agent *agent, const struct upgrade_report *upgrade,
                   struct problem *problem);

#endif
