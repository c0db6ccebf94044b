/* Declares what checklist.c and checklist_network.c share. */
#ifndef STAGGER_NODE_UPGRADE_CHECKLIST_ROW_H
#define STAGGER_NODE_UPGRADE_CHECKLIST_ROW_H

#include "node/upgrade/checklist.h"

enum row_level {
    ROW_OK,
    ROW_OPEN, /* it is not settled or not good, and this operator has nothing to do now */
    ROW_TASK, /* it needs this operator */
};

/* Appends a row with a formatted reason to the array, and returns it, borrowed. */
__attribute__((format(printf, 5, 6))) json_t *row_add(json_t *rows, const char *name,
                                                      enum row_level level, const char *state,
                                                      const char *format, ...);
void row_set_level(json_t *row, enum row_level level);
/* Appends a formatted sentence to the row's details, unless it is empty. */
__attribute__((format(printf, 2, 3))) void row_add_detail(json_t *row, const char *format, ...);
/* Gives the row this command, unless it is empty. */
void row_set_command(json_t *row, const struct shell_line *command);

/* Appends the rows network and fallback, where they apply. */
void checklist_add_network_rows(const struct checklist_facts *facts, json_t *rows);
/* Appends a detail for each group of validators whose binary differs from this host's. */
void checklist_add_differing_binaries(const struct upgrade_report *upgrade, json_t *row);

#endif
