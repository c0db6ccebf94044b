/* Removes the folders of its author's files from a page (public.h). */
#include "sim/report/public.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sim/report/report.h"

static void cut_text(char *from, const char *to)
{
    memmove(from, to, strlen(to) + 1);
}

/* Removes the folders wherever the JSON text has this path. The last `kept` of them stay. A label
 * can lack the end of a long path. */
static void drop_folders_of(char *json, const char *path, uint32_t kept)
{
    char *quoted = NULL;
    size_t size = 0;
    FILE *memory = open_memstream(&quoted, &size);
    assert(memory);
    report_json_string(memory, path);
    (void)fclose(memory);
    do
        quoted[--size] = '\0';
    while (quoted[size - 1] == '/');
    char *escaped = quoted + 1, *slash = strrchr(escaped, '/');
    while (slash && kept > 0) {
        slash = slash > escaped ? slash - 1 : NULL;
        kept -= slash && *slash == '/';
    }
    if (slash && slash > escaped && *escaped == '/')
        slash[1] = '\0';
    for (char *at = json; slash && (at = strstr(at, escaped)) != NULL;)
        cut_text(at, at + (slash + 1 - escaped));
    free(quoted);
}

/* Adds each part of a value that is the path of a file to `paths`, also as a shell would quote it.
 * Such a value is "list:@/a/times" or "genesis=/a/one.csv,/a/two.csv". */
static void collect_paths(const char *value, struct sheet *paths)
{
    char path[PATH_MAX], word[4 * PATH_MAX];
    for (const char *start = value; *start; start++) {
        if (start > value && !strchr("=,;:@' ", start[-1]))
            continue;
        for (size_t length = strlen(start); length > 1; length--) {
            if (!strchr(",;' ", start[length]) || length >= sizeof path ||
                !memchr(start, '/', length))
                continue;
            (void)snprintf(path, sizeof path, "%.*s", (int)length, start);
            if (access(path, F_OK) != 0)
                continue;
            sheet_add(paths, "%s", path);
            if (strchr(path, '\''))
                sheet_add(paths, "%.*s", (int)words_shell(word, sizeof word, path) - 3, word + 2);
            break;
        }
    }
}

static int compare_deepest_first(const void *a, const void *b)
{
    const char *x = *(char *const *)a, *y = *(char *const *)b;
    return (int)((strrchr(y, '/') - y) - (strrchr(x, '/') - x));
}

/* Returns how many of its folders the path needs to differ from the others with the same last
 * part. */
static uint32_t count_needed_folders(const char *path, const struct sheet *paths)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < paths->count; i++) {
        const char *other = paths->cells[i];
        size_t at = strlen(path), there = strlen(other);
        uint32_t shared = 0;
        for (; at > 0 && there > 0 && path[at - 1] == other[there - 1]; at--, there--)
            shared += path[at - 1] == '/';
        most = at > 0 && there > 0 && shared > most && access(path, F_OK) == 0 &&
                       access(other, F_OK) == 0
                   ? shared
                   : most;
    }
    return most;
}

void public_drop_folders(char *json, const struct basis *basis)
{
    struct sheet paths = {.count = 0};
    struct assumption one;
    collect_paths(basis->command, &paths);
    for (uint32_t i = 0; basis_get_assumption(basis, i, &one); i++)
        collect_paths(one.value, &paths);
    if (paths.count > 0)
        qsort(paths.cells, paths.count, sizeof *paths.cells, compare_deepest_first);
    for (uint32_t i = 0; i < paths.count; i++)
        drop_folders_of(json, paths.cells[i], count_needed_folders(paths.cells[i], &paths));
    sheet_clear(&paths);
}
