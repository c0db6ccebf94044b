#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* O_TMPFILE, syncfs */
#endif

#include "node/backup/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/backup/copy.h"
#include "node/backup/tree_changes.h"
#include "node/base/marked.h"
#include "node/base/file.h"

#define SNAPSHOTS "snapshots"
#define DEPTH_MAX 32
#define HASH_DIGITS 64
#define MB ((uint64_t)1000000)

struct copying {
    const struct tree_copy *copy;
    struct fault *fault;
    bool linkable; /* one file can be in both */
    dev_t device;  /* of the copy; a disk that is mounted within the source has another one */
    bool probed;
    bool in_snapshots; /* below the folder of state sync */
    struct copy files;
    uint64_t done, all; /* bytes to be copied one by one */
    uint32_t depth;
    struct tree_changes *changes; /* of an update */
};

/* --- names --- */

/* The number of "000123.ldb"; false: it has another ending, or none. */
static bool numbered(const char *name, const char *ending, uint64_t *number)
{
    char *rest;
    if (*name < '0' || *name > '9')
        return false;
    *number = strtoull(name, &rest, 10);
    return strcmp(rest, ending) == 0;
}

/* "wal.000": CometBFT renames its log and begins a new one. */
static bool is_put_away(const char *name)
{
    return strncmp(name, "wal.", 4) == 0 && name[4] &&
           name[4 + strspn(name + 4, "0123456789")] == 0;
}

/* CosmWasm's contracts, and what it has compiled of them. */
static bool is_hash(const char *name)
{
    return strspn(name, "0123456789abcdef") == HASH_DIGITS &&
           (!name[HASH_DIGITS] || strcmp(name + HASH_DIGITS, ".module") == 0 ||
            strcmp(name + HASH_DIGITS, ".wasm") == 0);
}

static bool is_never_changed(const struct copying *c, const char *name, uint64_t newest_log)
{
    uint64_t number;
    return c->copy->shares_all || is_put_away(name) || is_hash(name) ||
           (c->in_snapshots && numbered(name, "", &number)) ||
           ((numbered(name, ".ldb", &number) || numbered(name, ".sst", &number)) &&
            number < newest_log);
}

static bool is_dots(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

bool tree_takes(const char *const *without, const char *const *only, const char *name)
{
    bool takes = !only;
    for (; only && *only && !takes; only++)
        takes = fnmatch(*only, name, 0) == 0;
    for (; without && *without && takes; without++)
        takes = strcmp(*without, name) != 0;
    return takes;
}

bool tree_is_foreign(const char *name)
{
    return strcmp(name, TREE_STORE) == 0 || strcmp(name, "lost+found") == 0;
}

static bool is_left_out(const struct copying *c, const char *name)
{
    return tree_is_foreign(name) ||
           (c->depth == 0 && !tree_takes(c->copy->without, c->copy->only, name));
}

/* --- folders --- */

static uint64_t newest_log(int folder)
{
    uint64_t newest = 0, number;
    DIR *LISTED list = disk_list(folder);
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (numbered(name, ".log", &number) && number > newest)
            newest = number;
    return newest;
}

int tree_open_store(int folder, struct fault *fault)
{
    bool made = mkdirat(folder, TREE_STORE, S_IRWXU) == 0;
    int store = made || errno == EEXIST ? disk_open_real_folder(folder, TREE_STORE) : -1;
    if (store < 0)
        (void)fault_set(fault, TREE_STORE ": cannot be made: %s", strerror(errno));
    if (made && store >= 0)
        (void)file_give(store, folder);
    return store;
}

typedef bool visit_entry(void *owner, int from, int to, const char *name, uint64_t newest_log);

/* Every entry, until one is refused; the fault then begins with its name. */
static bool each_entry(void *owner, int from, int to, visit_entry *visit, struct fault *fault)
{
    const char *name;
    uint64_t newest = newest_log(from);
    DIR *LISTED list = disk_list(from);
    if (!list)
        return fault_set(fault, "cannot be read: %s", strerror(errno));
    while ((name = disk_next(list)) != NULL)
        if (!visit(owner, from, to, name, newest))
            return fault_within(fault, name);
    return errno == 0 || fault_set(fault, "cannot be read: %s", strerror(errno));
}

/* Returns how a folder differs from its earlier copy, or NULL if all of it has to be looked at. */
static const struct tree_changes *find_changes(struct copying *c, int from, int to)
{
    return c->copy->is_update && c->linkable && to >= 0 ? tree_changes_find(&c->changes, from, to)
                                                        : NULL;
}

/* Does what each_entry() does with a listing, but leaves out the hard links that can stay. */
static bool each_changed_entry(struct copying *c, const struct tree_listing *listing, int from,
                               int to, visit_entry *visit)
{
    uint64_t newest = 0, number;
    for (size_t i = 0; i < listing->count; i++) {
        const struct tree_entry *entry = &listing->entries[i];
        if (!entry->is_shared && numbered(entry->name, ".log", &number) && number > newest)
            newest = number;
    }
    for (size_t i = 0; i < listing->count; i++) {
        const struct tree_entry *entry = &listing->entries[i];
        if (!(entry->is_shared && is_never_changed(c, entry->name, newest)) &&
            !visit(c, from, to, entry->name, newest))
            return fault_within(c->fault, entry->name);
    }
    return true;
}

static bool each_top_entry(struct copying *c, int to, visit_entry *visit)
{
    const struct tree_copy *copy = c->copy;
    if (!copy->names)
        return each_entry(c, copy->from, to, visit, c->fault);
    uint64_t newest = newest_log(copy->from);
    for (const char *const *name = copy->names; *name; name++)
        if (!visit(c, copy->from, to, *name, newest))
            return fault_within(c->fault, *name);
    return true;
}

/* --- one file --- */

static bool on_more(void *owner, uint64_t bytes)
{
    struct copying *c = owner;
    c->done += bytes;
    return !c->copy->progress || c->copy->progress(c->copy->owner, c->done, c->all);
}

bool tree_copy_file(int from, int to, const char *name, struct fault *fault)
{
    struct copy copy = {.plain = true};
    bool good = copy_file(&copy, from, to, name, fault) && copy_sync(&copy, fault);
    copy_close(&copy);
    return good || fault_within(fault, name);
}

/* --- links --- */

/* To something beside it, such as memiavl's "current": it leads to the same in the copy. Or one that the caller sees to. */
static bool is_copied(const struct copying *c, int folder, const char *name, char text[PATH_MAX])
{
    const char *const *links = c->depth == 0 ? c->copy->links : NULL;
    while (links && *links && strcmp(*links, name) != 0)
        links++;
    return disk_link(folder, name, text, PATH_MAX) &&
           (c->copy->is_exact || (links && *links) || (!strchr(text, '/') && !is_dots(text)));
}

static bool link_copy(struct copying *c, int from, int to, const char *name)
{
    char text[PATH_MAX], present[PATH_MAX];
    bool good = is_copied(c, from, name, text);
    if (good && disk_link(to, name, present, sizeof present) && strcmp(text, present) == 0)
        return true;
    c->files.made = true;
    return (good &&
            (symlinkat(text, to, name) == 0 ||
             (errno == EEXIST && unlinkat(to, name, 0) == 0 && symlinkat(text, to, name) == 0))) ||
           fault_set(c->fault, "cannot be copied: %s", strerror(errno));
}

/* Returns whether an earlier copy has made `name` in the folder `to` a hard link to this file. */
static bool is_linked_already(int to, const char *name, const struct stat *about)
{
    struct stat present;
    return fstatat(to, name, &present, AT_SYMLINK_NOFOLLOW) == 0 &&
           present.st_ino == about->st_ino && present.st_dev == about->st_dev;
}

/* Hard-links a file into the folder `to`, in place of any other of that name. Returns false if it has to be copied. */
static bool link_file(struct copying *c, int from, int to, const char *name)
{
    bool is_linked =
        linkat(from, name, to, name, 0) == 0 ||
        (errno == EEXIST && unlinkat(to, name, 0) == 0 && linkat(from, name, to, name, 0) == 0);
    c->files.made |= is_linked;
    return is_linked;
}

/* --- a look at all of it --- */

/* Whether a file without a name can share the blocks of this one. */
static void clones_probe(struct copying *c, int from, const char *name)
{
    int OPENED in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    int OPENED out = openat(c->copy->to, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, S_IRUSR | S_IWUSR);
    c->files.clones = in >= 0 && out >= 0 && ioctl(out, FICLONE, in) == 0;
    c->probed = true;
}

static visit_entry look;

static bool look_at_entries(struct copying *c, int from, int to)
{
    const struct tree_changes *changes = find_changes(c, from, to);
    return changes ? each_changed_entry(c, &changes->source, from, to, look)
                   : each_entry(c, from, to, look, c->fault);
}

static bool look_into(struct copying *c, int from, int to, const char *name)
{
    int OPENED earlier = to < 0 ? -1 : disk_open_real_folder(to, name);
    int OPENED folder = disk_open_real_folder(from, name);
    if (folder < 0)
        return errno == ENOENT || fault_set(c->fault, "cannot be opened: %s", strerror(errno));
    if (c->depth++ == 0)
        c->in_snapshots = strcmp(name, SNAPSHOTS) == 0;
    bool good = c->depth <= DEPTH_MAX ? look_at_entries(c, folder, earlier)
                                      : fault_set(c->fault, "lies too deep");
    c->in_snapshots &= --c->depth > 0;
    return good;
}

/* What would be missing is found before anything is written, and what there is to write is counted. */
static bool look(void *owner, int from, int to, const char *name, uint64_t newest)
{
    struct copying *c = owner;
    struct stat about;
    char text[PATH_MAX];
    if (is_left_out(c, name))
        return true;
    if (fstatat(from, name, &about, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT || fault_set(c->fault, "cannot be looked at: %s", strerror(errno));
    if (S_ISLNK(about.st_mode) && !is_copied(c, from, name, text))
        return fault_set(c->fault, "is a symbolic link: a backup would not contain the files to "
                                   "which it points; put the files themselves there");
    if (S_ISDIR(about.st_mode))
        return look_into(c, from, to, name);
    if (S_ISREG(about.st_mode) && faccessat(from, name, R_OK, AT_EACCESS) != 0 && errno == EACCES)
        return fault_set(
            c->fault, "cannot be read by this agent (%s); give it to the node's user, or remove it",
            strerror(EACCES));
    if (S_ISREG(about.st_mode) && !c->probed && about.st_size > 0)
        clones_probe(c, from, name);
    if (S_ISREG(about.st_mode) && !c->copy->only_links &&
        !(c->linkable && about.st_dev == c->device && is_never_changed(c, name, newest)))
        c->all += (uint64_t)about.st_blocks * 512;
    return true;
}

static bool room_check(const struct copying *c)
{
    struct statvfs about;
    if (c->files.clones || (c->copy->is_tight && c->all == 0) || fstatvfs(c->copy->to, &about) != 0)
        return true;
    uint64_t free_bytes = (uint64_t)about.f_bavail * about.f_frsize;
    uint64_t needed = c->all + (c->copy->is_tight ? TREE_TIGHT_BYTES : disk_spare_bytes(&about));
    return free_bytes >= needed ||
           fault_set(c->fault, "no room: %" PRIu64 " MB are needed and %" PRIu64 " MB are free",
                     needed / MB + 1, free_bytes / MB);
}

/* --- the copy --- */

static visit_entry entry_copy, entry_gone;

/* What an earlier copy has and the source has not is removed. */
static bool entries_copy(struct copying *c, int in, int out, bool earlier)
{
    const struct tree_changes *changes = earlier ? find_changes(c, in, out) : NULL;
    if (!changes)
        return each_entry(c, in, out, entry_copy, c->fault) &&
               (!earlier || each_entry(c, out, in, entry_gone, c->fault));
    if (!each_changed_entry(c, &changes->source, in, out, entry_copy))
        return false;
    for (size_t i = 0; i < changes->copy.count; i++) {
        const struct tree_entry *entry = &changes->copy.entries[i];
        if (!entry->is_shared && !entry_gone(c, out, in, entry->name, 0))
            return fault_within(c->fault, entry->name);
    }
    return true;
}

static bool folder_fill(struct copying *c, int in, int out, bool earlier)
{
    struct stat about;
    bool above = c->files.made, changed = false;
    c->files.made = !earlier;
    c->depth++;
    bool good = entries_copy(c, in, out, earlier);
    c->in_snapshots &= --c->depth > 0;
    if (good && (fstat(in, &about) != 0 || !copy_rights(out, &about, &changed)))
        good = fault_set(c->fault, "cannot be given its mode and owner: %s", strerror(errno));
    good = good && (!(c->files.made || changed) || copy_folder(&c->files, out, c->fault));
    c->files.made = above || !earlier;
    return good;
}

static bool folder_copy(struct copying *c, int from, int to, const char *name)
{
    int OPENED in = disk_open_real_folder(from, name);
    bool made = mkdirat(to, name, S_IRWXU) == 0, earlier = !made && errno == EEXIST;
    int OPENED out = made || earlier ? disk_open_real_folder(to, name) : -1;
    if (c->depth == 0)
        c->in_snapshots = strcmp(name, SNAPSHOTS) == 0;
    return in >= 0 && out >= 0 ? folder_fill(c, in, out, earlier)
                               : fault_set(c->fault, "cannot be made: %s", strerror(errno));
}

static bool entry_copy(void *owner, int from, int to, const char *name, uint64_t newest)
{
    struct copying *c = owner;
    struct stat about;
    if (is_left_out(c, name))
        return true;
    if (!on_more(c, 0))
        return fault_set(c->fault, "cannot be copied: %s", strerror(ECANCELED));
    if (fstatat(from, name, &about, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT || fault_set(c->fault, "cannot be looked at: %s", strerror(errno));
    if (S_ISDIR(about.st_mode))
        return folder_copy(c, from, to, name);
    if (S_ISLNK(about.st_mode))
        return link_copy(c, from, to, name);
    bool can_link = !c->files.clones && is_never_changed(c, name, newest);
    if (!S_ISREG(about.st_mode) || (can_link && is_linked_already(to, name, &about)))
        return true;
    if (can_link && link_file(c, from, to, name))
        return copy_note_link(&c->files, to, name, c->fault);
    if (c->copy->only_links)
        return true;
    const struct timespec times[] = {about.st_atim, about.st_mtim};
    return copy_file(&c->files, from, to, name, c->fault) &&
           (!c->copy->is_exact || utimensat(to, name, times, AT_SYMLINK_NOFOLLOW) == 0 ||
            fault_set(c->fault, "cannot be given its time: %s", strerror(errno)));
}

static bool entry_gone(void *owner, int from, int to, const char *name, uint64_t newest)
{
    struct copying *c = owner;
    struct stat about;
    (void)newest;
    if (is_left_out(c, name) || fstatat(to, name, &about, AT_SYMLINK_NOFOLLOW) == 0)
        return true;
    if (errno != ENOENT)
        return fault_set(c->fault, "cannot be looked at: %s", strerror(errno));
    c->files.made = true;
    return marked_remove(from, name, NULL, &marked_duplicate, c->fault);
}

/* Thousands of clones or links are synced together faster than one by one; a few copies are not to wait for what others write. */
static bool all_sync(struct copying *c)
{
    int to = c->copy->to;
    return copy_sync(&c->files, c->fault) &&
           ((copy_needs_syncfs(&c->files) ? syncfs(to) : fsync(to)) == 0 ||
            fault_set(c->fault, "cannot be made durable: %s", strerror(errno)));
}

static bool begin(struct copying *c, const struct tree_copy *copy, struct stat *from,
                  struct fault *fault)
{
    struct stat to;
    *c = (struct copying){.copy = copy, .fault = fault, .files = {.more = on_more, .owner = c}};
    if (fstat(copy->from, from) != 0 || fstat(copy->to, &to) != 0)
        return fault_set(fault, "cannot be looked at: %s", strerror(errno));
    c->device = to.st_dev;
    c->linkable =
        from->st_dev == to.st_dev && disk_mount_id(copy->from, "") == disk_mount_id(copy->to, "");
    return each_top_entry(c, copy->is_update ? copy->to : -1, look);
}

bool tree_look(const struct tree_copy *copy, struct fault *fault)
{
    struct copying c;
    struct stat from;
    return begin(&c, copy, &from, fault) && room_check(&c);
}

bool tree_count(const struct tree_copy *copy, uint64_t *bytes, struct fault *fault)
{
    struct copying c;
    struct stat from;
    bool good = begin(&c, copy, &from, fault);
    *bytes = c.all;
    return good;
}

bool tree_copy(const struct tree_copy *copy, struct fault *fault)
{
    struct copying c;
    struct stat from;
    bool changed = false;
    bool good =
        begin(&c, copy, &from, fault) && room_check(&c) &&
        each_top_entry(&c, copy->to, entry_copy) &&
        (copy->names || each_entry(&c, copy->to, copy->from, entry_gone, fault)) &&
        (copy_rights(copy->to, &from, &changed) || fault_set(fault, "%s", strerror(errno))) &&
        all_sync(&c);
    copy_close(&c.files);
    tree_changes_free(&c.changes);
    return good;
}
