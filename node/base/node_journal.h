/* Names what the agent and `setup` must agree on, so that the agent can read its node's journal
 * through a socket. The agent sends a line with the time from which to read, as `journalctl --since`
 * takes it, and gets the unit's lines, the newest first. */
#ifndef STAGGER_NODE_BASE_NODE_JOURNAL_H
#define STAGGER_NODE_BASE_NODE_JOURNAL_H

#define NODE_JOURNAL_SOCKET "/run/stagger-journal." /* the value of systemd.unit follows */
#define NODE_JOURNAL_OPTIONS "--output=cat --all --quiet --no-pager --reverse"

#endif
