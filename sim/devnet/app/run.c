/* Executes a stored block on the devnet's application. */
#include <stdlib.h>

#include "sim/devnet/app/store.h"

/* Executes the block on the application, and stores the results of its transactions and the
 * validator updates in it. `set` maps the signatures of its last commit to validators. */
void stored_block_run(struct stored_block *block, struct app *app, const uint32_t *set,
                      uint32_t set_count)
{
    const struct commit *last = &block->last_commit;
    const struct time_stamp *time = &block->header.time;
    uint32_t *missing = array_new(set_count, sizeof *missing), count = 0;
    for (uint32_t i = 0; i < last->count && i < set_count; i++)
        if (last->sigs[i].flag == COMMIT_ABSENT)
            missing[count++] = set[i];
    app_begin(app, height_at((uint64_t)block->header.height), time_stamp_ms(time), missing, count);
    free(missing);
    block->results = array_new(block->tx_count, sizeof *block->results);
    for (uint32_t i = 0; i < block->tx_count; i++)
        app_deliver(app, block->txs[i].bytes, block->txs[i].size, &block->results[i]);
    block->updates = array_new(app_genesis(app)->count, sizeof *block->updates);
    block->applied = app_end(app, block->updates, &block->update_count);
}
