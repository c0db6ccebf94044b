/* Lets a command wait for an agent that is slow, as on a host that exports or migrates.
 *
 *     the agent                                   the command
 *     is silent for five seconds                  says that it waits, and again each minute
 *     accepts no more connections                 keeps trying
 *     drops a request without having read it      sends it again
 *     is silent, and then exits (the watchdog)    gives the next agent a minute to appear
 *     is silent for `limit_ms`                    gives up
 *
 * An order that the agent might have read is never sent twice. */
#ifndef STAGGER_NODE_CONTROL_CONTROL_WAIT_H
#define STAGGER_NODE_CONTROL_CONTROL_WAIT_H

#include "node/control/control.h"

#define CONTROL_SLOW_MS 5000
#define CONTROL_SILENCE_MS 600000 /* after which an agent is not slow, but hangs */

/* One command's wait. The fields after `limit_ms` begin as zero. */
struct control_wait {
    const struct settings *settings;
    const char *path;
    const char *command; /* in whose name it says that it waits; NULL: it says nothing */
    int64_t limit_ms;    /* of one silence */
    int64_t silent_ms;   /* zclock_mono() when the present silence began; 0: there is none */
    int64_t said_ms;     /* when it last said that it waits; 0: the agent was never slow */
    int64_t lost_ms;     /* when a slow agent dropped the connection; 0: none did */
};

/* Connects and sends the request, which is borrowed. Returns as control_ask_agent() does. */
int control_wait_send(struct control_wait *wait, json_t *request, struct fault *fault);

/* Reads the next object, at the latest until `until_ms` by zclock_mono(). An answer can take days,
 * so the agent counts as silent only while it answers no question about its status either. */
MUST_CHECK enum control_heard control_wait_read(struct control_wait *wait, int descriptor,
                                                int64_t until_ms, json_t **object,
                                                struct fault *fault);

/* Sends a request that is answered at once, and reads the answer. It takes the request. If nothing
 * could be sent, it returns CONTROL_UNREAD, and errno says why. */
MUST_CHECK enum control_heard control_wait_ask(struct control_wait *wait, json_t *request,
                                               json_t **answer, struct fault *fault);

/* Returns whether the request only asks, and so begins nothing. */
bool control_is_question(const json_t *request);

#endif
