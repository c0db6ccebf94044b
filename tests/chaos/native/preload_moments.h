/* Lets the harness choose at which change of a file the agent is killed (moments.py). */
#ifndef STAGGER_TESTS_CHAOS_NATIVE_PRELOAD_MOMENTS_H
#define STAGGER_TESTS_CHAOS_NATIVE_PRELOAD_MOMENTS_H

#include <stdbool.h>

/* Returns whether the harness listens on this host. */
bool moments_are_recorded(void);

/* Tells the harness about a change that is about to be made, and waits until it hangs up.
 * `path` is relative to `folder`; if it is empty, `folder` is the file itself. */
void moments_announce_change(const char *verb, int folder, const char *path);

#endif
