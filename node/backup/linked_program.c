#include "node/backup/linked_program.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/backup/copy.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/rights.h"

#define LINK_NAME_MAX (NAME_MAX + sizeof TREE_SAVED_LINK)

struct linking {
    const char *version; /* its folder */
    int copy;
    struct fault *fault;
};

/* An entry of the copy. */
struct copied_entry {
    char folder[PATH_MAX]; /* from the top of the copy */
    const char *name;
    char saved_link[LINK_NAME_MAX];
};

static void split_path(const char *path, struct copied_entry *entry)
{
    const char *slash = strrchr(path, '/');
    entry->name = slash ? slash + 1 : path;
    snprintf(entry->folder, sizeof entry->folder, "./%.*s", (int)(entry->name - path), path);
    snprintf(entry->saved_link, sizeof entry->saved_link, TREE_SAVED_LINK "%s", entry->name);
}

/* Renames the copied link if `path` is a linked program, and copies the file into its place. */
static bool save_program(void *owner, const char *path)
{
    const struct linking *work = owner;
    struct copied_entry entry;
    struct copy files = {.plain = true};
    struct stat about;
    int OPENED program = tree_open_linked_program(work->version, path);
    if (program < 0)
        return true;
    split_path(path, &entry);
    int OPENED folder = disk_folder_at(work->copy, entry.folder, NULL);
    if (folder < 0 || fstat(program, &about) != 0 ||
        renameat(folder, entry.name, folder, entry.saved_link) != 0)
        return disk_fault(path, work->fault);
    const struct timespec times[] = {about.st_atim, about.st_mtim};
    bool good =
        disk_has_room(folder, (uint64_t)about.st_size, work->fault) &&
        copy_open_file(&files, program, folder, entry.name, work->fault) &&
        ((utimensat(folder, entry.name, times, AT_SYMLINK_NOFOLLOW) == 0 && fsync(folder) == 0) ||
         disk_fault(path, work->fault)) &&
        copy_sync(&files, work->fault);
    copy_close(&files);
    return good;
}

bool linked_program_save(const struct tree_part *version, int copy, struct fault *fault)
{
    return tree_visit_paths(version, save_program, &(struct linking){version->path, copy, fault});
}

/* Returns whether a link with this text, once it is in the version's folder, would point to the
 * bytes of the entry in the open `folder`. */
static bool points_to_saved_bytes(const struct linking *work, const struct copied_entry *entry,
                                  int folder, const char *text)
{
    char target[3 * PATH_MAX];
    struct stat about;
    if (*text == '/')
        snprintf(target, sizeof target, "%s", text);
    else
        snprintf(target, sizeof target, "%s/%s%s", work->version, entry->folder, text);
    if (stat(target, &about) != 0 || !S_ISREG(about.st_mode))
        return false;
    int OPENED present = open(target, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int OPENED saved = openat(folder, entry->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    return present >= 0 && saved >= 0 && rights_may_copy(-1, present) &&
           file_have_same_bytes(present, saved);
}

/* Moves the saved link of the file `path` back into its place, or removes it, if there is one. */
static bool settle_saved_link(void *owner, const char *path)
{
    const struct linking *work = owner;
    struct copied_entry entry;
    char text[PATH_MAX];
    split_path(path, &entry);
    int OPENED folder = disk_folder_at(work->copy, entry.folder, NULL);
    if (!disk_link(folder, entry.saved_link, text, sizeof text))
        return true;
    bool good = points_to_saved_bytes(work, &entry, folder, text)
                    ? renameat(folder, entry.saved_link, folder, entry.name) == 0
                    : unlinkat(folder, entry.saved_link, 0) == 0;
    return (good && fsync(folder) == 0) || disk_fault(path, work->fault);
}

bool linked_program_put_back(const char *staged, const char *live, struct fault *fault)
{
    int OPENED copy = disk_folder(staged, fault);
    return copy >= 0 && tree_visit_paths(&(struct tree_part){staged, NULL, NULL}, settle_saved_link,
                                         &(struct linking){live, copy, fault});
}
