/* Tells the nodes of a devnet on which height the others work, as real ones learn from their peers.
 *
 * DIR/chain/heights has one line of a fixed length for each node, which only that node writes: its
 * process id and the height. A node that is stuck still reads it, because real peers keep talking
 * to such a node.
 */
#ifndef STAGGER_SIM_DEVNET_HEIGHTS_H
#define STAGGER_SIM_DEVNET_HEIGHTS_H

#include "sim/devnet/dir.h"

/* Writes the line of the node that this process runs. If that fails, the others see an older
 * height. */
void devnet_height_publish(const struct devnet_dir *dir, uint32_t node, int64_t height);

#define HEIGHTS_ANY_PROCESS ((pid_t)-1)

/* Returns the height that this process has published for the node, or 0 if it has published
 * none. */
int64_t devnet_height_read(const struct devnet_dir *dir, uint32_t node, pid_t process);

#endif
