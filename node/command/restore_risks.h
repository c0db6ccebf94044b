/* Finds out, before `stagger backup restore` changes anything, what that restore would cross.
 *
 *     a fork that is final                      refused, unless it is forced
 *     an announced height, by a backup of it    the upgrade's version stays, unless it is forced
 *     an announced height, by an older backup   an agent that runs the node repeats the upgrade
 *     an announced height otherwise             a warning
 *     a halt of the chain                       a warning
 *     a sidecar's lock in the data              a warning
 *
 * After a warning, a person at a terminal is asked whether to continue. */
#ifndef STAGGER_NODE_COMMAND_RESTORE_RISKS_H
#define STAGGER_NODE_COMMAND_RESTORE_RISKS_H

#include "node/backup/restore.h"

/* Prints the warnings about restoring the backup at `path`, and sets request->version to "" if the
 * installed version has to stay. Returns false with a fault if the restore must not begin. */
MUST_CHECK bool restore_judge_risks(const struct settings *settings, const struct backup *backup,
                                    const char *path, struct restore_request *request,
                                    struct fault *fault);

/* Takes back the order to repeat an upgrade, unless the version for which it was given is in place
 * or on its way. Call it after each restore, whatever its outcome. */
void restore_withdraw_repetition(const struct settings *settings, const struct backup *backup);

#endif
