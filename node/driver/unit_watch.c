/* Lists units over D-Bus (unit_watch.h). */
#include "node/driver/unit_watch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/driver/bus_unit.h"

#define ANSWER_MS 5000
#define SYSTEMD "org.freedesktop.systemd1"

struct unit_watch {
    char *address; /* a copy, since a reload replaces the settings */
    struct bus *bus;
    sd_bus_slot *question;
    char active[BUS_UNIT_NAME_MAX];
};

/* Keeps the first unit of the answer. After an error, what an earlier answer has shown stays. */
static int on_units_listed(sd_bus_message *answer, void *owner, sd_bus_error *unused)
{
    struct unit_watch *watch = owner;
    const char *name = "";
    (void)unused;
    watch->question = sd_bus_slot_unref(watch->question);
    if (sd_bus_message_get_error(answer) ||
        sd_bus_message_enter_container(answer, 'a', "(ssssssouso)") < 0)
        return 0;
    if (sd_bus_message_enter_container(answer, 'r', "ssssssouso") <= 0 ||
        sd_bus_message_read(answer, "s", &name) <= 0 || !bus_unit_name(name, watch->active))
        watch->active[0] = '\0';
    return 0;
}

static void on_bus_lost(void *owner, const char *text)
{
    struct unit_watch *watch = owner;
    (void)text;
    watch->question = sd_bus_slot_unref(watch->question);
}

/* Appends the states and the names to list. A unit that waits for its next try is "activating". */
static bool append_filters(sd_bus_message *call, const json_t *names)
{
    bool ok = sd_bus_message_append(call, "as", 3, "active", "activating", "reloading") >= 0 &&
              sd_bus_message_open_container(call, 'a', "s") >= 0;
    for (size_t i = 0; ok && i < json_array_size(names); i++)
        ok = sd_bus_message_append(call, "s", in_list(names, i)) >= 0;
    return ok && sd_bus_message_close_container(call) >= 0;
}

void unit_watch_ask(struct unit_watch *watch, const json_t *names)
{
    sd_bus_message *call = NULL;
    if (json_array_size(names) == 0) { /* systemd would list all units */
        watch->active[0] = '\0';
        return;
    }
    if (!bus_now(watch->bus))
        bus_connect(watch->bus);
    sd_bus *bus = bus_now(watch->bus);
    if (!bus || watch->question)
        return;
    if (sd_bus_message_new_method_call(bus, &call, SYSTEMD, "/org/freedesktop/systemd1",
                                       SYSTEMD ".Manager", "ListUnitsByPatterns") >= 0 &&
        append_filters(call, names))
        (void)sd_bus_call_async(bus, &watch->question, call, on_units_listed, watch, 0);
    sd_bus_message_unref(call);
    bus_flush(watch->bus);
}

const char *unit_watch_get_active(const struct unit_watch *watch)
{
    return watch->active;
}

struct unit_watch *unit_watch_create(zloop_t *loop, const char *address)
{
    struct unit_watch *watch = calloc(1, sizeof *watch);
    assert(watch);
    watch->address = address ? strdup(address) : NULL;
    watch->bus = bus_create(&(struct bus_config){.loop = loop,
                                                 .address = watch->address,
                                                 .answer_ms = ANSWER_MS,
                                                 .owner = watch,
                                                 .lost = on_bus_lost});
    return watch;
}

void unit_watch_destroy(struct unit_watch **pointer)
{
    struct unit_watch *watch = *pointer;
    if (!watch)
        return;
    sd_bus_slot_unref(watch->question);
    bus_destroy(&watch->bus);
    free(watch->address);
    free(watch);
    *pointer = NULL;
}
