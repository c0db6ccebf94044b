#include "node/state/reason.h"

#include <stdarg.h>
#include <stdio.h>

struct agent_reason reason_format(const char *code, bool lasts, const char *format, ...)
{
    struct agent_reason why = {.code = code, .lasts = lasts};
    va_list list;
    va_start(list, format);
    vsnprintf(why.sentence, sizeof why.sentence, format, list);
    va_end(list);
    return why;
}
