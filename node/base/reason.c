#include "node/base/reason.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/phrase.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"

/* Returns whether the line looks like cobra's usage text: "Usage:", an indented line, or "Use ...
 * --help". */
static bool is_usage_line(const char *line)
{
    return *line == ' ' || phrase_begins_line(line, PHRASE_HELP_HINT) ||
           line[strlen(line) - 1] == ':';
}

void reason_follow(char *reason, size_t room, const char *raw)
{
    struct node_line line = node_line_read(raw);
    bool is_kept = !*line.text || node_words_begin_crash(reason) ||
                   (phrase_begins_line(reason, PHRASE_COMMAND_ERROR) && is_usage_line(line.text));
    if (!is_kept || node_words_begin_crash(line.text))
        (void)text_shown(line.text, reason, room);
    node_line_release(&line);
}

/* Returns whether CometBFT only refuses to vote for a proposal in this line. The proposer can be
 * the one that is wrong. If this node is, it panics once the others have voted for the block. */
static bool is_rejected_proposal(const struct node_line *line)
{
    return phrase_is_in(line->text, PHRASE_PROPOSAL_REJECTED);
}

/* Returns the failure that a line shows. A plan's name can be any words, so it comes first. */
static enum failure_kind classify_failure(const struct node_line *line)
{
    static const struct {
        enum phrase phrase;
        enum failure_kind kind;
    } signs[] = {{PHRASE_UPGRADE_NEEDED, FAILURE_NEEDS_UPGRADE},
                 {PHRASE_DISK_FULL, FAILURE_DISK_FULL},
                 {PHRASE_WRONG_HASH, FAILURE_WRONG_HASH},
                 {PHRASE_CONSENSUS_FAILURE, FAILURE_CONSENSUS}};
    for (size_t i = 0; i < sizeof signs / sizeof *signs && line->level != LINE_INFO; i++)
        if (phrase_is_in(line->text, signs[i].phrase))
            return signs[i].kind;
    return FAILURE_NONE;
}

/* Stores the failure that a line shows, if it ranks higher than the one in `found`. A plan's `info`
 * can have several lines, which follow the request for the upgrade without a logger's prefix. */
static void match_failure(struct failure_line *found, const struct node_line *line)
{
    enum failure_kind kind = classify_failure(line);
    bool might_be_info = found->kind == FAILURE_NEEDS_UPGRADE && line->level == LINE_UNLOGGED &&
                         !node_words_are_last(line);
    if (kind <= found->kind || might_be_info)
        return;
    const struct node_words words = node_words_quote(line->text);
    *found = (struct failure_line){.kind = kind, .cause = words.cause};
    memcpy(found->text, words.quote, sizeof found->text);
}

void failure_update_from_line(struct failure_line *found, const struct node_line *line)
{
    if (!is_rejected_proposal(line))
        match_failure(found, line);
}

void failure_update_from_rejection(struct failure_line *found, const struct node_line *line)
{
    if (is_rejected_proposal(line))
        match_failure(found, line);
    else if (phrase_is_in(line->text, PHRASE_WAL_REPLAYED) ||
             phrase_is_in(line->text, PHRASE_ROUND_WAS_SIGNED))
        *found = (struct failure_line){.kind = FAILURE_NONE};
}

/* Returns whether the node does no further work after this failure, until it is started again. */
static bool does_end_run(const struct failure_line *failure)
{
    return phrase_is_in(failure->text, PHRASE_CONSENSUS_FAILURE) ||
           node_words_begin_crash(failure->text) ||
           phrase_begins_line(failure->text, PHRASE_COMMAND_ERROR);
}

bool failure_is_replaced_by(const struct failure_line *known, const struct failure_line *later)
{
    return later->kind > known->kind ||
           (known->kind != FAILURE_NEEDS_UPGRADE && does_end_run(known) && does_end_run(later) &&
            strcmp(known->text, later->text) != 0);
}

bool failure_is_repeated_in(const struct failure_line *failure, const struct node_words *words)
{
    const char *error = phrase_find_end(words->quote, PHRASE_PANIC);
    char beginning[41]; /* the rest can have an address or a temporary name */
    snprintf(beginning, sizeof beginning, "%.*s", error ? (int)strcspn(error, "[") : 0,
             error ? error : "");
    size_t length = strlen(beginning);
    if (length > 0 && beginning[length - 1] == ' ')
        beginning[--length] = '\0';
    return length > 0 && strstr(failure->text, beginning);
}

bool failure_read_switch_name(const struct failure_line *failure, char *name, size_t room)
{
    const char *from = phrase_find_end(failure->text, PHRASE_BEFORE_MISSING_SWITCH);
    const char *to = from ? phrase_find(from, PHRASE_AFTER_MISSING_SWITCH) : NULL;
    if (failure->kind != FAILURE_NEEDS_UPGRADE || !to)
        return false;
    from += *from == '"';
    to -= to[-1] == '"';
    if (to <= from || (size_t)(to - from) >= room)
        return false;
    memcpy(name, from, (size_t)(to - from));
    name[to - from] = '\0';
    return true;
}

bool reason_read_needed_upgrade(const struct node_line *line, char *name, size_t room,
                                uint64_t *height)
{
    const char *from = phrase_find_end(line->text, PHRASE_BEFORE_NEEDED_PLAN);
    const char *to = from ? phrase_find(from, PHRASE_UPGRADE_NEEDED_AT_HEIGHT) : NULL;
    if (!to)
        return false;
    const char *number = phrase_find_end(to, PHRASE_UPGRADE_NEEDED_AT_HEIGHT);
    number += strspn(number, ": ");
    if (to == from || (size_t)(to - from) >= room || *number < '1' || *number > '9')
        return false;
    memcpy(name, from, (size_t)(to - from));
    name[to - from] = '\0';
    stranger_disarm_text(name);
    *height = strtoull(number, NULL, 10);
    return true;
}

enum signer_news reason_read_signer_news(const struct node_line *line)
{
    if (phrase_is_in(line->text, PHRASE_SIGNER_AWAY))
        return SIGNER_IS_AWAY;
    return reason_is_signer_connection(line->text) || node_words_begin_crash(line->text)
               ? SIGNER_IS_NOT_TO_BLAME
               : SIGNER_NO_NEWS;
}

bool reason_is_signer_connection(const char *text)
{
    return phrase_is_in(text, PHRASE_SIGNER_CONNECTED);
}
