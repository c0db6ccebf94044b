#include "node/rpc/http.h"

#include <assert.h>
#include <curl/curl.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/signals.h"
#include "node/base/stall.h"
#include "node/base/transfer_failure.h"
#include "node/base/wake.h"
#include "proto/base/trust.h"
#include "node/base/rights.h"
#include "node/base/named.h"

#define AFTER_MAX_S 86400
#define CONNECT_MS 3000
#define NAME_MS 6000       /* for a name: a first name server that is dead takes 5 s of it */
#define NAME_SLOW_MS 45000 /* where that was not enough: it is asked for each search domain */
#define UNUSED_S 30L /* connections of a rush that is over: each is looked at with every request */
#define HEADERS_MAX 65536  /* bytes of a reply's head */
#define BUFFER_FIRST 16384 /* bytes; doubled when they do not do */
#define BUFFER_KEPT 32768  /* larger ones are not kept between transfers */
#define ERROR_MAX 320
#define SHARED_BYTES                                                                               \
    ((size_t)4 << 20) /* among the replies of one client that do not have the seat */
#define SHARE_MIN ((size_t)64 << 10)
#define SHARE_MAX ((size_t)256 << 10)

/* The right to hold a large reply in memory. */
struct seat {
    struct rpc_transfer *holder;
    struct rpc_transfer *waiting; /* the first one of a queue */
};

static _Thread_local struct seat shared_seat;

/* How the own node is reached, if the environment has a proxy for its name. */
enum route { ROUTE_NONE, ROUTE_DIRECT, ROUTE_PROXY };

struct rpc_transfer {
    struct rpc_http *http;
    enum route route; /* which this transfer tries */
    CURL *easy;
    void *subject;
    void (*part)(void *owner, void *subject, const char *bytes, size_t size);
    void (*leaves)(void *owner, void *subject);
    struct curl_slist *headers; /* of its own; NULL: the usual ones */
    char *body;
    size_t size, room, received, headers_size;
    int64_t sent_ms;
    uint64_t round;     /* of its client, when it was begun */
    struct sieve sieve; /* if its limit is not 0 */
    bool is_direct, was_delayed, is_too_large;
    struct fault refusal;              /* why the body is not wanted; "": it is */
    struct rpc_transfer *next_waiting; /* for the seat */
    char curl_error[CURL_ERROR_SIZE];
    void *place; /* among the busy ones */
};

struct rpc_http {
    zloop_t *loop;
    enum route route; /* which has worked */
    struct rpc_http_config config;
    rpc_http_done *done;
    void *owner;
    CURLM *multi;
    struct curl_slist *headers;
    zlistx_t *busy, *idle; /* transfers */
    long name_ms;          /* that names may take here */
    uint64_t rounds;       /* how often curl has acted */
    struct wake *wake;
    struct seat *seat, own_seat;
};

/* --- the seat --- */

void rpc_http_free_body(struct rpc_transfer *transfer)
{
    if (transfer->room <= BUFFER_KEPT)
        return;
    free(transfer->body);
    transfer->body = NULL;
    transfer->room = transfer->size = 0;
}

static size_t compute_share(const struct rpc_http *http)
{
    size_t share = SHARED_BYTES / (http->config.in_flight_max + (size_t)1);
    share = share < SHARE_MAX ? share : SHARE_MAX;
    return share > SHARE_MIN ? share : SHARE_MIN;
}

/* Returns whether the transfer has the seat now. Otherwise it is queued: last, or first if it is direct. */
static bool take_seat(struct rpc_transfer *transfer)
{
    struct seat *seat = transfer->http->seat;
    struct rpc_transfer *holder = seat->holder;
    if (holder != NULL && transfer->is_direct && !holder->is_direct) {
        (void)fault_set(&holder->refusal, "its large reply had to make way for the node's own");
        holder->was_delayed = true;
        rpc_http_free_body(holder);
        holder = NULL;
    }
    if (holder == NULL || holder == transfer) {
        seat->holder = transfer;
        return true;
    }
    struct rpc_transfer **place = &seat->waiting;
    for (; *place != NULL; place = &(*place)->next_waiting)
        if (*place == transfer)
            return false;
    for (place = &seat->waiting; *place != NULL && ((*place)->is_direct || !transfer->is_direct);)
        place = &(*place)->next_waiting;
    transfer->was_delayed = true;
    transfer->next_waiting = *place;
    *place = transfer;
    return false;
}

/* Takes a transfer that has ended out of the queue, or hands its seat to the next one, which continues. */
static void leave_seat(struct rpc_transfer *transfer)
{
    struct seat *seat = transfer->http->seat;
    struct rpc_transfer **place = &seat->waiting;
    while (*place != NULL && *place != transfer)
        place = &(*place)->next_waiting;
    if (*place != NULL)
        *place = transfer->next_waiting;
    if (seat->holder != transfer)
        return;
    seat->holder = seat->waiting;
    if (seat->holder == NULL)
        return;
    seat->waiting = seat->holder->next_waiting;
    (void)curl_easy_pause(seat->holder->easy, CURLPAUSE_CONT);
}

/* --- what curl reads --- */

static bool make_room(struct rpc_transfer *transfer, size_t more)
{
    size_t wanted = transfer->size + more;
    if (wanted <= transfer->room)
        return true;
    size_t room = transfer->room == 0 ? BUFFER_FIRST : transfer->room;
    while (room < wanted)
        room *= 2;
    char *grown = realloc(transfer->body, room);
    if (grown == NULL)
        return false;
    transfer->body = grown;
    transfer->room = room;
    return true;
}

static bool is_stream(const struct rpc_transfer *transfer)
{
    long status = 0;
    (void)curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    return transfer->part != NULL && status == 200;
}

static bool refuse_as_too_long(struct rpc_transfer *transfer)
{
    transfer->is_too_large = true;
    return fault_set(&transfer->refusal, "the reply is larger than %zu bytes",
                     transfer->http->config.reply_max);
}

/* Appends bytes to the body, through its sieve if it has one. Returns false with transfer->refusal beyond a limit. */
static bool keep_bytes(struct rpc_transfer *transfer, const char *bytes, size_t size)
{
    transfer->received += size;
    if (transfer->received > transfer->http->config.reply_max)
        return refuse_as_too_long(transfer);
    if (!make_room(transfer, size))
        return fault_set(&transfer->refusal, "there is no memory for the reply");
    if (transfer->sieve.limit.memory_max == 0) {
        memcpy(transfer->body + transfer->size, bytes, size);
        transfer->size += size;
        return true;
    }
    transfer->size += sieve_pass(&transfer->sieve, bytes, size, transfer->body + transfer->size);
    transfer->is_too_large = !sieve_check_limit(&transfer->sieve, &transfer->refusal);
    return !transfer->is_too_large;
}

/* A refusal ends the transfer only at its next bytes, or at its end: curl loses an error of the bytes that it delivers as a pause ends. */
static size_t on_body(char *bytes, size_t one, size_t size, void *argument)
{
    struct rpc_transfer *transfer = argument;
    assert(one == 1);
    if (is_stream(transfer)) {
        transfer->part(transfer->http->owner, transfer->subject, bytes, size);
        return size;
    }
    if (*transfer->refusal.text)
        return CURL_WRITEFUNC_ERROR;
    if (transfer->size + size > compute_share(transfer->http) && !take_seat(transfer))
        return CURL_WRITEFUNC_PAUSE;
    if (!keep_bytes(transfer, bytes, size)) {
        transfer->was_delayed = false; /* that is not why it fails */
        rpc_http_free_body(transfer);
    }
    return size;
}

/* Nothing in the head is needed; but it must not go on for ever. */
static size_t on_header(char *bytes, size_t one, size_t size, void *argument)
{
    struct rpc_transfer *transfer = argument;
    (void)bytes;
    transfer->headers_size += one * size;
    return transfer->headers_size <= HEADERS_MAX ? one * size : 0;
}

static int on_leave(void *argument, char *ip, char *own_ip, int port, int own_port)
{
    const struct rpc_transfer *transfer = argument;
    (void)ip, (void)own_ip, (void)port, (void)own_port;
    if (transfer->leaves != NULL)
        transfer->leaves(transfer->http->owner, transfer->subject);
    return CURL_PREREQFUNC_OK;
}

/* --- the end of transfers --- */

/* Out of curl's hands; its connection is free for the next one. */
static void detach(struct rpc_http *http, struct rpc_transfer *transfer)
{
    CURLMcode code = curl_multi_remove_handle(http->multi, transfer->easy);
    assert(code == CURLM_OK);
    zlistx_detach(http->busy, transfer->place);
}

static void free_idle(struct rpc_http *http)
{
    struct rpc_transfer *transfer;
    while ((transfer = zlistx_detach(http->idle, NULL)) != NULL) {
        curl_easy_cleanup(transfer->easy);
        free(transfer->body);
        free(transfer);
    }
}

/* When nothing is under way the next transfer takes this one; the others were for a rush that is over. */
static void keep_idle(struct rpc_http *http, struct rpc_transfer *transfer)
{
    curl_slist_free_all(transfer->headers);
    transfer->headers = NULL;
    rpc_http_free_body(transfer);
    leave_seat(transfer);
    if (zlistx_size(http->busy) == 0)
        free_idle(http);
    zlistx_add_start(http->idle, transfer);
}

void rpc_http_drop(struct rpc_http *http, struct rpc_transfer *transfer)
{
    detach(http, transfer);
    keep_idle(http, transfer);
}

static const char *explain(const struct rpc_transfer *transfer, CURLcode code, char text[ERROR_MAX])
{
    const char *own_words = *transfer->curl_error ? transfer->curl_error : curl_easy_strerror(code);
    if (*transfer->refusal.text)
        (void)snprintf(text, ERROR_MAX, "%.300s", transfer->refusal.text);
    else if (transfer->headers_size > HEADERS_MAX)
        (void)snprintf(text, ERROR_MAX, "the reply's head is larger than %d bytes", HEADERS_MAX);
    else if (code ==
             CURLE_PARTIAL_FILE) /* curl_error may be of an earlier attempt on a dead connection */
        (void)snprintf(text, ERROR_MAX, "the reply was cut off after %zu bytes",
                       transfer->received);
    else
        (void)snprintf(text, ERROR_MAX, "%s", transfer_name_failure(code, own_words));
    return text;
}

static enum rpc_failure classify_status(long status)
{
    switch (status) {
    case 429:
    case 503:
        return RPC_FAILURE_LIMITED;
    case 502:
        return RPC_FAILURE_BAD_GATEWAY;
    case 504:
        return RPC_FAILURE_GATEWAY_TIMEOUT;
    default:
        return RPC_FAILURE_NONE;
    }
}

static enum rpc_failure classify_missing_reply(const struct rpc_transfer *transfer, CURLcode code)
{
    long reason = 0;
    (void)curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &reason);
    if (transfer->is_too_large)
        return RPC_FAILURE_TOO_LARGE;
    if (code == CURLE_OPERATION_TIMEDOUT)
        return RPC_FAILURE_TIMED_OUT;
    return code == CURLE_COULDNT_CONNECT && reason == ECONNREFUSED ? RPC_FAILURE_CLOSED
                                                                   : RPC_FAILURE_OTHER;
}

/* After the first time-out without an address there is more time, until a connection needs it no longer. */
static void learn_names(struct rpc_http *http, CURL *easy, CURLcode code)
{
    curl_off_t found_us = 0;
    long connections = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_NAMELOOKUP_TIME_T, &found_us);
    (void)curl_easy_getinfo(easy, CURLINFO_NUM_CONNECTS, &connections);
    if (code == CURLE_OPERATION_TIMEDOUT && found_us == 0)
        http->name_ms = NAME_SLOW_MS;
    else if (connections > 0 && found_us < NAME_MS * 1000)
        http->name_ms = NAME_MS;
}

/* Returns the Unix time in the reply's Date, or 0 if there is none that can be read. */
static int64_t read_date(CURL *easy)
{
    struct curl_header *header;
    if (curl_easy_header(easy, "Date", 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
        return 0;
    time_t date = curl_getdate(header->value, NULL);
    return date > 0 ? date : 0;
}

/* Notes which route has worked. Returns true if the transfer has begun again, through the proxy. */
static bool take_detour(struct rpc_http *http, struct rpc_transfer *transfer,
                        const struct rpc_http_answer *answer)
{
    if (transfer->route == ROUTE_PROXY)
        http->route = answer->status == 200 ? ROUTE_PROXY : ROUTE_NONE;
    else if (transfer->route == ROUTE_DIRECT && !answer->unreached)
        http->route = ROUTE_DIRECT;
    if (transfer->route != ROUTE_DIRECT || http->route == ROUTE_DIRECT)
        return false;
    transfer->route = ROUTE_PROXY;
    (void)curl_multi_remove_handle(http->multi, transfer->easy);
    (void)curl_easy_setopt(transfer->easy, CURLOPT_PROXY, NULL);
    return curl_multi_add_handle(http->multi, transfer->easy) == CURLM_OK;
}

static void finish(struct rpc_http *http, CURL *easy, CURLcode code)
{
    struct rpc_transfer *transfer;
    struct rpc_http_answer answer = {0};
    char text[ERROR_MAX];
    CURLcode got = curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&transfer);
    assert(got == CURLE_OK && transfer->easy == easy);
    if (code == CURLE_FILESIZE_EXCEEDED)
        (void)refuse_as_too_long(transfer);
    if (code == CURLE_OK && !*transfer->refusal.text) {
        got = curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answer.status);
        assert(got == CURLE_OK);
        answer.body = transfer->size == 0 ? "" : transfer->body;
        answer.size = transfer->size;
        (void)curl_easy_getinfo(easy, CURLINFO_REDIRECT_URL, &answer.moved);
        curl_off_t after_s = 0;
        (void)curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &after_s);
        answer.retry_after_s = after_s < AFTER_MAX_S ? after_s : AFTER_MAX_S;
        answer.date_s = read_date(easy);
    }
    answer.failure = answer.status != 0 ? classify_status(answer.status)
                                        : classify_missing_reply(transfer, code);
    curl_off_t sent_us = 0; /* when the request could be */
    (void)curl_easy_getinfo(easy, CURLINFO_PRETRANSFER_TIME_T, &sent_us);
    answer.unreached = answer.status == 0 && sent_us == 0;
    answer.was_delayed = answer.status == 0 && transfer->was_delayed;
    answer.is_outdated = stall_has_come_since(transfer->sent_ms);
    if (take_detour(http, transfer, &answer))
        return;
    if (!answer.is_outdated)
        learn_names(http, easy, code);
    answer.error = answer.status != 0 ? "" : explain(transfer, code, text);
    answer.cause = transfer_name_failure(code, answer.error);
    detach(http, transfer);
    loop_begin_event();
    http->done(http->owner, transfer->subject, &answer);
    loop_end_event();
    keep_idle(http, transfer);
}

static void let_curl_act(struct rpc_http *http, curl_socket_t fd, int events)
{
    int running;
    http->rounds++;
    CURLMcode code = curl_multi_socket_action(http->multi, fd, events, &running);
    assert(code == CURLM_OK);
}

/* A socket in the file system is the Docker Engine's, which an agent that is root reaches as root. */
static void advance_transfers(struct rpc_http *http, curl_socket_t fd, int events)
{
    if (!http->config.unix_socket) {
        let_curl_act(http, fd, events);
        return;
    }
    RIGHTS_AS(0);
    let_curl_act(http, fd, events);
}

static void step(struct rpc_http *http, curl_socket_t fd, int events)
{
    int left;
    advance_transfers(http, fd, events);
    for (CURLMsg *message; (message = curl_multi_info_read(http->multi, &left)) != NULL;)
        if (message->msg == CURLMSG_DONE)
            finish(http, message->easy_handle, message->data.result);
}

/* --- sockets and the timer --- */

static int on_ready(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    int events = 0;
    (void)loop;
    events |= item->revents & ZMQ_POLLIN ? CURL_CSELECT_IN : 0;
    events |= item->revents & ZMQ_POLLOUT ? CURL_CSELECT_OUT : 0;
    events |= item->revents & ZMQ_POLLERR ? CURL_CSELECT_ERR : 0;
    step(argument, item->fd, events);
    return 0;
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *argument, void *unused)
{
    struct rpc_http *http = argument;
    zmq_pollitem_t item = {.fd = fd, .events = ZMQ_POLLERR};
    (void)easy, (void)unused;
    zloop_poller_end(http->loop, &item);
    if (what == CURL_POLL_REMOVE)
        return 0;
    item.events |= what & CURL_POLL_IN ? ZMQ_POLLIN : 0;
    item.events |= what & CURL_POLL_OUT ? ZMQ_POLLOUT : 0;
    int rc = zloop_poller(http->loop, &item, on_ready, http);
    assert(rc == 0);
    /* what is wrong with it is for curl to find out */
    zloop_poller_set_tolerant(http->loop, &item);
    return 0;
}

static void on_time(void *http)
{
    step(http, CURL_SOCKET_TIMEOUT, 0);
}

static int on_timer(CURLM *multi, long delay_ms, void *argument)
{
    const struct rpc_http *http = argument;
    (void)multi;
    if (delay_ms < 0)
        wake_stop(http->wake);
    else
        wake_set(http->wake, delay_ms);
    return 0;
}

/* --- the beginning of transfers --- */

static struct curl_slist *add_header(struct curl_slist *list, const char *line)
{
    list = curl_slist_append(list, line);
    assert(list != NULL);
    return list;
}

static struct curl_slist *make_headers(void)
{
    static const char *const lines[] = {"Content-Type: application/json",
                                        "Accept: application/json", "Expect:"};
    struct curl_slist *list = NULL;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
        list = add_header(list, lines[i]);
    return list;
}

#define SET(easy, option, value)                                                                   \
    do {                                                                                           \
        CURLcode set_code = curl_easy_setopt(easy, option, value);                                 \
        assert(set_code == CURLE_OK);                                                              \
    } while (0)

/* What is the same for all transfers. QUICK_EXIT: a transfer that ends while its name is being resolved does
 * not wait for that thread. NOSIGNAL spares curl from ignoring SIGPIPE around each of its steps. */
static void set_common(const struct rpc_http *http, struct rpc_transfer *transfer)
{
    CURL *easy = transfer->easy;
    SET(easy, CURLOPT_PRIVATE, transfer);
    SET(easy, CURLOPT_ERRORBUFFER, transfer->curl_error);
    SET(easy, CURLOPT_WRITEFUNCTION, on_body);
    SET(easy, CURLOPT_WRITEDATA, transfer);
    SET(easy, CURLOPT_HEADERFUNCTION, on_header);
    SET(easy, CURLOPT_HEADERDATA, transfer);
    SET(easy, CURLOPT_PREREQFUNCTION, on_leave);
    SET(easy, CURLOPT_PREREQDATA, transfer);
    SET(easy, CURLOPT_USERAGENT, "stagger");
    SET(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    SET(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(easy, CURLOPT_HTTPAUTH, (long)CURLAUTH_BASIC);
    SET(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    const char *trusted = trust_file(named_find_readable(http->config.ca_file));
    if (trusted != NULL)
        SET(easy, CURLOPT_CAINFO, trusted);
    SET(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    SET(easy, CURLOPT_MAXAGE_CONN, UNUSED_S);
    SET(easy, CURLOPT_QUICK_EXIT, 1L);
    SET(easy, CURLOPT_NOSIGNAL, (long)signals_ignore_broken_pipes());
    if (http->config.unix_socket != NULL)
        SET(easy, CURLOPT_UNIX_SOCKET_PATH, http->config.unix_socket);
    SET(easy, CURLOPT_MAXFILESIZE_LARGE, (curl_off_t)http->config.reply_max);
}

static struct rpc_transfer *take_transfer(struct rpc_http *http)
{
    struct rpc_transfer *transfer = zlistx_detach(http->idle, NULL);
    if (transfer == NULL) {
        transfer = calloc(1, sizeof *transfer);
        assert(transfer != NULL);
        transfer->http = http;
        transfer->easy = curl_easy_init();
        assert(transfer->easy != NULL);
        set_common(http, transfer);
    }
    transfer->size = transfer->received = transfer->headers_size = 0;
    transfer->refusal.text[0] = '\0';
    transfer->curl_error[0] = '\0';
    transfer->place = zlistx_add_end(http->busy, transfer);
    return transfer;
}

static bool has_proxy(void)
{
    return getenv("http_proxy") || getenv("https_proxy") || getenv("HTTPS_PROXY") ||
           getenv("all_proxy") || getenv("ALL_PROXY");
}

/* What its host is: the own node, an address and a name of the site are asked directly, a name with a dot through the proxy of the environment. */
static void set_host(const struct rpc_http *http, struct rpc_transfer *transfer,
                     const struct rpc_http_request *request, long *name_ms)
{
    const char *url = request->url->text;
    const char *host = strstr(url, "://");
    host = host != NULL ? host + 3 : url;
    size_t size = strcspn(host, ":/");
    bool named = *host != '[' && strspn(host, "0123456789.") < size;
    bool has_dot = named && memchr(host, '.', size) != NULL;
    transfer->route = ROUTE_NONE;
    if (has_dot && request->is_direct && request->may_detour && has_proxy())
        transfer->route = http->route == ROUTE_PROXY ? ROUTE_PROXY : ROUTE_DIRECT;
    bool outside = has_dot && (!request->is_direct || transfer->route == ROUTE_PROXY);
    SET(transfer->easy, CURLOPT_PROXY, outside ? NULL : "");
    *name_ms = named && http->config.unix_socket == NULL ? http->name_ms : 0;
}

/* curl counts the search for an address into both. */
static void set_timeouts(const struct rpc_http *http, struct rpc_transfer *transfer,
                         const struct rpc_http_request *request)
{
    CURL *easy = transfer->easy;
    long name_ms;
    set_host(http, transfer, request, &name_ms);
    long timeout_ms =
        (long)(request->timeout_ms != 0 ? request->timeout_ms : http->config.timeout_ms);
    long connect_ms = (timeout_ms < CONNECT_MS ? timeout_ms : CONNECT_MS) + name_ms;
    bool stream = request->part != NULL;
    timeout_ms = timeout_ms < connect_ms ? connect_ms : timeout_ms;
    SET(easy, CURLOPT_TIMEOUT_MS, stream ? 0L : timeout_ms);
    SET(easy, CURLOPT_LOW_SPEED_LIMIT, stream && request->timeout_ms != 0 ? 1L : 0L);
    SET(easy, CURLOPT_LOW_SPEED_TIME, stream ? (long)(request->timeout_ms / 1000) : 0L);
    SET(easy, CURLOPT_CONNECTTIMEOUT_MS, connect_ms);
}

/* An easy handle remembers the method of the transfer before. */
static void set_method(CURL *easy, const struct rpc_http_request *request)
{
    bool put = strcmp(request->method, "PUT") == 0;
    bool post = put || strcmp(request->method, "POST") == 0;
    SET(easy, CURLOPT_CUSTOMREQUEST, NULL);
    SET(easy, post ? CURLOPT_POST : CURLOPT_HTTPGET, 1L);
    if (post) {
        SET(easy, CURLOPT_POSTFIELDS, request->body);
        SET(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->size);
    }
    if (put || (!post && strcmp(request->method, "GET") != 0))
        SET(easy, CURLOPT_CUSTOMREQUEST, request->method);
}

static void set_headers(struct rpc_transfer *transfer, const struct rpc_http_request *request)
{
    transfer->headers = request->headers != NULL ? make_headers() : NULL;
    for (const char *const *line = request->headers; line != NULL && *line != NULL; line++)
        transfer->headers = add_header(transfer->headers, *line);
    SET(transfer->easy, CURLOPT_HTTPHEADER,
        transfer->headers != NULL ? transfer->headers : transfer->http->headers);
}

struct rpc_transfer *rpc_http_send(struct rpc_http *http, const struct rpc_http_request *request,
                                   void *subject)
{
    struct rpc_transfer *transfer = take_transfer(http);
    CURL *easy = transfer->easy;
    transfer->subject = subject;
    transfer->sent_ms = zclock_mono();
    transfer->round = http->rounds;
    transfer->part = request->part;
    transfer->leaves = request->leaves;
    transfer->is_direct = request->is_direct;
    transfer->was_delayed = transfer->is_too_large = false;
    transfer->sieve = (struct sieve){.memory = 0};
    if (request->limit != NULL)
        transfer->sieve.limit = *request->limit;
    SET(easy, CURLOPT_URL, request->url->text);
    SET(easy, CURLOPT_USERNAME, request->url->user);
    SET(easy, CURLOPT_PASSWORD, request->url->password);
    set_timeouts(http, transfer, request);
    set_method(easy, request);
    set_headers(transfer, request);
    CURLMcode code = curl_multi_add_handle(http->multi, easy);
    assert(code == CURLM_OK);
    return transfer;
}

bool rpc_http_is_unsent(const struct rpc_transfer *transfer)
{
    return transfer->round == transfer->http->rounds;
}

/* --- life --- */

static void set_multi(struct rpc_http *http)
{
    CURLM *multi = http->multi;
    (void)curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    (void)curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, http);
    (void)curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, on_timer);
    (void)curl_multi_setopt(multi, CURLMOPT_TIMERDATA, http);
    (void)curl_multi_setopt(multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
    (void)curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, (long)http->config.in_flight_max * 2);
}

struct rpc_http *rpc_http_create(zloop_t *loop, const struct rpc_http_config *config,
                                 rpc_http_done *done, void *owner)
{
    CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);
    assert(code == CURLE_OK);
    struct rpc_http *http = calloc(1, sizeof *http);
    assert(http != NULL);
    *http = (struct rpc_http){.loop = loop,
                              .config = *config,
                              .done = done,
                              .owner = owner,
                              .multi = curl_multi_init(),
                              .busy = zlistx_new(),
                              .idle = zlistx_new(),
                              .name_ms = NAME_MS,
                              .headers = make_headers()};
    http->seat = config->shares_seat ? &shared_seat : &http->own_seat;
    http->wake = wake_create(loop, on_time, http);
    assert(http->multi != NULL && http->wake != NULL);
    set_multi(http);
    return http;
}

void rpc_http_destroy(struct rpc_http **http_pointer)
{
    struct rpc_http *http = *http_pointer;
    if (http == NULL)
        return;
    while (zlistx_size(http->busy) > 0)
        rpc_http_drop(http, zlistx_first(http->busy));
    free_idle(http);
    zlistx_destroy(&http->busy);
    zlistx_destroy(&http->idle);
    CURLMcode code = curl_multi_cleanup(http->multi);
    assert(code == CURLM_OK);
    wake_destroy(&http->wake);
    curl_slist_free_all(http->headers);
    free(http);
    *http_pointer = NULL;
    curl_global_cleanup();
}
