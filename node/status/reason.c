/* Formats a reason. It is a separate file so that its users need not call back into status.c. */
#include <stdarg.h>

#include "node/status/status.h"

struct agent_reason agent_because(const char *code, bool lasts, const char *format, ...)
{
    struct agent_reason why = {.code = code, .lasts = lasts};
    va_list list;
    va_start(list, format);
    vsnprintf(why.sentence, sizeof why.sentence, format, list);
    va_end(list);
    return why;
}
