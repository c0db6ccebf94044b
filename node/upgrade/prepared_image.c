/* Points the watch of images at KIRA's next upgrade, and reads its result (prepared_image.h). */
#include "node/upgrade/prepared_image.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/binary/unchanged.h"
#include "node/upgrade/internal.h"

#define NOTE "tagged"

/* Returns the image that the scheduled plan names, or "". */
static const char *get_plan_image(const struct next_binary *program)
{
    return !*program->trouble && program->source.form == RESOURCE_IMAGE ? program->source.url : "";
}

/* Returns the id of the image that had the tag under an earlier plan of this name,
 * if that plan named a different image or none. Otherwise it returns "". */
static const char *find_outdated_id(const struct upgrade *upgrade, const char *name)
{
    const json_t *note = plan_notes_get(&upgrade->notes, NOTE);
    bool is_replaced = strcmp(in_text(note, "name"), name) == 0 &&
                       in_fingerprint(note, "plan") != upgrade->program.plan &&
                       strcmp(in_text(note, "planned"), get_plan_image(&upgrade->program)) != 0;
    return is_replaced ? in_text(note, "id") : "";
}

/* Lets whatever waits for the image look at it again. */
static void on_image_changed(void *owner, bool is_well, const char *text)
{
    struct agent *agent = owner;
    struct upgrade *upgrade = agent->upgrade;
    const struct upgrade_image *image = image_watch_get(upgrade->program.images);
    if (!*upgrade->program.name && strcmp(image->upgrade, upgrade->rolling.name) == 0) {
        agent_say_of_upgrade(agent, is_well ? LEVEL_INFO : LEVEL_UNUSUAL, upgrade->rolling.name,
                             "%s", text);
        upgrade->rolling.again_ms = 0;
    } else if (*image->id && (!*get_plan_image(&upgrade->program) ||
                              strcmp(image->id, find_outdated_id(upgrade, image->upgrade)) != 0)) {
        ready_test_again(upgrade->program.ready);
    }
}

bool prepared_image_open(struct agent *agent, struct ready_config config, struct fault *fault)
{
    config.changed = on_image_changed;
    agent->upgrade->program.images = image_watch_create(&config, fault);
    return agent->upgrade->program.images != NULL;
}

/* --- a tag that has outlived its plan --- */

/* Returns whether the rolling upgrade's plan has been read. After the agent's start, the upgrade is
 * known first from the journal. */
static bool has_read_rolling_plan(const struct upgrade *upgrade)
{
    const struct upgrade_rolling *rolling = &upgrade->rolling;
    return upgrade->program.plan ==
           plan_combine_fingerprint(rolling->name, rolling->time_s, rolling->content);
}

/* Notes the first image that has the tag of the scheduled plan `name`. A later one can be meant for
 * a plan that is to replace it, and so can one that comes during the vote on such a plan. */
static void note_tagged_image(struct agent *agent, const char *name, const char *id)
{
    struct upgrade *upgrade = agent->upgrade;
    const struct query_plan *proposal = plan_find_proposed(agent_facts(agent));
    uint64_t plan = upgrade->program.plan;
    if (!*id || plan == 0 || in_fingerprint(plan_notes_get(&upgrade->notes, NOTE), "plan") == plan)
        return;
    bool has_successor = proposal && strcmp(proposal->name, name) == 0;
    json_t *note = json_pack(
        "{s:o, s:o, s:o, s:o}", "name", json_text(name), "plan", json_fingerprint(plan), "planned",
        json_text(get_plan_image(&upgrade->program)), "id", json_text(has_successor ? "" : id));
    plan_notes_put(&upgrade->notes, NOTE, note, NULL);
}

/* Has the plan's image take the place of one that an earlier plan has left, and notes any other. */
static void judge_tagged_image(struct agent *agent, const char *name)
{
    const struct next_binary *program = &agent->upgrade->program;
    const char *id = unchanged_get_image_id(program->unchanged);
    bool is_outdated = *id && strcmp(id, find_outdated_id(agent->upgrade, name)) == 0;
    if (!is_outdated || !*get_plan_image(program) || !ready_replace_image(program->ready))
        note_tagged_image(agent, name, id);
}

/* --- the watch --- */

void prepared_image_poll(struct agent *agent, bool is_for_turn)
{
    const struct next_binary *program = &agent->upgrade->program;
    const struct query_plan *proposal = plan_find_proposed(agent_facts(agent));
    const char *tried = program->name;
    if (!program->images)
        return;
    if (*tried) {
        bool is_ready = ready_get_state(program->ready) == READY_OK;
        image_watch_poll_image(program->images, is_ready ? "" : tried, "", true);
        if (is_ready && !is_for_turn)
            judge_tagged_image(agent, tried);
    } else if (is_for_turn) {
        const char *name = agent->upgrade->rolling.name;
        image_watch_disregard_tag(program->images, find_outdated_id(agent->upgrade, name));
        image_watch_poll_image(program->images, name, get_plan_image(program), false);
        if (has_read_rolling_plan(agent->upgrade) && prepared_image_has_tag(agent, name))
            note_tagged_image(agent, name, image_watch_get(program->images)->id);
    } else {
        image_watch_poll_image(program->images, proposal ? proposal->name : "", "", false);
    }
}

bool prepared_image_has_tag(const struct agent *agent, const char *name)
{
    const struct image_watch *watch = agent->upgrade->program.images;
    const struct upgrade_image *image = watch ? image_watch_get(watch) : NULL;
    return image && *image->id && image->is_tag && strcmp(image->upgrade, name) == 0;
}

enum ready_state prepared_image_get_state(const struct agent *agent, const char **text)
{
    const struct next_binary *program = &agent->upgrade->program;
    const struct upgrade_image *image = image_watch_get(program->images);
    bool is_current = image->state != READY_NOTHING &&
                      strcmp(image->upgrade, agent->upgrade->rolling.name) == 0 &&
                      strcmp(image->planned, get_plan_image(program)) == 0;
    *text = is_current ? image->text : "the Docker Engine is being asked for its image";
    if (!is_current)
        return READY_TESTING;
    if (image->is_tag && *image->id && !has_read_rolling_plan(agent->upgrade)) {
        *text = "its plan has not been read yet"; /* the tag can be left from an earlier one */
        return READY_TESTING;
    }
    if (image->state == READY_ABSENT && *program->trouble)
        *text = program->trouble;
    if (image->is_container_fit)
        return image->state;
    /* A different image would not help. The request for the turn names the container's fault. */
    if (*image->id)
        *text = "its image is on this host";
    return *image->id ? READY_OK : READY_NOTHING;
}

const char *prepared_image_choose_target(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    const char *tag = upgrade->program.image, *planned = get_plan_image(&upgrade->program);
    if (!*planned)
        return tag;
    if (upgrade->rolling.stage != ROLLING_ASKED)
        return prepared_image_has_tag(agent, upgrade->rolling.name) ? tag : planned;
    const struct request *for_tag = requests_find_latest(&agent->owner.requests, tag);
    const struct request *for_plan = requests_find_latest(&agent->owner.requests, planned);
    return for_tag && (!for_plan || for_tag->id > for_plan->id) ? tag : planned;
}
