/* Tells a rolling upgrade that the request for its turn was refused (rolling.c). */
#ifndef STAGGER_NODE_UPGRADE_TURN_REFUSAL_H
#define STAGGER_NODE_UPGRADE_TURN_REFUSAL_H

struct agent;

/* Logs the refusal if it is a new one, and keeps it for the status. */
void rolling_note_refusal(struct agent *agent, const char *text);

#endif
