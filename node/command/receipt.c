/* Says what an accepted command has done (receipt.h). */
#include "node/command/receipt.h"

#include <string.h>

#include "node/command/control.h"

#define SEE_STATUS "; `stagger status` shows how it goes"

static bool has_value(const json_t *object, const char *key, const char *value)
{
    return strcmp(in_text(object, key), value) == 0;
}

static bool is_offline(const json_t *object)
{
    return has_value(object, "state", "OFFLINE");
}

static bool is_pausing(const json_t *object)
{
    return has_value(object, "state", "PAUSING") || has_value(object, "state", "PAUSED");
}

static bool is_between_turns(const json_t *object)
{
    return has_value(object, "state", "IDLE") || has_value(object, "state", "DONE") ||
           has_value(object, "state", "JOINING") || has_value(object, "state", "WAITING");
}

/* An answer without a state is of an installation that needs no turn. */
static const char *describe_progress(const json_t *answer)
{
    bool has_begun = is_pausing(answer) || is_offline(answer) || has_value(answer, "state", "");
    return has_begun ? "has begun" SEE_STATUS : "is requested" SEE_STATUS;
}

static void print_restart(const char *target, const char *outcome)
{
    if (target && *target)
        print_line(stdout, "the installation of %s %s", target, outcome);
    else
        print_line(stdout, "the restart %s", outcome);
}

static void print_reboot(const struct receipt *receipt, const json_t *answer)
{
    if (receipt->loads)
        print_line(stdout, "the load of the snapshot %s", describe_progress(answer));
    else
        print_restart(receipt->target, describe_progress(answer));
}

static void print_rollback(const struct receipt *receipt, const json_t *answer)
{
    (void)receipt;
    print_line(stdout, "the rollback %s", describe_progress(answer));
}

/* Prefers the agent's advice on a stop by hand to its state, since that names the process. */
static const char *describe_maintenance(const json_t *answer)
{
    return in_text(answer, *in_text(answer, "advice") ? "advice" : "state_sentence");
}

static void print_pause(const struct receipt *receipt, const json_t *answer)
{
    bool is_repeated =
        is_offline(receipt->before) && has_value(receipt->before, "errand", "maintenance");
    if (is_offline(answer))
        print_line(stdout, "the maintenance %s: %s", is_repeated ? "continues" : "has begun",
                   describe_maintenance(answer));
    else
        print_line(stdout, "the maintenance is requested; do not stop the node before "
                           "`stagger wait --for out` has succeeded");
}

static const char *get_pending_target(const json_t *status)
{
    return in_text(json_object_get(status, "runtime"), "target");
}

static void print_unpause(const struct receipt *receipt, const json_t *answer)
{
    const json_t *before = receipt->before;
    bool is_maintenance = has_value(before, "errand", "maintenance");
    bool is_leaving = is_pausing(before) || has_value(before, "state", "LEFT");
    (void)answer;
    if (is_maintenance && !is_offline(before))
        print_line(stdout, "the request for a maintenance is cancelled");
    else if (is_leaving && has_value(before, "errand", "reboot"))
        print_restart(get_pending_target(before), "is cancelled");
    else
        print_line(stdout, "the return is requested" SEE_STATUS);
}

/* Follows the order in which the core cancels: a turn that has begun, a restart that waits, a
 * maintenance that waits, and last a version on trial. */
static void print_cancel(const struct receipt *receipt, const json_t *answer)
{
    const json_t *before = receipt->before;
    const char *target = get_pending_target(before);
    bool is_restart = has_value(before, "errand", "reboot");
    bool is_restart_next = in_bool(before, "reboot_later") && !is_pausing(before);
    bool is_maintenance = has_value(before, "errand", "maintenance");
    bool undoes_trial = receipt->restores && is_between_turns(before) &&
                        json_is_object(json_object_get(before, "trial"));
    if (undoes_trial || !(is_restart || is_restart_next || is_maintenance))
        print_line(stdout, "the new version is cancelled, and its rollback %s",
                   describe_progress(answer));
    else if (is_restart && is_offline(before))
        print_restart(target, "is cancelled, and what it has changed is being undone" SEE_STATUS);
    else if (is_restart_next && is_maintenance)
        print_restart(target, "is cancelled, but not the maintenance");
    else if (is_restart || is_restart_next)
        print_restart(target, "is cancelled");
    else
        print_line(stdout, "the request for a maintenance is cancelled");
}

static void print_hold(const struct receipt *receipt, const json_t *answer)
{
    (void)receipt;
    print_line(stdout, "turns are on hold until `stagger unhold`%s",
               is_between_turns(answer) ? "" : "; the one in progress is not cancelled");
}

static void print_unhold(const struct receipt *receipt, const json_t *answer)
{
    (void)answer;
    print_line(stdout, "turns %s on hold",
               in_bool(receipt->before, "held") ? "are no longer" : "were not");
}

static void print_unfreeze(const struct receipt *receipt, const json_t *answer)
{
    (void)answer;
    print_line(stdout, "turns %s frozen; any validator that is overdue now counts as lost",
               in_bool(receipt->before, "frozen") ? "are no longer" : "were not");
}

void receipt_print(const struct receipt *receipt, const json_t *answer)
{
    static const struct {
        const char *request;
        void (*print)(const struct receipt *receipt, const json_t *answer);
    } printers[] = {{"reboot", print_reboot}, {"rollback", print_rollback},
                    {"pause", print_pause},   {"unpause", print_unpause},
                    {"cancel", print_cancel}, {"hold", print_hold},
                    {"unhold", print_unhold}, {"unfreeze", print_unfreeze}};
    const char *text = in_text(answer, "text");
    for (size_t i = 0; !*text && i < sizeof printers / sizeof *printers; i++) {
        if (strcmp(printers[i].request, receipt->request) == 0) {
            printers[i].print(receipt, answer);
            return;
        }
    }
    print_line(stdout, "%s", *text ? text : in_text(answer, "state_sentence"));
}
