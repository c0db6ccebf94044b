/* The report of a genesis update: which fields were carried over, filled in, dropped or changed by
 * a rule. It is printed as text or as JSON. */
#ifndef STAGGER_NODE_GENESIS_CHANGES_H
#define STAGGER_NODE_GENESIS_CHANGES_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum changes_kind {
    CHANGES_CARRIED,
    CHANGES_FILLED,
    CHANGES_DROPPED,
    CHANGES_CHANGED,
    CHANGES_KIND_COUNT
};

struct changes_line {
    enum changes_kind kind;
    char *place; /* "customgov.network_properties.min_dapp_bond" */
    char *note;  /* the value, or "683 records are 2"; may be NULL */
    uint64_t size;
};

struct changes {
    struct changes_line *lines;
    size_t count, room;
    /* These describe the new genesis. */
    char chain_id[64], sha256[72];
    uint64_t initial_height, size;
};

#define CHANGES_NOTE_MAX 60

/* Adds a line about the field at the path `place` to the report. `note` can be NULL, and is cut to
 * CHANGES_NOTE_MAX. The line is lost if memory runs out. */
void changes_add(struct changes *report, enum changes_kind kind, const char *place, uint64_t size,
                 const char *note);
/* Frees all lines and leaves the report empty. */
void changes_clear(struct changes *report);

/* Prints the report as text. Unless `all` is set, it prints the first lines of each kind and counts
 * the rest. */
void changes_print(const struct changes *report, bool all, FILE *out);
/* Prints the whole report as one line of JSON. */
void changes_print_json(const struct changes *report, FILE *out);

#endif
