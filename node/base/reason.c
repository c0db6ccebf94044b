#include "node/base/reason.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/phrase.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define LINE_MAX_BYTES 2000
#define QUOTED_BEFORE 120 /* bytes of a line, before the words that show a failure */

bool reason_is_crash(const char *line)
{
    const char *after_capitals = line + strspn(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    bool is_signal = text_starts_with(line, "SIG") && text_starts_with(after_capitals, ": ");
    return is_signal || phrase_begins_line(line, PHRASE_PANIC);
}

/* Returns whether the line looks like cobra's usage text: "Usage:", an indented line, or "Use ...
 * --help". */
static bool is_usage_line(const char *line)
{
    return *line == ' ' || phrase_begins_line(line, PHRASE_HELP_HINT) ||
           line[strlen(line) - 1] == ':';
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
        !(reason_is_crash(reason) ||
          (phrase_begins_line(reason, PHRASE_COMMAND_ERROR) && is_usage_line(line))))
        (void)text_shown(line, reason, room);
}

void reason_follow_node(char *reason, size_t room, const char *coloured)
{
    reason_follow(reason, room, coloured);
    stranger_disarm_text(reason);
}

/* Returns whether CometBFT only refuses to vote for a proposal in this line. The proposer can be
 * the one that is wrong. If this node is, it panics once the others have voted for the block. */
static bool is_rejected_proposal(const char *line)
{
    return phrase_is_in(line, PHRASE_PROPOSAL_REJECTED);
}

/* Stores the failure that a line without colours shows, if it ranks higher than the one in `found`.
 * Modifies `line`. */
static void match_failure(struct failure_line *found, char *line)
{
    static const struct {
        enum phrase phrase;
        enum failure_kind kind;
    } signs[] = {{PHRASE_DISK_FULL, FAILURE_DISK_FULL},
                 {PHRASE_WRONG_HASH, FAILURE_WRONG_HASH},
                 {PHRASE_UPGRADE_NEEDED, FAILURE_NEEDS_UPGRADE},
                 {PHRASE_CONSENSUS_FAILURE, FAILURE_CONSENSUS}};
    for (size_t i = 0; i < sizeof signs / sizeof *signs && signs[i].kind > found->kind; i++) {
        const char *at = phrase_find(line, signs[i].phrase);
        if (!at)
            continue;
        const char *stack = phrase_find(at, PHRASE_STACK_FIELD);
        if (stack)
            line[stack - line] = '\0';
        found->kind = signs[i].kind;
        (void)text_shown(at - line > QUOTED_BEFORE ? at - QUOTED_BEFORE : line, found->text,
                         sizeof found->text);
        stranger_disarm_text(found->text);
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
    else if (phrase_is_in(line, PHRASE_WAL_REPLAYED) || phrase_is_in(line, PHRASE_ROUND_WAS_SIGNED))
        *found = (struct failure_line){.kind = FAILURE_NONE};
}

bool failure_read_switch_name(const struct failure_line *failure, char *name, size_t room)
{
    const char *from = phrase_find_end(failure->text, PHRASE_BEFORE_MISSING_SWITCH);
    const char *to = from ? phrase_find(from, PHRASE_AFTER_MISSING_SWITCH) : NULL;
    if (failure->kind != FAILURE_NEEDS_UPGRADE || !to)
        return false;
    from += strspn(from, "\\\""); /* a logger can have escaped the quotes */
    while (to > from && strchr("\\\"", to[-1]))
        to--;
    if (to <= from || (size_t)(to - from) >= room)
        return false;
    memcpy(name, from, (size_t)(to - from));
    name[to - from] = '\0';
    return true;
}

bool reason_read_needed_upgrade(const char *coloured, char *name, size_t room, uint64_t *height)
{
    char line[LINE_MAX_BYTES];
    const char *from = phrase_find_end(strip_colours(coloured, line), PHRASE_BEFORE_NEEDED_PLAN);
    const char *to = from ? phrase_find(from, PHRASE_UPGRADE_NEEDED_AT_HEIGHT) : NULL;
    if (!to)
        return false;
    const char *number = phrase_find_end(to, PHRASE_UPGRADE_NEEDED_AT_HEIGHT);
    number += strspn(number, ": ");
    while (to > from && to[-1] == '\\') /* a logger can have escaped the quotes */
        to--;
    if (to == from || (size_t)(to - from) >= room || *number < '1' || *number > '9')
        return false;
    memcpy(name, from, (size_t)(to - from));
    name[to - from] = '\0';
    stranger_disarm_text(name);
    *height = strtoull(number, NULL, 10);
    return true;
}

bool reason_is_last_word(const char *line)
{
    return reason_is_crash(line) || phrase_begins_line(line, PHRASE_COMMAND_ERROR);
}

bool reason_read_found_signature(const char *coloured, uint64_t *height)
{
    char line[LINE_MAX_BYTES];
    if (!phrase_find(strip_colours(coloured, line), PHRASE_SIGNATURE_FOUND))
        return false;
    const char *number = phrase_find_end(line, PHRASE_BEFORE_HEIGHT);
    *height = number ? strtoull(number + strspn(number, " \""), NULL, 10) : 0;
    return true;
}

enum signer_news reason_read_signer_news(const char *coloured, char text[FAILURE_TEXT_MAX])
{
    char line[LINE_MAX_BYTES];
    const char *at = phrase_find(strip_colours(coloured, line), PHRASE_SIGNER_AWAY);
    if (at) {
        (void)text_shown(at, text, FAILURE_TEXT_MAX);
        stranger_disarm_text(text);
        return SIGNER_IS_AWAY;
    }
    return reason_is_signer_connection(line) || reason_is_crash(line) ? SIGNER_IS_NOT_TO_BLAME
                                                                      : SIGNER_NO_NEWS;
}

bool reason_is_signer_connection(const char *line)
{
    return phrase_is_in(line, PHRASE_SIGNER_CONNECTED);
}

void reason_find(char *reason, size_t room, char *text)
{
    char *rest = NULL;
    *reason = '\0';
    for (char *line = strtok_r(text, "\r\n", &rest); line; line = strtok_r(NULL, "\r\n", &rest))
        reason_follow_node(reason, room, line);
}
