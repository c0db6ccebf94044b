/* Reads and writes the record of an agreed height (agreed_record.h). */
#include "node/upgrade/agreed_record.h"

#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/record_file.h"

#define VERSION 1

static const char *const stages[] = {"none",   "planned",   "halted", "installed",
                                     "missed", "cancelled", NULL};
static const char *const settings[] = {"read", "edited", "loading", "overruled", NULL};
static const char *const runs[] = {"open", "held", "cleared", "stuck", NULL};
static const char *const sdks[] = {"not-asked", "unknown", "exits", "stays", NULL};
static const char *const proofs[] = {"none", "start", "query", NULL};

const char *agreed_name_stage(enum agreed_stage stage)
{
    return stages[stage];
}

const char *agreed_name_proof(enum agreed_proof proof)
{
    return proofs[proof];
}

/* Returns the index of the word under `key` in `words`, or 0 if it is none of them. */
static unsigned read_word(const json_t *object, const char *key, const char *const *words)
{
    for (unsigned i = 0; words[i]; i++)
        if (strcmp(in_text(object, key), words[i]) == 0)
            return i;
    return 0;
}

static json_t *encode_record(const struct agreed_record *record)
{
    return json_pack(
        "{s:i, s:o, s:o, s:s, s:s, s:s, s:b, s:b, s:s, s:o, s:o, s:s, s:i, s:I, s:{s:o, s:I, s:I},"
        " s:o}",
        "version", VERSION, "name", json_text(record->plan.name), "height",
        json_number(record->plan.height), "stage", stages[record->stage], "setting",
        settings[record->setting], "run", runs[record->run], "stays_down", record->stays_down,
        "is_repeated", record->is_repeated, "sdk", sdks[record->sdk], "written",
        json_number(record->written), "loaded", json_number(record->loaded), "proof",
        proofs[record->proof], "pid", record->pid, "cleared_ns", (json_int_t)record->cleared_ns,
        "last", "height", json_number(record->last.height), "made_ms",
        (json_int_t)record->last.made_ms, "busy_ms", (json_int_t)record->last.busy_ms, "policy",
        json_text(record->policy));
}

/* Releases up to 0.9.0 have stored flags in place of the two stages. */
static enum agreed_setting read_setting(const json_t *object)
{
    if (in_bool(object, "has_restarted"))
        return SETTING_IS_LOADING;
    if (in_bool(object, "is_stale"))
        return in_bool(object, "is_overruled") ? SETTING_IS_OVERRULED : SETTING_IS_EDITED;
    return read_word(object, "setting", settings);
}

/* A restart that one of those has found due still needs its evidence. */
static enum agreed_run read_run(const json_t *object)
{
    if (!in_bool(object, "is_stuck"))
        return read_word(object, "run", runs);
    return in_number(object, "loaded") == in_number(object, "height") &&
                   read_word(object, "stage", stages) == AGREED_PLANNED
               ? RUN_HELD
               : RUN_STUCK;
}

static struct announced_block read_block(const json_t *object)
{
    const struct announced_block block = {(uint64_t)in_number(object, "height"),
                                          in_number(object, "made_ms"),
                                          in_number(object, "busy_ms")};
    return in_number(object, "height") > 0 && block.made_ms > 0 ? block
                                                                : (struct announced_block){};
}

static struct agreed_record decode_record(const json_t *object)
{
    struct agreed_record record = {.stage = read_word(object, "stage", stages),
                                   .setting = read_setting(object),
                                   .run = read_run(object),
                                   .plan.height = (uint64_t)in_number(object, "height"),
                                   .stays_down = in_bool(object, "stays_down"),
                                   .is_repeated = in_bool(object, "is_repeated"),
                                   .sdk = read_word(object, "sdk", sdks),
                                   .written = (uint64_t)in_number(object, "written"),
                                   .loaded = (uint64_t)in_number(object, "loaded"),
                                   .proof = read_word(object, "proof", proofs),
                                   .pid = (int)in_number(object, "pid"),
                                   .cleared_ns = in_number(object, "cleared_ns"),
                                   .last = read_block(json_object_get(object, "last"))};
    snprintf(record.plan.name, sizeof record.plan.name, "%s", in_text(object, "name"));
    snprintf(record.policy, sizeof record.policy, "%s", in_text(object, "policy"));
    return record;
}

bool agreed_record_load(const char *dir, struct agreed_record *record, struct fault *fault)
{
    json_t *object = record_load_part(dir, RECORD_AGREED);
    *record = (struct agreed_record){.stage = AGREED_NONE};
    if (!object)
        return true;
    const struct agreed_record found = decode_record(object);
    bool good = in_number(object, "version") == VERSION && found.stage != AGREED_NONE &&
                *found.plan.name && in_number(object, "height") > 0;
    json_decref(object);
    if (!good)
        return fault_set(
            fault, "the record of an agreed height in %.200s is damaged, or of a newer stagger",
            dir);
    *record = found;
    return true;
}

bool agreed_record_save(const char *dir, const struct agreed_record *record, struct fault *fault)
{
    json_t *object = record->stage == AGREED_NONE ? NULL : encode_record(record);
    return record_save_part(dir, RECORD_AGREED, object, fault);
}

bool agreed_record_equals(const struct agreed_record *one, const struct agreed_record *other)
{
    json_t *first = encode_record(one), *second = encode_record(other);
    bool same = json_equal(first, second);
    json_decref(first);
    json_decref(second);
    return same;
}
