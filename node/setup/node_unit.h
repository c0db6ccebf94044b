/* Decides whether the service in whose control group a node runs is the node's unit. A node that
 * someone has started in a remote shell lies in the control group of that shell's service, which
 * must never be stopped or barred in its place.
 *
 *     the service                                                        is
 *     is a general one, such as cron's, or runs an agent                 not its unit
 *     has files that start this node                                     its unit
 *     has a terminal between its main process and the node               not its unit, with a note
 *     runs only the node, and the processes from which that descends     its unit
 *     has a main process from which the node does not descend            not its unit, with a note
 *     is anything else                                                   in doubt
 */
#ifndef STAGGER_NODE_SETUP_NODE_UNIT_H
#define STAGGER_NODE_SETUP_NODE_UNIT_H

#include "node/setup/host.h"

/* Writes the service of a control group; "" for a general one. */
void node_unit_read_cgroup(const char *cgroup, char unit[HOST_WORD_MAX]);

/* Returns whether this service runs an agent, under any name and through any script. */
bool node_unit_runs_agent(const struct host *host, const char *name);

/* Keeps `node->unit` of a running node only if that is its unit. Otherwise it becomes
 * `node->seen_unit`. */
void node_unit_confirm(const struct host *host, struct host_node *node);

/* Writes the program of a process that the running node's unit runs beside it, such as a sidecar
 * that a wrapper has started. Returns its pid, or 0 if there is none. */
long node_unit_find_sidecar(const struct host *host, const struct host_node *node,
                            char program[HOST_WORD_MAX]);

/* The shell script that has started a node, and might do so again. */
struct node_script {
    long pid; /* 0: there is none, or it has started this command too and must be left alone */
    long sidecar_pid; /* of a further program that it runs, which might end with it; 0: none */
    char name[HOST_WORD_MAX], sidecar[HOST_WORD_MAX];
};

struct node_script node_unit_find_script(const struct host *host, pid_t node);

#endif
