/* Says in one sentence what an accepted command has done. The agent's answer has only the new
 * state, so the sentence also rests on the status from just before the command. */
#ifndef STAGGER_NODE_COMMAND_RECEIPT_H
#define STAGGER_NODE_COMMAND_RECEIPT_H

#include <jansson.h>
#include <stdbool.h>

struct receipt {
    const char *request; /* what the agent was asked for: `reboot --cancel` asks for "cancel" */
    const char *target;  /* of --to, or NULL */
    bool loads;          /* a snapshot */
    bool restores;       /* --restore was given */
    json_t *before;      /* as `status --json` has it */
};

/* Prints the sentence. If the answer has a text of its own, it prints that. */
void receipt_print(const struct receipt *receipt, const json_t *answer);

#endif
