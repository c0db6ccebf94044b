/* Points the watch of images at KIRA's next upgrade, and reads its result (prepared_image.h). */
#include "node/upgrade/prepared_image.h"

#include <string.h>

#include "node/base/name_text.h"
#include "node/upgrade/internal.h"

/* Returns the image that the scheduled plan names, or "". */
static const char *get_plan_image(const struct next_binary *program)
{
    return !*program->trouble && program->source.form == RESOURCE_IMAGE ? program->source.url : "";
}

/* Lets whatever waits for the image look at it again. */
static void on_image_changed(void *owner, bool is_well, const char *text)
{
    struct agent *agent = owner;
    struct upgrade *upgrade = agent->upgrade;
    const struct upgrade_image *image = image_watch_get(upgrade->program.images);
    if (!*upgrade->program.name && strcmp(image->upgrade, upgrade->rolling.name) == 0) {
        agent_say(agent, is_well ? LEVEL_INFO : LEVEL_UNUSUAL, "upgrade %s: %s",
                  name_shorten(upgrade->rolling.name).text, text);
        upgrade->rolling.again_ms = 0;
    } else if (*image->id) {
        ready_test_again(upgrade->program.ready);
    }
}

bool prepared_image_open(struct agent *agent, struct ready_config config, struct fault *fault)
{
    config.changed = on_image_changed;
    agent->upgrade->program.images = image_watch_create(&config, fault);
    return agent->upgrade->program.images != NULL;
}

void prepared_image_poll(struct agent *agent, bool is_for_turn)
{
    const struct next_binary *program = &agent->upgrade->program;
    const struct query_plan *proposal = plan_find_proposed(agent_facts(agent));
    const char *tried = program->name;
    if (!program->images)
        return;
    if (*tried)
        image_watch_poll_image(program->images,
                               ready_get_state(program->ready) == READY_OK ? "" : tried, "", true);
    else if (is_for_turn)
        image_watch_poll_image(program->images, agent->upgrade->rolling.name,
                               get_plan_image(program), false);
    else
        image_watch_poll_image(program->images, proposal ? proposal->name : "", "", false);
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
