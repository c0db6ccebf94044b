/* Finds the last block in a WAL (wal.h). A record is a checksum and a length of four bytes each,
 * and then a protobuf message. The end of a block is {1: time, 2: {4: {1: height}}}. */
#include "node/home/wal.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "proto/base/input.h"

#define HEADER_BYTES 8
#define END_BYTES_MAX 64 /* no record of a block's end is longer */
#define TAG_TIME 0x0a
#define TAG_MESSAGE 0x12
#define TAG_BLOCK_END 0x22
#define TAG_HEIGHT 0x08
#define BEFORE_HEIGHT 5 /* bytes: two tags with their lengths, and the height's tag */
#define HEIGHT_BYTES_MAX 9

/* Returns the height in a record that ends a block, and 0 for any other record. */
static uint64_t parse_block_end(const uint8_t *record, size_t size)
{
    if (size < 2 || record[0] != TAG_TIME || size <= 2U + record[1] + BEFORE_HEIGHT)
        return 0;
    const uint8_t *message = record + 2 + record[1];
    size_t digits = size - 2 - record[1] - BEFORE_HEIGHT;
    if (message[0] != TAG_MESSAGE || message[2] != TAG_BLOCK_END || message[4] != TAG_HEIGHT ||
        digits > HEIGHT_BYTES_MAX)
        return 0;
    uint64_t height = 0;
    for (size_t i = 0; i < digits; i++)
        height |= (uint64_t)(message[BEFORE_HEIGHT + i] & 0x7f) << (7 * i);
    return height;
}

/* Returns the last block that ends in one file, or 0. A kill can cut the last record short. */
static uint64_t search_file(int folder, const char *name)
{
    uint8_t bytes[HEADER_BYTES + END_BYTES_MAX];
    struct stat about;
    uint64_t last = 0;
    int OPENED file = openat(folder, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0 || fstat(file, &about) != 0 || !S_ISREG(about.st_mode))
        return 0;
    for (off_t at = 0;;) {
        ssize_t got = pread(file, bytes, sizeof bytes, at) - HEADER_BYTES;
        if (got <= 0)
            return last;
        uint32_t size = (uint32_t)bytes[4] << 24 | (uint32_t)bytes[5] << 16 |
                        (uint32_t)bytes[6] << 8 | bytes[7];
        if (size == 0)
            return last;
        uint64_t height = size <= (size_t)got ? parse_block_end(bytes + HEADER_BYTES, size) : 0;
        last = height > 0 ? height : last;
        at += HEADER_BYTES + (off_t)size;
    }
}

/* Returns the highest number among the WAL's older files, or -1 if it has none. */
static int64_t find_highest_number(int folder, const char *head)
{
    size_t length = strlen(head);
    int64_t highest = -1;
    DIR *LISTED list = disk_list(folder);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        uint64_t number;
        if (strncmp(name, head, length) == 0 && name[length] == '.' &&
            input_whole(name + length + 1, &number) && number <= INT_MAX &&
            (int64_t)number > highest)
            highest = (int64_t)number;
    }
    return highest;
}

uint64_t wal_find_last_block(const char *folder, const char *head)
{
    char name[NAME_MAX + 16];
    int OPENED opened = disk_folder(folder, NULL);
    if (opened < 0)
        return 0;
    uint64_t last = search_file(opened, head);
    for (int64_t number = find_highest_number(opened, head); last == 0 && number >= 0; number--) {
        snprintf(name, sizeof name, "%.*s.%03d", NAME_MAX, head, (int)number);
        if (faccessat(opened, name, F_OK, AT_EACCESS) != 0)
            break;
        last = search_file(opened, name);
    }
    return last;
}
