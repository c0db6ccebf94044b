/* An example of the draw: on a made-up chain of ten validators, number 3 asks for five minutes,
 * and the draw says when it can pause. */
#include <stdio.h>

#include "coord/view.h"

int main(void)
{
    struct view_config config = {
        .charter = charter_default("example-1", 1, 6000), .empty_blocks = true, .capacity = 10};
    struct view *view = view_create(&config);
    struct view_change set[10];
    for (uint32_t i = 0; i < 10; i++)
        set[i] = (struct view_change){view_enrol(view, (uint8_t[ADDRESS_SIZE]){(uint8_t)i}), 1};
    view_begin(view, height_at(1), height_at(1), set, 10);
    for (uint64_t h = 1; h <= 6; h++) {
        struct view_tx join = {3, TX_JOIN, 0, 0, "", 5, config.charter.id};
        struct view_block block = {.height = height_at(h),
                                   .hash = (uint8_t[HASH_SIZE]){(uint8_t)h},
                                   .txs = &join,
                                   .tx_count = h == 1}; /* the join is in the first block */
        const struct draw *draw = view_block(view, &block);
        view_results(view, &join, block.tx_count);
        for (uint32_t i = 0; draw && i < draw->permits; i++)
            printf("from block %d on: validator %u may pause\n", (int)h + 1, draw->order[i]);
    }
    view_destroy(&view);
    return 0;
}
