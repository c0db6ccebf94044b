/* The desk: requests from the socket to whoever answers them. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "coord/need.h"
#include "node/agent/boot_pause.h"
#include "node/agent/check_answer.h"
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/recorder.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/recent.h"
#include "node/state/need.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/report.h"
#include "node/upgrade/upgrade.h"
#include "node/backup/backup_run.h"
#include "node/vitals/writer.h"

#define BLOCKS_WAIT_MS (NEED_ANSWER_MS + 500) /* so that a question without an answer is late */
#define UPGRADE_WAIT_MS 8000 /* a plan and its votes take several questions in a row */
#define BLOCKS_AGAIN_MS 10
#define PLAN_FRESH_MS 500

/* --- requests for which the agent reads its facts again --- */

static void carry_out_urgent_request(struct agent *agent)
{
    struct control_client *client = agent->desk->urgent.client;
    const struct agent_request request = agent->desk->urgent.request;
    agent->desk->urgent.client = NULL;
    if (!client)
        return;
    if (agent_is_ready(agent))
        agent_show_head(agent);
    if (agent_request_skips_turn(&request))
        agent_tell_node(agent);
    if (request.question == ASK_UPGRADE)
        control_answer(client, upgrade_command(agent, agent_upgrade_words[request.upgrade]));
    else
        agent_operator(agent, client, &request);
}

static bool can_read_own_node(const struct agent *agent)
{
    return agent->feed && agent_is_ready(agent) && agent->vitals.run.answers;
}

static bool are_blocks_outdated(const struct agent *agent, int64_t since_ms)
{
    return can_read_own_node(agent) && (agent->vitals.run.answered_ms < since_ms ||
                                        agent_has_unread_blocks(agent) ||
                                        agent_is_need_unknown(agent));
}

/* Returns whether the chain's rule for jail, as last read, refuses the time of this request. */
static bool does_jail_refuse(const struct agent *agent, const struct agent_request *request)
{
    int64_t expected_ms = request->expected_ms != EXPECTED_UNSAID
                              ? request->expected_ms
                              : settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    return (request->question == ASK_REBOOT || request->question == ASK_PAUSE) &&
           settings_watches_only(agent->settings) &&
           expected_ms > agent_tolerated_downtime_ms(agent) / 2;
}

/* Returns whether the binary of the next upgrade is in this state. */
static bool is_next_binary(const struct agent *agent, enum ready_state state)
{
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    bool is_in_state = upgrade.binary == state;
    report_release(&upgrade);
    return is_in_state;
}

/* Has the plan read by a question that begins at `since_ms` or later, and then its binary tested.
 * Returns whether that is still in progress. */
static bool refresh_upgrade(struct agent *agent, int64_t since_ms)
{
    bool reads_chain = agent->turn.started && !agent->instance.suspended && !agent->follow.blind;
    if (reads_chain && agent->queries.plan_asked_ms < since_ms)
        agent_ask_plan(agent);
    if (reads_chain && agent->queries.plan_ticket != 0)
        return true;
    if (!agent->runtime)
        return false;
    upgrade_poll(agent);
    return is_next_binary(agent, READY_TESTING);
}

/* Carries the request out once its facts are newer than itself. A node that hangs must not prevent
 * its own repair, so that wait has an end. */
static void await_latest_facts(void *owner)
{
    struct agent *agent = owner;
    int64_t since_ms = agent->desk->urgent.since_ms;
    bool is_upgrade = agent->desk->urgent.request.question == ASK_UPGRADE;
    bool awaits_rule =
        agent->queries.self_ticket != 0 && does_jail_refuse(agent, &agent->desk->urgent.request);
    bool is_outdated = is_upgrade ? refresh_upgrade(agent, since_ms)
                                  : awaits_rule || are_blocks_outdated(agent, since_ms);
    int64_t limit_ms = is_upgrade ? UPGRADE_WAIT_MS : BLOCKS_WAIT_MS;
    if (look_is_awaited(&agent->look) ||
        (is_outdated && stall_measure_awake_ms(since_ms) < limit_ms))
        wake_set(agent->desk->urgent.wake, BLOCKS_AGAIN_MS);
    else
        carry_out_urgent_request(agent);
}

static void keep_until_facts_are_read(struct agent *agent, struct control_client *client,
                                      const struct agent_request *request)
{
    agent->desk->urgent.client = client;
    agent->desk->urgent.request = *request;
    agent->desk->urgent.since_ms = zclock_mono();
    wake_set(agent->desk->urgent.wake, BLOCKS_AGAIN_MS);
}

/* Answers an order about an upgrade, or keeps it and returns NULL. `go` and `retry` usually follow
 * a vote or a `prepare` within seconds, so the plan and its binary are looked at first. */
static json_t *take_upgrade_order(struct agent *agent, struct control_client *client,
                                  const struct agent_request *request)
{
    const char *word = agent_upgrade_words[request->upgrade];
    carry_out_urgent_request(agent);
    if (!settings_chain(agent->settings)->plans_have_time ||
        (strcmp(word, "go") != 0 && strcmp(word, "accept-loss") != 0 && strcmp(word, "retry") != 0))
        return upgrade_command(agent, word);
    json_decref(upgrade_command(agent, "repeat-test"));
    keep_until_facts_are_read(agent, client, request);
    return NULL;
}

/* Passes commands on in their order. One that skips its turn is refused if the chain needs the
 * node, and an idle agent's view can be seconds old, so the latest blocks are read for it first.
 * The rule for jail can be a minute old, so it is read again before it refuses a request. */
static void take_command(struct agent *agent, struct control_client *client,
                         const struct agent_request *request)
{
    carry_out_urgent_request(agent);
    bool needs_rule = can_read_own_node(agent) && does_jail_refuse(agent, request);
    if (!needs_rule && (!agent_request_skips_turn(request) || !can_read_own_node(agent))) {
        agent_operator(agent, client, request);
        return;
    }
    if (needs_rule)
        agent_ask_self(agent);
    keep_until_facts_are_read(agent, client, request);
    feed_look(agent->feed);
    if (vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_IDLES)
        writer_ask_peers(agent);
}

/* Has the plan and a missing version looked for again, unless that was done a moment ago. The answer
 * says whether to ask again. A node in a halt can leave such a question open. */
static json_t *look_at_upgrade_again(struct agent *agent)
{
    const bool can_read =
        can_read_own_node(agent) && !agent->instance.suspended && !agent->follow.halted;
    const bool is_fresh = is_recent(agent->queries.plan_asked_ms, PLAN_FRESH_MS) ||
                          is_recent(agent_facts(agent)->plan_at.read_ms, PLAN_FRESH_MS);
    if (can_read && !is_fresh)
        agent_ask_plan(agent);
    const bool awaits_image = agent->runtime && upgrade_look_for_image(agent);
    return json_pack("{s:b, s:b}", "ok", 1, "asking",
                     awaits_image || (can_read && agent->queries.plan_ticket != 0));
}

/* --- all requests --- */

/* Returns whether the answer neither permits nor changes anything. */
static bool does_only_report(enum agent_question question)
{
    return question == ASK_STATUS || question == ASK_WAIT || question == ASK_TURNS ||
           question == ASK_EXPLAIN || question == ASK_CHECK;
}

/* NULL: the client waits, or the operator's command answers it. */
static json_t *answer(struct agent *agent, struct control_client *client,
                      const struct agent_request *request)
{
    if (!does_only_report(request->question))
        agent_prove_blocks_for_command(agent);
    switch (request->question) {
    case ASK_STATUS:
        if (request->check)
            return look_at_upgrade_again(agent);
        if (agent->runtime && (is_next_binary(agent, READY_ABSENT) || is_next_binary(agent, READY_UNFIT)))
            upgrade_poll(agent); /* the operator might have brought one a moment ago */
        agent_notifications_end_pages(agent);
        if (!request->watch)
            return agent_status(agent);
        agent_wait(agent, (struct agent_waiter){.client = client, .watch = true});
        return NULL;
    case ASK_WAIT:
        agent_wait(agent, (struct agent_waiter){.client = client, .goal = request->goal});
        return NULL;
    case ASK_OK_TO_STOP:
        return agent_ok_to_stop(agent, request);
    case ASK_TURNS:
        return agent_turns(agent);
    case ASK_EXPLAIN:
        return agent_explain(agent, (uint64_t)request->epoch);
    case ASK_CHECK:
        return agent_answer_check(agent);
    case ASK_FORGET:
        return agent_ask_forget(agent);
    case ASK_UPGRADE:
        return take_upgrade_order(agent, client, request);
    case ASK_AGREE:
        return agreed_take_plan(agent, request->target, (uint64_t)request->height,
                                request->stays_down, request->check);
    case ASK_PREPARE:
        return agent_order(agent, client, request);
    case ASK_SIGNING_STATE:
        return agent_choose_signing_state(agent, request->choice);
    default:
        if (agent_brings_mended_version(agent, request))
            return agent_take_mended_version(agent, client, request);
        take_command(agent, client, request);
        return NULL;
    }
}

static bool read_request(const struct control_client *client, const json_t *object,
                         struct agent_request *request, struct fault *fault)
{
    if (!agent_request_read(object, request, fault))
        return false;
    request->caller.serial = control_get_serial(client);
    request->caller.uid = control_get_uid(client);
    request->caller.command = agent_request_name(request);
    return true;
}

static void on_answered(void *owner, struct control_client *client, const json_t *object,
                        const json_t *answered)
{
    struct agent_request request;
    struct fault unused;
    if (read_request(client, object, &request, &unused))
        recorder_take_answer(owner, &request, answered);
}

static void take_request(struct agent *agent, struct control_client *client, const json_t *object)
{
    struct agent_request request;
    struct fault fault;
    assert(!agent->turn.stepping);
    if (agent_is_ready(agent))
        agent_show_head(agent); /* the answer is of now, however long the core has slept */
    json_t *answered = read_request(client, object, &request, &fault)
                           ? answer(agent, client, &request)
                           : json_refusal(COMMAND_USAGE, "bad-request", "%s", fault.text);
    if (answered)
        control_answer(client, answered);
}

/* Holds a request that comes after a stall: its answer must not rest on what was seen before. */
static void on_request(void *owner, struct control_client *client, const json_t *object)
{
    struct agent *agent = owner;
    struct agent_desk *desk = agent->desk;
    if (desk->held_count == 0 && !look_is_awaited(&agent->look)) {
        take_request(agent, client, object);
        return;
    }
    assert(desk->held_count < CONTROL_CLIENTS_MAX);
    desk->held[desk->held_count++] = (struct held_request){client, json_deep_copy(object)};
}

/* Takes a request out of those that are held. The caller owns its object. */
static struct held_request remove_held_request(struct agent_desk *desk, uint32_t index)
{
    const struct held_request held = desk->held[index];
    desk->held_count--;
    memmove(&desk->held[index], &desk->held[index + 1], (desk->held_count - index) * sizeof held);
    return held;
}

void agent_take_held_requests(struct agent *agent)
{
    while (agent->desk->held_count > 0 && !look_is_awaited(&agent->look)) {
        const struct held_request held = remove_held_request(agent->desk, 0);
        take_request(agent, held.client, held.object);
        json_decref(held.object);
    }
}

static void on_gone(void *owner, struct control_client *client)
{
    struct agent_desk *desk = ((struct agent *)owner)->desk;
    for (uint32_t i = 0; i < desk->held_count; i++)
        if (desk->held[i].client == client)
            json_decref(remove_held_request(desk, i).object);
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++)
        if (desk->waiters[i].client == client)
            desk->waiters[i].client = NULL;
    if (desk->checking == client)
        desk->checking = NULL;
    if (desk->next_client == client)
        desk->next_client = NULL;
    if (desk->urgent.client == client)
        desk->urgent.client = NULL;
    boot_pause_poll(owner);
}

/* Takes the request of a withdrawn restart again, with the command that waits for it. */
static void ask_for_turn(struct agent *agent)
{
    struct agent_desk *desk = agent->desk;
    for (int i = 0; !desk->next_client && i < CONTROL_CLIENTS_MAX; i++) {
        struct agent_waiter *waiter = &desk->waiters[i];
        if (waiter->client && waiter->awaits_restart && waiter->own == COMMAND_REBOOT) {
            desk->next_client = waiter->client;
            desk->next = desk->restart.request;
            waiter->client = NULL;
            agent_resume_check(agent);
            return;
        }
    }
    json_decref(agent_order(agent, NULL, &desk->restart.request));
}

bool agent_control_start(struct agent *agent, struct fault *fault)
{
    char path[CONTROL_PATH_MAX];
    const struct control_config config = {.loop = agent->loop,
                                          .path = path,
                                          .owner = agent,
                                          .request = on_request,
                                          .answered = on_answered,
                                          .gone = on_gone,
                                          .kept = agent->config.socket};
    if (!control_path(agent->settings, path, fault))
        return false;
    agent->desk = calloc(1, sizeof *agent->desk);
    assert(agent->desk);
    agent->desk->restart.ask_for_turn = ask_for_turn;
    agent->desk->control = control_create(&config, fault);
    return agent->desk->control != NULL &&
           wake_open(&agent->desk->urgent.wake, agent->loop, await_latest_facts, agent, fault) &&
           wake_open(&agent->desk->naming, agent->loop, agent_await_version_name, agent, fault);
}

void agent_control_stop(struct agent *agent)
{
    if (!agent->desk)
        return;
    agent_wait_end(agent);
    while (agent->desk->held_count > 0)
        json_decref(remove_held_request(agent->desk, 0).object);
    backup_run_stop(&agent->desk->measuring);
    backup_run_stop(&agent->node.held_room.run);
    const bool is_removing = agent->node.snapshot.removal != NULL;
    backup_run_stop(&agent->node.snapshot.removal);
    backup_run_await_stopped();
    if (is_removing)
        disk_close(&agent->node.snapshot.lock);
    wake_destroy(&agent->desk->naming);
    wake_destroy(&agent->desk->urgent.wake);
    control_destroy(&agent->desk->control);
    free(agent->desk);
    agent->desk = NULL;
}
