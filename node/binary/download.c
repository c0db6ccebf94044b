/* Downloads files over http or https, or copies local ones, and verifies their checksums. All
 * calls block. */
#include <arpa/inet.h>
#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/secret.h"
#include "node/base/transfer_failure.h"
#include "node/binary/internal.h"
#include "proto/base/trust.h"
#include "proto/base/encoding.h"
#include "node/base/named.h"
#include "proto/base/input.h"

#define TEXT_MAX ((size_t)1 << 20)
#define CERTIFICATES_MAX ((size_t)16 << 20)
#define PROGRESS_S 10
#define MB 1000000

static constexpr long STREAM_BUFFER_BYTES = 512 << 10;
static constexpr int TICK_MS = 1000;
/* With pauses of 1, 2, 3 ... seconds, a connection can be lost for over three minutes. */
static constexpr int RESUMES_MAX = 20;
static constexpr size_t IDENTITY_MAX = 400;

struct transfer {
    const struct fetch *fetch;
    int fd;
    EVP_MD_CTX *hash; /* NULL: nothing to compare with */
    int64_t size, max_bytes;
    time_t reported_at;
    bool full;
    /* The rest is for a stream, which has no file. */
    const struct download_stream *stream;
    CURL *easy;                  /* of the request whose first bytes have not come yet, or NULL */
    int64_t total;               /* -1: not known */
    char identity[IDENTITY_MAX]; /* what the server has first said of the file; "": nothing */
    bool has_changed;            /* it has said something else since */
    bool is_broken;              /* the latest request has failed in a way that can pass */
};

/* --- checksums --- */

/* Starts a hash of this kind for the transfer. With "" there is no checksum. */
static bool begin_checksum(struct transfer *transfer, const char *kind, struct fault *fault)
{
    const EVP_MD *method = EVP_get_digestbyname(kind);
    transfer->hash = *kind ? EVP_MD_CTX_new() : NULL;
    return !*kind ||
           (transfer->hash && method && EVP_DigestInit_ex(transfer->hash, method, NULL) == 1) ||
           fault_set(fault, "%s is not supported here", kind);
}

/* Finishes the transfer's hash, and fails unless it equals the hex digits `wanted`. A transfer
 * without a checksum passes. */
static bool verify_checksum(struct transfer *transfer, const char *wanted, struct fault *fault)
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

enum name_match { MATCH_NONE, MATCH_BASENAME, MATCH_WHOLE };

/* Rates how well a name in a list of checksums matches the URL's path. A list can have equal
 * names in several folders, so the whole name ranks above its last part. */
static enum name_match match_listed_name(const char *name, const char *path)
{
    name += strspn(name, "*?");
    name += strncmp(name, "./", 2) == 0 ? 2 : 0;
    size_t length = strlen(name), room = strlen(path);
    const char *last = strrchr(name, '/');
    if (length < room && strcmp(path + room - length, name) == 0 && path[room - length - 1] == '/')
        return MATCH_WHOLE;
    return last && strcmp(last, strrchr(path, '/')) == 0 ? MATCH_BASENAME : MATCH_NONE;
}

/* Parses "HEX  NAME", "HEX *NAME", "HEX" or "SHA256 (NAME) = HEX". Stores the checksum in
 * `source` if it matches `path` better than `before`, and returns the best match so far. */
static enum name_match parse_checksum_line(const char *line, const char *path,
                                           enum name_match before, struct plan_info_source *source)
{
    char hex[PLAN_INFO_CHECKSUM_MAX], name[PLAN_INFO_URL_MAX] = "";
    struct plan_info_source found = *source;
    if (sscanf(line, " %128[0-9a-fA-F] %2047s", hex, name) < 1 &&
        sscanf(line, " %*[A-Z0-9] ( %2047[^)] ) = %128[0-9a-fA-F]", name, hex) != 2)
        return before;
    enum name_match name_match = *name ? match_listed_name(name, path) : MATCH_WHOLE;
    if (name_match <= before || !plan_info_set_checksum(hex, &found, NULL))
        return before;
    *source = found;
    return name_match;
}

/* Returns the decoded path, such as "/releases/noded+1" for
 * "https://host/releases/noded%2B1?token=x". The caller frees it. */
static char *extract_url_path(const char *address)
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

/* The list has the format of sha256sum. It must come over https, unless its own URL has a strong
 * checksum. */
bool download_listed_checksum(const struct fetch *fetch, struct plan_info_source *source,
                              struct fault *fault)
{
    enum name_match name_match = MATCH_NONE;
    struct fetch plain = *fetch;
    struct plan_info_source from;
    char *rest = NULL;
    if (!*source->list)
        return true;
    plain.must_have_checksum = false;
    char *text = plan_info_parse_address(source->list, &from, fault)
                     ? download_text(&plain, &from, fault)
                     : NULL;
    char *path = text ? extract_url_path(source->url) : NULL;
    if (!path)
        return free(text), false;
    for (char *line = strtok_r(text, "\n", &rest); line && name_match < MATCH_WHOLE;
         line = strtok_r(NULL, "\n", &rest))
        name_match = parse_checksum_line(line, path, name_match, source);
    if (name_match == MATCH_NONE)
        (void)fault_set(fault, "%.150s: has no checksum of %.80s",
                        plan_info_redact_url(from.url).text, strrchr(path, '/') + 1);
    free(text);
    free(path);
    return name_match != MATCH_NONE;
}

/* --- one transfer --- */

/* Compares what a response says of the file with what the first one has said. */
static bool is_same_file(struct transfer *transfer)
{
    struct curl_header *header;
    char identity[IDENTITY_MAX] = "";
    curl_off_t length = -1;
    (void)curl_easy_getinfo(transfer->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    if (curl_easy_header(transfer->easy, "ETag", 0, CURLH_HEADER, -1, &header) == CURLHE_OK ||
        curl_easy_header(transfer->easy, "Last-Modified", 0, CURLH_HEADER, -1, &header) ==
            CURLHE_OK)
        snprintf(identity, sizeof identity, "%s", header->value);
    const int64_t total = length < 0 ? -1 : transfer->size + length;
    transfer->easy = NULL;
    if (transfer->size == 0) {
        memcpy(transfer->identity, identity, sizeof identity);
        transfer->total = total;
    }
    transfer->has_changed = strcmp(identity, transfer->identity) != 0 ||
                            (total >= 0 && transfer->total >= 0 && total != transfer->total);
    return !transfer->has_changed;
}

/* Hashes a stream's bytes, and passes them on. Returns false to abort the transfer. */
static bool pass_on(struct transfer *transfer, const char *bytes, size_t size)
{
    if (size > 0 && transfer->easy && !is_same_file(transfer))
        return false;
    transfer->size += (int64_t)size;
    return (!transfer->hash || EVP_DigestUpdate(transfer->hash, bytes, size) == 1) &&
           transfer->stream->take(transfer->stream->owner, bytes, size, transfer->total);
}

static int on_tick(void *owner, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
{
    return !pass_on(owner, "", 0);
}

/* Writes and hashes received bytes, and reports progress. Returns 0 to abort the transfer. */
static size_t on_bytes_received(char *bytes, size_t size, size_t count, void *owner)
{
    struct transfer *transfer = owner;
    char line[80];
    size *= count;
    if (transfer->stream)
        return pass_on(transfer, bytes, size) ? size : 0;
    time_t now = time(NULL);
    transfer->size += (int64_t)size;
    if (transfer->size > transfer->max_bytes)
        return 0;
    errno = ENOSPC;
    transfer->full =
        !disk_has_room(transfer->fd, size, NULL) || !secret_show(transfer->fd, bytes, size);
    if (transfer->full || (transfer->hash && EVP_DigestUpdate(transfer->hash, bytes, size) != 1))
        return 0;
    if (now >= transfer->reported_at + PROGRESS_S) {
        transfer->reported_at = now;
        snprintf(line, sizeof line, "%" PRId64 " MB fetched", transfer->size / MB);
        transfer->fetch->say(line);
    }
    return size;
}

/* Sets the fault to the size limit or the full disk if one of them was the cause, or else to
 * `words`. Returns false. */
static bool explain_transfer_failure(const struct transfer *transfer, const char *words,
                                     struct fault *fault)
{
    if (transfer->size > transfer->max_bytes)
        return fault_set(fault, "it is larger than %" PRId64 " MB", transfer->max_bytes / MB);
    return transfer->full ? disk_fault("it cannot be stored", fault)
                          : fault_set(fault, "%.200s", words);
}

bool download_read_certificates(const struct fetch *fetch, char **text, struct fault *fault)
{
    const char *system = trust_file(NULL);
    char error[INPUT_ERROR_MAX], *own, *usual = NULL;
    size_t own_size, usual_size = 0;
    *text = NULL;
    if (!fetch->ca_file)
        return true;
    if (!input_file(named_find_readable(fetch->ca_file), CERTIFICATES_MAX, false, &own, &own_size,
                    error))
        return fault_set(fault, "chain.ca_file: %.150s: %.150s", fetch->ca_file, error);
    bool has_usual =
        system && input_file(system, CERTIFICATES_MAX, true, &usual, &usual_size, error);
    size_t size = own_size + (has_usual ? usual_size : 0) + 2;
    *text = malloc(size);
    if (*text)
        snprintf(*text, size, "%s\n%s", own, has_usual ? usual : "");
    free(own);
    if (has_usual)
        free(usual);
    return *text || fault_set(fault, "memory is short");
}

/* Tells libcurl whose certificates to trust. */
static bool set_certificates(CURL *easy, const struct fetch *fetch, struct fault *fault)
{
    char *text;
    if (!download_read_certificates(fetch, &text, fault))
        return false;
    if (text)
        curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB,
                         (&(struct curl_blob){text, strlen(text), CURL_BLOB_COPY}));
    else if (trust_file(NULL))
        curl_easy_setopt(easy, CURLOPT_CAINFO, trust_file(NULL));
    free(text);
    return true;
}

/* Has a stream's request continue where the last one has ended, and take as long as it needs. */
static void set_stream_options(CURL *easy, struct transfer *transfer)
{
    transfer->easy = easy;
    curl_easy_setopt(easy, CURLOPT_RESUME_FROM_LARGE, (curl_off_t)transfer->size);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT, 0L);
    curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, STREAM_BUFFER_BYTES);
    curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_tick);
    curl_easy_setopt(easy, CURLOPT_XFERINFODATA, transfer);
}

static bool can_failure_pass(CURLcode code, long status)
{
    switch (code) {
    case CURLE_HTTP_RETURNED_ERROR:
        return status >= 500 || status == 429;
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_PARTIAL_FILE:
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
        return true;
    default:
        return false;
    }
}

/* Downloads `url` into the transfer's file. Plain http is accepted only with `allows_http`. */
static bool download_url(struct transfer *transfer, const char *url, bool allows_http,
                         struct fault *fault)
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
    const char *protocols = allows_http ? "http,https" : "https";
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
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_bytes_received);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, transfer);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, words);
    if (transfer->stream)
        set_stream_options(easy, transfer);
    if (!set_certificates(easy, transfer->fetch, fault)) {
        curl_easy_cleanup(easy);
        return false;
    }
    CURLcode code = curl_easy_perform(easy);
    long status = 0;
    if (code == CURLE_HTTP_RETURNED_ERROR &&
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status) == CURLE_OK)
        snprintf(words, sizeof words, "the server answers with HTTP status %ld", status);
    curl_easy_cleanup(easy);
    transfer->easy = NULL;
    transfer->is_broken = can_failure_pass(code, status);
    if (code == CURLE_RANGE_ERROR)
        snprintf(words, sizeof words, "the server cannot continue a download");
    const char *cause = *words ? words : curl_easy_strerror(code);
    if (code != CURLE_UNSUPPORTED_PROTOCOL) /* curl's words name where a redirect has led */
        cause = transfer_name_failure(code, cause);
    return code == CURLE_OK || explain_transfer_failure(transfer, cause, fault);
}

/* Copies a file on this machine into the transfer's file, with the same limits and checksum as a
 * download. */
static bool copy_local_file(struct transfer *transfer, const char *path, struct fault *fault)
{
    static char piece[65536];
    struct stat about;
    int OPENED fd = named_open_file(path);
    if (fd < 0 || fstat(fd, &about) != 0 || !S_ISREG(about.st_mode))
        return fault_set(fault, "%s", fd < 0 ? strerror(errno) : "is not a file");
    ssize_t size;
    while ((size = read(fd, piece, sizeof piece)) > 0)
        if (on_bytes_received(piece, 1, (size_t)size, transfer) == 0)
            return explain_transfer_failure(transfer, "its checksum cannot be computed", fault);
    return size == 0 || fault_set(fault, "%s", strerror(errno));
}

/* --- entry points --- */

static bool is_checksum_enough(const struct fetch *fetch, const struct plan_info_source *source)
{
    return plan_info_is_checksum_strong(source) || (*source->kind && fetch->is_operators_choice);
}

/* Checks that the source has a strong checksum or uses https, and has a checksum if the operator
 * requires one. */
static bool check_source_trusted(const struct fetch *fetch, const struct plan_info_source *source,
                                 struct fault *fault)
{
    if (!*source->kind && fetch->must_have_checksum)
        return fault_set(
            fault,
            "the plan has no checksum for it, and DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM requires one");
    if (is_checksum_enough(fetch, source) || strncasecmp(source->url, "https://", 8) == 0)
        return true;
    if (*source->kind)
        return fault_set(fault,
                         "with %s as its checksum only https:// is trusted; http:// needs sha256",
                         source->kind);
    return fault_set(fault, "without a checksum only https:// is trusted");
}

bool download_file(const struct fetch *fetch, const struct plan_info_source *from,
                   int64_t max_bytes, int fd, bool *is_whole, struct fault *fault)
{
    struct transfer transfer = {
        .fetch = fetch, .fd = fd, .max_bytes = max_bytes, .reported_at = time(NULL)};
    struct plan_info_source source = *from;
    bool local = !strstr(source.url, "://");
    if (!download_listed_checksum(fetch, &source, fault))
        return false;
    *is_whole =
        (local || check_source_trusted(fetch, &source, fault)) &&
        begin_checksum(&transfer, source.kind, fault) &&
        (local ? copy_local_file(&transfer, source.url, fault)
               : download_url(&transfer, source.url, is_checksum_enough(fetch, &source), fault)) &&
        (fsync(fd) == 0 || disk_fault("it cannot be stored", fault));
    bool good = *is_whole && verify_checksum(&transfer, source.checksum, fault);
    EVP_MD_CTX_free(transfer.hash);
    return good || fault_within(fault, plan_info_redact_url(source.url).text);
}

char *download_text(const struct fetch *fetch, const struct plan_info_source *source,
                    struct fault *fault)
{
    int OPENED fd = memfd_create("text", MFD_CLOEXEC);
    char *text = fd >= 0 ? calloc(1, TEXT_MAX + 1) : NULL;
    bool is_whole;
    bool good = text ? download_file(fetch, source, (int64_t)TEXT_MAX, fd, &is_whole, fault) &&
                           pread(fd, text, TEXT_MAX, 0) >= 0
                     : fault_set(fault, "memory is short");
    if (good)
        return text;
    free(text);
    return NULL;
}

/* --- streams --- */

static bool is_on_this_host(const char *address)
{
    CURLU *url = curl_url();
    char *host = NULL;
    struct in_addr number;
    const bool is_local =
        url && curl_url_set(url, CURLUPART_URL, address, 0) == CURLUE_OK &&
        curl_url_get(url, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
        (strcmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0 ||
         (inet_pton(AF_INET, host, &number) == 1 && ntohl(number.s_addr) >> 24 == IN_LOOPBACKNET));
    curl_free(host);
    curl_url_cleanup(url);
    return is_local;
}

/* Gives the URL its whole path back. Only in a plan does "//" name a folder of the archive. */
static void restore_path(const char *address, struct plan_info_source *source)
{
    char query[sizeof source->url];
    snprintf(query, sizeof query, "%s", strchrnul(source->url, '?'));
    const size_t length = strcspn(address, "?#");
    memcpy(source->url, address, length);
    snprintf(source->url + length, sizeof source->url - length, "%s", query);
}

/* Reads a stream's address and checksum. A file has no URL in `source`. */
static bool read_stream_source(const char *address, const char *checksum,
                               struct plan_info_source *source, bool *allows_http,
                               struct fault *fault)
{
    const bool is_waived = checksum && strcmp(checksum, "none") == 0;
    *source = (struct plan_info_source){.url = ""};
    if ((strstr(address, "://") && !plan_info_parse_address(address, source, fault)) ||
        (checksum && !is_waived && !plan_info_set_checksum(checksum, source, fault)))
        return false;
    if (*source->url)
        restore_path(address, source);
    *allows_http = is_waived || *source->kind || *source->list || is_on_this_host(source->url);
    return *allows_http || strncasecmp(source->url, "http://", 7) != 0 ||
           fault_set(fault, "without a checksum only https:// is trusted: pass --checksum with the "
                            "provider's, or `--checksum none` to trust the network");
}

bool download_check_address(const char *address, const char *checksum, struct fault *fault)
{
    struct plan_info_source source;
    bool allows_http;
    return read_stream_source(address, checksum, &source, &allows_http, fault);
}

/* A checksum would show in the end that the file has changed. Without one, the server has to name
 * its version. */
static bool stream_url(struct transfer *transfer, const char *url, bool allows_http,
                       struct fault *fault)
{
    char note[FAULT_MAX + 80];
    for (int failures = 1;; failures++) {
        const int64_t before = transfer->size;
        if (download_url(transfer, url, allows_http, fault))
            return true;
        failures = transfer->size > before ? 1 : failures;
        if (transfer->has_changed)
            return fault_set(fault, "it is cut off, and the server has a different file now");
        if (transfer->size == 0)
            return false;
        if (!transfer->is_broken || failures > RESUMES_MAX ||
            !(*transfer->identity || transfer->hash))
            return fault_within(fault, "it is cut off");
        snprintf(note, sizeof note, "the download continues at %" PRId64 " MB: %s",
                 transfer->size / MB, fault->text);
        transfer->stream->say(note);
        for (int second = 0; second < failures; second++)
            if (poll(NULL, 0, TICK_MS) >= 0 && !pass_on(transfer, "", 0))
                return false;
    }
}

static bool stream_file(struct transfer *transfer, const char *path, struct fault *fault)
{
    static char piece[STREAM_BUFFER_BYTES];
    struct stat about;
    int OPENED fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : named_open_file(path);
    if (fd < 0 || fstat(fd, &about) != 0)
        return fault_set(fault, "%s", strerror(errno));
    transfer->total = S_ISREG(about.st_mode) ? about.st_size : -1;
    for (;;) {
        const bool has_news = poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, TICK_MS) > 0;
        const ssize_t size = has_news ? read(fd, piece, sizeof piece) : 0;
        if (has_news && size == 0)
            return true;
        if (size < 0 && errno != EINTR && errno != EAGAIN)
            return fault_set(fault, "%s", strerror(errno));
        if (!pass_on(transfer, piece, size > 0 ? (size_t)size : 0))
            return fault_set(fault, "it was not read to its end");
    }
}

bool download_stream(const struct download_stream *stream, struct fault *fault)
{
    const struct fetch fetch = {
        .ca_file = stream->ca_file, .is_operators_choice = true, .say = stream->say};
    struct transfer transfer = {
        .fetch = &fetch, .max_bytes = INT64_MAX, .stream = stream, .total = -1};
    struct plan_info_source source;
    bool allows_http;
    const bool good =
        read_stream_source(stream->address, stream->checksum, &source, &allows_http, fault) &&
        download_listed_checksum(&fetch, &source, fault) &&
        begin_checksum(&transfer, source.kind, fault) &&
        (*source.url ? stream_url(&transfer, source.url, allows_http, fault)
                     : stream_file(&transfer, stream->address, fault)) &&
        verify_checksum(&transfer, source.checksum, fault);
    EVP_MD_CTX_free(transfer.hash);
    return good;
}
