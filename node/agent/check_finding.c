#include "node/agent/check_finding.h"

#include "proto/base/shown.h"

void finding_add_list(struct finding *finding, enum result result, const char *format,
                      va_list arguments)
{
    if (result <= finding->result)
        return;
    finding->result = result;
    finding->is_of_problem = false;
    finding->wording = format;
    *finding->cause = '\0';
    finding->repair = (struct shell_line){.count = 0};
    (void)vsnprintf(finding->text, sizeof finding->text, format, arguments);
}

void finding_add(struct finding *finding, enum result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    finding_add_list(finding, result, format, arguments);
    va_end(arguments);
}

void finding_add_with_repair(struct finding *finding, enum result result, struct shell_line repair,
                             const char *format, ...)
{
    char line[SHELL_TEXT_MAX];
    va_list arguments;
    if (result <= finding->result)
        return;
    va_start(arguments, format);
    finding_add_list(finding, result, format, arguments);
    va_end(arguments);
    finding->repair = repair;
    text_fit(finding->cause, sizeof finding->cause, "%s", finding->text);
    text_fit(finding->text, sizeof finding->text, "%s: `%s`", finding->cause,
             shell_write_line(&repair, line));
}

void finding_add_for_recheck(struct finding *finding, enum result result, const char *format, ...)
{
    va_list arguments;
    if (result <= finding->result)
        return;
    va_start(arguments, format);
    finding_add_list(finding, result, format, arguments);
    va_end(arguments);
    text_fit(finding->cause, sizeof finding->cause, "%s", finding->text);
    text_fit(finding->text, sizeof finding->text, "%s, then `stagger check`", finding->cause);
}
