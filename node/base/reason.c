#include "node/base/reason.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "proto/base/shown.h"
#include "proto/base/text.h"

#define LINE_MAX_BYTES 2000
#define QUOTED_BEFORE 120 /* bytes of a line, before the words that show a failure */
#define LACKS_HANDLER " instate upgrade is not set" /* KIRA, after the plan's name in quotes */

bool reason_is_crash(const char *line)
{
    const char *after_capitals = line + strspn(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    bool is_signal = text_starts_with(line, "SIG") && text_starts_with(after_capitals, ": ");
    return is_signal || text_starts_with(line, "panic: ") ||
           text_starts_with(line, "fatal error: ");
}

/* Returns whether the line looks like cobra's usage text: "Usage:", an indented line, or "Use ...
 * --help". */
static bool is_usage_line(const char *line)
{
    return *line == ' ' || text_starts_with(line, "Use \"") || line[strlen(line) - 1] == ':';
}

/* Copies a line to `out` without its ANSI colour codes, and returns `out`. It also recognises codes
 * whose ESC an earlier filter has replaced by '?'. */
static const char *strip_colours(const char *line, char out[LINE_MAX_BYTES])
{
    size_t used = 0;
    while (*line && used + 1 < LINE_MAX_BYTES) {
        bool begins_code = (*line == '\033' || *line == '?') && line[1] == '[';
        size_t numbers = begins_code ? strspn(line + 2, "0123456789;") : 0;
        if (begins_code && (line[2 + numbers] == 'm' || line[2 + numbers] == 'K'))
            line += numbers + 3;
        else
            out[used++] = *line++;
    }
    out[used] = '\0';
    return out;
}

void reason_follow(char *reason, size_t room, const char *coloured)
{
    char line[LINE_MAX_BYTES];
    if (!*strip_colours(coloured, line))
        return;
    if (reason_is_crash(line) ||
        !(reason_is_crash(reason) || (text_starts_with(reason, "Error: ") && is_usage_line(line))))
        (void)text_shown(line, reason, room);
}

/* Returns whether CometBFT only refuses to vote for a proposal in this line. The proposer can be
 * the one that is wrong. If this node is, it panics once the others have voted for the block. */
static bool is_rejected_proposal(const char *line)
{
    return strstr(line, "prevoting nil") || strstr(line, "ProposalBlock is invalid");
}

/* Stores the failure that a line without colours shows, if it ranks higher than the one in `found`.
 * Modifies `line`. */
static void match_failure(struct failure_line *found, char *line)
{
    static const struct {
        const char *words;
        enum failure_kind kind;
    } signs[] = {{"no space left on device", FAILURE_DISK_FULL},
                 {"No space left on device", FAILURE_DISK_FULL},
                 {"disk quota exceeded", FAILURE_DISK_FULL},
                 {"wrong Block.Header.AppHash", FAILURE_WRONG_HASH},
                 {"wrong Block.Header.LastResultsHash", FAILURE_WRONG_HASH},
                 {"AppHash does not match", FAILURE_WRONG_HASH},
                 {" NEEDED at ", FAILURE_NEEDS_UPGRADE},
                 {LACKS_HANDLER, FAILURE_NEEDS_UPGRADE},
                 {"CONSENSUS FAILURE", FAILURE_CONSENSUS}};
    for (size_t i = 0; i < sizeof signs / sizeof *signs && signs[i].kind > found->kind; i++) {
        const char *at = strstr(line, signs[i].words);
        if (!at)
            continue;
        char *stack = strstr(at, " stack=");
        if (stack)
            *stack = '\0';
        found->kind = signs[i].kind;
        (void)text_shown(at - line > QUOTED_BEFORE ? at - QUOTED_BEFORE : line, found->text,
                         sizeof found->text);
    }
}

void failure_update_from_line(struct failure_line *found, const char *coloured)
{
    char line[LINE_MAX_BYTES];
    if (!is_rejected_proposal(strip_colours(coloured, line)))
        match_failure(found, line);
}

void failure_update_from_rejection(struct failure_line *found, const char *coloured)
{
    char line[LINE_MAX_BYTES];
    if (is_rejected_proposal(strip_colours(coloured, line)))
        match_failure(found, line);
}

bool failure_read_switch_name(const struct failure_line *failure, char *name, size_t room)
{
    static const char before[] = "Handler for ";
    const char *from = strstr(failure->text, before);
    const char *to = from ? strstr(from, LACKS_HANDLER) : NULL;
    if (failure->kind != FAILURE_NEEDS_UPGRADE || !to)
        return false;
    from += strlen(before);
    from += strspn(from, "\\\""); /* a logger can have escaped the quotes */
    while (to > from && strchr("\\\"", to[-1]))
        to--;
    if (to <= from || (size_t)(to - from) >= room)
        return false;
    memcpy(name, from, (size_t)(to - from));
    name[to - from] = '\0';
    return true;
}

enum signer_news reason_read_signer_news(const char *coloured, char text[FAILURE_TEXT_MAX])
{
    /* From Tendermint 0.32 to CometBFT 1, and their forks, which differ in case too. */
    static const char *const signs[] = {"error with private validator",
                                        "failed to start private validator",
                                        "can't get pubkey",
                                        "failed to get private validator pubkey",
                                        "could not retrieve public key from private validator",
                                        "signerlistener: ping timeout",
                                        "signerlistener: error accepting connection",
                                        "signerlistener: accept failed",
                                        "exhausted all attempts to sign",
                                        "exhausted all attempts to get pubkey",
                                        "endpoint connection timed out",
                                        "endpoint read timed out",
                                        "endpoint write timed out",
                                        "endpoint is not connected",
                                        "remote signer timed out"};
    char line[LINE_MAX_BYTES], lower[LINE_MAX_BYTES] = "";
    (void)strip_colours(coloured, line);
    for (size_t i = 0; line[i]; i++)
        lower[i] = (char)tolower((unsigned char)line[i]);
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        const char *at = strstr(lower, signs[i]);
        if (at) {
            (void)text_shown(line + (at - lower), text, FAILURE_TEXT_MAX);
            return SIGNER_IS_AWAY;
        }
    }
    return strstr(lower, "signerlistener: connected") || reason_is_crash(line)
               ? SIGNER_IS_NOT_TO_BLAME
               : SIGNER_NO_NEWS;
}

bool reason_is_signer_connection(const char *line)
{
    return strstr(line, SIGNER_CONNECTED) != NULL;
}

void reason_find(char *reason, size_t room, char *text)
{
    char *rest = NULL;
    *reason = '\0';
    for (char *line = strtok_r(text, "\r\n", &rest); line; line = strtok_r(NULL, "\r\n", &rest))
        reason_follow(reason, room, line);
}
