/* Extracts the binary from a download. That is the file itself, compressed or not; an archive
 * (tar or zip, compressed as libarchive knows it) with BIN/NAME, NAME or a single file; or a
 * Debian package, from which only NAME is taken.
 *
 * Only folders and regular files are created: links and devices are skipped. An archive with a path
 * that leads out of its folder is refused as a whole.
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

#define PATH_ROOM 1024
#define PIECE 65536
#define ENTRIES_MAX 10000
#define BIN "bin"
#define PACKED ".packed" /* the data archive within a Debian package */

enum wanted { ALL, PACKED_ONLY, PROGRAM_ONLY };

struct unpacking {
    int folder;
    const char *file, *program, *within;
    struct archive *archive;
    enum wanted wanted;
    int64_t bytes;
    uint32_t files;
    char only[PATH_ROOM]; /* the path to which the first file was extracted */
};

/* Sets the fault to `what`, followed by libarchive's last error. Returns false. */
static bool set_archive_fault(const struct unpacking *unpacking, const char *what,
                              struct fault *fault)
{
    const char *why = archive_error_string(unpacking->archive);
    return fault_set(fault, "%s: %.150s", what, why ? why : "unknown");
}

/* --- names --- */

/* Turns "./a//b/" and "/a/b" into "a/b"; "" is the folder itself. Returns false if the path has
 * ".." or is too long. */
static bool normalize_entry_path(const char *name, char out[PATH_ROOM])
{
    size_t length = 0;
    *out = '\0';
    if (!name)
        return false;
    for (size_t size; *name; name += size + (name[size] == '/')) {
        size = strcspn(name, "/");
        if ((size == 2 && strncmp(name, "..", 2) == 0) || length + size + 2 > PATH_ROOM)
            return false;
        if (size > 0 && !(size == 1 && *name == '.'))
            length += (size_t)snprintf(out + length, PATH_ROOM - length, "%s%.*s",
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

static bool create_parent_folders(int folder, const char *path, struct fault *fault)
{
    char part[PATH_ROOM];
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

/* Writes the current entry to a new file at `path`, and syncs it. */
static bool extract_to_file(struct unpacking *unpacking, const char *path, mode_t mode,
                            struct fault *fault)
{
    if (!create_parent_folders(unpacking->folder, path, fault))
        return false;
    int OPENED fd =
        openat(unpacking->folder, path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
    if (unpacking->files++ == 0)
        snprintf(unpacking->only, sizeof unpacking->only, "%s", path);
    return fd < 0 ? disk_fault(path, fault)
                  : copy_entry_data(unpacking, fd, fault) &&
                        (fsync(fd) == 0 || disk_fault(path, fault));
}

/* Extracts the entry if it is a regular file in the wanted folder. Fails if its path is not
 * safe. */
static bool extract_archive_entry(struct unpacking *unpacking, struct archive_entry *entry,
                                  struct fault *fault)
{
    char path[PATH_ROOM];
    const char *name = archive_entry_pathname(entry);
    mode_t type = archive_entry_filetype(entry);
    if (!normalize_entry_path(name, path))
        return fault_set(fault, "it is refused: \"%.100s\" leads out of its folder",
                         name ? name : "a name that is not text");
    const char *below = strip_folder_prefix(path, unpacking->within);
    if (!below || !*below || (type != AE_IFREG && type != 0) || archive_entry_hardlink(entry))
        return true;
    if (strcmp(below, unpacking->file) == 0)
        return fault_set(fault, "it is refused: stagger uses the name \"%.100s\" itself", path);
    return extract_to_file(unpacking, below, archive_entry_perm(entry) & 0111 ? 0755 : 0644, fault);
}

/* Extracts the entry only if it is the Debian package's data archive or, within that, the
 * binary, wherever it would be installed. */
static bool extract_package_entry(struct unpacking *unpacking, struct archive_entry *entry,
                                  struct fault *fault)
{
    const char *name = archive_entry_pathname(entry), *file = name ? launch_base_name(name) : NULL;
    if (!file || archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry))
        return true;
    if (unpacking->wanted == PACKED_ONLY)
        return strncmp(file, "data.tar", 8) != 0 || extract_to_file(unpacking, PACKED, 0644, fault);
    return strcmp(file, unpacking->program) != 0 || extract_to_file(unpacking, file, 0755, fault);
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
        if (!(unpacking->wanted == ALL ? extract_archive_entry
                                       : extract_package_entry)(unpacking, entry, fault))
            return false;
    }
    return fault_set(fault, "it is refused: it holds more than %d files", ENTRIES_MAX);
}

/* --- kinds of download --- */

/* Returns whether the file begins with `head`. */
static bool has_magic(int fd, const char *head)
{
    char text[32] = "";
    return pread(fd, text, strlen(head), 0) > 0 && memcmp(text, head, strlen(head)) == 0;
}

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
    if (unpacking->wanted == PACKED_ONLY)
        archive_read_support_format_ar(unpacking->archive);
    else
        archive_read_support_format_raw(unpacking->archive);
    bool good = (archive_read_open_fd(unpacking->archive, fd, PIECE) == ARCHIVE_OK ||
                 set_archive_fault(unpacking, "it cannot be unpacked", fault)) &&
                extract_all_entries(unpacking, fault);
    (void)archive_read_free(unpacking->archive);
    return good;
}

/* Extracts the package's data archive, and then the binary from that. */
static bool extract_debian_package(struct unpacking *unpacking, int fd, struct fault *fault)
{
    unpacking->wanted = PACKED_ONLY;
    if (!extract_archive(unpacking, fd, fault))
        return false;
    int OPENED packed = openat(unpacking->folder, PACKED, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (packed < 0)
        return fault_set(fault, "it is a package without contents");
    unpacking->wanted = PROGRAM_ONLY;
    unpacking->files = 0;
    return extract_archive(unpacking, packed, fault) &&
           (unlinkat(unpacking->folder, PACKED, 0) == 0 || disk_fault(PACKED, fault));
}

/* Hard-links a download that is not an archive as FILE.program, and counts that as the only
 * extracted file. */
static bool link_plain_binary(struct unpacking *unpacking, struct fault *fault)
{
    snprintf(unpacking->only, sizeof unpacking->only, "%s.program", unpacking->file);
    unpacking->files = 1;
    return linkat(unpacking->folder, unpacking->file, unpacking->folder, unpacking->only, 0) == 0 ||
           disk_fault(unpacking->only, fault);
}

/* --- choosing the binary --- */

static bool is_file(int folder, const char *path)
{
    struct stat about;
    return fstatat(folder, path, &about, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(about.st_mode);
}

/* Takes bin/NAME, NAME or the only extracted file as the binary, and makes it the executable
 * bin/NAME. */
static bool move_binary_into_bin(const struct unpacking *unpacking, struct fault *fault)
{
    int folder = unpacking->folder;
    char place[PATH_ROOM];
    snprintf(place, sizeof place, BIN "/%s", unpacking->program);
    const char *from = NULL;

    if (is_file(folder, place))
        from = place;
    else if (is_file(folder, unpacking->program))
        from = unpacking->program;
    else if (unpacking->files == 1)
        from = unpacking->only;
    if (!from)
        return fault_set(fault, "it holds neither " BIN "/%.64s nor %.64s", unpacking->program,
                         unpacking->program);
    return ((mkdirat(folder, BIN, 0755) == 0 || errno == EEXIST) &&
            renameat(folder, from, folder, place) == 0 && fchmodat(folder, place, 0755, 0) == 0 &&
            fsync(folder) == 0) ||
           disk_fault(place, fault);
}

bool unpack_binary(int folder, const char *file, const char *program,
                   const struct plan_info_source *source, struct fault *fault)
{
    struct unpacking unpacking = {
        .folder = folder, .file = file, .program = program, .within = source->folder};
    int OPENED fd = openat(folder, file, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return disk_fault(file, fault);
    bool plain = source->plain || has_magic(fd, "\177ELF") || has_magic(fd, "#!");
    bool good;

    if (plain)
        good = link_plain_binary(&unpacking, fault);
    else if (has_magic(fd, "!<arch>\ndebian-binary"))
        good = extract_debian_package(&unpacking, fd, fault);
    else
        good = extract_archive(&unpacking, fd, fault);
    return good && move_binary_into_bin(&unpacking, fault);
}
