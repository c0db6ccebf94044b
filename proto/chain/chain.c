/* The table of chain drivers, and the lookups in it. */
#include "proto/chain/chain.h"

#include <string.h>
#include <strings.h>

#define ROW(name) &chain_##name,
#define NAME(name) #name,
const struct chain_driver *const chain_drivers[] = {CHAIN_DRIVERS(ROW) NULL};
const char *const chain_names[] = {CHAIN_DRIVERS(NAME) NULL};

const struct chain_driver *chain_driver_named(const char *name)
{
    const struct chain_driver *const *driver = chain_drivers;
    while (*driver && strcmp((*driver)->name, name) != 0)
        driver++;
    return *driver;
}

const struct chain_driver *chain_driver_ruled(enum chain_kind kind)
{
    const struct chain_driver *const *driver = chain_drivers;
    while (driver[1] && (*driver)->kind != kind)
        driver++;
    return *driver;
}

const struct chain_driver *chain_driver_of_program(const char *program)
{
    const struct chain_driver *const *driver = chain_drivers;
    while (driver[1] && strncasecmp(program, (*driver)->program, strlen((*driver)->program)) != 0)
        driver++;
    return *driver;
}
