/* Explains why no agent answers, and which command fixes that.
 *
 *     the configuration is        and the service stagger
 *     still the example           has nothing else to read      `stagger setup`
 *     the installed one, or none  is stopped, or exited         `systemctl start stagger`, its log
 *                                 is barred, or has a rival    `stagger setup --start`
 *                                 runs with another file        `--config` with that one
 *                                 runs, but not in this folder  `systemctl restart stagger`
 *                                 is not known                  `stagger run`, as the user whose folder it is
 *     another one                 is not asked about            `stagger run --config FILE`
 */
#ifndef STAGGER_NODE_COMMAND_NO_AGENT_H
#define STAGGER_NODE_COMMAND_NO_AGENT_H

#include "node/settings/settings.h"

/* Adds the likely cause and advice to `fault`, which holds the error of control_ask(). `why` is the
 * errno of that call. */
void no_agent_explain_error(const struct settings *settings, const char *command, int why,
                            struct fault *fault);

/* Returns whether systemd is starting or stopping the agent's service right now. The pause between
 * two failed starts does not count. */
bool no_agent_is_service_changing(const struct settings *settings);

/* Returns whether the service of the agent with these settings is barred, as the advice of release
 * 0.5.0 has left some. The fault then names the file, and the command that removes it. */
bool no_agent_explain_bar(const struct settings *settings, struct fault *fault);

/* Returns whether this process is allowed to run the agent of these settings. Root is refused if
 * the configuration was not specified and agent.dir belongs to a different user, because the
 * service could not read the files that root leaves there. */
MUST_CHECK bool no_agent_check_user_may_run(const struct settings *settings, const char *command,
                                            struct fault *fault);

#endif
