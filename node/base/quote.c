#include "node/base/quote.h"

#include <stdbool.h>
#include <string.h>

void quote_shorten_program_paths(char *line, const char *program)
{
    const char *slash = strrchr(program, '/'), *name = slash ? slash + 1 : program;
    size_t name_length = strlen(name), path_length = strlen(program);
    for (char *at = line; name_length > 0 && *at; at++) {
        if (*at != '/' || (at > line && !strchr(" (\"'", at[-1])))
            continue;
        /* The program's own path can contain blanks. */
        size_t known = strncmp(at, program, path_length) == 0 ? path_length : 0;
        size_t length = known + strcspn(at + known, " :)\"'");
        bool is_program = length > name_length && at[length - name_length - 1] == '/' &&
                          strncmp(at + length - name_length, name, name_length) == 0;
        if (is_program)
            memmove(at, at + length - name_length, strlen(at + length - name_length) + 1);
    }
}
