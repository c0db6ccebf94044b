#include "node/backup/tree_compare.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/rights.h"
#include "node/backup/tree.h"
#include "node/home/places.h"
#include "proto/base/fnv.h"
#include "proto/base/text.h"

#define DEPTH_MAX 32
#define BLOCK_BYTES 512

/* A file or link that a walk has found. */
struct entry {
    int top;          /* the folder that is walked */
    const char *path; /* from there */
    struct statx about;
};

struct walk {
    const struct tree_part *part;
    bool (*visit)(void *owner, const struct entry *entry); /* false ends the walk */
    void *owner;
    int top;
    char path[PATH_MAX];
};

static bool walk_folder(struct walk *walk, int folder, int depth);

/* Visits a file or link, or descends into a folder. Returns false if a visit has ended the walk. */
static bool walk_entry(struct walk *walk, int folder, const char *name, int depth)
{
    struct entry entry = {.top = walk->top, .path = walk->path};
    size_t length = strlen(walk->path);
    bool goes_on = true;
    if (statx(folder, name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, &entry.about))
        return true;
    snprintf(walk->path + length, sizeof walk->path - length, "%s%s", depth ? "/" : "", name);
    if (S_ISDIR(entry.about.stx_mode) && depth < DEPTH_MAX) {
        int OPENED inner = disk_open_real_folder(folder, name);
        goes_on = inner < 0 || walk_folder(walk, inner, depth + 1);
    } else if (S_ISREG(entry.about.stx_mode) || S_ISLNK(entry.about.stx_mode)) {
        goes_on = walk->visit(walk->owner, &entry);
    }
    walk->path[length] = '\0';
    return goes_on;
}

/* Calls the walk's visit() for each file and link below an open folder. Returns false if a visit
 * has ended the walk. */
static bool walk_folder(struct walk *walk, int folder, int depth)
{
    DIR *LISTED list = disk_list(folder);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        bool counts = !tree_is_foreign(name) &&
                      strncmp(name, TREE_SAVED_LINK, strlen(TREE_SAVED_LINK)) != 0 &&
                      (depth > 0 || tree_takes(walk->part->without, walk->part->only, name));
        if (counts && !walk_entry(walk, folder, name, depth))
            return false;
    }
    return true;
}

/* Calls visit() for each file and symbolic link below the folder part->path, except for the names
 * that `part` excludes. Stops and returns false as soon as visit() does. */
static bool visit_files_recursively(const struct tree_part *part,
                                    bool (*visit)(void *, const struct entry *), void *owner)
{
    int OPENED top = disk_folder(part->path, NULL);
    struct walk walk = {.part = part, .visit = visit, .owner = owner, .top = top};
    return top < 0 || walk_folder(&walk, top, 0);
}

struct path_visit {
    bool (*visit)(void *owner, const char *path);
    void *owner;
};

static bool visit_path(void *owner, const struct entry *entry)
{
    const struct path_visit *paths = owner;
    return paths->visit(paths->owner, entry->path);
}

bool tree_visit_paths(const struct tree_part *part, bool (*visit)(void *owner, const char *path),
                      void *owner)
{
    return visit_files_recursively(part, visit_path, &(struct path_visit){visit, owner});
}

/* --- linked programs --- */

/* Keys, settings and logs are no part of a version, even if its folder has a link to them. */
int tree_open_linked_program(const char *folder, const char *path)
{
    char link[2 * PATH_MAX], target[PATH_MAX], root[PATH_MAX];
    struct stat about;
    snprintf(link, sizeof link, "%s/%s", folder, path);
    if (!disk_link(AT_FDCWD, link, target, sizeof target) || !realpath(link, target) ||
        !realpath(folder, root) || place_is_within(target, root) || stat(target, &about) != 0 ||
        !S_ISREG(about.st_mode) ||
        !((about.st_mode & S_IXUSR) || strstr(strrchr(target, '/'), ".so")))
        return -1;
    int file = open(target, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file < 0 || rights_may_copy(-1, file))
        return file;
    disk_close(&file);
    return -1;
}

struct version_visit {
    const char *folder;
    bool (*visit)(void *owner, const struct entry *entry);
    void *owner;
};

/* Passes an entry on to the visit at `owner`, with the facts of the file itself if it is a linked
 * program. */
static bool visit_behind_link(void *owner, const struct entry *entry)
{
    const struct version_visit *version = owner;
    struct entry behind = *entry;
    int OPENED file = tree_open_linked_program(version->folder, entry->path);
    bool is_linked = file >= 0 && statx(file, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME,
                                        &behind.about) == 0;
    return version->visit(version->owner, is_linked ? &behind : entry);
}

/* --- fingerprints --- */

/* Adds an entry's hash to the sum at `owner`. A sum does not depend on the order in which a folder
 * lists its entries. */
static bool add_to_fingerprint(void *owner, const struct entry *entry)
{
    char facts[PATH_MAX];
    if (!S_ISLNK(entry->about.stx_mode) || !disk_link(entry->top, entry->path, facts, sizeof facts))
        snprintf(facts, sizeof facts, "%llu %lld %u", entry->about.stx_size,
                 entry->about.stx_mtime.tv_sec, entry->about.stx_mtime.tv_nsec);
    *(uint64_t *)owner += fnv_add(fnv_add(text_hash(entry->path), "\n", 1), facts, strlen(facts));
    return true;
}

uint64_t tree_fingerprint(const struct tree_part *part)
{
    uint64_t sum = 0;
    (void)visit_files_recursively(part, add_to_fingerprint, &sum);
    return sum;
}

uint64_t tree_fingerprint_version(const struct tree_part *part)
{
    uint64_t sum = 0;
    struct version_visit version = {part->path, add_to_fingerprint, &sum};
    (void)visit_files_recursively(part, visit_behind_link, &version);
    return sum;
}

/* --- comparing --- */

/* Returns whether the open folder at `owner` has the entry with the same bytes or link target. */
static bool is_same_in_other(void *owner, const struct entry *entry)
{
    const int other = *(const int *)owner, flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    char our_target[PATH_MAX], their_target[PATH_MAX];
    if (disk_link(entry->top, entry->path, our_target, sizeof our_target))
        return disk_link(other, entry->path, their_target, sizeof their_target) &&
               strcmp(our_target, their_target) == 0;
    int OPENED ours = openat(entry->top, entry->path, flags);
    int OPENED theirs = openat(other, entry->path, flags);
    return file_have_same_bytes(ours, theirs);
}

/* Returns whether the open folder at `owner` has an entry with the same path. */
static bool exists_in_other(void *owner, const struct entry *entry)
{
    return faccessat(*(const int *)owner, entry->path, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

struct version_and_copy {
    const char *folder;
    int copy;
};

/* Returns whether the copy has the same entry, or a file with the bytes of this linked program. */
static bool is_same_in_copy(void *owner, const struct entry *entry)
{
    struct version_and_copy *both = owner;
    if (is_same_in_other(&both->copy, entry))
        return true;
    int OPENED linked = tree_open_linked_program(both->folder, entry->path);
    int OPENED saved =
        openat(both->copy, entry->path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    return file_have_same_bytes(linked, saved);
}

bool tree_equals(const struct tree_part *part, const char *other)
{
    const struct tree_part second = {other, part->without, part->only};
    int OPENED ours = disk_folder(part->path, NULL);
    int OPENED theirs = disk_folder(other, NULL);
    return ours >= 0 && theirs >= 0 && visit_files_recursively(&second, exists_in_other, &ours) &&
           visit_files_recursively(part, is_same_in_copy,
                                   &(struct version_and_copy){part->path, theirs});
}

static bool has_size_in_other(void *owner, const struct entry *entry)
{
    struct stat other;
    return fstatat(*(const int *)owner, entry->path, &other, AT_SYMLINK_NOFOLLOW) == 0 &&
           (uint64_t)other.st_size == entry->about.stx_size;
}

static bool is_linked_or_same_in_other(void *owner, const struct entry *entry)
{
    struct stat ours, other;
    return (fstatat(entry->top, entry->path, &ours, AT_SYMLINK_NOFOLLOW) == 0 &&
            fstatat(*(const int *)owner, entry->path, &other, AT_SYMLINK_NOFOLLOW) == 0 &&
            ours.st_dev == other.st_dev && ours.st_ino == other.st_ino) ||
           is_same_in_other(owner, entry);
}

bool tree_is_copy(const struct tree_part *part, const char *other)
{
    const struct tree_part second = {other, part->without, part->only};
    int OPENED ours = disk_folder(part->path, NULL);
    int OPENED theirs = disk_folder(other, NULL);
    return ours >= 0 && theirs >= 0 && visit_files_recursively(&second, exists_in_other, &ours) &&
           visit_files_recursively(part, has_size_in_other, &theirs) &&
           visit_files_recursively(part, is_linked_or_same_in_other, &theirs);
}

/* Returns whether the entry is in a folder named "cache", or is the same in the open folder at
 * `owner`. */
static bool is_cached_or_same_in_other(void *owner, const struct entry *entry)
{
    return strncmp(entry->path, "cache/", strlen("cache/")) == 0 ||
           strstr(entry->path, "/cache/") || is_same_in_other(owner, entry);
}

bool tree_is_contained(const struct tree_part *part, const char *other)
{
    int OPENED theirs = disk_folder(other, NULL);
    return theirs >= 0 && visit_files_recursively(part, is_cached_or_same_in_other, &theirs);
}

/* --- room --- */

/* Adds the file's disk usage to the total at `owner`, unless it has further hard links. */
static bool add_freed_bytes(void *owner, const struct entry *entry)
{
    if (entry->about.stx_nlink == 1)
        *(uint64_t *)owner += entry->about.stx_blocks * BLOCK_BYTES;
    return true;
}

uint64_t tree_freed_bytes(const struct tree_part *part)
{
    uint64_t bytes = 0;
    (void)visit_files_recursively(part, add_freed_bytes, &bytes);
    return bytes;
}

struct holding {
    int source;
    uint64_t bytes;
};

static bool add_held_bytes(void *owner, const struct entry *entry)
{
    struct holding *holding = owner;
    struct stat original;
    uint32_t links = entry->about.stx_nlink;
    if (links <= 1)
        holding->bytes += entry->about.stx_blocks * BLOCK_BYTES;
    else if (fstatat(holding->source, entry->path, &original, AT_SYMLINK_NOFOLLOW) != 0 ||
             original.st_ino != entry->about.stx_ino)
        holding->bytes += entry->about.stx_blocks * BLOCK_BYTES / links;
    return true;
}

uint64_t tree_count_held_bytes(const struct tree_part *part, const char *source)
{
    int OPENED folder = disk_folder(source, NULL);
    struct holding holding = {.source = folder};
    (void)visit_files_recursively(part, add_held_bytes, &holding);
    return holding.bytes;
}

/* --- changes --- */

struct change_search {
    struct timespec moment;
    int source;
};

static bool is_later(struct statx_timestamp time, struct timespec moment)
{
    return time.tv_sec > moment.tv_sec ||
           (time.tv_sec == moment.tv_sec && time.tv_nsec > moment.tv_nsec);
}

/* Returns whether an entry was neither written nor created after the search's moment, or can be an
 * unfinished copy from its source. Files out of an archive keep old modification times, so the
 * birth time counts too. Without one, ctime stands in, except at the top, where stagger itself
 * renames files. A modification time from the future proves nothing. */
static bool is_unchanged(void *owner, const struct entry *entry)
{
    const struct change_search *search = owner;
    const struct statx *about = &entry->about;
    struct stat original;
    bool changed = is_later(about->stx_mtime, search->moment) &&
                   is_later(about->stx_ctime, search->moment) &&
                   about->stx_mtime.tv_sec <= about->stx_ctime.tv_sec;
    if (about->stx_mask & STATX_BTIME)
        changed |= is_later(about->stx_btime, search->moment);
    else if (strchr(entry->path, '/'))
        changed |= is_later(about->stx_ctime, search->moment);
    return !changed || (search->source >= 0 &&
                        fstatat(search->source, entry->path, &original, AT_SYMLINK_NOFOLLOW) == 0 &&
                        (uint64_t)original.st_size >= about->stx_size);
}

bool tree_has_changed_since(const struct tree_part *part, struct timespec moment,
                            const char *source)
{
    int OPENED original = source ? disk_folder(source, NULL) : -1;
    struct change_search search = {moment, original};
    return !visit_files_recursively(part, is_unchanged, &search);
}

bool tree_has_version_changed_since(const struct tree_part *part, struct timespec moment)
{
    struct change_search search = {moment, -1};
    struct version_visit version = {part->path, is_unchanged, &search};
    return tree_has_changed_since(part, moment, NULL) ||
           !visit_files_recursively(part, visit_behind_link, &version);
}

bool tree_entry_has_changed_since(const char *folder, const char *name, struct timespec moment,
                                  const char *source)
{
    int OPENED top = disk_folder(folder, NULL);
    int OPENED original = source ? disk_folder(source, NULL) : -1;
    struct change_search search = {moment, original};
    struct walk walk = {.visit = is_unchanged, .owner = &search, .top = top};
    return top >= 0 && !walk_entry(&walk, top, name, 0);
}
