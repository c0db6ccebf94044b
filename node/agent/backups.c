/* Decides when a patch's backup begins, and when the room of backups is measured (backups.h). */
#include "node/agent/backups.h"

#include "node/home/free_space.h"
#include "node/runtime/early_backup.h"

#define WEIGH_MS 10000
#define WEIGH_FACTOR 50 /* of the time that the measuring takes, until the next one */

/* Returns whether data might be restored soon, which can need the room of the present ones. */
static bool might_roll_back(const struct life *life, const struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].kind == REQUEST_RETURN && requests->list[i].stage == REQUEST_WAITING)
            return true;
    return life->stage == LIFE_ON_TRIAL || life->stage == LIFE_RETURNING;
}

/* Once the turn has begun, the copy is left alone until its backup takes it. */
static void prepare_patch(const struct agent *agent)
{
    const struct coord_memory *turn = &agent->core.memory;
    bool is_wanted = agent->turn.started && turn->errand == ERRAND_REBOOT;
    if (is_wanted && turn->state > COORD_WAITING)
        return;
    if (is_wanted && !might_roll_back(&agent->owner.life, &agent->owner.requests))
        runtime_begin_patch_backup(agent->runtime);
    else
        runtime_drop_patch_backup(agent->runtime);
}

static void on_weighed(void *owner, bool ok, const char *text)
{
    struct held_room *room = owner;
    room->looked_ms += WEIGH_FACTOR * (zclock_mono() - room->looked_ms);
    text_fit(room->text, sizeof room->text, "%s", ok ? text : "");
}

/* It begins a little before the warning does, so that the first notification has the figures. */
static void weigh_backups(struct held_room *room, zloop_t *loop, const struct settings *settings)
{
    struct free_space space;
    bool has_node;
    if (room->run || zclock_mono() - room->looked_ms < WEIGH_MS)
        return;
    room->looked_ms = zclock_mono();
    bool is_filling = place_home(settings) && free_space_find_least(settings, &space, &has_node) &&
                      space.limit_percent < FREE_SPACE_RELIEF_PERCENT;
    if (!is_filling || space.device != room->disk)
        *room->text = '\0';
    if (!is_filling)
        return;
    const struct backup_run_config config = {.loop = loop,
                                             .settings = settings,
                                             .owner = room,
                                             .done = on_weighed,
                                             .disk = space.device};
    room->disk = space.device;
    (void)!backup_run(&room->run, &config, BACKUP_WEIGH, NULL, NULL);
}

void agent_poll_backups(struct agent *agent)
{
    if (agent->runtime)
        prepare_patch(agent);
    weigh_backups(&agent->node.held_room, agent->loop, agent->settings);
}
