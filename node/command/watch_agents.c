/* Polls several agents over HTTP for their problems, and lists them, the worst first. */
#include "node/command/watch_agents.h"

#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/commands.h"
#include "node/command/status_check.h"
#include "node/rpc/http.h"

#define ASK_MS 3000
#define ANSWER_MS 8000
#define REPLY_MAX ((size_t)1 << 20)
#define PATH "/concerns"

struct watched {
    struct rpc_url url, concerns_url;
    json_t *last_answer; /* its latest answer; NULL: none */
    bool is_pending, was_polled;
    char trouble[300]; /* why the latest request failed; "": it did not */
};

struct watch_agents {
    struct watched list[WATCH_AGENTS_MAX];
    uint32_t count;
    struct rpc_http *http;
    zloop_t *loop;
    int timer;
};

/* --- polling --- */

/* Keeps an agent's HTTP answer if it is a valid list of problems, and else records the error. */
static void store_answer(struct watched *one, const struct rpc_http_answer *answer)
{
    json_t *last_answer =
        answer->status == 200 ? json_loadb(answer->body, answer->size, 0, NULL) : NULL;
    bool good = json_is_array(json_object_get(last_answer, "concerns"));
    one->trouble[0] = '\0';
    if (answer->status == 0)
        snprintf(one->trouble, sizeof one->trouble, "its agent does not answer: %.200s",
                 answer->error);
    else if (answer->status == 401)
        snprintf(one->trouble, sizeof one->trouble,
                 "its agent needs its token: http://x:TOKEN@HOST:PORT");
    else if (!good)
        snprintf(one->trouble, sizeof one->trouble,
                 "no agent of this version answers there (HTTP %ld)", answer->status);
    if (!good) {
        json_decref(last_answer);
        return;
    }
    json_decref(one->last_answer);
    one->last_answer = last_answer;
}

static void on_agent_answered(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct watched *one = subject;
    (void)owner;
    one->is_pending = false;
    one->was_polled = true;
    store_answer(one, answer);
}

/* Sends a request to each agent that has none pending. */
static int on_poll_timer(zloop_t *loop, int timer, void *owner)
{
    struct watch_agents *agents = owner;
    (void)loop, (void)timer;
    for (uint32_t i = 0; i < agents->count; i++) {
        struct watched *one = &agents->list[i];
        if (one->is_pending)
            continue;
        one->is_pending = true;
        rpc_http_send(agents->http,
                      &(struct rpc_http_request){.url = &one->concerns_url, .method = "GET"}, one);
    }
    return 0;
}

bool watch_agents_start_polling(struct watch_agents *agents, zloop_t *loop, const char *ca_file,
                                struct fault *fault)
{
    const struct rpc_http_config config = {.ca_file = ca_file,
                                           .timeout_ms = ANSWER_MS,
                                           .reply_max = REPLY_MAX,
                                           .in_flight_max = agents->count};
    agents->loop = loop;
    agents->http = rpc_http_create(loop, &config, on_agent_answered, agents);
    if (!agents->http)
        return fault_set(fault, "out of memory, or of file descriptors");
    agents->timer = zloop_timer(loop, ASK_MS, 0, on_poll_timer, agents);
    (void)on_poll_timer(loop, 0, agents);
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

void watch_agents_destroy(struct watch_agents **slot)
{
    struct watch_agents *agents = *slot;
    if (!agents)
        return;
    if (agents->http) {
        zloop_timer_end(agents->loop, agents->timer);
        rpc_http_destroy(&agents->http);
    }
    for (uint32_t i = 0; i < agents->count; i++) {
        rpc_url_destroy(&agents->list[i].url);
        rpc_url_destroy(&agents->list[i].concerns_url);
        json_decref(agents->list[i].last_answer);
    }
    free(agents);
    *slot = NULL;
}

bool watch_agents_add(struct watch_agents *agents, const char *url, struct fault *fault)
{
    char text[2000];
    size_t length = strlen(url);
    while (length > 0 && url[length - 1] == '/')
        length--;
    if (agents->count == WATCH_AGENTS_MAX)
        return fault_set(fault, "more than %d agents", WATCH_AGENTS_MAX);
    if (length + 20 > sizeof text)
        return fault_set(fault, "the address is too long");
    struct watched *one = &agents->list[agents->count];
    const char *scheme = strstr(url, "://") ? "" : "http://";
    snprintf(text, sizeof text, "%s%.*s", scheme, (int)length, url);
    if (!rpc_url_parse(text, &one->url, fault))
        return false;
    snprintf(text, sizeof text, "%s%.*s" PATH, scheme, (int)length, url);
    if (!rpc_url_parse(text, &one->concerns_url, fault)) {
        rpc_url_destroy(&one->url);
        return false;
    }
    agents->count++;
    return true;
}

/* --- output --- */

/* Returns the first, and so the worst, problem in the agent's last answer; NULL if there is
 * none. */
static const json_t *get_worst_concern(const struct watched *one)
{
    return json_array_get(json_object_get(one->last_answer, "concerns"), 0);
}

/* Returns the level of the agent's worst problem. An agent that does not answer is critical, since
 * its validator might be in trouble. */
static enum message_level get_severity(const struct watched *one)
{
    return *one->trouble ? MESSAGE_CRITICAL
                         : message_parse_level(in_text(get_worst_concern(one), "level"));
}

/* Orders agents for qsort(): the worst first, and then by URL. */
static int compare_by_severity(const void *a, const void *b)
{
    const struct watched *const *x = a, *const *y = b;
    int by = (int)get_severity(*y) - (int)get_severity(*x);
    return by != 0 ? by : strcmp((*x)->url.text, (*y)->url.text);
}

static void sort_by_severity(struct watch_agents *agents, struct watched *sorted[WATCH_AGENTS_MAX])
{
    for (uint32_t i = 0; i < agents->count; i++)
        sorted[i] = &agents->list[i];
    qsort(sorted, agents->count, sizeof *sorted, compare_by_severity);
}

/* Returns the agent's state in one line: the error of the last request, or the agent's own
 * headline, or "asked" before the first answer. */
static const char *get_headline(const struct watched *one)
{
    if (*one->trouble)
        return one->trouble;
    return one->was_polled ? in_text(one->last_answer, "headline") : "asked";
}

json_t *watch_agents_to_json(struct watch_agents *agents)
{
    struct watched *sorted[WATCH_AGENTS_MAX];
    json_t *list = json_array();
    sort_by_severity(agents, sorted);
    for (uint32_t i = 0; i < agents->count; i++) {
        const struct watched *one = sorted[i];
        json_t *object = one->last_answer ? json_copy(one->last_answer) : json_object();
        json_object_set_new(object, "url", json_text(one->url.text));
        json_object_set_new(object, "level", json_string(message_level_name(get_severity(one))));
        json_object_set_new(object, "headline", json_text(get_headline(one)));
        if (*one->trouble)
            (void)json_object_del(object, "concerns");
        json_array_append_new(list, object);
    }
    return list;
}

int watch_agents_print(struct watch_agents *agents, FILE *out)
{
    static const char *const words[] = {"well", "warning", "error", "CRITICAL"};
    struct watched *sorted[WATCH_AGENTS_MAX];
    sort_by_severity(agents, sorted);
    for (uint32_t i = 0; i < agents->count; i++) {
        const struct watched *one = sorted[i];
        const json_t *first = get_worst_concern(one);
        const char *name = in_text(one->last_answer, "moniker");
        bool bad = get_severity(one) > 0 && !*one->trouble;
        print_line(out, "%-8s %s%s%s: %s", words[get_severity(one)], *name ? name : one->url.text,
                   *in_text(one->last_answer, "chain_id") ? " on " : "",
                   in_text(one->last_answer, "chain_id"),
                   bad ? in_text(first, "text") : get_headline(one));
        if (bad && *in_text(first, "remedy"))
            print_line(out, "%-8s %s", "", in_text(first, "remedy"));
    }
    return agents->count > 0 ? (int)status_check_convert_level(get_severity(sorted[0]))
                             : CHECK_UNKNOWN;
}
