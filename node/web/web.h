/* The agent's web listener: [web] listen = 127.0.0.1:26680, off by default.
 *
 *     browser, Prometheus, probe, --HTTP/1.1--> gate: Host, token --> the route of its path --> one answer,
 *     host that wants to reboot                 (web_gate.c)                                    or an event stream
 *
 * A module adds a route, and its handler is called with each request for that path:
 *
 *     static void on_lock(void *owner, struct web_exchange *exchange)
 *     {
 *         if (!web_get_header(exchange, "fleet-lock-protocol")) ...
 *         web_answer(exchange, 200, "application/json", strdup("{}"));
 *     }
 *     web_add_route(web, &(struct web_route){"/v1/pre-reboot", WEB_POST, on_lock, owner});
 *
 * A handler answers before it returns, or holds the request with web_hold_request(). GET includes
 * HEAD. A POST from a browser page, which gives its origin, is refused before it reaches a route:
 * pages are read-only.
 *
 * A stream is pulled, never pushed: once the client has taken what was written, the page state is
 * asked for what is new for it. So a slow client skips steps and costs no memory.
 * web_wake_streams() signals a change.
 *
 *   W1 nothing here blocks, and one pass of the loop serves a bounded share of what is ready.
 *   W2 at most WEB_CLIENTS_MAX connections: a new one replaces the one that has been idle longest,
 *      once that has had its answer or half a second to ask. So a burst of requests is answered,
 *      and hundreds of idle clients neither keep a probe out nor use up the file descriptors.
 *   W3 a request is read to its end, and kept up to WEB_BODY_MAX bytes; a client that takes or
 *      sends nothing for WEB_IDLE_TIMEOUT_S is dropped.
 *   W4 a port that is in use is not fatal: it is tried again, and web_get_listen_error() reports
 *      it.
 */
#ifndef STAGGER_NODE_WEB_WEB_H
#define STAGGER_NODE_WEB_WEB_H

#include <czmq.h>

#include "node/settings/settings.h"
#include "node/web/page_state.h"

#define WEB_CLIENTS_MAX 64
#define WEB_STREAMS_MAX 16
#define WEB_HELD_MAX 8
#define WEB_BODY_MAX ((size_t)16 << 10)
#define WEB_IDLE_TIMEOUT_S 20
#define WEB_ROUTES_MAX 16

struct web;
struct web_exchange; /* a request that is being answered */

enum web_method { WEB_GET, WEB_POST };

typedef void web_handler(void *owner, struct web_exchange *exchange);

struct web_route {
    const char *path; /* matched exactly; must live as long as the listener */
    enum web_method method;
    web_handler *handle;
    void *owner;
};

/* Checks the [web] settings. Fails if the address is not valid, or other hosts can reach it and
 * there is no token. */
MUST_CHECK bool web_settings_good(const struct settings *settings, struct fault *fault);

/* Creates the web server on the loop. Returns NULL with a fault if the settings are wrong, and NULL
 * with an empty fault if web.listen is not set. A port that cannot be opened is no failure: it is
 * tried again every second. */
struct web *web_create(zloop_t *loop, const struct settings *settings, struct fault *fault);
void web_destroy(struct web **web); /* not from within a handler */

/* Adds a route, which is copied. */
void web_add_route(struct web *web, const struct web_route *route);
/* Returns why the listener's port is not open, or "" if it is. */
const char *web_get_listen_error(const struct web *web);

/* --- for handlers --- */

/* Returns the value of a request header, or NULL. */
const char *web_get_header(const struct web_exchange *exchange, const char *name);

/* Returns the body of a POST, zero-terminated, and its *size. It is "" if there is none. */
const char *web_get_body(const struct web_exchange *exchange, size_t *size);

/* Returns whether the request comes from this host: over a loopback address, and not through a
 * proxy. */
bool web_is_local(const struct web_exchange *exchange);

/* Answers the request, and takes ownership of `body`; NULL gives status 500. A request gets exactly
 * one answer. */
void web_answer(struct web_exchange *exchange, unsigned status, const char *type, char *body);

/* Answers the request with one line of plain text. */
void web_answer_line(struct web_exchange *exchange, unsigned status, const char *line);

/* Postpones the answer: the handler is called again within seconds with the same request, until it
 * answers. Returns false if too many are held or the client has gone; the handler must then answer
 * now. */
MUST_CHECK bool web_hold_request(struct web_exchange *exchange);
/* Returns the time since the request was first held, or 0 if it never was. */
int64_t web_get_held_ms(const struct web_exchange *exchange);
/* Returns whether the client of a held request has hung up. Any answer will then do. */
bool web_has_client_hung_up(const struct web_exchange *exchange);

/* Answers with an HTML page and its Content-Security-Policy. `page` is not copied, and must live as
 * long as the program. */
void web_answer_page(struct web_exchange *exchange, const char *page, const char *policy);

/* Answers with a stream of the page state's changes as server-sent events, or with 503 if
 * WEB_STREAMS_MAX are open. The state must live as long as the listener. */
void web_answer_stream(struct web_exchange *exchange, const struct page_state *page_state);
/* Returns the number of open event streams. While it is 0, no page is open. */
uint32_t web_count_streams(const struct web *web);
/* Resumes all event streams, because a page's state has changed. */
void web_wake_streams(struct web *web);

#endif
