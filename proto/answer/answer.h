/* The other side of query.h: requests of abci_query decoded. For the devnet, whose nodes answer as the chains' own do.
 *
 *     request bytes  -- answer_request_read() -->  struct answer_request
 *     JSON           -- answer_bytes() --------->  bytes of the reply, which query_*_read() take (json.h)
 */
#ifndef STAGGER_PROTO_ANSWER_H
#define STAGGER_PROTO_ANSWER_H

#include "proto/base/account.h"
#include "proto/block/header.h"

#define ANSWER_TEXTS 6
#define ANSWER_TEXT_MAX 160
#define ANSWER_KEY_MAX 160

enum answer_shape {
    ANSWER_NOTHING,    /* no fields are read */
    ANSWER_TEXT,       /* text 1, text 2 */
    ANSWER_SIGNING,    /* text 1, flag 2 */
    ANSWER_NUMBER,     /* number 1 */
    ANSWER_PAGE,       /* page 1, flag 2 */
    ANSWER_VALIDATORS, /* texts 1 to 6, page 7 */
    ANSWER_PROPOSALS,  /* text 1, page 2 */
    ANSWER_GOV,        /* number 1, page 4 */
};

struct answer_page {
    uint8_t key[ANSWER_KEY_MAX];
    size_t key_size;
    uint64_t offset, limit;
    bool count_total, reverse;
};

struct answer_request {
    char text[ANSWER_TEXTS][ANSWER_TEXT_MAX]; /* what does not fit, or holds a NUL, is "?" */
    bool has_address;                         /* text 1 is 20 bytes: */
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    uint64_t number;
    bool flag;
    struct answer_page page;
};

MUST_CHECK bool answer_request_read(enum answer_shape shape, const uint8_t *bytes, size_t size,
                                    struct answer_request *request, struct fault *fault);

#endif
