/* Makes calls and runs the loop until they are answered, for commands. */
#include <assert.h>
#include <stdlib.h>

#include "node/base/wake.h"
#include "node/rpc/internal.h"
#include "node/rpc/refusal.h"

struct asking {
    struct rpc *rpc;
    uint64_t ticket; /* 0: it has ended */
    struct rpc_asked *asked;
    uint32_t *left;
};

static void take_asked(void *owner, const struct rpc_answer *answer)
{
    struct asking *asking = owner;
    struct rpc_asked *asked = asking->asked;
    enum rpc_refusal says = answer->outcome == RPC_REFUSED ? rpc_refusal(answer) : RPC_SAYS_NOTHING;
    asking->ticket = 0;
    asked->refused = answer->outcome == RPC_REFUSED;
    asked->gone = says == RPC_SAYS_PRUNED || says == RPC_SAYS_AHEAD || says == RPC_SAYS_MISSING;
    asked->failure = answer->failure;
    asked->result = json_incref((json_t *)answer->result);
    (void)fault_set(&asked->fault, "%s", answer->text);
    if (--*asking->left == 0)
        (void)zloop_timer(asking->rpc->loop, 0, 1, loop_end, NULL);
}

void rpc_ask(struct rpc *rpc, const char *method, json_t *const params[], struct rpc_asked asked[],
             uint32_t count, uint32_t endpoint, const bool *interrupted)
{
    struct asking *calls = calloc(count + (size_t)1, sizeof *calls);
    uint32_t left = count;
    assert(calls != NULL);
    for (uint32_t i = 0; i < count; i++) {
        asked[i] = (struct rpc_asked){.result = NULL};
        calls[i] = (struct asking){.rpc = rpc, .asked = &asked[i], .left = &left};
        calls[i].ticket = rpc_call(rpc, method, params[i], endpoint, take_asked, &calls[i]);
    }
    while (left > 0 && !(interrupted && *interrupted))
        (void)zloop_start(rpc->loop);
    for (uint32_t i = 0; i < count; i++)
        rpc_cancel(rpc, calls[i].ticket);
    free(calls);
}
