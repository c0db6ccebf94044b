/* Judges what the node's own check for a second signer has shown; key_check.h has the rules. */
#include "coord/key_check.h"

/* Places the hit by the signing state. Returns KEY_CHECK_OPEN if nothing tells yet. */
static enum key_check_verdict place_by_state(const struct key_check_facts *facts)
{
    if (facts->hit_height > 0)
        return facts->hit_height > facts->last_height ? KEY_CHECK_FOREIGN : KEY_CHECK_OWN;
    if (facts->shown.height == 0)
        return KEY_CHECK_OPEN;
    if (facts->shown.height <= facts->last_height)
        return KEY_CHECK_OWN;
    if (facts->is_searched)
        return facts->found.height > facts->last_height ? KEY_CHECK_FOREIGN : KEY_CHECK_OWN;
    /* From here on no own signature is among the blocks that the node reads. */
    return facts->shown.height >= facts->last_height + KEY_CHECK_BLOCKS ? KEY_CHECK_FOREIGN
                                                                        : KEY_CHECK_OPEN;
}

static bool is_long_after_exit(const struct key_check_facts *facts, struct instant time)
{
    return instant_since(time, facts->exited_at) > KEY_CHECK_AFTER_MS;
}

/* Returns the block of the hit, or the latest one if the log hides that. Its time is 0 if that is
 * not known. */
static struct key_check_block locate_hit(const struct key_check_facts *facts)
{
    bool is_hidden = facts->hit_height == 0;
    if (facts->is_searched && facts->found.height > 0 &&
        (is_hidden || facts->found.height == facts->hit_height))
        return facts->found;
    if (is_hidden || facts->shown.height == facts->hit_height)
        return facts->shown;
    /* No block is dated later than the latest one. */
    bool is_early =
        facts->shown.height > facts->hit_height && !is_long_after_exit(facts, facts->shown.time);
    return (struct key_check_block){facts->hit_height, {is_early ? facts->shown.time.ms : 0}};
}

/* Places the hit by the node's last height and exit. Returns KEY_CHECK_OPEN if nothing tells yet. */
static enum key_check_verdict place_by_exit(const struct key_check_facts *facts)
{
    const struct key_check_block hit = locate_hit(facts);
    if (hit.height == 0)
        return KEY_CHECK_OPEN;
    if (facts->last_height > 0 && hit.height >= facts->last_height + KEY_CHECK_AFTER_BLOCKS)
        return KEY_CHECK_FOREIGN;
    if (hit.time.ms != 0)
        return is_long_after_exit(facts, hit.time) ? KEY_CHECK_FOREIGN : KEY_CHECK_OWN;
    /* The block on which the node has voted last has the time of the votes before it. */
    return hit.height <= facts->last_height + 1 ? KEY_CHECK_OWN : KEY_CHECK_OPEN;
}

enum key_check_verdict key_judge_check(const struct key_check_facts *facts)
{
    const enum key_check_verdict placed =
        facts->is_state_known ? place_by_state(facts) : place_by_exit(facts);
    bool is_level = facts->peers_height > 0 && facts->peers_height <= facts->shown.height + 1;
    if (facts->has_hit && placed == KEY_CHECK_FOREIGN)
        return KEY_CHECK_FOREIGN;
    if (facts->has_joined)
        return KEY_CHECK_PASSED;
    if (placed == KEY_CHECK_OWN && (facts->has_hit || (facts->might_hide_hit && is_level)))
        return KEY_CHECK_OWN;
    if (facts->is_key_quiet)
        return KEY_CHECK_PASSED;
    return facts->has_hit && facts->hit_exits >= KEY_CHECK_EXITS_MAX ? KEY_CHECK_FOREIGN
                                                                     : KEY_CHECK_OPEN;
}

enum key_listen_verdict key_judge_listening(const struct key_check_facts *check,
                                            const struct key_listen_facts *facts)
{
    const bool is_level = facts->peers_height > 0 ? facts->peers_height <= facts->height + 1
                                                  : facts->still_ms >= KEY_LISTEN_STILL_MS;
    /* The chain has the block before the one that the key has signed, and `last_height` can be one
     * too high. */
    const bool lacks_own_blocks = check->is_state_known && facts->height + 2 < check->last_height;
    if (!is_level || lacks_own_blocks)
        return KEY_LISTEN_OPEN;
    return check->is_state_known && facts->height <= check->last_height ? KEY_LISTEN_AWAITED
                                                                        : KEY_LISTEN_CAUGHT_UP;
}
