/* Extracts a download. That is the binary itself, compressed or not; an archive (tar or zip,
 * compressed as libarchive knows it); or a Debian package, whose /usr counts as the top.
 *
 * Only folders and regular files are created here: symbolic links are noted for layout.c, and
 * devices are skipped. An archive with a path that leads out of its folder is refused as a whole.
 */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/launch.h"
#include "node/base/secret.h"
#include "node/binary/internal.h"

#define PIECE 65536
#define ENTRIES_MAX 10000
#define PACKED "packed" /* in the draft: the data archive of a Debian package */
#define PLAIN "binary"  /* what a download that is no archive is called */

struct unpacking {
    int draft, folder; /* the latter is DRAFT_UNPACKED */
    const char *within;
    struct archive *archive;
    bool wants_packed; /* this is the outer archive of a package */
    int64_t bytes;
    struct unpacked result;
};

/* Sets the fault to `what`, followed by libarchive's last error. Returns false. */
static bool set_archive_fault(const struct unpacking *unpacking, const char *what,
                              struct fault *fault)
{
    const char *why = archive_error_string(unpacking->archive);
    return fault_set(fault, "%s: %.150s", what, why ? why : "unknown");
}

/* --- names --- */

bool unpack_normalize_path(const char *name, char out[UNPACK_PATH_MAX])
{
    size_t length = 0;
    *out = '\0';
    if (!name)
        return false;
    for (size_t size; *name; name += size + (name[size] == '/')) {
        size = strcspn(name, "/");
        if ((size == 2 && strncmp(name, "..", 2) == 0) || length + size + 2 > UNPACK_PATH_MAX)
            return false;
        if (size > 0 && !(size == 1 && *name == '.'))
            length += (size_t)snprintf(out + length, UNPACK_PATH_MAX - length, "%s%.*s",
                                       length > 0 ? "/" : "", (int)size, name);
    }
    return true;
}

/* Returns the part of `path` below `within`, or NULL if it is outside. */
static const char *strip_folder_prefix(const char *path, const char *within)
{
    size_t length = strlen(within);
    if (length == 0)
        return path;
    return strncmp(path, within, length) == 0 && path[length] == '/' ? path + length + 1 : NULL;
}

/* Returns where a package's file belongs in a version's folder, or NULL if the node does not run
 * with it, as with manuals and the system's settings. */
static const char *place_package_file(const char *path)
{
    const char *below = strip_folder_prefix(path, "usr/local");
    below = below ? below : strip_folder_prefix(path, "usr");
    below = below ? below : path;
    return strip_folder_prefix(below, "share") || strip_folder_prefix(below, "etc") ? NULL : below;
}

bool unpack_create_parents(int folder, const char *path, struct fault *fault)
{
    char part[UNPACK_PATH_MAX];
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        snprintf(part, sizeof part, "%.*s", (int)(slash - path), path);
        if (mkdirat(folder, part, 0755) != 0 && errno != EEXIST)
            return disk_fault(part, fault);
    }
    return true;
}

/* --- contents --- */

/* Copies the current entry's data to `fd`, within the limits of total size and disk space. */
static bool copy_entry_data(struct unpacking *unpacking, int fd, struct fault *fault)
{
    static char piece[PIECE];
    la_ssize_t size;
    while ((size = archive_read_data(unpacking->archive, piece, sizeof piece)) > 0) {
        unpacking->bytes += size;
        if (unpacking->bytes > FETCH_BYTES_MAX)
            return fault_set(fault, "it holds more than %lld MB",
                             (long long)(FETCH_BYTES_MAX / 1000000));
        if (!disk_has_room(fd, (uint64_t)size, fault))
            return false;
        if (!secret_show(fd, piece, (size_t)size))
            return fault_set(fault, "%s", strerror(errno));
    }
    return size == 0 || set_archive_fault(unpacking, "it is damaged", fault);
}

/* Returns whether the file begins with `head`. */
static bool has_magic(int fd, const char *head)
{
    char text[32] = "";
    return pread(fd, text, strlen(head), 0) > 0 && memcmp(text, head, strlen(head)) == 0;
}

static bool is_empty(int fd)
{
    char first;
    return pread(fd, &first, 1, 0) == 0;
}

static bool is_program(int fd)
{
    return has_magic(fd, "\177ELF") || has_magic(fd, "#!");
}

/* Writes the current entry to a new file at `path`, and syncs it. A program becomes executable in
 * any case, since many zip files have no modes. */
static bool extract_to_file(struct unpacking *unpacking, int folder, const char *path, mode_t mode,
                            struct fault *fault)
{
    int OPENED fd = openat(folder, path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
    if (fd < 0)
        return disk_fault(path, fault);
    if (!copy_entry_data(unpacking, fd, fault))
        return false;
    return ((!is_program(fd) || fchmod(fd, 0755) == 0) && fsync(fd) == 0) ||
           disk_fault(path, fault);
}

/* Returns whether macOS has added this entry to the folder that was packed. */
static bool is_macos_metadata(const char *path)
{
    const char *name = launch_base_name(path);
    return strip_folder_prefix(path, "__MACOSX") || strncmp(name, "._", 2) == 0 ||
           strcmp(name, ".DS_Store") == 0;
}

/* Returns where a normalized path of the archive is extracted to, or NULL if it is not wanted. */
static const char *place_entry(const struct unpacking *unpacking, const char *path)
{
    const char *below = strip_folder_prefix(path, unpacking->within);
    if (below && unpacking->result.is_package)
        below = place_package_file(below);
    return below && *below && !is_macos_metadata(path) ? below : NULL;
}

static void note_entry(struct unpacking *unpacking, const char *path, json_t *target)
{
    (void)json_object_set_new_nocheck(unpacking->result.entries, path, target);
}

/* Gives a file that was extracted before a second name. A link to anything else is skipped. */
static bool extract_hard_link(struct unpacking *unpacking, const char *path, const char *name,
                              struct fault *fault)
{
    char whole[UNPACK_PATH_MAX];
    const char *first = unpack_normalize_path(name, whole) ? place_entry(unpacking, whole) : NULL;
    if (!first || !json_is_null(json_object_get(unpacking->result.entries, first)) ||
        strcmp(first, path) == 0)
        return true;
    note_entry(unpacking, path, json_null());
    return linkat(unpacking->folder, first, unpacking->folder, path, 0) == 0 ||
           disk_fault(path, fault);
}

/* Extracts or notes the entry if it is in the wanted folder. Fails if its path is not safe. */
static bool extract_archive_entry(struct unpacking *unpacking, struct archive_entry *entry,
                                  struct fault *fault)
{
    char whole[UNPACK_PATH_MAX];
    const char *name = archive_entry_pathname(entry), *target = archive_entry_symlink(entry);
    mode_t type = archive_entry_filetype(entry);
    if (!unpack_normalize_path(name, whole))
        return fault_set(fault, "it is refused: \"%.100s\" leads out of its folder",
                         name ? name : "a name that is not text");
    const char *path = place_entry(unpacking, whole);
    if (!path || (type != AE_IFREG && type != AE_IFLNK && type != 0))
        return true;
    if (!unpack_create_parents(unpacking->folder, path, fault))
        return false;
    if (archive_entry_hardlink(entry))
        return extract_hard_link(unpacking, path, archive_entry_hardlink(entry), fault);
    if (type == AE_IFLNK) {
        if (!json_object_get(unpacking->result.entries, path))
            note_entry(unpacking, path, json_string_nocheck(target ? target : ""));
        return true;
    }
    note_entry(unpacking, path, json_null());
    return extract_to_file(unpacking, unpacking->folder, path,
                           archive_entry_perm(entry) & 0111 ? 0755 : 0644, fault);
}

/* Extracts the entry only if it is the Debian package's data archive. */
static bool extract_package_entry(struct unpacking *unpacking, struct archive_entry *entry,
                                  struct fault *fault)
{
    const char *name = archive_entry_pathname(entry);
    return !name || strncmp(launch_base_name(name), "data.tar", strlen("data.tar")) != 0 ||
           extract_to_file(unpacking, unpacking->draft, PACKED, 0644, fault);
}

static bool extract_all_entries(struct unpacking *unpacking, struct fault *fault)
{
    struct archive_entry *entry;
    for (uint32_t i = 0; i < ENTRIES_MAX; i++) {
        int result = archive_read_next_header(unpacking->archive, &entry);
        if (result == ARCHIVE_EOF)
            return true;
        if (result < ARCHIVE_WARN)
            return set_archive_fault(unpacking, "it cannot be unpacked", fault);
        if (!(unpacking->wants_packed ? extract_package_entry
                                      : extract_archive_entry)(unpacking, entry, fault))
            return false;
    }
    return fault_set(fault, "it is refused: it holds more than %d files", ENTRIES_MAX);
}

/* --- kinds of download --- */

/* Extracts the archive in `fd`. libarchive's "raw" format accepts any other file, as one entry
 * named "data". */
static bool extract_archive(struct unpacking *unpacking, int fd, struct fault *fault)
{
    unpacking->archive = archive_read_new();
    if (!unpacking->archive)
        return fault_set(fault, "memory is short");
    archive_read_support_filter_all(unpacking->archive);
    archive_read_support_format_tar(unpacking->archive);
    archive_read_support_format_zip(unpacking->archive);
    if (unpacking->wants_packed)
        archive_read_support_format_ar(unpacking->archive);
    else
        archive_read_support_format_raw(unpacking->archive);
    bool good = (archive_read_open_fd(unpacking->archive, fd, PIECE) == ARCHIVE_OK ||
                 set_archive_fault(unpacking, "it cannot be unpacked", fault)) &&
                extract_all_entries(unpacking, fault);
    (void)archive_read_free(unpacking->archive);
    return good;
}

/* Extracts the package's data archive, and then the files from that. */
static bool extract_debian_package(struct unpacking *unpacking, int fd, struct fault *fault)
{
    unpacking->wants_packed = unpacking->result.is_package = true;
    unpacking->within = "";
    if (!extract_archive(unpacking, fd, fault))
        return false;
    int OPENED packed = openat(unpacking->draft, PACKED, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (packed < 0)
        return fault_set(fault, "it is a package without contents");
    unpacking->wants_packed = false;
    return extract_archive(unpacking, packed, fault);
}

/* Counts a download that is not an archive as the only extracted file. */
static bool take_plain_binary(struct unpacking *unpacking, struct fault *fault)
{
    note_entry(unpacking, PLAIN, json_null());
    return renameat(unpacking->draft, DRAFT_DOWNLOAD, unpacking->folder, PLAIN) == 0 ||
           disk_fault(PLAIN, fault);
}

bool unpack_version(const struct fetch *fetch, int draft, const struct plan_info_source *source,
                    struct fault *fault)
{
    int OPENED fd = openat(draft, DRAFT_DOWNLOAD, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || mkdirat(draft, DRAFT_UNPACKED, 0755) != 0)
        return disk_fault(DRAFT_UNPACKED, fault);
    int OPENED folder = disk_folder_at(draft, DRAFT_UNPACKED, fault);
    if (folder < 0)
        return false;
    struct unpacking unpacking = {.draft = draft,
                                  .folder = folder,
                                  .within = source->folder,
                                  .result = {.entries = json_object()}};
    bool good;

    if (source->plain || is_program(fd) || is_empty(fd))
        good = take_plain_binary(&unpacking, fault);
    else if (has_magic(fd, "!<arch>\ndebian-binary"))
        good = extract_debian_package(&unpacking, fd, fault);
    else
        good = extract_archive(&unpacking, fd, fault);
    good = good && layout_make_version(fetch, draft, &unpacking.result, fault);
    json_decref(unpacking.result.entries);
    return good;
}
