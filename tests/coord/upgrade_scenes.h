/* Situations that chance seldom finds, each for one rule of coord/UPGRADE.md. Rules that are easily
 * overlooked, and what happens without them:
 *
 *   - Being in a later attempt counts only as a statement, not as a claim of the present record.
 *     Otherwise a liar tells it to one agent alone, which continues; the others never get the
 *     certificate, and wait.
 *   - A genesis that is still being built is not STALLED: the time starts when it is ready, or with
 *     the first failure. Otherwise with a plan of 60 s, every large network gives up during the
 *     export.
 *   - An agent that cannot read its signing state never says STALLED. Otherwise it makes the others
 *     leave an attempt that it cannot leave itself.
 *   - An agent without power in U that hears no one continues after a minute. Otherwise a validator
 *     that the chain has paused at the halt waits forever.
 *   - The power that agents hold is remembered. Otherwise one that has just started has heard no
 *     one, believes that agents are few, and launches a genesis that no one else has.
 *   - What this agent has stated counts against it when others pass it on. Otherwise a lost journal
 *     takes back what was final.
 *   - An agent that has lost its journal counts every signature above s as one of the present
 *     attempt. Otherwise its node proves an attempt while the journal is lost; it then finds the
 *     others' older claims, and takes the next attempt for the proven one.
 *   - If the journal is lost while the node makes blocks, the agent leaves the node alone as long
 *     as blocks come, or a third have seen that attempt proven. Otherwise it seems to have missed
 *     the halt, and a good validator is stopped to build its data again.
 *   - Data are created with their signing state, not given it at the launch. Otherwise a journal
 *     that is lost in between leaves the old state, and the validator signs twice.
 *   - If no node shows a block any more, each agent reports as s the precommit that its validator
 *     signed last. Otherwise all hosts lose power at the halt, and no one knows the last block.
 *   - An agent that has lost track takes s from a third that have started an attempt. Otherwise if
 *     one liar is not answering, it never hears two thirds.
 */
#ifndef STAGGER_TESTS_UPGRADE_SCENES_H
#define STAGGER_TESTS_UPGRADE_SCENES_H

#include <stdbool.h>

/* Plays all scenes, and prints those that fail. Returns whether all passed. */
bool scenes_hold(void);

#endif
