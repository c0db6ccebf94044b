/* Polls many agents over HTTP, within the process's limit of open files. */
#include "node/command/watch_agents.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/command/watch_compare.h"
#include "node/command/watch_row.h"
#include "node/rpc/http.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define ASK_MS 3000 /* between two requests to an agent */
#define TICK_MS 25
#define STARTS_MAX 80    /* requests that start in one tick */
#define MAKE_WAY_MS 1000 /* W1 */
#define NAME_FILES 4     /* that the search for a name opens for a moment */
#define SPARE_FILES 6    /* for the page's clients; with more, 1,000 would not fit into 1,024 */
#define LEAST_FILES 64
#define ANSWER_MAX ((size_t)192 << 10) /* 32 problems with their fields, and a checklist */
#define URL_MAX 2000
#define INSTANCE_MAX 40

struct watched {
    struct rpc_url url, concerns_url;
    int64_t files;                 /* that a request to it opens at most */
    bool is_due;                   /* it is to be asked, or is being asked */
    struct rpc_transfer *transfer; /* NULL: nothing is being asked */
    int64_t asked_ms;              /* zclock_mono() of the latest request; 0: none */
    bool has_made_way; /* its request was dropped for another one, and waits for room (W1) */
    json_t *row;       /* from its latest answer; NULL: none */
    char instance[INSTANCE_MAX]; /* of the agent that gave that answer; "": not known */
    int64_t answered_ms;         /* when, in Unix time */
    bool was_polled;
    char trouble[300]; /* why it counts as not answering; "": it does answer */
};

struct watch_agents {
    struct watched list[WATCH_AGENTS_MAX];
    uint32_t count;
    uint32_t next; /* whose request starts first in the next tick */
    int64_t patience_ms;
    bool repeats;
    int64_t files_max;      /* 0: there are enough for all */
    int64_t promised_files; /* to the requests of the previous tick, which might not be open yet */
    struct rpc_http *http;
    zloop_t *loop;
    int timer;
};

/* --- answers --- */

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
                 one->url.user ? "its agent rejects this token: compare it with its web.token_file"
                               : "its agent needs its token: write x:TOKEN@ before the host");
    else
        snprintf(one->trouble, sizeof one->trouble,
                 "no agent answers there (HTTP %ld): expected the address of its web.listen",
                 answer->status);
}

static void on_concerns_answered(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct watched *one = subject;
    json_t *body = answer->status == 200 ? json_loadb(answer->body, answer->size, 0, NULL) : NULL;
    (void)owner;
    one->transfer = NULL;
    one->is_due = false;
    one->was_polled = true;
    if (!json_is_array(json_object_get(body, "concerns"))) {
        note_wrong_answer(one, answer);
    } else {
        json_decref(one->row);
        one->row = watch_row_read_concerns(body);
        one->trouble[0] = '\0';
        one->answered_ms = zclock_time();
        text_fit(one->instance, sizeof one->instance, "%s", in_text(body, "instance"));
    }
    json_decref(body);
}

/* --- requests --- */

/* Notes an agent whose patience has run out. A request that is still waiting for room then is given
 * up. */
static void check_progress(struct watch_agents *agents, struct watched *one, int64_t now_ms)
{
    bool has_begun = one->transfer || one->has_made_way;
    if (!has_begun || now_ms - one->asked_ms < agents->patience_ms)
        return;
    one->was_polled = true;
    if (!*one->trouble)
        note_no_answer(one, agents->patience_ms);
    if (!one->transfer) {
        one->is_due = false;
        one->has_made_way = false;
    }
}

static bool is_ready_to_ask(const struct watched *one)
{
    return one->is_due && !one->transfer;
}

static void start_request(struct watch_agents *agents, struct watched *one, int64_t now_ms)
{
    const struct rpc_http_request request = {.url = &one->concerns_url, .method = "GET"};
    if (!one->has_made_way)
        one->asked_ms = now_ms;
    one->has_made_way = false;
    one->transfer = rpc_http_send(agents->http, &request, one);
}

/* Drops the request that has hung longest, so that another agent can be asked (W1). Returns false
 * if none has hung for long enough. */
static bool drop_oldest_request(struct watch_agents *agents, int64_t now_ms)
{
    struct watched *oldest = NULL;
    for (struct watched *one = agents->list; one < agents->list + agents->count; one++)
        if (one->transfer && (!oldest || one->asked_ms < oldest->asked_ms))
            oldest = one;
    if (!oldest || now_ms - oldest->asked_ms < MAKE_WAY_MS)
        return false;
    rpc_http_drop(agents->http, oldest->transfer);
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
        if (!is_ready_to_ask(one))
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
        if (agents->repeats && !one->is_due && now_ms - one->asked_ms >= ASK_MS)
            one->is_due = true;
        is_any_due = is_any_due || is_ready_to_ask(one);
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
    const struct rpc_http_config config = {
        .ca_file = polling.ca_file,
        .timeout_ms = patience_ms > WATCH_LATE_MS ? patience_ms : WATCH_LATE_MS,
        .reply_max = ANSWER_MAX,
        .in_flight_max = agents->files_max > 0 ? 1 : agents->count};
    agents->http = rpc_http_create(loop, &config, on_concerns_answered, agents);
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
    json_decref(one->row);
}

void watch_agents_destroy(struct watch_agents **slot)
{
    struct watch_agents *agents = *slot;
    if (!agents)
        return;
    if (agents->http) {
        zloop_timer_end(agents->loop, agents->timer);
        rpc_http_destroy(&agents->http);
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

static bool is_same_text(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

static bool is_listed(const struct watch_agents *agents, const struct rpc_url *url)
{
    for (const struct watched *one = agents->list; one < agents->list + agents->count; one++)
        if (is_same_text(one->url.text, url->text) &&
            is_same_text(one->url.password, url->password))
            return true;
    return false;
}

bool watch_agents_add(struct watch_agents *agents, const char *url, struct fault *fault)
{
    if (agents->count == WATCH_AGENTS_MAX)
        return fault_set(fault, "more than %d agents; watch the others with a second command",
                         WATCH_AGENTS_MAX);
    struct watched *one = &agents->list[agents->count];
    if (!parse_address(url, "", &one->url, fault) ||
        !parse_address(url, "/concerns", &one->concerns_url, fault) || strchr(one->url.text, '@')) {
        const char *scheme = strstr(url, "://"), *rest = scheme ? scheme + 1 : url;
        clear_watched(one);
        /* A mistyped address is not quoted, since its token cannot be found and hidden. */
        if (strchr(url, '@') || strchr(rest, ':') != strrchr(rest, ':'))
            (void)fault_set(fault, "it is not a URL such as http://x:TOKEN@10.0.0.5:26680");
        return false;
    }
    if (is_listed(agents, &one->url)) {
        clear_watched(one);
        *one = (struct watched){};
        return true;
    }
    one->is_due = true;
    one->files = has_numeric_host(&one->url) ? 1 : NAME_FILES;
    agents->count++;
    return true;
}

uint32_t watch_agents_count(const struct watch_agents *agents)
{
    return agents->count;
}

/* --- rows --- */

/* Replaces what an agent said last about its state by why it does not answer now (W3). */
static void mark_not_answering(json_t *row, const char *trouble)
{
    json_t *upgrade = json_copy(json_object_get(row, "upgrade"));
    json_set(row, "level", json_string("critical"));
    json_set(row, "headline", json_text(trouble));
    (void)json_object_del(row, "verdict");
    (void)json_object_del(row, "concerns");
    (void)json_object_del(row, "concern_count");
    (void)json_object_del(row, "roll_call");
    (void)json_object_del(row, "checklist");
    if (!upgrade)
        return;
    (void)json_object_del(upgrade, "ready");
    json_set(row, "upgrade", upgrade);
}

static json_t *build_row(const struct watched *one, bool is_for_page)
{
    json_t *row = one->row ? json_copy(one->row)
                           : json_pack("{s:s, s:s}", "level", "info", "headline", "asked");
    json_set(row, "url", json_text(is_for_page ? one->url.text : one->url.shown));
    if (one->row || *one->trouble)
        json_set(row, "answers", json_boolean(!*one->trouble));
    if (*one->trouble)
        mark_not_answering(row, one->trouble);
    if (*one->trouble && one->row && is_for_page)
        json_set(row, "answered_at", json_integer(one->answered_ms));
    return row;
}

/* Notes the agent in `seen`, and returns whether an earlier address has led to it too (W4). */
static bool note_instance(json_t *seen, const struct watched *one, const json_t *row)
{
    char key[INSTANCE_MAX + 32];
    text_fit(key, sizeof key, "%s %s %d", one->instance, in_text(row, "level"),
             in_bool(row, "answers"));
    bool is_repeated = *one->instance && json_object_get(seen, key);
    json_object_set_new(seen, key, json_true());
    return is_repeated;
}

json_t *watch_agents_list_rows(const struct watch_agents *agents, bool is_for_page)
{
    json_t *rows = json_array(), *seen = json_object();
    for (uint32_t i = 0; i < agents->count; i++) {
        json_t *row = build_row(&agents->list[i], is_for_page);
        if (!note_instance(seen, &agents->list[i], row))
            json_array_append(rows, row);
        json_decref(row);
    }
    json_decref(seen);
    watch_compare_rows(rows);
    return watch_row_sort(rows);
}
