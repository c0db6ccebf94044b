/* Decides whether the node can start; start.h has the rules. */
#include "coord/start.h"

bool signing_is_lower(struct signing_point one, struct signing_point other)
{
    if (one.height != other.height)
        return one.height < other.height;
    if (one.round != other.round)
        return one.round < other.round;
    return one.step < other.step;
}

/* Decides what a start must do about a signing state that is lower than the agent's copy, by the
 * table in start.h.
 *
 * A node refuses to sign below its state, so the copy is safe to put back unless the node has
 * signed more than the copy says, at a height on which it could vote again. A copy that was read
 * after the last exit leaves nothing out. And if the chain has passed all that the node can have
 * signed, no vote at those heights is asked for any more. Without one of these two facts, only
 * the operator can know.
 *
 * A halt is looked at before them, because validators can agree to reset their files then. The
 * copy would keep this one out of the rounds that are to end the halt. */
static enum start_answer judge_signing_state(const struct signing_facts *signing)
{
    if (!signing->is_guarded || !signing_is_lower(signing->file, signing->copy))
        return START_NOW;
    if (signing->has_network_restarted)
        return START_WITHOUT_COPY;
    if (signing->has_chain_halted)
        return START_NOT_BELOW_HALT;
    if (signing->is_copy_final || signing->has_chain_passed)
        return START_WITH_COPY;
    return START_NOT_BELOW_COPY;
}

/* Each reason bars the start by itself, so their order only chooses the one that the operator is
 * told. The delays come last: they promise a start without anyone's help, which is true only
 * if nothing else bars it. */
enum start_answer start_decide(const struct start_facts *facts)
{
    if (facts->is_in_maintenance)
        return START_NOT_IN_MAINTENANCE;
    if (facts->is_held_by_other)
        return START_NOT_WHILE_HELD;
    if (facts->is_data_in_use)
        return START_NOT_ON_DATA_IN_USE;
    if (facts->signs_elsewhere)
        return START_NOT_AS_SECOND_SIGNER;
    if (facts->has_left_its_state)
        return START_NOT_WITH_LEFT_STATE;
    if (facts->lacks_records)
        return START_NOT_WITHOUT_RECORDS;
    if (facts->is_state_unwritable)
        return START_NOT_ON_FULL_DISK;
    if (facts->is_change_unfinished)
        return START_NOT_ON_A_MIXTURE;
    if (facts->is_at_halt_height)
        return START_NOT_AT_HALT_HEIGHT;
    if (facts->might_have_halted)
        return START_NOT_IF_HALTED_UNSEEN;
    enum start_answer answer = judge_signing_state(&facts->signing);
    if (start_is_allowed(answer) && facts->is_too_early)
        return START_NOT_YET;
    if (start_is_allowed(answer) && facts->awaits_evidence)
        return START_NOT_BEFORE_EVIDENCE;
    if (start_is_allowed(answer) && facts->awaits_height)
        return START_NOT_BEFORE_HEIGHT_IS_KNOWN;
    return answer;
}
