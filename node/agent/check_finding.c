#include "node/agent/check_finding.h"

#include "proto/base/shown.h"

void finding_add_list(struct finding *finding, enum result result, bool has_command,
                      const char *format, va_list arguments)
{
    if (result <= finding->result)
        return;
    finding->result = result;
    finding->has_command = has_command;
    finding->wording = format;
    *finding->cause = '\0';
    finding->repair = (struct shell_line){.count = 0};
    (void)vsnprintf(finding->text, sizeof finding->text, format, arguments);
}

void finding_add(struct finding *finding, enum result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    finding_add_list(finding, result, false, format, arguments);
    va_end(arguments);
}

void finding_add_with_command(struct finding *finding, enum result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    finding_add_list(finding, result, true, format, arguments);
    va_end(arguments);
}

/* Adds a finding whose text is its cause, and then `joint` and the command that comes next. Returns
 * whether it is the worst so far. */
__attribute__((format(printf, 5, 0))) static bool add_with_cause(
    struct finding *finding, enum result result, const char *joint, struct shell_line command,
    const char *format, va_list arguments)
{
    char line[SHELL_TEXT_MAX];
    if (result <= finding->result)
        return false;
    finding_add_list(finding, result, true, format, arguments);
    text_fit(finding->cause, sizeof finding->cause, "%s", finding->text);
    text_fit(finding->text, sizeof finding->text, "%s%s`%s`", finding->cause, joint,
             shell_write_line(&command, line));
    return true;
}

void finding_add_with_repair(struct finding *finding, enum result result, struct shell_line repair,
                             const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (add_with_cause(finding, result, ": ", repair, format, arguments))
        finding->repair = repair;
    va_end(arguments);
}

void finding_add_for_recheck(struct finding *finding, enum result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)add_with_cause(finding, result, ", then ", SHELL_LINE("stagger", "check"), format,
                         arguments);
    va_end(arguments);
}
