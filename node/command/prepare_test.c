/* Tries the binary of `stagger upgrade prepare` with its command `version` (prepare.h). */
#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/phrase.h"
#include "node/binary/ready.h"
#include "node/command/prepare.h"
#include "node/genesis/scratch.h"
#include "node/home/binary_check.h"
#include "proto/base/encoding.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define VERSION_MS 20000
#define LOG_PATH_MAX (SCRATCH_MAX + 16)

/* A try in a worker process. */
struct attempt {
    const char *path;
    const char *hidden_home;    /* NULL: the binary needs no sandbox */
    struct prepare_try *result; /* in memory that is shared with the caller */
};

/* Returns whether a binary that has failed in the sandbox would fail outside it too: it is for a
 * different processor, or needs a newer C library. */
static bool is_failure_certain(int status, const char *words)
{
    return (status > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGILL) ||
           phrase_is_in(words, PHRASE_NEEDS_NEWER_LIBC);
}

/* Runs `BINARY version` with its output in the file `log` of the temporary folder. Returns whether
 * it has succeeded, and sets *status like program_run_for_status(). */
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

/* Records a run that has not succeeded. In a sandbox it has failed only if the sandbox cannot be
 * the cause. The text leaves out the binary's path, which can be that of a draft. */
static void record_failure(const struct attempt *attempt, int status, const char *why)
{
    struct prepare_try *result = attempt->result;
    size_t length = strlen(attempt->path);
    bool names_path = text_starts_with(why, attempt->path) && why[length] == ' ';
    const char *words = names_path ? why + length : NULL;
    if (status == PROGRAM_TIMED_OUT)
        result->outcome = PREPARE_TIMED_OUT;
    else if (attempt->hidden_home && !is_failure_certain(status, why))
        result->outcome = PREPARE_NOT_TRIED;
    else
        result->outcome = PREPARE_FAILS;
    bool names_sandbox = attempt->hidden_home && result->outcome != PREPARE_FAILS;
    (void)fault_set(&result->said, "%s%s%s", names_sandbox ? "in the sandbox, " : "",
                    words ? "its command" : "", words ? words : why);
    if (attempt->hidden_home)
        stranger_disarm_text(result->said.text);
}

static int try_in_folder(void *owner, const char *folder)
{
    const struct attempt *attempt = owner;
    struct prepare_try *result = attempt->result;
    char log[LOG_PATH_MAX], line[200];
    struct fault fault;
    int status;
    result->outcome = PREPARE_NOT_TRIED;
    if (attempt->hidden_home &&
        !program_can_be_confined(attempt->path, attempt->hidden_home, false, &result->said))
        return COMMAND_DONE;
    if (attempt->hidden_home)
        program_confine_binary(attempt->path);
    if (!run_version_command(attempt->path, folder, log, &status, &fault)) {
        record_failure(attempt, status, fault.text);
        return COMMAND_DONE;
    }
    result->outcome = PREPARE_RUNS;
    disk_read_first_line(log, line, sizeof line);
    (void)fault_set(&result->said, "%s", line); /* removes what is unsafe for a terminal */
    stranger_disarm_text(result->said.text);
    return COMMAND_DONE;
}

struct prepare_try prepare_try_binary(const char *path, const char *hidden_home)
{
    struct prepare_try *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct attempt attempt = {path, hidden_home, shared};
    struct prepare_try result = {.outcome = PREPARE_CANNOT_TRY, .said = {"it cannot be tried"}};
    int status;
    assert(shared != MAP_FAILED);
    if (scratch_run_worker(try_in_folder, &attempt, &status, &result.said) &&
        status == COMMAND_DONE)
        result = *shared;
    (void)munmap(shared, sizeof *shared);
    result.lacks_preupgrade = binary_lacks_command(path, "pre-upgrade");
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 ? !disk_fault(path, &result.said) : !file_hash(fd, result.digest, &result.said))
        result.outcome = PREPARE_CANNOT_TRY;
    return result;
}

void prepare_print_try(const struct prepare_try *result)
{
    const char *said = result->said.text;
    char digest[HEX_TEXT(HASH_SIZE)];
    if (result->outcome == PREPARE_RUNS)
        printf(READY_RUNS "%s%s\n", *said ? ": " : "", said);
    else if (result->outcome == PREPARE_NOT_TRIED)
        printf(READY_NOT_TRIED "%s\n", said);
    else if (result->outcome == PREPARE_TIMED_OUT)
        printf(READY_TIMED_OUT "%s\n", said);
    else
        printf("warning: it has failed its try, and is in place because of --force: %s\n", said);
    if (result->lacks_preupgrade)
        puts(READY_NO_PREUPGRADE);
    hex_encode(result->digest, HASH_SIZE, digest);
    if (result->outcome != PREPARE_CANNOT_TRY)
        printf(READY_DIGEST "%s\n", digest);
}
