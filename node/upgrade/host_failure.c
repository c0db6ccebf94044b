/* Has the code and the sentence of each cause that agents tell each other (host_failure.h). */
#include "node/upgrade/host_failure.h"

#include <stdio.h>
#include <string.h>

#include "node/base/node_words.h"

static const struct {
    const char *code, *clause;
    enum error_cause proven_by;
} causes[HOST_CAUSE_COUNT] = {
    [HOST_CAUSE_NONE] = {"", "", ERROR_UNKNOWN},
    [HOST_CAUSE_OTHER] = {"other", "something has failed; its operator has the details",
                          ERROR_UNKNOWN},
    [HOST_CAUSE_ERROR] = {"node-error", "the node has failed with an error", ERROR_UNKNOWN},
    [HOST_CAUSE_CRASH] = {"node-crash", "the node has crashed", ERROR_UNKNOWN},
    [HOST_CAUSE_NO_HANDLER] = {"no-handler", "the binary lacks the upgrade's handler",
                               ERROR_NO_HANDLER},
    [HOST_CAUSE_OLDER_THAN_DATA] = {"older-than-data", "the binary is older than the data",
                                    ERROR_OLDER_THAN_DATA},
    [HOST_CAUSE_WRONG_STORES] = {"wrong-stores", "the binary cannot load the data's stores",
                                 ERROR_WRONG_STORES},
    [HOST_CAUSE_CANNOT_LOAD] = {"cannot-load", "the system cannot load the binary",
                                ERROR_CANNOT_LOAD},
    [HOST_CAUSE_TOO_EARLY] = {"too-early", "the binary has run before its upgrade",
                              ERROR_TOO_EARLY},
    [HOST_CAUSE_HOST_LACKS] = {"host-lacks", "the node lacks room, memory, a right or a port",
                               ERROR_HOST_LACKS},
    [HOST_CAUSE_FLAG] = {"bad-flag", "the binary refuses one of its arguments", ERROR_FLAG},
    [HOST_CAUSE_SIGNER_AWAY] = {"signer-away", "the node does not reach its remote signer",
                                ERROR_SIGNER_AWAY},
    [HOST_CAUSE_WRONG_HASH] = {"wrong-hash", "the node computes a different hash than the chain",
                               ERROR_WRONG_HASH},
    [HOST_CAUSE_REHEARSAL] = {"rehearsal-failed", "the rehearsal has failed", ERROR_UNKNOWN},
    [HOST_CAUSE_UNFIT_BINARY] = {"binary-unfit", "the new binary is not fit to run there",
                                 ERROR_UNKNOWN},
    [HOST_CAUSE_TURN] = {"turn-failed", "the installation or its trial has failed", ERROR_UNKNOWN},
    [HOST_CAUSE_ROLLED_BACK] = {"rolled-back", "its operator has rolled it back", ERROR_UNKNOWN}};

struct host_failure host_failure_read_quote(const char *quote)
{
    const enum error_cause proven = node_words_find_cause(quote);
    if (!*quote)
        return (struct host_failure){HOST_CAUSE_NONE, ""};
    for (enum host_cause cause = 0; proven != ERROR_UNKNOWN && cause < HOST_CAUSE_COUNT; cause++)
        if (causes[cause].proven_by == proven)
            return (struct host_failure){cause, quote};
    return (struct host_failure){
        node_words_begin_crash(quote) ? HOST_CAUSE_CRASH : HOST_CAUSE_ERROR, quote};
}

const char *host_cause_get_code(enum host_cause cause)
{
    return causes[cause].code;
}

void host_cause_write_code(enum host_cause cause, char text[RECORD_WORDS_MAX + 1])
{
    (void)snprintf(text, RECORD_WORDS_MAX + 1, "%s", causes[cause].code);
}

enum host_cause host_cause_read_code(const char *text)
{
    for (enum host_cause cause = 0; cause < HOST_CAUSE_COUNT; cause++)
        if (strcmp(causes[cause].code, text) == 0)
            return cause;
    return HOST_CAUSE_OTHER;
}

const char *host_cause_describe(enum host_cause cause)
{
    return causes[cause].clause;
}
