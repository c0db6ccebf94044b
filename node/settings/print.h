/* Prints settings for people, without their secrets. */
#ifndef STAGGER_NODE_SETTINGS_PRINT_H
#define STAGGER_NODE_SETTINGS_PRINT_H

#include "node/settings/settings.h"

#define SETTINGS_COMMAND_SHOWN_MAX 810

/* Prints like settings_print(), with `switches_at_height` as the default of upgrade.at_height. */
void settings_print_for_driver(const struct settings *settings, bool switches_at_height, FILE *out);

/* Prints like settings_save() without secrets, and leaves out the node's arguments too. It is for a
 * dry run, whose output leaves the host. */
void settings_preview(const struct settings *settings, FILE *out);

/* Writes a command's program, with " ..." in place of its arguments, since any of those can be a
 * secret. Returns `shown`. */
const char *settings_hide_arguments(const char *command, char shown[SETTINGS_COMMAND_SHOWN_MAX]);

/* Returns whether a command's arguments are only short words and paths, none of which speaks of a
 * secret. Advice that has to be typed in full can repeat such a command, and no other. */
bool settings_is_command_plain(const char *command);

#endif
