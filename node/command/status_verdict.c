/* Sums up the agent's JSON status in one sentence (status_verdict.h). */
#include "node/command/status_verdict.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/command/status_check.h"
#include "node/status/concern.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

/* Returns the check level of entry `index` of the concerns; OK beyond their end. */
static enum check_level get_level_at(const json_t *concerns, size_t index)
{
    return status_check_convert_level(
        message_parse_level(in_text(json_array_get(concerns, index), "level")));
}

/* Writes the worst problem's level and first clause, and how many more problems there are. The
 * level is the label of that problem's own line. */
static void write_problem(const json_t *concerns, char *text, size_t size)
{
    static const char *const words[] = {
        [MESSAGE_WARNING] = "WARNING", [MESSAGE_ERROR] = "ERROR", [MESSAGE_CRITICAL] = "CRITICAL"};
    enum message_level level = message_parse_level(in_text(json_array_get(concerns, 0), "level"));
    const char *worst = in_text(json_array_get(concerns, 0), "text");
    char others[48] = "";
    size_t more = 0;
    while (get_level_at(concerns, more + 1) > CHECK_OK)
        more++;
    if (more > 0)
        snprintf(others, sizeof others, " (and %zu more problem%s)", more, more == 1 ? "" : "s");
    /* An alert has named the validator before "its node", and the verdict has not. */
    size_t skipped = strncmp(worst, "its node ", strlen("its node ")) == 0 ? strlen("its") : 0;
    text_fit(text, size, "%s: %s%.*s%s", words[level], skipped ? "this" : "",
             (int)(message_measure_first_clause(worst) - skipped), worst + skipped, others);
}

/* Returns what the requested restart or maintenance is doing, or NULL if there is none. */
static const char *describe_planned_work(const json_t *status)
{
    const char *errand = in_text(status, "errand"), *state = in_text(status, "state");
    bool waits = strstr("IDLE JOINING WAITING DONE", state) != NULL;
    if (text_starts_with(in_text(status, "state_sentence"), "a rollback "))
        return in_text(status, "state_sentence");
    if (strcmp(errand, "reboot") == 0)
        return waits ? "a restart is waiting for its turn" : "a restart is in progress";
    if (strcmp(errand, "maintenance") == 0)
        return waits ? "a maintenance is waiting for its turn" : "a maintenance is in progress";
    if (strcmp(state, "OFFLINE") == 0) /* the request has ended with the installation */
        return "a restart is in progress";
    return waits ? NULL : "the node is on its way back";
}

/* Returns in plain words that the node does its job, or NULL if its state does not say so. */
static const char *describe_working_node(const json_t *status)
{
    const char *state = in_text(status, "state_sentence");
    if (strcmp(state, "in the set and signing") == 0)
        return "this validator is signing blocks";
    return strncmp(state, "in sync", strlen("in sync")) == 0 ? "this node keeps up with the chain"
                                                             : NULL;
}

/* Returns the reason for which a request waits, if that is that the network cannot spare this
 * validator. Returns NULL otherwise, as for an ordinary wait in the queue. */
static const char *find_refusal(const json_t *status)
{
    const json_t *why = json_object_get(status, "why");
    const char *code = in_text(why, "code");
    bool has_no_room = strcmp(code, "beyond-budget") == 0 &&
                       in_number(json_object_get(status, "draw"), "permit_count") == 0;
    return has_no_room || strcmp(code, "others-away") == 0 || strcmp(code, "too-few") == 0
               ? in_text(why, "sentence")
               : NULL;
}

/* Writes the verdict for a status without a problem. */
static void write_calm_state(const json_t *status, char *text, size_t size)
{
    const char *work = describe_planned_work(status), *node = describe_working_node(status);
    const char *headline = in_text(status, "headline");
    bool is_halted = in_bool(json_object_get(status, "upgrade"), "stands");
    bool is_on_trial = json_is_object(json_object_get(status, "trial"));
    bool is_work_the_news = work && !is_halted && !in_bool(status, "still");
    const char *refusal = find_refusal(status);
    if (is_work_the_news && refusal)
        text_fit(text, size, "OK: the node stays up: %.*s",
                 (int)message_measure_first_clause(refusal), refusal);
    else if (is_work_the_news)
        text_fit(text, size, "OK: %s", work);
    else if (node)
        text_fit(text, size, "OK: %s%s", node, is_on_trial ? "; its new version is on trial" : "");
    else
        text_fit(text, size, "NO ALARM: %s",
                 *headline ? headline : in_text(status, "state_sentence"));
}

void status_verdict_write(const json_t *status, char *text, size_t size)
{
    const json_t *concerns = json_object_get(status, "concerns");
    if (get_level_at(concerns, 0) > CHECK_OK)
        write_problem(concerns, text, size);
    else
        write_calm_state(status, text, size);
}
