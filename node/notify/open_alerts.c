/* Keeps the alerts that /metrics shows (open_alerts.h). */
#include "node/notify/open_alerts.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/notify/queue_file.h"
#include "proto/base/encoding.h"
#include "proto/base/sha256.h"
#include "proto/base/shown.h"

#define FILE_NAME "open-alerts"
#define VERSION 1
#define SIZE_MAX_BYTES ((size_t)1 << 16)
#define RECEIVER (1u << RECEIVER_WEBHOOK) /* the only one, which stands for the metric */
#define SAVE_STEP_MS 10000 /* a restart loses at most so much of the time that a node has worked */

static const char *const stage_names[] = {[RELAPSE_NONE] = "none",
                                          [RELAPSE_FIRST] = "first",
                                          [RELAPSE_WATCHED] = "watched",
                                          [RELAPSE_OPEN] = "open"};

static void name_agent(const char *dir, char name[OPEN_ALERTS_AGENT_DIGITS + 1])
{
    char host[HOST_NAME_MAX + 1] = "", place[sizeof host + FILE_PATH_MAX];
    uint8_t hash[HASH_SIZE];
    (void)gethostname(host, sizeof host - 1);
    text_fit(place, sizeof place, "%s:%s", host, dir);
    sha256_compute(place, strlen(place), hash);
    hex_encode(hash, OPEN_ALERTS_AGENT_DIGITS / 2, name);
}

/* Takes a name as a label, unless it is empty. Returns whether the label has changed. */
static bool update_label(char label[MESSAGE_MONIKER_MAX], const char *name)
{
    char valid[MESSAGE_MONIKER_MAX];
    if (!*name || strcmp(label, text_utf8(name, valid, sizeof valid)) == 0)
        return false;
    text_fit(label, MESSAGE_MONIKER_MAX, "%s", valid);
    return true;
}

/* Reads the state of relapses, which earlier releases lack. The time without an agent brings the
 * end of the watch nearer, but no one has seen the node work in it. */
static struct relapse read_relapse(const json_t *object)
{
    struct relapse relapse = {.stage = RELAPSE_OPEN};
    int64_t counted_ms = in_number(object, "counted_ms"), saved_ms = in_number(object, "saved_ms");
    while (relapse.stage > RELAPSE_NONE &&
           strcmp(stage_names[relapse.stage], in_text(object, "stage")) != 0)
        relapse.stage--;
    if (counted_ms > 0)
        relapse.counted_ms = counted_ms < RELAPSE_MS ? counted_ms : RELAPSE_MS;
    if (relapse.stage == RELAPSE_WATCHED && saved_ms > 0 && saved_ms < zclock_time())
        relapse.counted_ms += zclock_time() - saved_ms;
    return relapse;
}

void open_alerts_load(struct open_alerts *alerts, const char *dir)
{
    char *text = malloc(SIZE_MAX_BYTES);
    bool is_missing = false;
    size_t size = 0;
    struct fault unused;
    assert(text);
    json_t *object = file_load(dir, FILE_NAME, text, SIZE_MAX_BYTES, &size, &is_missing, &unused)
                         ? json_loadb(text, size, 0, NULL)
                         : NULL;
    free(text);
    *alerts = (struct open_alerts){.updated_ms = zclock_mono()};
    name_agent(dir, alerts->origin.agent);
    if (in_number(object, "version") == VERSION) {
        (void)update_label(alerts->origin.chain_id, in_text(object, "chain_id"));
        (void)update_label(alerts->origin.moniker, in_text(object, "moniker"));
        queue_file_load_reported(&alerts->list, json_object_get(object, "told"));
        alerts->relapse = read_relapse(json_object_get(object, "relapse"));
    }
    json_decref(object);
}

static bool save_alerts(const struct open_alerts *alerts, const char *dir)
{
    struct fault unused; /* a full disk has an alert of its own */
    json_t *relapse =
        json_pack("{s:s, s:I, s:I}", "stage", stage_names[alerts->relapse.stage], "counted_ms",
                  (json_int_t)alerts->relapse.counted_ms, "saved_ms", (json_int_t)zclock_time());
    return light_save_json(dir, FILE_NAME,
                           json_pack("{s:i, s:s, s:s, s:o, s:o}", "version", VERSION, "chain_id",
                                     alerts->origin.chain_id, "moniker", alerts->origin.moniker,
                                     "told", queue_file_describe_reported(&alerts->list), "relapse",
                                     relapse),
                           &unused);
}

/* Opens or raises the alert about a concern, if that is due. Returns whether it did. */
static bool open_if_due(struct open_alerts *alerts, const struct concern *concern)
{
    struct audience audience = {.due = RECEIVER};
    for (enum message_kind kind = 0; kind < MESSAGE_KIND_COUNT; kind++)
        audience.routes[kind] = RECEIVER;
    struct reported_concern *reported = reported_open_if_due(&alerts->list, concern, &audience);
    if (!reported)
        return false;
    reported->sent_to = RECEIVER;
    reported->is_relapse = reported->is_outage && reported->kind != MESSAGE_HALTED &&
                           alerts->relapse.stage >= RELAPSE_WATCHED;
    return true;
}

/* Brings the state of relapses up to date. Returns whether that is worth saving. */
static bool follow_relapse(struct open_alerts *alerts, const struct concerns *all)
{
    const struct relapse before = alerts->relapse;
    const int64_t now_ms = zclock_mono();
    const struct relapse_facts facts = {.passed_ms = now_ms - alerts->updated_ms,
                                        .is_paged = reported_has_paged_outage(&alerts->list),
                                        .is_down = reported_shows_outage(all),
                                        .works = all->does_node_work};
    const struct relapse after = alerts->relapse = relapse_advance(before, &facts);
    alerts->updated_ms = now_ms;
    return after.stage != before.stage ||
           (after.stage == RELAPSE_OPEN &&
            after.counted_ms / SAVE_STEP_MS != before.counted_ms / SAVE_STEP_MS);
}

void open_alerts_update(struct open_alerts *alerts, const char *dir, const char *moniker,
                        const char *chain_id, struct concerns *all)
{
    alerts->is_unsaved |= update_label(alerts->origin.chain_id, chain_id);
    alerts->is_unsaved |= update_label(alerts->origin.moniker, moniker);
    alerts->is_unsaved |= follow_relapse(alerts, all);
    all->is_relapse_open = relapse_measure_left_ms(alerts->relapse) > 0;
    alerts->is_unsaved |= reported_close_ended(&alerts->list, all, NULL, NULL);
    for (uint32_t i = 0; i < all->count; i++)
        alerts->is_unsaved |= open_if_due(alerts, &all->list[i]);
    if (alerts->is_unsaved)
        alerts->is_unsaved = !save_alerts(alerts, dir);
}

static bool is_kept(const struct open_alerts *alerts, const struct reported_concern *alert)
{
    return relapse_measure_left_ms(alerts->relapse) > 0 && reported_stays_after_relapse(alert);
}

const struct reported_concern *open_alerts_find_kept(const struct open_alerts *alerts)
{
    for (uint32_t i = 0; i < alerts->list.count; i++)
        if (is_kept(alerts, &alerts->list.entries[i]))
            return &alerts->list.entries[i];
    return NULL;
}

bool open_alerts_is_recovered(const struct open_alerts *alerts,
                              const struct reported_concern *alert)
{
    return is_kept(alerts, alert) && alerts->relapse.counted_ms > 0;
}
