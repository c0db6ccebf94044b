/* Computes lots, and sorts them with heapsort. */
#include "coord/lots.h"

#include <assert.h>
#include <string.h>

static void append_to_prefix(struct lots *lots, const void *bytes, size_t size)
{
    assert(size <= sizeof lots->text - lots->size);
    if (size)
        memcpy(lots->text + lots->size, bytes, size);
    lots->size += size;
}

struct lots lots_begin(struct digest *digest, const char *tag, const char *chain_id,
                       uint64_t number, const void *more, size_t more_size)
{
    struct lots lots = {.digest = digest};
    uint8_t big_endian[8];
    for (int b = 0; b < 8; b++)
        big_endian[b] = (uint8_t)(number >> (56 - 8 * b));
    append_to_prefix(&lots, tag, strlen(tag));
    append_to_prefix(&lots, chain_id, strlen(chain_id));
    append_to_prefix(&lots, big_endian, sizeof big_endian);
    append_to_prefix(&lots, more, more_size);
    digest_begin(digest, lots.text, lots.size);
    return lots;
}

struct lot lots_draw(const struct lots *lots, uint64_t place, uint32_t validator,
                     const uint8_t address[ADDRESS_SIZE])
{
    const struct digest_piece pieces[] = {{lots->text, lots->size}, {address, ADDRESS_SIZE}};
    struct lot lot = {.place = place, .validator = validator, .address = address};
    if (!digest_behind(lots->digest, address, ADDRESS_SIZE, lot.key))
        digest_sha256(lots->digest, pieces, 2, lot.key);
    for (int b = 0; b < 8; b++)
        lot.front = lot.front << 8 | lot.key[b];
    return lot;
}

/* Compares two lots by place, then by hash, then by address. */
static bool lot_sorts_before(const struct lot *a, const struct lot *b)
{
    if (a->place != b->place)
        return a->place < b->place;
    if (a->front != b->front)
        return a->front < b->front;
    int order = memcmp(a->key, b->key, HASH_SIZE);
    return (order ? order : memcmp(a->address, b->address, ADDRESS_SIZE)) < 0;
}

/* Restores the max-heap of `count` lots below `root`. */
static void sift_down(struct lot *lots, uint32_t root, uint32_t count)
{
    struct lot moving = lots[root];
    for (uint32_t child; (child = 2 * root + 1) < count; root = child) {
        if (child + 1 < count && lot_sorts_before(&lots[child], &lots[child + 1]))
            child++;
        if (!lot_sorts_before(&moving, &lots[child]))
            break;
        lots[root] = lots[child];
    }
    lots[root] = moving;
}

void lots_sort(struct lot *lots, uint32_t count)
{
    for (uint32_t i = count / 2; i-- > 0;)
        sift_down(lots, i, count);
    for (uint32_t last = count; last-- > 1;) {
        struct lot top = lots[0];
        lots[0] = lots[last];
        lots[last] = top;
        sift_down(lots, 0, last);
    }
}
