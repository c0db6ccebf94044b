/* Finds rights that an earlier `stagger setup`, or the operator, has left wider than needed. None
 * of them is a fault: such a host works. */
#ifndef STAGGER_NODE_SETUP_TIGHTEN_H
#define STAGGER_NODE_SETUP_TIGHTEN_H

#include "node/settings/settings.h"
#include "node/setup/host.h"

/* Reviews an installation for rights that are wider than needed, and adds a sentence with the fix
 * for each to `notes`. `config` is the file that `settings` are from. */
void tighten_list_advice(const struct host *host, const char *config,
                         const struct settings *settings, json_t *notes);

#endif
