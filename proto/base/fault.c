#include "proto/base/fault.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/shown.h"
#include "proto/base/stranger.h"

bool fault_set(struct fault *fault, const char *format, ...)
{
    va_list arguments;
    if (!fault)
        return false;
    va_start(arguments, format);
    int length = vsnprintf(fault->text, sizeof fault->text, format, arguments);
    va_end(arguments);
    if (length < 0 || (size_t)length >= sizeof fault->text)
        text_mark_cut(fault->text, sizeof fault->text);
    (void)text_shown(fault->text, fault->text, sizeof fault->text);
    return false;
}

bool fault_within(struct fault *fault, const char *prefix)
{
    struct fault inner = fault ? *fault : (struct fault){""};
    char place[FAULT_MAX];
    text_fit(place, sizeof place, "%s", prefix);
    stranger_disarm_text(place); /* it is often a name that the node's user has chosen */
    size_t size = strlen(place);
    bool told = strncmp(inner.text, place, size) == 0 && inner.text[size] == ':';
    return !told && fault_set(fault, "%s: %s", place, inner.text);
}
