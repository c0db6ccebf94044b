/* Shortens a name for a sentence (name_text.h). */
#include "node/base/name_text.h"

#include <assert.h>

#include "proto/base/shown.h"

struct name_text name_cut(const char *name, size_t bytes)
{
    struct name_text cut;
    assert(bytes <= NAME_TEXT_BYTES);
    text_fit(cut.text, bytes + 1, "%s", name);
    return cut;
}

struct name_text name_shorten(const char *name)
{
    return name_cut(name, NAME_TEXT_BYTES);
}
