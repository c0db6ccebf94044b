/* Expands the table of problems, and looks rows up in it (table.h). */
#include "node/problem/table.h"

#include <assert.h>
#include <string.h>

#include "proto/base/shown.h"
#include "proto/base/text.h"

/* --- cases --- */

#define CASE(its_kind, key) .kind = (its_kind), .about = (key)
#define EACH(its_kind, before, after) CASE(its_kind, before), .about_end = (after)
#define OUTAGE .is_outage = true, .is_symptom = true, .explains_silence = true
#define IN_UPGRADE .explains_silence_in_upgrade = true
#define RELAPSES .relapse_ms = PROBLEM_DOWN_SETTLE_MS

#define NODE(key) CASE(MESSAGE_NODE, key), .explains_silence = true
#define NODE_SYMPTOM(key) NODE(key), .is_symptom = true, RELAPSES
#define NODE_OUTAGE(key) CASE(MESSAGE_NODE, key), OUTAGE, RELAPSES
#define DOWN NODE_OUTAGE("down"), .is_told_by_halt = true
/* A full disk below agent.dir says nothing about the node. */
#define AGENT_DISK CASE(MESSAGE_NODE, "journal"), .topic = PROBLEM_OF_AGENT
/* A different validator's key is news of its own, since that validator might sign twice. */
#define KEY NODE("key"), .is_outage = true, RELAPSES, .topic = PROBLEM_OF_KEY
#define ELSEWHERE NODE("elsewhere"), .topic = PROBLEM_OF_KEY
#define SIGNING(key) CASE(MESSAGE_SIGNING, key), OUTAGE
#define AWAY CASE(MESSAGE_AWAY, ""), OUTAGE
#define PENALTY(key) CASE(MESSAGE_AWAY, key), .is_penalty = true, .explains_silence = true
/* A turn that has failed is news of its own too. */
#define FAILED CASE(MESSAGE_FAILED, ""), .is_outage = true, .explains_silence = true
#define CARE(key) CASE(MESSAGE_CARE, key)
#define UNREADY EACH(MESSAGE_UNREADY, "", ""), OF_UPGRADE, IN_UPGRADE
#define HINDERED EACH(MESSAGE_UNREADY, "", ""), OF_HALT, IN_UPGRADE
#define ARMING                                                                                     \
    EACH(MESSAGE_UNREADY, "", ", halt-height"), OF_UPGRADE, IN_UPGRADE, .tells_rows = ROWS_OF_ARMING
#define OUTLOOK                                                                                    \
    EACH(MESSAGE_FEW_READY, "", ""), OF_UPGRADE, IN_UPGRADE, .tells_rows = ROWS_OF_NETWORK
#define HALT EACH(MESSAGE_HALTED, "", ""), OF_HALT, .explains_silence = true
#define GENESIS EACH(MESSAGE_DIGEST, "", ""), OF_HALT, .explains_silence = true

/* --- further columns --- */

#define OF_NODE .is_of_node = true
#define OF_UPGRADE .whose = PROBLEM_OF_UPGRADE
#define OF_HALT OF_UPGRADE, .tells_rows = ROWS_OF_PROGRESS
#define OF_NETWORK .whose = PROBLEM_OF_NETWORK, .is_aside = true
#define ONCE .is_event = true
#define SETTLES .settle_ms = PROBLEM_DOWN_SETTLE_MS
#define BRIEFLY .settle_ms = 15000 /* the blocks that a restart costs are not reported */
#define AT_ONCE .settle_ms = 1
#define NEVER_SENT .settle_ms = PROBLEM_NEVER_SENT
#define SEE(title) .manual = (title)
#define SEE_NO_SIGNATURE SEE("The validator does not sign")

static const struct problem_row rows[PROBLEM_COUNT] = {
    [PROBLEM_NONE] = {.code = "", .headline = "", CASE(MESSAGE_TEST, "none")},
#define ROW(name, its_code, its_case, ...)                                                         \
    [PROBLEM_##name] = {.code = (its_code), its_case, .headline = __VA_ARGS__},
#include "node/problem/rows.h"
#undef ROW
};

const struct problem_row *problem_get_row(enum problem_code code)
{
    assert(code < PROBLEM_COUNT);
    return &rows[code];
}

enum problem_code problem_parse_code(const char *code)
{
    for (enum problem_code one = PROBLEM_NONE + 1; one < PROBLEM_COUNT; one++)
        if (strcmp(rows[one].code, code) == 0)
            return one;
    return PROBLEM_NONE;
}

const char *problem_name_case(enum problem_code code, const char *subject,
                              char about[PROBLEM_ABOUT_MAX])
{
    const struct problem_row *row = problem_get_row(code);
    return text_fit(about, PROBLEM_ABOUT_MAX, "%s%s%s", row->about, row->about_end ? subject : "",
                    row->about_end ? row->about_end : "");
}

bool problem_is_of_case(enum problem_code code, enum problem_code other)
{
    const struct problem_row *one = problem_get_row(code), *two = problem_get_row(other);
    if (one->kind != two->kind || strcmp(one->about, two->about) != 0)
        return false;
    return one->about_end && two->about_end ? strcmp(one->about_end, two->about_end) == 0
                                            : one->about_end == two->about_end;
}

/* Returns how closely the row's case fits the key, or 0 if it does not. */
static size_t rate_fit(const struct problem_row *row, const char *about)
{
    if (!row->about_end)
        return strcmp(row->about, about) == 0 ? PROBLEM_ABOUT_MAX : 0;
    size_t fixed = strlen(row->about) + strlen(row->about_end);
    bool fits = strlen(about) >= fixed && text_starts_with(about, row->about) &&
                text_ends_with(about, row->about_end);
    return fits ? fixed + 1 : 0;
}

enum problem_code problem_find_by_case(enum message_kind kind, const char *about,
                                       char subject[PROBLEM_SUBJECT_MAX])
{
    enum problem_code best = PROBLEM_NONE;
    for (enum problem_code one = PROBLEM_NONE + 1; one < PROBLEM_COUNT; one++)
        if (rows[one].kind == kind &&
            (!best || rate_fit(&rows[one], about) > rate_fit(&rows[best], about)))
            best = one;
    const struct problem_row *row = &rows[best];
    *subject = '\0';
    if (row->about_end && rate_fit(row, about) > 0)
        text_fit(subject, PROBLEM_SUBJECT_MAX, "%.*s",
                 (int)(strlen(about) - strlen(row->about) - strlen(row->about_end)),
                 about + strlen(row->about));
    return best;
}
