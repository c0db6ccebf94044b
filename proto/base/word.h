/* Compares a word with known ones. */
#ifndef STAGGER_PROTO_BASE_WORD_H
#define STAGGER_PROTO_BASE_WORD_H

#include <stdbool.h>
#include <string.h>
#include <strings.h>

/* Returns whether the word is in the list, which ends with NULL. */
static inline bool word_is_one_of(const char *word, const char *const list[])
{
    while (*list && strcmp(word, *list) != 0)
        list++;
    return *list != NULL;
}

/* Returns whether a text begins with the prefix, in upper or lower case. */
static inline bool word_has_prefix(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

#endif
