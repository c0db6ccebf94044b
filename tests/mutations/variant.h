/* Which of the broken variants in variants.txt is active: none, or number $STAGGER_VARIANT of the
 * list. The copies of the sources that variants.py makes ask for it; no other source knows of
 * them. */
#ifndef STAGGER_TESTS_VARIANT_H
#define STAGGER_TESTS_VARIANT_H

#include <stdbool.h>

#include "coord/view.h"

/* Returns whether this variant is selected and the thread is running code of an agent. */
bool variant_is(unsigned number);

/* Sets whether the thread now runs an agent, which is broken, or a checker, which is not. A
 * thread starts as an agent. */
void variant_within(bool agent);

/* Returns the correct view that the checkers use. If `view` is not NULL, takes ownership of it as
 * that view, and the thread counts as a checker until an agent runs. */
struct view *variant_judge(struct view *view);

#endif
