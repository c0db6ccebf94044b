/* Lets a test wait for an RPC call that has its own callback. */
#ifndef STAGGER_TESTS_RPC_WAIT_H
#define STAGGER_TESTS_RPC_WAIT_H

#include "node/base/wake.h"

/* Runs the event loop until a callback sets *done. */
static inline void rpc_wait(zloop_t *loop, const bool *done)
{
    while (!*done) {
        (void)zloop_timer(loop, 1, 1, loop_end, NULL);
        (void)zloop_start(loop);
    }
}

#endif
