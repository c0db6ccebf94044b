/* Requests, answers and streams of the web listener. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "node/web/web_internal.h"

#define FLOOD_MIN ((uint64_t)16 << 20) /* a longer request is not read to its end */
#define STREAM_BLOCK 4096
#define KEEP_ALIVE_TICKS 2 /* between two keep-alives; a page is out of date after 7 s */

static const char strict_policy[] = "default-src 'none'; frame-ancestors 'none'";

struct web_exchange {
    struct web *web;
    struct MHD_Connection *connection;
    const struct web_route *route; /* NULL: there is none for it */
    char *body;
    size_t size;
    unsigned refused; /* the HTTP status of a refusal, with `why`; 0: none */
    const char *why;
    bool handled;
    bool is_http_1_0;
    struct MHD_Response *response;
    unsigned status;
    struct web_stream *stream;
};

/* --- answers --- */

static void add_header(struct MHD_Response *response, const char *name, const char *value)
{
    (void)MHD_add_response_header(response, name, value);
}

/* Sets the exchange's response, or an empty 500 if that is NULL. Every response gets headers that
 * forbid embedding, type sniffing and caching. */
static void set_response(struct web_exchange *exchange, unsigned status, const char *type,
                         const char *policy, struct MHD_Response *response)
{
    assert(!exchange->response);
    exchange->status = response ? status : MHD_HTTP_INTERNAL_SERVER_ERROR;
    if (!response)
        response = MHD_create_response_from_buffer(0, "", MHD_RESPMEM_PERSISTENT);
    exchange->response = response;
    if (!response)
        return;
    add_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    add_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    add_header(response, "Content-Security-Policy", policy);
    add_header(response, "Cross-Origin-Resource-Policy", "same-origin");
    add_header(response, "Referrer-Policy", "no-referrer");
    add_header(response, "X-Content-Type-Options", "nosniff");
}

void web_answer(struct web_exchange *exchange, unsigned status, const char *type, char *body)
{
    struct MHD_Response *response =
        body ? MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_FREE) : NULL;
    if (!response)
        free(body);
    set_response(exchange, status, type, strict_policy, response);
}

void web_answer_page(struct web_exchange *exchange, const char *page, const char *policy)
{
    set_response(exchange, MHD_HTTP_OK, "text/html; charset=utf-8", policy,
                 MHD_create_response_from_buffer(strlen(page), (void *)(uintptr_t)page,
                                                 MHD_RESPMEM_PERSISTENT));
}

void web_answer_line(struct web_exchange *exchange, unsigned status, const char *line)
{
    size_t room = strlen(line) + 2;
    char *text = malloc(room);
    if (text)
        snprintf(text, room, "%s\n", line);
    web_answer(exchange, status, "text/plain; charset=utf-8", text);
}

/* Answers with the stored refusal, and with the header that a 401 or a 405 requires. */
static void answer_with_refusal(struct web_exchange *exchange)
{
    web_answer_line(exchange, exchange->refused, exchange->why);
    if (exchange->refused == MHD_HTTP_UNAUTHORIZED && exchange->response)
        add_header(exchange->response, MHD_HTTP_HEADER_WWW_AUTHENTICATE,
                   "Basic realm=\"stagger\", charset=\"UTF-8\"");
    if (exchange->refused == MHD_HTTP_METHOD_NOT_ALLOWED && exchange->response)
        add_header(exchange->response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD, POST");
}

/* --- streams --- */

/* It is an empty change, since a browser hides a comment from the page. */
static const char keep_alive[] = "data: {}\n\n";

/* Copies the next bytes of an event stream into libmicrohttpd's buffer. Suspends the connection if
 * there is nothing to send. */
static ssize_t on_stream_writable(void *context, uint64_t at, char *into, size_t room)
{
    struct web_stream *stream = context;
    (void)at;
    if (!stream->text) {
        stream->text = page_state_next_event(stream->page_state, &stream->seen_version);
        if (!stream->text && stream->beats)
            stream->text = strdup(keep_alive);
        stream->beats = false;
        stream->size = stream->text ? strlen(stream->text) : 0;
        stream->sent = 0;
    }
    if (!stream->text) {
        stream->suspended = true;
        MHD_suspend_connection(stream->connection);
        return 0;
    }
    size_t left = stream->size - stream->sent, size = left < room ? left : room;
    memcpy(into, stream->text + stream->sent, size);
    stream->sent += size;
    if (stream->sent == stream->size) {
        free(stream->text);
        stream->text = NULL;
    }
    return (ssize_t)size;
}

/* Resumes the stream's connection if it is suspended. */
static void resume_stream(struct web_stream *stream)
{
    if (!stream->suspended)
        return;
    stream->suspended = false;
    MHD_resume_connection(stream->connection);
    web_schedule_daemon(stream->web, 0);
}

void web_wake_streams(struct web *web)
{
    for (struct web_stream *stream = web->streams; stream; stream = stream->next)
        if (stream->page_state)
            resume_stream(stream);
}

/* Returns the listener's counter for this kind of stream: event streams or held requests. */
static uint32_t *get_stream_counter(const struct web_stream *stream)
{
    return stream->page_state ? &stream->web->stream_count : &stream->web->held_count;
}

uint32_t web_count_streams(const struct web *web)
{
    return web->stream_count;
}

static bool has_client_hung_up(const struct web_stream *stream)
{
    char byte;
    return recv(stream->client->descriptor, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

/* Stops counting the streams whose clients have hung up, and wakes them so that they close. The
 * daemon does not watch a suspended connection itself. */
static void drop_hung_up_streams(struct web *web)
{
    for (struct web_stream *stream = web->streams; stream; stream = stream->next) {
        if (stream->gone || !has_client_hung_up(stream))
            continue;
        stream->gone = stream->beats = true;
        --*get_stream_counter(stream);
        (void)shutdown(stream->client->descriptor, SHUT_RDWR);
        resume_stream(stream);
    }
}

void web_maintain_streams(struct web *web)
{
    drop_hung_up_streams(web);
    for (struct web_stream *stream = web->streams; stream; stream = stream->next) {
        stream->beats |= !stream->page_state || web->beats % KEEP_ALIVE_TICKS == 0;
        if (stream->beats)
            resume_stream(stream);
    }
}

/* Removes and frees a stream, and returns its client to the list of ordinary connections. */
static void destroy_stream(struct web_stream *stream)
{
    struct web *web = stream->web;
    struct web_stream **at = &web->streams;
    while (*at != stream)
        at = &(*at)->next;
    *at = stream->next;
    *get_stream_counter(stream) -= !stream->gone;
    web_client_link(web, stream->client);
    free(stream->text);
    free(stream);
}

/* Turns the request into a long-lived one, an event stream or a postponed answer, initialized from
 * `as`. Its connection is never evicted for a new one. Returns NULL if there are already `most` of
 * that kind. */
static struct web_stream *create_stream(struct web_exchange *exchange, const struct web_stream *as,
                                        uint32_t most)
{
    struct web *web = exchange->web;
    struct web_client *client = web_get_client(exchange->connection);
    if (*get_stream_counter(as) >= most)
        drop_hung_up_streams(web);
    struct web_stream *stream =
        client && *get_stream_counter(as) < most ? malloc(sizeof *stream) : NULL;
    if (!stream)
        return NULL;
    *stream = *as;
    stream->connection = exchange->connection;
    stream->client = client;
    stream->next = web->streams;
    stream->since_ms = zclock_mono();
    web->streams = exchange->stream = stream;
    ++*get_stream_counter(stream);
    web_client_unlink(web, client);
    return stream;
}

void web_answer_stream(struct web_exchange *exchange, const struct page_state *page_state)
{
    const struct web_stream as = {.web = exchange->web, .page_state = page_state};
    struct web_stream *stream = create_stream(exchange, &as, WEB_STREAMS_MAX);
    if (!stream) {
        web_answer_line(exchange, MHD_HTTP_SERVICE_UNAVAILABLE,
                        "too many pages are open; close one");
        return;
    }
    set_response(exchange, MHD_HTTP_OK, "text/event-stream", strict_policy,
                 MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK,
                                                   on_stream_writable, stream, NULL));
    if (exchange->response)
        add_header(exchange->response, "X-Accel-Buffering", "no"); /* nginx would keep it back */
}

bool web_hold_request(struct web_exchange *exchange)
{
    const struct web_stream as = {.web = exchange->web};
    if (exchange->stream ? exchange->stream->gone : !create_stream(exchange, &as, WEB_HELD_MAX))
        return false;
    exchange->handled = exchange->stream->beats = false;
    exchange->stream->suspended = true;
    MHD_suspend_connection(exchange->connection);
    return true;
}

bool web_has_client_hung_up(const struct web_exchange *exchange)
{
    return exchange->stream && exchange->stream->gone;
}

int64_t web_get_held_ms(const struct web_exchange *exchange)
{
    return exchange->stream ? zclock_mono() - exchange->stream->since_ms + 1 : 0;
}

/* --- requests --- */

/* Returns whether a header is one that clients such as curl send themselves. Proxies add countless
 * names (X-Forwarded-For, Forwarded, Via, CF-Connecting-IP, ...), so any other header counts as a
 * proxy's. */
static bool is_direct_client_header(const char *name)
{
    static const char *const plain[] = {
        "accept",
        "accept-charset",
        "accept-encoding",
        "accept-language",
        "authorization",
        "cache-control",
        "connection",
        "content-length",
        "content-type",
        "expect",
        "host",
        "keep-alive",
        "pragma",
        "fleet-lock-protocol",
        "te",
        "transfer-encoding",
        "user-agent",
    };
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        if (strcasecmp(name, plain[i]) == 0)
            return true;
    return false;
}

/* Sets the flag at `context` if this header suggests a proxy. */
static enum MHD_Result on_header(void *context, enum MHD_ValueKind kind, const char *name,
                                 const char *value)
{
    bool *forwarded = context;
    (void)kind, (void)value;
    *forwarded |= !is_direct_client_header(name);
    return MHD_YES;
}

/* Returns whether the request might have come through a proxy. */
static bool is_forwarded(const struct web_exchange *exchange)
{
    bool forwarded = exchange->is_http_1_0; /* nginx's default, with no added header */
    (void)MHD_get_connection_values(exchange->connection, MHD_HEADER_KIND, on_header, &forwarded);
    return forwarded;
}

bool web_is_local(const struct web_exchange *exchange)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(exchange->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    const void *address = info ? info->client_addr : NULL; /* of whichever family */
    return address && web_gate_is_loopback(address) && !is_forwarded(exchange);
}

const char *web_get_header(const struct web_exchange *exchange, const char *name)
{
    return MHD_lookup_connection_value(exchange->connection, MHD_HEADER_KIND, name);
}

const char *web_get_body(const struct web_exchange *exchange, size_t *size)
{
    *size = exchange->size;
    return exchange->body ? exchange->body : "";
}

/* Returns the route for this path and method (POST if `posts`, else GET), or NULL. Sets
 * *other_method if the path has a route for the other method. */
static const struct web_route *find_route(const struct web *web, const char *path, bool posts,
                                          bool *other_method)
{
    for (uint32_t i = 0; i < web->route_count; i++) {
        const struct web_route *route = &web->routes[i];
        if (strcmp(route->path, path) != 0)
            continue;
        if ((route->method == WEB_POST) == posts)
            return route;
        *other_method = true;
    }
    return NULL;
}

/* Stores the status and reason with which the request will be refused. The first refusal wins. */
static void mark_refused(struct web_exchange *exchange, unsigned status, const char *why)
{
    if (exchange->refused == 0) {
        exchange->refused = status;
        exchange->why = why;
    }
}

/* Checks a request's Host, token and origin, and finds its route. A failure is stored as the
 * exchange's refusal. */
static void authorize_and_route(struct web_exchange *exchange, const char *path, const char *method)
{
    const struct web_gate *gate = &exchange->web->gate;
    bool posts = strcmp(method, MHD_HTTP_METHOD_POST) == 0, other_method = false;
    bool looks =
        strcmp(method, MHD_HTTP_METHOD_GET) == 0 || strcmp(method, MHD_HTTP_METHOD_HEAD) == 0;
    if (!web_gate_allows_host(gate, web_get_header(exchange, MHD_HTTP_HEADER_HOST)))
        mark_refused(exchange, MHD_HTTP_FORBIDDEN,
                     "without a token, this page is shown only at a number or localhost: open "
                     "http://127.0.0.1:PORT/, or set web.token_file");
    if (!web_gate_accepts_token(gate, web_get_header(exchange, MHD_HTTP_HEADER_AUTHORIZATION)))
        mark_refused(
            exchange, MHD_HTTP_UNAUTHORIZED,
            "the token of web.token_file is missing or wrong: it is the password of any user, or "
            "\"Authorization: Bearer TOKEN\"");
    if (posts && (web_get_header(exchange, "Origin") || web_get_header(exchange, "Sec-Fetch-Site")))
        mark_refused(exchange, MHD_HTTP_FORBIDDEN,
                     "pages only show things: they accept no commands");
    if (looks || posts)
        exchange->route = find_route(exchange->web, path, posts, &other_method);
    if (exchange->route)
        return;
    if ((!looks && !posts) || other_method)
        mark_refused(exchange, MHD_HTTP_METHOD_NOT_ALLOWED,
                     "this path does not accept that method");
    else
        mark_refused(exchange, MHD_HTTP_NOT_FOUND, "there is no page at this path");
}

/* Creates the exchange for a new request, marks its client as active, and checks the headers.
 * Returns NULL if memory runs out. */
static struct web_exchange *create_exchange(struct web *web, struct MHD_Connection *connection,
                                            const char *path, const char *method)
{
    struct web_exchange *exchange = calloc(1, sizeof *exchange);
    struct web_client *client = web_get_client(connection);
    if (!exchange || !client) {
        free(exchange);
        return NULL;
    }
    exchange->web = web;
    exchange->connection = connection;
    client->is_answered = false;
    web_client_unlink(web, client);
    web_client_link(web, client);
    authorize_and_route(exchange, path, method);
    return exchange;
}

/* Appends a piece of the request's body, or refuses the request if it exceeds WEB_BODY_MAX. The
 * body of a refused request is discarded. */
static void append_body(struct web_exchange *exchange, const char *bytes, size_t size)
{
    if (exchange->refused != 0)
        return;
    char *body = size <= WEB_BODY_MAX - exchange->size
                     ? realloc(exchange->body, exchange->size + size + 1)
                     : NULL;
    if (!body) {
        mark_refused(exchange, MHD_HTTP_CONTENT_TOO_LARGE, "the request is longer than 16 KB");
        return;
    }
    memcpy(body + exchange->size, bytes, size);
    exchange->body = body;
    exchange->size += size;
    body[exchange->size] = '\0';
}

/* Runs the route's handler, or answers with the refusal, and queues the response unless the handler
 * holds the request. */
static enum MHD_Result dispatch_request(struct web_exchange *exchange)
{
    exchange->handled = true;
    if (exchange->refused != 0)
        answer_with_refusal(exchange);
    else
        exchange->route->handle(exchange->route->owner, exchange);
    if (!exchange->handled)
        return MHD_YES; /* held */
    return exchange->response
               ? MHD_queue_response(exchange->connection, exchange->status, exchange->response)
               : MHD_NO;
}

/* Returns whether Content-Length is too large to read at all. Other refused requests are read to
 * their end, because a client that is still sending would miss the answer. */
static bool announces_huge_body(const struct web_exchange *exchange)
{
    const char *length = web_get_header(exchange, MHD_HTTP_HEADER_CONTENT_LENGTH);
    return length && strtoull(length, NULL, 10) > FLOOD_MIN;
}

enum MHD_Result web_on_request(void *context, struct MHD_Connection *connection, const char *path,
                               const char *method, const char *version, const char *bytes,
                               size_t *size, void **slot)
{
    struct web_exchange *exchange = *slot;
    if (!exchange) {
        *slot = exchange = create_exchange(context, connection, path, method);
        if (!exchange)
            return MHD_NO;
        exchange->is_http_1_0 = strcmp(version, MHD_HTTP_VERSION_1_0) == 0;
        if (!announces_huge_body(exchange))
            return MHD_YES;
        mark_refused(exchange, MHD_HTTP_CONTENT_TOO_LARGE, "the request is longer than 16 KB");
        return dispatch_request(exchange);
    }
    if (exchange->handled)
        return MHD_NO;
    if (*size == 0)
        return dispatch_request(exchange);
    append_body(exchange, bytes, *size);
    *size = 0;
    return MHD_YES;
}

void web_on_request_ended(void *context, struct MHD_Connection *connection, void **slot,
                          enum MHD_RequestTerminationCode code)
{
    struct web_exchange *exchange = *slot;
    (void)context;
    (void)code;
    if (!exchange)
        return;
    struct web_client *client = web_get_client(connection);
    if (client)
        client->is_answered = true;
    if (exchange->response)
        MHD_destroy_response(exchange->response);
    if (exchange->stream)
        destroy_stream(exchange->stream);
    free(exchange->body);
    free(exchange);
    *slot = NULL;
}
