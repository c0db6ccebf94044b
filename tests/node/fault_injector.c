/* Runs a program, and lets the Nth of its system calls that change files go wrong.
 *
 *     fault_injector kill N REPORT PROGRAM ARGUMENTS...      the program is killed instead
 *     fault_injector refuse N ...                            that call fails with ENOSPC
 *     fault_injector fill N ...                              so does every later call that needs room
 *
 * REPORT gets a line with the name of each call that was counted. With N = 0 nothing goes wrong.
 * The exit status is the program's, 137 if it was killed, and 77 if the kernel cannot do this.
 *
 * The kernel itself reports the calls (seccomp_unotify(2)), so those of all threads and of the C
 * library count, but not those of children. A kill at any other call leaves the same files as a
 * kill at the next one of these.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define SKIP 77
#define KILLED 128
#define CREATES (O_CREAT | O_TRUNC | (O_TMPFILE & ~O_DIRECTORY))
#define LOW_HALF (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0)

enum effect {
    CHANGES, /* always changes a file, and can need room */
    REMOVES, /* needs no room */
    SYNCS,   /* changes nothing that a process can see, but can report that there was no room */
    OPENS,   /* changes a file if its flags say so */
    WRITES,  /* changes a file unless its descriptor is a pipe or the like */
    CLONES,  /* changes a file if its request is FICLONE */
};

struct call {
    const char *name;
    int number;
    enum effect effect;
    unsigned argument; /* the one with the flags, the descriptor or the request */
};

/* clang-format off */
#define CALL(name, effect, argument) {#name, SYS_##name, effect, argument}
static const struct call calls[] = {
#ifdef SYS_open /* newer architectures lack these */
    CALL(open, OPENS, 1), CALL(creat, CHANGES, 0), CALL(mkdir, CHANGES, 0), CALL(mknod, CHANGES, 0),
    CALL(rename, CHANGES, 0), CALL(link, CHANGES, 0), CALL(symlink, CHANGES, 0),
    CALL(chmod, CHANGES, 0), CALL(chown, CHANGES, 0), CALL(lchown, CHANGES, 0),
    CALL(utimes, CHANGES, 0), CALL(unlink, REMOVES, 0), CALL(rmdir, REMOVES, 0),
#endif
#ifdef SYS_renameat
    CALL(renameat, CHANGES, 0),
#endif
    CALL(openat, OPENS, 2), CALL(openat2, CHANGES, 0), CALL(mkdirat, CHANGES, 0),
    CALL(mknodat, CHANGES, 0), CALL(renameat2, CHANGES, 0), CALL(linkat, CHANGES, 0),
    CALL(symlinkat, CHANGES, 0), CALL(fchmod, CHANGES, 0), CALL(fchmodat, CHANGES, 0),
    CALL(fchown, CHANGES, 0), CALL(fchownat, CHANGES, 0), CALL(utimensat, CHANGES, 0),
    CALL(truncate, CHANGES, 0), CALL(ftruncate, CHANGES, 0), CALL(fallocate, CHANGES, 0),
    CALL(setxattr, CHANGES, 0), CALL(lsetxattr, CHANGES, 0), CALL(fsetxattr, CHANGES, 0),
    CALL(unlinkat, REMOVES, 0), CALL(ioctl, CLONES, 1),
    CALL(fsync, SYNCS, 0), CALL(fdatasync, SYNCS, 0), CALL(syncfs, SYNCS, 0),
    CALL(write, WRITES, 0), CALL(writev, WRITES, 0), CALL(pwrite64, WRITES, 0),
    CALL(pwritev, WRITES, 0), CALL(pwritev2, WRITES, 0), CALL(sendfile, WRITES, 0),
    CALL(copy_file_range, WRITES, 2), CALL(splice, WRITES, 2),
};
/* clang-format on */

struct injector {
    bool kills, stays_full;
    long chosen, count;
    FILE *report;
    char **words;
    int listener;
    pid_t program;
};

/* --- starting the program --- */

/* Returns the BPF instruction that loads the 32-bit word at this offset of the system call's
 * data. */
static struct sock_filter load_word(size_t offset)
{
    return (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (unsigned)offset);
}

/* Installs the seccomp filter, and returns the descriptor on which the kernel reports the calls, or
 * -1. Opening a file only to read it is not reported, for speed. */
static int install_filter(void)
{
    const struct sock_filter notify = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
    const struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    struct sock_filter code[5 * LENGTH(calls) + 2], *at = code;
    *at++ = load_word(offsetof(struct seccomp_data, nr));
    for (const struct call *call = calls; call < calls + LENGTH(calls); call++) {
        bool opens = call->effect == OPENS;
        *at++ = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (unsigned)call->number, 0,
                                             opens ? 4 : 1);
        if (opens) {
            *at++ = load_word(offsetof(struct seccomp_data, args) + 8 * call->argument + LOW_HALF);
            *at++ = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, CREATES, 1, 0);
            *at++ = allow;
        }
        *at++ = notify;
    }
    *at++ = allow;
    const struct sock_fprog program = {(unsigned short)(at - code), code};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return -1;
    return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER,
                        &program);
}

/* Installs the filter and starts the program under it. This runs in a thread, because a filter
 * applies to the thread that installs it and to its children. */
static void *start_program(void *context)
{
    struct injector *injector = context;
    injector->listener = install_filter();
    injector->program = injector->listener < 0 ? -1 : fork();
    if (injector->program == 0) {
        execv(injector->words[0], injector->words);
        _exit(1);
    }
    return NULL;
}

/* --- its calls --- */

/* Returns whether this descriptor of the traced thread refers to a regular file. */
static bool is_regular_file(pid_t thread, unsigned long long descriptor)
{
    char path[64];
    struct stat about;
    snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)thread, (int)descriptor);
    return stat(path, &about) == 0 && S_ISREG(about.st_mode);
}

/* Returns whether the reported call counts as a place for a fault: the program itself made it, and
 * it matters for this kind of fault. */
static bool is_counted(const struct injector *injector, const struct call *call,
                       const struct seccomp_notif *request)
{
    unsigned long long argument = request->data.args[call->argument];
    if (tgkill(injector->program, (pid_t)request->pid, 0) != 0)
        return false;
    switch (call->effect) {
    case REMOVES:
        return injector->kills;
    case SYNCS:
        return !injector->kills;
    case WRITES:
        return is_regular_file((pid_t)request->pid, argument);
    case CLONES:
        return (unsigned)argument == FICLONE;
    default:
        return true;
    }
}

/* Receives one reported call, counts it, and lets it proceed, fails it with ENOSPC or kills the
 * program. */
static void answer_call(struct injector *injector)
{
    struct seccomp_notif request = {0};
    const struct call *call = calls;
    bool fails = false;
    if (ioctl(injector->listener, SECCOMP_IOCTL_NOTIF_RECV, &request) != 0)
        return; /* its thread has ended in the meantime */
    while (call->number != request.data.nr)
        call++;
    if (is_counted(injector, call, &request)) {
        fprintf(injector->report, "%s\n", call->name);
        bool is_later = ++injector->count > injector->chosen && injector->chosen > 0;
        fails = injector->count == injector->chosen || (is_later && injector->stays_full);
    }
    struct seccomp_notif_resp answer = {.id = request.id,
                                        .error = fails ? -ENOSPC : 0,
                                        .flags = fails ? 0 : SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    if (fails && injector->kills)
        (void)kill(injector->program, SIGKILL);
    else
        (void)ioctl(injector->listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

/* Answers calls until the program has exited, and returns its status. */
static int watch_program(struct injector *injector)
{
    struct pollfd items[] = {{injector->listener, POLLIN, 0},
                             {pidfd_open(injector->program, 0), POLLIN, 0}};
    int status;
    while (poll(items, LENGTH(items), -1) > 0 && items[1].revents == 0)
        if (items[0].revents & POLLIN)
            answer_call(injector);
    if (waitpid(injector->program, &status, 0) < 0 || fclose(injector->report) != 0)
        return 1;
    return WIFSIGNALED(status) ? KILLED + WTERMSIG(status) : WEXITSTATUS(status);
}

int main(int argc, char **argv)
{
    pthread_t thread;
    if (argc < 5) {
        fputs("usage: fault_injector kill|refuse|fill N REPORT PROGRAM ARGUMENTS...\n", stderr);
        return 1;
    }
    struct injector injector = {.kills = strcmp(argv[1], "kill") == 0,
                                .stays_full = strcmp(argv[1], "fill") == 0,
                                .chosen = strtol(argv[2], NULL, 10),
                                .report = fopen(argv[3], "we"),
                                .words = argv + 4};
    if (!injector.report || pthread_create(&thread, NULL, start_program, &injector) != 0 ||
        pthread_join(thread, NULL) != 0)
        return 1;
    if (injector.program > 0)
        return watch_program(&injector);
    fputs("this kernel does not report system calls to a process (seccomp)\n", stderr);
    return SKIP;
}
