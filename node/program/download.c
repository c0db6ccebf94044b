/* Files over http or https. It waits. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* memfd_create */
#endif

#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/secret.h"
#include "node/program/internal.h"
#include "proto/base/trust.h"
#include "proto/base/encoding.h"
#include "node/base/named.h"

#define TEXT_MAX ((size_t)1 << 20)
#define TELL_S 10
#define MB 1000000

struct transfer {
    const struct fetch *fetch;
    int fd;
    EVP_MD_CTX *hash; /* NULL: nothing to compare with */
    int64_t size, max_bytes;
    time_t told;
    bool full;
};

/* --- checksums --- */

static bool hash_begin(struct transfer *transfer, const char *kind, struct fault *fault)
{
    const EVP_MD *method = EVP_get_digestbyname(kind);
    transfer->hash = *kind ? EVP_MD_CTX_new() : NULL;
    return !*kind ||
           (transfer->hash && method && EVP_DigestInit_ex(transfer->hash, method, NULL) == 1) ||
           fault_set(fault, "%s is not supported here", kind);
}

static bool hash_compare(struct transfer *transfer, const char *wanted, struct fault *fault)
{
    uint8_t bytes[EVP_MAX_MD_SIZE];
    char text[2 * EVP_MAX_MD_SIZE + 1];
    unsigned size = 0;
    if (!transfer->hash)
        return true;
    if (EVP_DigestFinal_ex(transfer->hash, bytes, &size) != 1)
        return fault_set(fault, "its checksum cannot be computed");
    hex_encode(bytes, size, text);
    return strcasecmp(text, wanted) == 0 ||
           fault_set(fault, "its checksum is %.80s, and should be %.80s: nothing of it is used",
                     text, wanted);
}

enum fits { FITS_NOT, FITS_LAST, FITS_WHOLE };

/* A list may name several files alike that lie in folders: the whole name counts first, then its last part. */
static enum fits name_fits(const char *name, const char *path)
{
    name += strspn(name, "*?");
    name += strncmp(name, "./", 2) == 0 ? 2 : 0;
    size_t length = strlen(name), room = strlen(path);
    const char *last = strrchr(name, '/');
    if (length < room && strcmp(path + room - length, name) == 0 && path[room - length - 1] == '/')
        return FITS_WHOLE;
    return last && strcmp(last, strrchr(path, '/')) == 0 ? FITS_LAST : FITS_NOT;
}

/* "HEX  NAME", "HEX *NAME", "HEX", "SHA256 (NAME) = HEX". It is taken when it fits better than those before. */
static enum fits line_take(const char *line, const char *path, enum fits before,
                           struct info_source *source)
{
    char hex[INFO_CHECKSUM_MAX], name[INFO_URL_MAX] = "";
    struct info_source found = *source;
    if (sscanf(line, " %128[0-9a-fA-F] %2047s", hex, name) < 1 &&
        sscanf(line, " %*[A-Z0-9] ( %2047[^)] ) = %128[0-9a-fA-F]", name, hex) != 2)
        return before;
    enum fits fits = *name ? name_fits(name, path) : FITS_WHOLE;
    if (fits <= before || !info_checksum(hex, &found, NULL))
        return before;
    *source = found;
    return fits;
}

/* "/releases/noded+1" of "https://host/releases/noded%2B1?token=x"; free. */
static char *path_of(const char *address)
{
    CURLU *url = curl_url();
    char *theirs = NULL;
    if (url && curl_url_set(url, CURLUPART_URL, address, 0) == CURLUE_OK)
        (void)curl_url_get(url, CURLUPART_PATH, &theirs, CURLU_URLDECODE);
    char *path = strdup(theirs ? theirs : "/");
    curl_free(theirs);
    curl_url_cleanup(url);
    return path;
}

/* A list of checksums, as sha256sum writes it. It has none itself, so it must come over https. */
static bool list_take(const struct fetch *fetch, struct info_source *source, struct fault *fault)
{
    enum fits fits = FITS_NOT;
    struct fetch plain = *fetch;
    struct info_source from;
    char *rest = NULL;
    plain.must_have_checksum = false;
    char *text =
        info_source(source->list, &from, fault) ? download_text(&plain, &from, fault) : NULL;
    char *path = text ? path_of(source->url) : NULL;
    if (!path)
        return free(text), false;
    for (char *line = strtok_r(text, "\n", &rest); line && fits < FITS_WHOLE;
         line = strtok_r(NULL, "\n", &rest))
        fits = line_take(line, path, fits, source);
    if (fits == FITS_NOT)
        (void)fault_set(fault, "%.150s: has no checksum of %.80s", info_show_url(from.url).text,
                        strrchr(path, '/') + 1);
    free(text);
    free(path);
    return fits != FITS_NOT;
}

/* --- one transfer --- */

static size_t on_bytes(char *bytes, size_t size, size_t count, void *owner)
{
    struct transfer *transfer = owner;
    char line[80];
    time_t now = time(NULL);
    size *= count;
    transfer->size += (int64_t)size;
    if (transfer->size > transfer->max_bytes)
        return 0;
    errno = ENOSPC;
    transfer->full =
        !disk_has_room(transfer->fd, size, NULL) || !secret_show(transfer->fd, bytes, size);
    if (transfer->full || (transfer->hash && EVP_DigestUpdate(transfer->hash, bytes, size) != 1))
        return 0;
    if (now >= transfer->told + TELL_S) {
        transfer->told = now;
        snprintf(line, sizeof line, "%" PRId64 " MB fetched", transfer->size / MB);
        transfer->fetch->say(line);
    }
    return size;
}

static bool refuse(const struct transfer *transfer, const char *words, struct fault *fault)
{
    if (transfer->size > transfer->max_bytes)
        return fault_set(fault, "it is larger than %" PRId64 " MB", transfer->max_bytes / MB);
    return transfer->full ? disk_fault("it cannot be stored", fault)
                          : fault_set(fault, "%.200s", words);
}

static bool get(struct transfer *transfer, const char *url, bool open, struct fault *fault)
{
    static const struct {
        CURLoption option;
        long value;
    } limits[] = {
        {CURLOPT_FOLLOWLOCATION, 1},     {CURLOPT_MAXREDIRS, 10},
        {CURLOPT_FAILONERROR, 1},        {CURLOPT_NOSIGNAL, 1},
        {CURLOPT_CONNECTTIMEOUT, 30}, /* seconds, as are the others */
        {CURLOPT_TIMEOUT, 21600},        {CURLOPT_LOW_SPEED_TIME, 60},
        {CURLOPT_LOW_SPEED_LIMIT, 1024}, /* without as many bytes a second it is given up */
    };
    const char *protocols = open ? "http,https" : "https";
    const char *trusted = trust_file(named_find_readable(transfer->fetch->ca_file));
    char words[CURL_ERROR_SIZE] = "";
    CURL *easy = curl_easy_init();
    if (!easy)
        return fault_set(fault, "memory is short");
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
        curl_easy_setopt(easy, limits[i].option, limits[i].value);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, protocols);
    curl_easy_setopt(easy, CURLOPT_REDIR_PROTOCOLS_STR, protocols);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "stagger");
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_bytes);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, transfer);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, words);
    if (trusted)
        curl_easy_setopt(easy, CURLOPT_CAINFO, trusted);
    CURLcode code = curl_easy_perform(easy);
    curl_easy_cleanup(easy);
    return code == CURLE_OK || refuse(transfer, *words ? words : curl_easy_strerror(code), fault);
}

/* From this machine. */
static bool copy(struct transfer *transfer, const char *path, struct fault *fault)
{
    static char piece[65536];
    struct stat about;
    int OPENED fd = named_open_file(path);
    if (fd < 0 || fstat(fd, &about) != 0 || !S_ISREG(about.st_mode))
        return fault_set(fault, "%s", fd < 0 ? strerror(errno) : "is not a file");
    ssize_t size;
    while ((size = read(fd, piece, sizeof piece)) > 0)
        if (on_bytes(piece, 1, (size_t)size, transfer) == 0)
            return refuse(transfer, "its checksum cannot be computed", fault);
    return size == 0 || fault_set(fault, "%s", strerror(errno));
}

/* --- all of it --- */

static bool is_trusted(const struct fetch *fetch, const struct info_source *source,
                       struct fault *fault)
{
    if (!*source->kind && fetch->must_have_checksum)
        return fault_set(
            fault,
            "the plan has no checksum for it, and DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM requires one");
    if (info_is_checksum_strong(source) || strncasecmp(source->url, "https://", 8) == 0)
        return true;
    if (*source->kind)
        return fault_set(fault,
                         "with %s as its checksum only https:// is trusted; http:// needs sha256",
                         source->kind);
    return fault_set(fault, "without a checksum only https:// is trusted");
}

bool download_file(const struct fetch *fetch, const struct info_source *from, int64_t max_bytes,
                   int fd, struct fault *fault)
{
    struct transfer transfer = {
        .fetch = fetch, .fd = fd, .max_bytes = max_bytes, .told = time(NULL)};
    struct info_source source = *from;
    bool local = !strstr(source.url, "://");
    if (*source.list && !list_take(fetch, &source, fault))
        return false;
    bool good = (local || is_trusted(fetch, &source, fault)) &&
                hash_begin(&transfer, source.kind, fault) &&
                (local ? copy(&transfer, source.url, fault)
                       : get(&transfer, source.url, info_is_checksum_strong(&source), fault)) &&
                hash_compare(&transfer, source.checksum, fault) &&
                (fsync(fd) == 0 || disk_fault("it cannot be stored", fault));
    EVP_MD_CTX_free(transfer.hash);
    return good || fault_within(fault, info_show_url(source.url).text);
}

char *download_text(const struct fetch *fetch, const struct info_source *source,
                    struct fault *fault)
{
    int OPENED fd = memfd_create("text", MFD_CLOEXEC);
    char *text = fd >= 0 ? calloc(1, TEXT_MAX + 1) : NULL;
    bool good = text ? download_file(fetch, source, (int64_t)TEXT_MAX, fd, fault) &&
                           pread(fd, text, TEXT_MAX, 0) >= 0
                     : fault_set(fault, "memory is short");
    if (good)
        return text;
    free(text);
    return NULL;
}
