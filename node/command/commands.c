/* Dispatches a command line: finds the subcommand, parses its options, runs it and reports
 * errors. */
#include "node/command/commands.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/genesis/scratch.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"
#include "node/command/examples.h"
#include "proto/base/option.h"

#define LINE_BYTES 4096

/* Prints the error of a failed command, and returns its exit status. A command that succeeded fails
 * here if its standard output could not be written. */
static int report_command_result(const struct command_call *call, int status)
{
    const char *name = call->command->name;
    if (status != COMMAND_DONE && *call->fault.text) {
        stderr_say(name, "%s", call->fault.text);
        command_explain_rights(call);
    }
    if (status != COMMAND_DONE || (fflush(stdout) == 0 && !ferror(stdout)))
        return status;
    stderr_say(name, "standard output cannot be written to");
    return COMMAND_USAGE;
}

/* --- families: commands that have subcommands --- */

/* Returns the command's name without its family's: "list" for "backup list". */
static const char *get_subcommand_name(const struct command *family, const struct command *command)
{
    return command->name + strlen(family->name) + 1;
}

/* Returns the family's subcommand with the index `place`, or NULL after the last one. */
static const struct command *get_subcommand_at(const struct command *family, int place)
{
    const struct command *rows = family->family->rows;
    if (!rows)
        return family->family->list[place].command;
    return rows[place].name ? rows + place : NULL;
}

/* Returns the subcommand of `family` that argv[1] names, or NULL. */
const struct command *command_of(const struct command *family, int argc, char **argv)
{
    const struct command *one;
    for (int i = 0; argc > 1 && (one = get_subcommand_at(family, i)); i++)
        if (strcmp(argv[1], get_subcommand_name(family, one)) == 0)
            return one;
    return NULL;
}

/* Prints the family's usage with a line for each subcommand, and returns the exit status. */
static int print_family_help(const struct command *family)
{
    const struct command *one;
    puts(family->family->begin);
    examples_print(stdout, family->name);
    for (int i = 0; (one = get_subcommand_at(family, i)); i++) {
        const char *summary = family->family->list[i].summary,
                   *text = summary ? summary : one->about;
        int length = (int)(summary ? strlen(text) : strcspn(text, "."));
        if (length > 0)
            printf("  %-*s %.*s\n", family->family->columns, get_subcommand_name(family, one),
                   length, text);
    }
    puts(family->family->end);
    return fflush(stdout) == 0 && !ferror(stdout) ? COMMAND_DONE : COMMAND_USAGE;
}

/* Runs the subcommand in argv[1], or prints the help or a usage error. Returns the exit status. */
static int run_subcommand(const struct command *family, int argc, char **argv)
{
    char quoted[INPUT_QUOTE_MAX];
    const char *word = argc > 1 ? argv[1] : "", *name = family->name;
    const char *kind = family->family->kind, *expected = family->family->expected;
    const struct command *command = command_of(family, argc, argv);
    struct input_nearest nearest = {word, NULL, 0};
    if (command)
        return command_do(command, argc - 1, argv + 1);
    if (option_is_help(word) || (argc > 2 && strcmp(word, "--all") == 0 && option_is_help(argv[2])))
        return print_family_help(family);
    for (int i = 0; (command = get_subcommand_at(family, i)); i++)
        input_nearest_offer(&nearest, get_subcommand_name(family, command));
    if (expected)
        stderr_say(name, "%s; see stagger %s --help", expected, name);
    else if (argc < 2)
        stderr_say(name, "name a %s; `stagger %s --help` lists them", kind, name);
    else
        stderr_say(name, "there is no %s \"%s\"%s; `stagger %s --help` lists them", kind,
                   input_quote(word, quoted), input_hint(&nearest).text, name);
    return COMMAND_USAGE;
}

/* --- running one command --- */

/* Stores an option's value in the string pointer at `at`, and fails if it is empty. */
bool take_filled(void *at, const char *value, struct fault *fault)
{
    *(const char **)at = value;
    return *value || fault_set(fault, "it is empty");
}

/* Runs a command or its subcommand: parses the options, drops privileges, calls run(), and prints
 * any error. Returns the exit status, which is a failure too if standard output could not be
 * written. */
int command_do(const struct command *command, int argc, char **argv)
{
    if (command->family)
        return run_subcommand(command, argc, argv);
    const struct command_input *input = command->input;
    struct command_call call = {
        .command = command, .argc = argc, .argv = argv, .wishes = calloc(1, input->wishes + 1)};
    assert(call.wishes && input->rights != COMMAND_RIGHTS_UNSET);
    int status = COMMAND_DONE; /* after the help */
    rights_set_optional(true); /* only the command line tells whether it is a question */
    bool is_read = command_read(&call);
    if (is_read && input->run_before)
        status = input->run_before(&call);
    if (is_read && status == COMMAND_DONE && command_settle_rights(&call))
        status = command->run(&call);
    else if (status == COMMAND_DONE && *call.fault.text)
        status = COMMAND_USAGE;
    status = report_command_result(&call, status);
    settings_destroy(&call.settings);
    if (input->clear)
        input->clear(call.wishes);
    free(call.wishes);
    return status;
}

struct scratch {
    struct command_call *call;
    int (*work)(struct command_call *call, const char *folder);
};

/* Runs the command's work in the temporary folder, reports its result, and returns the exit
 * status. */
static int on_scratch_folder_ready(void *owner, const char *folder)
{
    const struct scratch *scratch = owner;
    return report_command_result(scratch->call, scratch->work(scratch->call, folder));
}

/* Runs `work` in a child process with a temporary folder that is removed afterwards, and returns
 * its exit status. Returns `lacking` if the process or the folder cannot be created. */
int command_scratch(struct command_call *call,
                    int (*work)(struct command_call *call, const char *folder),
                    enum command_status lacking)
{
    struct scratch scratch = {call, work};
    int status;
    return scratch_run_worker(on_scratch_folder_ready, &scratch, &status, &call->fault)
               ? status
               : (int)lacking;
}

/* Formats the command's error message into call->fault, and returns `status`. */
int command_fail(struct command_call *call, enum command_status status, const char *format, ...)
{
    char text[FAULT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)fault_set(&call->fault, "%s", text);
    return (int)status;
}

/* Prints a formatted line, cut at LINE_BYTES, with the characters that are unsafe for a terminal
 * replaced. */
void print_line(FILE *out, const char *format, ...)
{
    char text[LINE_BYTES], shown[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (length >= LINE_BYTES)
        text_mark_cut(text, sizeof text);
    fprintf(out, "%s\n", text_shown(text, shown, sizeof shown));
}

/* Prints the value as one line of compact JSON in UTF-8, and releases the reference. */
void json_line(json_t *value, FILE *out)
{
    (void)json_dumpf(value, out, JSON_COMPACT);
    fputc('\n', out);
    json_decref(value);
}
