#include "node/runtime/start_gate.h"

#include <assert.h>
#include <stdlib.h>

#include "node/backup/backup.h"
#include "node/home/databases.h"
#include "node/home/halt_settings.h"
#include "node/home/holder.h"
#include "node/home/places.h"
#include "node/backup/restore.h"
#include "node/backup/swap.h"

static const char *const sentences[] = {
    [START_NOT_IN_MAINTENANCE] = "it is stopped for maintenance",
    [START_NOT_WHILE_HELD] = "another stagger is working on it",
    [START_NOT_ON_DATA_IN_USE] =
        "a node that this agent has not started is using its databases: stop that one, "
        "and whatever starts it",
    [START_NOT_ON_A_MIXTURE] = "the previous version has not returned yet",
    [START_NOT_AT_HALT_HEIGHT] = "it has reached its halt-height",
    [START_NOT_IF_HALTED_UNSEEN] = "nothing shows whether it has halted at the agreed height",
    [START_NOT_BELOW_HALT] =
        "its signing state is lower than when the chain halted, so it could sign a height twice",
    [START_NOT_BELOW_COPY] = "its signing state is lower than it was, as after a snapshot, "
                             "so it could sign a height twice",
    [START_NOT_YET] = "it would exit, because of its double_sign_check_height",
    [START_NOT_AS_SECOND_SIGNER] = "its key has signed on a different host",
    [START_NOT_BEFORE_EVIDENCE] = "other nodes are asked whether its key signs on a different host",
    [START_NOT_WITH_LEFT_STATE] = "its key has signed, and no signing state shows that it did",
    [START_NOT_WITHOUT_RECORDS] =
        "one of the agent's records cannot be read, and its disk is full: make room",
    [START_NOT_ON_FULL_DISK] = "its signing state cannot be written: make room on its disk",
    [START_NOT_BEFORE_HEIGHT_IS_KNOWN] =
        "other nodes are asked whether the chain is still below the agreed height",
};

const char *start_gate_explain(enum start_answer answer)
{
    assert(!start_is_allowed(answer));
    return sentences[answer];
}

/* Sets in `facts` whether the databases are in use, a restore is unfinished, or the halt height is
 * reached, with details in `why`. It first finishes an interrupted restore if that needs no
 * copying. Returns false if the driver's own node has locked the databases:
 * starting it again does nothing. */
static bool inspect_home_before_start(struct runtime *runtime, const struct runtime_config *config,
                                      struct start_facts *facts, struct fault *why)
{
    const char *home = place_home(config->settings);
    bool is_down = runtime_traits(runtime)->is_parent || runtime_health(runtime) == RUNTIME_DOWN;
    struct backup backup;
    if (!home || !backup_open_home(&backup, config->settings, NULL)) {
        facts->is_change_unfinished |= home && swap_is_pending(home);
        return true;
    }
    if (backup_is_in_use(&backup)) {
        facts->is_data_in_use = is_down && !runtime_holds_databases(runtime);
        return facts->is_data_in_use;
    }
    if (facts->is_held_by_other)
        return true;
    if (!restore_settle(&backup, true, why) && swap_is_pending(home))
        facts->is_change_unfinished = true;
    else if (runtime_traits(runtime)->is_parent)
        facts->is_at_halt_height =
            halt_settings_block_start(config->settings, config->facts->shown, why);
    return true;
}

/* Says that the databases are in use, and by which process if that can be seen. */
static void explain_data_in_use(const char *home, struct fault *why)
{
    const struct holder holder = holder_describe(databases_find_holder(home));
    (void)fault_set(why, "%s%s%s", sentences[START_NOT_ON_DATA_IN_USE],
                    holder.pid ? "; it is " : "", holder.text);
}

enum start_answer start_gate_ask(struct runtime *runtime, const struct runtime_config *config,
                                 struct start_facts known, struct fault *why)
{
    struct fault detail = {""};
    if (!runtime_traits(runtime)->starts)
        return START_NOW; /* its operator does */
    if (inspect_home_before_start(runtime, config, &known, &detail) && config->add_start_facts)
        config->add_start_facts(config->owner, &known);
    enum start_answer answer = start_decide(&known);
    bool has_detail =
        answer == START_NOT_AT_HALT_HEIGHT ||
        (answer == START_NOT_ON_A_MIXTURE && *detail.text && !known.is_at_halt_height);
    if (has_detail)
        *why = detail;
    else if (answer == START_NOT_ON_DATA_IN_USE)
        explain_data_in_use(place_home(config->settings), why);
    else if (!start_is_allowed(answer))
        (void)fault_set(why, "%s", sentences[answer]);
    return config->take_start_answer ? config->take_start_answer(config->owner, answer, why)
                                     : answer;
}
