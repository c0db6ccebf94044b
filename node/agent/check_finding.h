/* What a check of the host has found. `stagger check` prints such findings, and the agent makes
 * those about the node's files itself before it stops the node (precheck.h). */
#ifndef STAGGER_NODE_AGENT_CHECK_FINDING_H
#define STAGGER_NODE_AGENT_CHECK_FINDING_H

#include <stdarg.h>

#include "node/notify/message.h"
#include "node/settings/settings.h"

enum result { RESULT_NONE, RESULT_OK, RESULT_NOTE, RESULT_UNKNOWN, RESULT_WARNING, RESULT_FAILED };

struct finding {
    enum result result;
    char text[MESSAGE_TEXT_MAX];
    uint32_t problems; /* in the settings */
};

/* Both keep the result and its text if it is the worst so far. */
__attribute__((format(printf, 3, 4))) void finding_add(struct finding *finding, enum result result,
                                                       const char *format, ...);
__attribute__((format(printf, 3, 0))) void finding_add_list(struct finding *finding,
                                                            enum result result, const char *format,
                                                            va_list arguments);

/* --- check_files.c --- */

/* Tries the files that the node opens at its start, as the node's user. `validator` is the address whose key the node should have,
 * or "". */
void check_node_files(struct finding *finding, const struct settings *settings,
                      const char *validator);

/* Parses the node's TOML files. */
void check_node_toml(struct finding *finding, const struct settings *settings);

#endif
