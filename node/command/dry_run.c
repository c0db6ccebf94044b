/* Prints dry runs (dry_run.h). */
#include "node/command/dry_run.h"

#include <stdarg.h>

#define TEXT_MAX 4000

void dry_run_print_heading(void)
{
    puts("Dry run: nothing is changed. The steps would be:");
}

void dry_run_print_step(const char *action, const char *format, ...)
{
    char text[TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    print_line(stdout, "  %-8s %s", action, text);
}

void dry_run_print_losses(const json_t *answer)
{
    const json_t *losses = json_object_get(answer, "losses");
    for (size_t i = 0; i < json_array_size(losses); i++)
        print_line(stdout, "%-10s %s", i == 0 ? "effect" : "", in_list(losses, i));
}

static const char *describe_room(const json_t *answer)
{
    if (*in_text(answer, "room"))
        return in_text(answer, "room");
    return in_bool(answer, "restore")
               ? "the present data are moved aside, or removed if the disk cannot hold both"
               : "none for a backup, as no new one is made";
}

void dry_run_print_answer(const json_t *answer)
{
    const json_t *steps = json_object_get(answer, "steps"), *step;
    char about[ABOUT_MAX];
    size_t index;
    if (!steps) {
        dry_run_print_step("none", "%s", in_text(answer, "text"));
        return;
    }
    json_array_foreach(steps, index, step)
        dry_run_print_step(in_text(step, "action"), "%s", in_text(step, "text"));
    dry_run_print_losses(answer);
    print_line(stdout, "%-10s %s", "room", describe_room(answer));
    print_line(stdout, "%-10s the node is expected to be down for %s", "time",
               about_ms(in_number(answer, "expected_ms"), about));
    print_estimate(stdout, "           ", answer);
    print_line(stdout, "%-10s %s", "way back", in_text(answer, "way_back"));
}

void dry_run_print_upgrade(const struct command_call *call, const char *name, uint64_t height)
{
    json_t *answer = NULL;
    const struct control_talk talk = {
        .command = call->command->name, .settings = call->settings, .kept = &answer};
    json_t *request = json_pack("{s:s, s:o, s:o*}", "command", "prepare", "name", json_text(name),
                                "height", height > 0 ? json_number(height) : NULL);
    (void)fflush(stdout);
    if (control_talk(&talk, request) == COMMAND_DONE)
        dry_run_print_answer(answer);
    else
        puts("Only a running agent can tell the steps at the upgrade itself.");
    json_decref(answer);
}
