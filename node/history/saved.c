/* Loads past blocks from files of saved RPC answers. */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/name_text.h"
#include "node/history/internal.h"
#include "proto/base/input.h"
#include "proto/base/text.h"

#define HEADER_BYTES 64
#define UTF16_FILE_MAX ((size_t)1 << 30) /* of a file in UTF-16, which is read at once */
#define PATH_ROOM 4096

/* Imports every JSON value in the file, and every element of an array, as an RPC answer. Blanks or
 * commas can separate the values. `name` is for messages. */
static bool load_answers(struct history_import *import, FILE *file, const char *name,
                         struct fault *fault)
{
    char where[120];
    json_error_t error;
    for (uint64_t number = 1;; number++) {
        int c = getc(file);
        while (c != EOF && (isspace(c) || c == ','))
            c = getc(file);
        if (c == EOF)
            return true;
        (void)ungetc(c, file);
        (void)snprintf(where, sizeof where, "%s: answer %" PRIu64, name_shorten(name).text, number);
        json_t *value = json_loadf(file, JSON_DISABLE_EOF_CHECK, &error);
        if (!value)
            return fault_set(fault, "%s is cut off or no JSON (%.80s); save it again", where,
                             error.text);
        bool ok = true;
        if (json_is_array(value))
            for (size_t i = 0; ok && i < json_array_size(value); i++)
                ok = history_import_answer(import, json_array_get(value, i), fault);
        else
            ok = history_import_answer(import, value, fault);
        json_decref(value);
        if (!ok)
            return fault_within(fault, where);
    }
}

/* Imports a file that is not in UTF-8, as editors and shells of other systems save it, by
 * converting it in memory. */
static bool load_utf16_file(struct history_import *import, const char *path, const char *name,
                            struct fault *fault)
{
    char *text, error[INPUT_ERROR_MAX];
    size_t size;
    if (!input_text(path, UTF16_FILE_MAX, false, &text, &size, error))
        return fault_set(fault, "%.100s: %.250s", name, error);
    FILE *file = size ? fmemopen(text, size, "r") : NULL;
    bool ok = !file || load_answers(import, file, name, fault);
    if (file)
        fclose(file);
    free(text);
    return ok;
}

/* Returns whether a file's first bytes can be the start of JSON answers. Anything else, such as a
 * script or a gateway's error page, is noted as an error, which is shown later if blocks are
 * missing. */
static bool check_starts_as_json(struct history_import *import, const char *name, const char *head,
                                 size_t size)
{
    size_t at = 0;
    while (at < size && isspace((unsigned char)head[at]))
        at++;
    if (at == size || head[at] == '{' || head[at] == '[')
        return true;
    if (!import->first_error[0])
        (void)snprintf(import->first_error, sizeof import->first_error,
                       "%s holds no answer of a node", name_shorten(name).text);
    return false;
}

/* Imports the saved answers in one file, after detecting its encoding. A text file that is not JSON
 * is skipped. */
static bool load_file(struct history_import *import, const char *path, struct fault *fault)
{
    char head[HEADER_BYTES];
    size_t mark;
    const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path, *foreign;
    FILE *file = fopen(path, "r");
    if (!file)
        return fault_set(fault, "%.200s: cannot be read: %s", path, strerror(errno));
    size_t size = fread(head, 1, sizeof head, file);
    bool utf8 = text_mark(head, size, &mark) == TEXT_UTF8, ok = true;
    if ((foreign = text_foreign(head, size)) != NULL)
        ok = fault_set(fault, "%.100s: %s", name, foreign);
    else if (!utf8)
        ok = load_utf16_file(import, path, name, fault);
    else if (check_starts_as_json(import, name, head + mark, size - mark))
        ok = fseek(file, (long)mark, SEEK_SET) == 0
                 ? load_answers(import, file, name, fault)
                 : fault_set(fault, "%.100s: is a pipe; give a file", name);
    fclose(file);
    return ok;
}

static int is_not_hidden(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

/* Imports each regular file in the folder in alphabetical order, and reports progress. */
static bool load_folder(struct history_import *import, const char *path, struct fault *fault)
{
    struct dirent **entries;
    char inside[PATH_ROOM];
    struct stat status;
    bool ok = true;
    int count = scandir(path, &entries, is_not_hidden, alphasort);
    if (count < 0)
        return fault_set(fault, "%.200s: cannot be read: %s", path, strerror(errno));
    for (int i = 0; i < count; i++) {
        (void)snprintf(inside, sizeof inside, "%.3000s/%s", path, entries[i]->d_name);
        if (ok && stat(inside, &status) == 0 && S_ISREG(status.st_mode))
            ok = load_file(import, inside, fault);
        if (ok && import->request->progress)
            import->request->progress(import->request->owner, (uint64_t)i + 1, (uint64_t)count);
        free(entries[i]);
    }
    free(entries);
    return ok;
}

/* Sets a fault that says which answer is missing and gives the curl command to save it; if none is,
 * the fault stays as it is. `lacks` is the height of a missing validator set, or 0. Always returns
 * false. */
static bool explain_missing_answer(const struct history_import *import, int64_t lacks,
                                   struct fault *fault)
{
    for (uint32_t i = 0; i < import->page_count; i++)
        if (import->pages[i].count < import->pages[i].total)
            return fault_set(fault,
                             "the set of block %" PRId64 " is there with %" PRIu32 " of %" PRIu32
                             " validators; save the other pages too: curl "
                             "\"NODE/validators?height=%" PRId64 "&per_page=100&page=2\"",
                             import->pages[i].height, import->pages[i].count,
                             import->pages[i].total, import->pages[i].height);
    if (lacks > 0)
        return fault_set(fault,
                         "no set is there that has signed block %" PRId64 "; save it as well: curl "
                         "\"NODE/validators?height=%" PRId64 "&per_page=100\"",
                         lacks, lacks);
    if (!import->history->missing)
        return false;
    return fault_set(fault,
                     "block %" PRId64 " is missing%s%s%s; save it as well: curl "
                     "\"NODE/commit?height=%" PRId64 "\"",
                     import->history->missing, import->first_error[0] ? " (" : "",
                     import->first_error, import->first_error[0] ? ")" : "",
                     import->history->missing);
}

/* Checks that the saved blocks cover --from and --to. */
static bool check_range(const struct history_import *import, struct fault *fault)
{
    const struct history_request *wanted = import->request;
    const struct block_history *history = import->history;
    int64_t first = history->blocks[0].height,
            last = history->blocks[history->block_count - 1].height;
    if (wanted->from > 0 && wanted->from < first)
        return fault_set(
            fault, "--from: the first block that was saved is %" PRId64 "; use --from %" PRId64,
            first, first);
    if (wanted->to > last)
        return fault_set(fault,
                         "--to: the last block that was saved is %" PRId64 "; use --to %" PRId64,
                         last, last);
    return true;
}

bool history_load_saved(struct history_import *import, struct fault *fault)
{
    const char *path = import->request->source;
    struct stat status;
    int64_t lacks;
    if (stat(path, &status) != 0)
        return fault_set(fault,
                         "%.200s: %s; give the URL of a node, such as http://localhost:26657, or "
                         "saved answers",
                         path, strerror(errno));
    if (!(S_ISDIR(status.st_mode) ? load_folder(import, path, fault)
                                  : load_file(import, path, fault)))
        return false;
    if (!history_resolve_signers(import->history, &lacks, fault))
        return explain_missing_answer(import, lacks, fault);
    if (import->history->block_count == 0)
        return fault_set(fault,
                         "%.150s holds no commit of a block%s%s; save some: curl "
                         "\"NODE/commit?height=...\"",
                         path, import->first_error[0] ? ": " : "", import->first_error);
    return check_range(import, fault);
}
