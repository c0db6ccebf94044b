/* The line of the agent's log with which a request begins, for the agent and `stagger explain`. */
#ifndef STAGGER_NODE_STATE_REQUEST_LINE_H
#define STAGGER_NODE_STATE_REQUEST_LINE_H

#define REQUEST_LINE "requested: " /* is followed by words like "a patch to v2" */

#endif
