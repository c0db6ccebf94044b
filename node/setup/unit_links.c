/* Carries over or names the ties between the node's old unit and others (unit_links.h). */
#include "node/setup/unit_links.h"

#include <stdlib.h>
#include <string.h>

#include "node/base/launch.h"
#include "node/setup/boot_condition.h"
#include "node/setup/handover.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

#define NAME_CHARACTERS ":-_.@\\"

/* --- what the node waits for --- */

/* Adds the units of a line such as "Requires=a b" to `copied`. The agent has to keep running to
 * report that one of them has failed, so a requirement becomes a wish. */
static void copy_awaited_units(const char *line, json_t *copied)
{
    static const char *const agents_own[] = {"network.target",    "network-online.target",
                                             "multi-user.target", "stagger.service",
                                             "stagger@*",         NULL};
    static const char *const orders[] = {"After=*", NULL};
    json_t *names = words_split(strchr(line, '=') + 1);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = in_list(names, i);
        if (words_is_name(name, NAME_CHARACTERS) && !words_match_pattern(name, agents_own))
            words_add_once(copied, "%s=%s", words_match_pattern(line, orders) ? "After" : "Wants",
                           name);
    }
    json_decref(names);
}

void unit_links_copy(const struct service_plan *plan, const char *unit, json_t *lines)
{
    static const char *const awaits[] = {"After=*", "Wants=*", "Requires=*", "BindsTo=*", NULL};
    /* Without its disk, a node would start on an empty folder. */
    static const char *const guards[] = {"RequiresMountsFor=*", "WantsMountsFor=*", "Condition*",
                                         "Assert*", NULL};
    static const char *const needless[] = {"Description=*", "Documentation=*", "StartLimit*", NULL};
    json_t *all = unit_read_section(plan->host, unit, "[Unit]");
    json_t *copied = json_array(), *lost = json_array();
    char text[HOST_PATH_MAX];
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *line = in_list(all, i);
        if (handover_is_bar_line(line) || boot_condition_is_line(line))
            continue;
        if (words_match_pattern(line, awaits)) {
            copy_awaited_units(line, copied);
        } else if (words_match_pattern(line, guards) && words_can_show(line) &&
                   line[strlen(line) - 1] != '\\') {
            char *escaped = words_escape_for_unit(line, "");
            words_add(copied, escaped);
            free(escaped);
        } else if (!words_match_pattern(line, needless)) {
            words_add(lost, line);
        }
    }
    if (json_array_size(copied) > 0)
        words_add(lines, "[Unit]");
    (void)json_array_extend(lines, copied);
    if (json_array_size(lost) > 0 && words_join(lost, text, sizeof text))
        words_add_once(plan->notes,
                       "these ties of %s to other units are lost; add those that you need with "
                       "`systemctl edit %s`: %s",
                       unit, plan->service, text_shown(text, text, sizeof text));
    json_decref(all);
    json_decref(copied);
    json_decref(lost);
}

/* --- what depends on the node --- */

/* Returns the first of these lines that has one of the keys and names `unit`, or NULL. */
static const char *find_tie(const json_t *lines, const char *const keys[], const char *unit)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = in_list(lines, i);
        json_t *words = words_match_pattern(line, keys) ? words_split(strchr(line, '=') + 1) : NULL;
        bool names_it = false;
        for (size_t k = 0; k < json_array_size(words); k++)
            names_it = names_it || unit_matches_name(in_list(words, k), unit);
        json_decref(words);
        if (names_it)
            return line;
    }
    return NULL;
}

/* Adds a note if the unit `other` is tied to the old one. */
static void note_if_dependant(const struct service_plan *plan, const char *other, const char *unit)
{
    static const char *const needs[] = {"Requires=*", "BindsTo=*", "Requisite=*", "PartOf=*",
                                        "Wants=*",    "Upholds=*", NULL};
    static const char *const follows[] = {"WantedBy=*", "RequiredBy=*", "UpheldBy=*", NULL};
    static const char *const triggers[] = {"Unit=*", NULL};
    static const char *const commands[] = {"Exec*=*systemctl *start *", NULL};
    static const struct {
        const char *section, *const *keys, *effect;
    } ties[] = {
        {"[Unit]", needs, "it can stop with that unit, or start it again next to the agent's node"},
        {"[Install]", follows, "it is no longer started"},
        {"[Timer]", triggers, "it would start that unit next to the agent's node"},
        {"[Service]", commands, "it would start that unit next to the agent's node"},
    };
    for (size_t i = 0; i < sizeof ties / sizeof *ties; i++) {
        json_t *lines = unit_read_section(plan->host, other, ties[i].section);
        const char *line = find_tie(lines, ties[i].keys, unit);
        if (line && ties[i].keys == commands)
            words_add_once(plan->notes,
                           "%s runs systemctl for %s: %s; `stagger reboot` does that now", other,
                           unit, ties[i].effect);
        else if (line)
            words_add_once(plan->notes,
                           "%s has %.*s=%s, so %s: name %s.service there first, with `systemctl "
                           "edit --full %s`",
                           other, (int)strcspn(line, "="), line, unit, ties[i].effect,
                           plan->service, other);
        json_decref(lines);
    }
}

void unit_links_note_dependants(const struct service_plan *plan, const char *unit)
{
    static const char *const others[] = {"/etc/systemd/system/*.target",
                                         "/etc/systemd/system/*.timer"};
    json_t *names = unit_list_services(plan->host), *text;
    const char *path;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        json_t *texts = host_read_matching_files(plan->host, others[i]);
        json_object_foreach(texts, path, text)
        {
            if (words_is_name(launch_base_name(path), NAME_CHARACTERS))
                words_add(names, launch_base_name(path));
        }
        json_decref(texts);
    }
    for (size_t i = 0; i < json_array_size(names); i++)
        if (strcmp(in_list(names, i), unit) != 0)
            note_if_dependant(plan, in_list(names, i), unit);
    json_decref(names);
}
