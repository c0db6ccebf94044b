/* Has the agent try whether the prepared dcld knows the name of the scheduled plan
 * (genesis/plan_name.h). That runs in the background, once for each name and binary.
 *
 * The result decides only whether this host counts as ready. The switch happens in any case: the
 * old binary cannot continue either, and a check can be wrong. */
#ifndef STAGGER_NODE_UPGRADE_NAME_CHECK_H
#define STAGGER_NODE_UPGRADE_NAME_CHECK_H

#include "node/base/errand.h"
#include "node/upgrade/report.h"

#define NAME_CHECK_SUBJECT_MAX 400

struct agent;

/* It starts as zero. */
struct name_check {
    struct errand *errand;
    char subject[NAME_CHECK_SUBJECT_MAX]; /* the name and binary of the latest run */
    char line[ERRAND_LINE_MAX];           /* that the child has printed last */
    int64_t again_ms;                     /* when a run that has not passed is repeated */
    int64_t pause_ms;                     /* before that repeat */
    bool is_interrupted;
};

/* Starts or ends the check, as the plan and the binary require. Call it about once a second. */
void name_check_poll(struct agent *agent);
void name_check_close(struct name_check *check);

/* Adds the result to the report of a DCL upgrade that is ahead. Its binary then counts as
 * being tested while the check runs, and as unfit if it has failed. */
void name_check_add_to_report(const struct agent *agent, struct upgrade_report *upgrade);

/* Returns what has to follow a count that is enough, or "" if the check has passed or is not
 * for this upgrade. */
struct rehearsal_text name_check_qualify_outlook(const struct upgrade_report *upgrade);

#endif
