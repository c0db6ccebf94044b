/* Prints dry runs (dry_run.h). */
#include "node/command/dry_run.h"

#include <string.h>

#define OWN_CHECKS (sizeof((struct dry_run_own *)NULL)->unchecked / sizeof(const char *))

/* Returns the command's own texts, followed by those of the answer's list `key`. */
static json_t *join_texts(const char *const *own, size_t count, const json_t *answer,
                          const char *key)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++)
        if (own[i])
            json_array_append_new(list, json_text(own[i]));
    (void)json_array_extend(list, json_object_get(answer, key));
    return list;
}

static void print_list(const char *label, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        print_line(stdout, "%-10s %s", i == 0 ? label : "", in_list(list, i));
}

static void print_step(const char *action, const char *text)
{
    if (text)
        print_line(stdout, "  %-8s %s", action, text);
}

void dry_run_print_losses(const json_t *answer)
{
    print_list("effect", json_object_get(answer, "losses"));
}

/* Returns the agent's name for a version, or else the command's own, or else `fallback`. */
static const char *choose_version(const char *told, const char *own, const char *fallback)
{
    if (*told)
        return told;
    return own && *own ? own : fallback;
}

static void print_versions(const struct dry_run_own *own, const json_t *answer)
{
    const char *old =
        choose_version(in_text(answer, "old_version"), own->old_version, "the present one");
    const char *next = choose_version(in_text(answer, "new_version"), own->new_version, old);
    const char *reported = in_text(answer, "reported_version");
    char aside[200] = "";
    if (*reported && strcmp(reported, old) != 0)
        snprintf(aside, sizeof aside, " (the node reports %.100s)", reported);
    if (strcmp(old, next) != 0)
        print_line(stdout, "%-10s from %s%s to %s", "version", old, aside, next);
    else
        print_line(stdout, "%-10s %s%s %s", "version", old, aside,
                   own->place ? "gets a new binary" : "stays");
}

static const char *describe_room(const json_t *answer)
{
    if (*in_text(answer, "room"))
        return in_text(answer, "room");
    return in_bool(answer, "restore")
               ? "the present data are moved aside, or removed if the disk cannot hold both"
               : "none for a backup, as no new one is made";
}

/* Prints the agent's steps, with their room, their time and the way back. */
static void print_agents_steps(const json_t *answer)
{
    const json_t *steps = json_object_get(answer, "steps"), *step;
    char about[ABOUT_MAX];
    size_t index;
    if (!steps) {
        print_step("none", in_text(answer, "text"));
        return;
    }
    json_array_foreach(steps, index, step)
        print_step(in_text(step, "action"), in_text(step, "text"));
    print_line(stdout, "%-10s %s", "room", describe_room(answer));
    print_line(stdout, "%-10s the node is expected to be down for %s", "time",
               about_ms(in_number(answer, "expected_ms"), about));
    print_estimate(stdout, "           ", answer);
    print_line(stdout, "%-10s %s", "way back", in_text(answer, "way_back"));
}

void dry_run_print(const struct dry_run_own *own, const json_t *answer)
{
    json_t *losses = join_texts(&own->loss, 1, answer, "losses");
    json_t *unchecked = join_texts(own->unchecked, OWN_CHECKS, answer, "unchecked");
    puts("Dry run: nothing is changed.");
    if (json_array_size(losses) == 0)
        json_array_append_new(losses, json_string("the node keeps its data"));
    print_list("effect", losses);
    print_versions(own, answer);
    puts("The steps would be:");
    print_step("place", own->place);
    print_step("try", own->test);
    if (answer)
        print_agents_steps(answer);
    else
        puts("Only a running agent can tell the steps at the upgrade itself.");
    for (size_t i = 0; i < json_array_size(unchecked); i++)
        print_line(stdout, "not checked: %s", in_list(unchecked, i));
    json_decref(losses);
    json_decref(unchecked);
}

void dry_run_print_json(const struct dry_run_own *own, json_t *answer)
{
    json_set(answer, "dry_run", json_true());
    json_set(answer, "losses", join_texts(&own->loss, 1, answer, "losses"));
    json_set(answer, "unchecked", join_texts(own->unchecked, OWN_CHECKS, answer, "unchecked"));
    json_print(json_incref(answer));
}

json_t *dry_run_ask_for_upgrade(const struct command_call *call, const char *name, uint64_t height)
{
    json_t *answer = NULL;
    const struct control_talk talk = {
        .command = call->command->name, .settings = call->settings, .kept = &answer};
    (void)control_talk(&talk,
                       json_pack("{s:s, s:o, s:o*}", "command", "prepare", "name", json_text(name),
                                 "height", height > 0 ? json_number(height) : NULL));
    return answer;
}
