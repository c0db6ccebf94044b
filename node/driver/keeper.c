/* Reads and changes the restart policy of the node's container or unit (keeper.h). */
#include "node/driver/keeper.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/docker/body.h"
#include "node/docker/docker.h"
#include "node/docker/pair.h"
#include "node/driver/bus_unit.h"
#include "node/driver/driver.h"

#define ANSWER_MS 5000

struct keeper {
    enum runtime_keeper kind;
    char name[BUS_UNIT_NAME_MAX]; /* of the container or the unit */
    struct keeper_facts facts;
    struct fault refusal; /* of the latest change; "" if it was accepted */
    struct docker *docker;
    struct docker_call *call;
    struct bus *bus;
    struct bus_unit unit;
};

/* Ends a look that has failed. What an earlier one has seen stays. */
static void record_failure(struct keeper *keeper, const char *text)
{
    keeper->facts.restarts |= !keeper->facts.is_known;
    keeper->facts.is_known = true;
    (void)fault_set(&keeper->facts.trouble, "%s", text);
}

/* A node that is stopped or halts exits with 0, or with 128 and a signal's number. Docker gives
 * 255 to a container that a power cut has ended. */
static bool is_status_of_crash(int64_t status)
{
    return (status > 0 && status < 128) || status == 255;
}

/* --- Docker --- */

/* Returns whether a word or variable in the list mentions the option, even within a shell's
 * line. */
static bool mentions_halt_height(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *word = in_list(list, i), *variable = strcasestr(word, "_HALT_HEIGHT=");
        if (strstr(word, "--halt-height") || (variable && variable[strlen("_HALT_HEIGHT=")]))
            return true;
    }
    return false;
}

static void on_container_inspected(void *owner, const struct docker_reply *reply)
{
    struct keeper *keeper = owner;
    struct docker_container container;
    struct fault fault;
    if (!reply->ok || !docker_container_read(reply->body, &container, &fault)) {
        record_failure(keeper, reply->ok ? fault.text : reply->text);
        return;
    }
    const json_t *config = json_object_get(reply->body, "Config");
    keeper->facts = (struct keeper_facts){
        .is_known = true,
        .restarts = strcmp(container.restart, KEEPER_POLICY_OFF) != 0,
        .can_change = !*keeper->refusal.text,
        .sets_halt_height = mentions_halt_height(json_object_get(config, "Entrypoint")) ||
                            mentions_halt_height(json_object_get(config, "Cmd")) ||
                            mentions_halt_height(json_object_get(config, "Env")),
        .has_crashed = !container.running && is_status_of_crash(container.exit_code),
        .trouble = keeper->refusal};
    snprintf(keeper->facts.policy, sizeof keeper->facts.policy, "%s", container.restart);
}

static void on_policy_set(void *owner, const struct docker_reply *reply)
{
    struct keeper *keeper = owner;
    (void)fault_set(&keeper->refusal, "%s", reply->ok ? "" : reply->text);
    keeper_look(keeper);
}

void keeper_set_policy(struct keeper *keeper, const char *policy)
{
    if (!keeper->docker || !keeper->facts.is_known)
        return;
    docker_cancel(&keeper->call); /* looks can follow each other without a gap */
    const struct docker_request request = {.method = "POST",
                                           .body = docker_body_restart(policy),
                                           .owner = keeper,
                                           .done = on_policy_set};
    keeper->facts.is_known = false;
    docker_send(keeper->docker, &keeper->call, &request, "/containers/%s/update", keeper->name);
}

/* --- systemd --- */

/* Returns whether this Restart= leaves a service alone that exits with any status. */
static bool ignores_exit_status(const char *policy)
{
    static const char *const policies[] = {"no", "on-abnormal", "on-abort", "on-watchdog"};
    for (size_t i = 0; i < sizeof policies / sizeof *policies; i++)
        if (strcmp(policy, policies[i]) == 0)
            return true;
    return false;
}

static void on_unit_seen(void *owner, bool ok, const char *text)
{
    struct keeper *keeper = owner;
    const struct bus_unit_state *unit = &keeper->unit.state;
    const char *policy = unit->restart;
    if (!ok) {
        record_failure(keeper, text);
        return;
    }
    keeper->facts = (struct keeper_facts){.is_known = true,
                                          .restarts = !ignores_exit_status(policy),
                                          .has_crashed = strcmp(unit->result, "exit-code") == 0 &&
                                                         is_status_of_crash(unit->exit_status)};
    snprintf(keeper->facts.policy, sizeof keeper->facts.policy, "%s", policy);
}

static void on_unit_changed(void *owner)
{
    (void)owner; /* the next look shows it */
}

static void on_bus_lost(void *owner, const char *text)
{
    struct keeper *keeper = owner;
    bus_unit_end(&keeper->unit);
    record_failure(keeper, text);
}

static void look_at_unit(struct keeper *keeper)
{
    if (!bus_now(keeper->bus))
        bus_connect(keeper->bus);
    if (bus_now(keeper->bus) && !keeper->unit.look)
        bus_unit_look(&keeper->unit);
}

/* --- both --- */

void keeper_look(struct keeper *keeper)
{
    const struct docker_request request = {.owner = keeper, .done = on_container_inspected};
    if (keeper->bus)
        look_at_unit(keeper);
    else if (!keeper->docker)
        keeper->facts =
            (struct keeper_facts){.is_known = true, .restarts = keeper->kind != KEEPER_PROCESS};
    else if (!keeper->call)
        docker_send(keeper->docker, &keeper->call, &request, "/containers/%s/json", keeper->name);
}

void keeper_forget(struct keeper *keeper)
{
    keeper->facts = (struct keeper_facts){.is_known = false};
    keeper->refusal.text[0] = '\0';
}

const struct keeper_facts *keeper_get_facts(const struct keeper *keeper)
{
    return &keeper->facts;
}

struct keeper *keeper_create(zloop_t *loop, const struct settings *settings)
{
    const char *container = settings_text(settings, SETTING_DOCKER_CONTAINER),
               *unit = settings_text(settings, SETTING_SYSTEMD_UNIT);
    struct keeper *keeper = calloc(1, sizeof *keeper);
    struct fault checked_by_driver;
    assert(keeper);
    keeper->kind = runtime_driver(settings)->keeper;
    if (keeper->kind == KEEPER_CONTAINER && container) {
        snprintf(keeper->name, sizeof keeper->name, "%s", container);
        keeper->docker = docker_create(loop, settings_text(settings, SETTING_DOCKER_SOCKET),
                                       ANSWER_MS, &checked_by_driver);
    } else if (keeper->kind == KEEPER_UNIT && unit && bus_unit_name(unit, keeper->name)) {
        keeper->bus =
            bus_create(&(struct bus_config){.loop = loop,
                                            .address = settings_text(settings, SETTING_SYSTEMD_BUS),
                                            .answer_ms = ANSWER_MS,
                                            .owner = keeper,
                                            .lost = on_bus_lost});
        keeper->unit = (struct bus_unit){.bus = keeper->bus,
                                         .name = keeper->name,
                                         .owner = keeper,
                                         .looked = on_unit_seen,
                                         .stirred = on_unit_changed};
    }
    return keeper;
}

void keeper_destroy(struct keeper **pointer)
{
    struct keeper *keeper = *pointer;
    if (!keeper)
        return;
    bus_unit_end(&keeper->unit);
    bus_destroy(&keeper->bus);
    docker_destroy(&keeper->docker);
    free(keeper);
    *pointer = NULL;
}
