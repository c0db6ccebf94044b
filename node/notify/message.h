/* Notifications to the operator: their kinds, and the format ("shape") that each service needs.
 *
 *     agent: concerns -----> queue.h  what is new, queued, kept over restarts --> sender.h --> Slack, PagerDuty, a command ...
 *                                                                                       |
 *                                        receiver.h  who hears what, and when ----------+---- message.h  in which shape
 *
 * A message reports that something has begun or is over. Anyone can choose the names, reasons and
 * monikers in it, so in every shape they are plain text: never markup, a mention or a separate
 * line.
 *
 *     webhook     stagger's own JSON (MESSAGES.md), signed with HMAC-SHA256
 *     slack       {"text"}: & < > escaped, formatting off
 *     discord     {"content"}: a code block, in which nothing is markup; nobody may be mentioned
 *     matrix      m.text without a formatted body; nobody is mentioned
 *     telegram    sendMessage without a parse mode; an invisible character keeps @name from being a mention
 *     pagerduty   Events API v2: trigger, and resolve when it is over, with one dedup_key
 *     command     the environment: STAGGER_NEWS_...
 */
#ifndef STAGGER_NODE_NOTIFY_MESSAGE_H
#define STAGGER_NODE_NOTIFY_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/base/shell.h"

#define MESSAGE_TEXT_MAX 1200 /* bytes of text; every service accepts this many */
#define MESSAGE_ABOUT_MAX 160
#define MESSAGE_WHO_MAX 120
#define MESSAGE_NAME_MAX 40 /* of an id: the name of the message file, and a number */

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
    MESSAGE_TEST, /* must stay last: it is never raised */
    MESSAGE_KIND_COUNT,
};

enum message_level { MESSAGE_INFO, MESSAGE_WARNING, MESSAGE_ERROR, MESSAGE_CRITICAL };

enum concern_whose { CONCERN_VALIDATOR, CONCERN_UPGRADE, CONCERN_NETWORK };

/* A condition that the operator should know about now (node/status/concern.h). */
struct concern {
    enum message_kind kind;
    enum concern_whose whose;
    enum message_level level;
    bool once;         /* a single event, whose end is not reported */
    bool returns;      /* fixed, but this validator does not sign yet */
    bool is_earlier;   /* seen by a previous agent, and nothing is known since */
    int64_t settle_ms; /* it is not reported before it lasts this long; 0: the default */
    int64_t since_ms;  /* Unix time */
    int64_t listed_ms; /* how long it has been in the list */
    int64_t due_ms;    /* Unix time: when the upgrade comes that it is about; 0: none */
    char about[MESSAGE_ABOUT_MAX]; /* tells one case of a kind from the next: message_case_same() */
    char text[MESSAGE_TEXT_MAX];
    /* The command to run. It is never taken from the text, which can hold anyone's words. */
    struct shell_line remedy;
};

#define CONCERNS_MAX 32

struct concerns {
    struct concern list[CONCERNS_MAX];
    uint32_t count;
    uint32_t known; /* a bit for each kind whose absence from the list is certain */
};

struct message {
    enum message_kind kind;
    enum message_level level;
    bool over;                 /* reports the end of what an earlier message reported */
    int64_t time_ms;           /* Unix time */
    char id[MESSAGE_NAME_MAX]; /* of this message */
    char began
        [MESSAGE_NAME_MAX]; /* id of the message that reported the beginning, which can be this one */
    char who[MESSAGE_WHO_MAX]; /* the validator's moniker */
    char chain_id[MESSAGE_WHO_MAX];
    char text[MESSAGE_TEXT_MAX]; /* what happened, what it means, what to do */
};

/* Replaces control, direction and invisible characters in the message's texts with '?'. Call it
 * right after filling in a message. */
void message_clean(struct message *message);

const char *message_kind_name(enum message_kind kind); /* "few-ready" */
const char *message_level_name(enum message_level level);
/* Parses the name of a level. "" is info, and a name from a later release is critical. */
enum message_level message_level_of(const char *name);
/* Returns the kind with this name, or MESSAGE_KIND_COUNT. */
enum message_kind message_kind_of(const char *name);

/* Returns whether two `about` keys of one kind mean the same case. Trailing '!' are ignored: each
 * only makes a case more urgent. */
bool message_case_same(const char *about, const char *other);

/* Returns the message's subject in a few words, such as "its turn has failed" or "the failed turn
 * is over". */
const char *message_headline(const struct message *message);

enum message_shape {
    SHAPE_WEBHOOK,
    SHAPE_SLACK,
    SHAPE_DISCORD,
    SHAPE_MATRIX,
    SHAPE_TELEGRAM,
    SHAPE_PAGERDUTY,
    SHAPE_COMMAND,
    SHAPE_COUNT,
};

extern const char *const message_shapes[SHAPE_COUNT + 1]; /* "pagerduty"; NULL ends them */

/* Returns the JSON request body for a service, which the caller frees. `to` is Telegram's chat or
 * PagerDuty's key. `shape` must not be SHAPE_COMMAND. */
char *message_body(const struct message *message, enum message_shape shape, const char *to);

/* Writes the whole message as one line of at most `size` bytes into `out`, and returns it. */
const char *message_line(const struct message *message, char *out, size_t size);

#endif
