/* Formats metrics as Prometheus text or as OpenMetrics, whichever the client asks for.
 *
 *     struct metrics *metrics = metrics_begin(accept);
 *     metrics_begin_family(metrics, "stagger_live_validators", METRIC_GAUGE, "Members whose signatures ...");
 *     metrics_write_sample(metrics, NULL, NULL, 262);
 *     web_answer(exchange, 200, metrics_get_content_type(metrics), metrics_end(&metrics));
 *
 * Names follow Prometheus' rules: the application first, base units last, and "_total" after
 * counters. A label's value can hold any text. */
#ifndef STAGGER_NODE_WEB_METRICS_H
#define STAGGER_NODE_WEB_METRICS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum metric_type {
    METRIC_GAUGE,
    METRIC_COUNTER, /* name without "_total" */
    METRIC_INFO,    /* name without "_info"; its value is 1 */
};

struct metrics;

struct metrics_label {
    const char *name, *value;
};

/* Starts a metrics document in the format that the Accept header prefers. `accept` can be NULL. */
struct metrics *metrics_begin(const char *accept);
/* Gives these labels to every later sample that has none of the same name. They are borrowed. */
void metrics_set_common_labels(struct metrics *metrics, const struct metrics_label *labels,
                               size_t count);
/* Returns the Content-Type of the document. */
const char *metrics_get_content_type(const struct metrics *metrics);
/* Frees the writer and returns the document, which the caller frees. */
char *metrics_end(struct metrics **metrics);

/* Starts a metric with its HELP and TYPE lines. All its samples must follow directly. */
void metrics_begin_family(struct metrics *metrics, const char *name, enum metric_type type,
                          const char *help);

/* Writes a sample of the current metric, with one label, or with none if `label` is NULL. */
void metrics_write_sample(struct metrics *metrics, const char *label, const char *value,
                          int64_t number);
/* Writes a sample of the current metric with these labels. */
void metrics_write_labeled_sample(struct metrics *metrics, const struct metrics_label *labels,
                                  size_t count, int64_t number);
/* Writes a sample of the current metric, converted from milliseconds to seconds. */
void metrics_write_duration(struct metrics *metrics, int64_t ms);

/* Writes a whole gauge with one sample and no label. */
void metrics_write_gauge(struct metrics *metrics, const char *name, const char *help,
                         int64_t number);

#endif
