/* Merges exported state into the defaults of the new binary (the "example"), in the same way for
 * every module.
 *
 *     example  {"min_fee": "100", "quorum": "0.33", "roles": []}
 *     export   {"min_fee": "7", "old": true, "roles": [...]}
 *     becomes  {"min_fee": "7", "quorum": "0.33", "roles": [...]}       filled in: quorum, dropped: old
 *
 * The merge descends into objects. A list is one value. So is an object whose keys are data
 * (numbers, addresses), or which is empty in the example. Where the two values differ in type, the
 * example's is taken, because the new binary could not read the other. */
#ifndef STAGGER_NODE_GENESIS_MERGE_H
#define STAGGER_NODE_GENESIS_MERGE_H

#include "node/genesis/changes.h"
#include "node/genesis/text.h"

struct merge {
    struct changes *report;
    struct text out;
    /* Is called before a value is dropped. It returns false to refuse, and keeps the reason
     * itself. */
    bool (*drop)(void *owner, const char *place, const char *text, size_t size);
    void *owner;
};

/* Returns whether an exported JSON value can replace the new binary's default (`example`): both
 * have the same type, both are scalars other than null, or the default is null. Each argument is
 * the value's first character. */
bool merge_types_match(char example, char export);

/* Returns whether `example` is a non-empty object whose keys are all field names, and not data such
 * as addresses. */
bool merge_has_field_names(const char *example);

/* Returns whether the merge of an exported object over `example` copies its member `name`, whatever
 * that contains. `kind` is the first character of the member's value. */
bool merge_copies_member(const char *example, const char *name, char kind);

/* Merges `export` over `example`, both canonical JSON, and appends the result to merge->out.
 * `place` is their path in the report. Returns false if merge->drop() refuses. */
MUST_CHECK bool merge_json_value(struct merge *merge, const char *place, const char *example,
                                 const char *export);

#endif
