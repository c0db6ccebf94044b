#include "node/runtime/hook_variables.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/stranger.h"

void hook_variables_add(struct hook_variables *variables, const char *format, ...)
{
    va_list arguments;
    char *text = variables->text[variables->count];
    assert(variables->count < VARIABLES_MAX);
    va_start(arguments, format);
    (void)vsnprintf(text, VARIABLE_MAX, format, arguments);
    va_end(arguments);
    variables->list[variables->count++] = text;
    variables->list[variables->count] = NULL;
}

void hook_variables_escape(struct hook_variables *variables, const char *name)
{
    size_t length = strlen(name);
    for (size_t i = 0; i < variables->count; i++)
        if (strncmp(variables->text[i], name, length) == 0 && variables->text[i][length] == '=')
            stranger_escape_name(variables->text[i] + length + 1, VARIABLE_MAX - length - 1);
}

void hook_variables_add_turn(struct hook_variables *variables, const struct runtime_facts *facts,
                             const char *step, const char *hook, const char *target,
                             const char *previous)
{
    hook_variables_add(variables, "STAGGER_TURN_STEP=%s", step);
    hook_variables_add(variables, "STAGGER_TURN_HOOK=%s", hook);
    hook_variables_add(variables, "STAGGER_TURN_TARGET=%s", target);
    hook_variables_add(variables, "STAGGER_TURN_PREVIOUS=%s", previous);
    hook_variables_add(variables, "STAGGER_TURN_ATTEMPT=%" PRIu32, facts->attempt);
    hook_variables_add(variables, "STAGGER_TURN_CHAIN=%.63s", facts->chain_id);
    hook_variables_add(variables, "STAGGER_TURN_VALIDATOR=%.40s", facts->validator);
    hook_variables_add(variables, "STAGGER_TURN_HEIGHT=%" PRIu64, facts->height);
    hook_variables_escape(variables, "STAGGER_TURN_CHAIN");
}

bool runtime_run_check(const struct settings *settings, enum setting setting, struct fault *fault)
{
    const char *text = settings_text(settings, setting);
    const struct setting_row *row = setting_row(setting);
    char **words = text ? settings_words(text, fault) : NULL;
    char place[64];
    snprintf(place, sizeof place, "%s.%s", row->section, row->key);
    bool good = !text || words;
    free(words);
    return good || fault_within(fault, place);
}
