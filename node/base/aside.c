/* Does slow work on threads next to the loop (aside.h). */
#include "node/base/aside.h"

#include <assert.h>
#include <czmq.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "node/base/thread.h"

#define STACK_BYTES ((size_t)1 << 20)
#define IDLE_MS 60000
#define WORKERS_MAX 64
#define WAITING_PART 5

/* A thread with its question. It frees itself when it has been idle for IDLE_MS. */
struct worker {
    struct worker *next;
    void (*work)(const void *question, void *answer);
    uid_t user;
    size_t question_size, answer_size;
    void *question, *answer; /* the answer is NULL until the work has ended once */
    bool is_working;
    bool is_awaited; /* the loop waits for it, and can stall in that wait for any time */
    struct aside_reply latest;
    int64_t asked_ms;
    pthread_cond_t changed;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* for the list, and each worker */
static struct worker *workers;
static _Thread_local bool is_in_loop;
static int64_t rested_ms; /* when the loop has made up for all its waits */

void aside_mark_loop(bool is_loop)
{
    is_in_loop = is_loop;
}

bool aside_is_in_loop(void)
{
    return is_in_loop;
}

/* Waits with the mutex held, until the worker changes or for at most `ms`. */
static void await_change(struct worker *worker, int64_t ms)
{
    struct timespec until;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    int64_t ns = until.tv_nsec + ms * 1000000;
    until.tv_sec += ns / 1000000000;
    until.tv_nsec = ns % 1000000000;
    (void)pthread_cond_timedwait(&worker->changed, &mutex, &until);
}

/* Wakes the other side. The mutex is released for that, or it would at once sleep again. */
static void announce_change(struct worker *worker)
{
    pthread_mutex_unlock(&mutex);
    pthread_cond_broadcast(&worker->changed);
    pthread_mutex_lock(&mutex);
}

static void destroy_worker(struct worker *worker)
{
    struct worker **place = &workers;
    while (*place != worker)
        place = &(*place)->next;
    *place = worker->next;
    (void)pthread_cond_destroy(&worker->changed);
    free(worker->question);
    free(worker->answer);
    free(worker);
}

/* Does the work once, and releases the mutex in the meantime. */
static void find_answer(struct worker *worker)
{
    const int64_t began_ms = zclock_mono();
    pthread_mutex_unlock(&mutex);
    void *answer = calloc(1, worker->answer_size);
    assert(answer);
    worker->work(worker->question, answer);
    pthread_mutex_lock(&mutex);
    free(worker->answer);
    worker->answer = answer;
    worker->asked_ms = zclock_mono();
    worker->latest =
        (struct aside_reply){.is_known = true, .began_ms = began_ms, .ended_ms = worker->asked_ms};
    worker->is_working = false;
    announce_change(worker);
}

static void *run_worker(void *argument)
{
    struct worker *worker = argument;
    pthread_mutex_lock(&mutex);
    for (;;) {
        int64_t left_ms = worker->asked_ms + IDLE_MS - zclock_mono();
        if (worker->is_working)
            find_answer(worker);
        else if (left_ms > 0 || worker->is_awaited)
            await_change(worker, left_ms > 0 ? left_ms : IDLE_MS);
        else
            break;
    }
    destroy_worker(worker);
    pthread_mutex_unlock(&mutex);
    return NULL;
}

/* Returns NULL if no thread can be started. */
static struct worker *create_worker(const struct aside_job *job)
{
    pthread_condattr_t attributes;
    pthread_t thread;
    struct worker *worker = malloc(sizeof *worker);
    assert(worker);
    *worker = (struct worker){.next = workers,
                              .work = job->work,
                              .user = geteuid(),
                              .question_size = job->question_size,
                              .answer_size = job->answer_size,
                              .question = malloc(job->question_size)};
    assert(worker->question);
    memcpy(worker->question, job->question, job->question_size);
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&worker->changed, &attributes);
    (void)pthread_condattr_destroy(&attributes);
    workers = worker;
    if (!thread_start(&thread, STACK_BYTES, run_worker, worker)) {
        destroy_worker(worker);
        return NULL;
    }
    (void)pthread_detach(thread);
    return worker;
}

static struct worker *find_worker(const struct aside_job *job)
{
    const uid_t user = geteuid();
    for (struct worker *worker = workers; worker; worker = worker->next)
        if (worker->work == job->work && worker->user == user &&
            worker->question_size == job->question_size &&
            memcmp(worker->question, job->question, job->question_size) == 0)
            return worker;
    return NULL;
}

/* Returns the worker for this question, or a new one; NULL if there is no room for that. */
static struct worker *provide_worker(const struct aside_job *job)
{
    struct worker *found = find_worker(job);
    int count = 0;
    for (const struct worker *worker = workers; worker; worker = worker->next)
        count++;
    return found || count >= WORKERS_MAX ? found : create_worker(job);
}

/* Starts the work, and waits for it as far as A1 allows. Returns whether it has ended. */
static bool try_work(struct worker *worker)
{
    const int64_t began_ms = zclock_mono();
    if (rested_ms < began_ms)
        rested_ms = began_ms;
    const int64_t until_ms = began_ms + ASIDE_WAIT_MS - (rested_ms - began_ms) / WAITING_PART;
    worker->is_working = worker->is_awaited = true;
    announce_change(worker);
    for (int64_t now_ms = began_ms; worker->is_working && now_ms < until_ms; now_ms = zclock_mono())
        await_change(worker, until_ms - now_ms);
    worker->is_awaited = false;
    rested_ms += (zclock_mono() - began_ms) * WAITING_PART;
    if (rested_ms > zclock_mono() + (int64_t)ASIDE_WAIT_MS * WAITING_PART) /* it was frozen */
        rested_ms = zclock_mono() + (int64_t)ASIDE_WAIT_MS * WAITING_PART;
    return !worker->is_working;
}

static struct aside_reply work_here(const struct aside_job *job)
{
    const int64_t began_ms = zclock_mono();
    memset(job->answer, 0, job->answer_size);
    job->work(job->question, job->answer);
    return (struct aside_reply){true, true, began_ms, zclock_mono()};
}

struct aside_reply aside_ask(struct aside_job job)
{
    struct aside_reply reply = {.is_known = false};
    if (!is_in_loop)
        return work_here(&job);
    const int error = errno;
    pthread_mutex_lock(&mutex);
    struct worker *worker = provide_worker(&job);
    if (worker) {
        worker->asked_ms = zclock_mono();
        bool is_fresh = (job.is_lasting && worker->latest.is_known) ||
                        (!worker->is_working && try_work(worker));
        reply = worker->latest;
        reply.is_fresh = is_fresh;
        if (reply.is_known)
            memcpy(job.answer, worker->answer, job.answer_size);
    }
    pthread_mutex_unlock(&mutex);
    errno = error;
    return worker ? reply : work_here(&job); /* a slow answer is better than none for ever */
}

bool aside_peek(struct aside_job job)
{
    pthread_mutex_lock(&mutex);
    struct worker *worker = find_worker(&job);
    const bool is_working = worker && worker->is_working;
    if (worker)
        worker->asked_ms = zclock_mono();
    if (worker && worker->latest.is_known)
        memcpy(job.answer, worker->answer, job.answer_size);
    pthread_mutex_unlock(&mutex);
    return is_working;
}
