/* The output files of a run. Each is written as FILE.part and renamed when it is complete, so a
 * file with the final name is always whole. A pipe, device or link is written in place, and "-" is
 * standard output. */
#ifndef STAGGER_SIM_BASE_OUTPUT_H
#define STAGGER_SIM_BASE_OUTPUT_H

#include <stdio.h>

#include "proto/base/input.h"

#define OUTPUT_PATH_MAX 1024
#define OUTPUT_REMEDY "free some space or write elsewhere"

struct output {
    FILE *file;                     /* NULL: none is wanted */
    const char *option, *path;      /* the option, such as "json"; path "": no file */
    bool unused;                    /* there was nothing to write, so no file is left */
    char part[OUTPUT_PATH_MAX + 8]; /* the temporary name; empty: written in place */
};

/* Returns whether both paths lead to the same existing file or pipe. Character devices such as
 * /dev/null never count as the same. */
bool output_same(const char *a, const char *b);

/* Opens all outputs, and refuses two that are the same file. Returns false with one line in
 * `error`. Call outputs_close() in either case. */
bool outputs_open(struct output *outputs, size_t count, char error[INPUT_ERROR_MAX]);

/* Closes all outputs. A file is kept only if `complete` is true and it was written in full. Returns
 * false with one line in `error` if writing has failed. */
bool outputs_close(struct output *outputs, size_t count, bool complete,
                   char error[INPUT_ERROR_MAX]);

#endif
