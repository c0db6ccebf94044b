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
struct stretch_import {
    const struct stretch_request *request;
    struct stretch *stretch;
    struct set_pages *pages; /* owned */
    uint32_t page_count;
    char first_error[200]; /* the first error among the answers */
};

/* Adds one RPC answer, with or without its JSON-RPC envelope, to the stretch. An answer of an
 * unknown kind is ignored. Returns false with a fault if it is malformed. */
MUST_CHECK bool stretch_import_answer(struct stretch_import *taking, const json_t *answer,
                                      struct fault *fault);
/* Frees the pages of validator sets that the import has collected. */
void stretch_import_free(struct stretch_import *taking);

/* Downloads the requested blocks from the node at request->source. If that stops early, the blocks
 * so far are kept and stretch->ended has the reason. */
MUST_CHECK bool stretch_fetch_from_node(struct stretch_import *taking, struct fault *fault);
/* Loads the requested blocks from the file or folder of saved answers at request->source. */
MUST_CHECK bool stretch_load_saved(struct stretch_import *taking, struct fault *fault);

#endif
