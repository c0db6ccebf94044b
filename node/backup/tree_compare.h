/* Reads whole folders: whether they have changed, whether two are the same, and how much room they
 * take. No link is followed, except by the functions for versions. */
#ifndef STAGGER_NODE_BACKUP_TREE_COMPARE_H
#define STAGGER_NODE_BACKUP_TREE_COMPARE_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/* Begins the names under which a version's copy keeps its links (linked_program.h). They never
 * count. */
#define TREE_SAVED_LINK ".stagger-link-"

/* A folder, and which names at its top count (tree_takes()). */
struct tree_part {
    const char *path;
    const char *const *without, *const *only;
};

/* Returns a hash of the names, sizes and modification times of all files, and of where links point.
 * It is 0 for a folder that is empty or missing. */
uint64_t tree_fingerprint(const struct tree_part *part);

/* Returns the same for a version's folder, in which a linked program counts as the file itself. */
uint64_t tree_fingerprint_version(const struct tree_part *part);

/* Opens the target of the link FOLDER/PATH if it is a linked program: an executable or a library
 * outside of the folder, which this thread's user is allowed to copy. Returns -1 otherwise. */
int tree_open_linked_program(const char *folder, const char *path);

/* Calls visit() with the path of each file and link within the folder, until it returns false.
 * Returns whether it never has. */
bool tree_visit_paths(const struct tree_part *part, bool (*visit)(void *owner, const char *path),
                      void *owner);

/* Returns whether the copy `other` holds the same files as the version's folder `part`, with the
 * same bytes, and no others. A linked program equals a file with its bytes. */
bool tree_equals(const struct tree_part *part, const char *other);

/* Returns whether two folders of data have the same files with the same bytes. It reads none unless
 * all names and sizes are the same, and no hard link. */
bool tree_is_copy(const struct tree_part *part, const char *other);

/* Returns whether the folder `other` holds each file of `part` with the same bytes, except for
 * those in a folder named "cache". */
bool tree_is_contained(const struct tree_part *part, const char *other);

/* Returns how many bytes removing the folder's files would free. Files with further hard links free
 * none. */
uint64_t tree_freed_bytes(const struct tree_part *part);

/* Returns the bytes that a copy holds in addition to the folder `source`. A file that several
 * copies share counts for each in part. */
uint64_t tree_count_held_bytes(const struct tree_part *part, const char *source);

/* Returns whether a file in the folder was written or created after that moment; renaming does not
 * count. If `source` is not NULL, files that can be unfinished copies of those in that folder do
 * not count either. */
bool tree_has_changed_since(const struct tree_part *part, struct timespec moment,
                            const char *source);

/* Returns whether a file or link in a version's folder, or a linked program, was written or created
 * after that moment. */
bool tree_has_version_changed_since(const struct tree_part *part, struct timespec moment);

/* Returns whether the entry `name` of a folder, or a file below it, was written or created after
 * that moment. `source` is as in tree_has_changed_since(). */
bool tree_entry_has_changed_since(const char *folder, const char *name, struct timespec moment,
                                  const char *source);

#endif
