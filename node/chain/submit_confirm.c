/* Finds out whether a submitted transaction is in a block, and with what result. It checks the
 * account's sequence, the nodes' transaction indexes, the blocks, and last the chain's state (see
 * submit_internal.h). Every check ends in submit_looked(). */
#include <inttypes.h>
#include <string.h>

#include "node/chain/submit_internal.h"

#define RESULT_MS 10000 /* how long after its block a result may still come */
/* At most this many blocks are searched: these transactions are included soon, or never. */
#define BLOCKS_MAX 200

static void search_next_block(struct submit *submit);

/* Ends this check for the transaction's inclusion without a result, because the endpoint is
 * unusable. The next check asks a different one. */
static void abandon_check(struct submit *submit, const char *why)
{
    fault_set(&submit->trouble, "%s", why);
    compare_doubt(submit->job.chain, submit->endpoint, why);
    submit_looked(submit, LOOK_NOTHING);
}

/* --- asking one node after another --- */

/* Sends the current query about the submitted transaction to the next usable endpoint that has not
 * had it, or calls submit->unanswered() if none is left. */
static void ask_next_endpoint(struct submit *submit)
{
    uint32_t count = rpc_endpoint_count(submit->job.chain->rpc);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t endpoint = (submit->endpoint + i) % count;
        if ((submit->asked >> endpoint & 1) || !compare_usable(submit->job.chain, endpoint))
            continue;
        submit->asked |= 1u << endpoint;
        submit->question(submit, endpoint);
        return;
    }
    submit->unanswered(submit);
}

/* Starts a new query, which the callback `question` sends to one endpoint after another.
 * `unanswered` is called if none answers it. */
static void ask_endpoints_in_order(struct submit *submit,
                                   void (*question)(struct submit *submit, uint32_t endpoint),
                                   void (*unanswered)(struct submit *submit))
{
    submit->question = question;
    submit->unanswered = unanswered;
    submit->asked = 0;
    submit->open = false;
    ask_next_endpoint(submit);
}

/* Returns true if the call succeeded; otherwise asks the next endpoint and returns false. The two
 * given refusals mean that asking that node again is useless. Any other failure is recorded and
 * sets submit->open, as a later try might succeed. */
static bool accept_or_ask_next(struct submit *submit, const struct rpc_answer *answer,
                               enum rpc_refusal definite, enum rpc_refusal also_definite)
{
    enum rpc_refusal refusal =
        answer->outcome == RPC_REFUSED ? rpc_refusal(answer) : RPC_SAYS_NOTHING;
    if (answer->outcome == RPC_OK)
        return true;
    if (refusal == RPC_SAYS_NOTHING || (refusal != definite && refusal != also_definite)) {
        submit->open = true;
        fault_set(&submit->trouble, "%s", answer->text);
    }
    ask_next_endpoint(submit);
    return false;
}

/* Records why an endpoint's answer is unusable, notes that a later try might succeed, and asks the
 * next endpoint. */
static void skip_bad_answer(struct submit *submit, uint32_t endpoint, const char *text)
{
    submit->open = true;
    fault_set(&submit->trouble, "%s: %s", rpc_endpoint_url(submit->job.chain->rpc, endpoint), text);
    ask_next_endpoint(submit);
}

/* Reports that an endpoint has sent provably false data, so that it is distrusted, and asks the
 * next one. */
static void skip_false_answer(struct submit *submit, uint32_t endpoint, const char *text)
{
    compare_caught(submit->job.chain, endpoint, text);
    skip_bad_answer(submit, endpoint, text);
}

/* Ends the check: the transaction is in the block at `height`, with this result. */
static void report_included(struct submit *submit, int64_t height,
                            const struct reply_result *result)
{
    submit->found = height;
    submit->result = *result;
    submit->untold = false;
    submit_looked(submit, LOOK_INCLUDED);
}

/* --- inferring the result from the state, if no node keeps it --- */

/* Returns what the submitted transaction does to its own validator, such as a pause. Returns
 * TX_OTHER if it cannot be decoded, or does nothing that the validator's on-chain record would
 * show. */
static enum tx_kind decode_tx_kind(const struct submit *submit)
{
    enum tx_kind kind = TX_OTHER;
    struct tx_decoded tx;
    struct tx_entry entry;
    struct fault fault;
    if (!tx_decode(submit->bytes, submit->sent.size, &tx, &fault))
        return kind;
    for (uint32_t i = 0; i < tx.message_count; i++)
        if (tx_entry(submit->job.chain->driver->kind, &tx, i, &entry) &&
            memcmp(entry.who, submit->account, sizeof entry.who) == 0)
            kind = entry.kind;
    tx_decoded_destroy(&tx);
    return kind;
}

/* Returns whether the validator's status is what a successful transaction of this kind leaves. A
 * join, which only enters the queue for planned downtime, changes no status and always counts. */
static bool state_shows_effect(const struct chain_facts *facts, enum tx_kind kind)
{
    enum coord_status status = facts->self_registered ? facts->record.status : COORD_UNKNOWN;
    if (kind == TX_PAUSE)
        return status == COORD_IS_PAUSED;
    return kind == TX_JOIN || status == COORD_ACTIVE;
}

/* Sets `result` to the error code that this chain gives every join (a request for planned
 * downtime), as DCL does; otherwise leaves it as it is. A join changes no state, but one whose
 * sequence is used has been paid for. */
static void infer_join_result(const struct chain_driver *driver, struct reply_result *result)
{
    for (uint32_t i = 0; i < driver->advice_count; i++) {
        const struct chain_advice *advice = &driver->advice[i];
        if (advice->meaning != CHAIN_MEANS_JOINED)
            continue;
        result->bound.code = advice->code;
        snprintf(result->codespace, sizeof result->codespace, "%s", advice->codespace);
        return;
    }
}

/* Ends the check by inferring the included transaction's result from the validator's status. If the
 * query failed, or its state is older than the transaction's block, the check ends without a
 * result. */
static void on_own_state_fetched(void *owner, const struct fault *fault)
{
    struct submit *submit = owner;
    const struct chain_facts *facts = &submit->job.chain->facts;
    enum tx_kind kind = decode_tx_kind(submit);
    submit->ask = 0;
    if (fault || facts->self_at.height < submit->found) {
        if (fault)
            submit->trouble = *fault;
        submit_looked(submit, LOOK_NOTHING);
        return;
    }
    submit->result = (struct reply_result){0};
    submit->untold = !state_shows_effect(facts, kind);
    if (kind == TX_JOIN)
        infer_join_result(submit->job.chain->driver, &submit->result);
    submit_looked(submit, LOOK_INCLUDED);
}

/* Handles an included transaction whose result no node gives. It allows RESULT_MS for one to
 * appear, then queries the validator's state, or reports the result as unknown. */
static void on_results_unavailable(struct submit *submit)
{
    if ((submit->open || submit->indexed) && zclock_mono() - submit->found_ms < RESULT_MS) {
        submit_looked(submit, LOOK_NOTHING);
    } else if (decode_tx_kind(submit) != TX_OTHER) {
        submit->ask =
            chain_ask(submit->job.chain, CHAIN_SELF, submit->account, on_own_state_fetched, submit);
    } else {
        submit->result = (struct reply_result){0};
        submit->untold = true;
        submit_looked(submit, LOOK_INCLUDED);
    }
}

/* --- the results of its block --- */

/* Takes the transaction's result from the results of its block, or asks the next endpoint. */
static void on_block_results(struct job *job, uint32_t endpoint, const struct rpc_answer *answer)
{
    struct submit *submit = (struct submit *)job;
    struct reply_results reply;
    struct fault fault;
    if (!accept_or_ask_next(submit, answer, RPC_SAYS_KEEPS_NO_RESULTS, RPC_SAYS_PRUNED))
        return;
    if (!reply_results(answer->result, &reply, &fault)) {
        skip_bad_answer(submit, endpoint, fault.text);
        return;
    }
    bool ok = reply.height == submit->found && submit->found_index < reply.count;
    struct reply_result result = {0};
    if (ok)
        result = reply_results_copy_one(&reply, submit->found_index);
    reply_results_destroy(&reply);
    if (ok)
        report_included(submit, submit->found, &result);
    else
        skip_bad_answer(submit, endpoint, "the results of a block do not fit it");
}

static void request_block_results(struct submit *submit, uint32_t endpoint)
{
    job_call(&submit->job, "block_results", params_height(submit->found), endpoint,
             on_block_results, endpoint);
}

/* --- the blocks in which the sequence was used --- */

/* Returns the highest block that can hold the transaction: where its sequence was seen used, or the
 * latest if that is not known, but not above its timeout height. */
static int64_t last_height_to_search(const struct submit *submit)
{
    int64_t last = submit->account_untold ? submit->head : submit->used;
    return submit->sent.timeout_height > 0 && submit->sent.timeout_height < (uint64_t)last
               ? (int64_t)submit->sent.timeout_height
               : last;
}

/* Returns whether the block holds the submitted transaction, and if so sets submit->found_index. */
static bool find_tx_in_block(struct submit *submit, const struct reply_block *block)
{
    for (uint32_t i = 0; i < block->tx_count; i++) {
        uint8_t hash[HASH_SIZE];
        tx_hash(block->txs[i].bytes, block->txs[i].size, hash);
        if (memcmp(hash, submit->sent.hash, HASH_SIZE) == 0) {
            submit->found_index = i;
            return true;
        }
    }
    return false;
}

/* Verifies a block and searches it for the transaction, then requests its results or moves to the
 * next block. */
static void on_block_fetched(struct job *job, uint32_t endpoint, const struct rpc_answer *answer)
{
    struct submit *submit = (struct submit *)job;
    struct reply_block block;
    struct fault fault;
    if (!accept_or_ask_next(submit, answer, RPC_SAYS_PRUNED, RPC_SAYS_MISSING))
        return;
    if (!reply_block(answer->result, &block, &fault)) {
        skip_bad_answer(submit, endpoint, fault.text);
        return;
    }
    bool right = block.header.height == submit->at &&
                 header_check_data(&block.header, block.txs, block.tx_count, &fault);
    bool holds = right && find_tx_in_block(submit, &block);
    reply_block_destroy(&block);
    if (!right) {
        skip_false_answer(submit, endpoint, "it shows blocks that are not what they claim");
    } else if (holds) {
        if (submit->found != submit->at)
            submit->found_ms = zclock_mono();
        submit->found = submit->at;
        ask_endpoints_in_order(submit, request_block_results, on_results_unavailable);
    } else {
        submit->at++;
        search_next_block(submit);
    }
}

static void request_block(struct submit *submit, uint32_t endpoint)
{
    job_call(&submit->job, "block", params_height(submit->at), endpoint, on_block_fetched,
             endpoint);
}

/* Ends the check when no node gives the block: without a result if one might later, or else with
 * the outcome unknown. */
static void on_block_unavailable(struct submit *submit)
{
    submit_looked(submit, submit->open ? LOOK_NOTHING : LOOK_UNKNOWN);
}

/* Requests the block at submit->at, or ends the check. If no block held the transaction, a
 * different one has used its sequence; or, if the sequence is unknown, it is still pending. After
 * BLOCKS_MAX blocks the outcome is unknown. */
static void search_next_block(struct submit *submit)
{
    if (submit->at > last_height_to_search(submit) && submit->account_untold) {
        submit->unused = submit->at - 1;
        submit_looked(submit, LOOK_UNUSED);
    } else if (submit->at > last_height_to_search(submit))
        submit_looked(submit, LOOK_OVERTAKEN);
    else if (submit->at - submit->sent.since > BLOCKS_MAX)
        submit_looked(submit, LOOK_UNKNOWN);
    else
        ask_endpoints_in_order(submit, request_block, on_block_unavailable);
}

/* --- the nodes' transaction indexes --- */

/* Handles the answer of a node's transaction index: reports the transaction as included, or asks
 * the next endpoint. */
static void on_tx_lookup(struct job *job, uint32_t endpoint, const struct rpc_answer *answer)
{
    struct submit *submit = (struct submit *)job;
    struct reply_tx tx;
    struct fault fault;
    if (answer->outcome == RPC_REFUSED && rpc_refusal(answer) == RPC_SAYS_NO_SUCH_TX)
        submit->indexed = true;
    if (!accept_or_ask_next(submit, answer, RPC_SAYS_NO_SUCH_TX, RPC_SAYS_KEEPS_NO_INDEX))
        return;
    if (!reply_tx(answer->result, &tx, &fault)) {
        skip_bad_answer(submit, endpoint, fault.text);
        return;
    }
    uint8_t hash[HASH_SIZE];
    tx_hash(tx.bytes, tx.size, hash);
    bool ours = memcmp(hash, submit->sent.hash, HASH_SIZE) == 0 && tx.height > 0;
    struct reply_result result = tx.result;
    int64_t height = tx.height;
    reply_tx_destroy(&tx);
    if (ours)
        report_included(submit, height, &result);
    else
        skip_false_answer(submit, endpoint,
                          "it answers with a different transaction than requested");
}

static void request_tx_by_hash(struct submit *submit, uint32_t endpoint)
{
    job_call(&submit->job, "tx", params_bytes("hash", submit->sent.hash, HASH_SIZE), endpoint,
             on_tx_lookup, endpoint);
}

/* Starts searching the blocks themselves, after the last one at which the sequence was unused. An
 * index is written a moment after its block, so a miss there proves nothing. */
static void on_tx_not_indexed(struct submit *submit)
{
    submit->at = submit->unused + 1;
    search_next_block(submit);
}

/* --- the account: has its sequence been used? --- */

/* Looks the transaction up by hash if the account's sequence has passed it. Otherwise it reports
 * that no block holds it yet. */
static void on_account_fetched(struct job *job, uint32_t endpoint, struct told *told)
{
    struct submit *submit = (struct submit *)job;
    struct query_account account = {0};
    bool answered = told->good || told->missing;
    /* the application may be one block behind the block store */
    int64_t height = told->height > 0 ? told->height : submit->head - 1;
    submit->account_untold &= !answered;
    if (!answered || (told->good && !query_account_read(job->chain->driver->query, told->value,
                                                        told->size, &account, &told->fault))) {
        skip_bad_answer(submit, endpoint, told->fault.text);
    } else if (account.exists && account.sequence > submit->sent.sequence) {
        submit->used = submit->used && submit->used < height ? submit->used : height;
        submit->indexed = false;
        ask_endpoints_in_order(submit, request_tx_by_hash, on_tx_not_indexed);
    } else {
        submit->unused = submit->unused > height ? submit->unused : height;
        submit_looked(submit, LOOK_UNUSED);
    }
}

static void request_account(struct submit *submit, uint32_t endpoint)
{
    struct query query;
    char address[BECH32_TEXT_MAX];
    chain_address(submit->job.chain, submit->account, "", address);
    query_account(submit->job.chain->driver->query, address, &query);
    job_query(&submit->job, "account", &query, 0, endpoint, on_account_fetched, endpoint);
}

/* Looks for the transaction itself, by hash and then in every block so far, since no node reports
 * the account's sequence. */
static void on_account_unavailable(struct submit *submit)
{
    submit->account_untold = true;
    submit->indexed = false;
    ask_endpoints_in_order(submit, request_tx_by_hash, on_tx_not_indexed);
}

/* Checks the node's chain id and notes its height, then queries the account. */
static void on_node_status(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    (void)tag;
    struct submit *submit = (struct submit *)job;
    struct chain *chain = job->chain;
    struct reply_status status;
    struct fault fault;
    if (answer->outcome != RPC_OK || !reply_status(answer->result, &status, &fault)) {
        abandon_check(submit, answer->outcome == RPC_OK ? fault.text : answer->text);
        return;
    }
    submit->endpoint = answer->endpoint;
    if (chain->chain_id[0] && strcmp(status.chain_id, chain->chain_id) != 0) {
        abandon_check(submit, "the node belongs to a different chain");
        return;
    }
    if (status.latest_height > submit->head) {
        submit->head = status.latest_height;
        submit->head_ms = zclock_mono();
    }
    ask_endpoints_in_order(submit, request_account, on_account_unavailable);
}

/* Starts one check of whether the transaction is in a block, on the best endpoint. It ends in
 * submit_looked(). */
void submit_look(struct submit *submit)
{
    struct chain *chain = submit->job.chain;
    if (compare_due(chain))
        compare_start(chain);
    if (!compare_best(chain, &submit->endpoint, &submit->trouble))
        submit_looked(submit, LOOK_NOTHING);
    else
        job_call(&submit->job, "status", NULL, submit->endpoint, on_node_status, 0);
}
