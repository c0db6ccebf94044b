/* A record in agent.dir that cannot be read is never dropped in silence. It is kept as
 * NAME.damaged, or as NAME.later if a later version has written it. For as long as that copy is
 * there, status says what is unknown because of it. */
#ifndef STAGGER_NODE_STATE_DAMAGE_H
#define STAGGER_NODE_STATE_DAMAGE_H

#include "node/state/state.h"

enum damage { DAMAGE_NONE, DAMAGE_BROKEN, DAMAGE_LATER, DAMAGE_COUNT };

struct damaged_record {
    char aside[80]; /* the copy's name */
    char text[FAULT_MAX];
};

/* Checks the agent's records. Call it before they are loaded. */
void damage_check_records(struct agent *agent);
/* Checks one more file, and only logs its damage. `content` says what the file has. */
void damage_check_file(struct agent *agent, const char *name, const char *content);

/* Finds the next record whose copy is still there. `place` begins as 0. */
bool damage_find_next(const struct agent *agent, uint32_t *place, struct damaged_record *found);

#endif
