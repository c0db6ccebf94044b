/* Helpers for the tests of settings. They read a text as if it were the file a.conf. */
#ifndef STAGGER_TESTS_SETTINGS_CASE_H
#define STAGGER_TESTS_SETTINGS_CASE_H

#include "node/settings/settings.h"

/* Returns new settings with all defaults. The caller destroys them. */
struct settings *fresh(void);

/* Reads the text into the settings, and returns whether it is accepted. */
bool reads(struct settings *settings, const char *text, struct fault *fault);

/* Reads the text into the settings, and fails the test if it is refused. */
void accepted(struct settings *settings, const char *text);

/* Asserts that the text is refused with an error that starts with `begin` and contains `part`. */
void refused(const char *text, const char *begin, const char *part);

#endif
