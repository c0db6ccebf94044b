/* Hashes a binary next to the agent's loop (digest.h). */
#include "node/binary/digest.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define FNV_OFFSET UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

struct question {
    uint64_t stamp;
    char path[FILE_PATH_MAX];
};

static uint64_t compute_stamp(const struct stat *about)
{
    const uint64_t parts[] = {about->st_dev, about->st_ino, (uint64_t)about->st_size,
                              (uint64_t)about->st_ctim.tv_sec, (uint64_t)about->st_ctim.tv_nsec};
    uint64_t stamp = FNV_OFFSET;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        stamp = (stamp ^ parts[i]) * FNV_PRIME;
    return stamp;
}

/* Leaves the answer empty if the path has come to lead to a different file. */
static void hash_file(const void *asked, void *answer)
{
    const struct question *question = asked;
    uint8_t hash[HASH_SIZE];
    struct stat about;
    int OPENED file = open(question->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (file >= 0 && fstat(file, &about) == 0 && compute_stamp(&about) == question->stamp &&
        file_hash(file, hash, NULL))
        hex_encode(hash, sizeof hash, answer);
}

void digest_update(struct digest *digest, const char *path)
{
    struct stat about;
    bool is_file = stat(path, &about) == 0 && S_ISREG(about.st_mode);
    struct question question = {.stamp = is_file ? compute_stamp(&about) : 0};
    if (question.stamp != digest->stamp)
        *digest = (struct digest){.stamp = question.stamp};
    if (!is_file || *digest->sha256)
        return;
    text_fit(question.path, sizeof question.path, "%s", path);
    (void)aside_ask((struct aside_job){hash_file, &question, sizeof question, digest->sha256,
                                       sizeof digest->sha256, true});
}
