#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* renameat2 */
#endif

#include "node/base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/readers.h"
#include "node/base/secret.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define COMPARED_BYTES 32768
#define DRAFT_MARK_SIZE 8 /* random bytes in the name of a file that is not complete yet */
#define DRAFT_NAME_MAX (8 + HEX_TEXT(DRAFT_MARK_SIZE))

/* --- folders --- */

static bool folder_check(int fd, struct fault *fault)
{
    struct stat about;
    return readers_check(fd, READERS_OF_FOLDER, &about, fault) &&
           (about.st_uid == geteuid() || geteuid() == 0 ||
            fault_set(fault, "belongs to a different user: run this as that user, or chown it (%s)",
                      strerror(EPERM)));
}

int folder_open(const char *path, bool *missing, struct fault *fault)
{
    int fd = disk_folder(path, fault);
    *missing = fd < 0 && errno == ENOENT;
    if (fd < 0 || folder_check(fd, fault))
        return fd;
    (void)fault_within(fault, text_brief(path).text);
    disk_close(&fd);
    return -1;
}

bool file_give(int made, int folder)
{
    struct stat above;
    return geteuid() != 0 || (fstat(folder, &above) == 0 &&
                              (above.st_uid == 0 || fchown(made, above.st_uid, above.st_gid) == 0));
}

/* So that a folder which was just made is its owner's, and outlives a crash, as the key in it shall. */
static void parent_tell(const char *path, bool gives)
{
    char parent[FILE_PATH_MAX];
    const char *slash = strrchr(path, '/');
    size_t size = slash && slash > path ? (size_t)(slash - path) : 1;
    memcpy(parent, slash ? path : ".", size);
    parent[size] = '\0';
    int OPENED fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return; /* a folder in which we may make others but not read */
    int OPENED made =
        openat(fd, slash ? slash + 1 : path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (made >= 0 && gives)
        (void)file_give(made, fd);
    (void)fsync(fd);
}

static bool one_make(const char *path, bool gives, struct fault *fault)
{
    if (mkdir(path, S_IRWXU) == 0)
        parent_tell(path, gives);
    else if (errno != EEXIST)
        return fault_set(fault, "%s: cannot be made: %s", text_brief(path).text, strerror(errno));
    return true;
}

static bool make_all(const char *path, bool gives, struct fault *fault)
{
    char part[FILE_PATH_MAX];
    size_t size = strlen(path);
    if (size == 0 || size >= sizeof part)
        return fault_set(fault, "the path of the directory is empty or too long");
    for (size_t i = 1; i <= size; i++) {
        if (path[i] != '/' && path[i] != '\0')
            continue;
        memcpy(part, path, i);
        part[i] = '\0';
        if (!one_make(part, gives, fault))
            return false;
    }
    return true;
}

bool folder_make(const char *path, struct fault *fault)
{
    return make_all(path, true, fault);
}

bool folder_make_for_agent(const char *path, struct fault *fault)
{
    RIGHTS_OF_AGENT(path);
    return make_all(path, false, fault);
}

/* --- reading --- */

static bool file_read(int fd, char *text, size_t room, size_t *size, struct fault *fault)
{
    *size = 0;
    while (*size < room) {
        ssize_t got = read(fd, text + *size, room - *size);
        if (got < 0 && errno != EINTR)
            return fault_set(fault, "cannot be read: %s", strerror(errno));
        if (got == 0)
            break;
        *size += got > 0 ? (size_t)got : 0;
    }
    return true;
}

bool file_get(int folder, const char *name, char *text, size_t room, size_t *size, bool *missing,
              struct fault *fault)
{
    struct stat about;
    int OPENED fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
    *missing = fd < 0 && errno == ENOENT;
    if (fd < 0)
        return fault_set(fault, "cannot be opened: %s", strerror(errno));
    return readers_check(fd, READERS_OF_FILE, &about, fault) &&
           file_read(fd, text, room, size, fault);
}

/* --- writing --- */

/* Writes the text into a new file and makes it durable. */
static bool draft_write(int folder, const char *draft, const char *text, size_t size)
{
    int OPENED fd = openat(folder, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW,
                           S_IRUSR | S_IWUSR);
    if (fd < 0)
        return false;
    if (fchmod(fd, S_IRUSR | S_IWUSR) == 0 && file_give(fd, folder) &&
        secret_show(fd, text, size) && fsync(fd) == 0)
        return true;
    int why = errno;
    (void)unlinkat(folder, draft, 0);
    errno = why;
    return false;
}

/* Gives the draft its name unless that is taken, in one step of the file system. Some know only the older one of the
 * two ways. */
static bool draft_name(int folder, const char *draft, const char *file)
{
    if (renameat2(folder, draft, folder, file, RENAME_NOREPLACE) == 0)
        return true;
    if (errno == EEXIST || linkat(folder, draft, folder, file, 0) != 0)
        return false;
    return unlinkat(folder, draft, 0) == 0;
}

enum file_put file_put(int folder, const char *name, const char *text, size_t size, bool replace,
                       struct fault *fault)
{
    char draft[DRAFT_NAME_MAX] = FILE_DRAFT;
    uint8_t mark[DRAFT_MARK_SIZE];
    if (RAND_bytes(mark, sizeof mark) != 1) {
        (void)fault_set(fault, "the system gives no random numbers");
        return FILE_FAILED;
    }
    hex_encode(mark, sizeof mark, draft + strlen(draft));
    if (!draft_write(folder, draft, text, size)) {
        (void)fault_set(fault, "cannot be written: %s", strerror(errno));
        return FILE_FAILED;
    }
    if (!(replace ? renameat(folder, draft, folder, name) == 0 : draft_name(folder, draft, name))) {
        int why = errno;
        (void)unlinkat(folder, draft, 0);
        (void)fault_set(fault, "cannot be named: %s", strerror(why));
        return why == EEXIST && !replace ? FILE_TAKEN : FILE_FAILED;
    }
    if (fsync(folder) == 0)
        return FILE_PUT;
    (void)fault_set(fault, "cannot be made durable: %s", strerror(errno));
    return FILE_FAILED;
}

/* --- by the folder's path --- */

bool file_load(const char *folder, const char *name, char *text, size_t room, size_t *size,
               bool *missing, struct fault *fault)
{
    RIGHTS_OF_AGENT(folder);
    int OPENED fd = folder_open(folder, missing, fault);
    return fd >= 0 && file_get(fd, name, text, room, size, missing, fault);
}

bool file_save(const char *folder, const char *name, const char *text, size_t size,
               struct fault *fault)
{
    RIGHTS_OF_AGENT(folder);
    bool missing;
    int OPENED fd = folder_open(folder, &missing, fault);
    return fd >= 0 && file_put(fd, name, text, size, true, fault) == FILE_PUT;
}

bool file_hash(int fd, uint8_t hash[HASH_SIZE], struct fault *fault)
{
    char piece[65536]; /* not static, since threads hash at the same time */
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool good = context && EVP_DigestInit_ex(context, EVP_sha256(), NULL) == 1;
    off_t at = 0;
    for (ssize_t got = 1; good && got > 0; at += got) {
        got = pread(fd, piece, sizeof piece, at);
        good = got >= 0 && EVP_DigestUpdate(context, piece, (size_t)got) == 1;
    }
    good = good && EVP_DigestFinal_ex(context, hash, NULL) == 1;
    EVP_MD_CTX_free(context);
    return good || fault_set(fault, "cannot be read: %s", strerror(errno));
}

bool file_remove(const char *folder, const char *name)
{
    RIGHTS_OF_AGENT(folder);
    int OPENED opened = disk_folder(folder, NULL);
    return opened >= 0 && unlinkat(opened, name, 0) == 0 && fsync(opened) == 0;
}

bool file_have_same_bytes(int one, int other)
{
    char ours[COMPARED_BYTES], theirs[COMPARED_BYTES];
    struct stat a, b;
    if (fstat(one, &a) != 0 || fstat(other, &b) != 0 || a.st_size != b.st_size)
        return false;
    for (off_t at = 0;;) {
        ssize_t size = pread(one, ours, sizeof ours, at);
        if (size < 0 || pread(other, theirs, sizeof theirs, at) != size ||
            memcmp(ours, theirs, (size_t)size) != 0)
            return false;
        if (size == 0)
            return true;
        at += size;
    }
}

bool file_paths_have_same_bytes(const char *one, const char *other)
{
    int OPENED first = open(one, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int OPENED second = open(other, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    return file_have_same_bytes(first, second);
}
