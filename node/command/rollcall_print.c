/* Prints a roll call as lines of text (rollcall_print.h). */
#include "node/command/rollcall_print.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/command/commands.h"
#include "node/rollcall/rollcall.h"

#define NAME_MAX_BYTES 300
#define VOTERS_NAMED 3

/* Writes the validator's moniker with the start of its address, since two can have the same
 * moniker. Without a moniker it writes the whole address, by which it can be looked up. */
static const char *format_name(const json_t *who, char text[NAME_MAX_BYTES])
{
    const char *moniker = in_text(who, "moniker"), *address = in_text(who, "address");
    const char *own = in_bool(who, "me") ? ", this validator" : "";
    if (*moniker)
        snprintf(text, NAME_MAX_BYTES, "%s (%.8s%s)", name_shorten(moniker).text, address, own);
    else
        snprintf(text, NAME_MAX_BYTES, "%.40s%s", address, own);
    return text;
}

void rollcall_print_validators(FILE *out, const char *indent, const char *label, const json_t *list,
                               int64_t count, int64_t total, size_t rows)
{
    char name[NAME_MAX_BYTES];
    size_t shown = 0;
    for (; shown < json_array_size(list) && shown < rows; shown++) {
        const json_t *who = json_array_get(list, shown);
        print_line(out, "%s%-10s %6s  %s", indent, shown == 0 ? label : "",
                   rollcall_format_share(in_number(who, "power"), total).text,
                   format_name(who, name));
    }
    if (count > (int64_t)shown)
        print_line(out, "%s%-10s and %" PRId64 " more, which --json lists", indent, "",
                   count - (int64_t)shown);
}

/* Prints how much voting power has voted for one block or for none, and its heaviest validators. */
static void print_voter_group(FILE *out, const char *indent, const char *label, const json_t *group,
                              int64_t total)
{
    const json_t *voters = json_object_get(group, "validators");
    const char *block = in_text(group, "block");
    char names[VOTERS_NAMED * (NAME_MAX_BYTES + 2) + 40] = "", name[NAME_MAX_BYTES];
    size_t used = 0, named = 0;
    for (; named < json_array_size(voters) && named < VOTERS_NAMED; named++)
        used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", named > 0 ? ", " : "",
                                 format_name(json_array_get(voters, named), name));
    if (in_number(group, "count") > (int64_t)named)
        snprintf(names + used, sizeof names - used, " and %" PRId64 " more",
                 in_number(group, "count") - (int64_t)named);
    print_line(out, "%s%-10s %6s  for %s%s: %s", indent, label,
               rollcall_format_share(in_number(group, "power"), total).text,
               *block ? "block " : "no block", block, names);
}

/* Prints the votes if they are not all the same. */
static void print_split_votes(FILE *out, const char *indent, const json_t *report)
{
    const json_t *groups = json_object_get(report, "votes");
    if (json_array_size(groups) < 2)
        return;
    for (size_t i = 0; i < json_array_size(groups); i++)
        print_voter_group(out, indent, i == 0 ? "votes" : "", json_array_get(groups, i),
                          in_number(report, "total"));
    print_line(out, "%s%-10s a late proposal can split the votes, and so can different builds",
               indent, "");
}

void rollcall_print_doubts(FILE *out, const char *indent, const char *label, const json_t *report)
{
    int64_t missing = in_number(report, "missing_count"), members = in_number(report, "members");
    if (missing > 1 && members - missing <= 1)
        print_line(out, "%s%-10s if %s has lost its peers, it cannot see the others", indent, label,
                   in_text(report, "node"));
    print_split_votes(out, indent, report);
}

void rollcall_print(FILE *out, const char *indent, const json_t *report, size_t rows)
{
    if (!json_is_object(report))
        return;
    print_line(out, "%s%-10s %s", indent, "roll call", in_text(report, "text"));
    if (!rollcall_is_counted(report))
        return;
    rollcall_print_validators(out, indent, "missing", json_object_get(report, "missing"),
                              in_number(report, "missing_count"), in_number(report, "total"), rows);
    rollcall_print_doubts(out, indent, "", report);
}
