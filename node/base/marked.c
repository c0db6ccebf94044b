#include "node/base/marked.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/rights.h"

#define DEPTH_MAX 200

const struct mark_owner marked_duplicate = {.data = ""};

/* --- marks --- */

bool marked_read(int above, const char *name, struct mark *mark)
{
    char text[sizeof *mark];
    int OPENED folder = disk_open_real_folder(above, name);
    int OPENED file =
        folder < 0 ? -1 : openat(folder, MARK_NAME, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = file < 0 ? -1 : read(file, text, sizeof text - 1);
    text[size > 0 ? size : 0] = '\0';
    size_t first = strcspn(text, "\n");
    snprintf(mark->label, sizeof mark->label, "%.*s", (int)first, text);
    snprintf(mark->data, sizeof mark->data, "%.*s", PATH_MAX - 1,
             text + first + (text[first] == '\n'));
    return *mark->data != '\0';
}

bool marked_is_ours(int above, const char *name, const struct mark_owner *owner)
{
    struct mark mark;
    if (!marked_read(above, name, &mark))
        return false;
    if (strcmp(mark.data, owner->data) == 0 || disk_same(mark.data, owner->data))
        return true;
    return !owner->shares_place && access(mark.data, F_OK) != 0 && errno == ENOENT;
}

bool marked_write(int folder, const char *label, const char *data, struct fault *fault)
{
    char text[sizeof(struct mark) + 1];
    int length = snprintf(text, sizeof text, "%.199s\n%.4095s", label, data);
    return file_put(folder, MARK_NAME, text, (size_t)length, true, fault) == FILE_PUT ||
           fault_within(fault, MARK_NAME);
}

/* Creates a folder that belongs to the present user, even in a parent to which only root can
 * write. */
static bool make_folder(int above, const char *name)
{
    const struct rights_owner user = rights_find_present();
    RIGHTS_OF(rights_find_namer(above));
    if (mkdirat(above, name, S_IRWXU) != 0)
        return false;
    int OPENED made = disk_open_real_folder(above, name); /* the parent's owner can exchange it */
    return geteuid() == user.uid || fchown(made, user.uid, user.gid) == 0;
}

/* Calls unlinkat() as the user who can change the folder `above`. A missing entry counts as
 * removed. */
static bool remove_name(int above, const char *name, int flags)
{
    RIGHTS_OF(rights_find_namer(above));
    return unlinkat(above, name, flags) == 0 || errno == ENOENT;
}

bool marked_rename(int above, const char *name, const char *new_name)
{
    RIGHTS_OF(rights_find_namer(above));
    return renameat(above, name, above, new_name) == 0;
}

int marked_create(int above, const char *name, const char *label, const char *data,
                  struct fault *fault)
{
    if (!make_folder(above, name)) {
        (void)fault_set(fault, "%.200s: cannot be made: %s", name, strerror(errno));
        return -1;
    }
    int OPENED folder = disk_open_real_folder(above, name);
    int OPENED model = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder >= 0 && model >= 0)
        (void)file_give(folder, model);
    if (folder < 0 ? disk_fault(name, fault) : marked_write(folder, label, data, fault))
        return disk_folder_at(folder, ".", fault);
    (void)remove_name(above, name, AT_REMOVEDIR);
    return -1;
}

/* Returns whether the folder is missing, empty, or holds only temporary files of file_put(), as
 * when a process was killed while it wrote the mark. */
static bool is_empty(int above, const char *name)
{
    int OPENED folder = disk_open_real_folder(above, name);
    DIR *LISTED list = folder < 0 ? NULL : disk_list(folder);
    if (!list)
        return errno == ENOENT;
    for (const char *entry; (entry = disk_next(list)) != NULL;)
        if (strncmp(entry, FILE_DRAFT, strlen(FILE_DRAFT)) != 0)
            return false;
    return errno == 0;
}

/* Returns whether the path's last component begins with a dot and contains ".stagger". */
static bool is_hidden_name_of_stagger(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    return *name == '.' && strstr(name, MARK_NAME) != NULL;
}

bool marked_is_removable(int above, const char *name, const struct mark_owner *owner)
{
    return owner == &marked_duplicate || is_hidden_name_of_stagger(name) ||
           marked_is_ours(above, name, owner) || is_empty(above, name);
}

/* --- removal --- */

static bool remove_entry(int above, const char *name, int depth, struct fault *fault);

/* Removes all entries of an open folder. It continues after one that cannot be removed, since the
 * others take room too. The mark stays unless all others are removed. */
static bool remove_contents(int folder, int depth, struct fault *fault)
{
    DIR *LISTED list = disk_list(folder);
    bool good = true;
    if (!list)
        return fault_set(fault, "cannot be read: %s", strerror(errno));
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (strcmp(name, MARK_NAME) != 0 && !remove_entry(folder, name, depth, good ? fault : NULL))
            good = false;
    return good && remove_entry(folder, MARK_NAME, depth, fault);
}

/* Removes a folder recursively, unless it is a mount point. It tries rmdir() first, which answers
 * EBUSY for a mount point on every kernel, even for a second mount of the same file system. */
static bool remove_folder(int above, const char *name, int depth, struct fault *fault)
{
    struct stat outer, inner;
    if (remove_name(above, name, AT_REMOVEDIR))
        return true;
    if (errno == EBUSY)
        return fault_set(fault, "a file system is mounted there, and is left alone");
    int OPENED folder = disk_open_real_folder(above, name);
    if (folder < 0 || fstat(folder, &inner) != 0 || fstatat(folder, "..", &outer, 0) != 0)
        return fault_set(fault, "cannot be removed: %s", strerror(errno));
    if (inner.st_dev != outer.st_dev)
        return fault_set(fault, "is a separate file system, and is left alone");
    if (depth > DEPTH_MAX)
        return fault_set(fault, "lies too deep");
    return remove_contents(folder, depth + 1, fault) &&
           (remove_name(above, name, AT_REMOVEDIR) ||
            fault_set(fault, "cannot be removed: %s", strerror(errno)));
}

/* Removes a file, a link or a whole folder. */
static bool remove_entry(int above, const char *name, int depth, struct fault *fault)
{
    if (remove_name(above, name, 0))
        return true;
    bool good = errno == EISDIR || errno == EPERM
                    ? remove_folder(above, name, depth, fault)
                    : fault_set(fault, "cannot be removed: %s", strerror(errno));
    return good || fault_within(fault, name);
}

bool marked_remove(int above, const char *name, const char *within, const struct mark_owner *owner,
                   struct fault *fault)
{
    if (!marked_is_removable(above, name, owner))
        return fault_set(fault, "%.200s was not made by stagger for this node, and is left alone",
                         name);
    if (!within)
        return remove_entry(above, name, 0, fault);
    int OPENED folder = disk_open_real_folder(above, name);
    if (folder < 0)
        return errno == ENOENT || disk_fault(name, fault);
    return remove_entry(folder, within, 0, fault);
}
