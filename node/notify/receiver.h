/* Reads the [notify] settings: which receivers get the agent's messages, and when.
 *
 *     [notify]
 *     slack = /etc/stagger/slack                  its first line is the webhook's URL
 *     pagerduty = /etc/stagger/pagerduty          likewise the integration key
 *     rules = all: slack, halted: slack pagerduty, vote: none
 *     quiet = 22:00-07:00                         UTC; what is not urgent waits
 *
 * Without rules, every kind goes to every configured receiver. PagerDuty never gets good news,
 * which would wake people. The heartbeat's monitor is read like a receiver, but gets no kind.
 *
 * A misconfigured receiver is left out and described in `trouble`. An agent that refused to start
 * because of it could leave its validator paused. */
#ifndef STAGGER_NODE_NOTIFY_RECEIVER_H
#define STAGGER_NODE_NOTIFY_RECEIVER_H

#include "node/settings/settings.h"
#include "node/notify/message.h"

struct receiver {
    char *url; /* without credentials; NULL: not configured. All strings are owned */
    char *user, *password;
    char *to;      /* Telegram's chat, PagerDuty's key; "" for others */
    char *secret;  /* the HMAC key or access token; NULL: none */
    char host[80]; /* the host or program, for messages */
};

struct receivers {
    struct receiver list[RECEIVER_TYPE_COUNT]; /* for RECEIVER_COMMAND, `url` is the command line */
    uint32_t routes[MESSAGE_KIND_COUNT];       /* a bit for each type of receiver */
    int32_t quiet_from_min, quiet_to_min;      /* minutes of the day; equal: no quiet hours */
    uint32_t urgent;                           /* a bit for each kind */
    bool by_level;                             /* errors of any kind are urgent too */
    uint32_t misconfigured;                    /* a bit for each type of receiver */
    char trouble[FAULT_MAX];                   /* the first thing that is wrong; "" for nothing */
};

/* Reads the receivers, rules and quiet hours from the settings, and returns the number of usable
 * receivers. The first mistake is stored in `receivers->trouble`. Always call receivers_clear()
 * afterwards. */
uint32_t receivers_read(struct receivers *receivers, const struct settings *settings);
/* Wipes and frees the URLs and secrets of all receivers. */
void receivers_clear(struct receivers *receivers);

/* Returns the key in [notify] that enables a receiver, such as "slack" or "heartbeat_file". */
const char *receiver_get_setting_key(enum receiver_type type);

/* Returns the configured receivers that get this message, as a bit for each type of receiver.
 * PagerDuty gets none of level info, unless it ends an incident. */
uint32_t receivers_select_for_message(const struct receivers *receivers,
                                      const struct message *message);

/* Returns how long the message must wait for the end of the quiet hours, or 0 if it can be sent at
 * the Unix time `now_ms`. */
int64_t receivers_get_quiet_delay_ms(const struct receivers *receivers,
                                     const struct message *message, int64_t now_ms);

#endif
