#include "node/agent/check_finding.h"

void finding_add_list(struct finding *finding, enum result result, const char *format,
                      va_list arguments)
{
    if (result <= finding->result)
        return;
    finding->result = result;
    finding->is_of_problem = false;
    (void)vsnprintf(finding->text, sizeof finding->text, format, arguments);
}

void finding_add(struct finding *finding, enum result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    finding_add_list(finding, result, format, arguments);
    va_end(arguments);
}
