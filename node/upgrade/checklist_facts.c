/* Derives the checklist's first facts from the report (checklist.h). Its reasons are the report's
 * sentences, which hold their commands. */
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"

static enum checklist_phase find_phase(const struct upgrade_report *upgrade, uint64_t head)
{
    bool is_cancelled =
        upgrade->announced.is_shown && upgrade->announced.arming == ARMING_CANCELLED;
    if (upgrade->subject == REPORT_NOTHING || upgrade->subject == REPORT_JOURNAL)
        return CHECKLIST_NONE;
    if (upgrade->is_proposed)
        return CHECKLIST_PROPOSED;
    if (upgrade->ladder.state == LADDER_PROVEN || is_cancelled)
        return CHECKLIST_OVER;
    if (upgrade->has_halted || (upgrade->height > 0 && head > upgrade->height))
        return CHECKLIST_RUNNING;
    return upgrade->height > 0 || *upgrade->time ? CHECKLIST_AHEAD : CHECKLIST_OVER;
}

/* A report that does not tell its needs has only its sentence to say what it lacks. */
static void derive_needs(const struct upgrade_report *upgrade, struct checklist_facts *facts)
{
    const char *needs = upgrade->needs;
    bool is_in_place = facts->binary_state == READY_OK;
    const char *reason = *needs ? needs : upgrade->text;
    text_fit(facts->binary.reason, sizeof facts->binary.reason, "%s",
             is_in_place ? "it is in place, and runs here" : reason);
    text_fit(facts->obstacle, sizeof facts->obstacle, "%s", is_in_place ? needs : "");
    facts->is_ready = is_in_place && !*needs && !upgrade->asks;
}

struct checklist_facts checklist_derive_facts(const struct upgrade_report *upgrade, uint64_t head,
                                              bool is_follower)
{
    bool is_ahead = report_is_at_height(upgrade) && head > 0 && upgrade->height > head;
    struct checklist_facts facts = {.upgrade = upgrade,
                                    .phase = find_phase(upgrade, head),
                                    .kind = upgrade->is_proposed ? NULL : upgrade->kind,
                                    .blocks_left = is_ahead ? (int64_t)(upgrade->height - head) : 0,
                                    .is_follower = is_follower,
                                    .binary_state = upgrade->binary,
                                    .confirmation = SHELL_LINE("stagger", "upgrade", "go")};
    derive_needs(upgrade, &facts);
    text_fit(facts.arming.reason, sizeof facts.arming.reason, "%s", upgrade->announced.text);
    return facts;
}
