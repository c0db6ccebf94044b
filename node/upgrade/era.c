/* Watches which version follows the chain in which era, for the rules of coord/era.h. */
#include <string.h>

#include "node/base/disk.h"
#include "node/base/recent.h"
#include "node/backup/fingerprint.h"
#include "node/home/halt_settings.h"
#include "node/upgrade/internal.h"
#include "proto/base/text.h"

#define PAST_BLOCKS 2 /* after an upgrade's own, of which the old version can have one */
#define NOTE_MS 10000 /* between two looks at the folder of a version that keeps running */

/* Writes the path of the version's binary, if cosmovisor's folders have one. */
static bool find_binary(const struct agent *agent, const char *version,
                        char path[COSMOVISOR_PATH_MAX])
{
    struct cosmovisor tree;
    return *version && runtime_traits(agent->runtime)->uses_tree &&
           cosmovisor_find(&tree, agent->settings, NULL) &&
           cosmovisor_binary(&tree, version, path, NULL);
}

/* Returns the fingerprint of the version's folder or image, or 0 if it has neither. Release 0.3.0
 * has listed a folder by the inode and time of its binary. */
static uint64_t fingerprint_content(const struct agent *agent, const char *version)
{
    const struct era_versions *versions = &agent->owner.versions;
    char path[COSMOVISOR_PATH_MAX];
    if (!find_binary(agent, version, path))
        return *version && runtime_traits(agent->runtime)->takes_image ? text_hash(version) : 0;
    uint64_t content = fingerprint_read_version(path), file = disk_fingerprint_file(path);
    bool is_listed_as_file =
        era_knows_version(versions, file) && !era_knows_version(versions, content);
    return content == 0 || is_listed_as_file ? file : content;
}

/* Returns a number that stands for the version that runs, or 0. The operator's commands do not tell
 * what they have installed, so the trial's name has to do; one without a digit, such as "latest",
 * names no particular version. No request is refused by that. */
static uint64_t fingerprint_running_version(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const char *version = runtime_version(agent->runtime);
    if (!*version && life->stage == LIFE_ON_TRIAL && !life->has_switched)
        version = life->version;
    uint64_t content = fingerprint_content(agent, version);
    return content == 0 && strpbrk(version, "0123456789") ? text_hash(version) : content;
}

/* Notes that the running version follows the chain. If it is listed by its file, it gets the
 * fingerprint of its content. */
static void note_running_version(struct agent *agent)
{
    struct owner_record *owner = &agent->owner;
    char path[COSMOVISOR_PATH_MAX];
    bool has_binary = find_binary(agent, runtime_version(agent->runtime), path);
    uint64_t file = has_binary ? disk_fingerprint_file(path) : 0;
    if (has_binary && era_knows_version(&owner->versions, file))
        owner->requests.has_changed |=
            era_rename_version(&owner->versions, file, fingerprint_read_version(path));
    owner->requests.has_changed |=
        era_note_version(&owner->versions, fingerprint_running_version(agent), owner->requests.era);
}

/* Returns whether the headers that would show the era's upgrade as executed have been read (E3). */
static bool has_read_first_headers(const struct agent *agent)
{
    return agent->upgrade->timed ||
           agent->owner.versions.watch.height > agent->owner.requests.era + PAST_BLOCKS;
}

bool era_has_node_entered(const struct agent *agent)
{
    const struct height proven =
        height_before(height_at(vitals_get_height(&agent->vitals)), PAST_BLOCKS);
    uint64_t era = agent->owner.requests.era;
    if (!agent_is_ready(agent) || !agent->vitals.run.answers || agent->node.step != STEP_NONE ||
        proven.n == 0)
        return false;
    if (!agent->upgrade->timed)
        return proven.n > era;
    const struct view_pulse *pulse = view_pulse(agent_view(agent), proven);
    return pulse && (uint64_t)pulse->time.ms / 1000 >= era;
}

/* Returns whether the version was noted a moment ago, in this era and this run of the node. */
static bool is_noted_lately(const struct agent *agent)
{
    int64_t seen_ms = agent->upgrade->era_seen_ms;
    return is_recent(seen_ms, NOTE_MS) && agent->upgrade->era_seen == agent->owner.requests.era &&
           seen_ms > agent->vitals.run.began_ms;
}

void era_follow_node(struct agent *agent)
{
    struct owner_record *owner = &agent->owner;
    const struct query_plan *plan = plan_find_passed_switch(agent);
    int64_t rose_ms = agent->vitals.run.rose_ms;
    if (!agent->runtime || agent_node_is_upgrading(agent))
        return;
    if (plan)
        requests_enter_era(&owner->requests, (uint64_t)plan->upgrade_time_s);
    if (rose_ms <= agent->upgrade->era_seen_ms || is_noted_lately(agent) ||
        !era_has_node_entered(agent) || !has_read_first_headers(agent))
        return;
    agent->upgrade->era_seen_ms = rose_ms;
    agent->upgrade->era_seen = owner->requests.era;
    note_running_version(agent);
}

bool era_has_running_version(const struct agent *agent)
{
    return era_has_version(&agent->owner.versions, fingerprint_running_version(agent),
                           agent->owner.requests.era);
}

bool era_is_running_version_earlier(const struct agent *agent)
{
    return agent->runtime &&
           era_comes_after_version(&agent->owner.versions, fingerprint_running_version(agent),
                                   agent->owner.requests.era);
}

bool era_is_version_earlier(const struct agent *agent, const char *version)
{
    return era_comes_after_version(&agent->owner.versions, fingerprint_content(agent, version),
                                   agent->owner.requests.era);
}

bool era_rules_out_version(const struct agent *agent, const char *version)
{
    uint64_t era = agent->owner.requests.era, height = vitals_get_height(&agent->vitals);
    bool has_returned = !agent->upgrade->timed && ((height > 0 && height < era) ||
                                                   halt_settings_skip_height(agent->settings, era));
    return !has_returned &&
           era_has_ended_for(&agent->owner.versions, fingerprint_content(agent, version));
}
