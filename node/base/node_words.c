/* Picks and quotes the line that explains a node's exit (node_words.h). */
#include "node/base/node_words.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/phrase.h"
#include "proto/base/shown.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define GAP " ... "
#define HEAD_BYTES 110       /* that a shortened line keeps of its beginning */
#define BEFORE_CAUSE 60      /* bytes that it keeps before the words of its cause */
#define BEFORE_STATUS_MAX 34 /* bytes of a supervisor's line, before the node's status */
#define TAIL_BYTES ((int64_t)64 << 10)
#define STACKS_MAX ((int64_t)16 << 20) /* bytes that a crash prints after its cause */

/* --- the cause --- */

/* Returns the cause that a text proves, and sets *at to its words, or to NULL. The order matters,
 * since a plan's name can be any words. */
static enum error_cause locate_cause(const char *text, const char **at)
{
    static const struct {
        enum phrase phrase;
        enum error_cause cause;
    } signs[] = {{PHRASE_BINARY_TOO_EARLY, ERROR_TOO_EARLY},
                 {PHRASE_UPGRADE_NEEDED, ERROR_NO_HANDLER},
                 {PHRASE_BEFORE_MISSING_PLAN, ERROR_OLDER_THAN_DATA},
                 {PHRASE_DISK_FULL, ERROR_HOST_LACKS},
                 {PHRASE_HOST_LACKS, ERROR_HOST_LACKS},
                 {PHRASE_ADDRESS_IN_USE, ERROR_HOST_LACKS},
                 {PHRASE_CANNOT_LOAD, ERROR_CANNOT_LOAD},
                 {PHRASE_SIGNER_AWAY, ERROR_SIGNER_AWAY},
                 {PHRASE_UNKNOWN_FLAG, ERROR_FLAG},
                 {PHRASE_BAD_FLAG, ERROR_FLAG},
                 {PHRASE_WRONG_STORES, ERROR_WRONG_STORES},
                 {PHRASE_WRONG_HASH, ERROR_WRONG_HASH}};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        *at = phrase_find(text, signs[i].phrase);
        if (*at)
            return signs[i].cause;
    }
    return ERROR_UNKNOWN;
}

enum error_cause node_words_find_cause(const char *text)
{
    const char *at = NULL;
    return locate_cause(text, &at);
}

/* --- the quotation --- */

/* Returns the offset, or else the nearest one before it at which a character of UTF-8 begins. */
static size_t align_to_character(const char *text, size_t offset)
{
    while (offset > 0 && ((unsigned char)text[offset] & 0xC0) == 0x80)
        offset--;
    return offset;
}

/* Leaves out the middle of a text that is too long for a quotation. An error of Go ends with its
 * origin, so the end is kept unless the words of the cause are before it. */
static void shorten_middle(char *text)
{
    const size_t kept = NODE_QUOTE_MAX - HEAD_BYTES - sizeof GAP - 4, length = strlen(text);
    const char *cause = NULL;
    if (length < NODE_QUOTE_MAX)
        return;
    size_t tail = length - kept;
    if (locate_cause(text, &cause) != ERROR_UNKNOWN && (size_t)(cause - text) < tail + BEFORE_CAUSE)
        tail = cause - text > BEFORE_CAUSE ? (size_t)(cause - text) - BEFORE_CAUSE : 0;
    tail = align_to_character(text, tail);
    if (tail < HEAD_BYTES + sizeof GAP)
        return;
    char *gap = text + align_to_character(text, HEAD_BYTES);
    memmove(gap + strlen(GAP), text + tail, length - tail + 1);
    memcpy(gap, GAP, sizeof GAP - 1);
}

struct node_words node_words_quote(const char *text)
{
    struct node_words words = {.cause = node_words_find_cause(text)};
    size_t room = 2 * strlen(text) + NODE_QUOTE_MAX;
    char *shown = malloc(room);
    assert(shown);
    (void)text_shown(text, shown, room); /* first, since it hides passwords only in whole URLs */
    shorten_middle(shown);
    (void)text_shown(shown, words.quote, sizeof words.quote);
    stranger_disarm_text(words.quote);
    free(shown);
    return words;
}

/* --- the line that explains an exit --- */

bool node_words_begin_crash(const char *text)
{
    const char *after_capitals = text + strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    bool is_signal = text_starts_with(text, "SIG") && text_starts_with(after_capitals, ": ");
    return is_signal || phrase_begins_line(text, PHRASE_PANIC);
}

bool node_words_are_last(const struct node_line *line)
{
    if (line->level != LINE_UNLOGGED)
        return line->level == LINE_ERROR && phrase_begins_line(line->text, PHRASE_LOGGED_EXIT);
    return node_words_begin_crash(line->text) ||
           phrase_begins_line(line->text, PHRASE_COMMAND_ERROR);
}

/* Returns whether the line is of a stack or of a command's usage. Those name files and libraries,
 * such as app.toml and leveldb, that have no part in the failure. */
static bool is_stack_or_usage(const char *text)
{
    char last = text[strlen(text) - 1];
    bool is_call = last == ')' && strcspn(text, "(") < strcspn(text, " ");
    return strchr(" \t", *text) || is_call || phrase_begins_line(text, PHRASE_STACK_OR_USAGE);
}

/* Returns whether whatever runs the node has written the line. A node's own error can end in the
 * status of a program that it has run, so a long line is the node's. */
static bool is_of_supervisor(const struct node_line *line)
{
    const char *status = phrase_find(line->text, PHRASE_EXIT_STATUS);
    if (status)
        return status - line->text <= BEFORE_STATUS_MAX;
    return line->level == LINE_UNLOGGED && (phrase_is_in(line->text, PHRASE_UNIT_NEWS) ||
                                            phrase_begins_line(line->text, PHRASE_UNIT_JOB));
}

static enum words_rank rank_line(const struct node_line *line)
{
    if (line->level == LINE_INFO || line->level == LINE_WARNING)
        return WORDS_CHATTER;
    if (node_words_are_last(line))
        return node_words_begin_crash(line->text) ? WORDS_CRASH : WORDS_LAST;
    if (line->level == LINE_UNLOGGED && is_stack_or_usage(line->text))
        return WORDS_NONE;
    return phrase_is_in(line->text, PHRASE_CONSENSUS_FAILURE) ? WORDS_LAST : WORDS_ERROR;
}

/* Returns whether a line of this rank and cause explains an exit better than the present words. A
 * crash outranks what the node has outlived. What follows a last word without a logger can be the
 * rest of a stranger's text. */
static bool explains_better(const struct node_words *words, enum words_rank rank,
                            enum error_cause cause, enum line_level level)
{
    const bool is_outlived = rank == WORDS_CRASH && words->rank < WORDS_CRASH;
    bool is_sequel = level == LINE_UNLOGGED && words->rank == WORDS_CRASH && rank < WORDS_CRASH;
    if (words->cause == ERROR_NO_HANDLER && level == LINE_UNLOGGED && rank < WORDS_CRASH)
        return false;
    if ((words->cause == ERROR_UNKNOWN) == (cause == ERROR_UNKNOWN) || is_outlived || is_sequel ||
        (words->cause == ERROR_SIGNER_AWAY && rank == WORDS_CRASH))
        return rank >= words->rank;
    return cause != ERROR_UNKNOWN;
}

/* Returns the cause that a line of this rank proves. A rejected proposal can be the proposer's
 * fault. */
static enum error_cause find_cause_of_line(const struct node_line *line, enum words_rank rank)
{
    if (rank < WORDS_ERROR || phrase_is_in(line->text, PHRASE_PROPOSAL_REJECTED))
        return ERROR_UNKNOWN;
    return node_words_find_cause(line->text);
}

void node_words_follow(void *words, const struct node_line *line)
{
    struct node_words *best = words;
    bool has_stacks = best->has_stacks || phrase_begins_line(line->text, PHRASE_STACK);
    enum words_rank rank = rank_line(line);
    enum error_cause cause = find_cause_of_line(line, rank);
    if (line->level == LINE_INFO && phrase_begins_line(line->text, PHRASE_BLOCK_COMMITTED))
        *best = (struct node_words){.rank = WORDS_NONE}; /* it has outlived what was before */
    if (cause == ERROR_UNKNOWN && rank < WORDS_CRASH && is_of_supervisor(line))
        rank = WORDS_NONE;
    if (rank != WORDS_NONE && explains_better(best, rank, cause, line->level)) {
        *best = node_words_quote(line->text);
        best->rank = rank;
        best->cause = cause;
    }
    best->has_stacks = has_stacks;
}

bool node_words_lack_crash(const struct node_words *words)
{
    return words->has_stacks && words->rank != WORDS_CRASH;
}

struct node_words node_words_find_in_text(const char *text)
{
    struct node_words words = {.rank = WORDS_NONE};
    node_line_pass_text(text, node_words_follow, &words);
    return words;
}

struct node_words node_words_find_in_file(int file, int64_t from)
{
    for (int64_t tail = TAIL_BYTES;; tail *= 4) {
        struct node_words words = {.rank = WORDS_NONE};
        (void)node_line_pass_file(file, from, tail, node_words_follow, &words);
        bool needs_more = node_words_lack_crash(&words) || words.rank == WORDS_NONE;
        if (!needs_more || tail >= STACKS_MAX)
            return words;
    }
}
