/* One step of advice: a sentence with its condition, a command, or both. The sentence tells the
 * operator what to do, and never has the command in it. */
#ifndef STAGGER_NODE_PROBLEM_ADVICE_H
#define STAGGER_NODE_PROBLEM_ADVICE_H

#include "node/base/shell.h"

#define ADVICE_MAX 400

/* All zero: there is nothing to advise. */
struct advice {
    char sentence[ADVICE_MAX];
    struct shell_line command;
    /* Only the operator can tell whether the command is right, so it is not the one to type. */
    bool is_conditional;
    bool is_last_resort; /* a first page leaves it out */
};

struct advice_text {
    char text[ADVICE_MAX + SHELL_TEXT_MAX + 8];
};

#define ADVICE_NONE ((struct advice){.sentence = ""})

/* Returns a step that has no command. */
__attribute__((format(printf, 1, 2))) struct advice advice_say(const char *format, ...);
/* Returns a step whose command can be typed as it is. */
__attribute__((format(printf, 2, 3))) struct advice advice_offer(struct shell_line command,
                                                                 const char *format, ...);
/* Returns a step whose command depends on what the operator knows, or on an earlier step. */
__attribute__((format(printf, 2, 3))) struct advice advice_mention(struct shell_line command,
                                                                   const char *format, ...);
/* Returns the step with these words before its sentence, unless it is empty. */
struct advice advice_add_condition(const char *condition, struct advice advice);
/* Returns the step with a command that is only mentioned, if `is_conditional`. */
struct advice advice_withhold_if(bool is_conditional, struct advice advice);

static inline bool advice_exists(const struct advice *advice)
{
    return *advice->sentence || shell_has_command(&advice->command);
}

static inline bool advice_offers_command(const struct advice *advice)
{
    return shell_has_command(&advice->command) && !advice->is_conditional;
}

/* Joins the sentence and the command, which stands between backquotes. */
struct advice_text advice_describe(struct advice advice);

#endif
