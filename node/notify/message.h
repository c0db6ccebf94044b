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
 *     webhook     stagger's own JSON (MESSAGES.md), signed with HMAC-SHA256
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

#include "node/base/shell.h"

#define MESSAGE_TEXT_MAX 1200 /* bytes of text; every service accepts this many */
#define MESSAGE_ABOUT_MAX 160
#define MESSAGE_MONIKER_MAX 120
#define MESSAGE_ID_MAX 40               /* of an id: the name of the message file, and a number */
#define MESSAGE_ABOUT_RECEIVER "notify" /* what the concern about a failing receiver is about */

/* The kinds' names, in message.c, are stored in files and settings. Each kind is raised by
 * concern_add() in node/status/, and concern_list.c says whom it concerns. */
enum message_kind {
    MESSAGE_VOTE,
    MESSAGE_UNREADY,
    MESSAGE_FEW_READY,
    MESSAGE_FAILED,
    MESSAGE_AWAY,
    MESSAGE_FROZEN,
    MESSAGE_HALTED,
    MESSAGE_DIGEST,
    MESSAGE_TRIAL,
    MESSAGE_VERDICT,
    MESSAGE_NODE,
    MESSAGE_SIGNING,
    MESSAGE_NETWORK,
    MESSAGE_CARE,
    MESSAGE_PROPOSAL,
    MESSAGE_TEST, /* must stay last: it is never raised */
    MESSAGE_KIND_COUNT,
};

enum message_level { MESSAGE_INFO, MESSAGE_WARNING, MESSAGE_ERROR, MESSAGE_CRITICAL };

enum concern_subject { CONCERN_VALIDATOR, CONCERN_UPGRADE, CONCERN_NETWORK };

/* A condition that the operator should know about now (node/status/concern.h). */
struct concern {
    enum message_kind kind;
    enum concern_subject whose;
    enum message_level level;
    bool once;          /* a single event, whose end is not reported */
    bool is_recovering; /* fixed, but this validator does not sign yet */
    bool is_earlier;    /* seen by a previous agent, and nothing is known since */
    bool is_outage;     /* the node or the validator does not do its job */
    /* A bit for each kind whose standing alert of an outage stands for this concern too. */
    uint32_t same_outage_as;
    uint32_t repeated_kinds; /* it is not sent to the receivers of these, which get its original */
    int64_t settle_ms;       /* it is not reported before it lasts this long; 0: the default */
    int64_t relapse_ms; /* its end is not reported before it is gone this long; 0: the default */
    int64_t since_ms;   /* Unix time */
    int64_t listed_ms;  /* how long it has been in the list */
    int64_t due_ms;     /* Unix time: when the upgrade comes that it is about; 0: none */
    /* tells one case of a kind from the next: message_is_same_case() */
    char about[MESSAGE_ABOUT_MAX];
    char text[MESSAGE_TEXT_MAX];
    /* The command to run. It is never taken from the text, which can hold anyone's words. */
    struct shell_line remedy;
};

#define CONCERNS_MAX 32

struct concerns {
    struct concern list[CONCERNS_MAX];
    uint32_t count;
    uint32_t known;         /* a bit for each kind whose absence from the list is certain */
    bool is_relapse_likely; /* many of the latest blocks are missed, so no outage is over yet */
};

struct message {
    enum message_kind kind;
    enum message_level level;
    bool over;               /* reports the end of what an earlier message reported */
    int64_t time_ms;         /* Unix time */
    char id[MESSAGE_ID_MAX]; /* of this message */
    /* The id of the message that reported the beginning, which can be this one. */
    char began[MESSAGE_ID_MAX];
    char moniker[MESSAGE_MONIKER_MAX]; /* the validator's moniker */
    char chain_id[MESSAGE_MONIKER_MAX];
    char text[MESSAGE_TEXT_MAX]; /* what happened, what it means, what to do */
};

/* Replaces control, direction and invisible characters in the message's texts with '?'. Call it
 * right after filling in a message. */
void message_sanitize(struct message *message);

const char *message_kind_name(enum message_kind kind); /* "few-ready" */
const char *message_level_name(enum message_level level);
/* Parses the name of a level. "" is info, and a name from a later release is critical. */
enum message_level message_parse_level(const char *name);
/* Returns the kind with this name, or MESSAGE_KIND_COUNT. */
enum message_kind message_parse_kind(const char *name);

/* Returns whether two `about` keys, which identify problems within one kind, mean the same problem.
 * Trailing '!' are ignored: each only makes it more urgent. */
bool message_is_same_case(const char *about, const char *other);

/* Returns the message's subject in a few words, such as "its turn has failed" or "the failed turn
 * is over". It is NULL if the kind has so many causes that only the text says what is wrong. */
const char *message_get_headline(const struct message *message);

/* Returns the length of the text's first clause, which serves as its summary. */
size_t message_measure_first_clause(const char *text);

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
