/* The state that the files of this folder share while they read past blocks. */
#ifndef STAGGER_NODE_HISTORY_INTERNAL_H
#define STAGGER_NODE_HISTORY_INTERNAL_H

#include <jansson.h>

#include "node/history/history.h"
#include "node/rpc/reply.h"

/* The validator set of one height, collected page by page. */
struct set_pages {
    int64_t height;
    struct member *members; /* owned */
    uint32_t count, total;
};

/* One read of past blocks that is in progress. */
struct history_import {
    const struct history_request *request;
    struct block_history *history;
    struct set_pages *pages; /* owned */
    uint32_t page_count;
    char first_error[200]; /* the first error among the answers */
};

/* Adds one RPC answer, with or without its JSON-RPC envelope, to the history. An answer of an
 * unknown kind is ignored. Returns false with a fault if it is malformed. */
MUST_CHECK bool history_import_answer(struct history_import *import, const json_t *answer,
                                      struct fault *fault);
/* Frees the pages of validator sets that the import has collected. */
void history_import_free(struct history_import *import);

/* Downloads the requested blocks from the node at request->source. If that stops early, the blocks
 * so far are kept and history->ended has the reason. */
MUST_CHECK bool history_download(struct history_import *import, struct fault *fault);
/* Loads the requested blocks from the file or folder of saved answers at request->source. */
MUST_CHECK bool history_load_saved(struct history_import *import, struct fault *fault);

#endif
