/* Finds the validators that a person names: by moniker in any letter case, or by consensus address.
 *
 *     Alpha,Beta, Inc.,Gamma     a list; a name can contain commas itself
 *     @late.txt, late.txt        a file with a name on each line, or lists, or a table with a
 *                                column "name", "moniker", "validator" or "address"
 *
 * A name that no validator has is an error, so that a misspelt one cannot improve a forecast. */
#ifndef STAGGER_SIM_GENESIS_MONIKERS_H
#define STAGGER_SIM_GENESIS_MONIKERS_H

#include "sim/genesis/network_file.h"

struct name_search {    /* borrows everything */
    const char *option; /* without dashes, for error lines */
    const struct genesis *genesis;
    const struct network_reading *reading;
};

/* Returns whether a validator in the set has this name. */
bool monikers_is_in_set(const struct name_search *search, const char *name);

/* Sets *found to the record of the one validator in the set that has this name. Fails if none or
 * several have it. */
bool monikers_find(const struct name_search *search, const char *name, uint32_t *found,
                   char error[INPUT_ERROR_MAX]);

/* Marks the validators that a list or a file names, even those outside the set. `marks` has an
 * entry for each record, and after those one for each row that the reading has left out. */
bool monikers_mark(const struct name_search *search, const char *value, bool *marks,
                   char error[INPUT_ERROR_MAX]);

#endif
