/* Places a file in a child process, in step with a request to the agent (patch.h). */
#include "node/command/patch.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define GO 'y'
#define UNDO 'n'
#define SETTLED 's'

static pid_t placer;                      /* the child of patch_stage(); 0: there is none */
static enum placing_step placer_step;     /* in which it is, as far as the command knows */
static int to_child = -1, to_parent = -1; /* the ends of the socket between the two */

/* Forks a child that does the work and exits with its status. Returns its pid, or -1 with errno. */
static pid_t start_child(struct command_call *call, int (*work)(struct command_call *call),
                         const int ends[2])
{
    (void)fflush(NULL);
    pid_t parent = getpid(), child = fork();
    if (child != 0)
        return child;
    /* The child ends with the command, or it would keep downloading and installing. */
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        _exit(COMMAND_FAILED);
    if (ends) {
        close(ends[0]);
        to_parent = ends[1];
    }
    int status = work(call);
    if (status != COMMAND_DONE && *call->fault.text)
        stderr_say(call->command->name, "%s", call->fault.text);
    (void)fflush(NULL);
    _exit(status);
}

/* Returns the child's exit status. `killed_by` receives the signal that has ended it, or 0. */
static int wait_for_child(pid_t child, int *killed_by)
{
    int status = 0;
    bool has_ended = waitpid(child, &status, 0) == child;
    *killed_by = has_ended && WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    return has_ended && WIFEXITED(status) ? WEXITSTATUS(status) : COMMAND_FAILED;
}

static int refuse_without_child(struct command_call *call)
{
    return command_fail(call, COMMAND_FAILED, "the file cannot be installed: %s", strerror(errno));
}

int patch_run_in_child(struct command_call *call, int (*work)(struct command_call *call))
{
    int killed_by;
    pid_t child = start_child(call, work, NULL);
    return child < 0 ? refuse_without_child(call) : wait_for_child(child, &killed_by);
}

/* --- the command's side --- */

/* Sends a byte and waits for one. Returns that, or 0 if the other process has ended. */
static char exchange_byte(int socket, char byte)
{
    (void)fflush(NULL);
    if (byte)
        (void)!send(socket, &byte, 1, MSG_NOSIGNAL);
    ssize_t size;
    while ((size = read(socket, &byte, 1)) < 0 && errno == EINTR)
        continue;
    return size == 1 ? byte : 0;
}

static void end_as_killed(int signal_number)
{
    fputs("stagger: the process that places the file was killed, so the file can be in place: see "
          "`stagger status`, and repeat the command if it shows no request\n",
          stderr);
    (void)signal(signal_number, SIG_DFL);
    (void)raise(signal_number);
}

/* Waits until the child has finished its step, and needs an answer or has ended. Returns the exit
 * status. */
static int await_child(char order)
{
    int killed_by;
    char report = exchange_byte(to_child, order);
    if (report == GO) {
        placer_step = placing_choose_next(placer_step, PLACING_YES);
        return COMMAND_DONE;
    }
    close(to_child);
    int status = wait_for_child(placer, &killed_by);
    placer = 0;
    if (report == SETTLED)
        return COMMAND_DONE;
    if (killed_by != 0 && !placing_can_fail_at(placer_step))
        end_as_killed(killed_by);
    return status;
}

/* Gives the child the answer for which it waits. Returns the exit status. */
static int answer_child(bool is_yes)
{
    if (placer == 0)
        return COMMAND_DONE;
    enum placing_step next = placing_choose_next(placer_step, is_yes ? PLACING_YES : PLACING_NO);
    if (!placing_has_ended(next))
        placer_step = next;
    return await_child(is_yes ? GO : UNDO);
}

int patch_stage(struct command_call *call, int (*work)(struct command_call *call))
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return refuse_without_child(call);
    pid_t child = start_child(call, work, ends);
    close(ends[1]);
    if (child < 0) {
        close(ends[0]);
        return refuse_without_child(call);
    }
    placer = child;
    placer_step = PLACING_TRY;
    to_child = ends[0];
    return await_child(0);
}

int patch_place(void)
{
    return answer_child(true);
}

int patch_settle(bool keeps)
{
    return answer_child(keeps);
}

/* --- the child's side --- */

static enum placing_answer await_answer(void)
{
    char answer = to_parent < 0 ? GO : exchange_byte(to_parent, GO);
    if (answer == 0)
        return PLACING_NO_ANSWER;
    return answer == GO ? PLACING_YES : PLACING_NO;
}

bool patch_is_child(void)
{
    return to_parent >= 0;
}

/* From here the child outlives the command and Ctrl-C, so that it leaves no draft. */
enum placing_answer patch_await_placing(void)
{
    if (to_parent >= 0) {
        (void)prctl(PR_SET_PDEATHSIG, 0);
        (void)signal(SIGINT, SIG_IGN);
        (void)signal(SIGPIPE, SIG_IGN);
    }
    return await_answer();
}

enum placing_answer patch_await_acceptance(void)
{
    return await_answer();
}

void patch_report_settled(void)
{
    (void)fflush(NULL);
    if (to_parent >= 0)
        (void)!send(to_parent, &(char){SETTLED}, 1, MSG_NOSIGNAL);
}

/* --- `stagger reboot --file` --- */

int patch_prepare_file(const struct command_call *call, const struct patch_file *patch)
{
    const char *words[12] = {"prepare", "--name", patch->name, "--file", patch->file};
    int count = 5;
    if (call->config) {
        words[count++] = "--config";
        words[count++] = call->config;
    }
    if (patch->checksum) {
        words[count++] = "--checksum";
        words[count++] = patch->checksum;
    }
    if (patch->force)
        words[count++] = "--force";
    if (patch->dry_run)
        words[count++] = "--dry-run";
    return command_do(&patch_placing, count, (char **)words);
}

bool patch_check_file(const char *file, struct fault *fault)
{
    return strstr(file, "://") || access(file, R_OK) == 0 ||
           fault_set(fault, "--file: %.200s: %s", file, strerror(errno));
}
