/* Finds the known phrases in what other programs write: a node's log and errors, and the messages
 * of the system's loader. Those programs offer nothing but text, so it has to be matched. All such
 * patterns are in the table of phrase.c. They ignore letter case, which differs between releases:
 * CometBFT 0.38 logs "failed signing vote", and 1.x "Failed signing vote".
 *
 * stagger's own failures have kinds (node/rpc/failure.h, node/base/errand.h), and no decision reads
 * their sentences. The lint `sentences` checks both rules. */
#ifndef STAGGER_NODE_BASE_PHRASE_H
#define STAGGER_NODE_BASE_PHRASE_H

#include <stdbool.h>

/* Each of these stands for one or more wordings. */
enum phrase {
    /* the host */
    PHRASE_DISK_FULL,
    PHRASE_QUOTA_EXCEEDED,
    PHRASE_ADDRESS_IN_USE,
    PHRASE_HOST_LACKS,  /* memory, descriptors, threads or a right */
    PHRASE_CANNOT_LOAD, /* the binary is for a different processor, or lacks a library */
    PHRASE_NEEDS_NEWER_LIBC,
    PHRASE_NO_IMAGE, /* of Docker or podman */

    /* programs in Go */
    PHRASE_PANIC,
    PHRASE_STACK,          /* begins the stack of a goroutine */
    PHRASE_STACK_LINE,     /* the same after a line break */
    PHRASE_STACK_FIELD,    /* begins the stack that a logger appends to a line */
    PHRASE_STACK_OR_USAGE, /* begins a line of either */
    PHRASE_LOGGED_EXIT,    /* begins the line in which a node logs its command's error */
    PHRASE_EXIT_STATUS,    /* of a child, as cosmovisor tells it */
    PHRASE_UNIT_NEWS,      /* systemd tells of the node's exit, and not why */
    PHRASE_UNIT_JOB,       /* begins a line of systemd about a start or a stop */
    PHRASE_COMMAND_ERROR,
    PHRASE_ERROR_LINE, /* of such a command, or of Docker's */
    PHRASE_HELP_HINT,
    PHRASE_UNKNOWN_HELP_TOPIC,
    PHRASE_UNKNOWN_FLAG,    /* its name follows */
    PHRASE_BAD_FLAG,        /* it is known, and written wrongly */
    PHRASE_DATABASE_BROKEN, /* only a hint, by which a rehearsal recognises a bad copy */
    PHRASE_OWN_SIGNATURE,   /* double_sign_check_height has found one */
    PHRASE_WRONG_STORES,    /* the binary expects other stores than the data have */

    /* consensus */
    PHRASE_CONSENSUS_FAILURE,
    PHRASE_WRONG_HASH,
    PHRASE_PROPOSAL_REJECTED,
    PHRASE_BLOCK_COMMITTED,
    PHRASE_WAL_REPLAYED,
    PHRASE_ROUND_WAS_SIGNED,
    PHRASE_VOTE_NOT_SIGNED,
    PHRASE_SIGNER_AWAY,
    PHRASE_SIGNER_CONNECTED,

    /* upgrades and halts */
    PHRASE_UPGRADE_NEEDED,
    PHRASE_BEFORE_NEEDED_PLAN, /* the Cosmos SDK names a plan between this and the next */
    PHRASE_UPGRADE_NEEDED_AT_HEIGHT,
    PHRASE_UPGRADE_SKIPPED_AT,
    PHRASE_APPLYING_UPGRADE,
    PHRASE_BINARY_TOO_EARLY,
    PHRASE_BEFORE_MISSING_PLAN, /* the Cosmos SDK names a plan between this and the next */
    PHRASE_AFTER_MISSING_PLAN,
    PHRASE_BEFORE_MISSING_SWITCH, /* KIRA does the same with these two */
    PHRASE_AFTER_MISSING_SWITCH,
    PHRASE_HALT,        /* by halt-height or halt-time, from SDK 0.50 on */
    PHRASE_HALT_HEIGHT, /* the same, and the height follows */
    PHRASE_HALTING,     /* up to SDK 0.47; the height is a field of the line */
    PHRASE_HEIGHT_FIELD,

    /* the application's answers to queries and transactions */
    PHRASE_UNKNOWN_QUERY,
    PHRASE_UNKNOWN_STORE,
    PHRASE_INTERNAL_ERROR,
    PHRASE_MEMPOOL_CLOSED,

    /* a gateway's answers */
    PHRASE_RATE_LIMIT,

    PHRASE_COUNT,
};

/* Returns where the phrase begins in the text, or NULL. */
const char *phrase_find(const char *text, enum phrase phrase);

/* Returns what follows the phrase in the text, or NULL. */
const char *phrase_find_end(const char *text, enum phrase phrase);

bool phrase_is_in(const char *text, enum phrase phrase);
bool phrase_begins_line(const char *line, enum phrase phrase);

#endif
