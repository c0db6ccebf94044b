/* Ports of a devnet: which are free, and who has marked which for itself. */
#define _GNU_SOURCE /* flock() */

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sim/devnet/internal.h"

#define FIRST 26600
#define LAST 32700 /* from 32768 on the kernel gives ports to anybody */
#define BLOCK 100

/* A connection that is on its way out does not count. */
int devnet_listen(bool to_all, uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    int on = 1, file = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address.sin_addr.s_addr = htonl(to_all ? INADDR_ANY : INADDR_LOOPBACK);
    if (file >= 0 && setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
        bind(file, (struct sockaddr *)&address, sizeof address) == 0 && listen(file, 128) == 0)
        return file;
    int reason = errno;
    if (file >= 0)
        close(file);
    errno = reason;
    return -1;
}

static bool port_is_free(uint32_t port)
{
    int file = devnet_listen(false, (uint16_t)port);
    if (file >= 0)
        close(file);
    return file >= 0;
}

/* Marks a block of ports for as long as this process lives, so that two devnets that start at once do not both
 * find it free. */
static bool block_mark(const char *folder, uint32_t base)
{
    char path[DEVNET_RUNTIME_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/ports-%u.lock", folder, base);
    int descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (descriptor >= 0 && flock(descriptor, LOCK_EX | LOCK_NB) == 0)
        return true; /* held until the process ends */
    if (descriptor >= 0)
        close(descriptor);
    return false;
}

static bool block_take(const char *folder, uint32_t base, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (!port_is_free(base + i))
            return false;
    for (uint32_t i = 0; i < count; i += BLOCK)
        if (!block_mark(folder, base + i))
            return false;
    return true;
}

bool devnet_port_choose(uint32_t count, uint16_t *base, struct fault *fault)
{
    char folder[DEVNET_RUNTIME_MAX];
    if (!devnet_runtime_folder(folder, fault))
        return false;
    for (uint32_t port = FIRST; port + count <= LAST; port += BLOCK)
        if (block_take(folder, port, count)) {
            *base = (uint16_t)port;
            return true;
        }
    return fault_set(fault, "--base-port: no %u free ports in a row from %d to %d; name others",
                     count, FIRST, LAST);
}

bool devnet_port_check(const struct devnet_dir *dir, uint32_t node, struct fault *fault)
{
    return port_is_free(devnet_node_port(dir, node)) ||
           fault_set(fault,
                     "port %u of node %u is used by another program; stop that one, or choose "
                     "different ports with --base-port",
                     devnet_node_port(dir, node), node);
}

bool devnet_ports_check(const struct devnet_dir *dir, struct fault *fault)
{
    char folder[DEVNET_RUNTIME_MAX];
    for (uint32_t i = 0; i < devnet_count_nodes(dir); i++)
        if (devnet_lock_holder(dir, i) == 0 && !devnet_port_check(dir, i, fault))
            return false;
    if (devnet_runtime_folder(folder, fault))
        for (uint32_t i = 0; i < devnet_count_nodes(dir); i += BLOCK)
            (void)block_mark(folder, dir->base_port + i);
    return true;
}
