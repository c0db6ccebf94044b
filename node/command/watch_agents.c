/* Polls many agents over HTTP, within the process's limit of open files. */
#include "node/command/watch_agents.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/command/watch_row.h"
#include "node/rpc/http.h"
#include "proto/base/input.h"

#define ASK_MS 3000   /* between two requests to an agent */
#define PAGE_MS 20000 /* between two reads of an earlier release's page, which is large */
#define TICK_MS 25
#define STARTS_MAX 80    /* requests that start in one tick */
#define MAKE_WAY_MS 1000 /* W1 */
#define NAME_FILES 4     /* that the search for a name opens for a moment */
#define SPARE_FILES 6    /* for the page's clients; with more, 1,000 would not fit into 1,024 */
#define LEAST_FILES 64
#define ANSWER_MAX ((size_t)64 << 10)
#define PAGE_MAX ((size_t)256 << 10)
#define PAGES_MAX 200 /* that are read at once */
#define URL_MAX 2000

enum request { REQUEST_NONE, REQUEST_CONCERNS, REQUEST_PAGE };

struct watched {
    struct rpc_url url, concerns_url, events_url;
    int64_t files;                 /* that a request to it opens at most */
    enum request due;              /* what is asked next, or is being asked */
    struct rpc_transfer *transfer; /* NULL: nothing is being asked */
    int64_t asked_ms, page_ms;     /* zclock_mono() of the latest request of each kind; 0: none */
    char *event;                   /* the page's first event, as far as it has come */
    size_t event_size;
    bool is_event_over;
    bool has_made_way;  /* its request was dropped for another one, and waits for room (W1) */
    bool has_only_page; /* its /concerns was not found */
    json_t *concerns_row, *page_row; /* from its latest answers; NULL: none */
    bool was_polled;
    char trouble[300]; /* why it counts as not answering; "": it does answer */
};

struct watch_agents {
    struct watched list[WATCH_AGENTS_MAX];
    uint32_t count;
    uint32_t next;  /* whose request starts first in the next tick */
    uint32_t pages; /* that are being read */
    int64_t patience_ms;
    bool repeats;
    int64_t files_max;      /* 0: there are enough for all */
    int64_t promised_files; /* to the requests of the previous tick, which might not be open yet */
    struct rpc_http *concerns_http, *page_http;
    zloop_t *loop;
    int timer;
};

/* --- answers --- */

static void replace_row(json_t **row, json_t *fresh)
{
    json_decref(*row);
    *row = fresh;
}

static void note_no_answer(struct watched *one, int64_t waited_ms)
{
    char waited[INPUT_DURATION_MAX];
    input_duration_text(waited_ms, waited);
    snprintf(one->trouble, sizeof one->trouble, "its agent does not answer within %s", waited);
    one->was_polled = true;
}

static void note_wrong_answer(struct watched *one, const struct rpc_http_answer *answer)
{
    if (answer->failure == RPC_FAILURE_CLOSED)
        snprintf(one->trouble, sizeof one->trouble,
                 "its agent does not answer: nothing listens at that address; start the agent, "
                 "or check its web.listen");
    else if (answer->status == 0)
        snprintf(one->trouble, sizeof one->trouble, "its agent does not answer: %.200s",
                 answer->cause);
    else if (answer->status == 401)
        snprintf(one->trouble, sizeof one->trouble,
                 "its agent needs its token: write x:TOKEN@ before the host");
    else
        snprintf(one->trouble, sizeof one->trouble,
                 "no agent answers there (HTTP %ld): expected the address of its web.listen",
                 answer->status);
}

/* Takes an answer to /concerns. An earlier release's page is read next, for what that lacks. */
static void on_concerns_answered(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct watched *one = subject;
    json_t *body = answer->status == 200 ? json_loadb(answer->body, answer->size, 0, NULL) : NULL;
    json_t *row = watch_row_read_concerns(body);
    bool is_earlier = row && !json_object_get(body, "upgrade");
    bool is_page_old = one->page_ms == 0 || zclock_mono() - one->page_ms >= PAGE_MS;
    (void)owner;
    json_decref(body);
    one->transfer = NULL;
    one->has_only_page = answer->status == 404;
    one->due = one->has_only_page || (is_earlier && is_page_old) ? REQUEST_PAGE : REQUEST_NONE;
    one->was_polled = one->was_polled || one->due == REQUEST_NONE;
    if (row) {
        replace_row(&one->concerns_row, row);
        one->trouble[0] = '\0';
    } else if (!one->has_only_page) {
        note_wrong_answer(one, answer);
    }
    if (row && !is_earlier)
        replace_row(&one->page_row, NULL);
}

/* Collects the first event of a page's stream. The next tick ends the transfer, which cannot be
 * done from here. */
static void on_page_streamed(void *owner, void *subject, const char *bytes, size_t size)
{
    struct watched *one = subject;
    (void)owner;
    one->is_event_over = one->is_event_over || one->event_size + size > PAGE_MAX;
    if (one->is_event_over)
        return;
    one->event = realloc(one->event, one->event_size + size + 1);
    assert(one->event);
    memcpy(one->event + one->event_size, bytes, size);
    one->event_size += size;
    one->event[one->event_size] = '\0';
    const char *data = strstr(one->event, "data: ");
    one->is_event_over = data && strchr(data, '\n');
}

/* Takes the state from what has come of a page's stream, whose transfer is over. */
static void finish_page(struct watch_agents *agents, struct watched *one)
{
    const char *data = one->event ? strstr(one->event, "data: ") : NULL;
    json_t *state = data ? json_loads(data + strlen("data: "), JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    json_t *row = watch_row_read_page(state);
    json_decref(state);
    free(one->event);
    one->event = NULL;
    one->event_size = 0;
    one->is_event_over = false;
    one->transfer = NULL;
    one->due = REQUEST_NONE;
    one->was_polled = true;
    agents->pages--;
    replace_row(&one->page_row, row);
    if (one->has_only_page && !row) {
        note_wrong_answer(one, &(struct rpc_http_answer){.status = 404});
    } else if (one->has_only_page) {
        replace_row(&one->concerns_row, json_incref(row));
        one->trouble[0] = '\0';
    }
}

static void on_page_ended(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    (void)answer;
    finish_page(owner, subject);
}

/* --- requests --- */

/* Ends a page's stream that has given its state or takes too long, and notes an agent whose
 * patience has run out. A request that is still waiting for room then is given up. */
static void check_progress(struct watch_agents *agents, struct watched *one, int64_t now_ms)
{
    bool has_begun = one->transfer || one->has_made_way || one->due == REQUEST_PAGE;
    bool is_late = has_begun && now_ms - one->asked_ms >= agents->patience_ms;
    if (one->due == REQUEST_PAGE && one->transfer && (one->is_event_over || is_late)) {
        rpc_http_drop(agents->page_http, one->transfer);
        finish_page(agents, one);
        return;
    }
    if (!is_late)
        return;
    one->was_polled = true;
    if (!*one->trouble && (one->due == REQUEST_CONCERNS || one->has_only_page))
        note_no_answer(one, agents->patience_ms);
    if (!one->transfer) {
        one->due = REQUEST_NONE;
        one->has_made_way = false;
    }
}

static bool is_ready_to_ask(const struct watch_agents *agents, const struct watched *one)
{
    return !one->transfer && (one->due == REQUEST_CONCERNS ||
                              (one->due == REQUEST_PAGE && agents->pages < PAGES_MAX));
}

static void start_request(struct watch_agents *agents, struct watched *one, int64_t now_ms)
{
    struct rpc_http_request request = {.url = &one->concerns_url, .method = "GET"};
    if (one->due == REQUEST_CONCERNS) {
        if (!one->has_made_way)
            one->asked_ms = now_ms;
        one->has_made_way = false;
        one->transfer = rpc_http_send(agents->concerns_http, &request, one);
        return;
    }
    request.url = &one->events_url;
    request.part = on_page_streamed;
    one->page_ms = now_ms;
    one->transfer = rpc_http_send(agents->page_http, &request, one);
    agents->pages++;
}

/* Drops the request that has hung longest, so that another agent can be asked (W1). Returns false
 * if none has hung for long enough. */
static bool drop_oldest_request(struct watch_agents *agents, int64_t now_ms)
{
    struct watched *oldest = NULL;
    for (struct watched *one = agents->list; one < agents->list + agents->count; one++)
        if (one->transfer && one->due == REQUEST_CONCERNS &&
            (!oldest || one->asked_ms < oldest->asked_ms))
            oldest = one;
    if (!oldest || now_ms - oldest->asked_ms < MAKE_WAY_MS)
        return false;
    rpc_http_drop(agents->concerns_http, oldest->transfer);
    oldest->transfer = NULL;
    oldest->has_made_way = true;
    return true;
}

static int64_t count_free_files(const struct watch_agents *agents)
{
    return agents->files_max > 0 ? agents->files_max - SPARE_FILES - disk_count_open_files()
                                 : INT32_MAX;
}

/* Starts requests that are due, in rotation, as far as there are files for them. Only if there were
 * none to begin with do others make way, and never for one that has made way itself. */
static void start_due_requests(struct watch_agents *agents, int64_t now_ms)
{
    int64_t free_files = count_free_files(agents) - agents->promised_files;
    bool can_drop = free_files < NAME_FILES && agents->promised_files == 0;
    agents->promised_files = 0;
    uint32_t started = 0, first = agents->next;
    for (uint32_t seen = 0; seen < agents->count && started < STARTS_MAX; seen++) {
        uint32_t index = (first + seen) % agents->count;
        struct watched *one = &agents->list[index];
        if (!is_ready_to_ask(agents, one))
            continue;
        while (can_drop && !one->has_made_way && free_files < one->files) {
            can_drop = drop_oldest_request(agents, now_ms);
            free_files += can_drop;
        }
        if (free_files < one->files)
            continue;
        start_request(agents, one, now_ms);
        free_files -= one->files;
        agents->promised_files += one->files;
        agents->next = index + 1;
        started++;
    }
}

static int on_tick(zloop_t *loop, int timer, void *owner)
{
    struct watch_agents *agents = owner;
    int64_t now_ms = zclock_mono();
    bool is_any_due = false;
    (void)loop, (void)timer;
    for (struct watched *one = agents->list; one < agents->list + agents->count; one++) {
        check_progress(agents, one, now_ms);
        if (agents->repeats && one->due == REQUEST_NONE && now_ms - one->asked_ms >= ASK_MS)
            one->due = REQUEST_CONCERNS;
        is_any_due = is_any_due || is_ready_to_ask(agents, one);
    }
    if (is_any_due)
        start_due_requests(agents, now_ms);
    else
        agents->promised_files = 0;
    return 0;
}

/* Raises the limit of open files as far as the agents need and the system allows. Returns the
 * limit, or 0 if it is enough for all at once. */
static int64_t raise_file_limit(uint32_t count)
{
    rlim_t needed = (rlim_t)count * (NAME_FILES + 1) + LEAST_FILES;
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed)
        return 0;
    struct rlimit raised = {needed < limit.rlim_max ? needed : limit.rlim_max, limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0)
        limit = raised;
    return limit.rlim_cur >= needed ? 0 : (int64_t)limit.rlim_cur;
}

bool watch_agents_start_polling(struct watch_agents *agents, zloop_t *loop,
                                struct watch_polling polling, struct fault *fault)
{
    const int64_t patience_ms = polling.patience_ms;
    agents->repeats = polling.repeats;
    agents->files_max = raise_file_limit(agents->count);
    agents->patience_ms = patience_ms;
    agents->loop = loop;
    if (agents->files_max > 0 && agents->files_max < LEAST_FILES)
        return fault_set(fault, "too few files can be open: `ulimit -n 1024` is enough");
    /* Connections stay open between requests only if there are files for all of them. */
    struct rpc_http_config config = {.ca_file = polling.ca_file,
                                     .timeout_ms =
                                         patience_ms > WATCH_LATE_MS ? patience_ms : WATCH_LATE_MS,
                                     .reply_max = ANSWER_MAX,
                                     .in_flight_max = agents->files_max > 0 ? 1 : agents->count};
    agents->concerns_http = rpc_http_create(loop, &config, on_concerns_answered, agents);
    config.reply_max = PAGE_MAX;
    config.in_flight_max = 1;
    agents->page_http = rpc_http_create(loop, &config, on_page_ended, agents);
    agents->timer = zloop_timer(loop, TICK_MS, 0, on_tick, agents);
    return true;
}

bool watch_agents_are_all_polled(const struct watch_agents *agents)
{
    for (uint32_t i = 0; i < agents->count; i++)
        if (!agents->list[i].was_polled)
            return false;
    return true;
}

/* --- the list of agents --- */

struct watch_agents *watch_agents_create(void)
{
    return calloc(1, sizeof(struct watch_agents));
}

static void clear_watched(struct watched *one)
{
    rpc_url_destroy(&one->url);
    rpc_url_destroy(&one->concerns_url);
    rpc_url_destroy(&one->events_url);
    json_decref(one->concerns_row);
    json_decref(one->page_row);
    free(one->event);
}

void watch_agents_destroy(struct watch_agents **slot)
{
    struct watch_agents *agents = *slot;
    if (!agents)
        return;
    if (agents->concerns_http) {
        zloop_timer_end(agents->loop, agents->timer);
        rpc_http_destroy(&agents->concerns_http);
        rpc_http_destroy(&agents->page_http);
    }
    for (uint32_t i = 0; i < agents->count; i++)
        clear_watched(&agents->list[i]);
    free(agents);
    *slot = NULL;
}

/* Parses the agent's address with `path` after it. It gets http:// if it has no scheme. */
static bool parse_address(const char *address, const char *path, struct rpc_url *url,
                          struct fault *fault)
{
    char text[URL_MAX];
    size_t length = strlen(address);
    while (length > 0 && address[length - 1] == '/')
        length--;
    if (length + 20 > sizeof text)
        return fault_set(fault, "the address is too long");
    snprintf(text, sizeof text, "%s%.*s%s", strstr(address, "://") ? "" : "http://", (int)length,
             address, path);
    return rpc_url_parse(text, url, fault);
}

static bool has_numeric_host(const struct rpc_url *url)
{
    const char *host = strstr(url->text, "://") + strlen("://");
    return *host == '[' || strspn(host, "0123456789.") == strcspn(host, ":/");
}

bool watch_agents_add(struct watch_agents *agents, const char *url, struct fault *fault)
{
    if (agents->count == WATCH_AGENTS_MAX)
        return fault_set(fault, "more than %d agents; watch the others with a second command",
                         WATCH_AGENTS_MAX);
    struct watched *one = &agents->list[agents->count];
    if (!parse_address(url, "", &one->url, fault) ||
        !parse_address(url, "/concerns", &one->concerns_url, fault) ||
        !parse_address(url, "/events", &one->events_url, fault) || strchr(one->url.text, '@')) {
        const char *scheme = strstr(url, "://"), *rest = scheme ? scheme + 1 : url;
        clear_watched(one);
        /* A mistyped address is not quoted, since its token cannot be found and hidden. */
        if (strchr(url, '@') || strchr(rest, ':') != strrchr(rest, ':'))
            (void)fault_set(fault, "it is not a URL such as http://x:TOKEN@10.0.0.5:26680");
        return false;
    }
    one->due = REQUEST_CONCERNS;
    one->files = has_numeric_host(&one->url) ? 1 : NAME_FILES;
    agents->count++;
    return true;
}

uint32_t watch_agents_count(const struct watch_agents *agents)
{
    return agents->count;
}

/* --- rows --- */

/* Adds the version and the upgrade from an earlier release's page. That is read less often than
 * its concerns, so an upgrade that these call not ready is not. */
static void add_page_facts(json_t *row, const json_t *page_row)
{
    json_t *version = json_object_get(page_row, "version");
    json_t *upgrade = json_copy(json_object_get(page_row, "upgrade"));
    if (version)
        json_object_set(row, "version", version);
    if (upgrade && watch_row_is_unready(row))
        json_set(upgrade, "ready", json_false());
    if (upgrade)
        json_set(row, "upgrade", upgrade);
}

/* Replaces what an agent said last about its state by why it does not answer now (W3). */
static void mark_not_answering(json_t *row, const char *trouble)
{
    json_t *upgrade = json_copy(json_object_get(row, "upgrade"));
    json_set(row, "level", json_string("critical"));
    json_set(row, "headline", json_text(trouble));
    (void)json_object_del(row, "concerns");
    (void)json_object_del(row, "concern_count");
    (void)json_object_del(row, "roll_call");
    (void)json_object_del(row, "checklist");
    if (!upgrade)
        return;
    (void)json_object_del(upgrade, "ready");
    json_set(row, "upgrade", upgrade);
}

static json_t *build_row(const struct watched *one, bool has_link)
{
    json_t *row = one->concerns_row ? json_copy(one->concerns_row)
                                    : json_pack("{s:s, s:s}", "level", "info", "headline", "asked");
    add_page_facts(row, one->page_row);
    json_set(row, "url", json_text(has_link ? one->url.text : one->url.shown));
    if (one->concerns_row || *one->trouble)
        json_set(row, "answers", json_boolean(!*one->trouble));
    if (*one->trouble)
        mark_not_answering(row, one->trouble);
    return row;
}

json_t *watch_agents_list_rows(const struct watch_agents *agents, bool has_links)
{
    json_t *rows = json_array();
    for (uint32_t i = 0; i < agents->count; i++)
        json_array_append_new(rows, build_row(&agents->list[i], has_links));
    return watch_row_sort(rows);
}
