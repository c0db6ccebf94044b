/* Loads and saves the notes about plans (notes.h). */
#include "node/upgrade/notes.h"

#include "node/base/json_value.h"

#define NOTES_NAME "plan-notes.json"

struct plan_notes plan_notes_load(const char *dir)
{
    json_t *all = dir ? json_load(dir, NOTES_NAME) : NULL;
    return (struct plan_notes){dir, all ? all : json_object()};
}

void plan_notes_free(struct plan_notes *notes)
{
    json_decref(notes->all);
    notes->all = NULL;
}

const json_t *plan_notes_get(const struct plan_notes *notes, const char *key)
{
    return json_object_get(notes->all, key);
}

bool plan_notes_put(struct plan_notes *notes, const char *key, json_t *note, struct fault *fault)
{
    struct fault unused;
    const json_t *before = plan_notes_get(notes, key);
    if (!notes->all || before == note || json_equal(before, note)) {
        json_decref(note);
        return true;
    }
    if (note)
        json_set(notes->all, key, note);
    else
        (void)json_object_del(notes->all, key);
    return json_save(notes->dir, NOTES_NAME, json_incref(notes->all), fault ? fault : &unused);
}
