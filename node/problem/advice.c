/* Builds one step of advice (advice.h). */
#include "node/problem/advice.h"

#include <stdarg.h>
#include <stdio.h>

#include "proto/base/shown.h"

__attribute__((format(printf, 2, 0))) static void write_sentence(struct advice *advice,
                                                                 const char *format, va_list list)
{
    if (vsnprintf(advice->sentence, ADVICE_MAX, format, list) >= ADVICE_MAX)
        text_mark_cut(advice->sentence, ADVICE_MAX);
}

struct advice advice_say(const char *format, ...)
{
    struct advice advice = ADVICE_NONE;
    va_list list;
    va_start(list, format);
    write_sentence(&advice, format, list);
    va_end(list);
    return advice;
}

struct advice advice_offer(struct shell_line command, const char *format, ...)
{
    struct advice advice = {.command = command};
    va_list list;
    va_start(list, format);
    write_sentence(&advice, format, list);
    va_end(list);
    return advice;
}

struct advice advice_mention(struct shell_line command, const char *format, ...)
{
    struct advice advice = {.command = command, .is_conditional = true};
    va_list list;
    va_start(list, format);
    write_sentence(&advice, format, list);
    va_end(list);
    return advice;
}

struct advice advice_add_condition(const char *condition, struct advice advice)
{
    struct advice longer = advice;
    if (advice_exists(&advice))
        text_fit(longer.sentence, sizeof longer.sentence, "%s%s", condition, advice.sentence);
    return longer;
}

struct advice advice_withhold_if(bool is_conditional, struct advice advice)
{
    advice.is_conditional |= is_conditional;
    return advice;
}

struct advice_text advice_describe(struct advice advice)
{
    struct advice_text joined;
    char line[SHELL_TEXT_MAX];
    if (*shell_write_line(&advice.command, line))
        text_fit(joined.text, sizeof joined.text, "%s%s`%s`", advice.sentence,
                 *advice.sentence ? ": " : "", line);
    else
        text_fit(joined.text, sizeof joined.text, "%s", advice.sentence);
    return joined;
}
