/* Tests the binary of `stagger upgrade prepare` with its command `version` (prepare.h). */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/binary/ready.h"
#include "node/command/prepare.h"
#include "node/genesis/scratch.h"
#include "node/home/binary_check.h"
#include "proto/base/encoding.h"
#include "proto/base/stranger.h"

#define VERSION_MS 20000
#define LOG_PATH_MAX (SCRATCH_MAX + 16)

/* Returns whether a binary that has failed in the sandbox would fail outside it too: it is for a
 * different processor, or needs a newer C library. */
static bool is_failure_certain(int status, const char *words)
{
    return (status > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGILL) ||
           (strstr(words, "version `GLIBC_") && strstr(words, "not found"));
}

/* Prints why the binary could not be tested, and returns COMMAND_DONE: that is no failure. */
static int report_not_tried(const char *how, const char *why)
{
    printf(READY_NOT_TRIED "%s%s\n", how, why);
    return COMMAND_DONE;
}

/* Runs `BINARY version` with its output in the file `log` of the temporary folder. Returns whether it
 * has succeeded, and sets *status like program_run_for_status(). */
static bool run_version_command(const char *path, const char *folder, char log[LOG_PATH_MAX],
                                int *status, struct fault *fault)
{
    const char *const argv[] = {path, "version", NULL};
    char home[LOG_PATH_MAX];
    snprintf(log, LOG_PATH_MAX, "%s/said", folder);
    /* The binary gets a subfolder, so it cannot reach the marker that is needed to remove the
     * folder. */
    snprintf(home, sizeof home, "%s/home", folder);
    *status = 0;
    return (mkdir(home, S_IRWXU) == 0 || disk_fault(home, fault)) &&
           program_run_for_status(argv, home, log, VERSION_MS, status, fault);
}

/* Fails if the binary does. One that only takes too long, as on a busy host, has not shown that it is
 * broken. */
static int test_draft(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    char log[LOG_PATH_MAX];
    struct fault fault;
    int status;
    if (run_version_command(args->draft, folder, log, &status, &fault) ||
        status == PROGRAM_TIMED_OUT)
        return COMMAND_DONE;
    const char *words = strstr(fault.text, " version failed");
    return command_fail(call, COMMAND_FAILED, "it does not run here, so nothing was replaced: %s%s",
                        words ? "its command" : "", words ? words : fault.text);
}

bool prepare_test_replacement(void *owner, const char *path, struct fault *fault)
{
    struct command_call *call = owner;
    ((struct prepare_wishes *)call->wishes)->draft = path;
    *fault->text = '\0';
    return command_scratch(call, test_draft, COMMAND_FAILED) == COMMAND_DONE;
}

/* Runs `BINARY version` in the temporary folder and prints the result. A binary that the operator
 * has not approved runs in a sandbox, where a failure counts only if the sandbox cannot be its
 * cause. Returns the exit status. */
static int test_binary(struct command_call *call, const char *folder)
{
    const struct prepare_wishes *args = call->wishes;
    char log[LOG_PATH_MAX], line[200];
    struct fault fault;
    if (args->is_confined && !program_can_be_confined(args->path, args->home, false, &fault))
        return report_not_tried("", fault.text);
    if (args->is_confined)
        program_confine_binary(args->path);
    int status;
    bool runs = run_version_command(args->path, folder, log, &status, &fault);
    bool is_certain = !runs && is_failure_certain(status, fault.text);
    if (!runs && args->is_confined)
        stranger_disarm_text(fault.text);
    if (!runs && args->is_confined && !is_certain)
        return report_not_tried("in the sandbox, ", fault.text);
    if (!runs && status == PROGRAM_TIMED_OUT)
        return report_not_tried("the host might be busy, and the agent tries it again; ",
                                fault.text);
    if (!runs)
        return command_fail(call, COMMAND_FAILED, "it is in place, but does not run here: %s",
                            fault.text);
    disk_read_first_line(log, line, sizeof line);
    (void)fault_set(&fault, "%s", line); /* removes characters that are unsafe for a terminal */
    stranger_disarm_text(fault.text);
    printf(READY_RUNS "%s%s\n", *line ? ": " : "", fault.text);
    return COMMAND_DONE;
}

int prepare_test_and_report(struct command_call *call)
{
    const char *path = ((const struct prepare_wishes *)call->wishes)->path;
    uint8_t digest[HASH_SIZE];
    char text[HEX_TEXT(HASH_SIZE)];
    printf("%s is in place\n", path);
    int status = command_scratch(call, test_binary, COMMAND_FAILED);
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || !file_hash(fd, digest, &call->fault)) {
        (void)(fd < 0 ? disk_fault(path, &call->fault) : fault_within(&call->fault, path));
        return COMMAND_FAILED;
    }
    hex_encode(digest, HASH_SIZE, text);
    if (binary_lacks_command(path, "pre-upgrade"))
        puts(READY_NO_PREUPGRADE);
    if (status == COMMAND_DONE)
        printf("sha256 %s\n", text);
    return status;
}
