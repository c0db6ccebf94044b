/* Compares the nodes of one chain for `stagger watch --agent`, which finds what no single agent can
 * know. A row gets the key `differences` (JSON.md), and keeps its agent's verdict.
 *
 *     upgrade-lacking   warning   another node has an upgrade that is still ahead of this one
 *     heights-differ    warning   an announced upgrade has the same name and a different height
 *     binaries-differ   warning   for one upgrade, on the same kind of processor
 *     versions-differ   a note    of the running nodes
 *
 * Only the agents that answer are compared. Of two that differ, nothing shows which is right, so
 * both are marked. */
#ifndef STAGGER_NODE_COMMAND_WATCH_COMPARE_H
#define STAGGER_NODE_COMMAND_WATCH_COMPARE_H

#include <jansson.h>

/* Adds the differences to the rows, raises their levels, and marks upgrades as not ready. It sets
 * only keys of the rows themselves, so those can be shallow copies. */
void watch_compare_rows(json_t *rows);

#endif
