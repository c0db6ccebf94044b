/* Sorts the hashes of a list's records by identity, for lists of any length.
 *
 *     hashes, index  --top bits of identity-->  part 0, 1 ... 127, each with a chunk in memory
 *                                                   |  full: to the end of a temporary file, which links the chunks of a part
 *                                                   v
 *     sorted_load_part()  <------------------  one part as a whole, in order
 *
 * So a million records take 1 MB of memory, and short lists no file.
 */
#ifndef STAGGER_NODE_GENESIS_SORTED_H
#define STAGGER_NODE_GENESIS_SORTED_H

#include <stddef.h>
#include <stdint.h>

#include "proto/base/fault.h"

#define SORTED_PARTS 128

struct sorted_record {
    uint64_t identity_hash, content_hash; /* of its key fields, and of its whole text */
    uint32_t index;                       /* in its list */
};

struct sorted;

/* Returns an empty collection, or NULL if memory runs out. */
struct sorted *sorted_create(void);
void sorted_destroy(struct sorted **sorted);

/* Adds a record. Returns false with a fault if the temporary file cannot be written. */
MUST_CHECK bool sorted_add(struct sorted *sorted, const struct sorted_record *record,
                           struct fault *fault);
/* Returns how many records have been added. */
uint64_t sorted_count(const struct sorted *sorted);

/* Returns the *count records of one partition, sorted by identity hash and then by index. The
 * caller frees them. Returns NULL with a fault. */
struct sorted_record *sorted_load_part(const struct sorted *sorted, uint32_t part, size_t *count,
                                       struct fault *fault);

#endif
