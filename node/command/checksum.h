/* Reads the value of --checksum, in the forms in which people copy one. */
#ifndef STAGGER_NODE_COMMAND_CHECKSUM_H
#define STAGGER_NODE_COMMAND_CHECKSUM_H

#include "proto/base/fault.h"

/* A `take` for an option (commands.h). It stores a pointer to "KIND:HEX", "HEX" or "none", which is
 * valid until the next call. It accepts a line of sha256sum, shasum or openssl, a label such as
 * "SHA-256:", and quotes or blanks around it. */
bool checksum_take_option(void *at, const char *value, struct fault *fault);

#endif
