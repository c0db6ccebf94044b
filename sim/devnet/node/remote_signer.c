/* Imitates a node's start with a remote signer (remote_signer.h). */
#include "sim/devnet/node/remote_signer.h"

#include <czmq.h>
#include <sys/un.h>

#include "proto/base/node_config.h"
#include "sim/devnet/file.h"
#include "sim/devnet/home.h"

#define UNIX_SCHEME "unix://"
#define DIAL_MS 500
#define FAILURE "error with private validator socket client: "

bool remote_signer_is_away(const char *home)
{
    char path[DEVNET_PATH_MAX];
    return access(devnet_home_file(home, "signer-away", path), F_OK) == 0;
}

/* Binds the socket of a unix:// address, and keeps it until the process exits. Returns false if the
 * path is taken. */
static bool bind_socket(const char *home, struct fault *fault)
{
    char value[NODE_CONFIG_VALUE_MAX];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = value + strlen(UNIX_SCHEME);
    if (!node_config_value(home, "priv_validator_laddr", value) ||
        strncmp(value, UNIX_SCHEME, strlen(UNIX_SCHEME)) != 0 ||
        strlen(path) >= sizeof address.sun_path)
        return true;
    memcpy(address.sun_path, path, strlen(path));
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener < 0 || bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 ||
        errno != EADDRINUSE)
        return true;
    return fault_set(fault,
                     FAILURE "failed to start private validator: listen unix %s: bind: address "
                             "already in use",
                     address.sun_path);
}

bool remote_signer_await(const char *home, struct fault *fault)
{
    if (!bind_socket(home, fault))
        return false;
    for (int waited_ms = 0; remote_signer_is_away(home); waited_ms += DIAL_MS) {
        if (waited_ms >= REMOTE_SIGNER_TIMEOUT_MS)
            return fault_set(fault,
                             FAILURE "can't get pubkey: send: endpoint connection timed out");
        zclock_sleep(DIAL_MS);
    }
    return true;
}
