/* Defines the exit statuses that all commands of node/ share. The agent answers with them too
 * (node/guide/COMMANDS.md).
 *
 *     0  done
 *     1  a usage, configuration or key error; nothing was sent
 *     2  a guard refused: what was asked would have endangered the network; nothing was sent
 *     3  the network could not be asked, or answered with what cannot be true
 *     4  a transaction was sent and failed, or did not happen before its time-out
 */
#ifndef STAGGER_NODE_EXIT_STATUS_H
#define STAGGER_NODE_EXIT_STATUS_H

enum command_status {
    COMMAND_DONE = 0,
    COMMAND_USAGE = 1,
    COMMAND_REFUSED = 2,
    COMMAND_NO_NETWORK = 3,
    COMMAND_FAILED = 4,
};

#endif
