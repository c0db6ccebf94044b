/* Makes a configuration root's without locking anyone out. Root obeys a file that a user can write
 * only as that user, and `chown root` alone would keep an agent from reading a file that has been
 * its own. */
#ifndef STAGGER_NODE_SETUP_PROTECT_H
#define STAGGER_NODE_SETUP_PROTECT_H

#include "node/setup/conf.h"

/* Returns the ownership with which an existing file of the host is root's, only root can write it,
 * and whoever could read it by its owner or mode still can. */
struct conf_owner protect_choose_rights(const struct host *host, const char *path);

/* Replaces the configuration and each file in its conf.d that someone other than root can write
 * with a copy that has those rights. Adds a line for each to `changes`. The process must be
 * root. */
MUST_CHECK bool protect_config(const struct host *host, const char *config, json_t *changes,
                               struct fault *fault);

#endif
