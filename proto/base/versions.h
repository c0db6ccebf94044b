/* Draws which versions a network has tried, in the form of KIP_65:
 *
 *     TESTNET -> v1 ---------> v4 (PASS) ---------> v6 (PASS) ---------> v4
 *                |             |
 *                -> v2 (FAIL)  -> v5 (FAIL)
 *                |             |
 *                -> v3 (FAIL)  -> v6 (PASS)
 *                |
 *                -> v4 (PASS)
 *
 * The first line shows the versions that the network ran. If more than one upgrade was tried from a
 * version, they are listed below it. A version that the network returned to has no verdict.
 */
#ifndef STAGGER_PROTO_VERSIONS_H
#define STAGGER_PROTO_VERSIONS_H

#include <stdbool.h>
#include <stdio.h>

#define VERSIONS_MAX 64 /* only the latest ones are drawn */

struct version_try {
    const char *to;
    bool passed;
};

/* Prints the diagram. `from` is the version before the first try. `name` starts the first line,
 * and can be "". */
void versions_draw(FILE *out, const char *name, const char *from, const struct version_try *tries,
                   size_t count);

#endif
