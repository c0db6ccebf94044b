/* Prints the settings with the default that depends on the driver, which this module cannot ask. */
#ifndef STAGGER_NODE_SETTINGS_PRINT_H
#define STAGGER_NODE_SETTINGS_PRINT_H

#include "node/settings/settings.h"

/* Prints like settings_print(), with `switches_at_height` as the default of upgrade.at_height. */
void settings_print_for_driver(const struct settings *settings, bool switches_at_height, FILE *out);

#endif
