/* Answers the questions of ready.h that need no tracker. */
#include <stdlib.h>

#include "node/binary/ready.h"
#include "node/home/binary_check.h"

bool ready_read_download_setting(const struct settings *settings, bool *download,
                                 struct fault *fault)
{
    const char *variable = "DAEMON_ALLOW_DOWNLOAD_BINARIES", *text = getenv(variable);
    if (!settings_is_default(settings, SETTING_PROCESS_DOWNLOAD))
        *download = settings_bool(settings, SETTING_PROCESS_DOWNLOAD);
    else if (text && *text)
        return cosmovisor_flag(variable, download, fault);
    return true;
}

const char *ready_state_name(enum ready_state state)
{
    static const char *const names[] = {[READY_NOTHING] = "unknown",   [READY_ABSENT] = "absent",
                                        [READY_FETCHING] = "fetching", [READY_TESTING] = "looking",
                                        [READY_UNFIT] = "unfit",       [READY_UNTRIED] = "untried",
                                        [READY_OK] = "ready"};
    return names[state];
}

bool ready_is_binary_installed(const struct cosmovisor *tree, const char *name)
{
    char path[COSMOVISOR_PATH_MAX];
    return cosmovisor_binary(tree, name, path, NULL) && binary_check_format(path, NULL);
}
