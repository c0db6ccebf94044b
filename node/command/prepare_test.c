/* Tries the binary of `stagger upgrade prepare` with its command `version` (prepare.h). */
#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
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
#include "proto/base/input.h"
#include "proto/base/stranger.h"
#include "proto/base/text.h"

#define VERSION_MS 20000
#define LOG_PATH_MAX (SCRATCH_MAX + 16)

constexpr size_t OUTPUT_MAX = 1 << 20; /* `version --long` lists every library */
constexpr size_t VALUE_MAX = 64;

/* A try in a worker process. */
struct attempt {
    const char *path;
    const char *hidden_home;    /* NULL: the binary needs no sandbox */
    const char *model;          /* NULL: it is compared with no binary */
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

/* --- which program it is --- */

/* What a binary prints about itself. */
struct program_label {
    char name[VALUE_MAX], server_name[VALUE_MAX]; /* "": it prints none */
    bool has_version;
    bool is_late; /* so nothing is known of it */
};

/* Returns what `BINARY version OPTION` prints, which the caller frees, or NULL if that fails.
 * `option` can be NULL. */
static char *read_version_output(const char *path, const char *option, const char *folder,
                                 bool *is_late)
{
    const char *const argv[] = {path, "version", option, nullptr};
    char home[LOG_PATH_MAX], log[LOG_PATH_MAX], error[INPUT_ERROR_MAX], *text = nullptr;
    struct fault unused;
    size_t size;
    int status = 0;
    snprintf(home, sizeof home, "%s/home", folder);
    snprintf(log, sizeof log, "%s/label", folder);
    (void)remove(log);
    bool has_run = program_run_for_status(argv, home, log, VERSION_MS, &status, &unused);
    *is_late |= status == PROGRAM_TIMED_OUT;
    return has_run && input_text(log, OUTPUT_MAX, true, &text, &size, error) ? text : nullptr;
}

/* Writes the value of the line "KEY: value" without its quotes, or "". Other lines need not be
 * YAML, since a binary's warnings come with them. */
static void find_value(const char *text, const char *key, char value[VALUE_MAX])
{
    while (text && !text_starts_with(text, key)) {
        text = strchr(text, '\n');
        text += text != nullptr;
    }
    const char *first = text ? text + strlen(key) : "";
    first += strspn(first, " \t\"'");
    size_t length = strcspn(first, "\n\"'");
    while (length > 0 && strchr(" \t", first[length - 1]))
        length--;
    snprintf(value, VALUE_MAX, "%.*s", (int)length, first);
}

static struct program_label read_label(const char *path, const char *folder)
{
    struct program_label label = {};
    char version[VALUE_MAX];
    char *brief = read_version_output(path, nullptr, folder, &label.is_late);
    char *whole = read_version_output(path, "--long", folder, &label.is_late);
    find_value(whole, "name:", label.name);
    find_value(whole, "server_name:", label.server_name);
    find_value(whole, "version:", version);
    const char *printed = brief ? text_trim(brief) : "";
    label.has_version = *version || (*printed && strcmp(printed, "version") != 0); /* as echo */
    free(brief);
    free(whole);
    return label;
}

/* Returns whether two binaries have different names. A chain's builds can differ in `name`, so the
 * same `server_name` is enough, unless it is the SDK's placeholder. */
static bool do_names_differ(const struct program_label *one, const struct program_label *other)
{
    const bool has_server_name = *one->server_name && strcmp(one->server_name, "<appd>") != 0;
    if (has_server_name && strcasecmp(one->server_name, other->server_name) == 0)
        return false;
    return *one->name && *other->name && strcasecmp(one->name, other->name) != 0;
}

/* Fails the try if the binary shows that it is a different program from the model. */
static void compare_with_model(const struct attempt *attempt, const char *folder)
{
    struct prepare_try *result = attempt->result;
    const struct program_label model = read_label(attempt->model, folder);
    const struct program_label own = read_label(attempt->path, folder);
    if (model.is_late || own.is_late)
        return;
    if (do_names_differ(&model, &own))
        (void)fault_set(&result->said, "its name is %s, and that of the node's binary is %s",
                        own.name, model.name);
    else if (model.has_version && !own.has_version)
        (void)fault_set(&result->said, "it prints no version, although the node's binary does");
    else
        return;
    result->outcome = PREPARE_IS_OTHER;
    stranger_disarm_text(result->said.text);
}

/* --- the try --- */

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
    if (attempt->model)
        compare_with_model(attempt, folder);
    return COMMAND_DONE;
}

struct prepare_try prepare_try_binary(const char *path, const char *hidden_home, const char *model)
{
    struct prepare_try *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct attempt attempt = {path, hidden_home, model, shared};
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
