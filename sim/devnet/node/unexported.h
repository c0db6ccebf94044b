/* Gives a KIRA devnet records that no export has, as sekaid 0.4.13 has them.
 *
 * They are keys by module, in the file unexported.json next to the chain's blocks.log:
 *
 *     {"layer2": ["dapp_infoexchange"], "custody": ["custody_record_prefix_anna"]}
 *
 * A chain that begins with a new genesis has its own folder, and so has lost them. */
#ifndef STAGGER_SIM_DEVNET_NODE_UNEXPORTED_H
#define STAGGER_SIM_DEVNET_NODE_UNEXPORTED_H

#include "sim/devnet/app/app.h"
#include "sim/devnet/dir.h"

/* Answers the query /store/MODULE/subspace with the keys that have this prefix. Returns false for
 * any other path. */
bool node_unexported_answer(const struct devnet_dir *dir, const char *path, const uint8_t *prefix,
                            size_t size, struct app_result *answer);

#endif
