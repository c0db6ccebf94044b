/* Fills and releases the value that describes an upgrade (report.h). */
#include "node/upgrade/report.h"

#include "proto/base/shown.h"
#include "proto/base/url_secret.h"

void report_begin(struct upgrade_report *report, enum report_subject subject, const char *name,
                  enum ready_state binary, const char *text)
{
    report->subject = subject;
    report->binary = binary;
    text_fit(report->name, sizeof report->name, "%s", name);
    report_set_sentence(report, text);
}

void report_set_sentence(struct upgrade_report *report, const char *text)
{
    text_fit(report->text, sizeof report->text, "%s", text);
    url_hide_secrets(report->text, sizeof report->text);
}

void report_set_needs(struct upgrade_report *report, const char *needs)
{
    report->tells_needs = true;
    text_fit(report->needs, sizeof report->needs, "%s", needs);
}

const char *report_describe_hindrance(const struct report_hindrance *hindrance,
                                      char text[UPGRADE_TEXT_MAX])
{
    return text_fit(text, UPGRADE_TEXT_MAX, "%s%s%s", hindrance->reason,
                    advice_exists(&hindrance->step) ? "; " : "",
                    advice_describe(hindrance->step).text);
}

void report_release(struct upgrade_report *report)
{
    json_decref(report->services);
    json_decref(report->binaries);
    json_decref(report->other_releases);
    json_decref(report->ladder.missing);
    json_decref(report->readiness.not_ready.validators);
    json_decref(report->readiness.unknown.validators);
    *report = (struct upgrade_report){.subject = REPORT_NOTHING};
}
