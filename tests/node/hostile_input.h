/* What the fuzz targets share that take their input as text, or as the files of a scratch
 * folder. */
#ifndef STAGGER_TESTS_NODE_HOSTILE_INPUT_H
#define STAGGER_TESTS_NODE_HOSTILE_INPUT_H

#include <stddef.h>
#include <stdint.h>

#include "proto/base/fault.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns the input as a string, which the caller frees. It ends at the first zero byte, so that a
 * sanitizer sees any read past that. */
char *hostile_copy_text(const uint8_t *data, size_t size);

/* Returns the text up to the next separator, and advances `rest`. After the last part it returns
 * "". */
const char *hostile_take_part(char **rest, const char *separator);

/* Asserts that a text of a buffer of this size is terminated, and has nothing that acts on a
 * terminal. */
void hostile_check_shown(const char *text, size_t room);

/* Asserts that a refusal has a reason, and that it is safe to print. */
void hostile_check_fault(const struct fault *fault);

/* Returns the scratch folder. The first call creates it in $TMPDIR, and the exit removes it. */
const char *hostile_get_folder(void);

/* Replaces a file of the scratch folder, and creates the folders that it lies in. */
void hostile_write_file(const char *name, const void *bytes, size_t size);

#endif
