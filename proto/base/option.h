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
 * A value that starts with two dashes must be given as --NAME=VALUE, so that an option is never
 * mistaken for a value.
 *
 * A long help leaves out options, and `--help --all` shows them. That --all is in no list. The
 * parser skips it after --help or directly before.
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
};

enum { OPTION_END = -1, OPTION_WORD = -2, OPTION_WRONG = -3 };

/* Parses the next argument. Returns the option's index in the list, with *value set (NULL if it
 * takes none); OPTION_WORD with the positional word in *value; OPTION_WRONG with `error`; or
 * OPTION_END. */
int option_next(struct option_reader *reader, const char **value, char error[INPUT_ERROR_MAX]);

/* Prints one option's entry of the help text, wrapped at 80 columns. */
void option_help(FILE *out, const char *name, const char *argument, const char *help);

/* Returns whether the argument is --help or -h. */
bool option_is_help(const char *word);

/* Returns whether a command line that asks for help also has --all. */
bool option_wants_full_help(int argc, char **argv);

/* Returns whether a text, such as an example, has this option. The name is without its dashes. */
bool option_is_used_in(const char *text, const char *name);

/* Prints the end of a help that leaves out options: how to see all of them. */
void option_print_full_help_hint(FILE *out, const char *command);

#endif
