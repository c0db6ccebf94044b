/* No driver: the operator runs the node. */
#include "node/runtime/runtime.h"

#define SET "set it to what runs your node, such as systemd"

static void check(void *driver, const char *target)
{
    (void)target;
    runtime_checked(driver, false,
                    "runtime.driver is none, so nothing can be installed here; " SET);
}

/* The agent takes no reboot with this driver. Should one be under way all the same (the setting was changed in the middle
 * of it), REINIT is refused until it is given up, and the validator returns as it is. */
static void step(void *driver, const struct runtime_job *job)
{
    static const char *const said[] = {
        [STEP_STOP] = "this agent does not change the node",
        [STEP_START] = "start the node yourself",
        [STEP_RESTORE] = "restore the previous version and start the node yourself",
    };
    if (job->step == STEP_REINIT)
        runtime_ended(driver, false,
                      "runtime.driver is none, so this agent cannot restart the node: " SET
                      ", or use `stagger pause` and do it by hand");
    else
        runtime_ended(driver, true, "runtime.driver is none: %s", said[job->step]);
}

const struct runtime_driver runtime_none = {
    .name = "none",
    .check = check,
    .step = step,
};
