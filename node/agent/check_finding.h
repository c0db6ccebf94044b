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
    const char *wording; /* static: the text without what was put into it */
    /* If the text ends with a command: what comes before that, and the command if it repairs. */
    char cause[2 * FAULT_MAX];
    struct shell_line repair;
    bool has_command;  /* whoever has made the text has put a command into it */
    uint32_t problems; /* in the settings */
};

/* These keep the result and its text if it is the worst so far. `stagger check` adds a command of
 * its own to a text, unless that was added with one. */
__attribute__((format(printf, 3, 4))) void finding_add(struct finding *finding, enum result result,
                                                       const char *format, ...);
__attribute__((format(printf, 3, 4))) void finding_add_with_command(struct finding *finding,
                                                                    enum result result,
                                                                    const char *format, ...);
__attribute__((format(printf, 4, 0))) void finding_add_list(struct finding *finding,
                                                            enum result result, bool has_command,
                                                            const char *format, va_list arguments);
/* Does the same for a finding that this command repairs. */
__attribute__((format(printf, 4, 5))) void finding_add_with_repair(struct finding *finding,
                                                                   enum result result,
                                                                   struct shell_line repair,
                                                                   const char *format, ...);
/* Does the same for one that the operator fixes by hand, and then checks again. */
__attribute__((format(printf, 3, 4))) void finding_add_for_recheck(struct finding *finding,
                                                                   enum result result,
                                                                   const char *format, ...);

/* --- check_files.c --- */

struct file_check {
    const char *validator; /* the address whose key the node should have, or "" */
    bool is_quick;         /* only the first files of each database are tried */
    /* The agent is checking. It reads no private key, and its start gate sees to a missing signing
 * state, and also to a damaged one if it `has_signing_copy`. */
    bool is_by_agent, has_signing_copy;
};

/* Adds a failure if the disk of the node's data is too full for a start. */
void check_room_for_start(struct finding *finding, const struct settings *settings);

/* Returns whether a hook or script of the operator's runs before the node's next start. */
bool check_has_repairing_script(const struct settings *settings);

#define CHECK_AWAITED_MS 1000

/* Returns whether check_node_files() has lacked the result for a big database within the last
 * CHECK_AWAITED_MS. Only the agent's loop does not wait for that, and repeats the check. */
bool check_awaits_databases(void);

/* Tries the files that the node opens at its start, as the node's user. */
void check_node_files(struct finding *finding, const struct settings *settings,
                      struct file_check how);

/* Parses the node's TOML files. */
void check_node_toml(struct finding *finding, const struct settings *settings);

/* --- check_rpc.c --- */

/* Warns if the node's next start would move its RPC away from `present_port`, which its status
 * tells, to a port that chain.node does not lead to. */
void check_node_rpc_port(struct finding *finding, const struct settings *settings,
                         uint16_t present_port);

/* Returns the RPC's port in the node's config.toml if chain.node has a different one, or else 0. */
uint16_t check_find_other_rpc_port(const struct settings *settings);

#endif
