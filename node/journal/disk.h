/* The thin layer below the journal: the few things that it asks of a file system, so that a test can put a disk
 * of its own in their place (one that loses, reorders and tears what was not made durable, or is full).
 *
 *     names are relative to one directory; a file is a small number >= 0
 *     what fails returns -errno, never -1 with errno
 *     data is durable after sync(file), a name (create, rename, link, remove) after sync_names()
 */
#ifndef STAGGER_NODE_JOURNAL_DISK_H
#define STAGGER_NODE_JOURNAL_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "proto/base/fault.h"
#include "node/base/rights.h"

enum disk_use {
    DISK_READ,
    DISK_CHANGE, /* reads and writes what is there */
    DISK_CREATE, /* likewise, but empty and with mode 0600, whatever was there */
};

struct journal_disk {
    void *owner; /* one of the two is for the functions */
    int folder;
    struct rights_owner user; /* who has opened the folder, and works in it */
    int (*open)(const struct journal_disk *disk, const char *name, enum disk_use use);
    int64_t (*size)(const struct journal_disk *disk, int file);
    int64_t (*read)(const struct journal_disk *disk, int file, void *bytes, size_t size,
                    uint64_t offset);
    int64_t (*write)(const struct journal_disk *disk, int file, const void *bytes, size_t size,
                     uint64_t offset);
    int (*cut)(const struct journal_disk *disk, int file, uint64_t size);
    int (*sync)(const struct journal_disk *disk, int file); /* fdatasync(2) */
    void (*close)(const struct journal_disk *disk, int file);
    int (*rename)(const struct journal_disk *disk, const char *from, const char *to);
    int (*link)(const struct journal_disk *disk, const char *from,
                const char *to); /* replaces `to` */
    int (*remove)(const struct journal_disk *disk, const char *name);
    int (*sync_names)(const struct journal_disk *disk);
    /* One process at a time: a file that is locked until it is closed, -EWOULDBLOCK when somebody has it. The text
     * of at most 80 bytes tells who. */
    int (*lock)(const struct journal_disk *disk, char holder[80]);
    uint64_t (*stamp)(
        const struct journal_disk *disk); /* a number that no other file has: the clock's, in ns */
};

/* A directory of the file system, created with mode 0700 where it is missing. False with a fault; *disk is the
 * caller's (journal_disk_close). */
MUST_CHECK bool journal_disk_open(const char *dir, struct journal_disk *disk, struct fault *fault);

/* Paths as they are, relative to the working directory; to be read only. */
struct journal_disk journal_disk_here(void);
void journal_disk_close(struct journal_disk *disk);

#endif
