/* Turns the assumptions about people and failures into one sentence (condition.h). */
#include "sim/report/condition.h"

#include <string.h>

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
    for (size_t i = 0; basis && i < WORDINGS; i++)
        count += write_clause(clauses[count], &wordings[i], basis);
    for (size_t i = 0; i < count && used < CONDITION_MAX; i++) {
        bool is_last = i + 1 == count;
        const char *joint = is_last ? ", and " : ", ";
        used +=
            (size_t)snprintf(text + used, CONDITION_MAX - used, "%s%s%s",
                             i == 0 ? "This assumes that " : joint, clauses[i], is_last ? "." : "");
    }
    return count > 0 ? text : NULL;
}
