/* Fuzzes the text of an RPC error, which any node of chain.others can choose. A transaction counts
 * as rejected only with a code, and its log and codespace are parts of that text. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/refusal.h"
#include "tests/node/hostile_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reply_broadcast reply;
    struct fault fault = {""};
    char *text = hostile_copy_text(data, size);
    const struct rpc_answer answer = {
        .outcome = RPC_REFUSED, .error_data = text, .text = "the node refuses"};
    assert(*text || rpc_refusal(&answer) == RPC_SAYS_NOTHING);
    assert(rpc_is_ahead_of_node(&answer) == (rpc_refusal(&answer) == RPC_SAYS_AHEAD));
    if (rpc_broadcast(&answer, &reply, &fault)) {
        assert(reply.code != 0);
        assert(strstr(text, reply.log) && strstr(text, reply.codespace));
    } else {
        assert(reply.code == 0);
        hostile_check_fault(&fault);
    }
    free(text);
    return 0;
}
