/* Names the records in agent.dir that cannot be read, and keeps them aside before the agent writes
 * over them (damage.h). */
#include "node/state/damage.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "proto/base/shown.h"

#define VERSION 1
#define SIZE_LIMIT 262144
/* the only one that is not JSON: its version, two times and a boot id */
#define TEXT_RECORD "host-boot"
#define ASIDE_NAME_MAX 80

static const struct {
    const char *name, *content;
} records[] = {
    {"owner.json", "the requests, the trial with its budget and way back, and an agreed height"},
    {"key.json", "whether the key has signed elsewhere"},
    {"signing-state.json", "the highest signing state that the node has had"},
    {"trial.json", "the trial with its budget"},
    {"height.json", "the switch at a height"},
    {"agreed.json", "an agreed height"},
    {"failure.json", "why the node has failed"},
    {"services", "the other parts of a plan, and how far their installation is"},
    {"docker-start", "how the node was started inside its container"},
    {TEXT_RECORD, "whether this host was rebooted for agent.reboot_required"},
};
#define RECORD_COUNT (sizeof records / sizeof *records)

static const char *const suffixes[DAMAGE_COUNT] = {[DAMAGE_BROKEN] = "damaged",
                                                   [DAMAGE_LATER] = "later"};

static bool has_file(const struct agent *agent, const char *name)
{
    char byte;
    size_t size;
    bool is_missing = false;
    return file_load(agent_dir(agent), name, &byte, 1, &size, &is_missing, NULL) || !is_missing;
}

static enum damage judge_content(const char *text, size_t size)
{
    json_t *content = json_loadb(text, size, 0, NULL);
    enum damage damage = DAMAGE_NONE;
    if (!json_is_object(content))
        damage = DAMAGE_BROKEN;
    else if (in_number(content, "version") > VERSION)
        damage = DAMAGE_LATER;
    json_decref(content);
    return damage;
}

static enum damage judge_text(char *text, size_t size)
{
    char version[2], boot[2];
    text[size < SIZE_LIMIT ? size : SIZE_LIMIT - 1] = '\0';
    return sscanf(text, "%1[1] %*[-0-9] %*[-0-9] %1s", version, boot) == 2 ? DAMAGE_NONE
                                                                           : DAMAGE_BROKEN;
}

static void describe_damage(const char *name, enum damage damage, const char *content,
                            char text[FAULT_MAX])
{
    if (damage == DAMAGE_LATER)
        snprintf(text, FAULT_MAX,
                 "%s was written by a later version of stagger, and a copy is kept as %s.later: "
                 "this version might misread %s",
                 name, name, content);
    else
        snprintf(
            text, FAULT_MAX,
            "%s could not be read, and is kept as %s.damaged: what it said is unknown, that is %s",
            name, name, content);
}

/* Gives the record a second name, under which it stays when the agent replaces it. That works for a
 * file that cannot be opened too. */
static bool link_aside(const struct agent *agent, const char *name, enum damage damage)
{
    char path[PATH_MAX], aside[PATH_MAX];
    text_fit(path, sizeof path, "%s/%s", agent_dir(agent), name);
    text_fit(aside, sizeof aside, "%s.%s", path, suffixes[damage]);
    (void)unlink(aside);
    return link(path, aside) == 0;
}

void damage_check_file(struct agent *agent, const char *name, const char *content)
{
    char sentence[FAULT_MAX], *text = malloc(SIZE_LIMIT);
    struct fault fault = {""};
    size_t size = 0;
    bool is_missing = false;
    assert(text);
    bool is_read = file_load(agent_dir(agent), name, text, SIZE_LIMIT, &size, &is_missing, &fault);
    enum damage damage = DAMAGE_BROKEN;
    if (is_read)
        damage =
            strcmp(name, TEXT_RECORD) == 0 ? judge_text(text, size) : judge_content(text, size);
    free(text);
    if (is_missing || damage == DAMAGE_NONE)
        return;
    agent->guard.lacks_records |= damage == DAMAGE_BROKEN && !agent->journal;
    describe_damage(name, damage, content, sentence);
    if (link_aside(agent, name, damage))
        agent_say(agent, LEVEL_UNUSUAL, "%s%s%s", sentence, is_read ? "" : "; ", fault.text);
    else
        agent_say(agent, LEVEL_UNUSUAL, "%s cannot be read or kept aside, so this is unknown: %s",
                  name, content);
}

_Static_assert(RECORD_COUNT *DAMAGE_COUNT <= 32, "each record and damage has a bit");

static uint32_t get_bit(size_t record, enum damage damage)
{
    return UINT32_C(1) << (record * DAMAGE_COUNT + damage);
}

void damage_check_records(struct agent *agent)
{
    char aside[ASIDE_NAME_MAX];
    for (size_t i = 0; i < RECORD_COUNT; i++) {
        damage_check_file(agent, records[i].name, records[i].content);
        for (enum damage damage = DAMAGE_BROKEN; damage < DAMAGE_COUNT; damage++) {
            snprintf(aside, sizeof aside, "%s.%s", records[i].name, suffixes[damage]);
            if (has_file(agent, aside))
                agent->log.kept_aside |= get_bit(i, damage);
        }
    }
}

bool damage_find_next(const struct agent *agent, uint32_t *place, struct damaged_record *found)
{
    while (*place < RECORD_COUNT * DAMAGE_COUNT) {
        size_t i = *place / DAMAGE_COUNT;
        enum damage damage = (enum damage)(*place % DAMAGE_COUNT);
        ++*place;
        if (!(agent->log.kept_aside & get_bit(i, damage)))
            continue;
        snprintf(found->aside, sizeof found->aside, "%s.%s", records[i].name, suffixes[damage]);
        describe_damage(records[i].name, damage, records[i].content, found->text);
        if (has_file(agent, found->aside))
            return true;
    }
    return false;
}
