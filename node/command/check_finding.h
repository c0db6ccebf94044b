/* What `stagger check` has found for one of its lines, and the files that find it.
 *
 * A line is ok only if all that its text claims was tried. What could not be tried is
 * RESULT_UNKNOWN, and its text begins with "not checked". Each other result has a command between
 * backquotes. */
#ifndef STAGGER_NODE_COMMAND_CHECK_FINDING_H
#define STAGGER_NODE_COMMAND_CHECK_FINDING_H

#include <jansson.h>

#include "node/agent/check_finding.h"

/* --- check_running.c --- */

/* What the running agent has told (agent/check_answer.h). */
struct running_agent {
    json_t *answer;            /* NULL: it has told nothing */
    struct settings *settings; /* those in force; NULL: they are not known */
    uid_t user;
    pid_t pid;
};

/* Asks the agent of these settings. */
void running_ask_agent(struct running_agent *running, const struct settings *settings);
void running_clear(struct running_agent *running);

/* Returns whether the settings in force have only a stand-in for a secret, in a setting whose key
 * begins with `key`. */
bool running_withholds_setting(const struct running_agent *running, const char *section,
                               const char *key);

/* Makes this process work where the agent does. Returns false, and forgets the agent's settings, if
 * this process has more rights than the agent: they name programs to run. */
bool running_adopt_settings(struct running_agent *running);

/* Adds the agent's flags and variables to `next`, which then has the settings of the agent's next
 * start. Warns of those that are not in force, and returns whether there are any. */
bool running_compare_settings(struct finding *finding, const struct running_agent *running,
                              struct settings *next);

/* Writes how to make the agent take its changed settings, and returns that. */
const char *running_advise_restart(const struct running_agent *running, char text[FAULT_MAX]);

/* --- check_alerts.c --- */

/* Judges the receivers of the agent by their last deliveries. It sends nothing. */
void check_receivers(struct finding *finding, const struct settings *settings,
                     const struct running_agent *running);

#endif
