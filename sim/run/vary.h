/* `--vary KEY=A,B --vary OTHER=C,D` repeats the runs for each pair of values, and shows the results
 * as grids. */
#ifndef STAGGER_SIM_VARY_H
#define STAGGER_SIM_VARY_H

#include "sim/config/config.h"
#include "sim/report/report.h"

#define VARY_MAX 32 /* values of one key */

struct vary_axis {
    const char *key;
    char text[sizeof((struct config_vary *)0)->values];
    const char *values[VARY_MAX]; /* in `text` */
    uint32_t count;               /* 1 with an empty value: this key does not vary */
};

/* Splits the values of one --vary into `axis`: at semicolons if there is one, otherwise at commas.
 * Fails if there are too many or one is empty. */
bool vary_read(const struct config_vary *vary, struct vary_axis *axis,
               char error[CONFIG_ERROR_MAX]);

/* Prints grids of how often the chain halts and how long things take. cells[i * b->count + j] is
 * the summary for value i of `a` and value j of `b`. */
void vary_tell(FILE *out, const struct vary_axis *a, const struct vary_axis *b,
               const struct summary *cells);

#endif
