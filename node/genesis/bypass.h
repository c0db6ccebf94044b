/* Takes the lists and objects of a module past jq if no rule needs them, so that they need not fit
 * into memory. An empty one, the stand-in, takes the place of each:
 *
 *     export                   {"identity_records":[1,2],"votes":[7,8]}
 *     bypass_read_module()     {"identity_records":[],"votes":[7,8]}        the rules need `votes`
 *     the rules, the merge     {"identity_records":[3],"votes":[8]}
 *     bypass_write_module()    {"identity_records":[1,2,3],"votes":[8]}
 *
 *   B1 The result has the bytes that it would have if jq had got the whole module.
 *   B2 What a rule has put into the stand-in of a list follows the exported records.
 *   B3 Each member is checked for its syntax and its numbers, even if a rule removes it.
 *
 * The caller frees each text that is returned. NULL and false come with a fault, which is empty if
 * the sink has failed. */
#ifndef STAGGER_NODE_GENESIS_BYPASS_H
#define STAGGER_NODE_GENESIS_BYPASS_H

#include "node/genesis/rules.h"
#include "node/genesis/text.h"
#include "proto/genesis/state.h"

/* A member that has a stand-in. */
struct bypassed {
    const struct state_part *part;
    bool is_streamed; /* its stand-in is still there after bypass_load_for_merge() */
    bool is_read;     /* the following figures are known */
    uint64_t size;    /* in canonical form */
    uint64_t records; /* 0 for an object */
};

/* The bypass of one module. Initialize only the first two fields. */
struct bypass {
    struct state *export;
    struct fault *fault;
    struct bypassed *members;
    size_t count;
    uint64_t written; /* bytes of the module that the sink has got */
};

/* Returns the text of an exported module for the rules of the module `reader`, with stand-ins for
 * what they do not need. */
char *bypass_read_module(struct bypass *bypass, const struct state_part *module,
                         const struct rules *rules, const char *reader);

/* Returns the result of the rules with the content of each member that its merge over `example`
 * does not simply copy. Those are the members that it drops, or merges field by field. */
char *bypass_load_for_merge(struct bypass *bypass, const char *result, const char *example);

/* Writes the merged module, and streams the remaining members from the export. */
MUST_CHECK bool bypass_write_module(struct bypass *bypass, const char *merged,
                                    const struct state_sink *sink);

/* Returns the member of this name, or NULL if it has no stand-in. */
struct bypassed *bypass_find_member(const struct bypass *bypass, const struct text_member *name);

void bypass_clear(struct bypass *bypass);

#endif
