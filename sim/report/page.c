/* Writes the result page: page.html with the run's data inserted as JSON. The page's own script
 * draws the charts. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "proto/base/embedded.h"
#include "proto/base/encoding.h"
#include "sim/report/answer.h"
#include "sim/report/condition.h"
#include "sim/report/jail.h"
#include "sim/report/public.h"

/* --- the data --- */

/* Writes `"key":"text",` as JSON. NULL is written as an empty string. */
static void write_string_member(FILE *out, const char *key, const char *text)
{
    fprintf(out, "\"%s\":", key);
    report_json_string(out, text ? text : "");
    fputc(',', out);
}

/* Writes a duration as a JSON number, or null if there is none or it has no end. */
static void write_seconds(FILE *out, double seconds)
{
    char text[WORDS_MAX];
    fputs(seconds >= 0 && seconds < REPORT_NEVER ? words_fixed(text, seconds, 3) : "null", out);
}

static void write_sentences(FILE *out, const char *key, const struct sheet *sentences)
{
    struct sheet shown = {.count = 0};
    sheet_append_for_page(&shown, sentences);
    fprintf(out, ",\"%s\":", key);
    sheet_write_json(out, &shown);
    sheet_clear(&shown);
}

static bool has_gone_wrong(const struct result *row)
{
    return row->chain_stopped_for_good || report_breaks_floor(row) || row->violation_count > 0;
}

/* Returns the colour of what the headline of one run says. A jailed or missing validator has
 * its own sentence. */
static const char *choose_run_colour(const struct report *r, bool is_conditional)
{
    const struct result *row = &r->rows[0];
    const struct report_upgrade *u = &row->upgrade;
    if (r->real)
        return "";
    if ((r->failure && *r->failure) || has_gone_wrong(row))
        return "bad";
    bool has_returned = u->attempt > 0 || (u->attempt < 0 && u->attempts > 1);
    if (u->kind[0] && (has_returned || (r->long_s > 0 && u->standstill_s > r->long_s)))
        return "bad";
    if (u->kind[0])
        return u->standstill_s >= 0 && !is_conditional ? "good" : "";
    if (!r->ran && row->halted_s > 0)
        return "bad";
    return !row->undone && row->done + row->failed >= row->agents ? "good" : "";
}

static const char *choose_answer_colour(const struct answer *answer)
{
    if (!answer->is_rare || answer->breaks_floor || answer->summaries[0].violations)
        return "bad";
    return answer->good && summary_has_bad_case(&answer->summaries[0]) ? "good" : "";
}

static struct result copy_row_for_page(const struct result *row)
{
    struct result copy = *row;
    copy.wall_s = -1; /* the same run gives the same page */
    copy.advises_until = false;
    return copy;
}

/* Writes the JSON members "rows", "verdicts", "failed" and "halts_s", with one entry for each
 * result, and the sentences and the colour of the first one. */
static void write_result_rows(FILE *out, const struct report *r, bool is_simulated)
{
    char verdict[REPORT_VERDICT_MAX];
    fputs("\"rows\":[", out);
    for (uint32_t i = 0; i < r->row_count; i++) {
        struct result row = copy_row_for_page(&r->rows[i]);
        row.basis = NULL;
        fputs(i ? "," : "", out);
        report_json(out, &row);
    }
    fputs("],\"verdicts\":[", out);
    for (uint32_t i = 0; i < r->row_count; i++) {
        fputs(i ? "," : "", out);
        const struct result row = copy_row_for_page(&r->rows[i]);
        report_json_string(out, report_verdict(&row, verdict));
    }
    fputs("],\"failed\":[", out);
    for (uint32_t i = 0; i < r->row_count; i++)
        fprintf(out, "%s%d", i ? "," : "",
                has_gone_wrong(&r->rows[i]) || !report_is_finished(&r->rows[i]));
    fputs("],\"halts_s\":[", out);
    for (uint32_t i = 0; i < r->row_count; i++) {
        fputs(i ? "," : "", out);
        write_seconds(out, report_get_shown_halt_s(&r->rows[i]));
    }
    struct sheet jail = {.count = 0};
    jail_describe(&r->rows[0].jail, r->rows[0].cut_short && !r->real, &jail);
    fputc(']', out);
    write_sentences(out, "jail", &jail);
    sheet_clear(&jail);
    struct sheet sentences = {.count = 0};
    char proviso[PROVISO_MAX];
    const struct result first = copy_row_for_page(&r->rows[0]);
    if (is_simulated)
        report_describe_run(&first, false, &sentences);
    else
        report_describe_played_run(&first, &sentences);
    write_sentences(out, "sentences", &sentences);
    sheet_clear(&sentences);
    bool is_conditional = *condition_write_proviso(proviso, r->basis) != '\0';
    fprintf(out, ",\"is_conditional\":%s,\"breaks_floor\":%s,\"colour\":\"%s\"",
            is_conditional ? "true" : "false", report_breaks_floor(&r->rows[0]) ? "true" : "false",
            choose_run_colour(r, is_conditional));
    fputc(',', out);
}

/* Writes the JSON members "names" and "powers". A validator outside the set has the power 0. */
static void write_validators(FILE *out, const struct report *r)
{
    fputs("\"names\":[", out);
    for (uint32_t i = 0; i < r->record_count; i++) {
        fputs(i ? "," : "", out);
        report_json_string(out, r->records[i].moniker);
    }
    fputs("],\"powers\":[", out);
    for (uint32_t i = 0; i < r->record_count; i++) {
        const struct genesis_record *one = &r->records[i];
        bool counts = one->status == STATUS_ACTIVE || one->status == STATUS_NONE;
        fprintf(out, "%s%" PRId64, i ? "," : "", counts ? one->power : 0);
    }
    fputs("],", out);
}

/* Writes the history as JSON members. A point's height and time are differences from the previous
 * point, the times of bars and halts count from begin_ms, and stages are written unchanged. */
static void write_history(FILE *out, const struct report_history *h)
{
    int64_t begin_ms = h->point_count ? h->points[0].time_ms : 0, before_ms = begin_ms;
    uint64_t height = 0;
    fprintf(out, "\"begin_ms\":%" PRId64 ",\"points\":[", begin_ms);
    for (uint32_t i = 0; i < h->point_count; i++) {
        const struct report_point *p = &h->points[i];
        fprintf(out, "%s[%" PRIu64 ",%" PRId64 ",%" PRIu32 ",%" PRIu32 ",%" PRIu32 "]",
                i ? "," : "", p->height - height, p->time_ms - before_ms, p->live, p->floor,
                p->set);
        height = p->height;
        before_ms = p->time_ms;
    }
    fputs("],\"bars\":[", out);
    for (uint32_t i = 0; i < h->bar_count; i++) {
        const struct report_bar *b = &h->bars[i];
        fprintf(out, "%s[%" PRIu32 ",%d,%" PRId64 ",", i ? "," : "", b->validator, (int)b->kind,
                b->from_ms - begin_ms);
        if (b->to_ms == INT64_MAX)
            fputs("null]", out);
        else
            fprintf(out, "%" PRId64 "]", b->to_ms - begin_ms);
    }
    fputs("],\"halts\":[", out);
    for (uint32_t i = 0; i < h->halt_count; i++)
        fprintf(out, "%s[%" PRId64 ",%" PRId64 ",%d]", i ? "," : "", h->halts[i].from_ms - begin_ms,
                h->halts[i].to_ms - begin_ms, h->halts[i].lasts);
    fputs("],\"stages\":[", out);
    for (uint32_t i = 0; i < h->stage_count; i++) {
        const struct report_stage *s = &h->stages[i];
        fprintf(out,
                "%s[%" PRId64 ",%" PRIu32 ",%" PRIu32 ",%" PRIu32 ",%" PRIu32 ",%" PRIu32 ",%d,%d]",
                i ? "," : "", s->time_ms, s->ready, s->halted, s->launched, s->enrolled, s->attempt,
                s->blocks, s->proven);
    }
    fputs("]", out);
}

/* Writes `,"key":` and the sheet as JSON. */
static void write_sheet_member(FILE *out, const char *key, const struct sheet *sheet)
{
    fprintf(out, ",\"%s\":", key);
    sheet_write_json(out, sheet);
}

/* Writes the JSON member "basis". */
static void write_basis(FILE *out, const struct basis *basis)
{
    fputs("\"basis\":{\"command\":", out);
    report_json_string(out, basis->command);
    struct basis shown = {.command = NULL};
    sheet_append_for_page(&shown.network, &basis->network);
    basis_copy_for_people(&shown, basis);
    basis_write_json(out, &shown, true);
    basis_clear(&shown);
    write_sentences(out, "notes", &basis->notes);
    fputs("},", out);
}

/* Writes the JSON member "answer": its texts, and the percentiles for a chart. */
static void write_answer(FILE *out, const struct answer *answer)
{
    fprintf(out, "\"answer\":{\"good\":%s,\"labels\":%" PRIu32, answer->good ? "true" : "false",
            answer->labels);
    fprintf(out, ",\"rare\":%s", answer->is_rare ? "true" : "false");
    fprintf(out, ",\"breaks_floor\":%s", answer->breaks_floor ? "true" : "false");
    fprintf(out, ",\"colour\":\"%s\"", choose_answer_colour(answer));
    report_json_member(out, "headline", answer->headline);
    write_sentences(out, "findings", &answer->findings);
    write_sheet_member(out, "figures", &answer->figures);
    write_sheet_member(out, "compared", &answer->compared);
    write_sentences(out, "remarks", &answer->remarks);
    fputs(",\"percentiles\":[", out);
    for (int i = 0; i < PERCENTILES; i++) {
        fputs(i ? "," : "", out);
        write_seconds(out, answer->summaries[0].percentiles[i]);
    }
    fputs("]},", out);
}

/* Writes the JSON member "summaries", without what the page does not show. */
static void write_summaries(FILE *out, const struct answer *answer)
{
    fputs("\"summaries\":[", out);
    for (uint32_t i = 0; answer && i < answer->count; i++) {
        struct summary summary = answer->summaries[i];
        summary.spreads[SPREAD_WALL] = (struct report_spread){-1, -1, -1, -1, -1, -1, 0, -1, -1};
        summary.missed = NULL;
        summary.basis = NULL;
        fputs(i ? "," : "", out);
        report_json_summary(out, &summary);
    }
    fputc(']', out);
}

/* Writes all the data of the page as one JSON object: each run, and the summaries. */
static void write_report_json(FILE *out, const struct report *report)
{
    fputc('{', out);
    if (report->basis)
        write_basis(out, report->basis);
    if (report->answer && report->answer->summaries[0].vary[0][0]) {
        struct answer in_words;
        answer_describe_grid_for_page(&in_words, report->answer, report->basis);
        write_answer(out, &in_words);
        answer_clear(&in_words);
    } else if (report->answer) {
        write_answer(out, report->answer);
    }
    fprintf(out, "\"real_names\":%s,", report->real_names ? "true" : "false");
    write_string_member(out, "chain_id", report->chain_id);
    write_string_member(out, "version", STAGGER_VERSION);
    fprintf(out, "\"long_ms\":%" PRId64 ",", words_ms(report->long_s));
    write_string_member(out, "ran", report->ran);
    write_string_member(out, "failure", report->failure);
    write_string_member(out, "story", report->story);
    write_string_member(out, "refusal", report->refusal);
    write_string_member(out, "real", report->real);
    write_string_member(out, "stop", report->row_count ? report_name_stop(report->rows) : NULL);
    fputs("\"runs\":[", out);
    for (const struct report *r = report; r && r->row_count; r = r->then) {
        fputs(r == report ? "{" : ",{", out);
        write_string_member(out, "chain_id", r->chain_id);
        write_string_member(out, "source", r->source);
        write_string_member(out, "command", r->command);
        write_string_member(out, "charter", r->charter);
        /* as a string, because JavaScript rounds numbers */
        fprintf(out, "\"seed\":\"%" PRIu64 "\",", r->rows[0].seed);
        write_result_rows(out, r, !report->real && !report->ran);
        write_validators(out, r);
        write_history(out, &r->history);
        fputc('}', out);
    }
    fputs("],", out);
    write_summaries(out, report->answer);
    fputs("}\n", out);
}

/* Writes the page's data with every "<" escaped, so that no name can close the script element. That
 * character only occurs inside JSON strings, where an escape is valid. */
static void write_script_safe_json(FILE *out, const struct report *report)
{
    char *text = NULL;
    size_t size = 0;
    FILE *memory = open_memstream(&text, &size);
    assert(memory);
    write_report_json(memory, report);
    int failed = fclose(memory);
    assert(failed == 0);
    if (report->basis)
        public_drop_folders(text, report->basis);
    for (const char *at = text; *at;) {
        size_t plain = strcspn(at, "<");
        fwrite(at, 1, plain, out);
        at += plain;
        if (*at == '<')
            fputs("\\u003c", out), at++;
    }
    free(text);
}

/* --- the page --- */

static const char *const page_text = EMBEDDED_TEXT{
#embed "page.html" suffix(, 0)
};

/* Writes a Content-Security-Policy that allows only the page's own script, by its hash, and forbids
 * fetching anything. */
static void write_security_policy(FILE *out)
{
    uint8_t digest[32];
    char hash[BASE64_TEXT(sizeof digest)];
    const char *from = strstr(page_text, "<script>"), *to = from ? strstr(from, "</script>") : NULL;
    assert(to);
    from += strlen("<script>");
    int good = EVP_Digest(from, (size_t)(to - from), digest, NULL, EVP_sha256(), NULL);
    assert(good == 1);
    base64_encode(digest, sizeof digest, hash);
    fprintf(out,
            "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
            "style-src 'unsafe-inline'; script-src 'sha256-%s'\">\n",
            hash);
}

/* Writes the page from `from` up to a mark, and returns what follows the mark's line. */
static const char *write_up_to(FILE *out, const char *from, const char *mark)
{
    const char *at = strstr(from, mark), *end = at ? strchr(at, '\n') : NULL;
    assert(end);
    fwrite(from, 1, (size_t)(at - from), out);
    return end + 1;
}

void report_html(FILE *out, const struct report *report)
{
    assert(report->row_count > 0 || report->answer);
    const char *rest = write_up_to(out, page_text, "<!-- policy -->");
    write_security_policy(out);
    rest = write_up_to(out, rest, "<!-- data -->");
    write_script_safe_json(out, report);
    fputs(rest, out);
}
