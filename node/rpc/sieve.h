/* Measures a JSON reply while it arrives, and leaves out what nobody reads, so that no reply can
 * take more memory than its kind needs.
 *
 *     {"code":0,"log":"a long story ...","events":[{...},{...}]}   -->   {"code":0,"log":"a long st","events":[]}
 *
 * The size of a text says little about its tree: "{}," takes 80 times its length. So the sieve adds
 * up what the text that it keeps, the tree and the parser's buffer will take, and refuses the reply
 * as soon as that passes the limit. It errs on the high side. It does not check the syntax; the
 * parser does, of what is kept.
 */
#ifndef STAGGER_NODE_RPC_SIEVE_H
#define STAGGER_NODE_RPC_SIEVE_H

#include <stdbool.h>
#include <stddef.h>

#include "proto/base/fault.h"

#define SIEVE_NAME_MAX 32
#define SIEVE_CUT_BYTES 2048

/* What one kind of reply can take. Both lists end with NULL, can be NULL, and match members at any
 * depth. */
struct sieve_limit {
    size_t memory_max;          /* bytes */
    const char *const *emptied; /* lists and objects that lose their contents */
    const char *const *cut;     /* strings that end after about SIEVE_CUT_BYTES */
};

enum sieve_fate { SIEVE_KEEP, SIEVE_EMPTY, SIEVE_CUT };

/* It starts as all zeros but for `limit`. */
struct sieve {
    struct sieve_limit limit;
    size_t memory;        /* so far, without the parser's buffer */
    size_t longest;       /* string, which that buffer has to hold */
    size_t emptied_depth; /* within a value that is emptied; 0: outside */
    enum sieve_fate fate; /* of the value that follows, or of the string that is being read */
    bool is_in_string, is_past_cut;
    bool is_after_backslash;
    unsigned digits_left;      /* of a \uXXXX */
    size_t length;             /* of the latest string, as far as it is kept */
    char name[SIEVE_NAME_MAX]; /* its beginning */
};

/* Takes the next `size` bytes of a reply, and copies those that are kept to `out`, which has room
 * for all, or is NULL. Returns their number. */
size_t sieve_pass(struct sieve *sieve, const char *bytes, size_t size, char *out);

/* Checks that what has passed so far is within the limit. */
MUST_CHECK bool sieve_check_limit(const struct sieve *sieve, struct fault *fault);

#endif
