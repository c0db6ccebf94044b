/* Saves files of the agent without keeping its loop waiting for a slow disk (aside.h).
 *
 *     light_save_text(), light_save_json()   in place at once    a power cut can leave it empty
 *     light_save_whole()                     in place later      a power cut leaves the previous one
 *
 * The first is for files that are only shown, or that a boot outdates. The second is for a record
 * that only keeps up with the blocks. A save on which the next step relies is neither (file.h). */
#ifndef STAGGER_NODE_BASE_LIGHT_SAVE_H
#define STAGGER_NODE_BASE_LIGHT_SAVE_H

#include <jansson.h>

#include "proto/base/fault.h"

MUST_CHECK bool light_save_text(const char *folder, const char *name, const char *text, size_t size,
                                struct fault *fault);

/* Saves the object as one line, and takes the reference. */
MUST_CHECK bool light_save_json(const char *folder, const char *name, json_t *object,
                                struct fault *fault);

/* Saves the object as one line, and takes the reference. It replaces the file only once it is
 * durable. Returns whether the file has this content now; if not, call it again later. */
MUST_CHECK bool light_save_whole(const char *folder, const char *name, json_t *object);

/* Does the same with one sync in place of two, for a file that is saved again every few seconds.
 * The new name becomes durable with the file system's next commit; until then a power cut leaves
 * the previous content. Use only one of the two for a file. */
void light_save_refresh(const char *folder, const char *name, json_t *object);

/* Keeps an unfinished save of these two kinds from replacing the file. Call it before any other change
 * of that file, which the older content would otherwise undo. */
void light_save_cancel(const char *folder, const char *name);

#endif
