/* Messages to the operator: what can be told, and how each service wants to hear it.
 *
 *     agent: what stands --> messages.h  what is new, queued, kept over restarts --> carrier.h --> Slack, PagerDuty, a command ...
 *                                                                                       |
 *                                        receiver.h  who hears what, and when ----------+---- message.h  in which shape
 *
 * A message tells of something that begins or is over. Names, reasons and monikers in it are anybody's choice: they are
 * text in every shape, never markup, a mention or a line of their own.
 *
 *     webhook     JSON of our own (MESSAGES.md), signed with HMAC-SHA256
 *     slack       {"text"}: & < > escaped, formatting off
 *     discord     {"content"}: a code block, in which nothing is markup; nobody may be mentioned
 *     matrix      m.text without a formatted body; nobody is mentioned
 *     telegram    sendMessage without a parse mode; an invisible character keeps @name from being a mention
 *     pagerduty   Events API v2: trigger, and resolve when it is over, with one dedup_key
 *     command     the environment: STAGGER_NEWS_...
 */
#ifndef STAGGER_NODE_MESSAGE_H
#define STAGGER_NODE_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/base/shell.h"

#define MESSAGE_TEXT_MAX 1200 /* bytes of its sentences; all services take as much */
#define MESSAGE_ABOUT_MAX 160
#define MESSAGE_WHO_MAX 120
#define MESSAGE_NAME_MAX 40 /* of the file that numbers them, and a number */

/* Their names, in message.c, are kept in files and settings. What tells one is a concern_add() in
 * node/stand/, and concern_list.c says whose it is. */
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
    MESSAGE_TEST, /* stays the last: it is no news */
    MESSAGE_KIND_COUNT,
};

enum message_level { MESSAGE_INFO, MESSAGE_WARNING, MESSAGE_ERROR, MESSAGE_CRITICAL };

enum concern_whose { CONCERN_VALIDATOR, CONCERN_UPGRADE, CONCERN_NETWORK };

/* What the operator should know now (node/stand/concern.h). */
struct concern {
    enum message_kind kind;
    enum concern_whose whose;
    enum message_level level;
    bool once;         /* an event, which has no end to be told */
    bool returns;      /* mended, and our validator has to sign yet */
    bool is_earlier;   /* an agent before this one has seen it, and nothing is known since */
    int64_t settle_ms; /* it is no news before; 0: as usual */
    int64_t since_ms;  /* Unix time */
    int64_t listed_ms; /* so long it is in the list by now */
    int64_t due_ms;    /* Unix time: when the upgrade comes that it is about; 0: none */
    char about[MESSAGE_ABOUT_MAX]; /* tells one case of a kind from the next: message_case_same() */
    char text[MESSAGE_TEXT_MAX];
    struct shell_line
        remedy; /* what to type; never taken from the text, which can have anyone's words */
};

#define CONCERNS_MAX 32

struct concerns {
    struct concern list[CONCERNS_MAX];
    uint32_t count;
    uint32_t known; /* a bit for each kind: that there is none of it would be known */
};

struct message {
    enum message_kind kind;
    enum message_level level;
    bool over;                    /* what an earlier one has told of */
    int64_t time_ms;              /* Unix time */
    char id[MESSAGE_NAME_MAX];    /* its own */
    char began[MESSAGE_NAME_MAX]; /* of the one that told of the beginning; of that one its own */
    char who[MESSAGE_WHO_MAX];    /* the validator's moniker */
    char chain_id[MESSAGE_WHO_MAX];
    char text[MESSAGE_TEXT_MAX]; /* what happened, what it means, what to do */
};

/* Names and sentences as they may be shown: control, direction and invisible characters become '?'. Whoever fills in a
 * message calls this before anything else. */
void message_clean(struct message *message);

const char *message_kind_name(enum message_kind kind); /* "few-ready" */
const char *message_level_name(enum message_level level);
enum message_level message_level_of(
    const char *name); /* "": info; one that a later release may add: critical */
/* MESSAGE_KIND_COUNT: there is none of that name. */
enum message_kind message_kind_of(const char *name);

/* Two cases of a kind are one when they differ by '!' at their ends: each makes it more urgent. */
bool message_case_same(const char *about, const char *other);

/* What it is about in a few words: "its turn has failed"; when it is over: "the failed turn is past". */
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

/* The body of the request, to be freed. `to` is Telegram's chat or PagerDuty's key. Not of SHAPE_COMMAND. */
char *message_body(const struct message *message, enum message_shape shape, const char *to);

/* All of it in one line of text, at most `size` bytes. Returns out. */
const char *message_line(const struct message *message, char *out, size_t size);

#endif
