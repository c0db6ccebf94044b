/* Gives each new session the priority of the harness, which is process 1. Linux schedules each
 * session separately and at the normal priority, so a dozen agents and nodes on the clock would
 * otherwise take the processor from tests that run in real time. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Not every kernel has the file, and only root may write it more than ten times a second. The
 * session then has the normal priority. */
static void pass_priority_to_session(void)
{
    char nice[16];
    int length = snprintf(nice, sizeof nice, "%d", getpriority(PRIO_PROCESS, 1));
    long file = syscall(SYS_openat, AT_FDCWD, "/proc/self/autogroup", O_WRONLY | O_CLOEXEC);
    if (file < 0)
        return;
    (void)syscall(SYS_write, file, nice, (size_t)length);
    (void)syscall(SYS_close, file);
}

pid_t setsid(void)
{
    pid_t session = (pid_t)syscall(SYS_setsid);
    int error = errno;
    if (session > 0)
        pass_priority_to_session();
    errno = error;
    return session;
}
