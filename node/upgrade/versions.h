/* Says where this host has the versions for upgrades at a height, so that the switch (height.h) is
 * the same for every driver.
 *
 *     kind        drivers                         the next version is        what is installed says
 *     in tree     process; systemd without reinit  cosmovisor/upgrades/NAME   the link `current`
 *     as images   docker                          binary/image_watch.h       coord/life.h
 *     by command  systemd and command, by reinit  where reinit finds it      coord/life.h
 *
 * The agent sees a command's version only through the driver's setting `program`, or in
 * cosmovisor's folders if the home has them. Without either it runs reinit unchecked. */
#ifndef STAGGER_NODE_UPGRADE_VERSIONS_H
#define STAGGER_NODE_UPGRADE_VERSIONS_H

#include "node/binary/ready.h"
#include "node/home/upgrade_info.h"
#include "node/state/state.h"

enum versions_kind { VERSIONS_IN_TREE, VERSIONS_AS_IMAGES, VERSIONS_BY_COMMAND };

/* --- from the settings alone --- */

enum versions_kind versions_get_kind(const struct settings *settings);

/* Checks that the driver has all that it needs to switch versions at a height, whatever
 * upgrade.at_height says. The fault says what to set. */
MUST_CHECK bool versions_check_settings(const struct settings *settings, struct fault *fault);

/* Returns whether the agent switches versions at a height: upgrade.at_height asks for it, and the
 * driver can. Otherwise the fault, which can be NULL, says what to set. */
bool versions_are_switched(const struct settings *settings, struct fault *fault);

/* --- of a running agent --- */

/* Returns when the node's upgrade-info.json was written, or 0 if there is none. */
int64_t versions_read_asked_ns(const struct agent *agent);

/* Returns the plan that the node needs, by that file or else by the record, if it has been neither
 * installed nor passed. `is_needed` means that the node's output asks for an upgrade, as after a
 * restore by hand. */
struct height_plan versions_read_pending(struct agent *agent, bool is_needed);

/* Returns whether the version for this plan has been installed. */
bool versions_is_current(const struct agent *agent, const struct height_plan *plan);

/* Returns whether the version of upgrade `name` is known to be on this host. */
bool versions_is_present(const struct agent *agent, const char *name);

/* Returns whether the node can be stopped for upgrade `name`: nothing is known to be missing. */
bool versions_can_install(const struct agent *agent, const char *name);

/* Returns what the driver installs for upgrade `name`: an image, or that name. */
const char *versions_get_target(const struct agent *agent, const char *name);

/* Returns a number that changes when the version of upgrade `name` is replaced; 0 if unknown. */
uint64_t versions_fingerprint(const struct agent *agent, const char *name);

/* Checks what the switch needs on the host besides the version and room for the backup. */
MUST_CHECK bool versions_check_host(const struct agent *agent, struct fault *fault);

/* Checks that a new image would change the binary, if the next upgrade is at an agreed height.
 * Nothing else would keep the old one from running past it. */
MUST_CHECK bool versions_check_image_matters(const struct agent *agent, struct fault *fault);

/* Returns whether the next version is ready, and the explanation in `text`. */
enum ready_state versions_get_readiness(const struct agent *agent, const char **text);

/* Returns whether the agent has no way to see the next version before it runs reinit. */
bool versions_are_unseen(const struct agent *agent);

/* Returns the command with which the operator brings a version for upgrade `name`. It is empty if
 * only his own means can. */
struct shell_line versions_advise(const struct agent *agent, const char *name);

/* Returns the command that brings a different build of the installed version. It is empty if only
 * the operator's own means can. */
struct shell_line versions_advise_build(const struct agent *agent);

/* Returns the command that installs the version from before an upgrade, if `failure` is the node's
 * message that its data have not reached that upgrade yet. Otherwise the command is empty. */
struct shell_line versions_advise_earlier(const struct agent *agent, const char *failure);

#define VERSIONS_EARLIER_STEP                                                                      \
    "install the version that these data need, and the upgrade is repeated at its height"

#endif
