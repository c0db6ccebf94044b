/* Runs the first half of `stagger reboot --to NAME --file FILE` (patch.h). */
#include "node/command/patch.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

int patch_run_in_child(struct command_call *call, int (*work)(struct command_call *call))
{
    int status = 0;
    (void)fflush(stdout);
    pid_t parent = getpid(), child = fork();
    if (child == 0) {
        /* The child ends with the command, or it would go on downloading and installing. */
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (getppid() != parent)
            _exit(COMMAND_FAILED);
        status = work(call);
        if (status != COMMAND_DONE && *call->fault.text)
            stderr_say(call->command->name, "%s", call->fault.text);
        (void)fflush(stdout);
        _exit(status);
    }
    if (child < 0 || waitpid(child, &status, 0) != child)
        return command_fail(call, COMMAND_FAILED, "the file cannot be installed: %s",
                            strerror(errno));
    return WIFEXITED(status) ? WEXITSTATUS(status) : COMMAND_FAILED;
}

int patch_prepare_file(const struct command_call *call, const struct patch_file *patch)
{
    const char *words[11] = {"prepare", "--name", patch->name, "--file", patch->file};
    int count = 5;
    if (call->config) {
        words[count++] = "--config";
        words[count++] = call->config;
    }
    if (patch->checksum) {
        words[count++] = "--checksum";
        words[count++] = patch->checksum;
    }
    if (patch->dry_run)
        words[count++] = "--dry-run";
    return command_do(&patch_placing, count, (char **)words);
}

bool patch_check_file(const char *file, struct fault *fault)
{
    return strstr(file, "://") || access(file, R_OK) == 0 ||
           fault_set(fault, "--file: %.200s: %s", file, strerror(errno));
}
