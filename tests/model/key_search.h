/* The part of host_search that plays a host next to a spare with the same key (coord/key.h). */
#ifndef STAGGER_TESTS_MODEL_KEY_SEARCH_H
#define STAGGER_TESTS_MODEL_KEY_SEARCH_H

#include <stdint.h>

/* Plays every sequence of up to `events` events, and returns how many there were. It exits with
 * status 1 at a violation. */
uint64_t key_search_run(int events);
/* Does the same for the rule that judges each signature (coord/key_history.h), in
 * key_history_search.c. */
uint64_t key_history_search_run(int events);

#endif
