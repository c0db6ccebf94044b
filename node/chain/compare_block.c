#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/internal.h"
#include "node/rpc/refusal.h"

#define TAG(endpoint, which) ((endpoint)*3 + (which))

static void page_ask(struct compare *compare, struct compare_block *block, uint32_t tag);

static struct compare_block *block_at(struct compare *compare, uint32_t tag)
{
    return &compare->blocks[tag / 3][tag % 3];
}

void compare_blocks_destroy(struct compare *compare)
{
    for (uint32_t tag = 0; tag < RPC_ENDPOINTS_MAX * 3; tag++) {
        struct compare_block *block = block_at(compare, tag);
        free(block->commit.sigs);
        free(block->set.members);
        *block = (struct compare_block){0};
    }
}

static void block_over(struct compare *compare)
{
    assert(compare->left > 0);
    if (--compare->left == 0)
        compare->next(compare);
}

static void block_prove(const struct compare *compare, struct compare_block *block)
{
    block->unkeyed = compare->job.chain->driver->other_keys &&
                     members_other_key(block->set.members, block->set.total);
    if (block->unkeyed)
        return;
    bool good = header_check_set(&block->header, false, block->set.members, block->set.total,
                                 &block->why) &&
                commit_verify(&block->commit, false, block->header.chain_id, &block->id,
                              block->height, block->set.members, block->set.total, &block->why);
    block->proof = good ? BLOCK_PROVEN : BLOCK_FALSE;
}

static void answer_bad(struct compare_block *block, const struct rpc_answer *answer)
{
    block->silent = answer->outcome == RPC_FAILED;
    block->is_unreached = rpc_is_ahead_of_node(answer);
    fault_set(&block->why, "%s", answer->text);
}

static bool page_take(struct compare_block *block, const json_t *result)
{
    struct reply_validators reply;
    if (!reply_validators(result, &reply, &block->why))
        return false;
    bool good = reply_set_take(&block->set, block->height, block->set.here / REPLY_PAGE + 1, &reply,
                               &block->why);
    reply_validators_destroy(&reply);
    return good ||
           fault_set(&block->why, "its set of height %" PRId64 " does not add up", block->height);
}

static void page_done(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct compare *compare = (struct compare *)job;
    struct compare_block *block = block_at(compare, tag);
    if (answer->outcome != RPC_OK) {
        answer_bad(block, answer);
    } else if (!page_take(block, answer->result)) {
        block->proof = BLOCK_FALSE;
    } else if (block->set.here < block->set.total) {
        page_ask(compare, block, tag);
        return;
    } else {
        block_prove(compare, block);
    }
    block_over(compare);
}

static void page_ask(struct compare *compare, struct compare_block *block, uint32_t tag)
{
    job_call(&compare->job, "validators",
             params_page(block->height, block->set.here / REPLY_PAGE + 1), block->endpoint,
             page_done, tag);
}

/* --- a commit that the node does not give stands in the block behind it --- */

static void commit_check(struct compare_block *block)
{
    block->has_commit = true;
    if (block->commit.height != block->height ||
        !hash_equal(&block->commit.block_id.hash, &block->id.hash)) {
        fault_set(&block->why, "the block after height %" PRId64 " commits to a different one",
                  block->height);
        block->proof = BLOCK_FALSE;
    }
}

static void behind_done(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct compare *compare = (struct compare *)job;
    struct compare_block *block = block_at(compare, tag);
    struct reply_block reply;
    if (answer->outcome != RPC_OK) {
        answer_bad(block, answer);
    } else if (!reply_block(answer->result, &reply, &block->why)) {
        block->proof = BLOCK_FALSE;
    } else {
        block->commit = reply.last_commit;
        reply.last_commit.sigs = NULL; /* they are its own now */
        reply_block_destroy(&reply);
        commit_check(block);
    }
    if (block->has_commit && block->proof == BLOCK_UNPROVEN)
        page_ask(compare, block, tag);
    else
        block_over(compare);
}

/* With a header that is right so far: its commit and its set, where they are wanted. */
static void block_go_on(struct compare *compare, struct compare_block *block, uint32_t tag)
{
    if (!block->want_members || !block->has_header || block->proof != BLOCK_UNPROVEN)
        block_over(compare);
    else if (block->has_commit)
        page_ask(compare, block, tag);
    else
        job_call(&compare->job, RPC_BLOCK_WITHOUT_TXS, params_height(block->height + 1),
                 block->endpoint, behind_done, tag);
}

/* --- the header, from the commit or else from the block --- */

/* A header is its hash; what a node shows beside it proves nothing. */
static void header_check(struct compare_block *block)
{
    block->has_header = true;
    header_hash(&block->header, block->hash);
    if (block->header.height != block->height ||
        !header_check_id(&block->header, &block->id, NULL)) {
        fault_set(&block->why, "its header of height %" PRId64 " is not the block that it names",
                  block->height);
        block->proof = BLOCK_FALSE;
    }
}

static void header_done(struct job *job, uint32_t tag, const struct rpc_answer *answer)
{
    struct compare *compare = (struct compare *)job;
    struct compare_block *block = block_at(compare, tag);
    bool refused = answer->outcome == RPC_REFUSED && !rpc_is_ahead_of_node(answer);
    bool first = refused && !block->refused;
    block->refused = refused;
    if (first) {
        job_call(job, RPC_BLOCK_WITHOUT_TXS, params_height(block->height), block->endpoint,
                 header_done, tag);
        return;
    }
    if (answer->outcome != RPC_OK) {
        answer_bad(block, answer);
    } else if (!reply_header(answer->result, &block->header, &block->id, &block->commit,
                             &block->why)) {
        block->silent = true; /* an answer that cannot be read shows no different block */
    } else {
        header_check(block);
        if (json_object_get(answer->result, "signed_header"))
            commit_check(block);
    }
    block_go_on(compare, block, tag);
}

void compare_block_load(struct compare *compare, uint32_t endpoint, uint32_t which)
{
    struct compare_block *block = &compare->blocks[endpoint][which];
    compare->left++;
    job_call(&compare->job, "commit", params_height(block->height), block->endpoint, header_done,
             TAG(endpoint, which));
}

void compare_block_prove(struct compare *compare, uint32_t endpoint, uint32_t which)
{
    struct compare_block *block = &compare->blocks[endpoint][which];
    block->want_members = true;
    if (!block->has_header && block->proof == BLOCK_UNPROVEN) {
        compare_block_load(compare, endpoint, which);
    } else if (block->proof == BLOCK_UNPROVEN) {
        compare->left++;
        block_go_on(compare, block, TAG(endpoint, which));
    }
}

static bool is_in(const uint8_t address[ADDRESS_SIZE], const struct compare_block *block)
{
    for (uint32_t i = 0; i < block->set.total; i++) {
        if (memcmp(block->set.members[i].address, address, ADDRESS_SIZE) == 0)
            return block->commit.sigs[i].flag == COMMIT_FOR_BLOCK;
    }
    return false;
}

bool compare_block_carried(const struct compare_block *block, const struct member *trusted,
                           uint32_t count)
{
    int64_t all = 0, signed_power = 0;
    assert(block->proof == BLOCK_PROVEN && block->commit.count == block->set.total);
    for (uint32_t i = 0; i < count; i++) {
        all += trusted[i].power;
        signed_power += is_in(trusted[i].address, block) ? trusted[i].power : 0;
    }
    return signed_power > all / 3;
}
