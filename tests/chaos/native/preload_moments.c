#include "tests/chaos/native/preload_moments.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define CHANGES_SOCKET "/run/chaos/changes"

static void send_change(int harness, const char *verb, int folder, const char *path)
{
    char link[64], base[PATH_MAX] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", folder);
    const char *slash = *path != '/' && readlink(link, base, sizeof base - 1) > 0 ? "/" : "";
    (void)dprintf(harness, "%s %s%s%s\n", verb, base, slash, path);
}

bool moments_are_recorded(void)
{
    return access(CHANGES_SOCKET, F_OK) == 0;
}

void moments_announce_change(const char *verb, int folder, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = CHANGES_SOCKET};
    int harness = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (harness < 0)
        return;
    if (connect(harness, (struct sockaddr *)&address, sizeof address) == 0) {
        char nothing;
        send_change(harness, verb, folder, path);
        while (read(harness, &nothing, 1) < 0 && errno == EINTR)
            continue;
    }
    (void)close(harness);
}
