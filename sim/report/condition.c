/* Turns the assumptions about people, failures and votes into sentences (condition.h). */
#include "sim/report/condition.h"

#include <string.h>

#include "sim/report/words.h"

#define CLAUSE_MAX 120
#define VALUE_MAX 48

/* The words around the value of each assumption that the sentence names, in its order. */
static const struct wording {
    const char *key, *before, *after;
    bool names_default; /* the default is a guess as well */
} wordings[] = {
    {"no-agent", "", " of the validators work by hand", true},
    {"agents", "", " of the validators have an agent", false},
    {"want", "", " of the validators have an agent", false},
    {"people", "an operator takes ", " to act", true},
    {"sleep", "operators sleep in the hours ", " of their time zone", true},
    {"reboot", "a restart takes ", "", true},
    {"hours", "turns are taken only in the hours ", " of each operator's time zone", false},
    {"lost", "", " of the validators are lost", false},
    {"late", "operators are late (", ")", false},
    {"fail", "", " of the restarts fail", false},
    {"bad-version", "the new version does not work on ", " of the hosts", false},
    {"no-vote", "", " of the validators have not voted YES", false},
    {"hostile", "", " of the validators are hostile", false},
    {"faults", "faults happen (", ")", false},
    {"scenario", "the story is that of a scenario", NULL, false},
    {"network", "the voting powers are invented", NULL, true},
};
#define WORDINGS (sizeof wordings / sizeof *wordings)

/* Writes a value as a sentence has it: "about 2h" for "lognormal:2h,0.5". */
static const char *write_value(char text[VALUE_MAX], const char *value)
{
    static const char *const prefixes[][2] = {{"lognormal:", "about "}, {"within:", "up to "}};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        size_t length = strlen(prefixes[i][0]);
        if (strncmp(value, prefixes[i][0], length) != 0)
            continue;
        (void)snprintf(text, VALUE_MAX, "%s%.*s", prefixes[i][1], (int)strcspn(value + length, ","),
                       value + length);
        return text;
    }
    if (strncmp(value, "list:", strlen("list:")) == 0)
        return "the time in a list";
    return strlen(value) < VALUE_MAX ? value : "as listed below";
}

const char *condition_write_varied(char text[CONDITION_VARIED_MAX], const char *varied)
{
    static const char *const phrases[][3] = {{"no-agent=", "", " working by hand"},
                                             {"agents=", "", " agents"},
                                             {"block-time=", "block time ", ""},
                                             {"lost=", "", " lost validators"},
                                             {"people=", "operators who take ", ""},
                                             {"reboot=", "restarts of ", ""},
                                             {"utc-hour=", "a start at ", " UTC"},
                                             {"late=", "late operators ", ""},
                                             {"genesis=", "the validators of ", ""},
                                             {"validators=", "", " validators"},
                                             {"fail=", "", " failed restarts"},
                                             {"no-vote=", "", " not voting YES"},
                                             {"bad-version=", "a version that fails on ", ""}};
    char spoken[VALUE_MAX], spread[2 * VALUE_MAX];
    int key_length = (int)strcspn(varied, "=");
    const char *value = varied + key_length + 1;
    if (strncmp(value, "lognormal:", strlen("lognormal:")) == 0) {
        const char *sigma = strchr(value, ','); /* two values can differ in nothing else */
        (void)snprintf(spread, sizeof spread, "%s (sigma %s)", write_value(spoken, value),
                       sigma ? sigma + 1 : "0");
        value = spread;
    } else if (strncmp(value, "within:", strlen("within:")) == 0) {
        value = write_value(spoken, value);
    }
    (void)snprintf(text, CONDITION_VARIED_MAX, "%.*s %s", key_length, varied, value);
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
        if (strncmp(varied, phrases[i][0], strlen(phrases[i][0])) == 0)
            (void)snprintf(text, CONDITION_VARIED_MAX, "%s%s%s", phrases[i][1], value,
                           phrases[i][2]);
    return text;
}

/* Returns the clause for a value that does not fit between its wording, or NULL. */
static const char *find_special_clause(const struct assumption *one)
{
    static const char *const clauses[][3] = {
        {"no-agent", "0", "every validator has an agent"},
        {"people", "never", "operators without an agent do nothing"},
        {"people", "night", "operators act between 23:00 and 5:00 of their time zone"},
        {"people", "day", "operators act between 9:00 and 17:00 of their time zone"}};
    for (size_t i = 0; i < sizeof clauses / sizeof *clauses; i++)
        if (strcmp(one->key, clauses[i][0]) == 0 && strcmp(one->value, clauses[i][1]) == 0)
            return clauses[i][2];
    return NULL;
}

/* Writes the clause about validators that a list names, whose remark begins with their number and
 * their share. Returns false for any other assumption. */
static bool write_list_clause(char clause[CLAUSE_MAX], const struct assumption *one)
{
    static const char *const verbs[][3] = {{"no-agent", "works by hand", "work by hand"},
                                           {"lost", "is lost", "are lost"},
                                           {"no-vote", "has not voted YES", "have not voted YES"}};
    bool is_one = strncmp(one->remark, "1 ", 2) == 0;
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strcmp(one->key, verbs[i][0]) == 0 && !words_is_amount(one->value) && *one->remark) {
            (void)snprintf(clause, CLAUSE_MAX, "%.*s %s", (int)strcspn(one->remark, ":"),
                           one->remark, verbs[i][is_one ? 1 : 2]);
            return true;
        }
    return false;
}

static bool is_played_without_stagger(const struct basis *basis)
{
    const char *ours = words_strategy("draw");
    struct assumption strategy;
    return basis_find_assumption(basis, "strategy", &strategy) && !strstr(strategy.value, ours) &&
           !strstr(strategy.value, "draw");
}

void condition_print_whose(FILE *out, const struct basis *basis)
{
    struct assumption strategy;
    if (is_played_without_stagger(basis) && basis_find_assumption(basis, "strategy", &strategy) &&
        !*strategy.remark)
        fprintf(out, "Without stagger: this is the result of the strategy %s.\n\n", strategy.value);
}

/* Writes the clause about one key. Returns false if the sentence leaves that key out. */
static bool write_clause(char clause[CLAUSE_MAX], const struct wording *wording,
                         const struct basis *basis)
{
    char value[VALUE_MAX];
    struct assumption one;
    for (uint32_t i = 0; basis_get_assumption(basis, i, &one); i++) {
        bool is_named = one.origin != ORIGIN_DEFAULT || wording->names_default;
        if (strcmp(one.key, wording->key) != 0 || !is_named || strcmp(one.remark, "varied") == 0)
            continue;
        if (strcmp(one.key, "sleep") == 0 && strcmp(one.value, "never") == 0)
            return false;
        if (strcmp(one.key, "no-agent") == 0 && one.origin == ORIGIN_DEFAULT &&
            is_played_without_stagger(basis))
            return false;
        if (strncmp(one.remark, CONDITION_NO_MEMBER, strlen(CONDITION_NO_MEMBER)) == 0)
            return false;
        if (write_list_clause(clause, &one))
            return true;
        const char *whole = wording->after ? find_special_clause(&one) : wording->before;
        if (whole)
            (void)snprintf(clause, CLAUSE_MAX, "%s", whole);
        else
            (void)snprintf(clause, CLAUSE_MAX, "%s%s%s", wording->before,
                           write_value(value, one.value), wording->after);
        return true;
    }
    return false;
}

const char *condition_write(char text[CONDITION_MAX], const struct basis *basis)
{
    char clauses[WORDINGS][CLAUSE_MAX];
    size_t count = 0, used = 0;
    struct basis plain = {.command = NULL};
    basis_copy_for_people(&plain, basis);
    for (size_t i = 0; i < WORDINGS; i++)
        count += write_clause(clauses[count], &wordings[i], &plain);
    basis_clear(&plain);
    for (size_t i = 0; i < count && used < CONDITION_MAX; i++) {
        bool is_last = i + 1 == count;
        const char *joint = is_last ? ", and " : ", ";
        used +=
            (size_t)snprintf(text + used, CONDITION_MAX - used, "%s%s%s",
                             i == 0 ? "This assumes that " : joint, clauses[i], is_last ? "." : "");
    }
    return count > 0 ? text : NULL;
}

/* --- KIRA's votes --- */

/* Returns whether there are paused or jailed validators, and sets *absent to that assumption. */
static bool find_absent(const struct basis *basis, struct assumption *absent)
{
    return basis_find_assumption(basis, CONDITION_ABSENT, absent) &&
           strcmp(absent->value, "0") != 0;
}

const char *condition_write_proviso(char text[PROVISO_MAX], const struct basis *basis)
{
    struct assumption absent, votes;
    bool are_votes_known =
        basis_find_assumption(basis, "no-vote", &votes) && votes.origin == ORIGIN_MEASURED;
    text[0] = '\0';
    if (!find_absent(basis, &absent) || are_votes_known)
        return text;
    if (strcmp(absent.value, "1") == 0)
        (void)snprintf(text, PROVISO_MAX,
                       ", but only if its paused or jailed validator has voted YES");
    else if (strcmp(absent.value, "2") == 0)
        (void)snprintf(text, PROVISO_MAX,
                       ", but only if both paused or jailed validators have voted YES");
    else
        (void)snprintf(text, PROVISO_MAX,
                       ", but only if all %.20s paused or jailed validators have voted YES",
                       absent.value);
    return text;
}

#define VOTE_REMEDY                                                                                \
    "Before the upgrade, each paused or jailed validator has to vote YES or return to the set, "   \
    "or the network has to cancel the plan. `stagger chain plan` lists those without a YES"
#define VOTE_RISK                                                                                  \
    "One paused or jailed validator without a YES stops the chain for good. " VOTE_REMEDY

void condition_add_vote_risk(struct sheet *sentences, const struct basis *basis, bool has_happened)
{
    struct assumption absent, votes;
    bool is_played =
        basis_find_assumption(basis, "no-vote", &votes) && votes.origin != ORIGIN_DEFAULT;
    if (has_happened)
        sheet_add(sentences, VOTE_REMEDY ".");
    else if (find_absent(basis, &absent))
        sheet_add_with_option(sentences, VOTE_RISK ".", VOTE_RISK "%s.",
                              is_played ? "" : "; pass --no-vote to simulate them");
    else
        sheet_add(sentences, "One risk is not in this result: a validator that is paused or jailed "
                             "at the upgrade, and has not voted YES, stops the chain for good.");
}

/* --- DCL's return --- */

void condition_add_return_by_hand(struct sheet *sentences)
{
    sheet_add(sentences, "On DCL, agents do not return by themselves. Its operators have to agree "
                         "and skip the upgrade by hand, so the real halt is longer.");
}
