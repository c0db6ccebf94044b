/* Treats the numbers of a JSON text as jq would, without loading the text into jq.
 *
 * libjq 1.6 reads numbers as doubles, and prints them in its own way: 1.50 becomes 1.5, and 1e3
 * becomes 1000. A genesis must have the same bytes whether a member has gone through jq or past it.
 * A number whose value would change is refused. */
#ifndef STAGGER_NODE_GENESIS_JQ_NUMBERS_H
#define STAGGER_NODE_GENESIS_JQ_NUMBERS_H

#include "proto/genesis/state.h"

/* The passage of one JSON value. Initialize only the first three fields. */
struct jq_numbers {
    const char *module;            /* for the fault */
    const struct state_sink *sink; /* NULL: the numbers are only checked */
    struct fault *fault;
    uint64_t size;   /* of the input so far */
    uint64_t commas; /* between the elements or members of the value */
    unsigned depth;
    bool is_in_string, is_escaped;
};

/* Passes the next piece of a canonical value on to the sink, with its numbers as jq prints them. It
 * leaves out the bracket that ends the value, so that the caller can append to it. A piece must not
 * end within a number. This serves as a state_sink for a struct jq_numbers. */
MUST_CHECK bool jq_numbers_pass_text(void *owner, const char *text, size_t size);

/* Checks that jq would preserve every number in a module's JSON text. Otherwise the fault gives the
 * number. */
MUST_CHECK bool jq_numbers_check_text(const char *module, const char *text, struct fault *fault);

#endif
