/* Serves the demo's own page, which tells its story: the refusal, the events, and the result.
 *
 * The server has no thread, and runs in each of the demo's ticks. A stream gets the whole state
 * whenever that has changed, which its clock does once a second. The last state has the saved page
 * in it, since a browser follows no link from a served page to a file. After the demo has exited,
 * worker.js answers a reload from the browser's own copy. */
#include <czmq.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/embedded.h"
#include "sim/demo/internal.h"

#define CONNECTIONS_MAX 64U
#define IDLE_S 20U
#define STREAM_BLOCK 65536
#define FAREWELL_MS 3000 /* for the open pages to read the result */
#define FAREWELL_TICK_MS 10

struct stream {
    struct demo_page *page;
    json_t *event; /* the string that is being sent, or was sent last */
    size_t sent;
};

/* --- the server --- */

static ssize_t on_stream_writable(void *context, uint64_t at, char *into, size_t room)
{
    struct stream *stream = context;
    (void)at;
    if (stream->sent == json_string_length(stream->event)) {
        if (stream->event == stream->page->event)
            return stream->page->result ? MHD_CONTENT_READER_END_OF_STREAM : 0;
        json_decref(stream->event);
        stream->event = json_incref(stream->page->event);
        stream->sent = 0;
    }
    size_t left = json_string_length(stream->event) - stream->sent;
    size_t size = left < room ? left : room;
    memcpy(into, json_string_value(stream->event) + stream->sent, size);
    stream->sent += size;
    return (ssize_t)size;
}

static void on_stream_closed(void *context)
{
    struct stream *stream = context;
    stream->page->stream_count--;
    json_decref(stream->event);
    free(stream);
}

static struct MHD_Response *create_stream_response(struct demo_page *page)
{
    struct stream *stream = array_new(1, sizeof *stream);
    stream->page = page;
    page->stream_count++;
    struct MHD_Response *response = MHD_create_response_from_callback(
        MHD_SIZE_UNKNOWN, STREAM_BLOCK, on_stream_writable, stream, on_stream_closed);
    if (!response)
        on_stream_closed(stream);
    return response;
}

static const char *const page_text = EMBEDDED_TEXT{
#embed "page.html" suffix(, 0)
};

static const char *const worker_text = EMBEDDED_TEXT{
#embed "worker.js" suffix(, 0)
};

static struct MHD_Response *create_text_response(const char *text)
{
    return MHD_create_response_from_buffer(strlen(text), (char *)text, MHD_RESPMEM_PERSISTENT);
}

/* Every path but those of the stream and the worker leads to the page. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  /* NOLINTNEXTLINE(readability-non-const-parameter): MHD's type */
                                  const char *upload, size_t *upload_size, void **slot)
{
    (void)method, (void)version, (void)upload, (void)upload_size, (void)slot;
    struct MHD_Response *response;
    const char *type;
    if (strcmp(path, "/events") == 0) {
        response = create_stream_response(context);
        type = "text/event-stream";
    } else if (strcmp(path, "/worker.js") == 0) {
        response = create_text_response(worker_text);
        type = "text/javascript";
    } else {
        response = create_text_response(page_text);
        type = "text/html; charset=utf-8";
    }
    if (!response)
        return MHD_NO;
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_SERVER, "stagger-demo");
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    enum MHD_Result result = MHD_queue_response(connection, MHD_HTTP_OK, response);
    MHD_destroy_response(response);
    return result;
}

bool demo_page_open(struct demo *demo)
{
    struct demo_page *page = &demo->page;
    uint16_t port = demo_get_page_port(demo);
    int file = devnet_listen(false, port);
    page->events = json_array();
    page->findings = json_array();
    if (file >= 0)
        page->daemon =
            MHD_start_daemon(MHD_NO_FLAG, 0, NULL, NULL, on_request, page, MHD_OPTION_LISTEN_SOCKET,
                             file, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
                             MHD_OPTION_CONNECTION_TIMEOUT, IDLE_S, MHD_OPTION_END);
    return page->daemon ||
           fault_set(&demo->fault, "port %u cannot be opened for the page; run the demo again",
                     port);
}

/* --- the state --- */

static json_t *build_validators_json(const struct demo *demo)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < demo->count; i++) {
        const struct demo_row row = demo_describe_row(demo, i);
        json_array_append_new(list, json_pack("{s:b, s:s, s:s}", "down", demo->nodes[i].pid == 0,
                                              "version", row.version, "doing", row.doing));
    }
    return list;
}

/* Adds the chain's latest block, and how many are live or how far its upgrade is. */
static void add_chain(const struct demo *demo, json_t *state)
{
    char head[DEMO_DOING_MAX] = "";
    if (demo->chain_count > 0)
        demo_upgrade_head(demo, head);
    else if (demo->judge && judge_head(demo->judge) > 0)
        (void)snprintf(head, sizeof head, "%.50s block %lld", demo->charter.chain_id,
                       (long long)judge_head(demo->judge));
    json_object_set_new(state, "head", json_string(head));
    if (demo->chain_count > 0 || demo->emergency.height > 0)
        json_object_set_new(state, "news", json_string(demo->said));
    else if (demo->judge && judge_begun(demo->judge))
        json_object_update_new(state, json_pack("{s:i, s:i}", "live", (int)judge_live(demo->judge),
                                                "floor", (int)demo_get_floor(demo)));
}

/* Returns what this demo is going to show. */
static const char *describe_purpose(const struct demo *demo)
{
    if (demo->options.given[DEMO_UPGRADE])
        return "stagger takes a network through two upgrades that halt its chain. The first "
               "version works. The second is broken on purpose, and the agents return to the "
               "first by themselves.";
    if (demo->options.given[DEMO_EMERGENCY])
        return "stagger halts a chain at an agreed height, and its roll call shows whom to call "
               "until more than two thirds have the new version.";
    if (demo->options.given[DEMO_CRASH])
        return "stagger lets validators restart in turns, and refuses a restart that would "
               "endanger the network.";
    return "stagger lets validators restart in turns, so that the chain keeps making blocks.";
}

static json_t *build_state_json(const struct demo *demo)
{
    const struct demo_page *page = &demo->page;
    char refusal[2 * FAULT_MAX], agent[DEMO_WEB_MAX], headline[DEMO_HEADLINE_MAX];
    json_t *state =
        json_pack("{s:I, s:s, s:s, s:b, s:s, s:o, s:O, s:O, s:O*, s:O*}", "seconds",
                  (json_int_t)((zclock_mono() - demo->start_ms) / 1000), "purpose",
                  describe_purpose(demo), "headline", demo_write_headline(demo, headline), "is_key",
                  demo_upgrade_is_returning(demo), "agent", demo_format_agent_page(demo, agent),
                  "validators", build_validators_json(demo), "events", page->events, "findings",
                  page->findings, "verdict", demo->crash.verdict, "result", page->result);
    json_object_set_new(state, "refusal", json_string(demo_crash_tell_refusal(demo, refusal)));
    add_chain(demo, state);
    return state;
}

void demo_page_serve(struct demo *demo)
{
    struct demo_page *page = &demo->page;
    json_t *state = build_state_json(demo);
    char *text = json_dumps(state, JSON_COMPACT);
    json_t *event = text ? json_sprintf("data: %s\n\n", text) : NULL;
    if (event && !json_equal(event, page->event)) {
        json_decref(page->event);
        page->event = json_incref(event);
    }
    json_decref(event);
    json_decref(state);
    free(text);
    (void)MHD_run(page->daemon);
}

/* --- the end --- */

static json_t *build_result_json(const struct demo *demo, bool is_good)
{
    const char *outcome = is_good ? "good" : demo->signal > 0 ? "interrupted" : "failed";
    json_t *result = json_pack("{s:s, s:O*}", "outcome", outcome, "saved", demo->page.saved);
    if (is_good && demo->options.given[DEMO_UPGRADE])
        json_object_set_new(result, "story", json_string(demo_upgrade_success));
    if (!is_good && demo->signal == 0)
        json_object_set_new(result, "why", json_string(demo->fault.text));
    return result;
}

void demo_page_close(struct demo *demo, bool is_good)
{
    struct demo_page *page = &demo->page;
    if (page->daemon) {
        page->result = build_result_json(demo, is_good);
        demo_page_serve(demo);
        for (int64_t end_ms = zclock_mono() + FAREWELL_MS;
             page->stream_count > 0 && zclock_mono() < end_ms;)
            (void)MHD_run_wait(page->daemon, FAREWELL_TICK_MS);
        MHD_stop_daemon(page->daemon);
    }
    json_decref(page->event);
    json_decref(page->events);
    json_decref(page->findings);
    json_decref(page->saved);
    json_decref(page->result);
}
