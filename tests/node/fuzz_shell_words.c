/* Fuzzes command lines and variables, which `setup` takes from the node's process and writes into
 * files that root reads. Whatever is quoted or escaped means the same when it is read again. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/settings/settings.h"
#include "node/setup/shell_words.h"
#include "tests/node/hostile_input.h"

#define JOINED_MAX 1024

static void check_joined(const json_t *words)
{
    char line[JOINED_MAX];
    size_t count = 0;
    if (json_array_size(words) == 0 || !words_join(words, line, sizeof line))
        return;
    char **again = settings_words(line, NULL);
    assert(again);
    for (; again[count]; count++)
        assert(strcmp(again[count], in_list(words, count)) == 0);
    assert(count == json_array_size(words));
    free(again);
}

static void check_escaped(const char *line)
{
    char *escaped = words_escape_for_unit(line, "\\\"' \t");
    char *plain = words_unescape_from_unit(escaped);
    json_t *words = plain ? words_split(plain) : NULL;
    if (plain && !strpbrk(line, " \t"))
        assert(json_array_size(words) == 1 && strcmp(in_list(words, 0), line) == 0);
    json_decref(words);
    free(plain);
    free(escaped);
    free(words_unescape_from_unit(line));
}

static void check_line(const char *line, json_t *environment)
{
    json_t *words = words_split(line), *whole = words_expand(words, environment, false);
    json_t *split = words_expand(words, environment, true);
    assert(json_array_size(whole) == json_array_size(words));
    assert(!words_can_show(line) || !strpbrk(line, "\n\r\033"));
    check_joined(words);
    check_escaped(line);
    words_assign_all(environment, words);
    json_decref(split);
    json_decref(whole);
    json_decref(words);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = hostile_copy_text(data, size), *line = hostile_copy_text(data, size);
    json_t *environment = json_object();
    for (const char *rest = text; words_read_line(&rest, line);)
        check_line(line, environment);
    json_decref(environment);
    free(line);
    free(text);
    return 0;
}
