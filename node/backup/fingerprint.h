/* Gives a version a number that follows from its content, so a copy has that of its original.
 *
 * The agent's loop cannot wait for a binary of 200 MB to be read. Of a file above 2 MiB, only the
 * size and 32 evenly spread pieces count; the first of them has the linker's build id. That tells
 * builds apart, but is no checksum. A file is read again only when it has changed.
 *
 * Only the thread of the loop can call these functions. */
#ifndef STAGGER_NODE_BACKUP_FINGERPRINT_H
#define STAGGER_NODE_BACKUP_FINGERPRINT_H

#include <stdint.h>

/* Returns the fingerprint of a file, or 0 if it cannot be read. It is the same in every release. */
uint64_t fingerprint_read_file(const char *path);

/* Returns that of the version with the binary FOLDER/bin/NAME, or 0. It covers the libraries in
 * that folder, and if the binary is a script, the other programs too.
 *
 * A folder with many files, such as a checkout, is walked only once a minute, and when the binary,
 * one of those files or a folder that has one changes. So the first library in any other subfolder
 * can take a minute to count, or a minute for each 6,000 files. Hundreds of files that count are
 * looked at up to seconds apart. */
uint64_t fingerprint_read_version(const char *binary);

#endif
