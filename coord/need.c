/* Says what is known of the chain's need of the node; need.h has the terms. */
#include "coord/need.h"

#include <stddef.h>

enum need_evidence need_judge(const struct need_facts *facts)
{
    /* The first row that applies wins. */
    const struct {
        bool applies;
        enum need_evidence evidence;
    } rows[] = {
        {facts->are_blocks_present, NEED_SHOWN_BY_BLOCKS},
        {facts->is_dispensable, NEED_NONE_DISPENSABLE},
        {facts->is_upgrading && facts->state != NEED_STATE_RISES, NEED_LEFT_TO_UPGRADE},
        {facts->has_exited, NEED_NONE_NOT_RUNNING},
        {facts->state == NEED_STATE_RISES, NEED_UNKNOWN_SIGNS},
        {facts->is_out_of_set, NEED_NONE_OUT_OF_SET},
        {facts->is_closed, NEED_NONE_NOT_RUNNING},
        {facts->has_failed || facts->shows_no_votes, NEED_NONE_NO_VOTES},
        {facts->is_halt_proven, NEED_NONE_HALTED},
        {facts->state == NEED_STATE_STANDS && !facts->can_chain_rest, NEED_NONE_NO_VOTES},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (rows[i].applies)
            return rows[i].evidence;
    return NEED_UNKNOWN_MIGHT_SIGN;
}
