/* Saves files of the agent that are only shown, and on which no decision relies. The loop does not
 * wait until they are durable (aside.h), so a power cut can leave one empty. */
#ifndef STAGGER_NODE_BASE_LIGHT_SAVE_H
#define STAGGER_NODE_BASE_LIGHT_SAVE_H

#include <jansson.h>

#include "proto/base/fault.h"

MUST_CHECK bool light_save_text(const char *folder, const char *name, const char *text, size_t size,
                                struct fault *fault);

/* Saves the object as one line, and takes the reference. */
MUST_CHECK bool light_save_json(const char *folder, const char *name, json_t *object,
                                struct fault *fault);

#endif
