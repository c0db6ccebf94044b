/* Fuzzes the output of a node, which quotes what its peers and their transactions say. Whatever is
 * taken from it fits its buffer, and is safe to print. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/reason.h"
#include "tests/node/hostile_input.h"

static void check_line(void *owner, const struct node_line *line)
{
    struct failure_line *failure = owner;
    char name[16];
    const enum failure_kind before = failure->kind;
    failure_update_from_line(failure, line);
    assert(failure->kind >= before);
    failure_update_from_rejection(failure, line); /* which can take a failure back */
    assert((failure->kind == FAILURE_NONE) == !*failure->text);
    hostile_check_shown(failure->text, sizeof failure->text);
    if (failure_read_switch_name(failure, name, sizeof name))
        assert(*name && strstr(failure->text, name));
    uint64_t height = 0;
    if (reason_read_needed_upgrade(line, name, sizeof name, &height))
        assert(*name && strlen(name) < sizeof name && height > 0);
    (void)reason_read_signer_news(line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct failure_line failure = {.kind = FAILURE_NONE};
    char *output = hostile_copy_text(data, size);
    node_line_pass_text(output, check_line, &failure);
    const struct node_words words = node_words_find_in_text(output);
    hostile_check_shown(words.quote, sizeof words.quote);
    free(output);
    return 0;
}
