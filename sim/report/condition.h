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

#endif
