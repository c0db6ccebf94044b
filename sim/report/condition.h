/* Words the guesses on which a forecast rests most, so that they stand next to its figures:
 *
 *     This assumes that 40% of the validators work by hand, an operator takes about 2h, and the
 *     voting powers are invented.
 */
#ifndef STAGGER_SIM_REPORT_CONDITION_H
#define STAGGER_SIM_REPORT_CONDITION_H

#include "sim/report/basis.h"

#define CONDITION_MAX 1200

/* Writes that sentence, without what a grid varies. Returns NULL if `basis` is NULL or has no such
 * guess. */
const char *condition_write(char text[CONDITION_MAX], const struct basis *basis);

/* Says whose result follows, if the runs had one strategy and that was not stagger's. */
void condition_print_whose(FILE *out, const struct basis *basis);

/* The key of the assumption that counts KIRA's paused and jailed validators before an upgrade. */
#define CONDITION_ABSENT "paused-or-jailed"
/* How the remark about a list of names begins if none of them is in the set. */
#define CONDITION_NO_MEMBER "no validator in the set"
#define PROVISO_MAX 100

/* Writes the end of an answer that depends on votes which are not known: ", but only if all 18
 * paused or jailed validators have voted YES". Writes "" for any other. */
const char *condition_write_proviso(char text[PROVISO_MAX], const struct basis *basis);

/* Adds what every answer about an upgrade of KIRA says of paused and jailed validators: the risk,
 * or only the remedy if one of them has stopped the chain in a run. */
void condition_add_vote_risk(struct sheet *sentences, const struct basis *basis, bool has_happened);

/* Adds that on DCL, a return which the simulated agents have made is the operators' work. */
void condition_add_return_by_hand(struct sheet *sentences);

#define CONDITION_VARIED_MAX 200

/* Writes a value of --vary in words: "restarts of 1m" for "reboot=1m". */
const char *condition_write_varied(char text[CONDITION_VARIED_MAX], const char *varied);

#endif
