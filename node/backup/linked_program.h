/* Saves the programs to which a version's folder only has links, since `make install` replaces them
 * and leaves the link as it is.
 *
 *     the version's folder                     its copy
 *     bin/noded -> /usr/local/bin/noded        bin/noded                    the file itself
 *                                              bin/.stagger-link-noded      the link
 *
 * Nothing is ever written through a link. tree_open_linked_program() says which links count.
 */
#ifndef STAGGER_NODE_BACKUP_LINKED_PROGRAM_H
#define STAGGER_NODE_BACKUP_LINKED_PROGRAM_H

#include "node/backup/tree_compare.h"
#include "proto/base/fault.h"

/* Adds a version's linked programs to `copy`, the open folder with an exact copy of it. */
MUST_CHECK bool linked_program_save(const struct tree_part *version, int copy, struct fault *fault);

/* Prepares `staged`, a duplicate of such a copy, to replace the folder `live`. A link returns if it
 * still points to the saved bytes; otherwise the saved file stays in its place. */
MUST_CHECK bool linked_program_put_back(const char *staged, const char *live, struct fault *fault);

#endif
