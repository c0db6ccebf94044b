/* Writes an archive's files into a snapshot's folders (extract.h). */
#include "node/snapshot/extract.h"

#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "node/backup/tree.h"
#include "node/backup/tree_compare.h"
#include "node/base/disk.h"
#include "node/base/marked.h"
#include "node/base/secret.h"

#define HELD "held"
#define BY_HAND "Make room, or follow \"Replace the data by hand\" in MAINTENANCE.md"

static constexpr uint64_t MB = 1'000'000;
/* The node keeps writing, so it gets this part of its disk on top of disk_spare_bytes(). */
static constexpr uint64_t GROWTH_PART = 50;
static constexpr uint64_t GROWTH_MAX_BYTES = 2000 * MB;
static constexpr uint64_t SPARE_INODES_PART = 100;
/* After so much, the room is checked again and the disk begins to write. If the kernel chose that
 * moment, the node's own syncs would wait for gigabytes. */
static constexpr int64_t STRETCH_BYTES = (int64_t)8 << 20;
static constexpr int64_t SMALL_FILE_BYTES = (int64_t)256 << 10; /* those are left to the kernel */
static constexpr int64_t TAR_BLOCK_BYTES = 512;

/* --- room --- */

/* Returns how many bytes a snapshot can still take of a disk. It is negative if the node has less
 * than its share already. */
static int64_t measure_room(const struct statvfs *disk)
{
    const uint64_t growth = (uint64_t)disk->f_blocks / GROWTH_PART * disk->f_frsize;
    const uint64_t spare =
        disk_spare_bytes(disk) + (growth < GROWTH_MAX_BYTES ? growth : GROWTH_MAX_BYTES);
    return (int64_t)((uint64_t)disk->f_bavail * disk->f_frsize - spare);
}

static bool report_lack(const char *how_much, uint64_t bytes, struct fault *fault)
{
    return fault_set(fault,
                     "no room next to the present data: %s %" PRIu64 " MB are lacking. " BY_HAND,
                     how_much, bytes / MB + 1);
}

bool extract_check_room(const struct snapshot_sites *sites, uint64_t bytes, struct fault *fault)
{
    int64_t room = 0;
    for (size_t i = 0; i < sites->count; i++) {
        struct statvfs disk;
        bool is_counted = false;
        if (statvfs(sites->list[i].arriving, &disk) != 0 || disk.f_blocks == 0)
            return true;
        for (size_t j = 0; j < i; j++)
            is_counted |= place_is_same_mount(sites->list[i].arriving, sites->list[j].arriving);
        if (!is_counted && (i == 0 || measure_room(&disk) > 0))
            room += measure_room(&disk);
    }
    return room >= (int64_t)bytes || report_lack("at least", bytes - (uint64_t)room, fault);
}

/* Checks that the disk of an open file has room for its remaining bytes. What is lacking for the
 * rest of the archive is estimated by how its beginning was compressed. */
static bool check_room(const struct extraction *extraction, int file, int64_t bytes,
                       struct fault *fault)
{
    struct statvfs disk;
    if (fstatvfs(file, &disk) != 0 || disk.f_blocks == 0)
        return true;
    if (disk.f_favail < disk.f_files / SPARE_INODES_PART)
        return fault_set(fault,
                         "no room next to the present data: the disk has too few inodes. " BY_HAND);
    const int64_t room = measure_room(&disk);
    if (room >= bytes)
        return true;
    const double fetched = (double)extraction->fetched_bytes,
                 total = (double)extraction->total_bytes;
    const double rest = (double)extraction->written_bytes * (total - fetched) / fetched;
    return rest > (double)bytes ? report_lack("about", (uint64_t)rest - (uint64_t)room, fault)
                                : report_lack("at least", (uint64_t)bytes - (uint64_t)room, fault);
}

/* --- files --- */

bool extract_report_damage(struct archive *archive, struct fault *fault)
{
    const char *why = archive_error_string(archive);
    return fault_set(fault, "it is cut off or damaged: %.150s", why ? why : "unknown");
}

/* Creates the folders above a path, and with `is_folder` also the path itself. */
static bool make_folders(const char *path, bool is_folder, struct fault *fault)
{
    char part[PATH_MAX];
    const char *end = is_folder ? strchr(path, '\0') : strrchr(path, '/');
    for (const char *at = path + 1; at <= end; at++) {
        if (at != end && *at != '/')
            continue;
        (void)snprintf(part, sizeof part, "%.*s", (int)(at - path), path);
        if (!disk_allows(part, F_OK) && mkdir(part, 0755) != 0)
            return disk_fault(part, fault);
    }
    return true;
}

/* A later entry with the same name replaces the earlier one, as with tar. */
static int create_file(const char *path, struct fault *fault)
{
    constexpr int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC;
    int file = open(path, flags, 0644);
    if (file < 0 && errno == ENOENT) {
        if (!make_folders(path, false, fault))
            return -1;
        file = open(path, flags, 0644);
    }
    if (file < 0)
        (void)disk_fault(path, fault);
    return file;
}

/* Writes the present entry's bytes. The holes of a sparse file stay holes. */
static bool write_file(struct extraction *extraction, struct archive *archive, int64_t size,
                       const char *path, struct fault *fault)
{
    const void *bytes;
    size_t count;
    int64_t offset, end = 0, flushed = 0;
    int result, OPENED file = create_file(path, fault);
    if (file < 0 || !check_room(extraction, file, size, fault))
        return false;
    while ((result = archive_read_data_block(archive, &bytes, &count, &offset)) == ARCHIVE_OK) {
        if ((offset != end && lseek(file, offset, SEEK_SET) < 0) ||
            !secret_show(file, bytes, count))
            return disk_fault(path, fault);
        end = offset + (int64_t)count;
        extraction->written_bytes += count;
        if (end - flushed < STRETCH_BYTES && (end < size || size < SMALL_FILE_BYTES))
            continue;
        (void)sync_file_range(file, flushed, end - flushed, SYNC_FILE_RANGE_WRITE);
        flushed = end;
        if (end < size && !check_room(extraction, file, size - end, fault))
            return false;
    }
    if (result != ARCHIVE_EOF)
        return extract_report_damage(archive, fault);
    return end >= size || ftruncate(file, size) == 0 || disk_fault(path, fault);
}

/* --- what comes before the first database --- */

static const char *name_held(const struct extraction *extraction, const char *path,
                             char held[PATH_MAX])
{
    (void)snprintf(held, PATH_MAX, "%.3000s/" HELD "/%.1024s",
                   extraction->shape.sites->list->folder, path);
    return held;
}

static int open_parent(const char *path, struct fault *fault)
{
    char folder[PATH_MAX];
    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    return disk_folder(folder, fault);
}

struct placing {
    struct extraction *extraction;
    struct fault *fault;
};

/* Renames a held file to its place, if it has one. On a different disk that takes a copy. */
static bool place_held_file(void *owner, const char *path)
{
    const struct placing *placing = owner;
    struct fault *fault = placing->fault;
    char held[PATH_MAX], staged[PATH_MAX];
    struct stat about;
    const enum shape_answer answer =
        shape_place_entry(&placing->extraction->shape, path, false, staged, fault);
    if (answer != SHAPE_TAKE || !make_folders(staged, false, fault))
        return answer == SHAPE_LEAVE_OUT;
    if (rename(name_held(placing->extraction, path, held), staged) == 0)
        return true;
    if (errno != EXDEV || stat(held, &about) != 0)
        return disk_fault(staged, fault);
    int OPENED from = open_parent(held, fault);
    int OPENED to = from < 0 ? -1 : open_parent(staged, fault);
    return to >= 0 && check_room(placing->extraction, to, about.st_size, fault) &&
           tree_copy_file(from, to, strrchr(held, '/') + 1, fault);
}

/* Moves the held files to their places, and removes those that have none. */
static bool place_held_files(struct extraction *extraction, struct fault *fault)
{
    char top[PATH_MAX];
    return tree_visit_paths(&(struct tree_part){.path = name_held(extraction, "", top)},
                            place_held_file, &(struct placing){extraction, fault}) &&
           marked_remove(AT_FDCWD, extraction->shape.sites->list->folder, HELD,
                         &(struct mark_owner){.data = ""}, fault);
}

/* --- the archive --- */

static bool extract_entry(struct extraction *extraction, struct archive *archive,
                          struct archive_entry *entry, struct fault *fault)
{
    char path[SHAPE_PATH_MAX], staged[PATH_MAX];
    const bool is_folder = archive_entry_filetype(entry) == AE_IFDIR;
    const bool is_file =
        archive_entry_filetype(entry) == AE_IFREG && !archive_entry_hardlink(entry);
    if ((!is_folder && !is_file) || !shape_accept_name(archive_entry_pathname(entry), path))
        return true;
    const bool had_root = extraction->shape.has_root;
    const enum shape_answer answer =
        shape_place_entry(&extraction->shape, path, is_folder, staged, fault);
    if (answer == SHAPE_FAULT ||
        (extraction->shape.has_root && !had_root && !place_held_files(extraction, fault)))
        return false;
    if (answer == SHAPE_LEAVE_OUT || (answer == SHAPE_HOLD && is_folder))
        return true;
    if (answer == SHAPE_HOLD)
        name_held(extraction, path, staged);
    if (!is_folder)
        return write_file(extraction, archive, archive_entry_size(entry), staged, fault);
    int OPENED folder = make_folders(staged, true, fault) ? disk_folder(staged, fault) : -1;
    return folder >= 0 && check_room(extraction, folder, 0, fault);
}

bool extract_snapshot(struct extraction *extraction, struct archive *archive, struct fault *fault)
{
    struct archive_entry *entry;
    int result;
    while ((result = archive_read_next_header(archive, &entry)) != ARCHIVE_EOF) {
        if (result != ARCHIVE_OK && result != ARCHIVE_WARN)
            return extract_report_damage(archive, fault);
        if (!extract_entry(extraction, archive, entry, fault))
            return false;
    }
    /* libarchive takes it for the end if the bytes cease between two entries. */
    if (archive_filter_bytes(archive, 0) - archive_read_header_position(archive) < TAR_BLOCK_BYTES)
        return fault_set(fault, "it is cut off: the archive lacks its end");
    return shape_check_whole(&extraction->shape, fault);
}
