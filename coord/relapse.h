/* Decides how long the alert about an outage stays open (invariant `misses-page`). That of a first
 * outage ends as soon as the node works, so the next outage pages again. A node that keeps failing
 * would then page each time. So the alert about a relapse stays open for longer.
 *
 *             an outage pages            its alert ends               an outage pages
 *     NONE -------------------> FIRST -------------------> WATCHED -------------------> OPEN
 *      ^                                                      |                          |
 *      +--------------------- ten minutes have passed --------+                          |
 *      +--------------------- the node has worked for ten minutes, and the alert ends ---+
 *
 *   R1 only the time in which the node is seen to work counts towards the end of OPEN.
 *   R2 each further outage begins that time again, even one that is too short for a page.
 *   R3 an alert that ends earlier, such as that about a jail, leads from OPEN back to WATCHED.
 *   R4 a first outage stays the first while it lasts, even if one of its alerts follows another.
 *
 * Example: a node is down from 3:00 to 3:02, from 3:05 to 3:07, and from 3:12 to 3:13. The first
 * outage pages, and its alert ends at 3:02. The second pages too, and that alert ends at 3:23.
 *
 * Memory: the caller owns `struct relapse`, which starts as zero. */
#ifndef STAGGER_COORD_RELAPSE_H
#define STAGGER_COORD_RELAPSE_H

#include <stdbool.h>
#include <stdint.h>

#define RELAPSE_MS 600000

enum relapse_stage { RELAPSE_NONE, RELAPSE_FIRST, RELAPSE_WATCHED, RELAPSE_OPEN };

struct relapse {
    enum relapse_stage stage;
    int64_t counted_ms; /* of the ten minutes, in WATCHED and OPEN */
};

struct relapse_facts {
    int64_t passed_ms; /* since the previous facts */
    bool is_paged;     /* an alert about an outage is open */
    bool is_down;      /* an outage lasts */
    bool works;        /* the node is seen to work; neither this nor `is_down` has to be true */
};

/* Returns the state that follows from these facts. */
struct relapse relapse_advance(struct relapse relapse, const struct relapse_facts *facts);

/* Returns for how long the node still has to work before its alert can end, or 0. */
int64_t relapse_measure_left_ms(struct relapse relapse);

#endif
