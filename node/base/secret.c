#include "node/base/secret.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <poll.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/readers.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"
#include "node/base/rights.h"

#define HEAP_SIZE ((size_t)1 << 17) /* powers of two; a few texts of SECRET_TEXT_MAX at a time */
#define HEAP_PIECE_MIN 64
#define LINE_END_MAX 4      /* bytes: "\r\n" in UTF-16 */
#define STREAM_MAX 65536    /* bytes, with the blank lines before the one that counts */
#define WRITER_MS 5000      /* within which a pipe with a name needs a writer */
#define DIGITS_SUSPECTED 64 /* of a raw private key */
#define BLANKS_SUSPECTED 11 /* between the words of the shortest mnemonic */

void secret_guard(void)
{
    struct rlimit none = {0, 0};
    (void)setrlimit(RLIMIT_CORE, &none);
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    if (!CRYPTO_secure_malloc_initialized())
        (void)CRYPTO_secure_malloc_init(HEAP_SIZE, HEAP_PIECE_MIN);
}

void secret_create(struct secret *secret, size_t room)
{
    secret_wipe(secret);
    secret->bytes = OPENSSL_secure_zalloc(room + 1);
    if (!secret
             ->bytes) /* the secure heap is small; what does not fit there is wiped all the same */
        secret->bytes = OPENSSL_zalloc(room + 1);
    assert(secret->bytes);
    secret->room = room;
}

void secret_wipe(struct secret *secret)
{
    if (secret->bytes)
        OPENSSL_secure_clear_free(secret->bytes, secret->room + 1);
    *secret = SECRET_NONE;
}

void secret_key_wipe(struct secret_key *key)
{
    OPENSSL_cleanse(key->bytes, sizeof key->bytes);
}

/* --- what its owner meant --- */

static void replace(struct secret *secret, struct secret *by)
{
    secret_wipe(secret);
    *secret = *by;
    *by = SECRET_NONE;
}

static bool is_curl(const char *at)
{
    uint32_t c;
    return text_character(at, 3, &c) == 3 && c >= 0x2018 && c <= 0x201f;
}

/* Quotation marks as word processors write them. */
static void curls_drop(char *text)
{
    size_t size = strlen(text), mark = 3;
    if (size <= 2 * mark || !is_curl(text) || !is_curl(text + size - mark))
        return;
    memmove(text, text + mark, size - 2 * mark);
    text[size - 2 * mark] = '\0';
}

bool secret_tidy(const char *name, enum secret_form form, struct secret *secret,
                 struct fault *fault)
{
    struct secret clean SECRET_WIPED = SECRET_NONE;
    secret_create(&clean, TEXT_ROOM(secret->size));
    const char *wrong = text_clean(secret->bytes, secret->size, clean.bytes, &clean.size);
    if (!wrong && memchr(clean.bytes, '\0', clean.size))
        wrong = "has a zero byte, which no text has";
    if (wrong)
        return fault_set(fault, "%s: %s", name, wrong);
    text_plain(clean.bytes);
    char *text = text_trim(clean.bytes);
    if (form != SECRET_TEXT)
        text[strcspn(text, "\n")] = '\0';
    text = text_trim(text);
    memmove(clean.bytes, text, strlen(text) + 1);
    (void)input_unquote(clean.bytes);
    curls_drop(clean.bytes);
    clean.size = strlen(clean.bytes);
    replace(secret, &clean);
    return true;
}

/* --- reading --- */

/* Whether what has come so far ends with a line that has something; one that has nothing is dropped. */
static bool line_has_come(struct secret *secret)
{
    size_t mark, size = secret->size;
    enum text_encoding encoding = text_mark(secret->bytes, size, &mark);
    const char *end = secret->bytes + size;
    if (encoding == TEXT_UTF8
            ? size == 0 || end[-1] != '\n'
            : size == mark || size % 2 != 0 ||
                  memcmp(end - 2, encoding == TEXT_UTF16_BIG ? "\0\n" : "\n\0", 2) != 0)
        return false;
    for (const char *at = secret->bytes + mark; at < end; at++)
        if (!strchr(" \t\r\n", *at)) /* nor the zeros of UTF-16 */
            return true;
    secret->size = mark;
    return false;
}

/* Up to the end of the stream or, with `line`, of the first line that has something. */
static bool stream_read(int fd, bool line, struct secret *secret)
{
    size_t taken = 0;
    for (bool more = true; more && secret->size < secret->room && taken <= STREAM_MAX;) {
        size_t wanted = line ? 1 : secret->room - secret->size;
        ssize_t got = input_read(fd, secret->bytes + secret->size, wanted, INPUT_PATIENCE_MS);
        if (got < 0)
            return false;
        secret->size += (size_t)got;
        taken += (size_t)got;
        more = got > 0 && !(line && line_has_come(secret));
    }
    return true;
}

/* As earlier releases took a line. */
static void line_end_drop(struct secret *secret)
{
    if (secret->size > 0 && secret->bytes[secret->size - 1] == '\n')
        secret->size--;
    if (secret->size > 0 && secret->bytes[secret->size - 1] == '\r')
        secret->size--;
    memset(secret->bytes + secret->size, 0, secret->room - secret->size);
}

bool secret_read_stream(const char *name, int fd, size_t limit, enum secret_form form,
                        struct secret *secret, struct fault *fault)
{
    size_t mark;
    secret_create(secret, limit + LINE_END_MAX);
    if (!stream_read(fd, form != SECRET_TEXT, secret))
        return fault_set(fault, "%s: cannot be read: %s", name, input_trouble(errno));
    bool wide = text_mark(secret->bytes, secret->size, &mark) != TEXT_UTF8;
    if (form != SECRET_TEXT && !wide)
        line_end_drop(secret);
    if (secret->size > limit + (wide ? LINE_END_MAX - 1 : 0))
        return fault_set(fault, "%s: holds more than %zu bytes", name, limit);
    return (form == SECRET_KEPT && !wide) || secret_tidy(name, form, secret, fault);
}

/* What messages call a file: how it was given, and its path unless that may be a secret itself. */
static void file_name(const char *option, const char *path, struct fault *name)
{
    if (secret_suspected(path))
        (void)fault_set(name, "%s: the file named", option);
    else
        (void)fault_set(name, "%s %s", option, text_brief(path).text);
}

/* A pipe with a name may still lack who writes to it, and reads as empty until then. A writer that is there may take
 * its time: it may be asking a person. */
static void writer_await(int fd)
{
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    (void)poll(&readable, 1, WRITER_MS);
}

bool secret_read_file(const char *option, const char *path, size_t limit, enum secret_form form,
                      struct secret *secret, struct fault *fault)
{
    RIGHTS_FOR(path);
    struct fault name;
    struct stat about;
    file_name(option, path, &name);
    int OPENED fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (fd < 0)
        return fault_set(fault, "%s: cannot be opened: %s", name.text, strerror(errno));
    if (!readers_check(fd, READERS_OF_PIPE, &about, fault))
        return fault_within(fault, name.text);
    writer_await(fd);
    return secret_read_stream(name.text, fd, limit, form, secret, fault);
}

bool secret_show(int fd, const char *bytes, size_t size)
{
    while (size > 0) {
        ssize_t done = write(fd, bytes, size);
        if (done < 0 && errno != EINTR)
            return false;
        if (done > 0) {
            bytes += done;
            size -= (size_t)done;
        }
    }
    return true;
}

bool secret_suspected(const char *text)
{
    size_t digits = 0, blanks = 0;
    for (; *text; text++) {
        digits = isxdigit((unsigned char)*text) ? digits + 1 : 0;
        blanks += isspace((unsigned char)*text) ? 1 : 0;
        if (digits >= DIGITS_SUSPECTED || blanks >= BLANKS_SUSPECTED)
            return true;
    }
    return false;
}
