/* Draws the conclusions from a rehearsal, and puts them into words and JSON (rehearsal.h). */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/upgrade/rehearsal.h"

const char *rehearsal_name_part(enum rehearsal_part part)
{
    return part == REHEARSAL_NEW_VERSION ? "new version" : rehearsal_get_key(part);
}

const char *rehearsal_get_key(enum rehearsal_part part)
{
    static const char *const keys[REHEARSAL_PART_COUNT] = {[REHEARSAL_EXPORT] = "export",
                                                           [REHEARSAL_NEW_VERSION] = "new_version",
                                                           [REHEARSAL_RETURN] = "return"};
    return keys[part];
}

/* --- conclusions --- */

static bool has_failed(const struct rehearsal *rehearsal, enum rehearsal_part part)
{
    return rehearsal->parts[part].state == REHEARSAL_FAILED;
}

enum rehearsal_part rehearsal_find_blocker(const struct rehearsal *rehearsal)
{
    if (!rehearsal->is_switch && has_failed(rehearsal, REHEARSAL_EXPORT))
        return REHEARSAL_EXPORT;
    return has_failed(rehearsal, REHEARSAL_NEW_VERSION) ? REHEARSAL_NEW_VERSION
                                                        : REHEARSAL_PART_COUNT;
}

const struct rehearsal_result *rehearsal_get_fallback(const struct rehearsal *rehearsal)
{
    bool lacks_export = has_failed(rehearsal, REHEARSAL_EXPORT);
    return &rehearsal->parts[lacks_export ? REHEARSAL_EXPORT : REHEARSAL_RETURN];
}

bool rehearsal_is_running(const struct rehearsal *rehearsal)
{
    for (int part = 0; part < REHEARSAL_PART_COUNT; part++)
        if (rehearsal->parts[part].state == REHEARSAL_RUNNING)
            return true;
    return false;
}

/* --- sentences --- */

__attribute__((format(printf, 1, 2))) static struct rehearsal_text format_text(const char *format,
                                                                               ...)
{
    struct rehearsal_text out;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(out.text, sizeof out.text, format, arguments);
    va_end(arguments);
    return out;
}

struct rehearsal_text rehearsal_explain_result(const struct rehearsal_result *result)
{
    return format_text("%s%s", result->text,
                       result->obstacle == REHEARSAL_UNACCEPTED
                           ? "; the agent rehearses it after `stagger upgrade go`"
                           : "");
}

struct rehearsal_text rehearsal_describe_blocker(const struct rehearsal *rehearsal)
{
    enum rehearsal_part part = rehearsal_find_blocker(rehearsal);
    if (part == REHEARSAL_PART_COUNT)
        return (struct rehearsal_text){""};
    return format_text("the rehearsal has failed: %s%s", rehearsal->parts[part].text,
                       part == REHEARSAL_EXPORT
                           ? "; a fork needs the export of the running version, so install a "
                             "fixed build of that, or cancel the plan"
                           : "");
}

struct rehearsal_text rehearsal_qualify_outlook(const struct rehearsal *rehearsal)
{
    const struct rehearsal_result *result = &rehearsal->parts[REHEARSAL_NEW_VERSION];
    if (rehearsal_find_blocker(rehearsal) != REHEARSAL_PART_COUNT)
        return format_text("the rehearsal has failed on this host");
    if (rehearsal_is_running(rehearsal))
        return format_text("the rehearsal on this host has not ended");
    if (result->state == REHEARSAL_PASSED)
        return (struct rehearsal_text){""};
    return format_text("the new version was not tried on this host: %s",
                       rehearsal_explain_result(result).text);
}

struct rehearsal_text rehearsal_qualify_fallback(const struct rehearsal *rehearsal)
{
    const struct rehearsal_result *result = rehearsal_get_fallback(rehearsal);
    switch (result->state) {
    case REHEARSAL_PASSED:
        return (struct rehearsal_text){""};
    case REHEARSAL_FAILED:
        return format_text("this host cannot return to the old version: %s", result->text);
    case REHEARSAL_RUNNING:
        return format_text("the return was not tried yet: the rehearsal has not ended");
    default:
        return format_text("the return was not tried on this host: %s", result->text);
    }
}

struct rehearsal_text rehearsal_summarize(const struct rehearsal *rehearsal)
{
    const struct rehearsal_result *result = &rehearsal->parts[REHEARSAL_NEW_VERSION];
    bool lacks_fallback = rehearsal_get_fallback(rehearsal)->state == REHEARSAL_FAILED;
    if (rehearsal_find_blocker(rehearsal) != REHEARSAL_PART_COUNT)
        return rehearsal_describe_blocker(rehearsal);
    return format_text("%s%s%s%s",
                       result->state == REHEARSAL_PASSED ? "" : "the new version was not tried: ",
                       rehearsal_explain_result(result).text, lacks_fallback ? "; " : "",
                       lacks_fallback ? rehearsal_qualify_fallback(rehearsal).text : "");
}

/* --- JSON --- */

json_t *rehearsal_to_json(const struct rehearsal *rehearsal)
{
    json_t *object = json_pack("{s:s}", "kind", rehearsal->is_switch ? "switch" : "fork");
    for (int part = 0; part < REHEARSAL_PART_COUNT; part++)
        json_set(object, rehearsal_get_key((enum rehearsal_part)part),
                 rehearsal_result_to_json(&rehearsal->parts[part]));
    return object;
}

struct rehearsal rehearsal_from_json(const json_t *object)
{
    struct rehearsal rehearsal = {.is_switch = strcmp(in_text(object, "kind"), "switch") == 0};
    for (int part = 0; part < REHEARSAL_PART_COUNT; part++)
        rehearsal.parts[part] = rehearsal_result_from_json(
            json_object_get(object, rehearsal_get_key((enum rehearsal_part)part)));
    return rehearsal;
}
