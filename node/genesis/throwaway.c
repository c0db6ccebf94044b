/* Runs a binary in throwaway folders and on throwaway chains, and judges it (throwaway.h). */
#include "node/genesis/throwaway.h"

#include <czmq.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/marked.h"
#include "node/base/phrase.h"
#include "node/base/quote.h"
#include "node/base/reason.h"
#include "node/genesis/program_image.h"
#include "node/genesis/trial_home.h"
#include "proto/base/input.h"

#define TRIES 5 /* to copy a database that is being written to */
#define WALK_DESCRIPTORS 16
#define POLL_MS 250
#define LOAD_MS (INT64_C(1800) * 1000)
#define BLOCK_MS (INT64_C(300) * 1000) /* the least that a plan gives an attempt */
#define TAIL_MAX ((size_t)1 << 20)     /* of a log, which can end with the stacks of a crash */
#define SIGNING_STATE_MAX 4096
#define SHELL_SIGNAL_BASE 128 /* a shell or an Engine adds the signal that has ended its program */
#define ENGINE_STATUS_LEAST 125

/* --- tries --- */

static uint64_t counted_bytes, peak_bytes;

static int count_own_bytes(const char *path, const struct stat *about, int kind, struct FTW *place)
{
    (void)path;
    (void)place;
    if (kind == FTW_F && about->st_nlink == 1)
        counted_bytes += (uint64_t)about->st_blocks * S_BLKSIZE;
    return 0;
}

static void measure_folder(const char *folder)
{
    counted_bytes = 0;
    (void)nftw(folder, count_own_bytes, WALK_DESCRIPTORS, FTW_PHYS);
    peak_bytes = counted_bytes > peak_bytes ? counted_bytes : peak_bytes;
}

uint64_t throwaway_get_peak_bytes(void)
{
    return peak_bytes;
}

struct rehearsal_result throwaway_try(const char *scratch,
                                      struct rehearsal_result (*work)(void *owner,
                                                                      const char *folder),
                                      void *owner)
{
    struct rehearsal_result result = {.state = REHEARSAL_NOT_TRIED};
    char folder[SCRATCH_MAX + 8];
    struct fault fault;
    unsigned failures = 0;
    int64_t began_ms = zclock_mono();
    snprintf(folder, sizeof folder, "%s/try", scratch);
    /* A single failure is never the result, so it can take one try more. */
    for (unsigned i = 0; i < TRIES || result.state == REHEARSAL_FAILED; i++) {
        bool has_folder = mkdir(folder, S_IRWXU) == 0 || disk_fault(folder, &fault);
        result = has_folder ? work(owner, folder) : throwaway_blame_host(scratch, &fault);
        measure_folder(scratch);
        (void)!marked_remove(AT_FDCWD, scratch, "try", &(struct mark_owner){.data = scratch}, NULL);
        failures += result.state == REHEARSAL_FAILED;
        if (result.state == REHEARSAL_FAILED ? failures > 1 : result.obstacle != REHEARSAL_BAD_COPY)
            break;
    }
    result.took_ms = zclock_mono() - began_ms;
    return result;
}

/* --- who is to blame --- */

static bool has_room(const char *folder, struct fault *fault)
{
    int OPENED disk = disk_folder(folder, fault);
    return disk < 0 || disk_has_room(disk, 0, fault);
}

struct rehearsal_result throwaway_blame_host(const char *folder, const struct fault *fault)
{
    struct fault full;
    if (!has_room(folder, &full))
        return rehearsal_skip(REHEARSAL_NO_ROOM, "%s", full.text);
    return rehearsal_skip(REHEARSAL_HOST, "%s", fault->text);
}

/* Returns the end of a log as a string, which the caller frees. A running container can have put a
 * link in its place. */
static char *read_log_tail(const char *log)
{
    char *text = calloc(1, TAIL_MAX + 1);
    assert(text);
    int OPENED fd = open(log, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    off_t from = lseek(fd, 0, SEEK_END) - (off_t)TAIL_MAX;
    (void)!pread(fd, text, TAIL_MAX, from > 0 ? from : 0);
    return text;
}

static bool is_signal_of_crash(int signal)
{
    return signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE ||
           signal == SIGABRT || signal == SIGTRAP;
}

/* Returns why this status, as program.h gives it, says nothing about the binary. Returns
 * REHEARSAL_NO_OBSTACLE if the binary has ended by itself. */
static enum rehearsal_obstacle find_obstacle_in_status(const char *program, int status)
{
    if (status == PROGRAM_TIMED_OUT)
        return REHEARSAL_KILLED;
    if (status == PROGRAM_NO_ROOM)
        return REHEARSAL_NO_ROOM;
    if (status < 0)
        return REHEARSAL_HOST;
    int signal = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - SHELL_SIGNAL_BASE;
    if (signal > 0 && signal <= SIGSYS)
        return is_signal_of_crash(signal) ? REHEARSAL_NO_OBSTACLE : REHEARSAL_KILLED;
    bool is_engines =
        program_image_is_added(program) && signal < 0 && WEXITSTATUS(status) >= ENGINE_STATUS_LEAST;
    return is_engines ? REHEARSAL_HOST : REHEARSAL_NO_OBSTACLE;
}

/* Returns what the binary's own error shows to be lacking here, if anything. */
static enum rehearsal_obstacle find_obstacle_in_log(const char *log, bool reads_copy)
{
    char *text = read_log_tail(log);
    const struct node_words words = node_words_find_in_text(text);
    const char *reason = words.quote;
    free(text);
    if (phrase_is_in(reason, PHRASE_DISK_FULL))
        return REHEARSAL_NO_ROOM;
    if (phrase_is_in(reason, PHRASE_HOST_LACKS) || phrase_is_in(reason, PHRASE_ADDRESS_IN_USE))
        return REHEARSAL_HOST;
    return reads_copy && phrase_is_in(reason, PHRASE_DATABASE_BROKEN) ? REHEARSAL_BAD_COPY
                                                                      : REHEARSAL_NO_OBSTACLE;
}

/* Judges a run that has gone wrong. `said` is its error. */
static struct rehearsal_result judge_bad_end(enum rehearsal_obstacle obstacle, const char *folder,
                                             const char *said)
{
    struct fault full;
    if (!has_room(folder, &full))
        return rehearsal_skip(REHEARSAL_NO_ROOM, "%s", full.text);
    if (obstacle == REHEARSAL_KILLED)
        return rehearsal_skip(obstacle, "the binary was killed, or took too long");
    if (obstacle == REHEARSAL_BAD_COPY)
        return rehearsal_skip(obstacle, "no copy of the node's data opens: %s", said);
    if (obstacle != REHEARSAL_NO_OBSTACLE)
        return rehearsal_skip(obstacle, "%s", said);
    return rehearsal_fail("%s", said);
}

struct rehearsal_result throwaway_run_command(const char *const *argv, const char *folder,
                                              const char *log, int ms, bool reads_copy)
{
    struct fault fault = {""};
    int status;
    if (program_run_while_room(argv, folder, log, ms, &status, &fault))
        return rehearsal_pass("%s", argv[1]);
    enum rehearsal_obstacle obstacle = find_obstacle_in_status(argv[0], status);
    if (obstacle == REHEARSAL_NO_OBSTACLE)
        obstacle = find_obstacle_in_log(log, reads_copy);
    quote_shorten_program_paths(fault.text, argv[0]);
    return judge_bad_end(obstacle, folder, fault.text);
}

/* --- a chain --- */

/* Returns the height that the node has signed last, or 0. It follows no link, as above. */
static uint64_t read_signed_height(const struct trial_node *node)
{
    const int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    char text[SIGNING_STATE_MAX];
    uint64_t height = 0;
    int OPENED home = open(node->home, flags | O_DIRECTORY);
    int OPENED data = openat(home, "data", flags | O_DIRECTORY);
    int OPENED file = openat(data, "priv_validator_state.json", flags);
    ssize_t size = read(file, text, sizeof text);
    json_t *state = size > 0 ? json_loadb(text, (size_t)size, 0, NULL) : NULL;
    bool is_known = input_whole(in_text(state, "height"), &height);
    json_decref(state);
    return is_known ? height : 0;
}

static void on_log_line(void *found, const struct node_line *line)
{
    failure_update_from_line(found, line);
}

/* Returns the worst failure in the node's log. After most of them a node keeps running. */
static struct failure_line find_logged_failure(const char *log)
{
    struct failure_line found = {.kind = FAILURE_NONE};
    char *text = read_log_tail(log);
    node_line_pass_text(text, on_log_line, &found);
    free(text);
    return found;
}

/* Judges a node that has exited, or was stopped, before its last block. */
static struct rehearsal_result judge_node(struct throwaway *chain, enum rehearsal_obstacle obstacle,
                                          const char *otherwise)
{
    const char *log = chain->trial.nodes[0].log;
    const struct failure_line failure = find_logged_failure(log);
    struct fault fault = {""};
    chain->has_halted = failure.kind == FAILURE_NEEDS_UPGRADE;
    if (failure.kind == FAILURE_DISK_FULL)
        return rehearsal_skip(REHEARSAL_NO_ROOM, "%s", failure.text);
    if (failure.kind != FAILURE_NONE)
        return judge_bad_end(REHEARSAL_NO_OBSTACLE, chain->trial.scratch, failure.text);
    (void)trial_report_failure(log, otherwise, &fault);
    if (obstacle == REHEARSAL_NO_OBSTACLE)
        obstacle = find_obstacle_in_log(log, false);
    return judge_bad_end(obstacle, chain->trial.scratch, fault.text);
}

/* Returns whether the node has loaded its state, and updates chain->executed. */
static bool read_progress(struct throwaway *chain)
{
    const struct trial *trial = &chain->trial;
    uint64_t signed_height = read_signed_height(&trial->nodes[0]), unused;
    if (signed_height > chain->executed + 1)
        chain->executed = signed_height - 1;
    return signed_height > 0 || (!program_image_is_added(trial->program) &&
                                 trial_query_height(trial->nodes[0].rpc, &unused));
}

/* Waits until the running node has executed so many more blocks, or cannot, and stops it. */
static struct rehearsal_result await_blocks(struct throwaway *chain, uint64_t blocks)
{
    const struct trial *trial = &chain->trial;
    const struct trial_node *node = &trial->nodes[0];
    const uint64_t first = chain->executed, last = first + blocks;
    int64_t until_ms = zclock_mono() + LOAD_MS;
    bool has_loaded = false, is_done = false;
    struct fault unused;
    int status;
    while (!is_done && zclock_mono() < until_ms && has_room(trial->scratch, &unused) &&
           find_logged_failure(node->log).kind == FAILURE_NONE) {
        if (program_wait_for_exit(node->pid, POLL_MS, &status))
            return judge_node(chain, find_obstacle_in_status(trial->program, status),
                              "the binary has exited without a message");
        uint64_t before = chain->executed;
        bool is_loaded = read_progress(chain);
        if (chain->executed > before || (is_loaded && !has_loaded))
            until_ms = zclock_mono() + BLOCK_MS;
        has_loaded |= is_loaded;
        is_done = trial->blocks ? chain->executed >= last : has_loaded;
    }
    program_stop_node(node->pid);
    (void)read_progress(chain);
    if (is_done)
        return rehearsal_pass(trial->blocks ? "makes blocks" : "accepts the genesis");
    return judge_node(chain, REHEARSAL_NO_OBSTACLE, "the binary runs, but has made no block");
}

struct rehearsal_result throwaway_begin_chain(struct throwaway *chain, const char *folder,
                                              struct state *genesis, const char *program,
                                              uint64_t blocks)
{
    struct fault fault = {""};
    *chain = (struct throwaway){.has_halted = false};
    if (!trial_start_nodes(&chain->trial, folder, genesis, program, 1, &fault))
        return throwaway_blame_host(folder, &fault);
    chain->executed = chain->trial.height;
    return await_blocks(chain, blocks);
}

struct rehearsal_result throwaway_continue_chain(struct throwaway *chain, const char *program,
                                                 uint64_t blocks)
{
    struct trial *trial = &chain->trial;
    struct fault fault = {""};
    chain->has_halted = false;
    if (!trial_restart_node(trial, program, &fault))
        return throwaway_blame_host(trial->scratch, &fault);
    return await_blocks(chain, blocks);
}
