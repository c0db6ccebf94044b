#include "node/settings/snapshot.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/settings/internal.h"

#define SETTING_NAME_MAX 64

static const char *write_name(enum setting setting, char name[SETTING_NAME_MAX])
{
    snprintf(name, SETTING_NAME_MAX, "%s.%s", setting_row(setting)->section,
             setting_row(setting)->key);
    return name;
}

json_t *settings_make_snapshot(const struct settings *settings)
{
    json_t *snapshot = json_object();
    char name[SETTING_NAME_MAX];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const struct setting_value *value = &settings->values[i];
        if (!value->given)
            continue;
        json_t *entry = json_pack("{s:s, s:i, s:o}", "text", value->text, "source",
                                  (int)value->source, "where", json_text(value->where));
        if (!entry) {
            json_decref(snapshot);
            return NULL;
        }
        json_set(snapshot, write_name(i, name), entry);
    }
    return snapshot;
}

bool settings_apply_snapshot(struct settings *settings, const json_t *snapshot,
                             enum setting_source least, struct fault *fault)
{
    char name[SETTING_NAME_MAX];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const json_t *entry = json_object_get(snapshot, write_name(i, name));
        int64_t source = in_number(entry, "source");
        if (entry && source >= least && source <= SETTING_FROM_FLAG &&
            !setting_take(settings, i, in_text(entry, "text"), (enum setting_source)source,
                          in_text(entry, "where"), fault))
            return false;
    }
    return true;
}

bool setting_is_live(enum setting setting)
{
    return strcmp(setting_row(setting)->section, "limits") == 0 || setting == SETTING_AGENT_LOG ||
           setting == SETTING_AGENT_EXPECTED;
}
