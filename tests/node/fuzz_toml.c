/* Fuzzes the judge of a node's TOML files: any text gets a verdict, and any mistake has its
 * line. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "node/home/toml_syntax.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fault why = {""};
    char *text = calloc(1, size + 1);
    assert(text);
    if (size > 0)
        memcpy(text, data, size);
    const bool is_valid = toml_judge_syntax(text, size, &why) == TOML_VALID;
    assert(is_valid == (strncmp(why.text, "line ", strlen("line ")) != 0));
    free(text);
    return 0;
}
