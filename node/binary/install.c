/* Moves a finished version from the draft into cosmovisor's tree, where its folder can exist
 * already, with files of the operator's or of an earlier download (F3 and F5 of fetch.h).
 *
 *     no folder yet     it is renamed into place
 *     a binary alone    it is exchanged with the old one, and nothing else is touched
 *     anything more     what has to stay is linked into the new folder, and the two are exchanged
 *
 * bin/.files lists what came with the binary, with sizes and times. A file that is not in that
 * list, or has changed since, is the operator's. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/backup/tree.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/binary/internal.h"
#include "proto/base/input.h"

#define ASIDE ".replaced"
#define SWAPPED "swapped.stagger"
#define FILE_LIST_MAX ((size_t)16 << 20)
#define LINE_MAX_BYTES (COSMOVISOR_PATH_MAX + 64)

struct installing {
    const struct fetch *fetch;
    int tree, draft;
    const char *folder;           /* of the version, in the tree */
    char binary[UNPACK_PATH_MAX]; /* "bin/NAME" */
    char *earlier;                /* the text of the old folder's bin/.files; NULL: it has none */
    json_t *set_aside;            /* the operator's files that got a different name */
};

static struct installing describe_installing(const struct fetch_draft *draft)
{
    struct installing installing = {
        .fetch = draft->fetch, .tree = draft->tree, .draft = draft->fd, .folder = draft->folder};
    snprintf(installing.binary, sizeof installing.binary, "bin/%s", draft->fetch->tree->name);
    return installing;
}

/* Returns whether this is the binary, or one of stagger's notes about it. */
static bool is_binary_or_note(const struct installing *installing, const char *path)
{
    return strcmp(path, installing->binary) == 0 || strcmp(path, INSTALL_NOTE) == 0 ||
           strcmp(path, INSTALL_FILE_LIST) == 0;
}

/* --- the list of what came with the binary --- */

/* Writes a file's line of the list, between two line breaks. */
static void format_list_line(const char *path, const struct stat *about, char line[LINE_MAX_BYTES])
{
    snprintf(line, LINE_MAX_BYTES, "\n%lld %lld.%09ld %s\n", (long long)about->st_size,
             (long long)about->st_mtim.tv_sec, about->st_mtim.tv_nsec, path);
}

/* Writes the lines for the folder `name` and all below it, and syncs each folder. `path` is where
 * that lies in the version. */
static bool list_folder(const struct installing *installing, int above, const char *name,
                        const char *path, FILE *out, struct fault *fault)
{
    DIR *LISTED folder = fdopendir(disk_open_real_folder(above, name));
    char below[COSMOVISOR_PATH_MAX], line[LINE_MAX_BYTES];
    struct stat about;
    for (const char *entry; (entry = disk_next(folder)) != NULL;) {
        if (!disk_join_path(below, path, entry, fault))
            return false;
        if (fstatat(dirfd(folder), entry, &about, AT_SYMLINK_NOFOLLOW) != 0)
            return disk_fault(below, fault);
        if (S_ISDIR(about.st_mode) &&
            !list_folder(installing, dirfd(folder), entry, below, out, fault))
            return false;
        format_list_line(below, &about, line);
        if (!S_ISDIR(about.st_mode) && !is_binary_or_note(installing, below) &&
            !strchr(below, '\n'))
            fputs(line + (ftell(out) > 0), out);
    }
    return (folder && fsync(dirfd(folder)) == 0) || disk_fault(name, fault);
}

/* Writes bin/.files in the draft, unless the binary has come alone. */
static bool write_file_list(const struct installing *installing, bool *is_alone,
                            struct fault *fault)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    assert(out);
    bool good = list_folder(installing, installing->draft, DRAFT_VERSION, "", out, fault);
    (void)fclose(out);
    *is_alone = size == 0;
    good = good &&
           (*is_alone || install_write_note(installing->draft, INSTALL_FILE_LIST, text, fault));
    free(text);
    return good;
}

bool install_write_note(int draft, const char *path, const char *text, struct fault *fault)
{
    char whole[UNPACK_PATH_MAX];
    snprintf(whole, sizeof whole, DRAFT_VERSION "/%s", path);
    int OPENED fd = openat(draft, whole, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    return (fd >= 0 && dprintf(fd, "%s", text) > 0 && fsync(fd) == 0) || disk_fault(path, fault);
}

/* Returns the text of the old folder's bin/.files, to be freed; NULL if it has none. */
static char *read_file_list(const struct installing *installing)
{
    char path[COSMOVISOR_PATH_MAX], error[INPUT_ERROR_MAX], *text;
    size_t size;
    snprintf(path, sizeof path, "%s/cosmovisor/%s/" INSTALL_FILE_LIST,
             installing->fetch->tree->home, installing->folder);
    return input_file(path, FILE_LIST_MAX, true, &text, &size, error) ? text : NULL;
}

static bool came_with_old_binary(const struct installing *installing, const char *path,
                                 const struct stat *about)
{
    char line[LINE_MAX_BYTES];
    format_list_line(path, about, line);
    return installing->earlier && strstr(installing->earlier, line);
}

/* --- carrying the operator's files over --- */

/* Returns whether two folders have a regular file of this name with the same bytes. */
static bool have_same_file(int one, int other, const char *name)
{
    uint8_t hashes[2][HASH_SIZE];
    for (size_t i = 0; i < 2; i++) {
        int OPENED fd =
            openat(i == 0 ? one : other, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        struct stat about;
        if (fd < 0 || fstat(fd, &about) != 0 || !S_ISREG(about.st_mode) ||
            !file_hash(fd, hashes[i], NULL))
            return false;
    }
    return memcmp(hashes[0], hashes[1], HASH_SIZE) == 0;
}

/* Writes the name under which an entry of the old folder stays: its own if the new folder has that
 * free, or else NAME.replaced, with a number if it is needed. */
static void choose_kept_name(const struct installing *installing, int from, int to,
                             const char *path, char name[UNPACK_PATH_MAX])
{
    const char *slash = strrchr(path, '/'), *own = slash ? slash + 1 : path;
    struct stat about;
    snprintf(name, UNPACK_PATH_MAX, "%.300s", own);
    for (unsigned i = 1; fstatat(to, name, &about, AT_SYMLINK_NOFOLLOW) == 0 ||
                         (i > 1 && fstatat(from, name, &about, AT_SYMLINK_NOFOLLOW) == 0);
         i++)
        snprintf(name, UNPACK_PATH_MAX, i == 1 ? "%.300s" ASIDE : "%.300s" ASIDE "-%u", own, i);
    if (strcmp(name, own) != 0)
        (void)json_object_set_new_nocheck(installing->set_aside, path, json_string_nocheck(name));
}

/* Gives a file or link of the old folder a name in the new one. Linux links no file of a different
 * user that we cannot write, so that is copied. */
static bool keep_file(int from, const char *name, int to, const char *kept, struct fault *fault)
{
    char target[COSMOVISOR_PATH_MAX];
    if (linkat(from, name, to, kept, 0) == 0)
        return true;
    if (disk_link(from, name, target, sizeof target))
        return symlinkat(target, to, kept) == 0 || disk_fault(name, fault);
    errno = EPERM;
    return strcmp(name, kept) == 0 ? tree_copy_file(from, to, name, fault)
                                   : disk_fault(name, fault);
}

static bool carry_folder(const struct installing *installing, int from, int to, const char *path,
                         struct fault *fault);

/* Carries a folder of the old version into the new one's folder of that name, which is created if
 * it is missing. */
static bool carry_subfolder(const struct installing *installing, int from, int to, const char *name,
                            const char *path, struct fault *fault)
{
    char kept[UNPACK_PATH_MAX];
    struct stat about;
    int OPENED source = disk_open_real_folder(from, name);
    int OPENED target = disk_open_real_folder(to, name);
    if (source < 0 || fstat(source, &about) != 0)
        return disk_fault(path, fault);
    if (target < 0) {
        choose_kept_name(installing, from, to, path, kept);
        if (mkdirat(to, kept, S_IRWXU) == 0)
            target = disk_open_real_folder(to, kept);
    }
    if (target < 0 || fchmod(target, (about.st_mode & 07777) | S_IRWXU) != 0)
        return disk_fault(path, fault);
    return carry_folder(installing, source, target, path, fault);
}

/* Links everything of the open folder `from` that has to stay into `to`. The old folder is removed
 * afterwards, so all of it has to be ours, and on one file system. */
static bool carry_folder(const struct installing *installing, int from, int to, const char *path,
                         struct fault *fault)
{
    char below[COSMOVISOR_PATH_MAX], kept[UNPACK_PATH_MAX];
    struct stat about;
    if (disk_mount_id(from, ".") != disk_mount_id(to, "."))
        return fault_set(fault, "%.200s is a mount point", *path ? path : "it");
    if (faccessat(from, ".", W_OK | X_OK, AT_EACCESS) != 0)
        return fault_set(fault, "%.200s cannot be written to: give it to the node's user",
                         *path ? path : "it");
    DIR *LISTED folder = fdopendir(disk_open_real_folder(from, "."));
    for (const char *name; (name = disk_next(folder)) != NULL;) {
        if (!disk_join_path(below, path, name, fault))
            return false;
        if (fstatat(from, name, &about, AT_SYMLINK_NOFOLLOW) != 0)
            return disk_fault(below, fault);
        if (S_ISDIR(about.st_mode)) {
            if (!carry_subfolder(installing, from, to, name, below, fault))
                return false;
        } else if (!is_binary_or_note(installing, below) &&
                   !came_with_old_binary(installing, below, &about) &&
                   !have_same_file(from, to, name)) {
            choose_kept_name(installing, from, to, below, kept);
            if (!keep_file(from, name, to, kept, fault))
                return false;
        }
    }
    return (folder && fsync(to) == 0) || disk_fault(path, fault);
}

static void report_set_aside(const struct installing *installing)
{
    struct fault line; /* which makes the names safe to print */
    const char *path;
    json_t *name;
    json_object_foreach(installing->set_aside, path, name)
    {
        (void)fault_set(&line, "the version has its own %.150s: yours is kept as %.150s", path,
                        json_string_value(name));
        installing->fetch->say(line.text);
    }
}

/* --- before anything is replaced --- */

bool install_check_place(int tree, const char *folder, struct fault *fault)
{
    struct stat about;
    if (fstatat(tree, folder, &about, AT_SYMLINK_NOFOLLOW) != 0)
        return errno != ENOTDIR || disk_fault(folder, fault);
    return S_ISDIR(about.st_mode) || fault_set(fault, "%.200s: it is a link or a file", folder);
}

/* Returns whether only the binary of the version's present folder is replaced. The operator's
 * binary alone is a patch, which keeps the libraries of the previous one; a plan's is a different
 * release. */
static bool replaces_only_binary(const struct installing *installing, bool is_alone)
{
    return is_alone && (installing->fetch->replace_existing || !installing->earlier);
}

/* A folder whose files are linked for the try. */
struct linked_folder {
    char path[COSMOVISOR_PATH_MAX];
    const struct installing *leaving; /* what came with its old binary is left out; or NULL */
    bool is_in_tree;
};

/* Gives the entry `name` of `from` a hard link in `to`, unless the name is taken. It gets a
 * symbolic one if that fails, or if it is itself a link that leads somewhere only from its place in
 * the tree. */
static void link_file(const struct linked_folder *source, int from, int to, const char *name,
                      const char *path)
{
    char whole[COSMOVISOR_PATH_MAX];
    bool is_linked = linkat(from, name, to, name, 0) == 0;
    if (is_linked && (!source->is_in_tree || faccessat(to, name, F_OK, 0) == 0))
        return;
    if (is_linked)
        (void)unlinkat(to, name, 0);
    if (snprintf(whole, sizeof whole, "%s/%s", source->path, path) < (int)sizeof whole)
        (void)!symlinkat(whole, to, name);
}

/* Links everything in the open folder `from` into `to`. `path` is where that lies in the source. */
static void link_missing_files(const struct linked_folder *source, int from, const char *path,
                               int to)
{
    char below[COSMOVISOR_PATH_MAX];
    struct stat about;
    DIR *LISTED folder = fdopendir(disk_open_real_folder(from, "."));
    for (const char *name; (name = disk_next(folder)) != NULL;) {
        if (!disk_join_path(below, path, name, NULL))
            continue;
        int OPENED inner = disk_open_real_folder(from, name);
        if (inner >= 0)
            (void)mkdirat(to, name, 0755);
        else if (!source->leaving || fstatat(from, name, &about, AT_SYMLINK_NOFOLLOW) != 0 ||
                 !came_with_old_binary(source->leaving, below, &about))
            link_file(source, from, to, name, below);
        int OPENED target = inner >= 0 ? disk_open_real_folder(to, name) : -1;
        if (target >= 0)
            link_missing_files(source, inner, below, target);
    }
}

/* The folder for the try is called as in the tree, so that version_env.h finds its libraries. */
bool install_stage(struct fetch_draft *draft, struct fault *fault)
{
    struct installing installing = describe_installing(draft);
    struct linked_folder source = {.leaving = NULL};
    snprintf(source.path, sizeof source.path, "%s/", draft->folder);
    if (!write_file_list(&installing, &draft->is_alone, fault) ||
        !unpack_create_parents(draft->fd, source.path, fault))
        return false;
    int OPENED tried = disk_folder_at(draft->fd, draft->folder, fault);
    int OPENED version = disk_folder_at(draft->fd, DRAFT_VERSION, fault);
    int OPENED old = disk_open_real_folder(draft->tree, draft->folder);
    if (tried < 0 || version < 0 || !disk_join_path(source.path, draft->path, DRAFT_VERSION, fault))
        return false;
    link_missing_files(&source, version, "", tried);
    installing.earlier = read_file_list(&installing);
    source.leaving = replaces_only_binary(&installing, draft->is_alone) ? NULL : &installing;
    source.is_in_tree = true;
    snprintf(source.path, sizeof source.path, "%s/cosmovisor/%s", draft->fetch->tree->home,
             draft->folder);
    link_missing_files(&source, old, "", tried);
    free(installing.earlier);
    snprintf(draft->binary, sizeof draft->binary, "%.3000s/%s/bin/%s", draft->path, draft->folder,
             draft->fetch->tree->name);
    return true;
}

uint64_t install_measure_draft(int draft)
{
    uint64_t bytes = 0;
    struct stat about;
    DIR *LISTED folder = fdopendir(disk_open_real_folder(draft, "."));
    for (const char *name; (name = disk_next(folder)) != NULL;) {
        int OPENED below = disk_open_real_folder(draft, name);
        if (below >= 0)
            bytes += install_measure_draft(below);
        else if (fstatat(draft, name, &about, AT_SYMLINK_NOFOLLOW) == 0)
            bytes += (uint64_t)about.st_size / (about.st_nlink > 1 ? about.st_nlink : 1);
    }
    return bytes;
}

/* --- the three ways --- */

static bool exchange_folders(const struct installing *installing, int old, struct fault *fault)
{
    int OPENED version = disk_folder_at(installing->draft, DRAFT_VERSION, fault);
    struct stat about;
    if (version < 0 || !carry_folder(installing, old, version, "", fault))
        return false;
    if (fstat(old, &about) != 0 || fchmod(version, about.st_mode & 07777) != 0 ||
        renameat2(installing->draft, DRAFT_VERSION, installing->tree, installing->folder,
                  RENAME_EXCHANGE) != 0)
        return disk_fault("it cannot be exchanged", fault);
    report_set_aside(installing);
    return true;
}

/* Exchanges the file `path` of two open folders; one of them can lack it. A file system that cannot
 * exchange needs a hard link to keep the file of `old`, which is lost if it has none either. */
static bool exchange_files(int version, int old, const char *path)
{
    struct stat about;
    if (fstatat(old, path, &about, AT_SYMLINK_NOFOLLOW) != 0)
        return renameat(version, path, old, path) == 0;
    if (S_ISDIR(about.st_mode)) {
        errno = EISDIR;
        return false;
    }
    if (faccessat(version, path, F_OK, AT_SYMLINK_NOFOLLOW) != 0)
        return renameat(old, path, version, path) == 0;
    if (renameat2(version, path, old, path, RENAME_EXCHANGE) == 0)
        return true;
    (void)!linkat(old, path, version, SWAPPED, 0);
    if (renameat(version, path, old, path) != 0)
        return false;
    (void)renameat(version, SWAPPED, version, path);
    return true;
}

/* Exchanges the binary and its note with those of the old folder. Their order leaves no plan's
 * binary that looks like the operator's, whenever the process is killed. */
static bool exchange_binary(const struct installing *installing, bool is_undoing,
                            struct fault *fault)
{
    int OPENED version = disk_folder_at(installing->draft, DRAFT_VERSION, fault);
    int OPENED old = disk_open_real_folder(installing->tree, installing->folder);
    int OPENED bin = disk_open_real_folder(old, "bin");
    bool is_note_first = is_undoing ? faccessat(version, installing->binary, F_OK, 0) == 0
                                    : faccessat(old, installing->binary, F_OK, 0) != 0;
    const char *first = is_note_first ? INSTALL_NOTE : installing->binary;
    const char *second = is_note_first ? installing->binary : INSTALL_NOTE;
    if (!exchange_files(version, old, first))
        return disk_fault(first, fault);
    if (exchange_files(version, old, second)) {
        (void)fsync(bin);
        return true;
    }
    (void)disk_fault(second, fault);
    (void)exchange_files(version, old, first);
    return false;
}

/* Installs into the version's existing folder. Returns how, or FETCH_NOT_PLACED with a fault. */
static enum fetch_way install_over_folder(struct installing *installing, bool is_alone,
                                          struct fault *fault)
{
    int OPENED old = disk_open_real_folder(installing->tree, installing->folder);
    if (old < 0) {
        (void)(errno == ENOTDIR || errno == ELOOP ? fault_set(fault, "it is a link or a file")
                                                  : disk_fault("it cannot be opened", fault));
        return FETCH_NOT_PLACED;
    }
    int OPENED bin = disk_open_real_folder(old, "bin");
    installing->earlier = read_file_list(installing);
    installing->set_aside = json_object();
    enum fetch_way way = bin >= 0 && replaces_only_binary(installing, is_alone) ? FETCH_BINARY_ALONE
                                                                                : FETCH_EXCHANGED;
    bool good = way == FETCH_BINARY_ALONE ? exchange_binary(installing, false, fault)
                                          : exchange_folders(installing, old, fault);
    json_decref(installing->set_aside);
    free(installing->earlier);
    return good ? way : FETCH_NOT_PLACED;
}

static bool sync_tree(int tree, struct fault *fault)
{
    int OPENED upgrades = openat(tree, "upgrades", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return (upgrades >= 0 && fsync(upgrades) == 0 && fsync(tree) == 0) ||
           disk_fault("upgrades", fault);
}

bool install_version(struct fetch_draft *draft, struct fault *fault)
{
    struct installing installing = describe_installing(draft);
    struct fault ignored;
    if (mkdirat(draft->tree, "upgrades", 0755) != 0 && errno != EEXIST)
        return disk_fault("upgrades", fault);
    if (renameat(draft->fd, DRAFT_VERSION, draft->tree, draft->folder) == 0)
        draft->way = FETCH_NEW_FOLDER;
    else if (errno == ENOTEMPTY || errno == EEXIST || errno == ENOTDIR)
        draft->way = install_over_folder(&installing, draft->is_alone, fault);
    else
        return disk_fault(draft->folder, fault);
    if (draft->way == FETCH_NOT_PLACED)
        return fault_within(fault, draft->folder);
    if (sync_tree(draft->tree, fault))
        return true;
    (void)!install_undo(draft, &ignored);
    return false;
}

bool install_undo(struct fetch_draft *draft, struct fault *fault)
{
    const struct installing installing = describe_installing(draft);
    unsigned flags = draft->way == FETCH_EXCHANGED ? RENAME_EXCHANGE : 0;
    assert(draft->way != FETCH_NOT_PLACED);
    if (draft->way == FETCH_BINARY_ALONE)
        return exchange_binary(&installing, true, fault);
    if (renameat2(draft->tree, draft->folder, draft->fd, DRAFT_VERSION, flags) != 0)
        return disk_fault(draft->folder, fault);
    return sync_tree(draft->tree, fault);
}
