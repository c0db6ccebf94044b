/* Collects and sorts the concerns, and converts them to JSON (concern.h). */
#include "node/status/concern.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/status/concern_halt.h"
#include "node/status/concern_stopped.h"
#include "node/status/follower.h"
#include "node/status/draw_wait.h"
#include "node/status/status.h"
#include "node/notify/brief.h"
/* --- collecting --- */

/* Sorts the concerns, the most urgent first. Equal concerns stay in the order in which they were
 * found. */
static void sort_by_urgency(struct concerns *all)
{
    for (uint32_t i = 1; i < all->count; i++) {
        const struct concern moved = all->list[i];
        uint32_t at = i;
        for (; at > 0; at--) {
            const struct concern *before = &all->list[at - 1];
            if (before->level > moved.level ||
                (before->level == moved.level && before->whose <= moved.whose))
                break;
            all->list[at] = *before;
        }
        all->list[at] = moved;
    }
}

struct concerns *concerns_collect(const struct agent *agent)
{
    struct concerns *all = calloc(1, sizeof *all);
    assert(all);
    concerns_check_stopped(agent, all);
    concerns_check_node(agent, all);
    concerns_check_signing_file(agent, all);
    if (agent_is_follower(agent))
        concerns_check_follower(agent, all);
    concerns_check_validator(agent, all);
    concerns_check_upgrade(agent, all);
    concerns_check_agreed(agent, all);
    concerns_check_network(agent, all);
    concerns_check_halt(agent, all);
    concerns_check_group(agent, all);
    concerns_check_draw(agent, all);
    concerns_check_outage(agent, all);
    concerns_check_loaded(agent, all);
    concerns_check_proposals(agent, all);
    for (uint32_t i = 0; i < all->count; i++)
        concern_restore_start_time(agent, &all->list[i]);
    sort_by_urgency(all);
    concerns_put_halt_first(agent, all);
    concerns_join_outage(agent, all);
    return all;
}

/* --- as JSON --- */

/* Writes the one-line summary: the worst concern, or else the validator's status. */
static void write_headline(const struct agent *agent, const struct concerns *all, char *text,
                           size_t size)
{
    const struct concern *first = all->count > 0 ? &all->list[0] : NULL;
    bool is_aside =
        first && (first->whose == CONCERN_NETWORK || strcmp(first->about, CONCERN_CHANGED) == 0);
    if (first && (first->level > MESSAGE_INFO || !is_aside))
        snprintf(text, size, "%.*s", (int)message_measure_first_clause(first->text), first->text);
    else
        concerns_describe_status(agent, text, size);
}

/* Adds the remedy to the JSON object, as one line and as a list of words, unless it is empty. */
static void add_remedy(json_t *object, const struct shell_line *remedy)
{
    char line[SHELL_TEXT_MAX];
    if (!*shell_write_line(remedy, line))
        return;
    json_t *words = json_array();
    for (uint32_t i = 0; i < remedy->count; i++)
        json_array_append_new(words, json_text(shell_word_at(remedy, i)));
    json_set(object, "remedy", json_text(line));
    json_set(object, "remedy_words", words);
}

static json_t *build_concern_json(const struct concern *concern)
{
    static const char *const whose[] = {"validator", "upgrade", "network"};
    char text[MESSAGE_TEXT_MAX];
    memcpy(text, concern->text, sizeof text);
    brief_move_command_up(text, &concern->remedy, BRIEF_WORDS_MAX, NULL);
    json_t *object =
        json_pack("{s:s, s:s, s:s, s:o, s:o}", "kind", message_kind_name(concern->kind), "whose",
                  whose[concern->whose], "level", message_level_name(concern->level), "since",
                  agent_time_json((struct instant){concern->since_ms}), "text", json_text(text));
    add_remedy(object, &concern->remedy);
    json_set(object, "about", json_text(concern->about));
    return object;
}

json_t *concerns_json(const struct agent *agent, const struct concerns *all)
{
    json_t *list = json_array();
    char headline[MESSAGE_TEXT_MAX];
    for (uint32_t i = 0; i < all->count; i++)
        json_array_append_new(list, build_concern_json(&all->list[i]));
    write_headline(agent, all, headline, sizeof headline);
    return json_pack("{s:o, s:o, s:o, s:o}", "headline", json_text(headline), "concerns", list,
                     "past", concerns_past_json(agent), "situation",
                     concerns_name_situation(agent));
}
