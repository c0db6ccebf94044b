/* A strict parser that returns the options of a command line one at a time.
 *
 *     --NAME VALUE, --NAME=VALUE, --NAME   an option of the list; -h is --help;
 *                                          --NAME=false is the same as no --NAME
 *     anything else                        a positional word; after "--" everything is one
 *
 *     struct option_reader reader = {.command = "turns", .list = list, .count = 3, .argc = argc, .argv = argv};
 *     while ((found = option_next(&reader, &value, error)) != OPTION_END)
 *
 * Names must be given in full, because a prefix could mean something else in a later version.
 * Commands that have always accepted prefixes still do (`shortened`). A value that starts with two
 * dashes must be given as --NAME=VALUE, so that an option is never mistaken for a value.
 */
#ifndef STAGGER_PROTO_BASE_OPTION_H
#define STAGGER_PROTO_BASE_OPTION_H

#include <stdio.h>

#include "proto/base/input.h"

#define OPTION_LIST_MAX 256
#define OPTION_BOOL "BOOL" /* an optional argument: the option alone means yes */

struct option_row {
    const char *name;     /* without "--" */
    const char *argument; /* placeholder in the help; NULL: the option takes no value */
    const char *help;     /* one line, no full stop; ranges belong here */
    bool many;            /* can be given more than once */
};

struct option_reader {
    const char *command; /* "tx pause", as in `stagger tx pause --help` */
    const struct option_row *list;
    uint32_t count; /* at most OPTION_LIST_MAX */
    int argc;
    char **argv;
    /* The parser's state, which starts as zeros. */
    int at;
    bool words_only;
    uint32_t lacks; /* 1 + the index of a final option that lacks its value; 0: none */
    bool given[OPTION_LIST_MAX];
    bool shortened;                   /* a unique prefix of a name is accepted */
    bool is_in_full[OPTION_LIST_MAX]; /* but not of these names */
};

enum { OPTION_END = -1, OPTION_WORD = -2, OPTION_WRONG = -3 };

/* Parses the next argument. Returns the option's index in the list, with *value set (NULL if it
 * takes none); OPTION_WORD with the positional word in *value; OPTION_WRONG with `error`; or
 * OPTION_END. */
int option_next(struct option_reader *reader, const char **value, char error[INPUT_ERROR_MAX]);

/* Prints one option's entry of the help text, wrapped at 80 columns. */
void option_help(FILE *out, const char *name, const char *argument, const char *help);

#endif
