/* Detects the format of a file that describes a network, and passes it to the right reader. */
#include "sim/genesis/network_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "sim/base/common.h"
#include "sim/genesis/rows.h"

#define ROWS_FILE_MAX ((size_t)16 << 20) /* for any file but a genesis */
#define SNIFF_SIZE 65536
#define FILE_SIZE_MAX (INT64_C(16) << 30)

/* One reading of a file. */
struct file_job {
    const char *path;
    const struct table_hints *hints;
    struct genesis *genesis;
    struct network_reading *reading;
};

/* --- detecting the format --- */

/* Returns whether the text contains one of the words in the NULL-terminated list. */
static bool contains_any(const char *text, const char *const *words)
{
    for (; *words; words++)
        if (strstr(text, *words))
            return true;
    return false;
}

/* Returns the text after leading lines that are comments or Markdown fences, if JSON or nothing
 * follows them. Otherwise returns all of it, since such a line can be a table's titles. */
static const char *skip_lines_around_json(const char *text)
{
    const char *at = text;
    while (*at == '#' || strncmp(at, "//", 2) == 0 || strncmp(at, "/*", 2) == 0 ||
           strncmp(at, "```", 3) == 0 || strncmp(at, "~~~", 3) == 0) {
        const char *comment_end = strncmp(at, "/*", 2) == 0 ? strstr(at, "*/") : NULL;
        at = comment_end ? comment_end + 2 : at + strcspn(at, "\n");
        at += strspn(at, " \t\n");
    }
    const char *first = *at == '[' ? at + 1 + strspn(at + 1, " \t\n") : at;
    return !*at || *first == '{' ? at : text;
}

/* Returns the text after leading blanks, the byte order mark that some shells put before each page,
 * the HTTP header that `curl -i` saves, and comments or a fence around JSON. */
static const char *skip_preamble(const char *text)
{
    text += strspn(text, " \t\n\xEF\xBB\xBF");
    const char *head_end = strncmp(text, "HTTP/", 5) == 0 ? strstr(text, "\n\n") : NULL;
    return skip_lines_around_json(head_end ? head_end + strspn(head_end, " \t\n\xEF\xBB\xBF")
                                           : text);
}

/* Returns where the content of a file begins. JSON can also stand below lines of prose, a shell's
 * prompt or a log, unless those look like a part of it. */
static const char *find_content(const char *text)
{
    const char *first = skip_preamble(text);
    const char *member = strstr(first, "\":");
    for (const char *line = first; member && line && line < member; line = strchr(line + 1, '\n')) {
        const char *start = line + (*line == '\n');
        const char *object = *start == '[' ? start + 1 + strspn(start + 1, " \t\n") : start;
        if (*object == '{' && object[1 + strspn(object + 1, " \t\n")] == '"')
            return memchr(first, '}', (size_t)(start - first)) || *first == '{' ? first : start;
    }
    return first;
}

/* Returns whether the start of a file looks like a list or table of validators. Everything else
 * goes to the genesis reader, which has the better error messages. */
static bool looks_like_validator_list(const char *text)
{
    static const char *const genesis[] = {"\"app_state\"", "\"genesis\"", "\"genesis_time\"", NULL};
    static const char *const stakes[] = {"\"tokens\"", "\"voting_power\"", "\"votingPower\"", NULL};
    static const char *const powers[] = {
        "\"valkey\"", "\"val_key\"",     "\"power\"", "\"voting_power\"",
        "\"tokens\"", "\"votingPower\"", NULL};
    const char *first = find_content(text), *end = strchr(first, '\n');
    if (contains_any(text, genesis) ||
        (strstr(text, "\"chain_id\"") && !contains_any(text, stakes)))
        return false;
    if (*first == '{')
        return contains_any(text, powers);
    if (*first == '[')
        return first[1 + strspn(first + 1, " \t\n")] == '{';
    bool has_rows = end && end[strspn(end, " \n")] && strpbrk(first, "0123456789");
    bool has_titles =
        !strchr(text, '{') &&
        (strcasestr(text, "power") || strcasestr(text, "stake") || strcasestr(text, "tokens") ||
         strcasestr(text, "moniker") || strcasestr(text, "name,"));
    return (has_rows || has_titles) && !strstr(text, "\n{");
}

/* --- parsing the text --- */

/* Returns an upper estimate of the memory that the values of a JSON text take. */
static size_t estimate_json_memory(const char *text)
{
    size_t bytes = 0;
    bool in_string = false;
    for (; *text; text++) {
        if (in_string && *text == '\\' && text[1])
            text++;
        else if (*text == '"')
            in_string = !in_string;
        else if (!in_string && (*text == '{' || *text == '['))
            bytes += ROWS_OBJECT_COST + ROWS_VALUE_COST;
        else if (!in_string && *text == ',')
            bytes += ROWS_VALUE_COST;
    }
    return bytes;
}

/* Parses one or more JSON documents, such as pages that were saved one after another, into an
 * array. Returns NULL with a line in `error`. */
static json_t *parse_json_documents(const char *text, size_t size, char error[INPUT_ERROR_MAX])
{
    if (estimate_json_memory(text) > ROWS_MEMORY_MAX) {
        (void)input_fail(error, ROWS_TOO_MANY_VALUES);
        return NULL;
    }
    json_t *documents = json_array();
    json_error_t wrong;
    const char *end = text + size;
    while (documents && (text = skip_preamble(text)) < end) {
        json_t *one = json_loadb(text, (size_t)(end - text),
                                 JSON_DISABLE_EOF_CHECK | JSON_DECODE_INT_AS_REAL, &wrong);
        if (!one) {
            (void)input_fail(error, "line %d: %.200s; JSON expected; save the answer again",
                             wrong.line, wrong.text);
            json_decref(documents);
            return NULL;
        }
        (void)json_array_append_new(documents, one);
        text += wrong.position;
    }
    return documents;
}

/* Removes zero bytes, since all text after one would be left out. Several in a row can have
 * replaced rows, unless they pad the end. If the line continues after them, it is emptied and added
 * to the reading, as its two parts can be of different rows. Returns the first line with such a
 * gap, or 0. */
static uint32_t remove_zero_bytes(char *text, size_t *size, struct network_reading *reading)
{
    size_t kept = 0, end = *size;
    uint32_t first_gap = 0;
    while (end > 0 && (!text[end - 1] || text[end - 1] == '\n'))
        end--;
    uint32_t line = 1;
    for (size_t at = 0; at < *size; at++, line++) {
        size_t start = kept, zeros = 0;
        bool is_spliced = false;
        for (; at < *size && text[at] != '\n'; at++) {
            is_spliced = is_spliced || (text[at] && zeros > 1);
            zeros = text[at] ? 0 : zeros + 1;
            if (zeros > 1 && at < end && !first_gap)
                first_gap = line;
            if (text[at])
                text[kept++] = text[at];
        }
        if (is_spliced) {
            text[kept] = '\0';
            reading_leave_out(reading, line, text + start, "damaged by zero bytes");
            kept = start;
        }
        if (at < *size)
            text[kept++] = '\n';
    }
    text[kept] = '\0';
    *size = kept;
    return first_gap;
}

/* Parses a list of validators in JSON, YAML or a table. It can modify the text. */
static bool parse_validator_list(char *text, size_t size, const struct file_job *job,
                                 char error[INPUT_ERROR_MAX])
{
    const char *first = find_content(text);
    bool json = *first == '{' || *first == '[';
    bool yaml = !json && (strstr(text, "\n  tokens:") || strstr(text, "voting_power:") ||
                          strstr(text, "val_key:"));
    struct validator_rows rows = {.count = 0};
    json_t *documents = NULL;
    if (json)
        documents = parse_json_documents(first, size - (size_t)(first - text), error);
    else if (yaml)
        documents = rows_parse_yaml(text, size, error);
    bool good = json || yaml ? documents && rows_read_answers(documents, &rows, job->reading, error)
                             : rows_read_table(text, job->hints, &rows, job->reading, error);
    good = good && rows_build_network(&rows, job->genesis, job->reading, error);
    free(rows.list);
    json_decref(documents);
    return good;
}

/* --- files --- */

/* Returns whether only lines of text come before the first zero byte, unlike in an archive. */
static bool begins_with_lines(const char *text)
{
    for (const char *at = text; *at; at++)
        if ((unsigned char)*at < ' ' && *at != '\t' && *at != '\n')
            return false;
    return strchr(text, '\n') != NULL;
}

/* Returns whether the first bytes of the open file look like a list of validators. It does not move
 * the file's offset. */
static bool file_is_validator_list(int descriptor)
{
    char *raw = array_new(SNIFF_SIZE, 1), *clean = array_new(TEXT_ROOM(SNIFF_SIZE), 1);
    size_t size;
    ssize_t got = pread(descriptor, raw, SNIFF_SIZE, 0);
    bool rows = got > 0 && !text_clean(raw, (size_t)got, clean, &size) &&
                (strlen(clean) == size || begins_with_lines(clean)) &&
                looks_like_validator_list(clean);
    free(raw);
    free(clean);
    return rows;
}

/* Returns whether the open file is a spreadsheet's own: Excel's old format, or a ZIP archive with
 * the parts of a workbook. */
static bool file_is_workbook(int descriptor)
{
    static const char *const parts[] = {
        "[Content_Types].xml", "xl/", "docProps/", "_rels/", "opendocument.spreadsheet",
        "Index/Document.iwa"};
    char head[4096];
    ssize_t got = pread(descriptor, head, sizeof head, 0);
    if (got < 4 || memcmp(head, "PK\3\4", 4) != 0)
        return got >= 4 && memcmp(head, "\xD0\xCF\x11\xE0", 4) == 0;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (memmem(head, (size_t)got, parts[i], strlen(parts[i])))
            return true;
    return false;
}

/* Reads the open file as a genesis. That reader also unpacks, so it gets a list of validators that
 * is in an archive, and would blame the list's keys. */
static bool read_genesis_file(const struct file_job *job, int descriptor, struct fault *fault)
{
    char head[2] = "";
    bool is_packed = pread(descriptor, head, sizeof head, 0) > 0 &&
                     (memcmp(head, "\x1F\x8B", 2) == 0 || memcmp(head, "PK", 2) == 0);
    if (genesis_read(state_open_file(job->path, descriptor, fault), job->genesis, fault))
        return true;
    if (is_packed && strstr(fault->text, ": validators[0].pub_key: missing"))
        return fault_set(
            fault, "%s: it is compressed, and is no genesis; unpack a list of validators first",
            text_brief(job->path).text);
    return false;
}

/* Reads the open file as a list of validators. */
static bool read_validator_list(const struct file_job *job, int descriptor, struct fault *fault)
{
    char path[32], why[INPUT_ERROR_MAX], *text;
    size_t size;
    snprintf(path, sizeof path, "/dev/fd/%d", descriptor);
    bool good = input_text(path, ROWS_FILE_MAX, false, &text, &size, why);
    uint32_t odd_line = good ? text_odd_line(text, size) : 0;
    if (odd_line) {
        good = input_fail(why, "line %" PRIu32 ": " TEXT_NOT_UTF8, odd_line);
        free(text);
    } else if (good) {
        uint32_t gap = remove_zero_bytes(text, &size, job->reading);
        if (gap)
            reading_add_doubt(
                job->reading,
                "line %" PRIu32
                " has zero bytes (NUL) in place of text, so validators can be missing; "
                "save the file again",
                gap);
        good = parse_validator_list(text, size, job, why);
        if (!good && gap)
            (void)input_fail(
                why,
                "line %" PRIu32
                ": it has zero bytes (NUL) in place of text, so it is damaged; save it again",
                gap);
        free(text);
    }
    return good || fault_set(fault, "%s: %s", text_brief(job->path).text, why);
}

/* Returns whether the path is standard input or what a shell makes of <(...). Those pipes have a
 * writer; reading any other could block for ever. */
static bool is_shell_pipe(const char *path)
{
    return strcmp(path, "-") == 0 || strncmp(path, "/dev/fd/", 8) == 0 ||
           strcmp(path, "/dev/stdin") == 0;
}

/* Reads a genesis or a list of validators. Refuses special files and files above
 * FILE_SIZE_MAX. */
static bool read_network_file(const struct file_job *job, struct fault *fault)
{
    const char *path = job->path;
    struct stat about = {0};
    if (!is_shell_pipe(path) && stat(path, &about) == 0 && !S_ISREG(about.st_mode) &&
        !S_ISDIR(about.st_mode))
        return fault_set(fault, "%s: it is not a regular file; save it to disk first",
                         text_brief(path).text);
    if (about.st_size > FILE_SIZE_MAX)
        return fault_set(fault, "%s: it has more than 16 GB; is this an exported state?",
                         text_brief(path).text);
    int file = state_file(path, fault);
    if (file < 0)
        return false;
    bool workbook = file_is_workbook(file);
    job->reading->is_genesis = !workbook && !file_is_validator_list(file);
    if (job->reading->is_genesis)
        return read_genesis_file(job, file, fault);
    bool good = workbook ? fault_set(fault,
                                     "%s: it is a spreadsheet's workbook; save the sheet with the "
                                     "validators as CSV, and pass that file",
                                     text_brief(path).text)
                         : read_validator_list(job, file, fault);
    (void)close(file);
    return good;
}

void rows_guess_chain_kind(struct genesis *genesis)
{
    bool kira = true, dcl = true;
    for (uint32_t i = 0; i < genesis->record_count; i++) {
        kira &= genesis->records[i].power == 1;
        dcl &= genesis->records[i].power == 10;
    }
    if (genesis->told)
        return;
    if (kira)
        genesis->kind = CHAIN_KIRA;
    else
        genesis->kind = dcl ? CHAIN_DCL : CHAIN_OPEN;
}

bool network_from_file(const char *path, const struct table_hints *hints, struct genesis *genesis,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX])
{
    struct fault fault;
    if (!read_network_file(&(struct file_job){path, hints, genesis, reading}, &fault))
        return input_fail(error, "%s", fault.text);
    rows_guess_chain_kind(genesis);
    return true;
}
