/* Converts the forms in which people have a genesis (a pipe, gzip, UTF-16, a log, RPC replies)
 * to a seekable file of plain JSON. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "proto/base/text.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/genesis/state_internal.h"
#include "proto/base/shown.h"

#define BUFFER ((size_t)64 << 10) /* a multiple of four: whole groups of base64 */
#define LOG_MAX ((uint64_t)1 << 20)
#define EXPORT_MS 600000 /* how long an exporting program can be without output */
#define HEAD 512         /* bytes that are read to detect the file type */
#define CHUNKS "`for i in 0 1 2 ...; do curl \"NODE/genesis_chunked?chunk=$i\"; done > FILE`"

/* --- temporary files --- */

int state_temporary(const char *name, struct fault *fault)
{
    const char *folder = getenv("TMPDIR");
    if (!folder || !*folder)
        folder = "/var/tmp";
    int fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0) {
        char path[4096];
        snprintf(path, sizeof path, "%s/stagger-XXXXXX", folder);
        fd = mkostemp(path, O_CLOEXEC);
        if (fd >= 0)
            (void)unlink(path);
    }
    if (fd < 0)
        (void)fault_set(fault,
                        "%s needs a temporary file: %.100s: %s; set TMPDIR to a different folder",
                        text_brief(name).text, folder, strerror(errno));
    return fd;
}

static bool write_to_temporary(int fd, const char *text, size_t size, struct fault *fault)
{
    while (size > 0) {
        ssize_t done = write(fd, text, size);
        if (done < 0 && errno == EINTR)
            continue;
        if (done <= 0)
            return fault_set(
                fault,
                "the temporary file could not be written: %s; set TMPDIR to a different folder",
                strerror(errno));
        text += done;
        size -= (size_t)done;
    }
    return true;
}

/* Copies a pipe to a temporary file. Returns that file's descriptor, or -1 with a fault. */
static int copy_pipe_to_temporary(const char *name, int from, struct fault *fault)
{
    int fd = state_temporary(name, fault);
    char buffer[BUFFER];
    ssize_t got = 0;
    bool good = fd >= 0;
    while (good && (got = input_read(from, buffer, sizeof buffer, EXPORT_MS)) > 0)
        good = write_to_temporary(fd, buffer, (size_t)got, fault);
    if (good && got < 0)
        good = fault_set(fault, "%s: %s", text_brief(name).text, input_trouble(errno));
    if (!good && fd >= 0)
        (void)close(fd);
    return good ? fd : -1;
}

int state_file(const char *path, struct fault *fault)
{
    int from = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : input_open(path, 0);
    if (from < 0)
        (void)fault_set(fault, "%s: %s", text_brief(path).text, strerror(errno));
    if (from < 0 || lseek(from, 0, SEEK_CUR) >= 0)
        return from;
    int fd = copy_pipe_to_temporary(path, from, fault);
    (void)close(from);
    return fd;
}

/* Decompresses gzip and converts UTF-16 into a temporary file of UTF-8. Closes `from`. Returns
 * the new descriptor, or -1 with a fault. */
static int decode_to_temporary(const char *name, int from, struct fault *fault)
{
    char raw[BUFFER], text[TEXT_ROOM(BUFFER)];
    size_t mark = 0, left = 0; /* `left`: bytes of an incomplete character in `raw` */
    int got = 0;
    enum text_encoding encoding = TEXT_UTF8;
    (void)lseek(from, 0, SEEK_SET);
    gzFile packed = gzdopen(from, "r"); /* also reads files that are not compressed */
    if (!packed) {
        (void)close(from);
        return fault_set(fault, "out of memory") - 1;
    }
    int fd = state_temporary(name, fault);
    bool good = fd >= 0;
    for (bool first = true;
         good && (got = gzread(packed, raw + left, (unsigned)(BUFFER - left))) > 0; first = false) {
        size_t size = left + (size_t)got, used = size;
        if (first)
            encoding = text_mark(raw, size, &mark);
        if (encoding != TEXT_UTF8) {
            used = text_from_utf16(encoding, raw + mark, size - mark, text, &left);
            memmove(raw, raw + size - left, left);
            mark = 0;
        }
        good = write_to_temporary(fd, encoding == TEXT_UTF8 ? raw : text, used, fault);
    }
    if (good && got < 0)
        good = fault_set(fault, "%s: it cannot be unpacked; the file is damaged or cut off",
                         text_brief(name).text);
    (void)gzclose_r(packed);
    if (!good && fd >= 0)
        (void)close(fd);
    return good ? fd : -1;
}

/* --- finding the JSON among log lines --- */

/* Returns whether the text starts like a line of a log in JSON format. */
static bool is_json_log_line(const char *text, size_t size)
{
    static const char *const names[] = {"\"level\"", "\"time\"", "\"ts\"", "\"_msg\"",
                                        "\"module\""};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (size > strlen(names[i]) && memcmp(text + 1, names[i], strlen(names[i])) == 0)
            return true;
    return false;
}

/* Moves *at to the opening brace and returns true if this line starts the JSON of a genesis.
 * Otherwise moves *at to the next line. */
static bool find_json_in_line(struct window *w, uint64_t *at)
{
    size_t size, i = 0;
    const char *text = window_get(w, *at, 4096, &size);
    while (text && i < size && (text[i] == ' ' || text[i] == '\t' || text[i] == '\r'))
        i++;
    if (text && i < size && text[i] == '{' && !is_json_log_line(text + i, size - i)) {
        *at += i;
        return true;
    }
    while (text && size > 0) {
        const char *end = memchr(text, '\n', size);
        *at += end ? (uint64_t)(end - text) + 1 : size;
        if (end)
            return false;
        text = window_get(w, *at, 4096, &size);
    }
    return false;
}

/* Moves *at past at most LOG_MAX bytes of log lines to the start of the JSON. Returns whether it
 * was found. */
static bool find_json_start(struct window *w, uint64_t *at)
{
    uint64_t first = *at;
    while (*at < w->end && *at < first + LOG_MAX)
        if (find_json_in_line(w, at))
            return true;
    return false;
}

bool state_ends(struct state *s, uint64_t at, struct fault *fault)
{
    size_t size;
    while (at < s->window.end) {
        if (!window_blanks(&s->window, &at))
            return state_unread(s, fault);
        const char *text = window_get(&s->window, at, 1, &size);
        if (text && size > 0 && strchr("{}[],:\"", *text) && !is_json_log_line(text, size))
            return state_fail(s, at, NULL, -1,
                              "the JSON ends here, but more text follows; is this one file or two?",
                              fault);
        if (at < s->window.end)
            (void)find_json_in_line(&s->window, &at);
    }
    return true;
}

/* --- replies of a node's RPC --- */

/* Returns the file offset of the value of member `wanted` in the object at `at`, or 0 if it is
 * missing or there is no object. */
static uint64_t find_member_offset(struct state *s, uint64_t at, const char *wanted,
                                   struct fault *fault)
{
    if (state_next(s, &at, NULL, fault) != '{')
        return 0;
    do {
        size_t size;
        ++at;
        if (state_next(s, &at, NULL, fault) == '}')
            return 0;
        const char *name = state_member(s, &at, NULL, &size, fault);
        if (!name || !state_next(s, &at, NULL, fault))
            return 0;
        if (strcmp(name, wanted) == 0)
            return at;
    } while (window_skip(&s->window, &at) && state_next(s, &at, NULL, fault) == ',');
    return 0;
}

/* Returns the number, quoted or not, at file offset `at`, or UINT64_MAX if there is none or `at`
 * is 0. */
static uint64_t read_number_at(struct state *s, uint64_t at)
{
    size_t size;
    char digits[24];
    const char *text = at ? window_get(&s->window, at, sizeof digits, &size) : NULL;
    if (!text)
        return UINT64_MAX;
    text += size > 0 && *text == '"';
    snprintf(digits, sizeof digits, "%.20s", text);
    return digits[0] >= '0' && digits[0] <= '9' ? strtoull(digits, NULL, 10) : UINT64_MAX;
}

/* Decodes the base64 string at offset `at` and appends its bytes to `fd`. */
static bool decode_base64_to_file(struct state *s, uint64_t at, int fd, struct fault *fault)
{
    for (++at;;) {
        uint8_t bytes[BUFFER];
        size_t size, used = 0;
        const char *text = window_get(&s->window, at, BUFFER, &size);
        if (!text)
            return state_unread(s, fault);
        size = size < BUFFER ? size : BUFFER;
        const char *end = memchr(text, '"', size);
        size_t given = end ? (size_t)(end - text) : size;
        if ((given > 0 && !base64_decode(text, given, bytes, sizeof bytes, &used)) ||
            (!end && size < BUFFER))
            return state_fail(s, at, NULL, -1,
                              "the data of this part is not base64, or is cut off; fetch it again",
                              fault);
        if (!write_to_temporary(fd, (const char *)bytes, used, fault))
            return false;
        if (end)
            return true;
        at += size;
    }
}

/* Writes the data of all /genesis_chunked replies to `fd`. They must be complete and in order. */
static bool join_genesis_chunks(struct state *s, uint64_t at, int fd, struct fault *fault)
{
    uint64_t next = 0, total = 1;
    while (at < s->window.end && find_json_start(&s->window, &at)) {
        uint64_t result = find_member_offset(s, at, "result", fault), whole = result ? result : at;
        uint64_t data = find_member_offset(s, whole, "data", fault);
        uint64_t chunk = read_number_at(s, find_member_offset(s, whole, "chunk", fault));
        total = read_number_at(s, find_member_offset(s, whole, "total", fault));
        if (!data || chunk != next || total == UINT64_MAX)
            return state_fail(s, at, NULL, -1,
                              "part after part is expected here, beginning with 0: " CHUNKS, fault);
        if (!decode_base64_to_file(s, data, fd, fault))
            return false;
        next++;
        if (!window_skip(&s->window, &at))
            return state_unread(s, fault);
    }
    return next == total ||
           fault_set(fault,
                     "%.100s: it has %llu of the genesis' %llu parts; fetch them all: " CHUNKS,
                     s->path, (unsigned long long)next, (unsigned long long)total);
}

/* Makes `fd` the file that the state reads, and closes the previous one. */
static bool switch_to_file(struct state *s, int fd, struct fault *fault)
{
    struct stat about;
    window_end(&s->window);
    if (s->fd >= 0 && s->fd != fd)
        (void)close(s->fd);
    s->fd = fd;
    if (fstat(fd, &about) < 0)
        return fault_set(fault, "%s: %s", text_brief(s->path).text, strerror(errno));
    return window_begin(&s->window, fd, (uint64_t)about.st_size) ||
           fault_set(fault, "out of memory");
}

/* If the JSON at *at is a node's RPC reply, moves *at to the genesis in it, joining chunks if
 * needed. Otherwise leaves *at unchanged. */
static bool unwrap_rpc_reply(struct state *s, uint64_t *at, struct fault *fault)
{
    fault->text[0] = '\0';
    size_t size;
    uint64_t name_at = *at + 1;
    char c = state_next(s, &name_at, NULL, fault);
    const char *first = c == '"' ? state_member(s, &name_at, NULL, &size, fault) : NULL;
    bool reply =
        first && (!strcmp(first, "jsonrpc") || !strcmp(first, "result") || !strcmp(first, "id") ||
                  !strcmp(first, "genesis") || !strcmp(first, "chunk") || !strcmp(first, "error"));
    if (!reply)
        return true; /* a syntax error is found again later, with its position */
    uint64_t result = find_member_offset(s, *at, "result", fault), whole = result ? result : *at;
    uint64_t genesis = find_member_offset(s, whole, "genesis", fault);
    if (!genesis && find_member_offset(s, whole, "data", fault) &&
        find_member_offset(s, whole, "chunk", fault)) {
        int fd = state_temporary(s->path, fault);
        if (fd < 0 || !join_genesis_chunks(s, *at, fd, fault) || !switch_to_file(s, fd, fault)) {
            if (fd >= 0 && fd != s->fd)
                (void)close(fd);
            return false;
        }
        *at = 0;
        return true;
    }
    if (!genesis && !result && find_member_offset(s, *at, "error", fault))
        return fault_set(fault,
                         "%.200s: it is a node's refusal, not its genesis; "
                         "a large genesis comes in parts: " CHUNKS,
                         s->path);
    if (!genesis)
        return true;
    uint64_t end = genesis;
    if (!window_skip(&s->window, &end))
        return state_unread(s, fault);
    if (end < s->window.end) /* otherwise it is truncated, which is reported later */
        s->window.end = end;
    *at = genesis;
    return true;
}

/* --- detecting and converting the file's form --- */

static bool is_gzip(const char *head, size_t known)
{
    return known >= 2 && memcmp(head, "\x1f\x8b", 2) == 0;
}

/* Reads the file's first bytes. Returns false with a fault if its type cannot hold a genesis. */
static bool read_and_check_header(const struct state *s, int fd, char head[HEAD], size_t *known,
                                  struct fault *fault)
{
    ssize_t got = pread(fd, head, HEAD, 0);
    *known = got > 0 ? (size_t)got : 0;
    const char *what = is_gzip(head, *known) ? NULL : text_foreign(head, *known);
    return (got >= 0 && !what) ||
           fault_set(fault, "%s: %s", text_brief(s->path).text, what ? what : strerror(errno));
}

/* Takes ownership of `fd`, converts gzip and UTF-16 if needed, and makes the result the state's
 * file. */
static bool open_as_plain_text(struct state *s, int fd, struct fault *fault)
{
    char head[HEAD];
    size_t mark, known;
    bool good = read_and_check_header(s, fd, head, &known, fault);
    if (good && (is_gzip(head, known) || text_mark(head, known, &mark) != TEXT_UTF8)) {
        fd = decode_to_temporary(s->path, fd, fault);
        good = fd >= 0 && read_and_check_header(s, fd, head, &known, fault);
    }
    if (good && known >= 2 && (head[0] == '\0' || head[1] == '\0'))
        good =
            fault_set(fault, "%s: it is UTF-16 without a mark, or not text; save the file as UTF-8",
                      text_brief(s->path).text);
    if (!good && fd >= 0)
        (void)close(fd);
    return good && switch_to_file(s, fd, fault);
}

bool state_source(struct state *s, int fd, struct fault *fault)
{
    struct stat about;
    if (fstat(fd, &about) == 0 && S_ISDIR(about.st_mode)) {
        (void)close(fd);
        return fault_set(fault, "%s: it is a folder; name the file in it",
                         text_brief(s->path).text);
    }
    if (!open_as_plain_text(s, fd, fault))
        return false;
    size_t size, mark = 0;
    const char *text = window_get(&s->window, 0, TEXT_MARK_MAX, &size);
    if (text)
        (void)text_mark(text, size, &mark);
    uint64_t at = mark;
    if (s->window.end == mark)
        return fault_set(fault, "%s: the file is empty; export the state again",
                         text_brief(s->path).text);
    if (!find_json_start(&s->window, &at))
        return fault_set(fault,
                         "%s: none of its lines begins a genesis, with {; is this the right file?",
                         text_brief(s->path).text);
    if (!unwrap_rpc_reply(s, &at, fault))
        return false;
    s->begin = at;
    return true;
}
