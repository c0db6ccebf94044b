/* A problem is a value: a row of the table (table.h), and the fields of this occurrence.
 *
 *     a check --> struct problem --+--> problem_describe()   an alert, the log, a refusal
 *                                  +--> problem_build_json() --> status, pages, the webhook
 *
 * Words come last. No field is searched, split or reworded after a check has set it, and what a
 * node or a stranger has written stays in `quote` and `names`. */
#ifndef STAGGER_NODE_PROBLEM_PROBLEM_H
#define STAGGER_NODE_PROBLEM_PROBLEM_H

#include <jansson.h>

#include "node/problem/advice.h"
#include "node/problem/table.h"

#define PROBLEM_TEXT_MAX 1200 /* every service accepts this many bytes */
#define PROBLEM_HEADLINE_MAX 200
#define PROBLEM_WHY_MAX 800
#define PROBLEM_QUOTE_MAX 500
#define PROBLEM_RISK_MAX 500
#define PROBLEM_STEPS_MAX 8
#define PROBLEM_GROUPS_MAX 5
#define PROBLEM_NAMES_MAX 5 /* in one group; the others are counted */
#define PROBLEM_NAME_MAX 41
#define PROBLEM_ROLE_MAX 72
#define PROBLEM_VOTES_MAX 96

enum quote_source {
    QUOTE_NONE,
    QUOTE_NODE,     /* its log or its last words */
    QUOTE_DRIVER,   /* what runs the node */
    QUOTE_SOURCE,   /* an answer to the agent's request */
    QUOTE_PROPOSAL, /* anyone can write one */
    QUOTE_OPERATOR,
    QUOTE_VALIDATORS, /* what their agents gossip */
    QUOTE_SOURCE_COUNT,
};

/* Validators that have the same part in a problem. */
struct problem_names {
    char role[PROBLEM_ROLE_MAX]; /* such as "missing" */
    char list[PROBLEM_NAMES_MAX][PROBLEM_NAME_MAX];
    uint32_t listed, count;
};

struct problem {
    enum problem_code code;
    uint32_t stage;                    /* it rises when the problem gets worse */
    char subject[PROBLEM_SUBJECT_MAX]; /* which upgrade, path or URL */
    char why[PROBLEM_WHY_MAX];
    enum quote_source quoted;
    char quote[PROBLEM_QUOTE_MAX];
    char votes[PROBLEM_VOTES_MAX]; /* the sums of the roll call; `names` then has the missing */
    struct problem_names names[PROBLEM_GROUPS_MAX];
    struct advice steps[PROBLEM_STEPS_MAX];
    uint32_t group_count, step_count;
    char risk[PROBLEM_RISK_MAX]; /* what follows if it lasts, such as jail */
    bool tells_jail;             /* the risk does */
    bool is_in_repair;
    bool is_cut; /* `why` has had no room for a clause */
};

struct problem_text {
    char text[PROBLEM_TEXT_MAX];
};

/* --- for the checks --- */

struct problem problem_make(enum problem_code code);
struct problem problem_make_about(enum problem_code code, const char *subject);
/* Returns a problem with this sentence as its why. */
struct problem problem_make_because(enum problem_code code, const char *why);

/* Adds a clause to why it is so. An empty one adds nothing. */
__attribute__((format(printf, 2, 3))) void problem_explain(struct problem *problem,
                                                           const char *format, ...);
/* Adds a clause to what follows if it lasts. */
__attribute__((format(printf, 2, 3))) void problem_warn(struct problem *problem, const char *format,
                                                        ...);
/* Sets the words of a node or a stranger, unless they are empty. */
void problem_quote(struct problem *problem, enum quote_source source, const char *words);
/* Appends a step, unless it is empty, an earlier one has its command, or there is no room. */
void problem_advise(struct problem *problem, struct advice step);
/* Adds a validator to the group with this role. With a NULL name it is only counted. */
void problem_add_name(struct problem *problem, const char *role, const char *name);
/* Adds `count` validators, of which `list` has the first, each with moniker, address and me. */
void problem_add_validators(struct problem *problem, const char *role, const json_t *list,
                            size_t count);

/* Returns the problem without the steps that are last resorts. */
struct problem problem_omit_last_resorts(struct problem problem);

/* Returns whether a step has this command. */
bool problem_has_command(const struct problem *problem, const struct shell_line *command);
/* Returns the command to type: that of the first step which offers one. It can be empty. */
struct shell_line problem_get_remedy(const struct problem *problem);

/* --- problem_text.c --- */

/* Writes the headline, and returns `text`. One that `stands_alone` follows no validator's name. */
const char *problem_write_headline(enum problem_code code, const char *subject, bool stands_alone,
                                   char text[PROBLEM_HEADLINE_MAX]);
/* Returns the words before a quotation, such as "its node has logged". */
const char *problem_introduce_quote(enum quote_source source);

/* Joins the fields. The command to type comes early, since a pager shows little, and the words of
 * others come after all of ours. */
struct problem_text problem_describe(struct problem problem);
/* Does the same for a place that shows the command to type and the roll call by themselves. */
struct problem_text problem_summarize(struct problem problem);
/* Joins what follows the headline, without the command to type. */
struct problem_text problem_summarize_fields(struct problem problem);

/* --- problem_json.c --- */

/* Returns a new object with the code and the fields, as JSON.md describes them. */
json_t *problem_build_json(const struct problem *problem);
/* Copies the key `about` of a stored alert, and returns its stage. Up to 0.7.0, each stage was a "!"
 * at the end of that key. */
uint32_t problem_read_stored_case(const json_t *object, char about[PROBLEM_ABOUT_MAX]);
/* Returns the source with this name in the JSON, or QUOTE_NONE. */
enum quote_source problem_parse_quote_source(const char *name);

#endif
