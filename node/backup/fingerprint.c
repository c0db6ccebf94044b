/* Reads the fingerprints of files and versions (fingerprint.h). */
#include "node/backup/fingerprint.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/backup/tree_compare.h"
#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/home/cosmovisor.h"
#include "proto/base/fnv.h"

#define PIECES 32
#define PIECE_BYTES 65536
#define KNOWN_MAX 64

/* --- a file --- */

static struct known_file {
    struct stat about;
    uint64_t fingerprint;
} known[KNOWN_MAX];
static size_t known_count;

/* Returns whether this is one file that has not changed. A copy can keep all times but this one. */
static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static uint64_t hash_pieces(int file, off_t size)
{
    static uint8_t piece[PIECE_BYTES];
    bool is_whole = size <= (off_t)PIECES * PIECE_BYTES;
    uint64_t hash = FNV_BASIS + (uint64_t)size;
    for (off_t i = 0; i < PIECES; i++) {
        off_t from = is_whole ? i * PIECE_BYTES : (size - PIECE_BYTES) * i / (PIECES - 1);
        ssize_t count = pread(file, piece, sizeof piece, from);
        if (count < 0)
            return 0;
        hash = fnv_add(hash, piece, (size_t)count);
    }
    return hash;
}

uint64_t fingerprint_read_file(const char *path)
{
    struct stat about;
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0 || fstat(file, &about) != 0 || !S_ISREG(about.st_mode))
        return 0;
    for (size_t i = 0; i < KNOWN_MAX; i++)
        if (known[i].fingerprint != 0 && is_same_file(&known[i].about, &about))
            return known[i].fingerprint;
    uint64_t fingerprint = hash_pieces(file, about.st_size);
    known[known_count++ % KNOWN_MAX] = (struct known_file){about, fingerprint};
    return fingerprint;
}

/* --- a version --- */

struct version_sum {
    char folder[COSMOVISOR_PATH_MAX];
    const char *binary;
    bool is_script;
    uint64_t sum; /* it does not depend on the order in which a folder lists its files */
};

static bool add_file(void *owner, const char *name)
{
    struct version_sum *version = owner;
    char path[2 * COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", version->folder, name);
    if (strcmp(path, version->binary) != 0 &&
        (strstr(name, ".so") || (version->is_script && access(path, X_OK) == 0)))
        version->sum += fingerprint_read_file(path);
    return true;
}

uint64_t fingerprint_read_version(const char *binary)
{
    struct version_sum version = {.binary = binary, .sum = fingerprint_read_file(binary)};
    int length = (int)(launch_base_name(binary) - binary) - (int)strlen("/bin/");
    char start[3];
    if (version.sum == 0)
        return 0;
    snprintf(version.folder, sizeof version.folder, "%.*s", length, binary);
    version.is_script = disk_text(binary, start, sizeof start) && strcmp(start, "#!") == 0;
    (void)tree_visit_paths(&(struct tree_part){version.folder, NULL, NULL}, add_file, &version);
    return version.sum;
}
