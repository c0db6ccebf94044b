/* Keeps files open that the operator has specified: they are opened while the process is still
 * root, and read after it has dropped its rights (rights.h). */
#ifndef STAGGER_NODE_BASE_NAMED_H
#define STAGGER_NODE_BASE_NAMED_H

/* Opens a file now and keeps it for named_open_file(), if this process is root. It ignores NULL,
 * and a file that cannot be opened: the file's reader reports that later. */
void named_keep_file(const char *path);

/* Opens a file for reading, or returns a new descriptor of the one that was kept for this path. -1
 * with errno. */
int named_open_file(const char *path);

/* Returns a path at which a library can open a small file: `path` itself, or /proc/self/fd/N of a
 * copy in memory if named_keep_file() has kept the file and the present user cannot read it. */
const char *named_find_readable(const char *path);

#endif
