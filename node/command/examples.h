/* The examples with which each command's help begins. The options in them are its usual ones. */
#ifndef STAGGER_NODE_COMMAND_EXAMPLES_H
#define STAGGER_NODE_COMMAND_EXAMPLES_H

#include <stdbool.h>
#include <stdio.h>

/* Prints the examples of a command such as "backup list", or of a whole family, and an empty
 * line. */
void examples_print(FILE *out, const char *command);

/* Returns whether one of them has this option, which is given without its dashes. */
bool examples_use_option(const char *command, const char *option);

#endif
