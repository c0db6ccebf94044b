/* Saves the guard's records that only keep up with the blocks. No step relies on such a save, so
 * the loop does not wait for it (node/base/light_save.h). A version that overloads the disk would
 * otherwise stall the agent that has to undo it. */
#ifndef STAGGER_NODE_GUARD_REFRESH_H
#define STAGGER_NODE_GUARD_REFRESH_H

struct agent;

/* Brings the trial's record up to date. It stays unsaved until that has succeeded. */
void guard_refresh_saved_trial(struct agent *agent);

/* Brings the file with the copy of the signing state up to date, if it is behind. */
void guard_refresh_saved_signing_copy(struct agent *agent);

#endif
