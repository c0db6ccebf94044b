/* Reads the fingerprints of files and versions (fingerprint.h). */
#include "node/backup/fingerprint.h"

#include <czmq.h>
#include <fcntl.h>
#include <jansson.h>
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
#define SMALL_FILES 32    /* a folder with no more is walked each time */
#define LISTINGS_MAX 8    /* of large folders */
#define LISTING_MS 60000  /* after which a large folder is walked again */
#define LISTED_FILE_MS 10 /* but no sooner than this for each of its files */
#define WATCHED_MS 2      /* between two looks at a listing, for each path beyond SMALL_FILES */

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

/* What a walk of a version's folder has found. */
struct listing {
    char folder[COSMOVISOR_PATH_MAX], binary[COSMOVISOR_PATH_MAX];
    bool is_script;
    size_t file_count;
    uint64_t own;    /* the fingerprint of the binary */
    uint64_t sum;    /* of the files that count, in any order, without the binary */
    json_t *watched; /* its keys are the paths of those files, and of the folders around them */
    uint64_t stamp;  /* changes if one of those paths does */
    int64_t walked_ms, looked_ms;
};

static struct listing listings[LISTINGS_MAX];
static size_t listing_count;

/* The stamp is taken before the content is read, so a change in between shows at the next look. */
static void watch_path(struct listing *listing, const char *path, size_t length)
{
    char part[2 * COSMOVISOR_PATH_MAX];
    snprintf(part, sizeof part, "%.*s", (int)length, path);
    if (!json_object_get(listing->watched, part) &&
        json_object_set_new_nocheck(listing->watched, part, json_true()) == 0)
        listing->stamp += disk_stamp_path(part);
}

static void watch_with_its_folder(struct listing *listing, const char *path)
{
    watch_path(listing, path, (size_t)(launch_base_name(path) - path));
    watch_path(listing, path, strlen(path));
}

static bool add_file(void *owner, const char *name)
{
    struct listing *listing = owner;
    char path[2 * COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", listing->folder, name);
    listing->file_count++;
    if (strcmp(path, listing->binary) != 0 &&
        (strstr(name, ".so") || (listing->is_script && access(path, X_OK) == 0))) {
        watch_with_its_folder(listing, path);
        listing->sum += fingerprint_read_file(path);
    }
    return true;
}

static void walk_folder(struct listing *listing, const char *binary)
{
    int length = (int)(launch_base_name(binary) - binary) - (int)strlen("/bin/");
    char start[3];
    *listing = (struct listing){.watched = json_object(), .walked_ms = zclock_mono()};
    snprintf(listing->folder, sizeof listing->folder, "%.*s", length, binary);
    snprintf(listing->binary, sizeof listing->binary, "%s", binary);
    watch_path(listing, listing->folder, strlen(listing->folder));
    watch_with_its_folder(listing, binary);
    listing->is_script = disk_text(binary, start, sizeof start) && strcmp(start, "#!") == 0;
    (void)tree_visit_paths(&(struct tree_part){listing->folder, NULL, NULL}, add_file, listing);
}

/* Returns whether nothing shows that the folder has changed since its walk. */
static bool is_listing_current(struct listing *listing)
{
    int64_t now_ms = zclock_mono();
    int64_t beyond = (int64_t)json_object_size(listing->watched) - SMALL_FILES;
    uint64_t stamp = 0;
    int64_t age_ms = now_ms - listing->walked_ms;
    if (age_ms >= LISTING_MS && age_ms >= (int64_t)listing->file_count * LISTED_FILE_MS)
        return false;
    if (now_ms - listing->looked_ms < beyond * WATCHED_MS)
        return true;
    listing->looked_ms = now_ms;
    for (void *at = json_object_iter(listing->watched); at;
         at = json_object_iter_next(listing->watched, at))
        stamp += disk_stamp_path(json_object_iter_key(at));
    return stamp == listing->stamp;
}

uint64_t fingerprint_read_version(const char *binary)
{
    uint64_t own = fingerprint_read_file(binary);
    struct listing *kept = NULL, fresh;
    if (own == 0)
        return 0;
    for (size_t i = 0; i < LISTINGS_MAX; i++)
        if (strcmp(listings[i].binary, binary) == 0)
            kept = &listings[i];
    if (kept && kept->own == own && kept->file_count > SMALL_FILES && is_listing_current(kept))
        return own + kept->sum;
    walk_folder(&fresh, binary);
    fresh.own = own;
    if (!kept && fresh.file_count > SMALL_FILES)
        kept = &listings[listing_count++ % LISTINGS_MAX];
    json_decref(kept ? kept->watched : fresh.watched);
    if (kept)
        *kept = fresh;
    return own + fresh.sum;
}
