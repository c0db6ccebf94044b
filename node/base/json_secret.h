/* Masks the secrets in all texts of a JSON value, before it is shown, stored or sent
 * (proto/base/url_secret.h). */
#ifndef STAGGER_NODE_BASE_JSON_SECRET_H
#define STAGGER_NODE_BASE_JSON_SECRET_H

#include <jansson.h>

/* Returns a masked copy of the value, or nullptr for nullptr. */
json_t *json_copy_masked(const json_t *value);

/* Returns the masked value as one line, which the caller frees, or nullptr. */
char *json_dump_masked(const json_t *value);

#endif
