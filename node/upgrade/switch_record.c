/* Reads, advances and saves the record of a switch at a height (switch_record.h). */
#include "node/upgrade/switch_record.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/base/record_file.h"

static const char *const stages[] = {[SWITCH_NONE] = "none",
                                     [SWITCH_STOPPING] = "stopping",
                                     [SWITCH_INSTALLING] = "installing",
                                     [SWITCH_INSTALLED] = "installed",
                                     [SWITCH_DONE] = "done"};

/* Returns when the file was last written, in ns, or 0 if there is none. */
static int64_t read_written_ns(const char *folder, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    RIGHTS_FOR(path);
    return disk_read_mtime_ns(path);
}

struct switch_record switch_record_load(const char *dir)
{
    json_t *kept = record_load_part(dir, RECORD_HEIGHT);
    struct switch_record record = {.plan.height = (uint64_t)in_number(kept, "height"),
                                   .owes_start = in_bool(kept, "owes_start"),
                                   .replaces = in_bool(kept, "replaces"),
                                   .is_requested = in_bool(kept, "is_requested"),
                                   .fingerprint = in_fingerprint(kept, "fingerprint"),
                                   .past_ns = in_number(kept, "past_ns")};
    if (record.past_ns == 0) /* an earlier release has used the time of its own file */
        record.past_ns = read_written_ns(dir, "height.json");
    snprintf(record.plan.name, sizeof record.plan.name, "%s", in_text(kept, "name"));
    snprintf(record.target, sizeof record.target, "%s", in_text(kept, "target"));
    for (enum switch_stage stage = SWITCH_NONE; stage <= SWITCH_DONE; stage++)
        if (strcmp(in_text(kept, "stage"), stages[stage]) == 0)
            record.stage = stage;
    json_decref(kept);
    return record;
}

bool switch_record_save(const char *dir, const struct switch_record *record, struct fault *fault)
{
    json_t *kept = json_pack(
        "{s:o, s:I, s:s, s:b, s:b, s:b, s:o, s:o, s:I}", "name", json_text(record->plan.name),
        "height", (json_int_t)record->plan.height, "stage", stages[record->stage], "owes_start",
        record->owes_start, "replaces", record->replaces, "is_requested", record->is_requested,
        "target", json_text(record->target), "fingerprint", json_fingerprint(record->fingerprint),
        "past_ns", (json_int_t)record->past_ns);
    return record_save_part(dir, RECORD_HEIGHT, kept, fault) ||
           fault_within(fault, "the upgrade's progress cannot be noted");
}

int64_t switch_record_read_request_ns(const char *home)
{
    return read_written_ns(home, "data/" UPGRADE_INFO_FILE);
}

bool switch_record_is_about(const struct switch_record *record, const struct height_plan *plan)
{
    return record->stage != SWITCH_NONE && record->plan.height == plan->height &&
           strcmp(record->plan.name, plan->name) == 0;
}

bool switch_record_is_unfinished(const struct switch_record *record)
{
    return record->stage == SWITCH_STOPPING || record->stage == SWITCH_INSTALLING ||
           record->is_requested;
}

void switch_record_begin(struct switch_record *record, const struct height_plan *plan)
{
    if (!switch_record_is_about(record, plan) || record->stage == SWITCH_DONE)
        *record = (struct switch_record){.plan = *plan};
    record->replaces |= record->stage == SWITCH_INSTALLED;
    if (record->stage != SWITCH_INSTALLING)
        record->stage = SWITCH_STOPPING;
    record->owes_start = true;
}

void switch_record_begin_install(struct switch_record *record, uint64_t fingerprint)
{
    if (!record->is_requested && fingerprint > 0 && fingerprint != record->fingerprint)
        record->target[0] = '\0';
    if (fingerprint > 0)
        record->fingerprint = fingerprint;
    record->stage = SWITCH_INSTALLING;
    record->is_requested = false;
}
