/* `stagger status`: what the running agent knows. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/command/control.h"
#include "node/command/rollcall_print.h"
#include "node/command/status_check.h"
#include "node/command/status_page.h"
#include "node/rollcall/rollcall.h"
#include "node/command/no_agent.h"
#include "proto/base/shown.h"

#define SHOWN_MAX 512
#define NEWS_KEPT 8
#define MISSING_SHOWN 12

/* --- watching --- */

struct watch {
    bool terminal, begun;
    void (*print_page)(FILE *out, const json_t *status);
    char news[NEWS_KEPT][SHOWN_MAX]; /* a ring */
    uint32_t count;
    char last[SHOWN_MAX];
    json_t *roll_call; /* as last shown; owned */
};

static void keep_news(struct watch *watch, const json_t *said)
{
    char clock[16];
    for (size_t i = 0; i < json_array_size(said); i++) {
        const json_t *entry = json_array_get(said, i);
        char *text = watch->news[watch->count++ % NEWS_KEPT];
        snprintf(text, SHOWN_MAX, "%s %s", status_page_format_clock(in_text(entry, "time"), clock),
                 in_text(entry, "text"));
        if (!watch->terminal)
            print_line(stdout, "%s", text);
    }
}

static char *text_of(const struct watch *watch, const json_t *object)
{
    char *text = NULL;
    size_t size;
    FILE *page = open_memstream(&text, &size);
    if (!page)
        return NULL;
    watch->print_page(page, object);
    uint32_t from = watch->count > NEWS_KEPT ? watch->count - NEWS_KEPT : 0;
    if (watch->count > 0)
        fputc('\n', page);
    for (uint32_t i = from; i < watch->count; i++)
        print_line(page, "%s", watch->news[i % NEWS_KEPT]);
    fclose(page);
    return text;
}

/* As much as the terminal holds, from the top, where what matters stands: what scrolls away is lost. */
static void draw_page(const struct watch *watch, const json_t *object)
{
    const struct winsize size = status_page_measure_terminal();
    char *text = text_of(watch, object);
    if (text && !status_page_fit_terminal(stdout, text, size.ws_col - 1, size.ws_row - 2))
        fputs("... `stagger status | less` shows everything\n", stdout);
    free(text);
}

static void print_change(struct watch *watch, const json_t *object)
{
    char text[SHOWN_MAX];
    const json_t *why = json_object_get(object, "why"),
                 *roll_call = json_object_get(object, ROLLCALL_KEY);
    if (!json_equal(roll_call, watch->roll_call))
        rollcall_print(stdout, "", roll_call, MISSING_SHOWN);
    snprintf(text, sizeof text, "%s%s%s", in_text(object, "state_sentence"),
             json_is_object(why) ? "; " : "", in_text(why, "sentence"));
    if (strcmp(text, watch->last) == 0)
        return;
    text_fit(watch->last, sizeof watch->last, "%s", text);
    print_line(stdout, "%-10s %s", "now", text);
}

static void watch_more(void *owner, const json_t *object)
{
    struct watch *watch = owner;
    keep_news(watch, json_object_get(object, "said"));
    if (watch->terminal) {
        fputs("\033[H\033[2J", stdout);
        draw_page(watch, object);
    } else if (!watch->begun)
        watch->print_page(stdout, object);
    else
        print_change(watch, object);
    watch->begun = true;
    json_decref(watch->roll_call);
    watch->roll_call = json_incref(json_object_get(object, ROLLCALL_KEY));
}

static void show_answer(void *owner, const json_t *object)
{
    const struct watch *watch = owner;
    if (watch->terminal)
        draw_page(watch, object);
    else
        watch->print_page(stdout, object);
}

/* --- for monitoring --- */

static int check(const struct command_call *call)
{
    struct fault fault;
    json_t *status;
    bool heard =
        control_check_status(call->settings, call->command->name, &status, &fault) == CONTROL_HEARD;
    enum check_level level =
        heard && in_bool(status, "ok")
            ? status_check(stdout, status)
            : status_check_unknown(stdout, heard ? in_text(status, "text") : fault.text);
    json_decref(status);
    return (int)level;
}

/* --- the command --- */

struct wishes {
    bool json, watch, check, details;
};

static bool was_read; /* the command line */

/* Who asks for no agent by name learns that there are more. */
static void others_print(const struct settings *settings)
{
    bool unnamed;
    char path[SETTINGS_PATH_MAX];
    (void)settings_file(settings, &unnamed);
    for (size_t i = 0; unnamed && settings_beside(i, path); i++)
        printf("%-10s `stagger status --config %s`\n", i == 0 ? "also here" : "", path);
}

static int show(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    struct watch watch = {.terminal = isatty(STDOUT_FILENO),
                          .print_page = wishes->details ? status_page_print_details : status_page};
    const struct control_talk talk = {
        .command = call->command->name,
        .settings = call->settings,
        .json = wishes->json,
        .owner = &watch,
        .more = watch_more,
        .answer = show_answer,
    };
    was_read = true;
    if (wishes->check)
        return check(call);
    enum command_status status =
        control_talk(&talk, json_pack("{s:s, s:o*}", "command", "status", "watch",
                                      wishes->watch ? json_true() : NULL));
    json_decref(watch.roll_call);
    struct fault bar;
    if (status == COMMAND_DONE && !wishes->json && no_agent_explain_bar(call->settings, &bar))
        print_line(stdout, "%-10s %s", "warning", bar.text);
    if (!wishes->json && !wishes->watch)
        others_print(call->settings);
    return (int)status;
}

static const struct command_option options[] = {
    {"json", NULL, "print JSON; with --watch one object on each line",
     .at = offsetof(struct wishes, json)},
    {"watch", NULL,
     "keep running: a terminal shows the page again after every change, a pipe or file gets a line "
     "for each change",
     .at = offsetof(struct wishes, watch)},
    {"check", NULL,
     "for monitoring: one line, and exit status 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN",
     .at = offsetof(struct wishes, check)},
    {"details", NULL,
     "also show the draw that decides about turns, the connections to other agents, and all "
     "problems that are over",
     .at = offsetof(struct wishes, details)},
    {0}};
static const struct command_input input = {.options = options,
                                           .settings = control_settings,
                                           .wishes = sizeof(struct wishes),
                                           .rights = COMMAND_LOWERED};
static const struct command command = {
    "status",
    "Shows a verdict, what is wrong and what to type, what the agent is doing and why, who "
    "is\ndown, and when this validator's turn or return is expected. A terminal shows what fits, "
    "most\nurgent first; a pipe or file gets everything.",
    show, .input = &input, .only_asks = true};

/* Monitoring is told of a command line that is wrong, too. */
int command_status(int argc, char **argv)
{
    bool checks = false;
    for (int i = 1; i < argc; i++)
        checks |= strcmp(argv[i], "--check") == 0;
    int ended = command_do(&command, argc, argv);
    return !checks || was_read || ended == COMMAND_DONE
               ? ended
               : (int)status_check_unknown(
                     stdout, "the command is wrong, or the configuration cannot be read: `stagger "
                             "status` shows why");
}
