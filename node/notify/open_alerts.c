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
    *alerts = (struct open_alerts){};
    name_agent(dir, alerts->origin.agent);
    if (in_number(object, "version") == VERSION) {
        (void)update_label(alerts->origin.chain_id, in_text(object, "chain_id"));
        (void)update_label(alerts->origin.moniker, in_text(object, "moniker"));
        queue_file_load_reported(&alerts->list, json_object_get(object, "told"));
    }
    json_decref(object);
}

static bool save_alerts(const struct open_alerts *alerts, const char *dir)
{
    struct fault unused; /* a full disk has an alert of its own */
    return light_save_json(dir, FILE_NAME,
                           json_pack("{s:i, s:s, s:s, s:o}", "version", VERSION, "chain_id",
                                     alerts->origin.chain_id, "moniker", alerts->origin.moniker,
                                     "told", queue_file_describe_reported(&alerts->list)),
                           &unused);
}

/* Opens or raises the alert about a concern, if that is due. Returns whether it did. */
static bool open_if_due(struct open_alerts *alerts, const struct concern *concern)
{
    struct audience audience = {.due = RECEIVER &
                                       ~reported_list_covered_receivers(&alerts->list, concern)};
    for (enum message_kind kind = 0; kind < MESSAGE_KIND_COUNT; kind++)
        audience.routes[kind] = RECEIVER;
    struct reported_concern *reported = reported_open_if_due(&alerts->list, concern, &audience);
    if (!reported)
        return false;
    reported->sent_to = RECEIVER;
    return true;
}

void open_alerts_update(struct open_alerts *alerts, const char *dir, const char *moniker,
                        const char *chain_id, const struct concerns *all)
{
    alerts->is_unsaved |= update_label(alerts->origin.chain_id, chain_id);
    alerts->is_unsaved |= update_label(alerts->origin.moniker, moniker);
    alerts->is_unsaved |= reported_close_ended(&alerts->list, all, NULL, NULL);
    for (uint32_t i = 0; i < all->count; i++)
        alerts->is_unsaved |= open_if_due(alerts, &all->list[i]);
    if (alerts->is_unsaved)
        alerts->is_unsaved = !save_alerts(alerts, dir);
}
