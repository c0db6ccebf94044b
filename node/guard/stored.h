/* Reads what the guard has stored in an agent's folder, for a command that has to decide without
 * that agent. Nothing here writes a file. */
#ifndef STAGGER_NODE_GUARD_STORED_H
#define STAGGER_NODE_GUARD_STORED_H

#include "coord/life.h"
#include "coord/start.h"

/* Adds whether the key has signed elsewhere, or is in doubt. */
void stored_add_key_facts(const char *dir, struct start_facts *facts);
/* Adds that the node is in maintenance for as long as its start needs a witness (witness.h). */
void stored_add_wait_facts(const char *dir, struct start_facts *facts);

/* Compares the signing state in this home with the agent's copy. The copy is never called final,
 * since only an agent puts it back. */
struct signing_facts stored_gather_signing_facts(const char *dir, const char *home);

enum life_stage stored_read_life_stage(const char *dir);

#endif
