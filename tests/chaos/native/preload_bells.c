/* Keeps a bell for each thread that waits for descriptors (struct clock_bell). A bell may ring in
 * vain, which costs the driver a look into /proc. It must never be silent for a thread that a
 * descriptor has woken. An epoll descriptor suits that, as it keeps no other file open. */
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "tests/chaos/native/clock.h"

static constexpr nfds_t FILES_MAX = 128;

/* What this thread's bell listens to. The child of a fork() finds its parent's here. */
static thread_local struct {
    pid_t thread; /* 0: it has no bell */
    int file;
    struct pollfd files[FILES_MAX];
    nfds_t count;
} own;

/* A thread gets this one where no bell can speak for it. The driver does not see it. */
static thread_local struct clock_bell unseen;

static struct clock_bell *publish_bell(int file, bool is_new)
{
    struct clock_bell *bell = &story_clock->bells[get_own_thread()];
    bell->process = is_new ? getpid() : bell->process;
    bell->serial += is_new;
    bell->file = file;
    bell->is_waiting = 1;
    return bell;
}

/* Returns all events that the list asks of the descriptor, or -1 if it is not in the list. */
static int collect_events(const struct pollfd *files, nfds_t count, int file)
{
    int events = -1;
    for (nfds_t i = 0; i < count; i++)
        if (files[i].fd == file)
            events = (events < 0 ? 0 : events) | files[i].events;
    return events;
}

/* Asks the kernel each time, because the number can belong to a different file by now. */
static bool listen_to_file(int file, int events)
{
    struct epoll_event event = {.events = (uint32_t)events};
    if (epoll_ctl(own.file, EPOLL_CTL_MOD, file, &event) == 0)
        return true;
    return errno == ENOENT && epoll_ctl(own.file, EPOLL_CTL_ADD, file, &event) == 0;
}

static bool listen_to_files(const struct pollfd *files, nfds_t count)
{
    for (nfds_t i = 0; i < own.count; i++)
        if (collect_events(files, count, own.files[i].fd) < 0)
            (void)epoll_ctl(own.file, EPOLL_CTL_DEL, own.files[i].fd, nullptr);
    memcpy(own.files, files, count * sizeof *files);
    own.count = count;
    for (nfds_t i = 0; i < count; i++)
        if (files[i].fd >= 0 &&
            !listen_to_file(files[i].fd, collect_events(files, count, files[i].fd)))
            return false;
    return true;
}

struct clock_bell *hang_bell_on_files(const struct pollfd *files, nfds_t count)
{
    if (story_clock->seed == 0 || count > FILES_MAX)
        return &unseen;
    if (count == 0)
        return publish_bell(-1, false);
    const int error = errno;
    const bool is_new = own.thread != get_own_thread();
    if (is_new) {
        own.thread = get_own_thread();
        own.file = epoll_create1(EPOLL_CLOEXEC);
        own.count = 0;
    }
    const bool listens = listen_to_files(files, count);
    struct clock_bell *bell = publish_bell(own.file, is_new);
    bell->is_waiting = listens;
    errno = error;
    return bell;
}

/* Only a thread of ZeroMQ is known to wait on one epoll descriptor for its whole life. */
struct clock_bell *hang_bell_on_epoll(int file)
{
    static thread_local char name[16];
    const bool is_new = *name == '\0';
    if (is_new)
        (void)prctl(PR_GET_NAME, name);
    return strstr(name, "ZMQbg/") ? publish_bell(file, is_new) : &unseen;
}

void remove_own_bell(void)
{
    if (own.thread == get_own_thread())
        (void)close(own.file);
    own.thread = 0;
}
