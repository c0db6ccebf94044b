/* Removes from a page what only its author can use: folders, and advice on options. */
#ifndef STAGGER_SIM_REPORT_PUBLIC_H
#define STAGGER_SIM_REPORT_PUBLIC_H

#include "sim/report/basis.h"

/* Removes each clause that names an option: "Too few; pass --runs." becomes "Too few." The text
 * becomes empty if that is its first clause. */
void public_drop_options(char *text);

/* Adds a copy of the sentences to `to`, without such clauses. */
void public_copy_sentences(struct sheet *to, const struct sheet *sentences);

/* Shortens the path of each file that the basis names to its last part, wherever the JSON text has
 * it. */
void public_drop_folders(char *json, const struct basis *basis);

#endif
