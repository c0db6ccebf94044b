/* Keeps files open that the operator has specified: they are opened while the process is still
 * root, and read after it has dropped its rights (rights.h). */
#ifndef STAGGER_NODE_BASE_NAMED_H
#define STAGGER_NODE_BASE_NAMED_H

/* Opens a file now and keeps it for named_open_file(), if this process is root. It ignores NULL,
 * and a file that cannot be opened: the file's reader reports that later. */
void named_keep_file(const char *path);

/* Opens a file for reading, or returns a new descriptor of the one that was kept for this path. -1 with errno. */
int named_open_file(const char *path);

/* Returns a path at which a library can read a small file: its own, or that of a copy if it is closed to the present user. */
const char *named_find_readable(const char *path);

#endif
