/* Shortens a name that someone else has chosen, such as a plan's or a validator's, for a sentence.
 * A precision such as "%.60s" counts bytes, and can end within a character. A name in a command is
 * never shortened: quote it with shell.h. */
#ifndef STAGGER_NODE_BASE_NAME_TEXT_H
#define STAGGER_NODE_BASE_NAME_TEXT_H

#include <stddef.h>

#define NAME_TEXT_BYTES 60

/* It is returned by value: name_shorten(name).text */
struct name_text {
    char text[NAME_TEXT_BYTES + 3];
};

/* Returns the name in at most `bytes`, as data. A longer one is cut between two characters, and
 * ends in "...". */
struct name_text name_cut(const char *name, size_t bytes);
/* Does the same for a sentence. A name that could be taken for words of ours, since it seems to end
 * a clause, is put between quotation marks, which it cannot close. */
struct name_text name_show(const char *name, size_t bytes);
/* Does that with NAME_TEXT_BYTES. */
struct name_text name_shorten(const char *name);

#endif
