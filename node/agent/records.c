/* Gathers the facts of records.h from the journal, owner.json, the guard's files and the home. */
#include "node/agent/records.h"

#include "node/backup/swap.h"
#include "node/base/record_file.h"
#include "node/base/rights.h"
#include "node/guard/stored.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/journal/journal.h"
#include "node/upgrade/agreed_record.h"

static enum records_work judge_work(const struct journal_found *found, enum life_stage stage,
                                    bool has_maintenance)
{
    const struct coord_memory *memory = &found->memory;
    if (journal_shows_halt(found) || stage == LIFE_FINAL)
        return RECORDS_HALT;
    if (has_maintenance || coord_in_maintenance(memory))
        return RECORDS_MAINTENANCE;
    if (!coord_between_turns(memory->state))
        return RECORDS_TURN;
    if (stage != LIFE_PROVEN)
        return RECORDS_TRIAL;
    bool is_queued = memory->state == COORD_JOINING || memory->state == COORD_WAITING ||
                     memory->errand != ERRAND_NONE;
    return is_queued ? RECORDS_QUEUED : RECORDS_NO_WORK;
}

/* Returns whether the node has halted at an announced height, or is kept down since it might have. */
static bool is_held_at_announced_height(const char *dir)
{
    struct agreed_record record;
    return agreed_record_load(dir, &record, nullptr) &&
           (record.stage == AGREED_HALTED || record.run == RUN_HELD);
}

static void read_agents_folder(const char *dir, struct records *records)
{
    RIGHTS_OF_AGENT(dir);
    struct journal_found found;
    json_t *owner = record_load_part(dir, RECORD_OWNER);
    enum life_stage stage = stored_read_life_stage(dir);
    bool has_maintenance = json_is_object(json_object_get(owner, "maintenance"));
    journal_peek(dir, &found);
    records->work = judge_work(&found, stage, has_maintenance);
    records->start.might_have_halted = is_held_at_announced_height(dir);
    if (records->start.might_have_halted)
        records->work = RECORDS_HALT;
    records->start.is_in_maintenance = has_maintenance || coord_in_maintenance(&found.memory);
    records->start.is_change_unfinished = stage == LIFE_RETURNING;
    /* Each of the two has the maintenance, so one that can be read is enough. */
    records->start.lacks_records = json_is_false(owner) && found.kind != JOURNAL_KEPT;
    stored_add_key_facts(dir, &records->start);
    stored_add_wait_facts(dir, &records->start);
    json_decref(owner);
}

static void read_nodes_home(const struct settings *settings, const char *dir, const char *home,
                            struct records *records)
{
    struct fault unused;
    RIGHTS_FOR(home);
    records->start.is_change_unfinished |= swap_is_pending(home);
    records->start.signing = stored_gather_signing_facts(dir, home);
    records->start.is_at_halt_height = halt_settings_block_start(settings, 0, &unused);
    if (records->start.is_at_halt_height)
        records->work = RECORDS_HALT;
}

struct records records_read(const struct settings *settings)
{
    const char *dir = settings_text(settings, SETTING_AGENT_DIR), *home = place_home(settings);
    struct records records = {.work = RECORDS_NO_WORK};
    read_agents_folder(dir, &records);
    if (home)
        read_nodes_home(settings, dir, home, &records);
    return records;
}
