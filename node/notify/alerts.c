/* Polls Prometheus or Alertmanager for firing alerts. */
#include "node/notify/alerts.h"

#include <assert.h>
#include <ctype.h>
#include <curl/curl.h>
#include <jansson.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/shown.h"
#include "node/base/json_value.h"
#include "node/rpc/http.h"
#include "node/rpc/rpc.h"

#define POLL_MS 15000
#define POLL_FAST_MS 2000
#define TIMEOUT_MS 10000
#define REPLY_MAX ((size_t)1 << 20)
#define NAME_MAX_BYTES 120
#define WHY_MAX 200

/* The query keeps only the labels that are read, so an alert of many instances is one sample. */
#define FIRING_QUERY                                                                               \
    "count by (alertname, alertstate, chain_id, moniker, agent, code, level) "                     \
    "(ALERTS{alertstate=\"firing\"})"
#define MANAGER_PATH "/api/v2/alerts"
#define MANAGER_QUERY "active=true&silenced=false&inhibited=false"

struct alerts {
    struct alerts_config config;
    bool manager;             /* Alertmanager is asked, and not Prometheus */
    struct rpc_url url;       /* of the service; for messages */
    struct rpc_url query_url; /* the same with the query */
    struct rpc_http *http;
    bool has_pattern, inverted, go_if_unreachable; /* inverted: names that match do not count */
    regex_t pattern;
    struct alert_origin own;
    bool in_flight;
    int64_t asked_ms, answered_ms; /* zclock_mono(); answered_ms 0: never */
    uint32_t count;                /* of firing alerts that count */
    char name[NAME_MAX_BYTES];     /* of the first of them */
    char why[WHY_MAX];             /* why the latest poll failed */
    bool blocked;                  /* as last reported through changed() */
};

/* --- answers --- */

/* Returns whether an alert of this name passes the pattern in limits.alerts, and so blocks planned
 * downtime. Without a pattern all do. */
static bool matches_alert_filter(const struct alerts *alerts, const char *name)
{
    return !alerts->has_pattern ||
           (regexec(&alerts->pattern, name, 0, NULL, 0) == 0) != alerts->inverted;
}

/* Returns the labels of an alert in the service's answer, or NULL if it is not firing, or is
 * silenced. */
static const json_t *get_firing_alert_labels(const struct alerts *alerts, const json_t *alert)
{
    const json_t *labels = json_object_get(alert, alerts->manager ? "labels" : "metric");
    const json_t *state = alerts->manager
                              ? json_object_get(json_object_get(alert, "status"), "state")
                              : json_object_get(labels, "alertstate");
    const char *text = json_string_value(state);
    bool fires =
        text && (alerts->manager ? strcmp(text, "suppressed") != 0 : strcmp(text, "firing") == 0);
    return fires ? labels : NULL;
}

static bool has_label(const json_t *labels, const char *name, const char *value)
{
    return strcmp(in_text(labels, name), value) == 0;
}

static bool is_own_alert(const struct alert_origin *own, const json_t *labels)
{
    if (*in_text(labels, "agent"))
        return has_label(labels, "agent", own->agent) && has_label(labels, "moniker", own->moniker);
    return *own->chain_id && has_label(labels, "chain_id", own->chain_id) &&
           has_label(labels, "moniker", own->moniker);
}

static bool reports_held_turn(const json_t *labels)
{
    enum problem_code code = problem_parse_code(in_text(labels, "code"));
    return code != PROBLEM_NONE && problem_get_row(code)->reports_held_turn;
}

/* Returns the level of an alert about an agent's problem, or MESSAGE_INFO for any other alert. */
static enum message_level get_problem_level(const json_t *labels)
{
    return has_label(labels, "alertname", "StaggerProblem")
               ? message_parse_level(in_text(labels, "level"))
               : MESSAGE_INFO;
}

/* Returns the highest level of this node's alerts in `list` that hold the turns of other nodes. */
static enum message_level find_own_level(const struct alerts *alerts, const json_t *list)
{
    enum message_level highest = MESSAGE_INFO;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *labels = get_firing_alert_labels(alerts, json_array_get(list, i));
        enum message_level level = get_problem_level(labels);
        if (level > highest && is_own_alert(&alerts->own, labels) && !reports_held_turn(labels))
            highest = level;
    }
    return highest;
}

/* Returns whether an alert of the shipped rules is only a warning, or is about this node, about a
 * held turn, or about a problem that is no more urgent than this node's own. */
static bool is_alert_exempt(const struct alert_origin *own, enum message_level own_level,
                            const json_t *labels)
{
    enum message_level level = get_problem_level(labels);
    if (level == MESSAGE_WARNING || has_label(labels, "alertname", "StaggerNotReady"))
        return true;
    if (!has_label(labels, "alertname", "StaggerProblem") &&
        !has_label(labels, "alertname", "StaggerAgentDown"))
        return false;
    return reports_held_turn(labels) || is_own_alert(own, labels) ||
           (level > MESSAGE_INFO && level <= own_level);
}

/* Stores how many relevant alerts in `list` fire, and the alphabetically first name. Returns false,
 * and stores nothing, if none fires but the list is not `complete`. */
static bool store_firing_alerts(struct alerts *alerts, const json_t *list, bool complete)
{
    const enum message_level own_level = find_own_level(alerts, list);
    const char *first = NULL;
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *labels = get_firing_alert_labels(alerts, json_array_get(list, i));
        const char *name = json_string_value(json_object_get(labels, "alertname"));
        if (!name || !matches_alert_filter(alerts, name) ||
            is_alert_exempt(&alerts->own, own_level, labels))
            continue;
        count++;
        if (!first || strcmp(name, first) < 0)
            first = name;
    }
    if (count == 0 && !complete)
        return false;
    alerts->count = count;
    text_shown(first ? first : "", alerts->name, sizeof alerts->name);
    return true;
}

/* Calls the owner's changed() if alerts have started or stopped blocking planned downtime. */
static void notify_if_changed(struct alerts *alerts)
{
    bool blocked = alerts_block(alerts);
    if (blocked == alerts->blocked)
        return;
    alerts->blocked = blocked;
    alerts->config.changed(alerts->config.owner);
}

static const char *get_service_name(const struct alerts *alerts)
{
    return alerts->manager ? "Alertmanager" : "Prometheus";
}

/* Stores in alerts->why why an answer is unusable: a transport error, a partial result or an
 * unexpected reply. */
static void store_poll_error(struct alerts *alerts, const struct rpc_http_answer *answer,
                             const json_t *object, const char *warning)
{
    const char *error = json_string_value(json_object_get(object, "error"));
    char why[WHY_MAX];
    if (answer->status == 0)
        snprintf(why, sizeof why, "%.190s", answer->error);
    else if (warning)
        snprintf(why, sizeof why, "it has only a part of the answer: %.150s", warning);
    else if (answer->status == 200)
        snprintf(why, sizeof why, "HTTP 200, but not an answer of %s", get_service_name(alerts));
    else
        snprintf(why, sizeof why, "HTTP %ld%s%.150s", answer->status, error ? ", " : "",
                 error ? error : "");
    text_shown(why, alerts->why, sizeof alerts->why);
}

/* Returns the warning that marks an answer as partial, or NULL if it is complete. Thanos gives a
 * text, and VictoriaMetrics a flag. */
static const char *find_partial_warning(const json_t *object)
{
    const json_t *first = json_array_get(json_object_get(object, "warnings"), 0);
    if (first)
        return json_is_string(first) ? json_string_value(first) : "a warning";
    return json_is_true(json_object_get(object, "isPartial")) ? "isPartial" : NULL;
}

/* Stores the firing alerts or the poll's error, and notifies the owner of a change. */
static void on_poll_answered(void *owner, void *subject, const struct rpc_http_answer *answer)
{
    struct alerts *alerts = owner;
    struct fault unused;
    json_t *object = rpc_parse(answer->body, answer->size, &unused);
    const json_t *list =
        alerts->manager ? object : json_object_get(json_object_get(object, "data"), "result");
    const char *warning = find_partial_warning(object);
    (void)subject;
    alerts->in_flight = false;
    if (answer->status == 200 && json_is_array(list) &&
        store_firing_alerts(alerts, list, !warning)) {
        alerts->answered_ms = zclock_mono();
        alerts->why[0] = '\0';
    } else
        store_poll_error(alerts, answer, object, warning);
    json_decref(object);
    notify_if_changed(alerts);
}

/* --- the effect on turns --- */

/* Returns whether the service has never answered, or not within ALERTS_UNREACHABLE_MS. */
static bool is_service_unreachable(const struct alerts *alerts)
{
    return alerts->answered_ms == 0 || zclock_mono() - alerts->answered_ms > ALERTS_UNREACHABLE_MS;
}

bool alerts_block(const struct alerts *alerts)
{
    return alerts &&
           (is_service_unreachable(alerts) ? !alerts->go_if_unreachable : alerts->count > 0);
}

bool alerts_explain_block(const struct alerts *alerts, char *text, size_t size)
{
    if (!alerts_block(alerts))
        return false;
    if (!is_service_unreachable(alerts) && alerts->count == 1)
        snprintf(text, size, "the alert %s is firing: no turn starts until it is over",
                 alerts->name);
    else if (!is_service_unreachable(alerts))
        snprintf(text, size,
                 "%u alerts are firing, %s among them: no turn starts until they are over",
                 alerts->count, alerts->name);
    else if (alerts->answered_ms == 0 && !*alerts->why)
        snprintf(text, size, "%s has not answered yet whether an alert is firing",
                 get_service_name(alerts));
    else
        snprintf(text, size,
                 "%s at %.100s does not answer whether an alert is firing (%.120s): no turn starts "
                 "until it does, unless limits.prometheus_away is go",
                 get_service_name(alerts), alerts->url.text, alerts->why);
    return true;
}

void alerts_poll_if_due(struct alerts *alerts, const struct alert_origin *own, bool wants_turn)
{
    if (!alerts)
        return;
    notify_if_changed(alerts); /* the service might have become unreachable */
    if (alerts->in_flight || (alerts->asked_ms != 0 && zclock_mono() - alerts->asked_ms <
                                                           (wants_turn ? POLL_FAST_MS : POLL_MS)))
        return;
    const struct rpc_http_request request = {.url = &alerts->query_url, .method = "GET"};
    alerts->own = *own;
    alerts->in_flight = true;
    alerts->asked_ms = zclock_mono();
    (void)rpc_http_send(alerts->http, &request, alerts);
}

/* --- settings, creation and destruction --- */

/* Converts "A, B" and "/A/", as other programs accept them, to the regular expressions "A|B" and
 * "A". A comma as in "{2,3}" stays. The caller frees the result. */
static char *normalize_pattern(const char *text)
{
    size_t length = strlen(text), used = 0;
    bool enclosed = length > 2 && *text == '/' && text[length - 1] == '/';
    char *pattern = malloc(length + 1);
    int depth = 0;
    assert(pattern);
    for (const char *c = text + enclosed; c < text + length - enclosed; c++) {
        depth += (*c == '{' || *c == '[') - (*c == '}' || *c == ']');
        pattern[used++] = *c == ',' && depth == 0 ? '|' : *c;
        if (*c != ',' || depth != 0)
            continue;
        while (used > 1 && pattern[used - 2] == ' ')
            pattern[--used - 1] = '|';
        c += strspn(c + 1, " ");
    }
    pattern[used] = '\0';
    return pattern;
}

/* Compiles limits.alerts, if it is set. It refuses syntax that Prometheus has and POSIX lacks,
 * which would silently mean something else. */
static bool compile_alert_filter(struct alerts *alerts, struct fault *fault)
{
    const struct settings *settings = alerts->config.settings;
    const char *text = settings_text(settings, SETTING_LIMITS_ALERTS);
    char why[100];
    if (!text)
        return true;
    alerts->inverted = *text == '!';
    text += alerts->inverted;
    text += strspn(text, " ");
    if (strstr(text, "(?") || strstr(text, "\\d") || strstr(text, "\\D"))
        return settings_refuse(settings, SETTING_LIMITS_ALERTS, fault,
                               "(?...) and \\d are not supported here: write [0-9]; "
                               "upper and lower case are the same");
    char *pattern = normalize_pattern(text);
    int wrong = regcomp(&alerts->pattern, pattern, REG_EXTENDED | REG_NOSUB | REG_ICASE);
    free(pattern);
    if (wrong == 0) {
        alerts->has_pattern = true;
        return true;
    }
    (void)regerror(wrong, NULL, why, sizeof why);
    return settings_refuse(
        settings, SETTING_LIMITS_ALERTS, fault,
        "it is not a valid pattern: %s; expected a regular expression such as ^Node|DiskFull, or "
        "!Watchdog for all but that",
        why);
}

/* Writes the parameters of a URL, in which an operator can have left characters such as " and |
 * as they are. A + is that of a regular expression, and no blank. */
static void write_parameters(FILE *out, const char *parameters)
{
    for (const char *c = parameters; *c; c++)
        if (isalnum((unsigned char)*c) || strchr("%&=-._~", *c))
            fputc(*c, out);
        else
            fprintf(out, "%%%02X", (unsigned char)*c);
}

/* Returns the URL that lists the firing alerts of the Prometheus or Alertmanager at `base`. The
 * caller frees it. Of a repeated parameter, Alertmanager takes the last, so ours follow the
 * operator's `filters`. */
static char *make_query_url(const char *base, const char *filters, bool manager)
{
    char *question = curl_easy_escape(NULL, FIRING_QUERY, 0), *url = NULL;
    size_t length = strlen(base), size = 0, path_length = strlen(MANAGER_PATH);
    FILE *out = open_memstream(&url, &size);
    assert(question && out);
    while (length > 0 && base[length - 1] == '/')
        length--;
    if (manager) {
        bool has_path = length > path_length &&
                        strncmp(base + length - path_length, MANAGER_PATH, path_length) == 0;
        fprintf(out, "%.*s%s?", (int)length, base, has_path ? "" : MANAGER_PATH);
        write_parameters(out, filters);
        fprintf(out, "%s" MANAGER_QUERY, *filters ? "&" : "");
    } else {
        fprintf(out, "%.*s/api/v1/query?query=%s", (int)length, base, question);
    }
    int failed = fclose(out);
    assert(failed == 0);
    curl_free(question);
    return url;
}

/* Sets up the filter, the URL and the HTTP client from the settings. */
static bool init_from_settings(struct alerts *alerts, struct fault *fault)
{
    const struct settings *settings = alerts->config.settings;
    const struct rpc_http_config http = {
        .ca_file = settings_text(settings, SETTING_CHAIN_CA_FILE),
        .timeout_ms = TIMEOUT_MS,
        .reply_max = REPLY_MAX,
        .in_flight_max = 1,
    };
    alerts->manager = settings_given(settings, SETTING_LIMITS_ALERTMANAGER);
    const char *url = settings_text(settings, alerts->manager ? SETTING_LIMITS_ALERTMANAGER
                                                              : SETTING_LIMITS_PROMETHEUS);
    size_t length = strcspn(url, "?");
    char *base = strndup(url, length);
    assert(base);
    bool is_valid = compile_alert_filter(alerts, fault) && rpc_url_parse(base, &alerts->url, fault);
    free(base);
    if (!is_valid)
        return false;
    alerts->query_url = alerts->url;
    alerts->query_url.text =
        make_query_url(alerts->url.text, url[length] ? url + length + 1 : "", alerts->manager);
    alerts->go_if_unreachable = settings_choice(settings, SETTING_LIMITS_PROMETHEUS_AWAY) == 1;
    alerts->blocked = alerts_block(alerts);
    alerts->http = rpc_http_create(alerts->config.loop, &http, on_poll_answered, alerts);
    return true;
}

const char *alerts_find_settings_mistake(const struct settings *settings)
{
    const char *names = settings_text(settings, SETTING_LIMITS_ALERTS);
    if (names && !settings_given(settings, SETTING_LIMITS_PROMETHEUS) &&
        !settings_given(settings, SETTING_LIMITS_ALERTMANAGER))
        return "limits.alerts has no effect without limits.prometheus or limits.alertmanager";
    if (names && strchr(names, ' ') && !strchr(names, ','))
        return "limits.alerts: a blank is part of an alert's name; between two names write |";
    return NULL;
}

bool alerts_create(const struct alerts_config *config, struct alerts **alerts, struct fault *fault)
{
    *alerts = NULL;
    if (!settings_given(config->settings, SETTING_LIMITS_PROMETHEUS) &&
        !settings_given(config->settings, SETTING_LIMITS_ALERTMANAGER))
        return true;
    *alerts = calloc(1, sizeof **alerts);
    assert(*alerts);
    (*alerts)->config = *config;
    if (init_from_settings(*alerts, fault))
        return true;
    alerts_destroy(alerts);
    return false;
}

void alerts_destroy(struct alerts **alerts_pointer)
{
    struct alerts *alerts = *alerts_pointer;
    if (!alerts)
        return;
    rpc_http_destroy(&alerts->http);
    if (alerts->has_pattern)
        regfree(&alerts->pattern);
    free(alerts->query_url.text);
    rpc_url_destroy(&alerts->url);
    free(alerts);
    *alerts_pointer = NULL;
}
