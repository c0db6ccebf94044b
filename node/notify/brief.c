/* Reorders the clauses of an alert (brief.h). */
#include "node/notify/brief.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/shown.h"

#define JOINT_LENGTH 2 /* of ": " or "; " */

int brief_count_words(const char *text, size_t length)
{
    int count = 0;
    for (size_t i = 0; i < length; i++)
        count += text[i] != ' ' && (i == 0 || text[i - 1] == ' ');
    return count;
}

static int count_words_between(const char *from, const char *to)
{
    return brief_count_words(from, (size_t)(to - from));
}

/* Returns the mark that ends the clause at `text`, or the end of the text. */
static const char *find_clause_end(const char *text, const char *marks)
{
    bool is_in_command = false;
    for (; *text && (is_in_command || !strchr(marks, *text) || text[1] != ' '); text++)
        is_in_command ^= *text == '`';
    return text;
}

/* Words of the node in an alert. Their marks end no clause, so that they stay in one piece. */
struct quotation {
    const char *begin, *end;
};

/* Finds the quotation between `from` and `to`; it is empty if there is none. The node can write any
 * mark, so the last one that could end the quotation counts. */
static struct quotation find_quotation(const char *from, const char *to)
{
    static const struct {
        const char *opening, *closing;
    } forms[] = {{"its last line: ", "; "}, {"it said: ", "; "},         {": \"", "\""},
                 {"logged \"", "\""},       {"CONSENSUS FAILURE", "; "}, {"panic: ", "; "}};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const char *begin = strstr(from, forms[i].opening), *end = to;
        if (!begin || begin >= to)
            continue;
        for (const char *at = begin + strlen(forms[i].opening);
             (at = strstr(at, forms[i].closing)) != NULL && at < to; at++)
            end = at;
        return (struct quotation){begin + 1, end};
    }
    return (struct quotation){to, to};
}

const char *brief_find_quotation_end(const char *text)
{
    const char *command = strstr(text, "`stagger ");
    const struct quotation quotation =
        find_quotation(text, command ? command : text + strlen(text));
    return quotation.begin < quotation.end ? quotation.end : text;
}

/* Returns the end of the clause that follows the mark at `joint`. */
static const char *find_next_joint(const char *joint, const char *marks, struct quotation quotation)
{
    const char *end = find_clause_end(joint + 1, marks);
    return joint < quotation.begin && end >= quotation.begin && quotation.begin < quotation.end
               ? find_clause_end(quotation.end, marks)
               : end;
}

/* Returns the first clause after `joint` that has few enough words before the command, or NULL. */
static const char *find_kept_clause(const char *joint, const char *command, int words_max,
                                    const char *marks)
{
    const struct quotation quotation = find_quotation(joint, command);
    for (; joint < command; joint = find_next_joint(joint, marks, quotation))
        if (count_words_between(joint + JOINT_LENGTH, command) <= words_max)
            return joint + JOINT_LENGTH;
    return NULL;
}

/* Puts the command after the last clause that fits, or else at the beginning. */
static void insert_command(char *text, const char *whole, const char *command, int words_max)
{
    const struct quotation quotation = find_quotation(whole, whole + strlen(whole));
    const char *place = whole;
    for (const char *end = find_clause_end(whole, ":;.");
         *end && count_words_between(whole, end) <= words_max;
         end = find_next_joint(end, ":;.", quotation))
        place = end;
    if (place == whole)
        text_fit(text, MESSAGE_TEXT_MAX, "%s: %s", command, whole);
    else
        text_fit(text, MESSAGE_TEXT_MAX, "%.*s (%s)%s", (int)(place - whole), whole, command,
                 place);
}

void brief_move_command_up(char text[MESSAGE_TEXT_MAX], const struct shell_line *remedy,
                           int words_max, const char *fallback)
{
    char whole[MESSAGE_TEXT_MAX], line[SHELL_TEXT_MAX], quoted[SHELL_TEXT_MAX + 2];
    memcpy(whole, text, sizeof whole);
    snprintf(quoted, sizeof quoted, "`%s`", shell_write_line(remedy, line));
    const char *command = strstr(whole, *line ? quoted : "`"),
               *summary_end = find_clause_end(whole, ":;.");
    if (count_words_between(whole, command ? command : whole + strlen(whole)) <= words_max)
        return;
    int words_left = words_max - count_words_between(whole, summary_end);
    const char *kept = command ? find_kept_clause(summary_end, command, words_left, ";.") : NULL;
    if (command && !kept)
        kept = find_kept_clause(summary_end, command, words_left, ":");
    if (kept)
        text_fit(text, MESSAGE_TEXT_MAX, "%.*s; %s. Details: %.*s", (int)(summary_end - whole),
                 whole, kept, (int)(kept - summary_end) - 2 * JOINT_LENGTH,
                 summary_end + JOINT_LENGTH);
    else if (*line || fallback)
        insert_command(text, whole, *line ? quoted : fallback, words_max - 1);
}
