/* Compares a folder with an earlier copy of hard links, by their listings alone. A large database
 * has 200,000 tables, and a system call for each would keep its node down for seconds. */
#ifndef STAGGER_NODE_BACKUP_TREE_CHANGES_H
#define STAGGER_NODE_BACKUP_TREE_CHANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct tree_entry {
    char *name;
    ino_t inode;
    bool is_shared; /* both folders have this very file under this name */
};

struct tree_listing {
    struct tree_entry *entries;
    size_t count;
};

struct tree_changes {
    struct tree_listing source, copy;
    ino_t folder; /* of the copy */
    struct tree_changes *next;
};

/* Returns the comparison of two open folders, from the list `known` or else added to it. Returns
 * NULL if one cannot be listed. */
const struct tree_changes *tree_changes_find(struct tree_changes **known, int source, int copy);

void tree_changes_free(struct tree_changes **known);

#endif
