/* Writes output to a temporary draft through a ring of buffers and a hashing thread, then renames
 * or copies the draft to its destination. */
#include "node/genesis/output.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/secret.h"
#include "node/base/thread.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"

#define BUFFERS 4
#define BUFFER_SIZE ((size_t)512 << 10)
#define STACK ((size_t)256 << 10)
#define PATH_ROOM 4096
#define DRAFT ".draft-"

struct buffer {
    char *text;
    size_t size;
};

struct output {
    int fd;     /* -1: only the hash counts */
    bool named; /* the draft is linked into its folder */
    bool copy;  /* the destination is not a regular file, so the complete draft is copied to it */
    char path[PATH_ROOM], draft[PATH_ROOM];
    EVP_MD_CTX *hash;
    uint64_t size;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct buffer buffers[BUFFERS];
    unsigned filled, done; /* counts of buffers; number i is buffers[i % BUFFERS] */
    bool closed;           /* no further buffer will be filled */
    int error;             /* errno of the first failure */
};

/* --- the writer thread and its buffers --- */

/* Writes and hashes each filled buffer until the output is closed. After the first error it only
 * discards them. */
static void *run_writer_thread(void *context)
{
    struct output *o = context;
    pthread_mutex_lock(&o->lock);
    for (;;) {
        while (o->done == o->filled && !o->closed)
            pthread_cond_wait(&o->changed, &o->lock);
        if (o->done == o->filled)
            break;
        struct buffer *buffer = &o->buffers[o->done % BUFFERS];
        int error = o->error;
        pthread_mutex_unlock(&o->lock);
        if (!error && o->fd >= 0)
            error = secret_show(o->fd, buffer->text, buffer->size) ? 0 : errno;
        if (!error && EVP_DigestUpdate(o->hash, buffer->text, buffer->size) != 1)
            error = ENOMEM;
        pthread_mutex_lock(&o->lock);
        o->error = error;
        o->done++;
        pthread_cond_broadcast(&o->changed);
    }
    pthread_mutex_unlock(&o->lock);
    return NULL;
}

/* Hands the current buffer to the writer thread and waits for a free one, unless `closed` marks it
 * as the last. Returns false if the thread has had an error. */
static bool submit_buffer(struct output *o, bool closed)
{
    pthread_mutex_lock(&o->lock);
    o->filled++;
    o->closed = closed;
    pthread_cond_broadcast(&o->changed);
    while (!closed && o->filled - o->done == BUFFERS)
        pthread_cond_wait(&o->changed, &o->lock);
    bool ok = !o->error;
    pthread_mutex_unlock(&o->lock);
    o->buffers[o->filled % BUFFERS].size = closed ? o->buffers[o->filled % BUFFERS].size : 0;
    return ok;
}

/* Copies text into the buffers and submits each one that fills up. Returns false if writing has
 * failed. */
static bool append_output(void *owner, const char *text, size_t size)
{
    struct output *o = owner;
    while (size > 0) {
        struct buffer *buffer = &o->buffers[o->filled % BUFFERS];
        size_t fits = BUFFER_SIZE - buffer->size < size ? BUFFER_SIZE - buffer->size : size;
        memcpy(buffer->text + buffer->size, text, fits);
        buffer->size += fits;
        o->size += fits;
        text += fits;
        size -= fits;
        if (buffer->size == BUFFER_SIZE && !submit_buffer(o, false))
            return false;
    }
    return true;
}

struct state_sink output_get_sink(struct output *output)
{
    return (struct state_sink){append_output, output};
}

bool output_write_text(struct output *output, const char *text)
{
    return append_output(output, text, strlen(text));
}

/* --- the draft file --- */

/* Opens a temporary file for the output in `folder`: without a name (O_TMPFILE) if the file system
 * allows that, or else at the path o->draft. */
static bool open_draft(struct output *o, const char *folder, struct fault *fault)
{
    o->fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0666);
    if (o->fd < 0 && errno != ENOENT && errno != EACCES) {
        o->fd = open(o->draft, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
        o->named = o->fd >= 0;
    }
    return o->fd >= 0 || fault_set(fault, "%s: it cannot be written to: %s",
                                   text_brief(folder).text, strerror(errno));
}

/* Checks the destination `path` and opens a draft for it: in the same folder for a regular file, or
 * in $TMPDIR or /var/tmp for standard output, a pipe or a device. */
static bool prepare_destination(struct output *o, const char *path, struct fault *fault)
{
    struct stat about = {0};
    char folder[PATH_ROOM], mark[HEX_TEXT(8)];
    uint8_t random[8];
    const char *spare = getenv("TMPDIR"), *slash = strrchr(path, '/');
    if (strlen(path) > PATH_ROOM - 64 || RAND_bytes(random, sizeof random) != 1)
        return fault_set(fault, "%s: this path is too long", text_brief(path).text);
    hex_encode(random, sizeof random, mark);
    snprintf(o->path, sizeof o->path, "%s", path);
    o->copy = strcmp(path, "-") == 0 || (stat(path, &about) == 0 && !S_ISREG(about.st_mode));
    if (o->copy && strcmp(path, "-") != 0 && S_ISDIR(about.st_mode))
        return fault_set(fault, "%s: it is a folder; name a file in it", text_brief(path).text);
    if (o->copy)
        snprintf(folder, sizeof folder, "%.4000s", spare && *spare ? spare : "/var/tmp");
    else if (slash)
        snprintf(folder, sizeof folder, "%.*s", slash == path ? 1 : (int)(slash - path), path);
    else
        snprintf(folder, sizeof folder, ".");
    snprintf(o->draft, sizeof o->draft, "%.4000s/" DRAFT "%s", folder, mark);
    return open_draft(o, folder, fault);
}

/* Syncs the draft, renames it to its destination, gives it to the folder's owner and syncs the
 * folder. Returns 0 or an errno. */
static int commit_draft(struct output *o)
{
    char self[40];
    if (fsync(o->fd) != 0)
        return errno;
    snprintf(self, sizeof self, "/proc/self/fd/%d", o->fd);
    if (!o->named && linkat(AT_FDCWD, self, AT_FDCWD, o->draft, AT_SYMLINK_FOLLOW) != 0)
        return errno;
    o->named = true;
    if (rename(o->draft, o->path) != 0)
        return errno;
    o->named = false;
    char *slash = strrchr(o->draft, '/');
    *slash = '\0';
    int OPENED folder = open(*o->draft ? o->draft : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return folder < 0 || !file_give(o->fd, folder) || fsync(folder) != 0 ? errno : 0;
}

/* Copies the complete draft to standard output, a pipe or a device. Returns 0 or an errno. */
static int copy_draft(struct output *o)
{
    bool standard = strcmp(o->path, "-") == 0;
    int to = standard ? dup(STDOUT_FILENO) : open(o->path, O_WRONLY | O_CLOEXEC);
    int error = to < 0 || lseek(o->fd, 0, SEEK_SET) < 0 ? errno : 0;
    while (!error) {
        ssize_t got = read(o->fd, o->buffers[0].text, BUFFER_SIZE);
        if (got <= 0) {
            error = got < 0 ? errno : 0;
            break;
        }
        error = secret_show(to, o->buffers[0].text, (size_t)got) ? 0 : errno;
    }
    if (to >= 0 && close(to) != 0 && !error)
        error = errno;
    return error;
}

/* Submits the last buffer and joins the writer thread. Does nothing if none runs, in which case
 * o->thread is the calling thread's own id. */
static void stop_writer_thread(struct output *o)
{
    if (pthread_equal(o->thread, pthread_self()))
        return;
    (void)submit_buffer(o, true);
    (void)pthread_join(o->thread, NULL);
    o->thread = pthread_self();
}

/* Stops the thread, removes a draft that was not committed, and frees the output. */
static void destroy_output(struct output **output)
{
    struct output *o = *output;
    if (!o)
        return;
    stop_writer_thread(o);
    if (o->named)
        (void)unlink(o->draft);
    if (o->fd >= 0)
        (void)close(o->fd);
    for (int i = 0; i < BUFFERS; i++)
        free(o->buffers[i].text);
    EVP_MD_CTX_free(o->hash);
    pthread_cond_destroy(&o->changed);
    pthread_mutex_destroy(&o->lock);
    free(o);
    *output = NULL;
}

/* --- opening and closing --- */

struct output *output_begin(const char *path, struct fault *fault)
{
    struct output *o = calloc(1, sizeof *o);
    if (!o) {
        (void)fault_set(fault, "out of memory");
        return NULL;
    }
    o->fd = -1;
    pthread_mutex_init(&o->lock, NULL);
    pthread_cond_init(&o->changed, NULL);
    o->hash = EVP_MD_CTX_new();
    bool ok = o->hash && EVP_DigestInit_ex(o->hash, EVP_sha256(), NULL) == 1;
    for (int i = 0; i < BUFFERS; i++)
        ok = (o->buffers[i].text = malloc(BUFFER_SIZE)) && ok;
    if (!ok)
        (void)fault_set(fault, "out of memory");
    ok = ok && (!path || prepare_destination(o, path, fault));
    if (ok && !thread_start(&o->thread, STACK, run_writer_thread, o))
        ok = fault_set(fault, "the system cannot start another thread");
    if (ok)
        return o;
    o->closed = true;
    o->thread = pthread_self();
    destroy_output(&o);
    return NULL;
}

bool output_end(struct output **output, bool written, uint8_t hash[HASH_SIZE], uint64_t *size,
                struct fault *fault)
{
    struct output *o = *output;
    if (!o || (!written && *fault->text)) {
        destroy_output(output);
        return false;
    }
    stop_writer_thread(o);
    /* A writer that stops without a fault or a write error has run out of memory. */
    int error = o->error || written ? o->error : ENOMEM;
    if (!error && EVP_DigestFinal_ex(o->hash, hash, NULL) != 1)
        error = ENOMEM;
    if (size)
        *size = o->size;
    if (!error && o->fd >= 0)
        error = o->copy ? copy_draft(o) : commit_draft(o);
    if (error)
        (void)fault_set(fault,
                        "%.200s: it could not be written: %s; the incomplete file was removed",
                        o->path, strerror(error));
    destroy_output(output);
    return error == 0;
}
