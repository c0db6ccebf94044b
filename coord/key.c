/* Decides whether the validator's key signs elsewhere; key.h has the rules. */
#include "coord/key.h"

/* Returns whether the signature was made before the node's latest start, and above its state then.
 * That stays visible after the node has begun to sign. */
static bool is_from_before_start(const struct key_own *own, struct key_signature signature)
{
    return signature.time.ms < own->started.ms &&
           signing_is_lower(own->state_at_start, signature.point);
}

/* Both mistakes are costly: a wrong yes kills a healthy validator's node, and a wrong no lets
 * two nodes sign. So a yes needs proof, and doubt only delays a start (key_delays_start()).
 *
 * The proof is that a node writes its state before it sends a signature. If the state was read
 * after the signature was seen, and is still lower, this node has not made it. Two cases are
 * left out, since the file can lag in them: the heights that the running node has come to vote
 * on, and the one height that a power cut can have taken from the file. Without any state, only
 * a signature from a time in which the node was certainly down is proof.
 *
 * The state at the node's start is compared first. A running node soon raises its own state
 * above a spare's signature, which would hide it. */
bool key_is_foreign(const struct key_own *own, struct key_signature signature)
{
    if (signature.time.ms <= own->settled_until.ms)
        return false;
    if (is_from_before_start(own, signature))
        return true;
    if (signature.point.height <= own->voting_at)
        return false;
    if (own->is_down && signature.time.ms > own->down_since.ms && !own->is_state_known)
        return true;
    if (!own->is_state_exact && signature.point.height <= own->state.height + 1)
        return false;
    return own->is_state_known && signing_is_lower(own->state, signature.point);
}

bool key_delays_start(const struct key_sight *sight, int64_t waited_ms, int64_t doubt_ms)
{
    bool is_in_doubt = doubt_ms >= 0 && doubt_ms < KEY_FIRST_WAIT_MS;
    if (is_in_doubt && sight->has_sources && (!sight->has_answer || sight->is_signing_now))
        return true;
    return sight->is_answer_due && waited_ms < KEY_WAIT_MS;
}

int64_t key_measure_doubt_ms(const struct key_sight *sight, int64_t since_ms, int64_t now_ms)
{
    if (sight->signed_ms > since_ms)
        return now_ms - sight->signed_ms;
    return sight->is_signing_now ? now_ms - since_ms : -1;
}

/* The node's own last vote can be seen until the first wait ends, so only a second whole wait
 * proves more. */
bool key_keeps_signing(const struct key_sight *sight, int64_t since_ms)
{
    return sight->is_signing_now && sight->signed_ms - since_ms > 2 * KEY_FIRST_WAIT_MS;
}

/* The blocks from before a stall are old, which would look like a chain that has halted. */
bool key_awaits_answer_after_stall(const struct key_sight *sight, int64_t waited_ms)
{
    return sight->is_from_before_stall && waited_ms < KEY_FIRST_WAIT_MS;
}

/* A stall hides when signatures have come, and the chain can have halted since. So their own times
 * decide: one from beyond the first wait counts against the start, however late it was read. */
bool key_has_signed_through_stall(const struct key_sight *sight, struct instant since)
{
    return instant_since(sight->signed_time, since) > KEY_FIRST_WAIT_MS;
}

/* Force stands in for evidence that cannot be had, and never overrules evidence. So it counts
 * only if no new blocks are seen after every source has answered or failed. The operator can be
 * wrong about having stopped the spare; waiting for quiet blocks costs a few signatures, and his
 * mistake would cost the stake. */
enum key_release key_judge_release(const struct key_sight *sight, bool is_forced)
{
    if (sight->has_twin)
        return KEY_HAS_TWIN;
    if (!sight->sees_new_blocks && sight->is_unasked)
        return KEY_NOT_QUIET;
    /* A block is slow whenever this stopped validator should have proposed it. That is no reason to
     * ask for force, which would skip the quiet blocks. */
    if (!sight->sees_new_blocks && sight->has_recent_block && !is_forced)
        return KEY_NOT_QUIET;
    if (!sight->sees_new_blocks)
        return is_forced ? KEY_RELEASED : KEY_NEEDS_FORCE;
    return sight->quiet >= KEY_QUIET_BLOCKS ? KEY_RELEASED : KEY_NOT_QUIET;
}
