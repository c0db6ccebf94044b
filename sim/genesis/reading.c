/* Keeps what was done with a file or a node's answers to get a network from them. */
#include <stdlib.h>
#include <string.h>

#include "proto/genesis/value.h"
#include "sim/base/common.h"
#include "sim/genesis/network_file.h"

void reading_leave_out(struct network_reading *reading, uint32_t line, const char *name,
                       const char *why)
{
    reading->left_out = list_room(reading->left_out, reading->left_out_count++,
                                  &reading->left_out_room, sizeof *reading->left_out);
    struct left_out_row *row = &reading->left_out[reading->left_out_count - 1];
    *row = (struct left_out_row){.line = line, .why = why};
    genesis_moniker(name, strlen(name), row->name, sizeof row->name);
}

void reading_clear(struct network_reading *reading)
{
    free(reading->left_out);
    free(reading->zones);
    *reading = (struct network_reading){.column = 0};
}
