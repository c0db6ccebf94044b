/* Keeps the command of an alert within its first words, as a pager shows no more at night. */
#ifndef STAGGER_NODE_NOTIFY_BRIEF_H
#define STAGGER_NODE_NOTIFY_BRIEF_H

#include "node/notify/message.h"

#define BRIEF_WORDS_MAX 40

int brief_count_words(const char *text, size_t length);

/* Leaves at most `words_max` words before the remedy, or else before the text's first command. The
 * first clause stays, and so do those next to the command, which have its conditions; the ones
 * between them move to the end. A long text that names no command gets `fallback`, unless that is
 * NULL. */
void brief_move_command_up(char text[MESSAGE_TEXT_MAX], const struct shell_line *remedy,
                           int words_max, const char *fallback);

/* Returns where the node's own words in an alert end at the latest, or `text` if it quotes none. */
const char *brief_find_quotation_end(const char *text);

#endif
