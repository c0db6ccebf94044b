/* Keeps what was done with a file or a node's answers to get a network from them. */
#include <stdarg.h>
#include <stdio.h>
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

void reading_add_doubt(struct network_reading *reading, const char *format, ...)
{
    va_list arguments;
    if (reading->doubt_count == READING_DOUBTS_MAX)
        return;
    va_start(arguments, format);
    (void)vsnprintf(reading->doubts[reading->doubt_count++], INPUT_ERROR_MAX, format, arguments);
    va_end(arguments);
}

void reading_clear(struct network_reading *reading)
{
    free(reading->left_out);
    free(reading->zones);
    *reading = (struct network_reading){.column = 0};
}
