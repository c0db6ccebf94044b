/* Removes from a page what only its author can use: the folders of files. */
#ifndef STAGGER_SIM_REPORT_PUBLIC_H
#define STAGGER_SIM_REPORT_PUBLIC_H

#include "sim/report/basis.h"

/* Shortens the path of each file that the basis names to its last part, wherever the JSON text has
 * it. */
void public_drop_folders(char *json, const struct basis *basis);

#endif
