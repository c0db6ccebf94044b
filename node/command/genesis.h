/* The commands of `stagger genesis`. */
#ifndef STAGGER_NODE_COMMAND_GENESIS_H
#define STAGGER_NODE_COMMAND_GENESIS_H

#include "node/command/commands.h"
#include "node/genesis/plan.h"
#include "node/genesis/rules.h"
#include "proto/genesis/state.h"

extern const struct command genesis_check, genesis_diff, genesis_digest, genesis_rehearse;

/* Adds a value of --drop to the struct update_options at `at`. It names a part of the state that
 * can be dropped although it holds accounts or money. */
bool genesis_parse_drop_option(void *at, const char *value, struct fault *fault);

/* These read a state, a plan or rules from a path on the command line, with the rights of the user
 * who controls that path. */
struct state *genesis_open_named(const char *path, struct fault *fault);
MUST_CHECK bool genesis_read_named_plan(const char *path, struct genesis_plan_file *plan,
                                        struct fault *fault);
MUST_CHECK bool genesis_load_named_rules(struct rules *rules, const char *folder,
                                         struct fault *fault);

#endif
