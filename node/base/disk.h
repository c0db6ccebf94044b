/* Opens, lists and closes folders and small files in the same way everywhere.
 *
 *     int OPENED fd = disk_folder(path, fault);      closed on every way out, unless it is -1
 *     DIR *LISTED list = opendir(path);              the same; NULL has no entries
 *     for (const char *name; (name = disk_next(list)) != NULL;)
 *     FILE *STREAMED file = fopen(path, "re");       the same
 *
 * Closing leaves errno as it is, so it still says why something failed.
 */
#ifndef STAGGER_NODE_BASE_DISK_H
#define STAGGER_NODE_BASE_DISK_H

#include <dirent.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <stdint.h>
#include <sys/statvfs.h>

#include "proto/base/fault.h"

#define OPENED __attribute__((cleanup(disk_close)))
/* Closes *fd unless it is negative, and preserves errno. */
void disk_close(const int *fd);
#define LISTED __attribute__((cleanup(disk_list_close)))
void disk_list_close(DIR *const *list);
#define STREAMED __attribute__((cleanup(disk_stream_close)))
void disk_stream_close(FILE *const *file);

/* Opens a directory stream at the start of an open folder, even if it was read before. The caller
 * keeps the descriptor. Returns NULL with errno. */
DIR *disk_list(int folder);

/* Returns the next entry's name, skipping "." and "..". Returns NULL with errno 0 at the end, and
 * with a different errno if the rest cannot be read. */
const char *disk_next(DIR *list);

/* Returns how many descriptors this process has open, or -1 if /proc cannot be read. */
int64_t disk_count_open_files(void);

/* Returns the id of the mount that holds a path, or the folder itself if the path is ""; 0 if the
 * kernel does not tell. No hard link or rename leaves a mount, even within one file system. */
uint64_t disk_mount_id(int folder, const char *path);

/* Sets the fault to "what: " and the text of errno. Returns false. */
bool disk_fault(const char *what, struct fault *fault);

/* Writes the path of `name` in `folder`, which is "" at the top of a relative path. Returns false if
 * that is too long. */
MUST_CHECK bool disk_join_path(char out[PATH_MAX], const char *folder, const char *name,
                               struct fault *fault);

/* Opens a folder. Returns -1 with errno and a fault that names the path. */
int disk_folder(const char *path, struct fault *fault);

/* Opens a folder relative to the open folder `above`. Returns -1 with errno and a fault. */
int disk_folder_at(int above, const char *path, struct fault *fault);

/* Opens a folder in `above`, unless its name is a symbolic link. Returns -1 with errno. */
int disk_open_real_folder(int above, const char *name);

/* Returns whether the user that this thread acts as (rights.h) has this access to the path, like
 * access(2). Sets errno if not. */
bool disk_allows(const char *path, int mode);

/* Returns when a file was last written, in ns, or 0 if it does not exist. */
int64_t disk_read_mtime_ns(const char *path);
/* Returns a number that changes when the file is replaced or written, or 0 if there is none. */
uint64_t disk_fingerprint_file(const char *path);

/* Does the same, and also notices a copy that keeps the times, and new permissions. It is not
 * meant to be stored. */
uint64_t disk_stamp_path(const char *path);

/* Returns whether what was read from the file after the previous call with this `stamp`
 * still holds. Begin with 0, and set it to 0 if the file could not be read. A missing file and one
 * that was written a moment ago always count as changed. */
bool disk_is_unchanged(const char *path, uint64_t *stamp);

/* Returns whether both paths refer to the same file or folder. */
bool disk_same(const char *one, const char *other);

/* Reads the target of a symbolic link. Returns false with "" if the path is not a link, or the
 * target does not fit. */
bool disk_link(int folder, const char *path, char *text, size_t room);

/* Reads the beginning of a small file with one read(). Returns false with "" if there is
 * nothing. */
bool disk_text(const char *path, char *text, size_t room);

/* Reads the first line of a small file; "" if there is none. */
void disk_read_first_line(const char *path, char *line, size_t room);

/* Returns how many bytes of a disk stagger leaves free for the node: 16 MiB plus 1 % of its
 * size. */
uint64_t disk_spare_bytes(const struct statvfs *disk);

/* Checks that `bytes` more can be written to the disk of an open file, and leave the node its spare
 * room. */
MUST_CHECK bool disk_has_room(int fd, uint64_t bytes, struct fault *fault);

#endif
