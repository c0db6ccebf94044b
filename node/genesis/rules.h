/* Migration rules for what the new binary's defaults cannot show: renamed fields and rescaled
 * values.
 *
 * A rule is a small jq program in a file named after its module. If a module has several steps,
 * they run in the order of their names:
 *
 *     customgov.1-roles.jq
 *     customgov.2-properties.jq      # Reads: customslashing
 *
 * The input is the exported module, or the new binary's default if the export has none. The output
 * is merged over that default like any module. A rule decides by itself whether it has anything to
 * do. It can call what rules/definitions.jq defines, and sees
 *
 *     $example   the new binary's default for this module
 *     $genesis   chain_id, initial_height, genesis_time, old_chain_id, old_initial_height, and
 *                proposer: the lowest consensus address among KIRA's ACTIVE validators
 *     $modules   the exported modules that its line "# Reads: NAME NAME" lists
 *
 * jq takes about ten times its input's size in memory. So a built-in rule has a line that lists the
 * lists and objects which it looks into, moves or replaces:
 *
 *     # Needs: customgov.network_actors customstaking.validators
 *
 * All others are empty in its input and in $modules (bypass.h). It can still ask whether they are
 * there, remove them, or append to a list. An operator's rule always gets whole modules.
 *
 * libjq 1.6 reads numbers as doubles, so a module with a number that would not survive that is
 * refused (jq_numbers.h).
 */
#ifndef STAGGER_NODE_GENESIS_RULES_H
#define STAGGER_NODE_GENESIS_RULES_H

#include <stddef.h>

#include "proto/base/fault.h"

#define RULES_READS_MAX 8
#define RULES_NAME_MAX 100

struct rule_text {
    const char *name, *text;
};

struct rule {
    char name[RULES_NAME_MAX];
    char module[RULES_NAME_MAX];
    char reads[RULES_READS_MAX][RULES_NAME_MAX];
    char *text;
    bool own; /* from the operator's folder, not built in */
};

struct rules {
    struct rule *list; /* in order of their names */
    size_t count;
};

/* Loads the built-in rules and the files NAME.jq in `folder`, which can be NULL. A file replaces a
 * built-in rule of the same name. */
MUST_CHECK bool rules_load(struct rules *rules, const char *folder, struct fault *fault);
/* Frees all rules and leaves the list empty. */
void rules_clear(struct rules *rules);

/* Returns whether there is a rule for this module. */
bool rules_cover_module(const struct rules *rules, const char *module);

/* Returns whether the rules of `module` have to get the content of a member, whose path is such as
 * "customgov.votes". That is always so if the operator has written one of them, or the
 * definitions. */
bool rules_need_member(const struct rules *rules, const char *module, const char *path);

/* The variables that a rule sees, each as JSON text. */
struct rules_variables {
    const char *example, *genesis, *modules;
};

/* Runs a module's rules on its JSON text, one after another. Returns the result, which the caller
 * frees, or NULL with a fault that names the failed rule. */
char *rules_run(const struct rules *rules, const char *module, const char *text,
                const struct rules_variables *view, struct fault *fault);

#endif
