/* Lets only the thread with the baton run (clock.h), so that the kernel's scheduler decides
 * nothing. A thread loses the baton by blocking, and waits for it when it begins or wakes up.
 * preload_time.c does the same for waits with a timeout. Without a seed it changes nothing. */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/futex.h>

#include "tests/chaos/native/clock.h"

static _Thread_local pid_t own_thread;
static _Thread_local bool is_waiting; /* a signal's handler can come here again */

static bool is_ordered(void)
{
    return story_clock && story_clock->seed != 0 && !is_waiting;
}

/* A child of vfork() shares the memory of its parent, and so its id here. That is right: it runs in
 * the parent's place. */
pid_t get_own_thread(void)
{
    if (own_thread == 0)
        own_thread = gettid();
    return own_thread;
}

void announce_rest(void)
{
    story_clock->rests++;
    if (!story_clock->is_driver_asleep)
        return;
    story_clock->is_driver_asleep = false;
    (void)syscall(SYS_futex, &story_clock->rests, FUTEX_WAKE, 1);
}

static void wait_until_drawn(void)
{
    pid_t thread = get_own_thread();
    int error = errno;
    is_waiting = true;
    do {
        story_clock->is_ready[thread] = 1;
        announce_rest();
        while (story_clock->is_ready[thread])
            (void)syscall(SYS_futex, &story_clock->is_ready[thread], FUTEX_WAIT, 1, NULL);
    } while (story_clock->holder != thread); /* it was frozen when it was drawn */
    is_waiting = false;
    errno = error;
}

bool await_baton(void)
{
    if (!is_ordered() || story_clock->holder == get_own_thread())
        return false;
    wait_until_drawn();
    return true;
}

/* Lets the kernel finish what this thread has set off, such as the end of a process, before anyone
 * can see it half done. */
static void pass_baton(void)
{
    if (is_ordered())
        wait_until_drawn();
}

/* --- threads and processes that begin or end --- */

struct beginning {
    void *(*function)(void *);
    void *argument;
};

static void *begin_thread(void *pointer)
{
    (void)await_baton();
    const struct beginning beginning = *(struct beginning *)pointer;
    free(pointer);
    void *result = beginning.function(beginning.argument);
    remove_own_bell();
    return result;
}

int pthread_create(pthread_t *restrict thread, const pthread_attr_t *restrict attributes,
                   void *(*function)(void *), void *restrict argument)
{
    FIND_REAL(pthread_create);
    struct beginning *beginning = malloc(sizeof *beginning);
    if (!beginning)
        return EAGAIN;
    *beginning = (struct beginning){function, argument};
    int error = real(thread, attributes, begin_thread, beginning);
    if (error != 0)
        free(beginning);
    return error;
}

pid_t fork(void)
{
    FIND_REAL(fork);
    pid_t child = real();
    own_thread = 0;
    (void)await_baton();
    return child;
}

/* Defines a function that calls the real one, and then `after`. */
#define WRAP(after, type, name, parameters, arguments)                                             \
    type name parameters                                                                           \
    {                                                                                              \
        FIND_REAL(name);                                                                           \
        type result = real arguments;                                                              \
        (void)after();                                                                             \
        return result;                                                                             \
    }

WRAP(pass_baton, int, posix_spawn,
     (pid_t *restrict child, const char *restrict path,
      const posix_spawn_file_actions_t *restrict actions,
      const posix_spawnattr_t *restrict attributes, char *const words[restrict],
      char *const variables[restrict]),
     (child, path, actions, attributes, words, variables))

int kill(pid_t process, int number)
{
    FIND_REAL(kill);
    int result = real(process, number);
    if (number != 0)
        pass_baton();
    return result;
}

int killpg(pid_t group, int number)
{
    return kill(-group, number);
}

int pidfd_send_signal(int process, int number, siginfo_t *about, unsigned flags)
{
    FIND_REAL(pidfd_send_signal);
    int result = real(process, number, about, flags);
    if (number != 0)
        pass_baton();
    return result;
}

/* --- waits without a timeout --- */

WRAP(await_baton, ssize_t, read, (int file, void *buffer, size_t size), (file, buffer, size))
WRAP(await_baton, ssize_t, recv, (int file, void *buffer, size_t size, int flags),
     (file, buffer, size, flags))
WRAP(await_baton, int, flock, (int file, int operation), (file, operation))
WRAP(await_baton, pid_t, waitpid, (pid_t process, int *status, int options),
     (process, status, options))
WRAP(await_baton, int, pthread_join, (pthread_t thread, void **value), (thread, value))
WRAP(await_baton, int, sem_wait, (sem_t * semaphore), (semaphore))

/* --- conditions --- */

static void count_nudge(void)
{
    if (story_clock)
        story_clock->nudges++;
}

WRAP(count_nudge, int, pthread_cond_signal, (pthread_cond_t * condition), (condition))
WRAP(count_nudge, int, pthread_cond_broadcast, (pthread_cond_t * condition), (condition))

int pthread_cond_wait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex)
{
    FIND_REAL(pthread_cond_wait);
    begin_condition_wait();
    int result = real(condition, mutex);
    end_condition_wait(mutex);
    return result;
}

void begin_condition_wait(void)
{
    if (!is_ordered())
        return;
    story_clock->bells[get_own_thread()].awaits_nudge = true;
    announce_rest();
}

/* The thread that has signalled the condition still runs, and can need the mutex. */
void end_condition_wait(pthread_mutex_t *mutex)
{
    if (!is_ordered())
        return;
    story_clock->bells[get_own_thread()].awaits_nudge = false;
    if (story_clock->holder == get_own_thread())
        return;
    (void)pthread_mutex_unlock(mutex);
    (void)await_baton();
    (void)pthread_mutex_lock(mutex);
}
