/* The first half of `stagger reboot --to NAME --file FILE`. */
#include <errno.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/command/control.h"
#include "node/command/upgrade.h"

int patch_prepare_file(const struct command_call *call, const char *name, const char *file,
                       bool is_json)
{
    const char *words[] = {"prepare", "--name",   name,         "--file",
                           file,      "--config", call->config, NULL};
    int count = call->config ? 7 : 5, status = 0;
    (void)fflush(stdout);
    /* `upgrade prepare` gives up root for good, and the agent's socket can need it afterwards. */
    pid_t child = fork();
    if (child == 0) {
        if (is_json)
            (void)dup2(STDERR_FILENO, STDOUT_FILENO);
        status = command_do(&upgrade_prepare, count, (char **)words);
        (void)fflush(stdout);
        _exit(status);
    }
    if (child < 0 || waitpid(child, &status, 0) != child) {
        stderr_say("reboot", "the file cannot be installed: %s", strerror(errno));
        return COMMAND_FAILED;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : COMMAND_FAILED;
}
