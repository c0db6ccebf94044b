/* Lists two folders, and marks the files that they share (tree_changes.h). */
#include "node/backup/tree_changes.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/disk.h"

static bool list_folder(int folder, struct tree_listing *listing)
{
    DIR *LISTED list = disk_list(folder);
    while (list) {
        errno = 0;
        const struct dirent *entry = readdir(list);
        size_t count = listing->count;
        if (!entry)
            return errno == 0;
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        if ((count & (count - 1)) == 0) { /* a power of two: full */
            struct tree_entry *grown = realloc(listing->entries, (2 * count + 1) * sizeof *grown);
            assert(grown);
            listing->entries = grown;
        }
        char *name = strdup(entry->d_name);
        assert(name);
        listing->entries[listing->count++] = (struct tree_entry){name, entry->d_ino, false};
    }
    return false;
}

static int compare_inodes(const void *one, const void *other)
{
    const struct tree_entry *a = one, *b = other;
    return (a->inode > b->inode) - (a->inode < b->inode);
}

/* Returns whether the entry really is one file in both folders. Equal numbers prove nothing on two
 * disks, nor on a file system that makes them up for its listings. */
static bool is_one_file(int source, int copy, const struct tree_entry *entry)
{
    struct stat a, b;
    return fstatat(source, entry->name, &a, AT_SYMLINK_NOFOLLOW) == 0 &&
           fstatat(copy, entry->name, &b, AT_SYMLINK_NOFOLLOW) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == entry->inode && b.st_ino == entry->inode;
}

static void mark_shared_files(struct tree_changes *changes, int source, int copy)
{
    struct tree_listing *ours = &changes->source, *theirs = &changes->copy;
    bool are_inodes_true = false;
    if (ours->count == 0 || theirs->count == 0)
        return;
    qsort(ours->entries, ours->count, sizeof *ours->entries, compare_inodes);
    qsort(theirs->entries, theirs->count, sizeof *theirs->entries, compare_inodes);
    for (size_t i = 0, k = 0; i < ours->count && k < theirs->count;) {
        struct tree_entry *a = &ours->entries[i], *b = &theirs->entries[k];
        if (a->inode == b->inode && strcmp(a->name, b->name) == 0) {
            are_inodes_true = are_inodes_true || is_one_file(source, copy, a);
            a->is_shared = b->is_shared = are_inodes_true;
        }
        i += a->inode <= b->inode;
        k += b->inode <= a->inode;
    }
}

const struct tree_changes *tree_changes_find(struct tree_changes **known, int source, int copy)
{
    struct stat about;
    if (fstat(copy, &about) != 0)
        return NULL;
    for (const struct tree_changes *one = *known; one; one = one->next)
        if (one->folder == about.st_ino)
            return one;
    struct tree_changes *changes = calloc(1, sizeof *changes);
    assert(changes);
    if (!list_folder(source, &changes->source) || !list_folder(copy, &changes->copy)) {
        tree_changes_free(&changes);
        return NULL;
    }
    mark_shared_files(changes, source, copy);
    changes->folder = about.st_ino;
    changes->next = *known;
    *known = changes;
    return changes;
}

static void free_listing(struct tree_listing *listing)
{
    for (size_t i = 0; i < listing->count; i++)
        free(listing->entries[i].name);
    free(listing->entries);
}

void tree_changes_free(struct tree_changes **known)
{
    while (*known) {
        struct tree_changes *changes = *known;
        *known = changes->next;
        free_listing(&changes->source);
        free_listing(&changes->copy);
        free(changes);
    }
}
