/* What people type where no driver brings the node back. */
#ifndef STAGGER_NODE_REMEDY_H
#define STAGGER_NODE_REMEDY_H

#include "node/base/shell.h"
#include "node/settings/settings.h"

#define ADVICE_MAX 900

/* A sentence or a part of one, and apart from it the command that it names. */
struct advice {
    char text[ADVICE_MAX];
    struct shell_line remedy;
};

/* Returns the command between backquotes, followed by `effect`. */
struct advice remedy_advise(struct shell_line remedy, const char *effect);

/* What reboots the host in a turn. */
struct shell_line remedy_boot(const struct settings *settings);

/* What starts the node, or shows why it does not start. */
struct advice remedy_start(const struct settings *settings);

/* What shows the node's own log. */
struct advice remedy_log(const struct settings *settings);

/* The agent has ended, and its node has not: a sentence that says so, with the line that stops it. Whoever moves a validator to another
 * host has to know. Its text is "" if no node is left, as far as this can be seen. */
struct advice remedy_left(const struct settings *settings);

#endif
