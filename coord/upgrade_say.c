/* Formats the log messages of an upgrade. */
#include "coord/upgrade_say.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "coord/sentence.h"
#include "coord/upgrade.h"

static const struct {
    enum ladder_level level;
    const char *text;
} lines[LINE_COUNT] = {
#define LINE(name, level, text) {LADDER_##level, text},
    LADDER_LINES(LINE)
#undef LINE
};

enum ladder_level ladder_level(const struct ladder_say *say)
{
    assert(say->line < LINE_COUNT);
    return lines[say->line].level;
}

/* Returns the text for `$s` or `$1` to `$3` in the message `of`. */
static const char *expand_placeholder(const void *of, char key, char number[SENTENCE_NUMBER])
{
    const struct ladder_say *say = of;
    if (key == 's')
        return ladder_state_name((enum ladder_state)say->number[0]);
    snprintf(number, SENTENCE_NUMBER, "%" PRId64, say->number[key - '1']);
    return number;
}

const char *ladder_sentence(const struct ladder_say *say, char *text, size_t size)
{
    assert(say->line < LINE_COUNT);
    return sentence_write(lines[say->line].text, expand_placeholder, say, text, size);
}
