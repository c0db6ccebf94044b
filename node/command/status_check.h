/* `stagger status --check`: one line and an exit status, as Nagios, Icinga, Zabbix and Sensu
 * expect.
 *
 *     CRITICAL: out of the set, and no turn is under way; 262 of 263 live | live=262;;201:;0;263 height=8123
 */
#ifndef STAGGER_NODE_COMMAND_STATUS_CHECK_H
#define STAGGER_NODE_COMMAND_STATUS_CHECK_H

#include <jansson.h>
#include <stdio.h>

#include "node/notify/message.h"

enum check_level {
    CHECK_OK,
    CHECK_WARNING,  /* needs attention during the day */
    CHECK_CRITICAL, /* needs attention now */
    CHECK_UNKNOWN,  /* no agent answers, or the command line is wrong */
};

/* Maps an alert's level to the exit status of a check. */
enum check_level status_check_convert_level(enum message_level level);

/* Prints the check's line for the agent's answer to "status", and returns its level. */
enum check_level status_check(FILE *out, const json_t *status);

/* Prints the UNKNOWN line with the reason why no status is available, and returns CHECK_UNKNOWN. */
enum check_level status_check_unknown(FILE *out, const char *why);

#endif
