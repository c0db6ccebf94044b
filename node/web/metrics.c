/* Writes the text formats of Prometheus and OpenMetrics. */
#include "node/web/metrics.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/shown.h"
#include "proto/base/url_secret.h"

#define LABEL_MAX 512
#define THOUSAND 1000

struct metrics {
    bool open; /* OpenMetrics */
    FILE *out;
    char *text;
    size_t size;
    const char *name;
    enum metric_type type;
    const struct metrics_label *common;
    size_t common_count;
};

/* Returns the q value that an Accept header gives a media type, in thousandths, or -1 if it does
 * not list it. */
static int parse_accept_weight(const char *accept, const char *type)
{
    size_t length = strlen(type);
    for (const char *at = accept; at && *at; at += strcspn(at, ","), at += *at == ',') {
        at += strspn(at, " ");
        if (strncasecmp(at, type, length) != 0)
            continue;
        const char *weight = strstr(at, "q=");
        bool its_own = weight && weight < at + strcspn(at, ",");
        return its_own ? (int)(strtod(weight + 2, NULL) * THOUSAND) : THOUSAND;
    }
    return -1;
}

struct metrics *metrics_begin(const char *accept)
{
    struct metrics *metrics = calloc(1, sizeof *metrics);
    int open = parse_accept_weight(accept, "application/openmetrics-text");
    assert(metrics);
    metrics->out = open_memstream(&metrics->text, &metrics->size);
    assert(metrics->out);
    metrics->open = open > 0 && open >= parse_accept_weight(accept, "text/plain");
    return metrics;
}

void metrics_set_common_labels(struct metrics *metrics, const struct metrics_label *labels,
                               size_t count)
{
    metrics->common = labels;
    metrics->common_count = count;
}

const char *metrics_get_content_type(const struct metrics *metrics)
{
    return metrics->open ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                         : "text/plain; version=0.0.4; charset=utf-8";
}

char *metrics_end(struct metrics **slot)
{
    struct metrics *metrics = *slot;
    if (metrics->open)
        fputs("# EOF\n", metrics->out);
    int failed = fclose(metrics->out);
    assert(failed == 0);
    char *text = metrics->text;
    free(metrics);
    *slot = NULL;
    return text;
}

/* Returns what follows the metric's name in each of its samples. */
static const char *get_name_suffix(enum metric_type type)
{
    if (type == METRIC_COUNTER)
        return "_total";
    return type == METRIC_INFO ? "_info" : "";
}

void metrics_begin_family(struct metrics *metrics, const char *name, enum metric_type type,
                          const char *help)
{
    static const char *const open[] = {"gauge", "counter", "info"};
    static const char *const plain[] = {"gauge", "counter", "gauge"};
    const char *end = metrics->open ? "" : get_name_suffix(type);
    assert(!strpbrk(help, "\"\\\n")); /* the two formats escape them differently */
    metrics->name = name;
    metrics->type = type;
    fprintf(metrics->out, "# HELP %s%s %s\n# TYPE %s%s %s\n", name, end, help, name, end,
            metrics->open ? open[type] : plain[type]);
}

/* Writes name="value", with the value made valid UTF-8, masked and escaped. */
static void write_label(struct metrics *metrics, const struct metrics_label *label)
{
    char valid[LABEL_MAX];
    fprintf(metrics->out, "%s=\"", label->name);
    text_utf8(label->value, valid, sizeof valid);
    for (const char *c = url_hide_secrets(valid, sizeof valid); *c; c++) {
        if (*c == '\n')
            fputs("\\n", metrics->out);
        else
            fprintf(metrics->out, strchr("\\\"", *c) ? "\\%c" : "%c", *c);
    }
    fputc('"', metrics->out);
}

static bool has_label(const struct metrics_label *labels, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(labels[i].name, name) == 0)
            return true;
    return false;
}

/* Writes a sample up to its value: the name, its own labels, and the other common ones. */
static void write_series(struct metrics *metrics, const struct metrics_label *labels, size_t count)
{
    size_t written = 0;
    assert(metrics->name);
    fprintf(metrics->out, "%s%s", metrics->name, get_name_suffix(metrics->type));
    for (size_t i = 0; i < count + metrics->common_count; i++) {
        const struct metrics_label *label = i < count ? &labels[i] : &metrics->common[i - count];
        if (i >= count && has_label(labels, count, label->name))
            continue;
        fputc(written++ == 0 ? '{' : ',', metrics->out);
        write_label(metrics, label);
    }
    fputs(written > 0 ? "} " : " ", metrics->out);
}

void metrics_write_labeled_sample(struct metrics *metrics, const struct metrics_label *labels,
                                  size_t count, int64_t number)
{
    write_series(metrics, labels, count);
    fprintf(metrics->out, "%" PRId64 "\n", number);
}

void metrics_write_sample(struct metrics *metrics, const char *label, const char *value,
                          int64_t number)
{
    const struct metrics_label only = {label, value};
    metrics_write_labeled_sample(metrics, &only, label ? 1 : 0, number);
}

void metrics_write_duration(struct metrics *metrics, int64_t ms)
{
    write_series(metrics, NULL, 0);
    fprintf(metrics->out, "%" PRId64 ".%03d\n", ms / THOUSAND, (int)(ms % THOUSAND));
}

void metrics_write_gauge(struct metrics *metrics, const char *name, const char *help,
                         int64_t number)
{
    metrics_begin_family(metrics, name, METRIC_GAUGE, help);
    metrics_write_sample(metrics, NULL, NULL, number);
}
