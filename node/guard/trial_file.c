/* Keeps the life of a version (coord/life.h) and the record of its trial in agent.dir. */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/guard/refresh.h"
#include "node/guard/stored.h"
#include "node/base/rights.h"
#include "node/base/record_file.h"

/* a version that fills the disk must not keep the journal from recording its return */
#define RESERVE "reserve"
#define RESERVE_BYTES ((off_t)1 << 20)

static const char *const stages[] = {"none", "final", "begun", "installed", "returning"};

static const char *const way_stages[] = {"none", "open", "taken", "restoring", "used", "closed"};

static void parse_way_back(const json_t *kept, struct way_back *way)
{
    for (enum way_back_stage stage = WAY_BACK_NONE; stage <= WAY_BACK_CLOSED; stage++)
        if (strcmp(in_text(kept, "stage"), way_stages[stage]) == 0)
            way->stage = stage;
    text_fit(way->patch, sizeof way->patch, "%s", in_text(kept, "patch"));
    text_fit(way->previous, sizeof way->previous, "%s", in_text(kept, "previous"));
    text_fit(way->backup, sizeof way->backup, "%s", in_text(kept, "backup"));
    way->content = in_fingerprint(kept, "content");
    way->era = (uint64_t)in_number(kept, "era");
    way->is_by_hand = in_bool(kept, "by_hand");
}

static json_t *build_way_back_json(const struct way_back *way)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:o, s:b, s:o}", "stage", way_stages[way->stage],
                     "patch", json_text(way->patch), "previous", json_text(way->previous), "backup",
                     json_text(way->backup), "era", json_number(way->era), "by_hand",
                     way->is_by_hand, "content", json_fingerprint(way->content));
}

static void parse_seen(const json_t *kept, struct life_seen *seen)
{
    text_fit(seen->name, sizeof seen->name, "%s", in_text(kept, "name"));
    seen->content = in_fingerprint(kept, "content");
    seen->era = (uint64_t)in_number(kept, "era");
}

static json_t *build_seen_json(const struct life_seen *seen)
{
    return json_pack("{s:o, s:o, s:o}", "name", json_text(seen->name), "content",
                     json_fingerprint(seen->content), "era", json_number(seen->era));
}

/* Reads the upgrade at a height. Earlier releases have this as a part of its own, with the
 * operator's version, and without the stage LIFE_FINAL. */
static void parse_upgrade(const json_t *kept, struct life *life)
{
    const char *stage = in_text(kept, "stage");
    bool is_installed = strcmp(stage, "installed") == 0;
    text_fit(life->upgrade.name, sizeof life->upgrade.name, "%s", in_text(kept, "name"));
    life->upgrade.height = (uint64_t)in_number(kept, "height");
    life->fingerprint = in_fingerprint(kept, "fingerprint");
    life->past_ns = in_number(kept, "past_ns");
    life->is_upgraded = is_installed || strcmp(stage, "done") == 0 || in_bool(kept, "replaces");
    if (strcmp(stage, "installing") == 0)
        life->owed = STEP_REINIT;
    else if (strcmp(stage, "stopping") == 0 || in_bool(kept, "is_requested"))
        life->owed = STEP_STOP;
    if (!json_object_get(kept, "target") ||
        (life->owed == STEP_NONE && !(is_installed && life->stage == LIFE_PROVEN)))
        return;
    life->stage = LIFE_FINAL;
    life->has_started = !in_bool(kept, "owes_start");
    text_fit(life->version, sizeof life->version, "%s", in_text(kept, "target"));
}

static json_t *build_upgrade_json(const struct life *life)
{
    const char *stage = life->owed == STEP_REINIT ? "installing" : "stopping";
    return json_pack("{s:o, s:o, s:s, s:b, s:o, s:I}", "name", json_text(life->upgrade.name),
                     "height", json_number(life->upgrade.height), "stage",
                     life_owes_install(life) ? stage : "none", "replaces", life->is_upgraded,
                     "fingerprint", json_fingerprint(life->fingerprint), "past_ns",
                     (json_int_t)life->past_ns);
}

/* Releases before 0.3.0 have used the time of their own file for `past_ns`. */
static void load_earlier_upgrade(const char *dir, struct life *life)
{
    char path[PATH_MAX];
    json_t *kept = record_load_part(dir, RECORD_HEIGHT);
    parse_upgrade(kept, life);
    snprintf(path, sizeof path, "%s/height.json", dir);
    life->past_ns = life->past_ns ? life->past_ns : disk_read_mtime_ns(path);
    json_decref(kept);
}

static void parse_life(const json_t *kept, struct life *life)
{
    *life = (struct life){.has_started = in_bool(kept, "started"),
                          .wants_return = in_bool(kept, "wants_return"),
                          .has_switched = in_bool(kept, "switched"),
                          .replaced_content = in_fingerprint(kept, "replaced_content")};
    for (enum life_stage stage = LIFE_PROVEN; stage < LIFE_STAGE_COUNT; stage++)
        if (strcmp(in_text(kept, "stage"), stages[stage]) == 0)
            life->stage = stage;
    if (life_keeps_previous(life) && strcmp(in_text(kept, "subject"), "data") == 0)
        life->subject = LIFE_OF_DATA;
    text_fit(life->version, sizeof life->version, "%s", in_text(kept, "target"));
    parse_way_back(json_object_get(kept, "way_back"), &life->way_back);
    parse_seen(json_object_get(kept, "seen"), &life->seen);
    parse_upgrade(json_object_get(kept, "upgrade"), life);
}

/* Fills `record` from the JSON of owner.json. Missing keys get their defaults. */
static void parse_trial_record(const json_t *kept, struct trial_record *record)
{
    const json_t *budget = json_object_get(kept, "budget");
    int64_t health = in_number(kept, "health");
    *record = (struct trial_record){
        .account = {.budget = json_is_integer(budget) ? (uint64_t)json_integer_value(budget)
                                                      : VERDICT_NO_BUDGET,
                    .missed = (uint64_t)in_number(kept, "missed"),
                    .share_before = (uint32_t)in_number(kept, "share_before"),
                    .steady_share = (uint32_t)in_number(kept, "steady_share")},
        .jailed_until = {in_number(kept, "jailed_until_ms")},
        .has_signed_last = in_bool(kept, "signed_last"),
        .counted = height_at((uint64_t)in_number(kept, "counted")),
        .counted_at = {in_number(kept, "counted_ms")},
        .block_ms = in_number(kept, "block_ms"),
        .counts_from = {in_number(kept, "from_ms")},
        .rests_since = {in_number(kept, "maintenance_ms")},
        .health =
            health > 0 && health <= BACKUP_STUCK ? (enum backup_health)health : BACKUP_UNKNOWN,
        .given_up_at = height_at((uint64_t)in_number(kept, "given_up_at")),
        .ran_before = in_fingerprint(kept, "ran_before"),
        .is_waived = in_bool(kept, "waived"),
        .is_unrestored = in_bool(kept, "unrestored"),
        .is_failure_past = in_bool(kept, "failure_past"),
        .last_height = (uint64_t)in_number(kept, "upgrade_height"),
        .was_upgrade_due = in_bool(kept, "upgrade_due"),
        .replaced_height = (uint64_t)in_number(kept, "replaced_height"),
        .genesis_chain = in_fingerprint(kept, "genesis_chain"),
        .switched_to = in_fingerprint(kept, "switched_to")};
    for (size_t i = 0; i < GUARD_FAILED_MAX; i++)
        text_fit(record->failed[i], sizeof record->failed[i], "%s",
                 in_list(json_object_get(kept, "failed"), i));
}

/* Returns the trial's record as the JSON object that owner.json holds. */
static json_t *build_trial_json(const struct agent *agent)
{
    const struct trial_record *record = &agent->guard.trial.record;
    const struct life *life = &agent->owner.life;
    const struct verdict_account *account = &record->account;
    json_t *failed = json_array();
    for (size_t i = 0; i < GUARD_FAILED_MAX && *record->failed[i]; i++)
        json_array_append_new(failed, json_text(record->failed[i]));
    json_t *kept = json_pack(
        "{s:i, s:s, s:o, s:o?, s:o, s:i, s:b, s:o, s:I, s:I, s:I, s:i, s:b, s:b, s:o, "
        "s:o, s:I, s:b,"
        " s:i, s:o, s:b, s:b, s:b, s:o, s:o, s:o, s:o, s:b, s:o, s:o, s:o, s:o, s:I}",
        "version", 1, "stage", stages[life->stage], "target", json_text(life->version), "budget",
        account->budget == VERDICT_NO_BUDGET ? NULL : json_number(account->budget), "missed",
        json_number(account->missed), "share_before", (int)account->share_before, "signed_last",
        record->has_signed_last, "counted", json_number(record->counted.n), "counted_ms",
        (json_int_t)record->counted_at.ms, "from_ms", (json_int_t)record->counts_from.ms,
        "maintenance_ms", (json_int_t)record->rests_since.ms, "health", (int)record->health,
        "waived", record->is_waived, "wants_return", life->wants_return, "upgrade_height",
        json_number(record->last_height), "failed", failed, "jailed_until_ms",
        (json_int_t)record->jailed_until.ms, "switched", life->has_switched, "steady_share",
        (int)account->steady_share, "given_up_at", json_number(record->given_up_at.n), "started",
        life->has_started, "upgrade_due", record->was_upgrade_due, "unrestored",
        record->is_unrestored, "patched_at", json_number(agent->guard.trial.patched_at),
        "ran_before", json_fingerprint(record->ran_before), "switched_to",
        json_fingerprint(record->switched_to), "way_back", build_way_back_json(&life->way_back),
        "failure_past", record->is_failure_past, "upgrade", build_upgrade_json(life), "seen",
        build_seen_json(&life->seen), "replaced_content", json_fingerprint(life->replaced_content),
        "genesis_chain", json_fingerprint(record->genesis_chain), "block_ms",
        (json_int_t)record->block_ms);
    if (life->subject == LIFE_OF_DATA) {
        json_set(kept, "subject", json_string("data"));
        json_set(kept, "replaced_height", json_number(record->replaced_height));
    }
    return kept;
}

enum life_stage stored_read_life_stage(const char *dir)
{
    struct life life;
    json_t *kept = record_load_part(dir, RECORD_TRIAL);
    parse_life(kept, &life);
    json_decref(kept);
    return life.stage;
}

void guard_load_trial(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    json_t *kept = record_load_part(agent_dir(agent), RECORD_TRIAL);
    trial->is_loaded = json_is_object(kept);
    trial->lacks_budget = json_is_false(kept);
    parse_life(kept, &agent->owner.life);
    if (!json_object_get(kept, "upgrade"))
        load_earlier_upgrade(agent_dir(agent), &agent->owner.life);
    parse_trial_record(kept, &trial->record);
    agent->guard.trial.patched_at = (uint64_t)in_number(kept, "patched_at");
    trial->evidence.has_signed_last = trial->record.has_signed_last;
    json_decref(kept);
}

void guard_reserve_disk_space(const struct agent *agent)
{
    RIGHTS_OF_AGENT(agent_dir(agent));
    int OPENED folder = disk_folder(agent_dir(agent), NULL);
    int OPENED file = openat(folder, RESERVE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (file >= 0)
        (void)posix_fallocate(file, 0, RESERVE_BYTES);
}

bool guard_free_reserve(const struct agent *agent)
{
    return file_remove(agent_dir(agent), RESERVE);
}

void guard_save_trial(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    const char *dir = agent_dir(agent);
    if (!life_is_changing(&agent->owner.life))
        (void)guard_free_reserve(agent);
    trial->is_unsaved = !record_save_part(dir, RECORD_TRIAL, build_trial_json(agent), NULL);
    if (!trial->is_unsaved && trial->saved_ms == 0 && agent->owner.life.upgrade.height > 0)
        (void)!record_save_part(dir, RECORD_HEIGHT, NULL, NULL); /* that is taken over now */
    trial->is_loaded = true;
    trial->saved_ms = zclock_mono();
}

/* The first save of a run also takes over the records of earlier releases. */
void guard_refresh_saved_trial(struct agent *agent)
{
    struct guard_trial *trial = &agent->guard.trial;
    if (trial->saved_ms == 0 || !life_is_changing(&agent->owner.life)) {
        guard_save_trial(agent);
        return;
    }
    trial->is_unsaved =
        !record_save_part_aside(agent_dir(agent), RECORD_TRIAL, build_trial_json(agent));
    trial->saved_ms = zclock_mono();
}

/* An upgrade ends a trial, which frees the reserve. */
bool guard_check_room_for_upgrade(const struct agent *agent, struct fault *fault)
{
    return life_is_changing(&agent->owner.life) || record_has_room(agent_dir(agent)) ||
           fault_set(fault, GUARD_CANNOT_NOTE_UPGRADE);
}

void guard_set_failure_past(struct agent *agent, bool is_past)
{
    struct trial_record *record = &agent->guard.trial.record;
    if (record->is_failure_past == is_past)
        return;
    record->is_failure_past = is_past;
    guard_save_trial(agent);
}
