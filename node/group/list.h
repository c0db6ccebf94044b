/* Reads the section [group] of the settings, and finds what is wrong or doubtful in it. */
#ifndef STAGGER_NODE_GROUP_LIST_H
#define STAGGER_NODE_GROUP_LIST_H

#include "coord/group.h"
#include "node/rpc/url.h"
#include "node/settings/settings.h"

struct group_list {
    struct group_terms terms; /* count 0: the node is in no group */
    /* in the order of the slots; GROUP_OWN: chain.node */
    struct rpc_url urls[GROUP_MEMBERS_MAX + 1];
    bool is_validator[GROUP_MEMBERS_MAX]; /* by group.validators */
};

/* Reads the list. Returns false with a fault, and an empty list, if no node of it could ever go or
 * if the slots would not keep the nodes apart. */
MUST_CHECK bool group_list_read(const struct settings *settings, struct group_list *list,
                                struct fault *fault);
void group_list_clear(struct group_list *list);

/* Calls note() with a sentence for each doubt about a list that was read. */
void group_list_note_doubts(const struct settings *settings, const struct group_list *list,
                            void (*note)(void *owner, const char *line), void *owner);

#endif
