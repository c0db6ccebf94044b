/* The basis of a result: how its network was read, what it assumes, and the command that repeats
 * it. The terminal, the rows and the page show the same one.
 *
 *     Assumptions:
 *       given     upgrade switch; lost 18 (drawn anew in each run)
 *       measured  validators 180; block-time 5.9s; slashing 10000,5%
 *       default   no-agent 0 (every validator has an agent); halt 1h; ...
 *     Repeat this: stagger sim --node http://localhost:26657 --lost 18 --upgrade switch --seed 1
 */
#ifndef STAGGER_SIM_REPORT_BASIS_H
#define STAGGER_SIM_REPORT_BASIS_H

#include <stdbool.h>

#include "sim/report/sheet.h"

enum origin { ORIGIN_GIVEN, ORIGIN_MEASURED, ORIGIN_DEFAULT, ORIGIN_COUNT };
extern const char *const origin_names[ORIGIN_COUNT];

struct assumption {
    const char *key, *value; /* as an option has them, where there is one */
    enum origin origin;
    const char *remark; /* what the value does not show; NULL or "": nothing */
    const char *about;  /* what the key means, for the page; NULL: it needs no explanation */
};

struct basis { /* starts as zeros, and owns everything */
    char *command;
    char *run_command;    /* repeats one run if --seed is added; NULL: `command` does */
    struct sheet network; /* sentences about the network and how it was read */
    struct sheet notes;   /* sentences about options that have no effect */
    struct sheet assumed; /* the texts of the assumptions */
};

/* Adds a copy of the assumption. */
void basis_assume(struct basis *basis, struct assumption assumption);

/* Sets *assumption to number i, which borrows from the basis. Returns false after the last one. */
bool basis_get_assumption(const struct basis *basis, uint32_t i, struct assumption *assumption);

/* Sets *assumption to the one with this key. Returns false if there is none, or no basis. */
bool basis_find_assumption(const struct basis *basis, const char *key,
                           struct assumption *assumption);

/* Adds the assumptions to `shown` as people read them: without the defaults that are 0, with long
 * defaults in hours and minutes, and with stagger's own name for its strategy. */
void basis_copy_for_people(struct basis *shown, const struct basis *basis);

/* Sets `command` to a copy of the two texts, one after the other. */
void basis_set_command(struct basis *basis, const char *text, const char *more);

/* Prints the assumptions and the command. */
void basis_print(FILE *out, const struct basis *basis);

/* Prints the notes to standard error. */
void basis_print_notes(const struct basis *basis);

/* Writes the JSON members "network" and "assumptions", each after a comma. They are null if `basis`
 * is NULL. With `explained`, each assumption also has "about". */
void basis_write_json(FILE *out, const struct basis *basis, bool explained);

void basis_clear(struct basis *basis);

#endif
