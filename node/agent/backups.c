/* Decides when a patch's backup begins, and when the room of backups is measured (backups.h). */
#include "node/agent/backups.h"

#include "node/guard/guard.h"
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

/* Returns whether a change in progress or a queued rollback can need a backup or an old version.
 * The disk's warning must not advise removing any then. */
static bool are_copies_needed(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    return life->stage != LIFE_PROVEN || might_roll_back(life, &agent->owner.requests) ||
           guard_is_way_back_queued(agent) || agent_node_or_chain_is_upgrading(agent);
}

static void forget_advice(struct held_room *room)
{
    room->advice = (struct room_advice){.steps = {ADVICE_NONE}};
}

static void on_weighed(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct held_room *room = &agent->node.held_room;
    room->looked_ms += WEIGH_FACTOR * (zclock_mono() - room->looked_ms);
    (void)text;
    if (!ok || are_copies_needed(agent))
        forget_advice(room);
}

/* It begins a little before the warning does, so that the first notification has the figures. */
static void weigh_backups(struct agent *agent)
{
    struct held_room *room = &agent->node.held_room;
    const struct settings *settings = agent->settings;
    struct free_space space;
    bool has_node;
    if (room->run || zclock_mono() - room->looked_ms < WEIGH_MS)
        return;
    room->looked_ms = zclock_mono();
    bool is_filling = place_home(settings) && free_space_find_least(settings, &space, &has_node) &&
                      space.limit_percent < FREE_SPACE_RELIEF_PERCENT;
    if (!is_filling || space.device != room->disk)
        forget_advice(room);
    if (!is_filling)
        return;
    const struct backup_run_config config = {.loop = agent->loop,
                                             .settings = settings,
                                             .owner = agent,
                                             .done = on_weighed,
                                             .disk = space.device,
                                             .room = &room->advice};
    room->disk = space.device;
    (void)!backup_run(&room->run, &config, BACKUP_WEIGH, NULL, NULL);
}

void agent_poll_backups(struct agent *agent)
{
    if (agent->runtime)
        prepare_patch(agent);
    if (are_copies_needed(agent))
        forget_advice(&agent->node.held_room);
    else
        weigh_backups(agent);
}
