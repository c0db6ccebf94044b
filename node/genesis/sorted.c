/* Partitions record hashes into chunks that spill to a temporary file, and sorts one partition at a
 * time. */
#include "node/genesis/sorted.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/genesis/state.h"

#define PART_SHIFT 57 /* the top seven bits of the identity hash choose the partition */
#define CHUNK_RECORDS 170

struct chunk {
    off_t previous; /* file offset of the partition's previous chunk; -1 if there is none */
    uint32_t count;
    struct sorted_record records[CHUNK_RECORDS];
};

struct sorted {
    int file; /* -1: none was needed */
    off_t end;
    uint64_t counts[SORTED_PARTS];
    struct chunk last[SORTED_PARTS];
};

struct sorted *sorted_create(void)
{
    struct sorted *sorted = calloc(1, sizeof *sorted);
    if (sorted)
        sorted->file = -1;
    return sorted;
}

void sorted_destroy(struct sorted **sorted)
{
    if (*sorted && (*sorted)->file >= 0)
        (void)close((*sorted)->file);
    free(*sorted);
    *sorted = NULL;
}

uint64_t sorted_count(const struct sorted *sorted)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < SORTED_PARTS; i++)
        count += sorted->counts[i];
    return count;
}

/* Appends a full chunk to the temporary file, which is created when first needed, and empties the
 * chunk. `first` marks a partition's first chunk. */
static bool spill_chunk(struct sorted *sorted, struct chunk *chunk, bool first, struct fault *fault)
{
    if (first)
        chunk->previous = -1;
    if (sorted->file < 0)
        sorted->file = state_temporary("a long list", fault);
    if (sorted->file < 0)
        return false;
    if (pwrite(sorted->file, chunk, sizeof *chunk, sorted->end) != (ssize_t)sizeof *chunk)
        return fault_set(
            fault, "the temporary file could not be written; set TMPDIR to a different folder");
    chunk->previous = sorted->end;
    chunk->count = 0;
    sorted->end += (off_t)sizeof *chunk;
    return true;
}

bool sorted_add(struct sorted *sorted, const struct sorted_record *record, struct fault *fault)
{
    uint32_t part = (uint32_t)(record->identity_hash >> PART_SHIFT);
    struct chunk *chunk = &sorted->last[part];
    if (chunk->count == CHUNK_RECORDS &&
        !spill_chunk(sorted, chunk, sorted->counts[part] == CHUNK_RECORDS, fault))
        return false;
    chunk->records[chunk->count++] = *record;
    sorted->counts[part]++;
    return true;
}

/* Orders records by identity hash, then by index. */
static int compare_records(const void *a, const void *b)
{
    const struct sorted_record *one = a, *other = b;
    if (one->identity_hash != other->identity_hash)
        return one->identity_hash < other->identity_hash ? -1 : 1;
    return (one->index > other->index) - (one->index < other->index);
}

struct sorted_record *sorted_load_part(const struct sorted *sorted, uint32_t part, size_t *count,
                                       struct fault *fault)
{
    struct chunk chunk = sorted->last[part];
    struct sorted_record *records = malloc((size_t)(sorted->counts[part] + 1) * sizeof *records);
    *count = 0;
    while (records) {
        memcpy(records + *count, chunk.records, chunk.count * sizeof *records);
        *count += chunk.count;
        if (*count == sorted->counts[part])
            break;
        if (pread(sorted->file, &chunk, sizeof chunk, chunk.previous) != (ssize_t)sizeof chunk) {
            free(records);
            (void)fault_set(fault, "the temporary file could not be read");
            return NULL;
        }
    }
    if (!records)
        (void)fault_set(fault, "out of memory");
    else
        qsort(records, *count, sizeof *records, compare_records);
    return records;
}
