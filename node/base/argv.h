/* Builds a command line word by word, most often for one of our own commands that runs as a child
 * process. */
#ifndef STAGGER_NODE_ARGV_H
#define STAGGER_NODE_ARGV_H

#include <stddef.h>

#define ARGV_MAX 24           /* including the final NULL */
#define ARGV_ROOM (40 * 1000) /* a few commands with long paths */

/* Begins as {.count = 0}. The list points into the struct, which must not be copied. */
struct argv {
    size_t used, count;
    char *list[ARGV_MAX];
    char text[ARGV_ROOM];
};

/* Appends one formatted word. The caller must know that it fits. */
__attribute__((format(printf, 2, 3))) void argv_add(struct argv *words, const char *format, ...);

/* Starts the command line for one of stagger's own commands: adds the running binary, even if its
 * file has been replaced since, then `command` and its subcommand `part`. */
void argv_add_own_command(struct argv *words, const char *command, const char *part);

/* Returns an array of `program` followed by `words`. The caller frees the array; the strings are
 * borrowed. */
char **argv_join(char *program, char *const *words);

/* Returns a deep copy of `words` in one allocation, to be freed, with room for one more pointer.
 * Returns NULL for NULL. */
char **argv_copy(char *const *words);

#endif
