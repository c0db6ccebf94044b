/* Runs `stagger upgrade status --node`: the queries of upgrade_observer.c, and the roll call.
 *
 * Both use one event loop. The queries wait for their answers, which can take long during a halt,
 * but the roll call keeps running in the meantime, and --watch shows each of its changes at
 * once. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/wake.h"
#include "node/command/upgrade.h"
#include "node/rollcall/rollcall.h"

#define POLL_MS 3000 /* between two queries with --watch */

struct observer {
    struct upgrade_query query;
    const struct upgrade_observer_config *config;
    json_t *status; /* from the latest query; NULL: the first has not ended */
    bool has_roll_call, has_ended;
    struct wake *wake;
    bool is_waiting;
};

/* Returns a new status: that of the latest query, brought up to date by the roll call. During a
 * halt it is enough that a node answers, even if its application does not. */
static json_t *compose_status(const struct observer *observer)
{
    json_t *report = rollcall_get(observer->query.rollcall);
    json_t *status = observer->status ? json_copy(observer->status) : json_pack("{s:[]}", "nodes");
    if (report && observer->query.has_latest)
        upgrade_query_add_halt(&observer->query, in_number(report, "last_block"), status);
    if (in_bool(status, "ok"))
        json_set(status, ROLLCALL_KEY, report ? json_incref(report) : json_null());
    const char *unreadable = rollcall_explain_unreadable(observer->query.rollcall);
    if (in_bool(status, "ok") && *unreadable)
        json_set(status, "votes_error", json_text(unreadable));
    return status;
}

static void show_status(struct observer *observer)
{
    json_t *status = compose_status(observer);
    if (!observer->config->show(observer->config->owner, status))
        observer->has_ended = true;
    json_decref(status);
}

/* Ends the wait between two queries. */
static void on_wait_over(void *owner)
{
    struct observer *observer = owner;
    if (observer->is_waiting)
        (void)zloop_timer(observer->query.loop, 1, 1, loop_end, NULL);
    observer->is_waiting = false;
}

/* Shows the roll call, and has the nodes queried at once if a halt has begun or ended. */
static void on_rollcall_changed(void *owner)
{
    struct observer *observer = owner;
    bool has_roll_call = rollcall_get(observer->query.rollcall) != NULL;
    if (!observer->config->watches)
        return;
    if (has_roll_call && observer->query.has_latest && !observer->has_ended)
        show_status(observer);
    if (has_roll_call != observer->has_roll_call)
        on_wait_over(observer);
    observer->has_roll_call = has_roll_call;
}

static void wait_for_next_query(struct observer *observer)
{
    observer->is_waiting = true;
    wake_set(observer->wake, POLL_MS);
    while (observer->is_waiting)
        (void)zloop_start(observer->query.loop);
}

/* Queries and shows, once or until the output fails. Returns false if a URL is not valid. */
static bool query_until_done(struct observer *observer, struct fault *fault)
{
    for (;;) {
        json_t *status = upgrade_query_nodes(&observer->query, fault);
        if (!status)
            return false;
        json_decref(observer->status);
        observer->status = status;
        show_status(observer);
        if (observer->has_ended || !observer->config->watches)
            return true;
        wait_for_next_query(observer);
    }
}

static bool start_rollcall(struct observer *observer, struct fault *fault)
{
    const struct upgrade_observer_config *config = observer->config;
    struct settings *all =
        upgrade_make_node_settings(config->settings, config->urls, config->count, fault);
    const struct rollcall_config rollcall = {.loop = observer->query.loop,
                                             .settings = all,
                                             .changed = on_rollcall_changed,
                                             .owner = observer};
    observer->query.rollcall = all ? rollcall_create(&rollcall, fault) : NULL;
    settings_destroy(&all);
    if (observer->query.rollcall) /* until the kind of chain is known, it might idle */
        rollcall_run(observer->query.rollcall, &(struct rollcall_hints){.may_idle = true});
    return observer->query.rollcall != NULL;
}

bool upgrade_observe_nodes(const struct upgrade_observer_config *config, struct fault *fault)
{
    struct observer *observer = calloc(1, sizeof *observer);
    assert(observer);
    zsys_handler_set(NULL); /* the terminal's signals keep their usual meaning */
    observer->config = observer->query.config = config;
    observer->query.loop = zloop_new();
    assert(observer->query.loop);
    bool good = wake_open(&observer->wake, observer->query.loop, on_wait_over, observer, fault) &&
                start_rollcall(observer, fault) && query_until_done(observer, fault);
    rollcall_destroy(&observer->query.rollcall);
    wake_destroy(&observer->wake);
    zloop_destroy(&observer->query.loop);
    json_decref(observer->status);
    free(observer);
    return good;
}
