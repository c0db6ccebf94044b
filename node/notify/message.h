/* Notifications to the operator: their kinds, and the format that each service needs.
 *
 *     agent: concerns -----> queue.h  what is new, queued, kept over restarts --> sender.h --> Slack, PagerDuty, a command ...
 *                                                                                       |
 *                                        receiver.h  who gets what, and when -----------+---- message.h  in which format
 *
 * A message reports that something has begun or is over. Anyone can choose the names, reasons and
 * monikers in it, so in every format they are plain text: never markup, a mention or a separate
 * line.
 *
 *     webhook     stagger's own JSON (ALERTS.md), signed with HMAC-SHA256
 *     slack       {"text"}: & < > escaped, formatting off
 *     discord     {"content"}: a code block, in which nothing is markup; nobody may be mentioned
 *     matrix      m.text without a formatted body; nobody is mentioned
 *     telegram    sendMessage without a parse mode; an invisible character keeps @name from being a mention
 *     pagerduty   Events API v2: trigger, and resolve when it is over, with one dedup_key
 *     command     the environment: STAGGER_NEWS_...
 *     heartbeat   gets no messages, only a GET without a body (heartbeat.h)
 */
#ifndef STAGGER_NODE_NOTIFY_MESSAGE_H
#define STAGGER_NODE_NOTIFY_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/problem/problem.h"

#define MESSAGE_TEXT_MAX PROBLEM_TEXT_MAX
#define MESSAGE_MONIKER_MAX 120
#define MESSAGE_ID_MAX 40 /* of an id: the name of the message file, and a number */

enum message_level { MESSAGE_INFO, MESSAGE_WARNING, MESSAGE_ERROR, MESSAGE_CRITICAL };

/* How a concern continues one from an earlier list (node/status/concern_keep.h). */
struct concern_sequel {
    uint32_t continued_kinds; /* a bit for each kind whose open alert it takes over */
    bool needs_predecessor;   /* it is listed only if its case was */
    /* It gets this level, stage and delay once it has been listed for so long, or has had that
     * level. */
    enum message_level risen_level;
    uint32_t risen_stage;
    int64_t rises_after_ms, risen_settle_ms;
};

/* A problem that the operator should know about now (node/status/concern.h). */
struct concern {
    struct problem problem;
    enum message_level level;
    /* Its case, which is one alert: the row that has it, its kind, and its key within that. It is
     * the problem's own, unless the concern continues or repeats a different alert. */
    enum problem_code case_of;
    enum message_kind kind;
    char about[PROBLEM_ABOUT_MAX];
    struct concern_sequel sequel;
    bool is_recovering;   /* fixed, but this validator does not sign yet */
    bool is_earlier;      /* seen by a previous agent, and nothing is known since */
    bool is_remembered;   /* no check has found it now, and nothing shows its end */
    bool is_outage;       /* the node or the validator does not do its job */
    bool is_about_misses; /* it sums up past blocks, so it can outlast an outage */
    /* It is not sent to a receiver that had an outage's page open so long ago; 0: it is. */
    int64_t looks_back_ms;
    /* A bit for each kind whose standing alert of an outage stands for this concern too. */
    uint32_t same_outage_as;
    uint32_t repeated_kinds; /* it is not sent to the receivers of these, which get its original */
    int64_t settle_ms;       /* it is not reported before it lasts this long; 0: the default */
    int64_t relapse_ms; /* its end is not reported before it is gone this long; 0: the default */
    int64_t since_ms;   /* Unix time */
    int64_t listed_ms;  /* how long it has been in the list */
    int64_t due_ms;     /* Unix time: when the upgrade comes that it is about; 0: none */
};

#define CONCERNS_MAX 32

struct concerns {
    struct concern list[CONCERNS_MAX + 1]; /* the last takes what a full list has no room for */
    uint32_t count;
    uint32_t known; /* a bit for each kind whose absence from the list is certain */
    /* These are set only in the list for the receivers of alerts. */
    uint32_t proven;     /* a bit for each kind of outage whose end the present evidence shows */
    bool does_node_work; /* that is seen, and not only the absence of a problem */
};

/* Returns whether no concern is a warning or worse, so that `status --check` says OK. */
static inline bool concerns_are_calm(const struct concerns *all)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].level > MESSAGE_INFO)
            return false;
    return true;
}

static inline const struct problem_row *concern_get_row(const struct concern *concern)
{
    return problem_get_row(concern->problem.code);
}

static inline const struct problem_row *concern_get_case(const struct concern *concern)
{
    return problem_get_row(concern->case_of);
}

struct message {
    json_t *problem; /* its code and fields (problem_build_json()); the queue owns it */
    enum message_kind kind;
    enum message_level level;
    bool over;               /* reports the end of what an earlier message reported */
    bool is_bare_end;        /* an end that says nothing about the validator, unlike an all-clear */
    int64_t time_ms;         /* Unix time */
    char id[MESSAGE_ID_MAX]; /* of this message */
    /* The id of the message that reported the beginning, which can be this one. */
    char began[MESSAGE_ID_MAX];
    char moniker[MESSAGE_MONIKER_MAX]; /* the validator's moniker */
    char chain_id[MESSAGE_MONIKER_MAX];
    char text[MESSAGE_TEXT_MAX]; /* what happened, what it means, what to do */
};

/* Returns whether it is an end that says or suggests that the validator signs. */
static inline bool message_is_all_clear(const struct message *message)
{
    return message->over && !message->is_bare_end;
}

/* Replaces control, direction and invisible characters in the message's texts with '?'. Call it
 * right after filling in a message. */
void message_sanitize(struct message *message);

const char *message_kind_name(enum message_kind kind); /* "few-ready" */
const char *message_level_name(enum message_level level);
/* Parses the name of a level. "" is info, and a name from a later release is critical. */
enum message_level message_parse_level(const char *name);
/* Returns the kind with this name, or MESSAGE_KIND_COUNT. */
enum message_kind message_parse_kind(const char *name);

/* Returns the message's subject in a few words, such as "its turn has failed" or "the failed turn
 * is over". It is NULL if the kind has so many causes that only the problem says what is wrong. */
const char *message_get_headline(const struct message *message);

enum receiver_type {
    RECEIVER_WEBHOOK,
    RECEIVER_SLACK,
    RECEIVER_DISCORD,
    RECEIVER_MATRIX,
    RECEIVER_TELEGRAM,
    RECEIVER_PAGERDUTY,
    RECEIVER_COMMAND,
    RECEIVER_HEARTBEAT,
    RECEIVER_TYPE_COUNT,
};

/* "pagerduty"; NULL ends them */
extern const char *const receiver_type_names[RECEIVER_TYPE_COUNT + 1];

/* Returns the JSON request body for a service, which the caller frees. `to` is Telegram's chat or
 * PagerDuty's key. `type` must be below RECEIVER_COMMAND. */
char *message_format_body(const struct message *message, enum receiver_type type, const char *to);

/* Writes the whole message as one line of at most `size` bytes into `out`, and returns it. */
const char *message_format_line(const struct message *message, char *out, size_t size);

#endif
