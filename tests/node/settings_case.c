/* Implements the helpers for the tests of settings. */
#include "tests/node/settings_case.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

struct settings *fresh(void)
{
    struct settings *settings = settings_create();
    assert_non_null(settings);
    return settings;
}

bool reads(struct settings *settings, const char *text, struct fault *fault)
{
    return settings_read_text(settings, "a.conf", text, strlen(text), fault);
}

void refused(const char *text, const char *begin, const char *part)
{
    struct settings *settings = fresh();
    struct fault fault;
    if (reads(settings, text, &fault))
        fail_msg("accepted: %s", text);
    if (strncmp(fault.text, begin, strlen(begin)) != 0 || !strstr(fault.text, part))
        fail_msg("%s\n  is refused with: %s\n  expected: %s ... %s", text, fault.text, begin, part);
    settings_destroy(&settings);
}

void accepted(struct settings *settings, const char *text)
{
    struct fault fault;
    if (!reads(settings, text, &fault))
        fail_msg("%s\n  is refused: %s", text, fault.text);
}
