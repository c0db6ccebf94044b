/* Judges what the node's own check for a second signer has shown; key_check.h has the rules. */
#include "coord/key_check.h"

enum key_check_verdict key_judge_check(const struct key_check_facts *facts)
{
    if (facts->hit_height > facts->signed_height)
        return KEY_CHECK_FOREIGN;
    if (facts->has_passed)
        return KEY_CHECK_PASSED;
    if (facts->hit_height > 0)
        return KEY_CHECK_DROPPED;
    /* From here on no own signature is among the blocks that the node reads. */
    if (facts->shown_height >= facts->signed_height + KEY_CHECK_BLOCKS)
        return facts->has_hit ? KEY_CHECK_FOREIGN : KEY_CHECK_OPEN;
    if (facts->has_other_failure && !facts->has_hit)
        return KEY_CHECK_OPEN;
    if (facts->has_shown_on_retry)
        return KEY_CHECK_DROPPED;
    if (facts->exits < KEY_CHECK_EXITS_MAX)
        return KEY_CHECK_OPEN;
    /* The operator can lift a bar, and nothing undoes a double signature. */
    return facts->has_hit ? KEY_CHECK_FOREIGN : KEY_CHECK_DROPPED;
}
