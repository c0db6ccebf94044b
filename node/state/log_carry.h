/* Carries the kept lines of the log from an agent to the one that replaces it within the process.
 * That happens at the end of KIRA's upgrade, of which `stagger explain` still has to tell. */
#ifndef STAGGER_NODE_STATE_LOG_CARRY_H
#define STAGGER_NODE_STATE_LOG_CARRY_H

struct agent;
struct agent_log;

/* Returns a copy for log_carry_into(), or NULL if memory is lacking. */
struct agent_log *log_carry_from(const struct agent *agent);

/* Puts the earlier lines before those of a new agent, and frees them. Both can be NULL. */
void log_carry_into(struct agent *agent, struct agent_log **earlier);

#endif
