/* Reads small JSON files that people write. A trailing comma is ignored, and a key whose value
 * is null counts as absent. Strings lose surrounding whitespace and non-breaking spaces, because
 * to a chain a name that was copied with one is a different name. */
#ifndef STAGGER_PROTO_JSON_FILE_H
#define STAGGER_PROTO_JSON_FILE_H

#include <jansson.h>

#include "proto/base/input.h"

/* Reads a file of at most `max` bytes. Returns a new reference, or NULL with a reason that does
 * not include the file's name: "line 3: ...". */
json_t *json_file_read(const char *path, size_t max, char error[INPUT_ERROR_MAX]);

#endif
