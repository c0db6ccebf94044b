/* Fuzzes the output of a node, which quotes what its peers and their transactions say. Whatever is
 * taken from it fits its buffer, and is safe to print. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/reason.h"
#include "tests/node/hostile_input.h"

static void check_line(struct failure_line *failure, const char *line)
{
    char text[FAILURE_TEXT_MAX], name[16];
    const enum failure_kind before = failure->kind;
    failure_update_from_line(failure, line);
    failure_update_from_rejection(failure, line);
    assert(failure->kind >= before && (failure->kind == FAILURE_NONE) == !*failure->text);
    hostile_check_shown(failure->text, sizeof failure->text);
    if (failure_read_switch_name(failure, name, sizeof name))
        assert(*name && strstr(failure->text, name));
    uint64_t height = 0;
    if (reason_read_needed_upgrade(line, name, sizeof name, &height))
        assert(*name && strlen(name) < sizeof name && height > 0);
    if (reason_read_signer_news(line, text) == SIGNER_IS_AWAY)
        hostile_check_shown(text, sizeof text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct failure_line failure = {FAILURE_NONE, ""};
    char reason[80];
    char *lines = hostile_copy_text(data, size), *output = hostile_copy_text(data, size);
    for (char *rest = lines; rest;)
        check_line(&failure, hostile_take_part(&rest, "\n"));
    reason_find(reason, sizeof reason, output);
    hostile_check_shown(reason, sizeof reason);
    free(output);
    free(lines);
    return 0;
}
