/* Searches for what keeps stagger from following a chain (obstacle.h). */
#include "node/chain/obstacle.h"

#include <stdlib.h>
#include <string.h>

#include "node/base/phrase.h"
#include "node/chain/internal.h"
#include "proto/base/shown.h"

#define OWN_NODE 0
#define AGAIN_MS 30000
#define FRESH_MS 90000
#define CODE_NOT_SUPPORTED 37 /* of the codespace sdk */

struct search {
    struct job job;
    int64_t height;
    struct reply_commit latest, previous;
    struct reply_set set;
    void (*done)(void *owner);
    void *owner;
};

static void free_search(struct job *job)
{
    struct search *search = (struct search *)job;
    reply_commit_destroy(&search->latest);
    reply_commit_destroy(&search->previous);
    free(search->set.members);
}

/* Ends the search with an obstacle, or with none if `what` is NULL. */
static void finish_search(struct search *search, const char *what, const char *evidence)
{
    struct chain *chain = search->job.chain;
    void (*done)(void *owner) = search->done;
    void *owner = search->owner;
    *chain->obstacle = '\0';
    if (what) {
        text_fit(chain->obstacle_cause, sizeof chain->obstacle_cause,
                 "stagger cannot follow this chain, because %s (%.170s)", what, evidence);
        text_fit(chain->obstacle, sizeof chain->obstacle,
                 "%s; if that is the wrong node, `stagger setup --node URL` sets the right one",
                 chain->obstacle_cause);
    }
    chain->obstacle_found_ms = zclock_mono();
    chain->obstacle_due_ms = chain->obstacle_found_ms + AGAIN_MS;
    job_end(&search->job);
    if (done)
        done(owner);
}

/* Returns whether the node has sent a result, and otherwise ends the search (O1). Sei answers null
 * for a block that it lacks. */
static bool require_result(struct search *search, const struct rpc_answer *answer)
{
    bool has_result = answer->outcome == RPC_OK && json_is_object(answer->result);
    if (!has_result)
        finish_search(search, NULL, "");
    return has_result;
}

/* --- the application --- */

/* Returns whether the application refuses such queries altogether. The SDK gives each error a
 * codespace, has other codes for those that pass, and says so if it only lacks the module. */
static bool refuses_sdk_queries(const struct reply_query *reply)
{
    return reply->code != 0 && !phrase_is_in(reply->log, PHRASE_UNKNOWN_QUERY) &&
           (!*reply->codespace ||
            (strcmp(reply->codespace, "sdk") == 0 && reply->code == CODE_NOT_SUPPORTED));
}

static void on_plan_answered(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct search *search = (struct search *)job;
    struct reply_query reply;
    struct fault fault;
    (void)tag;
    if (!require_result(search, answer))
        return;
    bool refuses = reply_query(answer->result, &reply, &fault) && refuses_sdk_queries(&reply);
    (void)fault_set(&fault, "that for the upgrade plan gets code %u%s%.100s", (unsigned)reply.code,
                    *reply.log ? ": " : "", reply.log);
    reply_query_destroy(&reply);
    finish_search(search,
                  refuses ? "its application does not answer the queries of the Cosmos SDK" : NULL,
                  fault.text);
}

static void request_plan(struct search *search)
{
    struct query query;
    if (query_plan(chain_driver_named("cosmos")->query, true, &query))
        job_call(&search->job, "abci_query", params_query(&query, 0), OWN_NODE, on_plan_answered,
                 0);
    else
        finish_search(search, NULL, "");
}

/* --- the signatures --- */

/* Checks the previous block's set and commit. Where validators have other keys than ed25519, the
 * agent believes its node. */
static bool check_signatures(const struct search *search, struct fault *fault)
{
    const struct header *header = &search->previous.header;
    const struct reply_set *set = &search->set;
    if (members_other_key(set->members, set->total))
        return true;
    if (!header_check_set(header, false, set->members, set->total, fault))
        return fault_set(fault, "its validators do not match validators_hash");
    return commit_verify(&search->previous.commit, false, header->chain_id,
                         &search->latest.header.last_block_id, header->height, set->members,
                         set->total, fault);
}

static void request_validators(struct search *search, uint32_t page);

static void on_validators_answered(struct job *job, uint32_t page, const struct rpc_answer *answer)
{
    struct search *search = (struct search *)job;
    struct reply_validators reply;
    struct fault fault;
    if (!require_result(search, answer))
        return;
    bool is_read = reply_validators(answer->result, &reply, &fault);
    bool is_asked_page =
        is_read && reply_set_take(&search->set, search->height - 1, page, &reply, &fault);
    reply_validators_destroy(&reply);
    if (!is_read)
        finish_search(search, "its validator set has a different format from CometBFT's",
                      fault.text);
    else if (!is_asked_page)
        finish_search(search, NULL, "");
    else if (search->set.here < search->set.total)
        request_validators(search, page + 1);
    else if (!check_signatures(search, &fault))
        finish_search(search, "its signatures cannot be verified like CometBFT's", fault.text);
    else
        request_plan(search);
}

static void request_validators(struct search *search, uint32_t page)
{
    job_call(&search->job, "validators", params_page(search->height - 1, page), OWN_NODE,
             on_validators_answered, page);
}

/* --- the blocks --- */

/* It has sentences of its own, since those of the checks give advice about a single faulty node. */
static bool check_hashes(const struct search *search, struct fault *fault)
{
    const struct header *header = &search->latest.header;
    if (!header_check_id(header, &search->latest.commit.block_id, fault))
        return fault_set(fault, "a header does not match block_id.hash");
    if (!header_check_commit(header, &search->previous.commit, fault))
        return fault_set(fault, "a commit does not match last_commit_hash");
    return header_check_next_header(&search->previous.header, header, fault) ||
           fault_set(fault, "a header does not follow from the previous one");
}

/* Takes the commit that is `depth` blocks below the latest one. */
static void on_commit_answered(struct job *job, uint32_t depth, const struct rpc_answer *answer)
{
    struct search *search = (struct search *)job;
    struct reply_commit *commit = depth == 0 ? &search->latest : &search->previous;
    struct fault fault;
    if (!require_result(search, answer))
        return;
    if (!reply_commit(answer->result, commit, &fault))
        finish_search(search, "its blocks have a different format from CometBFT's", fault.text);
    else if (commit->header.height != search->height - depth || (depth > 0 && !commit->canonical))
        finish_search(search, NULL, ""); /* a cache, or one of several nodes behind one address */
    else if (depth == 0)
        job_call(job, "commit", params_height(search->height - 1), OWN_NODE, on_commit_answered, 1);
    else if (!check_hashes(search, &fault))
        finish_search(search, "its blocks are hashed differently from CometBFT's", fault.text);
    else
        request_validators(search, 1);
}

static void on_status_answered(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct search *search = (struct search *)job;
    struct reply_status status;
    (void)tag;
    if (!require_result(search, answer))
        return;
    if (!reply_status(answer->result, &status, &(struct fault){""}) || status.catching_up ||
        status.latest_height < 2 || status.latest_height <= status.earliest_height) {
        finish_search(search, NULL, "");
        return;
    }
    search->height = status.latest_height;
    job_call(job, "commit", params_height(search->height), OWN_NODE, on_commit_answered, 0);
}

/* --- starting a search, and its result --- */

void obstacle_search(struct chain *chain, void (*done)(void *owner), void *owner)
{
    struct search *search = job_create(chain, sizeof *search, free_search);
    search->done = done;
    search->owner = owner;
    chain->obstacle_due_ms = INT64_MAX;
    job_call(&search->job, "status", NULL, OWN_NODE, on_status_answered, 0);
}

const char *obstacle_get_sentence(const struct chain *chain)
{
    return *chain->obstacle && zclock_mono() - chain->obstacle_found_ms < FRESH_MS ? chain->obstacle
                                                                                   : "";
}

const char *obstacle_get_cause(const struct chain *chain)
{
    return *obstacle_get_sentence(chain) ? chain->obstacle_cause : "";
}

const char *obstacle_explain_trouble(struct chain *chain, const char *trouble)
{
    if (chain->driver->watches_only && zclock_mono() >= chain->obstacle_due_ms)
        obstacle_search(chain, NULL, NULL);
    const char *sentence = obstacle_get_sentence(chain);
    return *sentence ? sentence : trouble;
}
