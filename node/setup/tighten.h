/* What an earlier `stagger setup`, or the operator, has left more open than it has to be. Nothing here is a fault: such a host works. */
#ifndef STAGGER_NODE_SETUP_TIGHTEN_H
#define STAGGER_NODE_SETUP_TIGHTEN_H

#include "node/settings/settings.h"
#include "node/setup/host.h"

/* Adds a sentence to the list `notes` for each such place, with what to type. `config` is the file that `settings` are from. */
void tighten_list_advice(const struct host *host, const char *config,
                         const struct settings *settings, json_t *notes);

#endif
