/* Holds the wordings of each phrase, and searches texts for them (phrase.h). */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* strcasestr */
#endif
#include "node/base/phrase.h"

#include <assert.h>
#include <string.h>

#define ANY_OF(...) ((const char *const[]){__VA_ARGS__, NULL})

/* If a text has several wordings of a phrase, the one that is listed first is found. */
static const char *const *const wordings[PHRASE_COUNT] = {
    [PHRASE_DISK_FULL] = ANY_OF("no space left on device", "disk quota exceeded"),
    [PHRASE_QUOTA_EXCEEDED] = ANY_OF("quota exceeded"),
    [PHRASE_ADDRESS_IN_USE] = ANY_OF("address already in use"),
    [PHRASE_HOST_LACKS] = ANY_OF("cannot allocate memory", "out of memory", "too many open files",
                                 "resource temporarily unavailable", "fatal error: newosproc",
                                 "permission denied", "read-only file system"),
    [PHRASE_CANNOT_LOAD] =
        ANY_OF("exec format error", "version `GLIBC_", "error while loading shared libraries",
               "missing dynamic library?", "Failed at step EXEC ", "SIGILL: illegal instruction"),
    [PHRASE_NEEDS_NEWER_LIBC] = ANY_OF("version `GLIBC_"),

    [PHRASE_PANIC] = ANY_OF("panic: ", "fatal error: "),
    [PHRASE_STACK] = ANY_OF("goroutine "),
    [PHRASE_STACK_LINE] = ANY_OF("\ngoroutine "),
    [PHRASE_STACK_FIELD] = ANY_OF(" stack="),
    [PHRASE_STACK_OR_USAGE] =
        ANY_OF("goroutine ", "created by ", "runtime stack:", "[signal ", "Usage:", "Flags:",
               "Global Flags:", "Aliases:", "Examples:", "Available Commands:", "Use \"", "--"),
    [PHRASE_LOGGED_EXIT] = ANY_OF("failure when running app"),
    [PHRASE_EXIT_STATUS] = ANY_OF("exit status ", "signal: killed"),
    [PHRASE_UNIT_NEWS] =
        ANY_OF(": Main process exited", ": Failed with result", ": Scheduled restart job",
               ": Start request repeated", ": Deactivated successfully", ".service: Consumed ",
               ".service: Succeeded", ".service - "),
    [PHRASE_UNIT_JOB] = ANY_OF("Starting ", "Started ", "Stopping ", "Stopped "),
    [PHRASE_COMMAND_ERROR] = ANY_OF("Error: "),
    [PHRASE_ERROR_LINE] = ANY_OF("Error: ", "Error response"),
    [PHRASE_NO_IMAGE] = ANY_OF("No such image", "image not known"),
    [PHRASE_HELP_HINT] = ANY_OF("Use \""),
    [PHRASE_UNKNOWN_FLAG] = ANY_OF("unknown flag: "),
    [PHRASE_UNKNOWN_HELP_TOPIC] = ANY_OF("Unknown help topic"),
    [PHRASE_BAD_FLAG] =
        ANY_OF("unknown shorthand flag", "flag needs an argument", "bad flag syntax", "\" flag: "),
    [PHRASE_DATABASE_BROKEN] =
        ANY_OF("failed to initialize database", "leveldb", "failed to load latest version",
               "failed to load store", "version does not exist", "value missing for hash",
               "can't get node", "failed to get commit info", "no commit info found",
               "pebble: ", "corruption: ", "DataCorruptionError", "database is corrupt"),
    [PHRASE_OWN_SIGNATURE] = ANY_OF("found signature from the same key"),
    [PHRASE_WRONG_STORES] = ANY_OF("got 0; new stores should be added", "initial version set to"),

    [PHRASE_CONSENSUS_FAILURE] = ANY_OF("CONSENSUS FAILURE"),
    [PHRASE_WRONG_HASH] = ANY_OF("wrong Block.Header.AppHash", "wrong Block.Header.LastResultsHash",
                                 "AppHash does not match"),
    [PHRASE_PROPOSAL_REJECTED] = ANY_OF("prevoting nil", "ProposalBlock is invalid"),
    [PHRASE_BLOCK_COMMITTED] = ANY_OF("committed state"),
    [PHRASE_WAL_REPLAYED] = ANY_OF("Replay: Done"),
    [PHRASE_ROUND_WAS_SIGNED] =
        ANY_OF("round regression", "step regression", "vote: conflicting data"),
    /* Tendermint has used the second wording up to 0.33. */
    [PHRASE_VOTE_NOT_SIGNED] = ANY_OF("failed signing vote", "error signing vote"),
    /* These are from Tendermint 0.32 to CometBFT 1, and their forks. "Error accepting connection"
     * is not among them: after some starts, a node keeps logging that while its signer is connected. */
    [PHRASE_SIGNER_AWAY] = ANY_OF(
        "error with private validator", "failed to start private validator", "can't get pubkey",
        "failed to get private validator pubkey",
        "could not retrieve public key from private validator", "SignerListener: Ping timeout",
        "exhausted all attempts to sign", "exhausted all attempts to get pubkey",
        "endpoint connection timed out", "endpoint read timed out", "endpoint write timed out",
        "endpoint is not connected", "remote signer timed out"),
    [PHRASE_SIGNER_CONNECTED] = ANY_OF("SignerListener: Connected"),

    /* The quotation mark ends the plan's name. The words alone are ordinary English. */
    [PHRASE_UPGRADE_NEEDED] = ANY_OF("\" NEEDED at ", " instate upgrade is not set"),
    [PHRASE_BEFORE_NEEDED_PLAN] = ANY_OF("UPGRADE \""),
    [PHRASE_UPGRADE_NEEDED_AT_HEIGHT] = ANY_OF("\" NEEDED at height"),
    [PHRASE_UPGRADE_SKIPPED_AT] = ANY_OF("\" SKIPPED at "),
    [PHRASE_APPLYING_UPGRADE] = ANY_OF("applying upgrade "),
    [PHRASE_BINARY_TOO_EARLY] = ANY_OF("BINARY UPDATED BEFORE TRIGGER"),
    [PHRASE_BEFORE_MISSING_PLAN] = ANY_OF("upgrade handler is missing for "),
    [PHRASE_AFTER_MISSING_PLAN] = ANY_OF(" upgrade plan"),
    [PHRASE_BEFORE_MISSING_SWITCH] = ANY_OF("Handler for "),
    [PHRASE_AFTER_MISSING_SWITCH] = ANY_OF(" instate upgrade is not set"),
    [PHRASE_HALT] = ANY_OF("halt per configuration"),
    [PHRASE_HALT_HEIGHT] = ANY_OF("halt per configuration height "),
    [PHRASE_HALTING] = ANY_OF("halting node per configuration"),
    [PHRASE_HEIGHT_FIELD] = ANY_OF("height"),

    [PHRASE_UNKNOWN_QUERY] = ANY_OF("unknown query path"),
    [PHRASE_UNKNOWN_STORE] = ANY_OF("no such store"),
    [PHRASE_INTERNAL_ERROR] = ANY_OF("code = Internal"),
    [PHRASE_MEMPOOL_CLOSED] = ANY_OF("number of txs 0 (max: 0)"),

    [PHRASE_RATE_LIMIT] = ANY_OF("too many requests", "rate limit"),
};

static const char *const *list_wordings(enum phrase phrase)
{
    assert(phrase < PHRASE_COUNT && wordings[phrase]);
    return wordings[phrase];
}

/* Returns where the phrase begins, or NULL, and sets *length to that of its wording. */
static const char *find_wording(const char *text, enum phrase phrase, size_t *length)
{
    for (const char *const *wording = list_wordings(phrase); *wording; wording++) {
        const char *at = strcasestr(text, *wording);
        *length = strlen(*wording);
        if (at)
            return at;
    }
    return NULL;
}

const char *phrase_find(const char *text, enum phrase phrase)
{
    size_t length = 0;
    return find_wording(text, phrase, &length);
}

const char *phrase_find_end(const char *text, enum phrase phrase)
{
    size_t length = 0;
    const char *at = find_wording(text, phrase, &length);
    return at ? at + length : NULL;
}

bool phrase_is_in(const char *text, enum phrase phrase)
{
    return phrase_find(text, phrase) != NULL;
}

bool phrase_begins_line(const char *line, enum phrase phrase)
{
    for (const char *const *wording = list_wordings(phrase); *wording; wording++)
        if (strncasecmp(line, *wording, strlen(*wording)) == 0)
            return true;
    return false;
}
