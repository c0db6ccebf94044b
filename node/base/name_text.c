/* Shortens a name for a sentence (name_text.h). */
#include "node/base/name_text.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

#include "proto/base/shown.h"

struct name_text name_cut(const char *name, size_t bytes)
{
    struct name_text cut;
    assert(bytes <= NAME_TEXT_BYTES);
    text_fit(cut.text, bytes + 1, "%s", name);
    return cut;
}

/* A mark within a word, as in the name of an image, ends no clause. */
static bool could_end_clause(const char *name)
{
    for (const char *at = name; *at; at++)
        if (strchr(";`\"", *at) || (strchr(":,.!?)-", *at) && at[1] == ' '))
            return true;
    return false;
}

struct name_text name_show(const char *name, size_t bytes)
{
    struct name_text plain = name_cut(name, bytes), quoted;
    if (!could_end_clause(plain.text))
        return plain;
    for (char *mark = plain.text; (mark = strpbrk(mark, "`\"")) != NULL;)
        *mark = '\'';
    text_fit(quoted.text, sizeof quoted.text, "\"%s\"", plain.text);
    return quoted;
}

struct name_text name_shorten(const char *name)
{
    return name_show(name, NAME_TEXT_BYTES);
}
